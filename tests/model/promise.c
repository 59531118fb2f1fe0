/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/model/promise.h"

#include <string.h>

#include "tests/model/rules.h"

/* A variant counts as stuck only if merging and copying again does not help either. */
#define VARIANT_ROUNDS 3

/* Return a set with only this value, or an empty one for an absent entry. */
static value_set only(uint8_t value)
{
    return value != 0 ? (value_set)(1u << value) : 0;
}

/* ---- Recording ---- */

void promise_record_stored(struct copy *copy, struct entry entry)
{
    copy->had |= only(entry.value);
}

void promise_record_write(struct state *state, struct copy *owner, uint8_t key, struct entry entry)
{
    const uint8_t old_value = owner->entries[key].value;
    owner->history.gone |= only(old_value);
    if (entry.value != 0)
        state->ledger.writes[entry.value] = (struct write){entry.dot, key, old_value};
    else
        state->ledger.excused |= only(old_value);
}

void promise_record_merged(struct state *state, struct copy *owner, uint8_t key, struct entry entry)
{
    if (entry.value == 0)
        state->ledger.violation = REMOVED;
    else if (only(entry.value) & owner->history.gone & ~state->ledger.may_return)
        state->ledger.violation = RETURNED;
    owner->history.gone |= only(owner->entries[key].value);
}

void promise_record_refused(struct state *state, struct entry entry)
{
    state->ledger.excused |= only(entry.value);
}

/* A full standby no longer answers for the key, but every other process that had it does. */
void promise_record_evicted(const struct state *state, struct copy *copy, uint8_t key)
{
    for (uint8_t value = 1; value <= state->write_count; value++) {
        if (state->ledger.writes[value].key == key)
            copy->had &= (value_set)~only(value);
    }
}

void promise_record_change(struct state *state, const struct copy *owner)
{
    state->ledger.owner_runs |= (uint16_t)(1u << owner->run);
}

void promise_record_received(struct state *state, const struct history *history, struct entry entry)
{
    if (!history_covers(history, entry.dot) && !options.flags[STRICT])
        state->ledger.may_return |= only(entry.value);
}

void promise_record_forgotten(struct state *state, uint8_t run)
{
    for (uint8_t value = 1; value <= state->write_count; value++) {
        if (state->ledger.writes[value].dot.run == run)
            state->ledger.may_return |= only(value);
    }
}

value_set promise_public_deletions(const struct state *state, const struct history *history)
{
    value_set covered = 0;
    for (uint8_t value = 1; value <= state->write_count; value++) {
        if (history_covers(history, state->ledger.writes[value].dot))
            covered |= only(value);
    }
    return history->gone & covered;
}

/* ---- At all times ---- */

static bool has_diverged(const struct copy *a, const struct copy *b)
{
    return dot_equals(a->history.position, b->history.position) &&
           memcmp(a->entries, b->entries, sizeof(a->entries)) != 0;
}

static bool is_only_owner_ever(const struct state *state, const struct copy *copy)
{
    return state->ledger.owner_runs == 1u << copy->run && copy->history.position.run == copy->run &&
           !history_is_partial(&copy->history);
}

enum violation promise_check_invariants(const struct state *state)
{
    const struct copy *end = state->copies + options.candidates;
    for (const struct copy *copy = state->copies; copy < end; copy++) {
        for (const struct copy *other = state->copies; other < end; other++) {
            if (other < copy && has_diverged(copy, other))
                return DIVERGED;
            if (is_only_owner_ever(state, copy) && !copy_has_seen(copy, other))
                return NEEDLESS;
        }
    }
    return state->ledger.violation;
}

/* ---- After the faults ---- */

/* Return true if this value, or a later one of its key, was deleted or refused. */
static bool is_excused(const struct state *state, const struct write *write)
{
    for (uint8_t value = 1; value <= state->write_count; value++) {
        const struct write *other = &state->ledger.writes[value];
        if (state->ledger.excused & only(value) && other->key == write->key &&
            !dot_is_later(write->dot, other->dot))
            return true;
    }
    return false;
}

/* Clocks order concurrent sets, but the value that a set has replaced is never the later one. */
static bool has_same_or_later(const struct state *state, const struct copy *copy,
                              const struct write *write)
{
    const uint8_t value = copy->entries[write->key].value;
    return value != 0 && value != write->replaced_value &&
           !dot_is_later(write->dot, state->ledger.writes[value].dot);
}

static bool has_lost_set(const struct state *state, const struct copy *owner)
{
    value_set had = 0;
    for (uint8_t i = 0; i < options.candidates; i++)
        had |= state->copies[i].had;
    for (uint8_t value = 1; value <= state->write_count; value++) {
        const struct write *write = &state->ledger.writes[value];
        if (had & only(value) && !has_same_or_later(state, owner, write) &&
            !is_excused(state, write))
            return true;
    }
    return false;
}

static void trim_history(struct state *state, struct copy *copy)
{
    if (options.flags[FORGET])
        copy_trim_history(state, copy);
}

/* Return false if the transfer cannot begin. */
static bool run_transfer(struct state *state, struct copy *copy, enum transfer_kind kind,
                         uint8_t source_index)
{
    if (!transfer_begin(state, copy, kind, source_index))
        return false;
    do {
        transfer_apply(state, copy, false);
        trim_history(state, copy);
    } while (transfer_send_change(state, copy) || transfer_send_range(state, copy));
    transfer_end(copy);
    return true;
}

/* Choose sources as peers.c does when all candidates hear one owner. */
static void merge_and_copy(struct state *state, uint8_t owner_index)
{
    struct copy *owner = &state->copies[owner_index];
    trim_history(state, owner);
    for (uint8_t i = 0; i < options.candidates; i++) {
        if (!copy_has_seen(owner, &state->copies[i]))
            run_transfer(state, owner, TRANSFER_MERGE, i);
    }
    for (uint8_t i = 0; i < options.candidates; i++) {
        if (!run_transfer(state, &state->copies[i], TRANSFER_REPLAY, owner_index))
            run_transfer(state, &state->copies[i], TRANSFER_SWEEP, owner_index);
    }
}

enum violation promise_settle(struct state *state, uint8_t owner_index)
{
    struct copy *owner = &state->copies[owner_index];
    owner_take_over(state, owner);
    for (unsigned i = 0; i < (options.variant == UNBROKEN ? 1 : VARIANT_ROUNDS); i++)
        merge_and_copy(state, owner_index);
    for (uint8_t i = 0; i < options.candidates; i++) {
        const struct history *history = &state->copies[i].history;
        if (!dot_equals(history->position, owner->history.position) || history_is_partial(history))
            return STUCK;
    }
    return has_lost_set(state, owner) ? LOST : promise_check_invariants(state);
}

/* A state with a transfer needs no more, because ending that is a step to another state. */
enum violation promise_check(const struct state *state)
{
    enum violation violation = promise_check_invariants(state);
    for (uint8_t i = 0; i < options.candidates; i++) {
        if (state->copies[i].inbound.kind != TRANSFER_NONE)
            return violation;
    }
    for (uint8_t i = 0; i < options.candidates && violation == HOLDS; i++) {
        struct state settled = *state;
        violation = promise_settle(&settled, i);
    }
    return violation;
}
