/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Ownership of groups by leases (README.md): what the engine calls. All but sl_lease_create()
 * need e->lease. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_timer;

void sl_lease_create(struct sl_engine *e, struct sl_arena *arena);
struct sl_timer *sl_lease_timer(struct sl_engine *e);
/* Begins a life: the node has its id and its random numbers. */
void sl_lease_start(struct sl_engine *e);

/* Does all that is due or follows from a change of this node, and sets the timer. */
void sl_lease_turn(struct sl_engine *e);
/* Are frames still to be sent that hand a group over? */
bool sl_lease_hands_over(const struct sl_engine *e);

__END_DECLS
