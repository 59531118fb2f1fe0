/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The way of a node's packets into the program's port. */
#include "lib/starling/dpdk.h"

/* Has the workers send as the options say, and watches their TX queues for other threads. */
void sl_tx_queues_take(struct sl_dpdk *dpdk, uint32_t plane, const struct sl_dpdk_options *options);

/* Ends the watch. Does nothing the second time. */
void sl_tx_queues_leave(struct sl_dpdk *dpdk, uint32_t plane);
