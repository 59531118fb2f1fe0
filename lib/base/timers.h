/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Deadlines of one engine: a binary heap of timers, each embedded in its owner's struct. One
 * thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

struct sl_timer {
    uint64_t deadline_ns;
    uint32_t place; /* 1 + position in the heap; 0 = not set */
    uint16_t kind;  /* chosen by the owner: what to do */
    uint32_t index; /* chosen by the owner: which item */
};

/* The deadline stands beside the timer, because timers are far apart in memory. */
struct sl_timers_entry {
    uint64_t deadline_ns;
    struct sl_timer *timer;
};

struct sl_timers {
    struct sl_timers_entry *heap;
    uint32_t count;
    uint32_t capacity;
};

/* capacity: timers that may be set at once; setting more aborts. */
void sl_timers_create(struct sl_timers *timers, struct sl_arena *arena, uint32_t capacity);

/* Sets a timer, or moves it if it is set. */
void sl_timer_set(struct sl_timers *timers, struct sl_timer *timer, uint64_t deadline_ns);
void sl_timer_cancel(struct sl_timers *timers, struct sl_timer *timer);

static inline bool sl_timer_is_set(const struct sl_timer *timer)
{
    return timer->place != 0;
}

/* Returns the earliest deadline; UINT64_MAX if no timer is set. */
static inline uint64_t sl_timers_next_ns(const struct sl_timers *timers)
{
    return timers->count ? timers->heap[0].deadline_ns : UINT64_MAX;
}

/* Takes the earliest timer that is due; NULL if none is. */
struct sl_timer *sl_timers_pop(struct sl_timers *timers, uint64_t now_ns);

__END_DECLS
