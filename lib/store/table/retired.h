/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Slots and cold records that readers may still hold. They gather while one grace
 * period is under way, wait for the next, and are free then. Ending a grace period is O(1), because
 * lists are spliced. Returning cold records to the pool is O(n) and therefore done a few per step.
 * One thread: the store's writer.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/grace_period.h"
#include "lib/store/table/cold_pool.h"
#include "lib/store/table/kind.h"
#include "lib/store/table/table.h"

__BEGIN_DECLS

/* Linked through the table's place[] (slot + 1) or the cold records' link; 0 = none. */
struct sl_retired_list {
    uint32_t first, last;
};

struct sl_retired_batch {
    struct sl_retired_list slots, colds;
};

struct sl_retired {
    struct sl_table *table;
    struct sl_cold_pool *pool;
    const struct sl_kind *kind;
    sl_retire_fn retire;
    void *retire_host;
    struct sl_retired_batch gathering, waiting;
    bool is_waiting;
    bool has_work;                     /* something gathers, waits or is idle */
    struct sl_retire_ticket ticket;    /* the ticket of the batch that waits */
    struct sl_retired_list free_slots; /* `last` is unused */
    struct sl_retired_list idle_colds; /* free, not yet returned to the pool */
    uint64_t returned_count;           /* records returned so far */
};

/* Retires a slot or a cold record that new readers can no longer find. */
void sl_retired_slot(struct sl_retired *retired, uint32_t slot);
void sl_retired_cold(struct sl_retired *retired, uint32_t reference);

/* Notices the end of a grace period and starts the next if something has gathered; only one is
   under way at a time. */
void sl_retired_turn(struct sl_retired *retired);

/* Returns at most `most` free records to the pool; the result is their number. */
uint32_t sl_retired_return_colds(struct sl_retired *retired, uint32_t most);

static inline bool sl_retired_has_idle(const struct sl_retired *retired)
{
    return retired->idle_colds.first != 0;
}

/* Some slots or records wait for a grace period or for their return to the pool. */
static inline bool sl_retired_is_awaited(const struct sl_retired *retired)
{
    return retired->is_waiting || retired->gathering.slots.first != 0 ||
           retired->gathering.colds.first != 0 || sl_retired_has_idle(retired);
}

/* A free slot that was in use before; false: there is none. */
bool sl_retired_take_slot(struct sl_retired *retired, uint32_t *slot);
/* Undoes sl_retired_take_slot(). */
void sl_retired_return_slot(struct sl_retired *retired, uint32_t slot);

__END_DECLS
