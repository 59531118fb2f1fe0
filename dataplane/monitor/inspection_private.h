/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Helpers of sl_inspection_access(). Each is defined in inspection_PART.c, in this directory or a
 * module's.
 */
#include "dataplane/monitor/inspection.h"

void sl_inspection_add_state(struct sl_node_access *access);
void sl_inspection_add_capture(struct sl_node_access *access);
void sl_inspection_add_aggregate(struct sl_node_access *access);
void sl_inspection_add_neighbors(struct sl_node_access *access);
