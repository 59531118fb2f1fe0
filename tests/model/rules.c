/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules of lib/failover/tables. Each section names the files that it describes. */
#include "tests/model/rules.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "tests/model/promise.h"

/* What a correct clock advances between two writes. Other dots have a clock that is behind. */
#define VERSIONS_PER_WRITE 8
/* The size of a history in copy_trim_history(), apart from the runs that it must keep. */
#define TRIMMED_RUNS       2

static bool is_variant(enum variant variant)
{
    return options.variant == variant;
}

/* ---- The backlog (backlog.c) ---- */

static bool reads_backlog(const struct state *state, const struct transfer *transfer,
                          const struct copy *source)
{
    return transfer->has_source && &state->copies[transfer->source] == source &&
           transfer->kind != TRANSFER_MERGE;
}

static void lose_source(struct copy *copy)
{
    struct transfer *transfer = &copy->inbound;
    transfer->has_source = false;
    transfer->source = transfer->cursor = 0;
    if (transfer->frame.type == OP_NONE)
        transfer_end(copy);
}

static void clear_backlog(struct state *state, struct copy *copy)
{
    copy->backlog = (struct backlog){.base = copy->history.position};
    for (uint8_t i = 0; i < options.candidates; i++) {
        if (reads_backlog(state, &state->copies[i].inbound, copy))
            lose_source(&state->copies[i]);
    }
}

static void drop_oldest_change(struct state *state, struct copy *copy)
{
    struct backlog *backlog = &copy->backlog;
    backlog->base = backlog->changes[0].position;
    backlog->count--;
    memmove(backlog->changes, backlog->changes + 1, backlog->count * sizeof(struct op));
    for (uint8_t i = 0; i < options.candidates; i++) {
        struct transfer *transfer = &state->copies[i].inbound;
        if (!reads_backlog(state, transfer, copy))
            continue;
        if (transfer->cursor > 0)
            transfer->cursor--;
        else
            lose_source(&state->copies[i]);
    }
}

static void append_change(struct state *state, struct copy *copy, const struct op *change)
{
    if (options.backlog == 0) {
        clear_backlog(state, copy);
        return;
    }
    if (copy->backlog.count == options.backlog)
        drop_oldest_change(state, copy);
    copy->backlog.changes[copy->backlog.count++] = *change;
}

/* Set *cursor to the change that follows a history's position. Return false if there is none. */
static bool find_change(const struct backlog *backlog, const struct history *history,
                        uint8_t *cursor)
{
    for (uint8_t i = backlog->count; i-- > 0;) {
        const struct dot before = i == 0 ? backlog->base : backlog->changes[i - 1].position;
        if (dot_equals(before, history->position) ||
            (is_variant(LOOSE_REPLAY) && history_covers(history, before))) {
            *cursor = i;
            return true;
        }
    }
    return false;
}

/* ---- Histories (history.c, copy.c) ---- */

static bool covers_all_runs(const struct history *history, const struct history *other)
{
    for (uint8_t run = 1; run < RUNS_MAX; run++) {
        if (history->versions[run] < other->versions[run])
            return false;
    }
    return true;
}

bool copy_has_seen(const struct copy *copy, const struct copy *other)
{
    const struct history *own = &copy->history, *theirs = &other->history;
    if (history_is_partial(theirs) && history_covers(own, theirs->origin))
        return true;
    return is_variant(WHOLE_HISTORY) ? covers_all_runs(own, theirs)
                                     : history_covers(own, theirs->position);
}

static struct dot take_dot(struct state *state, struct copy *copy, uint8_t clock)
{
    const uint8_t newest =
        is_variant(HISTORY_CLOCK) ? copy->history.position.version : copy->newest_version;
    if (copy->run == 0)
        copy->run = ++state->run_count;
    assert(copy->run < RUNS_MAX && newest < UINT8_MAX);
    state->has_taken_dot = true;
    return (struct dot){copy->run, (uint8_t)MAX(clock, newest + 1)};
}

static void cover(struct copy *copy, struct history *history, struct dot dot)
{
    copy->newest_version = MAX(copy->newest_version, dot.version);
    history->versions[dot.run] = MAX(history->versions[dot.run], dot.version);
    if (dot_is_later(dot, history->position))
        history->position = dot;
}

static void cover_change(struct copy *copy, struct history *history, const struct op *change)
{
    cover(copy, history, change->position);
    if (change->type == OP_LEARN)
        cover(copy, history, change->entry.dot);
    history->origin = (struct dot){0};
    history->gone |= change->gone;
}

static void mark_partial(struct state *state, struct copy *copy, const struct history *source)
{
    const struct dot origin = history_is_partial(source) ? source->origin : source->position;
    cover(copy, &copy->history, take_dot(state, copy, 0));
    copy->history.origin = is_variant(NO_ORIGIN) ? (struct dot){0} : origin;
    clear_backlog(state, copy);
}

static void adopt_history(struct state *state, struct copy *copy, const struct history *source)
{
    copy->history = *source;
    clear_backlog(state, copy);
}

static bool has_seen_entry(const struct copy *copy, uint8_t key, struct dot dot)
{
    return dot.version <= copy->notes[key][dot.run] || history_covers(&copy->history, dot);
}

bool copy_forget_run(struct state *state, struct copy *copy, uint8_t run)
{
    const bool is_known = copy->history.versions[run] != 0 || copy->notes[0][run] != 0;
    if (!is_known || run == copy->history.position.run)
        return false;
    copy->history.versions[run] = 0;
    for (uint8_t key = 0; key < options.keys; key++)
        copy->notes[key][run] = 0;
    promise_record_forgotten(state, run);
    return true;
}

static bool must_keep_run(const struct state *state, const struct copy *copy, uint8_t run)
{
    for (uint8_t i = 0; i < options.candidates && !is_variant(DROP_OLDEST); i++) {
        const struct history *reported = &state->copies[i].history;
        if (&state->copies[i] != copy &&
            (reported->position.run == run || reported->origin.run == run))
            return true;
    }
    return false;
}

/* Return false if the history is not too large, or has no run to spare. */
static bool forget_oldest_run(struct state *state, struct copy *copy)
{
    struct dot oldest = copy->history.position;
    unsigned count = 0;
    for (uint8_t run = 1; run <= state->run_count; run++) {
        const struct dot dot = {run, copy->history.versions[run]};
        count += dot.version != 0;
        if (dot.version != 0 && dot_is_later(oldest, dot) && !must_keep_run(state, copy, run))
            oldest = dot;
    }
    return count > TRIMMED_RUNS && copy_forget_run(state, copy, oldest.run);
}

void copy_trim_history(struct state *state, struct copy *copy)
{
    while (forget_oldest_run(state, copy))
        continue;
}

/* ---- Entries (copy.c) ---- */

static void store(struct copy *copy, uint8_t key, struct entry entry)
{
    copy->entries[key] = entry;
    copy->newest_version = MAX(copy->newest_version, entry.dot.version);
    promise_record_stored(copy, entry);
}

static void apply_change(struct copy *copy, struct history *history, const struct op *change)
{
    if (change->type == OP_STORE)
        store(copy, change->key, change->entry);
    cover_change(copy, history, change);
}

static void stop_sending(struct state *state, const struct copy *copy)
{
    for (uint8_t i = 0; i < options.candidates; i++) {
        const struct transfer *transfer = &state->copies[i].inbound;
        if (transfer->has_source && &state->copies[transfer->source] == copy)
            lose_source(&state->copies[i]);
    }
}

void copy_restart(struct state *state, struct copy *copy)
{
    *copy = (struct copy){0};
    stop_sending(state, copy);
}

/* ---- The owner (owner.c) ---- */

static void commit_own_change(struct state *state, struct copy *copy, struct op change)
{
    apply_change(copy, &copy->history, &change);
    promise_record_change(state, copy);
    change.gone |= promise_public_deletions(state, &copy->history);
    append_change(state, copy, &change);
}

void owner_take_over(struct state *state, struct copy *copy)
{
    if (copy->inbound.kind != TRANSFER_MERGE)
        transfer_end(copy);
    if (history_is_partial(&copy->history) && !is_variant(NO_SKIP))
        commit_own_change(state, copy, (struct op){OP_SKIP, .position = take_dot(state, copy, 0)});
}

bool owner_write(struct state *state, struct copy *copy, enum write_kind kind, uint8_t key,
                 bool has_slow_clock)
{
    if (kind == WRITE_DELETE && copy->entries[key].value == 0)
        return false;
    owner_take_over(state, copy);
    const uint8_t value = ++state->write_count;
    const uint8_t clock = has_slow_clock ? 0 : (uint8_t)(value * VERSIONS_PER_WRITE);
    struct op change = {OP_STORE, key, .position = take_dot(state, copy, clock)};
    if (kind == WRITE_SET)
        change.entry = (struct entry){change.position, value};
    promise_record_write(state, copy, key, change.entry);
    commit_own_change(state, copy, change);
    return true;
}

static void commit_merged(struct state *state, struct copy *copy, struct op change)
{
    if (is_variant(NO_TICK)) {
        apply_change(copy, &copy->history, &change);
        return;
    }
    const bool ignores_dot = is_variant(HISTORY_CLOCK) && change.type == OP_STORE;
    change.position = take_dot(state, copy, ignores_dot ? 0 : change.entry.dot.version + 1);
    if (is_variant(NEW_VERSION) && change.type == OP_STORE) {
        change.position = take_dot(state, copy, (uint8_t)(state->write_count * VERSIONS_PER_WRITE));
        change.entry.dot = change.position;
    }
    commit_own_change(state, copy, change);
}

static bool should_merge(const struct copy *copy, const struct op *range)
{
    const struct entry own = copy->entries[range->key], theirs = range->entry;
    if (theirs.value == 0)
        return is_variant(SYMMETRIC) && own.value != 0 &&
               history_covers(&copy->inbound.delivered, own.dot);
    return dot_is_later(theirs.dot, own.dot) &&
           (!has_seen_entry(copy, range->key, theirs.dot) || is_variant(ACCEPT_COVERED));
}

static void merge_entry(struct state *state, struct copy *copy, const struct op *range,
                        bool is_full)
{
    if (!should_merge(copy, range))
        return;
    if (is_full) {
        promise_record_refused(state, range->entry);
        return;
    }
    promise_record_merged(state, copy, range->key, range->entry);
    promise_record_received(state, &copy->inbound.delivered, range->entry);
    commit_merged(state, copy, (struct op){OP_STORE, range->key, .entry = range->entry});
}

static void learn_run(struct state *state, struct copy *copy, const struct history *history,
                      uint8_t run)
{
    const struct dot dot = {run, history->versions[run]};
    const value_set gone = run == history->position.run ? history->gone : 0;
    if (!history_covers(&copy->history, dot))
        commit_merged(state, copy, (struct op){OP_LEARN, .entry.dot = dot, .gone = gone});
}

/* The engine adds the other runs in no particular order. Newest first is the least favorable. */
static void merge_history(struct state *state, struct copy *copy, const struct history *history)
{
    if (is_variant(POSITION_FIRST))
        learn_run(state, copy, history, history->position.run);
    for (uint8_t run = state->run_count; run > 0; run--) {
        if (run != history->position.run)
            learn_run(state, copy, history, run);
    }
    learn_run(state, copy, history, history->position.run);
}

/* ---- The source's end of a transfer (sender.c) ---- */

static bool may_send(const struct transfer *transfer)
{
    return transfer->has_source && transfer->frame.type == OP_NONE;
}

static bool has_queued_changes(const struct state *state, const struct transfer *transfer)
{
    return transfer->kind != TRANSFER_MERGE &&
           transfer->cursor < state->copies[transfer->source].backlog.count;
}

bool transfer_send_change(struct state *state, struct copy *copy)
{
    struct transfer *transfer = &copy->inbound;
    if (!may_send(transfer) || !has_queued_changes(state, transfer))
        return false;
    const struct op change = state->copies[transfer->source].backlog.changes[transfer->cursor++];
    const bool is_omitted = transfer->kind == TRANSFER_SWEEP && change.type == OP_STORE &&
                            change.key >= transfer->swept_count && !is_variant(AHEAD);
    transfer->frame = change;
    if (is_omitted)
        transfer->frame = (struct op){OP_SKIP, .position = change.position, .gone = change.gone};
    return true;
}

bool transfer_send_range(struct state *state, struct copy *copy)
{
    struct transfer *transfer = &copy->inbound;
    const struct copy *source = &state->copies[transfer->source];
    const uint8_t key = transfer->swept_count;
    if (!may_send(transfer) || transfer->kind == TRANSFER_REPLAY ||
        (has_queued_changes(state, transfer) && !is_variant(EARLY_RANGE)))
        return false;
    if (key == 0 || (is_variant(END_HISTORY) && transfer->kind == TRANSFER_MERGE)) {
        transfer->delivered = source->history;
        transfer->delivered.gone = promise_public_deletions(state, &source->history);
    }
    transfer->frame = (struct op){OP_RANGE, key, .entry = source->entries[key]};
    return true;
}

/* Only an outdated report makes an owner merge a copy that it has seen. */
static bool may_read(const struct copy *copy, const struct copy *source, enum transfer_kind kind)
{
    if (kind == TRANSFER_MERGE)
        return !copy_has_seen(copy, source) || options.flags[DELAY];
    return !dot_equals(copy->history.position, source->history.position) &&
           (copy_has_seen(source, copy) || is_variant(NO_WAIT));
}

/* The source need not be an owner, or the one that peers.c would prefer. */
bool transfer_begin(struct state *state, struct copy *copy, enum transfer_kind kind,
                    uint8_t source_index)
{
    const struct copy *source = &state->copies[source_index];
    uint8_t cursor = kind == TRANSFER_SWEEP ? source->backlog.count : 0;
    if (copy->inbound.kind != TRANSFER_NONE || copy == source || !may_read(copy, source, kind) ||
        (kind == TRANSFER_REPLAY && !find_change(&source->backlog, &copy->history, &cursor)))
        return false;
    if (kind == TRANSFER_MERGE)
        owner_take_over(state, copy);
    copy->inbound = (struct transfer){
        .kind = (uint8_t)kind, .has_source = true, .source = source_index, .cursor = cursor};
    return transfer_send_change(state, copy) || transfer_send_range(state, copy);
}

/* ---- The other end (receiver.c, intake.c) ---- */

static void add_note(struct copy *copy)
{
    const struct transfer *transfer = &copy->inbound;
    for (uint8_t key = 0; key < transfer->swept_count; key++) {
        uint8_t *note = copy->notes[key];
        for (uint8_t run = 1; run < RUNS_MAX; run++)
            note[run] = MAX(note[run], transfer->delivered.versions[run]);
    }
}

bool transfer_end(struct copy *copy)
{
    if (copy->inbound.kind == TRANSFER_NONE)
        return false;
    if (copy->inbound.swept_count < options.keys && !is_variant(NO_NOTE))
        add_note(copy);
    copy->inbound = (struct transfer){0};
    return true;
}

bool transfer_request_sweep(struct state *state, struct copy *copy)
{
    if (copy->history.position.version == 0 || copy->inbound.kind != TRANSFER_NONE)
        return false;
    mark_partial(state, copy, &copy->history);
    return true;
}

static void replay_change(struct state *state, struct copy *copy, const struct op *change)
{
    apply_change(copy, &copy->history, change);
    append_change(state, copy, change);
    if (change->type == OP_STORE)
        promise_record_received(state, &copy->history, change->entry);
}

static void finish_sweep_frame(struct state *state, struct copy *copy)
{
    struct transfer *transfer = &copy->inbound;
    if (transfer->swept_count == options.keys) {
        adopt_history(state, copy, &transfer->delivered);
        transfer->kind = TRANSFER_REPLAY;
    } else if (is_variant(EARLY_POSITION)) {
        adopt_history(state, copy, &transfer->delivered);
    } else if (!is_variant(NO_MARK)) {
        mark_partial(state, copy, &transfer->delivered);
    }
}

static void sweep_op(struct state *state, struct copy *copy, const struct op *op)
{
    struct transfer *transfer = &copy->inbound;
    if (is_variant(EARLY_ERASE) && transfer->swept_count == 0)
        memset(copy->entries, 0, sizeof(copy->entries));
    if (op->type == OP_RANGE) {
        store(copy, op->key, op->entry);
        transfer->swept_count++;
    } else {
        apply_change(copy, &transfer->delivered, op);
    }
    if (op->type != OP_LEARN)
        promise_record_received(state, &transfer->delivered, op->entry);
    finish_sweep_frame(state, copy);
}

static void merge_range(struct state *state, struct copy *copy, const struct op *range,
                        bool is_full)
{
    struct transfer *transfer = &copy->inbound;
    merge_entry(state, copy, range, is_full);
    const bool is_last = ++transfer->swept_count == options.keys;
    if (is_last || is_variant(EARLY_HISTORY))
        merge_history(state, copy, &transfer->delivered);
    if (is_last)
        transfer_end(copy);
}

bool transfer_apply(struct state *state, struct copy *copy, bool is_full)
{
    struct transfer *transfer = &copy->inbound;
    const struct op op = transfer->frame;
    if (op.type == OP_NONE)
        return false;
    transfer->frame = (struct op){0};
    copy->newest_version = MAX(copy->newest_version, transfer->delivered.position.version);
    if (transfer->kind == TRANSFER_REPLAY)
        replay_change(state, copy, &op);
    else if (transfer->kind == TRANSFER_SWEEP)
        sweep_op(state, copy, &op);
    else
        merge_range(state, copy, &op, is_full);
    if (!transfer->has_source)
        transfer_end(copy);
    return true;
}

static void forget_history(struct state *state, struct copy *copy)
{
    for (uint8_t run = 1; run <= state->run_count; run++)
        promise_record_forgotten(state, run);
    copy->history = (struct history){.gone = copy->history.gone};
    memset(copy->notes, 0, sizeof(copy->notes));
    if (!is_variant(KEEP_RUN))
        copy->run = 0;
    if (!is_variant(KEEP_SENDING))
        stop_sending(state, copy);
}

bool transfer_evict(struct state *state, struct copy *copy, uint8_t key)
{
    const struct transfer *transfer = &copy->inbound;
    if (transfer->kind != TRANSFER_SWEEP || transfer->swept_count == 0 ||
        key < transfer->swept_count || copy->entries[key].value == 0)
        return false;
    promise_record_evicted(state, copy, key);
    store(copy, key, (struct entry){0});
    if (!is_variant(KEEP_HISTORY))
        forget_history(state, copy);
    finish_sweep_frame(state, copy);
    return true;
}
