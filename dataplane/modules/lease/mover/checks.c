/* SPDX-License-Identifier: BSD-3-Clause */
/* The checks of the groups: commands, and pings to gateways. A check counts as failed until its
 * first success. */
#include "dataplane/modules/lease/mover/mover_private.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

/* Candidates ping at different moments. A standby counts the gateway as silent from its first lost
 * ping until this many answers, and an owner only after at least this many losses. So a gateway
 * that goes and returns for both moves nothing. */
#define PINGS_APART 3

static bool is_same(const struct sl_mover_check *a, const struct sl_mover_check *b)
{
    if (a->interval_ns != b->interval_ns || a->failures_max != b->failures_max)
        return false;
    if (a->command != NULL || b->command != NULL)
        return a->command != NULL && b->command != NULL && strcmp(a->command, b->command) == 0 &&
               strcmp(a->user, b->user) == 0 && a->timeout_ns == b->timeout_ns;
    return sl_ip_equal(&a->gateway, &b->gateway) && a->link == b->link;
}

struct sl_mover_check *sl_mover_checks_add(struct sl_mover_process *p,
                                           const struct sl_mover_group *g, const char *command,
                                           const struct sl_endpoint *gateway)
{
    struct sl_mover_check *c = &p->checks[p->check_count];
    *c = (struct sl_mover_check){.command = command,
                                 .user = g->options->check_user,
                                 .output = -1,
                                 .owed = 1,
                                 .timeout_ns = g->options->check_timeout_ns,
                                 .interval_ns = g->options->check_interval_ns,
                                 .failures = g->options->check_failures,
                                 .failures_max = g->options->check_failures};
    if (gateway != NULL || c->timeout_ns == 0)
        c->timeout_ns = c->interval_ns;
    if (gateway != NULL) {
        c->gateway = *gateway;
        c->link = sl_ip_is_link_local(gateway->ip) ? g->links[0] : NULL;
    }
    for (uint32_t i = 0; i < p->check_count; i++) {
        if (is_same(&p->checks[i], c))
            return &p->checks[i];
    }
    if (gateway != NULL)
        sl_ping_open(&c->ping);
    p->check_count++;
    return c;
}

uint32_t sl_mover_checks_fds(const struct sl_mover_process *p, struct pollfd *fds)
{
    uint32_t count = 0;
    for (const struct sl_mover_check *c = p->checks; c < p->checks + p->check_count; c++) {
        if (c->output >= 0)
            fds[count++] = (struct pollfd){.fd = c->output, .events = POLLIN};
        if (c->command == NULL && c->is_open)
            fds[count++] = (struct pollfd){.fd = sl_endpoint_is_v4(&c->gateway) ? c->ping.v4_fd
                                                                                : c->ping.v6_fd,
                                           .events = POLLIN};
    }
    return count;
}

bool sl_mover_check_fails(const struct sl_mover_check *c, bool is_owner)
{
    if (c->command != NULL)
        return c->failures >= c->failures_max;
    return is_owner ? c->failures >= c->failures_max && c->failures >= PINGS_APART : c->owed > 0;
}

static void pass(struct sl_mover_check *c)
{
    c->is_open = false;
    c->failures = 0;
    c->owed -= c->owed > 0;
}

static void fail(const struct sl_mover_process *p, struct sl_mover_check *c, const char *how,
                 int number, const char *unit)
{
    c->is_open = false;
    c->failures += c->failures < UINT32_MAX;
    c->owed = PINGS_APART;
    for (uint32_t i = 0; i < SL_OWNER_GROUPS_MAX && c->command != NULL; i++) {
        if (p->groups[i].checks[0] == c)
            snprintf(p->node.board->failures[i], SL_MOVER_FAILURE_BYTES, "%s %d%s%s%.119s", how,
                     number, unit, c->line[0] != '\0' ? ": " : "", c->line);
    }
}

/* The check's own process looks the user up, because a directory service may hang. */
static void become_user(const char *name)
{
    const struct passwd *user = getpwnam(name);
    if (user == NULL ||
        (user->pw_uid != geteuid() && (initgroups(name, user->pw_gid) != 0 ||
                                       setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0))) {
        dprintf(STDERR_FILENO, "check_user %s: %s\n", name,
                user == NULL ? "no such user" : strerror(errno));
        _exit(126);
    }
    setenv("HOME", user->pw_dir, 1);
    setenv("USER", name, 1);
    setenv("LOGNAME", name, 1);
}

/* The command gets a session, so that all of it can be killed, and it has no terminal of root's. */
static void become_command(const struct sl_mover_check *c, int output)
{
    sigset_t none;
    setsid();
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_DFL);
    dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
    dup2(output, STDOUT_FILENO);
    dup2(output, STDERR_FILENO);
    sl_privilege_close_others(STDERR_FILENO, -1);
    (void)sl_privilege_keep(SL_MOVER_CHECK_RIGHTS);
    if (c->user[0] != '\0')
        become_user(c->user);
    execl("/bin/sh", "sh", "-c", c->command, (char *)NULL);
    _exit(127);
}

static void close_output(struct sl_mover_check *c)
{
    if (c->output >= 0)
        close(c->output);
    c->output = -1;
}

static void spawn(const struct sl_mover_process *p, struct sl_mover_check *c)
{
    int ends[2] = {-1, -1};
    close_output(c);
    c->column = 0;
    c->line[0] = '\0';
    const pid_t child = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (child == 0)
        become_command(c, ends[1]);
    if (child < 0)
        fail(p, c, "not started, errno", errno, "");
    c->child = child > 0 ? child : 0;
    c->output = ends[0];
    fcntl(c->output, F_SETFL, O_NONBLOCK);
    close(ends[1]);
}

/* One read takes all that a pipe holds, and endless output does not hold the mover up. */
static void read_output(struct sl_mover_check *c)
{
    static char bytes[65536];
    const ssize_t count = c->output >= 0 ? read(c->output, bytes, sizeof(bytes)) : -1;
    if (count == 0)
        close_output(c);
    for (ssize_t i = 0; i < count; i++) {
        if (bytes[i] == '\n' || bytes[i] == '\r') {
            c->column = 0;
        } else if (c->column + 1 < sizeof(c->line)) {
            c->line[c->column++] = bytes[i];
            c->line[c->column] = '\0';
        }
    }
}

/* A killed command that has not ended, as on a disk that hangs, fails this run, too. */
static void begin(const struct sl_mover_process *p, struct sl_mover_check *c)
{
    c->is_open = true;
    c->due_ns = p->now_ns + c->interval_ns;
    c->late_ns = p->now_ns + c->timeout_ns;
    if (c->command == NULL) {
        c->ping.link = c->link != NULL ? c->link->is.index : 0;
        sl_ping_ask(&c->ping, &c->gateway, p->now_ns);
    } else if (c->child == 0) {
        spawn(p, c);
    }
}

static void collect(const struct sl_mover_process *p, struct sl_mover_check *c)
{
    int status;
    if (c->command == NULL && c->is_open && sl_ping_has_answered(&c->ping, &c->gateway, p->now_ns))
        pass(c);
    const bool has_ended = c->child != 0 && waitpid(c->child, &status, WNOHANG) == c->child;
    read_output(c);
    if (!has_ended)
        return;
    c->child = 0;
    if (c->is_killed) {
        c->is_killed = false;
        if (c->is_open)
            spawn(p, c);
    } else if (WIFSIGNALED(status)) {
        fail(p, c, "signal", WTERMSIG(status), "");
    } else if (status != 0) {
        fail(p, c, "exit code", WEXITSTATUS(status), "");
    } else {
        pass(c);
    }
}

static void kill_command(struct sl_mover_check *c)
{
    if (c->child == 0)
        return;
    kill(c->child, SIGKILL); /* it may have no session yet */
    kill(-c->child, SIGKILL);
    c->is_killed = true;
}

void sl_mover_checks_turn(struct sl_mover_process *p)
{
    struct signalfd_siginfo ended;
    while (read(p->children, &ended, sizeof(ended)) > 0)
        continue;
    for (struct sl_mover_check *c = p->checks; c < p->checks + p->check_count; c++) {
        collect(p, c);
        if (c->is_open && p->now_ns >= c->late_ns) {
            kill_command(c);
            fail(p, c, "timed out after", (int)(c->timeout_ns / 1000000), " ms");
        }
        if (!c->is_open && p->now_ns >= c->due_ns)
            begin(p, c);
        sl_mover_wake_at(p, c->is_open ? c->late_ns : c->due_ns);
    }
}

void sl_mover_checks_stop(struct sl_mover_process *p)
{
    for (uint32_t i = 0; i < p->check_count; i++)
        kill_command(&p->checks[i]);
    p->check_count = 0;
}
