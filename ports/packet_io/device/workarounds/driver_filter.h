/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "ports/packet_io/device/spec.h"

/**
 * Restrict the drivers that rte_eal_init() loads. No other thread may be loading libraries.
 *
 * @param specs
 *   NULL-terminated list of the ports whose drivers are needed, or NULL to lift the restriction.
 */
void sl_driver_filter_limit_to_ports(const struct sl_port_spec *const *specs);
