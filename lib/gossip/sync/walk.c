/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The range walk syncs all ids, range by range. Each request lists this node's members in the
 * range. The answer contains the records that are missing here, and asks for those that the other
 * side lacks. This costs about as much as the missing records, whatever their share. A few ranges
 * are under way at once. Each node begins at another id, so that joiners that have got only a part
 * have different members.
 */
#include "lib/gossip/sync/sync_private.h"

/* Members per range: the minimum fills about a frame with records; the maximum, used if few are
 * missing, fills half a frame with hashes. */
#define MEMBERS_MIN 16
#define MEMBERS_MAX 128

void sl_walk_begin(struct sl_engine *e, struct sl_sync *sync)
{
    struct sl_walk *walk = &sync->walk;
    walk->active = true;
    walk->begin_id = sl_random_next(&e->random);
    walk->range_members = MEMBERS_MIN;
    walk->wrapped = walk->begin_id == 0;
    walk->next_id = walk->begin_id;
    walk->last_id = UINT64_MAX;
    walk->opened = sync->their_count != 0;
    /* No other range is requested until the first answer says how many members there are. */
    if (!walk->opened)
        sl_sync_open(e, sync, &sync->pulls[0], SL_PULL_WALK_OPENING, walk->begin_id, UINT64_MAX);
}

static uint64_t width(const struct sl_engine *e, const struct sl_sync *sync)
{
    uint32_t mine = sl_sync_totals(e, sync)->item_count; /* gone ones are listed as well */
    uint64_t all = mine > sync->their_count ? mine : sync->their_count;
    /* The last answer for a range is partly empty, so a large store takes wider ones. */
    const uint32_t least = sl_sync_pulls_for(sync->their_count);
    uint64_t members = sync->walk.range_members > least ? sync->walk.range_members : least;
    return all <= members ? UINT64_MAX : UINT64_MAX / all * members;
}

void sl_walk_go_on(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull)
{
    struct sl_walk *walk = &sync->walk;
    if (!walk->opened)
        return;
    uint64_t first = walk->next_id;
    uint64_t left = walk->last_id - first;
    uint64_t wide = width(e, sync) - 1;
    uint64_t last = left <= wide ? walk->last_id : first + wide;
    if (last != walk->last_id) {
        walk->next_id = last + 1;
    } else if (!walk->wrapped) {
        walk->wrapped = true;
        walk->next_id = 0;
        walk->last_id = walk->begin_id - 1;
    } else {
        walk->active = false;
    }
    sl_sync_open(e, sync, pull, SL_PULL_WALK, first, last);
}

static void adapt(struct sl_walk *walk, const struct sl_input *input, bool full)
{
    if (full && walk->range_members > MEMBERS_MIN)
        walk->range_members /= 2;
    else if (!full && input->record_count < MEMBERS_MIN / 4 && walk->range_members < MEMBERS_MAX)
        walk->range_members *= 2;
}

void sl_walk_answer(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull,
                    const struct sl_input *input)
{
    struct sl_walk *walk = &sync->walk;
    uint64_t covered = input->body.sync.last_id;
    bool full = covered < pull->last_id;
    adapt(walk, input, full);
    if (!full && pull->kind == SL_PULL_WALK_OPENING) {
        walk->active = !walk->wrapped;
        walk->wrapped = true;
        walk->next_id = 0;
        walk->last_id = walk->begin_id - 1;
    } else if (pull->kind == SL_PULL_WALK_OPENING) {
        walk->next_id = covered + 1;
    }
    walk->opened = true;
    if (full && pull->kind == SL_PULL_WALK)
        sl_sync_open(e, sync, pull, SL_PULL_WALK, covered + 1, pull->last_id);
    else
        pull->kind = SL_PULL_FREE;
}
