/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/diff/have_filter.h"

bool sl_have_find_item(const struct sl_store *store, struct sl_have have,
                       struct sl_hashtable_item *out)
{
    struct sl_hashtable_item items[SL_HASHTABLE_READ_MAX];
    uint64_t first_id = (uint64_t)have.id_high << 32;
    uint32_t count = sl_hashtable_read_range(&store->table, first_id == 0 ? 1 : first_id,
                                             first_id | UINT32_MAX, items);
    if (count > 0)
        *out = items[0];
    return count > 0;
}

/*
 * HAVE entries advertise recent versions, truncated to 16 bits. An entry that appears to lag by
 * more than this (about a minute) has probably wrapped around and is newer.
 */
#define VERSION_LAG_MAX 1024

/* Policy revisions can be years apart, so treat any different revision as possibly newer. */
static bool may_be_newer(const struct sl_haves *haves, uint32_t i, uint64_t word)
{
    int16_t ahead = sl_have_version_delta(haves->kind == SL_STORE_POLICIES, haves->all[i], word);
    return haves->kind == SL_STORE_POLICIES ? ahead != 0 : ahead > 0 || ahead < -VERSION_LAG_MAX;
}

void sl_haves_filter_missing(const struct sl_store *store, struct sl_haves *haves)
{
    uint8_t kept = 0;
    for (uint32_t i = 0; i < haves->count; i++) {
        struct sl_hashtable_item item;
        if (!sl_have_find_item(store, haves->all[i], &item) || may_be_newer(haves, i, item.word))
            haves->all[kept++] = haves->all[i];
    }
    haves->count = kept;
}
