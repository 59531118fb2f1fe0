/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Records of what this node holds of an item. */
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

/* Its text points into the cold record. */
struct sl_state_record sl_owned_record(const struct sl_owned_cold *cold, uint64_t word,
                                       uint64_t now_ns);

/* The cold record of an item, and its word. NULL: it is not known, or deleted. Any thread inside a
 * read-side critical section. */
const struct sl_owned_cold *sl_owned_read(const struct sl_owned *o, uint64_t id, uint64_t *word);

/* Writes the record of a known item. Returns its bytes; 0: no room. The engine's thread. */
uint32_t sl_owned_write_slot(const struct sl_engine *e, const struct sl_owned *o, uint32_t slot,
                             uint8_t *out, uint32_t room_bytes);
/* The `write` of struct sl_kind. */
uint32_t sl_owned_write_item(const struct sl_store *store, const struct sl_item *item,
                             uint64_t self_id, uint8_t *out, uint32_t room_bytes);

__END_DECLS
