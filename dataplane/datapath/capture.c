/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/capture.h"

#include <errno.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <rte_mbuf_dyn.h>
#include <stdlib.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

/* Size of an Ethernet header with a VLAN tag. */
#define L2_HEADER_BYTES 18u

/* Ring of the packets that one worker has captured. */
struct lane {
    struct sl_capture *capture;
    uint8_t *packets; /* ring slots of packet_bytes each, holding struct sl_node_packet */
    uint32_t lost;    /* drops since the last captured packet; private to the worker */
    uint8_t worker;
    const struct rte_eth_rxtx_callback *rx_callbacks[SL_PLANES],
        *tx_callbacks[SL_PLANES];      /* NULL if detached */
    uint64_t head __rte_cache_aligned; /* packets enqueued; written by the worker */
    uint64_t tail __rte_cache_aligned; /* packets dequeued; written by the control thread */
} __rte_cache_aligned;

struct sl_capture {
    const struct sl_clock *clock;
    struct sl_wake *wake;
    uint64_t zero_ns;
    uint64_t captured_flag; /* mbuf dynflag that prevents capturing a TX retry twice */
    uint32_t packet_bytes;  /* size of a ring slot */
    uint16_t ethdev_ids[SL_PLANES], lane_count;
    struct lane *reading; /* lane of the packet that the reader holds, or NULL */
    struct lane lanes[];
};

static struct sl_node_packet *ring_packet_slot(const struct lane *lane, uint64_t number)
{
    uint64_t slot = number % SL_CAPTURE_PACKETS;
    return (struct sl_node_packet *)(void *)(lane->packets + slot * lane->capture->packet_bytes);
}

/* ---- workers ---- */

static void capture_packet(struct lane *lane, const struct rte_mbuf *m, uint64_t time_ns,
                           bool is_sent)
{
    const uint32_t snap_len = lane->capture->packet_bytes - (uint32_t)sizeof(struct sl_node_packet);
    if (lane->head - __atomic_load_n(&lane->tail, __ATOMIC_ACQUIRE) == SL_CAPTURE_PACKETS) {
        lane->lost++;
        return;
    }
    struct sl_node_packet *packet = ring_packet_slot(lane, lane->head);
    *packet = (struct sl_node_packet){.time_ns = time_ns,
                                      .lost = lane->lost,
                                      .whole_bytes = (uint16_t)m->pkt_len,
                                      .bytes = (uint16_t)SL_MIN(m->pkt_len, snap_len),
                                      .worker = lane->worker,
                                      .is_sent = is_sent};
    const void *from = rte_pktmbuf_read(m, 0, packet->bytes, packet->data);
    if (from != packet->data) /* rte_pktmbuf_read() copies only segmented packets */
        memcpy(packet->data, from, packet->bytes);
    lane->lost = 0;
    __atomic_store_n(&lane->head, lane->head + 1, __ATOMIC_RELEASE);
}

static uint64_t capture_timestamp_ns(const struct sl_capture *capture)
{
    return capture->zero_ns + sl_clock_now(capture->clock);
}

static uint16_t rx_callback(uint16_t port, uint16_t queue, struct rte_mbuf **packets,
                            uint16_t count, uint16_t max, void *context)
{
    struct lane *lane = context;
    const struct sl_capture *capture = lane->capture;
    uint64_t time_ns = count > 0 ? capture_timestamp_ns(capture) : 0;
    (void)port, (void)queue, (void)max;
    for (uint16_t i = 0; i < count; i++) {
        /* Clear the already-captured flag, because a ring port delivers the sender's own mbuf. */
        packets[i]->ol_flags &= ~capture->captured_flag;
        capture_packet(lane, packets[i], time_ns, false);
    }
    if (count > 0)
        sl_wake_signal(capture->wake);
    return count;
}

/* Packets rejected by a full TX queue are retried, so flag those already captured. */
static uint16_t tx_callback(uint16_t port, uint16_t queue, struct rte_mbuf **packets,
                            uint16_t count, void *context)
{
    struct lane *lane = context;
    const struct sl_capture *capture = lane->capture;
    uint64_t time_ns = capture_timestamp_ns(capture);
    (void)port, (void)queue;
    for (uint16_t i = 0; i < count; i++) {
        if ((packets[i]->ol_flags & capture->captured_flag) == 0)
            capture_packet(lane, packets[i], time_ns, true);
        packets[i]->ol_flags |= capture->captured_flag;
    }
    sl_wake_signal(capture->wake);
    return count;
}

void sl_capture_copy_burst(struct sl_capture *capture, uint16_t worker, struct rte_mbuf **packets,
                           uint16_t count, bool is_sent)
{
    if (is_sent)
        (void)tx_callback(0, worker, packets, count, &capture->lanes[worker]);
    else
        (void)rx_callback(0, worker, packets, count, count, &capture->lanes[worker]);
}

/* ---- the reader ---- */

const struct sl_node_packet *sl_capture_next_packet(struct sl_capture *capture)
{
    const struct sl_node_packet *oldest = NULL;
    if (capture->reading != NULL)
        __atomic_store_n(&capture->reading->tail, capture->reading->tail + 1, __ATOMIC_RELEASE);
    capture->reading = NULL;
    for (uint16_t i = 0; i < capture->lane_count; i++) {
        struct lane *lane = &capture->lanes[i];
        if (lane->tail == __atomic_load_n(&lane->head, __ATOMIC_ACQUIRE))
            continue;
        const struct sl_node_packet *packet = ring_packet_slot(lane, lane->tail);
        if (oldest == NULL || packet->time_ns < oldest->time_ns) {
            oldest = packet;
            capture->reading = lane;
        }
    }
    return oldest;
}

int sl_capture_attach(struct sl_capture *capture, uint32_t plane, const struct sl_port *port)
{
    capture->ethdev_ids[plane] = port->ethdev_id;
    for (uint16_t i = 0; i < capture->lane_count; i++) {
        struct lane *lane = &capture->lanes[i];
        lane->rx_callbacks[plane] = rte_eth_add_rx_callback(port->ethdev_id, i, rx_callback, lane);
        lane->tx_callbacks[plane] = rte_eth_add_tx_callback(port->ethdev_id, i, tx_callback, lane);
        if (lane->rx_callbacks[plane] == NULL || lane->tx_callbacks[plane] == NULL) {
            sl_capture_detach(capture, plane);
            return -ENOMEM;
        }
    }
    return 0;
}

void sl_capture_detach(struct sl_capture *capture, uint32_t plane)
{
    for (uint16_t i = 0; i < capture->lane_count; i++) {
        const struct lane *lane = &capture->lanes[i];
        if (lane->rx_callbacks[plane] != NULL)
            rte_eth_remove_rx_callback(capture->ethdev_ids[plane], i, lane->rx_callbacks[plane]);
        if (lane->tx_callbacks[plane] != NULL)
            rte_eth_remove_tx_callback(capture->ethdev_ids[plane], i, lane->tx_callbacks[plane]);
    }
    urcu_qsbr_synchronize_rcu(); /* wait for workers that are still in the callbacks */
    for (uint16_t i = 0; i < capture->lane_count; i++) {
        struct lane *lane = &capture->lanes[i];
        rte_free((void *)(uintptr_t)lane->rx_callbacks[plane]);
        rte_free((void *)(uintptr_t)lane->tx_callbacks[plane]);
        lane->rx_callbacks[plane] = lane->tx_callbacks[plane] = NULL;
    }
}

static bool alloc_rings(struct sl_capture *capture)
{
    for (uint16_t i = 0; i < capture->lane_count; i++) {
        struct lane *lane = &capture->lanes[i];
        lane->capture = capture;
        lane->worker = (uint8_t)i;
        lane->packets = calloc(SL_CAPTURE_PACKETS, capture->packet_bytes);
        if (lane->packets == NULL)
            return false;
    }
    return true;
}

int sl_capture_create(struct sl_capture **out, uint16_t workers, uint16_t mtu,
                      const struct sl_clock *clock, uint64_t zero_ns, struct sl_wake *wake)
{
    static const struct rte_mbuf_dynflag captured_flag = {.name = "starling_captured"};
    const size_t bytes = sizeof(struct sl_capture) + workers * sizeof(struct lane);
    const uint32_t data_bytes = SL_MIN((uint32_t)mtu + L2_HEADER_BYTES, SL_PACKET_BYTES_MAX);
    int bit = rte_mbuf_dynflag_register(&captured_flag);
    struct sl_capture *capture = bit >= 0 ? aligned_alloc(RTE_CACHE_LINE_SIZE, bytes) : NULL;
    if (capture == NULL)
        return -ENOMEM;
    memset(capture, 0, bytes);
    capture->clock = clock;
    capture->zero_ns = zero_ns;
    capture->wake = wake;
    capture->captured_flag = 1ull << bit;
    capture->packet_bytes =
        (uint32_t)RTE_ALIGN_CEIL(sizeof(struct sl_node_packet) + data_bytes, RTE_CACHE_LINE_SIZE);
    capture->lane_count = workers;
    int error = alloc_rings(capture) ? 0 : -ENOMEM;
    if (error != 0)
        sl_capture_close(capture);
    else
        *out = capture;
    return error;
}

void sl_capture_close(struct sl_capture *capture)
{
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        sl_capture_detach(capture, plane);
    for (uint16_t i = 0; i < capture->lane_count; i++)
        free(capture->lanes[i].packets);
    free(capture);
}
