/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Members fall into slices by the first bits of their ids, and the engine notes when each slice has
 * last changed. A reader that keeps something of all members reads only those slices again.
 * It can never be too slow for that, as it could be for a queue of changes.
 */
#include "lib/api/engine.h"

__BEGIN_DECLS

#define SL_SLICES    1024u
#define SL_SLICE_IDS (UINT64_MAX / SL_SLICES + 1) /* a member's slice is its id divided by this */

/* Values of sl_engine_generation(). The engine stores them relaxed; any thread loads them. */
struct sl_slices {
    uint64_t all; /* the last change that may concern any member */
    uint64_t each[SL_SLICES];
};

/* Makes the engine keep `slices`, which is all zero and outlasts it. Earlier changes are lost. */
void sl_engine_keep_slices(struct sl_engine *engine, struct sl_slices *slices);

/* Whether a member of the slice may have come or gone, or changed its claim, status, tags or paths.
 * since: sl_engine_generation() from before the caller last read the slice; 0: it never did. */
static inline bool sl_slice_has_changed(const struct sl_slices *s, uint32_t slice, uint64_t since)
{
    return since == 0 || __atomic_load_n(&s->all, __ATOMIC_RELAXED) > since ||
           __atomic_load_n(&s->each[slice], __ATOMIC_RELAXED) > since;
}

__END_DECLS
