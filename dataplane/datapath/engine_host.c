/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/engine_host.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/fastpath/lane.h"
#include "lib/libstarling/ecmp_copy.h"
#include "lib/wire/placeholder.h"
#include "ports/os/clocks.h"
#include "ports/packet_io/net/address_guard.h"
#include "ports/packet_io/net/icmp.h"
#include "ports/packet_io/net/mac.h"
#include "ports/packet_io/net/next_hop.h"

static struct rte_mbuf *port_alloc_mbuf(void *context)
{
    struct sl_engine_port *p = context;
    const bool is_lost = sl_port_is_lost(p->port);
    struct rte_mbuf *m = is_lost ? NULL : rte_pktmbuf_alloc(p->pool);
    if (m == NULL)
        sl_counter_add(&p->host->counters->drops[is_lost ? SL_DROP_PLANE_DOWN : SL_DROP_NO_MBUF],
                       1);
    return m;
}

static void drop_packet_for_down_plane(struct sl_engine_host *host, struct rte_mbuf *m)
{
    sl_counter_add(&host->counters->drops[SL_DROP_PLANE_DOWN], 1);
    rte_pktmbuf_free(m);
}

/*
 * Queue a packet for transmission. If the node has two ports and this one's TX buffer is full,
 * count the drop as PLANE_DOWN, because a TX_FULL drop would be treated as a stall of the whole
 * node.
 */
static void port_transmit(void *context, struct rte_mbuf *m)
{
    struct sl_engine_port *p = context;
    if (p->host->port_count > 1 && p->transmitter->count >= SL_BURST) {
        drop_packet_for_down_plane(p->host, m);
        return;
    }
    p->host->sent++;
    sl_transmitter_add(p->transmitter, m);
}

struct rte_mbuf *sl_engine_port_adopt_mbuf(struct sl_engine_port *p, struct rte_mbuf *m)
{
    if (p->host->port_count == 1 || (m->pool == p->pool && !sl_port_is_lost(p->port)))
        return m;
    struct rte_mbuf *copy = port_alloc_mbuf(p);
    if (copy != NULL)
        memcpy(rte_pktmbuf_append(copy, m->data_len), rte_pktmbuf_mtod(m, void *), m->data_len);
    rte_pktmbuf_free(m);
    return copy;
}

/*
 * Allocate an mbuf for an outgoing frame. The egress port is not known yet, so use the pool of any
 * port that can transmit.
 */
static bool host_alloc_frame(void *context, struct sl_buffer *buffer)
{
    struct sl_engine_host *host = context;
    struct sl_engine_port *p = host->ports;
    while (p < host->ports + host->port_count &&
           (p->transmitter->backed_up || sl_port_is_lost(p->port)))
        p++;
    if (p == host->ports + host->port_count) {
        /*
         * Fail before the frame is built, so that it uses no bandwidth budget or rumor
         * retransmissions.
         */
        const bool is_down = host->port_count == 1 && sl_port_is_lost(host->ports[0].port);
        sl_counter_add(&host->counters->drops[is_down ? SL_DROP_PLANE_DOWN : SL_DROP_TX_FULL], 1);
        return false;
    }
    struct rte_mbuf *m = port_alloc_mbuf(p);
    if (m == NULL)
        return false;
    buffer->bytes = rte_pktmbuf_mtod(m, uint8_t *);
    buffer->capacity_bytes = rte_pktmbuf_tailroom(m);
    buffer->host = m;
    SL_ASSERT(buffer->capacity_bytes >= host->frame_bytes);
    return true;
}

/* Return the source port index for sl_net_encapsulate(). Nonzero flows rotate through the ECMP
 * ports. */
static uint8_t source_port_index(const struct sl_engine_port *p, uint32_t flow)
{
    const struct sl_lane *lane = p->host->lane;
    return flow == 0 ? lane->id : (uint8_t)(lane->lane_count + (flow - 1) % p->net->ecmp_ports);
}

void sl_engine_host_send(struct sl_engine_host *host, struct rte_mbuf *m,
                         const struct sl_endpoint *to, uint32_t flow)
{
    if (to->plane >= host->port_count || host->ports[to->plane].is_down) {
        drop_packet_for_down_plane(host, m);
        return;
    }
    struct sl_engine_port *p = &host->ports[to->plane];
    m = sl_engine_port_adopt_mbuf(p, m);
    if (m != NULL &&
        !sl_neighbor_send(p->neighbors, m, to, source_port_index(p, flow), host->now_ns))
        sl_counter_add(&host->counters->drops[SL_DROP_NEIGHBOR_UNRESOLVED], 1);
}

static void host_send_copies(struct sl_engine_host *host, struct rte_mbuf *m,
                             const struct sl_endpoint *to, uint32_t to_count)
{
    for (uint32_t i = 1; i < to_count; i++) {
        struct rte_mbuf *copy = port_alloc_mbuf(&host->ports[to[i].plane % host->port_count]);
        if (copy == NULL)
            continue;
        memcpy(rte_pktmbuf_append(copy, m->data_len), rte_pktmbuf_mtod(m, void *), m->data_len);
        sl_engine_host_send(host, copy, &to[i], 0);
    }
    sl_engine_host_send(host, m, &to[0], 0);
}

/* Return a copy of the frame if it should also be sent from an ECMP port, or NULL otherwise. */
static struct rte_mbuf *copy_frame_for_ecmp(struct sl_engine_host *host,
                                            const struct sl_buffer *buffer, uint32_t length_bytes,
                                            const struct sl_endpoint *to, uint64_t to_id)
{
    if (to->plane >= host->port_count || host->ports[to->plane].net->ecmp_ports == 0 ||
        !sl_ecmp_should_copy(host->view, buffer, length_bytes, to, to_id))
        return NULL;
    struct rte_mbuf *copy = port_alloc_mbuf(&host->ports[to->plane]);
    if (copy != NULL)
        memcpy(rte_pktmbuf_append(copy, (uint16_t)length_bytes), buffer->bytes, length_bytes);
    return copy;
}

static void host_send(void *context, struct sl_buffer *buffer, uint32_t length_bytes,
                      enum sl_class traffic, const struct sl_endpoint *to, uint32_t to_count,
                      uint64_t to_id)
{
    struct sl_engine_host *host = context;
    struct rte_mbuf *m = buffer->host;
    /* Ignore the traffic class, because all frames share one FIFO TX queue per port. */
    (void)traffic;
    SL_ASSERT(to_count > 0 && length_bytes <= buffer->capacity_bytes);
    /*
     * Do not send to the placeholder that a member advertises while it lacks a real address. The
     * frame would go to the default gateway, or the kernel would reject it, which looks like a
     * local fault.
     */
    if (to_count == 1 && sl_is_placeholder_address(to, to_id)) {
        drop_packet_for_down_plane(host, m);
        return;
    }
    struct rte_mbuf *copy = copy_frame_for_ecmp(host, buffer, length_bytes, to, to_id);
    sl_lane_seal_frame(host->lane, buffer->bytes, length_bytes, to_id, to->plane);
    m->data_len = (uint16_t)length_bytes;
    m->pkt_len = length_bytes;
    host_send_copies(host, m, to, to_count);
    if (copy == NULL)
        return;
    sl_lane_seal_frame(host->lane, rte_pktmbuf_mtod(copy, uint8_t *), length_bytes, to_id,
                       to->plane);
    sl_counter_add(&host->counters->charged_bytes, length_bytes);
    sl_engine_host_send(host, copy, to, buffer->flow);
}

/* Cache the wall-clock time, because a single frame can generate a hundred events. */
static uint64_t cached_realtime_ns(struct sl_engine_host *host)
{
    if (host->date_ns == 0)
        host->date_ns = sl_time_ns(CLOCK_REALTIME);
    return host->date_ns;
}

void sl_engine_host_emit_event(struct sl_engine_host *host, const struct sl_event *event)
{
    if (sl_feed_admit(host->feed, event, host->now_ns))
        sl_feed_add(host->feed, event, cached_realtime_ns(host));
}

static void host_emit_event(void *context, const struct sl_event *event)
{
    sl_engine_host_emit_event(context, event);
}

void sl_engine_host_emit_address_conflict(struct sl_engine_host *host,
                                          const struct sl_endpoint *address, const char *contender)
{
    struct sl_event event = {.type = SL_EVENT_ADDRESS_CONFLICT,
                             .id = host->self_id,
                             .endpoint = *address,
                             .text = contender};
    sl_engine_host_emit_event(host, &event);
}

/* Identify the conflicting host by its MAC address, which is all that is known about it. */
static void on_address_conflict(void *context, const struct sl_address_conflict *conflict)
{
    const struct sl_engine_port *p = context;
    struct sl_engine_host *host = p->host;
    char mac[SL_MAC_TEXT_BYTES];
    struct sl_event event = {.type = SL_EVENT_ADDRESS_CONFLICT,
                             .id = conflict->is_local ? host->self_id : 0,
                             .text = mac};
    memcpy(event.endpoint.ip, conflict->ip, sizeof(event.endpoint.ip));
    event.endpoint.port = p->net->udp_port;
    sl_mac_format(mac, &conflict->mac);
    sl_engine_host_emit_event(host, &event);
}

static void host_retire_memory(void *context, struct sl_retire_ticket *ticket)
{
    const struct sl_engine_host *host = context;
    sl_reclaim_retire(host->reclaim, ticket);
}

static void host_queue_verification(void *context, const struct sl_input *input)
{
    struct sl_engine_host *host = context;
    sl_handoff_enqueue_for_verification(host->handoff, input, host->counters);
}

static void host_sign_message(void *context, const uint8_t *message, size_t bytes,
                              uint8_t signature[SL_SIGNATURE_BYTES])
{
    const struct sl_engine_host *host = context;
    sl_ed25519_sign(host->node_key, message, bytes, signature);
}

static uint64_t host_message_space(void *context, uint64_t sender_id)
{
    const struct sl_engine_host *host = context;
    return sl_feed_message_space(host->feed, sender_id, host->now_ns);
}

/* The PING that accompanies the request resolves an unknown next hop. */
static void port_send_echo(struct sl_engine_port *p, const struct sl_endpoint *to)
{
    uint8_t next_hop[16];
    struct rte_ether_addr mac;
    if (p->is_down || sl_neighbors_address_state(p->neighbors) == SL_ADDRESS_DUPLICATE)
        return;
    if (!sl_net_next_hop(p->net, to, next_hop) || !sl_neighbor_find(p->neighbors, next_hop, &mac))
        return;
    struct rte_mbuf *m = port_alloc_mbuf(p);
    if (m == NULL)
        return;
    sl_net_echo_request(p->net, m, to, &mac, p->echo_token);
    port_transmit(p, m);
}

static struct sl_engine_port *find_open_port(struct sl_engine_host *host, uint32_t plane)
{
    if (plane >= host->port_count || sl_port_is_lost(host->ports[plane].port))
        return NULL;
    return &host->ports[plane];
}

static void host_send_echo(void *context, const struct sl_endpoint *to)
{
    struct sl_engine_port *p = find_open_port(context, to->plane);
    if (p == NULL)
        return;
    if (p->ping != NULL)
        sl_ping_send(p->ping, to, p->host->now_ns);
    else if (!p->net->shares_address) /* otherwise, the application would get the reply */
        port_send_echo(p, to);
}

static enum sl_icmp_status host_get_icmp_status(void *context, const struct sl_endpoint *at,
                                                uint64_t since_ns)
{
    const struct sl_engine_port *p = find_open_port(context, at->plane);
    if (p == NULL)
        return SL_ICMP_SILENT;
    if (p->ping == NULL)
        return sl_icmp_log_get_status(&p->icmp, at, since_ns, p->host->now_ns);
    if (sl_udp_socket_is_port_unreachable(p->port->udp[0], at))
        return SL_ICMP_PORT_CLOSED;
    return sl_ping_has_reply_since(p->ping, at, since_ns, p->host->now_ns) ? SL_ICMP_HOST_REPLIES
                                                                           : SL_ICMP_SILENT;
}

static void host_forget_closed_port(void *context, const struct sl_endpoint *at)
{
    struct sl_engine_port *p = find_open_port(context, at->plane);
    if (p == NULL)
        return;
    if (p->ping == NULL)
        sl_icmp_log_forget_closed_port(&p->icmp, at);
    else
        sl_udp_socket_forget_closed_port(p->port->udp[0], at);
}

void sl_engine_port_handle_icmp(struct sl_engine_port *p, struct rte_mbuf *m,
                                const struct sl_net_l3 *l3)
{
    if (!sl_net_icmp_input(p->net, m, l3, p->echo_token, &p->icmp, p->host->now_ns))
        sl_counter_add(&p->host->counters->drops[SL_DROP_NOT_GOSSIP], 1);
    rte_pktmbuf_free(m);
}

struct sl_host sl_engine_host(struct sl_engine_host *host)
{
    static const struct sl_icmp_ops icmp = {host_send_echo, host_get_icmp_status,
                                            host_forget_closed_port};
    return (struct sl_host){
        .context = host,
        .alloc_buffer = host_alloc_frame,
        .send = host_send,
        .event = host_emit_event,
        .retire = host_retire_memory,
        .check = host_queue_verification,
        .sign = host_sign_message,
        .message_space = host_message_space,
        .icmp = &icmp,
    };
}

static bool port_resolve_mac(void *context, const uint8_t next_hop[16], struct rte_ether_addr *mac)
{
    const struct sl_engine_port *p = context;
    return p->resolve(p->resolve_context, next_hop, mac->addr_bytes);
}

struct sl_neighbor_host sl_engine_port_neighbor_ops(struct sl_engine_port *port)
{
    return (struct sl_neighbor_host){
        .context = port,
        .allocate = port_alloc_mbuf,
        .transmit = port_transmit,
        .report_conflict = on_address_conflict,
        .resolve = port->resolve != NULL ? port_resolve_mac : NULL,
    };
}
