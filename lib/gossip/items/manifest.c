/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/manifest.h"

#include "lib/gossip/items/owned_state.h"

/* Parts are half full on average at most. Then one of 500 million has too little room. */
uint32_t sl_manifest_bits(uint32_t live_items)
{
    uint32_t bits = 0;
    while (bits < SL_MANIFEST_BITS_MAX && live_items > (SL_MANIFEST_MARKS_MAX / 2u) << bits)
        bits++;
    return bits;
}

/* ---- any owner's floor ---- */

/* false: this node does not hold that part. */
static bool find_part(const struct sl_owned *o, uint64_t owner_id, uint32_t index,
                      struct sl_state_record *out)
{
    const uint64_t id = sl_manifest_part_id(&o->store.config.cluster, owner_id, index);
    uint64_t word;
    const struct sl_owned_cold *cold = sl_owned_read(o, id, &word);
    if (cold == NULL || cold->key_bytes != 0 || cold->owner_id != owner_id)
        return false;
    *out = sl_owned_record(cold, word, 0);
    return true;
}

static bool is_older(const struct sl_state_record *a, const struct sl_state_record *b)
{
    return sl_item_version(a->word) < sl_item_version(b->word);
}

/* Part 0 says how many parts there are. The one that is held may be of another floor. */
bool sl_manifest_voids(const struct sl_owned *o, const struct sl_state_record *item)
{
    struct sl_state_record first, part;
    if (!find_part(o, item->owner_id, 0, &first) || !is_older(item, &first))
        return false;
    const uint32_t bits = sl_manifest_part_bits(&first);
    if (sl_state_record_is_manifest(item))
        return sl_manifest_part_index(item) >> bits != 0;
    return find_part(o, item->owner_id, sl_manifest_index_of(item->id, bits), &part) &&
           is_older(item, &part) && sl_manifest_part_omits(&part, item->id);
}

/* ---- this node's floor ---- */

static void begin(struct sl_engine *e, struct sl_owned *o)
{
    struct sl_manifest *f = &o->floor;
    const struct sl_owner *self = &o->owners[e->self_slot];
    f->version = sl_own_version(e, o);
    f->next = self->first;
    f->bits = sl_manifest_bits(self->live_count);
    f->parts_left = 1u << f->bits;
    SL_ASSERT(f->parts_left <= f->parts_most);
    for (uint32_t i = 0; i < f->parts_left; i++)
        f->parts[i].bytes = sl_manifest_part_begin(f->parts[i].value, f->bits, i);
    sl_owned_hasten_sweep(e, o);
}

/* The items below the last floor count as gone until they are swept. */
void sl_manifest_check(struct sl_engine *e, struct sl_owned *o)
{
    const struct sl_owner *self = &o->owners[e->self_slot];
    if (o->config.kept_ms == 0 && o->floor.version == 0 && o->own_gone >= SL_MANIFEST_GONE_MIN &&
        o->own_gone > self->live_count && !sl_owners_is_due(o, e->self_slot))
        begin(e, o);
}

void sl_manifest_renew(struct sl_engine *e, struct sl_owned *o)
{
    SL_ASSERT(o->config.kept_ms == 0);
    if (o->owners[e->self_slot].first == 0)
        return;
    begin(e, o);
    o->floor.rewrite_below = o->floor.version;
}

/* If this life's clock is behind that of the last one, its keys have to overtake the old ones. */
void sl_manifest_heard(struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *r)
{
    const uint64_t version = sl_item_version(r->word);
    if (version > o->version)
        o->version = version;
    if (version < o->floor.rewrite_below && o->floor.version != 0)
        return;
    if (version >= o->floor.rewrite_below)
        o->floor.rewrite_below = version + 1;
    begin(e, o);
}

/* Lists a live key. One for which its part has no room stays above the floor by a new version.
 * false: there is no room to write it now. */
static bool list(struct sl_engine *e, struct sl_owned *o, uint32_t slot, uint32_t *cost)
{
    const uint64_t id = sl_store_slot_id(&o->store, slot);
    const uint64_t word = sl_store_slot_word(&o->store, slot);
    struct sl_state_record r = sl_owned_record(sl_owned_cold(o, slot, id, word), word, e->now_ns);
    if (word & SL_ITEM_DELETED || sl_state_record_is_manifest(&r))
        return true;
    struct sl_manifest_part *part = &o->floor.parts[sl_manifest_index_of(id, o->floor.bits)];
    const bool has_room = part->bytes < sizeof(part->value);
    if (!has_room || sl_item_version(word) < o->floor.rewrite_below) {
        *cost = sl_own_write_items(e);
        r.word = sl_own_version(e, o) << SL_ITEM_STATUS_BITS;
        if (sl_own_write(e, o, &r) != SL_OWNED_TAKEN)
            return false;
    }
    if (has_room)
        part->bytes += sl_manifest_mark_write(part->value + part->bytes, id);
    return true;
}

/* New items are linked in front of floor.next, with greater versions, so they need no mark. */
static bool list_next(struct sl_engine *e, struct sl_owned *o, uint32_t *cost)
{
    if (!list(e, o, o->floor.next - 1, cost))
        return false;
    o->floor.next = o->next_of_owner[o->floor.next - 1];
    return true;
}

/* false: there is no room now. */
static bool write_part(struct sl_engine *e, struct sl_owned *o, uint32_t *cost)
{
    struct sl_manifest *f = &o->floor;
    const uint32_t index = f->parts_left - 1;
    const struct sl_state_record part = {.id = sl_manifest_part_id(&e->cluster, e->self_id, index),
                                         .word = f->version << SL_ITEM_STATUS_BITS,
                                         .owner_id = e->self_id,
                                         .value_bytes = f->parts[index].bytes,
                                         .text = (const char *)f->parts[index].value};
    *cost = sl_own_write_items(e);
    if (sl_own_write(e, o, &part) != SL_OWNED_TAKEN)
        return false;
    if (--f->parts_left == 0) {
        f->version = 0;
        sl_owners_note(e, o, e->self_slot);
    }
    return true;
}

bool sl_manifest_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items)
{
    while (o->floor.version != 0 && *items > 0) {
        uint32_t cost = 1;
        if (!(o->floor.next != 0 ? list_next(e, o, &cost) : write_part(e, o, &cost)))
            break;
        *items -= *items < cost ? *items : cost;
    }
    return o->floor.version != 0;
}
