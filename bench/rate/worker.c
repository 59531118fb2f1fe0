/* SPDX-License-Identifier: BSD-3-Clause */
/* A worker of the node under test, and what its far end does. */
#include "bench/rate/tested_node.h"

#include <rte_arp.h>
#include <rte_ether.h>
#include <rte_malloc.h>
#include <stdio.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/datapath/packet_pool.h"
#include "lib/base/assert.h"
#include "ports/net/next_hop.h"

/* ---- the node's start ---- */

#define SETTLE_TURNS 8

/* Puts the gateway's ARP reply onto the wire. */
static void answer_for_gateway(struct bench_worker *worker)
{
    const struct sl_net *net = &worker->node->net;
    struct rte_mbuf *m = rte_pktmbuf_alloc(worker->node->packets);
    if (m == NULL)
        return;
    struct rte_ether_hdr *ether =
        (struct rte_ether_hdr *)rte_pktmbuf_append(m, sizeof(*ether) + sizeof(struct rte_arp_hdr));
    struct rte_arp_hdr *arp = (struct rte_arp_hdr *)(ether + 1);
    ether->dst_addr = net->mac;
    ether->src_addr = worker->node->wire.far_port.mac;
    ether->ether_type = rte_cpu_to_be_16(RTE_ETHER_TYPE_ARP);
    arp->arp_hardware = rte_cpu_to_be_16(RTE_ARP_HRD_ETHER);
    arp->arp_protocol = rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4);
    arp->arp_hlen = RTE_ETHER_ADDR_LEN;
    arp->arp_plen = sizeof(rte_be32_t);
    arp->arp_opcode = rte_cpu_to_be_16(RTE_ARP_OP_REPLY);
    arp->arp_data.arp_sha = ether->src_addr;
    arp->arp_data.arp_tha = net->mac;
    memcpy(&arp->arp_data.arp_sip, net->v4.gateway, 4);
    memcpy(&arp->arp_data.arp_tip, net->v4.address, 4);
    bench_wire_give(&worker->node->wire, worker->core->receiver.queue, &m, 1);
}

static bool knows_gateway(const struct bench_worker *worker)
{
    struct sl_endpoint to = bench_member_v4(1);
    struct rte_ether_addr mac;
    uint8_t next_hop[16];
    return sl_net_next_hop(&worker->node->net, &to, next_hop) &&
           sl_neighbour_find(worker->node->runtime.neighbours, next_hop, &mac);
}

static void take_turn(struct bench_worker *worker, uint64_t now_ns)
{
    struct sl_worker *w = worker->core;
    sl_receiver_poll(&w->receiver, now_ns);
    sl_engine_loop_turn(w->loop, now_ns);
    sl_transmitter_flush(&w->transmitter);
    urcu_qsbr_quiescent_state();
}

/* A packet to any member makes the node ask for the gateway's address. Some turns handle the
   answer, and what a node sends at its start. */
static void settle(struct bench_worker *worker)
{
    struct sl_worker *w = worker->core;
    struct sl_host host = sl_engine_host(w->loop->host);
    uint64_t now_ns = sl_clock_now(w->clock);
    struct sl_endpoint to = bench_member_v4(1);
    struct sl_buffer buffer;
    sl_engine_loop_start(w->loop, now_ns);
    if (host.lend(host.context, &buffer)) {
        memset(buffer.bytes, 0, SL_HEADER_BYTES);
        host.send(host.context, &buffer, SL_HEADER_BYTES, SL_CLASS_PROBE, &to, 1, 0);
    }
    for (unsigned turn = 0; turn < SETTLE_TURNS; turn++) {
        if (turn == 2)
            answer_for_gateway(worker);
        take_turn(worker, now_ns);
        bench_worker_drain(worker);
    }
    SL_ASSERT(knows_gateway(worker));
}

/* ---- rounds of frames ---- */

/* Gives every mbuf of the pool its frame. */
static int draw_all(struct bench_worker *worker)
{
    struct rte_mbuf **all = rte_malloc(NULL, worker->frames.count * sizeof(*all), 0);
    uint32_t count = 0;
    while (all != NULL && count < worker->frames.count &&
           (all[count] = rte_pktmbuf_alloc(worker->pool)) != NULL) {
        bench_frames_draw(&worker->frames, count, all[count]);
        count++;
    }
    bool good = count == worker->frames.count;
    while (count > 0)
        rte_pktmbuf_free(all[--count]);
    rte_free(all);
    if (!good)
        fprintf(stderr, "starling-bench: no memory for the frames\n");
    return good ? 0 : -1;
}

int bench_worker_take(struct bench_worker *worker)
{
    if (sl_receiver_start(&worker->core->receiver) != 0 || draw_all(worker) != 0)
        return -1;
    if (worker->core->loop != NULL)
        settle(worker);
    return 0;
}

void bench_worker_leave(struct bench_worker *worker)
{
    struct sl_worker *w = worker->core;
    sl_transmitter_stop(&w->transmitter);
    sl_receiver_stop(&w->receiver);
}

/* The members that the frames in flight name would fit the cache, but the whole table does not. */
#define REPLAY_MEMBERS 16384

static bool is_for_once(const struct bench_worker *worker, const struct bench_frame *frame)
{
    return frame->has_news || worker->node->load.members > REPLAY_MEMBERS;
}

uint32_t bench_worker_fill(struct bench_worker *worker, uint32_t count, bool redraw)
{
    struct rte_mbuf *burst[BENCH_BURST];
    uint16_t queue = worker->core->receiver.queue;
    uint32_t put = 0;
    while (put < count) {
        uint32_t n = RTE_MIN((uint32_t)BENCH_BURST, count - put);
        if (rte_pktmbuf_alloc_bulk(worker->pool, burst, n) != 0)
            break;
        for (uint32_t i = 0; i < n; i++) {
            const struct bench_frame *frame = bench_frames_of(&worker->frames, burst[i]);
            if (redraw || is_for_once(worker, frame))
                bench_frames_draw(&worker->frames, (uint32_t)(frame - worker->frames.frames),
                                  burst[i]);
            else
                bench_frames_restore(&worker->frames, burst[i]);
            worker->records_filled += frame->records;
        }
        uint32_t sent = bench_wire_give(&worker->node->wire, queue, burst, n);
        put += sent;
        if (sent < n)
            break;
    }
    worker->frames_filled += put;
    return put;
}

void bench_worker_drain(struct bench_worker *worker)
{
    struct rte_mbuf *burst[BENCH_BURST];
    uint16_t queue = worker->core->receiver.queue;
    uint32_t n;
    while ((n = bench_wire_take(&worker->node->wire, queue, burst, BENCH_BURST)) > 0)
        rte_pktmbuf_free_bulk(burst, n);
}

static unsigned respond(struct bench_worker *worker)
{
    struct sl_worker *w = worker->core;
    unsigned count = sl_worker_poll(w, sl_clock_now(w->clock));
    sl_worker_flush(w);
    urcu_qsbr_quiescent_state();
    return count;
}

static unsigned respond_with_engine(struct bench_worker *worker)
{
    struct sl_worker *w = worker->core;
    uint64_t now_ns = sl_clock_now(w->clock);
    unsigned count = sl_worker_poll(w, now_ns);
    sl_worker_turn(w, count, now_ns);
    urcu_qsbr_quiescent_state();
    return count;
}

bench_responder_fn bench_responder_node(const struct bench_load *load)
{
    return bench_load_has_engine(load) ? respond_with_engine : respond;
}
