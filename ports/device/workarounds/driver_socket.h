/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The sockets by which DPDK's drivers on kernel interfaces receive. The drivers do not show them,
 * but they are descriptors of this process. Internal to port.c's helpers. Control thread.
 */
#include "ports/device/spec.h"

/* Finds up to `most` sockets of a started device, and returns how many; 0 for a kind of port that
 * has none. The driver keeps the sockets. */
unsigned sl_driver_sockets_find(const struct sl_port_spec *spec, int *fds, unsigned most);
