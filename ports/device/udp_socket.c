/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/udp_socket.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <linux/errqueue.h> /* must follow the C library's time.h */
#include <linux/sock_diag.h>
#include <rte_ip.h>
#include <rte_malloc.h>
#include <rte_mbuf.h>
#include <rte_udp.h>

#include "lib/api/ip_address.h"
#include "lib/api/macros.h"
#include "lib/base/assert.h"
#include "ports/os/udp_options.h"

#define REFUSALS_MAX 16 /* a further machine replaces the oldest */

/* Records refusals of a node's frames. A remote machine answers "port unreachable" (ICMP) if the
 * process is gone; anybody on the path can forge that, so it does not prove that a member is dead.
 * This machine refuses to send frames if a firewall or a missing route stops them. */
struct udp_refusals {
    uint32_t next;
    int own_error;         /* why this machine refused the last frame; 0: it was sent */
    uint64_t own_since_ns; /* no frame was sent since then */
    struct {
        uint8_t ip[16]; /* as in struct sl_endpoint */
        uint64_t at_ns; /* CLOCK_MONOTONIC */
    } all[REFUSALS_MAX];
};

/* ---- refusals ---- */

#define LATELY_NS 5000000000ull
#define LONG_NS   SL_SECOND_NS /* a shorter refusal may concern only one member */

static uint64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * SL_SECOND_NS + (uint64_t)t.tv_nsec;
}

/* Makes the kernel report ICMP errors on this socket. Returns 0 or -errno. */
static int udp_refusals_want(int fd, bool is_v6)
{
    const int one = 1;
    int rc = is_v6 ? setsockopt(fd, IPPROTO_IPV6, IPV6_RECVERR, &one, sizeof(one))
                   : setsockopt(fd, IPPROTO_IP, IP_RECVERR, &one, sizeof(one));
    return rc == 0 ? 0 : -errno;
}

static void note(struct udp_refusals *r, const struct sockaddr_in6 *to)
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)to;
    struct sl_endpoint at = to->sin6_family == AF_INET
                                ? sl_endpoint_v4((const uint8_t *)&v4->sin_addr, 0)
                                : sl_endpoint_v6(to->sin6_addr.s6_addr, 0);
    uint32_t i = 0;
    while (i < REFUSALS_MAX && memcmp(r->all[i].ip, at.ip, sizeof(at.ip)) != 0)
        i++;
    if (i == REFUSALS_MAX)
        i = r->next++ % REFUSALS_MAX;
    memcpy(r->all[i].ip, at.ip, sizeof(at.ip));
    r->all[i].at_ns = now_ns();
}

static bool is_refusal(struct msghdr *message)
{
    for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c != NULL; c = CMSG_NXTHDR(message, c)) {
        struct sock_extended_err error;
        bool is_error = (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_RECVERR) ||
                        (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_RECVERR);
        if (!is_error)
            continue;
        memcpy(&error, CMSG_DATA(c), sizeof(error));
        return error.ee_errno == ECONNREFUSED;
    }
    return false;
}

/* Reads all that the kernel has to report. Until then the socket counts as readable. */
static void udp_refusals_read(struct udp_refusals *r, int fd)
{
    for (;;) {
        _Alignas(struct cmsghdr) uint8_t control[256];
        struct sockaddr_in6 to; /* where the refused datagram went; room for either family */
        struct msghdr message = {.msg_name = &to,
                                 .msg_namelen = sizeof(to),
                                 .msg_control = control,
                                 .msg_controllen = sizeof(control)};
        if (recvmsg(fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
            return;
        if (is_refusal(&message))
            note(r, &to);
    }
}

/* Returns whether `ip` refused a frame within the last five seconds. The window is long because
 * kernels limit the rate of ICMP errors. */
static bool udp_refusals_has(const struct udp_refusals *r, const uint8_t ip[16])
{
    for (uint32_t i = 0; i < REFUSALS_MAX; i++) {
        if (memcmp(r->all[i].ip, ip, sizeof(r->all[i].ip)) == 0)
            return r->all[i].at_ns != 0 && now_ns() - r->all[i].at_ns < LATELY_NS;
    }
    return false;
}

/* Records the result of sending on this machine: an errno for a refused frame, 0 for a sent one. */
static void udp_refusals_note_own(struct udp_refusals *r, int error)
{
    if (error != 0 && r->own_error == 0)
        __atomic_store_n(&r->own_since_ns, now_ns(), __ATOMIC_RELAXED);
    if (error != r->own_error)
        __atomic_store_n(&r->own_error, error, __ATOMIC_RELEASE);
}

/* The errno if this machine has refused all frames for a second; else 0. Any thread. */
static int udp_refusals_own(const struct udp_refusals *r)
{
    int error = __atomic_load_n(&r->own_error, __ATOMIC_ACQUIRE);
    if (error == 0 || now_ns() - __atomic_load_n(&r->own_since_ns, __ATOMIC_RELAXED) < LONG_NS)
        return 0;
    return error;
}

/* ---- opening, closing and counters ---- */

/* The buffers that recvmmsg() fills. */
struct intake {
    struct mmsghdr messages[SL_UDP_BURST];
    struct iovec parts[SL_UDP_BURST];
    struct sockaddr_in6 from[SL_UDP_BURST]; /* room for either family */
    struct rte_mbuf *packets[SL_UDP_BURST];
};

struct sl_udp_socket {
    struct sl_udp_config config;
    int v4, v6, bell; /* -1: none */
    uint64_t received, refused;
    uint64_t polls;   /* of a spare socket, since it last sent something */
    bool has_reports; /* the kernel has reports about sent datagrams */
    struct udp_refusals refusals;
    struct intake intake;
};

/* Room for bursts that arrive while the worker is busy, and for frames that wait for ARP: those to
 * two silent hosts can fill a send buffer of the default size. The kernel may allow less. */
#define BUFFER_BYTES (4 << 20)

static int set_options(int fd, const struct sl_udp_config *c, bool is_v6)
{
    const int bytes = BUFFER_BYTES, one = 1;
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
    if (sl_udp_set_ip_options(fd, is_v6, c->dscp) != 0 ||
        (is_v6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof(one)) != 0) ||
        (c->interface[0] != '\0' && setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, c->interface,
                                               (socklen_t)strlen(c->interface) + 1) != 0))
        return -errno;
    return udp_refusals_want(fd, is_v6);
}

static int bind_to(int fd, const struct sl_udp_config *c, bool is_v6)
{
    const in_port_t port = c->is_spare ? 0 : htons(c->port);
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = port};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = port};
    memcpy(&v4.sin_addr, c->v4.ip, sizeof(v4.sin_addr));
    memcpy(&v6.sin6_addr, c->v6.ip, sizeof(v6.sin6_addr));
    int rc = is_v6 ? bind(fd, (const struct sockaddr *)&v6, sizeof(v6))
                   : bind(fd, (const struct sockaddr *)&v4, sizeof(v4));
    return rc == 0 ? 0 : -errno;
}

/* Returns the descriptor, or -errno. */
static int open_one(const struct sl_udp_config *c, bool is_v6)
{
    int fd = socket(is_v6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -errno;
    int error = set_options(fd, c, is_v6);
    if (error == 0)
        error = bind_to(fd, c, is_v6);
    if (error == 0)
        return fd;
    close(fd);
    return error;
}

static int ring_for(struct sl_udp_socket *s, int fd)
{
    struct epoll_event readable = {.events = EPOLLIN};
    return fd < 0 || epoll_ctl(s->bell, EPOLL_CTL_ADD, fd, &readable) == 0 ? 0 : -errno;
}

static int open_all(struct sl_udp_socket *s)
{
    const struct sl_udp_config *c = &s->config;
    if (c->v4.set && (s->v4 = open_one(c, false)) < 0)
        return s->v4;
    if (c->v6.set && (s->v6 = open_one(c, true)) < 0)
        return s->v6;
    s->bell = epoll_create1(EPOLL_CLOEXEC);
    if (s->bell < 0)
        return -errno;
    int error = ring_for(s, s->v4);
    return error ? error : ring_for(s, s->v6);
}

int sl_udp_socket_open(struct sl_udp_socket **out, const struct sl_udp_config *config)
{
    struct sl_udp_socket *s = rte_zmalloc("udp socket", sizeof(*s), 0);
    if (s == NULL)
        return -ENOMEM;
    s->config = *config;
    s->v4 = s->v6 = s->bell = -1;
    for (uint32_t i = 0; i < SL_UDP_BURST; i++)
        s->intake.messages[i].msg_hdr = (struct msghdr){
            .msg_name = &s->intake.from[i], .msg_iov = &s->intake.parts[i], .msg_iovlen = 1};
    int error = open_all(s);
    if (error != 0)
        sl_udp_socket_close(s);
    else
        *out = s;
    return error;
}

void sl_udp_socket_close(struct sl_udp_socket *s)
{
    const int descriptors[] = {s->v4, s->v6, s->bell};
    for (uint32_t i = 0; i < 3; i++) {
        if (descriptors[i] >= 0)
            close(descriptors[i]);
    }
    for (uint32_t i = 0; i < SL_UDP_BURST; i++)
        rte_pktmbuf_free(s->intake.packets[i]);
    rte_free(s);
}

int sl_udp_socket_ring_for(struct sl_udp_socket *s, const struct sl_udp_socket *other)
{
    return ring_for(s, other->bell);
}

int sl_udp_socket_bell(const struct sl_udp_socket *s)
{
    return s->bell;
}

int sl_udp_socket_refusal(const struct sl_udp_socket *s)
{
    return udp_refusals_own(&s->refusals);
}

static uint64_t dropped(int fd)
{
    uint32_t memory[SK_MEMINFO_VARS] = {0};
    socklen_t bytes = sizeof(memory);
    if (fd < 0 || getsockopt(fd, SOL_SOCKET, SO_MEMINFO, memory, &bytes) != 0)
        return 0;
    return memory[SK_MEMINFO_DROPS];
}

struct sl_udp_counts sl_udp_socket_counts(const struct sl_udp_socket *s)
{
    return (struct sl_udp_counts){.received = __atomic_load_n(&s->received, __ATOMIC_RELAXED),
                                  .missed = dropped(s->v4) + dropped(s->v6),
                                  .refused = __atomic_load_n(&s->refused, __ATOMIC_RELAXED)};
}

/* ---- receiving: datagrams become packets ---- */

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
        udp_refusals_read(&s->refusals, s->v4);
    if (s->v6 >= 0)
        udp_refusals_read(&s->refusals, s->v6);
}

bool sl_udp_socket_is_refused(const struct sl_udp_socket *s, const uint8_t ip[16])
{
    return udp_refusals_has(&s->refusals, ip);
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

/* ---- sending: packets become datagrams ---- */

static bool has_ipv6(const struct rte_ether_hdr *ether)
{
    return ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV6);
}

/* NULL: the packet is not UDP, such as an ARP request, which the kernel sends itself. */
static const struct rte_udp_hdr *find_udp(const struct rte_ether_hdr *ether)
{
    const struct rte_ipv4_hdr *ip4 = (const struct rte_ipv4_hdr *)(ether + 1);
    const struct rte_ipv6_hdr *ip6 = (const struct rte_ipv6_hdr *)(ether + 1);
    if (has_ipv6(ether))
        return ip6->proto == IPPROTO_UDP ? (const struct rte_udp_hdr *)(ip6 + 1) : NULL;
    const bool is_v4 = ether->ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_IPV4);
    return is_v4 && ip4->next_proto_id == IPPROTO_UDP ? (const struct rte_udp_hdr *)(ip4 + 1)
                                                      : NULL;
}

uint16_t sl_udp_socket_source_port(const struct rte_mbuf *m)
{
    const struct rte_udp_hdr *udp = find_udp(rte_pktmbuf_mtod(m, const struct rte_ether_hdr *));
    return udp != NULL ? rte_be_to_cpu_16(udp->src_port) : 0;
}

/* Finds a packet's destination and payload, and returns the socket for it; -1 if it is not UDP. */
static int read_packet(const struct sl_udp_socket *s, const struct rte_mbuf *m,
                       struct sockaddr_in6 *to, struct msghdr *message, struct iovec *payload)
{
    const struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *);
    const struct rte_ipv4_hdr *ip4 = (const struct rte_ipv4_hdr *)(ether + 1);
    const struct rte_ipv6_hdr *ip6 = (const struct rte_ipv6_hdr *)(ether + 1);
    const struct rte_udp_hdr *udp = find_udp(ether);
    const bool is_v6 = has_ipv6(ether);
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
    return is_v6 ? s->v6 : s->v4;
}

static bool is_full(void)
{
    return errno == EAGAIN || errno == EWOULDBLOCK;
}

/* A full queue of the interface, or a rule there, has dropped the datagram, as a switch would. The
 * next may go elsewhere, and must not wait for it. */
static bool is_dropped(void)
{
    return errno == ENOBUFS;
}

/* Sends the leading packets that have the same address family. Returns how many were consumed. */
static uint16_t send_run(struct sl_udp_socket *s, struct rte_mbuf **packets, uint16_t count)
{
    struct mmsghdr messages[SL_UDP_BURST];
    struct iovec payloads[SL_UDP_BURST];
    struct sockaddr_in6 to[SL_UDP_BURST];
    int fd = read_packet(s, packets[0], &to[0], &messages[0].msg_hdr, &payloads[0]);
    if (fd < 0)
        return 1;
    unsigned run = 1;
    while (run < count && run < SL_UDP_BURST &&
           read_packet(s, packets[run], &to[run], &messages[run].msg_hdr, &payloads[run]) == fd)
        run++;
    int sent = sendmmsg(fd, messages, run, MSG_DONTWAIT);
    /* A short send may come from a queued ICMP error about an earlier datagram, which also hides a
     * later datagram's error. The doorbell stays readable until the error queue is read. */
    s->has_reports |= sent < (int)run;
    if (sent < 0 && !is_full() && !is_dropped())
        sent = sendmmsg(fd, messages, run, MSG_DONTWAIT);
    if (sent < 0 && is_full())
        return 0;
    udp_refusals_note_own(&s->refusals, sent > 0 ? 0 : errno);
    if (sent > 0)
        return (uint16_t)sent;
    __atomic_store_n(&s->refused, s->refused + 1, __ATOMIC_RELAXED);
    return 1;
}

uint16_t sl_udp_socket_send(struct sl_udp_socket *s, struct rte_mbuf **packets, uint16_t count)
{
    uint16_t done = 0, run = 1;
    s->polls = 0;
    while (done < count && run > 0) {
        run = send_run(s, packets + done, (uint16_t)(count - done));
        done = (uint16_t)(done + run);
    }
    return done;
}
