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
struct packet_headers {
    struct rte_ether_hdr *ether;
    void *ip;
    struct rte_udp_hdr *udp;
    uint8_t *payload;
    uint32_t header_bytes;
    bool v6;
};

static __rte_always_inline struct packet_headers locate_headers(struct rte_mbuf *m, bool v6)
{
    struct packet_headers hdrs;
    hdrs.v6 = v6;
    hdrs.header_bytes = bench_header_bytes(hdrs.v6);
    hdrs.ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    hdrs.ip = hdrs.ether + 1;
    hdrs.payload = (uint8_t *)hdrs.ether + hdrs.header_bytes;
    hdrs.udp = (struct rte_udp_hdr *)(hdrs.payload - sizeof(*hdrs.udp));
    return hdrs;
}

static __rte_always_inline bool has_valid_headers(const struct rte_mbuf *m,
                                                  const struct packet_headers *hdrs)
{
    const struct rte_ipv4_hdr *v4 = (const struct rte_ipv4_hdr *)hdrs->ip;
    const struct rte_ipv6_hdr *v6 = (const struct rte_ipv6_hdr *)hdrs->ip;
    if (hdrs->udp->dst_port != rte_cpu_to_be_16(SL_UDP_PORT))
        return false;
    if (hdrs->v6)
        return hdrs->ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV6) &&
               v6->proto == IPPROTO_UDP &&
               rte_be_to_cpu_16(v6->payload_len) ==
                   m->data_len - sizeof(*hdrs->ether) - sizeof(*v6);
    return hdrs->ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4) &&
           v4->version_ihl == RTE_IPV4_VHL_DEF && v4->next_proto_id == IPPROTO_UDP &&
           rte_be_to_cpu_16(v4->total_length) == m->data_len - sizeof(*hdrs->ether);
}

/* Swap the addresses and ports, set the lengths, and clear the checksums. */
static __rte_always_inline void reflect_headers(const struct packet_headers *hdrs,
                                                uint16_t udp_bytes)
{
    rte_be16_t port = hdrs->udp->src_port;
    hdrs->udp->src_port = hdrs->udp->dst_port;
    hdrs->udp->dst_port = port;
    hdrs->udp->dgram_len = rte_cpu_to_be_16(udp_bytes);
    hdrs->udp->dgram_cksum = 0;
    if (hdrs->v6) {
        struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)hdrs->ip;
        uint8_t address[16];
        memcpy(address, &ip->src_addr, 16);
        memcpy(&ip->src_addr, &ip->dst_addr, 16);
        memcpy(&ip->dst_addr, address, 16);
        ip->payload_len = rte_cpu_to_be_16(udp_bytes);
    } else {
        struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)hdrs->ip;
        rte_be32_t address = ip->src_addr;
        ip->src_addr = ip->dst_addr;
        ip->dst_addr = address;
        ip->total_length = rte_cpu_to_be_16((uint16_t)(sizeof(*ip) + udp_bytes));
        ip->hdr_checksum = 0;
    }
}

/* Overwrite the start of the payload with a canned reply. */
static __rte_always_inline void write_reply(const struct bench_worker *worker, struct rte_mbuf *m,
                                            const struct packet_headers *hdrs)
{
    const struct bench_frames *frames = &worker->frames;
    const bool is_ack = hdrs->payload[SL_HEADER_TYPE_AT] == SL_FRAME_PING;
    uint32_t bytes = is_ack ? SL_HEADER_BYTES + SL_PROBE_BODY_BYTES : SL_FRAME_BYTES;
    struct rte_ether_addr mac = hdrs->ether->src_addr;
    hdrs->ether->src_addr = hdrs->ether->dst_addr;
    hdrs->ether->dst_addr = mac;
    if (is_ack)
        memcpy(hdrs->payload, frames->starts[SL_FRAME_ACK] + hdrs->header_bytes,
               SL_HEADER_BYTES + SL_PROBE_BODY_BYTES);
    else
        memcpy(hdrs->payload, frames->starts[SL_FRAME_SYNC] + hdrs->header_bytes,
               sl_frame_records_offset(SL_FRAME_SYNC));
    m->data_len = (uint16_t)(hdrs->header_bytes + bytes);
    m->pkt_len = m->data_len;
    reflect_headers(hdrs, (uint16_t)(bytes + sizeof(struct rte_udp_hdr)));
}

/* The packets of a burst: received, to send, and to free. */
struct burst {
    struct rte_mbuf *in[BENCH_BURST], *sent[BENCH_BURST], *freed[BENCH_BURST];
    uint16_t in_count, sent_count, freed_count;
};

static __rte_always_inline void receive_burst(const struct bench_worker *worker,
                                              struct burst *burst)
{
    burst->in_count = rte_eth_rx_burst(worker->node->wire.port.ethdev_id,
                                       worker->core->receiver.queue, burst->in, BENCH_BURST);
    burst->sent_count = burst->freed_count = 0;
}

/* If the packet is a valid request, turn it into a reply without checksums and return true. */
static __rte_always_inline bool handle_packet(struct bench_worker *worker, struct burst *burst,
                                              struct rte_mbuf *m, const struct packet_headers *hdrs,
                                              bool is_valid)
{
    worker->drops += !is_valid;
    if (!is_valid || hdrs->payload[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP) {
        burst->freed[burst->freed_count++] = m;
        return false;
    }
    write_reply(worker, m, hdrs);
    burst->sent[burst->sent_count++] = m;
    return true;
}

/* Send the replies and free the other packets. Return the size of the received burst. */
static __rte_always_inline unsigned send_burst(struct bench_worker *worker, struct burst *burst)
{
    uint16_t port = worker->node->wire.port.ethdev_id, queue = worker->core->receiver.queue;
    uint16_t sent =
        burst->sent_count > 0 ? rte_eth_tx_burst(port, queue, burst->sent, burst->sent_count) : 0;
    if (unlikely(sent < burst->sent_count)) {
        worker->drops += burst->sent_count - sent;
        rte_pktmbuf_free_bulk(burst->sent + sent, (unsigned)(burst->sent_count - sent));
    }
    if (burst->freed_count > 0)
        rte_pktmbuf_free_bulk(burst->freed, burst->freed_count);
    return burst->in_count;
}

/* ---- encrypted frames ---- */

/*
 * Measure only the cost of decrypting requests and encrypting replies. The keys have the same size
 * and order as the node's, but are indexed directly instead of looked up.
 */
static __rte_always_inline unsigned respond_encrypted(struct bench_worker *worker, bool v6)
{
    const struct sl_aead *aead = bench_sealing_aead(&worker->node->sealing);
    struct sl_aead_op texts[BENCH_BURST];
    unsigned opened = 0;
    struct burst burst;
    receive_burst(worker, &burst);
    for (unsigned i = 0; i < burst.in_count; i++)
        sl_receiver_prefetch(burst.in[i]);
    for (unsigned i = 0; i < burst.in_count; i++) {
        const struct packet_headers hdrs = locate_headers(burst.in[i], v6);
        const uint32_t slot = bench_frame_from_mbuf(&worker->frames, burst.in[i])->slot;
        /* A new key replaces the one that an earlier frame of this sender may still need. */
        if (unlikely(worker->baseline_keys.numbers[slot] != bench_frame_key_number(hdrs.payload))) {
            sl_aead_open_burst(aead, texts + opened, i - opened);
            opened = i;
        }
        sl_envelope_init_op(&texts[i], bench_keys_find(&worker->baseline_keys, slot, hdrs.payload),
                            hdrs.payload, burst.in[i]->data_len - hdrs.header_bytes);
    }
    sl_aead_open_burst(aead, texts + opened, burst.in_count - opened);
    /* Encrypt all replies with the first request's key, because only the cost matters. */
    for (unsigned i = 0; i < burst.in_count; i++) {
        const struct packet_headers hdrs = locate_headers(burst.in[i], v6);
        if (handle_packet(worker, &burst, burst.in[i], &hdrs, texts[i].is_authentic))
            sl_envelope_init_op(&texts[burst.sent_count - 1], texts[0].key, hdrs.payload,
                                burst.in[i]->data_len - hdrs.header_bytes);
    }
    sl_aead_seal_burst(aead, texts, burst.sent_count);
    return send_burst(worker, &burst);
}

/* ---- unencrypted frames, with vectorized checksums ---- */

/* Sum the pseudo-header's protocol and length. checksum_span() covers its addresses. */
static inline uint64_t pseudo_header_sum(const struct packet_headers *hdrs)
{
    return rte_cpu_to_be_16(IPPROTO_UDP) + (uint64_t)hdrs->udp->dgram_len;
}

static __rte_always_inline struct bench_span checksum_span(const struct packet_headers *hdrs,
                                                           uint32_t udp_bytes)
{
    const uint32_t address_bytes = hdrs->v6 ? 32 : 8;
    return (struct bench_span){(const uint8_t *)hdrs->udp - address_bytes,
                               address_bytes + udp_bytes};
}

/* Sum the IPv4 header with scalar code, because it is shorter than a vector register. */
static __rte_always_inline uint16_t ipv4_header_sum(const struct packet_headers *hdrs)
{
    uint32_t words[sizeof(struct rte_ipv4_hdr) / 4];
    memcpy(words, hdrs->ip, sizeof(words));
    return bench_checksum_fold((uint64_t)words[0] + words[1] + words[2] + words[3] + words[4]);
}

static __rte_always_inline bool has_valid_checksums(const struct packet_headers *hdrs, uint64_t sum)
{
    return (hdrs->v6 || ipv4_header_sum(hdrs) == 0xffff) &&
           bench_checksum_fold(sum + pseudo_header_sum(hdrs)) == 0xffff;
}

static __rte_always_inline void write_checksums(const struct packet_headers *hdrs, uint64_t sum)
{
    uint16_t checksum = (uint16_t)~bench_checksum_fold(sum + pseudo_header_sum(hdrs));
    hdrs->udp->dgram_cksum = checksum == 0 ? 0xffff : checksum;
    if (!hdrs->v6)
        ((struct rte_ipv4_hdr *)hdrs->ip)->hdr_checksum = (uint16_t)~ipv4_header_sum(hdrs);
}

static __rte_always_inline unsigned respond_unencrypted(struct bench_worker *worker, bool v6)
{
    struct burst burst;
    struct bench_span spans[BENCH_BURST];
    uint64_t sums[BENCH_BURST];
    const bench_sums_fn add = worker->node->sums;
    receive_burst(worker, &burst);
    for (unsigned i = 0; i < burst.in_count; i++) {
        struct packet_headers hdrs = locate_headers(burst.in[i], v6);
        spans[i] = checksum_span(&hdrs, burst.in[i]->data_len - hdrs.header_bytes +
                                            (uint32_t)sizeof(*hdrs.udp));
    }
    add(spans, burst.in_count, sums);
    for (unsigned i = 0; i < burst.in_count; i++) {
        struct packet_headers hdrs = locate_headers(burst.in[i], v6);
        bool is_valid =
            has_valid_headers(burst.in[i], &hdrs) && has_valid_checksums(&hdrs, sums[i]);
        if (handle_packet(worker, &burst, burst.in[i], &hdrs, is_valid))
            spans[burst.sent_count - 1] =
                checksum_span(&hdrs, rte_be_to_cpu_16(hdrs.udp->dgram_len));
    }
    add(spans, burst.sent_count, sums);
    for (unsigned i = 0; i < burst.sent_count; i++) {
        struct packet_headers hdrs = locate_headers(burst.sent[i], v6);
        write_checksums(&hdrs, sums[i]);
    }
    return send_burst(worker, &burst);
}

unsigned bench_baseline_respond(struct bench_worker *worker)
{
    const struct bench_load *load = &worker->node->load;
    if (load->suite != 0)
        return load->v6 ? respond_encrypted(worker, true) : respond_encrypted(worker, false);
    return load->v6 ? respond_unencrypted(worker, true) : respond_unencrypted(worker, false);
}
