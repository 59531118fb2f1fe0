/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Sets up the EAL, mbuf pools, and ports from the options. Runs on the control thread. */
#include <rte_mempool.h>

#include "dataplane/config/options.h"
#include "ports/packet_io/device/port.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

/* Resources of one plane. */
struct sl_platform {
    const struct sl_options *options;
    struct rte_mempool *packets[SL_WORKERS_MAX]; /* each worker's pool, on its NUMA node */
    struct sl_port port;
    struct sl_net net;
    unsigned workers;   /* number of packet cores, including the engine core */
    uint32_t needed_mb; /* estimated DPDK memory for the whole node; set in plane a only */
};

/*
 * Initialize the EAL and open the ports of `count` planes. With two planes, one device may be
 * missing. On failure, log the error, release everything, and return -errno. An unlogged -EAGAIN
 * from sl_eal_start() means that the caller must re-execute the program.
 */
int sl_platform_open(struct sl_platform *platforms, struct sl_options *const *options,
                     uint32_t count);

/*
 * The side-effect-free checks of sl_platform_open(). The first fills in `platforms` and checks
 * eal.memory; the second then checks devices and CPUs. Return 0, or log the error and return
 * -errno.
 */
int sl_platform_plan_memory(struct sl_platform *platforms, struct sl_options *const *options,
                            uint32_t count);
int sl_platform_check_devices(const struct sl_platform *platforms, uint32_t count);

/*
 * Close the port and reopen it by name. Workers must not be using it or holding its mbufs. `missed`
 * carries over the old port's RX miss count. Return 0, or log the error and return -errno.
 */
int sl_platform_reopen(struct sl_platform *platform, uint64_t missed);

/* Stop and start the device, which no worker may be using. Return like sl_platform_reopen(). */
int sl_platform_restart_port(struct sl_platform *platform);

/* Make the port receive neighbor discovery for the IPv6 VIPs that the options now have. */
void sl_platform_update_filters(struct sl_platform *platform);

/*
 * Close the ports and free the pools. Close the runtime first. An assertion fails if an mbuf has
 * leaked, unless the port has `keeps_mbufs` set.
 */
void sl_platform_close(struct sl_platform *platforms, uint32_t count);

__END_DECLS
