/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Locks this node's addresses against other local processes, and reports attempts to take them.
 * Runs on the control thread.
 */
#include "dataplane/config/options.h"
#include "dataplane/datapath/engine_host.h"
#include "ports/management/alarms/alarms.h"
#include "ports/packet_io/device/address_lock.h"

struct sl_address_mgr {
    struct sl_endpoint addresses[2]; /* IPv4 and IPv6; the port is 0 if unset */
    struct sl_address_lock locks[2], device_lock;
    pid_t refused; /* the process that tried to take an address, as named in the alarm */
};

/*
 * Acquire the locks before opening the port. Return 0, or log the error and return -errno
 * (-EADDRINUSE if another process holds one).
 */
int sl_address_mgr_open(struct sl_address_mgr *mgr, const struct sl_options *options);

/* Raise an alarm and an event if another process has tried to take a lock. Call periodically. */
void sl_address_mgr_poll(struct sl_address_mgr *mgr, struct sl_alarms *alarms,
                         const struct sl_node_access *node, struct sl_engine_host *host);

void sl_address_mgr_close(struct sl_address_mgr *mgr);
