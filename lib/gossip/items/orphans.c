/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/items/orphans.h"

#include "lib/gossip/items/items_state.h"

/* Maximum items or member slots to visit at a time, which bounds the latency of a round. */
#define VISITS_MAX 256

/*
 * Frames per idle gossip interval that this node's summaries may solicit from a peer. Replies come
 * from many peers, so only the sender of the summaries can limit their total.
 */
#define SOLICITED_FRAMES 4

/*
 * Return true if the originator has departed and its items can be compared. Peers would reject the
 * items of a member whose certificate has expired.
 */
static bool has_comparable_orphans(const struct sl_engine *e, const struct sl_items *items,
                                   uint32_t slot)
{
    if (slot == SL_SLOT_NONE || slot == e->self_slot)
        return false;
    const struct sl_originator *originator = &items->originators[slot];
    return originator->first != 0 && !originator->is_evicted && !originator->needs_regossip &&
           !sl_items_is_originator_live(items, slot) &&
           !sl_engine_id_is_cert_expired(e, sl_store_slot_id(items->members, slot));
}

/* ---- Walking an originator's items ---- */

static struct sl_orphan_walk start_walk(const struct sl_items *items, uint32_t originator_slot)
{
    return (struct sl_orphan_walk){
        .originator_id = sl_store_slot_id(items->members, originator_slot),
        .next = items->originators[originator_slot].first,
    };
}

/* Return NULL if the slot is free. */
static const struct sl_items_cold *get_cold_record(const struct sl_items *items, uint32_t slot)
{
    const uint64_t word = sl_store_slot_word(&items->store, slot);
    return word == 0 ? NULL
                     : sl_items_cold(items, slot, sl_store_slot_id(&items->store, slot), word);
}

/* Return true if the walk can continue. End it if its originator or its next item is gone. */
static bool resume_walk(const struct sl_engine *e, const struct sl_items *items,
                        struct sl_orphan_walk *walk)
{
    if (walk->originator_id == 0)
        return false;
    bool is_valid =
        has_comparable_orphans(e, items, sl_items_find_originator(items, walk->originator_id));
    if (is_valid && walk->next != 0) {
        const struct sl_items_cold *cold = get_cold_record(items, walk->next - 1);
        is_valid = cold != NULL && cold->originator_id == walk->originator_id;
    }
    if (!is_valid)
        walk->originator_id = 0;
    return is_valid;
}

static void hash_next_items(const struct sl_items *items, struct sl_orphan_walk *walk)
{
    const struct sl_store *store = &items->store;
    for (uint32_t i = 0; i < VISITS_MAX && walk->next != 0; i++) {
        const uint32_t slot = walk->next - 1;
        const uint64_t word = sl_store_slot_word(store, slot);
        if (sl_items_is_present(word))
            walk->hash += sl_store_item_hash(store, sl_store_slot_id(store, slot), word);
        walk->next = items->next_by_originator[slot];
    }
}

/* ---- Sending summaries ---- */

static void start_next_summary(const struct sl_engine *e, struct sl_items *items)
{
    struct sl_orphans *orphans = &items->orphans;
    const struct sl_store *members = items->members;
    if (members->totals.live_count == members->totals.item_count ||
        items->store.totals.live_count == items->store.totals.item_count)
        return;
    for (uint32_t i = 0; i < VISITS_MAX && i < members->used_slots; i++) {
        /* The offset makes nodes summarize different originators at any one time. */
        const uint32_t slot =
            ((uint32_t)e->self_id + orphans->scanned_slots++) % members->used_slots;
        if (!has_comparable_orphans(e, items, slot))
            continue;
        const struct sl_originator *originator = &items->originators[slot];
        const uint64_t head_bytes = sl_state_record_bytes(0, 0, items->keeps_signatures);
        const uint64_t frames =
            (originator->bytes + originator->item_count * head_bytes) / e->config.frame_bytes;
        const uint64_t idle_ns = e->config.gossip_idle_interval_ns;
        /* Leave every other idle round to the summary of the store. */
        orphans->next_summary_ns =
            e->now_ns + idle_ns * 3 / 2 + frames / SOLICITED_FRAMES * idle_ns;
        orphans->own = start_walk(items, slot);
        return;
    }
}

void sl_orphans_replace_summary(struct sl_engine *e, struct sl_items *items, uint8_t *out)
{
    struct sl_orphan_walk *walk = &items->orphans.own;
    if (walk->originator_id == 0 || walk->next != 0)
        return;
    const uint8_t salt = (uint8_t)sl_random_next(&e->random);
    const struct sl_orphan_summary summary = {
        .originator_id = walk->originator_id,
        .fingerprint = sl_orphan_fingerprint(walk->hash, salt),
        .salt = salt,
    };
    sl_orphan_summary_write(out, &summary);
    walk->originator_id = 0;
}

/* ---- Replying to summaries ---- */

void sl_orphans_handle_summary(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_items *items = sl_items_get_store(e, SL_STORE_KV);
    struct sl_orphan_summary summary;
    if (!sl_orphan_summary_read(input->records, input->records + input->records_bytes, &summary) ||
        items == NULL || items->orphans.reply.originator_id != 0)
        return;
    const uint32_t slot = sl_items_find_originator(items, summary.originator_id);
    if (!has_comparable_orphans(e, items, slot))
        return;
    struct sl_orphans *orphans = &items->orphans;
    orphans->reply = start_walk(items, slot);
    orphans->theirs = summary;
    orphans->peer_id = input->header.sender_id;
    orphans->peer = input->from;
    orphans->is_sending = false;
}

/* Continue hashing the local items. Return false once they are known to match the summary. */
static bool continue_comparison(struct sl_engine *e, struct sl_items *items, uint32_t peer_slot)
{
    struct sl_orphans *orphans = &items->orphans;
    struct sl_orphan_walk *walk = &orphans->reply;
    hash_next_items(items, walk);
    if (walk->next != 0)
        return true;
    if (sl_orphan_fingerprint(walk->hash, orphans->theirs.salt) == orphans->theirs.fingerprint)
        return false;
    *walk = start_walk(items, sl_items_find_originator(items, walk->originator_id));
    orphans->is_sending = true;
    if (!sl_engine_is_address_validated(e, peer_slot, &orphans->peer))
        sl_items_validate_peer(e, peer_slot); /* usually completes before the next round */
    return true;
}

/* An expired item has no signature, so a peer that lacks it would count it as a forgery. */
static bool is_unsigned_expiry(const struct sl_items *items, uint32_t slot)
{
    return items->keeps_signatures && sl_store_slot_word(&items->store, slot) & SL_ITEM_DELETED &&
           get_cold_record(items, slot)->has_ttl;
}

/* Send one frame of items if the budget allows. Return false if the reply has ended. */
static bool send_next_items(struct sl_engine *e, struct sl_items *items, uint32_t peer_slot)
{
    struct sl_orphan_walk *walk = &items->orphans.reply;
    struct sl_buffer buffer;
    uint32_t length;
    if (!sl_engine_is_address_validated(e, peer_slot, &items->orphans.peer))
        return false;
    if (!sl_budget_allows_kv_reply(e) ||
        !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return true;
    const uint32_t limit = sl_pmtu_bytes(e, sl_pmtu_zone_index(e, peer_slot)), empty = length;
    for (uint32_t i = 0; i < SL_STEP_RECORDS_MAX && walk->next != 0; i++) {
        const uint32_t slot = walk->next - 1;
        if (!is_unsigned_expiry(items, slot)) {
            const uint32_t bytes =
                sl_items_encode_slot(e, items, slot, buffer.bytes + length, limit - length);
            if (bytes == 0 && length != empty)
                break;
            length += bytes;
        }
        walk->next = items->next_by_originator[slot];
    }
    sl_items_charge_budget(e, items, length);
    sl_engine_send(e, &buffer, length, SL_CLASS_BULK, &items->orphans.peer, 1);
    return walk->next != 0;
}

/* Return false if nothing remains to be done for the received summary. */
static bool continue_reply(struct sl_engine *e, struct sl_items *items)
{
    uint64_t word;
    const uint32_t peer_slot = sl_view_find(e->view, items->orphans.peer_id, &word);
    if (peer_slot == SL_SLOT_NONE || peer_slot == e->self_slot || !sl_word_is_live(word) ||
        sl_engine_slot_is_revoked(e, peer_slot))
        return false;
    return items->orphans.is_sending ? send_next_items(e, items, peer_slot)
                                     : continue_comparison(e, items, peer_slot);
}

void sl_orphans_run_round(struct sl_engine *e, struct sl_items *items)
{
    struct sl_orphans *orphans = &items->orphans;
    if (items->config.kind != SL_STORE_KV || e->phase != SL_PHASE_MEMBER)
        return;
    if (orphans->own.originator_id == 0 && e->now_ns >= orphans->next_summary_ns)
        start_next_summary(e, items);
    if (resume_walk(e, items, &orphans->own))
        hash_next_items(items, &orphans->own);
    if (resume_walk(e, items, &orphans->reply) && !continue_reply(e, items))
        orphans->reply.originator_id = 0;
}
