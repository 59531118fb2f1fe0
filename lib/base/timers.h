/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Timer queue: a binary min-heap of timers that are embedded in other structs. Not thread-safe. */
#include <stdint.h>

#include "lib/base/arena.h"

__BEGIN_DECLS

struct sl_timer {
    uint64_t deadline_ns;
    uint32_t heap_pos; /* heap index plus 1, or 0 if the timer is not armed */
    uint16_t kind;     /* caller-defined: selects the handler */
    uint32_t index;    /* caller-defined: identifies the object */
};

/* The heap keeps a copy of each deadline, so comparisons do not incur a cache miss per timer. */
struct sl_timers_entry {
    uint64_t deadline_ns;
    struct sl_timer *timer;
};

struct sl_timers {
    struct sl_timers_entry *heap;
    uint32_t count;
    uint32_t capacity;
};

/* Create a queue for `capacity` armed timers. Arming more fails an assertion. */
void sl_timers_create(struct sl_timers *timers, struct sl_arena *arena, uint32_t capacity);

/* Arm a timer, or reschedule it if it is already armed. */
void sl_timer_set(struct sl_timers *timers, struct sl_timer *timer, uint64_t deadline_ns);
void sl_timer_cancel(struct sl_timers *timers, struct sl_timer *timer);

static inline bool sl_timer_is_set(const struct sl_timer *timer)
{
    return timer->heap_pos != 0;
}

/* Arm a timer, unless it will expire earlier. */
static inline void sl_timer_expedite(struct sl_timers *timers, struct sl_timer *timer,
                                     uint64_t deadline_ns)
{
    if (!sl_timer_is_set(timer) || timer->deadline_ns > deadline_ns)
        sl_timer_set(timers, timer, deadline_ns);
}

/* Return the earliest deadline, or UINT64_MAX if no timer is armed. */
static inline uint64_t sl_timers_next_ns(const struct sl_timers *timers)
{
    return timers->count ? timers->heap[0].deadline_ns : UINT64_MAX;
}

/* Disarm and return the earliest expired timer. Returns NULL if none has expired. */
struct sl_timer *sl_timers_pop(struct sl_timers *timers, uint64_t now_ns);

__END_DECLS
