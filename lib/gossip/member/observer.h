/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Callbacks that notify higher-level components of member changes. Engine thread only. */
#include <stddef.h>
#include <stdint.h>

#include "lib/host/word.h"

__BEGIN_DECLS

struct sl_engine;

/*
 * Called after another member's state word or ALIVE record has changed. `previous` is 0 for a new
 * member, and `word` is 0 for a member that is about to be reaped. The two may be equal, such as
 * when a tie-break replaces the record.
 */
typedef void (*sl_member_observer_fn)(struct sl_engine *e, uint32_t slot, uint64_t word,
                                      uint64_t previous);

/* NULL-terminated and called in order. Defined in engine/upcalls.c. */
extern const sl_member_observer_fn sl_member_observers[];
/*
 * Observers that are called only when a member becomes live (it joins or returns), stops being
 * live, or is reaped.
 */
extern const sl_member_observer_fn sl_member_liveness_observers[];

static inline void sl_member_call_observers(struct sl_engine *e, uint32_t slot, uint64_t word,
                                            uint64_t previous)
{
    for (const sl_member_observer_fn *observer = sl_member_observers; *observer != NULL; observer++)
        (*observer)(e, slot, word, previous);
    if (word != 0 && sl_word_is_live(word) == sl_word_is_live(previous))
        return;
    for (const sl_member_observer_fn *observer = sl_member_liveness_observers; *observer != NULL;
         observer++)
        (*observer)(e, slot, word, previous);
}

__END_DECLS
