/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Per-plane setup and teardown for the daemon. Runs on the control thread. */
#include "dataplane/daemon/daemon_private.h"

/* Derive each plane's options from d->options, and set d->planes and d->plane_count. */
void sl_daemon_init_planes(struct sl_daemon *d);
/*
 * Lock the address of every plane. On failure, log the error, release all locks, and return -errno.
 */
int sl_daemon_lock_addresses(struct sl_daemon *d);
void sl_daemon_unlock_addresses(struct sl_daemon *d);
/* Initialize the EAL and open the ports. Return 0, or log the error and return -errno. */
int sl_daemon_open_ports(struct sl_daemon *d);
/* Return a plane's port description for the runtime, or all zeros if the plane does not exist. */
struct sl_runtime_port sl_daemon_get_port(struct sl_daemon *d, uint32_t plane);
/* Return true if the node can use its address on at least one plane. */
bool sl_daemon_has_address(const struct sl_daemon *d);
