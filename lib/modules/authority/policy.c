/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/authority/policy.h"

#include <string.h>

#include "lib/store/view/denied.h"
#include "lib/wire/identity.h"

/* Field offsets within the encoded value. */
#define AT_SIGNER    0
#define AT_OPERATION 2
#define AT_RESERVED  3
#define AT_FROM      4
#define AT_UNTIL     8

#define ID_DIGITS 16
static const char DIGITS[] = "0123456789abcdef";

static const char MEMBER_PREFIX[] = "member/", ID_PREFIX[] = "id/", SET_PREFIX[] = "set/";

/* ---- keys ---- */

static bool has_prefix(const char *key, size_t key_bytes, const char *prefix)
{
    size_t bytes = strlen(prefix);
    return key_bytes > bytes && memcmp(key, prefix, bytes) == 0;
}

bool sl_policy_is_member_key(const char *key, uint32_t key_bytes)
{
    return has_prefix(key, key_bytes, MEMBER_PREFIX) || has_prefix(key, key_bytes, ID_PREFIX);
}

/* Return the part of the key after `prefix`, or NULL if the prefix does not match. */
static const char *strip_key_prefix(const struct sl_policy *policy, const char *prefix,
                                    size_t *left_bytes)
{
    size_t bytes = strlen(prefix);
    if (!has_prefix(policy->key, policy->key_bytes, prefix))
        return NULL;
    *left_bytes = policy->key_bytes - bytes;
    return policy->key + bytes;
}

static void set_key(struct sl_policy *policy, const char *prefix, const char *text,
                    size_t text_bytes)
{
    size_t bytes = strlen(prefix);
    memcpy(policy->key, prefix, bytes);
    memcpy(policy->key + bytes, text, text_bytes);
    policy->key_bytes = (uint8_t)(bytes + text_bytes);
    policy->key[policy->key_bytes] = '\0';
}

bool sl_policy_set_member_key(struct sl_policy *policy, const struct sl_cluster *cluster,
                              const char *name, size_t name_bytes)
{
    char text[ID_DIGITS];
    if (!sl_name_is_valid(name, name_bytes))
        return false;
    if (name_bytes <= SL_KEY_BYTES_MAX - (sizeof(MEMBER_PREFIX) - 1)) {
        set_key(policy, MEMBER_PREFIX, name, name_bytes);
        return true;
    }
    uint64_t id = sl_member_id(cluster, name, name_bytes);
    for (uint32_t i = 0; i < ID_DIGITS; i++)
        text[i] = DIGITS[id >> 4 * (ID_DIGITS - 1 - i) & 15];
    set_key(policy, ID_PREFIX, text, ID_DIGITS);
    return true;
}

/*
 * Return `id`, or 0 if it equals the deny list's tombstone value. A name is very unlikely to hash
 * to that value.
 */
static uint64_t reject_reserved_id(uint64_t id)
{
    return id == SL_DENIED_TOMBSTONE ? 0 : id;
}

/* Parse 16 lowercase hexadecimal digits. Return 0 on error. */
static uint64_t parse_hex_id(const char *text, size_t text_bytes)
{
    uint64_t id = 0;
    for (size_t i = 0; i < text_bytes; i++) {
        const char *digit =
            text_bytes == ID_DIGITS ? memchr(DIGITS, text[i], sizeof(DIGITS) - 1) : NULL;
        if (digit == NULL)
            return 0;
        id = id << 4 | (uint64_t)(digit - DIGITS);
    }
    return reject_reserved_id(id);
}

uint64_t sl_policy_member_id(const struct sl_policy *policy, const struct sl_cluster *cluster)
{
    size_t left;
    const char *name = strip_key_prefix(policy, MEMBER_PREFIX, &left);
    if (policy->operation == SL_POLICY_SET)
        return 0;
    if (name != NULL)
        return reject_reserved_id(sl_member_id(cluster, name, left));
    const char *id = strip_key_prefix(policy, ID_PREFIX, &left);
    return id == NULL ? 0 : parse_hex_id(id, left);
}

static bool has_valid_key(const struct sl_policy *policy)
{
    size_t left;
    if (!sl_name_is_valid(policy->key, policy->key_bytes))
        return false;
    if (policy->operation == SL_POLICY_SET)
        return strip_key_prefix(policy, SET_PREFIX, &left) != NULL;
    const char *id = strip_key_prefix(policy, ID_PREFIX, &left);
    return id != NULL ? parse_hex_id(id, left) != 0
                      : strip_key_prefix(policy, MEMBER_PREFIX, &left) != NULL;
}

static bool is_permanent_revocation(const struct sl_policy *policy)
{
    return policy->operation == SL_POLICY_REVOKE && policy->until_s == 0;
}

void sl_policy_inherit_cutoff(struct sl_policy *policy, const struct sl_policy *replaced,
                              uint64_t now_s)
{
    /* A permanent revocation has no start, so that it holds whatever a node's clock shows. */
    if (policy->operation == SL_POLICY_SET || is_permanent_revocation(policy))
        return;
    const uint64_t revoked_s = SL_MIN(replaced->revision, now_s);
    uint32_t cutoff_s = replaced->from_s;
    if (is_permanent_revocation(replaced) && revoked_s >= SL_CERTIFICATE_BACKDATE_S)
        cutoff_s = (uint32_t)(revoked_s + 1 - SL_CERTIFICATE_BACKDATE_S);
    if (cutoff_s > policy->from_s)
        policy->from_s = cutoff_s;
}

/* ---- the record ---- */

static bool is_valid_policy(const struct sl_policy *policy)
{
    return policy->revision != 0 && policy->revision <= SL_REVISION_MAX &&
           policy->operation < SL_POLICY_OPERATIONS && policy->key_bytes <= SL_KEY_BYTES_MAX &&
           policy->value_bytes <= SL_POLICY_VALUE_BYTES_MAX &&
           (policy->until_s == 0 || policy->until_s > policy->from_s) && has_valid_key(policy);
}

uint32_t sl_policy_write(uint8_t *out, uint32_t capacity, const struct sl_cluster *cluster,
                         const struct sl_policy *policy)
{
    char text[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
    uint8_t tail[SL_STATE_TAIL_BYTES] = {0}; /* policy records have no TTL */
    const uint64_t authority_id = sl_authority_id(cluster);
    if (!is_valid_policy(policy))
        return 0;
    uint8_t *value = (uint8_t *)text + policy->key_bytes;
    memcpy(text, policy->key, policy->key_bytes);
    memset(value, 0, SL_POLICY_HEAD_BYTES);
    sl_be16_store(value + AT_SIGNER, policy->signer_id);
    value[AT_OPERATION] = policy->operation;
    sl_be32_store(value + AT_FROM, policy->from_s);
    sl_be32_store(value + AT_UNTIL, policy->until_s);
    memcpy(value + SL_POLICY_HEAD_BYTES, policy->value, policy->value_bytes);
    memcpy(tail + SL_STATE_TAIL_BYTES - SL_SIGNATURE_BYTES, policy->signature, SL_SIGNATURE_BYTES);
    const struct sl_state_record record = {
        .id = sl_item_id(cluster, authority_id, policy->key, policy->key_bytes),
        .word = sl_policy_word(policy->revision),
        .originator_id = authority_id,
        .key_bytes = policy->key_bytes,
        .value_bytes = (uint16_t)(SL_POLICY_HEAD_BYTES + policy->value_bytes),
        .text = text,
        .tail = tail,
    };
    return sl_state_record_write(out, capacity, SL_RECORD_POLICY, &record);
}

bool sl_policy_from_record(const struct sl_state_record *record, struct sl_policy *out)
{
    const uint8_t *value = (const uint8_t *)record->text + record->key_bytes;
    if (record->tail == NULL || record->has_ttl ||
        record->word != sl_policy_word(sl_policy_revision(record->word)) ||
        record->value_bytes < SL_POLICY_HEAD_BYTES || value[AT_RESERVED] != 0)
        return false;
    out->revision = sl_policy_revision(record->word);
    out->signer_id = sl_be16_load(value + AT_SIGNER);
    memset(out->reserved, 0, sizeof(out->reserved));
    out->operation = value[AT_OPERATION];
    out->key_bytes = record->key_bytes;
    out->value_bytes = (uint16_t)(record->value_bytes - SL_POLICY_HEAD_BYTES);
    out->from_s = sl_be32_load(value + AT_FROM);
    out->until_s = sl_be32_load(value + AT_UNTIL);
    memcpy(out->key, record->text, record->key_bytes);
    out->key[record->key_bytes] = '\0';
    memcpy(out->value, value + SL_POLICY_HEAD_BYTES, out->value_bytes);
    memcpy(out->signature, record->tail + SL_STATE_TAIL_BYTES - SL_SIGNATURE_BYTES,
           SL_SIGNATURE_BYTES);
    return is_valid_policy(out);
}

bool sl_policy_read(const uint8_t *record, uint32_t length_bytes, struct sl_policy *out)
{
    struct sl_state_record item;
    return length_bytes >= SL_STATE_HEAD_BYTES && *record == SL_RECORD_POLICY &&
           sl_be16_load(record + 2) == length_bytes &&
           sl_state_record_read(record, length_bytes, &item) && sl_policy_from_record(&item, out);
}

/* ---- the signature ---- */

static bool build_signed_message(struct sl_message *out, const struct sl_policy *policy,
                                 const struct sl_cluster *cluster)
{
    uint8_t record[SL_STATE_BYTES_MAX];
    uint32_t bytes = sl_policy_write(record, sizeof(record), cluster, policy);
    if (bytes == 0)
        return false;
    sl_signing_input_from_record(out, cluster, record, bytes);
    return true;
}

bool sl_policy_sign(struct sl_policy *policy, const struct sl_cluster *cluster,
                    const struct sl_private_key *authority)
{
    struct sl_message message;
    policy->signer_id = sl_signer_id(sl_ed25519_public_key(authority));
    if (!build_signed_message(&message, policy, cluster))
        return false;
    sl_ed25519_sign(authority, message.text, message.bytes, policy->signature);
    return true;
}

bool sl_policy_verify(const struct sl_policy *policy, const struct sl_cluster *cluster,
                      const struct sl_authority_keys *authority)
{
    const uint8_t *key = sl_authority_key(authority, policy->signer_id);
    struct sl_message message;
    return key != NULL && build_signed_message(&message, policy, cluster) &&
           sl_ed25519_verify(key, message.text, message.bytes, policy->signature);
}
