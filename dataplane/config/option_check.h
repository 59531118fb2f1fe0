/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Checks how the keys fit together, which no single key can say. */
#include "dataplane/config/options.h"

/* Fills in what follows from several keys (host name, endpoints) and checks the whole. Returns 0,
   or -EINVAL and one line in `why`. */
int sl_options_check(struct sl_options *options, char *why, size_t why_bytes);
