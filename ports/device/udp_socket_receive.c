/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns received datagrams into packets. */
#include <errno.h>
#include <rte_ip.h>
#include <rte_udp.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ports/device/udp_socket_private.h"

/* A spare socket is read in each of this many polls after it has sent, and then in one of
 * SPARE_EVERY, because each read is a system call. It keeps few packets of the pool. */
#define SPARE_POLLS 256
#define SPARE_EVERY 32
#define SPARE_BURST 4

/* Allocates packets for up to `wanted` datagrams. Returns how many are ready. */
static unsigned provide(struct intake *in, struct rte_mempool *pool, unsigned wanted)
{
    for (unsigned i = 0; i < wanted; i++) {
        if (in->packets[i] == NULL)
            in->packets[i] = rte_pktmbuf_alloc(pool);
        if (in->packets[i] == NULL)
            return i;
        in->parts[i] = (struct iovec){rte_pktmbuf_mtod(in->packets[i], void *),
                                      rte_pktmbuf_tailroom(in->packets[i])};
        in->messages[i].msg_hdr.msg_namelen = sizeof(in->from[i]);
    }
    return wanted;
}

static void put_ether(const struct sl_udp_socket *s, struct rte_mbuf *m, uint16_t type)
{
    static const struct rte_ether_addr kernel = {{0x02, 'k', 'e', 'r', 'n', 0}};
    struct rte_ether_hdr *ether = (struct rte_ether_hdr *)rte_pktmbuf_prepend(m, sizeof(*ether));
    ether->dst_addr = s->config.mac;
    ether->src_addr = kernel;
    ether->ether_type = rte_cpu_to_be_16(type);
    m->ol_flags = RTE_MBUF_F_RX_IP_CKSUM_GOOD | RTE_MBUF_F_RX_L4_CKSUM_GOOD;
}

static void put_udp(const struct sl_udp_socket *s, struct rte_mbuf *m, in_port_t from)
{
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)rte_pktmbuf_prepend(m, sizeof(*udp));
    udp->src_port = from;
    udp->dst_port = rte_cpu_to_be_16(s->config.port);
    udp->dgram_len = rte_cpu_to_be_16(m->data_len);
    udp->dgram_cksum = UINT16_MAX; /* the kernel has checked it; 0 would be refused over IPv6 */
}

static void put_v4(const struct sl_udp_socket *s, struct rte_mbuf *m,
                   const struct sockaddr_in *from)
{
    put_udp(s, m, from->sin_port);
    struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)rte_pktmbuf_prepend(m, sizeof(*ip));
    *ip = (struct rte_ipv4_hdr){.version_ihl = RTE_IPV4_VHL_DEF,
                                .total_length = rte_cpu_to_be_16(m->data_len),
                                .time_to_live = UINT8_MAX,
                                .next_proto_id = IPPROTO_UDP,
                                .src_addr = from->sin_addr.s_addr};
    memcpy(&ip->dst_addr, s->config.v4.ip, sizeof(ip->dst_addr));
    put_ether(s, m, RTE_ETHER_TYPE_IPV4);
}

static void put_v6(const struct sl_udp_socket *s, struct rte_mbuf *m,
                   const struct sockaddr_in6 *from)
{
    put_udp(s, m, from->sin6_port);
    uint16_t bytes = m->data_len;
    struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)rte_pktmbuf_prepend(m, sizeof(*ip));
    SL_ASSERT(ip != NULL);
    *ip = (struct rte_ipv6_hdr){.vtc_flow = rte_cpu_to_be_32(6u << 28),
                                .payload_len = rte_cpu_to_be_16(bytes),
                                .proto = IPPROTO_UDP,
                                .hop_limits = UINT8_MAX};
    memcpy(&ip->src_addr, &from->sin6_addr, sizeof(ip->src_addr));
    memcpy(&ip->dst_addr, s->config.v6.ip, sizeof(ip->dst_addr));
    put_ether(s, m, RTE_ETHER_TYPE_IPV6);
}

static uint16_t receive(struct sl_udp_socket *s, int fd, struct rte_mbuf **packets, unsigned room)
{
    struct intake *in = &s->intake;
    uint16_t taken = 0;
    unsigned wanted = provide(in, s->config.pool, RTE_MIN(room, (unsigned)SL_UDP_BURST));
    int count = wanted > 0 ? recvmmsg(fd, in->messages, wanted, MSG_DONTWAIT, NULL) : 0;
    s->has_reports |= count < 0 && errno != EAGAIN && errno != EWOULDBLOCK;
    for (int i = 0; i < count; i++) {
        struct rte_mbuf *m = in->packets[i];
        if (in->messages[i].msg_hdr.msg_flags & MSG_TRUNC)
            continue; /* longer than any frame */
        m->data_len = (uint16_t)in->messages[i].msg_len;
        m->pkt_len = m->data_len;
        if (fd == s->v6)
            put_v6(s, m, &in->from[i]);
        else
            put_v4(s, m, (const struct sockaddr_in *)(const void *)&in->from[i]);
        in->packets[i] = NULL;
        packets[taken++] = m;
    }
    return taken;
}

static void read_reports(struct sl_udp_socket *s)
{
    s->has_reports = false;
    if (s->v4 >= 0)
        sl_udp_refusals_read(&s->refusals, s->v4);
    if (s->v6 >= 0)
        sl_udp_refusals_read(&s->refusals, s->v6);
}

bool sl_udp_socket_is_refused(const struct sl_udp_socket *s, const uint8_t ip[16])
{
    return sl_udp_refusals_has(&s->refusals, ip);
}

uint16_t sl_udp_socket_receive(struct sl_udp_socket *s, struct rte_mbuf **packets, uint16_t room)
{
    if (s->config.is_spare) {
        if (++s->polls > SPARE_POLLS && s->polls % SPARE_EVERY != 0)
            return 0;
        room = room < SPARE_BURST ? room : SPARE_BURST;
    }
    uint16_t count = s->v4 >= 0 ? receive(s, s->v4, packets, room) : 0;
    if (s->v6 >= 0 && count < room)
        count = (uint16_t)(count + receive(s, s->v6, packets + count, (unsigned)room - count));
    if (s->has_reports)
        read_reports(s);
    if (count > 0)
        __atomic_store_n(&s->received, s->received + count, __ATOMIC_RELAXED);
    return count;
}
