/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/sign/credential.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/errorf.h"
#include "lib/base/hex.h"
#include "lib/base/macros.h"
#include "lib/text/lines.h"
#include "lib/wire/identity.h"

static const char *const kinds[] = {
    [SL_CREDENTIAL_NODE_KEY] = "node key",
    [SL_CREDENTIAL_AUTHORITY_KEY] = "authority key",
    [SL_CREDENTIAL_AUTHORITY] = "authority",
    [SL_CREDENTIAL_CERTIFICATE] = "certificate",
};

const char *sl_credential_kind_name(enum sl_credential_kind kind)
{
    return kinds[kind];
}

/* ---- fields ---- */

enum encoding { HEX, TEXT, NUMBER, SHORT_NUMBER };

#define PRIVATE     (1u << SL_CREDENTIAL_NODE_KEY | 1u << SL_CREDENTIAL_AUTHORITY_KEY)
#define CERTIFICATE (1u << SL_CREDENTIAL_CERTIFICATE)
#define PUBLIC      (1u << SL_CREDENTIAL_AUTHORITY | CERTIFICATE)

#define FIELD(keyword, encoding, kinds, member)                        \
    {keyword, encoding, kinds, offsetof(struct sl_credential, member), \
     sizeof(((struct sl_credential *)0)->member)}

static const struct field {
    const char *keyword;
    enum encoding encoding;
    uint32_t kinds; /* a bit for each kind of credential that has this field */
    size_t at, bytes;
} fields[] = {
    FIELD("private", HEX, PRIVATE, seed),
    FIELD("cluster", TEXT, CERTIFICATE, cluster),
    FIELD("name", TEXT, CERTIFICATE, name),
    FIELD("zone", TEXT, CERTIFICATE, zone),
    FIELD("roles", SHORT_NUMBER, CERTIFICATE, certificate.roles),
    FIELD("from", NUMBER, CERTIFICATE, certificate.from_s),
    FIELD("until", NUMBER, CERTIFICATE, certificate.until_s),
    FIELD("key", HEX, PUBLIC, key),
    FIELD("authority", HEX, CERTIFICATE, authority),
    FIELD("signature", HEX, CERTIFICATE, certificate.signature),
};
#define FIELDS SL_COUNT_OF(fields)

static bool kind_has_field(enum sl_credential_kind kind, const struct field *f)
{
    return (f->kinds >> kind & 1) != 0;
}

/* ---- reading ---- */

static bool parse_number(const char *value, size_t length, uint64_t max, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < length; i++) {
        if (value[i] < '0' || value[i] > '9')
            return false;
        *out = *out * 10 + (uint64_t)(value[i] - '0');
        if (*out > max)
            return false;
    }
    return length > 0;
}

static bool parse_value(const struct field *f, const char *value, size_t length,
                        struct sl_credential *out)
{
    uint8_t *at = (uint8_t *)out + f->at;
    uint64_t number;
    switch (f->encoding) {
    case HEX:
        return sl_hex_decode(value, length, at, f->bytes);
    case TEXT:
        if (!sl_name_is_valid(value, length))
            return false;
        memcpy(at, value, length); /* the field is zeroed and has space for a NUL */
        return true;
    case NUMBER:
        if (!parse_number(value, length, UINT32_MAX, &number))
            return false;
        memcpy(at, &(uint32_t){(uint32_t)number}, sizeof(uint32_t));
        return true;
    case SHORT_NUMBER:
        if (!parse_number(value, length, UINT16_MAX, &number))
            return false;
        memcpy(at, &(uint16_t){(uint16_t)number}, sizeof(uint16_t));
        return true;
    }
    return false;
}

/* Parse a "starling KIND 1" header line. */
static bool parse_header(const char *line, size_t length, enum sl_credential_kind *kind)
{
    char expected[40];
    for (int i = 0; i < SL_CREDENTIAL_KINDS; i++) {
        int bytes = snprintf(expected, sizeof(expected), "starling %s 1", kinds[i]);
        *kind = (enum sl_credential_kind)i;
        if ((size_t)bytes == length && memcmp(line, expected, length) == 0)
            return true;
    }
    return false;
}

/* Parse a field line. Returns the field's bit mask, or 0 if the line is invalid. */
static uint32_t parse_field(const char *line, size_t length, struct sl_credential *out)
{
    const char *space = memchr(line, ' ', length);
    size_t keyword_bytes = space != NULL ? (size_t)(space - line) : length;
    for (uint32_t i = 0; space != NULL && i < FIELDS; i++) {
        const struct field *f = &fields[i];
        if (kind_has_field(out->kind, f) && strlen(f->keyword) == keyword_bytes &&
            memcmp(f->keyword, line, keyword_bytes) == 0)
            return parse_value(f, space + 1, length - keyword_bytes - 1, out) ? 1u << i : 0;
    }
    return 0;
}

static int validate_credential(const struct sl_credential *credential, uint32_t seen, char *errbuf,
                               size_t errbuf_size)
{
    for (uint32_t i = 0; i < FIELDS; i++) {
        if (kind_has_field(credential->kind, &fields[i]) && (seen >> i & 1) == 0)
            return sl_errorf(EBADMSG, errbuf, errbuf_size, "missing field '%s'", fields[i].keyword);
    }
    if (sl_public_key_is_set(credential->earlier_key) &&
        sl_signer_id(credential->earlier_key) == sl_signer_id(credential->key))
        return sl_errorf(EBADMSG, errbuf, errbuf_size,
                         "both authority keys start with the same four digits; remove one or "
                         "generate a new key");
    return 0;
}

/* A file may contain two authorities. A third header is reported as a malformed line. */
static bool is_second_authority_header(const char *line, size_t length,
                                       const struct sl_credential *credential)
{
    enum sl_credential_kind kind;
    return credential->kind == SL_CREDENTIAL_AUTHORITY &&
           !sl_public_key_is_set(credential->earlier_key) && parse_header(line, length, &kind) &&
           kind == SL_CREDENTIAL_AUTHORITY;
}

int sl_credential_parse(const char *text, size_t bytes, struct sl_credential *out, char *errbuf,
                        size_t errbuf_size)
{
    struct sl_lines line;
    uint32_t seen = 0;
    memset(out, 0, sizeof(*out));
    if (sl_lines_open(&line, text, bytes, errbuf, errbuf_size) != 0)
        return -EBADMSG;
    if (!sl_lines_next_entry(&line))
        return sl_errorf(EBADMSG, errbuf, errbuf_size, "the credential is empty");
    if (!parse_header(line.text, line.bytes, &out->kind))
        return sl_lines_reject(&line, "unknown credential type or version", errbuf, errbuf_size);
    while (sl_lines_next_entry(&line)) {
        if (seen != 0 && is_second_authority_header(line.text, line.bytes, out)) {
            memcpy(out->earlier_key, out->key, sizeof(out->key));
            seen = 0;
            continue;
        }
        const uint32_t bit = parse_field(line.text, line.bytes, out);
        if (bit == 0 || (seen & bit) != 0)
            return sl_lines_reject(&line, "malformed or duplicated field", errbuf, errbuf_size);
        seen |= bit;
    }
    out->certificate.signer_id = sl_signer_id(out->authority);
    return validate_credential(out, seen, errbuf, errbuf_size);
}

struct sl_authority_keys sl_credential_authority(const struct sl_credential *credential)
{
    const bool has_two = sl_public_key_is_set(credential->earlier_key);
    struct sl_authority_keys keys;
    memcpy(keys.first, has_two ? credential->earlier_key : credential->key, sizeof(keys.first));
    memcpy(keys.second, has_two ? credential->key : credential->earlier_key, sizeof(keys.second));
    return keys;
}

/* ---- writing ---- */

static void print_value(FILE *out, const struct field *f, const struct sl_credential *credential)
{
    const uint8_t *at = (const uint8_t *)credential + f->at;
    uint32_t number;
    uint16_t short_number;
    switch (f->encoding) {
    case HEX:
        for (size_t i = 0; i < f->bytes; i++)
            fprintf(out, "%02x", at[i]);
        return;
    case TEXT:
        fputs((const char *)at, out);
        return;
    case NUMBER:
        memcpy(&number, at, sizeof(number));
        fprintf(out, "%u", number);
        return;
    case SHORT_NUMBER:
        memcpy(&short_number, at, sizeof(short_number));
        fprintf(out, "%u", short_number);
        return;
    }
}

size_t sl_credential_print(const struct sl_credential *credential, char *text, size_t text_bytes)
{
    FILE *out = fmemopen(text, text_bytes, "w");
    if (out == NULL)
        return 0;
    setvbuf(out, NULL, _IONBF, 0); /* keep private keys out of stdio buffers */
    fprintf(out, "starling %s 1\n", kinds[credential->kind]);
    for (size_t i = 0; i < FIELDS; i++) {
        if (!kind_has_field(credential->kind, &fields[i]))
            continue;
        fprintf(out, "%s ", fields[i].keyword);
        print_value(out, &fields[i], credential);
        fputc('\n', out);
    }
    long length = ferror(out) ? 0 : ftell(out);
    fclose(out);
    return length > 0 && (size_t)length < text_bytes ? (size_t)length : 0;
}

/* ---- signatures ---- */

static void build_signed_message(const struct sl_credential *credential, struct sl_message *message)
{
    const struct sl_cluster cluster = sl_cluster_from_name(credential->cluster);
    const struct sl_cert_subject certified = {
        .name = credential->name,
        .zone = credential->zone,
        .name_bytes = (uint8_t)strlen(credential->name),
        .zone_bytes = (uint8_t)strlen(credential->zone),
        .key = credential->key,
    };
    sl_signing_input_from_certificate(message, &cluster, &credential->certificate, &certified);
}

void sl_credential_sign(struct sl_credential *credential, const struct sl_private_key *authority)
{
    struct sl_message message;
    memcpy(credential->authority, sl_ed25519_public_key(authority), sizeof(credential->authority));
    credential->certificate.signer_id = sl_signer_id(credential->authority);
    build_signed_message(credential, &message);
    sl_ed25519_sign(authority, message.text, message.bytes, credential->certificate.signature);
}

bool sl_credential_is_signed(const struct sl_credential *credential)
{
    struct sl_message message;
    build_signed_message(credential, &message);
    return sl_ed25519_verify(credential->authority, message.text, message.bytes,
                             credential->certificate.signature);
}
