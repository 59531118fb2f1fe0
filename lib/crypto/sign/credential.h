/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Keys and certificates as text: a first line with its kind and version, then a line for each
 * field, which is a word and its value. Lines that begin with # are comments:
 *
 *   starling certificate 1
 *   cluster murmuration
 *   name kestrel
 *   ...
 *
 * The text of an authority may be followed by that of another one, while its key is changed.
 *
 * Set-up, any thread.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"
#include "lib/crypto/sign/ed25519.h"

__BEGIN_DECLS

#define SL_CREDENTIAL_BYTES 4096 /* longest text */
#define SL_CREDENTIAL_WHY   512  /* bytes for the longest sentence */

enum sl_credential_kind {
    SL_CREDENTIAL_NODE_KEY,      /* private */
    SL_CREDENTIAL_AUTHORITY_KEY, /* private: signs certificates */
    SL_CREDENTIAL_AUTHORITY,     /* the authority's public key, which all members have */
    SL_CREDENTIAL_CERTIFICATE,
    SL_CREDENTIAL_KINDS
};

struct sl_credential {
    enum sl_credential_kind kind;
    uint8_t seed[SL_PRIVATE_KEY_BYTES]; /* the two kinds of private keys have this */
    uint8_t key[SL_PUBLIC_KEY_BYTES];   /* authorities and certificates have this public key */
    uint8_t earlier_key[SL_PUBLIC_KEY_BYTES]; /* the first of two authorities; else all zero */
    /* Only certificates have the fields below. */
    char cluster[SL_NAME_BYTES_MAX + 1];
    char name[SL_NAME_BYTES_MAX + 1];
    char zone[SL_ZONE_BYTES_MAX + 1];
    uint8_t authority[SL_PUBLIC_KEY_BYTES];
    struct sl_certificate certificate;
};

/* 0; -EBADMSG, and in `errbuf` what is wrong, without a private key's text. */
int sl_credential_parse(const char *text, size_t bytes, struct sl_credential *out, char *errbuf,
                        size_t why_bytes);
/* Writes the text of a file, without `earlier_key`. Returns its length; 0: no room. */
size_t sl_credential_print(const struct sl_credential *credential, char *out, size_t out_bytes);

static inline bool sl_credential_is_private(enum sl_credential_kind kind)
{
    return kind <= SL_CREDENTIAL_AUTHORITY_KEY;
}
/* The keys in a credential of the kind SL_CREDENTIAL_AUTHORITY. */
struct sl_authority_keys sl_credential_authority(const struct sl_credential *credential);
/* Returns a name such as "node key". */
const char *sl_credential_kind_name(enum sl_credential_kind kind);

/* Signs a certificate, whose other fields are set. */
void sl_credential_sign(struct sl_credential *certificate, const struct sl_private_key *authority);
/* Did its authority sign it? */
bool sl_credential_is_signed(const struct sl_credential *certificate);

__END_DECLS
