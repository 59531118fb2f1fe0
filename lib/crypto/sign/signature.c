/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/sign/signature.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/bytes.h"
#include "lib/wire/record_prefix.h"
#include "lib/wire/state_record.h"

static void init_message(struct sl_message *out, const char purpose[16],
                         const struct sl_cluster *cluster)
{
    memcpy(out->text, purpose, 16);
    sl_be64_store(out->text + 16, cluster->key.k0);
    sl_be64_store(out->text + 24, cluster->key.k1);
    out->bytes = SL_SIGNED_HEAD_BYTES;
}

static void append_bytes(struct sl_message *out, const void *bytes, size_t count)
{
    SL_ASSERT(count <= sizeof(out->text) - out->bytes);
    if (count > 0)
        memcpy(out->text + out->bytes, bytes, count);
    out->bytes += count;
}

/*
 * Rewrite a DEAD record as a SUSPECT record, because it carries the signature of the same accuser's
 * earlier SUSPECT record.
 */
static void normalize_to_suspect(uint8_t *accusation)
{
    uint64_t word = sl_be64_load(accusation + SL_RECORD_AT_WORD);
    *accusation = SL_RECORD_SUSPECT;
    sl_be64_store(accusation + SL_RECORD_AT_WORD, sl_word_with_status(word, SL_SUSPECT));
}

void sl_signing_input_from_record(struct sl_message *out, const struct sl_cluster *cluster,
                                  const uint8_t *record, uint32_t record_bytes)
{
    init_message(out, "starling record", cluster);
    append_bytes(out, record, record_bytes - SL_SIGNATURE_BYTES);
    if (sl_record_is_state(*record))
        sl_state_record_clear_mutable(out->text + SL_SIGNED_HEAD_BYTES);
    else if (*record == SL_RECORD_DEAD)
        normalize_to_suspect(out->text + SL_SIGNED_HEAD_BYTES);
}

/* ---- certificates ---- */

enum { AT_ALGORITHM = 0, AT_SIGNER = 1, AT_FROM = 3, AT_UNTIL = 7, AT_ROLES = 11 };

void sl_certificate_write(uint8_t *out, const struct sl_certificate *c)
{
    out[AT_ALGORITHM] = SL_RECORD_SIGNED; /* same algorithm ID as in records */
    sl_be16_store(out + AT_SIGNER, c->signer_id);
    sl_be32_store(out + AT_FROM, c->from_s);
    sl_be32_store(out + AT_UNTIL, c->until_s);
    sl_be16_store(out + AT_ROLES, c->roles);
    memcpy(out + SL_CERTIFICATE_HEAD_BYTES, c->signature, SL_SIGNATURE_BYTES);
}

bool sl_certificate_read(const uint8_t *at, struct sl_certificate *out)
{
    out->signer_id = sl_be16_load(at + AT_SIGNER);
    out->from_s = sl_be32_load(at + AT_FROM);
    out->until_s = sl_be32_load(at + AT_UNTIL);
    out->roles = sl_be16_load(at + AT_ROLES);
    memcpy(out->signature, at + SL_CERTIFICATE_HEAD_BYTES, SL_SIGNATURE_BYTES);
    /* No role is defined yet. A future role may restrict its holder, so it must not be ignored. */
    return at[AT_ALGORITHM] == SL_RECORD_SIGNED && out->roles == 0;
}

void sl_signing_input_from_certificate(struct sl_message *out, const struct sl_cluster *cluster,
                                       const struct sl_certificate *certificate,
                                       const struct sl_cert_subject *subject)
{
    static const char default_zone[] = "default";
    const bool is_default = subject->zone_bytes == 0;
    const uint8_t lengths[] = {subject->name_bytes,
                               is_default ? sizeof(default_zone) - 1 : subject->zone_bytes};
    uint8_t encoded[SL_CERTIFICATE_BYTES];
    sl_certificate_write(encoded, certificate);
    init_message(out, "starling member", cluster);
    append_bytes(out, encoded, SL_CERTIFICATE_HEAD_BYTES);
    append_bytes(out, lengths, sizeof(lengths));
    append_bytes(out, subject->key, SL_PUBLIC_KEY_BYTES);
    append_bytes(out, subject->name, lengths[0]);
    append_bytes(out, is_default ? default_zone : subject->zone, lengths[1]);
}
