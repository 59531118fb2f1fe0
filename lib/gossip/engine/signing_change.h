/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * How a running cluster changes to signed claims, node by node (config.h, unsigned_for_ns). Members
 * that do not sign yet pass others' claims and state on without signatures. Nodes that require
 * signatures refuse these. So each node in the change asks members for their own claims until it
 * has all of them signed. Then no member strips signatures any more, and the node writes its state
 * once more. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;

struct sl_signing_change {
    struct sl_timer timer;
    uint32_t next_slot;     /* where the search for an unsigned claim goes on */
    bool has_found;         /* an unsigned claim was found in this search */
    bool has_written_state; /* this node has written its state again since all members sign */
};

/* Called when the engine is created. */
void sl_signing_change_start(struct sl_engine *e);
void sl_signing_change_fire(struct sl_engine *e);

__END_DECLS
