/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/hook.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define RESTART_DELAY_S_MAX   60
/* Consecutive hook failures that raise an alarm. This many retries take about a second. */
#define FAILURES_BEFORE_ALARM 4
/* Shutdown timeout: long enough for the current hook run and one more. */
#define SHUTDOWN_TIMEOUT_NS   20000000000ull

static const char COMMAND[] = "starling";

/* Use the `starling` binary in this executable's directory, or fall back to PATH. */
static void find_cli_binary(char path[PATH_MAX])
{
    char own[PATH_MAX] = "";
    if (readlink("/proc/self/exe", own, sizeof(own) - 1) < 0 ||
        snprintf(path, PATH_MAX, "%s/%s", dirname(own), COMMAND) >= PATH_MAX ||
        access(path, X_OK) != 0)
        strcpy(path, COMMAND);
}

static const char *event_filter_flag(enum sl_hook_events events)
{
    static const char *const filters[] = {"--members", "--user", NULL, "--up-set"};
    return filters[events];
}

/* Unblock all signals except `signal_number`, which may be 0. */
static void block_only_signal(int signal_number)
{
    sigset_t blocked;
    sigemptyset(&blocked);
    if (signal_number != 0)
        sigaddset(&blocked, signal_number);
    sigprocmask(SIG_SETMASK, &blocked, NULL);
}

/*
 * Request SIGTERM when the daemon's end of the pipe closes. PR_SET_PDEATHSIG does not work, because
 * the sandboxed daemon lacks permission to signal this process. SIGHUP stays blocked, because a
 * reload may send it to all of the service's processes.
 */
static bool request_sigterm_on_daemon_exit(int pipe_end)
{
    struct pollfd closed = {.fd = pipe_end};
    block_only_signal(SIGHUP);
    return fcntl(pipe_end, F_SETOWN, getpid()) == 0 && fcntl(pipe_end, F_SETSIG, SIGTERM) == 0 &&
           fcntl(pipe_end, F_SETFL, O_ASYNC) == 0 && poll(&closed, 1, 0) == 0;
}

static void exec_event_follower(const struct sl_hook *hook, const char *control_socket,
                                pid_t supervisor)
{
    char path[PATH_MAX];
    find_cli_binary(path);
    block_only_signal(0);
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == supervisor)
        execlp(path, COMMAND, "--socket", control_socket, "events", "--follow", "--exec",
               hook->program, event_filter_flag(hook->events), (char *)NULL);
    _exit(127);
}

/*
 * Kill any hook program that `starling events` left running when it exited, so that it cannot
 * overlap with the next run.
 */
static void kill_hook_program(struct sl_follower *follower)
{
    pid_t group = __atomic_exchange_n(&follower->group, 0, __ATOMIC_RELAXED);
    if (group > 0)
        kill(-group, SIGKILL);
    __atomic_store_n(&follower->is_gone, 1, __ATOMIC_RELAXED);
}

/* Run `starling events --follow`, restarting it with exponential backoff whenever it exits. */
static void supervise_event_follower(const struct sl_hook *hook, const char *control_socket,
                                     int shared, int node)
{
    pid_t supervisor = getpid(), follower;
    char text[12];
    struct sl_follower *state =
        mmap(NULL, sizeof(*state), PROT_READ | PROT_WRITE, MAP_SHARED, shared, 0);
    snprintf(text, sizeof(text), "%d", shared);
    if (state == MAP_FAILED || setenv(SL_FOLLOWER_VARIABLE, text, 1) != 0 ||
        !request_sigterm_on_daemon_exit(node))
        _exit(127);
    prctl(PR_SET_NAME, "starling-hook");
    for (unsigned wait_s = 1;;
         wait_s = 2 * wait_s < RESTART_DELAY_S_MAX ? 2 * wait_s : RESTART_DELAY_S_MAX) {
        time_t began_s = time(NULL);
        follower = fork();
        if (follower == 0) {
            __atomic_store_n(&state->pid, getpid(), __ATOMIC_RELAXED);
            exec_event_follower(hook, control_socket, supervisor);
        }
        while (follower > 0 && waitpid(follower, NULL, 0) < 0 && errno == EINTR)
            continue;
        kill_hook_program(state);
        if (time(NULL) - began_s > RESTART_DELAY_S_MAX)
            wait_s = 1;
        sleep(wait_s);
    }
}

/*
 * Map the state that `starling events --follow` shares with the daemon. Use a read-only descriptor,
 * because the privileged supervisor kills the process group recorded in that state, so a
 * compromised daemon must be unable to write to it.
 */
static bool map_follower_state(struct sl_hook *hook, int shared)
{
    char path[32];
    snprintf(path, sizeof(path), "/proc/self/fd/%d", shared);
    const int fd = ftruncate(shared, sizeof(*hook->follower)) == 0 ? open(path, O_RDONLY) : -1;
    if (fd < 0)
        return false;
    hook->follower = mmap(NULL, sizeof(*hook->follower), PROT_READ, MAP_SHARED, fd, 0);
    close(fd);
    return hook->follower != MAP_FAILED;
}

void sl_hook_start(struct sl_hook *hook, const char *program, enum sl_hook_events events,
                   const char *control_socket)
{
    int exit_pipe[2]; /* the daemon holds the write end open until it exits */
    *hook = (struct sl_hook){.program = program, .events = events, .mgr = -1};
    if (program[0] == '\0' || pipe2(exit_pipe, O_CLOEXEC) != 0)
        return;
    const int shared = memfd_create("follower", 0);
    const pid_t supervisor = map_follower_state(hook, shared) ? fork() : -1;
    if (supervisor == 0) {
        close(exit_pipe[1]);
        supervise_event_follower(hook, control_socket, shared, exit_pipe[0]);
    }
    hook->mgr = supervisor < 0 ? -1 : pidfd_open(supervisor, 0);
    close(exit_pipe[0]);
    close(shared);
}

static bool is_hook_supervisor_running(const struct sl_hook *hook)
{
    struct pollfd ended = {.fd = hook->mgr, .events = POLLIN};
    return hook->mgr >= 0 && poll(&ended, 1, 0) == 0;
}

bool sl_hook_delays_shutdown(struct sl_hook *hook, const struct sl_node_access *node,
                             uint64_t now_ns)
{
    struct sl_feed_event event;
    if (!is_hook_supervisor_running(hook) ||
        (hook->events != SL_HOOK_MEMBERS && hook->events != SL_HOOK_ALL))
        return false;
    while (node->event(node->context, &hook->cursor, &event) == 1) {
        if (event.type == SL_EVENT_VIP_RELEASED)
            hook->last_released = hook->cursor.sequence;
    }
    if (__atomic_load_n(&hook->follower->last, __ATOMIC_RELAXED) >= hook->last_released)
        return false;
    if (hook->give_up_ns == 0)
        hook->give_up_ns = now_ns + SHUTDOWN_TIMEOUT_NS;
    if (now_ns >= hook->give_up_ns)
        SL_LOG(SL_LOG_WARNING,
               "the program %s (hook.program) has not finished handling vip-released; check "
               "whether the services that it started are still running",
               hook->program);
    return now_ns < hook->give_up_ns;
}

void sl_hook_poll(const struct sl_hook *hook, struct sl_alarms *alarms)
{
    if (hook->program[0] == '\0')
        return;
    bool supervisor_exited = !is_hook_supervisor_running(hook);
    int error = supervisor_exited ? 0 : __atomic_load_n(&hook->follower->error, __ATOMIC_RELAXED);
    if (supervisor_exited)
        sl_alarms_raise(alarms, SL_ALARM_HOOK_FAILED, "", 0, "restart the node",
                        "events are no longer delivered to %s (hook.program)", hook->program);
    else if (error != 0)
        sl_alarms_raise(alarms, SL_ALARM_HOOK_FAILED, "", 0,
                        "check the file and its permissions; the node retries on the next event",
                        "the program %s (hook.program) cannot be started: %s", hook->program,
                        strerror(error));
    else if (__atomic_load_n(&hook->follower->is_gone, __ATOMIC_RELAXED))
        sl_alarms_raise(alarms, SL_ALARM_HOOK_FAILED, "", 0,
                        "the hook runner, `starling events --follow`, exited and is being "
                        "restarted; if this persists, check that `starling` is installed",
                        "events are not being delivered to %s (hook.program)", hook->program);
    else if (__atomic_load_n(&hook->follower->failures, __ATOMIC_RELAXED) >= FAILURES_BEFORE_ALARM)
        sl_alarms_raise(alarms, SL_ALARM_HOOK_FAILED, "", 0,
                        "check the program's output in this node's log; the node reruns the "
                        "program until it succeeds",
                        "the program %s (hook.program) is failing, so traffic may be sent to "
                        "members that are down",
                        hook->program);
    else
        sl_alarms_clear(alarms, SL_ALARM_HOOK_FAILED, "");
}
