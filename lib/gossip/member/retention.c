/* SPDX-License-Identifier: BSD-3-Clause */
/* DEAD and LEFT members are kept as tombstones so that old rumors cannot resurrect them. */
#include "lib/gossip/member/member_state.h"

#define SWEEP_NS        (100 * SL_MILLISECOND_NS)
#define SLOTS_PER_SWEEP 64

void sl_retention_schedule_sweep(struct sl_engine *e)
{
    if (!sl_timer_is_set(&e->member->retention_timer))
        sl_timer_set(&e->timers, &e->member->retention_timer, e->now_ns + SWEEP_NS);
}

void sl_retention_reap_member(struct sl_engine *e, uint32_t slot)
{
    uint64_t word = sl_view_slot_word(e->view, slot);
    sl_member_emit_event(e, SL_EVENT_MEMBER_REAPED, slot, word, word, 0);
    sl_rumors_remove(&e->gossip->rumors, slot);
    sl_member_call_observers(e, slot, 0, word);
    if (sl_word_is_live(word)) {
        sl_engine_remove_peer(e, slot);
    } else {
        e->member->gone_count--;
    }
    (void)sl_admission_clear_provisional(e, slot);
    for (uint32_t plane = 0; e->planes != NULL && plane < SL_PLANES; plane++)
        sl_planes_clear_stale(e, slot, plane);
    sl_view_erase(e->view, slot);
}

/* ---- Eviction ---- */

/* Maximum slots scanned per eviction. More would find a better victim at a higher CPU cost. */
#define SLOTS_PER_EVICTION 1024

/*
 * Higher priorities are evicted first, and 0 never. The order is LEFT members, unvalidated DEAD
 * members (which may be fake), other DEAD members, and live provisional members.
 */
static uint32_t eviction_priority(const struct sl_engine *e, uint32_t slot, bool or_provisional)
{
    uint64_t word = sl_view_slot_word(e->view, slot);
    if (word == 0 || slot == e->self_slot)
        return 0;
    if (sl_word_is_live(word))
        return or_provisional && sl_admission_is_provisional(e, slot) ? 1 : 0;
    if (e->peers.count > 0 &&
        sl_rumors_item_traffic_class(&e->gossip->rumors, slot) != SL_CLASS_COUNT)
        return 0; /* keep the member while its departure is still being gossiped */
    if (sl_word_status(word) == SL_LEFT)
        return 4;
    return sl_view_is_validated(e->view, slot) ? 2 : 3;
}

/*
 * Minimum age of an evicted LEFT member, in repair delays. Until then, a peer that missed the leave
 * may offer the member as alive, and without the tombstone this node would accept it. A higher
 * value delays joins into a full table.
 */
#define REPAIR_DELAYS_KEPT 4

static bool is_leave_spreading(const struct sl_engine *e, uint32_t slot)
{
    const uint64_t age_ns =
        e->now_ns - e->started_ns - e->member->ages.since_s[slot] * SL_SECOND_NS;
    return e->peers.count > 0 && sl_word_status(sl_view_slot_word(e->view, slot)) == SL_LEFT &&
           age_ns < REPAIR_DELAYS_KEPT * e->config.repair_delay_ns;
}

bool sl_retention_evict_one(struct sl_engine *e, bool or_provisional)
{
    uint32_t best = SL_SLOT_NONE, best_priority = 0;
    bool any = e->member->gone_count > 0 || (or_provisional && e->member->admission.count > 0);
    for (uint32_t i = 0; any && i < SLOTS_PER_EVICTION && i < e->config.max_members; i++) {
        uint32_t slot = e->member->evict_cursor;
        e->member->evict_cursor = (e->member->evict_cursor + 1) % e->config.max_members;
        uint32_t r = eviction_priority(e, slot, or_provisional);
        if (r > best_priority || (r != 0 && r == best_priority &&
                                  e->member->ages.since_s[slot] < e->member->ages.since_s[best])) {
            best = slot;
            best_priority = r;
        }
    }
    if (best == SL_SLOT_NONE || is_leave_spreading(e, best))
        return false;
    sl_retention_reap_member(e, best);
    return true;
}

void sl_retention_sweep(struct sl_engine *e)
{
    const uint64_t keep_ns[] = {
        [SL_DEAD] = e->config.dead_retention_ns,
        [SL_LEFT] = e->config.left_retention_ns,
    };
    uint32_t slots = SLOTS_PER_SWEEP, slot;
    while ((slot = sl_ages_next_expired(&e->member->ages, sl_view_get_store(e->view), keep_ns,
                                        e->now_ns - e->started_ns, &slots)) != SL_SLOT_NONE) {
        if (slot != e->self_slot)
            sl_retention_reap_member(e, slot);
    }
    if (e->member->gone_count > 0)
        sl_timer_set(&e->timers, &e->member->retention_timer, e->now_ns + SWEEP_NS);
}

/* ---- Recent view changes ---- */

void sl_recent_changes_advance_window(struct sl_engine *e)
{
    struct sl_recent_changes *recent = &e->member->settle;
    uint64_t part_ns = e->config.dissemination_ns / SL_RECENT_CHANGES_BUCKETS + 1;
    uint64_t number = e->now_ns / part_ns;
    for (uint64_t i = 1; i <= number - recent->part_number && i <= SL_RECENT_CHANGES_BUCKETS; i++) {
        uint32_t *part = &recent->parts[(recent->part_number + i) % SL_RECENT_CHANGES_BUCKETS];
        recent->sum -= *part;
        *part = 0;
    }
    recent->part_number = number;
    sl_engine_publish_recent_changes(e, recent->sum);
    if (recent->sum > 0)
        sl_timer_set(&e->timers, &recent->timer, (number + 1) * part_ns);
}

void sl_recent_changes_record(struct sl_engine *e)
{
    struct sl_recent_changes *recent = &e->member->settle;
    uint64_t part_ns = e->config.dissemination_ns / SL_RECENT_CHANGES_BUCKETS + 1;
    if (e->now_ns - recent->part_number * part_ns >= part_ns)
        sl_recent_changes_advance_window(e);
    recent->parts[recent->part_number % SL_RECENT_CHANGES_BUCKETS]++;
    recent->changed_ns = e->now_ns;
    recent->changes++;
    recent->awaiting_agreement = true;
    sl_engine_publish_recent_changes(e, ++recent->sum);
    if (recent->sum == 1)
        sl_timer_set(&e->timers, &recent->timer, (recent->part_number + 1) * part_ns);
}
