/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/schedule.h"

#include "lib/gossip/node/core.h"

/* ---- pacing of extra rounds ---- */

/*
 * Rounds are spaced so that sending full frames to SL_BUSY_PEERS peers uses 1/ROUNDS_SHARE of the
 * bandwidth limit.
 */
#define ROUNDS_SHARE 4

/*
 * Return the minimum time between rounds. It is set by the bandwidth limit and by the rate at which
 * a receiver verifies one sender's signatures, since sending faster only causes drops.
 */
static uint64_t round_spacing_ns(const struct sl_engine *e, const struct sl_items *items,
                                 uint64_t frame_bytes)
{
    const uint64_t send_ns =
        ROUNDS_SHARE * SL_BUSY_PEERS * frame_bytes * SL_SECOND_NS / e->config.bandwidth_limit;
    const uint64_t signatures =
        items->keeps_signatures ? frame_bytes / sl_state_record_bytes(0, 0, true) : 0;
    const uint64_t verify_ns =
        signatures * SL_COST_VERIFY_NS * SL_CPU_SENDER_PARTS * 100 / SL_CPU_PERCENT_MEMBERS;
    return SL_MAX(send_ns, verify_ns);
}

/*
 * Allow extra gossip rounds only if they can be less than 7/8 of the gossip interval apart, because
 * jitter already brings regular rounds that close. The spacing assumes frames of at least the
 * default size, so that a small max_udp_payload does not enable them: the profiles are tuned for
 * one round per interval.
 */
bool sl_rounds_may_run_extra(const struct sl_engine *e, const struct sl_items *items)
{
    const uint32_t bytes = SL_MAX(e->config.frame_bytes, SL_FRAME_BYTES);
    return !sl_items_is_policy(items) &&
           round_spacing_ns(e, items, bytes) < e->config.gossip_interval_ns * 7 / 8;
}

uint64_t sl_rounds_extra_ready_ns(const struct sl_engine *e, const struct sl_items *items)
{
    const uint64_t spacing_ns = round_spacing_ns(e, items, e->config.frame_bytes);
    return sl_rate_ready_ns(&items->round_limiter, (SL_STEP_ROUNDS_MAX - 1) * spacing_ns);
}

void sl_rounds_schedule_extra(struct sl_engine *e, struct sl_items *items)
{
    if (!sl_timer_is_set(&items->extra_timer) && sl_rounds_may_run_extra(e, items))
        sl_timer_set(&e->timers, &items->extra_timer,
                     SL_MAX(sl_rounds_extra_ready_ns(e, items), e->now_ns + 1));
}

void sl_rounds_postpone_extra(struct sl_engine *e, struct sl_items *items)
{
    const uint64_t spacing_ns = round_spacing_ns(e, items, e->config.frame_bytes);
    (void)sl_rate_admit(&items->round_limiter, e->now_ns, spacing_ns,
                        SL_STEP_ROUNDS_MAX * spacing_ns);
    items->queued_bytes = 0;
    sl_timer_cancel(&e->timers, &items->extra_timer);
}

/* ---- Priorities ---- */

/* An originator's updates beyond this many per second get bulk priority. */
#define BUSY_CHANGES 32

/* A new local update is first sent to at most 1/INITIAL_FANOUT_DIVISOR of the members at once. */
#define INITIAL_FANOUT_DIVISOR 16

/* Policy records and urgent keys are sent first. */
static bool is_urgent(const struct sl_items *items, uint32_t slot)
{
    const struct sl_items_cold *cold = sl_items_slot_cold(items, slot);
    return sl_items_is_policy(items) || (items->config.is_urgent != NULL &&
                                         items->config.is_urgent(cold->text, cold->key_bytes));
}

/*
 * Return the update's traffic class. Members that write very often get a lower priority, so that
 * they cannot delay the occasional updates of others.
 */
static enum sl_class classify_update(const struct sl_engine *e, const struct sl_items *items,
                                     const struct sl_item_ref *ref)
{
    struct sl_originator *originator = &items->originators[ref->originator_slot];
    if (is_urgent(items, ref->slot))
        return SL_CLASS_POLICY;
    uint16_t second = (uint16_t)(e->now_ns / SL_SECOND_NS);
    if (originator->second != second) {
        originator->second = second;
        originator->changes = 0;
    }
    originator->changes = (uint16_t)(originator->changes + (originator->changes < UINT16_MAX));
    return originator->changes > BUSY_CHANGES ? SL_CLASS_BULK : SL_CLASS_STATE;
}

void sl_rounds_resume(struct sl_engine *e, struct sl_items *items)
{
    if (!sl_timer_is_set(&items->round_timer))
        sl_timer_set(&e->timers, &items->round_timer, e->now_ns + e->config.gossip_interval_ns);
}

void sl_rounds_expedite(struct sl_engine *e, struct sl_items *items)
{
    uint64_t next_ns = items->last_round_ns + e->config.gossip_interval_ns;
    next_ns = SL_MAX(next_ns, e->now_ns);
    if (!sl_timer_is_set(&items->round_timer) || next_ns < items->round_timer.deadline_ns)
        sl_timer_set(&e->timers, &items->round_timer, next_ns);
}

static uint32_t record_bytes(const struct sl_items *items, uint32_t slot)
{
    const struct sl_items_cold *cold = sl_items_slot_cold(items, slot);
    return sl_items_record_bytes(items, (uint32_t)cold->key_bytes + cold->value_bytes);
}

/*
 * Schedule an extra round once the queued records fill two thirds of a frame. The rest is for the
 * header and HAVEs.
 */
static void count_queued_bytes(struct sl_engine *e, struct sl_items *items, uint32_t slot)
{
    if (sl_timer_is_set(&items->extra_timer))
        return;
    items->queued_bytes += record_bytes(items, slot);
    if (items->queued_bytes >= e->config.frame_bytes * 2 / 3)
        sl_rounds_schedule_extra(e, items);
}

/* Queue a rumor with a hop count of 0. Return NULL if the queue is full. */
static struct sl_rumor *queue_rumor(struct sl_engine *e, struct sl_items *items,
                                    const struct sl_item_ref *ref, enum sl_class traffic,
                                    uint32_t sends)
{
    const uint32_t slot = ref->slot;
    sl_rounds_expedite(e, items);
    count_queued_bytes(e, items, slot);
    if (!sl_rumors_add(&items->rumors, slot, items->config.record_type, traffic, 0, sends)) {
        sl_engine_count_drop(e, SL_DROP_RUMOR_QUEUE_FULL);
        return NULL;
    }
    struct sl_rumor *rumor = &items->rumors.all[items->rumors.lists[traffic][sends].head];
    rumor->hops = 0;
    rumor->allows_have = false;
    rumor->is_orphan = items->config.kind == SL_STORE_KV &&
                       !sl_items_is_originator_live(items, ref->originator_slot);
    return rumor;
}

/* ---- Forwarded items ---- */

uint32_t sl_updates_initial_fanout(const struct sl_engine *e, const struct sl_items *items)
{
    const uint32_t count = e->peers.count / INITIAL_FANOUT_DIVISOR;
    /* Policy records need no high initial fanout, because several nodes inject them. */
    if (sl_items_is_policy(items) || count <= e->config.gossip_fanout)
        return 0;
    return SL_MIN(count, SL_FANOUT_MAX);
}

/*
 * Return true if most members probably have the item, assuming that the number of copies doubles
 * with each hop.
 */
static bool is_probably_disseminated(const struct sl_engine *e, const struct sl_items *items,
                                     uint8_t hops)
{
    const uint64_t first = sl_updates_initial_fanout(e, items);
    const uint64_t copies = first != 0 ? first : e->config.gossip_fanout;
    return hops >= 32 || copies << hops >= e->peers.count;
}

void sl_updates_forward(struct sl_engine *e, struct sl_items *items, const struct sl_item_ref *ref,
                        uint8_t hops, bool allows_have)
{
    const enum sl_class traffic = classify_update(e, items, ref);
    const bool is_lazy = allows_have && traffic != SL_CLASS_POLICY &&
                         is_probably_disseminated(e, items, hops) && sl_items_is_busy(e, items);
    struct sl_rumor *rumor = queue_rumor(e, items, ref, traffic, is_lazy ? SL_SENDS_EAGER : 0);
    if (rumor != NULL) {
        rumor->hops = hops;
        rumor->allows_have = allows_have;
    }
}

void sl_updates_queue_have(struct sl_engine *e, struct sl_items *items,
                           const struct sl_item_ref *ref)
{
    (void)queue_rumor(e, items, ref, classify_update(e, items, ref), SL_SENDS_EAGER);
}

void sl_updates_downgrade_to_haves(struct sl_items *items)
{
    struct sl_rumors *rumors = &items->rumors;
    uint32_t left = 2 * SL_STEP_RECORDS_MAX;
    for (int traffic = SL_CLASS_STATE; traffic <= SL_CLASS_BULK; traffic++) {
        uint32_t entry = rumors->lists[traffic][0].head;
        for (uint32_t next; entry != SL_ENTRY_NONE && left > 0; entry = next, left--) {
            next = rumors->all[entry].next;
            if (rumors->all[entry].allows_have)
                sl_rumors_add_sends(rumors, entry, SL_SENDS_EAGER, SL_SENDS_MAX, 0);
        }
    }
}

/* ---- own items ---- */

void sl_updates_queue_local(struct sl_engine *e, struct sl_items *items,
                            const struct sl_item_ref *ref)
{
    (void)queue_rumor(e, items, ref, classify_update(e, items, ref), 0);
    items->has_local_updates = true;
    const struct sl_items_cold *cold = sl_items_slot_cold(items, ref->slot);
    sl_items_count_rumor(e, items, (uint32_t)cold->key_bytes + cold->value_bytes);
}
