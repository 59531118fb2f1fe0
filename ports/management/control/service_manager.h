/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sends status notifications to systemd as datagrams on $NOTIFY_SOCKET (sd_notify(3)). Runs on the
 * control thread.
 */
#include <stdint.h>

__BEGIN_DECLS

#define SL_SERVICE_READY          "READY=1"
#define SL_SERVICE_STOPPING       "STOPPING=1"
#define SL_SERVICE_EXTEND_TIMEOUT "EXTEND_TIMEOUT_USEC=30000000" /* the unit's TimeoutStopSec= */
#define SL_SERVICE_ALIVE          "WATCHDOG=1"

/* Return true if the process was started by a service manager. */
bool sl_service_manager_is_present(void);

/* Returns how often the manager must receive SL_SERVICE_ALIVE (the unit's WatchdogSec=), or it
 * kills this process. Returns 0 if there is no watchdog. */
uint64_t sl_service_manager_watchdog_ns(void);

/*
 * Send VARIABLE=VALUE lines to the service manager, if there is one. Return false if the caller
 * should retry later. Only the first of consecutive failures is logged.
 */
bool sl_service_manager_notify(const char *state);

/* Reports that a reload has begun; returns like sl_service_manager_notify(). SL_SERVICE_READY must
 * follow. */
bool sl_service_manager_notify_reloading(void);

__END_DECLS
