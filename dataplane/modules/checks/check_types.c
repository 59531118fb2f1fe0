/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/check_types.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/modules/authority/http.h"
#include "ports/os/clocks.h"
#include "ports/os/dns/seed.h"

#define START_TIME_FIELD 22 /* position of `starttime` in /proc/PID/stat */
#define SECOND_MS        INT64_C(1000)
#define MTIME_SLACK_MS   (2 * SECOND_MS) /* some file systems round timestamps to seconds */

/*
 * This directory's mtime gives the wall-clock time of the boot: init or the container runtime
 * mounts it once, and the timestamp never changes. The delay allows for kernel initialization
 * between the creation of PID 1 and the mount.
 */
#define BOOT_MOUNT              "/dev/pts"
#define BOOT_MOUNT_DELAY_MS_MAX (30 * SECOND_MS)

/*
 * Default UID and GID of TCP and HTTP checks. Any process of the same user could kill a check, so
 * this is not `nobody`, but an ID that neither useradd nor systemd allocates. It needs no account.
 */
#define CHECK_ID 65530

/* Time for killed processes to exit, before their children are looked for. */
#define KILL_INTERVAL_MS 10

static int64_t now_ms(clockid_t clock)
{
    return (int64_t)(sl_time_ns(clock) / SL_MILLISECOND_NS);
}

static int64_t mtime_ms(const struct stat *file)
{
    return file->st_mtim.tv_sec * SECOND_MS + file->st_mtim.tv_nsec / 1000000;
}

/* Read the start of a file into a zeroed buffer. Return its modification time in ms, or -errno. */
static int64_t read_file_and_mtime(const char *path, char *text, size_t size)
{
    struct stat file;
    const int fd = sl_privilege_open_trusted_path(path, O_RDONLY, SL_ANY_USER);
    if (fd < 0)
        return fd;
    const int64_t rc =
        read(fd, text, size - 1) < 0 || fstat(fd, &file) != 0 ? -errno : mtime_ms(&file);
    close(fd);
    return rc;
}

/* Return the CLOCK_BOOTTIME at which a process started, or -1. */
static int64_t read_process_start_ms(pid_t pid)
{
    char path[32], text[1024] = "";
    snprintf(path, sizeof(path), "/proc/%d/stat", pid);
    read_file_and_mtime(path, text, sizeof(text));
    /* Count fields from the ')' that ends field 2, the command name, which may contain spaces. */
    const char *field = strrchr(text, ')');
    for (int i = 2; i < START_TIME_FIELD && field != NULL; i++)
        field = strchr(field + 1, ' ');
    return field != NULL ? strtoll(field, NULL, 10) * SECOND_MS / sysconf(_SC_CLK_TCK) : -1;
}

/*
 * Return the earliest time that the wall clock may have shown at a given CLOCK_BOOTTIME. The clock
 * may have been stepped forward since, even before this daemon started, and the kernel keeps no
 * record of steps. So count both backward from now and forward from the wall time of the boot.
 */
static int64_t earliest_wall_time_ms(int64_t boottime_ms)
{
    struct stat boot;
    const int64_t from_now_ms = now_ms(CLOCK_REALTIME) - now_ms(CLOCK_BOOTTIME) + boottime_ms;
    if (stat(BOOT_MOUNT, &boot) != 0)
        return from_now_ms;
    const int64_t mounted_ms = read_process_start_ms(1) + BOOT_MOUNT_DELAY_MS_MAX;
    return MIN(from_now_ms, mtime_ms(&boot) + SL_MAX(boottime_ms - mounted_ms, 0));
}

/*
 * Return an error message if the process may have reused the PID, or else NULL. A process that
 * started after the PID file was written cannot be the one that the file names. Also compare with
 * the time at which the file was first seen, which is immune to wall-clock steps.
 */
static const char *verify_start_time(const struct sl_pid_file *file)
{
    const int64_t start_ms = read_process_start_ms(file->pid);
    if (start_ms < 0)
        return "the process is not visible in /proc";
    if (start_ms > file->first_seen_ms ||
        earliest_wall_time_ms(start_ms) > file->written_ms + MTIME_SLACK_MS)
        return "stale: the process is newer than the file";
    return NULL;
}

/* Return the PID in a file, or 0. Set *written_ms to the file's mtime, or to -errno. */
static pid_t read_pid(const char *path, int64_t *written_ms)
{
    char text[16] = "";
    *written_ms = read_file_and_mtime(path, text, sizeof(text));
    const long pid = strtol(text, NULL, 10);
    return *written_ms >= 0 && pid > 0 && pid <= INT_MAX ? (pid_t)pid : 0;
}

bool sl_check_has_pid_changed(const char *path, const struct sl_pid_file *file)
{
    int64_t written_ms;
    const pid_t pid = read_pid(path, &written_ms);
    return pid != 0 && pid != file->pid;
}

int sl_check_open_pidfd(const char *path, struct sl_pid_file *file, const char **reason)
{
    int64_t written_ms;
    const pid_t pid = read_pid(path, &written_ms);
    if (pid == 0) {
        *reason = written_ms < 0 ? strerror((int)-written_ms) : "the file contains no PID";
        return -1;
    }
    if (file->pid != pid || file->written_ms != written_ms)
        *file = (struct sl_pid_file){pid, written_ms, now_ms(CLOCK_BOOTTIME)};
    struct pollfd process = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
    *reason = process.fd < 0 ? strerror(errno) : verify_start_time(file);
    if (poll(&process, 1, 0) > 0) /* a readable pidfd means that the process has exited */
        *reason = strerror(ESRCH);
    if (*reason != NULL && process.fd >= 0)
        close(process.fd);
    return *reason == NULL ? process.fd : -1;
}

uint32_t sl_check_count_listeners(pid_t pid)
{
    uint32_t count = 0;
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        char path[40];
        unsigned state;
        snprintf(path, sizeof(path), "/proc/%d/net/tcp%s", pid, is_v6 ? "6" : "");
        FILE *table = fopen(path, "re");
        if (table == NULL)
            continue;
        /* Skip to the next line's state. The kernel lists all listeners before any connection. */
        while (fscanf(table, "%*[^\n] %*s %*s %*s %x", &state) == 1 && state == TCP_LISTEN)
            count++;
        fclose(table);
    }
    return count;
}

[[noreturn]] static void exit_with_error(const char *subject, const char *reason)
{
    dprintf(STDERR_FILENO, "%s: %s\n", subject, reason);
    _exit(1);
}

/*
 * Switch to the check's user. The lookup runs in the forked child, because a directory service such
 * as LDAP may hang.
 */
static void become_user(const char *name)
{
    const struct passwd *user = getpwnam(name);
    if (user == NULL)
        exit_with_error(name, "no such user");
    if (user->pw_uid != geteuid() && (initgroups(name, user->pw_gid) != 0 ||
                                      setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0))
        exit_with_error("cannot switch to the check's user", strerror(errno));
    setenv("HOME", user->pw_dir, 1);
    setenv("USER", name, 1);
    setenv("LOGNAME", name, 1);
}

/*
 * Drop privileges before running a check. If switching to CHECK_ID is not permitted, as in
 * a rootless container, drop only the capabilities.
 */
static void drop_privileges(const struct sl_check_config *c)
{
    const bool is_command = c->command[0] != '\0';
    (void)sl_privilege_drop_except(SL_CHECK_CAPABILITIES);
    if (c->user[0] != '\0')
        become_user(c->user);
    else if (!is_command && setgid(CHECK_ID) == 0 &&
             (setgroups(0, NULL) != 0 || setuid(CHECK_ID) != 0))
        exit_with_error("cannot switch to the check's user", strerror(errno));
    if (!is_command && sl_privilege_drop_except(0) != 0)
        exit_with_error("cannot drop capabilities", strerror(errno));
}

[[noreturn]] static void run_tcp_check(const char *target)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *address;
    char host[SL_HOST_BYTES_MAX + 1];
    const char *port;
    sl_host_port_split(target, host, &port);
    const int rc = getaddrinfo(host, port, &hints, &address);
    for (; rc == 0 && address != NULL; address = address->ai_next) {
        const int fd = socket(address->ai_family, SOCK_STREAM, 0);
        if (fd >= 0 && connect(fd, address->ai_addr, address->ai_addrlen) == 0)
            _exit(0);
    }
    exit_with_error(target, rc != 0 ? gai_strerror(rc) : strerror(errno));
}

/* The output omits the URL, which may contain a password. */
[[noreturn]] static void run_http_check(const struct sl_check_config *c, int ca_fd)
{
    char ca_path[32] = "";
    if (ca_fd > 0)
        snprintf(ca_path, sizeof(ca_path), "/proc/self/fd/%d", ca_fd);
    const struct sl_http_get get = {c->http, c->host, ca_path, c->skips_tls_verify};
    char outcome[SL_HTTP_ERRBUF_SIZE];
    const long status = sl_http_get_status(&get, outcome);
    if (status == 0)
        exit_with_error("HTTP GET", outcome);
    dprintf(STDERR_FILENO, "%s\n", outcome);
    _exit(status < 200 || status >= 400);
}

/*
 * Make the kernel kill this process group when the pipe's write end is closed, even if that happens
 * because the runner was killed. PR_SET_PDEATHSIG alone would spare the children of a shell. The
 * descriptor must stay open across exec.
 */
static void kill_group_on_hangup(int fd)
{
    struct pollfd hangup = {.fd = fd};
    fcntl(fd, F_SETOWN, -getpid());
    fcntl(fd, F_SETSIG, SIGKILL);
    fcntl(fd, F_SETFL, O_ASYNC);
    if (poll(&hangup, 1, 0) > 0)
        _exit(1);
}

/* Kill this subreaper's children until none is left. It inherits theirs as they die. */
static void kill_descendants(void)
{
    for (bool has_killed = true; has_killed; poll(NULL, 0, KILL_INTERVAL_MS)) {
        FILE *list = fopen("/proc/thread-self/children", "re");
        if (list == NULL)
            return;
        has_killed = false;
        /* waitpid() also rejects the PIDs in a /proc that belongs to another PID namespace. */
        for (pid_t pid; fscanf(list, "%d", &pid) == 1;) {
            const pid_t reaped = waitpid(pid, NULL, WNOHANG);
            has_killed |= reaped > 0 || (reaped == 0 && kill(pid, SIGKILL) == 0);
        }
        fclose(list);
    }
}

/*
 * Fork, and return in the child. The parent stays as its subreaper, because descendants can leave
 * the process group, as timeout(1) does. It exits with the child's status, in the shell's encoding.
 */
static void fork_under_subreaper(int lifeline_fd)
{
    int status = 0;
    setsid();
    prctl(PR_SET_NAME, "starling-run");
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    const pid_t child = fork();
    if (child == 0)
        return;
    const int pidfd = child > 0 ? (int)syscall(SYS_pidfd_open, child, 0) : -1;
    if (pidfd < 0)
        exit_with_error("cannot start", strerror(errno));
    struct pollfd fds[] = {{pidfd, POLLIN, 0}, {.fd = lifeline_fd}};
    TEMP_FAILURE_RETRY(poll(fds, 2, -1));
    /* After a normal exit, spare other process groups: the command may have restarted a service. */
    kill(-child, SIGKILL);
    if (fds[1].revents != 0 || waitpid(child, &status, 0) != child) {
        kill_descendants();
        _exit(1);
    }
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

void sl_check_exec(const struct sl_check_config *c, int output_fd, int lifeline_fd)
{
    sigset_t none;
    dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
    dup2(output_fd, STDOUT_FILENO);
    dup2(output_fd, STDERR_FILENO);
    sl_process_close_other_fds(lifeline_fd, -1);
    if (c->command[0] != '\0')
        fork_under_subreaper(lifeline_fd);
    /*
     * Start a new session to detach from root's terminal, and so that the runner can kill the
     * check's whole process group.
     */
    setsid();
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_DFL);
    kill_group_on_hangup(lifeline_fd);
    /* Copy the CA file first, because the check's user may be unable to read it. */
    const int ca_fd = c->ca_file[0] != '\0' ? sl_http_copy_file_to_memfd_job(c->ca_file, NULL) : 0;
    if (ca_fd < 0)
        exit_with_error(c->ca_file, strerror(-ca_fd));
    drop_privileges(c);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (c->tcp[0] != '\0')
        run_tcp_check(c->tcp);
    if (c->http[0] != '\0')
        run_http_check(c, ca_fd);
    /*
     * Keep the command out of the shell's arguments, where `pgrep -f` would find its own pattern.
     */
    if (setenv("SL_CMD", c->command, 1) == 0)
        execl("/bin/sh", "sh", "-c", "eval \"$SL_CMD\"", (char *)NULL);
    exit_with_error("/bin/sh", strerror(errno));
}
