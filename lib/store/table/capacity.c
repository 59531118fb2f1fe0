/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/capacity.h"

#include <string.h>

#include "lib/store/table/cold_block.h"

/* The pool splits a free block only if this much remains. */
#define REMAINDER_BYTES (SL_COLD_UNITS_MIN * SL_COLD_UNIT_BYTES)

/* A trial allocation. It starts like any cold record. */
struct placeholder {
    uint64_t id;
    uint32_t link;
    uint32_t previous;
};

bool sl_store_has_free_slots(struct sl_store *store, uint32_t count)
{
    uint32_t found = store->config.max_items - store->used_slots;
    if (found < count)
        sl_retired_poll(&store->retired);
    for (uint32_t next = store->retired.free_slots.first; next != 0 && found < count; found++)
        next = store->table.slot_to_cell[next - 1];
    return found >= count;
}

/* The pool may be fragmented, so allocate the records and free them again. */
bool sl_store_has_free_records(struct sl_store *store, uint32_t count, size_t max_bytes)
{
    const size_t bytes = max_bytes + REMAINDER_BYTES;
    uint32_t found = 0, last = 0, reference;
    if (store->cold == NULL)
        return true;
    for (; found < count && (reference = sl_store_cold_alloc(store, bytes)) != 0; found++) {
        const struct placeholder placeholder = {.id = 1, .previous = last};
        memcpy(sl_cold_pool_ptr(&store->pool, reference), &placeholder, sizeof(placeholder));
        last = reference;
    }
    while (last != 0) {
        struct placeholder placeholder;
        memcpy(&placeholder, sl_cold_pool_ptr(&store->pool, last), sizeof(placeholder));
        sl_cold_pool_free(&store->pool, last, bytes);
        last = placeholder.previous;
    }
    return found == count;
}
