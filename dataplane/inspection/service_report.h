/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sends readiness, status, and watchdog notifications to the service manager
 * (ports/management/control/service_manager.h). If a packet core stalls, the keepalives stop and
 * the manager restarts the node. Runs on the control thread.
 */
#include <stdint.h>

#include "lib/host/node_access.h"

__BEGIN_DECLS

/*
 * Report readiness after this time even if the node has not joined. It keeps retrying its seeds, so
 * being killed by the service manager would not help.
 */
#define SL_SERVICE_READY_TIMEOUT_NS (30 * SL_SECOND_NS)

struct sl_service_report {
    const struct sl_node_access *node;
    uint64_t began_ns;
    uint64_t status_due_ns;
    bool is_managed;
    bool is_ready; /* readiness was reported to the service manager */
    bool is_reloading;
    bool must_send_reloading, must_send_ready; /* RELOADING, then READY, must still be sent */
    uint64_t keepalive_interval_ns;            /* 0 if the watchdog is disabled */
    uint64_t keepalive_due_ns;
    uint64_t polls[SL_WORKERS_MAX]; /* each worker's poll count at the last check */
    bool has_stalled;               /* a worker was stalled at the last check */
    char status[512];               /* STATUS text last sent to the service manager */
};

void sl_service_report_open(struct sl_service_report *report, const struct sl_node_access *node,
                            uint64_t now_ns);

/* Send any notifications that are due. Call on every tick. */
void sl_service_report_poll(struct sl_service_report *report, uint64_t now_ns);

/* Report the start or end of a configuration reload. */
void sl_service_report_reload(struct sl_service_report *report, bool begins);

__END_DECLS
