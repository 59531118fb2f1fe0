/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A frame that a liar is writing, and what the files that write its parts share. */
#include "bench/sim/world/world.h"

struct sim_lie {
    struct sim_world *world;
    const struct sim_plot *plot;
    uint32_t sender; /* the node that the header names */
    uint32_t to;
    uint8_t *frame;
    uint32_t length_bytes;
};

uint32_t sim_lie_below(struct sim_lie *lie, uint32_t bound);
bool sim_lie_chance(struct sim_lie *lie, uint32_t percent);
/* Is this one of the times that the plot goes to extremes? */
bool sim_lie_is_wild(struct sim_lie *lie);
/* A number below `count` whose bit is set in `mask`, if there is one. */
uint32_t sim_lie_among(struct sim_lie *lie, uint32_t mask, uint32_t count);
/* Mostly `usual`; else a number near it, near 0 or near `most`, or any. */
uint64_t sim_lie_number(struct sim_lie *lie, uint64_t usual, uint64_t most);
/* The liar, its victim, the frame's receiver, or any node, also one that never ran. */
uint32_t sim_lie_member(struct sim_lie *lie);
/* The id of a node; seldom any number. */
uint64_t sim_lie_id(struct sim_lie *lie, uint32_t node);
/* The member's word, a slightly greater one, or one at a bound. */
uint64_t sim_lie_word(struct sim_lie *lie, uint32_t member, enum sl_status status);
/* Seconds since 1970. */
uint64_t sim_lie_wall_s(const struct sim_lie *lie);

static inline bool sim_lie_has_planes(const struct sim_lie *lie, uint32_t node)
{
    const struct sl_endpoint second = sl_cold_second(lie->world->directory.entries[node].cold);
    return sl_endpoint_is_set(&second);
}

static inline uint8_t *sim_lie_end(const struct sim_lie *lie)
{
    return lie->frame + lie->length_bytes;
}

static inline uint32_t sim_lie_room(const struct sim_lie *lie)
{
    return lie->world->scenario->options.config.frame_bytes - lie->length_bytes;
}

/* ---- Each of these appends one record, if there is room. ---- */

/* A claim or an accusation. */
void sim_lie_of_member(struct sim_lie *lie);
/* A record of a type from 128 to 191. */
void sim_lie_of_notes(struct sim_lie *lie);
/* Soft state, an event, a fact or a parcel. */
void sim_lie_of_state(struct sim_lie *lie);
