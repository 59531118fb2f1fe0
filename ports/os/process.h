/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What a program does to its own process. */
#include <stdint.h>
#include <sys/types.h>

__BEGIN_DECLS

/* A process as messages name it: "process 12 (starlingd)". */
struct sl_process_name {
    char text[48];
};

/* Pid 0 yields "another process": the kernel gives no id for a process in another container. */
struct sl_process_name sl_process_name(pid_t pid);

/* Opens those of the descriptors 0 to 2 that are closed, so that no file that the program opens
 * later gets the number to which errors are written. main() calls this before anything else. */
void sl_standard_files_fill(void);

/* Makes SIGTERM and SIGINT end process 1 of a container, for which the kernel ignores signals that
 * have no handler. Does nothing in another process. */
void sl_process_end_on_signals(void);

/* ---- using root's rights with care ---- */

#define SL_CAN(name) (1ull << CAP_##name) /* needs <linux/capability.h> */
#define SL_ANY_USER  ((uid_t)-1)

/* The calling thread gives up all capabilities except those in `keep`, and no program that it runs
 * gets them back. A signal handler may call it. 0 or -errno. */
int sl_privilege_keep(uint64_t keep);

/* Like sl_privilege_keep(), but also retains `reserve`, without effect until a later call keeps it.
 */
int sl_privilege_reserve(uint64_t keep, uint64_t reserve);

/* Opens a regular file like open(2), with mode 644 if it is created. Fails with -ELOOP at a
 * symbolic link that belongs to `suspect`, or lies in a folder that does. Root and this process's
 * user are never suspect. Returns the descriptor or -errno. */
int sl_privilege_open(const char *path, int flags, uid_t suspect);

/* Closes all descriptors except the standard ones and these two, which may be -1. A child of the
 * node calls it, because the node's descriptors would otherwise seem to be in use after its end. */
void sl_privilege_close_others(int one, int other);

__END_DECLS
