/* SPDX-License-Identifier: BSD-3-Clause */
/* The baseline responder, which does the minimum work that any program would need per frame. */
#include "bench/rate/tested_node.h"

#include <netinet/in.h>
#include <rte_ethdev.h>
#include <rte_ip.h>
#include <rte_udp.h>
#include <string.h>

#include "bench/rate/sums.h"

/* ---- headers and bursts ---- */

/* Pointers to the headers of a packet. Inlining specializes the code for each address family. */
struct view {
    struct rte_ether_hdr *ether;
    void *ip;
    struct rte_udp_hdr *udp;
    uint8_t *payload;
    uint32_t header_bytes;
    bool v6;
};

static __rte_always_inline struct view locate_headers(struct rte_mbuf *m, bool v6)
{
    struct view v;
    v.v6 = v6;
    v.header_bytes = bench_header_bytes(v.v6);
    v.ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    v.ip = v.ether + 1;
    v.payload = (uint8_t *)v.ether + v.header_bytes;
    v.udp = (struct rte_udp_hdr *)(v.payload - sizeof(*v.udp));
    return v;
}

static __rte_always_inline bool has_valid_headers(const struct rte_mbuf *m, const struct view *v)
{
    const struct rte_ipv4_hdr *v4 = (const struct rte_ipv4_hdr *)v->ip;
    const struct rte_ipv6_hdr *v6 = (const struct rte_ipv6_hdr *)v->ip;
    if (v->udp->dst_port != rte_cpu_to_be_16(SL_UDP_PORT))
        return false;
    if (v->v6)
        return v->ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV6) &&
               v6->proto == IPPROTO_UDP &&
               rte_be_to_cpu_16(v6->payload_len) == m->data_len - sizeof(*v->ether) - sizeof(*v6);
    return v->ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4) &&
           v4->version_ihl == RTE_IPV4_VHL_DEF && v4->next_proto_id == IPPROTO_UDP &&
           rte_be_to_cpu_16(v4->total_length) == m->data_len - sizeof(*v->ether);
}

/* Swap the addresses and ports, set the lengths, and clear the checksums. */
static __rte_always_inline void reflect_headers(const struct view *v, uint16_t udp_bytes)
{
    rte_be16_t port = v->udp->src_port;
    v->udp->src_port = v->udp->dst_port;
    v->udp->dst_port = port;
    v->udp->dgram_len = rte_cpu_to_be_16(udp_bytes);
    v->udp->dgram_cksum = 0;
    if (v->v6) {
        struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)v->ip;
        uint8_t address[16];
        memcpy(address, &ip->src_addr, 16);
        memcpy(&ip->src_addr, &ip->dst_addr, 16);
        memcpy(&ip->dst_addr, address, 16);
        ip->payload_len = rte_cpu_to_be_16(udp_bytes);
    } else {
        struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)v->ip;
        rte_be32_t address = ip->src_addr;
        ip->src_addr = ip->dst_addr;
        ip->dst_addr = address;
        ip->total_length = rte_cpu_to_be_16((uint16_t)(sizeof(*ip) + udp_bytes));
        ip->hdr_checksum = 0;
    }
}

/* Overwrite the start of the payload with a canned reply. */
static __rte_always_inline void write_reply(const struct bench_worker *worker, struct rte_mbuf *m,
                                            const struct view *v)
{
    const struct bench_frames *frames = &worker->frames;
    const bool is_ack = v->payload[SL_HEADER_TYPE_AT] == SL_FRAME_PING;
    uint32_t bytes = is_ack ? SL_HEADER_BYTES + SL_PROBE_BODY_BYTES : SL_FRAME_BYTES;
    struct rte_ether_addr mac = v->ether->src_addr;
    v->ether->src_addr = v->ether->dst_addr;
    v->ether->dst_addr = mac;
    if (is_ack)
        memcpy(v->payload, frames->starts[SL_FRAME_ACK] + v->header_bytes,
               SL_HEADER_BYTES + SL_PROBE_BODY_BYTES);
    else
        memcpy(v->payload, frames->starts[SL_FRAME_SYNC] + v->header_bytes,
               sl_frame_records_offset(SL_FRAME_SYNC));
    m->data_len = (uint16_t)(v->header_bytes + bytes);
    m->pkt_len = m->data_len;
    reflect_headers(v, (uint16_t)(bytes + sizeof(struct rte_udp_hdr)));
}

/* The packets of a burst: received, to send, and to free. */
struct burst {
    struct rte_mbuf *in[BENCH_BURST], *sent[BENCH_BURST], *freed[BENCH_BURST];
    uint16_t in_count, sent_count, freed_count;
};

static __rte_always_inline void receive_burst(const struct bench_worker *worker, struct burst *b)
{
    b->in_count = rte_eth_rx_burst(worker->node->wire.port.ethdev_id, worker->core->receiver.queue,
                                   b->in, BENCH_BURST);
    b->sent_count = b->freed_count = 0;
}

/* If the packet is a valid request, turn it into a reply without checksums and return true. */
static __rte_always_inline bool handle_packet(struct bench_worker *worker, struct burst *b,
                                              struct rte_mbuf *m, const struct view *v,
                                              bool is_valid)
{
    worker->drops += !is_valid;
    if (!is_valid || v->payload[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP) {
        b->freed[b->freed_count++] = m;
        return false;
    }
    write_reply(worker, m, v);
    b->sent[b->sent_count++] = m;
    return true;
}

/* Send the replies and free the other packets. Return the size of the received burst. */
static __rte_always_inline unsigned send_burst(struct bench_worker *worker, struct burst *b)
{
    uint16_t port = worker->node->wire.port.ethdev_id, queue = worker->core->receiver.queue;
    uint16_t sent = b->sent_count > 0 ? rte_eth_tx_burst(port, queue, b->sent, b->sent_count) : 0;
    if (unlikely(sent < b->sent_count)) {
        worker->drops += b->sent_count - sent;
        rte_pktmbuf_free_bulk(b->sent + sent, (unsigned)(b->sent_count - sent));
    }
    if (b->freed_count > 0)
        rte_pktmbuf_free_bulk(b->freed, b->freed_count);
    return b->in_count;
}

/* ---- sealed frames ---- */

/*
 * Measure only the cost of decrypting requests and encrypting replies. The keys have the same size
 * and order as the node's, but are indexed directly instead of looked up.
 */
static __rte_always_inline unsigned respond_sealed(struct bench_worker *worker, bool v6)
{
    const struct sl_aead *aead = bench_sealing_aead(&worker->node->sealing);
    struct sl_aead_op texts[BENCH_BURST];
    struct burst b;
    receive_burst(worker, &b);
    for (unsigned i = 0; i < b.in_count; i++)
        sl_receiver_prefetch(b.in[i]);
    for (unsigned i = 0; i < b.in_count; i++) {
        const struct view v = locate_headers(b.in[i], v6);
        const uint32_t slot = bench_frame_from_mbuf(&worker->frames, b.in[i])->slot;
        sl_envelope_init_op(&texts[i], bench_keys_find(&worker->baseline_keys, slot, v.payload),
                            v.payload, b.in[i]->data_len - v.header_bytes);
    }
    sl_aead_open_burst(aead, texts, b.in_count);
    /* Encrypt all replies with the first request's key, because only the cost matters. */
    for (unsigned i = 0; i < b.in_count; i++) {
        const struct view v = locate_headers(b.in[i], v6);
        if (handle_packet(worker, &b, b.in[i], &v, texts[i].is_authentic))
            sl_envelope_init_op(&texts[b.sent_count - 1], texts[0].key, v.payload,
                                b.in[i]->data_len - v.header_bytes);
    }
    sl_aead_seal_burst(aead, texts, b.sent_count);
    return send_burst(worker, &b);
}

/* ---- unencrypted frames, with vectorized checksums ---- */

/* Sum the pseudo-header's protocol and length. checksum_span() covers its addresses. */
static inline uint64_t pseudo_header_sum(const struct view *v)
{
    return rte_cpu_to_be_16(IPPROTO_UDP) + (uint64_t)v->udp->dgram_len;
}

static __rte_always_inline struct bench_span checksum_span(const struct view *v, uint32_t udp_bytes)
{
    const uint32_t address_bytes = v->v6 ? 32 : 8;
    return (struct bench_span){(const uint8_t *)v->udp - address_bytes, address_bytes + udp_bytes};
}

/* Sum the IPv4 header with scalar code, because it is shorter than a vector register. */
static __rte_always_inline uint16_t ipv4_header_sum(const struct view *v)
{
    uint32_t words[sizeof(struct rte_ipv4_hdr) / 4];
    memcpy(words, v->ip, sizeof(words));
    return bench_checksum_fold((uint64_t)words[0] + words[1] + words[2] + words[3] + words[4]);
}

static __rte_always_inline bool has_valid_checksums(const struct view *v, uint64_t sum)
{
    return (v->v6 || ipv4_header_sum(v) == 0xffff) &&
           bench_checksum_fold(sum + pseudo_header_sum(v)) == 0xffff;
}

static __rte_always_inline void write_checksums(const struct view *v, uint64_t sum)
{
    uint16_t checksum = (uint16_t)~bench_checksum_fold(sum + pseudo_header_sum(v));
    v->udp->dgram_cksum = checksum == 0 ? 0xffff : checksum;
    if (!v->v6)
        ((struct rte_ipv4_hdr *)v->ip)->hdr_checksum = (uint16_t)~ipv4_header_sum(v);
}

static __rte_always_inline unsigned respond_unencrypted(struct bench_worker *worker, bool v6)
{
    struct burst b;
    struct bench_span spans[BENCH_BURST];
    uint64_t sums[BENCH_BURST];
    const bench_sums_fn add = worker->node->sums;
    receive_burst(worker, &b);
    for (unsigned i = 0; i < b.in_count; i++) {
        struct view v = locate_headers(b.in[i], v6);
        spans[i] = checksum_span(&v, b.in[i]->data_len - v.header_bytes + (uint32_t)sizeof(*v.udp));
    }
    add(spans, b.in_count, sums);
    for (unsigned i = 0; i < b.in_count; i++) {
        struct view v = locate_headers(b.in[i], v6);
        bool is_valid = has_valid_headers(b.in[i], &v) && has_valid_checksums(&v, sums[i]);
        if (handle_packet(worker, &b, b.in[i], &v, is_valid))
            spans[b.sent_count - 1] = checksum_span(&v, rte_be_to_cpu_16(v.udp->dgram_len));
    }
    add(spans, b.sent_count, sums);
    for (unsigned i = 0; i < b.sent_count; i++) {
        struct view v = locate_headers(b.sent[i], v6);
        write_checksums(&v, sums[i]);
    }
    return send_burst(worker, &b);
}

unsigned bench_baseline_respond(struct bench_worker *worker)
{
    const struct bench_load *load = &worker->node->load;
    if (load->suite != 0)
        return load->v6 ? respond_sealed(worker, true) : respond_sealed(worker, false);
    return load->v6 ? respond_unencrypted(worker, true) : respond_unencrypted(worker, false);
}
