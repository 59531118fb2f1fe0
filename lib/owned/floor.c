/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/owned/floor.h"

#include "lib/owned/owned_state.h"

static void begin(struct sl_engine *e, struct sl_owned *o)
{
    o->floor = sl_own_version(e, o);
    o->floor_next = o->owners[e->self_slot].first;
    sl_owned_hasten_sweep(e, o);
}

void sl_floor_check(struct sl_engine *e, struct sl_owned *o)
{
    if (o->config.kept_ms == 0 && o->floor == 0 && o->own_gone >= SL_FLOOR_GONE_MIN &&
        o->own_gone > o->own_live)
        begin(e, o);
}

void sl_floor_renew(struct sl_engine *e, struct sl_owned *o)
{
    SL_ASSERT(o->config.kept_ms == 0);
    if (o->owners[e->self_slot].first != 0)
        begin(e, o);
}

void sl_floor_heard(struct sl_engine *e, struct sl_owned *o, const struct sl_state_record *r)
{
    uint64_t version = sl_item_version(r->word);
    if (version < sl_owned_floor(o, e->self_id))
        return;
    if (version > o->version)
        o->version = version;
    if (o->floor <= version)
        begin(e, o);
}

/* New items are linked in front of floor_next, with greater versions, so they need not be seen.
 * false: there is no room now. */
static bool write_again(struct sl_engine *e, struct sl_owned *o, uint32_t slot)
{
    uint64_t id = sl_store_slot_id(&o->store, slot), word = sl_store_slot_word(&o->store, slot);
    if (word & SL_ITEM_DELETED || sl_item_version(word) > o->floor || id == e->self_id)
        return true;
    struct sl_state_record r = sl_owned_record(sl_owned_cold(o, slot, id, word), word, e->now_ns);
    r.word = sl_own_version(e, o) << SL_ITEM_STATUS_BITS;
    return sl_own_write(e, o, &r) == SL_OWNED_TAKEN;
}

static void finish(struct sl_engine *e, struct sl_owned *o)
{
    const struct sl_state_record floor = {.id = e->self_id,
                                          .word = o->floor << SL_ITEM_STATUS_BITS,
                                          .owner_id = e->self_id,
                                          .text = ""};
    if (sl_own_write(e, o, &floor) != SL_OWNED_TAKEN)
        return;
    o->floor = 0;
    sl_owners_note(e, o, e->self_slot);
}

bool sl_floor_sweep(struct sl_engine *e, struct sl_owned *o, uint32_t *items)
{
    if (o->floor == 0)
        return false;
    uint32_t cost = sl_own_write_items(e);
    for (; o->floor_next != 0 && *items > 0; *items -= *items < cost ? *items : cost) {
        if (!write_again(e, o, o->floor_next - 1))
            return true;
        o->floor_next = o->next_of_owner[o->floor_next - 1];
    }
    if (o->floor_next == 0 && *items > 0)
        finish(e, o);
    return o->floor != 0;
}
