/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Prevents RX and TX bursts from accessing unmapped memif rings. The driver polls a queue even if
 * the peer has no ring for it, and on disconnect it unmaps rings that bursts are still using. A
 * guarded burst returns 0 if there is no ring. Set up and close the guard on the control thread.
 */
#include <stdint.h>

enum sl_memif_direction { SL_MEMIF_RX, SL_MEMIF_TX, SL_MEMIF_DIRECTIONS };

/* Register a queue. Call this immediately after its rte_eth_{rx,tx}_queue_setup(). */
void sl_memif_guard_add_queue(uint16_t ethdev_id, enum sl_memif_direction direction,
                              uint16_t queue);

/* Wrap the burst functions until the device stops. Call after start, before the first burst. */
void sl_memif_guard_start(uint16_t ethdev_id);

/**
 * Track an intercepted rte_intr_fd_set() call. A negative @p fd means that the driver is about to
 * unmap the queue's ring, so wait for any burst in progress to finish.
 */
void sl_memif_guard_handle_intr_fd(const void *handle, int fd);

/*
 * Stop and close the device on DPDK's interrupt thread, and wait for completion. That thread also
 * handles disconnects, so closing on another thread could free the connection twice.
 */
void sl_memif_guard_close(uint16_t ethdev_id);
