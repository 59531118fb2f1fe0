/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Range walk: syncs the view one ID range at a time, with several ranges in flight.
 *
 * Each request lists the local members in its range. The reply carries the records that this node
 * lacks and requests those that the peer lacks. Walks start at a random ID, so that joiners with
 * partial views know different members. Engine thread only.
 */
#include "lib/gossip/sync/sync_private.h"

/* Members per range: the minimum fills about a frame with records; the maximum, used if few are
 * missing, fills half a frame with hashes. */
#define MEMBERS_MIN 16
#define MEMBERS_MAX 128

void sl_walk_start(struct sl_engine *e, struct sl_sync *sync)
{
    struct sl_walk *walk = &sync->walk;
    walk->active = true;
    walk->begin_id = sl_random_next(&e->random);
    walk->range_members = MEMBERS_MIN;
    walk->wrapped = walk->begin_id == 0;
    walk->next_id = walk->begin_id;
    walk->last_id = UINT64_MAX;
    walk->opened = sync->their_count != 0;
    /* The range width depends on the peer's member count, so wait for the first reply. */
    if (!walk->opened)
        sl_sync_start_exchange(e, sync, &sync->pulls[0], SL_EXCHANGE_WALK_OPENING, walk->begin_id,
                               UINT64_MAX);
}

static uint64_t range_width(const struct sl_engine *e, const struct sl_sync *sync)
{
    uint32_t own_count = sl_sync_totals(e, sync)->item_count; /* includes DEAD and LEFT members */
    uint64_t all = SL_MAX(own_count, sync->their_count);
    /* Each range ends with a partly empty reply, so use wider ranges in large views. */
    const uint32_t min = sl_sync_max_exchanges(sync->their_count);
    uint64_t members = SL_MAX(sync->walk.range_members, min);
    return all <= members ? UINT64_MAX : UINT64_MAX / all * members;
}

void sl_walk_request_next_range(struct sl_engine *e, struct sl_sync *sync,
                                struct sl_exchange *exchange)
{
    struct sl_walk *walk = &sync->walk;
    if (!walk->opened)
        return;
    uint64_t first = walk->next_id;
    uint64_t left = walk->last_id - first;
    uint64_t wide = range_width(e, sync) - 1;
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
    sl_sync_start_exchange(e, sync, exchange, SL_EXCHANGE_WALK, first, last);
}

static void adapt_range_size(struct sl_walk *walk, const struct sl_input *input, bool full)
{
    if (full && walk->range_members > MEMBERS_MIN)
        walk->range_members /= 2;
    else if (!full && input->record_count < MEMBERS_MIN / 4 && walk->range_members < MEMBERS_MAX)
        walk->range_members *= 2;
}

void sl_walk_handle_reply(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange,
                          const struct sl_input *input)
{
    struct sl_walk *walk = &sync->walk;
    uint64_t covered = input->body.sync.last_id;
    bool full = covered < exchange->last_id;
    adapt_range_size(walk, input, full);
    if (!full && exchange->kind == SL_EXCHANGE_WALK_OPENING) {
        walk->active = !walk->wrapped;
        walk->wrapped = true;
        walk->next_id = 0;
        walk->last_id = walk->begin_id - 1;
    } else if (exchange->kind == SL_EXCHANGE_WALK_OPENING) {
        walk->next_id = covered + 1;
    }
    walk->opened = true;
    if (full && exchange->kind == SL_EXCHANGE_WALK)
        sl_sync_start_exchange(e, sync, exchange, SL_EXCHANGE_WALK, covered + 1, exchange->last_id);
    else
        exchange->kind = SL_EXCHANGE_FREE;
}
