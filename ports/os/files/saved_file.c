/* SPDX-License-Identifier: BSD-3-Clause */
/* Crash-safe updates of an open state file. */
#include "ports/os/files/saved_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/macros.h"
#include "ports/os/process.h"

int sl_saved_file_open(const char *path)
{
    /* Create the file as private, because any user who can read it could also hold its lock. */
    const mode_t mask = umask(077);
    int fd = sl_privilege_open_trusted_path(path, O_RDWR | O_CREAT, SL_ANY_USER);
    umask(mask);
    if (fd == -EROFS) /* a read-only file can still supply the saved state */
        fd = sl_privilege_open_trusted_path(path, O_RDONLY, SL_ANY_USER);
    if (fd < 0)
        return fd;
    (void)fchmod(fd, 0600); /* tighten the permissions of an existing file */
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    int error = errno;
    close(fd);
    return -error;
}

static int pwrite_all_and_sync(int fd, const char *text, size_t bytes, off_t at)
{
    while (bytes > 0) {
        ssize_t written = pwrite(fd, text, bytes, at);
        /* EBADF means that the file was opened read-only, because its file system is read-only. */
        if (written < 0)
            return errno == EBADF ? -EROFS : -errno;
        text += written;
        bytes -= (size_t)written;
        at += written;
    }
    return fsync(fd) == 0 ? 0 : -errno;
}

/*
 * Append the new text after the old, then write it again at offset 0 and truncate. One complete
 * copy exists at all times, and the second write needs no additional disk space.
 */
int sl_saved_file_write(int fd, const char *text, size_t bytes)
{
    struct stat old;
    if (fstat(fd, &old) != 0)
        return -errno;
    if (old.st_nlink == 0)
        return -ENOENT;
    off_t append_offset = SL_MAX(old.st_size, (off_t)bytes);
    int error = pwrite_all_and_sync(fd, "\n", 1, append_offset);
    if (error == 0)
        error = pwrite_all_and_sync(fd, text, bytes, append_offset + 1);
    if (error != 0) { /* remove the partial copy, such as on a full disk */
        (void)!ftruncate(fd, old.st_size);
        return error;
    }
    error = pwrite_all_and_sync(fd, text, bytes, 0);
    if (error == 0 && (ftruncate(fd, (off_t)bytes) != 0 || fsync(fd) != 0))
        error = -errno;
    return error;
}

const char *sl_saved_file_strerror(int error)
{
    if (error == -ETIMEDOUT)
        return "the disk is not responding";
    return error == -EWOULDBLOCK ? "another node is using the file" : strerror(-error);
}
