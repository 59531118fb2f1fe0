/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The network model: decides whether each packet is lost, delayed, duplicated or replayed.
 *
 * Nodes with identical network conditions form a segment. Each zone starts as one segment and is
 * split when a fault affects only some of its nodes. Conditions are stored per pair of segments, so
 * the cost per packet does not depend on the number of faults.
 */
#include <stdbool.h>
#include <stdint.h>

#include "bench/prng.h"
#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

#define SIM_PLACES_MAX 1024

/* Conditions on the one-way path between two segments, or within one. */
struct sim_way {
    uint64_t delay_ns, jitter_ns; /* a uniform 0 to jitter_ns is added to the delay */
    uint64_t burst_ns;            /* length of a burst */
    uint64_t partition_ns, healed_ns;   /* start and end of the last partition, or 0 */
    uint32_t loss, burst;         /* packet loss and fraction of time in a burst, in ppm */
    uint32_t flows;               /* ppm of flows that are blackholed, as by a failed ECMP link */
    uint32_t mtu_bytes;           /* longer packets are dropped; 0 disables the limit */
    bool is_partitioned;
    uint8_t blocked; /* bitmask of blocked planes */
};

struct sim_places {
    uint16_t *of_node;
    struct sim_way *paths; /* matrix indexed by from * capacity + to */
    uint32_t *zones;      /* zone of each segment */
    uint32_t count, capacity, node_count;
};

/* Create one segment per zone. Return false if out of memory. */
bool sim_places_create(struct sim_places *segments, const uint32_t *zone_of_node,
                       uint32_t node_count, uint32_t zone_count);
void sim_places_destroy(struct sim_places *segments);

/*
 * Split segments so that each is entirely inside or outside `set`, which has one flag per node.
 * Exit if that needs more than SIM_PLACES_MAX segments.
 */
void sim_places_split(struct sim_places *segments, const uint8_t *set);
/* Merge segments of the same zone that have identical paths. */
void sim_places_join(struct sim_places *segments);

static inline struct sim_way *sim_places_way(const struct sim_places *p, uint32_t from, uint32_t to)
{
    return &p->paths[from * p->capacity + to];
}

static inline struct sim_way *sim_places_between(const struct sim_places *p, uint32_t from_node,
                                                 uint32_t to_node)
{
    return sim_places_way(p, p->of_node[from_node], p->of_node[to_node]);
}

struct sim_network {
    struct sim_places segments;
    uint64_t burst_salt;
    uint32_t duplicate, reorder, replay, corrupt; /* in millionths */
    uint64_t reorder_ns, replay_ns;
    struct sl_prng prng;
};

#define SIM_COPIES_MAX 2 /* a packet and its duplicate */

struct sim_fate {
    uint32_t copies; /* 0 if the packet is lost */
    uint64_t delay_ns[SIM_COPIES_MAX];
    bool is_replayed; /* replay the packet after replay_delay_ns */
    uint64_t replay_delay_ns;
};

struct sim_passage {
    uint64_t now_ns;
    uint32_t from, to; /* nodes */
    uint32_t length_bytes;
    uint32_t plane, flow;
};

/* Return 0 or -ENOMEM. */
int sim_network_create(struct sim_network *network, const struct sim_scenario *scenario,
                       uint64_t seed);
void sim_network_destroy(struct sim_network *network);
struct sim_fate sim_network_decide(struct sim_network *network, const struct sim_passage *info);
/* Return whether nothing is lost, late or repeated between two nodes. */
bool sim_network_is_good(const struct sim_network *network, uint32_t a, uint32_t b);
/* Return true if the network has no fault other than up to 1% loss. */
bool sim_network_is_all_good(const struct sim_network *network);
/* Apply a network action. `a` and `b` have one flag per node and select its two sides. */
void sim_network_act(struct sim_network *network, const struct sim_action *action, const uint8_t *a,
                     const uint8_t *b, uint64_t now_ns);

__END_DECLS
