/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/model/lists/rules.h"

#include <assert.h>

struct scenario scenario;

static bool is(enum variant variant)
{
    return scenario.variant == variant;
}

static bool uses_memory()
{
    return is(MEMORY) || is(MEMORY_UNTIL_DEAD);
}

/* ---- Files ---- */

/* Each file lists all earlier candidates as retiring, until the cleanup. */
void write_files()
{
    unsigned so_far = 0;
    for (enum file file = OLD; file < FILES; file++) {
        so_far |= scenario.lists[file];
        scenario.named[file] = file == CLEANUP || uses_memory() ? scenario.lists[file] : so_far;
        scenario.sections[file] = scenario.all_have_section ? EVERYONE : so_far;
    }
}

static bool has_section(unsigned n, enum file file)
{
    return has(scenario.sections[file], n);
}

static bool names(const struct state *s, unsigned n, unsigned other)
{
    const struct node *node = &s->nodes[n];
    return has_section(n, node->file) && has(scenario.named[node->file] | node->remembered, other);
}

/* ---- What nodes can observe ---- */

static bool is_active(const struct state *s, unsigned n)
{
    return s->nodes[n].health == RUNNING && s->nodes[n].part != NONE;
}

static bool are_linked(const struct state *s, unsigned x, unsigned y)
{
    return x != y && y != NOBODY && is_active(s, x) && is_active(s, y) && names(s, x, y) &&
           names(s, y, x);
}

static bool covers(const struct state *s, unsigned x, unsigned y)
{
    return (s->nodes[y].copy & ~s->nodes[x].copy) == 0;
}

static bool would_vote(const struct state *s, unsigned voter, unsigned n)
{
    return is(NO_VOTER_LISTS) || !has_section(voter, s->nodes[voter].file) || names(s, voter, n);
}

static unsigned count_voters(const struct state *s, unsigned n, bool in_favor)
{
    unsigned count = 0;
    for (unsigned voter = 0; voter < VOTERS; voter++)
        count += s->nodes[voter].health == RUNNING && would_vote(s, voter, n) == in_favor;
    return count;
}

static bool is_electable(const struct state *s, unsigned n)
{
    return is_active(s, n) && count_voters(s, n, true) > VOTERS / 2;
}

static unsigned surviving_entries(const struct state *s)
{
    unsigned entries = 0;
    SL_FOR_EACH_NODE (n)
        entries |= s->nodes[n].copy;
    return entries;
}

/* ---- The rules ---- */

/* Rule 2. A node hears the ASKs of a member if it is a voter, or if that member names it. */
static bool drops_active_member(const struct state *s, unsigned n, enum file file)
{
    if (is(NO_GUARD_FOR_OTHERS) || uses_memory() || !has_section(n, file))
        return false;
    SL_FOR_EACH_NODE (other) {
        const bool is_accepted =
            n < VOTERS ? would_vote(s, n, other) : names(s, n, other) && names(s, other, n);
        if (other != n && is_active(s, other) && is_accepted && !has(scenario.named[file], other))
            return true;
    }
    return false;
}

/* Rule 2. */
static bool drops_own_duty(const struct state *s, unsigned n, enum file file)
{
    return !is(NO_GUARD_FOR_SELF) && !uses_memory() && !has(scenario.named[file], n) &&
           (s->owner == n || s->nodes[n].copy != 0);
}

/* Rules 1 and 3. A node that had no part gets none by retiring. */
static void apply_file(struct state *s, unsigned n, enum file file)
{
    struct node *node = &s->nodes[n];
    if (uses_memory() && node->health == RUNNING && has_section(n, node->file))
        node->remembered =
            (node->remembered | scenario.lists[node->file]) & ~scenario.lists[file] & EVERYONE;
    node->file = file % FILES;
    node->health = RUNNING;
    node->confirmed &= is(EARLY_CONFIRMATIONS) ? EVERYONE : 0;
    s->was_hasty |= file == CLEANUP;
    if (has(scenario.lists[file], n))
        node->part = CANDIDATE;
    else if (node->part != NONE && names(s, n, n))
        node->part = RETIRING;
    else
        node->part = node->copy = 0;
}

/* Rule 4. */
static bool is_ready(const struct state *s, unsigned successor, unsigned n)
{
    const bool follows_owner = successor == s->owner || are_linked(s, successor, s->owner);
    return are_linked(s, n, successor) && is_electable(s, successor) &&
           (covers(s, successor, n) || is(READY_WITHOUT_COPY)) &&
           (s->nodes[successor].part == CANDIDATE || is(READY_IF_RETIRING)) &&
           (count_voters(s, successor, false) == 0 || is(READY_WITH_MAJORITY)) &&
           (follows_owner || is(READY_WITHOUT_OWNER));
}

/* Rule 5. */
static bool may_retire(const struct state *s, unsigned n)
{
    const unsigned list = scenario.lists[s->nodes[n].file];
    const bool needs_two = count_ones(list) > 1 && !is(ONE_CONFIRMATION) && !uses_memory();
    return s->nodes[n].part == RETIRING && s->owner != n &&
           count_ones(s->nodes[n].confirmed & list) >= (needs_two ? 2 : 1);
}

static unsigned copy_after_catching_up(const struct state *s, unsigned n)
{
    unsigned copy = s->nodes[n].copy;
    SL_FOR_EACH_NODE (other)
        copy |= are_linked(s, n, other) ? s->nodes[other].copy : 0;
    return copy;
}

/* Rule 6. */
static bool must_defer(const struct state *s, unsigned n)
{
    if (is(NO_DEFERRAL) || copy_after_catching_up(s, n) != 0)
        return false;
    SL_FOR_EACH_NODE (other) {
        if (names(s, n, other) && is_electable(s, other) && s->nodes[other].copy != 0)
            return true;
    }
    return false;
}

static bool may_acquire(const struct state *s, unsigned n)
{
    return s->owner == NOBODY && is_electable(s, n) && !must_defer(s, n) &&
           (s->nodes[n].part == CANDIDATE || !is(NO_LAST_RESORT));
}

/* An owner merges any copy. A standby reads the owner or, if it reaches none, any candidate. */
static bool may_copy(const struct state *s, unsigned n, unsigned source)
{
    return !covers(s, n, source) && are_linked(s, n, source) &&
           (source == s->owner || !are_linked(s, n, s->owner));
}

static void add_entries(struct state *s, unsigned n, unsigned entries)
{
    if ((entries & ~(unsigned)s->nodes[n].copy) != 0 && !is(OUTDATED_CONFIRMATIONS))
        s->nodes[n].confirmed = 0;
    s->nodes[n].copy |= entries & (BULK | WRITE);
}

/* ---- Steps ---- */

static struct state *add_step(struct successors *out, const struct state *s, enum action action,
                              unsigned n, unsigned argument)
{
    out->steps[out->count] = (struct step){action, (uint8_t)n, (uint8_t)argument};
    out->states[out->count] = *s;
    return &out->states[out->count++];
}

static void add_steps_with_peer(struct successors *out, const struct state *s, unsigned n,
                                unsigned peer)
{
    const struct node *node = &s->nodes[n];
    if (may_copy(s, n, peer)) {
        struct state *next = add_step(out, s, COPY, n, peer);
        add_entries(next, n, s->nodes[peer].copy);
        next->acknowledged |= peer == s->owner ? s->nodes[peer].copy : 0;
    }
    const bool is_retiring = node->part == RETIRING;
    const bool listens = is_retiring || (is(EARLY_CONFIRMATIONS) && n == 1); /* one is enough */
    const bool is_successor =
        listens && has(scenario.lists[node->file], peer) && is_ready(s, peer, n);
    if (is_successor && s->owner == n && is_retiring)
        add_step(out, s, HAND_OVER, n, peer)->owner = peer % NODES;
    else if (is_successor && s->owner != n && !has(node->confirmed, peer))
        add_step(out, s, CONFIRM, n, peer)->nodes[n].confirmed |= 1u << peer;
    if (!has(node->remembered, peer))
        return;
    if (s->nodes[peer].health == RUNNING ? s->nodes[peer].part == NONE : is(MEMORY_UNTIL_DEAD))
        add_step(out, s, FORGET, n, peer)->nodes[n].remembered &= ~(1u << peer) & EVERYONE;
}

void add_own_steps(struct successors *out, const struct state *s)
{
    SL_FOR_EACH_NODE (n) {
        if (s->nodes[n].health != RUNNING)
            continue;
        SL_FOR_EACH_NODE (peer)
            add_steps_with_peer(out, s, n, peer);
        if (may_acquire(s, n)) {
            struct state *next = add_step(out, s, ACQUIRE, n, 0);
            add_entries(next, n, copy_after_catching_up(s, n));
            next->nodes[n].confirmed = 0;
            next->owner = n % NODES;
        }
        if (may_retire(s, n)) {
            struct node *node = &add_step(out, s, RETIRE, n, 0)->nodes[n];
            *node = (struct node){.file = node->file, .remembered = node->remembered};
        }
    }
}

/* The only way back is from a cleanup that came too early to the final list. */
static void add_file_steps(struct successors *out, const struct state *s, unsigned n)
{
    const struct node *node = &s->nodes[n];
    const enum file last = scenario.has_cleanup ? CLEANUP : FINAL;
    for (enum file file = node->file == CLEANUP ? FINAL : node->file; file <= last; file++) {
        if (file == NEW && scenario.lists[NEW] == scenario.lists[FINAL])
            continue;
        if (node->health == CRASHED)
            apply_file(add_step(out, s, RESTART, n, file), n, file);
        if (node->health != RUNNING || file == node->file || drops_own_duty(s, n, file))
            continue;
        const bool is_refused = drops_active_member(s, n, file);
        assert(!is_refused || file != FINAL); /* it names everyone */
        if (is_refused && file != CLEANUP)
            continue;
        struct state *next = add_step(out, s, is_refused ? FORCE : RELOAD, n, file);
        apply_file(next, n, file);
        next->was_forced |= is_refused;
    }
}

/* A node that has its confirmations is as good as gone, so the crash is what loses its entries. */
static void crash(struct state *s, unsigned n)
{
    unsigned entries = 0;
    s->nodes[n] = (struct node){.file = s->nodes[n].file, .health = CRASHED};
    s->faults++;
    SL_FOR_EACH_NODE (other)
        entries |= may_retire(s, other) ? 0 : s->nodes[other].copy;
    s->acknowledged &= entries & (BULK | WRITE);
}

void add_outside_steps(struct successors *out, const struct state *s)
{
    SL_FOR_EACH_NODE (n) {
        add_file_steps(out, s, n);
        if (s->nodes[n].health == PAUSED)
            add_step(out, s, RESUME, n, 0)->nodes[n].health = RUNNING;
        if (s->nodes[n].health != RUNNING || s->faults == scenario.faults_max)
            continue;
        if (!is(MEMORY_UNTIL_DEAD)) /* MEMORY already shows what a crash does */
            crash(add_step(out, s, CRASH, n, 0), n);
        struct state *paused = add_step(out, s, PAUSE, n, 0);
        paused->nodes[n].health = PAUSED;
        paused->faults++;
    }
    if (s->owner != NOBODY && !s->has_written) {
        struct state *next = add_step(out, s, SET, s->owner, 0);
        add_entries(next, s->owner, WRITE);
        next->has_written = true;
    }
}

void expire_lease(struct state *s)
{
    if (s->owner != NOBODY && !is_electable(s, s->owner))
        s->owner = NOBODY;
}

/* ---- Checks ---- */

static bool has_redundant_lists()
{
    for (enum file file = OLD; file < FILES; file++) {
        if (count_ones(scenario.lists[file]) < 2)
            return false;
    }
    return true;
}

static bool is_undisturbed(const struct state *s)
{
    return s->faults == 0 && !s->was_forced && !scenario.checks_only_end;
}

static bool is_within_tolerance(const struct state *s)
{
    return s->faults <= 1 && !s->was_hasty && !scenario.checks_only_end;
}

static bool has_standby(const struct state *s)
{
    SL_FOR_EACH_NODE (n) {
        if (are_linked(s, n, s->owner) && (s->nodes[n].copy & BULK) != 0)
            return true;
    }
    return false;
}

/* A known limit: a superseded file may name no running node that has the table. */
static bool owner_has_superseded_file(const struct state *s)
{
    SL_FOR_EACH_NODE (n) {
        if (names(s, s->owner, n) && is_active(s, n) && (s->nodes[n].copy & BULK) != 0)
            return false;
    }
    return s->nodes[s->owner].file == NEW;
}

enum check check_step(const struct state *before, struct step step, const struct state *s)
{
    const unsigned lost = before->acknowledged & ~(s->acknowledged & surviving_entries(s));
    if (lost != 0 && step.action != CRASH)
        return DISCARDS;
    if (before->owner != NOBODY && s->owner == NOBODY &&
        s->nodes[before->owner].health == RUNNING && (is_undisturbed(s) || is_within_tolerance(s)))
        return LAPSES;
    if (!has_redundant_lists())
        return PASSED;
    if (is_undisturbed(s) && !has_standby(s))
        return NO_STANDBY;
    if (!is_within_tolerance(s))
        return PASSED;
    if (lost != 0)
        return LOSES;
    if (step.action != ACQUIRE || owner_has_superseded_file(s))
        return PASSED;
    return (s->nodes[s->owner].copy & BULK) == 0 ? EMPTY : PASSED;
}

static bool has_ended(const struct state *s)
{
    const unsigned list = scenario.lists[FINAL];
    SL_FOR_EACH_NODE (n) {
        const struct node *node = &s->nodes[n];
        if (node->part != (has(list, n) ? CANDIDATE : NONE) || node->remembered != 0 ||
            (has(list, n) && (s->acknowledged & ~node->copy) != 0))
            return false;
    }
    return s->owner != NOBODY;
}

static unsigned running_with(const struct state *s, enum file file)
{
    unsigned set = 0;
    SL_FOR_EACH_NODE (n)
        set |= (unsigned)(s->nodes[n].health == RUNNING && s->nodes[n].file == file) << n;
    return set;
}

/* Check a state in which no node has anything to do. */
enum check check_rest(const struct state *s)
{
    const unsigned cleaned = running_with(s, CLEANUP);
    if ((running_with(s, FINAL) == EVERYONE || cleaned == EVERYONE) && !has_ended(s))
        return STUCK;
    if (s->owner == NOBODY)
        return is_within_tolerance(s) && has_redundant_lists() ? UNSERVED : PASSED;
    const bool is_removed = !has(scenario.lists[FINAL], s->owner);
    return is_removed && scenario.all_have_section && (cleaned | 1u << s->owner) == EVERYONE
               ? STAYS
               : PASSED;
}
