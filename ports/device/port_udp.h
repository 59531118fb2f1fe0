/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The `udp` kind: the kernel's UDP sockets behind a device of DPDK's, whose callbacks are the
 * sockets. So workers and captures use it as any other device. Internal to port.c and port_read.c.
 */
#include "ports/device/port.h"

/* Opens the sockets and makes the device. Returns 0 or -errno after logging. */
int sl_port_udp_create(struct sl_port *port, const struct sl_port_config *config);

/* Puts the sockets behind the device, which has started. 0 or -errno. */
int sl_port_udp_attach(struct sl_port *port);

/* Closes the sockets and frees the stopped device. */
void sl_port_udp_destroy(struct sl_port *port);
