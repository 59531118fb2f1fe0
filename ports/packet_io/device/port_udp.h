/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The `udp` port type: a net_ring device whose RX and TX callbacks use kernel UDP sockets. Workers
 * and packet capture treat it like any other ethdev. Internal to ports/packet_io/device.
 */
#include "ports/packet_io/device/port.h"

/* Create the device and open the sockets. Returns 0, or -errno after logging the error. */
int sl_port_udp_create(struct sl_port *port, const struct sl_port_config *config);

/* Install the RX and TX callbacks on a started device. Returns 0 or a negative errno value. */
int sl_port_udp_install_callbacks(struct sl_port *port);

/* Closes the sockets and frees the stopped device. */
void sl_port_udp_destroy(struct sl_port *port);
