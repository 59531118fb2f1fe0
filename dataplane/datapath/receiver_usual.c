/* SPDX-License-Identifier: BSD-3-Clause */
/* Fast path for usual PINGs, which carry no news: parses and answers each in one pass. */
#include "dataplane/datapath/receiver.h"

/* One packet that may still be usual. */
struct candidate {
    struct rte_mbuf *packet;
    struct sl_net_usual_rx rx;
    struct sl_usual_ping ping;
    struct sl_usual_records records;
    bool is_stale; /* as far as records were looked up */
};

static inline uint32_t frame_bytes(const struct candidate *c)
{
    return c->rx.udp_bytes - (uint32_t)sizeof(struct rte_udp_hdr);
}

static inline __attribute__((always_inline)) bool match(struct sl_receiver *r, struct rte_mbuf *m,
                                                        bool is_v6, struct candidate *c)
{
    if (!sl_net_usual_take(r->net, &r->net_usual, m, SL_USUAL_BYTES, r->usual.start, is_v6, &c->rx))
        return false;
    c->packet = m;
    return sl_net_usual_is_sound(r->net, m, &c->rx) &&
           sl_usual_matches(&r->usual, sl_net_usual_payload(&c->rx), frame_bytes(c), &c->ping);
}

/* Takes values, because pointers to a candidate would keep all of it out of registers. */
static __attribute__((noinline)) bool take_block(struct sl_receiver *r, struct rte_mbuf *m,
                                                 struct sl_net_usual_rx headers, uint64_t sender_id,
                                                 uint64_t key)
{
    struct sl_frame_io io;
    struct sl_net_rx rx = {.payload = sl_net_usual_payload(&headers),
                           .payload_bytes =
                               (uint16_t)(headers.udp_bytes - sizeof(struct rte_udp_hdr)),
                           .from = sl_net_usual_from(&headers)};
    sl_receiver_frame(&io, m, &rx);
    io.from.plane = r->net->plane;
    return sl_usual_take_block(&r->usual, sender_id, &io, key);
}

static inline __attribute__((always_inline)) bool judge(const struct sl_receiver *r,
                                                        struct candidate *c, bool is_far)
{
    const uint8_t *frame = sl_net_usual_payload(&c->rx);
    return sl_usual_are_stale(&r->usual, frame + SL_USUAL_BYTES, frame + frame_bytes(c), is_far,
                              &c->records);
}

static inline __attribute__((always_inline)) bool answer(struct sl_receiver *r,
                                                         const struct candidate *c)
{
    struct sl_usual *u = &r->usual;
    uint8_t *frame = sl_net_usual_payload(&c->rx);
    uint32_t length_bytes = frame_bytes(c);
    bool with_block = false;
    if (unlikely(u->block != NULL)) {
        struct sl_endpoint from = sl_net_usual_from(&c->rx);
        uint64_t key;
        with_block = !sl_usual_has_block(u, &c->ping, &from, &key);
        if (with_block && !take_block(r, c->packet, c->rx, c->ping.sender_id, key))
            return false;
    }
    struct sl_usual_ack ack = sl_usual_answer(u, frame, &c->ping, with_block);
    sl_usual_count(u, &c->ping, length_bytes, ack.length_bytes, c->records.count);
    sl_net_usual_reply(&r->net_usual, c->packet, &c->rx, ack.length_bytes, ack.sum);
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
        if (sl_net_usual_is_v6(&r->net_usual, m) ? !take(r, m, true) : !take(r, m, false))
            packets[left++] = m;
    }
    return left;
}

static void prefetch_records(const struct sl_receiver *r, const struct candidate *c)
{
    sl_fast_prefetch(r->fast, sl_net_usual_payload(&c->rx), frame_bytes(c));
}

/* Prefetches the senders' entries, which decide whether an answer may carry rumours. */
static void prefetch_senders(const struct sl_receiver *r, const struct candidate *found,
                             unsigned count)
{
    uint64_t ids[SL_USUAL_GROUP], key;
    uint32_t asked = 0;
    for (unsigned i = 0; i < count; i++) {
        struct sl_endpoint from = sl_net_usual_from(&found[i].rx);
        ids[asked] = found[i].ping.sender_id;
        asked += !sl_usual_has_block(&r->usual, &found[i].ping, &from, &key);
    }
    sl_usual_prefetch_senders(&r->usual, ids, asked);
}

/* Returns how many of the group are not usual, and moves these to `rest`. */
static inline unsigned take_group(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n,
                                  struct rte_mbuf **rest)
{
    struct candidate found[SL_USUAL_GROUP];
    unsigned left = 0, count = 0;
    for (unsigned i = 0; i < n; i++) {
        struct rte_mbuf *m = packets[i];
        if (match(r, m, sl_net_usual_is_v6(&r->net_usual, m), &found[count]))
            prefetch_records(r, &found[count++]);
        else
            rest[left++] = m;
    }
    if (r->usual.block != NULL)
        prefetch_senders(r, found, count);
    for (unsigned i = 0; i < count; i++)
        found[i].is_stale = judge(r, &found[i], true);
    for (unsigned i = 0; i < count; i++) {
        /* Earlier answers of this group may have used up the room. */
        if (!sl_usual_has_room(&r->usual, frame_bytes(&found[i])) || !found[i].is_stale ||
            !sl_usual_late_are_stale(&r->usual, &found[i].records) || !answer(r, &found[i]))
            rest[left++] = found[i].packet;
    }
    return left;
}

/* Handles packets in groups, so that their cache misses overlap. That pays if the table exceeds the
 * caches, or if senders are looked up. */
static unsigned take_groups(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n)
{
    unsigned left = 0;
    for (unsigned at = 0; at < n; at += SL_USUAL_GROUP) {
        for (unsigned i = at + SL_USUAL_GROUP; i < at + 2 * SL_USUAL_GROUP && i < n; i++)
            sl_receiver_prefetch(packets[i]);
        left +=
            take_group(r, packets + at, RTE_MIN(n - at, (unsigned)SL_USUAL_GROUP), packets + left);
    }
    return left;
}

unsigned sl_receiver_usual(struct sl_receiver *r, struct rte_mbuf **packets, unsigned n,
                           uint64_t now_ns)
{
    /* After a burst without usual packets, only the first is tried. */
    unsigned tries = r->was_usual ? n : RTE_MIN(n, 1u);
    if (n == 0)
        return 0;
    sl_usual_begin(&r->usual, r->fast, r->lane, now_ns);
    bool in_groups = sl_view_is_far(r->fast->view) || r->usual.block != NULL;
    unsigned first = in_groups ? SL_USUAL_GROUP : SL_RECEIVER_AHEAD;
    for (unsigned i = 0; i < tries && i < first; i++)
        sl_receiver_prefetch(packets[i]);
    unsigned left = in_groups ? take_groups(r, packets, tries) : take_each(r, packets, tries);
    sl_usual_end(&r->usual);
    r->was_usual = left < tries;
    if (!r->was_usual)
        return n;
    for (unsigned i = tries; i < n; i++)
        packets[left++] = packets[i];
    return left;
}

bool sl_receiver_usual_opened(struct sl_receiver *r, struct sl_frame *frame)
{
    struct sl_usual *u = &r->usual;
    struct sl_frame_io *io = frame->io;
    struct sl_usual_ping ping;
    struct sl_usual_records records;
    const uint32_t length_bytes = io->length_bytes;
    bool with_block = false;
    uint64_t key;
    if (frame->header.type != SL_FRAME_PING || length_bytes < SL_USUAL_BYTES ||
        !sl_usual_matches(u, io->bytes, length_bytes, &ping) ||
        !sl_usual_are_stale(u, io->bytes + SL_USUAL_BYTES, io->bytes + length_bytes, false,
                            &records))
        return false;
    if (unlikely(!sl_usual_has_block(u, &ping, &io->from, &key))) {
        with_block = true;
        if (!sl_usual_take_block(u, ping.sender_id, io, key))
            return false;
    }
    io->length_bytes = sl_usual_answer(u, io->bytes, &ping, with_block).length_bytes;
    io->to_engine = false;
    sl_usual_count(u, &ping, length_bytes, io->length_bytes, records.count);
    frame->verdict = SL_VERDICT_ANSWER;
    return true;
}
