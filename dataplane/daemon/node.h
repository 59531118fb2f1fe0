/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The daemon's implementation of lib/host/node_access.h. Runs on the control thread, which is
 * RCU-online only during a call.
 */
#include "dataplane/config/options.h"
#include "dataplane/daemon/reload.h"
#include "dataplane/daemon/self_saver.h"
#include "dataplane/datapath/runtime.h"
#include "dataplane/inspection/inspection_runtime.h"
#include "dataplane/keys/key_mgr.h"
#include "lib/host/node_access.h"
#include "ports/management/alarms/alarms.h"
#include "ports/os/dns/joiner.h"

__BEGIN_DECLS

struct sl_node_context {
    struct sl_inspection inspection; /* set by sl_node_context_init() */
    struct sl_runtime *runtime;
    const struct sl_options *options;
    struct sl_joiner *joiner;
    const struct sl_alarms *alarms;
    struct sl_key_mgr *keys;
    struct sl_reload *reload;
    struct sl_self_saver *saver;
    uint64_t started_ns;          /* node start time, by CLOCK_MONOTONIC */
    struct sl_daemon_stats stats; /* written by the modules */
};

struct sl_node_access sl_node_context_init(struct sl_node_context *context);

/* Return this node's phase, as last published by the engine. */
enum sl_phase sl_node_phase(const struct sl_runtime *runtime);

__END_DECLS
