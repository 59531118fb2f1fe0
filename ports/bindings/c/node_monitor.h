/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Connects the monitor to a node whose engine runs on the calling thread. */
#include "lib/libstarling/embedded.h"
#include "ports/management/alarms/monitor.h"

struct sl_node_monitor {
    struct sl_monitor monitor;
    struct sl_reporter reporter;
    struct sl_census census;
    struct sl_slices slices;
    struct sl_node_access access;
};

/**
 * Create node->monitor, which is freed with the node. @p joiner may be NULL. Return 0 or -ENOMEM.
 */
int sl_node_monitor_create(struct sl_node *node, struct sl_joiner *joiner);

/** Update the alarms, and log to the calling thread's sink. */
void sl_node_monitor_poll(struct sl_node *node);

/** Add a log line to the events of @p node, a struct sl_node. Usable as a log sink. */
void sl_node_monitor_log(void *node, enum sl_log_level level, const char *text);
