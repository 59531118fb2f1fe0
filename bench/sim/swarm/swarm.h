/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Generates random scenarios (swarm testing, Groce et al. 2012). As in TigerBeetle's VOPR, a fault
 * phase checks the invariants, and then all faults are healed and the views must converge by a
 * deadline. A generated scenario, called a draft, is converted to text before it runs, so every
 * failure can be reproduced with `starling-sim run`.
 */
#include <stdio.h>

#include "bench/prng.h"
#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

#define SIM_DRAFT_ZONES_MAX  4
#define SIM_DRAFT_EVENTS_MAX 60
#define SIM_DRAFT_KNOBS_MAX  8
#define SIM_DRAFT_LINES_MAX  11
#define SIM_DRAFT_NODES_MIN  4 /* minimum cluster size, because actions may name n1 to n4 */
#define SIM_DRAFT_TEXT_BYTES 8192

/*
 * One action of a generated scenario. Actions name only n1 to n4, because minimization may remove
 * the other nodes. Adversary scenarios keep their size, so they may name any node.
 */
struct sim_draft_event {
    uint64_t at_ms, every_ms, until_ms; /* every_ms is 0 for a one-time action */
    char what[72];
    bool spares_host; /* write `crash` as `kill`, and `pause` as `stall` */
};

/* Cluster size in generated adversary scenarios. Node n4 is the adversary. */
#define SIM_ADVERSARY_MEMBERS 20

enum sim_draft_adversary {
    SIM_ADVERSARY_NONE,
    SIM_ADVERSARY_SIGNED, /* members sign, and an authority has certified their keys */
    SIM_ADVERSARY_KEY,    /* members have only the cluster key */
    SIM_ADVERSARY_SILENT, /* SIM_ADVERSARY_SIGNED without attacks, as a baseline */
};

struct sim_draft {
    uint64_t seed;     /* seed for generating the scenario */
    uint64_t run_seed; /* seed for the simulation */
    const char *profile;
    enum sim_draft_adversary adversary;
    bool is_sealed;
    const char *planes;    /* selector for nodes with two planes, or NULL */
    bool has_policy_store; /* an authority issues policy records */
    uint32_t zone_count, zone_nodes[SIM_DRAFT_ZONES_MAX];
    uint32_t joiners; /* nodes that join during the run */
    uint32_t unused;  /* number of nodes at the end of the list that never start */
    /* If nonzero, the seed nodes are the first `live_seeds` nodes plus all unused nodes. */
    uint32_t live_seeds;
    uint32_t merge_timeout_ms; /* argument of `merge within`, or 0 to omit the statement */
    uint64_t join_at_ms, join_over_ms;
    uint64_t rtt_us, jitter_us;
    /* RTT between zones i and j, for i < j. If it is 0, rtt_us applies. */
    uint64_t far_rtt_us[SIM_DRAFT_ZONES_MAX][SIM_DRAFT_ZONES_MAX];
    uint32_t link_rate, link_queue_ms; /* of each link between zones; a rate of 0 is unlimited */
    uint32_t knob_count, line_count, event_count;
    char lines[SIM_DRAFT_LINES_MAX][144]; /* additional topology statements */
    char knobs[SIM_DRAFT_KNOBS_MAX][48];
    struct sim_draft_event events[SIM_DRAFT_EVENTS_MAX];
    uint64_t faults_ms; /* how long the faults last */
    bool is_mild;       /* faults are within the profile's limits, so false deaths are errors */
    bool settles;       /* heal all faults at the end and require the views to converge */
    /* If nonzero, `settles` instead requires the delay of writes to recover within this time. */
    uint64_t recovery_ms;
    /* One node cannot carry the writes. They must reach all others promptly, and none be lost. */
    bool has_weak_node;
    /* If nonzero, nothing fails, so no write may be lost, and no group be unserved for longer. */
    uint64_t gap_ms;
    uint32_t last_file; /* if nonzero, all nodes get this file in the end, and must finish */
    bool has_one_fault; /* so no acknowledged write may be lost, and no takeover be empty */
};

/* Generate a random scenario. The same seed gives the same scenario. */
void sim_draft_generate(struct sim_draft *draft, uint64_t seed);
void sim_draft_generate_adversary(struct sim_draft *draft, uint64_t seed,
                                  enum sim_draft_adversary adversary);
void sim_draft_generate_operations(struct sim_draft *draft, uint64_t seed);
void sim_draft_generate_load(struct sim_draft *draft, uint64_t seed);
void sim_draft_generate_tables(struct sim_draft *draft, uint64_t seed);
void sim_draft_generate_handovers(struct sim_draft *draft, uint64_t seed);
void sim_draft_generate_lists(struct sim_draft *draft, uint64_t seed);
void sim_draft_add_action(struct sim_draft *draft, const struct sim_draft_event *event);

#define SIM_DRAFT_ADD_STATEMENT(draft, ...) \
    snprintf((draft)->lines[(draft)->line_count++], sizeof((draft)->lines[0]), __VA_ARGS__)

uint32_t sim_draft_node_count(const struct sim_draft *draft);
/* Return the `table` clause of a group, which may be empty. It draws no random number. */
const char *sim_draft_table(const struct sim_draft *draft, uint32_t group);
/* Format a generated scenario as text. Return false if the text is too long or does not parse. */
bool sim_draft_format_scenario(const struct sim_draft *draft, char text[SIM_DRAFT_TEXT_BYTES]);

/* The result of one scenario. */
struct sim_verdict {
    char what[112]; /* the failed invariant or expectation; empty on success */
    char detail[200];
    uint64_t events;
    uint64_t settled_ns;  /* convergence time after the last action, or SIM_NEVER */
    uint64_t detected_ns; /* result of `expect dead`, or SIM_NEVER */
    uint64_t gap_ns;      /* the longest time without an owner */
    uint64_t verbs;       /* bitmask of the action types (enum sim_verb) in the scenario */
    bool interrupted;     /* stopped by SIGINT or SIGTERM, so there is no result */
};

/* Run a scenario in a child process, so that a crash is reported like any other failure. */
void sim_swarm_run_scenario(const char *text, struct sim_verdict *verdict);

/* Minimize a failing scenario for up to `limit_ms`, preserving its failure. Update *verdict. */
void sim_swarm_minimize_scenario(struct sim_draft *draft, struct sim_verdict *verdict,
                                 uint64_t limit_ms);

/* ---- accumulated results of the `swarm` command ---- */
#define SIM_KINDS_MAX 32 /* distinct failures to minimize and summarize */

struct sim_failure_kind {
    struct sim_verdict verdict; /* result of the minimized scenario */
    uint64_t seed, failures;    /* the first failing seed, and the number of failures */
    char file[PATH_MAX];        /* path of the minimized scenario */
};

struct sim_swarm {
    const char *program; /* argv[0] */
    uint64_t first_seed, seeds, failures, events, wall_ms;
    uint64_t gap_ns;         /* the longest of any scenario without faults */
    uint64_t verb_seeds[64]; /* number of seeds that used each action type */
    uint64_t *settled_ns;    /* convergence time of each seed that converged */
    uint64_t *detected_ns;   /* detection time of each seed that measured a crash */
    uint32_t settled_count, detected_count, kind_count;
    struct sim_failure_kind kinds[SIM_KINDS_MAX];
};

/* Run the `swarm` command and return its exit status. argv[0] is the command name. */
int sim_swarm_main(int argc, char **argv, const char *program);

__END_DECLS
