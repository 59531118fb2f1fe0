/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Whole scenarios drawn from seeds (swarm testing: Groce et al. 2012; the two phases are those of
 * TigerBeetle's VOPR). First come faults, during which the invariants are checked. Then everything
 * heals, and the views must agree within a time that follows from the configuration. A draft is run
 * as the scenario text that is written for it, so every failure is a file for `run`.
 */
#include <stdio.h>

#include "bench/prng.h"
#include "bench/sim/language/scenario.h"

__BEGIN_DECLS

#define SIM_DRAFT_ZONES_MAX  4
#define SIM_DRAFT_EVENTS_MAX 60
#define SIM_DRAFT_KNOBS_MAX  8
#define SIM_DRAFT_LINES_MAX  10
#define SIM_DRAFT_NODES_MIN  4 /* events may name n1 to n4 */
#define SIM_DRAFT_TEXT_BYTES 8192

/* A line of the timeline. It names only zones, shares and n1 to n4, so that it stays valid with
   fewer nodes. */
struct sim_draft_event {
    uint64_t at_ms, every_ms, until_ms; /* every 0: once */
    char what[72];
};

/* In a liar's draft n4 is one of SIM_ADVERSARY_MEMBERS members, and lies until it is switched off.
 */
#define SIM_ADVERSARY_MEMBERS 20

enum sim_draft_adversary {
    SIM_ADVERSARY_NONE,
    SIM_ADVERSARY_SIGNED, /* members sign, and an authority has certified their keys */
    SIM_ADVERSARY_KEY,    /* members have the cluster's key alone */
    SIM_ADVERSARY_SILENT, /* the draft of SIM_ADVERSARY_SIGNED without its lies, to compare times */
};

struct sim_draft {
    uint64_t seed;     /* the draft was drawn from it */
    uint64_t run_seed; /* the run uses it */
    const char *profile;
    enum sim_draft_adversary adversary;
    bool is_sealed;
    const char *planes;    /* the nodes that have two planes; NULL: none */
    bool decides_policies; /* an authority decides hard facts */
    uint32_t zone_count, zone_nodes[SIM_DRAFT_ZONES_MAX];
    uint32_t joiners; /* number of the last nodes, which join later */
    uint32_t unused;  /* number of nodes behind the joiners, which never run */
    /* If not 0, the seeds are this many of the first nodes, and all unused nodes. */
    uint32_t live_seeds;
    uint32_t merge_timeout_ms; /* argument of `merge within`, or 0 to omit the statement */
    uint64_t join_at_ms, join_over_ms;
    uint64_t rtt_us, jitter_us;
    uint64_t far_rtt_us[SIM_DRAFT_ZONES_MAX][SIM_DRAFT_ZONES_MAX]; /* i < j; 0: as within a zone */
    uint32_t knob_count, line_count, event_count;
    char lines[SIM_DRAFT_LINES_MAX][48]; /* lines of the topology about n1 to n4 */
    char knobs[SIM_DRAFT_KNOBS_MAX][48];
    struct sim_draft_event events[SIM_DRAFT_EVENTS_MAX];
    uint64_t faults_ms; /* how long the faults last */
    bool promises;      /* mild enough that no member may be declared dead falsely */
    bool settles;       /* heals and waits for the views to agree */
};

/* Each draws a draft; equal seeds give equal drafts. */
void sim_draft_draw(struct sim_draft *draft, uint64_t seed);
void sim_draft_draw_adversary(struct sim_draft *draft, uint64_t seed,
                              enum sim_draft_adversary adversary);
void sim_draft_draw_operations(struct sim_draft *draft, uint64_t seed);
void sim_draft_add(struct sim_draft *draft, const struct sim_draft_event *event);

uint32_t sim_draft_nodes(const struct sim_draft *draft);
/* Returns false if the text has no room or is refused; a test makes sure that drawn drafts are
 * accepted. */
bool sim_draft_write(const struct sim_draft *draft, char text[SIM_DRAFT_TEXT_BYTES]);

/* The result of one scenario. */
struct sim_verdict {
    char what[112]; /* the rule or expectation that did not hold; "": all held */
    char detail[200];
    uint64_t events;
    uint64_t settled_ns;  /* from the last action to equal views; SIM_NEVER */
    uint64_t detected_ns; /* what its `expect dead` measured; SIM_NEVER: it has none */
    uint64_t verbs;       /* one bit for each verb in its timeline */
    bool interrupted;     /* by Ctrl-C: no verdict */
};

/* Runs a scenario in a process of its own, so that a failed assertion is a verdict like others. */
void sim_swarm_play(const char *text, struct sim_verdict *verdict);

/* Makes the draft smaller while it fails with the same `what`, for at most
   limit_ms. The verdict becomes that of the smaller draft. */
void sim_swarm_shrink(struct sim_draft *draft, struct sim_verdict *verdict, uint64_t limit_ms);

/* Findings of a swarm so far. */
#define SIM_KINDS_MAX 32 /* kinds of failures; cases of further kinds are only counted */

struct sim_failure_kind {
    struct sim_verdict verdict; /* the verdict of the shrunk case */
    uint64_t seed, failures;    /* the first failing seed, and the number of failures */
    char file[PATH_MAX];        /* the file of the shrunk case */
};

struct sim_swarm {
    const char *program; /* as the user called it */
    uint64_t first_seed, seeds, failures, events, wall_ms;
    uint64_t verb_seeds[64]; /* per verb: in how many seeds' timelines it is */
    uint64_t *settled_ns;    /* per seed that settled */
    uint64_t *detected_ns;   /* per seed that measured a crash */
    uint32_t settled_count, detected_count, kind_count;
    struct sim_failure_kind kinds[SIM_KINDS_MAX];
};

/* The command, whose arguments begin with its name; returns the exit code. */
int sim_swarm_main(int argc, char **argv, const char *program);

__END_DECLS
