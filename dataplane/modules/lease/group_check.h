/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Which keys of the groups do not go together. */
#include "dataplane/config/options.h"

/* Checks the groups and [owners] together, and hands them to options->config. Returns 0, or -EINVAL
 * and one line in `why`. */
int sl_groups_check(struct sl_options *options, char *why, size_t why_bytes);
