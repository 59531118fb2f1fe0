/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The descriptor that becomes readable when a frame arrives; an idle core waits on it. DPDK's
 * drivers on kernel interfaces do not expose it, but it can be found among this process's
 * descriptors. Internal to port.c. Control thread. */
#include "ports/device/spec.h"

/* Returns the doorbell of a started device with one receive queue, or 0 if it has none. The driver
 * keeps the descriptor: only poll() it for POLLIN. */
int sl_doorbell_find(const struct sl_port_spec *spec, int of_other);

/* An AF_XDP socket does not show its interface. So this function, called before a port's queues are
 * set up, returns the socket of the node's other port, for sl_doorbell_find(); 0: there is none. */
int sl_doorbell_of_other(const struct sl_port_spec *spec);
