/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include "lib/host/config.h"
#include "lib/host/slices.h"

/** Read-only access to an engine, which may run on another thread. */
struct sl_engine_reader {
    const struct sl_engine *engine;
    const struct sl_config *config;
    const struct sl_slices *slices;
    /** Begin and end an RCU read of the member table. Do not nest them or block in between. */
    void (*rcu_online)(void);
    void (*rcu_offline)(void);
};
