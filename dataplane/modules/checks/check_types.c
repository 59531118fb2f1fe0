/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/modules/checks/check_types.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <netdb.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "dataplane/platform/sandbox.h"
#include "lib/api/macros.h"
#include "ports/modules/authority/http.h"
#include "ports/os/clocks.h"

#define START_TIME_FIELD 22 /* in /proc/PID/stat */
#define MTIME_SLACK_S    1  /* both times are rounded to seconds */

/* Read the start of a file into a zeroed buffer. Return its modification time, or -errno. */
static time_t read_file(const char *path, char *text, size_t size)
{
    struct stat file;
    const int fd = sl_privilege_open(path, O_RDONLY, SL_ANY_USER);
    if (fd < 0)
        return fd;
    const time_t rc =
        read(fd, text, size - 1) < 0 || fstat(fd, &file) != 0 ? -errno : file.st_mtime;
    close(fd);
    return rc;
}

/* A process that started after the PID file was written has merely reused the PID. */
static const char *verify_start_time(pid_t pid, time_t written_s)
{
    char path[32], text[1024] = "";
    snprintf(path, sizeof(path), "/proc/%d/stat", pid);
    read_file(path, text, sizeof(text));
    const char *field = strrchr(text, ')'); /* ends field 2, which may contain spaces */
    for (int i = 2; i < START_TIME_FIELD && field != NULL; i++)
        field = strchr(field + 1, ' ');
    if (field == NULL)
        return "the process is not visible in /proc";
    const uint64_t tick_ns = SL_SECOND_NS / (uint64_t)sysconf(_SC_CLK_TCK);
    const uint64_t boot_ns = sl_time_ns(CLOCK_REALTIME) - sl_time_ns(CLOCK_BOOTTIME);
    const time_t start_s = (time_t)((boot_ns + strtoull(field, NULL, 10) * tick_ns) / SL_SECOND_NS);
    return start_s > written_s + MTIME_SLACK_S ? "stale: the process is newer than the file" : NULL;
}

int sl_check_open_process(const char *pid_file, const char **reason)
{
    char text[16] = "";
    const time_t written_s = read_file(pid_file, text, sizeof(text));
    const long pid = strtol(text, NULL, 10);
    if (written_s < 0 || pid <= 0 || pid > INT_MAX) {
        *reason = written_s < 0 ? strerror((int)-written_s) : "the file contains no PID";
        return -1;
    }
    struct pollfd process = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
    *reason = process.fd < 0 ? strerror(errno) : verify_start_time((pid_t)pid, written_s);
    if (poll(&process, 1, 0) > 0) /* a zombie */
        *reason = strerror(ESRCH);
    if (*reason != NULL && process.fd >= 0)
        close(process.fd);
    return *reason == NULL ? process.fd : -1;
}

static _Noreturn void fail(const char *subject, const char *reason)
{
    dprintf(STDERR_FILENO, "%s: %s\n", subject, reason);
    _exit(1);
}

/* The child looks the user up, because a directory service may hang. */
static void become_user(const char *name)
{
    const struct passwd *user = getpwnam(name);
    if (user == NULL)
        fail(name, "no such user");
    if (user->pw_uid != geteuid() && (initgroups(name, user->pw_gid) != 0 ||
                                      setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0))
        fail("cannot change the user", strerror(errno));
    setenv("HOME", user->pw_dir, 1);
    setenv("USER", name, 1);
    setenv("LOGNAME", name, 1);
}

/* Without the right to become nobody, as in a rootless container, only capabilities are dropped. */
static void drop_privileges(const struct sl_check_config *c)
{
    const bool is_command = c->command[0] != '\0';
    (void)sl_privilege_drop_except(SL_CHECK_CAPABILITIES);
    if (c->user[0] != '\0')
        become_user(c->user);
    else if (!is_command && setgid(SL_NOBODY) == 0 &&
             (setgroups(0, NULL) != 0 || setuid(SL_NOBODY) != 0))
        fail("cannot become nobody", strerror(errno));
    if (!is_command && sl_privilege_drop_except(0) != 0)
        fail("cannot drop capabilities", strerror(errno));
}

static _Noreturn void connect_tcp(const char *target)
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
    fail(target, rc != 0 ? gai_strerror(rc) : strerror(errno));
}

/* The output omits the URL, which may contain a password. */
static _Noreturn void get_http(const char *url)
{
    long status;
    const char *error = sl_http_get_status(url, &status);
    if (error != NULL)
        fail("HTTP GET", error);
    dprintf(STDERR_FILENO, "HTTP status %ld\n", status);
    _exit(status < 200 || status >= 400);
}

void sl_check_exec(const struct sl_check_config *c, int output_fd)
{
    sigset_t none;
    setsid(); /* detaches root's terminal, and lets the runner kill a whole pipeline */
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_DFL);
    dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
    dup2(output_fd, STDOUT_FILENO);
    dup2(output_fd, STDERR_FILENO);
    sl_process_close_other_fds(STDERR_FILENO, -1);
    drop_privileges(c);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (c->tcp[0] != '\0')
        connect_tcp(c->tcp);
    if (c->http[0] != '\0')
        get_http(c->http);
    execl("/bin/sh", "sh", "-c", c->command, (char *)NULL);
    fail("/bin/sh", strerror(errno));
}
