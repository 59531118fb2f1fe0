/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/detect/indirect.h"

#include "lib/base/macros.h"
#include "lib/gossip/detect/detect_state.h"

/*
 * Lost PINGs before the direct path counts as broken. At 5% loss, one probe in 1,000 loses three by
 * chance, so a single probe is never enough.
 */
#define LOSS_THRESHOLD       4
#define LOSSES_PER_PROBE_MAX (LOSS_THRESHOLD - 1)

/*
 * Limits the extra probes of a member that no node can reach directly. After backoff, all nodes
 * together reprobe it at up to this multiple of the normal probe rate.
 */
#define REPROBE_RATE_FACTOR 16
#define REPROBE_NS_MIN      SL_SECOND_NS /* minimum time between extra probes of one member */

static struct sl_indirect *find_entry(struct sl_engine *e, uint64_t id)
{
    struct sl_indirect *all = e->detect->indirect;
    uint32_t i = 0;
    while (i < SL_INDIRECT_MEMBERS_MAX && all[i].id != id)
        i++;
    return i < SL_INDIRECT_MEMBERS_MAX ? &all[i] : NULL;
}

static void update_entry(struct sl_engine *e, struct sl_indirect *entry, uint64_t id,
                         uint32_t lost_tries)
{
    uint64_t needed = e->stats.indirect_members;
    needed -= entry->lost_tries >= LOSS_THRESHOLD;
    needed += lost_tries >= LOSS_THRESHOLD;
    if (needed != e->stats.indirect_members)
        sl_engine_mark_member_dirty(e, entry->slot);
    __atomic_store_n(&entry->lost_tries, lost_tries, __ATOMIC_RELAXED);
    __atomic_store_n(&entry->id, id, __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.indirect_members, needed, __ATOMIC_RELAXED);
}

/*
 * Stop tracking a member that has replied directly. If its direct path was not yet considered
 * broken, count the missed PINGs as random loss.
 */
static void handle_direct_ack(struct sl_engine *e, struct sl_indirect *entry)
{
    if (entry->lost_tries < LOSS_THRESHOLD) {
        sl_round_trip_update_loss(sl_probe_zone_rtt_estimator(e, entry->slot), entry->lost_tries,
                                  0);
        sl_engine_publish_path_stats(e);
    }
    update_entry(e, entry, 0, 0);
}

static void handle_relayed_ack(struct sl_engine *e, struct sl_indirect *entry,
                               const struct sl_probe *probe)
{
    const uint32_t tries = SL_MIN(probe->tries, LOSSES_PER_PROBE_MAX);
    entry->slot = probe->slot;
    if (entry->lost_tries == 0)
        entry->since_ns = e->now_ns;
    if (entry->lost_tries < LOSS_THRESHOLD)
        update_entry(e, entry, probe->target_id, entry->lost_tries + tries);
    /*
     * Reprobe as soon as possible, because too few PINGs were lost to conclude that the direct path
     * is broken.
     */
    if (entry->lost_tries < LOSS_THRESHOLD)
        entry->due_ns = e->now_ns;
}

void sl_indirect_record_result(struct sl_engine *e, const struct sl_probe *probe, bool direct)
{
    struct sl_indirect *entry = find_entry(e, probe->target_id);
    if (direct) {
        if (entry != NULL)
            handle_direct_ack(e, entry);
        return;
    }
    /*
     * Ignore single-PING probes, and probes that span a local stall, whose direct ACKs may still be
     * in the RX queue.
     */
    if (probe->is_lightweight || probe->first_try_ns < e->detect->stalled_ns)
        return;
    if (entry == NULL)
        entry = find_entry(e, 0);
    if (entry != NULL)
        handle_relayed_ack(e, entry, probe);
}

/* Back off in proportion to the age of the fault, so that short faults clear quickly. */
static uint64_t reprobe_interval_ns(const struct sl_engine *e, const struct sl_indirect *entry)
{
    const uint64_t max_ns = e->peers.count * e->config.probe_period_ns / REPROBE_RATE_FACTOR;
    const uint64_t age_ns = e->now_ns - entry->since_ns;
    const uint64_t wait_ns = SL_MIN(age_ns, max_ns);
    return SL_MAX(wait_ns, REPROBE_NS_MIN);
}

void sl_indirect_reprobe(struct sl_engine *e)
{
    struct sl_indirect *all = e->detect->indirect, *next = NULL;
    for (struct sl_indirect *entry = all; entry < all + SL_INDIRECT_MEMBERS_MAX; entry++) {
        if (entry->id == 0)
            continue;
        if (!sl_detect_is_still_live(e, entry->slot, entry->id))
            update_entry(e, entry, 0, 0);
        else if (next == NULL || entry->due_ns < next->due_ns)
            next = entry;
    }
    if (next == NULL || e->now_ns < next->due_ns)
        return;
    next->due_ns = e->now_ns + reprobe_interval_ns(e, next);
    /*
     * One PING is enough to detect a repair. Helpers and zone checks would overload members behind
     * a one-way partition, which still receive every PING.
     */
    const enum sl_probe_purpose purpose =
        next->lost_tries < LOSS_THRESHOLD ? SL_PROBE_ROUND : SL_PROBE_RECONNECT;
    (void)sl_probe_start(e, next->slot, purpose, sl_view_slot_word(e->view, next->slot));
}

bool sl_indirect_is_only_path(const struct sl_engine *e, uint64_t id)
{
    const struct sl_indirect *all = e->detect->indirect;
    for (uint32_t i = 0; i < SL_INDIRECT_MEMBERS_MAX; i++) {
        if (__atomic_load_n(&all[i].id, __ATOMIC_RELAXED) == id)
            return __atomic_load_n(&all[i].lost_tries, __ATOMIC_RELAXED) >= LOSS_THRESHOLD;
    }
    return false;
}
