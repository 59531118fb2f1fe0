/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Simple adversaries, which gossip false accusations against running members. Depending on the
 * mode, they also forge ALIVE and LEFT records or spoof the accuser. See adversary.h for arbitrary
 * frames.
 */
#include <stdint.h>

#include "bench/prng.h"
#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

struct sim_world;

#define SIM_ADVERSARIES_MAX 64

struct sim_adversary {
    uint32_t node;
    enum sim_forgery_mode forgery_mode;
    uint64_t until_ns;
};

struct sim_forgeries {
    struct sl_prng prng;
    struct sim_adversary adversaries[SIM_ADVERSARIES_MAX];
    uint32_t count;
    uint64_t next_ns; /* engine time of the next round, or SIM_NEVER */
};

void sim_forgeries_create(struct sim_world *world);
/*
 * Make a node send forgeries once per gossip interval. The call is ignored if SIM_ADVERSARIES_MAX
 * adversaries are already active.
 */
void sim_forgeries_add_adversary(struct sim_world *world, uint32_t node, uint64_t until_ns,
                                 enum sim_forgery_mode forgery_mode);
/* Send one round of forgeries and remove expired adversaries. */
void sim_forgeries_run(struct sim_world *world);

/* ---- the `forge` action ---- */

/* Sends a forged record about each member of the action's set to each of its running receivers. */
void sim_run_forge_action(struct sim_world *world, const struct sim_action *action);

__END_DECLS
