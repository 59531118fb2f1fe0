/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/receiver.h"

#include <errno.h>

#include <rte_ethdev.h>

#include "lib/fastpath/stages.h"
#include "ports/modules/lease/port_prober.h"
#include "ports/modules/lease/responder.h"
#include "ports/packet_io/net/address_guard.h"
#include "ports/packet_io/net/icmp.h"
#include "ports/packet_io/net/link.h"
#include "ports/packet_io/net/next_hop.h"

int sl_receiver_start(struct sl_receiver *r)
{
    r->freed_count = 0;
    r->predicted = (struct sl_predicted){.has_templates = false};
    r->spare = sl_handoff_alloc_input(r->handoff);
    return r->spare != NULL ? 0 : -ENOBUFS;
}

void sl_receiver_stop(struct sl_receiver *r)
{
    if (r->spare != NULL)
        sl_handoff_free_input(r->handoff, r->spare);
    r->spare = NULL;
}

static void defer_mbuf_free(struct sl_receiver *r, struct rte_mbuf *m)
{
    r->freed[r->freed_count++] = m;
}

/* The gossip frames of a burst. */
struct frame_batch {
    uint32_t count;
    struct rte_mbuf *packets[SL_BURST];
    struct sl_net_rx rx[SL_BURST];
    struct sl_frame_io io[SL_BURST];
    struct sl_frame frames[SL_BURST];
};

static void relay_frame(struct sl_receiver *r, struct rte_mbuf *m, const struct sl_net_rx *rx,
                        const struct sl_frame_io *io)
{
    uint8_t next_hop[16];
    struct rte_ether_addr mac;
    const bool same_plane = io->to.plane == r->net->plane;
    if (same_plane && !sl_net_next_hop(r->net, &io->to, next_hop)) {
        sl_counter_add(&r->counters->drops[SL_DROP_RELAY_UNREACHABLE], 1);
        defer_mbuf_free(r, m);
        return;
    }
    sl_net_decapsulate(m, rx, (uint16_t)io->length_bytes);
    if (!same_plane || !sl_neighbor_find(r->neighbors, next_hop, &mac)) {
        /*
         * Only the engine core can queue packets for neighbor resolution or move them between
         * planes.
         */
        sl_packet_set_relay_meta(m, &io->to);
        sl_handoff_enqueue_packet(r->handoff, m, r->counters);
        return;
    }
    sl_net_encapsulate(r->net, m, &io->to, &mac, r->lane->id);
    sl_transmitter_add(r->transmitter, m);
}

/* Anybody can send ICMP, so leave most of the ring to ARP, ND, and relayed frames. */
static void hand_off_icmp(struct sl_receiver *r, struct rte_mbuf *m, const struct sl_net_rx *rx)
{
    if (rte_ring_count(r->handoff->packets) >= SL_BURST) {
        sl_counter_add(&r->counters->drops[SL_DROP_NOT_GOSSIP], 1);
        defer_mbuf_free(r, m);
        return;
    }
    sl_packet_set_rx_meta(m, SL_PACKET_ICMP, &rx->l3, r->net->plane);
    sl_handoff_enqueue_packet(r->handoff, m, r->counters);
}

/* Handles a packet that is not a gossip frame. */
static void handle_non_gossip(struct sl_receiver *r, struct rte_mbuf *m, enum sl_net_kind kind,
                              const struct sl_net_rx *rx)
{
    if (kind == SL_NET_NEIGHBOR) {
        sl_packet_set_rx_meta(m, SL_PACKET_NEIGHBOR, &rx->l3, r->net->plane);
        sl_handoff_enqueue_packet(r->handoff, m, r->counters);
    } else if (kind == SL_NET_BFD) {
        struct sl_net_bfd_rx bfd;
        sl_net_bfd_parse_headers(m, &rx->l3, &bfd);
        bfd.path.interface = sl_net_bfd_plane_to_interface(r->net->plane);
        sl_handoff_enqueue_bfd(r->handoff, &bfd, r->counters);
        defer_mbuf_free(r, m);
    } else if (kind == SL_NET_ICMP) {
        hand_off_icmp(r, m, rx);
    } else if (kind == SL_NET_ECHO) {
        sl_net_echo_reply(r->net, m, rx);
        sl_transmitter_add(r->transmitter, m);
    } else {
        sl_counter_add(&r->counters->drops[rx->drop], 1);
        defer_mbuf_free(r, m);
    }
}

/* Reply to a packet addressed to a VIP that this node owns. */
static bool reply_for_vip(struct sl_receiver *r, struct rte_mbuf *m, enum sl_net_kind kind,
                          const struct sl_net_rx *rx)
{
    const struct sl_vip_responder *served = __atomic_load_n(&r->net->served, __ATOMIC_ACQUIRE);
    if (served == NULL || kind != SL_NET_DROP || rx->drop != SL_DROP_IP_NOT_LOCAL ||
        !sl_vip_responder_reply(served, r->net, m, &rx->l3))
        return false;
    sl_transmitter_add(r->transmitter, m);
    return true;
}

static void parse_burst(struct sl_receiver *r, struct frame_batch *batch, struct rte_mbuf **packets,
                        unsigned n)
{
    uint32_t count = 0;
    for (unsigned i = 0; i < n && i < SL_RECEIVER_PREFETCH_AHEAD; i++)
        sl_receiver_prefetch(packets[i]);
    for (unsigned i = 0; i < n; i++) {
        struct rte_mbuf *m = packets[i];
        struct sl_net_rx *rx = &batch->rx[count];
        if (i + SL_RECEIVER_PREFETCH_AHEAD < n)
            sl_receiver_prefetch(packets[i + SL_RECEIVER_PREFETCH_AHEAD]);
        enum sl_net_kind kind = sl_net_classify(r->net, m, rx);
        if (unlikely(kind != SL_NET_GOSSIP)) {
            sl_port_prober_offer(r->net, m);
            if (!reply_for_vip(r, m, kind, rx))
                handle_non_gossip(r, m, kind, rx);
            continue;
        }
        sl_receiver_init_frame_io(&batch->io[count], m, rx);
        batch->io[count].from.plane = r->net->plane;
        batch->frames[count].io = &batch->io[count];
        batch->packets[count++] = m;
    }
    batch->count = count;
}

static void process_frames(struct sl_receiver *r, struct frame_batch *batch, uint64_t now_ns)
{
    const uint32_t count = batch->count;
    const bool is_sealed = r->lane->seal != NULL;
    /*
     * Prefetch the senders' state if the member table exceeds the cache, or if encryption is on,
     * because the sender keys then evict even a small table. Stay only a few frames ahead, because
     * a core supports few outstanding loads.
     */
    const uint32_t prefetch_count = sl_view_exceeds_cache(r->fast->view) || is_sealed ? count : 0;
    for (uint32_t i = 0, next = 0; i < count; i++) {
        for (; next < prefetch_count && next <= i + SL_RECEIVER_PREFETCH_AHEAD; next++)
            sl_fast_prefetch(r->fast, batch->io[next].bytes, batch->io[next].length_bytes);
        if (batch->frames[i].verdict == SL_VERDICT_DONE &&
            sl_predicted_try_reply(&r->predicted, &batch->frames[i]))
            continue;
        sl_fast_act_on_frame(r->fast, r->lane, now_ns, &batch->frames[i], r->spare);
        if (batch->io[i].to_engine)
            r->spare = sl_handoff_enqueue_input(r->handoff, r->spare, r->counters);
    }
}

static void apply_verdicts(struct sl_receiver *r, struct frame_batch *batch)
{
    const uint32_t count = batch->count;
    for (uint32_t i = 0; i < count; i++) {
        struct rte_mbuf *m = batch->packets[i];
        enum sl_verdict verdict = batch->frames[i].verdict;
        if (verdict == SL_VERDICT_REPLY) {
            sl_net_rewrite_as_reply(r->net, m, &batch->rx[i], (uint16_t)batch->io[i].length_bytes);
            /*
             * Count the reply for the latency histogram, unless it only tells the sender that its
             * packet counter is stale (OLD_COUNTER).
             */
            r->replied += batch->io[i].bytes[SL_HEADER_TYPE_AT] != SL_FRAME_OLD_COUNTER;
            sl_transmitter_add(r->transmitter, m);
        } else if (verdict == SL_VERDICT_RELAY) {
            relay_frame(r, m, &batch->rx[i], &batch->io[i]);
        } else {
            defer_mbuf_free(r, m);
        }
    }
}

static void process_burst(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n,
                          uint64_t now_ns)
{
    struct frame_batch batch;
    parse_burst(r, &batch, packets, n);
    sl_fast_admit_burst(r->fast, r->lane, batch.frames, batch.count);
    sl_fast_decrypt_burst(r->fast, r->lane, now_ns, batch.frames, batch.count);
    process_frames(r, &batch, now_ns);
    sl_fast_encrypt_burst(r->lane, batch.frames, batch.count);
    apply_verdicts(r, &batch);
}

/*
 * While another host has this node's address, drop everything except ARP and ND, which reveal when
 * the conflict ends.
 */
static void process_burst_during_address_conflict(struct sl_receiver *r, struct rte_mbuf **packets,
                                                  unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        struct sl_net_rx rx;
        enum sl_net_kind kind = sl_net_classify(r->net, packets[i], &rx);
        if (kind != SL_NET_NEIGHBOR) {
            kind = SL_NET_DROP;
            rx.drop = SL_DROP_IP_NOT_LOCAL;
        }
        handle_non_gossip(r, packets[i], kind, &rx);
    }
}

void sl_receiver_process(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n,
                         uint64_t now_ns)
{
    sl_counter_add(&r->received_packets, n);
    if (unlikely(sl_neighbors_address_state(r->neighbors) == SL_ADDRESS_DUPLICATE)) {
        process_burst_during_address_conflict(r, packets, n);
    } else if (n > 0) {
        sl_predicted_begin_burst(&r->predicted, r->fast, r->lane, now_ns);
        process_burst(r, packets, n, now_ns);
        sl_predicted_end_burst(&r->predicted);
    }
    if (r->freed_count > 0) {
        rte_pktmbuf_free_bulk(r->freed, r->freed_count);
        r->freed_count = 0;
    }
}

unsigned sl_receiver_poll(struct sl_receiver *r, uint64_t now_ns)
{
    struct rte_mbuf *packets[SL_BURST];
    unsigned n = rte_eth_rx_burst(r->ethdev_id, r->queue, packets, SL_BURST);
    if (n == 0)
        return 0;
    sl_link_reinsert_vlan_tags(r->net, packets, n);
    sl_receiver_process(r, packets, n, now_ns);
    return n;
}
