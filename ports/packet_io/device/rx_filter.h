/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Programs a port's receive filters. Internal to port.c.
 */
#include "ports/packet_io/device/port.h"

/**
 * Make a started @p port receive the VLAN in @p config, and neighbor discovery for its IPv6
 * addresses. A PCI port falls back to all-multicast or promiscuous mode if it cannot filter all
 * groups. The interface of an af_packet or af_xdp port is always made promiscuous, and so is a
 * bond.
 */
void sl_rx_filter_apply(struct sl_port *port, const struct sl_port_config *config);
