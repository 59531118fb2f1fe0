/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/record.h"

#include "lib/gossip/node/core.h"

struct sl_state_record sl_owned_record(const struct sl_owned_cold *cold, uint64_t word,
                                       uint64_t now_ns)
{
    bool is_deleted = (word & SL_ITEM_DELETED) != 0;
    bool is_expired = is_deleted && cold->has_ttl; /* the owner did not sign the expiry */
    return (struct sl_state_record){
        .id = cold->id,
        .word = word & ~(uint64_t)SL_ITEM_HIDDEN,
        .owner_id = cold->owner_id,
        .left_ms = cold->has_ttl ? sl_owned_left_ms(cold, now_ns) : 0,
        .hops = cold->hops,
        .key_bytes = is_expired ? 0 : cold->key_bytes,
        .value_bytes = is_deleted ? 0 : cold->value_bytes,
        .has_ttl = cold->has_ttl && !is_deleted,
        .is_number = cold->is_number && !is_deleted,
        .text = cold->text,
        .tail = cold->is_signed && !is_expired
                    ? (const uint8_t *)cold->text + cold->key_bytes + cold->value_bytes
                    : NULL,
    };
}

/* The writer changes record and word one after the other, so both are read again until they belong
 * together. */
const struct sl_owned_cold *sl_owned_read(const struct sl_owned *o, uint64_t id, uint64_t *word)
{
    sl_store_prefetch_item(&o->store, id); /* cell and slot lie apart */
    for (;;) {
        uint32_t slot = sl_store_find(&o->store, id, word);
        if (slot == SL_SLOT_NONE || *word & SL_ITEM_DELETED)
            return NULL;
        const struct sl_owned_cold *cold = sl_owned_cold(o, slot, id, *word);
        if (cold != NULL && cold->version_low == (uint32_t)sl_item_version(*word))
            return cold;
    }
}

uint32_t sl_owned_write_slot(const struct sl_engine *e, const struct sl_owned *o, uint32_t slot,
                             uint8_t *out, uint32_t room_bytes)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    const struct sl_owned_cold *cold = sl_owned_cold(o, slot, id, word);
    struct sl_state_record record = sl_owned_record(cold, word, e->now_ns);
    return sl_state_record_write(out, room_bytes, o->config.record_type, &record);
}

uint32_t sl_owned_write_item(const struct sl_store *store, const struct sl_item *item,
                             uint64_t self_id, uint8_t *out, uint32_t room_bytes)
{
    (void)self_id;
    const struct sl_owned *o = (const struct sl_owned *)(const void *)store;
    const struct sl_owned_cold *cold = sl_owned_cold(o, item->slot, item->id, item->word);
    uint64_t now_ns = __atomic_load_n(&o->clock_ns, __ATOMIC_RELAXED);
    if (cold == NULL)
        return 0;
    struct sl_state_record record = sl_owned_record(cold, item->word, now_ns);
    return sl_state_record_write(out, room_bytes, o->config.record_type, &record);
}
