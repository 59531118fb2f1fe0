/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* EAL, the packet pools and the open port, made from the operator's options. Control thread. */
#include <rte_mempool.h>

#include "dataplane/config/options.h"
#include "ports/device/port.h"
#include "ports/net/net.h"

__BEGIN_DECLS

/* One plane's part. */
struct sl_platform {
    const struct sl_options *options;
    struct rte_mempool *packets[SL_WORKERS_MAX]; /* each worker's, on its NUMA node */
    struct sl_port port;
    struct sl_net net;
    unsigned workers;   /* threads, lanes and queue pairs: one with the engine, and the others */
    uint32_t needed_mb; /* only of the first plane: what the whole node may take of eal.memory */
};

/* 0, or -errno after logging one line; then nothing is left. Both arrays have an entry for each of
 * `count` planes. Of two ports one may be lost. */
int sl_platform_open(struct sl_platform *all, struct sl_options *const *options, uint32_t count);

/* The checks of sl_platform_open() that change nothing, for use in its place. The first fills `all`
 * and checks that eal.memory is enough; the second then checks devices and CPUs. 0, or -errno
 * after logging. */
int sl_platform_plan(struct sl_platform *all, struct sl_options *const *options, uint32_t count);
int sl_platform_check_machine(const struct sl_platform *all, uint32_t count);

/* Closes the port and opens it on the interface that has its name now. Workers must not use it, nor
   hold its packets. missed: frames that the old port lost. 0, or -errno after logging one line;
   then the port is closed. */
int sl_platform_reopen(struct sl_platform *s, uint64_t missed);

/* The runtime must be closed: a packet that did not come back is a leak, and an assertion fails. */
void sl_platform_close(struct sl_platform *all, uint32_t count);

__END_DECLS
