/* SPDX-License-Identifier: BSD-3-Clause */
/* Counters per queue, and the extended statistics of the NICs. */
#include <stdio.h>

#include "dataplane/inspection/inspection_private.h"
#include "lib/base/macros.h"
#include "lib/engine/device_metrics.h"
#include "ports/packet_io/device/xstats.h"

static uint64_t load_counter(const uint64_t *counter)
{
    return __atomic_load_n(counter, __ATOMIC_RELAXED);
}

/* Worker i serves queue i of each port, so with two planes the counters cover both. */
static void visit_queue(const struct sl_runtime *r, unsigned queue, sl_metric_fn visit,
                        void *context)
{
    struct sl_worker *w = r->workers[queue];
    uint64_t received = 0, sent = 0, drops = 0;
    char number[12];
    for (uint32_t plane = 0; plane < r->host.port_count; plane++) {
        received += load_counter(&sl_worker_receiver(w, plane)->received_packets);
        sent += load_counter(&sl_worker_transmitter(w, plane)->sent_packets);
    }
    for (unsigned reason = 0; reason < SL_DROP_COUNT; reason++)
        drops += load_counter(&w->counters.drops[reason]);
    const struct {
        const char *name, *help;
        uint64_t value;
    } counters[] = {
        {"queues.rx_packets", "packets read from the RX queue", received},
        {"queues.tx_packets", "packets that the TX queue accepted", sent},
        {"queues.drops", "drops by the queue's worker, for any reason", drops},
        {"queues.tx_full", "packets dropped because the TX queue was full",
         load_counter(&w->counters.drops[SL_DROP_TX_FULL])},
    };
    snprintf(number, sizeof(number), "%u", queue);
    for (size_t i = 0; i < SL_COUNT_OF(counters); i++)
        visit(context, &(struct sl_metric){.name = counters[i].name,
                                           .unit = "",
                                           .help = counters[i].help,
                                           .kind = SL_METRIC_COUNTER,
                                           .label = "queue",
                                           .item = number,
                                           .value = counters[i].value});
}

static void visit_xstat(const struct sl_xstat *stat, uint32_t plane, sl_metric_fn visit,
                        void *context)
{
    char name[sizeof("b.") + sizeof(stat->name)];
    snprintf(name, sizeof(name), "%s%.*s", plane == 0 ? "" : "b.", (int)sizeof(stat->name),
             stat->name);
    visit(context, &(struct sl_metric){.name = "xstats.count",
                                       .unit = "",
                                       .help = "extended statistic of the DPDK driver",
                                       .kind = SL_METRIC_COUNTER,
                                       .label = "xstat",
                                       .item = name,
                                       .value = stat->value});
}

static void visit_xstats(struct sl_xstats *xstats, uint32_t plane, sl_metric_fn visit,
                         void *context)
{
    const struct sl_xstats_list *list = &xstats->latest;
    pthread_mutex_lock(&xstats->lock);
    for (uint32_t i = 0; i < list->count; i++)
        visit_xstat(&list->stats[i], plane, visit, context);
    if (list->omitted > 0)
        visit_xstat(&(struct sl_xstat){"xstats_omitted", list->omitted}, plane, visit, context);
    pthread_mutex_unlock(&xstats->lock);
}

static void foreach_device_metric(void *inspection, sl_metric_fn visit, void *context)
{
    const struct sl_runtime *r = ((const struct sl_inspection *)inspection)->host;
    for (unsigned queue = 0; queue < r->worker_count; queue++)
        visit_queue(r, queue, visit, context);
    for (uint32_t plane = 0; plane < r->host.port_count; plane++) {
        const struct sl_port *port = r->host.ports[plane].port;
        if (!sl_port_is_lost(port) && port->xstats != NULL)
            visit_xstats(port->xstats, plane, visit, context);
    }
}

void sl_inspection_add_device_ops(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, device, .foreach_metric = foreach_device_metric);
}
