/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Forgets dead and left members, after their time or to make room in a full table. One thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/timers.h"

__BEGIN_DECLS

struct sl_engine;

void sl_retention_note(struct sl_engine *e);
void sl_retention_fire(struct sl_engine *e);
/* Removes the slot's member from the view. */
void sl_retention_forget(struct sl_engine *e, uint32_t slot);
/* Makes room in a full table: forgets the oldest LEFT member, or else a dead one, or else, if
 * or_provisional, a second-hand one. Members with a rumor are kept. The place is free after a grace
 * period. false: there is no such member. */
bool sl_retention_make_room(struct sl_engine *e, bool or_provisional);

/* ---- counting recent changes of the view: those younger than the spread time ---- */

#define SL_SETTLE_PARTS 8 /* resolution of "younger than the spread time" */

/* Changes of the view in the last spread time. */
struct sl_settle {
    struct sl_timer timer;
    uint32_t parts[SL_SETTLE_PARTS];
    uint32_t sum;
    uint32_t changes; /* since the engine was created */
    uint64_t part_number;
    uint64_t changed_ns;     /* time of the last change */
    bool awaiting_agreement; /* no member with an equal hash has answered since the last change */
    uint64_t agreed_ns;      /* last answer by a member with an equal view */
    uint64_t differed_ns;    /* last answer by a member with another view */
};

/* The view has changed. */
void sl_settle_note(struct sl_engine *e);
void sl_settle_fire(struct sl_engine *e);

__END_DECLS
