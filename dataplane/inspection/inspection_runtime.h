/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The parts of lib/host/node_access.h that need workers and ports. Runs on the control thread. */
#include "dataplane/datapath/runtime.h"
#include "ports/management/alarms/inspection.h"

__BEGIN_DECLS

/*
 * Make an open runtime the host of `inspection`. Return sl_inspection_accessors(), extended with
 * packet latency, drop sources, captures, and device metrics.
 */
struct sl_node_access sl_inspection_attach_runtime(struct sl_inspection *inspection,
                                                   struct sl_runtime *runtime,
                                                   const struct sl_config *config);

void sl_inspection_fill_stats(const struct sl_inspection *inspection, struct sl_node_stats *stats);

__END_DECLS
