/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Facts about a kernel interface that DPDK's drivers do not pass on. Control thread. */
#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

#include "ports/device/spec.h"

__BEGIN_DECLS

/* Returns 0 if the kernel does not report an MTU. */
uint16_t sl_interface_mtu(const char *name);
/* 0 or -errno. */
int sl_interface_set_mtu(const char *name, uint16_t mtu);
/* Whether its frames have MAC addresses, unlike those of loopback, tun and WireGuard. Returns true
 * if the kernel does not report it. */
bool sl_interface_has_ethernet(const char *name);
uint32_t sl_interface_receive_queues(const char *name);
/* Whether frames for an af_xdp port that reads `queues` may come to other receive queues. A card
 * with steering rules is assumed to steer them. SL_UNREAD_QUEUES is the advice. */
bool sl_interface_has_unread_queues(const char *name, uint32_t queues);
#define SL_UNREAD_QUEUES                                                                           \
    "raise workers.count, steer the node's frames to its queues (`ethtool -N`), or give the card " \
    "fewer (`ethtool -L`, which may interrupt its link)"
/* Makes the kernel hand over UDP datagrams singly, which it would merge for a host that forwards
 * them (GRO). Returns 1 if it did merge them, 0 if it did not, or -errno. */
int sl_interface_stop_merging(const char *name);

/* Checks whether the kernel has the address of a node that polls the kernel's interface. It must
 * not, because it would answer for the node and refuse its packets. mine4, mine6: the node's, in
 * network order; NULL: it has none of that family. text: the address that the kernel has, too. */
bool sl_kernel_has_address(const char *interface, const uint8_t *mine4, const uint8_t *mine6,
                           char text[INET6_ADDRSTRLEN]);

/* The advice for that case. It never suggests removing the address: somebody may be logged in
 * through it, or the default route may need it. */
#define SL_OWN_ADDRESS                                                                   \
    "set port.spec = udp, with which a node lives on the machine's address, or give it " \
    "another free one of that network"

/* Whether this port would take all frames from the kernel on an interface where the kernel has an
 * address. Others reach this machine by that address, which is written to `text`. */
bool sl_kernel_loses_address(const struct sl_port_spec *port, char text[INET6_ADDRSTRLEN]);

__END_DECLS
