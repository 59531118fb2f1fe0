/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A port as another program has set it up. */
#include "lib/starling/dpdk.h"
#include "ports/device/port.h"

/* 0; -EINVAL, and a sentence in `why`: a node with these options cannot work there. */
int sl_dpdk_port_read(struct sl_port *port, const struct sl_dpdk_options *options,
                      uint16_t udp_port, char *why);
