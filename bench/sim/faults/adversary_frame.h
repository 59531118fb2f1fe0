/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A frame that a liar is writing, and what the files that write its parts share. */
#include "bench/sim/world/world.h"

struct sim_forgery {
    struct sim_world *world;
    const struct sim_plot *plot;
    uint32_t sender; /* the node that the header names */
    uint32_t to;
    uint8_t *frame;
    uint32_t length_bytes;
};

uint32_t sim_forgery_below(struct sim_forgery *forgery, uint32_t bound);
bool sim_forgery_chance(struct sim_forgery *forgery, uint32_t percent);
/* Is this one of the times that the plot goes to extremes? */
bool sim_forgery_is_wild(struct sim_forgery *forgery);
/* A number below `count` whose bit is set in `mask`, if there is one. */
uint32_t sim_forgery_among(struct sim_forgery *forgery, uint32_t mask, uint32_t count);
/* Mostly `usual`; else a number near it, near 0 or near `most`, or any. */
uint64_t sim_forgery_number(struct sim_forgery *forgery, uint64_t usual, uint64_t most);
/* The liar, its victim, the frame's receiver, or any node, also one that never ran. */
uint32_t sim_forgery_member(struct sim_forgery *forgery);
/* The id of a node; seldom any number. */
uint64_t sim_forgery_id(struct sim_forgery *forgery, uint32_t node);
/* The member's word, a slightly greater one, or one at a bound. */
uint64_t sim_forgery_word(struct sim_forgery *forgery, uint32_t member, enum sl_status status);
/* Seconds since 1970. */
uint64_t sim_forgery_wall_s(const struct sim_forgery *forgery);

static inline bool sim_forgery_has_planes(const struct sim_forgery *forgery, uint32_t node)
{
    const struct sl_endpoint second = sl_cold_second(forgery->world->directory.entries[node].cold);
    return sl_endpoint_is_set(&second);
}

static inline uint8_t *sim_forgery_end(const struct sim_forgery *forgery)
{
    return forgery->frame + forgery->length_bytes;
}

static inline uint32_t sim_forgery_room(const struct sim_forgery *forgery)
{
    return forgery->world->scenario->options.config.frame_bytes - forgery->length_bytes;
}

/* ---- Each of these appends one record, if there is room. ---- */

/* A claim or an accusation. */
void sim_forgery_of_member(struct sim_forgery *forgery);
/* A record of a type from 128 to 191. */
void sim_forgery_of_notes(struct sim_forgery *forgery);
/* Soft state, an event, a fact or a parcel. */
void sim_forgery_of_state(struct sim_forgery *forgery);
