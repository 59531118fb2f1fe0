/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * State files that persist across restarts. They stay open, because the sandbox prevents opening
 * files for writing. Opening one changes the umask, so no other thread may create files meanwhile.
 */
#include <stddef.h>

#include <sys/cdefs.h>

__BEGIN_DECLS

/*
 * Open or create the file and lock it. On a read-only file system, an existing file is opened for
 * reading. Return a descriptor, -EWOULDBLOCK if another process has the lock, -ELOOP if another
 * user controls a symbolic link in the path, or another -errno.
 */
int sl_saved_file_open(const char *path);

/*
 * Replace the contents. After a crash at any point, the file has every old line or every new line,
 * with the new ones last. Return 0, -ENOENT if the file was deleted, or another -errno.
 */
int sl_saved_file_write(int fd, const char *text, size_t bytes);

/* Describe an error from these functions, or -ETIMEDOUT from the disk thread. */
const char *sl_saved_file_strerror(int error);

__END_DECLS
