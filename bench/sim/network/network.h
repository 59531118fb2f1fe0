/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Decides what happens to a packet between two nodes. The timeline sets the faults.
 *
 * Nodes that the network treats alike share one place: at first a zone, and parts of it once a
 * fault concerns only some of its nodes. So faults of any nodes do not make packets slower: two
 * small loads find the way.
 */
#include <stdbool.h>
#include <stdint.h>

#include "bench/prng.h"
#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

#define SIM_PLACES_MAX 1024

/* The way from one place to another, or within one. */
struct sim_way {
    uint64_t delay_ns, jitter_ns; /* jitter: added, uniform in 0..jitter */
    uint64_t burst_ns;            /* length of a burst */
    uint64_t cut_ns, healed_ns;   /* start and end of its last cut; 0: there was none */
    uint32_t loss, burst;         /* in millionths: of packets, of the time */
    uint32_t flows; /* millionths of the flows that are lost, as behind one of many equal links */
    uint32_t mtu_bytes; /* longer packets are lost; 0: no limit */
    bool cut;
    uint8_t blocked; /* a bit for each plane in which nothing passes */
};

struct sim_places {
    uint16_t *of_node;
    struct sim_way *ways; /* from * room + to */
    uint32_t *zones;      /* by place */
    uint32_t count, room, node_count;
};

/* One place per zone. false: no memory */
bool sim_places_create(struct sim_places *places, const uint32_t *zone_of_node, uint32_t node_count,
                       uint32_t zone_count);
void sim_places_destroy(struct sim_places *places);

/* Splits places so that none has nodes both inside and outside `set` (one byte per node, not 0).
 * Ends the program if more than SIM_PLACES_MAX places differ, or if out of memory. */
void sim_places_split(struct sim_places *places, const uint8_t *set);
/* Joins places of one zone if all their ways are equal. */
void sim_places_join(struct sim_places *places);

static inline struct sim_way *sim_places_way(const struct sim_places *p, uint32_t from, uint32_t to)
{
    return &p->ways[from * p->room + to];
}

static inline struct sim_way *sim_places_between(const struct sim_places *p, uint32_t from_node,
                                                 uint32_t to_node)
{
    return sim_places_way(p, p->of_node[from_node], p->of_node[to_node]);
}

struct sim_network {
    struct sim_places places;
    uint64_t burst_salt;
    uint32_t duplicate, reorder, replay, corrupt; /* in millionths */
    uint64_t reorder_ns, replay_ns;
    struct sl_prng prng;
};

#define SIM_COPIES_MAX 2 /* a packet and its duplicate */

struct sim_fate {
    uint32_t copies; /* 0: lost */
    uint64_t delay_ns[SIM_COPIES_MAX];
    bool comes_again; /* after again_ns */
    uint64_t again_ns;
};

struct sim_passage {
    uint64_t now_ns;
    uint32_t from, to; /* nodes */
    uint32_t length_bytes;
    uint32_t plane, flow;
};

/* 0 or -ENOMEM */
int sim_network_create(struct sim_network *network, const struct sim_scenario *scenario,
                       uint64_t seed);
void sim_network_destroy(struct sim_network *network);
struct sim_fate sim_network_decide(struct sim_network *network, const struct sim_passage *passage);
/* Whether nothing is lost, late or repeated between two nodes. */
bool sim_network_is_good(const struct sim_network *network, uint32_t a, uint32_t b);
/* Whether that holds for all nodes, in all planes and flows, except for a loss of up to 1 %. */
bool sim_network_is_all_good(const struct sim_network *network);
/* Applies an action with a verb from SIM_CUT on. `a` and `b` have one byte per node, not 0 if the
 * node is in the action's first or second set. */
void sim_network_act(struct sim_network *network, const struct sim_action *action, const uint8_t *a,
                     const uint8_t *b, uint64_t now_ns);

__END_DECLS
