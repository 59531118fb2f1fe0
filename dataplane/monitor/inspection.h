/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What ports may ask of any runtime (lib/api/node_access.h), whether starlingd or another program
 * has it. Control thread, registered with RCU and online only during a call. */
#include "dataplane/datapath/runtime.h"
#include "lib/api/node_access.h"
#include "ports/monitor/alarms.h"
#include "ports/monitor/census.h"

__BEGIN_DECLS

struct sl_inspection {
    struct sl_runtime *runtime;
    const struct sl_config *config;
    const struct sl_alarms *alarms;
    uint64_t started_ns; /* CLOCK_MONOTONIC */
    bool shares_port;    /* most packets of the port are another program's */
    struct sl_census census;
    uint32_t link_ups;       /* link recoveries as of the last traffic event */
    uint64_t traffic_due_ns; /* earliest time of the next one */
    /* Internal: whether a live member has addresses of both families, and when to look again. */
    bool has_bridge;
    uint64_t bridge_due_ns;
    /* By member slot: the feed's position of the last event with an accuser, up to `indexed`.
     * NULL until an accused member is listed. The owner frees it. */
    uint64_t *accusations;
    struct sl_event_cursor indexed;
};

/* Sets the functions for members, events, soft state and captures, and those of the modules that
 * need only the engine. Their context is `inspection`, so an owner that adds functions makes it the
 * first field of its own struct. */
struct sl_node_access sl_inspection_access(struct sl_inspection *inspection);

/** Return access to the engine for the control thread. The runtime must be open. */
struct sl_engine_reader sl_inspection_reader(const struct sl_inspection *inspection);

/* Both fill in all except what concerns the port, the profile, keys and a revocation. */
void sl_inspection_info(struct sl_inspection *inspection, struct sl_node_info *info);
void sl_inspection_stats(const struct sl_inspection *inspection, struct sl_node_stats *stats);

/* Implements `keys` of struct sl_node_access. sealing: NULL: frames are in the clear. */
void sl_inspection_keys(const struct sl_inspection *inspection, const struct sl_seal_node *sealing,
                        struct sl_node_keys *out);

__END_DECLS
