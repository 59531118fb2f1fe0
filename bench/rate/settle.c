/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/settle.h"

#include <rte_arp.h>
#include <stdio.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/cores/packet_pool.h"
#include "lib/base/assert.h"
#include "lib/view/published.h"
#include "ports/net/next_hop.h"

#define SETTLE_TURNS 8

void bench_worker_answer_for_gateway(struct bench_worker *worker)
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

/* Delivers news of `load.rumours` members, which the node then spreads as rumours. */
static int bring_rumours(struct bench_worker *worker, uint64_t now_ns)
{
    struct bench_node *node = worker->node;
    const struct sl_fast *fast = sl_engine_fast(worker->core->loop->engine);
    struct rte_mbuf *m = rte_pktmbuf_alloc(node->packets);
    if (m != NULL) {
        bench_frames_write_news(&worker->frames, m, node->load.rumours);
        bench_wire_give(&node->wire, worker->core->receiver.queue, &m, 1);
    }
    for (unsigned turn = 0; turn < SETTLE_TURNS; turn++)
        take_turn(worker, now_ns);
    bench_worker_drain(worker);
    if (fast->block == NULL || fast->block->record_count != node->load.rumours) {
        fprintf(stderr, "starling-bench: --rumours %u: the node has only %u rumours\n",
                node->load.rumours, fast->block == NULL ? 0 : fast->block->record_count);
        return -1;
    }
    for (unsigned i = 0; i < node->load.workers; i++) {
        struct bench_frames *frames = &node->workers[i].frames;
        frames->rumour_bytes = fast->block->bytes;
        memcpy(frames->rumours, fast->block->records, fast->block->bytes);
    }
    return 0;
}

/* A packet to any member makes the node ask for the gateway's address. Some turns handle the
   answer, and what a node sends at its start. */
int bench_worker_settle(struct bench_worker *worker)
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
            bench_worker_answer_for_gateway(worker);
        take_turn(worker, now_ns);
        bench_worker_drain(worker);
    }
    SL_ASSERT(knows_gateway(worker));
    return worker->node->load.rumours > 0 ? bring_rumours(worker, now_ns) : 0;
}
