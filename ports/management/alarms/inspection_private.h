/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Helpers of sl_inspection_accessors(). Each is defined in inspection_PART.c, in this directory or
 * a module's.
 */
#include "ports/management/alarms/inspection.h"

void sl_inspection_add_kv_state_ops(struct sl_node_access *access);
void sl_inspection_add_aggregate_ops(struct sl_node_access *access);
void sl_inspection_add_neighbor_ops(struct sl_node_access *access);
