/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Helpers of sl_inspection_attach_runtime(). Each is defined in inspection_PART.c. */
#include "dataplane/inspection/inspection_runtime.h"

void sl_inspection_add_device_ops(struct sl_node_access *access);
void sl_inspection_add_capture_ops(struct sl_node_access *access);
