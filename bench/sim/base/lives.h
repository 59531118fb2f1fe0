/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Records when lives ended, and for how long all nodes could have learned of that: not during a
 * cut, and not while some node received nothing. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SIM_LIFE_NONE UINT32_MAX
#define SIM_ENDLESS   UINT64_MAX

/* A generation of a node's words. Two lives that began in one second share it: the later one
 * counts. */
struct sim_life {
    uint64_t generation;
    uint64_t ended_ns; /* SIM_ENDLESS: it goes on */
    uint32_t earlier;  /* number of the same node's previous life; SIM_LIFE_NONE */
};

/* After a silence, nodes that received nothing still spread what they knew before. */
enum sim_silence_kind {
    SIM_SILENCE_CUT,   /* between zones a and b, in one direction at least */
    SIM_SILENCE_EMPTY, /* no node runs in zone a (and b), which may look like a cut */
    SIM_SILENCE_NODE,  /* node a is paused, starved or clogged */
};

struct sim_silence {
    uint64_t from_ns, until_ns; /* SIM_ENDLESS until sim_silence_end() */
    enum sim_silence_kind kind;
    uint32_t a, b;
};

struct sim_lives {
    struct sim_life *all;
    uint32_t *latest;             /* per node: number in `all`; SIM_LIFE_NONE */
    struct sim_silence *silences; /* in the order in which they began */
    uint32_t count, capacity, silence_count, silence_capacity, node_count;
    uint32_t ended; /* number of lives that have ended */
};

/* false: out of memory. Later growth ends the program if there is no memory. */
bool sim_lives_create(struct sim_lives *lives, uint32_t nodes);
void sim_lives_destroy(struct sim_lives *lives);

/* From now on a node's words are of this generation (or still are): its other lives have ended. */
void sim_lives_begin(struct sim_lives *lives, uint32_t node, uint64_t generation, uint64_t at_ns);
void sim_lives_end(struct sim_lives *lives, uint32_t node, uint64_t at_ns);
/* Returns when that life ended. SIM_ENDLESS: it goes on; 0: the node has had no such life. */
uint64_t sim_lives_ended_ns(const struct sim_lives *lives, uint32_t node, uint64_t generation);
/* Did the node have two lives of this generation, because both began in one second? */
bool sim_lives_are_two(const struct sim_lives *lives, uint32_t node, uint64_t generation);

void sim_silence_begin(struct sim_lives *lives, const struct sim_silence *silence);
void sim_silence_end(struct sim_lives *lives, enum sim_silence_kind kind, uint32_t a, uint32_t b,
                     uint64_t at_ns);
/* Returns the part of this period in which news of the zone's members could reach all nodes. */
uint64_t sim_lives_heard_ns(const struct sim_lives *lives, uint32_t zone, uint64_t from_ns,
                            uint64_t until_ns);

__END_DECLS
