/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/runner.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "dataplane/config/option_value.h"
#include "dataplane/config/options_load.h"
#include "dataplane/modules/checks/check_types.h"
#include "dataplane/modules/checks/verdict.h"
#include "lib/base/hash.h"
#include "ports/modules/authority/http.h"
#include "ports/os/broker.h"

#define MS_NS            1000000ull
#define RESTART_DELAY_MS 1000
/* A request to the supervisor is a uint64_t: this value, or the ID of a reload to prepare. */
#define COMMIT_REQUEST   0

/*
 * Time that a server's old process gets to restore the PID file after its successor exits, as when
 * an nginx upgrade is rolled back. It delays the report of a crash only while both processes exist.
 */
#define ROLLBACK_NS (500 * MS_NS)

struct supervisor_reply {
    uint64_t id, checks_hash;
    char error[SL_OPTIONS_ERRBUF_SIZE]; /* empty if the checks are valid */
};

struct check {
    struct sl_check_config config;
    struct sl_check_verdict verdict;
    struct sl_check_status status;
    struct sl_pid_file pid_file;
    uint64_t started_ns, due_ns;
    /* During an upgrade: the previous PID file, whose process still runs, and the listener count.
     */
    struct sl_pid_file predecessor;
    uint32_t listeners;
    pid_t child;     /* process that is running the check, or 0 */
    int pidfd;       /* pidfd of `child` or of the PID file's process, or -1 */
    int output_fd;   /* pipe from the child, or -1 */
    int lifeline_fd; /* pipe whose closing kills the child's process group, or -1 */
    uint32_t column;
    char line[120]; /* the child's last nonempty line of output */
};

static struct {
    int socket;     /* carries reports to the daemon */
    int control_fd; /* this process's end of the socket between the daemon and the supervisor */
    int update_fd;  /* likewise between the supervisor and the runner, or -1 without a runner */
    int argc;
    char *const *argv;
    uint64_t now_ns, report_due_ns;
    uint32_t count;
    struct check checks[SL_CHECKS_MAX];
} runner;

static void record_result(struct check *c, bool has_passed, const char *summary, const char *detail)
{
    sl_check_record_result(&c->verdict, &c->config, has_passed, runner.now_ns);
    if (!has_passed)
        snprintf(c->status.output, sizeof(c->status.output), "%s%s%s", summary,
                 summary[0] != '\0' && detail[0] != '\0' ? ": " : "", detail);
    const bool is_held_down = c->verdict.is_working && !c->verdict.is_passing;
    if (c->status.is_passing != c->verdict.is_passing || c->status.is_held_down != is_held_down)
        runner.report_due_ns = 0;
    c->status.is_passing = c->verdict.is_passing;
    c->status.is_held_down = is_held_down;
}

static void close_fd(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

static void kill_child(const struct check *c)
{
    if (c->child > 0) {
        /* Signal the child directly too, because it may not have created its process group yet. */
        kill(c->child, SIGKILL);
        kill(-c->child, SIGKILL);
    }
}

static void reset_check_run(struct check *c)
{
    close_fd(&c->pidfd);
    close_fd(&c->output_fd);
    close_fd(&c->lifeline_fd);
    c->child = 0;
}

/*
 * Return true if the PID file again names an old process that only finishes its connections. nginx
 * restores the file whenever its successor exits. Unlike in a rollback, listeners then disappear.
 * They are counted per network namespace, because finding their owner needs CAP_SYS_PTRACE.
 */
static bool detect_draining_predecessor(struct check *c)
{
    if (c->predecessor.pid == 0 || getpgid(c->predecessor.pid) < 0) {
        c->predecessor.pid = 0;
        return false;
    }
    const uint32_t listeners = sl_check_count_listeners(c->predecessor.pid);
    if (c->pid_file.pid != c->predecessor.pid)
        c->listeners = listeners;
    else if (c->pid_file.written_ms == c->predecessor.written_ms && listeners < c->listeners)
        return true;
    else
        c->predecessor.pid = 0;
    return false;
}

/*
 * Evaluate a pid_file check. Reread the file at every interval and when the process exits, because
 * it may name a successor, as after a binary upgrade.
 */
static void poll_pid_file_check(struct check *c, bool has_exited)
{
    const char *reason = NULL;
    if (has_exited) {
        c->due_ns = runner.now_ns + (c->predecessor.pid != 0 ? ROLLBACK_NS : 0);
        reset_check_run(c);
    }
    if (runner.now_ns < c->due_ns)
        return;
    if (c->pidfd >= 0 && sl_check_has_pid_changed(c->config.pid_file, &c->pid_file)) {
        c->predecessor = c->pid_file;
        reset_check_run(c);
    }
    if (c->pidfd < 0)
        c->pidfd = sl_check_open_pidfd(c->config.pid_file, &c->pid_file, &reason);
    if (c->pidfd >= 0 && detect_draining_predecessor(c)) {
        reason = "the old process of an upgrade no longer listens; if it does, touch the file";
        reset_check_run(c);
    }
    record_result(c, c->pidfd >= 0, c->config.pid_file, reason);
    c->due_ns = runner.now_ns + c->config.interval_ns;
}

static void spawn_check(struct check *c)
{
    int ends[2] = {-1, -1}, lifeline[2] = {-1, -1};
    c->column = 0;
    c->line[0] = '\0';
    c->child = pipe2(ends, O_CLOEXEC) == 0 && pipe(lifeline) == 0 ? fork() : -1;
    if (c->child == 0)
        sl_check_exec(&c->config, ends[1], lifeline[0]);
    /* fork() can block on a loaded host, which must not count toward the timeout. */
    c->started_ns = sl_loop_now_ns();
    c->due_ns = c->started_ns + c->config.timeout_ns;
    c->output_fd = ends[0];
    c->lifeline_fd = lifeline[1];
    c->pidfd = c->child > 0 ? (int)syscall(SYS_pidfd_open, c->child, 0) : -1;
    if (c->pidfd < 0 || fcntl(c->output_fd, F_SETFL, O_NONBLOCK) != 0) {
        record_result(c, false, "cannot start", strerror(errno));
        kill_child(c);
        reset_check_run(c);
    }
    close_fd(&ends[1]);
    close_fd(&lifeline[0]);
}

/*
 * Save the child's last line of output. Read only once, so that endless output cannot starve the
 * other checks; the buffer holds a full pipe.
 */
static void read_output(struct check *c)
{
    static char bytes[65536];
    const ssize_t count = c->output_fd >= 0 ? read(c->output_fd, bytes, sizeof(bytes)) : -1;
    if (count == 0)
        close_fd(&c->output_fd);
    for (ssize_t i = 0; i < count; i++) {
        if (bytes[i] == '\n' || bytes[i] == '\r') {
            c->column = 0;
        } else if (c->column + 1 < sizeof(c->line)) {
            c->line[c->column++] = bytes[i];
            c->line[c->column] = '\0';
        }
    }
}

/*
 * Start the next run when it is due, or kill the current one on timeout. A child that survives
 * SIGKILL, as on a hung disk, keeps timing out, and no new run starts.
 */
static void poll_child(struct check *c)
{
    char summary[40];
    read_output(c);
    if (runner.now_ns < c->due_ns)
        return;
    if (c->child == 0)
        return spawn_check(c);
    kill_child(c);
    snprintf(summary, sizeof(summary), "timed out after %llu ms", c->config.timeout_ns / MS_NS);
    record_result(c, false, summary, c->line);
    c->due_ns = runner.now_ns + c->config.timeout_ns;
}

static void finish_check_run(struct check *c, int status)
{
    const bool has_timed_out = c->due_ns != c->started_ns + c->config.timeout_ns;
    char summary[40] = "";
    /*
     * Kill any background processes that the check left, or they would accumulate with every run.
     */
    kill(-c->child, SIGKILL);
    read_output(c);
    if (WIFSIGNALED(status))
        snprintf(summary, sizeof(summary), "signal %d", WTERMSIG(status));
    else if (c->config.command[0] != '\0')
        snprintf(summary, sizeof(summary), "exit code %d", WEXITSTATUS(status));
    if (!has_timed_out)
        record_result(c, status == 0, summary, c->line);
    reset_check_run(c);
    c->due_ns = c->started_ns + c->config.interval_ns;
}

static void reap_children(void)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        for (uint32_t i = 0; i < runner.count; i++) {
            if (runner.checks[i].child == pid)
                finish_check_run(&runner.checks[i], status);
        }
    }
}

/*
 * Apply the health check configuration. A reload must not interrupt a healthy node, so a check that
 * it adds passes until its first result, a modified one keeps its pass/fail state, and an
 * unmodified one keeps running.
 */
static void configure_checks(const struct sl_check_options *options, bool is_reload)
{
    static struct check next[SL_CHECKS_MAX];
    for (uint32_t i = 0; i < options->count; i++) {
        next[i] = (struct check){
            .pidfd = -1, .output_fd = -1, .lifeline_fd = -1, .status.is_passing = is_reload};
        memcpy(&next[i].config, &options->all[i], sizeof(next[i].config));
        strcpy(next[i].status.name, options->all[i].name);
        if (options->all[i].http[0] != '\0')
            sl_http_load_libcurl(); /* load it once here instead of in every child */
    }
    for (struct check *c = runner.checks; c < runner.checks + runner.count; c++) {
        const int i = sl_check_find(options, c->config.name);
        if (i < 0 || memcmp(&c->config, &options->all[i], sizeof(c->config)) != 0) {
            kill_child(c);
            reset_check_run(c);
            c->due_ns = 0;
        }
        if (i >= 0) {
            memcpy(&c->config, &options->all[i], sizeof(c->config));
            memcpy(&next[i], c, sizeof(*c));
        }
    }
    runner.count = options->count;
    runner.report_due_ns = 0;
    memcpy(runner.checks, next, runner.count * sizeof(next[0]));
}

static void send_report(void)
{
    static struct sl_check_report report;
    report.count = (int32_t)runner.count;
    for (uint32_t i = 0; i < runner.count; i++) {
        report.checks[i] = runner.checks[i].status;
        report.checks[i].is_vip_only = runner.checks[i].config.is_vip_only;
    }
    send(runner.socket, &report, offsetof(struct sl_check_report, checks[runner.count]),
         MSG_NOSIGNAL);
    runner.report_due_ns =
        runner.count > 0 ? runner.now_ns + SL_CHECK_HEARTBEAT_MS * MS_NS : UINT64_MAX;
}

static _Noreturn void exit_runner(void)
{
    for (uint32_t i = 0; i < runner.count; i++)
        kill_child(&runner.checks[i]);
    _exit(0);
}

/* Wait for one round of events and handle it. Return true if update_fd is readable. */
static bool poll_checks(void)
{
    struct pollfd fds[2 + 2 * SL_CHECKS_MAX] = {{runner.update_fd, POLLIN, 0}};
    uint64_t due_ns = runner.report_due_ns;
    for (uint32_t i = 0; i < runner.count; i++) {
        fds[1 + 2 * i] = (struct pollfd){runner.checks[i].pidfd, POLLIN, 0};
        fds[2 + 2 * i] = (struct pollfd){runner.checks[i].output_fd, POLLIN, 0};
        due_ns = MIN(due_ns, runner.checks[i].due_ns);
    }
    const uint64_t now_ns = sl_loop_now_ns(), wait_ns = due_ns - MIN(due_ns, now_ns);
    struct pollfd *hangup = &fds[1 + 2 * runner.count];
    hangup->fd = runner.socket;
    poll(fds, 2 + 2 * runner.count, due_ns == UINT64_MAX ? -1 : (int)howmany(wait_ns, MS_NS));
    if (hangup->revents != 0)
        exit_runner();
    runner.now_ns = sl_loop_now_ns();
    reap_children();
    for (uint32_t i = 0; i < runner.count; i++) {
        if (runner.checks[i].config.pid_file[0] != '\0')
            poll_pid_file_check(&runner.checks[i], fds[1 + 2 * i].revents != 0);
        else
            poll_child(&runner.checks[i]);
    }
    if (runner.now_ns >= runner.report_due_ns)
        send_report();
    return fds[0].revents != 0;
}

/* Send or receive the checks on update_fd. Return false if the other process has exited. */
static bool transfer_checks(struct sl_check_options *checks, bool is_sender)
{
    for (size_t left = sizeof(*checks); left > 0;) {
        char *at = (char *)(checks + 1) - left;
        const ssize_t bytes =
            TEMP_FAILURE_RETRY(is_sender ? send(runner.update_fd, at, left, MSG_NOSIGNAL)
                                         : recv(runner.update_fd, at, left, 0));
        if (bytes <= 0)
            return false;
        left -= (size_t)bytes;
    }
    return true;
}

/* Run the checks until the daemon exits, even if the supervisor dies first. */
static _Noreturn void runner_main(struct sl_check_options *checks, bool is_reload)
{
    sl_process_close_other_fds(runner.socket, runner.update_fd);
    configure_checks(checks, is_reload);
    for (;;) {
        if (!poll_checks())
            continue;
        if (transfer_checks(checks, false))
            configure_checks(checks, true);
        else
            close_fd(&runner.update_fd);
    }
}

/* ---- Supervisor side ---- */

/* If fork() fails, update_fd hangs up as if the runner had died. */
static void spawn_runner(struct sl_check_options *checks, bool is_reload)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return;
    if (fork() == 0) {
        runner.update_fd = ends[1];
        runner_main(checks, is_reload);
    }
    runner.update_fd = ends[0];
    close(ends[1]);
}

int sl_check_validate_prerequisites(const struct sl_check_options *checks, char *errbuf,
                                    size_t size)
{
    for (const struct sl_check_config *c = checks->all; c < checks->all + checks->count; c++) {
        if (c->user[0] != '\0' && getpwnam(c->user) == NULL)
            return sl_option_format_error(
                errbuf, size, "[check %s]: no user '%s'; create it with useradd --system", c->name,
                c->user);
        if (c->http[0] != '\0' && !sl_http_load_libcurl())
            return sl_option_format_error(errbuf, size,
                                          "[check %s]: cannot load libcurl; install it", c->name);
    }
    return 0;
}

static uint64_t hash_checks(const struct sl_check_options *checks)
{
    return sl_hash(&(struct sl_hash_key){0}, checks->all, checks->count * sizeof(checks->all[0]));
}

/* Read the configuration file and reply to the daemon. Return its checks, or NULL on failure. */
static const struct sl_check_options *prepare_checks(uint64_t id)
{
    static struct sl_options fresh; /* too large for the stack */
    struct supervisor_reply reply = {.id = id};
    const bool is_loaded = sl_options_load(&fresh, runner.argc, runner.argv, stderr, reply.error,
                                           sizeof(reply.error)) == SL_OPTIONS_RUN;
    /* Fork to keep the libraries that validation loads out of the supervisor. */
    const pid_t child = fork();
    if (child == 0) {
        if (is_loaded &&
            sl_check_validate_prerequisites(&fresh.checks, reply.error, sizeof(reply.error)) == 0)
            reply = (struct supervisor_reply){.id = id, .checks_hash = hash_checks(&fresh.checks)};
        _exit(send(runner.control_fd, &reply, sizeof(reply), MSG_NOSIGNAL) < 0);
    }
    if (child > 0)
        waitpid(child, NULL, 0);
    return is_loaded ? &fresh.checks : NULL;
}

/* Wait for one request and handle it. Exit if the daemon has exited. */
static void serve_request(struct sl_check_options *committed)
{
    static const struct sl_check_options *prepared;
    uint64_t request;
    if (TEMP_FAILURE_RETRY(recv(runner.control_fd, &request, sizeof(request), 0)) !=
        sizeof(request)) {
        wait(NULL);
        _exit(0);
    }
    if (request != COMMIT_REQUEST) {
        prepared = prepare_checks(request);
    } else if (prepared != NULL) {
        memcpy(committed, prepared, sizeof(*committed));
        if (runner.update_fd >= 0)
            transfer_checks(committed, true);
        /* Confirm only now, because the runner can read queued checks even if this process dies. */
        const struct supervisor_reply reply = {.id = COMMIT_REQUEST};
        send(runner.control_fd, &reply, sizeof(reply), MSG_NOSIGNAL);
    }
}

/*
 * Restart the runner whenever it dies. Shutdown signals stay blocked; the supervisor and the runner
 * exit when the daemon closes its socket.
 */
static _Noreturn void supervise_runner(const struct sl_check_options *options)
{
    static struct sl_check_options committed;
    const int32_t died = -1;
    memcpy(&committed, options, sizeof(committed));
    sl_broker_stop();
    sl_process_close_other_fds(runner.socket, runner.control_fd);
    signal(SIGCHLD, SIG_DFL);
    prctl(PR_SET_NAME, "starling-check");
    prctl(PR_SET_DUMPABLE, 0);
    (void)sl_privilege_drop_keep_permitted(SL_CAP_BIT(DAC_OVERRIDE) | SL_CAP_BIT(KILL),
                                           SL_CHECK_CAPABILITIES);
    /* Without checks, sleep until a reload adds one. */
    while (committed.count == 0)
        serve_request(&committed);
    spawn_runner(&committed, options->count == 0);
    for (;;) {
        struct pollfd fds[] = {{runner.control_fd, POLLIN, 0}, {.fd = runner.update_fd}};
        const bool was_idle = committed.count == 0;
        poll(fds, 2, runner.update_fd < 0 ? RESTART_DELAY_MS : -1);
        if (fds[1].revents != 0) {
            close_fd(&runner.update_fd);
            wait(NULL);
            send(runner.socket, &died, sizeof(died), MSG_NOSIGNAL);
            continue;
        }
        if (fds[0].revents != 0)
            serve_request(&committed);
        if (runner.update_fd < 0)
            spawn_runner(&committed, was_idle);
    }
}

/* ---- Daemon side ---- */

int sl_check_runner_start(const struct sl_check_options *checks, int argc, char *const argv[])
{
    int reports[2] = {-1, -1}, control[2] = {-1, -1};
    const bool has_sockets = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, reports) == 0 &&
                             socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, control) == 0;
    const pid_t child = has_sockets ? fork() : -1;
    if (child == 0) {
        runner.socket = reports[1];
        runner.control_fd = control[1];
        runner.update_fd = -1;
        runner.argc = argc;
        runner.argv = argv;
        supervise_runner(checks);
    }
    const int rc = child < 0 ? -errno : reports[0];
    close_fd(&reports[1]);
    close_fd(&control[1]);
    if (rc < 0) {
        close_fd(&reports[0]);
        close_fd(&control[0]);
    }
    runner.control_fd = control[0];
    return rc;
}

static bool send_request(uint64_t request)
{
    return send(runner.control_fd, &request, sizeof(request), MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

/* Wait for the reply to `id`, skipping late replies to earlier requests. Return 0 or -errno. */
static int receive_reply(uint64_t id, struct supervisor_reply *reply)
{
    const uint64_t due_ns = sl_loop_now_ns() + SL_BROKER_TIMEOUT_MS * MS_NS;
    struct pollfd ready = {.fd = runner.control_fd, .events = POLLIN};
    do {
        const uint64_t now_ns = sl_loop_now_ns(), wait_ns = due_ns - MIN(due_ns, now_ns);
        if (TEMP_FAILURE_RETRY(poll(&ready, 1, (int)howmany(wait_ns, MS_NS))) <= 0)
            return -ETIMEDOUT;
        if (recv(ready.fd, reply, sizeof(*reply), 0) <= 0)
            return -EPIPE;
    } while (reply->id != id);
    return 0;
}

int sl_check_runner_prepare(const struct sl_check_options *expected, char *errbuf, size_t size)
{
    static uint64_t id;
    struct supervisor_reply reply = {0};
    const int rc = send_request(++id) ? receive_reply(id, &reply) : -errno;
    if (rc != 0)
        return sl_option_format_error(
            errbuf, size,
            "cannot validate the health checks: %s; reload again, or restart starlingd",
            strerror(-rc));
    if (reply.error[0] != '\0')
        return sl_option_format_error(errbuf, size, "%s", reply.error);
    if (reply.checks_hash != hash_checks(expected))
        return sl_option_format_error(
            errbuf, size, "the configuration file changed during the reload; reload again");
    return 0;
}

int sl_check_runner_commit(void)
{
    struct supervisor_reply reply;
    /* The prepare phase has consumed any late reply to an earlier commit. */
    return send_request(COMMIT_REQUEST) ? receive_reply(COMMIT_REQUEST, &reply) : -errno;
}
