/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/self_watch.h"
#include "lib/base/macros.h"
#include "lib/host/planes.h"
#include "ports/packet_io/net/address_guard.h"
#include "ports/packet_io/net/next_hop.h"

#define CHECK_INTERVAL_MIN_NS (10 * SL_MILLISECOND_NS)

/*
 * Maximum interval between samples of the port's link state and counters. Alarms and statistics
 * need fresh samples even with a slow profile.
 */
#define SAMPLE_NS_MAX (100 * SL_MILLISECOND_NS)

/*
 * Report an RX overflow if the port missed more than 1/OVERFLOW_DIVISOR of its packets since the
 * last check. Smaller losses are harmless, because declaring a member dead takes several lost
 * replies. A node that blamed itself for every loss would never detect a failure.
 */
#define OVERFLOW_DIVISOR 8

uint64_t sl_self_watch_interval_ns(const struct sl_config *config)
{
    /* Check as often as possible, because fast probes time out within tens of milliseconds. */
    if (config->fastprobe != NULL)
        return CHECK_INTERVAL_MIN_NS;
    return SL_MAX(config->probe_try_interval_ns, CHECK_INTERVAL_MIN_NS);
}

int sl_self_watch_start_port_sampler(const struct sl_self_watch *watch, uint32_t plane,
                                     struct sl_port_sampler *sampler)
{
    const uint64_t interval_ns = SL_MIN(watch->every_ns, SAMPLE_NS_MAX);
    return sl_port_sampler_start(sampler, watch->host->ports[plane].port,
                                 watch->host->port_count > 1 ? CHECK_INTERVAL_MIN_NS : interval_ns,
                                 interval_ns);
}

/* The counters restart at 0 when a port is reopened. */
static uint64_t counter_growth(uint64_t then, uint64_t now)
{
    return now > then ? now - then : 0;
}

/*
 * Count the driver's failures to get an mbuf, which raises an alarm. They are no evidence of a
 * stall, because the packets that they cost are counted as missed.
 */
static void count_failed_allocations(struct sl_self_watch *watch, uint64_t count)
{
    sl_counter_add(&watch->host->counters->drops[SL_DROP_NO_MBUF], count);
    watch->lost += count;
}

static bool check_rx_overflow(struct sl_self_watch *watch, uint32_t plane)
{
    struct sl_port_counts then = watch->port_counts[plane],
                          now = sl_port_counts(watch->host->ports[plane].port);
    watch->port_counts[plane] = now;
    if (watch->checked_ns != 0) /* an application's port has a history */
        count_failed_allocations(watch,
                                 counter_growth(then.failed_allocations, now.failed_allocations));
    const uint64_t received = counter_growth(then.received, now.received);
    const uint64_t missed = counter_growth(then.missed, now.missed);
    return missed > (received + missed) / OVERFLOW_DIVISOR;
}

/* Return true if a full ring, full TX queue, or empty pool dropped frames since the last check. */
static bool check_internal_drops(struct sl_self_watch *watch)
{
    static const enum sl_drop reasons[] = {SL_DROP_ENGINE_RING_FULL, SL_DROP_NO_HANDOFF_BUFFER,
                                           SL_DROP_NO_MBUF, SL_DROP_TX_FULL};
    uint64_t lost = 0;
    for (unsigned i = 0; i < watch->worker_count; i++)
        for (unsigned r = 0; r < SL_COUNT_OF(reasons); r++)
            lost += __atomic_load_n(&watch->counters[i]->drops[reasons[r]], __ATOMIC_RELAXED);
    bool grew = lost > watch->lost;
    watch->lost = lost;
    return grew;
}

/*
 * Idle sleeps are shorter than the check interval, so a worker that has not polled since the last
 * check is stalled. Worker 0 runs this code and is skipped.
 */
static bool check_worker_stalls(struct sl_self_watch *watch)
{
    bool stalled = false;
    for (unsigned i = 1; i < watch->worker_count; i++) {
        uint64_t polls = __atomic_load_n(&watch->loads[i]->polls, __ATOMIC_RELAXED);
        /* A poll count of 0 is not a stall: the worker has not started or is paused. */
        stalled |= polls == watch->polls[i] && polls != 0;
        watch->polls[i] = polls;
    }
    return stalled;
}

static void notify_link_change(struct sl_self_watch *watch, bool up)
{
    struct sl_event event = {.type = up ? SL_EVENT_LINK_UP : SL_EVENT_LINK_DOWN,
                             .id = sl_engine_self_id(watch->engine)};
    if (up == watch->notified_down) {
        __atomic_store_n(&watch->notified_down, !up, __ATOMIC_RELAXED);
        __atomic_store_n(&watch->link_ups, watch->link_ups + up, __ATOMIC_RELAXED);
        sl_engine_host_emit_event(watch->host, &event);
    }
}

/* Returns whether all links are down. */
static bool check_all_links_down(struct sl_self_watch *watch)
{
    bool is_any_up = false;
    for (uint32_t plane = 0; plane < watch->host->port_count; plane++)
        is_any_up |= sl_port_is_up(watch->host->ports[plane].port);
    notify_link_change(watch, is_any_up);
    return !is_any_up;
}

/*
 * Tell the engine whether each of the two ports is usable, and return true if that changed. This
 * runs more often than the other checks, because traffic can fail over at once. A port with an
 * address conflict is unusable. Kernel send errors are ignored, because only a successful send
 * clears them, so the port would never recover.
 */
static bool update_plane_states(struct sl_self_watch *watch, uint64_t now_ns)
{
    bool has_changed = false;
    watch->links_ns = now_ns;
    for (uint32_t plane = 0; plane < SL_PLANES; plane++) {
        struct sl_engine_port *p = &watch->host->ports[plane];
        const bool is_down = sl_port_carrier(p->port) != SL_LINK_UP ||
                             sl_neighbors_address_state(p->neighbors) == SL_ADDRESS_DUPLICATE;
        if (is_down == p->is_down)
            continue;
        __atomic_store_n(&p->is_down, is_down, __ATOMIC_RELAXED);
        has_changed = true;
        sl_engine_set_link(watch->engine, now_ns, plane, !is_down);
    }
    return has_changed;
}

/*
 * Add the workers' counts to the driver's. The driver's may be missing or late, and the workers' do
 * not include an application's packets.
 */
static uint64_t count_received(const struct sl_self_watch *watch, uint32_t plane)
{
    uint64_t received = watch->port_counts[plane].received;
    for (unsigned i = 0; i < watch->worker_count; i++)
        received += __atomic_load_n(watch->received[plane][i], __ATOMIC_RELAXED);
    return received;
}

static void check_deaf_port(struct sl_self_watch *watch, uint32_t plane, uint64_t now_ns)
{
    const struct sl_engine_port *p = &watch->host->ports[plane];
    if (!p->port->may_go_deaf)
        return;
    uint8_t gateways[2][16];
    const bool can_probe =
        p->resolve == NULL && sl_neighbors_address_state(p->neighbors) == SL_ADDRESS_HELD;
    const uint8_t gateway_count = can_probe ? sl_net_list_gateways(p->net, gateways) : 0;
    struct sl_deaf_sample sample = {
        .has_link = sl_port_is_up(p->port),
        .received = count_received(watch, plane),
        .accepted = p->port->has_external_tx ? 0 : p->transmitter->sent_packets,
        .transmitted = watch->port_counts[plane].transmitted,
        .unresolved = sl_neighbors_unresolved_drops(p->neighbors),
    };
    for (uint8_t i = 0; i < gateway_count; i++)
        sample.has_gateway_replied |= sl_neighbor_confirmed_ns(p->neighbors, gateways[i]) != 0;
    const enum sl_port_fault fault = sl_deaf_watch_update(&watch->deaf[plane], &sample, now_ns);
    if (fault != SL_PORT_FAULT_NONE)
        sl_port_fault_report(p->port, fault);
    if (!sl_deaf_watch_claim_probe(&watch->deaf[plane], now_ns))
        return;
    for (uint8_t i = 0; i < gateway_count; i++) {
        sl_neighbor_resolve(p->neighbors, gateways[i], now_ns);
        sl_neighbor_reverify(p->neighbors, gateways[i], now_ns);
    }
}

static bool check_local_faults(struct sl_self_watch *watch, uint64_t now_ns)
{
    bool first = watch->checked_ns == 0;
    uint64_t lasted_ns = now_ns - watch->checked_ns;
    bool overflowed = false, lost = check_internal_drops(watch),
         stalled = check_worker_stalls(watch), down = check_all_links_down(watch);
    for (uint32_t plane = 0; plane < watch->host->port_count; plane++) {
        overflowed |= check_rx_overflow(watch, plane);
        check_deaf_port(watch, plane, now_ns);
    }
    watch->checked_ns = now_ns;
    if (first || !(overflowed || lost || stalled || down))
        return false;
    enum sl_stall evidence = down                 ? SL_STALL_LINK_DOWN
                             : overflowed || lost ? SL_STALL_RX_OVERFLOW
                                                  : SL_STALL_MISSED_POLLS;
    sl_engine_report_stall(watch->engine, now_ns, evidence, lasted_ns);
    return true;
}

bool sl_self_watch_poll(struct sl_self_watch *watch, uint64_t now_ns)
{
    const bool planes_changed = watch->host->port_count > 1 &&
                                now_ns - watch->links_ns >= CHECK_INTERVAL_MIN_NS &&
                                update_plane_states(watch, now_ns);
    return (now_ns - watch->checked_ns >= watch->every_ns && check_local_faults(watch, now_ns)) ||
           planes_changed;
}
