/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The answers of telemetry.h. DPDK 22.11 writes at most 16 KB, 256 entries of a dictionary, 512 of
 * a list, and names of letters, digits, '_' and '/'. Control thread. */
#include <rte_telemetry.h>

#include "lib/api/node_access.h"

/* A page fits even with the longest names, and with every character escaped. */
#define SL_TELEMETRY_PAGE_MEMBERS 40
#define SL_TELEMETRY_PAGE_FIGURES 200

/* page: as the user wrote it; 0: none, or the first. 0 or -errno. */
typedef int (*sl_telemetry_answer_fn)(const struct sl_node_access *node, uint64_t page,
                                      struct rte_tel_data *out);

int sl_telemetry_info(const struct sl_node_access *node, uint64_t page, struct rte_tel_data *out);

/* Lists of equal length, in the order of ids; `next` is the page that follows, 0: none. */
int sl_telemetry_members(const struct sl_node_access *node, uint64_t page,
                         struct rte_tel_data *out);

/* Figures by their names in `starling stats`, with '_' instead of other marks, and `next`. */
int sl_telemetry_stats(const struct sl_node_access *node, uint64_t page, struct rte_tel_data *out);
