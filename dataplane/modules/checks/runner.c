/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/runner.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "dataplane/config/options_load.h"
#include "dataplane/modules/checks/check_types.h"
#include "dataplane/modules/checks/verdict.h"
#include "ports/modules/authority/http.h"
#include "ports/os/broker.h"
#include "ports/os/log.h"

#define MS_NS            1000000ull
#define RESTART_DELAY_MS 1000

struct check {
    struct sl_check_config config;
    struct sl_check_verdict verdict;
    struct sl_check_status status;
    struct sl_pid_file pid_file;
    uint64_t started_ns, due_ns;
    pid_t child;     /* process that is running the check, or 0 */
    int pidfd;       /* pidfd of `child` or of the PID file's process, or -1 */
    int output_fd;   /* pipe from the child, or -1 */
    int lifeline_fd; /* pipe whose closing kills the child's process group, or -1 */
    uint32_t column;
    char line[120]; /* the child's last nonempty line of output */
};

static struct {
    int socket, argc;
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
    if (c->status.is_passing != c->verdict.is_passing)
        runner.report_due_ns = 0;
    c->status.is_passing = c->verdict.is_passing;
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
 * Evaluate a pid_file check. If the process has exited, reread the file before reporting a failure,
 * because it may already name a successor, as after a binary upgrade.
 */
static void poll_pid_file_check(struct check *c, bool has_exited)
{
    const char *reason = NULL;
    if (has_exited)
        reset_check_run(c);
    else if (runner.now_ns < c->due_ns)
        return;
    if (c->pidfd < 0)
        c->pidfd = sl_check_open_pidfd(c->config.pid_file, &c->pid_file, &reason);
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

static const struct sl_check_options *read_options(void)
{
    static struct sl_options fresh; /* too large for the stack */
    char errbuf[SL_OPTIONS_ERRBUF_SIZE];
    if (sl_options_load(&fresh, runner.argc, runner.argv, stderr, errbuf, sizeof(errbuf)) >= 0)
        return &fresh.checks;
    SL_LOG(SL_LOG_ERROR, "cannot load the health checks: %s", errbuf);
    return NULL;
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

/* Wait for one round of events and handle it. Return true if the daemon's socket is readable. */
static bool poll_checks(void)
{
    struct pollfd fds[1 + 2 * SL_CHECKS_MAX] = {{runner.socket, POLLIN, 0}};
    uint64_t due_ns = runner.report_due_ns;
    for (uint32_t i = 0; i < runner.count; i++) {
        fds[1 + 2 * i] = (struct pollfd){runner.checks[i].pidfd, POLLIN, 0};
        fds[2 + 2 * i] = (struct pollfd){runner.checks[i].output_fd, POLLIN, 0};
        due_ns = MIN(due_ns, runner.checks[i].due_ns);
    }
    const uint64_t now_ns = sl_loop_now_ns(), wait_ns = due_ns - MIN(due_ns, now_ns);
    poll(fds, 1 + 2 * runner.count, due_ns == UINT64_MAX ? -1 : (int)howmany(wait_ns, MS_NS));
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

/* Wait for a reload request. Return false if the daemon has exited. */
static bool receive_request(void)
{
    char request;
    return TEMP_FAILURE_RETRY(recv(runner.socket, &request, 1, 0)) == 1;
}

static _Noreturn void runner_main(const struct sl_check_options *options, bool is_reload)
{
    if (options == NULL)
        _exit(1);
    configure_checks(options, is_reload);
    for (;;) {
        if (!poll_checks())
            continue;
        if (!receive_request())
            break;
        if ((options = read_options()) != NULL)
            configure_checks(options, true);
    }
    for (uint32_t i = 0; i < runner.count; i++)
        kill_child(&runner.checks[i]);
    _exit(0);
}

/*
 * Restart the runner whenever it dies. Shutdown signals stay blocked; the supervisor and the runner
 * exit when the daemon closes its socket.
 */
static _Noreturn void supervise_runner(const struct sl_check_options *options)
{
    const int32_t died = -1;
    struct pollfd hangup = {.fd = runner.socket};
    sl_broker_stop();
    sl_process_close_other_fds(runner.socket, -1);
    signal(SIGCHLD, SIG_DFL);
    prctl(PR_SET_NAME, "starling-check");
    prctl(PR_SET_DUMPABLE, 0);
    (void)sl_privilege_drop_keep_permitted(SL_CAP_BIT(DAC_OVERRIDE) | SL_CAP_BIT(KILL),
                                           SL_CHECK_CAPABILITIES);
    /* Without checks, sleep until a reload adds one. */
    bool is_reload = options->count == 0;
    if (is_reload && !receive_request())
        _exit(0);
    do {
        if (fork() == 0)
            runner_main(options == NULL || is_reload ? read_options() : options, is_reload);
        wait(NULL);
        send(runner.socket, &died, sizeof(died), MSG_NOSIGNAL);
        /* Make the next runner reread the configuration, which a reload may have changed. */
        options = NULL;
        is_reload = false;
    } while (poll(&hangup, 1, RESTART_DELAY_MS) <= 0);
    _exit(0);
}

int sl_check_runner_start(const struct sl_check_options *checks, int argc, char *const argv[])
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return -errno;
    runner.socket = ends[1];
    runner.argc = argc;
    runner.argv = argv;
    const pid_t child = fork();
    if (child == 0)
        supervise_runner(checks);
    const int rc = child < 0 ? -errno : ends[0];
    close(ends[1]);
    if (rc < 0)
        close(ends[0]);
    return rc;
}
