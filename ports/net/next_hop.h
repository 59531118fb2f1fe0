/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The neighbor that a packet is handed to. */
#include "ports/net/net.h"

__BEGIN_DECLS

/* The address to resolve for `to`: itself if on the link, else the gateway; false if there is
 * neither. */
bool sl_net_next_hop(const struct sl_net *net, const struct sl_endpoint *to, uint8_t next_hop[16]);

/* The gateways of IPv4 and IPv6. Returns how many there are. */
uint8_t sl_net_gateways(const struct sl_net *net, uint8_t out[2][16]);

__END_DECLS
