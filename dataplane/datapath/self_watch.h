/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Local fault detection. Reports dropped packets, stalled workers, and link loss to the engine, so
 * that it does not blame other members for them. Also raises link events; with two planes, the link
 * is down only if both are. Runs on the engine core. The engine detects its own stalls.
 */
#include <stdint.h>

#include "dataplane/datapath/deaf_watch.h"
#include "dataplane/datapath/engine_host.h"
#include "lib/host/engine.h"
#include "lib/host/node_access.h"
#include "ports/packet_io/device/port_sampler.h"

__BEGIN_DECLS

struct sl_self_watch {
    struct sl_engine *engine;
    struct sl_engine_host *host;
    const struct sl_counters *counters[SL_WORKERS_MAX];
    const struct sl_worker_load *loads[SL_WORKERS_MAX];
    const uint64_t *received[SL_PLANES][SL_WORKERS_MAX]; /* packet counters of the receivers */
    unsigned worker_count;
    uint64_t every_ns; /* check interval */
    /* The remaining fields are maintained by self_watch.c. */
    uint64_t checked_ns; /* time of the last check, or 0 before the first */
    uint64_t lost;       /* internal drops as of the last check */
    uint64_t links_ns;   /* time of the last per-plane link check */
    struct sl_port_counts port_counts[SL_PLANES];
    struct sl_deaf_watch deaf[SL_PLANES];
    uint64_t polls[SL_WORKERS_MAX];
    bool notified_down; /* the last event about the link reported it as down */
    uint32_t link_ups;  /* link recoveries; read by other threads with relaxed atomics */
};

/*
 * Return the check interval. It matches the probe retry interval, so that a fault is known by the
 * time a probe fails, but is at least 10 ms. With fast probing it is always 10 ms.
 */
uint64_t sl_self_watch_interval_ns(const struct sl_config *config);

/**
 * Start @p sampler for the port of @p plane, at the rate at which @p watch reads the samples.
 *
 * @return
 *   The result of sl_port_sampler_start().
 */
int sl_self_watch_start_port_sampler(const struct sl_self_watch *watch, uint32_t plane,
                                     struct sl_port_sampler *sampler);

/*
 * Run the checks if they are due. Return true if a fault or link change was reported to the engine,
 * in which case the caller must run sl_engine_step().
 */
bool sl_self_watch_poll(struct sl_self_watch *watch, uint64_t now_ns);

__END_DECLS
