/* SPDX-License-Identifier: BSD-3-Clause */
/* The checks of the groups: commands, and pings to gateways. A check counts as failed until its
 * first success. */
#include "dataplane/modules/lease/mover/mover_private.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

static bool is_same(const struct sl_mover_check *a, const struct sl_mover_check *b)
{
    if (a->interval_ns != b->interval_ns || a->failures_max != b->failures_max)
        return false;
    if (a->command != NULL || b->command != NULL)
        return a->command != NULL && b->command != NULL && strcmp(a->command, b->command) == 0;
    return sl_ip_equal(&a->gateway, &b->gateway) && a->link == b->link;
}

struct sl_mover_check *sl_mover_checks_add(struct sl_mover_process *p,
                                           const struct sl_mover_group *g, const char *command,
                                           const struct sl_endpoint *gateway)
{
    struct sl_mover_check *c = &p->checks[p->check_count];
    *c = (struct sl_mover_check){.command = command,
                                 .interval_ns = g->options->check_interval_ns,
                                 .failures = g->options->check_failures,
                                 .failures_max = g->options->check_failures};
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
        if (c->command == NULL && c->is_open)
            fds[count++] = (struct pollfd){.fd = sl_endpoint_is_v4(&c->gateway) ? c->ping.v4_fd
                                                                                : c->ping.v6_fd,
                                           .events = POLLIN};
    }
    return count;
}

static void conclude(struct sl_mover_check *c, bool is_good)
{
    if (c->is_open)
        c->failures = is_good ? 0 : c->failures + (c->failures < c->failures_max);
    c->is_open = false;
}

/* The command gets a process group, so that all of it can be killed. Its output would fill the log,
 * because it runs again and again. Returns the process, or 0. */
static pid_t spawn(const char *command)
{
    char *const arguments[] = {(char *)"sh", (char *)"-c", (char *)command, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    pid_t child;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK |
                                              POSIX_SPAWN_SETSIGDEF);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawn_file_actions_init(&files);
    for (int fd = 0; fd <= STDERR_FILENO; fd++)
        posix_spawn_file_actions_addopen(&files, fd, "/dev/null", O_RDWR, 0);
    int error = posix_spawn(&child, "/bin/sh", &files, &attributes, arguments, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return error == 0 ? child : 0;
}

/* A command that still runs is killed, and the next run begins when it has ended. */
static void begin(const struct sl_mover_process *p, struct sl_mover_check *c)
{
    c->is_open = true;
    c->due_ns = p->now_ns + c->interval_ns;
    if (c->command == NULL) {
        c->ping.link = c->link != NULL ? c->link->is.index : 0;
        sl_ping_ask(&c->ping, &c->gateway, p->now_ns);
    } else if (c->child == 0) {
        c->child = spawn(c->command);
    } else {
        kill(-c->child, SIGKILL);
        c->is_killed = true;
    }
}

static void collect(const struct sl_mover_process *p, struct sl_mover_check *c)
{
    int status;
    if (c->command == NULL && c->is_open && sl_ping_has_answered(&c->ping, &c->gateway, p->now_ns))
        conclude(c, true);
    if (c->child == 0 || waitpid(c->child, &status, WNOHANG) != c->child)
        return;
    c->child = c->is_killed ? spawn(c->command) : 0;
    if (!c->is_killed)
        conclude(c, status == 0);
    c->is_killed = false;
}

void sl_mover_checks_turn(struct sl_mover_process *p)
{
    struct signalfd_siginfo ended;
    while (read(p->children, &ended, sizeof(ended)) > 0)
        continue;
    for (struct sl_mover_check *c = p->checks; c < p->checks + p->check_count; c++) {
        collect(p, c);
        if (p->now_ns >= c->due_ns) {
            conclude(c, false);
            begin(p, c);
        }
        sl_mover_wake_at(p, c->due_ns);
    }
}

void sl_mover_checks_stop(struct sl_mover_process *p)
{
    for (uint32_t i = 0; i < p->check_count; i++) {
        if (p->checks[i].child != 0)
            kill(-p->checks[i].child, SIGKILL);
    }
    p->check_count = 0;
}
