/* SPDX-License-Identifier: BSD-3-Clause */
/* Background sampling of link state and statistics. */
#include "ports/packet_io/device/port_sampler.h"

#include <errno.h>
#include <rte_ethdev.h>
#include <string.h>

#include "lib/base/macros.h"
#include "ports/os/clocks.h"
#include "ports/packet_io/device/control_thread.h"
#include "ports/packet_io/device/xstats.h"

/* Only monitoring uses the xstats, and reading them can take many firmware requests. */
#define XSTATS_INTERVAL_NS SL_SECOND_NS

/*
 * Return whether the port is started. The driver of a stopped port must not be called, because the
 * application may be resetting, reconfiguring, or closing it. ethdev has no query for this state,
 * but it points the RX and TX callbacks of a stopped port to one shared dummy array.
 */
static bool is_port_started(const struct sl_port *port)
{
    const struct rte_eth_fp_ops *ops = &rte_eth_fp_ops[port->ethdev_id];
    return __atomic_load_n(&ops->rxq.clbk, __ATOMIC_RELAXED) !=
           __atomic_load_n(&ops->txq.clbk, __ATOMIC_RELAXED);
}

static void sample_link(struct sl_port *port)
{
    const enum sl_link link = is_port_started(port) ? sl_port_query_link(port) : SL_LINK_DOWN;
    __atomic_store_n(&port->sampled_link, link, __ATOMIC_RELAXED);
}

static void sample_counts(struct sl_port *port)
{
    struct sl_port_counts counts;
    if (!is_port_started(port) || !sl_port_query_counts(port, &counts))
        return;
    __atomic_store_n(&port->sampled_counts.received, counts.received, __ATOMIC_RELAXED);
    __atomic_store_n(&port->sampled_counts.transmitted, counts.transmitted, __ATOMIC_RELAXED);
    __atomic_store_n(&port->sampled_counts.missed, counts.missed, __ATOMIC_RELAXED);
    __atomic_store_n(&port->sampled_counts.failed_allocations, counts.failed_allocations,
                     __ATOMIC_RELAXED);
}

static void sample_xstats(struct sl_port *port)
{
    if (port->xstats != NULL && is_port_started(port))
        sl_xstats_sample(port->xstats, port->ethdev_id);
}

/* Sleep for one sampling interval. Returns false if the sampler must stop. */
static bool wait_interval(struct sl_port_sampler *sampler)
{
    const uint64_t due_ns = sl_time_ns(CLOCK_MONOTONIC) + sampler->link_interval_ns;
    const struct timespec due = {(time_t)(due_ns / SL_SECOND_NS), (long)(due_ns % SL_SECOND_NS)};
    return sem_clockwait(&sampler->stop, CLOCK_MONOTONIC, &due) != 0;
}

static sl_thread_result run_sampler(void *argument)
{
    struct sl_port_sampler *sampler = argument;
    const uint64_t rounds_per_stats = sampler->stats_interval_ns / sampler->link_interval_ns;
    const uint64_t rounds_per_xstats = SL_MAX(XSTATS_INTERVAL_NS / sampler->link_interval_ns, 1u);
    for (uint64_t round = 1; wait_interval(sampler); round++) {
        pthread_mutex_lock(&sampler->driver_lock);
        if (!__atomic_load_n(&sampler->is_paused, __ATOMIC_ACQUIRE)) {
            sample_link(sampler->port);
            if (round % rounds_per_stats == 0)
                sample_counts(sampler->port);
            if (round % rounds_per_xstats == 0)
                sample_xstats(sampler->port);
        }
        pthread_mutex_unlock(&sampler->driver_lock);
    }
    return 0;
}

int sl_port_sampler_start(struct sl_port_sampler *sampler, struct sl_port *port,
                          uint64_t link_interval_ns, uint64_t stats_interval_ns)
{
    if (port->is_lost || strcmp(port->driver, "net_ring") == 0)
        return 0;
    sample_link(port);
    sample_counts(port);
    sample_xstats(port);
    port->is_sampled = true;
    sampler->port = port;
    sampler->link_interval_ns = port->uses_kernel_link_state ? stats_interval_ns : link_interval_ns;
    sampler->stats_interval_ns = stats_interval_ns;
    sem_init(&sampler->stop, 0, 0);
    if (sl_control_thread_create(&sampler->thread, "starling-nic", run_sampler, sampler) == 0)
        return 0;
    sem_destroy(&sampler->stop);
    sampler->port = NULL;
    return -EAGAIN;
}

void sl_port_sampler_pause(struct sl_port_sampler *sampler)
{
    pthread_mutex_lock(&sampler->driver_lock);
    __atomic_store_n(&sampler->is_paused, true, __ATOMIC_RELAXED);
    pthread_mutex_unlock(&sampler->driver_lock);
}

void sl_port_sampler_resume(struct sl_port_sampler *sampler)
{
    __atomic_store_n(&sampler->is_paused, false, __ATOMIC_RELEASE);
}

void sl_port_sampler_stop(struct sl_port_sampler *sampler)
{
    if (sampler->port == NULL)
        return;
    sem_post(&sampler->stop);
    pthread_join(sampler->thread, NULL);
    sem_destroy(&sampler->stop);
    sampler->port = NULL;
}
