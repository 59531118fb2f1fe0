/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/port_prober.h"

#include "lib/wire/group_id.h"
#include "ports/packet_io/net/next_hop.h"
#include "ports/packet_io/net/prefilter.h"

#define PORT_LINK 1 /* the port is the table's only link */

static void transmit(void *context, uint32_t link, const struct sl_probe_packet *packet)
{
    const struct sl_port_prober *prober = context;
    const uint16_t l3_at = sl_link_header_bytes(prober->net);
    struct rte_mbuf *m = prober->host.allocate(prober->host.context);
    struct rte_ether_addr to;
    (void)link;
    if (m == NULL)
        return;
    /* Include the zeros behind a short packet, because not every driver pads a frame. */
    const uint16_t l3_bytes = (uint16_t)RTE_MAX(packet->length_bytes, ETHERMIN);
    sl_mac_number_store(to.addr_bytes, packet->to_mac);
    sl_link_write_ether_header(prober->net, rte_pktmbuf_mtod(m, uint8_t *), &to,
                               packet->ether_type);
    memcpy(rte_pktmbuf_mtod_offset(m, uint8_t *, l3_at), packet->l3, l3_bytes);
    sl_link_set_length(m, l3_at + l3_bytes);
    prober->host.transmit(prober->host.context, m);
}

/* Read the port's addresses every time, because they can change when it is reopened. */
static void send_probes(void *context, uint32_t group, bool is_first)
{
    struct sl_port_prober *prober = context;
    const struct sl_net *net = prober->net;
    for (uint32_t i = 0; i < prober->table.groups[group].count; i++) {
        struct sl_probed_address *address = prober->table.groups[group].addresses[i];
        const struct sl_net_family *own = sl_endpoint_is_v4(&address->at) ? &net->v4 : &net->v6;
        sl_probed_address_set_link(address, PORT_LINK, sl_mac_number(net->mac.addr_bytes),
                                   own->set ? own->address : NULL);
    }
    sl_probe_table_send(&prober->table, group, is_first);
}

static bool collect_answer(void *context, uint32_t group, struct sl_address_answer *out)
{
    struct sl_port_prober *prober = context;
    *out = sl_probe_table_collect(&prober->table, group);
    return true;
}

void sl_port_prober_init(struct sl_port_prober *prober, struct sl_net *net,
                         struct sl_neighbor_host host)
{
    prober->net = net;
    prober->host = host;
    sl_probe_table_init(&prober->table, transmit, prober);
}

void sl_port_prober_add(struct sl_port_prober *prober, struct sl_engine *engine, uint32_t group,
                        struct sl_endpoint at)
{
    if (prober->net->prober == NULL)
        __atomic_store_n(&prober->net->prober, prober, __ATOMIC_RELEASE);
    sl_probe_table_add(&prober->table, group, at);
    sl_ownership_set_prober(engine, group,
                            (struct sl_address_prober){prober, send_probes, collect_answer});
}

static uint32_t list_addresses(const struct sl_group_config *group, struct sl_endpoint out[2])
{
    uint32_t count = 0;
    if (sl_be32_load(group->address4) != 0)
        out[count++] = sl_endpoint_v4(group->address4, 0);
    if (sl_group_has_v6(group))
        out[count++] = sl_endpoint_v6(group->address6, 0);
    return count;
}

static bool has_address_on_link(const struct sl_net *net, const struct sl_endpoint *addresses,
                                uint32_t count)
{
    uint8_t next_hop[16];
    for (const struct sl_endpoint *at = addresses; at < addresses + count; at++) {
        if (sl_net_next_hop(net, at, next_hop) && memcmp(next_hop, at->ip, sizeof(next_hop)) == 0)
            return true;
    }
    return false;
}

uint32_t sl_port_probers_add_group(struct sl_port_prober *probers, uint32_t count,
                                   struct sl_engine *engine, uint32_t index)
{
    struct sl_group_config group;
    struct sl_endpoint addresses[2];
    sl_ownership_read_group(engine, index, &group);
    const uint32_t address_count = list_addresses(&group, addresses);
    uint32_t port = 0;
    while (port < count && !has_address_on_link(probers[port].net, addresses, address_count))
        port++;
    for (uint32_t i = 0; port < count && i < address_count; i++)
        sl_port_prober_add(&probers[port], engine, index, addresses[i]);
    return port;
}

static bool is_addressed_to_port(const struct sl_net *net, const struct rte_ether_hdr *ether)
{
    return rte_is_same_ether_addr(&ether->dst_addr, &net->mac) ||
           rte_is_multicast_ether_addr(&ether->dst_addr);
}

void sl_port_prober_inspect(struct sl_port_prober *prober, const struct rte_mbuf *m)
{
    const struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *);
    const struct rte_vlan_hdr *tag = NULL;
    size_t at = sizeof(*ether);
    if (m->data_len < sizeof(*ether) + sizeof(*tag))
        return;
    if (ether->ether_type == RTE_BE16(RTE_ETHER_TYPE_VLAN)) {
        tag = (const struct rte_vlan_hdr *)(ether + 1);
        at += sizeof(*tag);
    }
    if (!sl_net_is_in_my_vlan(prober->net, m, tag) || !is_addressed_to_port(prober->net, ether))
        return;
    const uint8_t *l3 = (const uint8_t *)ether + at;
    const struct sl_probe_reply reply =
        sl_probe_packet_parse(rte_be_to_cpu_16(sl_net_read_ether_type(l3)), l3, m->data_len - at);
    sl_probe_table_receive(&prober->table, PORT_LINK, sl_mac_number(ether->src_addr.addr_bytes),
                           &reply);
}
