/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/**
 * @file
 * Reads a device's link state and statistics on a dedicated thread.
 *
 * A driver may wait for its firmware or its PF in these calls; iavf does for up to 2 s. Neither a
 * polling core nor the control thread can afford that, so sl_port_effective_link_state() and
 * sl_port_counts() return the latest sample instead. If the port has uses_kernel_link_state set,
 * sl_port_effective_link_state() uses the kernel's link state and ignores the sample.
 */
#include <pthread.h>
#include <semaphore.h>

#include "ports/packet_io/device/port.h"

__BEGIN_DECLS

/** Sampler state. A zeroed struct is a valid, stopped sampler. */
struct sl_port_sampler {
    struct sl_port *port; /**< NULL unless the thread runs. */
    uint64_t link_interval_ns, stats_interval_ns;
    pthread_t thread;
    sem_t stop;
    pthread_mutex_t driver_lock; /**< Held by the thread during its driver calls. */
    bool is_paused;              /**< Accessed atomically. */
};

/**
 * Read the first sample, which may block, and start the thread. Does nothing for a port that is
 * lost or backed by in-memory rings.
 *
 * @param sampler
 *   A stopped sampler.
 * @param port
 *   The workers' copy of the port, before they use it.
 * @param link_interval_ns, stats_interval_ns
 *   Time between samples. The first must not exceed the second.
 *   If the port has uses_kernel_link_state set, the link is sampled at the statistics interval.
 * @return
 *   0 on success, or -EAGAIN if the thread cannot be created.
 */
int sl_port_sampler_start(struct sl_port_sampler *sampler, struct sl_port *port,
                          uint64_t link_interval_ns, uint64_t stats_interval_ns);

/**
 * Wait for a pending driver call of the thread, and prevent further ones. If @p sampler is stopped,
 * its thread will start paused.
 */
void sl_port_sampler_pause(struct sl_port_sampler *sampler);

/** Let @p sampler call the driver again. Never blocks. */
void sl_port_sampler_resume(struct sl_port_sampler *sampler);

/** Stop @p sampler, if it runs, and wait for a pending driver call. The last sample remains. */
void sl_port_sampler_stop(struct sl_port_sampler *sampler);

__END_DECLS
