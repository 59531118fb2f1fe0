/* SPDX-License-Identifier: BSD-3-Clause */
/* The node under test behind the kernel's UDP sockets, as with port.spec = udp. */
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <rte_ip.h>
#include <rte_lcore.h>
#include <rte_udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "bench/rate/peer_node.h"
#include "ports/device/udp_socket.h"
#include "ports/os/clocks.h"

#define LOOK_UP_MS 50 /* how often an idle server checks whether it should end */

struct bench_node_peer {
    struct bench_asker asker;
    struct bench_node *node;
    struct sl_udp_socket *socket;
    struct sl_endpoint member; /* the apparent sender */
    rte_be32_t asker_ip;       /* the loopback address, which a node refuses as a source */
    rte_be16_t asker_port;
    pthread_t thread;
    clockid_t clock; /* measures the server's CPU time */
    bool stop;       /* written by the asking thread, read by the server */
};

static struct rte_ipv4_hdr *ip_of(struct rte_mbuf *m)
{
    return rte_pktmbuf_mtod_offset(m, struct rte_ipv4_hdr *, sizeof(struct rte_ether_hdr));
}

/* Rewrites the headers, so that the frame seems to come from the member over a link. */
static void disguise(struct bench_node_peer *p, struct rte_mbuf *m)
{
    struct rte_ipv4_hdr *ip = ip_of(m);
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
    p->asker_ip = ip->src_addr;
    p->asker_port = udp->src_port;
    memcpy(&ip->src_addr, p->member.ip + sizeof(SL_V4_PREFIX), sizeof(ip->src_addr));
    memcpy(&ip->dst_addr, p->node->net.v4.address, sizeof(ip->dst_addr));
    udp->src_port = rte_cpu_to_be_16(p->member.port);
    udp->dst_port = rte_cpu_to_be_16(p->node->net.udp_port);
    udp->dgram_cksum = 0; /* none */
    ip->hdr_checksum = 0;
    ip->hdr_checksum = rte_ipv4_cksum(ip); /* the node's ring port has no checksum offload */
}

static uint16_t transmit(void *context, uint16_t queue, struct rte_mbuf **packets, uint16_t count)
{
    struct bench_node_peer *p = context;
    (void)queue;
    for (uint16_t i = 0; i < count; i++) {
        struct rte_ipv4_hdr *ip = ip_of(packets[i]);
        ip->dst_addr = p->asker_ip;
        ((struct rte_udp_hdr *)(ip + 1))->dst_port = p->asker_port;
    }
    uint16_t sent = sl_udp_socket_send(p->socket, packets, count);
    rte_pktmbuf_free_bulk(packets, sent);
    return sent;
}

static void *serve(void *argument)
{
    struct bench_node_peer *p = argument;
    struct sl_worker *w = p->node->workers[0].core;
    struct pollfd bell = {.fd = sl_udp_socket_bell(p->socket), .events = POLLIN};
    rte_thread_register(); /* gives the thread a packet cache */
    urcu_qsbr_register_thread();
    while (!__atomic_load_n(&p->stop, __ATOMIC_RELAXED)) {
        struct rte_mbuf *packets[SL_BURST];
        uint16_t count = sl_udp_socket_receive(p->socket, packets, SL_BURST);
        for (uint16_t i = 0; i < count; i++)
            disguise(p, packets[i]);
        sl_receiver_take(&w->receiver, packets, count, sl_clock_now(w->clock));
        sl_transmitter_flush(&w->transmitter);
        urcu_qsbr_thread_offline();
        if (count == 0)
            poll(&bell, 1, LOOK_UP_MS);
        urcu_qsbr_thread_online();
    }
    urcu_qsbr_unregister_thread();
    rte_thread_unregister();
    return NULL;
}

static int open_socket(struct bench_node_peer *p, uint16_t port)
{
    struct sl_udp_config udp = {.port = port,
                                .mac = p->node->net.mac,
                                .pool = p->node->packets,
                                .v4 = {.ip = {127, 0, 0, 1}, .set = true}};
    return sl_udp_socket_open(&p->socket, &udp);
}

static int start_thread(struct bench_node_peer *p, int cpu)
{
    pthread_attr_t attributes;
    cpu_set_t cpus;
    CPU_ZERO(&cpus);
    CPU_SET((size_t)cpu, &cpus);
    pthread_attr_init(&attributes);
    pthread_attr_setaffinity_np(&attributes, sizeof(cpus), &cpus);
    int error = pthread_create(&p->thread, &attributes, serve, p);
    pthread_attr_destroy(&attributes);
    return error == 0 ? -pthread_getcpuclockid(p->thread, &p->clock) : -error;
}

int bench_node_peer_run(struct bench_node *node, const struct bench_node_ping *ping, int cpu,
                        uint32_t ms, struct bench_peer_figure *out)
{
    static struct bench_node_peer p; /* one at a time */
    struct sl_transmitter *t = &node->workers[0].core->transmitter;
    uint64_t elapsed_ns = 0, answers = 0;
    p = (struct bench_node_peer){.node = node, .member = ping->from};
    int error = open_socket(&p, BENCH_NODE_PEER_PORT);
    if (error == 0)
        error = bench_asker_open(&p.asker, BENCH_NODE_PEER_PORT, ping->frame, ping->bytes);
    p.asker.senders = node->workers[0].frames.senders;
    p.asker.member = bench_member_at(ping->from.ip + sizeof(SL_V4_PREFIX));
    t->transmit = transmit;
    t->context = &p;
    if (error == 0)
        error = start_thread(&p, cpu);
    if (error != 0) {
        fprintf(stderr, "starling-bench: no node on 127.0.0.1: %s\n", strerror(-error));
        return -1;
    }
    uint64_t before_ns = sl_time_ns(p.clock);
    answers = bench_asker_run(&p.asker, ms, &elapsed_ns);
    uint64_t cpu_ns = sl_time_ns(p.clock) - before_ns;
    __atomic_store_n(&p.stop, true, __ATOMIC_RELAXED);
    pthread_join(p.thread, NULL);
    t->transmit = NULL;
    bench_asker_close(&p.asker);
    sl_udp_socket_close(p.socket);
    if (answers == 0)
        return -1;
    out->acks_per_s = (double)answers * 1e9 / (double)elapsed_ns;
    out->cpu_ns_per_ack = (double)cpu_ns / (double)answers;
    return 0;
}
