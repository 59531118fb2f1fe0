/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The part of sl_embedded_access_init() that the lease module defines. */
#include "ports/bindings/c/embedded_access.h"

void sl_embedded_access_add_groups(struct sl_embedded_access *e);
