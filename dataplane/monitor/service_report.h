/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Reports to the service manager (ports/control/service_manager.h) whether this node has joined,
 * its status, and that its packet cores run. If a core stalls, the keep-alives stop, and the
 * manager restarts the node. Control thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/node_access.h"

__BEGIN_DECLS

/* After this time, a node whose seeds are silent is ready as well: it runs and goes on asking them,
 * and the manager would only end it. */
#define SL_SERVICE_REPORT_PATIENCE_NS 30000000000ull

struct sl_service_report {
    const struct sl_node_access *node;
    uint64_t began_ns;
    uint64_t status_due_ns;
    bool is_managed;
    bool is_ready; /* the manager was notified */
    bool is_reloading;
    bool owes_reloading, owes_ready; /* messages still to be sent, in this order */
    uint64_t sign_every_ns;          /* 0: the manager wants no signs of life */
    uint64_t sign_due_ns;
    uint64_t polls[SL_WORKERS_MAX]; /* each packet core's polls at the last sign of life */
    bool has_stood;                 /* a core has stalled since the last sign */
    char status[512];               /* as last sent */
};

void sl_service_report_open(struct sl_service_report *report, const struct sl_node_access *node,
                            uint64_t now_ns);

/* Sends what is due. Call it often. */
void sl_service_report_poll(struct sl_service_report *report, uint64_t now_ns);

/* Call it before and after the configuration is read again. */
void sl_service_report_reload(struct sl_service_report *report, bool begins);

__END_DECLS
