/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessor for the cluster-wide aggregate of a key. */
#include <errno.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/monitor/inspection_private.h"
#include "lib/modules/aggregate/aggregate.h"

static int scan_page(void *context, struct sl_aggregate *aggregate)
{
    struct sl_inspection *inspection = context;
    const struct sl_engine *engine = inspection->runtime->loop.engine;
    if (sl_engine_kv_store(engine) == NULL)
        return -EOPNOTSUPP;
    urcu_qsbr_thread_online();
    const bool has_more =
        sl_aggregate_scan_page(engine, sl_clock_now(&inspection->runtime->clock), aggregate);
    urcu_qsbr_thread_offline();
    return has_more;
}

void sl_inspection_add_aggregate_ops(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, aggregate, .scan_page = scan_page);
}
