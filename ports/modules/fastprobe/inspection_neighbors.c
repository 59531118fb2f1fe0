/* SPDX-License-Identifier: BSD-3-Clause */
/* Control-plane accessor for the state of fast-probe neighbors. */
#include <errno.h>
#include <string.h>

#include "lib/modules/fastprobe/fast_neighbors.h"
#include "ports/management/alarms/inspection_private.h"

static int list_neighbors(void *context, struct sl_node_neighbor out[SL_FASTPROBE_MAX])
{
    const struct sl_inspection *inspection = context;
    const struct sl_engine *engine = inspection->reader.engine;
    const struct sl_view *view = sl_engine_view(engine);
    struct sl_fastprobe_stats figures[SL_FASTPROBE_MAX];
    if (inspection->reader.config->fastprobe == NULL)
        return -EOPNOTSUPP;
    inspection->reader.rcu_online();
    uint32_t count = sl_fastprobe_list(engine, figures);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t slot = sl_view_find(view, figures[i].id, NULL);
        const struct sl_cold *cold = slot != SL_SLOT_NONE ? sl_view_cold_record(view, slot) : NULL;
        out[i] = (struct sl_node_neighbor){.figures = figures[i],
                                           .interval_ns =
                                               inspection->reader.config->fastprobe->interval_ns};
        if (cold != NULL)
            memcpy(out[i].name, cold->text, cold->name_bytes);
    }
    inspection->reader.rcu_offline();
    return (int)count;
}

void sl_inspection_add_neighbor_ops(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, fastprobe, .neighbors = list_neighbors);
}
