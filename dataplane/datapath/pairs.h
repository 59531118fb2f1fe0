/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "dataplane/datapath/runtime.h"

/* Makes room for the secrets that the node shares with each other member, if members sign and their
 * frames are sealed. After the engine, before the workers' keys. 0 or -ENOMEM. */
int sl_runtime_pairs(struct sl_runtime *runtime, const struct sl_runtime_config *config);
