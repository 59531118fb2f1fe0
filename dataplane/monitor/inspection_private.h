/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The parts of sl_inspection_access(). Each lies in inspection_PART.c, here or in a module. */
#include "dataplane/monitor/inspection.h"

void sl_inspection_add_state(struct sl_node_access *access);
void sl_inspection_add_capture(struct sl_node_access *access);
void sl_inspection_add_aggregate(struct sl_node_access *access);
void sl_inspection_add_neighbors(struct sl_node_access *access);
