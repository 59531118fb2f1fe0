/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The `ring` port type: a net_ring device whose TX queues loop back to its RX queues. */
#include "ports/packet_io/device/port.h"

/* Create the device and set ethdev_id and ring[]. Returns 0, or -errno after logging the error. */
int sl_port_ring_create(struct sl_port *port, const struct sl_port_config *config);

/* Free a stopped device, its rings, and any packets still in them. */
void sl_port_ring_destroy(struct sl_port *port);

/* Assign a locally administered MAC address that is unique within the process. */
void sl_port_ring_assign_mac(struct sl_port *port);
