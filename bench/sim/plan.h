/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * `starling-sim plan`: which profile and which knobs suit a cluster. A demand is what the operator
 * says; a proposal is a configuration that may meet it; a trial is what the simulator measured of
 * it.
 */
#include <stdio.h>

#include "bench/sim/curve.h"
#include "bench/sim/times.h"

/* ---- plan_demand.c ---- */

struct sim_demand {
    uint32_t members, zones;
    uint64_t rtt_ns;          /* between zones, or within the only zone */
    uint32_t loss_millionths; /* of all frames */
    uint64_t pause_ns;        /* longest pause of a healthy member */
    uint32_t budget_bytes;    /* per member, sent and received, in any second */
    uint64_t detect_ns;       /* p99 from a crash until members know; 0: no demand */
    const char *config;       /* file of a node's own configuration; NULL: none */
    const char *folder;       /* for the plot */
    bool json;
};

/* Reads the arguments, which begin with the command's name; what is missing comes from the
   configuration, if one is named, or has a default. Ends the program if they make no sense. */
void sim_demand_read(struct sim_demand *demand, int argc, char **argv, struct sl_options *config);

/* ---- plan_trial.c ---- */

struct sim_trial {
    uint32_t members;       /* simulated members */
    uint32_t events_of;     /* size of a real cluster with the same pauses and crashes */
    uint32_t deaths;        /* in all runs */
    uint64_t detect_p50_ns; /* from a crash until 99 % of the others know; SIM_NEVER */
    uint64_t detect_p99_ns;
    uint64_t all_know_ns;   /* for the slowest death, the time until the last of the others knows */
    uint64_t false_deaths;  /* running members that were declared dead */
    uint64_t quiet_bytes;   /* mean per member and second while nothing happens */
    uint64_t busiest_bytes; /* most of any member in any second */
    struct sim_curve curve; /* share of the members that know of a death */
};

/* ---- plan_proposal.c ---- */

#define SIM_KNOBS_MAX 64

/* A line for [protocol] of starlingd.conf. */
struct sim_knob {
    const char *key;
    char value[32];
};

/* Demands that a proposal fails. */
enum sim_failure {
    SIM_FAILS_RTT = 1,     /* its probes cannot wait for answers */
    SIM_FAILS_BUDGET = 2,  /* members need more bytes than the budget */
    SIM_FAILS_HEALTHY = 4, /* healthy members are declared dead */
    SIM_FAILS_DETECT = 8,  /* deaths are known too late, or never */
};

struct sim_proposal {
    const char *name; /* the profile, or the configuration's file */
    char profile[8];
    uint32_t knob_count;
    struct sim_knob knobs[SIM_KNOBS_MAX];
    char unfit[128]; /* why it needs no trial; empty: it had one */
    struct sim_trial trial;
    uint32_t failures; /* enum sim_failure */
};

/* Writes the proposals for the demand, quickest to detect a death first. Returns how many. */
#define SIM_PROPOSALS_MAX 4
uint32_t sim_proposals_make(const struct sim_demand *demand, struct sim_proposal *all);
/* The node's own configuration. */
void sim_proposal_of_config(const struct sim_demand *demand, const struct sl_options *config,
                            struct sim_proposal *proposal);

/* plan_trial.c: fills the proposal's trial. Ends the program if there is not enough memory. */
void sim_trial_run(const struct sim_demand *demand, struct sim_proposal *proposal);

/* ---- plan.c ---- */

struct sim_plan {
    struct sim_demand demand;
    struct sim_proposal all[SIM_PROPOSALS_MAX];
    uint32_t count;
    const struct sim_proposal *best; /* the best of the proposals; NULL: none meets the demand */
    /* The option that cannot be met, and the change that would help; NULL: no single option is at
     * fault. */
    const char *obstacle, *instead;
    struct sim_proposal rest;
};

/* Whether the node's own configuration meets the demand; if none is named, whether anything does.
 */
bool sim_plan_holds(const struct sim_plan *plan);

/* plan_report.c */
void sim_plan_text(const struct sim_plan *plan, FILE *out);
void sim_plan_json(const struct sim_plan *plan, const char *plot, FILE *out);

/* The command, whose arguments begin with its name; returns the exit code. */
int sim_plan_main(int argc, char **argv);
