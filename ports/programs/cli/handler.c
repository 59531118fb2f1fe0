/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/programs/cli/handler.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "lib/host/query.h"
#include "lib/wire/identity.h"
#include "ports/os/clocks.h"
#include "ports/programs/cli/fail.h"
#include "ports/programs/cli/text.h"

#define EXEC_SECONDS 10   /* time after which a handler is killed */
#define TICK_MS      1000 /* between calls of tick_fn, each of which sends the daemon a request */

static struct sl_follower own_follower, *follower = &own_follower;
static sl_handler_tick_fn *tick_fn;
static uint64_t next_tick_ms; /* spans runs, because many short ones also cause a backlog */

static const int exit_signals[] = {SIGTERM, SIGINT, SIGHUP};

/* Return a memfd that contains the event as JSON and is at offset 0, or -ENOMEM. */
static int create_event_memfd(const json_t *event)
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

/* If the daemon started this process as an event hook, map the state that it shares with us. */
static void map_hook_state(void)
{
    const char *descriptor = getenv(SL_FOLLOWER_VARIABLE);
    if (descriptor == NULL)
        return;
    int fd = atoi(descriptor);
    void *shared = mmap(NULL, sizeof(*follower), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    /* Extend the file, because the daemon may be of an earlier release if an upgrade is pending. */
    if (shared != MAP_FAILED && posix_fallocate(fd, sizeof(*follower) - 1, 1) == 0)
        follower = shared;
    close(fd);
    close_range(STDERR_FILENO + 1, ~0u, CLOSE_RANGE_CLOEXEC); /* handlers get no doorbell */
    unsetenv(SL_FOLLOWER_VARIABLE);
}

/* Set the socket variable and extend PATH so that the handler can run `starling`. */
static void export_cli_environment(const struct sl_cli *cli)
{
    const char *path = getenv("PATH");
    char own[PATH_MAX] = "", both[2 * PATH_MAX];
    setenv(SL_CLI_SOCKET_VARIABLE, cli->socket, 1);
    if (readlink("/proc/self/exe", own, sizeof(own) - 1) > 0 && path != NULL &&
        snprintf(both, sizeof(both), "%s:%s", path, dirname(own)) < (int)sizeof(both))
        setenv("PATH", both, 1);
}

int sl_cli_request_separately(const struct sl_cli *cli, const char *request, json_t *arguments,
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

/*
 * Return the value of STARLING_UP. Query the daemon, because an alive member may be draining and
 * the event may be stale.
 */
static const char *query_member_up(const struct sl_cli *cli, const json_t *event)
{
    json_auto_t *member = NULL;
    if (sl_json_field_equals(event, "type", "down"))
        return "no";
    if (!sl_json_has_field(event, "status") ||
        sl_cli_request_separately(cli, "members",
                                  json_pack("{s:s}", "id", sl_json_get_text(event, "id")),
                                  &member) != SL_CLI_OK)
        return "";
    if (sl_json_get_bool(member, "up"))
        return "yes";
    /*
     * An alive or suspect member is not marked up while this node is still joining. Return ""
     * (unknown) in that case, because "no" would make handlers drop healthy members.
     */
    return sl_member_status_from_name(sl_json_get_text(member, "status")) <= SL_STATUS_SUSPECT
               ? ""
               : "no";
}

/*
 * Return true unless a field for the handler's environment has control characters or is too long.
 * The handler can have more privileges than the daemon, so it must not rely on the daemon's checks.
 */
static bool has_valid_names(const json_t *event)
{
    static const char *const fields[] = {"type", "name", "status", "group", "plane"};
    for (size_t i = 0; i < SL_COUNT_OF(fields); i++) {
        const char *text = sl_json_get_text(event, fields[i]);
        if (text[0] != '\0' && !sl_name_is_valid(text, strlen(text)))
            return false;
    }
    return true;
}

static void set_handler_environment(const struct sl_cli *cli, const json_t *event, uint64_t missed)
{
    char address[SL_ENDPOINT_TEXT_BYTES], count[24], term[24] = "";
    const struct sl_endpoint endpoint = sl_json_get_endpoint(event, "endpoint");
    sl_text_format_address(address, &endpoint);
    snprintf(count, sizeof(count), "%" PRIu64, missed);
    if (sl_json_has_field(event, "term"))
        snprintf(term, sizeof(term), "%" PRIu64, sl_json_get_u64(event, "term"));
    setenv("STARLING_EVENT", sl_json_get_text(event, "type"), 1);
    setenv("STARLING_NAME", sl_json_get_text(event, "name"), 1);
    setenv("STARLING_STATUS", sl_json_get_text(event, "status"), 1);
    setenv("STARLING_UP", query_member_up(cli, event), 1);
    setenv("STARLING_ADDRESS", address, 1);
    setenv("STARLING_GROUP", sl_json_get_text(event, "group"), 1);
    setenv("STARLING_TERM", term, 1);
    setenv("STARLING_PLANE", sl_json_get_text(event, "plane"), 1);
    setenv("STARLING_QUERY", sl_json_get_text(event, "query"), 1);
    setenv("STARLING_MISSED", count, 1);
}

static void kill_handler_and_exit(int signal)
{
    pid_t group = __atomic_load_n(&follower->group, __ATOMIC_RELAXED);
    if (group != 0)
        kill(-group, SIGKILL);
    /* Terminate with the same signal. SA_RESETHAND has already restored its default action. */
    raise(signal);
}

static void block_exit_signals(sigset_t *before)
{
    sigset_t mask;
    sigemptyset(&mask);
    for (size_t i = 0; i < SL_COUNT_OF(exit_signals); i++)
        sigaddset(&mask, exit_signals[i]);
    sigprocmask(SIG_BLOCK, &mask, before);
}

struct sl_follower *sl_handler_prepare(const struct sl_cli *cli, sl_handler_tick_fn *on_tick)
{
    tick_fn = on_tick;
    map_hook_state();
    export_cli_environment(cli);
    const struct sigaction action = {.sa_handler = kill_handler_and_exit,
                                     .sa_flags = (int)SA_RESETHAND};
    for (size_t i = 0; i < SL_COUNT_OF(exit_signals); i++) {
        struct sigaction before;
        sigaction(exit_signals[i], NULL, &before);
        if (before.sa_handler != SIG_IGN) /* keep ignored signals ignored, as under nohup */
            sigaction(exit_signals[i], &action, NULL);
    }
    return follower;
}

/* Starts the program in its own process group, so that its children can be killed with it. Returns
 * 0 or an error number. */
static int spawn_handler(const char *program, int input, int output, pid_t *pid)
{
    sigset_t before, restored;
    char *const arguments[] = {(char *)(uintptr_t)program, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    posix_spawn_file_actions_init(&files);
    posix_spawnattr_init(&attr);
    posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
    if (output >= 0)
        posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK |
                                        POSIX_SPAWN_SETSIGDEF);
    /* The daemon and systemd ignore SIGPIPE, but the program's pipelines rely on it. */
    sigemptyset(&restored);
    sigaddset(&restored, SIGPIPE);
    posix_spawnattr_setsigdefault(&attr, &restored);
    /*
     * Block termination signals until follower->group is set, so that the signal handler can kill
     * the new process group.
     */
    block_exit_signals(&before);
    posix_spawnattr_setsigmask(&attr, &before);
    int error = posix_spawnp(pid, program, &files, &attr, arguments, environ);
    __atomic_store_n(&follower->group, error == 0 ? *pid : 0, __ATOMIC_RELAXED);
    __atomic_store_n(&follower->error, error, __ATOMIC_RELAXED);
    sigprocmask(SIG_SETMASK, &before, NULL);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attr);
    return error;
}

struct output {
    int fd; /* a pipe from the handler, or -1 */
    size_t bytes;
    char data[SL_QUERY_BYTES_MAX + 1]; /* one more byte shows that the output is too long */
};

/* Discard what does not fit, so that the handler neither blocks nor fails. Returns false at the
 * end. */
static bool read_output(struct output *out)
{
    char chunk[BUFSIZ];
    const ssize_t got = read(out->fd, chunk, sizeof(chunk));
    if (got <= 0)
        return false;
    const size_t kept = SL_MIN((size_t)got, sizeof(out->data) - out->bytes);
    memcpy(out->data + out->bytes, chunk, kept);
    out->bytes += kept;
    return true;
}

/* Call tick_fn if it is due. Return the time of its next call. */
static uint64_t tick_if_due(const struct sl_cli *cli)
{
    if (sl_time_ns(CLOCK_MONOTONIC) / SL_MILLISECOND_NS >= next_tick_ms) {
        tick_fn(follower, cli);
        next_tick_ms = sl_time_ns(CLOCK_MONOTONIC) / SL_MILLISECOND_NS + TICK_MS;
    }
    return next_tick_ms;
}

/*
 * Reap the handler, killing it after EXEC_SECONDS. Returns false if it timed out. `cli` is for
 * tick_fn, and is NULL for a query.
 */
static bool wait_for_handler(const struct sl_cli *cli, pid_t pid, struct output *out, int *status)
{
    /* The exit is polled first, so that the same poll() reports all output that precedes it. */
    struct pollfd fds[] = {{pidfd_open(pid, 0), POLLIN, 0}, {out->fd, POLLIN, 0}};
    const uint64_t end_ms = sl_time_ns(CLOCK_MONOTONIC) / SL_MILLISECOND_NS + EXEC_SECONDS * 1000;
    bool timed_out = false;
    while (!timed_out && fds[0].revents == 0 && (fds[0].fd >= 0 || fds[1].fd >= 0)) {
        const uint64_t wake_ms = cli != NULL ? SL_MIN(tick_if_due(cli), end_ms) : end_ms;
        const uint64_t now_ms = sl_time_ns(CLOCK_MONOTONIC) / SL_MILLISECOND_NS;
        poll(fds, 2, now_ms < wake_ms ? (int)(wake_ms - now_ms) : 0);
        timed_out = now_ms >= end_ms && fds[0].revents == 0;
        if (!timed_out && fds[1].revents != 0 && !read_output(out))
            fds[1].fd = -1;
    }
    if (timed_out)
        kill(-pid, SIGKILL);
    while (waitpid(pid, status, 0) < 0 && errno == EINTR)
        continue;
    __atomic_store_n(&follower->group, 0, __ATOMIC_RELAXED);
    if (fds[0].fd >= 0)
        close(fds[0].fd);
    return !timed_out;
}

static void report_handler_failure(const char *program, const json_t *event, bool timed_out,
                                   int status)
{
    const struct sl_text type = sl_text_sanitized_json_field(event, "type");
    if (timed_out)
        fprintf(
            stderr,
            "starling events: %s timed out after %d s while handling event '%s' and was killed\n",
            program, EXEC_SECONDS, type.text);
    else if (WIFSIGNALED(status))
        fprintf(stderr, "starling events: %s was killed by signal %d while handling event '%s'\n",
                program, WTERMSIG(status), type.text);
    else if (WEXITSTATUS(status) != 0)
        fprintf(stderr, "starling events: %s failed with status %d on event '%s'\n", program,
                WEXITSTATUS(status), type.text);
}

int sl_handler_run_event(const struct sl_cli *cli, const char *program, const json_t *event,
                         uint64_t missed, bool *has_failed)
{
    pid_t pid;
    if (!has_valid_names(event) || sl_json_field_equals(event, "type", "query") ||
        sl_json_has_field(event, "query")) {
        *has_failed = true;
        fprintf(stderr, "starling events: skipped an invalid event; the node may be compromised\n");
        return SL_CLI_OK;
    }
    int status, input = create_event_memfd(event);
    if (input < 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "out of memory");
    set_handler_environment(cli, event, missed);
    int error = spawn_handler(program, input, -1, &pid);
    close(input);
    if (error != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "cannot start %s: %s; --exec expects an executable, not a shell command",
                           program, strerror(error));
    bool timed_out = !wait_for_handler(cli, pid, &(struct output){.fd = -1}, &status);
    report_handler_failure(program, event, timed_out, status);
    *has_failed = status != 0;
    return SL_CLI_OK;
}

int sl_handler_run_resync(const struct sl_cli *cli, const char *program, bool *has_failed)
{
    json_auto_t *info = NULL;
    const int code = sl_cli_request_separately(cli, "info", NULL, &info);
    if (code != SL_CLI_OK || !sl_json_field_equals(info, "phase", "member"))
        return code;
    const struct sl_feed_event blank = {.time_ns = sl_time_ns(CLOCK_REALTIME)};
    json_auto_t *event = sl_event_to_json(&blank, cli->client.instance_id);
    json_object_set_new(event, "type", json_string("resync"));
    return sl_handler_run_event(cli, program, event, 0, has_failed);
}

/* ---- Queries ---- */

#define RECONNECT_US 250000 /* well below the timeout of a query that is waiting */

/* Exit statuses as in the shell. */
#define STATUS_NOT_STARTED 127
#define STATUS_SIGNALED    128

/*
 * A service that the handler has started may still hold the pipe, and its writes would fail without
 * a reader. Leave one behind, detached so that it also outlives a restart of the daemon.
 */
static void discard_later_output(int fd)
{
    struct pollfd hangup = {.fd = fd};
    if (poll(&hangup, 1, 0) > 0)
        return;
    const pid_t child = fork();
    if (child > 0)
        waitpid(child, NULL, 0);
    if (child != 0)
        return;
    follower = &own_follower; /* a signal to the reader must not kill a later handler */
    setsid();
    dup2(fd, STDIN_FILENO);
    closefrom(STDOUT_FILENO);
    if (fork() == 0) {
        while (read_output(&(struct output){.fd = STDIN_FILENO}))
            continue;
    }
    _exit(0);
}

/* Return the exit status. A failure is not logged, because any member could then flood the log. */
static int run_query_handler(const char *program, const json_t *query, struct output *out)
{
    int status, ends[2];
    pid_t pid;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return STATUS_NOT_STARTED;
    const int input = create_event_memfd(query);
    const bool is_started = input >= 0 && spawn_handler(program, input, ends[1], &pid) == 0;
    if (input >= 0)
        close(input);
    close(ends[1]);
    out->fd = ends[0];
    if (is_started)
        wait_for_handler(NULL, pid, out, &status);
    discard_later_output(ends[0]);
    close(ends[0]);
    if (!is_started)
        return STATUS_NOT_STARTED;
    return WIFSIGNALED(status) ? STATUS_SIGNALED + WTERMSIG(status) : WEXITSTATUS(status);
}

static bool is_permitted_query(const json_t *query, const char *names)
{
    return sl_json_field_equals(query, "type", "query") && has_valid_names(query) &&
           sl_query_is_listed(names, sl_json_get_text(query, "query"));
}

static int answer_next_query(struct sl_cli *cli, const char *program, const char *names)
{
    json_auto_t *query = NULL;
    struct output out = {.fd = -1};
    const int code = sl_cli_request(cli, "take-query", NULL, &query);
    if (code != SL_CLI_OK)
        return code;
    int status = STATUS_NOT_STARTED;
    if (is_permitted_query(query, names)) {
        set_handler_environment(cli, query, 0);
        status = run_query_handler(program, query, &out);
    }
    json_t *answer = json_pack("{s:O, s:i, s:b}", "number", json_object_get(query, "number"),
                               "exit_status", status, "truncated", out.bytes > SL_QUERY_BYTES_MAX);
    out.data[SL_QUERY_BYTES_MAX] = '\0';
    sl_json_set_bytes(answer, "payload", out.data, SL_MIN(out.bytes, sizeof(out.data) - 1));
    return sl_cli_request(cli, "answer-query", answer, NULL);
}

int sl_handler_answer_queries(struct sl_cli *cli, const char *program, const char *names)
{
    for (;; usleep(RECONNECT_US)) {
        /* There is no timeout, because take-query blocks until a query arrives. */
        if (sl_control_client_open(&cli->client, cli->socket, 0) != 0)
            continue;
        __atomic_store_n(&follower->is_gone, 0, __ATOMIC_RELAXED);
        int code = SL_CLI_OK;
        while (code == SL_CLI_OK)
            code = answer_next_query(cli, program, names);
        if (code != SL_CLI_UNREACHABLE)
            return code;
    }
}
