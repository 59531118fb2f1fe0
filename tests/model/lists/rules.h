/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The states, steps, and checks of the list model (README.md). */
#include <stdint.h>

constexpr unsigned NODES = 4;
constexpr unsigned VOTERS = 3;
constexpr unsigned NOBODY = NODES;
constexpr unsigned EVERYONE = (1u << NODES) - 1;

/* The entries of the table, as bits of a copy. */
constexpr unsigned BULK = 1;
constexpr unsigned WRITE = 2;

#define SL_FOR_EACH_NODE(n) for (unsigned(n) = 0; (n) < NODES; (n)++)

enum file : unsigned { OLD, NEW, FINAL, CLEANUP, FILES };
enum part : unsigned { NONE, CANDIDATE, RETIRING };
enum health : unsigned { RUNNING, CRASHED, PAUSED };

enum variant {
    DESIGN,
    MEMORY,
    MEMORY_UNTIL_DEAD,
    NO_VOTER_LISTS,
    NO_GUARD_FOR_OTHERS,
    NO_GUARD_FOR_SELF,
    NO_LAST_RESORT,
    READY_IF_RETIRING,
    READY_WITH_MAJORITY,
    READY_WITHOUT_OWNER,
    READY_WITHOUT_COPY,
    ONE_CONFIRMATION,
    EARLY_CONFIRMATIONS,
    OUTDATED_CONFIRMATIONS,
    NO_DEFERRAL,
    VARIANTS,
};

enum check { PASSED, DISCARDS, LOSES, LAPSES, NO_STANDBY, EMPTY, UNSERVED, LOOPS, STUCK, STAYS };

struct node {
    uint16_t file : 2, part : 2, health : 2, copy : 2;
    uint16_t confirmed : 4;  /* the successors that this retiring node has found ready */
    uint16_t remembered : 4; /* departing names; only the MEMORY variants have any */
};

struct state {
    struct node nodes[NODES];
    uint32_t owner : 3, acknowledged : 2, has_written : 1, faults : 2;
    uint32_t was_hasty : 1;  /* a node has loaded the cleanup, perhaps too early */
    uint32_t was_forced : 1; /* one has done so against a refusal */
    uint32_t unused : 22;
};

enum action : uint8_t {
    START,
    RELOAD,
    FORCE,
    RESTART,
    CRASH,
    PAUSE,
    RESUME,
    SET,
    /* The nodes perform the remaining steps by themselves. */
    COPY,
    ACQUIRE,
    HAND_OVER,
    CONFIRM,
    RETIRE,
    FORGET,
};

struct step {
    enum action action;
    uint8_t node, argument;
};

struct successors {
    unsigned count;
    struct step steps[96];
    struct state states[96];
};

struct scenario {
    unsigned lists[FILES];    /* the candidates */
    unsigned named[FILES];    /* the candidates and the retiring nodes */
    unsigned sections[FILES]; /* the nodes whose file has the group */
    unsigned faults_max;
    bool has_cleanup;
    bool all_have_section; /* or else a node gets it when a list first names it */
    bool checks_only_end;  /* only DISCARDS, LOOPS, and STUCK count */
    enum variant variant;
};

extern struct scenario scenario;

static inline bool has(unsigned set, unsigned n)
{
    return set >> n & 1;
}

static inline unsigned count_ones(unsigned set)
{
    return (unsigned)__builtin_popcount(set);
}

/* Derive the files of the scenario from its lists. */
void write_files();
/* Add the steps that the nodes perform by themselves. */
void add_own_steps(struct successors *out, const struct state *s);
/* Add reloads, restarts, faults, and writes. */
void add_outside_steps(struct successors *out, const struct state *s);
/* Call this for the state after each step. */
void expire_lease(struct state *s);
enum check check_step(const struct state *before, struct step step, const struct state *s);
enum check check_rest(const struct state *s);
