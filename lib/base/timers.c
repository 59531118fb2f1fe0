/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/timers.h"

#include "lib/base/assert.h"

void sl_timers_create(struct sl_timers *timers, struct sl_arena *arena, uint32_t capacity)
{
    timers->heap = sl_arena_alloc(arena, capacity, sizeof(timers->heap[0]));
    timers->count = 0;
    timers->capacity = capacity;
}

static void heap_set(struct sl_timers *timers, uint32_t pos, struct sl_timers_entry entry)
{
    timers->heap[pos] = entry;
    entry.timer->heap_pos = pos + 1;
}

static void sift_up(struct sl_timers *timers, uint32_t pos, struct sl_timers_entry entry)
{
    while (pos > 0) {
        uint32_t parent = (pos - 1) / 2;
        if (timers->heap[parent].deadline_ns <= entry.deadline_ns)
            break;
        heap_set(timers, pos, timers->heap[parent]);
        pos = parent;
    }
    heap_set(timers, pos, entry);
}

static void sift_down(struct sl_timers *timers, uint32_t pos, struct sl_timers_entry entry)
{
    for (;;) {
        uint32_t child = 2 * pos + 1;
        if (child >= timers->count)
            break;
        if (child + 1 < timers->count &&
            timers->heap[child + 1].deadline_ns < timers->heap[child].deadline_ns)
            child++;
        if (timers->heap[child].deadline_ns >= entry.deadline_ns)
            break;
        heap_set(timers, pos, timers->heap[child]);
        pos = child;
    }
    heap_set(timers, pos, entry);
}

void sl_timer_set(struct sl_timers *timers, struct sl_timer *timer, uint64_t deadline_ns)
{
    const struct sl_timers_entry entry = {deadline_ns, timer};
    bool later = deadline_ns > timer->deadline_ns;
    timer->deadline_ns = deadline_ns;
    if (timer->heap_pos == 0) {
        SL_ASSERT(timers->count < timers->capacity);
        sift_up(timers, timers->count++, entry);
    } else if (later) {
        sift_down(timers, timer->heap_pos - 1, entry);
    } else {
        sift_up(timers, timer->heap_pos - 1, entry);
    }
}

void sl_timer_cancel(struct sl_timers *timers, struct sl_timer *timer)
{
    if (timer->heap_pos == 0)
        return;
    uint32_t pos = timer->heap_pos - 1;
    SL_ASSERT(timers->heap[pos].timer == timer);
    timer->heap_pos = 0;
    const struct sl_timers_entry last = timers->heap[--timers->count];
    if (last.timer == timer)
        return;
    /* Move the last entry into the vacated position, and restore the heap order. */
    if (pos > 0 && last.deadline_ns < timers->heap[(pos - 1) / 2].deadline_ns)
        sift_up(timers, pos, last);
    else
        sift_down(timers, pos, last);
}

struct sl_timer *sl_timers_pop(struct sl_timers *timers, uint64_t now_ns)
{
    if (sl_timers_next_ns(timers) > now_ns)
        return NULL;
    struct sl_timer *timer = timers->heap[0].timer;
    sl_timer_cancel(timers, timer);
    return timer;
}
