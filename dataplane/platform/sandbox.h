/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Limits what somebody could do who takes over a running node through a packet or a client. Control
 * thread. */
#include <stdint.h>
#include <sys/types.h>

#include "dataplane/config/options.h"
#include "dataplane/datapath/reclaim.h"
#include "ports/device/spec.h"

__BEGIN_DECLS

#define SL_NOBODY 65534 /* user and group; an image may have no name for them */

struct sl_sandbox {
    uid_t user; /* whom the node becomes */
    gid_t group;
};

/* Chooses the user. Call it before the process has threads. 0, or -errno after logging one line. */
int sl_sandbox_prepare(struct sl_sandbox *sandbox, const struct sl_options *options);

/* Gives up for good, in all threads, what a node needs only to start. Threads that are made later
 * are limited as well. What this kernel or container does not allow is logged, and the node runs
 * on. 0, or -errno after logging one line: the node cannot become the configured user. */
int sl_sandbox_enter(const struct sl_sandbox *sandbox, const struct sl_options *options,
                     struct sl_reclaim *reclaim);

/* ---- two steps of sl_sandbox_enter(), which tests take singly ---- */

/* Gives up all capabilities except those in `keep` (bit n: capability n), for good and in all
 * threads, also in the helper of `reclaim`. Where the kernel has Landlock, the threads also lose
 * all access to other processes. The caller is registered with liburcu, and offline. No other
 * thread may start one meanwhile. 0 or -errno; -ETIMEDOUT: a thread blocks signals, and has kept
 * its own. */
int sl_capabilities_keep(uint64_t keep, struct sl_reclaim *reclaim);

/* Limits all threads for good to the system calls that a running node makes. Any other call fails
 * with EPERM, and the kernel logs it (audit type 1326, with the call's number). ports: a bit for
 * the enum sl_port_kind of each port. 0 or -errno. */
int sl_system_calls_limit(unsigned ports);

__END_DECLS
