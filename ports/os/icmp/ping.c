/* SPDX-License-Identifier: BSD-3-Clause */
/* ICMP echo over kernel sockets. */
#include "ports/os/icmp/ping.h"
#include "ports/os/log.h"
#include "ports/os/own_address.h"
#include "ports/os/udp.h"

#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/filter.h>

#include "lib/base/macros.h"
#include "lib/base/plane_table.h"

/* ---- Sockets ---- */

/*
 * Make a raw socket pass only the messages with this echo identifier. It gets all ICMP of the host,
 * so a flood would otherwise keep its reader busy and displace the replies.
 */
static void filter_by_id(int fd, int family, uint16_t id)
{
    /* Only an IPv4 socket gets the IP header, whose length BPF_MSH computes. */
    struct sock_filter code[] = {
        BPF_STMT(family == AF_INET ? BPF_LDX | BPF_B | BPF_MSH : BPF_LDX | BPF_IMM, 0),
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, offsetof(struct icmp6_hdr, icmp6_id)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, id, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    const struct sock_fprog filter = {SL_COUNT_OF(code), code};
    (void)setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
}

/*
 * Open an unprivileged ICMP socket or, if that fails, a raw one. The former requires the process's
 * group to be in net.ipv4.ping_group_range.
 */
static int open_socket(int family, int protocol, uint16_t id, bool *is_raw)
{
    const int flags = SOCK_CLOEXEC | SOCK_NONBLOCK;
    int fd = socket(family, SOCK_DGRAM | flags, protocol);
    *is_raw = fd < 0;
    if (*is_raw && (fd = socket(family, SOCK_RAW | flags, protocol)) >= 0)
        filter_by_id(fd, family, id);
    /* In a mass failure, the requests that wait for ARP or ND would fill a default-size buffer. */
    const int buffer_bytes = SL_SOCKET_BUFFER_BYTES;
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes));
    return fd;
}

void sl_ping_open(struct sl_ping *ping)
{
    bool is_raw;
    *ping = (struct sl_ping){.token = 0};
    /* Randomize the echo payload, so that replies to other processes are not mistaken for ours. */
    if (getrandom(&ping->token, sizeof(ping->token), 0) != (ssize_t)sizeof(ping->token))
        ping->token = (uint64_t)getpid() << 32;
    ping->id = (uint16_t)(ping->token >> 32);
    ping->v4_fd = open_socket(AF_INET, IPPROTO_ICMP, ping->id, &ping->v4_is_raw);
    ping->v6_fd = open_socket(AF_INET6, IPPROTO_ICMPV6, ping->id, &is_raw);
}

static void close_socket(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

void sl_ping_close(struct sl_ping *ping)
{
    close_socket(&ping->v4_fd);
    close_socket(&ping->v6_fd);
}

/* ---- Requests ---- */

/* An ICMP or ICMPv6 echo message. */
struct echo {
    uint8_t type, code;
    uint16_t checksum, id, sequence;
    uint8_t token[8];
};

/* RFC 1071 checksum. The kernel overwrites it for ICMPv6 and for unprivileged sockets. */
static uint16_t checksum(const struct echo *echo)
{
    uint16_t words[sizeof(*echo) / 2];
    uint32_t sum = 0;
    memcpy(words, echo, sizeof(*echo));
    for (size_t i = 0; i < SL_COUNT_OF(words); i++)
        sum += words[i];
    sum = (sum >> 16) + (sum & 0xffff);
    return (uint16_t)~(sum + (sum >> 16));
}

static struct echo build_echo_request(const struct sl_ping *ping, const struct sl_ping_host *host,
                                      uint8_t type)
{
    struct echo echo = {
        .type = type, .id = htons(ping->id), .sequence = htons((uint16_t)host->token)};
    memcpy(echo.token, &host->token, sizeof(echo.token));
    echo.checksum = checksum(&echo);
    return echo;
}

static void send_echo_v4(const struct sl_ping *ping, const struct sl_ping_host *host)
{
    const struct echo echo = build_echo_request(ping, host, ICMP_ECHO);
    struct sockaddr_in to = {.sin_family = AF_INET};
    memcpy(&to.sin_addr, host->at.ip + sizeof(SL_V4_PREFIX), sizeof(to.sin_addr));
    if (ping->v4_fd >= 0)
        (void)sendto(ping->v4_fd, &echo, sizeof(echo), 0, (const struct sockaddr *)&to, sizeof(to));
}

static void send_echo_v6(const struct sl_ping *ping, const struct sl_ping_host *host)
{
    const struct echo echo = build_echo_request(ping, host, ICMP6_ECHO_REQUEST);
    struct sockaddr_in6 to = {.sin6_family = AF_INET6};
    memcpy(&to.sin6_addr, host->at.ip, sizeof(to.sin6_addr));
    if (sl_ip_is_link_local(host->at.ip))
        to.sin6_scope_id = ping->link;
    if (ping->v6_fd >= 0)
        (void)sendto(ping->v6_fd, &echo, sizeof(echo), 0, (const struct sockaddr *)&to, sizeof(to));
}

static struct sl_ping_host *find_host(struct sl_ping *ping, const struct sl_endpoint *at)
{
    for (uint32_t i = 0; i < SL_PING_HOSTS_MAX; i++) {
        if (ping->hosts[i].sent_ns != 0 && sl_ip_equal(&ping->hosts[i].at, at))
            return &ping->hosts[i];
    }
    return NULL;
}

/* ---- Replies ---- */

/* Packets read per call. This empties a default socket buffer, but a flood cannot prolong it. */
#define RECEIVE_MAX 1024

/* Record a reply, unless it is a duplicate or for another process. */
static void record_reply(struct sl_ping *ping, const struct sl_endpoint *from,
                         const struct echo *reply, uint64_t now_ns)
{
    struct sl_ping_host *host = find_host(ping, from);
    uint64_t token;
    memcpy(&token, reply->token, sizeof(token));
    if (host == NULL || token < host->first_token || token > host->token)
        return;
    host->first_token = token + 1;
    host->answered_ns = host->sent_ns; /* not now_ns, because the reply may have waited for long */
    if (token == host->token)
        host->replied_ns = now_ns;
}

static void receive_replies_v4(struct sl_ping *ping, uint64_t now_ns)
{
    uint8_t packet[128];
    struct sockaddr_in from;
    struct echo reply;
    socklen_t bytes = sizeof(from);
    for (int i = 0; ping->v4_fd >= 0 && i < RECEIVE_MAX; i++) {
        const ssize_t got =
            recvfrom(ping->v4_fd, packet, sizeof(packet), 0, (struct sockaddr *)&from, &bytes);
        if (got <= 0)
            return;
        /* A raw socket also gets the IP header, and ICMP messages of other types. */
        const size_t at = ping->v4_is_raw ? (packet[0] & 15u) * 4u : 0;
        const struct sl_endpoint sender = sl_endpoint_v4((const uint8_t *)&from.sin_addr, 0);
        bytes = sizeof(from);
        if ((size_t)got < at + sizeof(reply))
            continue;
        memcpy(&reply, packet + at, sizeof(reply));
        if (reply.type == ICMP_ECHOREPLY)
            record_reply(ping, &sender, &reply, now_ns);
    }
}

static void receive_replies_v6(struct sl_ping *ping, uint64_t now_ns)
{
    struct echo reply;
    struct sockaddr_in6 from;
    socklen_t bytes = sizeof(from);
    for (int i = 0; ping->v6_fd >= 0 && i < RECEIVE_MAX; i++) {
        const ssize_t got =
            recvfrom(ping->v6_fd, &reply, sizeof(reply), 0, (struct sockaddr *)&from, &bytes);
        if (got <= 0)
            return;
        const struct sl_endpoint sender = sl_endpoint_v6(from.sin6_addr.s6_addr, 0);
        if ((size_t)got == sizeof(reply) && reply.type == ICMP6_ECHO_REPLY)
            record_reply(ping, &sender, &reply, now_ns);
        bytes = sizeof(from);
    }
}

static void receive_replies(struct sl_ping *ping, uint64_t now_ns)
{
    receive_replies_v4(ping, now_ns);
    receive_replies_v6(ping, now_ns);
}

/* ---- API ---- */

void sl_ping_send(struct sl_ping *ping, const struct sl_endpoint *at, uint64_t now_ns)
{
    receive_replies(ping, now_ns); /* drain the socket buffers so that the reply fits */
    struct sl_ping_host *host = find_host(ping, at);
    if (host == NULL) {
        host = &ping->hosts[ping->next++ % SL_PING_HOSTS_MAX];
        *host = (struct sl_ping_host){.at = *at, .first_token = ping->token + 1};
    }
    host->sent_ns = now_ns;
    host->replied_ns = 0;
    host->token = ++ping->token;
    if (sl_endpoint_is_v4(at))
        send_echo_v4(ping, host);
    else
        send_echo_v6(ping, host);
}

bool sl_ping_has_reply(struct sl_ping *ping, const struct sl_endpoint *at, uint64_t now_ns)
{
    receive_replies(ping, now_ns);
    const struct sl_ping_host *host = find_host(ping, at);
    return host != NULL && host->replied_ns != 0;
}

bool sl_ping_has_reply_since(struct sl_ping *ping, const struct sl_endpoint *at, uint64_t since_ns,
                             uint64_t now_ns)
{
    receive_replies(ping, now_ns);
    const struct sl_ping_host *host = find_host(ping, at);
    return host != NULL && host->answered_ns >= since_ns;
}

void sl_ping_log_if_unavailable(const struct sl_ping *ping, const struct sl_endpoint *local)
{
    const int fd = sl_endpoint_is_v4(local) ? ping->v4_fd : ping->v6_fd;
    if (fd < 0)
        SL_LOG(SL_LOG_NOTICE,
               "cannot open an ICMP socket, so this node ignores stalled_process_timeout; add "
               "group %u to the "
               "sysctl net.ipv4.ping_group_range",
               (unsigned)getegid());
}

/* ---- Gateway and interface lookup ---- */

#define ROUTE_IS_UP       1u
#define ROUTE_HAS_GATEWAY 2u

static bool has_gateway(unsigned flags)
{
    return (flags & ROUTE_IS_UP) != 0 && (flags & ROUTE_HAS_GATEWAY) != 0;
}

static bool read_v4_route(const char *line, uint32_t link, struct sl_endpoint *out)
{
    char interface[IF_NAMESIZE];
    unsigned to, gateway, flags;
    if (sscanf(line, "%15s %x %x %x", interface, &to, &gateway, &flags) != 4 || to != 0 ||
        !has_gateway(flags) || if_nametoindex(interface) != link)
        return false;
    *out = sl_endpoint_v4((const uint8_t *)&gateway, 0); /* already in network byte order */
    return true;
}

static bool read_v6_route(const char *line, uint32_t link, struct sl_endpoint *out)
{
    char gateway[33], interface[IF_NAMESIZE];
    unsigned prefix, flags;
    if (sscanf(line, "%*32s %x %*32s %*x %32s %*x %*x %*x %x %15s", &prefix, gateway, &flags,
               interface) != 4 ||
        prefix != 0 || !has_gateway(flags) || strlen(gateway) != 32 ||
        if_nametoindex(interface) != link)
        return false;
    *out = (struct sl_endpoint){.port = 0};
    for (int i = 0; i < 16; i++)
        (void)sscanf(&gateway[2 * i], "%2hhx", &out->ip[i]);
    return true;
}

static bool find_default_gateway(const char *path, uint32_t link,
                                 bool (*read_route)(const char *, uint32_t, struct sl_endpoint *),
                                 struct sl_endpoint *out)
{
    char line[256];
    bool found = false;
    FILE *routes = fopen(path, "re");
    if (routes == NULL)
        return false;
    while (!found && fgets(line, sizeof(line), routes) != NULL)
        found = read_route(line, link, out);
    fclose(routes);
    return found;
}

uint32_t sl_ping_find_gateways(struct sl_ping *ping, uint32_t link,
                               struct sl_endpoint out[SL_PING_GATEWAYS_MAX])
{
    ping->link = link;
    uint32_t count = find_default_gateway("/proc/net/route", link, read_v4_route, &out[0]);
    return count + find_default_gateway("/proc/net/ipv6_route", link, read_v6_route, &out[count]);
}

uint32_t sl_ping_find_ifindex(const struct sl_endpoint *at)
{
    const bool is_v6 = !sl_endpoint_is_v4(at);
    struct sl_address_list list = sl_own_address_list(is_v6);
    uint32_t link = 0;
    for (uint32_t i = 0; i < list.count && link == 0; i++) {
        const struct sl_prefix subnet =
            sl_prefix_make(list.all[i].address.ip, list.all[i].about.ifa_prefixlen, is_v6);
        if (sl_prefix_contains(&subnet, at->ip))
            link = list.all[i].about.ifa_index;
    }
    free(list.all);
    return link;
}
