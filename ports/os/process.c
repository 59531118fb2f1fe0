/* SPDX-License-Identifier: BSD-3-Clause */
/* Process setup, capabilities, and symlink-safe file access. */
#include "ports/os/process.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/capability.h>

#include "ports/os/plain_text.h"

/* ---- Process names ---- */

struct sl_process_name sl_process_name(pid_t pid)
{
    struct sl_process_name name = {.text = "another process"};
    char path[32], program[17] = ""; /* the kernel truncates process names to 15 bytes */
    if (pid == 0)
        return name;
    snprintf(path, sizeof(path), "/proc/%d/comm", (int)pid);
    FILE *file = fopen(path, "re");
    bool has_program = file != NULL && fgets(program, sizeof(program), file) != NULL;
    if (file != NULL)
        fclose(file);
    program[strcspn(program, "\n")] = '\0';
    sl_utf8_sanitize(program, sizeof(program), program);
    snprintf(name.text, sizeof(name.text), has_program ? "process %d (%s)" : "process %d", (int)pid,
             program);
    return name;
}

/* ---- Signals and standard descriptors ---- */

/*
 * Exit with status 0 as PID 1. A forked child inherits this handler and exits with 128 + signal, so
 * that its interrupted work does not look successful.
 */
static void exit_on_signal(int number)
{
    _exit(getpid() == 1 ? 0 : 128 + number);
}

void sl_process_exit_on_signals(void)
{
    if (getpid() != 1)
        return;
    signal(SIGTERM, exit_on_signal);
    signal(SIGINT, exit_on_signal);
}

void sl_process_ensure_stdio(void)
{
    /*
     * Open stdin and stdout in the wrong direction, so that using them still fails as if they were
     * closed. Writes to stderr are discarded.
     */
    static const int modes[] = {O_WRONLY, O_RDONLY, O_WRONLY};
    for (int fd = 0; fd < 3; fd++) {
        /*
         * open() returns the lowest free number, which is `fd`. Fall back to "/" if there is no
         * /dev.
         */
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", modes[fd]) < 0)
            open("/", O_RDONLY | O_DIRECTORY);
    }
}

/* ---- Privileges ---- */

#define DEPTH_MAX 40 /* limit on nested directories and symbolic links in a path */

int sl_privilege_drop_except(uint64_t keep)
{
    return sl_privilege_drop_keep_permitted(keep, 0);
}

int sl_privilege_drop_keep_permitted(uint64_t keep, uint64_t reserve)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 || syscall(SYS_capget, &header, sets) != 0)
        return -errno;
    for (unsigned i = 0; i < _LINUX_CAPABILITY_U32S_3; i++) {
        sets[i].permitted &= (uint32_t)((keep | reserve) >> 32 * i);
        sets[i].effective = sets[i].permitted & (uint32_t)(keep >> 32 * i);
        sets[i].inheritable = 0;
    }
    return syscall(SYS_capset, &header, sets) == 0 ? 0 : -errno;
}

int sl_privilege_set_effective(uint64_t effective)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, sets) != 0)
        return -errno;
    for (unsigned i = 0; i < _LINUX_CAPABILITY_U32S_3; i++)
        sets[i].effective = sets[i].permitted & (uint32_t)(effective >> 32 * i);
    return syscall(SYS_capset, &header, sets) == 0 ? 0 : -errno;
}

static bool has_trusted_owner(int fd, uid_t untrusted_uid)
{
    struct stat file;
    return fstat(fd, &file) == 0 &&
           (file.st_uid == 0 || file.st_uid == geteuid() ||
            (untrusted_uid != SL_ANY_USER && file.st_uid != untrusted_uid));
}

static int open_entry(int dir_fd, const char *name, int flags)
{
    const int fd = openat(dir_fd, name, flags | O_NOFOLLOW | O_CLOEXEC, 0644);
    return fd >= 0 ? fd : -errno;
}

/*
 * Resolve the path one component at a time to check each symbolic link. openat2() could only reject
 * all links, including /var/run, and systemd's RestrictSUIDSGID blocks it.
 */
static int open_path(int from, const char *path, int flags, uid_t untrusted_uid, int depth)
{
    char head[PATH_MAX], tail[PATH_MAX], target[PATH_MAX] = "";
    if (strcmp(path, ".") == 0 || path[strspn(path, "/")] == '\0')
        return open_entry(from, path, flags);
    if (depth == DEPTH_MAX)
        return -ELOOP;
    snprintf(head, sizeof(head), "%s", path);
    snprintf(tail, sizeof(tail), "%s", path);
    const int dir_fd =
        open_path(from, dirname(head), O_PATH | O_DIRECTORY, untrusted_uid, depth + 1);
    if (dir_fd < 0)
        return dir_fd;
    const char *name = basename(tail);
    const int entry = open_entry(dir_fd, name, O_PATH);
    int fd = -ELOOP;
    if (entry < 0 || readlinkat(entry, "", target, sizeof(target) - 1) < 0)
        fd = open_entry(dir_fd, name, flags);
    else if (has_trusted_owner(entry, untrusted_uid) && has_trusted_owner(dir_fd, untrusted_uid))
        fd = open_path(dir_fd, target, flags, untrusted_uid, depth + 1);
    if (entry >= 0)
        close(entry);
    close(dir_fd);
    return fd;
}

int sl_privilege_open_trusted_path(const char *path, int flags, uid_t untrusted_uid)
{
    struct stat file = {.st_mode = 0};
    const int fd = open_path(AT_FDCWD, path, flags | O_NONBLOCK | O_NOCTTY, untrusted_uid, 0);
    if (fd < 0 || (fstat(fd, &file) == 0 && S_ISREG(file.st_mode)))
        return fd;
    close(fd);
    return S_ISDIR(file.st_mode) ? -EISDIR : -EINVAL;
}

void sl_process_close_fds_except(const int *keep, size_t count)
{
    int last = STDERR_FILENO;
    for (size_t i = 0; i < count; i++)
        last = SL_MAX(keep[i], last);
    for (int fd = STDERR_FILENO + 1; fd < last; fd++) {
        size_t i = 0;
        while (i < count && keep[i] != fd)
            i++;
        if (i == count)
            close(fd);
    }
    close_range((unsigned)last + 1, ~0u, 0);
}

void sl_process_close_other_fds(int keep_fd1, int keep_fd2)
{
    sl_process_close_fds_except((const int[]){keep_fd1, keep_fd2}, 2);
}
