/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keeps a member up during a planned restart, because its services keep running. It leaves as
 * usual, so it is not probed and gives up its leases. For SL_RESTART_GRACE_NS, neither that LEFT
 * nor the wait for its next run's tags takes it down. Engine thread only, except where noted.
 */
#include "lib/gossip/node/core.h"

__BEGIN_DECLS

/*
 * Return the LEFT that announces a restart: the last state word of the generation. A mark in the
 * word itself is signed with it, and cannot arrive apart from it.
 */
static inline uint64_t sl_restart_word(uint64_t word)
{
    return sl_word(sl_word_generation(word), SL_REFUTATION_MAX, SL_LEFT);
}

/* Return true during the member's grace period. Any thread. */
static inline bool sl_restart_grace_is_active(const struct sl_engine *e, uint32_t slot)
{
    return __atomic_load_n(&e->up.grace_ticks[slot], __ATOMIC_RELAXED) != 0;
}

/*
 * Start or end a grace period. Call this before `word` is published, so that readers see no gap.
 * `word` is 0 if the member is removed or reaped.
 */
void sl_restart_grace_update(struct sl_engine *e, uint32_t slot, uint64_t word);

/*
 * Start a grace period for every other member that is up. Members can reach a starting node before
 * it has resolved its seeds, and the join that follows must not take them down.
 */
void sl_restart_grace_cover_join(struct sl_engine *e);

void sl_restart_grace_handle_timer(struct sl_engine *e);

__END_DECLS
