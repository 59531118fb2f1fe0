/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/model/steps.h"

#include <stdio.h>
#include <sys/param.h>

#include "tests/model/promise.h"
#include "tests/model/rules.h"

/* Each candidate may need a new run after the faults have ended. */
#define FAULTY_RUNS_MAX (RUNS_MAX - 1 - CANDIDATES_MAX)

/* ---- Listing ---- */

static bool is_write(enum action action)
{
    return action == SETS || action == DELETES;
}

/* Return 0 if the options exclude the action. */
static int count_arguments(enum action action)
{
    switch (action) {
    case SETS:
    case DELETES:
        return options.keys;
    case BEGINS_MERGE:
    case BEGINS_SWEEP:
    case BEGINS_REPLAY:
        return options.candidates;
    case APPLIES_FRAME:
        return options.flags[DELAY];
    case FORGETS_RUN:
        return options.flags[FORGET] ? MIN(options.writes + options.ticks, FAULTY_RUNS_MAX) + 1 : 0;
    case REQUESTS_SWEEP:
        return options.flags[AUDIT];
    case EVICTS:
        return options.flags[EVICT] ? options.keys : 0;
    default:
        return 1;
    }
}

static bool may_have_fault(enum action action)
{
    const bool may_merge_entry = options.flags[DELAY]
                                     ? action == APPLIES_FRAME
                                     : action == BEGINS_MERGE || action == IS_SENT_RANGE;
    return is_write(action) ? options.flags[SKEW] : may_merge_entry && options.flags[QUOTA];
}

size_t steps_list(struct step out[STEPS_MAX])
{
    size_t count = 0;
    for (uint8_t candidate = 0; candidate < options.candidates; candidate++) {
        for (uint8_t action = 0; action < ACTION_COUNT; action++) {
            for (uint8_t argument = 0; argument < count_arguments(action); argument++) {
                out[count++] = (struct step){candidate, action, argument, false};
                if (may_have_fault(action))
                    out[count++] = (struct step){candidate, action, argument, true};
            }
        }
    }
    return count;
}

/* ---- Taking ---- */

static bool act(struct state *state, struct copy *copy, struct step step)
{
    switch (step.action) {
    case SETS:
    case DELETES:
        return state->write_count < options.writes &&
               owner_write(state, copy, step.action == SETS ? WRITE_SET : WRITE_DELETE,
                           step.argument, step.has_fault);
    case TAKES_OVER:
        if (!history_is_partial(&copy->history))
            return false;
        owner_take_over(state, copy);
        return true;
    case BEGINS_MERGE:
        return transfer_begin(state, copy, TRANSFER_MERGE, step.argument);
    case BEGINS_SWEEP:
        return transfer_begin(state, copy, TRANSFER_SWEEP, step.argument);
    case BEGINS_REPLAY:
        return transfer_begin(state, copy, TRANSFER_REPLAY, step.argument);
    case IS_SENT_RANGE:
        return transfer_send_range(state, copy);
    case IS_SENT_CHANGE:
        return transfer_send_change(state, copy);
    case APPLIES_FRAME:
        return transfer_apply(state, copy, step.has_fault);
    case ENDS_TRANSFER:
        return transfer_end(copy);
    case RESTARTS:
        copy_restart(state, copy);
        return true;
    case FORGETS_RUN:
        return copy_forget_run(state, copy, step.argument);
    case REQUESTS_SWEEP:
        return transfer_request_sweep(state, copy);
    default:
        return transfer_evict(state, copy, step.argument);
    }
}

/* A new replay would continue in the same way, unless its source has forgotten the position. */
static bool is_redundant(const struct transfer *transfer)
{
    return transfer->kind == TRANSFER_REPLAY && transfer->frame.type == OP_NONE &&
           (!options.flags[FORGET] || options.backlog == 0);
}

bool step_take(struct state *state, struct step step)
{
    struct copy *copy = &state->copies[step.candidate];
    if (!act(state, copy, step))
        return false;
    if (!options.flags[DELAY])
        transfer_apply(state, copy, step.has_fault);
    if (is_redundant(&copy->inbound))
        transfer_end(copy);
    if (state->has_taken_dot && !is_write(step.action))
        state->tick_count++;
    state->has_taken_dot = false;
    return true;
}

bool steps_are_within_limits(const struct state *state)
{
    return state->tick_count <= options.ticks && state->run_count <= FAULTY_RUNS_MAX;
}

/* ---- Printing ---- */

static void print_line(const struct state *state, uint8_t candidate, const char *text)
{
    printf("    %c %-42s", 'A' + candidate, text);
    for (uint8_t i = 0; i < options.candidates; i++) {
        const struct copy *copy = &state->copies[i];
        printf("  %c:", 'A' + i);
        for (uint8_t key = 0; key < options.keys; key++)
            printf(" %x", copy->entries[key].value);
        printf(" at %x.%02x%c", copy->history.position.run, copy->history.position.version,
               history_is_partial(&copy->history) ? '*' : ' ');
    }
    printf("\n");
}

static void print_step(const struct state *state, struct step step)
{
    static const struct {
        const char *text;
        char first_argument; /* the character for argument 0, if the action has one */
    } actions[ACTION_COUNT] = {
        [SETS] = {"sets key", '0'},
        [DELETES] = {"deletes key", '0'},
        [TAKES_OVER] = {"takes over", 0},
        [BEGINS_MERGE] = {"begins to merge", 'A'},
        [BEGINS_SWEEP] = {"begins a sweep from", 'A'},
        [BEGINS_REPLAY] = {"begins a replay from", 'A'},
        [IS_SENT_RANGE] = {"is sent the next key", 0},
        [IS_SENT_CHANGE] = {"is sent a change", 0},
        [APPLIES_FRAME] = {"applies its frame", 0},
        [ENDS_TRANSFER] = {"ends its transfer", 0},
        [RESTARTS] = {"restarts", 0},
        [FORGETS_RUN] = {"forgets run", '0'},
        [REQUESTS_SWEEP] = {"requests a sweep", 0},
        [EVICTS] = {"evicts key", '0'},
    };
    const char first = actions[step.action].first_argument;
    const char argument[] = {first != 0 ? ' ' : '\0', (char)(first + step.argument), '\0'};
    const char *fault = is_write(step.action) ? " with a slow clock" : " while full";
    char text[64];
    snprintf(text, sizeof(text), "%s%s%s", actions[step.action].text, argument,
             step.has_fault ? fault : "");
    print_line(state, step.candidate, text);
}

void steps_print(const struct step *trace, size_t count)
{
    struct state state = {0};
    for (size_t i = 0; i < count; i++) {
        step_take(&state, trace[i]);
        print_step(&state, trace[i]);
    }
    if (promise_check_invariants(&state) != HOLDS)
        return;
    for (uint8_t i = 0; i < options.candidates; i++)
        transfer_end(&state.copies[i]);
    for (uint8_t owner = 0; owner < options.candidates; owner++) {
        struct state settled = state;
        if (promise_settle(&settled, owner) != HOLDS) {
            print_line(&settled, owner, "is the owner, and the faults end");
            return;
        }
    }
}
