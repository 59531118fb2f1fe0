/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* PINGs to fast neighbours (lib/modules/fastprobe/fast_neighbours.h), and their answers. One
 * thread. */
#include <stdint.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;
struct sl_near_peer;

/* Takes no memory if the configuration has no neighbours. */
void sl_near_create(struct sl_engine *e, struct sl_arena *arena);
/* Handles a neighbour's timer. */
void sl_near_fire(struct sl_engine *e, uint32_t index);
/* Takes an ACK. Those that answer no PING of this room are for detect/. */
void sl_near_answered(struct sl_engine *e, const struct sl_input *input);

/* ---- the choice of neighbours ---- */

/* Which members are fast neighbours. One thread. */

struct sl_engine;

/* A member observer (lib/gossip/member/observer.h). */
void sl_near_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);
/* The sl_tag_observer_fn: a tag of the member with this id has changed. */
void sl_near_observe_tag(struct sl_engine *e, uint64_t id);
/* Looks through the table for members without an entry, a part at a time. */
void sl_near_seek(struct sl_engine *e);

__END_DECLS
