/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/tables/contents.h"

#include <errno.h>

#include "lib/gossip/feed/watch.h"
#include "lib/gossip/items/convert.h"
#include "lib/gossip/items/item.h"
#include "lib/gossip/node/core.h"

/*
 * Tombstones per key of the quota. A standby that misses one must read the whole log again. With
 * half as many as keys, none is displaced during a transfer that can keep up with the writes.
 */
#define KEYS_PER_TOMBSTONE 2
#define TOMBSTONES_MIN     256
/* A compacted log can have a key before the deletion that made space for it. */
#define HEADROOM_SHARE     4
/* Slots and bytes for entries that await an RCU grace period: a few milliseconds at full speed. */
#define SPARE_SLOTS        8192
#define SPARE_BYTES        (1u << 20)
#define LOAD_PERCENT       60
/* Entries that one write may erase to make space, which bounds its latency. */
#define DISPLACED_MAX      64

static size_t cold_bytes(const void *cold)
{
    return sl_items_cold_record_bytes(cold);
}

static const struct sl_kind entry_kind = {
    .tombstone_bits = SL_ITEM_STATUS,
    .status_bits = SL_ITEM_STATUS_BITS,
    .cold_bytes = cold_bytes,
};

static uint32_t max_entries(const struct sl_contents *contents)
{
    return contents->max_keys + contents->tombstones_max;
}

static uint64_t max_bytes_with_headroom(const struct sl_contents *contents)
{
    return contents->max_bytes + contents->max_bytes / HEADROOM_SHARE;
}

bool sl_contents_create(struct sl_engine *e, struct sl_contents *contents, struct sl_arena *arena)
{
    contents->tombstones_max = SL_MAX(contents->max_keys / KEYS_PER_TOMBSTONE, TOMBSTONES_MIN);
    const uint32_t slots = max_entries(contents) + SPARE_SLOTS;
    const uint64_t text_bytes =
        max_bytes_with_headroom(contents) + (uint64_t)contents->tombstones_max * SL_KEY_BYTES_MAX;
    const struct sl_store_config config = {
        .kind = &entry_kind,
        .cluster = e->cluster,
        .max_items = slots,
        .load_percent = LOAD_PERCENT,
        .cold_bytes_mean =
            (uint32_t)(text_bytes / slots + sizeof(struct sl_items_cold) + SL_COLD_UNIT_BYTES),
        .cold_bytes_max = SL_ITEMS_COLD_BYTES_MAX,
        .cold_bytes_spare = SPARE_BYTES,
        .index = &contents->store, /* anti-entropy never compares it, so it needs no hash sums */
        .retire = e->host.retire,
        .retire_host = e->host.context,
    };
    (void)sl_store_create(&contents->store, arena, &config);
    contents->order.store = &contents->store;
    contents->order.nodes = sl_arena_alloc(arena, slots, sizeof(*contents->order.nodes));
    contents->tombstones =
        sl_arena_alloc(arena, contents->tombstones_max, sizeof(*contents->tombstones));
    contents->expires_ms = sl_arena_alloc(arena, slots, sizeof(*contents->expires_ms));
    return contents->expires_ms != NULL;
}

/* ---- Accounting ---- */

static uint32_t text_bytes(const struct sl_items_cold *cold)
{
    return cold == NULL || cold->is_tombstone ? 0 : (uint32_t)cold->key_bytes + cold->value_bytes;
}

static void link_entry(struct sl_contents *contents, uint32_t slot, bool is_absent)
{
    sl_order_insert(&contents->order, is_absent ? &contents->absent : &contents->log, slot,
                    is_absent);
    contents->digest += is_absent ? 0 : sl_contents_cold(contents, slot)->hash;
}

/* `cold` is the record that was linked, which may already have been replaced. */
static void unlink_entry(struct sl_contents *contents, uint32_t slot,
                         const struct sl_items_cold *cold)
{
    const bool is_absent = sl_contents_is_absent(contents, slot);
    sl_order_remove(&contents->order, is_absent ? &contents->absent : &contents->log, slot);
    contents->digest -= is_absent ? 0 : cold->hash;
}

void sl_contents_set_absent(struct sl_contents *contents, uint32_t slot, bool is_absent)
{
    unlink_entry(contents, slot, sl_contents_cold(contents, slot));
    link_entry(contents, slot, is_absent);
}

/* Account for a slot's change from one record to another. Either may be NULL. */
static void count_change(struct sl_contents *contents, uint32_t slot,
                         const struct sl_items_cold *before, const struct sl_items_cold *after)
{
    __atomic_store_n(&contents->bytes, contents->bytes - text_bytes(before) + text_bytes(after),
                     __ATOMIC_RELAXED);
    const bool did_expire = text_bytes(before) != 0 && before->has_ttl;
    const bool expires = text_bytes(after) != 0 && after->has_ttl;
    contents->expiring_count += (uint32_t)expires - did_expire;
    if (expires || did_expire)
        contents->expires_ms[slot] = expires ? after->expires_ms | 1 : 0;
}

/* Tell the subscribers about a change of a key's value. Either record may be NULL. */
static void report_change(struct sl_engine *e, const struct sl_items_cold *before,
                          const struct sl_items_cold *after, uint64_t word,
                          enum sl_change_cause cause)
{
    const bool existed = text_bytes(before) != 0, exists = text_bytes(after) != 0;
    if (sl_watches_is_empty(&e->watches) || (!existed && !exists) ||
        (existed && exists && sl_items_have_same_value(before, after)))
        return;
    enum sl_node_change_type type = SL_NODE_CHANGE_SET;
    if (!exists)
        type = after != NULL && after->has_ttl ? SL_NODE_CHANGE_EXPIRED : SL_NODE_CHANGE_DELETED;
    const struct sl_items_cold *cold = exists ? after : before;
    struct sl_kv_item item;
    sl_items_copy_metadata(cold, word, e->now_ns, &item);
    item.value_bytes = exists ? item.value_bytes : 0;
    item.is_own_write = cause == SL_CAUSE_WRITE;
    sl_watches_publish_change(&e->watches, type, sl_engine_wall_us(e) * 1000, &item,
                              cold->text + cold->key_bytes);
}

/* ---- Erasing ---- */

void sl_contents_erase(struct sl_engine *e, struct sl_contents *contents, uint32_t slot)
{
    const struct sl_items_cold *cold = sl_contents_cold(contents, slot);
    const uint64_t word = sl_store_slot_word(&contents->store, slot);
    unlink_entry(contents, slot, cold);
    count_change(contents, slot, cold, NULL);
    /* A subscriber that sees the change must no longer find the key. */
    sl_store_overwrite(&contents->store, slot, word | SL_ITEM_DELETED, 0);
    report_change(e, cold, NULL, word, SL_CAUSE_LOG);
    sl_store_erase(&contents->store, slot);
}

static void collect_tombstone(struct sl_engine *e, struct sl_contents *contents)
{
    const struct sl_tombstone_ref oldest = contents->tombstones[contents->first_tombstone];
    const uint64_t word = sl_store_slot_word(&contents->store, oldest.slot);
    contents->first_tombstone = (contents->first_tombstone + 1) % contents->tombstones_max;
    contents->tombstone_count--;
    if (word & SL_ITEM_DELETED && (uint32_t)sl_item_version(word) == oldest.version_low)
        sl_contents_erase(e, contents, oldest.slot);
}

static void add_tombstone(struct sl_engine *e, struct sl_contents *contents, uint32_t slot)
{
    const struct sl_tombstone_ref added = {slot, sl_contents_cold(contents, slot)->version_low};
    if (contents->tombstone_count == contents->tombstones_max)
        collect_tombstone(e, contents);
    const uint32_t end = contents->first_tombstone + contents->tombstone_count++;
    contents->tombstones[end % contents->tombstones_max] = added;
}

/* ---- Storing ---- */

static bool exceeds_quota(const struct sl_contents *contents, uint32_t old_bytes, uint32_t bytes)
{
    return bytes > old_bytes &&
           (contents->bytes + bytes - old_bytes > contents->max_bytes ||
            (old_bytes == 0 && contents->store.totals.live_count >= contents->max_keys));
}

/* Erase tombstones, and then the oldest absent keys, until an entry for `slot` fits. */
static int make_space(struct sl_engine *e, struct sl_contents *contents, uint32_t slot,
                      uint32_t added_bytes)
{
    for (uint32_t i = 0; i < DISPLACED_MAX; i++) {
        const bool lacks_slot =
            slot == SL_SLOT_NONE && contents->store.totals.item_count >= max_entries(contents);
        if (!lacks_slot && contents->bytes + added_bytes <= max_bytes_with_headroom(contents))
            return 0;
        uint32_t absent = sl_order_seek(&contents->order, &contents->absent, 0);
        if (absent != SL_SLOT_NONE && absent == slot)
            absent = sl_order_next(&contents->order, absent);
        if (lacks_slot && contents->tombstone_count > 0)
            collect_tombstone(e, contents);
        else if (absent != SL_SLOT_NONE)
            sl_contents_erase(e, contents, absent);
        else
            return -EDQUOT;
    }
    return -EAGAIN;
}

static void init_record(const struct sl_engine *e, const struct sl_contents *contents,
                        uint32_t reference, const struct sl_state_record *entry)
{
    struct sl_items_cold *cold = sl_cold_pool_ptr(&contents->store.pool, reference);
    sl_items_init_cold(cold, entry, e->now_ns);
    cold->is_in_table = true;
}

/* Publish an entry in a slot, or in a new one. Return that slot, or SL_SLOT_NONE. */
static uint32_t publish_entry(const struct sl_engine *e, struct sl_contents *contents,
                              uint32_t slot, const struct sl_state_record *entry)
{
    struct sl_store *store = &contents->store;
    const size_t bytes = sl_items_cold_bytes_needed(entry);
    if (slot == SL_SLOT_NONE) {
        struct sl_store_reservation reservation;
        if (sl_store_reserve(store, entry->id, bytes, &reservation) != 0)
            return SL_SLOT_NONE;
        init_record(e, contents, reservation.cold, entry);
        sl_store_add(store, &reservation, entry->id, entry->word);
        return reservation.slot;
    }
    const uint32_t reference = sl_store_cold_alloc(store, bytes);
    if (reference == 0)
        return SL_SLOT_NONE;
    init_record(e, contents, reference, entry);
    sl_store_cold_replace(store, slot, reference);
    sl_store_overwrite(store, slot, entry->word, 0);
    return slot;
}

int sl_contents_put(struct sl_engine *e, struct sl_contents *contents, uint32_t slot,
                    const struct sl_state_record *entry, enum sl_change_cause cause)
{
    const struct sl_items_cold *before = sl_contents_cold(contents, slot);
    const bool is_deletion = (entry->word & SL_ITEM_DELETED) != 0;
    const uint32_t old_bytes = text_bytes(before);
    const uint32_t bytes = is_deletion ? 0 : (uint32_t)entry->key_bytes + entry->value_bytes;
    if (cause == SL_CAUSE_WRITE && exceeds_quota(contents, old_bytes, bytes))
        return -EDQUOT;
    const int error = make_space(e, contents, slot, bytes - SL_MIN(bytes, old_bytes));
    if (error != 0)
        return error;
    slot = publish_entry(e, contents, slot, entry);
    if (slot == SL_SLOT_NONE)
        return -EAGAIN;

    const struct sl_items_cold *after = sl_contents_cold(contents, slot);
    if (before != NULL)
        unlink_entry(contents, slot, before);
    link_entry(contents, slot, false);
    count_change(contents, slot, before, after);
    report_change(e, before, after, entry->word, cause);
    if (is_deletion)
        add_tombstone(e, contents, slot);
    SL_STAT(e, table_updates);
    return 0;
}
