/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Locates the private sockets of the af_packet and af_xdp drivers by scanning /proc/self/fd.
 * Internal to ports/packet_io/device; runs on the control thread.
 */
#include "ports/packet_io/device/spec.h"

/*
 * Find up to max_count sockets of a started device, and return their number, which is 0 for other
 * port types. The driver still owns the sockets.
 */
unsigned sl_driver_sockets_find(const struct sl_port_spec *spec, int *fds, unsigned max_count);
