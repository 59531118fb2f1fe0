/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/embed/tx_queues.h"

#include <rte_ethdev.h>
#include <stdio.h>

#include "dataplane/datapath/capture.h"
#include "dataplane/embed/state.h"

/* A node that is off leaves the queue alone. */
static uint16_t transmit(void *context, uint16_t queue, struct rte_mbuf **packets, uint16_t count)
{
    const struct sl_dpdk_outlet *out = context;
    struct sl_dpdk *d = out->dpdk;
    const uint16_t worker = (uint16_t)(queue - out->first_queue);
    struct sl_capture *capture = __atomic_load_n(&d->runtime.capture, __ATOMIC_ACQUIRE);
    if (sl_guard_is_off(&d->node.guard))
        return 0;
    if (unlikely(sl_port_is_lost(out->port))) {
        rte_pktmbuf_free_bulk(packets, count);
        return count;
    }
    /* A thread that runs commands in place of worker 0 is no reader that a capture waits for. */
    if (capture != NULL && __atomic_load_n(&d->seats[worker].thread, __ATOMIC_RELAXED) != 0)
        sl_capture_copy(capture, worker, packets, count, true);
    if (out->transmit != NULL)
        return out->transmit(out->context, worker, packets, count);
    return rte_eth_tx_burst(out->port->ethdev_id, queue, packets, count);
}

static __attribute__((noinline)) void refuse(const struct sl_dpdk_seat *seat, uint16_t port,
                                             uint16_t queue)
{
    struct sl_dpdk *d = seat->dpdk;
    char why[SL_WHY_BYTES];
    snprintf(why, sizeof(why),
             "another thread sends through TX queue %u of port %u, which belongs to worker %d; set "
             "options.first_queue to a queue that only the worker's thread uses",
             queue, port, (int)(seat - d->seats));
    sl_guard_switch_off(&d->node.guard, why);
}

/* Runs in each thread that sends through the queue. */
static uint16_t watch(uint16_t port, uint16_t queue, struct rte_mbuf **packets, uint16_t count,
                      void *context)
{
    const struct sl_dpdk_seat *seat = context;
    const uintptr_t owner = __atomic_load_n(&seat->thread, __ATOMIC_RELAXED);
    (void)packets;
    if (unlikely(owner != sl_dpdk_thread()) && owner != 0 && count > 0 &&
        !sl_guard_is_off(&seat->dpdk->node.guard))
        refuse(seat, port, queue);
    return count;
}

static bool is_for_many_threads(uint16_t port)
{
    struct rte_eth_dev_info info;
    return rte_eth_dev_info_get(port, &info) == 0 &&
           (info.tx_offload_capa & RTE_ETH_TX_OFFLOAD_MT_LOCKFREE) != 0;
}

/* A DPDK that was built without callbacks leaves the queues unwatched. */
void sl_tx_queues_take(struct sl_dpdk *d, uint32_t plane, const struct sl_dpdk_options *o)
{
    const bool is_watched = o->transmit == NULL && !is_for_many_threads(o->port_id);
    struct sl_dpdk_outlet *out = &d->outlets[plane];
    *out = (struct sl_dpdk_outlet){
        .dpdk = d,
        .port = d->runtime.host.ports[plane].port,
        .first_queue = o->transmit == NULL ? o->first_queue : 0,
        .transmit = o->transmit,
        .context = o->context,
    };
    for (uint16_t i = 0; i < o->workers; i++) {
        struct sl_transmitter *t = sl_worker_transmitter(d->runtime.workers[i], plane);
        struct sl_dpdk_seat *seat = &d->seats[i];
        t->queue = (uint16_t)(out->first_queue + i);
        t->transmit = transmit;
        t->context = out;
        seat->dpdk = d;
        if (is_watched)
            seat->queue_watches[plane] = rte_eth_add_tx_callback(o->port_id, t->queue, watch, seat);
    }
}

/* The 64 bytes of each callback are never freed, because a thread of the program may be in it. */
void sl_tx_queues_leave(struct sl_dpdk *d, uint32_t plane)
{
    const struct sl_dpdk_outlet *out = &d->outlets[plane];
    for (uint16_t i = 0; i < SL_DPDK_WORKERS_MAX; i++) {
        const struct rte_eth_rxtx_callback **watching = &d->seats[i].queue_watches[plane];
        if (*watching != NULL)
            (void)rte_eth_remove_tx_callback(out->port->ethdev_id, (uint16_t)(out->first_queue + i),
                                             *watching);
        *watching = NULL;
    }
}
