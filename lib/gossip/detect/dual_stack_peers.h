/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Search for dual-stack peers, which can probe a member that shares no address family with this
 * node. If there is no such peer, the member counts as failed. A cluster of thousands may have just
 * one dual-stack peer, so the whole table is scanned incrementally. Engine thread only.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

#define SL_DUAL_STACK_STEP_NS 1000000ull /* pause between two batches of the table scan */

struct sl_dual_stack_search {
    uint32_t slot;
    uint32_t slots_left;
    uint8_t own_networks, target_networks; /* a bit for each plane and address family */
    bool has_found;
};

void sl_dual_stack_start_search(struct sl_engine *e, struct sl_dual_stack_search *search,
                                uint32_t target_slot);
/*
 * Advance the search, and return true when it is finished. If needs_help is set, continue until a
 * validated peer is found, since only those can be helpers.
 */
bool sl_dual_stack_continue_search(struct sl_engine *e, struct sl_dual_stack_search *search,
                                   bool needs_help);
/* Collect up to `count` validated dual-stack peers from the search position. Return how many. */
uint32_t sl_dual_stack_pick_helpers(const struct sl_engine *e,
                                    const struct sl_dual_stack_search *search, uint32_t *out,
                                    uint32_t count);

__END_DECLS
