/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/embed/tx_queues.h"

#include <rte_ethdev.h>
#include <stdio.h>

#include "dataplane/cores/capture.h"
#include "dataplane/embed/state.h"

/* A node that is off leaves the queue alone. */
static uint16_t transmit(void *context, uint16_t queue, struct rte_mbuf **packets, uint16_t count)
{
    struct sl_dpdk *d = context;
    const uint16_t worker = (uint16_t)(queue - d->first_queue);
    struct sl_capture *capture = __atomic_load_n(&d->runtime.capture, __ATOMIC_ACQUIRE);
    if (sl_guard_is_off(&d->node.guard))
        return 0;
    /* A thread that runs commands in place of worker 0 is no reader that a capture waits for. */
    if (capture != NULL && __atomic_load_n(&d->seats[worker].thread, __ATOMIC_RELAXED) != 0)
        sl_capture_copy(capture, worker, packets, count, true);
    if (d->transmit != NULL)
        return d->transmit(d->context, worker, packets, count);
    return rte_eth_tx_burst(d->runtime.port.ethdev_id, queue, packets, count);
}

static __attribute__((noinline)) void refuse(struct sl_dpdk *d, uint16_t port, uint16_t queue)
{
    char why[SL_WHY_BYTES];
    snprintf(why, sizeof(why),
             "another thread sends through TX queue %u of port %u, which belongs to worker %d; set "
             "options.first_queue to a queue that only the worker's thread uses",
             queue, port, queue - d->first_queue);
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
        refuse(seat->dpdk, port, queue);
    return count;
}

static bool is_for_many_threads(uint16_t port)
{
    struct rte_eth_dev_info info;
    return rte_eth_dev_info_get(port, &info) == 0 &&
           (info.tx_offload_capa & RTE_ETH_TX_OFFLOAD_MT_LOCKFREE) != 0;
}

/* A DPDK that was built without callbacks leaves the queues unwatched. */
void sl_tx_queues_take(struct sl_dpdk *d, const struct sl_dpdk_options *o)
{
    const bool is_watched = o->transmit == NULL && !is_for_many_threads(o->port_id);
    d->first_queue = o->transmit == NULL ? o->first_queue : 0;
    d->transmit = o->transmit;
    d->context = o->context;
    for (uint16_t i = 0; i < o->workers; i++) {
        struct sl_transmitter *t = &d->runtime.workers[i]->transmitter;
        struct sl_dpdk_seat *seat = &d->seats[i];
        t->queue = (uint16_t)(d->first_queue + i);
        t->transmit = transmit;
        t->context = seat->dpdk = d;
        if (is_watched)
            seat->queue_watch = rte_eth_add_tx_callback(o->port_id, t->queue, watch, seat);
    }
}

/* The 64 bytes of each callback are never freed, because a thread of the program may be in it. */
void sl_tx_queues_leave(struct sl_dpdk *d)
{
    for (uint16_t i = 0; i < SL_DPDK_WORKERS_MAX; i++) {
        if (d->seats[i].queue_watch != NULL)
            (void)rte_eth_remove_tx_callback(
                d->runtime.port.ethdev_id, (uint16_t)(d->first_queue + i), d->seats[i].queue_watch);
        d->seats[i].queue_watch = NULL;
    }
}
