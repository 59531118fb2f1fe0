/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* ICMP and ICMPv6 echo responder. */
#include "ports/net/net.h"

__BEGIN_DECLS

/* Turns an echo request into its reply in place (RFC 792, RFC 4443). */
void sl_net_echo_reply(const struct sl_net *net, struct rte_mbuf *m, const struct sl_net_rx *rx);

__END_DECLS
