/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The ports of a runtime, one for each plane. Control thread. */
#include "dataplane/datapath/runtime.h"

/* Takes the ports of the configuration, and creates their tables of neighbours. 0 or -ENOMEM. */
int sl_runtime_ports_open(struct sl_runtime *r, const struct sl_runtime_config *config);
/* Sets up the receivers and transmitters of a worker. */
void sl_runtime_ports_give(struct sl_runtime *r, unsigned worker);
void sl_runtime_ports_close(struct sl_runtime *r);
