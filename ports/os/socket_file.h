/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The file of a UNIX socket stays when its process is killed, and is in the way of the next one. */
#include <sys/cdefs.h>

__BEGIN_DECLS

#define SL_SOCKET_FILE_WHY 96

/* Frees `path` for a new socket: removes a socket that no process serves, and nothing else. Returns
 * 0; or -errno, with what is there in `errbuf`: "process 12 (starlingd) listens there". */
int sl_socket_file_clear(const char *path, char errbuf[SL_SOCKET_FILE_WHY]);

/* Connects without waiting. type: such as SOCK_STREAM. Returns the descriptor or -errno. */
int sl_socket_file_dial(const char *path, int type);

/* Two jobs for the opener (broker.h). The first returns a descriptor that only identifies the file
 * (O_PATH), the second 0. Both fail with -ENOTSOCK if the file is no socket. */
int sl_socket_file_find(const char *path, const void *none);
int sl_socket_file_remove(const char *path, const void *none);

__END_DECLS
