/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessor for the cluster-wide aggregate of a key. */
#include <errno.h>

#include "lib/modules/aggregate/aggregate.h"
#include "ports/management/alarms/inspection_private.h"

static int scan_page(void *context, struct sl_aggregate *aggregate)
{
    struct sl_inspection *inspection = context;
    const struct sl_engine *engine = inspection->reader.engine;
    if (sl_engine_kv_store(engine) == NULL)
        return -EOPNOTSUPP;
    inspection->reader.rcu_online();
    const bool has_more =
        sl_aggregate_scan_page(engine, inspection->read_clock(inspection), aggregate);
    inspection->reader.rcu_offline();
    return has_more;
}

void sl_inspection_add_aggregate_ops(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, aggregate, .scan_page = scan_page);
}
