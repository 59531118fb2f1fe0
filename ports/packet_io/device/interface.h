/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Kernel interface settings that DPDK's drivers do not expose. Call on the control thread. */
#include <netinet/in.h>
#include <stdint.h>

#include "ports/packet_io/device/spec.h"

__BEGIN_DECLS

/* Returns 0 if the kernel does not report an MTU. */
uint16_t sl_interface_mtu(const char *name);
/* Returns 0 or a negative errno value. */
int sl_interface_set_mtu(const char *name, uint16_t mtu);
/*
 * Return true for an Ethernet interface, as opposed to loopback, tun, or WireGuard. Also returns
 * true if the query fails.
 */
bool sl_interface_is_ethernet(const char *name);
uint32_t sl_interface_rx_queue_count(const char *name);
/*
 * Return how many queues DPDK's AF_XDP driver accepts on the interface. It counts only combined
 * channels, and allows one queue if the NIC has only separate RX and TX channels, as veth does.
 */
uint32_t sl_interface_xdp_queue_limit(const char *name);
/*
 * Return true if packets may arrive on RX queues other than the first `queues`, where an AF_XDP
 * port would miss them. If the NIC has ntuple rules, they are assumed to be correct.
 */
bool sl_interface_has_unpolled_queues(const char *name, uint32_t queues);
/* Return the remedy for unpolled queues. It offers more workers only if they could read all. */
const char *sl_interface_unpolled_queues_advice(const char *name);

/** Return whether an administrator has put the interface @p name into promiscuous mode. */
bool sl_interface_is_promiscuous(const char *name);

/**
 * Return the bit of the ethtool @p feature if it is enabled on the interface @p name, or else 0.
 */
uint64_t sl_interface_feature_bit_if_enabled(const char *name, const char *feature);

/**
 * Enable or disable ethtool features, given as a mask of bits from
 * sl_interface_feature_bit_if_enabled(). Returns 0 or a negative errno value.
 */
int sl_interface_set_features(const char *name, uint64_t features, bool enable);

/**
 * Get a kernel interface of a PCI port. A NIC that is bound to vfio or uio has none.
 *
 * @param spec
 *   The port.
 * @param position
 *   Which of the NIC's interfaces, counted from 0.
 * @param name
 *   Receives the name; IF_NAMESIZE bytes.
 * @return
 *   False if there is no such interface, or if the port is not a PCI port.
 */
bool sl_interface_find_by_pci(const struct sl_port_spec *spec, unsigned position, char *name);

__END_DECLS
