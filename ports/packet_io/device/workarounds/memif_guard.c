/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Defect (DPDK 22.11 to at least 26.07): memif_disconnect() unmaps the rings on the interrupt
 * thread without waiting for bursts in progress, and raises no event before it does.
 *
 * The only signal is each queue's interrupt handle. The driver sets its descriptor when the queue
 * gets a ring, and resets it to -1 just before the unmap. memif_control.c intercepts these calls.
 */
#include "ports/packet_io/device/workarounds/memif_guard.h"

#include <unistd.h>

#include <rte_alarm.h>
#include <rte_ethdev.h>

#include "lib/base/assert.h"
#include "lib/host/limits.h"

#define POLL_US 50
#define CLOSED  UINT16_MAX /* close_device() overwrites the port ID with this when it is done */

struct queue {
    /* The control thread writes these before the first burst. */
    const void *handle __attribute__((aligned(RTE_CACHE_LINE_SIZE)));
    eth_rx_burst_t driver_burst; /* RX and TX bursts have the same signature */
    void *driver_queue;
    uint16_t ethdev_id;
    bool has_ring;    /* DPDK's interrupt thread writes, the worker reads */
    bool is_in_burst; /* the worker writes, DPDK's interrupt thread reads */
};

static struct direction {
    struct queue queues[SL_WORKERS_MAX];
    void *pointers[SL_WORKERS_MAX]; /* replaces the queue data array in rte_eth_fp_ops */
} directions[RTE_MAX_ETHPORTS * SL_MEMIF_DIRECTIONS];

static thread_local const void *last_handle;

/*
 * Check the link state too, because the driver maps the rings only at the end of the handshake,
 * when the link comes up.
 */
static bool is_ring_mapped(const struct queue *q)
{
    struct rte_eth_link link;
    return __atomic_load_n(&q->has_ring, __ATOMIC_SEQ_CST) &&
           rte_eth_link_get_nowait(q->ethdev_id, &link) == 0 && link.link_status == RTE_ETH_LINK_UP;
}

static uint16_t guarded_burst(void *queue, struct rte_mbuf **packets, uint16_t count)
{
    struct queue *q = queue;
    /* Check before setting is_in_burst, so that set_ring_state() waits for at most one burst. */
    if (!__atomic_load_n(&q->has_ring, __ATOMIC_RELAXED))
        return 0;
    __atomic_store_n(&q->is_in_burst, true, __ATOMIC_SEQ_CST);
    count = is_ring_mapped(q) ? q->driver_burst(q->driver_queue, packets, count) : 0;
    __atomic_store_n(&q->is_in_burst, false, __ATOMIC_RELEASE);
    return count;
}

void sl_memif_guard_add_queue(uint16_t ethdev_id, enum sl_memif_direction direction, uint16_t queue)
{
    struct queue *q = &directions[ethdev_id * SL_MEMIF_DIRECTIONS + direction].queues[queue];
    SL_ASSERT(last_handle != NULL);
    q->ethdev_id = ethdev_id;
    __atomic_store_n(&q->has_ring, false, __ATOMIC_RELAXED);
    __atomic_store_n(&q->handle, last_handle, __ATOMIC_RELEASE);
}

static void wrap_burst_function(struct direction *direction, eth_rx_burst_t *burst,
                                struct rte_ethdev_qdata *queues)
{
    for (unsigned i = 0; i < SL_WORKERS_MAX && direction->queues[i].handle != NULL; i++) {
        direction->queues[i].driver_burst = *burst;
        direction->queues[i].driver_queue = queues->data[i];
        direction->pointers[i] = &direction->queues[i];
    }
    *burst = guarded_burst;
    queues->data = direction->pointers;
}

void sl_memif_guard_start(uint16_t ethdev_id)
{
    struct rte_eth_fp_ops *ops = &rte_eth_fp_ops[ethdev_id];
    wrap_burst_function(&directions[ethdev_id * SL_MEMIF_DIRECTIONS + SL_MEMIF_RX],
                        &ops->rx_pkt_burst, &ops->rxq);
    wrap_burst_function(&directions[ethdev_id * SL_MEMIF_DIRECTIONS + SL_MEMIF_TX],
                        &ops->tx_pkt_burst, &ops->txq);
}

static void close_device(void *argument)
{
    uint16_t *ethdev_id = argument;
    rte_eth_dev_stop(*ethdev_id);
    rte_eth_dev_close(*ethdev_id);
    __atomic_store_n(ethdev_id, CLOSED, __ATOMIC_RELEASE);
}

void sl_memif_guard_close(uint16_t ethdev_id)
{
    if (rte_eal_alarm_set(1, close_device, &ethdev_id) != 0)
        close_device(&ethdev_id);
    while (__atomic_load_n(&ethdev_id, __ATOMIC_ACQUIRE) != CLOSED)
        usleep(POLL_US);
}

static void set_ring_state(struct queue *q, bool has_ring)
{
    __atomic_store_n(&q->has_ring, has_ring, __ATOMIC_SEQ_CST);
    while (!has_ring && __atomic_load_n(&q->is_in_burst, __ATOMIC_SEQ_CST))
        usleep(POLL_US);
}

void sl_memif_guard_handle_intr_fd(const void *handle, int fd)
{
    last_handle = handle;
    for (struct direction *direction = directions; direction < directions + RTE_DIM(directions);
         direction++)
        for (struct queue *q = direction->queues; q < direction->queues + SL_WORKERS_MAX; q++)
            if (__atomic_load_n(&q->handle, __ATOMIC_ACQUIRE) == handle)
                set_ring_state(q, fd >= 0);
}
