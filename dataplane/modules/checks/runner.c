/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/runner.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pwd.h>
#include <string.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "dataplane/config/option_value.h"
#include "dataplane/modules/checks/check_types.h"
#include "dataplane/modules/checks/saved_results.h"
#include "dataplane/modules/checks/verdict.h"
#include "ports/modules/authority/http.h"
#include "ports/os/files/text_file.h"

/*
 * Time that a server's old process gets to restore the PID file after its successor exits, as when
 * an nginx upgrade is rolled back. It delays the report of a crash only while both processes exist.
 */
#define ROLLBACK_NS (500 * SL_MILLISECOND_NS)

struct check {
    struct sl_check_config config;
    struct sl_check_verdict verdict;
    struct sl_check_status status;
    struct sl_pid_file pid_file;
    uint64_t started_ns, due_ns;
    /* Until then, the lack of a first result does not take the node out of service. */
    uint64_t grace_until_ns;
    /*
     * During an upgrade: the previous PID file, whose process still runs, and the listener count.
     */
    struct sl_pid_file predecessor;
    uint32_t listeners;
    pid_t child;     /* process that is running the check, or 0 */
    int pidfd;       /* pidfd of `child` or of the PID file's process, or -1 */
    int output_fd;   /* pipe from the child, or -1 */
    int lifeline_fd; /* pipe whose closing kills the child and its descendants, or -1 */
    uint32_t column;
    char line[120]; /* the child's last nonempty line of output */
};

static struct {
    const struct sl_child *self;
    int input_fd;     /* doorbell of the input, or -1 if the broker has died */
    bool was_healthy; /* all checks of the previous runner passed; set in the broker */
    uint64_t now_ns, report_due_ns;
    uint32_t count;
    struct check checks[SL_CHECKS_MAX];
} runner;

struct sl_check_status sl_check_initial_status(const struct sl_check_config *config)
{
    struct sl_check_status status = {.fingerprint = sl_check_fingerprint(config),
                                     .is_group_only = config->is_group_only,
                                     .only_impairs = config->only_impairs};
    strcpy(status.name, config->name);
    strcpy(status.tag, config->tag);
    return status;
}

static void record_result(struct check *c, bool has_passed, const char *summary, const char *detail)
{
    sl_check_record_result(&c->verdict, &c->config, has_passed, runner.now_ns);
    if (!c->status.has_result)
        runner.report_due_ns = 0;
    c->status.has_result = true;
    c->status.has_passed |= has_passed;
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

/* Closing the lifeline kills a run that is in progress. */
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
    close_fd(&c->lifeline_fd);
    snprintf(summary, sizeof(summary), "timed out after %" PRIu64 " ms",
             c->config.timeout_ns / SL_MILLISECOND_NS);
    record_result(c, false, summary, c->line);
    c->due_ns = runner.now_ns + c->config.timeout_ns;
}

static void finish_check_run(struct check *c, int status)
{
    const bool has_timed_out = c->lifeline_fd < 0;
    char summary[40] = "";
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

static bool is_in_grace_period(const struct check *c)
{
    return !c->status.has_result && c->status.is_passing;
}

static bool is_unchanged(const struct check *c, const struct sl_check_options *options)
{
    const int i = sl_check_find(options, c->config.name);
    return i >= 0 && memcmp(&c->config, &options->all[i], sizeof(c->config)) == 0;
}

static bool has_same_target(const struct sl_check_config *a, const struct sl_check_config *b)
{
    return strcmp(a->pid_file, b->pid_file) == 0 && strcmp(a->tcp, b->tcp) == 0 &&
           strcmp(a->http, b->http) == 0 && strcmp(a->command, b->command) == 0;
}

/* Return true if `next` may be the new version of `old`, which a reload changes or removes. */
static bool may_replace(const struct sl_check_config *next, const struct sl_check_config *old,
                        const struct sl_check_options *options)
{
    if (sl_check_find(options, old->name) >= 0)
        return strcmp(old->name, next->name) == 0;
    /* The check of a tag says nothing about the node's other services. */
    return old->tag[0] == '\0' || strcmp(old->tag, next->tag) == 0 || has_same_target(old, next);
}

/*
 * A reload must not interrupt a healthy node, so a new or changed check gets one timeout to produce
 * a result. It must not help any other node: replacing a check neither ends its failure nor extends
 * its grace period.
 */
static uint64_t reload_grace_until_ns(const struct sl_check_config *next,
                                      const struct sl_check_options *options)
{
    uint64_t until_ns = runner.now_ns + next->timeout_ns;
    for (const struct check *c = runner.checks; c < runner.checks + runner.count; c++) {
        if (!may_replace(next, &c->config, options))
            continue;
        if (!c->status.is_passing)
            return 0;
        if (is_in_grace_period(c))
            until_ns = SL_MIN(until_ns, c->grace_until_ns);
    }
    return until_ns;
}

/* What is known about a PID file, such as that it is stale, remains true under a new check. */
static void inherit_pid_file_history(struct check *next)
{
    for (const struct check *c = runner.checks; c < runner.checks + runner.count; c++) {
        if (strcmp(c->config.pid_file, next->config.pid_file) == 0) {
            next->pid_file = c->pid_file;
            next->predecessor = c->predecessor;
            next->listeners = c->listeners;
        }
    }
}

/*
 * A check that passed in the previous process again needs `fall` failures. If that process hung on
 * a healthy node, any other check comes from a reload that it missed.
 */
static void inherit_saved_result(struct check *c)
{
    const bool was_passing = sl_saved_results_contain(&c->config);
    c->verdict.has_result = c->verdict.is_working = c->verdict.is_passing = was_passing;
    if (was_passing || runner.was_healthy)
        c->grace_until_ns = runner.now_ns + c->config.timeout_ns;
}

/* An unchanged check keeps running. Any other starts over, because old results say nothing about
 * it. */
static void configure_checks(const struct sl_check_options *options, bool is_reload)
{
    static struct check next[SL_CHECKS_MAX];
    for (uint32_t i = 0; i < options->count; i++) {
        if (options->all[i].http[0] != '\0')
            sl_http_load_libcurl(); /* load it once here instead of in every child */
    }
    runner.now_ns = sl_loop_now_ns();
    for (uint32_t i = 0; i < options->count; i++) {
        struct check *c = &next[i];
        *c = (struct check){.pidfd = -1, .output_fd = -1, .lifeline_fd = -1};
        memcpy(&c->config, &options->all[i], sizeof(c->config));
        inherit_pid_file_history(c);
        c->status = sl_check_initial_status(&c->config);
        if (is_reload)
            c->grace_until_ns = reload_grace_until_ns(&c->config, options);
        else
            inherit_saved_result(c);
        c->status.is_passing = c->grace_until_ns > runner.now_ns;
    }
    for (struct check *c = runner.checks; c < runner.checks + runner.count; c++) {
        if (is_unchanged(c, options))
            memcpy(&next[sl_check_find(options, c->config.name)], c, sizeof(*c));
        else
            reset_check_run(c);
    }
    runner.count = options->count;
    runner.report_due_ns = 0;
    memcpy(runner.checks, next, runner.count * sizeof(next[0]));
}

static void expire_grace_period(struct check *c)
{
    if (is_in_grace_period(c) && runner.now_ns >= c->grace_until_ns) {
        c->verdict = (struct sl_check_verdict){0};
        c->status.is_passing = false;
        runner.report_due_ns = 0;
    }
}

static void send_report(void)
{
    static struct sl_check_report report;
    report.count = (int32_t)runner.count;
    for (uint32_t i = 0; i < runner.count; i++)
        report.checks[i] = runner.checks[i].status;
    sl_mailbox_post(&runner.self->status, &report, sizeof(report));
    runner.report_due_ns =
        runner.count > 0 ? runner.now_ns + SL_CHECK_HEARTBEAT_MS * SL_MILLISECOND_NS : UINT64_MAX;
}

/* Wait for one round of events and handle it. Return true if there are new checks. */
static bool poll_checks(void)
{
    struct pollfd fds[2 + 2 * SL_CHECKS_MAX] = {{runner.input_fd, POLLIN, 0}};
    uint64_t due_ns = runner.report_due_ns;
    for (uint32_t i = 0; i < runner.count; i++) {
        fds[1 + 2 * i] = (struct pollfd){runner.checks[i].pidfd, POLLIN, 0};
        fds[2 + 2 * i] = (struct pollfd){runner.checks[i].output_fd, POLLIN, 0};
        due_ns = SL_MIN(due_ns, runner.checks[i].due_ns);
        if (is_in_grace_period(&runner.checks[i]))
            due_ns = SL_MIN(due_ns, runner.checks[i].grace_until_ns);
    }
    const uint64_t now_ns = sl_loop_now_ns(), wait_ns = due_ns - SL_MIN(due_ns, now_ns);
    struct pollfd *hangup = &fds[1 + 2 * runner.count];
    hangup->fd = runner.self->status.writer.bell;
    poll(fds, 2 + 2 * runner.count,
         due_ns == UINT64_MAX ? -1 : (int)howmany(wait_ns, SL_MILLISECOND_NS));
    if (hangup->revents != 0)
        _exit(0);
    runner.now_ns = sl_loop_now_ns();
    reap_children();
    for (uint32_t i = 0; i < runner.count; i++) {
        expire_grace_period(&runner.checks[i]);
        if (runner.checks[i].config.pid_file[0] != '\0')
            poll_pid_file_check(&runner.checks[i], fds[1 + 2 * i].revents != 0);
        else
            poll_child(&runner.checks[i]);
    }
    if (runner.now_ns >= runner.report_due_ns)
        send_report();
    if (fds[0].revents & POLLHUP)
        runner.input_fd = -1;
    return fds[0].revents & POLLIN;
}

/* Run the checks until the daemon exits. Shutdown signals stay blocked. */
static void run_checks(const struct sl_child *self)
{
    struct sl_check_options *checks = self->context;
    bool is_reload = checks->count == 0 && self->delay_s == 0;
    runner.self = self;
    runner.input_fd = self->input.reader.bell;
    runner.report_due_ns = UINT64_MAX;
    (void)sl_privilege_drop_keep_permitted(SL_CAP_BIT(DAC_OVERRIDE) | SL_CAP_BIT(KILL),
                                           SL_CHECK_CAPABILITIES);
    for (;;) {
        if (sl_mailbox_read(&self->input, checks, sizeof(*checks))) {
            configure_checks(checks, is_reload);
            is_reload = true;
        }
        while (!poll_checks())
            continue;
    }
}

/* A crash fails all checks. The results of a hung runner last until its successor has its own. */
static void handle_exit(const struct sl_child *child)
{
    const struct sl_check_report report = {.count = -1};
    if (!child->is_hung)
        sl_mailbox_post(&child->status, &report, sizeof(report));
    runner.was_healthy = sl_saved_results_keep(child);
}

int sl_check_runner_init(struct sl_child *child, struct sl_check_options *checks)
{
    *child = (struct sl_child){.name = "starling-check",
                               .run = run_checks,
                               .handle_exit = handle_exit,
                               .is_replaceable = true,
                               .context = checks,
                               .capabilities = SL_CHECK_CAPABILITIES,
                               .status_bytes = sizeof(struct sl_check_report),
                               .input_bytes = sizeof(*checks)};
    const int rc = sl_children_add(child);
    if (rc != 0 || checks->count == 0)
        return rc;
    return sl_mailbox_post(&child->input, checks, sizeof(*checks)) ? 0 : -ENOMEM;
}

int sl_check_validate_prerequisites(const struct sl_check_options *checks, char *errbuf,
                                    size_t size)
{
    for (const struct sl_check_config *c = checks->all; c < checks->all + checks->count; c++) {
        if (c->user[0] != '\0' && getpwnam(c->user) == NULL)
            return sl_option_format_error(
                errbuf, size, "[check %s]: no user '%s'; create it with useradd --system", c->name,
                c->user);
        char reason[SL_TEXT_FILE_ERRBUF_SIZE];
        if (c->ca_file[0] != '\0' &&
            sl_text_file_check(c->ca_file, SL_PEM_FILE_BYTES, reason, sizeof(reason)) != 0)
            return sl_option_format_error(errbuf, size, "[check %s]: cannot read ca_file %s: %s",
                                          c->name, c->ca_file, reason);
        if (c->http[0] != '\0' && !sl_http_load_libcurl())
            return sl_option_format_error(errbuf, size,
                                          "[check %s]: cannot load libcurl; install it", c->name);
    }
    return 0;
}
