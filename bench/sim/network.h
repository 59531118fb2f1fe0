/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Decides what happens to a packet between two nodes. The timeline sets the faults. */
#include "bench/prng.h"
#include "bench/sim/places.h"
#include "bench/sim/scenario.h"

__BEGIN_DECLS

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
