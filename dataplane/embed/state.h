/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node on another program's port. */
#include "dataplane/embed/changes.h"
#include "dataplane/runtime/runtime.h"
#include "lib/embed/embedded.h"
#include "lib/starling/dpdk.h"

struct sl_dpdk {
    struct sl_node node; /* its engine runs in worker 0 */
    struct sl_runtime runtime;
    struct sl_node_sealing *sealing; /* NULL: frames are in the clear */
    struct sl_node_trust *trust;     /* NULL: nobody signs anything */
    struct sl_changes changes;       /* changes that the program makes to the node */
    bool has_rcu;                    /* see struct sl_dpdk_options */
};
