/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node on another program's port. It lies in a handle (lib/embed/embedded.h), so it is all zero
 * after its end. */
#include "dataplane/datapath/runtime.h"
#include "dataplane/embed/changes.h"
#include "dataplane/embed/control.h"
#include "dataplane/modules/bfd/bfd_peers.h"
#include "lib/embed/embedded.h"
#include "lib/starling/dpdk.h"

/* The place of one worker. */
struct sl_dpdk_seat {
    struct sl_dpdk *dpdk;
    uintptr_t thread; /* the worker's thread, which stores it; any thread loads it. 0: none */
    const struct rte_eth_rxtx_callback
        *queue_watches[SL_PLANES]; /* NULL: nothing watches its TX queue there */
};

enum { SL_WANTED_NONE, SL_WANTED_WRITTEN, SL_WANTED_READY };

/* An address whose MAC a thread did not find, and that worker 0 is to resolve. */
struct sl_wanted_mac {
    uint32_t state; /* all threads change it, atomically */
    uint8_t ip[16];
    uint32_t plane;
    uint64_t due_ns; /* worker 0's own */
} __attribute__((aligned(SL_CACHE_LINE)));

/* How the node sends through one of the program's ports. */
struct sl_dpdk_outlet {
    struct sl_dpdk *dpdk;
    const struct sl_port *port;
    /* These three are those of the options. */
    uint16_t first_queue;
    uint16_t (*transmit)(void *context, uint16_t worker, struct rte_mbuf **packets, uint16_t count);
    void *context;
};

struct sl_dpdk {
    struct sl_node node; /* its engine runs in worker 0 */
    struct sl_runtime runtime;
    struct sl_config config;
    struct sl_key_store *sealing; /* NULL: frames are in the clear */
    struct sl_node_trust *trust;  /* NULL: nobody signs anything */
    struct sl_changes changes;    /* changes that the program makes to the node */
    struct sl_dpdk_control *control;
    struct sl_bfd_peers peers;
    struct sl_wanted_mac wanted;
    struct sl_dpdk_seat seats[SL_DPDK_WORKERS_MAX];
    bool exists;
    bool watches_port;
    bool has_rcu; /* as in struct sl_dpdk_options */
    struct sl_dpdk_outlet outlets[SL_PLANES];
    struct sl_port_sampler samplers[SL_PLANES];

    struct sl_guard program_guard; /* passes the reason of a failure on to the program, once */
    bool has_why_off;              /* stored by the thread that failed, after `why_off` */
    char why_off[SL_ERRBUF_SIZE];
};

/* Never 0. */
static inline uintptr_t sl_dpdk_thread(void)
{
    return (uintptr_t)pthread_self();
}
