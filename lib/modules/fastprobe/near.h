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
/* Begins to probe a neighbour. */
void sl_near_start(struct sl_engine *e, struct sl_near_peer *p);
void sl_near_stop(struct sl_engine *e, struct sl_near_peer *p);

__END_DECLS
