/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/self_watch.h"
#include "lib/api/macros.h"
#include "lib/api/planes.h"
#include "ports/net/address_guard.h"

#define LOOK_NS_MIN 10000000ull

/* Alarms and statistics use the samples too, so they must be fresh even with a slow profile. */
#define SAMPLE_NS_MAX 100000000ull

/* The port counts as deaf if it missed more than one in DEAF_SHARE frames between two checks.
 * Smaller losses are harmless, because a verdict needs several lost answers over several checks.
 * And a node that blames itself for every loss never detects a death. */
#define DEAF_SHARE 8

uint64_t sl_self_watch_interval_ns(const struct sl_config *config)
{
    /* A fast neighbor times out after a few times LOOK_NS_MIN. */
    if (config->fastprobe != NULL)
        return LOOK_NS_MIN;
    return config->probe_try_interval_ns > LOOK_NS_MIN ? config->probe_try_interval_ns
                                                       : LOOK_NS_MIN;
}

int sl_self_watch_start_sampler(const struct sl_self_watch *w, uint32_t plane,
                                struct sl_port_sampler *sampler)
{
    const uint64_t interval_ns = RTE_MIN(w->every_ns, SAMPLE_NS_MAX);
    return sl_port_sampler_start(sampler, w->host->ports[plane].port,
                                 w->host->port_count > 1 ? LOOK_NS_MIN : interval_ns, interval_ns);
}

static bool watch_port(struct sl_self_watch *w, uint32_t plane)
{
    struct sl_port_counts then = w->port_counts[plane],
                          now = sl_port_counts(w->host->ports[plane].port);
    w->port_counts[plane] = now;
    /* A port that was opened anew begins at 0. */
    uint64_t received = now.received > then.received ? now.received - then.received : 0;
    uint64_t missed = now.missed > then.missed ? now.missed - then.missed : 0;
    return missed > (received + missed) / DEAF_SHARE;
}

/* Frames lost inside this node: answers that did not reach the engine, or probes that never left.
 * */
static bool watch_lost(struct sl_self_watch *w)
{
    static const enum sl_drop reasons[] = {SL_DROP_ENGINE_RING_FULL, SL_DROP_NO_HANDOFF_BUFFER,
                                           SL_DROP_NO_MBUF, SL_DROP_TX_FULL};
    uint64_t lost = 0;
    for (unsigned i = 0; i < w->worker_count; i++)
        for (unsigned r = 0; r < SL_COUNT_OF(reasons); r++)
            lost += __atomic_load_n(&w->counters[i]->drops[reasons[r]], __ATOMIC_RELAXED);
    bool grew = lost > w->lost;
    w->lost = lost;
    return grew;
}

/* A worker that has not polled since the last look did not get its CPU, because sleeps are shorter
 * than that. Worker 0 is the engine's core and needs no check. */
static bool watch_polls(struct sl_self_watch *w)
{
    bool stood = false;
    for (unsigned i = 1; i < w->worker_count; i++) {
        uint64_t polls = __atomic_load_n(&w->loads[i]->polls, __ATOMIC_RELAXED);
        stood |= polls == w->polls[i] && polls != 0; /* 0: not launched yet */
        w->polls[i] = polls;
    }
    return stood;
}

static void watch_notify_link(struct sl_self_watch *w, bool up)
{
    struct sl_event event = {.type = up ? SL_EVENT_LINK_UP : SL_EVENT_LINK_DOWN,
                             .id = sl_engine_self_id(w->engine)};
    if (up == w->notified_down) {
        __atomic_store_n(&w->notified_down, !up, __ATOMIC_RELAXED);
        __atomic_store_n(&w->link_ups, w->link_ups + up, __ATOMIC_RELAXED);
        sl_engine_host_notify(w->host, &event);
    }
}

/* A driver's "down" counts only if it has said "up" before. */
static bool has_lost_link(struct sl_self_watch *w, uint32_t plane, bool is_up)
{
    const struct sl_port *port = w->host->ports[plane].port;
    w->link_was_up[plane] |= is_up || port->trusts_kernel || sl_port_is_lost(port);
    return w->link_was_up[plane] && !is_up;
}

/* Returns whether all links are down. */
static bool watch_links(struct sl_self_watch *w)
{
    bool is_any_up = false, are_all_lost = true;
    for (uint32_t plane = 0; plane < w->host->port_count; plane++) {
        const bool is_up = sl_port_link(w->host->ports[plane].port) == SL_LINK_UP;
        is_any_up |= is_up;
        are_all_lost &= has_lost_link(w, plane, is_up);
    }
    watch_notify_link(w, is_any_up);
    return are_all_lost;
}

/* Two planes are looked at more often, because traffic can move to the other one at once. A plane
 * in which another host has this node's address is of no use either. One whose frames the kernel
 * refuses must go on sending, because only a sent frame ends that. true: one has changed. */
static bool watch_planes(struct sl_self_watch *w, uint64_t now_ns)
{
    bool has_changed = false;
    w->links_ns = now_ns;
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        struct sl_engine_port *p = &w->host->ports[plane];
        const bool is_down = has_lost_link(w, plane, sl_port_carrier(p->port) == SL_LINK_UP) ||
                             sl_neighbors_address(p->neighbors) == SL_ADDRESS_TAKEN;
        if (is_down == p->is_down)
            continue;
        __atomic_store_n(&p->is_down, is_down, __ATOMIC_RELAXED);
        has_changed = true;
        sl_engine_note_link(w->engine, now_ns, plane, !is_down);
    }
    return has_changed;
}

static bool look(struct sl_self_watch *w, uint64_t now_ns)
{
    bool first = w->looked_ns == 0;
    uint64_t lasted_ns = now_ns - w->looked_ns;
    bool deaf = false, lost = watch_lost(w), stood = watch_polls(w), down = watch_links(w);
    for (uint32_t plane = 0; plane < w->host->port_count; plane++)
        deaf |= watch_port(w, plane);
    w->looked_ns = now_ns;
    if (first || !(deaf || lost || stood || down))
        return false;
    enum sl_stall evidence = down           ? SL_STALL_LINK_DOWN
                             : deaf || lost ? SL_STALL_RX_OVERFLOW
                                            : SL_STALL_MISSED_POLLS;
    sl_engine_note_stall(w->engine, now_ns, evidence, lasted_ns);
    return true;
}

bool sl_self_watch_look(struct sl_self_watch *w, uint64_t now_ns)
{
    const bool has_moved =
        w->host->port_count > 1 && now_ns - w->links_ns >= LOOK_NS_MIN && watch_planes(w, now_ns);
    return (now_ns - w->looked_ns >= w->every_ns && look(w, now_ns)) || has_moved;
}
