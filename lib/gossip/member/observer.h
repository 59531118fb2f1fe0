/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Observers: functions of higher rooms that are called when a member's word changes. */
#include <stddef.h>
#include <stdint.h>

#include "lib/api/word.h"

__BEGIN_DECLS

struct sl_engine;

/* Called after a member's word and description have changed. previous 0: the member was not known.
 * word 0: it is about to be forgotten. */
typedef void (*sl_member_observer_fn)(struct sl_engine *e, uint32_t slot, uint64_t word,
                                      uint64_t previous);

/* Defined in gossip/engine/upcalls.c, in the order of the calls; ends with NULL. */
extern const sl_member_observer_fn sl_member_observers[];
/* Observers that are called only when a member dies, leaves, comes back or is forgotten; most
 * changes are none of these. */
extern const sl_member_observer_fn sl_member_life_observers[];

static inline void sl_member_observe(struct sl_engine *e, uint32_t slot, uint64_t word,
                                     uint64_t previous)
{
    for (const sl_member_observer_fn *observer = sl_member_observers; *observer != NULL; observer++)
        (*observer)(e, slot, word, previous);
    if (word != 0 && sl_word_is_live(word) == sl_word_is_live(previous))
        return;
    for (const sl_member_observer_fn *observer = sl_member_life_observers; *observer != NULL;
         observer++)
        (*observer)(e, slot, word, previous);
}

__END_DECLS
