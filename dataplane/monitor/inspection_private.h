/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The functions of struct sl_node_access that lie in files of their own. Not for other rooms. */
#include "dataplane/monitor/inspection.h"

int sl_inspection_get(void *context, uint64_t owner_id, const char *key, struct sl_soft_item *out);
int sl_inspection_state(void *context, const struct sl_soft_query *query, struct sl_soft_item *out,
                        uint32_t count);
int sl_inspection_aggregate(void *context, const char *key, const char *zone,
                            struct sl_aggregate *out);
int sl_inspection_watch(void *context, const struct sl_soft_query *query,
                        struct sl_node_watch **out);
int sl_inspection_watched(void *context, struct sl_node_watch *watch, struct sl_node_change *out);
void sl_inspection_unwatch(void *context, struct sl_node_watch *watch);

int sl_inspection_neighbours(void *context, struct sl_node_neighbour out[SL_NEAR_MAX]);

int sl_inspection_capture(void *context, struct sl_capture **out);
const struct sl_node_packet *sl_inspection_captured(void *context, struct sl_capture *capture);
void sl_inspection_capture_end(void *context, struct sl_capture *capture);
