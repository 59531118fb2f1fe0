/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Programs a port's receive filters. Internal to port.c.
 */
#include "ports/device/port.h"

/**
 * Make a started @p port receive neighbor discovery for the IPv6 addresses in @p config. If the
 * device rejects the filters, log a warning and fall back to all-multicast mode.
 */
void sl_rx_filter_apply(struct sl_port *port, const struct sl_port_config *config);
