/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling events`: shows events, or runs a program for each. */
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/api/macros.h"
#include "ports/cli/cli.h"
#include "ports/cli/event_show.h"
#include "ports/cli/fail.h"
#include "ports/cli/text.h"
#include "ports/control/follower.h"
#include "ports/os/clocks.h"
#include "ports/os/plain_text.h"

/* ---- events in order ---- */

/* Sorts users' events by Lamport time. They arrive in any order, so each is held for a while in
 * case earlier ones follow. An event that arrives later than that is shown out of order. */
struct event_order {
    struct held_event **held; /* sorted */
    size_t count, room;
    uint64_t due_ns; /* the earliest deadline of a held event */
};

struct held_event {
    uint64_t due_ns;
    uint64_t lamport_time, sender_id;
    json_t *event;
};

/* The senders' ids order events with equal Lamport times. */
static bool is_before(const struct held_event *a, const struct held_event *b)
{
    return a->lamport_time != b->lamport_time ? a->lamport_time < b->lamport_time
                                              : a->sender_id < b->sender_id;
}

static bool reserve(struct event_order *o)
{
    if (o->count < o->room)
        return true;
    size_t room = o->room != 0 ? 2 * o->room : 64;
    struct held_event **grown = realloc(o->held, room * sizeof(struct held_event *));
    if (grown == NULL)
        return false;
    o->held = grown;
    o->room = room;
    return true;
}

/* false: no memory. */
static bool event_order_add(struct event_order *o, json_t *event, uint64_t due_ns)
{
    struct held_event *held = reserve(o) ? malloc(sizeof(*held)) : NULL;
    if (held == NULL)
        return false;
    *held = (struct held_event){due_ns, sl_json_number(event, "lamport_time"),
                                sl_json_id(event, "id"), json_incref(event)};
    size_t at = o->count++;
    for (; at > 0 && is_before(held, o->held[at - 1]); at--)
        o->held[at] = o->held[at - 1];
    o->held[at] = held;
    if (o->count == 1 || due_ns < o->due_ns)
        o->due_ns = due_ns;
    return true;
}

/* Closes the gap that the first `gone` events left, and updates the deadline. */
static void note_rest(struct event_order *o, size_t gone)
{
    o->due_ns = UINT64_MAX;
    for (size_t i = 0; i < o->count; i++) {
        o->held[i] = o->held[gone + i];
        if (o->held[i]->due_ns < o->due_ns)
            o->due_ns = o->held[i]->due_ns;
    }
}

/* When the next event is due; UINT64_MAX: none is held. */
static uint64_t event_order_due_ns(const struct event_order *o)
{
    return o->count > 0 ? o->due_ns : UINT64_MAX;
}

/* Shows each event that is due, and all before it. SL_CLI_OK, or an exit code. */
static int event_order_show(struct event_order *o, const struct sl_cli *cli, uint64_t now_ns)
{
    int code = SL_CLI_OK;
    size_t due = event_order_due_ns(o) <= now_ns ? o->count : 0;
    while (due > 0 && o->held[due - 1]->due_ns > now_ns)
        due--;
    for (size_t i = 0; i < due; i++) {
        if (code == SL_CLI_OK)
            code = sl_event_show(cli, o->held[i]->event);
        json_decref(o->held[i]->event);
        free(o->held[i]);
    }
    o->count -= due;
    if (due > 0)
        note_rest(o, due);
    return code;
}

static void event_order_free(struct event_order *o)
{
    for (size_t i = 0; i < o->count; i++) {
        json_decref(o->held[i]->event);
        free(o->held[i]);
    }
    free(o->held);
}

/* ---- a program for each event ---- */

#define EXEC_SECONDS 10 /* the program is killed after this time */

static struct sl_follower own_follower, *follower = &own_follower;

static const int end_signals[] = {SIGTERM, SIGINT, SIGHUP};

/* Returns a file in memory that holds the event and is positioned at its start; or -errno. */
static int write_input(const json_t *event)
{
    int fd = memfd_create("event", MFD_CLOEXEC);
    int copy = fd < 0 ? -1 : dup(fd);
    FILE *file = copy < 0 ? NULL : fdopen(copy, "w");
    bool is_written = file != NULL && sl_text_json_write(event, JSON_COMPACT, file) == 0 &&
                      fputc('\n', file) != EOF;
    if (file != NULL)
        is_written &= fclose(file) == 0;
    else if (copy >= 0)
        close(copy);
    if (is_written && lseek(fd, 0, SEEK_SET) == 0)
        return fd;
    if (fd >= 0)
        close(fd);
    return -ENOMEM;
}

/* Maps the memory that the node's hook shares with this process, if the hook started it. */
static void find_shared(void)
{
    const char *descriptor = getenv(SL_FOLLOWER_VARIABLE);
    if (descriptor == NULL)
        return;
    int fd = atoi(descriptor);
    void *shared = mmap(NULL, sizeof(*follower), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (shared != MAP_FAILED)
        follower = shared;
    close(fd);
    unsetenv(SL_FOLLOWER_VARIABLE);
}

/* Lets the program call `starling`, also one that is not installed. */
static void set_command(const struct sl_cli *cli)
{
    const char *path = getenv("PATH");
    char own[PATH_MAX] = "", both[2 * PATH_MAX];
    setenv(SL_CLI_SOCKET_VARIABLE, cli->socket, 1);
    if (readlink("/proc/self/exe", own, sizeof(own) - 1) > 0 && path != NULL &&
        snprintf(both, sizeof(both), "%s:%s", path, dirname(own)) < (int)sizeof(both))
        setenv("PATH", both, 1);
}

/* Asks on a connection of its own, because the first may be following events. */
static int ask_aside(const struct sl_cli *cli, const char *request, json_t *arguments,
                     json_t **line)
{
    struct sl_cli other = *cli;
    bool more;
    other.client = (struct sl_control_client){.fd = -1};
    int code = sl_cli_send(&other, request, arguments);
    if (code == SL_CLI_OK)
        code = sl_cli_receive(&other, line, &more);
    sl_control_client_close(&other.client);
    return code;
}

/* Asks the node, because a member that is alive may drain, and an `up` may be long past. */
static const char *up_text(const struct sl_cli *cli, const json_t *event)
{
    json_auto_t *member = NULL;
    if (sl_json_is(event, "type", "down"))
        return "no";
    if (!sl_json_has(event, "status") ||
        ask_aside(cli, "members", json_pack("{s:s}", "id", sl_json_text(event, "id")), &member) !=
            SL_CLI_OK)
        return "";
    if (sl_json_flag(member, "up"))
        return "yes";
    /* Only a joining node says this. A "no" would make programs drop members that are well. */
    return sl_member_status_of(sl_json_text(member, "status")) <= SL_STATUS_SUSPECT ? "" : "no";
}

static void set_environment(const struct sl_cli *cli, const json_t *event, uint64_t missed)
{
    char address[SL_ENDPOINT_TEXT_BYTES], count[24];
    const struct sl_endpoint endpoint = sl_json_endpoint(event, "endpoint");
    sl_text_address(address, &endpoint);
    snprintf(count, sizeof(count), "%" PRIu64, missed);
    setenv("STARLING_EVENT", sl_json_text(event, "type"), 1);
    setenv("STARLING_NAME", sl_json_text(event, "name"), 1);
    setenv("STARLING_STATUS", sl_json_text(event, "status"), 1);
    setenv("STARLING_UP", up_text(cli, event), 1);
    setenv("STARLING_ADDRESS", address, 1);
    setenv("STARLING_GROUP", sl_json_text(event, "group"), 1);
    setenv("STARLING_PLANE", sl_json_text(event, "plane"), 1);
    setenv("STARLING_MISSED", count, 1);
}

static void end_with_program(int signal)
{
    pid_t group = __atomic_load_n(&follower->group, __ATOMIC_RELAXED);
    if (group != 0)
        kill(-group, SIGKILL);
    raise(signal); /* its handler is gone, so this ends the process */
}

static void block_ends(sigset_t *before)
{
    sigset_t ends;
    sigemptyset(&ends);
    for (size_t i = 0; i < SL_COUNT_OF(end_signals); i++)
        sigaddset(&ends, end_signals[i]);
    sigprocmask(SIG_BLOCK, &ends, before);
}

/* Call it before the first event. A signal that ends this process then also kills the program and
 * its children. Returns the position that the previous follower reached, if there was one. */
static struct sl_follower *event_exec_prepare(const struct sl_cli *cli)
{
    find_shared();
    set_command(cli);
    const struct sigaction action = {.sa_handler = end_with_program, .sa_flags = (int)SA_RESETHAND};
    for (size_t i = 0; i < SL_COUNT_OF(end_signals); i++) {
        struct sigaction before;
        sigaction(end_signals[i], NULL, &before);
        if (before.sa_handler != SIG_IGN) /* respects nohup */
            sigaction(end_signals[i], &action, NULL);
    }
    return follower;
}

/* Starts the program in its own process group, so that its children can be killed with it. Returns
 * 0 or an error number. */
static int start(const char *program, int input, pid_t *pid)
{
    sigset_t before;
    char *const arguments[] = {(char *)(uintptr_t)program, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t how;
    posix_spawn_file_actions_init(&files);
    posix_spawnattr_init(&how);
    posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
    posix_spawnattr_setflags(&how, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
    block_ends(&before); /* until the handler knows which process group to kill */
    posix_spawnattr_setsigmask(&how, &before);
    int error = posix_spawnp(pid, program, &files, &how, arguments, environ);
    __atomic_store_n(&follower->group, error == 0 ? *pid : 0, __ATOMIC_RELAXED);
    __atomic_store_n(&follower->error, error, __ATOMIC_RELAXED);
    sigprocmask(SIG_SETMASK, &before, NULL);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&how);
    return error;
}

/* Returns whether it ended in time; if not, it is killed. */
static bool await_end(pid_t pid, int *status)
{
    struct pollfd ended = {.fd = pidfd_open(pid, 0), .events = POLLIN};
    bool is_late = ended.fd >= 0 && poll(&ended, 1, EXEC_SECONDS * 1000) == 0;
    if (is_late)
        kill(-pid, SIGKILL);
    while (waitpid(pid, status, 0) < 0 && errno == EINTR)
        continue;
    __atomic_store_n(&follower->group, 0, __ATOMIC_RELAXED);
    if (ended.fd >= 0)
        close(ended.fd);
    return !is_late;
}

static void report(const char *program, const json_t *event, bool is_late, int status)
{
    const struct sl_text type = sl_text_field(event, "type");
    if (is_late)
        fprintf(stderr, "starling events: %s timed out after %d s on event '%s' and was killed\n",
                program, EXEC_SECONDS, type.text);
    else if (WIFSIGNALED(status))
        fprintf(stderr, "starling events: %s was killed by signal %d on event '%s'\n", program,
                WTERMSIG(status), type.text);
    else if (WEXITSTATUS(status) != 0)
        fprintf(stderr, "starling events: %s failed with status %d on event '%s'\n", program,
                WEXITSTATUS(status), type.text);
}

/* Runs a program for an event: `starling events --exec PROGRAM`. The program reads the event as a
 * line of JSON on its standard input, as `starling --json events` shows it. Its environment has the
 * parts that scripts need: STARLING_EVENT (the type), STARLING_NAME, STARLING_STATUS,
 * STARLING_ADDRESS, STARLING_UP (yes or no: may traffic go to the member now), and STARLING_MISSED,
 * how many events before this one were lost. What does not apply is empty. A `starling` that it
 * calls asks the same node. Waits until the program has ended. A program that fails is reported.
 * Sets *has_failed if the program ran. SL_CLI_OK, or an exit code after printing why the program
 * cannot be started. */
static int event_exec(const struct sl_cli *cli, const char *program, const json_t *event,
                      uint64_t missed, bool *has_failed)
{
    pid_t pid;
    int status, input = write_input(event);
    if (input < 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    set_environment(cli, event, missed);
    int error = start(program, input, &pid);
    close(input);
    if (error != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "cannot start %s: %s; --exec expects an executable, not a shell command",
                           program, strerror(error));
    bool is_late = !await_end(pid, &status);
    report(program, event, is_late, status);
    *has_failed = status != 0;
    return SL_CLI_OK;
}

/* Runs the program for the synthetic event "resync", which means that the program's list of
 * members may differ from the node's. Does nothing until the node has joined. Uses its own
 * connection, and returns like event_exec(). */
static int event_exec_compare(const struct sl_cli *cli, const char *program, bool *has_failed)
{
    json_auto_t *info = NULL;
    const int code = ask_aside(cli, "info", NULL, &info);
    if (code != SL_CLI_OK || !sl_json_is(info, "phase", "member"))
        return code;
    const struct sl_feed_event blank = {.time_ns = sl_time_ns(CLOCK_REALTIME)};
    json_auto_t *event = sl_event_json(&blank, cli->client.life);
    json_object_set_new(event, "type", json_string("resync"));
    return event_exec(cli, program, event, 0, has_failed);
}

/* ---- the command ---- */

#define WAIT_NS_MAX 3600000000000ull

/* A node that has ended may be back after a while. */
#define RETRY_S         1
#define RETRIES_NO_WORD 5 /* after this many retries the reason is printed */

/* With --up-set, a program that failed runs again after this time, which doubles with each
 * failure. */
#define RERUN_FIRST_NS      125000000ull
#define RERUN_DOUBLINGS_MAX 5

/* With --members, a program that is behind by more events gets one "resync" in their place. The
 * backlog is measured once in BACKLOG_EVERY events. */
#define BACKLOG_MAX   4096
#define BACKLOG_EVERY 64

/* Messages that may wait for the program. Beyond that, the oldest are dropped. */
#define MESSAGES_MAX 1024

struct events {
    struct sl_cli *cli;
    const char *program;          /* runs for each event; NULL: events are printed */
    struct sl_follower *follower; /* set only if there is a program */
    bool is_followed, only_users, no_users, only_traffic;
    bool skips_old;    /* the events that come now are older than this command, and not wanted */
    bool may_differ;   /* the program's list of members may be outdated */
    uint64_t wait_ns;  /* 0: each is shown when it comes */
    uint64_t last;     /* sequence number of the last event received */
    uint64_t skips_to; /* sequence number of the last event of a backlog that is skipped */
    uint64_t missed;   /* since the last event that was taken */
    uint64_t done_ns;  /* when the last event that is held is due */
    uint64_t rerun_ns; /* when the program runs again because it failed; 0: it did not */
    struct event_order order;
    json_t *traffic;  /* an event that has not been passed to the program yet, or NULL */
    json_t *messages; /* array of deferred messages; NULL if messages are not deferred */
};

/* Holds the event until wait_ns after the node received it. An older event need not wait: its
 * predecessors have arrived. */
static bool hold(struct events *e, json_t *event)
{
    uint64_t wall_ns = sl_time_ns(CLOCK_REALTIME);
    uint64_t time_ns = sl_json_number(event, "time_ns");
    uint64_t age_ns = wall_ns > time_ns ? wall_ns - time_ns : 0;
    uint64_t due_ns = sl_time_ns(CLOCK_MONOTONIC) + (age_ns < e->wait_ns ? e->wait_ns - age_ns : 0);
    e->done_ns = due_ns > e->done_ns ? due_ns : e->done_ns;
    return event_order_add(&e->order, event, due_ns);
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
static int run_program(struct events *e, json_t *event)
{
    bool has_failed = true;
    int code = event_exec(e->cli, e->program, event, e->missed, &has_failed);
    note_result(e, has_failed);
    /* A deferred message runs only after all other events so far have finished. */
    const uint64_t finished =
        sl_json_is(event, "type", "message") ? e->last : sl_json_number(event, "sequence");
    __atomic_store_n(&e->follower->last, finished, __ATOMIC_RELAXED);
    e->missed = code == SL_CLI_OK ? 0 : e->missed + 1;
    e->may_differ |= code != SL_CLI_OK;
    return e->is_followed ? SL_CLI_OK : code;
}

/* Runs the program for the event "resync" if it may have missed something. A node that has not
 * joined knows too few members; its joining triggers the comparison. */
static void settle(struct events *e)
{
    const bool is_rerun = e->rerun_ns != 0 && sl_time_ns(CLOCK_MONOTONIC) >= e->rerun_ns;
    bool has_failed = false;
    if (e->program == NULL || !(e->may_differ || is_rerun) || e->only_users)
        return;
    e->may_differ = event_exec_compare(e->cli, e->program, &has_failed) != SL_CLI_OK;
    note_result(e, has_failed || e->may_differ);
}

/* Traffic events only report that something has changed, so the program gets only the last of
 * several consecutive ones. */
static int run_for_traffic(struct events *e)
{
    json_auto_t *event = e->traffic;
    e->traffic = NULL;
    return event != NULL ? run_program(e, event) : SL_CLI_OK;
}

static bool is_wanted(const struct events *e, json_t *event)
{
    if (e->skips_old)
        return false;
    if (e->only_traffic)
        return sl_json_is(event, "type", "up-set-changed");
    const bool is_of_user =
        sl_json_is(event, "type", "user") || sl_json_is(event, "type", "message");
    return is_of_user ? !e->no_users : !e->only_users;
}

/* Returns the sequence number of the node's newest event; 0: it has none, or does not answer. */
static uint64_t ask_newest(const struct sl_cli *cli)
{
    json_auto_t *info = NULL;
    return ask_aside(cli, "info", NULL, &info) == SL_CLI_OK ? sl_json_number(info, "sequence") : 0;
}

/* The list of members shows the outcome of these events, but not of one such as `vip-released`. */
static bool is_in_list(const json_t *event)
{
    static const char *const types[] = {"alive",   "suspect",   "dead",          "left", "updated",
                                        "reaped",  "removed",   "drain-changed", "up",   "down",
                                        "path-up", "path-down", "up-set-changed"};
    for (size_t i = 0; i < SL_COUNT_OF(types); i++) {
        if (sl_json_is(event, "type", types[i]))
            return true;
    }
    return false;
}

/* Returns whether the last event is skipped. A large join would keep a program busy for minutes. */
static bool skip_backlog(struct events *e, const json_t *event)
{
    if (e->program == NULL || !e->is_followed || !e->no_users)
        return false;
    if (e->last > e->skips_to && e->last % BACKLOG_EVERY == 0) {
        const uint64_t newest = ask_newest(e->cli);
        e->skips_to = newest > e->last + BACKLOG_MAX ? newest : 0;
    }
    const bool skips = e->last <= e->skips_to && is_in_list(event);
    e->missed += skips;
    e->may_differ |= e->last == e->skips_to;
    return skips;
}

static void defer_message(struct events *e, json_t *message)
{
    if (json_array_size(e->messages) == MESSAGES_MAX) {
        json_array_remove(e->messages, 0);
        e->missed++;
    }
    e->missed += json_array_append(e->messages, message) != 0;
}

/* Runs the program for deferred messages while no other event is pending. An empty socket does
 * not prove that, because the node may still be sending a backlog. */
static void run_for_messages(struct events *e)
{
    while (json_array_size(e->messages) > 0 && !sl_cli_await(e->cli, 0) &&
           ask_newest(e->cli) <= e->last) {
        run_program(e, json_array_get(e->messages, 0));
        json_array_remove(e->messages, 0);
    }
}

/* Shows the event, or holds it to be shown in order. */
static int take(struct events *e, json_t *event)
{
    const uint64_t sequence = sl_json_number(event, "sequence");
    uint64_t missed = e->last != 0 ? sequence - e->last - 1 : 0;
    if (missed != 0)
        fprintf(stderr, "starling events: missed %" PRIu64 " events\n", missed);
    e->missed += missed;
    e->may_differ |= missed != 0 || sl_json_is(event, "type", "joined");
    e->last = sequence;
    if ((!e->skips_old && skip_backlog(e, event)) || !is_wanted(e, event))
        return SL_CLI_OK;
    if (e->messages != NULL && sl_json_is(event, "type", "message")) {
        defer_message(e, event);
        return SL_CLI_OK;
    }
    if (e->program != NULL && sl_json_is(event, "type", "up-set-changed")) {
        json_decref(e->traffic);
        e->traffic = json_incref(event);
        return SL_CLI_OK;
    }
    if (e->program != NULL) {
        int code = run_for_traffic(e);
        return code == SL_CLI_OK ? run_program(e, event) : code;
    }
    e->missed = 0;
    if (e->wait_ns == 0)
        return sl_event_show(e->cli, event);
    return hold(e, event) ? SL_CLI_OK
                          : sl_cli_fail(e->cli, SL_CLI_REFUSED, "out of memory for %zu events",
                                        e->order.count);
}

/* Waits until an answer comes, or a held event or another run of the program is due. */
static bool has_come(const struct events *e)
{
    uint64_t due_ns = event_order_due_ns(&e->order), at_ns = sl_time_ns(CLOCK_MONOTONIC);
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
    json_auto_t *event = NULL;
    bool more = true;
    int code = sl_cli_send(e->cli, "events",
                           json_pack("{s:I, s:b}", "after", (json_int_t)e->last, "follow", follow));
    while (code == SL_CLI_OK && more) {
        if (follow)
            code = event_order_show(&e->order, e->cli, sl_time_ns(CLOCK_MONOTONIC));
        if (code != SL_CLI_OK)
            break;
        if (follow)
            run_for_messages(e);
        if (follow && !has_come(e)) {
            settle(e);
            continue;
        }
        code = sl_cli_receive(e->cli, &event, &more);
        if (code == SL_CLI_OK && more)
            code = take(e, event);
        if (code == SL_CLI_OK && (!more || (follow && !sl_cli_await(e->cli, 0))))
            code = run_for_traffic(e);
        if (code == SL_CLI_OK && follow)
            settle(e);
    }
    return code;
}

static void sleep_until(uint64_t until_ns)
{
    const struct timespec until = {.tv_sec = (time_t)(until_ns / SL_SECOND_NS),
                                   .tv_nsec = (long)(until_ns % SL_SECOND_NS)};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
}

static int receive_all(struct events *e)
{
    int code = receive(e, false);
    if (code == SL_CLI_OK && e->is_followed) {
        e->skips_old = false;
        e->may_differ = true;
        settle(e);
        code = receive(e, true);
    } else if (code == SL_CLI_OK && e->done_ns > sl_time_ns(CLOCK_MONOTONIC)) {
        sleep_until(e->done_ns);
        code = receive(e, false);
    }
    int shown = event_order_show(&e->order, e->cli, UINT64_MAX);
    return code != SL_CLI_OK ? code : shown;
}

/* Reconnects, so that a program keeps following events after the node restarts. The new process
 * numbers its events from the start. */
static int receive_for_ever(struct events *e)
{
    struct sl_control_client *client = &e->cli->client;
    struct sl_follower *shared = e->follower;
    uint32_t failures = 0;
    e->last = shared->last;
    for (;; sleep(RETRY_S)) {
        int error = sl_control_client_open(client, e->cli->socket, e->cli->timeout_ms);
        if (error == -ENOENT || error == -ECONNREFUSED)
            e->skips_old = false; /* a node that starts later has only new events */
        if (error != 0 && ++failures == RETRIES_NO_WORD)
            sl_cli_fail_connection(e->cli, error);
        if (error != 0)
            continue;
        failures = 0;
        if (client->life != shared->life)
            e->last = e->skips_to = shared->last = 0;
        shared->life = client->life;
        __atomic_store_n(&shared->is_gone, 0, __ATOMIC_RELAXED);
        int code = receive_all(e);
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
                                        SL_CLI_OPTIONS};

static int run(struct sl_cli *cli, int argc, char **argv)
{
    struct events events = {.cli = cli};
    bool is_recent = false;
    int letter;
    while ((letter = sl_cli_next_option(cli, argc, argv)) != -1) {
        events.is_followed |= letter == 'f' || letter == 'n';
        events.skips_old |= letter == 'n';
        events.only_users |= letter == 'u' || letter == 'w';
        events.no_users |= letter == 'm';
        events.only_traffic |= letter == 'T';
        is_recent |= letter == 'r';
        if (letter == 'w')
            events.wait_ns = sl_cli_parse_duration(cli, "--reorder", optarg, WAIT_NS_MAX);
        if (letter == 'x')
            events.program = optarg;
    }
    if (events.only_users + events.no_users + events.only_traffic > 1)
        sl_cli_usage(
            cli, "--members, --up-set, and --user (implied by --reorder) are mutually exclusive");
    if (events.program != NULL && (events.wait_ns != 0 || is_recent))
        sl_cli_usage(cli, "--exec cannot be combined with --reorder or --recent");
    if (optind < argc)
        sl_cli_usage(cli, "unexpected argument '%s'", argv[optind]);
    const uint64_t newest = is_recent ? ask_newest(cli) : 0;
    events.last = newest > BACKLOG_MAX ? newest - BACKLOG_MAX : 0;
    setvbuf(stdout, NULL, _IOLBF, 0); /* so that the reader of a pipe gets each event at once */
    if (events.program != NULL)
        events.follower = event_exec_prepare(cli);
    if (events.program != NULL && events.is_followed && !events.only_users)
        events.messages = json_array();
    const int code = events.program != NULL && events.is_followed ? receive_for_ever(&events)
                                                                  : receive_all(&events);
    json_decref(events.traffic);
    json_decref(events.messages);
    event_order_free(&events.order);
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
            "this node is joining.\n"
            "\n"
            "When following, a 'resync' event tells the program that it may have missed events\n"
            "and should read `starling members`. With --up-set, one is also sent after each\n"
            "failed run. To see which tag changed, use `starling kv watch tag/`.\n"
            "\n"
            "Options:\n"
            "  --follow             Keep running and show new events.\n"
            "  --new                Like --follow, but skip past events.\n"
            "  --recent             Show at most 4,096 past events.\n"
            "  --user               Show only user events and messages.\n"
            "  --members            Show everything except user events and messages.\n"
            "  --up-set             Show only changes to the set of members that are up, or to\n"
            "                       their tags.\n"
            "  --reorder DURATION   Show only user events, and buffer each for this long to\n"
            "                       sort them by Lamport time.\n"
            "  --exec PROGRAM       Run a program for each event, one at a time, instead of\n"
            "                       printing it.\n",
    .examples = "  starling events --follow\n"
                "  starling events --follow --up-set --exec /usr/local/bin/next-hops\n",
    .options = options,
    .run = run,
};
