/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Pacing of kv updates when the cluster's write rate exceeds the bandwidth limit.
 *
 * Every update reaches every node, so each node can measure the total rate. It adds each update's
 * cost to a virtual queue (Kunniyur and Srikant, 2001) that drains at the sustainable rate. While
 * there is a backlog, originators release their updates in batches separated by a gap, and newer
 * values replace waiting ones. All nodes compute about the same gap. Updates thus queue at their
 * source, and those that are sent still propagate quickly. Engine thread only.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/meter.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_pace {
    struct sl_meter cost;     /* estimated bytes to forward the last second's updates */
    uint64_t backlog_bytes;   /* length of the virtual queue */
    uint64_t drained_ns;      /* when the backlog was last updated */
    bool was_throttled;       /* the byte budget has delayed a frame since drained_ns */
    uint32_t throttle_rate;   /* fraction of recent rounds that were throttled, in Q16 */
    uint64_t gap_ns;          /* mean time between batches, or 0 if pacing is inactive */
    uint64_t batch_ns;        /* start of this node's last batch */
    uint32_t batch_bytes;     /* cost of the updates in the last batch */
    uint32_t gap_percent;     /* random scale factor for the wait until the next batch */
    uint64_t stream_delay_ns; /* how long a limit has held streams back; reported with gap_ns */
};

/* Add an update with a record of this size to the virtual queue, and return its cost. */
uint32_t sl_pace_add_update(const struct sl_engine *e, struct sl_pace *pace, uint32_t record_bytes);
/* Return true if the last second's updates cost more than 10% of the bandwidth limit. */
bool sl_pace_is_busy(const struct sl_engine *e, struct sl_pace *pace);
/* Drain the virtual queue and recompute gap_ns, given the store's size. Call this every round. */
void sl_pace_drain(struct sl_engine *e, struct sl_pace *pace, uint32_t item_count,
                   uint64_t records_bytes);
/* Start a batch of local updates. Return false if the previous batch was too recent. */
bool sl_pace_start_batch(struct sl_engine *e, struct sl_pace *pace);

__END_DECLS
