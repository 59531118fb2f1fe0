/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keeps bursts away from rings that a memif does not have. DPDK's driver polls a queue even if the
 * peer has no ring for it, and unmaps the rings of a peer that ends while bursts use them. A
 * guarded queue without a ring receives nothing and accepts nothing. Control thread.
 */
#include <stdint.h>

enum sl_memif_way { SL_MEMIF_RX, SL_MEMIF_TX, SL_MEMIF_WAYS };

/* Call it right after the driver has set this queue up. */
void sl_memif_guard_add(uint16_t ethdev_id, enum sl_memif_way way, uint16_t queue);

/* Call it between the device's start and its first burst. The guard ends when the device stops. */
void sl_memif_guard_start(uint16_t ethdev_id);

/** Handle a call of rte_intr_fd_set(). If a guarded queue loses its ring, wait for its burst. */
void sl_memif_guard_set_fd(const void *handle, int fd);

/* Stops and closes the device on DPDK's interrupt thread, and waits for that. That thread also
 * handles a peer's end, and two threads at once would free the connection twice. */
void sl_memif_guard_close(uint16_t ethdev_id);
