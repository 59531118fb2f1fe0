/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Models starlingd's state file, which preserves member addresses and maintenance across restarts.
 */
#include "lib/host/engine.h"

__BEGIN_DECLS

struct sim_node;

struct sim_saved_state {
    struct sl_endpoint members[SL_FORMER_PEERS_MAX];
    uint32_t member_count;
};

/** Save the live members of @p node, which is about to stop. */
void sim_saved_state_store(struct sim_node *node);

/** Pass the saved state to the new engine of @p node. Call this before the node joins. */
void sim_saved_state_load(struct sim_node *node);

__END_DECLS
