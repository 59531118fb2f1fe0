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
#include <unistd.h>

#include "dataplane/config/state_path.h"

#define RESTART_DELAY_S_MAX   60
/* Consecutive hook failures that raise an alarm. This many retries take about a second. */
#define FAILURES_BEFORE_ALARM 4
/* Shutdown timeout: long enough for the current hook run and one more. */
#define SHUTDOWN_TIMEOUT_NS   (20 * SL_SECOND_NS)

static const char COMMAND[] = "starling";
static const char RERUN_ADVICE[] =
    "check the program's output in this node's log; the node reruns the program until it succeeds";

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
    static const char *const filters[] = {"--members", "--user", NULL, "--up-set",
                                          [SL_HOOK_QUERIES] = "--queries"};
    return filters[events];
}

/*
 * Request SIGTERM when the daemon's end of the doorbell closes. PR_SET_PDEATHSIG would not do: the
 * broker can outlive the daemon, and if it dies first, the hook must still handle group-released.
 */
static bool request_sigterm_on_daemon_exit(int bell)
{
    struct pollfd closed = {.fd = bell};
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    return fcntl(bell, F_SETOWN, getpid()) == 0 && fcntl(bell, F_SETSIG, SIGTERM) == 0 &&
           fcntl(bell, F_SETFL, O_ASYNC) == 0 && poll(&closed, 1, 0) == 0;
}

/* The follower updates its status in place, field by field. It never rings the doorbell. */
static struct sl_follower *map_status(const struct sl_mailbox_end *end, int protection)
{
    void *status = mmap(NULL, sizeof(struct sl_follower), protection, MAP_SHARED, end->memory, 0);
    return status != MAP_FAILED ? status : NULL;
}

static void exec_follower(const struct sl_child *child)
{
    const struct sl_hook *hook = child->context;
    const struct sl_mailbox_end *end = &child->status.writer;
    struct sl_follower *follower = map_status(end, PROT_READ | PROT_WRITE);
    char path[PATH_MAX], number[12];
    find_cli_binary(path);
    snprintf(number, sizeof(number), "%d", dup(end->memory)); /* a duplicate survives exec */
    if (follower == NULL || setenv(SL_FOLLOWER_VARIABLE, number, 1) != 0 ||
        !request_sigterm_on_daemon_exit(dup(end->bell)))
        return;
    memcpy(follower->released_path, hook->released_path, sizeof(hook->released_path));
    __atomic_store_n(&follower->pid, getpid(), __ATOMIC_RELAXED);
    execlp(path, COMMAND, "--socket", hook->control_socket, "events", "--follow", "--exec",
           hook->program, event_filter_flag(hook->events), hook->queries, (char *)NULL);
}

/*
 * Kill any hook program that the follower left running when it exited, so that it cannot overlap
 * with the next run. The daemon cannot write to the status, so it cannot choose the victim.
 */
static void kill_hook_program(const struct sl_child *child)
{
    struct sl_follower *follower = map_status(&child->status.writer, PROT_READ | PROT_WRITE);
    if (follower == NULL)
        return;
    const pid_t group = __atomic_exchange_n(&follower->group, 0, __ATOMIC_RELAXED);
    if (group > 0)
        kill(-group, SIGKILL);
    __atomic_store_n(&follower->is_gone, 1, __ATOMIC_RELAXED);
    munmap(follower, sizeof(*follower));
}

int sl_hook_init(struct sl_hook *hook, const struct sl_options *options, enum sl_hook_events events)
{
    *hook = (struct sl_hook){
        .program = options->hook_program,
        .events = events,
        .queries = events == SL_HOOK_QUERIES ? options->hook_queries : NULL,
        .control_socket = options->control_socket,
        .child = {.name = COMMAND,
                  .run = exec_follower,
                  .handle_exit = kill_hook_program,
                  .context = hook,
                  .capabilities = SL_ALL_CAPABILITIES,
                  .cleans_up = true,
                  .restart_delay_s_max = RESTART_DELAY_S_MAX,
                  .status_bytes = sizeof(struct sl_follower)},
    };
    if (hook->program[0] == '\0' || events == SL_HOOK_NONE)
        return 0;
    if (events == SL_HOOK_MEMBERS || events == SL_HOOK_ALL)
        sl_state_path_for_node(options, "released", hook->released_path);
    const int rc = sl_children_add(&hook->child);
    if (rc != 0)
        return rc;
    hook->follower = map_status(&hook->child.status.reader, PROT_READ);
    return hook->follower != NULL ? 0 : -errno;
}

/* Return true if the follower is running, or the broker can restart it. */
static bool can_deliver_events(const struct sl_hook *hook)
{
    struct pollfd hangup = {.fd = hook->child.status.reader.bell};
    return hook->follower != NULL && poll(&hangup, 1, 0) == 0;
}

/* A program that keeps failing is given up on early, or it would delay every restart. */
static bool has_finished_releases(const struct sl_hook *hook)
{
    const struct sl_follower *follower = hook->follower;
    if (__atomic_load_n(&follower->last, __ATOMIC_ACQUIRE) < hook->last_released)
        return false;
    return __atomic_load_n(&follower->failed_releases, __ATOMIC_RELAXED) == 0 ||
           __atomic_load_n(&follower->failures, __ATOMIC_RELAXED) >= FAILURES_BEFORE_ALARM;
}

bool sl_hook_delays_shutdown(struct sl_hook *hook, const struct sl_node_access *node,
                             uint64_t now_ns)
{
    struct sl_feed_event event;
    if (!can_deliver_events(hook) ||
        (hook->events != SL_HOOK_MEMBERS && hook->events != SL_HOOK_ALL))
        return false;
    while (node->event(node->context, &hook->cursor, &event) == 1) {
        if (event.type == SL_EVENT_GROUP_RELEASED)
            hook->last_released = hook->cursor.sequence;
    }
    if (has_finished_releases(hook))
        return false;
    if (hook->give_up_ns == 0)
        hook->give_up_ns = now_ns + SHUTDOWN_TIMEOUT_NS;
    if (now_ns >= hook->give_up_ns)
        SL_LOG(SL_LOG_WARNING,
               "the program %s (hook.program) has not finished handling group-released; check "
               "whether the services that it started are still running",
               hook->program);
    return now_ns < hook->give_up_ns;
}

void sl_hook_poll(const struct sl_hook *hook, struct sl_alarms *alarms)
{
    if (hook->follower == NULL)
        return;
    const char *subject = hook->events == SL_HOOK_QUERIES ? "queries" : "";
    const int error = __atomic_load_n(&hook->follower->error, __ATOMIC_RELAXED);
    if (error != 0)
        sl_alarms_raise(alarms, SL_ALARM_HOOK_FAILED, subject, 0,
                        "check the file and its permissions; the node retries on the next event",
                        "the program %s (hook.program) cannot be started: %s", hook->program,
                        strerror(error));
    else if (__atomic_load_n(&hook->follower->is_gone, __ATOMIC_RELAXED))
        sl_alarms_raise(alarms, SL_ALARM_HOOK_FAILED, subject, 0,
                        "the hook runner, `starling events --follow`, exited and is being "
                        "restarted; if this persists, check that `starling` is installed",
                        "events are not being delivered to %s (hook.program)", hook->program);
    else if (__atomic_load_n(&hook->follower->failed_groups, __ATOMIC_RELAXED) > 0)
        sl_alarms_raise(alarms, SL_ALARM_HOOK_FAILED, subject, 0, RERUN_ADVICE,
                        "the program %s (hook.program) has failed on a group's event, so traffic "
                        "may be sent to the wrong node",
                        hook->program);
    else if (__atomic_load_n(&hook->follower->failures, __ATOMIC_RELAXED) >= FAILURES_BEFORE_ALARM)
        sl_alarms_raise(alarms, SL_ALARM_HOOK_FAILED, subject, 0, RERUN_ADVICE,
                        "the program %s (hook.program) is failing, so traffic may be sent to "
                        "members that are down",
                        hook->program);
    else
        sl_alarms_clear(alarms, SL_ALARM_HOOK_FAILED, subject);
}
