/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Finds the kernel's settings that break one of two planes whose interfaces are in one IPv4 subnet.
 * Control code. */
#include <stdbool.h>
#include <stddef.h>

#include "lib/api/config.h"

/* Returns whether there is such a setting, and then writes a sentence about it to `why`. Only
 * addresses that the kernel has count, so polled ports never have one. root: see kernel_file.h. */
bool sl_shared_subnet_breaks(const char *root, const struct sl_config *config, char *why,
                             size_t why_bytes);
