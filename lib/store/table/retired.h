/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Deferred RCU reclamation of slots and cold records. Retired objects accumulate in one batch while
 * the previous batch waits for its grace period. Completing a batch is an O(1) list splice. Freeing
 * cold records is O(n), so it is done a few at a time. Used only by the store's writer.
 */
#include <stdint.h>

#include "lib/base/grace_period.h"
#include "lib/store/table/cold_pool.h"
#include "lib/store/table/hashtable.h"
#include "lib/store/table/kind.h"

__BEGIN_DECLS

/*
 * A list of slots (stored as slot + 1, linked through the table's slot_to_cell[]) or of cold
 * records (linked through their link field). 0 terminates the list.
 */
struct sl_retired_list {
    uint32_t first, last;
};

struct sl_retired_batch {
    struct sl_retired_list slots, colds;
};

struct sl_retired {
    struct sl_hashtable *table; /* NULL if there are only cold records */
    struct sl_cold_pool *pool;
    const struct sl_kind *kind;
    sl_retire_fn retire;
    void *retire_host;
    struct sl_retired_batch gathering, waiting;
    bool is_waiting;
    bool has_work;                      /* some objects have not been reclaimed yet */
    struct sl_retire_ticket ticket;     /* tracks the grace period of `waiting` */
    struct sl_retired_list free_slots;  /* slots ready for reuse; `last` is unused */
    struct sl_retired_list reclaimable; /* cold records past their grace period, not yet freed */
    uint64_t returned_count;            /* total cold records freed */
};

/* Retires a slot or a cold record that new readers can no longer find. */
void sl_retired_add_slot(struct sl_retired *retired, uint32_t slot);
void sl_retired_add_cold(struct sl_retired *retired, uint32_t reference);

/* Complete the waiting batch if its grace period has ended, and then start the next batch. */
void sl_retired_poll(struct sl_retired *retired);

/* Free up to `max` cold records whose grace period has ended. Returns the number freed. */
uint32_t sl_retired_free_records(struct sl_retired *retired, uint32_t max);

/* Return the next such record in place of a new one of this size, or 0 if it does not fit. */
uint32_t sl_retired_reuse_record(struct sl_retired *retired, size_t bytes);

static inline bool sl_retired_has_reclaimable(const struct sl_retired *retired)
{
    return retired->reclaimable.first != 0;
}

/* Return whether any retired slot or record has yet to be reclaimed. */
static inline bool sl_retired_has_pending(const struct sl_retired *retired)
{
    return retired->is_waiting || retired->gathering.slots.first != 0 ||
           retired->gathering.colds.first != 0 || sl_retired_has_reclaimable(retired);
}

/* Pop a reclaimed slot from the free list. Returns false if the list is empty. */
bool sl_retired_alloc_slot(struct sl_retired *retired, uint32_t *slot);
/* Undoes sl_retired_alloc_slot(). */
void sl_retired_return_slot(struct sl_retired *retired, uint32_t slot);

__END_DECLS
