/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Metrics of a DPDK node's queues and NICs. Their number and names depend on its devices. */
#include "lib/engine/metrics.h"

struct sl_device_access {
    void (*foreach_metric)(void *context, sl_metric_fn visit, void *visit_context);
};

/* Call `visit` for each device metric, if the node has any. Control thread only. */
static inline void sl_device_metrics_foreach(const struct sl_node_access *node, sl_metric_fn visit,
                                             void *context)
{
    const struct sl_device_access *device = SL_NODE_MODULE(node, device);
    if (device != NULL)
        device->foreach_metric(node->context, visit, context);
}
