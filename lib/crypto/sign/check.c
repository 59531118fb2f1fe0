/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/sign/check.h"

#include <string.h>

#include "lib/store/view/view.h"
#include "lib/wire/heartbeat_key.h"
#include "lib/wire/input.h"
#include "lib/wire/log_record.h"
#include "lib/wire/record_prefix.h"
#include "lib/wire/state_record.h"

bool sl_sign_must_defer_frame(uint8_t frame_type)
{
    return frame_type == SL_FRAME_SYNC || frame_type == SL_FRAME_STATE ||
           frame_type == SL_FRAME_LOG;
}

bool sl_sign_must_verify_record(const uint8_t *record, bool members_sign)
{
    const uint8_t type = *record;
    bool is_member_record = type < SL_RECORD_SKIPPABLE || sl_record_is_state(type);
    return type == SL_RECORD_POLICY ||
           (members_sign && is_member_record && sl_record_is_signed(record));
}

/* Advance past the next record and return its length, or 0 at the end or if it is malformed. */
static uint32_t next_record(struct sl_record_cursor *cursor)
{
    size_t left = (size_t)(cursor->end - cursor->at);
    uint32_t length = left < SL_RECORD_HEAD_BYTES ? 0 : sl_be16_load(cursor->at + 2);
    if (length < SL_RECORD_HEAD_BYTES || length > left)
        return 0;
    cursor->at += length;
    return length;
}

/* Parse the record if it is a range of a change log whose entries must be verified. */
static bool read_signed_range(const struct sl_credentials *credentials, const uint8_t *record,
                              uint32_t length, struct sl_range *out)
{
    return credentials != NULL && sl_log_record_read_entries(record, length, out);
}

uint32_t sl_sign_count_signatures(const struct sl_input *input,
                                  const struct sl_credentials *credentials)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    const bool has_certificates = credentials != NULL && credentials->has_authority;
    uint32_t length, count = 0;
    while ((length = next_record(&cursor)) != 0) {
        const uint8_t *record = cursor.at - length;
        struct sl_range range;
        if (read_signed_range(credentials, record, length, &range))
            count += range.entry_count;
        else if (sl_sign_must_verify_record(record, credentials != NULL))
            count += has_certificates && *record == SL_RECORD_ALIVE ? 2 : 1;
    }
    return count;
}

static bool verify_with_cache(struct sl_sign_check *verifier, const uint8_t *key,
                              const struct sl_message *message, const uint8_t *signature)
{
    struct sl_hash_key second = {verifier->secret.k0,
                                 sl_hash(&verifier->secret, message->text, message->bytes)};
    uint8_t proof[SL_PUBLIC_KEY_BYTES + SL_SIGNATURE_BYTES];
    memcpy(proof, key, SL_PUBLIC_KEY_BYTES);
    memcpy(proof + SL_PUBLIC_KEY_BYTES, signature, SL_SIGNATURE_BYTES);
    uint64_t hash = sl_hash(&second, proof, sizeof(proof));
    uint64_t *entry = &verifier->cache[hash % SL_SIGN_CACHE_SIZE];
    if (*entry == hash && hash != 0)
        return true;
    verifier->verified_count++;
    if (verifier->lock != NULL)
        verifier->lock(verifier->lock_context, false);
    /*
     * With the lock released, the record that holds `key` may be freed, so use the copy in `proof`.
     */
    const bool is_valid = verifier->verify(proof, message->text, message->bytes, signature);
    if (verifier->lock != NULL)
        verifier->lock(verifier->lock_context, true);
    if (is_valid)
        *entry = hash;
    return is_valid;
}

/*
 * Verify that the authority certified this key for this name and zone. The engine checks the
 * validity period (lib/gossip/member/cert_expiry.h).
 */
static bool verify_certificate(struct sl_sign_check *verifier, const struct sl_record *record)
{
    const struct sl_signed *signed_data = &record->identity.signed_last;
    struct sl_certificate certificate;
    struct sl_message message;
    if (signed_data->tail_bytes != SL_TAIL_BYTES_MAX ||
        !sl_certificate_read(signed_data->tail + SL_PUBLIC_KEY_BYTES, &certificate))
        return false;
    const uint8_t *key = sl_authority_key(&verifier->credentials->authority, certificate.signer_id);
    if (key == NULL)
        return false;
    const struct sl_cert_subject certified = {
        .name = record->identity.name,
        .zone = record->identity.zone,
        .name_bytes = record->identity.name_bytes,
        .zone_bytes = record->identity.zone_bytes,
        .key = signed_data->tail,
    };
    sl_signing_input_from_certificate(&message, &verifier->cluster, &certificate, &certified);
    return verify_with_cache(verifier, key, &message, certificate.signature);
}

/* Return a member's public key from the view, or NULL if it is unknown. */
static const uint8_t *find_member_key(const struct sl_sign_check *verifier, uint64_t id)
{
    uint32_t slot = sl_view_find(verifier->view, id, NULL);
    const struct sl_cold *cold =
        slot == SL_SLOT_NONE ? NULL : sl_view_cold_record(verifier->view, slot);
    return cold == NULL ? NULL : sl_cold_public_key(cold);
}

/* Return the ID of the signer of a LEFT, accusation, or item, or 0 if the record is malformed. */
static uint64_t get_author_id(const uint8_t *record, uint32_t length)
{
    struct sl_record_cursor cursor = {record, record + length};
    struct sl_state_record item;
    struct sl_record parsed;
    enum sl_wire_error error;
    if (sl_record_is_state(*record))
        return sl_state_record_read(record, length, &item) ? item.originator_id : 0;
    if (!sl_record_next(&cursor, &parsed, &error))
        return 0;
    return parsed.accuser_id != 0 ? parsed.accuser_id : parsed.id;
}

/*
 * In permissive mode, remove the signature of an author whose key is unknown. The key is lost when
 * a member with signing disabled relays the author's ALIVE record. Returns the new length, or 0 if
 * the signature must be verified.
 */
static uint32_t strip_unverifiable_signature(const struct sl_sign_check *verifier, uint8_t *record,
                                             uint32_t length)
{
    uint32_t tail_bytes = sl_record_is_state(*record) ? SL_STATE_TAIL_BYTES : SL_SIGNATURE_BYTES;
    if (!verifier->is_permissive || *record == SL_RECORD_POLICY || *record == SL_RECORD_ALIVE)
        return 0;
    uint64_t author_id = get_author_id(record, length);
    if (author_id == 0 || find_member_key(verifier, author_id) != NULL)
        return 0;
    record[1] = 0;
    sl_be16_store(record + 2, (uint16_t)(length - tail_bytes));
    return length - tail_bytes;
}

static bool verify_signature(struct sl_sign_check *verifier, const uint8_t *key,
                             const uint8_t *record, uint32_t length)
{
    struct sl_message message;
    if (key == NULL)
        return false;
    sl_signing_input_from_record(&message, &verifier->cluster, record, length);
    return verify_with_cache(verifier, key, &message, record + length - SL_SIGNATURE_BYTES);
}

static bool verify_item(struct sl_sign_check *verifier, uint64_t wall_us, uint8_t *record,
                        uint32_t length)
{
    struct sl_state_record item;
    if (length > SL_STATE_BYTES_MAX || !sl_state_record_read(record, length, &item) ||
        item.tail == NULL ||
        !verify_signature(verifier, find_member_key(verifier, item.originator_id), record, length))
        return false;
    /* Heartbeats have no age limit, or one slow clock would make the policy stale everywhere. */
    return sl_state_record_clamp_ttl(record, &item, wall_us) ||
           sl_is_heartbeat_key(item.text, item.key_bytes);
}

/*
 * Verify each entry of a range as the record that its writer signed. An entry that fails is left in
 * place as unsigned, so that the engine rejects it without losing the others.
 */
static void verify_range(struct sl_sign_check *verifier, uint64_t wall_us, uint8_t *entries,
                         struct sl_range *range)
{
    const uint8_t *first = range->entries.at;
    struct sl_state_record entry;
    for (uint8_t *at = entries; sl_range_next_entry(range, &entry);
         at = entries + (range->entries.at - first)) {
        uint8_t record[SL_STATE_BYTES_MAX];
        entry.id = sl_item_id(&verifier->cluster, entry.originator_id, entry.text, entry.key_bytes);
        const uint32_t length =
            sl_state_record_write(record, sizeof(record), SL_RECORD_STATE, &entry);
        if (verify_item(verifier, wall_us, record, length) &&
            sl_state_record_read(record, length, &entry))
            sl_log_entry_write(at, &entry); /* with the clamped TTL */
        else
            sl_log_entry_ignore_signature(at);
    }
}

/*
 * Verify a policy record with the authority's key. Reject deletions and TTLs, because
 * each of them could undo a revocation.
 */
static bool verify_policy_record(struct sl_sign_check *verifier, const uint8_t *record,
                                 uint32_t length)
{
    struct sl_state_record item;
    if (verifier->authority == NULL || length > SL_STATE_BYTES_MAX ||
        !sl_state_record_read(record, length, &item) || item.tail == NULL || item.key_bytes == 0 ||
        item.has_ttl || item.value_bytes < SL_POLICY_SIGNER_BYTES ||
        item.originator_id != sl_authority_id(&verifier->cluster))
        return false;
    const uint16_t signer_id = sl_be16_load((const uint8_t *)item.text + item.key_bytes);
    return verify_signature(verifier, sl_authority_key(verifier->authority, signer_id), record,
                            length);
}

static bool verify_record(struct sl_sign_check *verifier, uint64_t wall_us, uint8_t *record,
                          uint32_t length)
{
    struct sl_record_cursor cursor = {record, record + length};
    struct sl_record parsed;
    enum sl_wire_error error;
    if (*record == SL_RECORD_POLICY)
        return verify_policy_record(verifier, record, length);
    if (sl_record_is_state(*record))
        return verify_item(verifier, wall_us, record, length);
    if (!sl_record_next(&cursor, &parsed, &error) || parsed.signature == NULL)
        return false;
    if (parsed.type != SL_RECORD_ALIVE)
        return verify_signature(
            verifier,
            find_member_key(verifier, parsed.accuser_id != 0 ? parsed.accuser_id : parsed.id),
            record, length);
    /*
     * An ALIVE record that describes a dead or departed member carries the signature of the
     * member's last ALIVE or LEFT record. Rebuild that record in order to verify the signature.
     */
    uint8_t original[SL_RECORD_ALIVE_BYTES_MAX + SL_TAIL_BYTES_MAX];
    if (!sl_word_is_live(parsed.word)) {
        length = sl_record_write_signed(original, sizeof(original), parsed.id, &parsed.identity);
        record = original;
    }
    return (!verifier->credentials->has_authority || verify_certificate(verifier, &parsed)) &&
           verify_signature(verifier, parsed.identity.signed_last.tail, record, length);
}

/* Return the number of bytes of the record to keep, or 0 to reject it. */
static uint32_t filter_record(struct sl_sign_check *verifier, uint64_t wall_us, uint8_t *record,
                              uint32_t length)
{
    uint32_t stripped = strip_unverifiable_signature(verifier, record, length);
    return stripped == 0 && verify_record(verifier, wall_us, record, length) ? length : stripped;
}

void sl_sign_check_input(struct sl_sign_check *verifier, uint64_t wall_us, struct sl_input *input)
{
    struct sl_record_cursor cursor = {input->records, input->records + input->records_bytes};
    bool keep_unsigned = sl_sign_must_defer_frame(input->header.type);
    uint8_t *out = input->records;
    uint32_t length;
    const uint64_t max_verified =
        verifier->verified_count + sl_sign_count_signatures(input, verifier->credentials);
    input->refused_count = 0;
    while ((length = next_record(&cursor)) != 0) {
        uint8_t *record = input->records + (cursor.at - length - input->records);
        bool is_checked = sl_sign_must_verify_record(record, verifier->credentials != NULL);
        uint32_t kept = keep_unsigned ? length : 0;
        struct sl_range range;
        if (read_signed_range(verifier->credentials, record, length, &range))
            verify_range(verifier, wall_us, record + (range.entries.at - record), &range);
        if (is_checked)
            kept = filter_record(verifier, wall_us, record, length);
        input->refused_count = (uint16_t)(input->refused_count + (is_checked && kept == 0));
        memmove(out, record, kept);
        out += kept;
    }
    input->records_bytes = (uint16_t)(out - input->records);
    input->skipped_count = (uint16_t)(max_verified - verifier->verified_count);
    input->is_checked = true;
}
