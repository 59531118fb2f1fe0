/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Simulator support: start an engine as an established member without running the join. Call these
 * functions between sl_engine_create() and the first step.
 */
#include "lib/host/engine.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

struct sl_preload_member {
    uint64_t id, word;
    const struct sl_identity *identity; /* NULL if cold records are shared */
};

/*
 * Add these members as validated peers, skipping the engine's own entry, and enter the member
 * phase. Return 0 or the error from sl_view_add().
 */
int sl_engine_preload(struct sl_engine *engine, const struct sl_preload_member *members,
                      uint32_t count);

/*
 * Like sl_engine_preload(), but clone the view of another freshly preloaded engine. It must have
 * the same configuration and shared cold records, and hold this engine's state word. The host must
 * first replace this engine's array arena with a copy (or copy-on-write mapping) of the other's.
 */
void sl_engine_preload_clone(struct sl_engine *engine, const struct sl_engine *other);

/* Set up to SL_SEEDS_MAX seeds and their member IDs. */
void sl_engine_preload_seeds(struct sl_engine *engine, const struct sl_endpoint *seeds,
                             const uint64_t *ids, uint32_t count);

__END_DECLS
