/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "dataplane/config/options.h"
#include "ports/management/alarms/seed_watch.h"

__BEGIN_DECLS

/**
 * Describe the daemon's subnets and gateways, for diagnosing unreachable seeds. The result points
 * to @p options.
 */
struct sl_seed_network sl_seed_network_from_options(const struct sl_options *options);

__END_DECLS
