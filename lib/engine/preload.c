/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/engine/preload.h"

#include "lib/engine/engine_state.h"

static void enter_member_phase(struct sl_engine *e)
{
    e->validated_ns = 0;
    sl_join_transition(e, SL_JOIN_ON_BOOTSTRAP);
    e->up.slots_left = 0; /* emit no initial `up` events */
    sl_catchup_handle_bootstrap(e);
    if (e->logs != NULL)
        e->logs->catchup.has_started = true;
}

int sl_engine_preload(struct sl_engine *e, const struct sl_preload_member *members, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_preload_member *m = &members[i];
        uint32_t slot;
        if (m->id == e->self_id)
            continue;
        int error = sl_view_add(e->view, m->id, m->word, m->identity, &slot);
        if (error)
            return error;
        sl_view_mark_validated(e->view, slot);
        sl_engine_add_peer(e, slot);
        e->up.is_up[slot] = true;
    }
    e->up.is_up[e->self_slot] = true;
    enter_member_phase(e);
    return 0;
}

/*
 * Pick new members to probe when testing each zone's reachability, so that cloned engines do not
 * all probe the same ones.
 */
static void randomize_canaries(struct sl_engine *e)
{
    for (uint32_t zone = 1; zone < e->zones.count; zone++) {
        for (uint32_t i = 0; i < SL_ZONE_CANARIES; i++) {
            uint32_t slot = sl_select_zone_member(e, zone, SL_SLOT_NONE);
            if (slot != SL_SLOT_NONE)
                sl_zones_record_reply(&e->zones, slot);
        }
    }
}

void sl_engine_preload_clone(struct sl_engine *e, const struct sl_engine *other)
{
    uint64_t word;
    sl_view_finish_clone(e->view, other->view);
    sl_peers_finish_clone(&e->peers, &other->peers);
    sl_zones_finish_clone(&e->zones, &other->zones);
    e->self_slot = sl_view_find(e->view, e->self_id, &word);
    SL_ASSERT(e->self_slot != SL_SLOT_NONE && word == e->self_word);
    e->gossip->own_item = sl_item(SL_ITEM_MEMBER, e->self_slot);
    if (e->logs != NULL) { /* this node's log is the first, and is still empty */
        e->logs->writers[e->logs->own->writer_slot].open_index = 0;
        e->logs->writers[e->self_slot].open_index = 1;
        e->logs->own->writer_slot = e->self_slot;
    }
    sl_peers_remove(&e->peers, e->self_slot);
    sl_peers_add(&e->peers, other->self_slot, &e->random);
    sl_view_mark_validated(e->view, other->self_slot);
    randomize_canaries(e);
    enter_member_phase(e);
}

void sl_engine_preload_seeds(struct sl_engine *e, const struct sl_endpoint *seeds,
                             const uint64_t *ids, uint32_t count)
{
    struct sl_contact *contact = e->sync->contacts.all;
    SL_ASSERT(count <= SL_SEEDS_MAX);
    sl_contacts_set_seeds(e, seeds, count);
    for (uint32_t i = 0; i < count; i++) {
        if (!sl_self_has_endpoint(e, &seeds[i]))
            (contact++)->id = ids[i];
    }
}
