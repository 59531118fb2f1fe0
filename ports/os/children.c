/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/os/children.h"

#include <linux/capability.h>
#include <poll.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "ports/os/clocks.h"
#include "ports/os/process.h"

#define CHILDREN_MAX 4

static struct sl_child *children[CHILDREN_MAX];
static uint8_t child_count;
static const struct sl_mailbox *extra_input;
static int exits_fd;  /* signalfd for SIGCHLD */
static int daemon_fd; /* pidfd of the daemon, or -1 */

int sl_children_add(struct sl_child *child)
{
    SL_ASSERT(child_count < CHILDREN_MAX);
    child->index = child_count;
    children[child_count++] = child;
    child->input = (struct sl_mailbox){{-1, -1}, {-1, -1}};
    const int rc = sl_mailbox_open(&child->status, child->status_bytes);
    return rc != 0 || child->input_bytes == 0 ? rc
                                              : sl_mailbox_open(&child->input, child->input_bytes);
}

int sl_children_add_input(struct sl_mailbox *input, size_t bytes)
{
    SL_ASSERT(extra_input == NULL);
    extra_input = input;
    return sl_mailbox_open(input, bytes);
}

void sl_children_detach(void)
{
    if (extra_input != NULL)
        sl_mailbox_close_end(&extra_input->writer);
    extra_input = NULL;
    while (child_count > 0) {
        const struct sl_child *child = children[--child_count];
        sl_mailbox_close_end(&child->status.writer);
        sl_mailbox_close_end(&child->input.reader);
        sl_mailbox_close_end(&child->input.writer);
    }
}

static int *append_fds(int *fds, struct sl_mailbox_end end)
{
    *fds++ = end.memory;
    *fds++ = end.bell;
    return fds;
}

/*
 * Keep only `socket` and the mailbox ends that `self` uses, or that any child uses if it is NULL.
 */
static void close_unused_fds(const struct sl_child *self, int socket)
{
    int keep[3 + 6 * CHILDREN_MAX] = {socket}, *end = keep + 1;
    if (extra_input != NULL && (self == NULL || self->is_loader))
        end = append_fds(end, extra_input->writer);
    for (uint8_t i = 0; i < child_count; i++) {
        if (self == NULL || self == children[i])
            end =
                append_fds(append_fds(end, children[i]->status.writer), children[i]->input.reader);
        if (self == NULL || self->is_loader)
            end = append_fds(end, children[i]->input.writer);
    }
    sl_process_close_fds_except(keep, (size_t)(end - keep));
}

void sl_children_attach(int socket, uint64_t broker_capabilities)
{
    uint64_t reserve = 0;
    sigset_t exits;
    close_unused_fds(NULL, socket);
    daemon_fd = pidfd_open(getppid(), 0);
    for (uint8_t i = 0; i < child_count; i++)
        reserve |= children[i]->capabilities;
    /* An unrestricted child may leave processes of any user for handle_exit() to kill. */
    if (reserve == SL_ALL_CAPABILITIES)
        (void)sl_privilege_set_effective(broker_capabilities | SL_CAP_BIT(KILL));
    else
        (void)sl_privilege_drop_keep_permitted(broker_capabilities, reserve);
    signal(SIGCHLD, SIG_DFL);
    sigemptyset(&exits);
    sigaddset(&exits, SIGCHLD);
    sigprocmask(SIG_BLOCK, &exits, NULL);
    exits_fd = signalfd(-1, &exits, SFD_NONBLOCK | SFD_CLOEXEC);
    if (exits_fd < 0)
        _exit(1);
}

bool sl_children_request(unsigned index)
{
    if (index < child_count)
        children[index]->is_wanted = true;
    return index < child_count;
}

bool sl_children_replace(unsigned index)
{
    if (index >= child_count || !children[index]->is_replaceable)
        return false;
    struct sl_child *child = children[index];
    child->is_hung = child->pid > 0 && kill(child->pid, SIGKILL) == 0;
    return true;
}

static void handle_exit(struct sl_child *child, bool has_failed, uint64_t now_ns)
{
    child->pid = 0;
    if (child->is_loader && !has_failed)
        return;
    if (child->handle_exit != NULL)
        child->handle_exit(child);
    const bool was_stable = now_ns - child->start_ns > child->restart_delay_s_max * SL_SECOND_NS;
    child->delay_s =
        was_stable ? 1 : SL_MAX(1, SL_MIN(2 * child->delay_s, child->restart_delay_s_max));
    child->start_ns = now_ns + child->delay_s * SL_SECOND_NS;
    child->is_wanted = true;
}

static void start_child(struct sl_child *child, uint64_t now_ns)
{
    child->is_wanted = false;
    child->is_hung = false;
    child->start_ns = now_ns;
    child->pid = fork();
    if (child->pid == 0) {
        close_unused_fds(child, -1);
        prctl(PR_SET_NAME, child->name);
        child->run(child);
        _exit(0);
    }
    if (child->pid < 0)
        handle_exit(child, true, now_ns);
}

/* Reap or start the child. Return the time until its next start, or UINT64_MAX. */
static uint64_t poll_child(struct sl_child *child)
{
    const uint64_t now_ns = sl_time_ns(CLOCK_MONOTONIC);
    int status;
    if (child->pid != 0 && waitpid(child->pid, &status, WNOHANG) > 0)
        handle_exit(child, status != 0, now_ns);
    if (child->pid == 0 && child->is_wanted && now_ns >= child->start_ns)
        start_child(child, now_ns);
    return child->pid == 0 && child->is_wanted ? child->start_ns - now_ns : UINT64_MAX;
}

void sl_children_supervise(int socket)
{
    struct pollfd fds[] = {{socket, POLLIN, 0}, {exits_fd, POLLIN, 0}, {daemon_fd, POLLIN, 0}};
    struct signalfd_siginfo info;
    while (fds[0].revents == 0) {
        uint64_t wait_ns = UINT64_MAX;
        while (read(exits_fd, &info, sizeof(info)) > 0)
            continue;
        for (uint8_t i = 0; i < child_count; i++) {
            const uint64_t child_ns = poll_child(children[i]);
            wait_ns = SL_MIN(wait_ns, child_ns);
        }
        poll(fds, SL_COUNT_OF(fds), wait_ns == UINT64_MAX ? -1 : (int)howmany(wait_ns, 1000000));
        /* The daemon may have passed its end of the socket on. Queued requests stay readable. */
        if (fds[2].revents != 0)
            shutdown(socket, SHUT_RD);
    }
}

void sl_children_stop(void)
{
    for (uint8_t i = 0; i < child_count; i++) {
        if (children[i]->pid > 0)
            kill(children[i]->pid, children[i]->cleans_up ? SIGTERM : SIGKILL);
    }
}
