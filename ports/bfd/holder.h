/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A process that keeps the newest link with bfdd open a moment longer than the node lives, even if
 * the node is killed. When a link ends, bfdd moves its sessions to another link without notifying
 * BGP. Without another link, bfdd runs them itself, and reports them down to BGP as soon as a node
 * connects again. All links of a process end at once, and FRR notices that in any order, so one
 * link needs another owner. */
#include <sys/cdefs.h>

__BEGIN_DECLS

/* Starts the holder; call it before the process has threads or secrets. Returns the descriptor for
 * passing links to it, or -errno. Once all copies of that descriptor are closed, the holder waits
 * up to a second for bfdd to move its sessions, and exits. */
int sl_bfdd_holder_start(void);

/* The holder keeps `link` open instead of the previous link. Does nothing if `holder` < 0. */
void sl_bfdd_holder_give(int holder, int link);

__END_DECLS
