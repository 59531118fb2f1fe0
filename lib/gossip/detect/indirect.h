/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Members whose answers reach this node only through helpers. They live, so nobody accuses them,
 * but the path between them and this node is broken in at least one direction.
 */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;
struct sl_probe;

#define SL_DETOURS_MAX 64 /* if there are more, the cause is probably this node's own link */

struct sl_indirect {
    uint64_t id; /* 0: none. Written by the engine's thread; others load it relaxed */
    uint32_t slot;
    uint32_t lost_tries; /* of the probes in a row that were answered only through a helper; others
                            load it relaxed */
    uint64_t since_ns;   /* when the first of these probes ended */
    uint64_t due_ns;     /* time of its next probe out of turn */
};

/* A probe was answered. direct: by the member itself. */
void sl_indirect_note(struct sl_engine *e, const struct sl_probe *p, bool direct);
/* Probes one of these members again, out of its turn, so that a repaired path is noticed soon. Call
 * it once in a probe period. */
void sl_indirect_turn(struct sl_engine *e);
/* Did several probes in a row find only a detour to this member? One may be chance. Any thread. */
bool sl_indirect_is_needed(const struct sl_engine *e, uint64_t id);

__END_DECLS
