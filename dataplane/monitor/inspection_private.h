/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The functions of struct sl_node_access that lie in files of their own. Not for other rooms. */
#include "dataplane/monitor/inspection.h"

int sl_inspection_neighbours(void *context, struct sl_node_neighbour out[SL_NEAR_MAX]);
