/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/retired.h"

#include <string.h>

#include "lib/base/assert.h"

/* ---- lists ---- */

static void link_slot(struct sl_retired *r, uint32_t item, uint32_t next)
{
    r->table->slot_to_cell[item - 1] = next;
}

static void link_cold_record(struct sl_retired *r, uint32_t item, uint32_t next)
{
    uint32_t *link = sl_cold_pool_link_ptr(r->pool, item);
    *link = (*link & SL_COLD_PREV_FREE) | next;
}

typedef void (*link_fn)(struct sl_retired *r, uint32_t item, uint32_t next);

/* Prepends `front` to `list`. */
static void splice_list(struct sl_retired *r, struct sl_retired_list *list,
                        struct sl_retired_list front, link_fn link)
{
    if (front.first == 0)
        return;
    link(r, front.last, list->first);
    if (list->first == 0)
        list->last = front.last;
    list->first = front.first;
}

void sl_retired_add_slot(struct sl_retired *r, uint32_t slot)
{
    r->has_work = true;
    struct sl_retired_list *slots = &r->gathering.slots;
    link_slot(r, slot + 1, 0);
    if (slots->first == 0)
        slots->first = slot + 1;
    else
        link_slot(r, slots->last, slot + 1);
    slots->last = slot + 1;
}

void sl_retired_add_cold(struct sl_retired *r, uint32_t reference)
{
    r->has_work = true;
    splice_list(r, &r->gathering.colds, (struct sl_retired_list){reference, reference},
                link_cold_record);
}

/* ---- grace periods ---- */

static void complete_batch(struct sl_retired *r)
{
    splice_list(r, &r->free_slots, r->waiting.slots, link_slot);
    splice_list(r, &r->reclaimable, r->waiting.colds, link_cold_record);
    sl_table_end_grace_period(r->table);
    r->is_waiting = false;
}

void sl_retired_poll(struct sl_retired *r)
{
    const struct sl_retired_batch *next = &r->gathering;
    if (r->is_waiting && !sl_retire_is_pending(&r->ticket))
        complete_batch(r);
    if (r->is_waiting || (next->slots.first == 0 && next->colds.first == 0))
        return;
    r->waiting = *next;
    memset(&r->gathering, 0, sizeof(r->gathering));
    sl_table_begin_grace_period(r->table);
    r->is_waiting = true;
    __atomic_store_n(&r->ticket.pending, 1, __ATOMIC_RELAXED);
    r->retire(r->retire_host, &r->ticket);
    if (!sl_retire_is_pending(&r->ticket)) /* without readers, the grace period ends at once */
        complete_batch(r);
}

uint32_t sl_retired_free_records(struct sl_retired *r, uint32_t max)
{
    uint32_t returned = 0;
    for (; returned < max && r->reclaimable.first != 0; returned++) {
        uint32_t reference = r->reclaimable.first;
        r->reclaimable.first = *sl_cold_pool_link_ptr(r->pool, reference) & ~SL_COLD_PREV_FREE;
        /* Prefetch the next record, which is unlikely to be cached after a grace period. */
        __builtin_prefetch(sl_cold_pool_ptr(r->pool, r->reclaimable.first));
        size_t bytes = r->kind->cold_bytes(sl_cold_pool_ptr(r->pool, reference));
        sl_cold_pool_free(r->pool, reference, bytes);
    }
    r->returned_count += returned;
    return returned;
}

/* ---- slots ---- */

bool sl_retired_alloc_slot(struct sl_retired *r, uint32_t *slot)
{
    if (r->free_slots.first == 0)
        return false;
    *slot = r->free_slots.first - 1;
    r->free_slots.first = r->table->slot_to_cell[*slot];
    return true;
}

void sl_retired_return_slot(struct sl_retired *r, uint32_t slot)
{
    splice_list(r, &r->free_slots, (struct sl_retired_list){slot + 1, slot + 1}, link_slot);
}
