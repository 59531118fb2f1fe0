/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/embed/place.h"

#include <rte_ethdev.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/embed/program_port.h"
#include "lib/embed/node_options.h"
#include "lib/embed/spare.h"

#define IPV4_HEADERS_BYTES 28 /* including the UDP header */
#define IPV6_HEADERS_BYTES 48
#define VLAN_ID_MAX        4094

static struct sl_net_family family(const struct sl_endpoint *address,
                                   const struct sl_dpdk_route *route)
{
    static const uint8_t none[16];
    const bool is_v4 = sl_endpoint_is_v4(address);
    struct sl_net_family f = {.prefix_bits = route->prefix_bits,
                              .set = sl_endpoint_is_set(address),
                              .has_gateway = memcmp(route->gateway, none, sizeof(none)) != 0};
    memcpy(f.address, address->ip + (is_v4 ? 12 : 0), is_v4 ? 4 : 16);
    memcpy(f.gateway, route->gateway, sizeof(f.gateway));
    return f;
}

static int place(struct sl_net *net, const struct sl_port *port, const struct sl_dpdk_options *o,
                 const struct sl_config *config, char *why)
{
    const bool has_v6 = sl_endpoint_is_set(&config->v6);
    const uint32_t headers = has_v6 ? IPV6_HEADERS_BYTES : IPV4_HEADERS_BYTES;
    *net = (struct sl_net){
        .mac = port->mac,
        .v4 = family(&config->v4, &o->v4),
        .v6 = family(&config->v6, &o->v6),
        .vlan_id = o->vlan_id,
        .dscp = 48,
        .hop_limit = 64,
        .udp_port = has_v6 ? config->v6.port : config->v4.port,
        .udp_ports = port->spread.known ? port->spread.ports : o->workers + SL_SPARE_PORTS,
        .spare_ports = SL_SPARE_PORTS,
        .mtu = port->mtu,
        .shares_address = o->resolve != NULL,
        .rx_checksum = port->rx_checksum,
        .tx_checksum_ipv4 = port->tx_checksum_ipv4,
        .tx_checksum_udp = port->tx_checksum_udp,
    };
    if (o->resolve != NULL) /* the program knows the routes to all addresses */
        net->v4.prefix_bits = net->v6.prefix_bits = 0;
    /* The link-local address of this MAC is the program's. */
    memcpy(net->link_local, net->v6.address, sizeof(net->link_local));
    if (config->frame_bytes + headers > port->mtu)
        return sl_node_refuse(why, "options.node->frame_bytes is more than the port's MTU allows");
    return 0;
}

/* With `resolve`, the program knows the routes. */
static bool has_prefix(const struct sl_dpdk_options *o, const struct sl_endpoint *address,
                       const struct sl_dpdk_route *route, unsigned bits_max)
{
    return !sl_endpoint_is_set(address) || o->resolve != NULL ||
           (route->prefix_bits >= 1 && route->prefix_bits <= bits_max);
}

static int check_place(const struct sl_dpdk_options *o, const struct sl_config *config, char *why)
{
    if (!has_prefix(o, &config->v4, &o->v4, 32))
        return sl_node_refuse(why, "options.v4.prefix_bits is not within 1 and 32");
    if (!has_prefix(o, &config->v6, &o->v6, 128))
        return sl_node_refuse(why, "options.v6.prefix_bits is not within 1 and 128");
    if (o->vlan_id > VLAN_ID_MAX)
        return sl_node_refuse(why, "options.vlan_id is more than 4094");
    if (sl_endpoint_is_set(&config->v4) && sl_endpoint_is_set(&config->v6) &&
        config->v4.port != config->v6.port)
        return sl_node_refuse(why, "options.node->v4 and v6 have different ports");
    return 0;
}

int sl_dpdk_place_check(const struct sl_dpdk_options *o, char *why)
{
    if (rte_eth_dev_count_total() == 0)
        return sl_node_refuse(why,
                              "options.port_id: there is no port; start EAL and the port first");
    if (o->node == NULL)
        return sl_node_refuse(why, "options.node is NULL: the node needs a name and an address");
    if (o->workers == 0 || o->workers > SL_DPDK_WORKERS_MAX)
        return sl_node_refuse(why, "options.workers is not within 1 and 32");
    if (o->packets == NULL)
        return sl_node_refuse(why, "options.packets is NULL: the node needs packets to send");
    const uint32_t room = rte_pktmbuf_data_room_size(o->packets);
    const uint32_t frame = o->node->frame_bytes != 0 ? o->node->frame_bytes : SL_FRAME_BYTES;
    if (room < RTE_PKTMBUF_HEADROOM + frame)
        return sl_node_refuse(why, "options.packets: its packets have no room for a frame");
    return 0;
}

static int read_one(struct sl_dpdk_place *p, const struct sl_config *config, char *why)
{
    const uint16_t udp_port = sl_endpoint_is_set(&config->v6) ? config->v6.port : config->v4.port;
    int rc = check_place(&p->options, config, why);
    if (rc == 0)
        rc = sl_dpdk_port_read(&p->port, &p->options, udp_port, why);
    return rc != 0 ? rc : place(&p->net, &p->port, &p->options, config, why);
}

/* Reads the second port like a first one, whose only address is the node's second. */
static int read_second(struct sl_dpdk_place *p, const struct sl_dpdk_options *o,
                       const struct sl_config *config, char *why)
{
    const struct sl_dpdk_second_port *second = o->second;
    struct sl_config own = {.frame_bytes = config->frame_bytes};
    *(sl_endpoint_is_v4(&config->second) ? &own.v4 : &own.v6) = config->second;
    p->options = *o;
    p->options.v4 = p->options.v6 = second->route;
    p->options.packets = second->packets;
    p->options.port_id = second->port_id;
    p->options.vlan_id = second->vlan_id;
    p->options.first_queue = second->first_queue;
    p->options.transmit = second->transmit;
    p->options.resolve = second->resolve;
    p->options.context = second->context;
    const int rc = sl_dpdk_place_check(&p->options, why);
    return rc != 0 ? rc : read_one(p, &own, why);
}

int sl_dpdk_places_read(struct sl_dpdk_place places[SL_PLANES], const struct sl_dpdk_options *o,
                        const struct sl_config *config, char *why)
{
    char of_second[SL_WHY_BYTES];
    places[0].options = *o;
    if (sl_endpoint_is_set(&config->second) != (o->second != NULL))
        return sl_node_refuse(why, "options.second and options.node->second need each other");
    int rc = read_one(&places[0], config, why);
    if (rc != 0 || o->second == NULL)
        return rc;
    rc = read_second(&places[1], o, config, of_second);
    if (rc != 0 && why != NULL)
        snprintf(why, SL_WHY_BYTES, "for options.second: %.230s", of_second);
    return rc;
}
