/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Root's rights one by one (capabilities(7)). Control thread. */
#include <stdint.h>

#include "dataplane/datapath/reclaim.h"

__BEGIN_DECLS

/* Gives up all capabilities except those in `keep` (bit n: capability n), for good and in all
 * threads, also in the helper of `reclaim`. Where the kernel has Landlock, the threads also lose
 * all access to other processes. The caller is registered with liburcu, and offline. No other
 * thread may start one meanwhile. 0 or -errno; -ETIMEDOUT: a thread blocks signals, and has kept
 * its own. */
int sl_capabilities_keep(uint64_t keep, struct sl_reclaim *reclaim);

__END_DECLS
