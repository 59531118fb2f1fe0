/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling events`: print events, or run a handler program for each one. */
#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/management/control/follower.h"
#include "ports/os/clocks.h"
#include "ports/programs/cli/cli.h"
#include "ports/programs/cli/event_show.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/group_reruns.h"
#include "ports/programs/cli/handler.h"

/* ---- Reorder buffer ---- */

/*
 * Sorts user events by Lamport time. Gossip delivers them in any order, so each one is buffered for
 * the --reorder delay. An event that arrives later than that is printed out of order.
 */
struct reorder_buffer {
    struct held_event **held; /* sorted by Lamport time */
    size_t count, capacity;
    uint64_t due_ns; /* the earliest deadline of a held event */
};

struct held_event {
    uint64_t due_ns;
    uint64_t lamport_time, sender_id;
    json_t *event;
};

/* Compare by Lamport time, breaking ties by sender ID. */
static bool is_before_in_lamport_order(const struct held_event *a, const struct held_event *b)
{
    return a->lamport_time != b->lamport_time ? a->lamport_time < b->lamport_time
                                              : a->sender_id < b->sender_id;
}

static bool reorder_buffer_reserve(struct reorder_buffer *buffer)
{
    if (buffer->count < buffer->capacity)
        return true;
    size_t capacity = buffer->capacity != 0 ? 2 * buffer->capacity : 64;
    struct held_event **grown = realloc(buffer->held, capacity * sizeof(struct held_event *));
    if (grown == NULL)
        return false;
    buffer->held = grown;
    buffer->capacity = capacity;
    return true;
}

/* Insert an event in sorted order. Returns false if out of memory. */
static bool reorder_buffer_insert(struct reorder_buffer *buffer, json_t *event, uint64_t due_ns)
{
    struct held_event *held = reorder_buffer_reserve(buffer) ? malloc(sizeof(*held)) : NULL;
    if (held == NULL)
        return false;
    *held = (struct held_event){due_ns, sl_json_get_u64(event, "lamport_time"),
                                sl_json_get_id(event, "id"), json_incref(event)};
    size_t at = buffer->count++;
    for (; at > 0 && is_before_in_lamport_order(held, buffer->held[at - 1]); at--)
        buffer->held[at] = buffer->held[at - 1];
    buffer->held[at] = held;
    if (buffer->count == 1 || due_ns < buffer->due_ns)
        buffer->due_ns = due_ns;
    return true;
}

/* Remove the first `removed` entries from the array, and recompute the earliest deadline. */
static void reorder_buffer_compact(struct reorder_buffer *buffer, size_t removed)
{
    buffer->due_ns = UINT64_MAX;
    for (size_t i = 0; i < buffer->count; i++) {
        buffer->held[i] = buffer->held[removed + i];
        buffer->due_ns = SL_MIN(buffer->due_ns, buffer->held[i]->due_ns);
    }
}

/* Return the earliest deadline, or UINT64_MAX if the buffer is empty. */
static uint64_t reorder_buffer_deadline_ns(const struct reorder_buffer *buffer)
{
    return buffer->count > 0 ? buffer->due_ns : UINT64_MAX;
}

/* Print and remove every expired event and all that sort before it. Returns an exit code. */
static int reorder_buffer_print_expired(struct reorder_buffer *buffer, const struct sl_cli *cli,
                                        uint64_t now_ns)
{
    int code = SL_CLI_OK;
    size_t due = reorder_buffer_deadline_ns(buffer) <= now_ns ? buffer->count : 0;
    while (due > 0 && buffer->held[due - 1]->due_ns > now_ns)
        due--;
    for (size_t i = 0; i < due; i++) {
        if (code == SL_CLI_OK)
            code = sl_event_show(cli, buffer->held[i]->event, false);
        json_decref(buffer->held[i]->event);
        free(buffer->held[i]);
    }
    buffer->count -= due;
    if (due > 0)
        reorder_buffer_compact(buffer, due);
    return code;
}

static void reorder_buffer_free(struct reorder_buffer *buffer)
{
    for (size_t i = 0; i < buffer->count; i++) {
        json_decref(buffer->held[i]->event);
        free(buffer->held[i]);
    }
    free(buffer->held);
}

/* ---- Command ---- */

#define WAIT_NS_MAX (3600 * SL_SECOND_NS)

/* Interval between attempts to reconnect to the daemon, in seconds. */
#define RETRY_S        1
#define SILENT_RETRIES 5 /* print the error after this many failed attempts */

/*
 * The delay before a failed handler is retried. It doubles with each consecutive failure, up to
 * RERUN_DOUBLINGS_MAX times.
 */
#define RERUN_FIRST_NS      (125 * SL_MILLISECOND_NS)
#define RERUN_DOUBLINGS_MAX 5

/*
 * With --members, if the handler lags by more than BACKLOG_MAX events, one "resync" event replaces
 * the backlog. The lag is checked every BACKLOG_EVERY events.
 */
#define BACKLOG_MAX   4096
#define BACKLOG_EVERY 64

/*
 * Maximum number of messages queued for the handler, from one sender and in total. On overflow, the
 * oldest is dropped.
 */
#define SENDER_MESSAGES_MAX 1024
#define MESSAGES_MAX        (2 * SENDER_MESSAGES_MAX)

/* During a flood, report dropped messages in batches, so that the requests do not delay events. */
#define DROPS_PER_REPORT 256

struct events {
    struct sl_cli *cli;
    const char *program;          /* handler to run for each event, or NULL to print events */
    struct sl_follower *follower; /* handler progress; set only with --exec */
    bool following, only_users, no_users, only_up_set, is_verbose;
    bool skip_history;     /* --new: discard events until the history has been read */
    bool needs_resync;     /* the handler's member list may be outdated */
    uint64_t wait_ns;      /* --reorder delay, or 0 to print immediately */
    uint64_t last;         /* sequence number of the last event received */
    uint64_t skip_until;   /* sequence number of the last event of a backlog that is skipped */
    uint64_t missed;       /* events lost or skipped since the last delivered one */
    uint64_t done_ns;      /* latest deadline in the reorder buffer */
    uint64_t rerun_ns;     /* when to retry a failed handler, or 0 if no retry is pending */
    uint32_t rerun_cursor; /* see sl_group_reruns_run_next() */
    struct reorder_buffer order;
    json_t *up_set_event;      /* undelivered "up-set-changed" event, or NULL */
    json_t *messages;          /* array of deferred messages; NULL if messages are not deferred */
    json_t *sender_counts;     /* object with the number of deferred messages of each sender */
    uint32_t unreported_drops; /* messages dropped from that array since the last report */
};

/* Buffer an event until wait_ns after the daemon received it. Returns false if out of memory. */
static bool buffer_event(struct events *ctx, json_t *event)
{
    uint64_t wall_ns = sl_time_ns(CLOCK_REALTIME);
    uint64_t time_ns = sl_json_get_u64(event, "time_ns");
    uint64_t age_ns = wall_ns > time_ns ? wall_ns - time_ns : 0;
    uint64_t due_ns =
        sl_time_ns(CLOCK_MONOTONIC) + (age_ns < ctx->wait_ns ? ctx->wait_ns - age_ns : 0);
    ctx->done_ns = SL_MAX(due_ns, ctx->done_ns);
    return reorder_buffer_insert(&ctx->order, event, due_ns);
}

/* Schedule the next rerun with exponential backoff, after this many consecutive failures. */
static void schedule_rerun(struct events *ctx, uint32_t failures)
{
    const bool is_needed = ctx->only_up_set ? failures > 0 : ctx->follower->failed_groups > 0;
    const uint64_t delay_ns =
        failures > 0 ? RERUN_FIRST_NS << SL_MIN(failures - 1, RERUN_DOUBLINGS_MAX) : 0;
    ctx->rerun_ns = is_needed ? sl_time_ns(CLOCK_MONOTONIC) + delay_ns : 0;
    __atomic_store_n(&ctx->follower->failures, is_needed ? failures : 0, __ATOMIC_RELAXED);
}

static void update_retry_backoff(struct events *ctx, bool has_failed)
{
    schedule_rerun(ctx, has_failed ? ctx->follower->failures + 1 : 0);
}

static bool is_rerun_due(const struct events *ctx)
{
    return ctx->rerun_ns != 0 && sl_time_ns(CLOCK_MONOTONIC) >= ctx->rerun_ns;
}

/*
 * A failed run is repeated with --up-set and for a group's event; otherwise traffic could keep
 * going to the wrong node. Other runs are not, because a handler may exit nonzero for events that
 * it ignores.
 */
static void record_result(struct events *ctx, const json_t *event, bool has_failed)
{
    if (ctx->only_up_set)
        update_retry_backoff(ctx, has_failed);
    else if (sl_group_reruns_record(ctx->follower, event, has_failed))
        schedule_rerun(ctx, has_failed ? 1 : ctx->follower->failures);
}

/* Run the handler and record progress. When following, a failure to start it is not fatal. */
static int run_handler(struct events *ctx, json_t *event)
{
    bool has_failed = true;
    int code = sl_handler_run_event(ctx->cli, ctx->program, event, ctx->missed, &has_failed);
    if (ctx->following)
        record_result(ctx, event, has_failed);
    /*
     * Record the sequence number at which a restarted hook resumes. For a deferred unicast message,
     * use the last event received, because such messages are handled after all other events.
     */
    const uint64_t finished = sl_json_field_equals(event, "type", "message")
                                  ? ctx->last
                                  : sl_json_get_u64(event, "sequence");
    __atomic_store_n(&ctx->follower->last, finished, __ATOMIC_RELEASE);
    ctx->missed = code == SL_CLI_OK ? 0 : ctx->missed + 1;
    ctx->needs_resync |= code != SL_CLI_OK;
    return ctx->following ? SL_CLI_OK : code;
}

/*
 * Deliver a "resync" event if the handler may have missed events or a retry is due. Before the node
 * has joined, its member list is incomplete, so the "joined" event triggers the resync instead.
 */
static void resync_if_needed(struct events *ctx)
{
    const bool is_rerun = ctx->only_up_set && is_rerun_due(ctx);
    bool has_failed = false;
    if (ctx->program == NULL || !(ctx->needs_resync || is_rerun) || ctx->only_users)
        return;
    ctx->needs_resync = sl_handler_run_resync(ctx->cli, ctx->program, &has_failed) != SL_CLI_OK;
    if (ctx->only_up_set)
        update_retry_backoff(ctx, has_failed || ctx->needs_resync);
}

/* Groups take turns and share one backoff, so that slow reruns leave time for new events. */
static void catch_up_handler(struct events *ctx)
{
    resync_if_needed(ctx);
    if (!ctx->only_up_set && is_rerun_due(ctx))
        update_retry_backoff(ctx, !sl_group_reruns_run_next(ctx->follower, &ctx->rerun_cursor,
                                                            ctx->cli, ctx->program));
}

/*
 * Run the handler for the pending "up-set-changed" event, if any. Consecutive events of this type
 * are coalesced, because they only signal that the set of up members changed.
 */
static int flush_up_set_event(struct events *ctx)
{
    json_auto_t *event = ctx->up_set_event;
    ctx->up_set_event = NULL;
    return event != NULL ? run_handler(ctx, event) : SL_CLI_OK;
}

/* Only a person at a terminal is spared the derived events. Programs route traffic by them. */
static bool hides_derived_events(const struct events *ctx)
{
    if (ctx->is_verbose || ctx->program != NULL || ctx->cli->json)
        return false;
    return isatty(STDOUT_FILENO);
}

static bool matches_filter(const struct events *ctx, json_t *event)
{
    /* The text of an agent's log lines goes only to its application. */
    if (ctx->skip_history || sl_json_field_equals(event, "type", "log"))
        return false;
    if (ctx->only_up_set)
        return sl_json_field_equals(event, "type", "up-set-changed");
    if (sl_event_is_derived(event) && hides_derived_events(ctx))
        return false;
    const bool is_user_event = sl_json_field_equals(event, "type", "user") ||
                               sl_json_field_equals(event, "type", "message");
    return is_user_event ? !ctx->no_users : !ctx->only_users;
}

/* Return the sequence number of the newest event, or 0 if there is none or the request fails. */
static uint64_t fetch_newest_sequence(const struct sl_cli *cli)
{
    json_auto_t *info = NULL;
    return sl_cli_request_separately(cli, "info", NULL, &info) == SL_CLI_OK
               ? sl_json_get_u64(info, "sequence")
               : 0;
}

/* Return true if the member list reflects the event's outcome, so that a resync can replace it. */
static bool is_covered_by_resync(const json_t *event)
{
    static const char *const types[] = {
        "alive",           "suspect", "dead", "left",    "updated",   "reaped",        "removed",
        "service-changed", "up",      "down", "path-up", "path-down", "up-set-changed"};
    for (size_t i = 0; i < SL_COUNT_OF(types); i++) {
        if (sl_json_field_equals(event, "type", types[i]))
            return true;
    }
    return false;
}

/*
 * Return true if the event is part of a backlog that a resync will replace. A mass join would
 * otherwise keep the handler busy for minutes.
 */
static bool skip_event_if_backlogged(struct events *ctx, const json_t *event)
{
    if (ctx->program == NULL || !ctx->following || !ctx->no_users)
        return false;
    if (ctx->last > ctx->skip_until && ctx->last % BACKLOG_EVERY == 0) {
        const uint64_t newest = fetch_newest_sequence(ctx->cli);
        ctx->skip_until = newest > ctx->last + BACKLOG_MAX ? newest : 0;
    }
    const bool skips = ctx->last <= ctx->skip_until && is_covered_by_resync(event);
    ctx->missed += skips;
    ctx->needs_resync |= ctx->last == ctx->skip_until;
    return skips;
}

/* Tell the node about dropped messages, so that it raises the messages-dropped alarm. */
static void report_dropped_messages(struct events *ctx)
{
    json_auto_t *reply = NULL;
    if (ctx->unreported_drops == 0)
        return;
    json_t *arguments = json_pack("{s:I}", "messages", (json_int_t)ctx->unreported_drops);
    (void)sl_cli_request_separately(ctx->cli, "count-unread", arguments, &reply);
    ctx->unreported_drops = 0;
}

static void count_dropped_message(struct events *ctx)
{
    ctx->missed++;
    if (++ctx->unreported_drops == DROPS_PER_REPORT)
        report_dropped_messages(ctx);
}

/* Add to the number of deferred messages from this message's sender, and return the new number. */
static json_int_t count_for_sender(struct events *ctx, const json_t *message, int change)
{
    const char *sender = sl_json_get_text(message, "name");
    const json_int_t count =
        json_integer_value(json_object_get(ctx->sender_counts, sender)) + change;
    if (count > 0)
        json_object_set_new(ctx->sender_counts, sender, json_integer(count));
    else
        json_object_del(ctx->sender_counts, sender);
    return count;
}

static void remove_message(struct events *ctx, size_t index)
{
    count_for_sender(ctx, json_array_get(ctx->messages, index), -1);
    json_array_remove(ctx->messages, index);
}

static void defer_message(struct events *ctx, json_t *message)
{
    if (json_array_append(ctx->messages, message) != 0)
        return count_dropped_message(ctx);
    const bool exceeds_share = count_for_sender(ctx, message, 1) > SENDER_MESSAGES_MAX;
    if (!exceeds_share && json_array_size(ctx->messages) <= MESSAGES_MAX)
        return;
    const char *sender = sl_json_get_text(message, "name");
    size_t oldest = 0;
    while (exceeds_share &&
           !sl_json_field_equals(json_array_get(ctx->messages, oldest), "name", sender))
        oldest++;
    remove_message(ctx, oldest);
    count_dropped_message(ctx);
}

/*
 * Run the handler for deferred messages while no other event is pending. Check the node's newest
 * sequence number too, because the socket can be empty while the node is still sending a backlog.
 */
static void deliver_deferred_messages(struct events *ctx)
{
    while (json_array_size(ctx->messages) > 0 && !is_rerun_due(ctx) &&
           !sl_cli_wait_for_reply(ctx->cli, 0) && fetch_newest_sequence(ctx->cli) <= ctx->last) {
        report_dropped_messages(ctx);
        run_handler(ctx, json_array_get(ctx->messages, 0));
        remove_message(ctx, 0);
    }
}

/* Filter a received event, then print it, buffer it, or pass it to the handler. */
static int handle_event(struct events *ctx, json_t *event)
{
    const uint64_t sequence = sl_json_get_u64(event, "sequence");
    uint64_t missed = ctx->last != 0 ? sequence - ctx->last - 1 : 0;
    if (missed != 0)
        fprintf(stderr, "starling events: missed %" PRIu64 " events\n", missed);
    ctx->missed += missed;
    ctx->needs_resync |= missed != 0 || sl_json_field_equals(event, "type", "joined");
    ctx->last = sequence;
    if ((!ctx->skip_history && skip_event_if_backlogged(ctx, event)) || !matches_filter(ctx, event))
        return SL_CLI_OK;
    if (ctx->messages != NULL && sl_json_field_equals(event, "type", "message")) {
        defer_message(ctx, event);
        return SL_CLI_OK;
    }
    if (ctx->program != NULL && sl_json_field_equals(event, "type", "up-set-changed")) {
        json_decref(ctx->up_set_event);
        ctx->up_set_event = json_incref(event);
        return SL_CLI_OK;
    }
    if (ctx->program != NULL) {
        int code = flush_up_set_event(ctx);
        return code == SL_CLI_OK ? run_handler(ctx, event) : code;
    }
    ctx->missed = 0;
    if (ctx->wait_ns == 0)
        return sl_event_show(ctx->cli, event, ctx->is_verbose);
    return buffer_event(ctx, event)
               ? SL_CLI_OK
               : sl_cli_fail(ctx->cli, SL_CLI_REFUSED, "out of memory while storing %zu events",
                             ctx->order.count);
}

/* Wait for the next event. Returns false if a reorder or retry deadline expires first. */
static bool wait_for_event(const struct events *ctx)
{
    uint64_t due_ns = reorder_buffer_deadline_ns(&ctx->order), now_ns = sl_time_ns(CLOCK_MONOTONIC);
    int timeout_ms = -1;
    if (ctx->rerun_ns != 0 && ctx->rerun_ns < due_ns)
        due_ns = ctx->rerun_ns;
    if (due_ns != UINT64_MAX)
        timeout_ms = due_ns > now_ns ? (int)((due_ns - now_ns) / SL_MILLISECOND_NS) + 1 : 0;
    return sl_cli_wait_for_reply(ctx->cli, timeout_ms);
}

/*
 * Receive the event history and, with `follow`, new events. The reorder buffer is not drained while
 * reading only the history, because its deadlines may all have passed already.
 */
static int receive_events(struct events *ctx, bool follow)
{
    json_auto_t *event = NULL;
    bool more = true;
    const bool wants_messages = !ctx->no_users && !ctx->only_up_set;
    int code = sl_cli_send(ctx->cli, "events",
                           json_pack("{s:I, s:b, s:b}", "after", (json_int_t)ctx->last, "follow",
                                     follow, "count_unread", wants_messages));
    while (code == SL_CLI_OK && more) {
        if (follow)
            code = reorder_buffer_print_expired(&ctx->order, ctx->cli, sl_time_ns(CLOCK_MONOTONIC));
        if (code != SL_CLI_OK)
            break;
        if (follow)
            deliver_deferred_messages(ctx);
        if (follow && !wait_for_event(ctx)) {
            catch_up_handler(ctx);
            continue;
        }
        code = sl_cli_receive(ctx->cli, &event, &more);
        if (code == SL_CLI_OK && more)
            code = handle_event(ctx, event);
        if (code == SL_CLI_OK && (!more || (follow && !sl_cli_wait_for_reply(ctx->cli, 0))))
            code = flush_up_set_event(ctx);
        if (code == SL_CLI_OK && follow)
            catch_up_handler(ctx);
    }
    return code;
}

static void sleep_until(uint64_t until_ns)
{
    const struct timespec until = {.tv_sec = (time_t)(until_ns / SL_SECOND_NS),
                                   .tv_nsec = (long)(until_ns % SL_SECOND_NS)};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
}

static int receive_history_and_follow(struct events *ctx)
{
    int code = receive_events(ctx, false);
    if (code == SL_CLI_OK && ctx->following) {
        ctx->skip_history = false;
        ctx->needs_resync = true;
        resync_if_needed(ctx);
        code = receive_events(ctx, true);
    } else if (code == SL_CLI_OK && ctx->done_ns > sl_time_ns(CLOCK_MONOTONIC)) {
        sleep_until(ctx->done_ns);
        code = receive_events(ctx, false);
    }
    int shown = reorder_buffer_print_expired(&ctx->order, ctx->cli, UINT64_MAX);
    return code != SL_CLI_OK ? code : shown;
}

/* Follow events across daemon restarts. A new daemon instance restarts the sequence numbers. */
static int follow_with_reconnect(struct events *ctx)
{
    struct sl_control_client *client = &ctx->cli->client;
    struct sl_follower *shared = ctx->follower;
    uint32_t failures = 0;
    ctx->last = shared->last;
    sl_group_reruns_restore(shared);
    schedule_rerun(ctx, shared->failures); /* what a previous follower has left undone */
    for (;; sleep(RETRY_S)) {
        int error = sl_control_client_open(client, ctx->cli->socket, ctx->cli->timeout_ms);
        if (error == -ENOENT || error == -ECONNREFUSED)
            /* The daemon is not running yet, so all of its future events count as new. */
            ctx->skip_history = false;
        if (error != 0 && ++failures == SILENT_RETRIES)
            sl_cli_fail_connection(ctx->cli, error);
        if (error != 0)
            continue;
        failures = 0;
        if (client->instance_id != shared->instance_id)
            ctx->last = ctx->skip_until = shared->last = 0;
        shared->instance_id = client->instance_id;
        __atomic_store_n(&shared->is_gone, 0, __ATOMIC_RELAXED);
        int code = receive_history_and_follow(ctx);
        sl_control_client_close(client);
        if (code != SL_CLI_UNREACHABLE)
            return code;
    }
}

static const struct option options[] = {{"follow", no_argument, NULL, 'f'},
                                        {"new", no_argument, NULL, 'n'},
                                        {"user", no_argument, NULL, 'u'},
                                        {"members", no_argument, NULL, 'm'},
                                        {"up-set", no_argument, NULL, 'T'},
                                        {"reorder", required_argument, NULL, 'w'},
                                        {"exec", required_argument, NULL, 'x'},
                                        {"recent", no_argument, NULL, 'r'},
                                        {"verbose", no_argument, NULL, 'v'},
                                        {"queries", required_argument, NULL, 'q'},
                                        SL_CLI_OPTIONS};

static int run_events(struct sl_cli *cli, int argc, char **argv)
{
    struct events events = {.cli = cli};
    const char *queries = NULL;
    bool is_recent = false;
    int opt;
    while ((opt = sl_cli_next_option(cli, argc, argv)) != -1) {
        events.following |= opt == 'f' || opt == 'n';
        events.skip_history |= opt == 'n';
        events.only_users |= opt == 'u' || opt == 'w';
        events.no_users |= opt == 'm';
        events.only_up_set |= opt == 'T';
        events.is_verbose |= opt == 'v';
        is_recent |= opt == 'r';
        if (opt == 'q')
            queries = optarg;
        if (opt == 'w')
            events.wait_ns = sl_cli_parse_duration(cli, "--reorder", optarg, WAIT_NS_MAX);
        if (opt == 'x')
            events.program = optarg;
    }
    if (events.only_users + events.no_users + events.only_up_set > 1)
        sl_cli_usage(
            cli, "--members, --up-set, and --user (implied by --reorder) are mutually exclusive");
    if (events.program != NULL && (events.wait_ns != 0 || is_recent))
        sl_cli_usage(cli, "--exec cannot be combined with --reorder or --recent");
    if (queries != NULL && events.program == NULL)
        sl_cli_usage(cli, "--queries requires --exec");
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    const uint64_t newest = is_recent ? fetch_newest_sequence(cli) : 0;
    events.last = newest > BACKLOG_MAX ? newest - BACKLOG_MAX : 0;
    setvbuf(stdout, NULL, _IOLBF, 0); /* line-buffer output to pipes too */
    if (events.program != NULL)
        events.follower = sl_handler_prepare(cli, sl_group_reruns_save_queued);
    if (queries != NULL)
        return sl_handler_answer_queries(cli, events.program, queries);
    if (events.program != NULL && events.following && !events.only_users) {
        events.messages = json_array();
        events.sender_counts = json_object();
    }
    const int code = events.program != NULL && events.following
                         ? follow_with_reconnect(&events)
                         : receive_history_and_follow(&events);
    json_decref(events.up_set_event);
    json_decref(events.messages);
    json_decref(events.sender_counts);
    reorder_buffer_free(&events.order);
    return code;
}

const struct sl_cli_command sl_cli_events = {
    .name = "events",
    .group = SL_CLI_GROUP_MONITORING,
    .arguments = "",
    .summary = "Show or follow the event log, or run a program for each event",
    .help = "With --exec, the program receives each event as JSON on standard input, and in\n"
            "STARLING_EVENT, STARLING_NAME, STARLING_STATUS, and STARLING_ADDRESS. STARLING_UP\n"
            "says whether the member can receive traffic now (yes or no), and is empty while\n"
            "this node is joining.\n\n"
            "With --follow, a 'resync' event tells the program that it may have missed events\n"
            "and should read `starling members`. With --up-set, the program also receives\n"
            "'resync' after each run that fails. A failed run for a group's event is repeated\n"
            "until it succeeds or is outdated. To see which tag changed, use\n"
            "`starling kv watch tag/`.\n\n"
            "Options:\n"
            "  --follow             Keep running and show new events.\n"
            "  --new                Like --follow, but skip past events.\n"
            "  --recent             Show at most 4,096 past events.\n"
            "  --verbose            Show incarnations, and the events up, down, and\n"
            "                       up-set-changed. Pipes, files, --json, and --exec always\n"
            "                       get these events.\n"
            "  --user               Show only user events and messages.\n"
            "  --members            Show everything except user events and messages.\n"
            "  --up-set             Show only changes to the set of members that are up, or to\n"
            "                       their tags.\n"
            "  --reorder DURATION   Show only user events, and buffer each for this long to\n"
            "                       sort them by Lamport time.\n"
            "  --exec PROGRAM       Run a program for each event, one at a time, instead of\n"
            "                       printing it.\n"
            "  --queries NAMES      With --exec, answer these queries instead of handling\n"
            "                       events. The daemon runs this itself for hook.queries.\n",
    .examples = "  starling events --follow\n"
                "  starling events --follow --up-set --exec /usr/local/bin/next-hops\n",
    .options = options,
    .run = run_events,
};
