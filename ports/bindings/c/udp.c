/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The agent's UDP socket. It is bound to one address, because peers accept a node's packets only
 * from its advertised address.
 */
#include <errno.h>
#include <linux/sock_diag.h>
#include <unistd.h>

#include "lib/gossip/node/core.h"
#include "ports/bindings/c/agent_private.h"
#include "ports/os/socket_address.h"
#include "ports/os/udp.h"

/* Limits on one receive burst, which holds the mutex and so delays timers and API calls. */
#define BURST_FRAMES 64
#define BURST_NS     500000

static struct sl_udp_options get_socket_options(const struct sl_agent *agent)
{
    return (struct sl_udp_options){.local = agent->node->options.bound,
                                   .dscp = agent->node->engine->config.dscp};
}

int sl_agent_udp_open(struct sl_agent *agent, const struct sl_agent_options *options,
                      struct sl_node_options *node, char *errbuf)
{
    struct sl_endpoint advertised;
    int rc = sl_agent_parse_addresses(agent, options, &node->bound, &advertised, errbuf);
    if (rc != 0)
        return rc;
    struct sl_udp_options udp = {.local = node->bound}; /* the DSCP is not known yet */
    rc = sl_udp_open(&udp);
    if (rc < 0)
        return sl_errorf(-rc, errbuf, SL_ERRBUF_SIZE,
                         "cannot listen on '%.80s': %s; choose another address or port",
                         options->listen != NULL ? options->listen : ":7947", strerror(-rc));
    agent->socket.fd = rc;
    node->bound = udp.local;
    if (advertised.port == 0)
        advertised.port = node->bound.port;
    *(sl_endpoint_is_v4(&advertised) ? &node->v4 : &node->v6) = advertised;
    return 0;
}

/* Update the node's addresses, but keep the parts that the option `advertise` has set. */
static void set_node_address(struct sl_agent *agent, struct sl_endpoint bound)
{
    struct sl_node_options *o = &agent->node->options;
    const bool is_v4 = sl_endpoint_is_v4(&bound);
    struct sl_endpoint advertised = sl_endpoint_is_set(&o->v4) ? o->v4 : o->v6;
    struct sl_engine_addresses addresses = {0};
    if (!sl_endpoint_is_set(&agent->address.advertised))
        memcpy(advertised.ip, bound.ip, sizeof(bound.ip));
    *(is_v4 ? &addresses.v4 : &addresses.v6) = advertised;
    *(is_v4 ? &addresses.bound_v4 : &addresses.bound_v6) = bound;
    o->v4 = addresses.v4;
    o->v6 = addresses.v6;
    o->bound = bound;
    /* If the engine cannot announce the addresses now, it does so later. */
    (void)sl_node_run_command(agent->node, 0, sl_engine_set_addresses, &addresses,
                              sizeof(addresses));
}

void sl_agent_udp_move(struct sl_agent *agent, struct sl_endpoint to)
{
    struct sl_udp_options udp = get_socket_options(agent);
    udp.local = to;
    const int fd = sl_udp_open(&udp);
    if (fd < 0)
        return;
    close(agent->socket.fd);
    agent->socket.fd = fd;
    agent->socket_drops = 0;
    set_node_address(agent, to);
    sl_joiner_handle_address_change(&agent->joiner);
    SL_LOG(SL_LOG_NOTICE, "now listening on %s, which has a route to the seeds",
           sl_endpoint_text(&to).text);
}

void sl_agent_udp_send(void *context, const void *frame, size_t bytes, const struct sl_endpoint *to)
{
    struct sl_agent *agent = context;
    union sl_sockaddr address = sl_endpoint_to_sockaddr(to);
    if (sendto(agent->socket.fd, frame, bytes, 0, &address.any, sizeof(address)) >= 0)
        return;
    struct iovec payload = {(void *)(uintptr_t)frame, bytes};
    struct mmsghdr message = {.msg_hdr = {.msg_name = &address,
                                          .msg_namelen = sizeof(address),
                                          .msg_iov = &payload,
                                          .msg_iovlen = 1}};
    const struct sl_udp_options udp = get_socket_options(agent);
    const int rc = sl_udp_retry_send(agent->socket.fd, &udp, &message, 1, errno);
    if (rc == -EAGAIN)
        sl_counter_add(&agent->node->own->counters.drops[SL_DROP_TX_FULL], 1);
    else if (rc < 0 && rc != -ENOBUFS)
        agent->send_error = -rc;
}

void sl_agent_udp_receive(struct sl_agent *agent)
{
    uint64_t frame[SL_FRAME_BYTES_MAX / 8];
    const uint64_t end_ns = sl_loop_now_ns() + BURST_NS;
    for (int i = 0; i < BURST_FRAMES; i++) {
        union sl_sockaddr address;
        socklen_t address_bytes = sizeof(address);
        const ssize_t bytes =
            recvfrom(agent->socket.fd, frame, sizeof(frame), 0, &address.any, &address_bytes);
        if (bytes < 0 && errno == EAGAIN)
            return;
        if (bytes < 0)
            continue; /* an ICMP error, which is also in the error queue */
        const struct sl_endpoint from = sl_endpoint_from_sockaddr(&address);
        sl_node_receive(agent->node, sl_loop_now_ns(), frame, (size_t)bytes, sizeof(frame), &from);
        if (sl_loop_now_ns() >= end_ns)
            return;
    }
}

void sl_agent_udp_count_drops(struct sl_agent *agent)
{
    uint64_t *missed = &agent->node->own->counters.drops[SL_DROP_RX_MISSED];
    uint32_t memory[SK_MEMINFO_VARS] = {0};
    socklen_t bytes = sizeof(memory);
    /* Add the difference, because the kernel's 32-bit counter wraps. */
    if (getsockopt(agent->socket.fd, SOL_SOCKET, SO_MEMINFO, memory, &bytes) != 0)
        return;
    sl_counter_add(missed, memory[SK_MEMINFO_DROPS] - agent->socket_drops);
    agent->socket_drops = memory[SK_MEMINFO_DROPS];
}

/* ---- ICMP ---- */

static void send_echo(void *context, const struct sl_endpoint *to)
{
    const struct sl_node *node = context;
    struct sl_agent *agent = node->options.context;
    sl_ping_send(&agent->ping, to, sl_node_now_ns(node));
}

static enum sl_icmp_status get_icmp_status(void *context, const struct sl_endpoint *at,
                                           uint64_t since_ns)
{
    const struct sl_node *node = context;
    struct sl_agent *agent = node->options.context;
    const uint64_t now_ns = sl_loop_now_ns();
    if (sl_icmp_log_is_port_closed(&agent->closed_ports, at, now_ns))
        return SL_ICMP_PORT_CLOSED;
    return sl_ping_has_reply_since(&agent->ping, at, since_ns, now_ns) ? SL_ICMP_HOST_REPLIES
                                                                       : SL_ICMP_SILENT;
}

static void forget_closed_port(void *context, const struct sl_endpoint *at)
{
    const struct sl_node *node = context;
    struct sl_agent *agent = node->options.context;
    sl_icmp_log_forget_closed_port(&agent->closed_ports, at);
}

void sl_agent_icmp_open(struct sl_agent *agent)
{
    static const struct sl_icmp_ops ops = {send_echo, get_icmp_status, forget_closed_port};
    struct sl_engine *engine = agent->node->engine;
    if (engine->config.stalled_process_timeout_ns == 0)
        return;
    sl_ping_open(&agent->ping);
    sl_ping_log_if_unavailable(&agent->ping, &agent->node->options.bound);
    engine->host.icmp = &ops;
}
