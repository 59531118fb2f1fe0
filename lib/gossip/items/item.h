/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Stores, expires, and removes single items, with the related accounting and change callbacks.
 * Engine thread only.
 */
#include "lib/gossip/items/items.h"

__BEGIN_DECLS

/* Result of storing an item. */
enum sl_items_result {
    SL_ITEMS_STORED,
    SL_ITEMS_OVER_QUOTA, /* the originator's item or byte quota is used up */
    SL_ITEMS_FULL,
    SL_ITEMS_TRY_AGAIN,   /* no space until a sweep or an RCU grace period completes */
    SL_ITEMS_ID_CONFLICT, /* the ID belongs to another item */
};

/* Return 1 if the item exists and is not deleted, or else 0. */
static inline uint32_t sl_items_is_present(uint64_t word)
{
    return word != 0 && !(word & SL_ITEM_DELETED);
}

/* Return the key and value bytes that count toward the quotas. An expired event has none. */
static inline uint32_t sl_items_text_bytes(const struct sl_items_cold *cold, uint64_t word)
{
    if (word == 0 || (word & SL_ITEM_DELETED && cold->run == 0))
        return 0;
    return (uint32_t)cold->key_bytes + cold->value_bytes;
}

/* Add an item to an account if `sign` is 1, or subtract it if `sign` is -1. */
static inline void sl_account_add(struct sl_account *account, enum sl_key_class key_class,
                                  bool is_tombstone, uint32_t bytes, int sign)
{
    __atomic_store_n(&account->items, account->items + (uint32_t)sign, __ATOMIC_RELAXED);
    if (is_tombstone) {
        account->tombstones += (uint32_t)sign;
        return;
    }
    account->bytes += (uint32_t)sign * bytes;
    if (key_class == SL_KEY_ORDINARY)
        return;
    struct sl_class_usage *usage = &account->classes[key_class];
    usage->items = (uint16_t)(usage->items + sign);
    usage->bytes = (uint16_t)(usage->bytes + (uint32_t)sign * bytes);
}

/* Return true for a deletion in a log. An expired event is none, because it must be retained. */
static inline bool sl_items_is_tombstone(const struct sl_items_cold *cold)
{
    return cold->is_tombstone && cold->run != 0;
}

/* Return true if a record replaces a live value of the same size, so that no usage changes. */
static inline bool sl_items_is_same_size(const struct sl_state_record *record,
                                         const struct sl_items_cold *before, uint64_t stored_word)
{
    return sl_items_is_present(stored_word) &&
           sl_items_is_present(record->word | record->local_status) &&
           before->key_bytes == record->key_bytes && before->value_bytes == record->value_bytes;
}

void sl_items_init_cold(struct sl_items_cold *cold, const struct sl_state_record *record,
                        uint64_t now_ns);

/*
 * Store an item without checking quotas (see merge.h), and set ref->slot if it is new. `before` is
 * the cold record that it replaces, or NULL.
 */
enum sl_items_result sl_items_insert_or_replace(struct sl_engine *e, struct sl_items *items,
                                                struct sl_item_ref *ref,
                                                const struct sl_state_record *record,
                                                const struct sl_items_cold *before);
/* Report an item as erased and hide it from readers, but keep its record. */
void sl_items_hide(struct sl_engine *e, struct sl_items *items, uint32_t slot);

/* Report an item as expired, and hide it from readers. */
void sl_items_expire(struct sl_engine *e, struct sl_items *items, uint32_t slot);
/* Remove an item from the store. If it is present, report that as a change of this type. */
void sl_items_erase(struct sl_engine *e, struct sl_items *items, uint32_t slot,
                    enum sl_items_change_type type);

__END_DECLS
