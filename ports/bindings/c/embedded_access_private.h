/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The parts of embedded_access.h that the lease module defines. */
#include "ports/bindings/c/embedded_access.h"

void sl_embedded_access_add_groups(struct sl_embedded_access *e);
void sl_embedded_access_fill_group_info(const struct sl_embedded_access *e,
                                        struct sl_node_info *info);
