/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What it costs to spread soft state: the bytes of its frames, beside those of the records that are
 * new to their receivers. Only the time until a second after each write counts. */
#include <stdint.h>

__BEGIN_DECLS

struct sim_world;
struct sim_node;

struct sim_copies {
    uint64_t until_ns;       /* bytes count before this time */
    uint64_t received_bytes; /* rounds, questions, answers and comparisons, with their headers */
    uint64_t new_bytes;
};

void sim_copies_written(struct sim_world *world);
void sim_copies_sent(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes);
void sim_copies_received(struct sim_world *world, const uint8_t *frame, uint32_t length_bytes);
/* A node has taken a record of this length from another. */
void sim_copies_taken(struct sim_world *world, uint32_t record_bytes);
/* Sets the metrics of a finished run. */
void sim_copies_finish(struct sim_world *world);

__END_DECLS
