/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Reports this node's own faults to its engine: frames lost in its queues, another packet core
 * that stood still, a link that is down (also an event; with two planes, when both are). Owner: the
 * engine's core; when its own steps come late, the engine notices by itself.
 */
#include <stdbool.h>
#include <stdint.h>

#include "dataplane/datapath/engine_host.h"
#include "lib/api/engine.h"
#include "lib/api/node_access.h"
#include "ports/device/port_sampler.h"

__BEGIN_DECLS

struct sl_self_watch {
    struct sl_engine *engine;
    struct sl_engine_host *host;
    const struct sl_counters *counters[SL_WORKERS_MAX];
    const struct sl_worker_load *loads[SL_WORKERS_MAX];
    unsigned worker_count;
    uint64_t every_ns; /* between two looks */
    /* Internal. */
    uint64_t looked_ns; /* 0 = not yet */
    uint64_t lost;      /* frames, as of the last look */
    uint64_t links_ns;  /* when the links of two planes were last looked at */
    struct sl_port_counts port_counts[SL_PLANES];
    uint64_t polls[SL_WORKERS_MAX];
    bool link_was_up[SL_PLANES];
    bool notified_down; /* the last event about the link reported it as down */
    uint32_t link_ups;  /* how often the link came back; others load it relaxed */
};

/* Returns the time between two checks. It is the retry interval of probes, so that the evidence is
 * as fresh as the silence that it explains, but at least 10 ms, because querying the device costs
 * system calls. */
uint64_t sl_self_watch_interval_ns(const struct sl_config *config);

/**
 * Start @p sampler for the port of @p plane, at the rate at which @p watch reads the samples.
 *
 * @return
 *   The result of sl_port_sampler_start().
 */
int sl_self_watch_start_sampler(const struct sl_self_watch *watch, uint32_t plane,
                                struct sl_port_sampler *sampler);

/* Looks if that is due. True: the engine got a report and must be stepped. */
bool sl_self_watch_look(struct sl_self_watch *watch, uint64_t now_ns);

__END_DECLS
