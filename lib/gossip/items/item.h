/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The life of an item in its store: written, expired, forgotten. All counts of items and bytes, and
 * the reports to the kind, follow from here. One thread. */
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

/* Why an item was refused; each is a drop counter. */
enum sl_owned_result {
    SL_OWNED_TAKEN,
    SL_OWNED_OWNER_FULL, /* its owner has as many items or bytes as one may have */
    SL_OWNED_FULL,
    SL_OWNED_NO_ROOM, /* there is no room until a grace period ends */
    SL_OWNED_FOREIGN, /* the id is another item's */
};

/* Is there an item, and is it not deleted? */
static inline uint32_t sl_owned_is_kept(uint64_t word)
{
    return word != 0 && !(word & SL_ITEM_DELETED);
}

/* 1 for a live key; 0 for an unknown item (word 0), a deleted one, or a part of a floor. */
static inline uint32_t sl_owned_is_live_key(const struct sl_owned_cold *cold, uint64_t word)
{
    return sl_owned_is_kept(word) && cold->key_bytes != 0;
}

/* Bytes of an item's key and value that count towards limits. A deleted item keeps its key, and an
 * expired one nothing. */
static inline uint32_t sl_owned_text_bytes(const struct sl_owned_cold *cold, uint64_t word)
{
    if (word == 0 || cold->key_bytes == 0 || (word & SL_ITEM_DELETED && cold->has_ttl))
        return 0;
    return (uint32_t)cold->key_bytes + cold->value_bytes;
}

/* What the item adds to its owner's `digest`. */
static inline uint32_t sl_owned_digest(const struct sl_engine *e, const struct sl_owned *o,
                                       const struct sl_owned_cold *cold, uint64_t word)
{
    return o->config.digest_of != NULL && sl_owned_is_kept(word) ? o->config.digest_of(e, cold) : 0;
}

/* Writes a cold record. */
void sl_owned_fill(struct sl_owned_cold *cold, const struct sl_state_record *r, uint64_t now_ns);

/* Writes an item for which its owner has room (merge.h). A new one gets its slot. before: the
 * record that it replaces, or NULL. */
enum sl_owned_result sl_owned_write(struct sl_engine *e, struct sl_owned *o,
                                    struct sl_owned_place *place,
                                    const struct sl_state_record *record,
                                    const struct sl_owned_cold *before);
/* The item's time is over: it counts as deleted. */
void sl_owned_expire(struct sl_engine *e, struct sl_owned *o, uint32_t slot);
/* Forgets an item, which its owner's list no longer has. */
void sl_owned_forget(struct sl_engine *e, struct sl_owned *o, uint32_t slot);

/* ---- records of what this node holds of an item ---- */

/* Its text points into the cold record. */
struct sl_state_record sl_owned_record(const struct sl_owned_cold *cold, uint64_t word,
                                       uint64_t now_ns);

/* Can this node pass the record on, in every type of frame? */
bool sl_owned_fits_frame(const struct sl_engine *e, const struct sl_state_record *r,
                         bool is_signed);

/* The cold record of an item, and its word. NULL: it is not known, or deleted. Any thread inside a
 * read-side critical section. */
const struct sl_owned_cold *sl_owned_read(const struct sl_owned *o, uint64_t id, uint64_t *word);

/* Writes the record of a known item. Returns its bytes; 0: no room. The engine's thread. */
uint32_t sl_owned_write_slot(const struct sl_engine *e, const struct sl_owned *o, uint32_t slot,
                             uint8_t *out, uint32_t room_bytes);
/* The `write` of struct sl_kind. */
uint32_t sl_owned_write_item(const struct sl_store *store, const struct sl_item *item,
                             uint64_t self_id, uint64_t now_ns, uint8_t *out, uint32_t room_bytes);

__END_DECLS
