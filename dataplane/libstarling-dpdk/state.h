/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * State of an embedded DPDK node. It is allocated as a handle (lib/libstarling/embedded.h), so it
 * reads as all zeros after detach.
 */
#include "dataplane/datapath/runtime.h"
#include "dataplane/libstarling-dpdk/command_channel.h"
#include "dataplane/libstarling-dpdk/control.h"
#include "dataplane/libstarling-dpdk/group_carrier.h"
#include "dataplane/libstarling-dpdk/write_queue.h"
#include "dataplane/modules/bfd/bfd_peers.h"
#include "lib/libstarling/embedded.h"
#include "lib/starling/dpdk.h"
#include "ports/modules/lease/port_prober.h"
#include "ports/programs/notice/companion.h"

/* Binding of a worker to an application thread. */
struct sl_dpdk_worker_slot {
    struct sl_dpdk *dpdk;
    uintptr_t thread; /* the worker's thread, or 0; accessed atomically */
    /* TX callbacks that detect use of this worker's queues by another thread, or NULL. */
    const struct rte_eth_rxtx_callback *queue_watches[SL_PLANES];
};

enum { SL_MAC_REQUEST_NONE, SL_MAC_REQUEST_WRITING, SL_MAC_REQUEST_READY };

/* A request from any thread for worker 0 to resolve a next hop. */
struct sl_mac_request {
    uint32_t state; /* accessed atomically */
    uint8_t ip[16];
    uint32_t plane;
    uint64_t due_ns; /* earliest time of the next resolution; private to worker 0 */
} __attribute__((aligned(SL_CACHE_LINE)));

/* TX settings for one of the application's ports. */
struct sl_dpdk_tx_port {
    struct sl_dpdk *dpdk;
    const struct sl_port *port;
    /* Copied from struct sl_dpdk_options. */
    uint16_t first_queue;
    uint16_t (*transmit)(void *context, uint16_t worker, struct rte_mbuf **packets, uint16_t count);
    void *context;
};

struct sl_dpdk {
    struct sl_node node; /* its engine runs in worker 0 */
    struct sl_runtime runtime;
    struct sl_config config;
    struct sl_key_store *sealing; /* NULL if encryption is off */
    struct sl_node_trust *trust;  /* NULL without signing or an authority */
    struct sl_command_channel command_channel;
    struct sl_write_queues write_queues;
    struct sl_dpdk_control *control;
    struct sl_bfd_peers peers;
    struct sl_port_prober probers[SL_PLANES];
    struct sl_group_carriers carriers;
    struct sl_companion companion;
    struct sl_mac_request mac_request;
    struct sl_dpdk_worker_slot slots[SL_DPDK_WORKERS_MAX];
    bool exists;
    bool watches_port;
    bool has_rcu; /* the application registers its threads with RCU itself */
    struct sl_dpdk_tx_port tx_ports[SL_PLANES];
    struct sl_port_sampler samplers[SL_PLANES];

    struct sl_guard program_guard; /* reports the first failure to the application */
    bool has_failed;               /* set with release ordering after `failure_reason` is written */
    char failure_reason[SL_ERRBUF_SIZE];
};

/* Return a nonzero identifier for the calling thread. */
static inline uintptr_t sl_dpdk_current_thread_id(void)
{
    return (uintptr_t)pthread_self();
}
