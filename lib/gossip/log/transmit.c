/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/transmit.h"

#include "lib/wire/input.h"

/* A request number is valid for one to two periods of 2^COOKIE_PERIOD_BITS ns, or 4.3 s each. */
#define COOKIE_PERIOD_BITS 32

/* ---- Peers ---- */

bool sl_log_may_be_spoofed(const struct sl_engine *e, const struct sl_input *input)
{
    return e->evidence.is_signed && input->used_cluster_key;
}

bool sl_log_is_peer(const struct sl_engine *e, uint32_t slot)
{
    if (slot == SL_SLOT_NONE || slot == e->self_slot ||
        !sl_word_is_live(sl_view_slot_word(e->view, slot)))
        return false;
    const struct sl_endpoint to = sl_engine_member_endpoint(e, slot);
    return sl_endpoint_is_set(&to) && !sl_engine_slot_is_revoked(e, slot);
}

uint32_t sl_log_pick_peer(struct sl_engine *e, uint32_t except)
{
    uint32_t slots[2];
    const uint32_t count = sl_select_gossip_peers(e, slots, SL_COUNT_OF(slots));
    if (count == 0)
        return SL_SLOT_NONE;
    uint32_t slot = slots[0] != except ? slots[0] : slots[count - 1];
    if (sl_select_replace_unvalidated(e, SL_SLOT_NONE, &slot, 1) == 0 || !sl_log_is_peer(e, slot))
        return SL_SLOT_NONE;
    return slot;
}

static uint32_t make_cookie(const struct sl_engine *e, uint64_t peer_id,
                            const struct sl_endpoint *at, uint64_t age)
{
    const uint64_t input[] = {peer_id, sl_be64_load(at->ip), sl_be64_load(at->ip + 8),
                              (e->now_ns >> COOKIE_PERIOD_BITS) - age};
    return (uint32_t)sl_hash(&e->logs->cookie_key, input, sizeof(input)) & ~SL_PROBE_HAS_PAIR_KEY;
}

bool sl_log_is_reply(const struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_header *header = &input->header;
    if (header->type != SL_FRAME_LOG || e->logs == NULL)
        return false;
    return header->probe == make_cookie(e, header->sender_id, &input->from, 0) ||
           header->probe == make_cookie(e, header->sender_id, &input->from, 1);
}

/* ---- Frames ---- */

struct sl_log_tx sl_log_tx_push(const struct sl_engine *e, uint32_t peer_slot, uint32_t number)
{
    return (struct sl_log_tx){
        .peer_slot = peer_slot,
        .to = sl_engine_member_endpoint(e, peer_slot),
        .to_id = sl_log_pair_key_id(e, peer_slot),
        .number = number & ~SL_PROBE_HAS_PAIR_KEY,
        .frame_bytes = sl_pmtu_bytes(e, sl_pmtu_zone_index(e, peer_slot)),
    };
}

struct sl_log_tx sl_log_tx_request(const struct sl_engine *e, uint32_t peer_slot)
{
    struct sl_log_tx tx = sl_log_tx_push(e, peer_slot, 0);
    tx.number = make_cookie(e, sl_view_slot_id(e->view, peer_slot), &tx.to, 0);
    tx.frame_bytes = SL_FRAME_BYTES_MIN;
    return tx;
}

struct sl_log_tx sl_log_tx_reply(const struct sl_engine *e, uint32_t peer_slot,
                                 const struct sl_input *input)
{
    struct sl_log_tx tx = sl_log_tx_push(e, peer_slot, input->header.probe);
    tx.to = input->from;
    if (input->header.lane & SL_LANE_PAIR)
        tx.to_id = input->header.sender_id;
    return tx;
}

void sl_log_tx_flush(struct sl_engine *e, struct sl_log_tx *tx)
{
    const uint32_t length = tx->length_bytes;
    if (length == 0)
        return;
    tx->length_bytes = 0;
    if (!sl_engine_is_address_validated(e, tx->peer_slot, &tx->to))
        sl_meter_add(&e->unvalidated_meter, e->now_ns, length);
    if (sl_log_has_own_limit(e)) {
        /* Acknowledgments are free, or a peer could starve this node's streams by drawing them. */
        if (tx->buffer.bytes[SL_HEADER_BYTES] == SL_RECORD_RANGE)
            sl_rate_charge(&e->logs->limiter, e->now_ns, sl_state_cost_ns(&e->fast, length));
        sl_engine_send_unmetered(e, &tx->buffer, length, SL_CLASS_BULK, &tx->to, tx->to_id);
    } else {
        sl_budget_charge_kv(e, length);
        sl_engine_send_to_member(e, &tx->buffer, length, SL_CLASS_BULK, &tx->to, tx->to_id);
    }
}

uint8_t *sl_log_tx_reserve(struct sl_engine *e, struct sl_log_tx *tx, uint32_t bytes)
{
    if (tx->length_bytes + bytes > tx->frame_bytes)
        sl_log_tx_flush(e, tx);
    if (!sl_engine_is_address_validated(e, tx->peer_slot, &tx->to) &&
        sl_budget_unvalidated_reply_bytes(e, SL_MAX(tx->length_bytes, SL_HEADER_BYTES) + bytes) ==
            0)
        return NULL;
    if (tx->length_bytes == 0 &&
        !sl_engine_alloc_frame(e, SL_FRAME_LOG, tx->number, &tx->buffer, &tx->length_bytes))
        return NULL;
    return tx->buffer.bytes + tx->length_bytes;
}

/* ---- Ranges ---- */

static uint32_t max_entry_bytes(const struct sl_log_tx *tx)
{
    return tx->frame_bytes - SL_HEADER_BYTES - SL_RANGE_HEAD_BYTES;
}

/* Return false if the entry belongs in the next range. */
static bool append_entry(struct sl_log_tx *tx, struct sl_range *range,
                         const struct sl_state_record *entry)
{
    const uint32_t bytes = sl_log_entry_bytes(entry);
    const uint64_t version = sl_item_version(entry->word);
    if (bytes > max_entry_bytes(tx) || version == range->through) {
        /* An entry that cannot be sent must neither block the others nor appear to be deleted. */
        range->verified = SL_MIN(range->verified, range->through);
    } else if (tx->length_bytes + bytes <= tx->frame_bytes && entry->run == range->head.run) {
        tx->length_bytes += sl_log_entry_write(tx->buffer.bytes + tx->length_bytes, entry);
        range->entry_count++;
    } else {
        return false;
    }
    range->through = version;
    return true;
}

uint8_t *sl_log_tx_begin_range(struct sl_engine *e, struct sl_log_tx *tx,
                               const struct sl_order_tree *tree, struct sl_range *range,
                               uint64_t end)
{
    const struct sl_logs *logs = e->logs;
    uint32_t slot =
        range->after < end ? sl_order_seek(&logs->order, tree, range->after) : SL_SLOT_NONE;
    uint32_t first_bytes = 0;
    if (slot != SL_SLOT_NONE) {
        const struct sl_state_record first = sl_items_slot_record(e, logs->items, slot);
        first_bytes = SL_MIN(sl_log_entry_bytes(&first), max_entry_bytes(tx));
        range->head.run = first.run;
    }
    uint8_t *record = sl_log_tx_reserve(e, tx, SL_RANGE_HEAD_BYTES + first_bytes);
    if (record == NULL)
        return NULL;

    tx->length_bytes += SL_RANGE_HEAD_BYTES;
    range->through = range->after;
    range->entry_count = 0;
    for (uint32_t left = tx->frame_bytes / SL_ENTRY_HEAD_BYTES; slot != SL_SLOT_NONE && left > 0;
         left--) {
        const struct sl_state_record entry = sl_items_slot_record(e, logs->items, slot);
        if (!append_entry(tx, range, &entry) || range->through >= end)
            break;
        slot = sl_order_next(&logs->order, slot);
    }
    return record;
}

uint32_t sl_log_tx_end_range(const struct sl_log_tx *tx, uint8_t *record,
                             const struct sl_range *range)
{
    const uint32_t length = (uint32_t)(tx->buffer.bytes + tx->length_bytes - record);
    sl_range_write_head(record, length, range);
    return length;
}
