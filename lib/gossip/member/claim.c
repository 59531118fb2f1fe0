/* SPDX-License-Identifier: BSD-3-Clause */
/* Records of what this view holds of a member, and requests for such records. */
#include "lib/gossip/member/member_state.h"
#include "lib/store/view/cold_claim.h"

uint32_t sl_claim_write(struct sl_engine *e, uint8_t *out, uint32_t room_bytes, uint32_t slot,
                        uint8_t record_type, uint64_t accuser_id)
{
    if (e->evidence.keeps_signatures && slot == e->self_slot)
        sl_signing_renew(e);
    uint64_t id = sl_view_slot_id(e->view, slot);
    uint64_t word = sl_view_slot_word(e->view, slot);
    if (record_type == SL_RECORD_ALIVE)
        return sl_cold_write_claim(sl_view_cold(e->view, slot), out, room_bytes, id, word);
    if (record_type == SL_RECORD_LEFT)
        return sl_cold_write_left(sl_view_cold(e->view, slot), out, room_bytes, id, word);
    return sl_record_write_accusation(out, room_bytes, id, word, accuser_id);
}

uint32_t sl_request_send(struct sl_engine *e, struct sl_buffer *buffer, uint32_t length_bytes,
                         uint32_t pad_to_bytes, const struct sl_endpoint *to)
{
    if (pad_to_bytes > sl_path_least_bytes(e))
        pad_to_bytes = sl_path_least_bytes(e);
    if (pad_to_bytes >= length_bytes + 4) {
        sl_record_write_pad(buffer->bytes + length_bytes, pad_to_bytes - length_bytes);
        length_bytes = pad_to_bytes;
    }
    sl_engine_send(e, buffer, length_bytes, SL_CLASS_BULK, to, 1);
    return length_bytes;
}

uint32_t sl_request_begin(struct sl_engine *e, struct sl_buffer *buffer, uint32_t number,
                          const struct sl_sync_body *body, bool with_claim)
{
    uint32_t length;
    bool is_state = body->kind != SL_STORE_MEMBERS;
    bool is_mute = sl_engine_is_mute(e) && body->kind != SL_STORE_FACTS;
    if (is_mute || !sl_engine_begin(e, is_state ? SL_FRAME_STATE_REQUEST : SL_FRAME_SYNC_REQUEST,
                                    number, buffer, &length))
        return 0;
    sl_sync_body_write(buffer->bytes, body);
    if (with_claim)
        length += sl_claim_write(e, buffer->bytes + length, e->config.frame_bytes - length,
                                 e->self_slot, SL_RECORD_ALIVE, 0);
    return length;
}

bool sl_request_range(struct sl_engine *e, const struct sl_endpoint *to, uint64_t first_id,
                      uint64_t last_id, uint32_t number, bool with_claim, uint32_t pad_to_bytes)
{
    struct sl_buffer buffer;
    struct sl_sync_body body = {
        first_id,        last_id, 0, sl_view_summary(e->view)->live_count, sl_path_least_bytes(e),
        SL_STORE_MEMBERS};
    uint32_t length = sl_request_begin(e, &buffer, number, &body, with_claim);
    if (length == 0)
        return false;
    (void)sl_request_send(e, &buffer, length, pad_to_bytes, to);
    return true;
}
