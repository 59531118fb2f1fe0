/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A file in which a node keeps something for its next start. It stays open, because a node in its
 * sandbox can open no file to write. Open it while no other thread makes files.
 */
#include <stddef.h>

#include <sys/cdefs.h>

__BEGIN_DECLS

/* Opens the file, or makes it, for this process alone. On a read-only file system a file that is
 * there can be read, and writing fails. Returns the descriptor; -EWOULDBLOCK: another process uses
 * it; -ELOOP: the path has a symbolic link that another user controls; or another -errno. */
int sl_saved_file_open(const char *path);

/* Replaces the text. At each moment the file has every line of the old text or of the new one, the
 * new one last, so nothing is lost if the machine stops. 0; -ENOENT: the file was deleted; or
 * another -errno. */
int sl_saved_file_write(int fd, const char *text, size_t bytes);

/* Describes an error of these functions, or -ETIMEDOUT of the thread that writes. */
const char *sl_saved_file_reason(int error);

__END_DECLS
