/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Limits what somebody could do who takes over a running node through a packet or a client. Control
 * thread. */
#include <sys/types.h>

#include "dataplane/config/options.h"
#include "dataplane/datapath/reclaim.h"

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
