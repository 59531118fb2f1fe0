/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The parts of lib/host/node_access.h that starlingd and embedded nodes share. Runs on the control
 * thread, which is RCU-online only during a call.
 */
#include "lib/gossip/feed/feed.h"
#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"
#include "ports/management/alarms/census.h"

__BEGIN_DECLS

struct sl_seal_node;

struct sl_inspection {
    /* Set by the program that runs the engine. */
    void *host; /* for its own accessors and callbacks */
    struct sl_engine_reader reader;
    struct sl_feed *feed;
    struct sl_engine *engine; /* the reader's, for opening and closing watches */
    uint64_t (*read_clock)(const struct sl_inspection *inspection); /* the engine's clock */
    /* Return once the engine has finished the change that it may be making. */
    void (*wait_for_engine)(const struct sl_inspection *inspection);
    const uint32_t *link_up_count; /* link recoveries, written by the engine thread; may be NULL */
    const struct sl_alarms *alarms;
    uint64_t started_ns; /* node start time, by CLOCK_MONOTONIC */
    bool shares_port;    /* the port also carries the application's traffic */

    /* Initially zero. */
    struct sl_census census;
    uint32_t link_ups;       /* link recoveries as of the last up-set-changed event */
    uint64_t traffic_due_ns; /* earliest time of the next up-set-changed event */
    /* Cached result of the search for a live dual-stack member, and its expiry. */
    bool has_dual_stack;
    uint64_t dual_stack_due_ns;
    /*
     * For each member slot, the position in the event feed of the last event that names the
     * member's accuser. Events after the cursor `indexed` are not included yet. Allocated on first
     * use; the owner of this struct frees it.
     */
    uint64_t *accusations;
    struct sl_event_cursor indexed;
};

/*
 * Return the accessors for members, events, key-value state, and engine-only modules.
 * Their context is `inspection`, so a caller that adds accessors must embed it as the first field
 * of its own context.
 */
struct sl_node_access sl_inspection_accessors(struct sl_inspection *inspection);

/*
 * Fill in the fields that the engine and alarms provide. The caller adds the ports, link states,
 * worker count, profile, security summary, and module fields.
 */
void sl_inspection_fill_node_info(struct sl_inspection *inspection, struct sl_node_info *info);

/* Implements `keys` of struct sl_node_access. `sealing` is NULL if encryption is off. */
void sl_inspection_survey_keys(const struct sl_inspection *inspection,
                               const struct sl_seal_node *sealing, struct sl_node_keys *out);

__END_DECLS
