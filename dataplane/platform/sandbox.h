/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Privilege dropping, Landlock, and seccomp, which limit the damage if a running node is
 * compromised. Runs on the control thread.
 */
#include <stdint.h>
#include <sys/types.h>

#include "dataplane/config/options.h"
#include "dataplane/datapath/reclaim.h"

__BEGIN_DECLS

/* UID and GID of `nobody`, hardcoded because a container image may have no passwd entry for it. */
#define SL_NOBODY 65534

struct sl_sandbox {
    uid_t user; /* user to switch to */
    gid_t group;
};

/* Look up the user. Call before any threads exist. Return 0, or log the error and return -errno. */
int sl_sandbox_prepare(struct sl_sandbox *sandbox, const struct sl_options *options);

/*
 * Permanently drop startup privileges in all current and future threads. If the kernel or container
 * does not support a step, log a warning and continue. Return -errno only if the switch to an
 * explicitly configured user fails.
 */
int sl_sandbox_enter(const struct sl_sandbox *sandbox, const struct sl_options *options,
                     struct sl_reclaim *reclaim);

/* ---- Steps of sl_sandbox_enter(), exposed for tests ---- */

/*
 * Permanently drop all capabilities except the bitmask `keep` in every thread, including that of
 * `reclaim`. With Landlock, also revoke access to other processes. The caller must be registered
 * with RCU and offline, and no threads may be created concurrently. Return 0 or -errno; -ETIMEDOUT
 * means that a thread blocks signals and has kept its capabilities.
 */
int sl_sandbox_limit_capabilities(uint64_t keep, struct sl_reclaim *reclaim);

/*
 * Install the seccomp allowlist in all threads. Other system calls fail with EPERM and are logged
 * by the kernel (audit type 1326). `ports` is a bitmask of the sl_port_kind values in use. Return 0
 * or -errno.
 */
int sl_sandbox_limit_syscalls(unsigned ports);

__END_DECLS
