/* SPDX-License-Identifier: BSD-3-Clause */
/* Lock files based on flock(2). */
#include "ports/os/files/lock_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define RETRY_MS 20

/*
 * Open or create the lock file. Reject it if another non-root user owns or can open it, because
 * that user could hold the lock. Also reject a hard link, because the holder writes to the file.
 */
static int open_private_file(const char *path)
{
    struct stat file;
    int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    int error = fstat(fd, &file) != 0 ? errno : 0;
    if (error == 0 && ((file.st_uid != 0 && file.st_uid != geteuid()) ||
                       (file.st_mode & 077) != 0 || file.st_nlink > 1))
        error = EPERM;
    if (error == 0)
        return fd;
    close(fd);
    return -error;
}

/*
 * Return true if `path` still refers to `fd`. The previous holder may have removed the file after
 * this process opened it.
 */
static bool is_still_linked(const char *path, int fd)
{
    struct stat ours, on_disk;
    return fstat(fd, &ours) == 0 && stat(path, &on_disk) == 0 && ours.st_ino == on_disk.st_ino &&
           ours.st_dev == on_disk.st_dev;
}

/*
 * Record this process's name in the lock file, because the kernel does not identify a lock holder
 * in another container.
 */
static void write_lock_holder(int fd)
{
    const struct sl_process_name self = sl_process_name(getpid());
    ssize_t written = pwrite(fd, &self, sizeof(self), 0);
    (void)written; /* best effort; the name is used only in messages */
}

static struct sl_process_name read_lock_holder(int fd)
{
    struct sl_process_name holder;
    bool is_named = pread(fd, &holder, sizeof(holder), 0) == sizeof(holder);
    holder.text[sizeof(holder.text) - 1] = '\0';
    return is_named ? holder : sl_process_name(0);
}

int sl_lock_file_acquire(const char *path, int timeout_ms, struct sl_process_name *holder)
{
    const struct timespec pause = {.tv_nsec = RETRY_MS * 1000000};
    for (;; timeout_ms -= RETRY_MS) {
        int fd = open_private_file(path);
        if (fd < 0)
            return fd;
        if (flock(fd, LOCK_EX | LOCK_NB) == 0 && is_still_linked(path, fd)) {
            write_lock_holder(fd);
            return fd;
        }
        *holder = read_lock_holder(fd);
        close(fd);
        if (timeout_ms <= 0)
            return -EBUSY;
        nanosleep(&pause, NULL);
    }
}

void sl_lock_file_release(const char *path, int fd)
{
    unlink(path);
    close(fd);
}
