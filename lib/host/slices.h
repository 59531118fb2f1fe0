/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Change tracking by slice, a range of member IDs with a common prefix. The engine records when
 * each slice last changed, so a reader that caches members rereads only those slices. Unlike a
 * queue of changes, this cannot overflow.
 */
#include "lib/host/engine.h"

__BEGIN_DECLS

#define SL_SLICES    1024u
/* Number of member IDs per slice. Divide an ID by this value to get its slice index. */
#define SL_SLICE_IDS (UINT64_MAX / SL_SLICES + 1)

/*
 * The sl_engine_view_version() at which each slice last changed. The engine writes with relaxed
 * stores, and any thread may read.
 */
struct sl_slices {
    uint64_t all; /* version of the last change that may affect every slice */
    uint64_t each[SL_SLICES];
};

/* Start recording changes in `slices`, which must be zeroed and outlive the engine. */
void sl_engine_track_slices(struct sl_engine *engine, struct sl_slices *slices);

/*
 * Return true if the slice's members, or their identity, status, tags, or paths, may have changed.
 * `since` is sl_engine_view_version() from before the previous read, or 0 for the first read.
 */
static inline bool sl_slice_has_changed(const struct sl_slices *s, uint32_t slice, uint64_t since)
{
    return since == 0 || __atomic_load_n(&s->all, __ATOMIC_RELAXED) > since ||
           __atomic_load_n(&s->each[slice], __ATOMIC_RELAXED) > since;
}

__END_DECLS
