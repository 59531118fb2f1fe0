/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The descriptor that becomes readable when a frame arrives; an idle core waits on it. Among DPDK's
 * drivers on kernel interfaces only tap exposes it, but it can be found among this process's
 * descriptors. Internal to port.c. Control thread. */
#include <stdint.h>

#include "ports/device/spec.h"

/* Returns the doorbell of a started device with one receive queue, or 0 if it has none. The driver
 * keeps the descriptor: only poll() it for POLLIN. */
int sl_doorbell_find(uint16_t ethdev_id, const struct sl_port_spec *spec);
