/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/transmit.h"

#include "lib/wire/input.h"

/* A request number is valid for one to two periods of 2^COOKIE_PERIOD_BITS ns, or 4.3 s each. */
#define COOKIE_PERIOD_BITS 32

/* ---- Peers ---- */

bool sl_log_is_peer(const struct sl_engine *e, uint32_t slot)
{
    if (!sl_member_is_replica(e, slot))
        return false;
    const struct sl_endpoint to = sl_engine_member_endpoint(e, slot);
    return sl_endpoint_is_set(&to);
}

uint32_t sl_log_pick_peer(struct sl_engine *e, uint32_t except)
{
    uint32_t slots[2];
    const uint32_t count = sl_select_gossip_peers(e, slots, SL_COUNT_OF(slots));
    if (count == 0)
        return SL_SLOT_NONE;
    uint32_t slot = slots[0] != except ? slots[0] : slots[count - 1];
    if (sl_select_replace_unvalidated(e, SL_SLOT_NONE, &slot, 1) == 0)
        return SL_SLOT_NONE;
    slot = sl_overlay_substitute_replica(e, slot);
    return sl_log_is_peer(e, slot) ? slot : SL_SLOT_NONE;
}

/*
 * A transfer that starts on a full link would take the queue for a part of the path, and add its
 * own on top. The probes to another zone have measured that link before. Their RTT also bounds the
 * jitter, so that the bursts of other transfers on a short path do not pass for it.
 */
struct sl_window sl_log_initial_window(struct sl_engine *e, uint32_t slot, uint16_t frames)
{
    struct sl_window window = sl_window_initial(frames);
    const uint64_t rtt_ns = sl_log_zone_rtt_ns(e, slot);
    if (rtt_ns != 0)
        window.max_jitter_us = (uint32_t)SL_MIN(rtt_ns / SL_MICROSECOND_NS, UINT32_MAX);
    if (sl_member_is_remote(e, slot))
        window.min_rtt_ns = rtt_ns;
    return window;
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

struct sl_bulk_tx sl_log_tx_request(const struct sl_engine *e, uint32_t peer_slot)
{
    struct sl_bulk_tx tx = sl_bulk_tx_push(e, peer_slot, 0);
    tx.number = make_cookie(e, sl_view_slot_id(e->view, peer_slot), &tx.to, 0);
    tx.frame_bytes = SL_FRAME_BYTES_MIN;
    return tx;
}

struct sl_bulk_tx sl_log_tx_reply(const struct sl_engine *e, uint32_t peer_slot,
                                  const struct sl_input *input)
{
    struct sl_bulk_tx tx = sl_bulk_tx_push(e, peer_slot, input->header.probe);
    /* A spoofed request must not direct the reply to another service on the member's host. */
    if (!sl_bulk_may_be_spoofed(e, input))
        tx.to = input->from;
    if (input->header.lane & SL_LANE_PAIR)
        tx.to_id = input->header.sender_id;
    return tx;
}

/* ---- Ranges ---- */

static uint32_t max_entry_bytes(const struct sl_bulk_tx *tx)
{
    return tx->frame_bytes - SL_HEADER_BYTES - SL_LOG_HEAD_BYTES_MAX;
}

/* Return false if the entry belongs in the next range. */
static bool append_entry(struct sl_bulk_tx *tx, struct sl_range *range,
                         const struct sl_state_record *entry)
{
    const uint32_t bytes = sl_log_entry_bytes(entry);
    const uint64_t version = sl_item_version(entry->word);
    if (bytes > max_entry_bytes(tx) || version == range->through) {
        /* An entry that cannot be sent must neither block the others nor appear to be deleted. */
        range->verified = SL_MIN(range->verified, range->through);
    } else if (tx->length_bytes + bytes <= tx->frame_bytes) {
        tx->length_bytes += sl_log_entry_write(tx->buffer.bytes + tx->length_bytes, entry);
        range->entry_count++;
    } else {
        return false;
    }
    range->through = version;
    return true;
}

static bool append_from_slot(const struct sl_engine *e, struct sl_bulk_tx *tx, uint32_t slot,
                             struct sl_range *range, uint64_t end)
{
    const struct sl_logs *logs = e->logs;
    range->through = range->after;
    range->entry_count = 0;
    for (uint32_t left = tx->frame_bytes / SL_ENTRY_HEAD_BYTES; slot != SL_SLOT_NONE; left--) {
        const struct sl_state_record entry = sl_items_slot_record(e, logs->items, slot);
        if (sl_item_version(entry.word) > end || entry.run != range->head.run)
            return true;
        if (left == 0 || !append_entry(tx, range, &entry))
            return false;
        slot = sl_order_next(&logs->order, slot);
    }
    return true;
}

bool sl_log_tx_append_entries(const struct sl_engine *e, struct sl_bulk_tx *tx,
                              const struct sl_order_tree *tree, struct sl_range *range,
                              uint64_t end)
{
    return append_from_slot(e, tx, sl_order_seek(&e->logs->order, tree, range->after), range, end);
}

uint8_t *sl_log_tx_begin_range(struct sl_engine *e, struct sl_bulk_tx *tx,
                               const struct sl_order_tree *tree, struct sl_range *range,
                               uint64_t end)
{
    const struct sl_logs *logs = e->logs;
    const uint32_t slot = sl_order_seek(&logs->order, tree, range->after);
    uint32_t first_bytes = 0;
    if (slot != SL_SLOT_NONE) {
        const struct sl_state_record first = sl_items_slot_record(e, logs->items, slot);
        first_bytes = SL_MIN(sl_log_entry_bytes(&first), max_entry_bytes(tx));
        range->head.run = first.run;
    }
    uint8_t *record = sl_bulk_tx_reserve(e, tx, SL_RANGE_HEAD_BYTES + first_bytes);
    if (record == NULL)
        return NULL;
    tx->length_bytes += SL_RANGE_HEAD_BYTES;
    (void)append_from_slot(e, tx, slot, range, end);
    return record;
}
