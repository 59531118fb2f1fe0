/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/timers.h"

#include "lib/base/assert.h"

void sl_timers_create(struct sl_timers *t, struct sl_arena *arena, uint32_t capacity)
{
    t->heap = sl_arena_alloc(arena, capacity, sizeof(t->heap[0]));
    t->count = 0;
    t->capacity = capacity;
}

static void heap_set(struct sl_timers *t, uint32_t pos, struct sl_timers_entry entry)
{
    t->heap[pos] = entry;
    entry.timer->heap_pos = pos + 1;
}

static void sift_up(struct sl_timers *t, uint32_t pos, struct sl_timers_entry entry)
{
    while (pos > 0) {
        uint32_t parent = (pos - 1) / 2;
        if (t->heap[parent].deadline_ns <= entry.deadline_ns)
            break;
        heap_set(t, pos, t->heap[parent]);
        pos = parent;
    }
    heap_set(t, pos, entry);
}

static void sift_down(struct sl_timers *t, uint32_t pos, struct sl_timers_entry entry)
{
    for (;;) {
        uint32_t child = 2 * pos + 1;
        if (child >= t->count)
            break;
        if (child + 1 < t->count && t->heap[child + 1].deadline_ns < t->heap[child].deadline_ns)
            child++;
        if (t->heap[child].deadline_ns >= entry.deadline_ns)
            break;
        heap_set(t, pos, t->heap[child]);
        pos = child;
    }
    heap_set(t, pos, entry);
}

void sl_timer_set(struct sl_timers *t, struct sl_timer *timer, uint64_t deadline_ns)
{
    const struct sl_timers_entry entry = {deadline_ns, timer};
    bool later = deadline_ns > timer->deadline_ns;
    timer->deadline_ns = deadline_ns;
    if (timer->heap_pos == 0) {
        SL_ASSERT(t->count < t->capacity);
        sift_up(t, t->count++, entry);
    } else if (later) {
        sift_down(t, timer->heap_pos - 1, entry);
    } else {
        sift_up(t, timer->heap_pos - 1, entry);
    }
}

void sl_timer_cancel(struct sl_timers *t, struct sl_timer *timer)
{
    if (timer->heap_pos == 0)
        return;
    uint32_t pos = timer->heap_pos - 1;
    SL_ASSERT(t->heap[pos].timer == timer);
    timer->heap_pos = 0;
    const struct sl_timers_entry last = t->heap[--t->count];
    if (last.timer == timer)
        return;
    /* Move the last entry into the vacated position, and restore the heap order. */
    if (pos > 0 && last.deadline_ns < t->heap[(pos - 1) / 2].deadline_ns)
        sift_up(t, pos, last);
    else
        sift_down(t, pos, last);
}

struct sl_timer *sl_timers_pop(struct sl_timers *t, uint64_t now_ns)
{
    if (sl_timers_next_ns(t) > now_ns)
        return NULL;
    struct sl_timer *timer = t->heap[0].timer;
    sl_timer_cancel(t, timer);
    return timer;
}
