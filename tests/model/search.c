/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/model/search.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "tests/model/promise.h"
#include "tests/model/rules.h"
#include "tests/model/steps.h"

#define TRACE_STEPS_MAX 256
/* A walk ends after this many attempts, most of which pick a step that is not possible. */
#define WALK_ATTEMPTS   20000
/* A walk takes a step that it has picked with a probability of its weight divided by this. */
#define WEIGHT_MAX      128

static enum violation report(enum violation violation, const struct step *trace, size_t count)
{
    static const char *const names[] = {
        [LOST] = "lost",         [RETURNED] = "returned", [REMOVED] = "removed",
        [DIVERGED] = "diverged", [STUCK] = "stuck",       [NEEDLESS] = "needless",
    };
    printf("%s after %zu steps\n", names[violation], count);
    steps_print(trace, count);
    return violation;
}

/* ---- Fingerprints ---- */

static uint64_t mix(uint64_t x)
{
    const unsigned __int128 product = (unsigned __int128)x * 0x9e3779b97f4a7c15;
    x = ((uint64_t)product ^ (uint64_t)(product >> 64)) * 0xd6e8feb86659fd93;
    return x ^ x >> 32;
}

static uint64_t hash(const void *data, size_t bytes)
{
    uint64_t sum = 0, word = 0;
    size_t at = 0;
    for (; at + sizeof(word) <= bytes; at += sizeof(word)) {
        memcpy(&word, (const char *)data + at, sizeof(word));
        sum += mix(word + (at + 1) * 0xa0761d6478bd642f);
    }
    memcpy(&word, (const char *)data + at, bytes - at);
    return mix(sum + mix(word));
}

/* Omit what cannot affect an entry: all but the sets in a note, and an unused newest version. */
static uint64_t hash_copy(const struct state *state, struct copy copy)
{
    uint64_t noted = 0;
    for (uint8_t value = 1; value <= state->write_count; value++) {
        const struct write *write = &state->ledger.writes[value];
        noted = 2 * noted + (write->dot.version <= copy.notes[write->key][write->dot.run]);
    }
    copy.inbound.source = 0;
    if (!options.flags[SKEW])
        copy.newest_version = 0;
    return mix(hash(&copy, offsetof(struct copy, notes)) + noted);
}

/* States that differ only in the names of the candidates have the same one. It is never 0. */
static uint64_t fingerprint(const struct state *state)
{
    uint64_t of_copies[CANDIDATES_MAX], of_links[CANDIDATES_MAX] = {0};
    for (uint8_t i = 0; i < options.candidates; i++)
        of_copies[i] = hash_copy(state, state->copies[i]);
    for (uint8_t i = 0; i < options.candidates; i++) {
        const struct transfer *transfer = &state->copies[i].inbound;
        if (transfer->has_source) {
            of_links[i] += mix(of_copies[transfer->source] + 1);
            of_links[transfer->source] += mix(of_copies[i] + 2);
        }
    }
    uint64_t sum = hash(&state->ledger, sizeof(*state) - offsetof(struct state, ledger));
    for (uint8_t i = 0; i < options.candidates; i++)
        sum += mix(of_copies[i] + of_links[i]);
    return MAX(sum, 1);
}

/* ---- The visited states ---- */

/* To save memory, a state is stored as the step that first led to it. */
struct visit {
    uint32_t parent;
    struct step step;
};

struct visits {
    struct visit *all; /* in the order of their discovery; the first is the initial state */
    uint32_t count;
    uint64_t *fingerprints; /* a hash set with linear probing */
    size_t capacity;        /* of both arrays; a power of two */
};

static uint64_t *find_slot(const struct visits *visits, uint64_t print)
{
    size_t i = print & (visits->capacity - 1);
    while (visits->fingerprints[i] != 0 && visits->fingerprints[i] != print)
        i = (i + 1) & (visits->capacity - 1);
    return &visits->fingerprints[i];
}

static void grow(struct visits *visits)
{
    const struct visits old = *visits;
    visits->capacity = MAX(2 * old.capacity, 1024);
    visits->all = reallocarray(old.all, visits->capacity, sizeof(*visits->all));
    visits->fingerprints = calloc(visits->capacity, sizeof(*visits->fingerprints));
    if (visits->all == NULL || visits->fingerprints == NULL)
        errx(2, "out of memory after %u states: lower the limits", visits->count);
    for (size_t i = 0; i < old.capacity; i++) {
        if (old.fingerprints[i] != 0)
            *find_slot(visits, old.fingerprints[i]) = old.fingerprints[i];
    }
    free(old.fingerprints);
}

/* Return false if the state has been visited before. */
static bool add_visit(struct visits *visits, const struct state *state, struct visit visit)
{
    if (visits->count >= visits->capacity / 4 * 3)
        grow(visits);
    const uint64_t print = fingerprint(state);
    uint64_t *slot = find_slot(visits, print);
    if (*slot != 0)
        return false;
    *slot = print;
    visits->all[visits->count++] = visit;
    return true;
}

/* List the steps to a visited state, and return their number. */
static size_t list_trace(const struct visits *visits, uint32_t index, struct step *trace)
{
    size_t count = 0;
    for (uint32_t i = index; i != 0; i = visits->all[i].parent)
        count++;
    if (count > TRACE_STEPS_MAX)
        errx(2, "a state is %zu steps deep: raise TRACE_STEPS_MAX", count);
    for (size_t at = count; at-- > 0; index = visits->all[index].parent)
        trace[at] = visits->all[index].step;
    return count;
}

/* ---- Searching ---- */

/* Add and check the successors of a visited state. After a violation, the last one has it. */
static enum violation expand(struct visits *visits, uint32_t index, const struct step *steps,
                             size_t step_count)
{
    struct step trace[TRACE_STEPS_MAX];
    struct state state = {0};
    const size_t depth = list_trace(visits, index, trace);
    for (size_t i = 0; i < depth; i++)
        step_take(&state, trace[i]);

    struct state next = state;
    for (size_t i = 0; i < step_count; i++) {
        if (!step_take(&next, steps[i]))
            continue;
        const bool is_new = steps_are_within_limits(&next) &&
                            add_visit(visits, &next, (struct visit){index, steps[i]});
        const enum violation violation = is_new ? promise_check(&next) : HOLDS;
        if (violation != HOLDS)
            return violation;
        next = state;
    }
    return HOLDS;
}

enum violation search_all(void)
{
    struct step steps[STEPS_MAX], trace[TRACE_STEPS_MAX];
    const size_t step_count = steps_list(steps);
    struct visits visits = {0};
    enum violation violation = HOLDS;
    add_visit(&visits, &(struct state){0}, (struct visit){0});
    for (uint32_t i = 0; i < visits.count && violation == HOLDS; i++)
        violation = expand(&visits, i, steps, step_count);
    if (violation == HOLDS)
        printf("holds in %u states\n", visits.count);
    else
        report(violation, trace, list_trace(&visits, visits.count - 1, trace));
    free(visits.all);
    free(visits.fingerprints);
    return violation;
}

/* ---- Walking ---- */

static unsigned random_below(uint64_t *random, size_t limit)
{
    return (unsigned)(mix(++*random) % limit);
}

/* Each walk has its own mix of steps. Frames are the most frequent, so that transfers can end. */
static void choose_weights(uint64_t *random, unsigned weights[ACTION_COUNT])
{
    static const unsigned max_weights[ACTION_COUNT] = {
        [SETS] = 4,           [DELETES] = 4,        [TAKES_OVER] = 8, [BEGINS_MERGE] = 16,
        [BEGINS_SWEEP] = 32,  [BEGINS_REPLAY] = 64, [RESTARTS] = 2,   [FORGETS_RUN] = 8,
        [ENDS_TRANSFER] = 32, [REQUESTS_SWEEP] = 4, [EVICTS] = 8,
    };
    for (unsigned action = 0; action < ACTION_COUNT; action++) {
        const unsigned max = max_weights[action];
        weights[action] = max != 0 ? 1 + random_below(random, max) : WEIGHT_MAX;
    }
}

static enum violation check_without_transfers(struct state state)
{
    for (uint8_t i = 0; i < options.candidates; i++)
        transfer_end(&state.copies[i]);
    return promise_check(&state);
}

/* Add the number of steps taken to *total. */
static enum violation walk(unsigned seed, const struct step *steps, size_t step_count,
                           size_t *total)
{
    uint64_t random = (uint64_t)seed << 32;
    unsigned weights[ACTION_COUNT];
    struct step trace[TRACE_STEPS_MAX];
    struct state state = {0};
    size_t depth = 0;
    choose_weights(&random, weights);
    for (unsigned i = 0; i < WALK_ATTEMPTS && depth < TRACE_STEPS_MAX; i++) {
        const struct step step = steps[random_below(&random, step_count)];
        if (random_below(&random, WEIGHT_MAX) >= weights[step.action] || !step_take(&state, step))
            continue;
        if (!steps_are_within_limits(&state))
            break;
        trace[depth++] = step;
        const enum violation violation = check_without_transfers(state);
        if (violation != HOLDS)
            return report(violation, trace, depth);
    }
    *total += depth;
    return HOLDS;
}

enum violation search_walks(unsigned count)
{
    struct step steps[STEPS_MAX];
    const size_t step_count = steps_list(steps);
    size_t total = 0;
    for (unsigned seed = 1; seed <= count; seed++) {
        const enum violation violation = walk(seed, steps, step_count, &total);
        if (violation != HOLDS)
            return violation;
    }
    printf("holds in %zu states\n", total);
    return HOLDS;
}
