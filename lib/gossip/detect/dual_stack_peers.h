/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Bridges: if a member shares no address family with this node in any plane, the live members that
 * share one with each of the two. Only they can reach that member. If there is none, that member
 * cannot be part of this node's cluster. There may be one bridge among thousands of members, so the
 * whole table is searched, in steps. One thread.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

#define SL_DUAL_STACK_STEP_NS 1000000ull /* between two steps of a search */

struct sl_dual_stack_search {
    uint32_t slot;
    uint32_t slots_left;
    uint8_t own_networks, target_networks; /* a bit for each plane and address family */
    bool has_found;
};

void sl_dual_stack_begin(struct sl_engine *e, struct sl_dual_stack_search *s, uint32_t target_slot);
/* Takes one step. true: the search is over. needs_help: it goes on until it finds a validated
 * bridge, because no other is asked to help. */
bool sl_dual_stack_find(struct sl_engine *e, struct sl_dual_stack_search *s, bool needs_help);
/* Validated bridges from where the search has ended. Returns how many were found, at most `count`.
 */
uint32_t sl_dual_stack_pick(const struct sl_engine *e, const struct sl_dual_stack_search *s,
                            uint32_t *out, uint32_t count);

__END_DECLS
