/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Members that lie: besides their engines' frames they send accusations against running members.
   Some also send claims in others' names with raised incarnations, or accuse in the names of
   members that never ran. */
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
    uint64_t next_ns; /* in the engines' time; SIM_NEVER: no member lies */
};

void sim_forgeries_create(struct sim_world *world);
/* Lies from now on, once per gossip interval. With SIM_ADVERSARIES_MAX liars, further ones are
 * ignored. */
void sim_forgeries_begin(struct sim_world *world, uint32_t node, uint64_t until_ns,
                         enum sim_forgery_mode forgery_mode);
/* Sends what is due. */
void sim_forgeries_run(struct sim_world *world);

/* ---- one false record, in a member's name or from an unknown address ---- */

/* Sends a forged record about each member of the action's set to each of its running receivers. */
void sim_forge(struct sim_world *world, const struct sim_action *action);

__END_DECLS
