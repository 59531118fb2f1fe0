/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/deaf_watch.h"

static void restart_timers(struct sl_deaf_watch *watch, uint64_t now_ns)
{
    watch->silent_ns = now_ns;
    watch->unresolved_then = watch->last.unresolved;
    watch->unsent_ns = 0;
}

/* A counter that shrinks was cleared by a restart of the device, which is not progress. */
static void record_sample(struct sl_deaf_watch *watch, const struct sl_deaf_sample *sample,
                          uint64_t now_ns)
{
    const struct sl_deaf_sample before = watch->last;
    watch->last = *sample;
    watch->has_gateway |= sample->has_gateway_replied;
    if (sample->transmitted > before.transmitted) {
        watch->tx = SL_DEAF_TX_WORKED;
        watch->unsent_ns = 0;
    } else if (sample->accepted > before.accepted && watch->unsent_ns == 0) {
        watch->unsent_ns = now_ns;
    }
    const bool has_received = sample->received > before.received;
    if (has_received)
        watch->link = SL_DEAF_LINK_STEADY;
    if (!sample->has_link && watch->link == SL_DEAF_LINK_STEADY)
        watch->link = SL_DEAF_LINK_BOUNCED;
    /* A node that was paused has neither sent probes nor read the driver's counters. */
    const bool was_paused = now_ns - watch->sampled_ns >= SL_DEAF_TX_NS / 2;
    watch->sampled_ns = now_ns;
    if (has_received || was_paused || !sample->has_link || !before.has_link)
        restart_timers(watch, now_ns);
}

static bool is_tx_stuck(const struct sl_deaf_watch *watch, uint64_t now_ns)
{
    return watch->tx != SL_DEAF_TX_UNPROVEN && watch->unsent_ns != 0 &&
           now_ns - watch->unsent_ns >= SL_DEAF_TX_NS << watch->doublings;
}

static bool are_replies_overdue(const struct sl_deaf_watch *watch, uint64_t now_ns)
{
    const bool is_unresolved_since_bounce =
        watch->link == SL_DEAF_LINK_BOUNCED && watch->last.unresolved > watch->unresolved_then;
    return (watch->has_gateway || is_unresolved_since_bounce) &&
           now_ns - watch->silent_ns >= SL_DEAF_SILENCE_NS << watch->doublings;
}

enum sl_port_fault sl_deaf_watch_update(struct sl_deaf_watch *watch,
                                        const struct sl_deaf_sample *sample, uint64_t now_ns)
{
    record_sample(watch, sample, now_ns);
    if (now_ns - watch->fault_ns >= SL_DEAF_FORGET_NS)
        watch->doublings = 0;
    enum sl_port_fault fault = SL_PORT_FAULT_DEAF;
    if (is_tx_stuck(watch, now_ns)) {
        if (watch->tx == SL_DEAF_TX_FAILED)
            fault = SL_PORT_FAULT_HUNG;
        watch->tx = SL_DEAF_TX_FAILED;
    } else if (!are_replies_overdue(watch, now_ns)) {
        return SL_PORT_FAULT_NONE;
    }
    watch->fault_ns = now_ns;
    watch->doublings = SL_MIN(watch->doublings + 1, SL_DEAF_DOUBLINGS_MAX);
    restart_timers(watch, now_ns);
    return fault;
}

bool sl_deaf_watch_claim_probe(struct sl_deaf_watch *watch, uint64_t now_ns)
{
    if (now_ns - SL_MAX(watch->silent_ns, watch->probed_ns) < SL_DEAF_PROBE_NS)
        return false;
    watch->probed_ns = now_ns;
    return true;
}
