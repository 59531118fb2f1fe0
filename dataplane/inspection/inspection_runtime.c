/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/inspection/inspection_runtime.h"

#include <urcu/urcu-qsbr.h>

#include "dataplane/inspection/inspection_private.h"
#include "lib/engine/metrics.h"
#include "ports/management/control/times.h"

static void add_histogram(const struct sl_runtime *r, enum sl_node_histogram which,
                          struct sl_histogram *into)
{
    const struct sl_histogram *engine_histogram = sl_metrics_histogram(r->loop.engine, which);
    if (engine_histogram != NULL)
        sl_histogram_merge(into, engine_histogram);
    for (unsigned i = 0; which == SL_HISTOGRAM_PACKET_LATENCY && i < r->worker_count; i++)
        sl_histogram_merge(into, r->workers[i]->latency_ns);
}

static void get_node_histogram(void *context, enum sl_node_histogram which,
                               struct sl_histogram *into)
{
    add_histogram(((const struct sl_inspection *)context)->host, which, into);
}

void sl_inspection_fill_stats(const struct sl_inspection *inspection, struct sl_node_stats *stats)
{
    const struct sl_runtime *r = inspection->host;
    sl_metrics_read(r->loop.engine, stats);
    stats->time_ns = sl_clock_now(&r->clock);
    stats->is_engine_stalled = sl_engine_is_stalled(r->loop.engine, stats->time_ns);
    for (unsigned i = 0; i < r->worker_count; i++) {
        sl_metrics_add(&stats->counters, &r->workers[i]->counters, sizeof(stats->counters));
        sl_metrics_add(&stats->workers[i], &r->workers[i]->load, sizeof(stats->workers[i]));
    }
    stats->worker_count = r->worker_count;
    struct sl_histogram *latency_ns = sl_latency_histogram_alloc();
    if (latency_ns != NULL) {
        add_histogram(r, SL_HISTOGRAM_PACKET_LATENCY, latency_ns);
        stats->times[SL_HISTOGRAM_PACKET_LATENCY] = sl_metrics_summarize_histogram(latency_ns);
    }
    free(latency_ns);
    stats->counters.drops[SL_DROP_MESSAGE_UNREAD] = sl_feed_unread(r->feed);
    for (uint32_t i = 0; i < r->host.port_count; i++)
        stats->counters.drops[SL_DROP_NEIGHBOR_UNRESOLVED] +=
            sl_neighbors_unresolved_drops(r->host.ports[i].neighbors);
}

static int get_drop_source(void *context, enum sl_drop reason, struct sl_endpoint *from,
                           uint16_t *key_id)
{
    const struct sl_runtime *r = ((const struct sl_inspection *)context)->host;
    int found = 0;
    for (unsigned i = 0; i < r->worker_count; i++)
        found |= sl_drop_sample_consume(&r->workers[i]->lane.refused[reason], from, key_id);
    return found;
}

static uint64_t read_clock(const struct sl_inspection *inspection)
{
    const struct sl_runtime *r = inspection->host;
    return sl_clock_now(&r->clock);
}

static void wait_for_engine(const struct sl_inspection *inspection)
{
    (void)inspection;
    urcu_qsbr_synchronize_rcu();
}

struct sl_node_access sl_inspection_attach_runtime(struct sl_inspection *inspection,
                                                   struct sl_runtime *runtime,
                                                   const struct sl_config *config)
{
    inspection->host = runtime;
    inspection->reader =
        (struct sl_engine_reader){runtime->loop.engine, config, &runtime->slices,
                                  urcu_qsbr_thread_online, urcu_qsbr_thread_offline};
    inspection->feed = runtime->feed;
    inspection->engine = runtime->loop.engine;
    inspection->read_clock = read_clock;
    inspection->wait_for_engine = wait_for_engine;
    inspection->link_up_count = &runtime->loop.watch.link_ups;
    struct sl_node_access access = sl_inspection_accessors(inspection);
    access.histogram = get_node_histogram;
    access.refused = get_drop_source;
    sl_inspection_add_capture_ops(&access);
    sl_inspection_add_device_ops(&access);
    return access;
}
