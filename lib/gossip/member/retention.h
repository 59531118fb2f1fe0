/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Forgets dead and left members, after their time or to make room in a full table. One thread. */
#include <stdbool.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

void sl_retention_note(struct sl_engine *e);
void sl_retention_fire(struct sl_engine *e);
/* Removes the slot's member from the view. */
void sl_retention_forget(struct sl_engine *e, uint32_t slot);
/* Makes room in a full table: forgets the oldest LEFT member, or else a dead one, or else, if
 * or_secondhand, a second-hand one. Members with a rumour are kept. The place is free after a grace
 * period. false: there is no such member. */
bool sl_retention_make_room(struct sl_engine *e, bool or_secondhand);

__END_DECLS
