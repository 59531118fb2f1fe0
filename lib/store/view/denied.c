/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/view/denied.h"

#include "lib/base/assert.h"

#define BITS_PER_ID    16
#define ENTRIES_PER_ID 2

#define BITS_PER_HOME  (BITS_PER_ID / ENTRIES_PER_ID)
#define HOMES_PER_WORD (64 / BITS_PER_HOME)

bool sl_denied_create(struct sl_denied *denied, struct sl_arena *arena, uint32_t max_ids)
{
    SL_ASSERT(max_ids >= 4 && (max_ids & (max_ids - 1)) == 0);
    denied->bit_mask = max_ids * BITS_PER_ID - 1;
    denied->index_mask = max_ids * ENTRIES_PER_ID - 1;
    denied->count = 0;
    denied->bits = sl_arena_alloc(arena, max_ids * BITS_PER_ID / 64, sizeof(denied->bits[0]));
    denied->ids = sl_arena_alloc(arena, max_ids * ENTRIES_PER_ID, sizeof(denied->ids[0]));
    return denied->ids != NULL;
}

/* The hash set is ordered like the bitmap, so the IDs that share a bitmap word are adjacent. */
static uint32_t home_index(const struct sl_denied *denied, uint64_t id)
{
    return ((uint32_t)id & denied->bit_mask) / BITS_PER_HOME;
}

static uint64_t load_id(const struct sl_denied *denied, uint32_t index)
{
    return __atomic_load_n(&denied->ids[index & denied->index_mask], __ATOMIC_RELAXED);
}

bool sl_denied_search(const struct sl_denied *denied, uint64_t id)
{
    const uint32_t home = home_index(denied, id);
    for (uint32_t i = 0; i <= denied->index_mask; i++) {
        uint64_t found = load_id(denied, home + i);
        if (found == id || found == 0)
            return found == id;
    }
    return false;
}

/* Return the ID's entry, or else the first reusable entry in its probe sequence, or NULL. */
static uint64_t *find_entry(struct sl_denied *denied, uint64_t id)
{
    const uint32_t home = home_index(denied, id);
    uint64_t *usable = NULL;
    for (uint32_t i = 0; i <= denied->index_mask; i++) {
        uint64_t *entry = &denied->ids[(home + i) & denied->index_mask];
        if (*entry == id)
            return entry;
        if (usable == NULL && (*entry == 0 || *entry == SL_DENIED_TOMBSTONE))
            usable = entry;
        if (*entry == 0)
            break;
    }
    return usable;
}

/*
 * Recompute the ID's bitmap word and publish it with a single store, so that readers never miss an
 * ID that remains denied.
 */
static void rebuild_bitmap_word(struct sl_denied *denied, uint64_t id)
{
    const uint32_t at = ((uint32_t)id & denied->bit_mask) / 64;
    uint64_t word = 0;
    for (uint32_t i = 0; i <= denied->index_mask; i++) {
        uint64_t other = load_id(denied, at * HOMES_PER_WORD + i);
        if (other == 0 && i >= HOMES_PER_WORD - 1)
            break; /* no ID of this bitmap word can be stored beyond this empty entry */
        uint32_t bit = (uint32_t)other & denied->bit_mask;
        if (other != 0 && other != SL_DENIED_TOMBSTONE && bit / 64 == at)
            word |= 1ull << bit % 64;
    }
    __atomic_store_n(&denied->bits[at], word, __ATOMIC_RELEASE);
}

/* Clear the tombstones at the end of a probe sequence, to keep lookups short. */
static void trim_tombstones(struct sl_denied *denied, uint32_t last)
{
    if (load_id(denied, last + 1) != 0)
        return;
    for (; load_id(denied, last) == SL_DENIED_TOMBSTONE; last--)
        __atomic_store_n(&denied->ids[last & denied->index_mask], 0, __ATOMIC_RELAXED);
}

bool sl_denied_set(struct sl_denied *denied, uint64_t id, bool is_denied)
{
    SL_ASSERT(id != 0 && id != SL_DENIED_TOMBSTONE);
    uint64_t *entry = find_entry(denied, id);
    SL_ASSERT(entry != NULL); /* the set is at most half full */
    if ((*entry == id) == is_denied)
        return true;
    if (is_denied && denied->count > denied->index_mask / ENTRIES_PER_ID)
        return false;
    __atomic_store_n(entry, is_denied ? id : SL_DENIED_TOMBSTONE, __ATOMIC_RELAXED);
    denied->count = is_denied ? denied->count + 1 : denied->count - 1;
    rebuild_bitmap_word(denied, id);
    if (!is_denied)
        trim_tombstones(denied, (uint32_t)(entry - denied->ids));
    return true;
}
