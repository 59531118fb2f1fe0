/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Process setup and privilege management. */
#include <stdint.h>
#include <sys/types.h>

__BEGIN_DECLS

/* A process description for messages, such as "process 12 (starlingd)". */
struct sl_process_name {
    char text[48];
};

/*
 * Describe a process. PID 0, which the kernel reports for a process in another PID namespace,
 * yields "another process".
 */
struct sl_process_name sl_process_name(pid_t pid);

/*
 * Open any of descriptors 0 to 2 that are closed, so that a file opened later cannot become stdout
 * or stderr. Call this first in main().
 */
void sl_process_ensure_stdio(void);

/*
 * If running as PID 1, install handlers that exit on SIGTERM and SIGINT. The kernel ignores
 * unhandled signals for a container's init process.
 */
void sl_process_exit_on_signals(void);

/* ---- Privileges ---- */

/* Bit mask for one capability, such as SL_CAP_BIT(CHOWN). Requires <linux/capability.h>. */
#define SL_CAP_BIT(name) (1ull << CAP_##name)
#define SL_ANY_USER      ((uid_t) - 1)

/*
 * Drop all of the calling thread's capabilities except `keep`, and set no_new_privs.
 * Async-signal-safe. Return 0 or -errno.
 */
int sl_privilege_drop_except(uint64_t keep);

/*
 * Like sl_privilege_drop_except(), but also leave `reserve` in the permitted set, so that a later
 * call can make it effective.
 */
int sl_privilege_drop_keep_permitted(uint64_t keep, uint64_t reserve);

/* Make only these of the permitted capabilities effective. Return 0 or -errno. */
int sl_privilege_set_effective(uint64_t effective);

/*
 * Open a regular file, creating it with mode 0644 if requested. Fail with -ELOOP if the user
 * `untrusted_uid` owns a symbolic link in the path or the directory that contains the link.
 * SL_ANY_USER matches every user, but root and the current user are always trusted. Return a
 * descriptor or -errno.
 */
int sl_privilege_open_trusted_path(const char *path, int flags, uid_t untrusted_uid);

/*
 * Close all descriptors except the standard ones and these two. Either may be -1.
 * Child processes call this so that they do not keep the daemon's descriptors open after it
 * exits.
 */
void sl_process_close_other_fds(int keep_fd1, int keep_fd2);

/* Like sl_process_close_other_fds(), but keep `count` descriptors. */
void sl_process_close_fds_except(const int *keep, size_t count);

__END_DECLS
