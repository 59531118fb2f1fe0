/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What must hold of a port before EAL starts, whose own messages do not help an operator. */
#include "dataplane/config/options.h"

/* Checks the port of these options, and removes what a killed node has left on it. 0; -EAGAIN: the
 * device or its address is missing, but the node has another plane; else -errno. Logs one line
 * unless it returns 0. */
int sl_platform_check(const struct sl_options *options);
