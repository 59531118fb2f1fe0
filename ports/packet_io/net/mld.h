/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Multicast Listener Discovery reports. Without them, a snooping switch does not forward neighbor
 * solicitations to the node (RFC 4541, section 3).
 */
#include "ports/packet_io/net/neighbor.h"

__BEGIN_DECLS

/**
 * Report membership in a solicited-node group. Queries are not answered, so the caller must repeat
 * the report. Does nothing if no mbuf is available.
 *
 * @param net
 *   The port's addresses.
 * @param host
 *   Allocates and transmits the packet.
 * @param address
 *   The IPv6 unicast address whose group to report.
 */
void sl_mld_send_report(const struct sl_net *net, const struct sl_neighbor_host *host,
                        const uint8_t address[16]);

__END_DECLS
