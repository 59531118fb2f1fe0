/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A forged frame under construction, and helpers that generate its fields. */
#include "bench/sim/world/world.h"
#include "lib/wire/log_record.h"

struct sim_forgery {
    struct sim_world *world;
    const struct sim_attack *attack;
    uint32_t sender; /* sender to put in the header */
    uint32_t to;
    uint8_t *frame;
    uint32_t length_bytes;
};

uint32_t sim_forgery_rand_below(struct sim_forgery *forgery, uint32_t bound);
bool sim_forgery_chance(struct sim_forgery *forgery, uint32_t percent);
/* Decide at random whether to fuzz the next field. */
bool sim_forgery_should_fuzz(struct sim_forgery *forgery);
/* Return a random index below `count` whose bit is set in `mask`, or any if no bit is set. */
uint32_t sim_forgery_pick_bit(struct sim_forgery *forgery, uint32_t mask, uint32_t count);
/*
 * Return `usual` or, when fuzzing, a value that is random or near `usual`, 0, `max` / 2 or `max`.
 * The result can exceed `max`.
 */
uint64_t sim_forgery_fuzz_value(struct sim_forgery *forgery, uint64_t usual, uint64_t max);
/* Choose the adversary, its victim, the receiver or a random node, which may never have run. */
uint32_t sim_forgery_pick_member(struct sim_forgery *forgery);
/* Return the node's ID, occasionally fuzzed. */
uint64_t sim_forgery_fuzz_member_id(struct sim_forgery *forgery, uint32_t node);
/*
 * Return a state word with the given status. Its incarnation is the member's own, the next one, or
 * a fuzzed value.
 */
uint64_t sim_forgery_random_state_word(struct sim_forgery *forgery, uint32_t member,
                                       enum sl_status status);
/* Return the simulated Unix time in seconds. */
uint64_t sim_forgery_unix_time_s(const struct sim_forgery *forgery);

static inline bool sim_forgery_node_is_dual_plane(const struct sim_forgery *forgery, uint32_t node)
{
    const struct sl_endpoint second =
        sl_cold_second_endpoint(forgery->world->directory.entries[node].cold);
    return sl_endpoint_is_set(&second);
}

static inline uint8_t *sim_forgery_tail(const struct sim_forgery *forgery)
{
    return forgery->frame + forgery->length_bytes;
}

static inline uint32_t sim_forgery_tailroom(const struct sim_forgery *forgery)
{
    return forgery->world->scenario->options.config.frame_bytes - forgery->length_bytes;
}

/* ---- record writers; each appends nothing if its record does not fit in the frame ---- */

/* Append an ALIVE, LEFT, SUSPECT or DEAD record, or a removal. */
void sim_forgery_add_member_record(struct sim_forgery *forgery);
/* Append a record of a type that receivers skip if they do not know it (128 to 191). */
void sim_forgery_add_skippable_record(struct sim_forgery *forgery);
/* Append a kv, event, policy or unknown transitive record. */
void sim_forgery_add_state_record(struct sim_forgery *forgery);
/*
 * Append a RANGE of the writer's log that starts after version `after`. It has forged entries, and
 * real ones that the adversary stores or has captured.
 */
void sim_forgery_add_range(struct sim_forgery *forgery, uint32_t writer, uint64_t after,
                           uint8_t flags);
/* Append a RANGE_REQUEST, STREAM_ACK, or AUDIT about the writer's log, or a RANGE that it
 * seems to push. */
void sim_forgery_add_log_record(struct sim_forgery *forgery, uint32_t writer, uint8_t type);
/* Return the head of the writer's own log, as far as it is known if the writer is down. */
struct sl_log_head sim_forgery_log_head(const struct sim_forgery *forgery, uint32_t writer);
