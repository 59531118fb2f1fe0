/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/manifest.h"

#include "lib/gossip/items/items_state.h"

/* Keep parts at most half full on average, so that only one in 500 million overflows. */
uint32_t sl_manifest_part_bits_for_count(uint32_t live_items)
{
    uint32_t bits = 0;
    while (bits < SL_MANIFEST_BITS_MAX && live_items > (SL_MANIFEST_MARKS_MAX / 2u) << bits)
        bits++;
    return bits;
}

/* ---- Applying manifests ---- */

static bool find_part(const struct sl_items *o, uint64_t originator_id, uint32_t index,
                      struct sl_state_record *out)
{
    const uint64_t id = sl_manifest_part_id(&o->store.config.cluster, originator_id, index);
    uint64_t word;
    const struct sl_items_cold *cold = sl_items_find_cold_record(o, id, &word);
    if (cold == NULL || cold->key_bytes != 0 || cold->originator_id != originator_id)
        return false;
    *out = sl_items_to_record(cold, word, 0);
    return true;
}

static bool is_older(const struct sl_state_record *a, const struct sl_state_record *b)
{
    return sl_item_version(a->word) < sl_item_version(b->word);
}

/*
 * Read the number of manifest parts from part 0. Check the version of the part that covers the item
 * separately, because it may belong to a different manifest.
 */
bool sl_manifest_invalidates(const struct sl_items *o, const struct sl_state_record *item)
{
    struct sl_state_record first, part;
    if (!find_part(o, item->originator_id, 0, &first) || !is_older(item, &first))
        return false;
    const uint32_t bits = sl_manifest_part_bits(&first);
    if (sl_state_record_is_manifest(item))
        return sl_manifest_part_index(item) >> bits != 0;
    return find_part(o, item->originator_id, sl_manifest_index_for_id(item->id, bits), &part) &&
           is_older(item, &part) && sl_manifest_part_omits(&part, item->id);
}

/* ---- Building the local manifest ---- */

static void start_manifest(struct sl_engine *e, struct sl_items *o)
{
    struct sl_manifest *manifest = &o->manifest;
    const struct sl_originator *self = &o->originators[e->self_slot];
    manifest->version = sl_items_next_version(e, o);
    manifest->next = self->first;
    manifest->bits = sl_manifest_part_bits_for_count(self->live_count);
    manifest->parts_left = 1u << manifest->bits;
    SL_ASSERT(manifest->parts_left <= manifest->parts_max);
    for (uint32_t i = 0; i < manifest->parts_left; i++)
        manifest->parts[i].bytes =
            sl_manifest_write_header(manifest->parts[i].value, manifest->bits, i);
    sl_items_schedule_sweep(e, o);
}

/*
 * Do not start a manifest while a sweep of this node's items is pending. That sweep removes the
 * tombstones that the previous manifest covers.
 */
void sl_manifest_start_if_needed(struct sl_engine *e, struct sl_items *o)
{
    const struct sl_originator *self = &o->originators[e->self_slot];
    if (o->config.kept_ms == 0 && o->manifest.version == 0 &&
        o->local_tombstones >= SL_MANIFEST_GONE_MIN && o->local_tombstones > self->live_count &&
        !sl_originators_is_sweep_pending(o, e->self_slot))
        start_manifest(e, o);
}

void sl_manifest_republish_all(struct sl_engine *e, struct sl_items *o)
{
    SL_ASSERT(o->config.kept_ms == 0);
    if (o->originators[e->self_slot].first == 0)
        return;
    start_manifest(e, o);
    o->manifest.rewrite_below = o->manifest.version;
}

/* The previous run's clock may have been ahead, so republish live keys above its versions. */
void sl_manifest_supersede_item(struct sl_engine *e, struct sl_items *o,
                                const struct sl_state_record *r)
{
    const uint64_t version = sl_item_version(r->word);
    if (version > o->version)
        o->version = version;
    if (version < o->manifest.rewrite_below && o->manifest.version != 0)
        return;
    if (version >= o->manifest.rewrite_below)
        o->manifest.rewrite_below = version + 1;
    start_manifest(e, o);
}

/*
 * Add a live key to its part. If the part is full, republish the key with a version newer than the
 * manifest instead. Return false if the store has no space for a rewrite.
 */
static bool add_item_to_manifest(struct sl_engine *e, struct sl_items *o, uint32_t slot,
                                 uint32_t *cost)
{
    const uint64_t id = sl_store_slot_id(&o->store, slot);
    const uint64_t word = sl_store_slot_word(&o->store, slot);
    struct sl_state_record r =
        sl_items_to_record(sl_items_cold(o, slot, id, word), word, e->now_ns);
    if (word & SL_ITEM_DELETED || sl_state_record_is_manifest(&r))
        return true;
    struct sl_manifest_part *part =
        &o->manifest.parts[sl_manifest_index_for_id(id, o->manifest.bits)];
    const bool fits = part->bytes < sizeof(part->value);
    if (!fits || sl_item_version(word) < o->manifest.rewrite_below) {
        *cost = sl_items_publish_cost(e);
        r.word = sl_items_next_version(e, o) << SL_ITEM_STATUS_BITS;
        if (sl_items_publish(e, o, &r) != SL_ITEMS_STORED)
            return false;
    }
    if (fits)
        part->bytes += sl_manifest_write_entry(part->value + part->bytes, id);
    return true;
}

/*
 * Add the next local item to the manifest. Items created since the manifest was started are not
 * visited, because they are newer than it and need no entry.
 */
static bool add_next_item_to_manifest(struct sl_engine *e, struct sl_items *o, uint32_t *cost)
{
    if (!add_item_to_manifest(e, o, o->manifest.next - 1, cost))
        return false;
    o->manifest.next = o->next_by_originator[o->manifest.next - 1];
    return true;
}

/* Publish the next part of the manifest. Return false if the store has no space for it. */
static bool write_part(struct sl_engine *e, struct sl_items *o, uint32_t *cost)
{
    struct sl_manifest *manifest = &o->manifest;
    const uint32_t index = manifest->parts_left - 1;
    const struct sl_state_record part = {.id = sl_manifest_part_id(&e->cluster, e->self_id, index),
                                         .word = manifest->version << SL_ITEM_STATUS_BITS,
                                         .originator_id = e->self_id,
                                         .value_bytes = manifest->parts[index].bytes,
                                         .text = (const char *)manifest->parts[index].value};
    *cost = sl_items_publish_cost(e);
    if (sl_items_publish(e, o, &part) != SL_ITEMS_STORED)
        return false;
    if (--manifest->parts_left == 0) {
        manifest->version = 0;
        sl_originators_schedule_sweep(e, o, e->self_slot);
    }
    return true;
}

bool sl_manifest_sweep(struct sl_engine *e, struct sl_items *o, uint32_t *items)
{
    while (o->manifest.version != 0 && *items > 0) {
        uint32_t cost = 1;
        if (!(o->manifest.next != 0 ? add_next_item_to_manifest(e, o, &cost)
                                    : write_part(e, o, &cost)))
            break;
        *items -= *items < cost ? *items : cost;
    }
    return o->manifest.version != 0;
}
