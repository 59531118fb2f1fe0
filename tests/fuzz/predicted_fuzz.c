/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Differential fuzzer: the predicted path must either produce exactly the same result as the full
 * pipeline, or leave the packet untouched.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/dpdk/datapath/predicted_path.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/merlin.h"

#define HEADROOM     RTE_PKTMBUF_HEADROOM
#define FRAME_BYTES  1472 /* an MTU of 1,500 less IPv4's and UDP's headers */
#define PACKET_BYTES (HEADROOM + FRAME_BYTES + 64)

struct packet {
    struct rte_mbuf m;
    uint8_t memory[PACKET_BYTES];
};

/* Everything that a path can change. */
struct outcome {
    struct packet packet;
    struct sl_lane lane;
    struct sl_counters counters;
    bool has_reply;
};

static struct sl_net merlins_net(void)
{
    struct sl_net net;
    struct sl_endpoint at = merlin_address_of(MERLIN);
    memset(&net, 0, sizeof(net));
    net.mac = (struct rte_ether_addr){{2, 0, 0, 0, 0, 1}};
    memcpy(net.v4.address, at.ip + 12, 4);
    net.v4.set = true;
    net.hop_limit = 64;
    net.udp_port = at.port;
    net.udp_ports = 1;
    net.mtu = 1500;
    return net;
}

/* Wraps a frame in a packet from the member named kestrel. */
static void wrap(struct packet *packet, const struct sl_net *net, const uint8_t *frame,
                 uint16_t bytes)
{
    struct rte_mbuf *m = &packet->m;
    struct sl_net theirs = *net;
    struct sl_endpoint to = merlin_address_of(MERLIN), from = merlin_address_of(KESTREL);
    memset(packet, 0, sizeof(*packet));
    memcpy(theirs.v4.address, from.ip + 12, 4);
    theirs.mac.addr_bytes[5] = 2;
    m->buf_addr = packet->memory;
    m->buf_len = PACKET_BYTES;
    m->data_off = HEADROOM;
    m->data_len = bytes;
    m->pkt_len = bytes;
    m->nb_segs = 1;
    m->refcnt = 1;
    memcpy(rte_pktmbuf_mtod(m, uint8_t *), frame, bytes);
    sl_net_encapsulate(&theirs, m, &to, &net->mac, 0);
}

/* The first read of a meter starts its interval. Do that now, so that both paths start alike. */
static void reset(struct merlin *node)
{
    merlin_reset(node);
    sl_meter_sum(&node->lane.meter, 1);
    sl_meter_sum(&node->lane.piggybacked, 1);
}

static void run_predicted_path(struct merlin *node, const struct sl_net *net, struct outcome *out)
{
    struct sl_predicted predicted = {.has_templates = false};
    reset(node);
    sl_predicted_begin_burst(&predicted, &node->fast, &node->lane, 1);
    out->has_reply = reply_if_predicted(&predicted, net, &out->packet.m);
    sl_predicted_end_burst(&predicted);
    out->lane = node->lane;
    out->counters = node->counters;
}

static void run_full_pipeline(struct merlin *node, const struct sl_net *net, struct outcome *out)
{
    struct sl_net_rx rx;
    struct sl_frame_io io;
    struct rte_mbuf *m = &out->packet.m;
    struct sl_input *input = malloc(sl_input_bytes(SL_MERLIN_FRAME_BYTES));
    SL_ASSERT(input != NULL);
    reset(node);
    SL_ASSERT(sl_net_classify(net, m, &rx) == SL_NET_GOSSIP);
    sl_receiver_init_frame_io(&io, m, &rx);
    io.to_engine = false;
    if (sl_fast_process_frame(&node->fast, &node->lane, 1, &io, input) == SL_VERDICT_REPLY) {
        sl_net_rewrite_as_reply(net, m, &rx, (uint16_t)io.length_bytes);
        out->has_reply = !io.to_engine;
    }
    free(input);
    node->counters.pings_fastpath++;
    out->lane = node->lane;
    out->counters = node->counters;
}

static void check_same(const struct outcome *a, const struct outcome *b)
{
    const struct rte_mbuf *m = &a->packet.m, *n = &b->packet.m;
    SL_ASSERT(b->has_reply);
    SL_ASSERT(m->data_off == n->data_off && m->data_len == n->data_len);
    SL_ASSERT(memcmp(a->packet.memory + m->data_off, b->packet.memory + n->data_off, m->data_len) ==
              0);
    SL_ASSERT(memcmp(&a->lane, &b->lane, sizeof(a->lane)) == 0);
    SL_ASSERT(memcmp(&a->counters, &b->counters, sizeof(a->counters)) == 0);
}

static void compare(struct merlin *node, const struct packet *packet)
{
    static struct outcome predicted, staged;
    const struct sl_net net = merlins_net();
    predicted = (struct outcome){.packet = *packet};
    staged = predicted;
    predicted.packet.m.buf_addr = predicted.packet.memory;
    staged.packet.m.buf_addr = staged.packet.memory;
    run_predicted_path(node, &net, &predicted);
    if (predicted.has_reply) {
        run_full_pipeline(node, &net, &staged);
        check_same(&predicted, &staged);
    } else {
        SL_ASSERT(memcmp(predicted.packet.memory, packet->memory, PACKET_BYTES) == 0);
        SL_ASSERT(predicted.lane.counter == 0 && predicted.counters.pings_answered == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct merlin *node;
    static struct packet packet;
    const struct sl_net net = merlins_net();
    if (node == NULL)
        node = merlin_create();
    if (size == 0 || size > FRAME_BYTES)
        return 0;
    wrap(&packet, &net, data, (uint16_t)size);
    compare(node, &packet);
    node->fast.block = NULL; /* no rumors to piggyback */
    compare(node, &packet);
    node->fast.block = &node->block;
    return 0;
}
