/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Ground truth for the resurrection invariants: when each node generation ended, and the blackouts
 * during which some nodes could not have learned about it.
 */
#include <stdint.h>

__BEGIN_DECLS

#define SIM_GENERATION_NONE UINT32_MAX
#define SIM_ENDLESS         UINT64_MAX

/*
 * One run of a node. Two runs that start in the same second share a generation number; lookups
 * return the later one.
 */
struct sim_generation {
    uint64_t generation;
    uint64_t ended_ns; /* SIM_ENDLESS while it is running */
    uint32_t earlier;  /* index of the node's previous entry, or SIM_GENERATION_NONE */
};

/* A blackout is a period in which some nodes miss updates. They gossip stale state afterward. */
enum sim_blackout_kind {
    SIM_BLACKOUT_PARTITION,  /* zones a and b are partitioned in at least one direction */
    SIM_BLACKOUT_EMPTY_ZONE, /* zone a (equal to b) has no running node, so it looks partitioned */
    SIM_BLACKOUT_NODE,       /* node a is paused, CPU-starved or disconnected */
};

struct sim_blackout {
    uint64_t from_ns, until_ns; /* until_ns is SIM_ENDLESS while the end is unknown */
    enum sim_blackout_kind kind;
    uint32_t a, b;
};

struct sim_history {
    struct sim_generation *all;
    uint32_t *latest;               /* each node's newest index in `all`, or SIM_GENERATION_NONE */
    struct sim_blackout *blackouts; /* sorted by start time */
    uint32_t count, capacity, blackout_count, blackout_capacity, node_count;
    uint32_t ended; /* number of generations that have ended */
};

/* Return false if out of memory. Later allocation failures exit the process. */
bool sim_history_create(struct sim_history *history, uint32_t nodes);
void sim_history_destroy(struct sim_history *history);

/* Make this the node's current generation, ending the previous one if it differs. */
void sim_generation_start(struct sim_history *history, uint32_t node, uint64_t generation,
                          uint64_t at_ns);
void sim_generation_end(struct sim_history *history, uint32_t node, uint64_t at_ns);
/* Return when a generation ended, SIM_ENDLESS if it is running, or 0 if it never existed. */
uint64_t sim_generation_ended_ns(const struct sim_history *history, uint32_t node,
                                 uint64_t generation);
/* Return true if the node started more than once with this generation number. */
bool sim_generation_is_reused(const struct sim_history *history, uint32_t node,
                              uint64_t generation);

void sim_blackout_start(struct sim_history *history, const struct sim_blackout *blackout);
void sim_blackout_end(struct sim_history *history, enum sim_blackout_kind kind, uint32_t a,
                      uint32_t b, uint64_t at_ns);
/* Return how much of the interval lies outside the zone's blackouts (periods of missed updates). */
uint64_t sim_history_connected_ns(const struct sim_history *history, uint32_t zone,
                                  uint64_t from_ns, uint64_t until_ns);

__END_DECLS
