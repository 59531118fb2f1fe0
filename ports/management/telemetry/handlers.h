/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Handlers for the DPDK telemetry commands. They run on the control thread. Replies are paginated,
 * because DPDK 22.11 limits them to 16 KB, 256 dictionary entries, and 512 array elements. Names
 * may contain only letters, digits, '_', and '/'.
 */
#include <rte_telemetry.h>

#include "lib/host/node_access.h"

/*
 * Entries per reply. A page fits in DPDK's buffer even with the longest names and every character
 * escaped.
 */
#define SL_TELEMETRY_PAGE_MEMBERS 40
#define SL_TELEMETRY_PAGE_METRICS 200

/* `page` is the `next` field of the previous reply, or 0 to start. Returns 0 or -errno. */
typedef int (*sl_telemetry_handler_fn)(const struct sl_node_access *node, uint64_t page,
                                       struct rte_tel_data *out);

int sl_telemetry_handle_info(const struct sl_node_access *node, uint64_t page,
                             struct rte_tel_data *out);

/* Report members as parallel arrays, sorted by ID. `next` is 0 on the last page. */
int sl_telemetry_handle_members(const struct sl_node_access *node, uint64_t page,
                                struct rte_tel_data *out);

/* Report metrics under their `starling stats` names, with punctuation replaced by '_'. */
int sl_telemetry_handle_stats(const struct sl_node_access *node, uint64_t page,
                              struct rte_tel_data *out);
