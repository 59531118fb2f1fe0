/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "lib/base/metrics.h"
#include "lib/embed/embedded.h"

struct listing {
    struct sl_counter *out;
    unsigned room, count;
};

/* Skips the buckets of histograms, because their `item` texts do not outlast the call. */
static void take(void *context, const struct sl_metric *metric)
{
    struct listing *to = context;
    if (strcmp(metric->label, "up_to_ns") == 0)
        return;
    if (to->count < to->room)
        to->out[to->count] = (struct sl_counter){metric->name, metric->item, metric->value};
    to->count++;
}

unsigned sl_node_counters(const struct sl_node *node, struct sl_counter *out, unsigned count)
{
    struct sl_node_stats stats;
    struct listing to = {.out = out, .room = out != NULL ? count : 0};
    const struct sl_engine *engine = sl_node_engine(node);
    if (engine == NULL)
        return 0;
    sl_metrics_read(engine, &stats);
    if (node->own != NULL)
        sl_metrics_add(&stats.counters, &node->own->counters, sizeof(stats.counters));
    else
        node->add_counters(node, &stats.counters);
    if (node->sealing != NULL)
        stats.keys = sl_node_sealing_stats(node->sealing);
    sl_metrics_show(&stats, take, &to);
    return to.count;
}
