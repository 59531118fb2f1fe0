/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/ages.h"

#include "lib/base/macros.h"

bool sl_ages_create(struct sl_ages *ages, struct sl_arena *arena, uint32_t max_items)
{
    ages->cursor = 0;
    ages->since_s = sl_arena_alloc(arena, max_items, sizeof(*ages->since_s));
    return ages->since_s != NULL;
}

uint32_t sl_ages_next_expired(struct sl_ages *ages, const struct sl_store *store,
                              const uint64_t *keep_ns, uint64_t now_ns, uint32_t *slots)
{
    const struct sl_kind *kind = store->config.kind;
    while (*slots > 0) {
        uint32_t slot = ages->cursor;
        ages->cursor = (slot + 1) % store->config.max_items;
        --*slots;
        uint64_t word = sl_store_slot_word(store, slot);
        if (word == 0 || sl_kind_is_live(kind, word))
            continue;
        uint64_t age_ns = now_ns - ages->since_s[slot] * SL_SECOND_NS;
        if (age_ns > keep_ns[sl_kind_status(kind, word)])
            return slot;
    }
    return SL_SLOT_NONE;
}
