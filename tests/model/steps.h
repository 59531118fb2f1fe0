/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The steps that lead from one state to the next, and their descriptions. */
#include <stddef.h>

#include "tests/model/model.h"

enum action {
    SETS,
    DELETES,
    TAKES_OVER,
    BEGINS_MERGE,
    BEGINS_SWEEP,
    BEGINS_REPLAY,
    IS_SENT_RANGE,
    IS_SENT_CHANGE,
    APPLIES_FRAME,
    ENDS_TRANSFER,
    RESTARTS,
    FORGETS_RUN,
    REQUESTS_SWEEP,
    EVICTS,
    ACTION_COUNT,
};

struct step {
    uint8_t candidate, action;
    uint8_t argument; /* a key, a source, or a run */
    bool has_fault;   /* a slow clock for a write, or else a full owner */
};

enum { STEPS_MAX = CANDIDATES_MAX * ACTION_COUNT * RUNS_MAX };

/* List the steps that the options allow, and return their number. */
size_t steps_list(struct step out[STEPS_MAX]);

/* Return false, and change nothing, if the step is not possible in this state. */
bool step_take(struct state *state, struct step step);

/* Return true if the steps so far have stayed within the options' limits. */
bool steps_are_within_limits(const struct state *state);

/* Print the steps to a violation, with the values and the position of each copy. */
void steps_print(const struct step *trace, size_t count);
