/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keeps DPDK from loading drivers that the port does not need. rte_eal_init() loads every driver
 * that is installed, some 200, and has no option against that. They cost memory and time at each
 * start, and their code runs before the sandbox closes.
 */
#include "ports/device/spec.h"

__BEGIN_DECLS

/* From now on this process loads only the drivers for `specs`, which end with NULL and must stay
 * valid; all drivers if `specs` is NULL. Call it while the process has one thread that loads
 * libraries. */
void sl_drivers_limit(const struct sl_port_spec *const *specs);

__END_DECLS
