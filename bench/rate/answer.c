/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/answer.h"

#include <netinet/in.h>
#include <rte_ether.h>
#include <rte_ip.h>
#include <rte_udp.h>

#include "lib/api/limits.h"
#include "lib/starling/word.h"
#include "lib/wire/frame.h"

#define HEADER_BYTES ((uint32_t)sizeof(struct rte_ether_hdr) + 28)

static bool is_ping(const struct rte_mbuf *m)
{
    const struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *);
    const struct rte_ipv4_hdr *ip = (const struct rte_ipv4_hdr *)(ether + 1);
    return m->data_len >= HEADER_BYTES + SL_HEADER_BYTES + SL_PROBE_BODY_BYTES &&
           ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4) &&
           ip->version_ihl == RTE_IPV4_VHL_DEF && ip->next_proto_id == IPPROTO_UDP &&
           ((const uint8_t *)ether)[HEADER_BYTES + SL_HEADER_TYPE_AT] == SL_FRAME_PING;
}

static void turn(struct rte_mbuf *m)
{
    struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, struct rte_ether_hdr *);
    struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)(ether + 1);
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)(ip + 1);
    uint16_t udp_bytes = sizeof(*udp) + SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    struct rte_ether_addr mac = ether->dst_addr;
    rte_be32_t address = ip->dst_addr;
    ether->dst_addr = ether->src_addr;
    ether->src_addr = mac;
    ip->dst_addr = ip->src_addr;
    ip->src_addr = address;
    ip->total_length = rte_cpu_to_be_16((uint16_t)(sizeof(*ip) + udp_bytes));
    ip->hdr_checksum = 0;
    ip->hdr_checksum = rte_ipv4_cksum(ip);
    udp->dst_port = udp->src_port;
    udp->src_port = rte_cpu_to_be_16(SL_UDP_PORT);
    udp->dgram_len = rte_cpu_to_be_16(udp_bytes);
    udp->dgram_cksum = 0;
    udp->dgram_cksum = rte_ipv4_udptcp_cksum(ip, udp);
    m->data_len = (uint16_t)(sizeof(*ether) + sizeof(*ip) + udp_bytes);
    m->pkt_len = m->data_len;
}

bool bench_answer_ping(struct rte_mbuf *m, struct bench_senders *senders, uint64_t counter)
{
    uint8_t *payload = rte_pktmbuf_mtod(m, uint8_t *) + HEADER_BYTES;
    const uint8_t *target_ip = payload - sizeof(struct rte_udp_hdr) - 4;
    const uint32_t bytes = m->data_len - HEADER_BYTES;
    struct sl_header header;
    struct sl_probe_body body;
    if (!is_ping(m) || (senders != NULL && !bench_senders_open(senders, payload, bytes)) ||
        sl_header_read(payload, bytes, &header) != SL_WIRE_OK)
        return false;
    sl_probe_body_read(payload, &body);
    if (body.target_word == 0 || !sl_word_is_live(body.target_word))
        return false;
    body.target_word = sl_word_with_status(body.target_word, SL_ALIVE);
    header.type = SL_FRAME_ACK;
    header.sender_id = body.target_id;
    header.boot_salt = BENCH_BOOT_SALT;
    header.counter = counter;
    header.unsettled = 1;
    sl_header_write(payload, &header);
    sl_probe_body_write(payload, &body);
    if (senders != NULL)
        bench_senders_seal(senders, bench_member_at(target_ip), payload,
                           SL_HEADER_BYTES + SL_PROBE_BODY_BYTES);
    turn(m);
    return true;
}
