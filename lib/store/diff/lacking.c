/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/diff/lacking.h"

bool sl_lacking_find(const struct sl_store *store, struct sl_have have, struct sl_table_item *out)
{
    struct sl_table_item items[SL_TABLE_READ_MOST];
    uint64_t first_id = (uint64_t)have.id_high << 32;
    uint32_t count =
        sl_table_read(&store->table, first_id == 0 ? 1 : first_id, first_id | UINT32_MAX, items);
    if (count > 0)
        *out = items[0];
    return count > 0;
}

/* HAVEs name recent versions. One that seems to lie more than a minute behind has probably wrapped
 * around, because the key was last written long ago. */
#define BEHIND_MOST 1024

/* Revisions of facts lie hours or years apart, so any different one may be later. */
static bool may_be_later(const struct sl_haves *haves, uint32_t i, uint64_t word)
{
    int16_t ahead = sl_have_ahead(haves->all[i], word);
    return haves->kind == SL_STORE_POLICIES ? ahead != 0 : ahead > 0 || ahead < -BEHIND_MOST;
}

void sl_lacking_filter(const struct sl_store *store, struct sl_haves *haves)
{
    uint8_t kept = 0;
    for (uint32_t i = 0; i < haves->count; i++) {
        struct sl_table_item item;
        if (!sl_lacking_find(store, haves->all[i], &item) || may_be_later(haves, i, item.word))
            haves->all[kept++] = haves->all[i];
    }
    haves->count = kept;
}
