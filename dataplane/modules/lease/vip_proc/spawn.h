/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Creates the shared memory and forks the VIP process. */
#include "dataplane/modules/lease/vip_proc/vip_proc.h"

__BEGIN_DECLS

/* Maps the deadlines, and starts the process if a group needs it. When this returns, the fence of
 * an earlier life is replaced by a closed one. Call it before the process has threads or secrets.
 * 0, or -errno after logging one line. */
int sl_vip_proc_start(struct sl_vip_proc *vip_proc, const struct sl_options *options);

__END_DECLS
