/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The driver has no interface for this. But each queue has an interrupt handle, which the driver
 * gives a descriptor when the queue gets a ring, and -1 after the link has gone down and before the
 * ring is unmapped. It calls rte_intr_fd_set() for that, and the linker prefers ours to DPDK's.
 */
#include "ports/device/memif_guard.h"

#include <dlfcn.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <rte_alarm.h>
#include <rte_ethdev.h>
#include <rte_interrupts.h>

#include "lib/api/limits.h"
#include "lib/base/assert.h"

#define LOOK_US 50
#define CLOSED  UINT16_MAX /* in the place of a device's id */

struct queue {
    /* The control thread writes these before the first burst. */
    const void *handle __attribute__((aligned(RTE_CACHE_LINE_SIZE)));
    eth_rx_burst_t driver_burst; /* both ways have this type */
    void *driver_queue;
    uint16_t ethdev_id;
    bool has_ring;    /* DPDK's interrupt thread writes, the worker reads */
    bool is_in_burst; /* the worker writes, DPDK's interrupt thread reads */
};

static struct way {
    struct queue queues[SL_WORKERS_MAX];
    void *pointers[SL_WORKERS_MAX]; /* to the queues, as DPDK's bursts take them */
} ways[RTE_MAX_ETHPORTS * SL_MEMIF_WAYS];

static __thread const void *last_handle;

/* ---- bursts ---- */

/* A ring is mapped only when the link comes up, at the end of the handshake. */
static bool is_usable(const struct queue *q)
{
    struct rte_eth_link link;
    return __atomic_load_n(&q->has_ring, __ATOMIC_SEQ_CST) &&
           rte_eth_link_get_nowait(q->ethdev_id, &link) == 0 && link.link_status == RTE_ETH_LINK_UP;
}

static uint16_t guarded_burst(void *queue, struct rte_mbuf **packets, uint16_t count)
{
    struct queue *q = queue;
    if (!__atomic_load_n(&q->has_ring, __ATOMIC_RELAXED)) /* so note_ring() waits for one burst */
        return 0;
    __atomic_store_n(&q->is_in_burst, true, __ATOMIC_SEQ_CST);
    count = is_usable(q) ? q->driver_burst(q->driver_queue, packets, count) : 0;
    __atomic_store_n(&q->is_in_burst, false, __ATOMIC_RELEASE);
    return count;
}

void sl_memif_guard_add(uint16_t ethdev_id, enum sl_memif_way way, uint16_t queue)
{
    struct queue *q = &ways[ethdev_id * SL_MEMIF_WAYS + way].queues[queue];
    SL_ASSERT(last_handle != NULL);
    q->ethdev_id = ethdev_id;
    __atomic_store_n(&q->has_ring, false, __ATOMIC_RELAXED);
    __atomic_store_n(&q->handle, last_handle, __ATOMIC_RELEASE);
}

static void guard_way(struct way *way, eth_rx_burst_t *burst, struct rte_ethdev_qdata *queues)
{
    for (unsigned i = 0; i < SL_WORKERS_MAX && way->queues[i].handle != NULL; i++) {
        way->queues[i].driver_burst = *burst;
        way->queues[i].driver_queue = queues->data[i];
        way->pointers[i] = &way->queues[i];
    }
    *burst = guarded_burst;
    queues->data = way->pointers;
}

void sl_memif_guard_start(uint16_t ethdev_id)
{
    struct rte_eth_fp_ops *ops = &rte_eth_fp_ops[ethdev_id];
    guard_way(&ways[ethdev_id * SL_MEMIF_WAYS + SL_MEMIF_RX], &ops->rx_pkt_burst, &ops->rxq);
    guard_way(&ways[ethdev_id * SL_MEMIF_WAYS + SL_MEMIF_TX], &ops->tx_pkt_burst, &ops->txq);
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
        usleep(LOOK_US);
}

/* ---- descriptors of a handshake ---- */

enum { MESSAGE_CONNECT = 6, MESSAGE_DISCONNECT = 8 }; /* a message's first byte */

/* A client's descriptors that the driver would never close if the handshake ended now: those of
 * regions, and that of a ring which it refuses. Only DPDK's interrupt thread has any. */
static __thread struct {
    int connection, fd;
} loose[64];
static __thread unsigned loose_count;

static void note_message(int connection, uint8_t type)
{
    for (unsigned i = loose_count; i-- > 0;) {
        if (loose[i].connection != connection)
            continue;
        if (type == MESSAGE_DISCONNECT)
            close(loose[i].fd);
        if (type == MESSAGE_DISCONNECT || type == MESSAGE_CONNECT)
            loose[i] = loose[--loose_count];
    }
}

/* ---- functions that the driver calls instead of its libraries' ---- */

static void note_ring(struct queue *q, bool has_ring)
{
    __atomic_store_n(&q->has_ring, has_ring, __ATOMIC_SEQ_CST);
    while (!has_ring && __atomic_load_n(&q->is_in_burst, __ATOMIC_SEQ_CST))
        usleep(LOOK_US);
}

/* It has another name in C, because DPDK's header keeps the function for drivers. */
int sl_memif_guard_set_fd(void *handle, int fd) __asm__("rte_intr_fd_set");

int sl_memif_guard_set_fd(void *handle, int fd)
{
    int (*next)(void *, int) = dlsym(RTLD_NEXT, "rte_intr_fd_set");
    last_handle = handle;
    if (loose_count > 0 && loose[loose_count - 1].fd == fd) /* the ring is accepted */
        loose_count--;
    for (struct way *way = ways; way < ways + RTE_DIM(ways); way++)
        for (struct queue *q = way->queues; q < way->queues + SL_WORKERS_MAX; q++)
            if (__atomic_load_n(&q->handle, __ATOMIC_ACQUIRE) == handle)
                note_ring(q, fd >= 0);
    return next(handle, fd);
}

/* A server that cannot greet a client, because that has ended, frees memory that it still uses. So
 * the message counts as sent, and the driver finds the connection closed when it reads. */
ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    if (loose_count > 0)
        note_message(fd, *(const uint8_t *)message->msg_iov[0].iov_base);
    const ssize_t bytes = syscall(SYS_sendmsg, fd, message, flags);
    const bool is_closed = bytes < 0 && (errno == EPIPE || errno == ECONNRESET);
    return is_closed && rte_thread_is_intr() ? (ssize_t)message->msg_iov[0].iov_len : bytes;
}

ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
    const ssize_t bytes = syscall(SYS_recvmsg, fd, message, flags);
    /* A later driver may close them itself, and closing twice is worse than a leak. */
    if (!rte_thread_is_intr() || RTE_VER_YEAR > 22)
        return bytes;
    for (struct cmsghdr *c = CMSG_FIRSTHDR(message); bytes > 0 && c != NULL;
         c = CMSG_NXTHDR(message, c)) {
        if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_RIGHTS &&
            loose_count < RTE_DIM(loose)) {
            loose[loose_count].connection = fd;
            memcpy(&loose[loose_count++].fd, CMSG_DATA(c), sizeof(int));
        }
    }
    note_message(fd, bytes > 0 ? *(uint8_t *)message->msg_iov[0].iov_base : MESSAGE_DISCONNECT);
    return bytes;
}
