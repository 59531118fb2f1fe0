/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Helpers for UNIX socket files, including stale ones left by a killed process. */
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_SOCKET_FILE_ERRBUF_SIZE 96

/*
 * Remove `path` if it is a socket with no listener. Return 0 if the path is now free, or -errno
 * with a message in `errbuf`.
 */
int sl_socket_file_remove_stale(const char *path, char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE]);

/* Connect a nonblocking socket of the given type. Return the descriptor or -errno. */
int sl_socket_file_connect(const char *path, int type);

/*
 * Broker jobs (broker.h) that open a socket file with O_PATH, and remove it. Both return -ENOTSOCK
 * for any other type of file.
 */
int sl_socket_file_open_path_job(const char *path, const void *unused);
int sl_socket_file_remove(const char *path, const void *unused);

__END_DECLS
