/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Key-value state (kv), built on the item store
 * (lib/gossip/items/items.h). The API is in lib/host/kv_state.h. Writes run on the engine thread.
 */
#include <stdint.h>
#include <string.h>

#include "lib/base/arena.h"
#include "lib/gossip/items/items.h"
#include "lib/host/kv_state.h"
#include "lib/host/node_access.h"

__BEGIN_DECLS

struct sl_engine;

/*
 * Create the kv store, if it is enabled, and the per-member service states. Return false if the
 * arena is too small or is only being sized.
 */
bool sl_kv_create(struct sl_engine *e, struct sl_arena *arena,
                  const struct sl_items_shared *shared);

/* Like sl_kv_set(), but without validation, so that it can write reserved keys. */
int sl_kv_write(struct sl_engine *e, uint64_t now_ns, const struct sl_kv_write *write);

/* ---- The members' side of the calls that lib/engine/keys.c directs ---- */

int sl_kv_write_own_batch(struct sl_engine *e, uint64_t now_ns, const void *batch, uint32_t bytes);
bool sl_kv_get_member_item(const struct sl_kv *kv, uint64_t id, uint64_t now_ns,
                           struct sl_kv_item *out);
bool sl_kv_get_member_key(const struct sl_kv *kv, uint64_t originator_id, const char *key,
                          size_t key_bytes, uint64_t now_ns, struct sl_kv_item *out);
void sl_kv_prefetch_member_items(const struct sl_kv *kv, const uint64_t *ids, uint32_t count);
uint32_t sl_kv_scan_member_ids(const struct sl_kv *kv, uint64_t *after_id,
                               uint64_t ids[SL_KV_BATCH_MAX]);
/* Like sl_kv_list(), by a walk over all items of the query's originator. */
uint32_t sl_kv_list_by_originator(const struct sl_kv *kv, const struct sl_kv_query *query,
                                  uint64_t now_ns, struct sl_kv_item *out, uint32_t count);

/* Two keys can have the same ID. */
static inline bool sl_kv_item_has_key(const struct sl_kv_item *item, const void *key,
                                      size_t key_bytes)
{
    return item->key_bytes == key_bytes && memcmp(item->key, key, key_bytes) == 0;
}

/**
 * Visit a member's tags in no particular order, and any other keys that were added before the
 * newest tag. `kv` may be NULL. Any thread can call this inside a read-side critical section.
 */
void sl_kv_for_each_tag(const struct sl_kv *kv, uint64_t originator_id, uint64_t now_ns,
                        void (*visit)(void *context, const struct sl_kv_item *item), void *context);

/* Like sl_kv_get_by_id(), but also find an item that is hidden because its writer has restarted. */
bool sl_kv_get_current_or_previous(const struct sl_kv *kv, uint64_t id, uint64_t now_ns,
                                   struct sl_kv_item *out);

__END_DECLS
