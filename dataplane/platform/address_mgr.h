/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Locks this node's addresses against other processes of the host, and reports those that were
 * refused. Control thread. */
#include "dataplane/config/options.h"
#include "dataplane/datapath/engine_host.h"
#include "ports/device/address_lock.h"
#include "ports/monitor/alarms.h"

struct sl_address_mgr {
    struct sl_endpoint addresses[2]; /* IPv4 and IPv6; port 0 = has none */
    struct sl_address_lock locks[2], whole;
    pid_t refused; /* the process that the alarm names */
};

/* Before the port is opened. 0, or -errno after logging one line: -EADDRINUSE. */
int sl_address_mgr_open(struct sl_address_mgr *mgr, const struct sl_options *options);

/* Call it periodically. host: the engine's host, through which `node` reports the event. */
void sl_address_mgr_poll(struct sl_address_mgr *mgr, struct sl_alarms *alarms,
                         const struct sl_node_access *node, struct sl_engine_host *host);

void sl_address_mgr_close(struct sl_address_mgr *mgr);
