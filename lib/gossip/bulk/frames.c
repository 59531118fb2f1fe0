/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/bulk/frames.h"

#include "lib/base/macros.h"

bool sl_bulk_may_be_spoofed(const struct sl_engine *e, const struct sl_input *input)
{
    return e->evidence.is_signed && input->used_cluster_key;
}

struct sl_bulk_tx sl_bulk_tx_push(const struct sl_engine *e, uint32_t peer_slot, uint32_t number)
{
    return (struct sl_bulk_tx){
        .peer_slot = peer_slot,
        .to = sl_engine_member_endpoint(e, peer_slot),
        .to_id = sl_bulk_pair_key_id(e, peer_slot),
        .number = number & ~SL_PROBE_HAS_PAIR_KEY,
        .frame_bytes = sl_pmtu_bytes(e, sl_pmtu_zone_index(e, peer_slot)),
    };
}

bool sl_bulk_tx_may_push(const struct sl_engine *e, const struct sl_bulk_tx *tx)
{
    const bool needs_pair_key = e->evidence.is_signed && e->config.keys.count > 0;
    return sl_engine_is_address_validated(e, tx->peer_slot, &tx->to) &&
           (tx->to_id != 0 || !needs_pair_key) && !sl_engine_is_restricted_by_revocation(e);
}

void sl_bulk_tx_flush(struct sl_engine *e, struct sl_bulk_tx *tx)
{
    const uint32_t length = tx->length_bytes;
    if (length == 0)
        return;
    tx->length_bytes = 0;
    if (!sl_engine_is_address_validated(e, tx->peer_slot, &tx->to))
        sl_meter_add(&e->unvalidated_meter, e->now_ns, length);
    if (sl_budget_is_bulk_shared(e))
        sl_engine_send_to_member(e, &tx->buffer, length, SL_CLASS_BULK, &tx->to, tx->to_id);
    else
        sl_engine_send_unmetered(e, &tx->buffer, length, SL_CLASS_BULK, &tx->to, tx->to_id);
}

uint8_t *sl_bulk_tx_reserve(struct sl_engine *e, struct sl_bulk_tx *tx, uint32_t bytes)
{
    if (tx->length_bytes + bytes > tx->frame_bytes)
        sl_bulk_tx_flush(e, tx);
    if (!sl_engine_is_address_validated(e, tx->peer_slot, &tx->to) &&
        sl_budget_unvalidated_reply_bytes(e, SL_MAX(tx->length_bytes, SL_HEADER_BYTES) + bytes) ==
            0)
        return NULL;
    if (tx->length_bytes == 0 &&
        !sl_engine_alloc_frame(e, SL_FRAME_LOG, tx->number, &tx->buffer, &tx->length_bytes))
        return NULL;
    return tx->buffer.bytes + tx->length_bytes;
}
