/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Next-hop selection from the port's prefix and default gateway. */
#include "ports/packet_io/net/net.h"

__BEGIN_DECLS

/* Set next_hop to `to` if it is on-link, or to the gateway. Returns false if there is no route. */
bool sl_net_next_hop(const struct sl_net *net, const struct sl_endpoint *to, uint8_t next_hop[16]);

/* Copy the configured IPv4 and IPv6 gateways, and return their number. */
uint8_t sl_net_list_gateways(const struct sl_net *net, uint8_t out[2][16]);

__END_DECLS
