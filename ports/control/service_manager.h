/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Reports to the service manager that started us (sd_notify(3)): a datagram to $NOTIFY_SOCKET.
 * Control thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

#define SL_SERVICE_READY    "READY=1"
#define SL_SERVICE_STOPPING "STOPPING=1"
#define SL_SERVICE_ALIVE    "WATCHDOG=1"

/* Whether there is a service manager. */
bool sl_service_is_managed(void);

/* Returns how often the manager must receive SL_SERVICE_ALIVE (the unit's WatchdogSec=), or it
 * kills this process. Returns 0 if there is no watchdog. */
uint64_t sl_service_watchdog_ns(void);

/* Sends lines VARIABLE=VALUE. Returns false if they are to be sent again later, such as while the
 * manager's queue is full; the first of several failures is logged. Does nothing without a service
 * manager. */
bool sl_service_notify(const char *state);

/* Reports that a reload has begun; returns like sl_service_notify(). SL_SERVICE_READY must
 * follow. */
bool sl_service_notify_reloading(void);

__END_DECLS
