/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Sends and receives samples of the keys that members ask for (lib/gossip/kv/interest.h). They ride
 * in the rounds of soft state, and while nobody asks, there are none. Each node sends the youngest
 * samples that it has, its own first, so that the copies of a sample double several times within a
 * second. Then younger samples replace it. The engine's thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_input;

/* Takes memory if this node keeps soft state. */
void sl_aggregates_create(struct sl_engine *e, struct sl_arena *arena);
/* The two functions of struct sl_owned_rider. */
bool sl_aggregates_are_asked(const struct sl_engine *e);
uint32_t sl_aggregates_write(struct sl_engine *e, uint8_t *frame, uint32_t length_bytes,
                             uint32_t limit_bytes, uint32_t copies);
/* Takes the samples of a frame. */
void sl_aggregates_heard(struct sl_engine *e, const struct sl_input *input);
/* One of sl_member_life_observers. */
void sl_aggregates_observe(struct sl_engine *e, uint32_t slot, uint64_t word, uint64_t previous);

__END_DECLS
