/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The read side of RCU for agents, by epoch-based reclamation (Fraser, "Practical lock-freedom",
 * 2004, section 5.2.3). ports/bindings/c/reclaim.c ends the grace periods.
 *
 * A reader occupies a slot only during one library call. Unlike with liburcu's QSBR, threads
 * therefore neither register nor report quiescent states, which those of Go could not do.
 */
#include <stdint.h>

#include "lib/base/arena.h"

/* Maximum simultaneous reads. A further reader spins until one of them ends. */
#define SL_READER_SLOTS 1024

/* All zeros is a valid state. Any thread accesses the fields, atomically. */
struct sl_readers {
    uint64_t epoch;      /* number of grace periods that have begun */
    uint32_t used_count; /* later slots have never been occupied */
    struct {
        /* 1 + the epoch in which the read began, or 0 if the slot is free. */
        uint64_t state __attribute__((aligned(SL_CACHE_LINE)));
    } slots[SL_READER_SLOTS];
};

/* Begin a read, and return the slot to pass to sl_readers_exit(). Do not nest reads. */
static inline uint64_t *sl_readers_enter(struct sl_readers *readers)
{
    /* A thread keeps its slot until it collides, so that busy threads share no cache line. */
    static thread_local uint32_t preferred;
    for (;; preferred = (preferred + 1) % SL_READER_SLOTS) {
        uint32_t used = __atomic_load_n(&readers->used_count, __ATOMIC_SEQ_CST);
        if (preferred >= used) {
            preferred = used; /* this fails only if another thread has added the same slot */
            __atomic_compare_exchange_n(&readers->used_count, &used, used + 1, false,
                                        __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
        }
        uint64_t *slot = &readers->slots[preferred].state, vacant = 0;
        const uint64_t state = __atomic_load_n(&readers->epoch, __ATOMIC_RELAXED) + 1;
        if (!__atomic_compare_exchange_n(slot, &vacant, state, false, __ATOMIC_SEQ_CST,
                                         __ATOMIC_RELAXED))
            continue;
        /* Acquire the changes of any writer that found this slot free. */
        (void)__atomic_load_n(&readers->epoch, __ATOMIC_SEQ_CST);
        return slot;
    }
}

/* End a read. Does nothing if *slot is NULL. */
static inline void sl_readers_exit(uint64_t *const *slot)
{
    if (*slot != NULL)
        __atomic_store_n(*slot, 0, __ATOMIC_RELEASE);
}
