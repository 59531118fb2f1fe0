/* SPDX-License-Identifier: BSD-3-Clause */
/* Explores the list model. It exits with 0 if the rules pass every check, and each variant fails.
 */
#include <assert.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/macros.h"
#include "tests/model/lists/rules.h"

static const char *const VARIANT_TEXTS[VARIANTS] = {
    [MEMORY] = "Rule 1: no `retiring`; nodes remember departing members until those are done",
    [MEMORY_UNTIL_DEAD] = "Rule 1: the same, but also forget those that seem dead; no crashes",
    [NO_VOTER_LISTS] = "Rule 1: voters ignore their lists",
    [NO_GUARD_FOR_OTHERS] = "Rule 2: a reload may drop another member that takes part",
    [NO_GUARD_FOR_SELF] = "Rule 2: a reload may discard this node's lease or copy",
    [NO_LAST_RESORT] = "Rule 3: a retiring node never takes over",
    [READY_IF_RETIRING] = "Rule 4: a successor may itself be retiring",
    [READY_WITH_MAJORITY] = "Rule 4: a successor needs only a majority of the voters",
    [READY_WITHOUT_OWNER] = "Rule 4: a successor need not follow the owner",
    [READY_WITHOUT_COPY] = "Rule 4: a successor need not have the table",
    [ONE_CONFIRMATION] = "Rule 5: one successor is enough",
    [EARLY_CONFIRMATIONS] = "Rule 5: replies from before the reload count",
    [OUTDATED_CONFIRMATIONS] = "Rule 5: replies from before its last acknowledgment count",
    [NO_DEFERRAL] = "Rule 6: an empty newcomer competes with a copy that it cannot fetch",
};

static const char *const CHECK_TEXTS[] = {
    [DISCARDS] = "a running node discards the last copy of an acknowledged write",
    [LOSES] = "one crash loses an acknowledged write",
    [LAPSES] = "a working owner loses its lease",
    [NO_STANDBY] = "without any fault, the owner has no standby",
    [EMPTY] = "after one fault, the owner serves without the table",
    [UNSERVED] = "after one fault, nobody takes over",
    [LOOPS] = "the group moves back and forth forever",
    [STUCK] = "all nodes run with the final list, but the change never ends",
    [STAYS] = "a removed node with an old file keeps the group",
};

/* ---- The search ---- */

constexpr uint32_t STATES_MAX = 1u << 24;
constexpr uint32_t NO_PARENT = UINT32_MAX;

struct visit {
    struct state state;
    uint32_t parent;
    struct step step;
    bool hands_over; /* any cycle has a handover, because the other steps cannot be undone */
    enum : uint8_t { UNSEEN, ON_PATH, ACYCLIC } mark;
};

static struct visit *visits;
static uint32_t *slots; /* open addressing; each has an index in `visits` plus 1 */
static uint32_t visit_count, slot_count, failed_visit;
static uint64_t total_states;

static uint32_t *find_slot(const struct state *s)
{
    uint32_t words[3];
    static_assert(sizeof(words) == sizeof(*s));
    memcpy(words, s, sizeof(words));
    const uint64_t hash = (words[0] * 0x9e3779b97f4a7c15 + words[1]) * 0xc2b2ae3d27d4eb4f +
                          words[2] * 0xd6e8feb86659fd93;
    uint32_t at = (uint32_t)(hash >> 32) & (slot_count - 1);
    while (slots[at] != 0 && memcmp(&visits[slots[at] - 1].state, s, sizeof(*s)) != 0)
        at = (at + 1) & (slot_count - 1);
    return &slots[at];
}

static void resize_slots(uint32_t count)
{
    memset(slots, 0, (slot_count = count) * sizeof(*slots));
    for (uint32_t i = 0; i < visit_count; i++)
        *find_slot(&visits[i].state) = i + 1;
}

static uint32_t append_visit(const struct state *s, uint32_t parent, struct step step)
{
    assert(visit_count < STATES_MAX);
    visits[visit_count] = (struct visit){.state = *s, .parent = parent, .step = step};
    return visit_count++;
}

static void add_visit(const struct state *s, uint32_t parent, struct step step)
{
    uint32_t *slot = find_slot(s);
    if (*slot == 0)
        *slot = append_visit(s, parent, step) + 1;
    if (visit_count > slot_count / 2)
        resize_slots(slot_count * 4);
}

static enum check expand_visit(uint32_t index)
{
    const struct state *s = &visits[index].state;
    struct successors next;
    next.count = 0;
    add_own_steps(&next, s);
    failed_visit = index;
    const enum check at_rest = next.count == 0 ? check_rest(s) : PASSED;
    if (at_rest != PASSED)
        return at_rest;
    add_outside_steps(&next, s);
    for (unsigned i = 0; i < next.count; i++) {
        expire_lease(&next.states[i]);
        visits[index].hands_over |= next.steps[i].action == HAND_OVER;
        const enum check result = check_step(s, next.steps[i], &next.states[i]);
        if (result != PASSED) {
            failed_visit = append_visit(&next.states[i], index, next.steps[i]);
            return result;
        }
        add_visit(&next.states[i], index, next.steps[i]);
    }
    return PASSED;
}

/* Without such a cycle, the nodes always come to rest, so check_rest() covers progress. */
static bool leads_to_cycle(uint32_t index)
{
    struct visit *visit = &visits[index];
    if (visit->mark != UNSEEN) {
        failed_visit = index;
        return visit->mark == ON_PATH;
    }
    struct successors next;
    next.count = 0;
    add_own_steps(&next, &visit->state);
    visit->mark = ON_PATH;
    for (unsigned i = 0; i < next.count; i++) {
        expire_lease(&next.states[i]);
        if (leads_to_cycle(*find_slot(&next.states[i]) - 1))
            return true;
    }
    visit->mark = ACYCLIC;
    return false;
}

static void add_initial_visits()
{
    struct state s = {.acknowledged = BULK};
    SL_FOR_EACH_NODE (n) {
        if (has(scenario.lists[OLD], n))
            s.nodes[n] = (struct node){.part = CANDIDATE, .copy = BULK};
    }
    SL_FOR_EACH_NODE (n) {
        s.owner = n % NODES;
        if (has(scenario.lists[OLD], n))
            add_visit(&s, NO_PARENT, (struct step){START, (uint8_t)n, 0});
    }
}

static enum check search()
{
    enum check result = PASSED;
    visit_count = 0;
    resize_slots(1024);
    add_initial_visits();
    for (uint32_t i = 0; i < visit_count && result == PASSED; i++)
        result = expand_visit(i);
    for (uint32_t i = 0; i < visit_count && result == PASSED; i++)
        result = visits[i].hands_over && leads_to_cycle(i) ? LOOPS : PASSED;
    total_states += visit_count;
    return result;
}

/* ---- Counterexamples ---- */

static void print_set(const char *label, unsigned set)
{
    printf("%s", set != 0 ? label : "");
    SL_FOR_EACH_NODE (n) {
        if (has(set, n))
            putchar('a' + (int)n);
    }
}

static void print_step(struct step step)
{
    static const char *const TEXTS[] = {
        [START] = "owns the group",
        [RELOAD] = "reloads with",
        [FORCE] = "is forced to reload with",
        [RESTART] = "restarts with",
        [CRASH] = "crashes",
        [PAUSE] = "pauses",
        [RESUME] = "resumes",
        [SET] = "writes",
        [COPY] = "copies",
        [ACQUIRE] = "takes over",
        [HAND_OVER] = "hands over to",
        [CONFIRM] = "relies on",
        [RETIRE] = "frees its copy",
        [FORGET] = "forgets",
    };
    printf("    %c %s", 'a' + step.node, TEXTS[step.action]);
    if (step.action >= RELOAD && step.action <= RESTART) {
        print_set(" candidates ", scenario.lists[step.argument]);
        print_set(", retiring ", scenario.named[step.argument] & ~scenario.lists[step.argument]);
    } else if (step.action >= COPY && step.action != ACQUIRE && step.action != RETIRE) {
        print_set(" ", 1u << step.argument);
    }
    putchar('\n');
}

static void print_path(uint32_t index)
{
    if (visits[index].parent != NO_PARENT)
        print_path(visits[index].parent);
    print_step(visits[index].step);
}

static void print_counterexample(enum check result)
{
    print_set("    The old candidates are ", scenario.lists[OLD]);
    puts(scenario.all_have_section ? ", and all nodes have the section." : ".");
    print_path(failed_visit);
    printf("    Result: %s.\n", CHECK_TEXTS[result]);
}

/* ---- Suites ---- */

enum shape { ONE_CHANGE, ROLLBACK, SECOND_CHANGE };

struct suite {
    enum shape shape;
    unsigned faults_max;
    bool has_cleanup;
};

static bool has_shape(const unsigned lists[FILES], enum shape shape)
{
    if (lists[NEW] == lists[OLD])
        return false;
    if (lists[FINAL] == lists[NEW])
        return shape == ONE_CHANGE;
    if (lists[FINAL] == lists[OLD])
        return shape == ROLLBACK;
    return shape == SECOND_CHANGE;
}

/* The voters are interchangeable, so only one order of them is needed. */
static bool is_canonical(const unsigned lists[FILES])
{
    unsigned previous = UINT32_MAX;
    for (unsigned n = 0; n < VOTERS; n++) {
        const unsigned key =
            4u * has(lists[OLD], n) + 2u * has(lists[NEW], n) + has(lists[FINAL], n);
        if (key > previous)
            return false;
        previous = key;
    }
    return true;
}

constexpr unsigned SCENARIOS = 2u << 3 * NODES;

/* Return false if the number stands for no scenario of this suite. */
static bool select_scenario(unsigned number, struct suite suite, enum variant variant)
{
    const unsigned final = number & EVERYONE;
    scenario = (struct scenario){
        .lists = {number >> 2 * NODES & EVERYONE, number >> NODES & EVERYONE, final, final},
        .faults_max = suite.faults_max,
        .has_cleanup = suite.has_cleanup,
        .all_have_section = number >> 3 * NODES,
        .variant = variant,
    };
    write_files();
    return scenario.lists[OLD] != 0 && scenario.lists[NEW] != 0 && final != 0 &&
           has_shape(scenario.lists, suite.shape);
}

/* Return how many scenarios a canonical one with a single change stands for. */
static unsigned count_orders()
{
    unsigned kinds = 0;
    for (unsigned n = 0; n < VOTERS; n++)
        kinds |= 1u << (2 * has(scenario.lists[OLD], n) + has(scenario.lists[NEW], n));
    return (unsigned[]){0, 1, 3, 6}[count_ones(kinds)];
}

static enum check run_suite(struct suite suite, enum variant variant)
{
    for (unsigned number = 0; number < SCENARIOS; number++) {
        if (!select_scenario(number, suite, variant) || !is_canonical(scenario.lists))
            continue;
        const enum check result = search();
        if (result != PASSED)
            return result;
    }
    return PASSED;
}

static bool check_design(struct suite suite)
{
    static const char *const SHAPES[] = {"One change", "Rollback", "Second change"};
    total_states = 0;
    const enum check result = run_suite(suite, DESIGN);
    printf("%s, faults: %u, early cleanup: %s. %s in %ju states.\n", SHAPES[suite.shape],
           suite.faults_max, suite.has_cleanup ? "yes" : "no",
           result == PASSED ? "Passed" : "FAILED", (uintmax_t)total_states);
    if (result != PASSED)
        print_counterexample(result);
    return result == PASSED;
}

static bool refute_variant(enum variant variant)
{
    static const struct suite SUITES[] = {
        {ONE_CHANGE, 0, false}, {ROLLBACK, 0, false},      {ONE_CHANGE, 1, false},
        {ONE_CHANGE, 0, true},  {SECOND_CHANGE, 0, false}, {ROLLBACK, 1, false},
    };
    printf("\n%s\n", VARIANT_TEXTS[variant]);
    for (size_t i = 0; i < SL_COUNT_OF(SUITES); i++) {
        const enum check result = run_suite(SUITES[i], variant);
        if (result != PASSED) {
            print_counterexample(result);
            return true;
        }
    }
    puts("    NO COUNTEREXAMPLE");
    return false;
}

/* Count the changes that can lose a write or never end, and show one whose lists overlap. */
static bool count_failures(enum variant variant, unsigned faults_max)
{
    unsigned failed = 0, total = 0;
    bool is_shown = false;
    printf("\n%s (faults: %u)\n", VARIANT_TEXTS[variant], faults_max);
    for (unsigned number = 0; number < SCENARIOS / 2; number++) {
        if (!select_scenario(number, (struct suite){ONE_CHANGE, faults_max, false}, variant) ||
            !is_canonical(scenario.lists))
            continue;
        scenario.checks_only_end = true;
        const enum check result = search();
        failed += result != PASSED ? count_orders() : 0;
        total += count_orders();
        if (result == PASSED || is_shown || (scenario.lists[OLD] & scenario.lists[NEW]) == 0)
            continue;
        print_counterexample(result);
        is_shown = true;
    }
    printf("    %u of %u changes can fail.\n", failed, total);
    return failed > 0;
}

int main(int argc, char **argv)
{
    static const struct suite QUICK[] = {{ONE_CHANGE, 1, false}, {ROLLBACK, 0, false}};
    static const struct suite LONG[] = {
        {ONE_CHANGE, 2, false}, {ONE_CHANGE, 1, true},     {ROLLBACK, 1, false},
        {ROLLBACK, 0, true},    {SECOND_CHANGE, 1, false},
    };
    const bool is_long = argc > 1;
    if (argc > 2 || (is_long && strcmp(argv[1], "--long") != 0))
        errx(2, "invalid argument '%s': expected at most --long", argv[argc - 1]);
    visits = malloc(STATES_MAX * sizeof(*visits));
    slots = malloc(4 * (size_t)STATES_MAX * sizeof(*slots));
    if (visits == nullptr || slots == nullptr)
        err(2, "cannot allocate the states");
    setvbuf(stdout, nullptr, _IOLBF, 0);
    bool ok = true;
    for (size_t i = 0; i < (is_long ? SL_COUNT_OF(LONG) : SL_COUNT_OF(QUICK)); i++)
        ok &= check_design(is_long ? LONG[i] : QUICK[i]);
    if (!is_long)
        return !ok;
    ok &= count_failures(MEMORY, 0);
    ok &= count_failures(MEMORY, 1);
    ok &= count_failures(MEMORY_UNTIL_DEAD, 1);
    for (enum variant variant = MEMORY_UNTIL_DEAD + 1; variant < VARIANTS; variant++)
        ok &= refute_variant(variant);
    return !ok;
}
