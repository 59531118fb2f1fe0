/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/retired.h"

#include <string.h>

#include "lib/store/table/cold_block.h"

/* ---- lists ---- */

static void link_slot(struct sl_retired *retired, uint32_t item, uint32_t next)
{
    retired->table->slot_to_cell[item - 1] = next;
}

static void link_cold_record(struct sl_retired *retired, uint32_t item, uint32_t next)
{
    uint32_t *link = sl_cold_pool_link_ptr(retired->pool, item);
    *link = (*link & SL_COLD_PREV_FREE) | next;
}

typedef void (*link_fn)(struct sl_retired *retired, uint32_t item, uint32_t next);

/* Prepends `front` to `list`. */
static void splice_list(struct sl_retired *retired, struct sl_retired_list *list,
                        struct sl_retired_list front, link_fn link)
{
    if (front.first == 0)
        return;
    link(retired, front.last, list->first);
    if (list->first == 0)
        list->last = front.last;
    list->first = front.first;
}

void sl_retired_add_slot(struct sl_retired *retired, uint32_t slot)
{
    retired->has_work = true;
    struct sl_retired_list *slots = &retired->gathering.slots;
    link_slot(retired, slot + 1, 0);
    if (slots->first == 0)
        slots->first = slot + 1;
    else
        link_slot(retired, slots->last, slot + 1);
    slots->last = slot + 1;
}

void sl_retired_add_cold(struct sl_retired *retired, uint32_t reference)
{
    retired->has_work = true;
    splice_list(retired, &retired->gathering.colds, (struct sl_retired_list){reference, reference},
                link_cold_record);
}

/* ---- grace periods ---- */

#ifdef __SANITIZE_ADDRESS__
/*
 * Poison all but the links of records whose grace period has ended. Their kind can then no longer
 * measure them, so the size takes the place of the ID.
 */
static void poison_records(struct sl_retired *retired, uint32_t reference)
{
    struct sl_cold_pool *pool = retired->pool;
    for (; reference != 0;
         reference = *sl_cold_pool_link_ptr(pool, reference) & ~SL_COLD_PREV_FREE) {
        const size_t bytes = retired->kind->cold_bytes(sl_cold_pool_ptr(pool, reference));
        pool->region[reference] = bytes;
        sl_cold_poison(pool, reference, bytes);
        sl_cold_unpoison(pool, reference + 1, sizeof(uint32_t));
    }
}

SL_COLD_USES_POISONED
static size_t record_bytes(const struct sl_retired *retired, uint32_t reference)
{
    return retired->pool->region[reference];
}
#else
#define poison_records(retired, reference) ((void)0)

static size_t record_bytes(const struct sl_retired *retired, uint32_t reference)
{
    return retired->kind->cold_bytes(sl_cold_pool_ptr(retired->pool, reference));
}
#endif

static void complete_batch(struct sl_retired *retired)
{
    poison_records(retired, retired->waiting.colds.first);
    splice_list(retired, &retired->free_slots, retired->waiting.slots, link_slot);
    splice_list(retired, &retired->reclaimable, retired->waiting.colds, link_cold_record);
    if (retired->table != NULL)
        sl_hashtable_end_grace_period(retired->table);
    retired->is_waiting = false;
}

void sl_retired_poll(struct sl_retired *retired)
{
    const struct sl_retired_batch *next = &retired->gathering;
    if (retired->is_waiting && !sl_retire_is_pending(&retired->ticket))
        complete_batch(retired);
    if (retired->is_waiting || (next->slots.first == 0 && next->colds.first == 0))
        return;
    retired->waiting = *next;
    memset(&retired->gathering, 0, sizeof(retired->gathering));
    if (retired->table != NULL)
        sl_hashtable_begin_grace_period(retired->table);
    retired->is_waiting = true;
    __atomic_store_n(&retired->ticket.pending, 1, __ATOMIC_RELAXED);
    retired->retire(retired->retire_host, &retired->ticket);
    if (!sl_retire_is_pending(&retired->ticket)) /* the callback may end it immediately */
        complete_batch(retired);
}

static uint32_t pop_reclaimable(struct sl_retired *retired)
{
    const uint32_t reference = retired->reclaimable.first;
    retired->reclaimable.first =
        *sl_cold_pool_link_ptr(retired->pool, reference) & ~SL_COLD_PREV_FREE;
    retired->returned_count++;
    /* Prefetch the next record, which is unlikely to be cached after a grace period. */
    const uint8_t *next = sl_cold_pool_ptr(retired->pool, retired->reclaimable.first);
    __builtin_prefetch(next);
    __builtin_prefetch(next + SL_CACHE_LINE);
    return reference;
}

uint32_t sl_retired_free_records(struct sl_retired *retired, uint32_t max)
{
    uint32_t returned = 0;
    for (; returned < max && retired->reclaimable.first != 0; returned++) {
        const uint32_t reference = pop_reclaimable(retired);
        sl_cold_pool_free(retired->pool, reference, record_bytes(retired, reference));
    }
    return returned;
}

uint32_t sl_retired_reuse_record(struct sl_retired *retired, size_t bytes)
{
    const uint32_t reference = retired->reclaimable.first;
    /* A new record starts with a link of 0, so it must not follow a free block. */
    if (reference == 0 || *sl_cold_pool_link_ptr(retired->pool, reference) & SL_COLD_PREV_FREE ||
        record_bytes(retired, reference) != bytes)
        return 0;
    sl_cold_unpoison(retired->pool, reference, bytes);
    return pop_reclaimable(retired);
}

/* ---- slots ---- */

bool sl_retired_alloc_slot(struct sl_retired *retired, uint32_t *slot)
{
    if (retired->free_slots.first == 0)
        return false;
    *slot = retired->free_slots.first - 1;
    retired->free_slots.first = retired->table->slot_to_cell[*slot];
    return true;
}

void sl_retired_return_slot(struct sl_retired *retired, uint32_t slot)
{
    splice_list(retired, &retired->free_slots, (struct sl_retired_list){slot + 1, slot + 1},
                link_slot);
}
