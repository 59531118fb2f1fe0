/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/modules/lease/port_prober.h"

#include "lib/modules/lease/address_probe.h"
#include "lib/modules/lease/group_id.h"
#include "ports/modules/lease/probe_packet.h"
#include "ports/packet_io/net/arp.h"
#include "ports/packet_io/net/next_hop.h"
#include "ports/packet_io/net/prefilter.h"

static void build_probe(const struct sl_net *net, struct rte_mbuf *m, const struct sl_endpoint *at)
{
    struct sl_net source = *net;
    if (sl_endpoint_is_v4(at)) {
        memcpy(source.v4.address, at->ip + sizeof(SL_V4_PREFIX), 4);
        sl_arp_build_probe(&source, m);
        return;
    }
    sl_probe_packet_source(source.link_local, net->mac.addr_bytes);
    memcpy(source.v6.address, source.link_local, sizeof(source.link_local));
    sl_nd_build_solicitation(&source, m, at->ip, NULL);
}

static bool collect_answer(void *context, uint32_t group, struct sl_address_answer *out)
{
    struct sl_port_prober *prober = context;
    out->mac = __atomic_exchange_n(&prober->macs[group], 0, __ATOMIC_RELAXED);
    out->own_mac = sl_mac_number(prober->net->mac.addr_bytes);
    out->is_awaited = __atomic_exchange_n(&prober->is_awaited[group], false, __ATOMIC_RELAXED);
    return true;
}

static void send_probes(void *context, uint32_t group, bool is_first)
{
    struct sl_port_prober *prober = context;
    const struct sl_neighbor_host *host = &prober->host;
    struct sl_address_answer stale;
    if (is_first)
        collect_answer(prober, group, &stale);
    for (uint32_t i = 0; i < prober->count; i++) {
        struct rte_mbuf *m = prober->all[i].group == group ? host->allocate(host->context) : NULL;
        if (m == NULL)
            continue;
        build_probe(prober->net, m, &prober->all[i].at);
        host->transmit(host->context, m);
    }
}

void sl_port_prober_init(struct sl_port_prober *prober, struct sl_net *net,
                         struct sl_neighbor_host host)
{
    prober->net = net;
    prober->host = host;
}

void sl_port_prober_add(struct sl_port_prober *prober, struct sl_engine *engine, uint32_t group,
                        struct sl_endpoint at)
{
    prober->net->prober = prober;
    prober->all[prober->count++] = (struct sl_probed_address){at, group};
    sl_ownership_set_prober(engine, group,
                            (struct sl_address_prober){prober, send_probes, collect_answer});
}

static uint32_t list_addresses(const struct sl_owner_group *group, struct sl_endpoint out[2])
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

void sl_port_probers_add_groups(struct sl_port_prober *probers, uint32_t count,
                                struct sl_engine *engine, const struct sl_ownership_config *config)
{
    for (uint32_t group = 0; group < config->group_count; group++) {
        struct sl_endpoint addresses[2];
        const uint32_t address_count = list_addresses(&config->groups[group], addresses);
        uint32_t port = 0;
        while (port < count && !has_address_on_link(probers[port].net, addresses, address_count))
            port++;
        for (uint32_t i = 0; port < count && i < address_count; i++)
            sl_port_prober_add(&probers[port], engine, group, addresses[i]);
    }
}

static enum sl_probe_packet_kind parse_frame(const struct sl_net *net, const struct rte_mbuf *m,
                                             struct sl_endpoint *address)
{
    const struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *);
    const struct rte_vlan_hdr *tag = NULL;
    size_t at = sizeof(*ether);
    if (m->data_len < sizeof(*ether) + sizeof(*tag))
        return SL_PROBE_PACKET_OTHER;
    if (ether->ether_type == RTE_BE16(RTE_ETHER_TYPE_VLAN)) {
        tag = (const struct rte_vlan_hdr *)(ether + 1);
        at += sizeof(*tag);
    }
    if (!sl_net_is_in_my_vlan(net, m, tag) || rte_is_same_ether_addr(&ether->src_addr, &net->mac))
        return SL_PROBE_PACKET_OTHER;
    const uint8_t *l3 = (const uint8_t *)ether + at;
    return sl_probe_packet_parse(rte_be_to_cpu_16(sl_net_read_ether_type(l3)),
                                 ether->src_addr.addr_bytes, l3, m->data_len - at, address);
}

void sl_port_prober_inspect(struct sl_port_prober *prober, const struct rte_mbuf *m)
{
    const struct rte_ether_hdr *ether = rte_pktmbuf_mtod(m, const struct rte_ether_hdr *);
    struct sl_endpoint address;
    const enum sl_probe_packet_kind kind = parse_frame(prober->net, m, &address);
    for (uint32_t i = 0; kind != SL_PROBE_PACKET_OTHER && i < prober->count; i++) {
        const uint32_t group = prober->all[i].group;
        if (!sl_ip_equal(&prober->all[i].at, &address))
            continue;
        if (kind == SL_PROBE_PACKET_PROBE)
            __atomic_store_n(&prober->is_awaited[group], true, __ATOMIC_RELAXED);
        else
            __atomic_store_n(&prober->macs[group], sl_mac_number(ether->src_addr.addr_bytes),
                             __ATOMIC_RELAXED);
    }
}
