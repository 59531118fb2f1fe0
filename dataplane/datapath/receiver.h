/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Run-to-completion processing of one RX queue: parse each packet, run the fast path, reply or
 * relay in the same mbuf, and pass the rest to the engine. Used by one thread, inside an RCU
 * read-side critical section.
 */
#include <rte_mbuf.h>
#include <rte_prefetch.h>
#include <stdint.h>

#include "dataplane/datapath/handoff.h"
#include "dataplane/datapath/packet_pool.h"
#include "dataplane/datapath/transmitter.h"
#include "lib/fastpath/act.h"
#include "lib/fastpath/predicted_ping.h"
#include "lib/host/fast.h"
#include "lib/store/view/published.h"
#include "ports/packet_io/net/neighbor.h"
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

struct sl_receiver {
    const struct sl_fast *fast;
    const struct sl_net *net;
    const struct sl_neighbors *neighbors;
    struct sl_handoff *handoff;
    struct sl_transmitter *transmitter;
    struct sl_lane *lane;
    struct sl_counters *counters;
    struct sl_input *spare;    /* next input buffer to fill; never NULL while running */
    uint64_t received_packets; /* any thread may read it, with relaxed atomics */
    uint16_t ethdev_id;
    uint16_t queue;
    struct sl_predicted predicted;
    uint32_t replied;     /* frames answered since the worker last recorded their latency */
    uint16_t freed_count; /* mbufs to free at the end of this burst */
    struct rte_mbuf *freed[SL_BURST];
};

/* Fill in the fast path's descriptor for a parsed gossip frame. */
static inline void sl_receiver_init_frame_io(struct sl_frame_io *io, const struct rte_mbuf *m,
                                             const struct sl_net_rx *rx)
{
    io->bytes = rx->payload;
    io->length_bytes = rx->payload_bytes;
    io->capacity_bytes = (uint32_t)((uint8_t *)m->buf_addr + m->buf_len - rx->payload);
    io->from = rx->from;
}

/*
 * Number of cache lines prefetched for every packet, regardless of its length. The checksum reads
 * the whole packet, most packets span at least three lines, and an unneeded prefetch is cheaper
 * than a mispredicted branch.
 */
#define SL_RECEIVER_PREFETCH_LINES 3

static inline void sl_receiver_prefetch(const struct rte_mbuf *m)
{
    const uint8_t *at = rte_pktmbuf_mtod(m, const uint8_t *), *end = at + m->data_len;
    for (uint32_t i = 0; i < SL_RECEIVER_PREFETCH_LINES; i++, at += RTE_CACHE_LINE_SIZE)
        rte_prefetch0(at);
    for (; __builtin_expect(at < end, 0); at += RTE_CACHE_LINE_SIZE)
        rte_prefetch0(at);
}

/* Number of frames that are prefetched ahead of the frame being parsed. */
#define SL_RECEIVER_PREFETCH_AHEAD 4

/* Allocate the spare input. Return 0, or -ENOBUFS if the pool is too small. */
int sl_receiver_start(struct sl_receiver *r);
void sl_receiver_stop(struct sl_receiver *r);

/*
 * Receive and process one burst, leaving replies buffered in the transmitter. Return the number of
 * packets.
 */
unsigned sl_receiver_poll(struct sl_receiver *r, uint64_t now_ns);

/* Handles up to SL_BURST packets that the caller has received. */
void sl_receiver_process(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n,
                         uint64_t now_ns);

__END_DECLS
