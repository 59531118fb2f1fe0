/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Backs off probes on a path that delivers the replies too late.
 *
 * A failing probe sends several times as many frames as usual, and a suspicion adds gossip. On a
 * slow link, that traffic alone keeps the queue full and the replies late: a congestion collapse
 * (Jacobson, 1988). Only late replies count as evidence, because a crashed member sends none.
 *
 * In a large cluster, each node probes a slow member too rarely to notice. A node whose replies are
 * all late therefore adds SL_FIELD_CONGESTED to its ALIVE record. Engine thread only.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_probe;

/* The state of the path to one zone, or to all members. */
struct sl_congestion {
    uint64_t timely_ns; /* time of the last timely ACK */
    uint64_t late_id;   /* the first member that was late after that, or 0 */
    /* One failed probe, whose ACK may still arrive. */
    uint32_t failed_number;
    uint64_t failed_id; /* its target, or 0 if there is no such probe */
    uint64_t failed_started_ns;
    bool was_only_peer_sending; /* during the second half of that probe */
    uint64_t backoff_ns;        /* duration of the latest backoff */
    uint64_t backoff_end_ns;
};

/* Return true if probes of this member must back off. */
bool sl_congestion_affects(const struct sl_engine *e, uint32_t slot);

void sl_congestion_record_failure(struct sl_engine *e, const struct sl_probe *probe);
/* Record the direct ACK that completed a probe. */
void sl_congestion_record_ack(struct sl_engine *e, const struct sl_probe *probe, uint64_t rtt_ns);
/* Handle an ACK that belongs to no active probe. */
void sl_congestion_handle_late_ack(struct sl_engine *e, const struct sl_input *input);

/* Update SL_FIELD_CONGESTED in this node's ALIVE record. Call this once per probe period. */
void sl_congestion_poll(struct sl_engine *e);

__END_DECLS
