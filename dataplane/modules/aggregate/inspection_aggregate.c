/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessor for the cluster-wide aggregate of a key. */
#include <errno.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/monitor/inspection_private.h"
#include "lib/modules/aggregate/aggregate.h"

static int read_aggregate(void *context, const char *key, const char *zone,
                          struct sl_aggregate *out)
{
    struct sl_inspection *inspection = context;
    const struct sl_engine *engine = inspection->runtime->loop.engine;
    if (sl_engine_kv_store(engine) == NULL)
        return -EOPNOTSUPP;
    const char *zone_filter = zone[0] != '\0' ? zone : NULL;
    urcu_qsbr_thread_online();
    if (!sl_aggregate_read(engine, key, strlen(key), zone_filter, out))
        memset(out, 0, sizeof(*out));
    urcu_qsbr_thread_offline();
    return 0;
}

void sl_inspection_add_aggregate_ops(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, aggregate, .read = read_aggregate);
}
