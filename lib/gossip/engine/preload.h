/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Set-up for simulators: an engine begins as a settled member of a cluster, without joining it.
 * Call these between sl_engine_create() and the first step.
 */
#include "lib/api/engine.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

struct sl_preload_member {
    uint64_t id, word;
    const struct sl_identity *identity; /* NULL if cold records are shared */
};

/* Adds these members (the engine's own entry is skipped). The engine has no rumors and is no
 * joiner. Returns 0, or sl_view_add()'s error. */
int sl_engine_preload(struct sl_engine *engine, const struct sl_preload_member *members,
                      uint32_t count);

/* Like sl_engine_preload(), in one copy: takes over the members of another fresh engine, itself
 * included. That engine must be preloaded, hold this engine's own word, have the same configuration
 * and share its cold records. Both have array arenas, and the host has replaced this engine's by a
 * copy of the other's. All array arenas are alike at first, so a host may share one until they
 * differ. */
void sl_engine_preload_like(struct sl_engine *engine, const struct sl_engine *other);

/* Sets the seeds, and the ids of the members that answered there. At most SL_SEEDS_MAX. */
void sl_engine_preload_seeds(struct sl_engine *engine, const struct sl_endpoint *seeds,
                             const uint64_t *ids, uint32_t count);

__END_DECLS
