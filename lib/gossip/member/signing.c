/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/member/signing.h"

#include "lib/crypto/sign/signature.h"
#include "lib/gossip/member/member_state.h"

/* ---- This node's ALIVE and LEFT records ---- */

uint8_t sl_signing_write_tail(uint8_t *tail, const struct sl_credentials *c)
{
    memcpy(tail, c->key, SL_PUBLIC_KEY_BYTES);
    if (!c->has_authority)
        return SL_TAIL_BYTES;
    sl_certificate_write(tail + SL_PUBLIC_KEY_BYTES, &c->certificate);
    return SL_TAIL_BYTES_MAX;
}

void sl_signing_sign_claim(struct sl_engine *e)
{
    struct sl_signing *signing = &e->member->signing;
    struct sl_identity *identity = &e->member->identity;
    uint8_t record[SL_RECORD_ALIVE_BYTES_MAX + SL_TAIL_BYTES_MAX];
    struct sl_message message;
    if (signing->word == e->self_word)
        return;
    /*
     * Copy the configured key and certificate only once, so that a renewed certificate is not
     * overwritten.
     */
    if (signing->tail_bytes == 0)
        signing->tail_bytes = sl_signing_write_tail(signing->tail, e->config.credentials);
    identity->signed_last = (struct sl_signed){
        .word = e->self_word,
        .tail = signing->tail,
        .tail_bytes = signing->tail_bytes,
    };
    uint32_t length = sl_record_write_signed(record, sizeof(record), e->self_id, identity);
    sl_signing_input_from_record(&message, &e->cluster, record, length);
    e->host.sign(e->host.context, message.text, message.bytes,
                 signing->tail + identity->signed_last.tail_bytes - SL_SIGNATURE_BYTES);
    /*
     * If the view has no space for the record, leave signing->word unchanged so that the next call
     * retries.
     */
    if (e->self_slot == SL_SLOT_NONE || sl_view_set_identity(e->view, e->self_slot, identity) == 0)
        signing->word = e->self_word;
}

/* ---- this node's accusations ---- */

void sl_signing_begin_step(struct sl_engine *e)
{
    e->member->signing.signed_count = 0;
    sl_signing_sign_claim(e);
}

bool sl_signing_sign_accusation(struct sl_engine *e, uint64_t id, uint64_t word,
                                uint8_t signature[SL_SIGNATURE_BYTES])
{
    uint8_t record[SL_RECORD_SIGNED_ACCUSATION_BYTES];
    struct sl_message message;
    if (e->member->signing.signed_count == SL_STEP_SIGNATURES_MAX)
        return false;
    e->member->signing.signed_count++;
    uint32_t length =
        sl_record_write_signed_accusation(record, sizeof(record), id, word, e->self_id, signature);
    sl_signing_input_from_record(&message, &e->cluster, record, length);
    e->host.sign(e->host.context, message.text, message.bytes, signature);
    return true;
}

/* ---- Other members' ALIVE and LEFT records ---- */

/*
 * Minimum interval between SL_EVENT_KEY_REJECTED events, because a second node with the same name
 * keeps resending its record.
 */
#define NOTIFY_INTERVAL_NS (60 * SL_SECOND_NS)

static void report_key_mismatch(struct sl_engine *e, uint32_t slot, const struct sl_record *claim)
{
    struct sl_signing *signing = &e->member->signing;
    sl_engine_count_drop(e, SL_DROP_SIGNING_KEY_MISMATCH);
    if (signing->notified_ns != 0 && e->now_ns - signing->notified_ns < NOTIFY_INTERVAL_NS)
        return;
    signing->notified_ns = e->now_ns;
    bool is_own = slot == e->self_slot;
    struct sl_event event = {
        .type = SL_EVENT_KEY_REJECTED,
        .id = claim->id,
        .word = sl_view_slot_word(e->view, slot),
        .previous_word = claim->word,
        .endpoint =
            sl_endpoint_is_set(&claim->identity.v4) ? claim->identity.v4 : claim->identity.v6,
        .cold = is_own ? NULL : sl_view_cold_record(e->view, slot),
    };
    e->host.event(e->host.context, &event);
}

bool sl_signing_accepts_key(struct sl_engine *e, uint32_t slot, const struct sl_record *claim)
{
    if (sl_cert_expiry_is_superseded(e, slot, claim)) {
        sl_engine_count_drop(e, SL_DROP_CERT_EXPIRED);
        return false;
    }
    if (claim->signature == NULL || e->evidence.is_certified)
        return true;
    const uint8_t *pinned = sl_cold_public_key(sl_view_cold_record(e->view, slot));
    if (pinned == NULL ||
        memcmp(pinned, claim->identity.signed_last.tail, SL_PUBLIC_KEY_BYTES) == 0)
        return true;
    report_key_mismatch(e, slot, claim);
    return false;
}

bool sl_signing_store_left_signature(struct sl_engine *e, uint32_t slot,
                                     const struct sl_record *left)
{
    uint8_t tail[SL_TAIL_BYTES_MAX];
    if (!e->evidence.keeps_signatures)
        return true;
    struct sl_identity identity = sl_cold_identity(sl_view_cold_record(e->view, slot));
    struct sl_signed *signed_data = &identity.signed_last;
    if (signed_data->tail_bytes == 0)
        return true;
    if (left->signature != NULL) {
        memcpy(tail, signed_data->tail, signed_data->tail_bytes);
        memcpy(tail + signed_data->tail_bytes - SL_SIGNATURE_BYTES, left->signature,
               SL_SIGNATURE_BYTES);
        *signed_data = (struct sl_signed){left->word, tail, signed_data->tail_bytes};
    } else {
        *signed_data = (struct sl_signed){.tail_bytes = 0};
    }
    int error = sl_merge_set_identity(e, slot, &identity);
    if (error)
        sl_admission_report_full(e, error);
    return error == 0;
}

bool sl_signing_is_claim_unsigned(const struct sl_engine *e, uint32_t slot)
{
    return e->evidence.keeps_signatures && sl_view_cold_record(e->view, slot)->tail_bytes == 0;
}

bool sl_signing_is_future_incarnation(const struct sl_engine *e, uint64_t stored, uint64_t accused)
{
    return e->evidence.keeps_signatures &&
           sl_word_incarnation(accused) > sl_word_incarnation(stored);
}
