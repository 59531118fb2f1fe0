/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/manifest.h"

#include "lib/gossip/items/items_state.h"

/*
 * A manifest (list of live keys) is split into parts. Keep them at most half full on average, so
 * that only one in 500 million overflows.
 */
uint32_t sl_manifest_part_bits_for_count(uint32_t live_items)
{
    uint32_t bits = 0;
    while (bits < SL_MANIFEST_BITS_MAX && live_items > (SL_MANIFEST_MARKS_MAX / 2u) << bits)
        bits++;
    return bits;
}

/* ---- Applying manifests ---- */

static bool find_manifest_part(const struct sl_items *items, uint64_t originator_id, uint32_t index,
                               struct sl_state_record *out)
{
    const uint64_t id = sl_manifest_part_id(&items->store.config.cluster, originator_id, index);
    uint64_t word;
    const struct sl_items_cold *cold = sl_items_find_cold_record(items, id, &word);
    if (cold == NULL || cold->key_bytes != 0 || cold->originator_id != originator_id)
        return false;
    *out = sl_items_to_record(cold, word, 0);
    return true;
}

static bool has_older_version(const struct sl_state_record *a, const struct sl_state_record *b)
{
    return sl_item_version(a->word) < sl_item_version(b->word);
}

/*
 * Read the number of manifest parts from part 0. Check the version of the part that covers the item
 * separately, because it may belong to a different manifest.
 */
bool sl_manifest_invalidates_item(const struct sl_items *items, const struct sl_state_record *item)
{
    struct sl_state_record first, part;
    if (!find_manifest_part(items, item->originator_id, 0, &first) ||
        !has_older_version(item, &first))
        return false;
    const uint32_t bits = sl_manifest_part_bits(&first);
    if (sl_state_record_is_manifest(item))
        return sl_manifest_part_index(item) >> bits != 0;
    return find_manifest_part(items, item->originator_id, sl_manifest_index_for_id(item->id, bits),
                              &part) &&
           has_older_version(item, &part) && sl_manifest_part_omits_item(&part, item->id);
}

/* ---- Building the local manifest ---- */

static void start_manifest(struct sl_engine *e, struct sl_items *items)
{
    struct sl_manifest *manifest = &items->manifest;
    const struct sl_originator *self = &items->originators[e->self_slot];
    manifest->version = sl_items_next_version(e, items);
    manifest->next = self->first;
    manifest->bits = sl_manifest_part_bits_for_count(self->live_count);
    manifest->parts_left = 1u << manifest->bits;
    SL_ASSERT(manifest->parts_left <= manifest->parts_max);
    for (uint32_t i = 0; i < manifest->parts_left; i++)
        manifest->parts[i].bytes =
            sl_manifest_write_header(manifest->parts[i].value, manifest->bits, i);
    sl_items_schedule_sweep(e, items);
}

/*
 * Do not start a manifest while a sweep of this node's items is pending. That sweep removes the
 * tombstones that the previous manifest covers.
 */
void sl_manifest_start_if_needed(struct sl_engine *e, struct sl_items *items)
{
    const struct sl_originator *self = &items->originators[e->self_slot];
    if (items->config.kept_ms == 0 && items->manifest.version == 0 &&
        items->local_tombstones >= SL_MANIFEST_TOMBSTONES_MIN &&
        items->local_tombstones > self->live_count &&
        !sl_originators_is_sweep_pending(items, e->self_slot))
        start_manifest(e, items);
}

void sl_manifest_republish_local_items(struct sl_engine *e, struct sl_items *items)
{
    SL_ASSERT(items->config.kept_ms == 0);
    if (items->originators[e->self_slot].first == 0)
        return;
    start_manifest(e, items);
    items->manifest.rewrite_below = items->manifest.version;
}

/*
 * The item is probably from this node's previous run, whose clock may have been ahead. Republish
 * the live keys with higher versions than the item's.
 */
void sl_manifest_supersede_item(struct sl_engine *e, struct sl_items *items,
                                const struct sl_state_record *record)
{
    const uint64_t version = sl_item_version(record->word);
    if (version > items->version)
        items->version = version;
    if (version < items->manifest.rewrite_below && items->manifest.version != 0)
        return;
    if (version >= items->manifest.rewrite_below)
        items->manifest.rewrite_below = version + 1;
    start_manifest(e, items);
}

/*
 * List a live key in the manifest part that covers its ID. If the part is full, republish the key
 * with a version newer than the manifest instead. Return false if the store has no space for a
 * rewrite.
 */
static bool add_item_to_manifest(struct sl_engine *e, struct sl_items *items, uint32_t slot,
                                 uint32_t *cost)
{
    const uint64_t id = sl_store_slot_id(&items->store, slot);
    const uint64_t word = sl_store_slot_word(&items->store, slot);
    struct sl_state_record record =
        sl_items_to_record(sl_items_cold(items, slot, id, word), word, e->now_ns);
    if (word & SL_ITEM_DELETED || sl_state_record_is_manifest(&record))
        return true;
    struct sl_manifest_part *part =
        &items->manifest.parts[sl_manifest_index_for_id(id, items->manifest.bits)];
    const bool has_space = part->bytes < sizeof(part->value);
    if (!has_space || sl_item_version(word) < items->manifest.rewrite_below) {
        *cost = sl_items_publish_cost(e);
        record.word = sl_items_next_version(e, items) << SL_ITEM_STATUS_BITS;
        if (sl_items_publish(e, items, &record) != SL_ITEMS_STORED)
            return false;
    }
    if (has_space)
        part->bytes += sl_manifest_write_entry(part->value + part->bytes, id);
    return true;
}

/*
 * Add the next local item to the manifest. Items created since the manifest was started are not
 * visited, because they are newer than it and need no entry.
 */
static bool add_next_item_to_manifest(struct sl_engine *e, struct sl_items *items, uint32_t *cost)
{
    if (!add_item_to_manifest(e, items, items->manifest.next - 1, cost))
        return false;
    items->manifest.next = items->next_by_originator[items->manifest.next - 1];
    return true;
}

/* Publish the next part of the manifest. Return false if the store has no space for it. */
static bool publish_manifest_part(struct sl_engine *e, struct sl_items *items, uint32_t *cost)
{
    struct sl_manifest *manifest = &items->manifest;
    const uint32_t index = manifest->parts_left - 1;
    const struct sl_state_record part = {.id = sl_manifest_part_id(&e->cluster, e->self_id, index),
                                         .word = manifest->version << SL_ITEM_STATUS_BITS,
                                         .originator_id = e->self_id,
                                         .value_bytes = manifest->parts[index].bytes,
                                         .text = (const char *)manifest->parts[index].value};
    *cost = sl_items_publish_cost(e);
    if (sl_items_publish(e, items, &part) != SL_ITEMS_STORED)
        return false;
    if (--manifest->parts_left == 0) {
        manifest->version = 0;
        sl_originators_schedule_sweep(e, items, e->self_slot);
    }
    return true;
}

bool sl_manifest_sweep(struct sl_engine *e, struct sl_items *items, uint32_t *work_left)
{
    while (items->manifest.version != 0 && *work_left > 0) {
        uint32_t cost = 1;
        if (!(items->manifest.next != 0 ? add_next_item_to_manifest(e, items, &cost)
                                        : publish_manifest_part(e, items, &cost)))
            break;
        *work_left -= *work_left < cost ? *work_left : cost;
    }
    return items->manifest.version != 0;
}
