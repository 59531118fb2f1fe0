/* SPDX-License-Identifier: BSD-3-Clause */
/* Receive filters. */
#include "ports/packet_io/device/rx_filter.h"

#include <errno.h>
#include <rte_ethdev.h>
#include <string.h>

#include "ports/os/log.h"

/*
 * Multicast groups needed without VIPs: all-nodes, and the solicited-node groups of the node's
 * link-local and configured addresses.
 */
#define OWN_GROUPS    3
#define VF_GROUPS_MAX 30 /* ixgbe and igb VFs silently ignore further groups */

struct groups {
    uint32_t count;
    struct rte_ether_addr macs[OWN_GROUPS + SL_PORT_VIPS_MAX];
};

/*
 * Add the MAC address of a solicited-node multicast group, unless it is already listed. `suffix` is
 * the last three bytes of the IPv6 address (RFC 4291, 2.7.1, and RFC 2464, 7).
 */
static void add_solicited_node_group(struct groups *groups, const uint8_t *suffix)
{
    const struct rte_ether_addr mac = {{0x33, 0x33, 0xff, suffix[0], suffix[1], suffix[2]}};
    for (uint32_t i = 0; i < groups->count; i++) {
        if (rte_is_same_ether_addr(&groups->macs[i], &mac))
            return;
    }
    groups->macs[groups->count++] = mac;
}

static struct groups list_multicast_groups(const struct sl_port *port,
                                           const struct sl_port_config *config)
{
    const struct rte_ether_addr all_nodes = {{0x33, 0x33, 0, 0, 0, 1}};
    struct groups groups = {.count = 1, .macs = {all_nodes}};
    add_solicited_node_group(&groups, port->mac.addr_bytes + 3); /* for the link-local address */
    if (config->v6.set)
        add_solicited_node_group(&groups, config->v6.ip + 13);
    for (uint32_t i = 0; i < config->vip6_count; i++)
        add_solicited_node_group(&groups, config->vips6[i] + 13);
    return groups;
}

/*
 * Join the multicast groups. Try the driver's multicast list first, then MAC address filters (ice,
 * i40e, virtio), and then the kernel interface (af_packet, af_xdp).
 */
static int join_multicast_groups(struct sl_port *port, struct groups *groups)
{
    int rc = rte_eth_dev_set_mc_addr_list(port->ethdev_id, groups->macs, groups->count);
    if (rc != -ENOTSUP)
        return rc;
    rc = 0;
    for (uint32_t i = 0; i < groups->count && rc == 0; i++) {
        rc = rte_eth_dev_mac_addr_add(port->ethdev_id, &groups->macs[i], 0);
        if (rc == -ENOTSUP && port->changes.index != 0)
            rc = sl_interface_changes_add_filter(&port->changes, groups->macs[i].addr_bytes);
    }
    return rc;
}

static void add_vlan(const struct sl_port *port, const struct sl_port_config *config)
{
    const int rc = rte_eth_dev_vlan_filter(port->ethdev_id, config->vlan, 1);
    if (rc == 0)
        return;
    SL_LOG(SL_LOG_WARNING,
           "port %s: cannot add VLAN %u to the device's filter: %s; turning the filter off (on a "
           "VF, run `ip link set PF vf N vlan %u` instead, and set port.vlan = 0)",
           config->spec.text, config->vlan, strerror(-rc), config->vlan);
    const int offloads = rte_eth_dev_get_vlan_offload(port->ethdev_id);
    if (offloads >= 0)
        (void)rte_eth_dev_set_vlan_offload(port->ethdev_id,
                                           offloads & ~RTE_ETH_VLAN_FILTER_OFFLOAD);
}

void sl_rx_filter_apply(struct sl_port *port, const struct sl_port_config *config)
{
    const enum sl_port_kind kind = config->spec.kind;
    /*
     * Make a kernel interface promiscuous. This also disables the NIC's VLAN filter, which would
     * drop VLANs that are not configured in the kernel.
     */
    if (kind == SL_PORT_AF_PACKET || kind == SL_PORT_AF_XDP)
        (void)sl_interface_changes_add_filter(&port->changes, NULL);
    else if (!sl_port_spec_is_generic(&config->spec))
        return;
    /*
     * An LACP bond otherwise drops broadcasts, and only one of its members has the bond's MAC
     * address. All-multicast mode, which more VFs permit, at least lets the broadcasts pass.
     */
    if (port->is_bond && rte_eth_promiscuous_enable(port->ethdev_id) != 0)
        (void)rte_eth_allmulticast_enable(port->ethdev_id);
    if (port->has_vlan_filter)
        add_vlan(port, config);
    if (!config->v6.set && config->vip6_count == 0)
        return;

    struct groups groups = list_multicast_groups(port, config);
    const int rc = join_multicast_groups(port, &groups);
    if (rc != 0 && rc != -ENOTSUP)
        SL_LOG(SL_LOG_WARNING,
               "port %s: cannot join %u IPv6 multicast groups: %s; falling back to all-multicast "
               "mode (on a VF, this requires `ip link set PF vf N trust on`)",
               config->spec.text, groups.count, strerror(-rc));
    const bool needs_all =
        sl_port_spec_is_generic(&config->spec) && (rc != 0 || groups.count > VF_GROUPS_MAX);
    if (needs_all && rte_eth_allmulticast_enable(port->ethdev_id) == -ENOTSUP)
        rte_eth_promiscuous_enable(port->ethdev_id);
}
