/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/base/wheel.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#define PER_SLAB 4096

static_assert(sizeof(struct sim_chunk) == 64, "a cache line");

bool sim_wheel_create(struct sim_wheel *wheel, uint64_t tick)
{
    memset(wheel, 0, sizeof(*wheel));
    wheel->slots = calloc(SIM_WHEEL_SLOTS, sizeof(*wheel->slots));
    wheel->tick = tick;
    return wheel->slots != NULL;
}

void sim_wheel_destroy(struct sim_wheel *wheel)
{
    for (uint32_t i = 0; i < wheel->slab_count; i++)
        free(wheel->slabs[i]);
    free(wheel->slabs);
    free(wheel->slots);
    memset(wheel, 0, sizeof(*wheel));
}

static void add_slab(struct sim_wheel *wheel)
{
    void **slabs = realloc(wheel->slabs, (wheel->slab_count + 1) * sizeof(*slabs));
    struct sim_chunk *slab = aligned_alloc(64, PER_SLAB * sizeof(*slab));
    if (slabs == NULL || slab == NULL)
        errx(1, "out of memory for timers; use fewer nodes");
    wheel->slabs = slabs;
    wheel->slabs[wheel->slab_count++] = slab;
    for (uint32_t i = 0; i < PER_SLAB; i++) {
        slab[i].next = wheel->unused;
        wheel->unused = &slab[i];
    }
}

/* Reuse the most recently freed chunk, which is likely to be cached. */
static struct sim_chunk *alloc_chunk(struct sim_wheel *wheel)
{
    if (wheel->unused == NULL)
        add_slab(wheel);
    struct sim_chunk *chunk = wheel->unused;
    wheel->unused = chunk->next;
    chunk->next = NULL;
    chunk->count = 0;
    return chunk;
}

static void free_first_chunk(struct sim_wheel *wheel, struct sim_chunks *list)
{
    struct sim_chunk *chunk = list->first;
    list->first = chunk->next;
    if (list->first == NULL)
        list->last = NULL;
    chunk->next = wheel->unused;
    wheel->unused = chunk;
}

static void append_entry(struct sim_wheel *wheel, struct sim_chunks *list, struct sim_timer *timer)
{
    if (list->last == NULL || list->last->count == SIM_CHUNK_ENTRIES) {
        struct sim_chunk *chunk = alloc_chunk(wheel);
        if (list->last == NULL)
            list->first = chunk;
        else
            list->last->next = chunk;
        list->last = chunk;
    }
    list->last->due[list->last->count++] = (struct sim_due){timer, timer->kind, timer->owner};
}

static void insert_timer(struct sim_wheel *wheel, struct sim_timer *timer)
{
    bool far = timer->tick - wheel->tick >= SIM_WHEEL_SLOTS;
    append_entry(wheel, far ? &wheel->far : &wheel->slots[timer->tick % SIM_WHEEL_SLOTS], timer);
}

void sim_wheel_arm_timer(struct sim_wheel *wheel, struct sim_timer *timer, uint64_t tick)
{
    timer->tick = tick > wheel->tick ? tick : wheel->tick + 1;
    insert_timer(wheel, timer);
}

struct sim_timer *sim_wheel_pop_expired(struct sim_wheel *wheel)
{
    struct sim_chunks *list = &wheel->slots[wheel->tick % SIM_WHEEL_SLOTS];
    while (list->first != NULL) {
        if (wheel->consumed == list->first->count) {
            free_first_chunk(wheel, list);
            wheel->consumed = 0;
            continue;
        }
        struct sim_timer *timer = list->first->due[wheel->consumed++].timer;
        if (timer->tick == wheel->tick) { /* skip rescheduled and canceled timers */
            timer->tick = 0;
            return timer;
        }
    }
    return NULL;
}

/* Move timers that are now in range onto the wheel, and requeue the others. */
static void rescan_overflow_list(struct sim_wheel *wheel)
{
    struct sim_chunks old = wheel->far;
    wheel->far = (struct sim_chunks){NULL, NULL};
    while (old.first != NULL) {
        for (uint32_t i = 0; i < old.first->count; i++) {
            if (old.first->due[i].timer->tick >= wheel->tick)
                insert_timer(wheel, old.first->due[i].timer);
        }
        free_first_chunk(wheel, &old);
    }
}

void sim_wheel_advance(struct sim_wheel *wheel)
{
    wheel->tick++;
    if (wheel->tick % SIM_WHEEL_SLOTS == 0)
        rescan_overflow_list(wheel);
}
