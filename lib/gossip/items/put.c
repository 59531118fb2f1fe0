/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/put.h"

#include "lib/gossip/items/owned_state.h"

/* An owner's floor makes room, so it must not be refused. A true one has a part for 22 keys or
 * more; further parts get no more room than keys do. */
#define KEYS_PER_PART 16

static bool is_urgent(const struct sl_owned *o, const struct sl_owner *owner,
                      const struct sl_state_record *r)
{
    if (sl_state_record_is_floor(r))
        return sl_floor_part_index(r) * KEYS_PER_PART <= owner->item_count;
    return o->config.is_urgent != NULL && o->config.is_urgent(r->text, r->key_bytes);
}

/* Deleted items get as much room again, because the owner raises its floor once there are more of
 * them than live ones. The floor itself needs room, too. Kinds whose items are forgotten after
 * kept_ms get no extra room. */
static uint32_t deleted_most(const struct sl_owned *o)
{
    return o->config.kept_ms == 0
               ? o->config.max_items_each + SL_FLOOR_GONE_MIN + o->floor.parts_most
               : 0;
}

static bool owner_has_room(const struct sl_owned *o, const struct sl_owner *owner,
                           const struct sl_state_record *r, uint64_t held, uint32_t before_bytes)
{
    uint32_t after_bytes = (uint32_t)r->key_bytes + r->value_bytes;
    uint32_t most = o->config.max_items_each;
    bool grows = after_bytes > before_bytes,
         revives = sl_owned_is_kept(r->word) && !sl_owned_is_kept(held);
    if (sl_state_record_is_floor(r))
        return sl_floor_part_index(r) < o->floor.parts_most;
    if (is_urgent(o, owner, r))
        most += o->config.urgent_items;
    else if (grows && owner->bytes - before_bytes + after_bytes > o->config.bytes_each)
        return false;
    return (!revives || owner->live_count < most) &&
           (held != 0 || owner->item_count < most + deleted_most(o));
}

/* A few members, perhaps invented ones, can fill a store. So there is extra room for members that
 * have very little in it. */
static bool has_little(const struct sl_owned *o, const struct sl_owner *owner,
                       const struct sl_state_record *r, uint64_t held, uint32_t before_bytes)
{
    const uint32_t bytes = owner->bytes - before_bytes + r->key_bytes + r->value_bytes;
    return o->config.sole_owner_id == 0 && !sl_state_record_is_floor(r) &&
           bytes <= SL_OWNED_LITTLE_BYTES &&
           owner->live_count + !sl_owned_is_kept(held) <= SL_OWNED_LITTLE_ITEMS;
}

/* The rest of the store's room is for urgent items, and for what is replaced. */
static bool store_has_room(const struct sl_owned *o, const struct sl_state_record *r, uint64_t held,
                           uint32_t before_bytes, bool is_of_little)
{
    const uint64_t more = is_of_little ? SL_OWNED_LITTLE_SHARE : UINT64_MAX;
    uint64_t items = o->store.totals.item_count + (held == 0);
    uint64_t text_bytes = o->text_bytes - before_bytes + r->key_bytes + r->value_bytes;
    bool grows = held == 0 || (uint32_t)r->key_bytes + r->value_bytes > before_bytes;
    return !grows || (items <= o->config.max_items + o->config.max_items / more &&
                      text_bytes + items * sizeof(struct sl_owned_cold) <=
                          o->config.bytes + o->config.bytes / more);
}

enum sl_owned_result sl_owned_put(struct sl_engine *e, struct sl_owned *o,
                                  struct sl_owned_place *at, const struct sl_state_record *r)
{
    SL_ASSERT(r->word > at->held);
    const struct sl_owned_cold *before =
        at->slot == SL_SLOT_NONE ? NULL : sl_owned_cold(o, at->slot, r->id, at->held);
    if (before != NULL && before->owner_id != r->owner_id)
        return SL_OWNED_FOREIGN;
    uint32_t before_bytes = sl_owned_text_bytes(before, at->held);
    const struct sl_owner *owner = &o->owners[at->owner_slot];
    if (!owner_has_room(o, owner, r, at->held, before_bytes))
        return SL_OWNED_OWNER_FULL;
    /* The slot may be listed for a later time: that of the last version, or of a forgotten item. */
    const bool is_renewed = r->has_ttl && sl_owned_is_kept(at->held) && before->has_ttl &&
                            sl_owned_left_ms(before, e->now_ns) <= r->left_ms;
    enum sl_owned_result result = SL_OWNED_FULL;
    /* A full store must not keep a new member's tags out, because it is not up without them. */
    const bool is_pending =
        o->config.kind == SL_STORE_SOFT && e->pending.states[at->owner_slot] != SL_PENDING_NOT;
    if (is_urgent(o, owner, r) ||
        store_has_room(o, r, at->held, before_bytes,
                       is_pending || has_little(o, owner, r, at->held, before_bytes)))
        result = sl_owned_write(e, o, at, r, before);
    if (result != SL_OWNED_TAKEN) {
        sl_eviction_begin(e, o);
        return sl_owners_are_due(o) ? SL_OWNED_NO_ROOM : result;
    }
    if (r->has_ttl && !is_renewed)
        sl_expiry_remove(o, at->slot);
    if (r->has_ttl)
        sl_expiry_add(e, o, at->slot, r->left_ms);
    return SL_OWNED_TAKEN;
}
