/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Per-plane setup and teardown for the daemon. Runs on the control thread. */
#include "dataplane/daemon/daemon_private.h"

/* Sets plane_count and planes. */
void sl_both_ports_take_options(struct sl_daemon *d);
/*
 * Lock the address of every plane. On failure, log the error, release all locks, and return -errno.
 */
int sl_both_ports_lock_addresses(struct sl_daemon *d);
void sl_both_ports_unlock_addresses(struct sl_daemon *d);
/* Initialize the EAL and open the ports. Return 0, or log the error and return -errno. */
int sl_both_ports_open(struct sl_daemon *d);
/* Return a plane's port description for the runtime, or all zeros if the plane does not exist. */
struct sl_runtime_port sl_both_ports_get(struct sl_daemon *d, uint32_t plane);
/* Return true if the node can use its address on at least one plane. */
bool sl_both_ports_have_address(const struct sl_daemon *d);
