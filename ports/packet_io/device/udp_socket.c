/* SPDX-License-Identifier: BSD-3-Clause */
/* Conversion between kernel UDP datagrams and mbufs. */
#include "ports/packet_io/device/udp_socket.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <linux/sock_diag.h>
#include <rte_ip.h>
#include <rte_malloc.h>
#include <rte_mbuf.h>
#include <rte_udp.h>

#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "ports/os/clocks.h"
#include "ports/os/icmp/udp_errors.h"
#include "ports/os/udp.h"

/*
 * Recent delivery errors. A remote host sends ICMP port unreachable if the process has exited, but
 * that can be forged, so it does not prove that a member is dead. Local send errors come from a
 * firewall or a missing route.
 */
struct udp_errors {
    int send_error;            /* errno of the last send, or 0 if it succeeded */
    uint64_t failing_since_ns; /* start of the current series of send failures */
    struct sl_icmp_log icmp;   /* times are CLOCK_MONOTONIC */
};

/* ---- Error tracking ---- */

/*
 * How long all sends must fail before the error is reported as persistent. Shorter failures may
 * affect only one destination.
 */
#define SEND_ERROR_MIN_NS SL_SECOND_NS

static uint64_t now_ns(void)
{
    return sl_time_ns(CLOCK_MONOTONIC);
}

/* Record the result of a send: an errno value, or 0 on success. */
static void record_send_result(struct udp_errors *errors, int error)
{
    if (error != 0 && errors->send_error == 0)
        __atomic_store_n(&errors->failing_since_ns, now_ns(), __ATOMIC_RELAXED);
    if (error != errors->send_error)
        __atomic_store_n(&errors->send_error, error, __ATOMIC_RELEASE);
}

static int get_persistent_send_error(const struct udp_errors *errors)
{
    int error = __atomic_load_n(&errors->send_error, __ATOMIC_ACQUIRE);
    if (error == 0 ||
        now_ns() - __atomic_load_n(&errors->failing_since_ns, __ATOMIC_RELAXED) < SEND_ERROR_MIN_NS)
        return 0;
    return error;
}

/* ---- Setup and counters ---- */

/* The buffers that recvmmsg() fills. */
struct rx_batch {
    struct mmsghdr messages[SL_UDP_BURST];
    struct iovec parts[SL_UDP_BURST];
    struct sockaddr_in6 from[SL_UDP_BURST]; /* large enough for either family */
    struct rte_mbuf *packets[SL_UDP_BURST];
};

struct sl_udp_socket {
    struct sl_udp_config config;
    struct sl_udp_options options[2]; /* of v4 and v6 */
    int v4, v6, epoll_fd;             /* descriptors, or -1 */
    uint64_t received, refused;
    uint64_t polls;         /* ECMP sockets: polls since the last send */
    bool has_queued_errors; /* the error queue may be nonempty */
    struct udp_errors errors;
    struct sl_icmp_log *closed_ports; /* errors.icmp of this socket, or of the main one */
    struct rx_batch rx_batch;
};

/* Returns the descriptor, or -errno. */
static int open_socket(struct sl_udp_socket *sock, bool is_v6)
{
    const struct sl_udp_config *config = &sock->config;
    const uint16_t port = config->is_ecmp ? 0 : config->port;
    sock->options[is_v6] = (struct sl_udp_options){
        .local = is_v6 ? sl_endpoint_v6(config->v6.ip, port) : sl_endpoint_v4(config->v4.ip, port),
        .dscp = config->dscp,
        .interface = config->interface};
    return sl_udp_open(&sock->options[is_v6]);
}

static int add_to_epoll(struct sl_udp_socket *sock, int fd)
{
    struct epoll_event readable = {.events = EPOLLIN};
    return fd < 0 || epoll_ctl(sock->epoll_fd, EPOLL_CTL_ADD, fd, &readable) == 0 ? 0 : -errno;
}

static int open_sockets(struct sl_udp_socket *sock)
{
    const struct sl_udp_config *config = &sock->config;
    if (config->v4.set && (sock->v4 = open_socket(sock, false)) < 0)
        return sock->v4;
    if (config->v6.set && (sock->v6 = open_socket(sock, true)) < 0)
        return sock->v6;
    sock->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (sock->epoll_fd < 0)
        return -errno;
    int error = add_to_epoll(sock, sock->v4);
    return error ? error : add_to_epoll(sock, sock->v6);
}

int sl_udp_socket_open(struct sl_udp_socket **out, const struct sl_udp_config *config)
{
    struct sl_udp_socket *sock = rte_zmalloc("udp socket", sizeof(*sock), 0);
    if (sock == NULL)
        return -ENOMEM;
    sock->config = *config;
    sock->closed_ports = &sock->errors.icmp;
    sock->v4 = sock->v6 = sock->epoll_fd = -1;
    for (uint32_t i = 0; i < SL_UDP_BURST; i++)
        sock->rx_batch.messages[i].msg_hdr = (struct msghdr){.msg_name = &sock->rx_batch.from[i],
                                                             .msg_iov = &sock->rx_batch.parts[i],
                                                             .msg_iovlen = 1};
    int error = open_sockets(sock);
    if (error != 0)
        sl_udp_socket_close(sock);
    else
        *out = sock;
    return error;
}

void sl_udp_socket_close(struct sl_udp_socket *sock)
{
    const int descriptors[] = {sock->v4, sock->v6, sock->epoll_fd};
    for (uint32_t i = 0; i < 3; i++) {
        if (descriptors[i] >= 0)
            close(descriptors[i]);
    }
    for (uint32_t i = 0; i < SL_UDP_BURST; i++)
        rte_pktmbuf_free(sock->rx_batch.packets[i]);
    rte_free(sock);
}

int sl_udp_socket_attach_ecmp(struct sl_udp_socket *sock, struct sl_udp_socket *ecmp)
{
    /* A host limits its errors per peer, so the only one may answer a datagram of any socket. */
    ecmp->closed_ports = sock->closed_ports;
    return add_to_epoll(sock, ecmp->epoll_fd);
}

int sl_udp_socket_poll_fd(const struct sl_udp_socket *sock)
{
    return sock->epoll_fd;
}

int sl_udp_socket_persistent_send_error(const struct sl_udp_socket *sock)
{
    return get_persistent_send_error(&sock->errors);
}

static uint64_t read_drop_count(int fd)
{
    uint32_t memory[SK_MEMINFO_VARS] = {0};
    socklen_t bytes = sizeof(memory);
    if (fd < 0 || getsockopt(fd, SOL_SOCKET, SO_MEMINFO, memory, &bytes) != 0)
        return 0;
    return memory[SK_MEMINFO_DROPS];
}

struct sl_udp_counts sl_udp_socket_counts(const struct sl_udp_socket *sock)
{
    return (struct sl_udp_counts){.received = __atomic_load_n(&sock->received, __ATOMIC_RELAXED),
                                  .missed = read_drop_count(sock->v4) + read_drop_count(sock->v6),
                                  .refused = __atomic_load_n(&sock->refused, __ATOMIC_RELAXED)};
}

/* ---- Receive ---- */

/*
 * To save system calls, an ECMP socket is read on each of the first ECMP_POLLS polls after a send,
 * and then once per ECMP_POLL_INTERVAL polls. The small burst limits the mbufs that it holds.
 */
#define ECMP_POLLS         256
#define ECMP_POLL_INTERVAL 32
#define ECMP_BURST         4

/* Allocate mbufs for up to `wanted` datagrams. Returns the number that are ready. */
static unsigned refill_rx_batch(struct rx_batch *in, struct rte_mempool *pool, unsigned wanted)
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

static void prepend_ether_header(const struct sl_udp_socket *sock, struct rte_mbuf *m,
                                 uint16_t type)
{
    static const struct rte_ether_addr kernel = {{0x02, 'k', 'e', 'r', 'n', 0}};
    struct rte_ether_hdr *ether = (struct rte_ether_hdr *)rte_pktmbuf_prepend(m, sizeof(*ether));
    ether->dst_addr = sock->config.mac;
    ether->src_addr = kernel;
    ether->ether_type = rte_cpu_to_be_16(type);
    m->ol_flags = RTE_MBUF_F_RX_IP_CKSUM_GOOD | RTE_MBUF_F_RX_L4_CKSUM_GOOD;
}

static void prepend_udp_header(const struct sl_udp_socket *sock, struct rte_mbuf *m, in_port_t from)
{
    struct rte_udp_hdr *udp = (struct rte_udp_hdr *)rte_pktmbuf_prepend(m, sizeof(*udp));
    udp->src_port = from;
    udp->dst_port = rte_cpu_to_be_16(sock->config.port);
    udp->dgram_len = rte_cpu_to_be_16(m->data_len);
    /* Use a dummy checksum, because the kernel verified the real one and IPv6 forbids 0. */
    udp->dgram_cksum = UINT16_MAX;
}

static void prepend_v4_headers(const struct sl_udp_socket *sock, struct rte_mbuf *m,
                               const struct sockaddr_in *from)
{
    prepend_udp_header(sock, m, from->sin_port);
    struct rte_ipv4_hdr *ip = (struct rte_ipv4_hdr *)rte_pktmbuf_prepend(m, sizeof(*ip));
    *ip = (struct rte_ipv4_hdr){.version_ihl = RTE_IPV4_VHL_DEF,
                                .total_length = rte_cpu_to_be_16(m->data_len),
                                .time_to_live = UINT8_MAX,
                                .next_proto_id = IPPROTO_UDP,
                                .src_addr = from->sin_addr.s_addr};
    memcpy(&ip->dst_addr, sock->config.v4.ip, sizeof(ip->dst_addr));
    prepend_ether_header(sock, m, RTE_ETHER_TYPE_IPV4);
}

static void prepend_v6_headers(const struct sl_udp_socket *sock, struct rte_mbuf *m,
                               const struct sockaddr_in6 *from)
{
    prepend_udp_header(sock, m, from->sin6_port);
    uint16_t bytes = m->data_len;
    struct rte_ipv6_hdr *ip = (struct rte_ipv6_hdr *)rte_pktmbuf_prepend(m, sizeof(*ip));
    SL_ASSERT(ip != NULL);
    *ip = (struct rte_ipv6_hdr){.vtc_flow = rte_cpu_to_be_32(6u << 28),
                                .payload_len = rte_cpu_to_be_16(bytes),
                                .proto = IPPROTO_UDP,
                                .hop_limits = UINT8_MAX};
    memcpy(&ip->src_addr, &from->sin6_addr, sizeof(ip->src_addr));
    memcpy(&ip->dst_addr, sock->config.v6.ip, sizeof(ip->dst_addr));
    prepend_ether_header(sock, m, RTE_ETHER_TYPE_IPV6);
}

static uint16_t receive_batch(struct sl_udp_socket *sock, int fd, struct rte_mbuf **packets,
                              unsigned max_count)
{
    struct rx_batch *in = &sock->rx_batch;
    uint16_t received = 0;
    unsigned wanted =
        refill_rx_batch(in, sock->config.pool, SL_MIN(max_count, (unsigned)SL_UDP_BURST));
    int count = wanted > 0 ? recvmmsg(fd, in->messages, wanted, MSG_DONTWAIT, NULL) : 0;
    sock->has_queued_errors |= count < 0 && errno != EAGAIN && errno != EWOULDBLOCK;
    for (int i = 0; i < count; i++) {
        struct rte_mbuf *m = in->packets[i];
        if (in->messages[i].msg_hdr.msg_flags & MSG_TRUNC)
            continue; /* too long to be a valid frame */
        m->data_len = (uint16_t)in->messages[i].msg_len;
        m->pkt_len = m->data_len;
        if (fd == sock->v6)
            prepend_v6_headers(sock, m, &in->from[i]);
        else
            prepend_v4_headers(sock, m, (const struct sockaddr_in *)(const void *)&in->from[i]);
        in->packets[i] = NULL;
        packets[received++] = m;
    }
    return received;
}

static void drain_error_queues(struct sl_udp_socket *sock)
{
    sock->has_queued_errors = false;
    if (sock->v4 >= 0)
        sock->has_queued_errors |= sl_udp_errors_read(sock->v4, sock->closed_ports, now_ns());
    if (sock->v6 >= 0)
        sock->has_queued_errors |= sl_udp_errors_read(sock->v6, sock->closed_ports, now_ns());
}

bool sl_udp_socket_is_port_unreachable(const struct sl_udp_socket *sock,
                                       const struct sl_endpoint *at)
{
    return sl_icmp_log_is_port_closed(sock->closed_ports, at, now_ns());
}

void sl_udp_socket_forget_closed_port(struct sl_udp_socket *sock, const struct sl_endpoint *at)
{
    sl_icmp_log_forget_closed_port(sock->closed_ports, at);
}

uint16_t sl_udp_socket_receive(struct sl_udp_socket *sock, struct rte_mbuf **packets,
                               uint16_t max_count)
{
    if (sock->config.is_ecmp) {
        if (++sock->polls > ECMP_POLLS && sock->polls % ECMP_POLL_INTERVAL != 0)
            return 0;
        max_count = SL_MIN(max_count, ECMP_BURST);
    }
    uint16_t count = sock->v4 >= 0 ? receive_batch(sock, sock->v4, packets, max_count) : 0;
    if (sock->v6 >= 0 && count < max_count)
        count = (uint16_t)(count + receive_batch(sock, sock->v6, packets + count,
                                                 (unsigned)max_count - count));
    if (sock->has_queued_errors)
        drain_error_queues(sock);
    if (count > 0)
        __atomic_store_n(&sock->received, sock->received + count, __ATOMIC_RELAXED);
    return count;
}

/* ---- Transmit ---- */

static bool is_ipv6_frame(const struct rte_ether_hdr *ether)
{
    return ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV6);
}

/*
 * Return the packet's UDP header, or NULL if it has none. Non-UDP packets such as ARP are not sent,
 * because the kernel generates its own.
 */
static const struct rte_udp_hdr *find_udp_header(const struct rte_ether_hdr *ether)
{
    const struct rte_ipv4_hdr *ip4 = (const struct rte_ipv4_hdr *)(ether + 1);
    const struct rte_ipv6_hdr *ip6 = (const struct rte_ipv6_hdr *)(ether + 1);
    if (is_ipv6_frame(ether))
        return ip6->proto == IPPROTO_UDP ? (const struct rte_udp_hdr *)(ip6 + 1) : NULL;
    const bool is_v4 = ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4);
    return is_v4 && ip4->next_proto_id == IPPROTO_UDP ? (const struct rte_udp_hdr *)(ip4 + 1)
                                                      : NULL;
}

uint16_t sl_udp_socket_source_port(const struct rte_mbuf *m)
{
    const struct rte_udp_hdr *udp =
        find_udp_header(rte_pktmbuf_mtod(m, const struct rte_ether_hdr *));
    return udp != NULL ? rte_be_to_cpu_16(udp->src_port) : 0;
}

/* Fill in a msghdr from a packet. Returns the socket to send it on, or -1 if it is not UDP. */
static int packet_to_msghdr(const struct sl_udp_socket *sock, const struct rte_mbuf *m,
                            struct sockaddr_in6 *to, struct msghdr *message, struct iovec *payload)
{
    const struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *);
    const struct rte_ipv4_hdr *ip4 = (const struct rte_ipv4_hdr *)(ether + 1);
    const struct rte_ipv6_hdr *ip6 = (const struct rte_ipv6_hdr *)(ether + 1);
    const struct rte_udp_hdr *udp = find_udp_header(ether);
    const bool is_v6 = is_ipv6_frame(ether);
    if (udp == NULL)
        return -1;
    SL_ASSERT(m->nb_segs == 1);
    struct sockaddr_in *v4 = (struct sockaddr_in *)(void *)to;
    if (is_v6) {
        *to = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = udp->dst_port};
        memcpy(&to->sin6_addr, &ip6->dst_addr, sizeof(to->sin6_addr));
    } else {
        *v4 = (struct sockaddr_in){
            .sin_family = AF_INET, .sin_port = udp->dst_port, .sin_addr = {ip4->dst_addr}};
    }
    *payload = (struct iovec){(void *)(uintptr_t)(udp + 1),
                              rte_be_to_cpu_16(udp->dgram_len) - sizeof(*udp)};
    *message = (struct msghdr){.msg_name = to,
                               .msg_namelen = is_v6 ? sizeof(*to) : sizeof(*v4),
                               .msg_iov = payload,
                               .msg_iovlen = 1};
    return is_v6 ? sock->v6 : sock->v4;
}

/* Sends the leading packets that have the same address family. Returns how many were consumed. */
static uint16_t send_batch(struct sl_udp_socket *sock, struct rte_mbuf **packets, uint16_t count)
{
    struct mmsghdr messages[SL_UDP_BURST];
    struct iovec payloads[SL_UDP_BURST];
    struct sockaddr_in6 to[SL_UDP_BURST];
    int fd = packet_to_msghdr(sock, packets[0], &to[0], &messages[0].msg_hdr, &payloads[0]);
    if (fd < 0)
        return 1;
    unsigned run = 1;
    while (run < count && run < SL_UDP_BURST &&
           packet_to_msghdr(sock, packets[run], &to[run], &messages[run].msg_hdr, &payloads[run]) ==
               fd)
        run++;
    int sent = sendmmsg(fd, messages, run, MSG_DONTWAIT);
    /*
     * After a short or failed send, make the next receive drain the error queue. The cause may be a
     * queued ICMP error for an earlier datagram, which keeps epoll_fd readable until it is read.
     */
    sock->has_queued_errors |= sent < (int)run;
    if (sent < 0)
        sent = sl_udp_retry_send(fd, &sock->options[fd == sock->v6], messages, run, errno);
    if (sent == -EAGAIN)
        return 0;
    record_send_result(&sock->errors, sent > 0 ? 0 : -sent);
    if (sent > 0)
        return (uint16_t)sent;
    __atomic_store_n(&sock->refused, sock->refused + 1, __ATOMIC_RELAXED);
    return 1;
}

uint16_t sl_udp_socket_send(struct sl_udp_socket *sock, struct rte_mbuf **packets, uint16_t count)
{
    uint16_t done = 0, run = 1;
    sock->polls = 0;
    while (done < count && run > 0) {
        run = send_batch(sock, packets + done, (uint16_t)(count - done));
        done = (uint16_t)(done + run);
    }
    return done;
}
