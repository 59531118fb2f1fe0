/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* One false record, in a member's name or from an unknown address. */
#include "bench/sim/scenario.h"

struct sim_world;

/* Sends a forged record about each member of the action's set to each of its running receivers. */
void sim_forge(struct sim_world *world, const struct sim_action *action);

/* Writes the header of a gossip frame from `sender_id`. Returns the offset of its records. */
uint32_t sim_gossip_begin(struct sim_world *world, uint64_t sender_id, uint64_t boot_salt);
