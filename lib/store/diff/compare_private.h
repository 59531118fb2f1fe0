/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Functions that compare*.c share. Not for other rooms. */
#include "lib/store/diff/compare.h"

__BEGIN_DECLS

/* compare.c */
/* Writes an item's record, unless it is withheld or an earlier frame of this turn carried it.
 * false: no room. */
bool sl_compare_write_record(struct sl_compare *c, const struct sl_item *item, uint32_t room_bytes);
/* Begins an iteration over the items of a bucket that lie in first_id..last_id. */
void sl_compare_range(const struct sl_compare *c, uint32_t depth, uint32_t bucket,
                      struct sl_store_range *range);

/* Sums of a bucket's parts. false: they are too much work. */
bool sl_compare_sums(struct sl_compare *c, uint32_t depth, uint32_t bucket, uint32_t bits,
                     uint64_t *sums);

/* compare_items.c */
void sl_compare_answer_items(struct sl_compare *c, const struct sl_digest *d);
void sl_compare_answer_want(struct sl_compare *c, const struct sl_digest *d);

/* Takes items off the budget of hashes. false: not enough is left. */
static inline bool sl_compare_spend(struct sl_compare *c, uint32_t items)
{
    if (c->work < items)
        return false;
    c->work -= items;
    return true;
}

/* Notes a written record that expects an answer. */
static inline void sl_compare_ask(struct sl_compare *c, uint32_t bytes)
{
    c->length_bytes += bytes;
    c->asks_bytes += bytes;
}

static inline bool sl_compare_is_live(const struct sl_compare *c, const struct sl_item *item)
{
    return sl_kind_is_live(c->store->config.kind, item->word);
}

static inline uint32_t sl_compare_hash(const struct sl_compare *c, const struct sl_item *item)
{
    return sl_digest_hash(sl_store_item_hash(c->store, item->id, item->word), c->salt);
}

__END_DECLS
