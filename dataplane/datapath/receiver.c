/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/receiver.h"

#include <errno.h>

#include <rte_ethdev.h>

#include "lib/fastpath/stages.h"
#include "ports/modules/lease/served.h"
#include "ports/net/address_guard.h"
#include "ports/net/icmp.h"
#include "ports/net/next_hop.h"

/* ---- the fast path: predicted PINGs, which carry no news, parsed and answered in one pass ---- */

/* One packet that may still be predicted. */
struct candidate {
    struct rte_mbuf *packet;
    struct sl_net_predicted_rx rx;
    struct sl_predicted_ping ping;
    struct sl_predicted_records records;
    bool is_stale; /* as far as records were looked up */
};

static inline uint32_t frame_bytes(const struct candidate *c)
{
    return c->rx.udp_bytes - (uint32_t)sizeof(struct rte_udp_hdr);
}

static inline __attribute__((always_inline)) bool match(struct sl_receiver *r, struct rte_mbuf *m,
                                                        bool is_v6, struct candidate *c)
{
    if (!sl_net_predicted_take(r->net, &r->net_predicted, m, SL_PREDICTED_BYTES, r->predicted.start,
                               is_v6, &c->rx))
        return false;
    c->packet = m;
    return sl_net_predicted_is_sound(r->net, m, &c->rx) &&
           sl_predicted_matches(&r->predicted, sl_net_predicted_payload(&c->rx), frame_bytes(c),
                                &c->ping);
}

/* Takes values, because pointers to a candidate would keep all of it out of registers. */
static __attribute__((noinline)) bool take_block(struct sl_receiver *r, struct rte_mbuf *m,
                                                 struct sl_net_predicted_rx headers,
                                                 uint64_t sender_id, uint64_t key)
{
    struct sl_frame_io io;
    struct sl_net_rx rx = {.payload = sl_net_predicted_payload(&headers),
                           .payload_bytes =
                               (uint16_t)(headers.udp_bytes - sizeof(struct rte_udp_hdr)),
                           .from = sl_net_predicted_from(&headers)};
    sl_receiver_frame(&io, m, &rx);
    io.from.plane = r->net->plane;
    return sl_predicted_take_block(&r->predicted, sender_id, &io, key);
}

static inline __attribute__((always_inline)) bool judge(const struct sl_receiver *r,
                                                        struct candidate *c, bool is_far)
{
    const uint8_t *frame = sl_net_predicted_payload(&c->rx);
    return sl_predicted_are_stale(&r->predicted, frame + SL_PREDICTED_BYTES, frame + frame_bytes(c),
                                  is_far, &c->records);
}

static inline __attribute__((always_inline)) bool answer(struct sl_receiver *r,
                                                         const struct candidate *c)
{
    struct sl_predicted *u = &r->predicted;
    uint8_t *frame = sl_net_predicted_payload(&c->rx);
    uint32_t length_bytes = frame_bytes(c);
    bool with_block = false;
    if (unlikely(u->block != NULL)) {
        struct sl_endpoint from = sl_net_predicted_from(&c->rx);
        uint64_t key;
        with_block = !sl_predicted_has_block(u, &c->ping, &from, &key);
        if (with_block && !take_block(r, c->packet, c->rx, c->ping.sender_id, key))
            return false;
    }
    struct sl_predicted_ack ack = sl_predicted_answer(u, frame, &c->ping, with_block);
    sl_predicted_count(u, &c->ping, length_bytes, ack.length_bytes, c->records.count);
    sl_net_predicted_reply(&r->net_predicted, c->packet, &c->rx, ack.length_bytes, ack.sum);
    r->answered++;
    sl_transmitter_add(r->transmitter, c->packet);
    return true;
}

static inline __attribute__((always_inline)) bool take(struct sl_receiver *r, struct rte_mbuf *m,
                                                       bool is_v6)
{
    struct candidate c;
    return match(r, m, is_v6, &c) && judge(r, &c, false) && answer(r, &c);
}

static unsigned take_each(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n)
{
    unsigned left = 0;
    for (unsigned i = 0; i < n; i++) {
        struct rte_mbuf *m = packets[i];
        if (i + SL_RECEIVER_AHEAD < n)
            sl_receiver_prefetch(packets[i + SL_RECEIVER_AHEAD]);
        if (sl_net_predicted_is_v6(&r->net_predicted, m) ? !take(r, m, true) : !take(r, m, false))
            packets[left++] = m;
    }
    return left;
}

static void prefetch_records(const struct sl_receiver *r, const struct candidate *c)
{
    sl_fast_prefetch(r->fast, sl_net_predicted_payload(&c->rx), frame_bytes(c));
}

/* Prefetches the senders' entries, which decide whether an answer may carry rumours. */
static void prefetch_senders(const struct sl_receiver *r, const struct candidate *found,
                             unsigned count)
{
    uint64_t ids[SL_PREDICTED_GROUP], key;
    uint32_t asked = 0;
    for (unsigned i = 0; i < count; i++) {
        struct sl_endpoint from = sl_net_predicted_from(&found[i].rx);
        ids[asked] = found[i].ping.sender_id;
        asked += !sl_predicted_has_block(&r->predicted, &found[i].ping, &from, &key);
    }
    sl_predicted_prefetch_senders(&r->predicted, ids, asked);
}

/* Returns how many of the group are not predicted, and moves these to `rest`. */
static inline unsigned take_group(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n,
                                  struct rte_mbuf **rest)
{
    struct candidate found[SL_PREDICTED_GROUP];
    unsigned left = 0, count = 0;
    for (unsigned i = 0; i < n; i++) {
        struct rte_mbuf *m = packets[i];
        if (match(r, m, sl_net_predicted_is_v6(&r->net_predicted, m), &found[count]))
            prefetch_records(r, &found[count++]);
        else
            rest[left++] = m;
    }
    if (r->predicted.block != NULL)
        prefetch_senders(r, found, count);
    for (unsigned i = 0; i < count; i++)
        found[i].is_stale = judge(r, &found[i], true);
    for (unsigned i = 0; i < count; i++) {
        /* Earlier answers of this group may have used up the room. */
        if (!sl_predicted_has_room(&r->predicted, frame_bytes(&found[i])) || !found[i].is_stale ||
            !sl_predicted_late_are_stale(&r->predicted, &found[i].records) || !answer(r, &found[i]))
            rest[left++] = found[i].packet;
    }
    return left;
}

/* Handles packets in groups, so that their cache misses overlap. That pays if the table exceeds the
 * caches, or if senders are looked up. */
static unsigned take_groups(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n)
{
    unsigned left = 0;
    for (unsigned at = 0; at < n; at += SL_PREDICTED_GROUP) {
        for (unsigned i = at + SL_PREDICTED_GROUP; i < at + 2 * SL_PREDICTED_GROUP && i < n; i++)
            sl_receiver_prefetch(packets[i]);
        left += take_group(r, packets + at, RTE_MIN(n - at, (unsigned)SL_PREDICTED_GROUP),
                           packets + left);
    }
    return left;
}

unsigned sl_receiver_predicted(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n,
                               uint64_t now_ns)
{
    /* After a burst without predicted packets, only the first is tried. */
    unsigned tries = r->was_predicted ? n : RTE_MIN(n, 1u);
    if (n == 0)
        return 0;
    sl_predicted_begin(&r->predicted, r->fast, r->lane, now_ns);
    bool in_groups = sl_view_is_far(r->fast->view) || r->predicted.block != NULL;
    unsigned first = in_groups ? SL_PREDICTED_GROUP : SL_RECEIVER_AHEAD;
    for (unsigned i = 0; i < tries && i < first; i++)
        sl_receiver_prefetch(packets[i]);
    unsigned left = in_groups ? take_groups(r, packets, tries) : take_each(r, packets, tries);
    sl_predicted_end(&r->predicted);
    r->was_predicted = left < tries;
    if (!r->was_predicted)
        return n;
    for (unsigned i = tries; i < n; i++)
        packets[left++] = packets[i];
    return left;
}

/* Answers one decrypted frame if it is a predicted PING, and returns whether it was. Call it
 * between sl_predicted_begin() and sl_predicted_end(). */
static bool predicted_opened(struct sl_receiver *r, struct sl_frame *frame)
{
    struct sl_predicted *u = &r->predicted;
    struct sl_frame_io *io = frame->io;
    struct sl_predicted_ping ping;
    struct sl_predicted_records records;
    const uint32_t length_bytes = io->length_bytes;
    bool with_block = false;
    uint64_t key;
    if (frame->header.type != SL_FRAME_PING || length_bytes < SL_PREDICTED_BYTES ||
        !sl_predicted_matches(u, io->bytes, length_bytes, &ping) ||
        !sl_predicted_are_stale(u, io->bytes + SL_PREDICTED_BYTES, io->bytes + length_bytes, false,
                                &records))
        return false;
    if (unlikely(!sl_predicted_has_block(u, &ping, &io->from, &key))) {
        with_block = true;
        if (!sl_predicted_take_block(u, ping.sender_id, io, key))
            return false;
    }
    io->length_bytes = sl_predicted_answer(u, io->bytes, &ping, with_block).length_bytes;
    io->to_engine = false;
    sl_predicted_count(u, &ping, length_bytes, io->length_bytes, records.count);
    frame->verdict = SL_VERDICT_ANSWER;
    return true;
}

/* ---- the way of all other packets, and the poll ---- */

int sl_receiver_start(struct sl_receiver *r)
{
    r->freed_count = 0;
    r->predicted = (struct sl_predicted){.is_made = false};
    r->was_predicted = true;
    sl_net_predicted_init(&r->net_predicted, r->net);
    r->spare = sl_handoff_borrow(r->handoff);
    return r->spare != NULL ? 0 : -ENOBUFS;
}

void sl_receiver_stop(struct sl_receiver *r)
{
    if (r->spare != NULL)
        sl_handoff_return(r->handoff, r->spare);
    r->spare = NULL;
}

static void receiver_free(struct sl_receiver *r, struct rte_mbuf *m)
{
    r->freed[r->freed_count++] = m;
}

/* Packets that go through the stages together. Larger groups miss the L1 cache more often: a packet
 * takes 1 cycle more with 16, and 3 with 32. Sealed packets wait for their keys to load, so for
 * them a larger group is cheaper. */
#define GROUP        8
#define GROUP_SEALED SL_BURST

/* The gossip frames of a group. */
struct group {
    uint32_t count;
    struct rte_mbuf *packets[GROUP_SEALED];
    struct sl_net_rx rx[GROUP_SEALED];
    struct sl_frame_io io[GROUP_SEALED];
    struct sl_frame frames[GROUP_SEALED];
};

static void receiver_relay(struct sl_receiver *r, struct rte_mbuf *m, const struct sl_net_rx *rx,
                           const struct sl_frame_io *io)
{
    uint8_t next_hop[16];
    struct rte_ether_addr mac;
    const bool stays = io->to.plane == r->net->plane;
    if (stays && !sl_net_next_hop(r->net, &io->to, next_hop)) {
        sl_count(&r->counters->drops[SL_DROP_RELAY_UNREACHABLE], 1);
        receiver_free(r, m);
        return;
    }
    sl_net_unwrap(m, rx, (uint16_t)io->length_bytes);
    if (!stays || !sl_neighbour_find(r->neighbours, next_hop, &mac)) {
        /* Only the engine's core resolves and holds packets, and moves them to the other plane. */
        sl_packet_note_relay(m, &io->to);
        sl_handoff_give_packet(r->handoff, m, r->counters);
        return;
    }
    sl_net_wrap(r->net, m, &io->to, &mac, r->lane->id);
    sl_transmitter_add(r->transmitter, m);
}

/* Handles a packet that is not a gossip frame. */
static void receiver_other(struct sl_receiver *r, struct rte_mbuf *m, enum sl_net_kind kind,
                           const struct sl_net_rx *rx)
{
    if (kind == SL_NET_NEIGHBOUR) {
        sl_packet_note_frame(m, SL_PACKET_NEIGHBOUR, &rx->l3, r->net->plane);
        sl_handoff_give_packet(r->handoff, m, r->counters);
    } else if (kind == SL_NET_BFD) {
        struct sl_net_bfd_rx bfd;
        sl_net_bfd_read(m, &rx->l3, &bfd);
        bfd.path.interface = sl_net_bfd_interface(r->net->plane);
        sl_handoff_give_bfd(r->handoff, &bfd, r->counters);
        receiver_free(r, m);
    } else if (kind == SL_NET_ECHO) {
        sl_net_echo_reply(r->net, m, rx);
        sl_transmitter_add(r->transmitter, m);
    } else {
        sl_count(&r->counters->drops[rx->drop], 1);
        receiver_free(r, m);
    }
}

/* Answers a packet for the address of a group that this node owns. */
static bool receiver_serve(struct sl_receiver *r, struct rte_mbuf *m, enum sl_net_kind kind,
                           const struct sl_net_rx *rx)
{
    if (r->net->served == NULL || kind != SL_NET_DROP || rx->drop != SL_DROP_IP_NOT_MINE ||
        !sl_served_answer(r->net->served, r->net, m, &rx->l3))
        return false;
    sl_transmitter_add(r->transmitter, m);
    return true;
}

static void receiver_parse(struct sl_receiver *r, struct group *g, struct rte_mbuf **packets,
                           unsigned n)
{
    uint32_t count = 0;
    for (unsigned i = 0; i < n && i < SL_RECEIVER_AHEAD; i++)
        sl_receiver_prefetch(packets[i]);
    for (unsigned i = 0; i < n; i++) {
        struct rte_mbuf *m = packets[i];
        struct sl_net_rx *rx = &g->rx[count];
        if (i + SL_RECEIVER_AHEAD < n)
            sl_receiver_prefetch(packets[i + SL_RECEIVER_AHEAD]);
        enum sl_net_kind kind = sl_net_classify(r->net, m, rx);
        if (unlikely(kind != SL_NET_GOSSIP)) {
            if (!receiver_serve(r, m, kind, rx))
                receiver_other(r, m, kind, rx);
            continue;
        }
        sl_receiver_frame(&g->io[count], m, rx);
        g->io[count].from.plane = r->net->plane;
        g->frames[count].io = &g->io[count];
        g->packets[count++] = m;
    }
    g->count = count;
}

static void receiver_act(struct sl_receiver *r, struct group *g, uint64_t now_ns)
{
    const uint32_t count = g->count;
    const bool is_sealed = r->lane->seal != NULL;
    /* Senders' keys push even a small table out of the caches. A core waits for only a few loads
     * at once, so they are begun a few frames ahead, and not all at first. */
    const uint32_t far = sl_view_is_far(r->fast->view) || is_sealed ? count : 0;
    for (uint32_t i = 0, next = 0; i < count; i++) {
        for (; next < far && next <= i + SL_RECEIVER_AHEAD; next++)
            sl_fast_prefetch(r->fast, g->io[next].bytes, g->io[next].length_bytes);
        if (is_sealed && g->frames[i].verdict == SL_VERDICT_DONE &&
            predicted_opened(r, &g->frames[i]))
            continue;
        sl_fast_act(r->fast, r->lane, now_ns, &g->frames[i], r->spare);
        if (g->io[i].to_engine)
            r->spare = sl_handoff_give(r->handoff, r->spare, r->counters);
    }
}

static void receiver_send(struct sl_receiver *r, struct group *g)
{
    const uint32_t count = g->count;
    for (uint32_t i = 0; i < count; i++) {
        struct rte_mbuf *m = g->packets[i];
        enum sl_verdict verdict = g->frames[i].verdict;
        if (verdict == SL_VERDICT_ANSWER) {
            sl_net_reply(r->net, m, &g->rx[i], (uint16_t)g->io[i].length_bytes);
            /* OLD_COUNTER only says that the frame was refused. */
            r->answered += g->io[i].bytes[SL_HEADER_TYPE_AT] != SL_FRAME_OLD_COUNTER;
            sl_transmitter_add(r->transmitter, m);
        } else if (verdict == SL_VERDICT_RELAY) {
            receiver_relay(r, m, &g->rx[i], &g->io[i]);
        } else {
            receiver_free(r, m);
        }
    }
}

static void receiver_group(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n,
                           uint64_t now_ns)
{
    struct group g;
    receiver_parse(r, &g, packets, n);
    sl_fast_admit(r->fast, r->lane, g.frames, g.count);
    sl_fast_open(r->fast, r->lane, now_ns, g.frames, g.count);
    receiver_act(r, &g, now_ns);
    sl_fast_seal(r->lane, g.frames, g.count);
    receiver_send(r, &g);
}

/* Another host has this node's address, so packets to it are dropped. Only ARP and neighbour
 * discovery go on, because they show when the address is free. */
static void receiver_wait(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        struct sl_net_rx rx;
        enum sl_net_kind kind = sl_net_classify(r->net, packets[i], &rx);
        if (kind != SL_NET_NEIGHBOUR) {
            kind = SL_NET_DROP;
            rx.drop = SL_DROP_IP_NOT_MINE;
        }
        receiver_other(r, packets[i], kind, &rx);
    }
}

void sl_receiver_take(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n, uint64_t now_ns)
{
    if (unlikely(sl_neighbours_address(r->neighbours) == SL_ADDRESS_TAKEN)) {
        receiver_wait(r, packets, n);
    } else if (r->lane->seal == NULL) {
        unsigned left = sl_receiver_predicted(r, packets, n, now_ns);
        for (unsigned at = 0; at < left; at += GROUP)
            receiver_group(r, packets + at, RTE_MIN(left - at, (unsigned)GROUP), now_ns);
    } else if (n > 0) {
        sl_predicted_begin(&r->predicted, r->fast, r->lane, now_ns);
        receiver_group(r, packets, n, now_ns);
        sl_predicted_end(&r->predicted);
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
    if (n > 0)
        sl_receiver_take(r, packets, n, now_ns);
    return n;
}
