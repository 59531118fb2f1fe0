/* SPDX-License-Identifier: BSD-3-Clause */
/* libstarling-dpdk with one worker, which polls one queue pair. */
#include <err.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <stdlib.h>

#include "bench/rate/session.h"
#include "bench/replicate/replica.h"
#include "dataplane/datapath/packet_pool.h"

#define PACKETS       8191
/* EAL memory: for everything but the store, and for each member's key, and for each session. */
#define BASE_MB       96
#define KEY_BYTES     640ull
#define SESSION_BYTES 240ull

static uint16_t transmit(void *context, uint16_t worker, struct rte_mbuf **packets, uint16_t count)
{
    struct bench_replica *replica = context;
    /* Count first, because the driver frees the packets that it accepts. */
    for (uint16_t i = 0; i < count; i++)
        replica->sent_bytes += packets[i]->pkt_len;
    const uint16_t sent = rte_eth_tx_burst(replica->port.ethdev_id, worker, packets, count);
    for (uint16_t i = sent; i < count; i++)
        replica->sent_bytes -= packets[i]->pkt_len;
    return sent;
}

/* Do not detach the node, because after an error a producer can still be using its write queue. */
static void close_port(int status, void *context)
{
    struct bench_replica *replica = context;
    (void)status;
    sl_dpdk_end(replica->dpdk, 0);
    sl_port_close(&replica->port);
}

static void start_eal(struct bench_replica *replica)
{
    char device[512];
    if (sl_port_spec_eal_argument(&replica->spec, 1, device, sizeof(device)) != 0)
        errx(2, "--port %s: too long; remove some options", replica->spec.text);
    const uint64_t bytes = replica->keys * (replica->has_table ? SESSION_BYTES : KEY_BYTES);
    const struct bench_eal eal = {
        .lcores = 1, .memory_mb = BASE_MB + (uint32_t)(bytes >> 20), .device = device};
    if (bench_eal_start(&eal, replica->argv, &replica->hugepages) != 0)
        exit(1);
}

void bench_replica_dpdk_open(struct bench_replica *replica)
{
    start_eal(replica);
    struct sl_port_config config = {
        .spec = replica->spec, .queues = 1, .udp_port = replica->address.port};
    config.v6.set = !sl_endpoint_is_v4(&replica->address);
    memcpy(config.v6.ip, replica->address.ip, sizeof(config.v6.ip));
    config.pool[0] = sl_packet_pool_create("packets", PACKETS, RTE_ETHER_MAX_LEN, SOCKET_ID_ANY);
    if (config.pool[0] == NULL)
        errx(1, "cannot allocate packet buffers: %s", rte_strerror(rte_errno));
    if (sl_port_open(&replica->port, &config) != 0)
        exit(1);
    on_exit(close_port, replica);
    replica->packets = config.pool[0];
}

void bench_replica_dpdk_create_node(struct bench_replica *replica,
                                    const struct sl_node_options *options)
{
    char errbuf[SL_ERRBUF_SIZE];
    const struct sl_dpdk_options attachment = {
        .size_bytes = sizeof(attachment),
        .node = options,
        .v4.prefix_bits = 24,
        .v6.prefix_bits = 64,
        .packets = replica->packets,
        .port_id = replica->port.ethdev_id,
        .workers = 1,
        .transmit = transmit,
        .context = replica,
    };
    if (sl_dpdk_attach(&attachment, &replica->dpdk, errbuf) != 0)
        errx(1, "cannot create the node: %s", errbuf);
    const int rc = sl_dpdk_begin(replica->dpdk, 0);
    if (rc != 0)
        errx(1, "cannot start the worker: %s", strerror(-rc));
    replica->node = sl_dpdk_node(replica->dpdk);
}

uint64_t bench_replica_dpdk_heap_bytes(void)
{
    struct rte_malloc_socket_stats stats;
    uint64_t bytes = 0;
    for (unsigned i = 0; i < rte_socket_count(); i++) {
        if (rte_malloc_get_socket_stats(rte_socket_id_by_idx(i), &stats) == 0)
            bytes += stats.heap_allocsz_bytes;
    }
    return bytes;
}

bool bench_replica_dpdk_poll(struct bench_replica *replica)
{
    struct rte_mbuf *packets[BENCH_REPLICA_BURST];
    const uint16_t count =
        rte_eth_rx_burst(replica->port.ethdev_id, 0, packets, BENCH_REPLICA_BURST);
    rte_pktmbuf_free_bulk(packets, sl_dpdk_rx(replica->dpdk, 0, packets, count));
    return sl_dpdk_poll(replica->dpdk, 0);
}
