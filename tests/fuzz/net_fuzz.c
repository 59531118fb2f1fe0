/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes Ethernet frame parsing. The first byte enables a VLAN, checksum offload, ICMP checksum
 * correction and BFD, so that inputs get past those checks. Nothing outside the frame may be read.
 */
#include <rte_icmp.h>
#include <rte_ip.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "ports/modules/bfd/bfd.h"
#include "ports/modules/lease/probe_packet.h"
#include "ports/packet_io/net/arp.h"
#include "ports/packet_io/net/icmp.h"
#include "ports/packet_io/net/nd.h"
#include "ports/packet_io/net/net.h"
#include "tests/fuzz/fuzz.h"

#define FRAME_BYTES_MAX 9000
#define REPLY_TAILROOM  128

enum { HAS_VLAN = 1, HAS_RX_CHECKSUM = 2, FIX_ICMP_CHECKSUM = 4, HAS_BFD = 8 };

static struct sl_net our_net(uint8_t flags)
{
    struct sl_net net;
    memset(&net, 0, sizeof(net));
    net.mac = (struct rte_ether_addr){{2, 0, 0, 0, 0, 1}};
    memcpy(net.v4.address, (uint8_t[4]){10, 0, 0, 1}, 4);
    net.v4.prefix_bits = 24;
    memcpy(net.v6.address, (uint8_t[16]){0xfd, [15] = 1}, 16);
    net.v6.prefix_bits = 64;
    net.v4.set = net.v6.set = true;
    memcpy(net.link_local, (uint8_t[16]){0xfe, 0x80, [11] = 0xff, [12] = 0xfe, [15] = 1}, 16);
    net.vlan_id = flags & HAS_VLAN ? 7 : 0;
    net.accepts_bfd = (flags & HAS_BFD) != 0;
    net.rx_checksum = (flags & HAS_RX_CHECKSUM) != 0;
    net.hop_limit = 64;
    net.udp_port = 7947;
    net.udp_ports = 2;
    net.mtu = 1500;
    return net;
}

static void check_payload(const struct rte_mbuf *m, const struct sl_net_rx *rx)
{
    const uint8_t *frame = rte_pktmbuf_mtod(m, const uint8_t *);
    SL_ASSERT(rx->payload >= frame && rx->payload + rx->payload_bytes <= frame + m->data_len);
    SL_ASSERT(sl_endpoint_is_set(&rx->from));
}

static void check_bfd(const struct rte_mbuf *m, const struct sl_net_l3 *l3)
{
    struct sl_net_bfd_rx rx;
    sl_net_bfd_parse_headers(m, l3, &rx);
    SL_ASSERT(rx.payload_bytes <= sizeof(rx.payload) && rx.payload_bytes < m->data_len);
}

/* Builds the reply in place, as the node does. It may grow only into the tailroom. */
static void reply_to_neighbor(const struct sl_net *net, struct rte_mbuf *m,
                              const struct sl_net_l3 *l3)
{
    struct sl_neighbor_msg claim = l3->is_v6 ? sl_nd_parse(m, l3) : sl_arp_parse(net, m, l3);
    if (!claim.needs_reply)
        return;
    if (l3->is_v6)
        sl_nd_build_reply(net, m, l3);
    else
        sl_arp_build_reply(net, m, l3);
}

/* Memory that ends at a protected page, so that builds without a sanitizer detect reads past the
 * end as well. */
static uint8_t *guarded_buffer(size_t bytes)
{
    static uint8_t *guard_page;
    if (guard_page == NULL) {
        size_t page = (size_t)sysconf(_SC_PAGESIZE);
        size_t capacity = (FRAME_BYTES_MAX + REPLY_TAILROOM + page - 1) / page * page;
        uint8_t *memory =
            mmap(NULL, capacity + page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        SL_ASSERT(memory != MAP_FAILED);
        SL_ASSERT(mprotect(memory + capacity, page, PROT_NONE) == 0);
        guard_page = memory + capacity;
    }
    return guard_page - (bytes + 1) / 2 * 2;
}

static void fix_icmp6_checksum(struct rte_ipv6_hdr *ip, uint32_t capacity)
{
    struct rte_icmp_hdr *icmp = (struct rte_icmp_hdr *)(ip + 1);
    uint32_t bytes = rte_be_to_cpu_16(ip->payload_len);
    if (ip->proto != IPPROTO_ICMPV6 || bytes < sizeof(*icmp) || bytes > capacity)
        return;
    icmp->icmp_cksum = 0;
    icmp->icmp_cksum = rte_ipv6_udptcp_cksum(ip, icmp);
}

static void fix_icmp4_checksum(struct rte_ipv4_hdr *ip, uint32_t capacity)
{
    struct rte_icmp_hdr *icmp = (struct rte_icmp_hdr *)(ip + 1);
    uint32_t bytes = rte_be_to_cpu_16(ip->total_length) - (uint32_t)sizeof(*ip);
    if (ip->version_ihl != RTE_IPV4_VHL_DEF || ip->next_proto_id != IPPROTO_ICMP ||
        bytes < sizeof(*icmp) || bytes > capacity)
        return;
    ip->hdr_checksum = 0;
    ip->hdr_checksum = rte_ipv4_cksum(ip);
    icmp->icmp_cksum = 0;
    icmp->icmp_cksum = (uint16_t)~rte_raw_cksum(icmp, bytes);
}

static void fix_icmp_checksum(uint8_t *frame, uint32_t bytes)
{
    const struct rte_ether_hdr *ether = (const struct rte_ether_hdr *)frame;
    uint32_t v4_at = sizeof(*ether) + sizeof(struct rte_ipv4_hdr);
    uint32_t v6_at = sizeof(*ether) + sizeof(struct rte_ipv6_hdr);
    void *ip = frame + sizeof(*ether);
    if (bytes >= v4_at && ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4))
        fix_icmp4_checksum(ip, bytes - v4_at);
    if (bytes >= v6_at && ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV6))
        fix_icmp6_checksum(ip, bytes - v6_at);
}

static struct rte_mbuf *receive(const uint8_t *data, uint16_t size, uint16_t capacity,
                                uint8_t flags)
{
    struct rte_mbuf *m = calloc(1, sizeof(*m));
    SL_ASSERT(m != NULL);
    m->buf_len = (uint16_t)(size + capacity);
    m->buf_addr = guarded_buffer(m->buf_len);
    memcpy(m->buf_addr, data, size);
    if (flags & FIX_ICMP_CHECKSUM)
        fix_icmp_checksum(m->buf_addr, size);
    m->data_len = size;
    m->pkt_len = size;
    m->nb_segs = 1;
    m->refcnt = 1;
    if (flags & HAS_RX_CHECKSUM)
        m->ol_flags = RTE_MBUF_F_RX_IP_CKSUM_GOOD | RTE_MBUF_F_RX_L4_CKSUM_GOOD;
    return m;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sl_net_rx rx;
    if (size < 1 || size > FRAME_BYTES_MAX)
        return 0;
    uint8_t flags = data[0];
    struct sl_net net = our_net(flags);
    uint16_t bytes = (uint16_t)(size - 1);
    /* Parse without tailroom to detect overreads, then again with tailroom for the reply. */
    struct rte_mbuf *m = receive(data + 1, bytes, 0, flags);
    const uint8_t *frame = m->buf_addr;
    if (bytes >= ETH_HLEN)
        (void)sl_probe_packet_parse(sl_be16_load(frame + 2 * ETH_ALEN), frame + ETH_HLEN,
                                    bytes - ETH_HLEN);
    enum sl_net_kind kind = sl_net_classify(&net, m, &rx);
    SL_ASSERT(kind != SL_NET_DROP || rx.drop < SL_DROP_COUNT);
    if (kind == SL_NET_GOSSIP)
        check_payload(m, &rx);
    if (kind == SL_NET_ICMP)
        (void)sl_net_icmp_input(&net, m, &rx.l3, 0, &(struct sl_icmp_log){0}, 1);
    if (kind == SL_NET_BFD)
        check_bfd(m, &rx.l3);
    if (kind == SL_NET_NEIGHBOR)
        (void)(rx.l3.is_v6 ? sl_nd_parse(m, &rx.l3) : sl_arp_parse(&net, m, &rx.l3));
    free(m);
    m = receive(data + 1, bytes, REPLY_TAILROOM, flags);
    kind = sl_net_classify(&net, m, &rx);
    if (kind == SL_NET_NEIGHBOR)
        reply_to_neighbor(&net, m, &rx.l3);
    if (kind == SL_NET_ECHO)
        sl_net_echo_reply(&net, m, &rx);
    if (kind == SL_NET_GOSSIP)
        sl_net_rewrite_as_reply(&net, m, &rx, rx.payload_bytes);
    SL_ASSERT(m->data_off + (uint32_t)m->data_len <= m->buf_len);
    free(m);
    return 0;
}
