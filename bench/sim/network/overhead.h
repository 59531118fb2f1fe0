/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Measures the overhead of kv dissemination: all kv bytes received, relative to the bytes of
 * records that were new to the receiver. Only the second after each write is measured.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sim_world;
struct sim_node;

struct sim_overhead {
    uint64_t window_end_ns;  /* end of the measurement window */
    uint64_t received_bytes; /* gossip and anti-entropy frames, including headers */
    uint64_t new_bytes;
    uint64_t written_bytes;  /* size of all writes as log entries */
    uint64_t crossing_bytes; /* frames sent from one zone to another */
};

/* Count a write, and measure for the next second. */
void sim_overhead_count_write(struct sim_world *world, uint32_t entry_bytes);
void sim_overhead_count_tx(struct sim_node *node, uint32_t to, const uint8_t *frame,
                           uint32_t length_bytes);
void sim_overhead_count_rx(struct sim_world *world, const uint8_t *frame, uint32_t length_bytes);
/* Count a received record that was new to the node. */
void sim_overhead_count_new_record(struct sim_world *world, uint32_t record_bytes);
/* Compute the kv overhead metrics at the end of a run. */
void sim_overhead_set_metrics(struct sim_world *world);

__END_DECLS
