/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A doorbell is a descriptor that becomes readable when a packet arrives, so that an idle core can
 * sleep on it. The af_packet and af_xdp drivers do not expose their sockets, so we search the
 * process's descriptors. Internal to port.c; runs on the control thread.
 */
#include "ports/packet_io/device/spec.h"

/*
 * Return a descriptor that becomes readable when a started single-queue device receives a packet,
 * or 0 if there is none. Skips exclude_fd. The driver owns the descriptor, so use it only with
 * poll().
 */
int sl_doorbell_find_driver_fd(const struct sl_port_spec *spec, int exclude_fd);

/*
 * Return the AF_XDP socket of the node's other port, or 0. An AF_XDP socket does not reveal its
 * interface, so call this before setting up the queues and pass the result as exclude_fd.
 */
int sl_doorbell_find_existing_xdp_fd(const struct sl_port_spec *spec);
