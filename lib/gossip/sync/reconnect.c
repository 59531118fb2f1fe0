/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tries to reach dead members and lost seeds, because otherwise a healed split would go unnoticed.
 * The same member may be dead in thousands of views. So each node's cursor goes around the table
 * from a random place, and so slowly that all nodes together send a dead member a few PINGs a
 * second.
 */
#include "lib/gossip/sync/sync_state.h"

#include <errno.h>
#include <string.h>

#include "lib/api/macros.h"

/* PINGs a second that a dead member, or a lost seed, gets from all nodes together. */
#define RECONNECTS_PER_SECOND 8

/* Slots searched in one step (each reads one cell), and the pause until the next step of the same
 * turn. */
#define SLOTS_PER_STEP 256
#define STEP_NS        1000000ull

/* Duration of a lap around the table: a node tries each dead member once in it. */
static uint64_t lap_ns(const struct sl_engine *e)
{
    uint64_t turns_ns = e->peers.count * SL_SECOND_NS / RECONNECTS_PER_SECOND;
    return turns_ns > e->config.reconnect_interval_ns ? turns_ns : e->config.reconnect_interval_ns;
}

/* Slots that the cursor passes in one interval, rounded at random. */
static uint32_t slots_per_turn(struct sl_engine *e)
{
    uint64_t lap_us = lap_ns(e) / 1000;
    uint64_t slots_us = e->config.max_members * (e->config.reconnect_interval_ns / 1000);
    return (uint32_t)((slots_us + sl_random_next(&e->random) % lap_us) / lap_us);
}

/* Asks any other member what it holds of a dead one. It may know that the member has left or was
 * removed while this node was cut off: such news is spread once, and views that differ only in dead
 * members are not repaired. The answer is merged like every other record, so it cannot remove a
 * live member, and brings back no member that this node has forgotten. */
static void ask_how_it_ended(struct sl_engine *e, uint64_t dead_id)
{
    /* Members that have validated this node send long answers without padding. */
    const uint32_t pad_bytes = e->now_ns < e->validated_ns ? SL_CLAIM_QUESTION_BYTES : 0;
    uint32_t slot;
    /* While changes spread, a rumour may still bring the news. */
    if (sl_view_summary(e->view)->unsettled > 0 ||
        !sl_engine_has_room(e, 2 * SL_CLAIM_QUESTION_BYTES) ||
        sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, &slot, 1) == 0 ||
        sl_choice_validated(e, SL_SLOT_NONE, &slot, 1) == 0)
        return;
    const struct sl_endpoint endpoint = sl_engine_endpoint(e, slot);
    if (sl_endpoint_is_set(&endpoint))
        (void)sl_request_range(e, &endpoint, dead_id, dead_id, 0, false, pad_bytes);
}

/* Searches some of the slots that are left of this turn. true: a dead member was tried. */
static bool try_dead_member(struct sl_engine *e)
{
    struct sl_reconnect *r = &e->sync->reconnect;
    for (uint32_t i = 0; i < SLOTS_PER_STEP && r->slots_left > 0; i++) {
        uint32_t slot = r->cursor;
        r->cursor = (r->cursor + 1) % e->config.max_members;
        r->slots_left--;
        uint64_t word = sl_view_slot_word(e->view, slot);
        if (word == 0 || sl_word_status(word) != SL_DEAD)
            continue;
        if (sl_probe_start(e, slot, SL_PROBE_RECONNECT, word)) {
            ask_how_it_ended(e, sl_view_slot_id(e->view, slot));
            r->slots_left = 0;
            return true;
        }
    }
    return false;
}

static bool seed_is_live(const struct sl_engine *e, uint32_t index)
{
    return e->sync->join.seed_ids[index] != 0 &&
           sl_word_is_live(sl_view_word(e->view, e->sync->join.seed_ids[index]));
}

/* Only a few of all nodes try a seed in one interval, as with dead members. */
static bool try_seed(struct sl_engine *e)
{
    struct sl_join *join = &e->sync->join;
    if (sl_random_next(&e->random) % lap_ns(e) >= e->config.reconnect_interval_ns)
        return false;
    for (uint32_t i = 0; i < join->seed_count; i++) {
        uint32_t index = join->next_seed;
        join->next_seed = (join->next_seed + 1) % join->seed_count;
        if (!seed_is_live(e, index))
            return sl_request_range(e, &join->seeds[index], e->self_id, e->self_id, 0, true,
                                    SL_CLAIM_QUESTION_BYTES);
    }
    return false;
}

static void begin_turn(struct sl_engine *e)
{
    struct sl_reconnect *r = &e->sync->reconnect;
    r->next_turn_ns = e->now_ns + sl_engine_jitter(e, e->config.reconnect_interval_ns);
    r->seed_first = !r->seed_first;
    r->slots_left = 0;
    if (r->seed_first && try_seed(e))
        return;
    if (e->member->gone_count > 0)
        r->slots_left = slots_per_turn(e);
}

void sl_reconnect_start(struct sl_engine *e)
{
    struct sl_reconnect *r = &e->sync->reconnect;
    r->cursor = sl_random_below(&e->random, e->config.max_members);
    sl_timer_set(&e->timers, &r->timer,
                 e->now_ns + sl_random_next(&e->random) % e->config.reconnect_interval_ns);
}

void sl_reconnect_fire(struct sl_engine *e)
{
    struct sl_reconnect *r = &e->sync->reconnect;
    if (e->phase == SL_PHASE_MEMBER) {
        if (r->slots_left == 0)
            begin_turn(e);
        bool tried = try_dead_member(e);
        if (!tried && r->slots_left == 0 && !r->seed_first)
            (void)try_seed(e);
    } else {
        r->next_turn_ns = e->now_ns + sl_engine_jitter(e, e->config.reconnect_interval_ns);
        r->slots_left = 0;
    }
    uint64_t next_ns = r->slots_left > 0 ? e->now_ns + STEP_NS : r->next_turn_ns;
    sl_timer_set(&e->timers, &r->timer, next_ns > e->now_ns ? next_ns : e->now_ns + STEP_NS);
}

/* A node that nobody answers may have had a wrong key, so with new keys it tries again at once. */
int sl_engine_note_keys(struct sl_engine *e, uint64_t now_ns, const void *arguments, uint32_t bytes)
{
    const struct sl_key_note *note = arguments;
    if (bytes != sizeof(*note) || note->count > SL_RING_KEYS_MAX)
        return -EINVAL;
    if (memcmp(note, &e->config.keys, bytes) == 0 || e->phase >= SL_PHASE_LEAVING)
        return 0;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    if (e->phase == SL_PHASE_JOINING && !e->has_view) {
        e->sync->join.wait_ns = e->config.join_retry_min_ns;
        sl_timer_set(&e->timers, &e->join_timer, now_ns);
    } else if (e->peers.count == 0) {
        sl_timer_set(&e->timers, &e->sync->reconnect.timer, now_ns);
    }
    return sl_self_claim_keys(e, note) ? 0 : -EAGAIN;
}
