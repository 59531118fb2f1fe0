/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Creates the shared memory and forks the VIP process. */
#include "dataplane/modules/lease/vip_proc/vip_proc.h"

__BEGIN_DECLS

/* Create the loader's mailbox to the process, before the broker starts. Return 0 or -errno. */
int sl_vip_proc_open_posts(const struct sl_options *options);

/* In the loader, give the process the groups of a reload. Return false if that has failed. */
bool sl_vip_proc_post_groups(const struct sl_options *fresh);

/*
 * Map the lease deadlines, and fork the VIP process if any group needs it. On return, any fence
 * from a previous run has been replaced by one that blocks all VIPs. Call before any threads or
 * secrets exist. Return 0, or log the error and return -errno.
 */
int sl_vip_proc_start(struct sl_vip_proc *vip_proc, const struct sl_options *options);

__END_DECLS
