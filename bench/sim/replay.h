/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Copies of packets that will come once more, long after: stored without padding, first in, first
   out. A copy that is due before an earlier one waits for it. */
#include <stdint.h>

__BEGIN_DECLS

struct sim_old {
    uint64_t due_ns;
    uint32_t from, to; /* nodes */
    uint32_t length_bytes;
    uint32_t plane;
    uint8_t bytes[];
};

struct sim_replay_slab;

struct sim_replay {
    struct sim_replay_slab *first, *last;
    uint64_t count;
};

/* Ends the program if out of memory. */
void sim_replay_add(struct sim_replay *replay, const struct sim_old *head, const uint8_t *bytes);
/* The first, if it is due; NULL if not. */
const struct sim_old *sim_replay_due(const struct sim_replay *replay, uint64_t now_ns);
void sim_replay_drop(struct sim_replay *replay); /* drops the first copy */
void sim_replay_destroy(struct sim_replay *replay);

__END_DECLS
