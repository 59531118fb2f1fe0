/* SPDX-License-Identifier: BSD-3-Clause */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "ports/cli/cli.h"
#include "ports/cli/event_exec.h"
#include "ports/cli/event_order.h"
#include "ports/cli/event_show.h"
#include "ports/cli/fail.h"
#include "ports/control/sanitize.h"
#include "ports/os/clocks.h"
#include "ports/os/plain_text.h"

#define WAIT_NS_MAX 3600000000000ull

/* A node that has ended may be back after a while. */
#define RETRY_S         1
#define RETRIES_NO_WORD 5 /* after this many retries the reason is printed */

/* With --traffic, a program that failed runs again after this time, which doubles with each
 * failure. */
#define RERUN_FIRST_NS      125000000ull
#define RERUN_DOUBLINGS_MAX 5

struct events {
    struct sl_cli *cli;
    const char *program;          /* runs for each event; NULL: events are printed */
    struct sl_follower *follower; /* set only if there is a program */
    bool is_followed, only_users, no_users, only_traffic;
    bool has_traffic;  /* `traffic` has not been passed to the program yet */
    bool may_differ;   /* the program's list of members may be outdated */
    uint64_t wait_ns;  /* 0: each is shown when it comes */
    uint64_t last;     /* sequence number of the last event received */
    uint64_t missed;   /* since the last event that was taken */
    uint64_t done_ns;  /* when the last event that is held is due */
    uint64_t rerun_ns; /* when the program runs again because it failed; 0: it did not */
    struct sl_event_order order;
    struct sl_node_event traffic;
};

/* Holds the event until wait_ns after the node received it. An older event need not wait: its
 * predecessors have arrived. */
static bool hold(struct events *e, const struct sl_node_event *event)
{
    uint64_t wall_ns = sl_time_ns(CLOCK_REALTIME);
    uint64_t age_ns = wall_ns > event->time_ns ? wall_ns - event->time_ns : 0;
    uint64_t due_ns = sl_time_ns(CLOCK_MONOTONIC) + (age_ns < e->wait_ns ? e->wait_ns - age_ns : 0);
    e->done_ns = due_ns > e->done_ns ? due_ns : e->done_ns;
    return sl_event_order_add(&e->order, event, due_ns);
}

/* The next traffic event may be days away, and until then a dead member would keep its traffic. A
 * program that gets other events may end with any status for those that it does not want. */
static void note_result(struct events *e, bool has_failed)
{
    if (!e->only_traffic || !e->is_followed)
        return;
    const uint32_t before = __atomic_load_n(&e->follower->failures, __ATOMIC_RELAXED);
    const uint32_t doublings = before < RERUN_DOUBLINGS_MAX ? before : RERUN_DOUBLINGS_MAX;
    e->rerun_ns = has_failed ? sl_time_ns(CLOCK_MONOTONIC) + (RERUN_FIRST_NS << doublings) : 0;
    __atomic_store_n(&e->follower->failures, has_failed ? before + 1 : 0, __ATOMIC_RELAXED);
}

/* A program that cannot be started may be there again at the next event. */
static int run_program(struct events *e, const struct sl_node_event *event)
{
    bool has_failed = true;
    int code = sl_event_exec(e->cli, e->program, event, e->missed, &has_failed);
    note_result(e, has_failed);
    e->follower->last = e->last;
    e->missed = code == SL_CLI_OK ? 0 : e->missed + 1;
    e->may_differ |= code != SL_CLI_OK;
    return e->is_followed ? SL_CLI_OK : code;
}

/* Runs the program for the event "compare" if it may have missed something. A node that has not
 * joined knows too few members; its joining triggers the comparison. */
static void settle(struct events *e)
{
    const bool is_rerun = e->rerun_ns != 0 && sl_time_ns(CLOCK_MONOTONIC) >= e->rerun_ns;
    bool has_failed = false;
    if (e->program == NULL || !(e->may_differ || is_rerun) || e->only_users)
        return;
    e->may_differ = sl_event_exec_compare(e->cli, e->program, &has_failed) != SL_CLI_OK;
    note_result(e, has_failed || e->may_differ);
}

/* Traffic events only report that something has changed, so the program gets only the last of
 * several consecutive ones. */
static int run_for_traffic(struct events *e)
{
    const bool is_due = e->has_traffic;
    e->has_traffic = false;
    return is_due ? run_program(e, &e->traffic) : SL_CLI_OK;
}

static bool is_wanted(const struct events *e, const struct sl_node_event *event)
{
    if (e->only_traffic)
        return event->type == SL_EVENT_TRAFFIC;
    return sl_event_is_of_user(event) ? !e->no_users : !e->only_users;
}

/* Shows the event, or holds it to be shown in order. */
static int take(struct events *e, const struct sl_node_event *event)
{
    uint64_t missed = e->last != 0 ? event->sequence - e->last - 1 : 0;
    if (missed != 0)
        fprintf(stderr, "starling events: %" PRIu64 " events are missing here\n", missed);
    e->missed += missed;
    e->may_differ |= missed != 0 || sl_event_is_of_joining(event);
    e->last = event->sequence;
    if (!is_wanted(e, event))
        return SL_CLI_OK;
    if (e->program != NULL && event->type == SL_EVENT_TRAFFIC) {
        e->traffic = *event;
        e->has_traffic = true;
        return SL_CLI_OK;
    }
    if (e->program != NULL) {
        int code = run_for_traffic(e);
        return code == SL_CLI_OK ? run_program(e, event) : code;
    }
    e->missed = 0;
    if (e->wait_ns == 0)
        return sl_event_show(e->cli, event);
    return hold(e, event)
               ? SL_CLI_OK
               : sl_cli_fail(e->cli, SL_CLI_REFUSED, "no memory for %zu events", e->order.count);
}

/* Waits until an answer comes, or a held event or another run of the program is due. */
static bool has_come(const struct events *e)
{
    uint64_t due_ns = sl_event_order_due_ns(&e->order), at_ns = sl_time_ns(CLOCK_MONOTONIC);
    int timeout_ms = -1;
    if (e->rerun_ns != 0 && e->rerun_ns < due_ns)
        due_ns = e->rerun_ns;
    if (due_ns != UINT64_MAX)
        timeout_ms = due_ns > at_ns ? (int)((due_ns - at_ns) / 1000000) + 1 : 0;
    return sl_cli_await(e->cli, timeout_ms);
}

/* Receives the events that the node remembers and, with `follow`, new ones. Held events are shown
 * meanwhile only with `follow`, because remembered ones are not sent in order. */
static int receive(struct events *e, bool follow)
{
    struct sl_control_events request = {.after = e->last, .follow = follow};
    bool more = true;
    int code = sl_cli_send(e->cli, SL_CONTROL_EVENTS, &request, sizeof(request));
    while (code == SL_CLI_OK && more) {
        struct sl_node_event event;
        if (follow)
            code = sl_event_order_show(&e->order, e->cli, sl_time_ns(CLOCK_MONOTONIC));
        if (code != SL_CLI_OK)
            break;
        if (follow && !has_come(e)) {
            settle(e);
            continue;
        }
        code = sl_cli_receive(e->cli, &event, sizeof(event), &more);
        sl_control_sanitize_event(&event);
        if (code == SL_CLI_OK && more)
            code = take(e, &event);
        if (code == SL_CLI_OK && (!more || (follow && !sl_cli_await(e->cli, 0))))
            code = run_for_traffic(e);
        if (code == SL_CLI_OK && follow)
            settle(e);
    }
    return code;
}

static void sleep_until(uint64_t until_ns)
{
    const struct timespec until = {.tv_sec = (time_t)(until_ns / 1000000000),
                                   .tv_nsec = (long)(until_ns % 1000000000)};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
}

static int receive_all(struct events *e)
{
    int code = receive(e, false);
    if (code == SL_CLI_OK && e->is_followed) {
        e->may_differ = true;
        settle(e);
        sl_control_client_wait_forever(&e->cli->client, true);
        code = receive(e, true);
    } else if (code == SL_CLI_OK && e->done_ns > sl_time_ns(CLOCK_MONOTONIC)) {
        sleep_until(e->done_ns);
        code = receive(e, false);
    }
    int shown = sl_event_order_show(&e->order, e->cli, UINT64_MAX);
    return code != SL_CLI_OK ? code : shown;
}

/* Reconnects, so that a program keeps following events after the node restarts. The new process
 * numbers its events from the start. */
static int receive_for_ever(struct events *e)
{
    struct sl_control_client *client = &e->cli->client;
    struct sl_follower *follower = e->follower;
    uint32_t failures = 0;
    e->last = follower->last;
    for (;; sleep(RETRY_S)) {
        int error = sl_control_client_open(client, e->cli->socket, e->cli->timeout_ms);
        if (error != 0 && ++failures == RETRIES_NO_WORD)
            sl_cli_fail_connection(e->cli, error);
        if (error != 0)
            continue;
        failures = 0;
        if (client->server.life != follower->life)
            e->last = follower->last = 0;
        follower->life = client->server.life;
        __atomic_store_n(&follower->is_gone, 0, __ATOMIC_RELAXED);
        int code = receive_all(e);
        sl_control_client_close(client);
        if (code != SL_CLI_UNREACHABLE)
            return code;
    }
}

static uint64_t parse_wait(const struct sl_cli *cli, const char *text)
{
    uint64_t wait_ns;
    if (!sl_quantity_parse(text, sl_time_units, &wait_ns) || wait_ns == 0 || wait_ns > WAIT_NS_MAX)
        sl_cli_usage(
            cli,
            "--wait '%s' is not a time of up to 1h; write a whole number and its unit, such as 2s",
            text);
    return wait_ns;
}

static const struct option options[] = {{"follow", no_argument, NULL, 'f'},
                                        {"user", no_argument, NULL, 'u'},
                                        {"members", no_argument, NULL, 'm'},
                                        {"traffic", no_argument, NULL, 'T'},
                                        {"wait", required_argument, NULL, 'w'},
                                        {"exec", required_argument, NULL, 'x'},
                                        SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct events events = {.cli = cli};
    int letter;
    while ((letter = sl_cli_next_option(cli, argc, argv)) != -1) {
        events.is_followed |= letter == 'f';
        events.only_users |= letter == 'u' || letter == 'w';
        events.no_users |= letter == 'm';
        events.only_traffic |= letter == 'T';
        if (letter == 'w')
            events.wait_ns = parse_wait(cli, optarg);
        if (letter == 'x')
            events.program = optarg;
    }
    if (events.only_users + events.no_users + events.only_traffic > 1)
        sl_cli_usage(cli,
                     "--members, --traffic, and --user or --wait exclude each other; choose one");
    if (events.program != NULL && events.wait_ns != 0)
        sl_cli_usage(cli, "--exec takes events as they come; leave out --wait");
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    setvbuf(stdout, NULL, _IOLBF, 0); /* so that the reader of a pipe gets each event at once */
    int code;
    if (events.program != NULL)
        events.follower = sl_event_exec_prepare(cli);
    if (events.program != NULL && events.is_followed) {
        code = receive_for_ever(&events);
    } else {
        code = sl_cli_open(cli);
        if (code == SL_CLI_OK)
            code = receive_all(&events);
        sl_control_client_close(&cli->client);
    }
    sl_event_order_free(&events.order);
    return code;
}

const struct sl_cli_command sl_cli_events = {
    .name = "events",
    .arguments = "",
    .summary = "Shows what happened to members, as far back as the node remembers.",
    .help =
        "  --follow       then show new events as they come\n"
        "  --user         only events that members' users sent (`starling event`)\n"
        "  --members      all events except users' events\n"
        "  --traffic      only changes of the members that are up, or of their tags;\n"
        "                 `starling members --up` lists that set\n"
        "  --wait TIME    only users' events, sorted by Lamport time; holds each event for TIME,\n"
        "                 such as 2s, because earlier ones may still arrive\n"
        "  --exec PROGRAM runs the program for each event, one after the other, instead of "
        "showing\n"
        "                 it. The event is on its standard input, as --json shows it, and in\n"
        "                 STARLING_EVENT, STARLING_NAME, STARLING_STATUS and STARLING_ADDRESS.\n"
        "                 STARLING_UP is yes if traffic may go to that member now, else no;\n"
        "                 it is empty while the node joins.\n"
        "                 With --follow, the event 'compare' says that the program may have\n"
        "                 missed something: `starling members` shows the current state.\n"
        "                 With --traffic, it also follows each run of the program that failed\n"
        "No event says which tag has changed: `starling watch tag/` does.\n",
    .options = options,
    .run = run,
};
