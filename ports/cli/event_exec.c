/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/cli/event_exec.h"

#include <errno.h>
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

#include "ports/cli/fail.h"
#include "ports/cli/text.h"
#include "ports/os/clocks.h"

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

/* Asks the node, because an event cannot say it: a member that is alive may drain, for example. */
static const char *up_text(const struct sl_cli *cli, const json_t *event)
{
    json_auto_t *member = NULL;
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
    for (size_t i = 0; i < sizeof(end_signals) / sizeof(end_signals[0]); i++)
        sigaddset(&ends, end_signals[i]);
    sigprocmask(SIG_BLOCK, &ends, before);
}

struct sl_follower *sl_event_exec_prepare(const struct sl_cli *cli)
{
    find_shared();
    set_command(cli);
    const struct sigaction action = {.sa_handler = end_with_program, .sa_flags = (int)SA_RESETHAND};
    for (size_t i = 0; i < sizeof(end_signals) / sizeof(end_signals[0]); i++) {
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
    bool is_late = ended.fd >= 0 && poll(&ended, 1, SL_EVENT_EXEC_SECONDS * 1000) == 0;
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
        fprintf(stderr, "starling events: %s took more than %d s for '%s', and was killed\n",
                program, SL_EVENT_EXEC_SECONDS, type.text);
    else if (WIFSIGNALED(status))
        fprintf(stderr, "starling events: %s was ended by signal %d at '%s'\n", program,
                WTERMSIG(status), type.text);
    else if (WEXITSTATUS(status) != 0)
        fprintf(stderr, "starling events: %s failed with status %d at '%s'\n", program,
                WEXITSTATUS(status), type.text);
}

int sl_event_exec(const struct sl_cli *cli, const char *program, const json_t *event,
                  uint64_t missed, bool *has_failed)
{
    pid_t pid;
    int status, input = write_input(event);
    if (input < 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED, "no memory for an event");
    set_environment(cli, event, missed);
    int error = start(program, input, &pid);
    close(input);
    if (error != 0)
        return sl_cli_fail(cli, SL_CLI_REFUSED,
                           "cannot start %s: %s; name a program, not a line "
                           "of shell (--exec)",
                           program, strerror(error));
    bool is_late = !await_end(pid, &status);
    report(program, event, is_late, status);
    *has_failed = status != 0;
    return SL_CLI_OK;
}

int sl_event_exec_compare(const struct sl_cli *cli, const char *program, bool *has_failed)
{
    json_auto_t *info = NULL;
    const int code = ask_aside(cli, "info", NULL, &info);
    if (code != SL_CLI_OK || !sl_json_is(info, "phase", "member"))
        return code;
    const struct sl_node_event blank = {.time_ns = sl_time_ns(CLOCK_REALTIME)};
    json_auto_t *event = sl_event_json(&blank, cli->client.life);
    json_object_set_new(event, "type", json_string("compare"));
    return sl_event_exec(cli, program, event, 0, has_failed);
}
