/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Decides whether the host uses an interface, directly or through the interfaces stacked on it
 * (bridge, bond, VLAN, macvlan). An interface is in use if it has
 *   - an address other than an IPv6 link-local one,
 *   - a route in any table, other than the automatic fe80::/64 and ff00::/8,
 *   - an established TCP connection on its IPv6 link-local address, or
 *   - Open vSwitch above it, whose forwarding cannot be inspected.
 *
 * scripts/packaging/systemd/starling-bind applies the same rules; tests/lab/nic_test.cc compares
 * the two. The functions block on netlink and see only the caller's network namespace.
 */
#include <stdint.h>

#include "ports/packet_io/device/spec.h"

__BEGIN_DECLS

#define SL_HOST_USE_SIZE 96 /**< Buffer size for a description such as "192.0.2.1 on br0". */

/**
 * Check that opening a port would take no traffic that the host depends on.
 *
 * @param spec
 *   The port.
 * @param errbuf
 *   On failure, receives what the host would lose and what to configure instead.
 * @param errbuf_size
 *   Size of @p errbuf.
 * @return
 *   0 if it is safe, -EADDRINUSE if not, or another negative errno value if the query failed.
 */
int sl_host_guard_check_interface_unused(const struct sl_port_spec *spec, char *errbuf,
                                         size_t errbuf_size);

/**
 * Check whether the kernel has the address of a node that polls an interface. The two would
 * compete for the packets to that address.
 *
 * @param interface
 *   The polled interface. Those stacked on it are searched too.
 * @param v4, v6
 *   The node's addresses in network byte order. Either may be NULL.
 * @param use
 *   Receives "ADDRESS on INTERFACE".
 * @return
 *   True if the kernel has one of the addresses.
 */
bool sl_kernel_has_address(const char *interface, const uint8_t *v4, const uint8_t *v6,
                           char use[SL_HOST_USE_SIZE]);

/*
 * Advice for an address conflict with the kernel. It does not suggest removing the kernel's
 * address, because an SSH session or the default route may depend on it.
 */
#define SL_KERNEL_ADDRESS_ADVICE                                                                \
    "set port.device = udp to share the host's address, or give the node an unused address on " \
    "that network"

__END_DECLS
