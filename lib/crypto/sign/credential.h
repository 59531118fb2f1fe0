/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Text format of keys and certificates. The first line gives the kind and the format version. Each
 * following line has a field name and a value. Lines that start with # are comments.
 *
 *     starling certificate 1
 *     cluster murmuration
 *     name kestrel
 *     ...
 *
 * During a key rotation, an authority file contains two concatenated authorities.
 *
 * All functions are thread-safe.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/crypto/sign/ed25519.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

#define SL_CREDENTIAL_BYTES       4096 /* maximum file size */
#define SL_CREDENTIAL_ERRBUF_SIZE 512  /* fits any error message */

enum sl_credential_kind {
    SL_CREDENTIAL_NODE_KEY,      /* a node's private key */
    SL_CREDENTIAL_AUTHORITY_KEY, /* the authority's private key */
    SL_CREDENTIAL_AUTHORITY,     /* the authority's public key, which all members have */
    SL_CREDENTIAL_CERTIFICATE,
    SL_CREDENTIAL_KINDS
};

struct sl_credential {
    enum sl_credential_kind kind;
    uint8_t seed[SL_PRIVATE_KEY_BYTES];       /* private key; set only for the two *_KEY kinds */
    uint8_t key[SL_PUBLIC_KEY_BYTES];         /* public key; set for authorities and certificates */
    uint8_t earlier_key[SL_PUBLIC_KEY_BYTES]; /* first of two authority keys, or all zeros */
    /* Only certificates have the fields below. */
    char cluster[SL_NAME_BYTES_MAX + 1];
    char name[SL_NAME_BYTES_MAX + 1];
    char zone[SL_ZONE_BYTES_MAX + 1];
    uint8_t authority[SL_PUBLIC_KEY_BYTES];
    struct sl_certificate certificate;
};

/* Return 0, or -EBADMSG with a message in `errbuf`. The message never contains key material. */
int sl_credential_parse(const char *text, size_t bytes, struct sl_credential *out, char *errbuf,
                        size_t errbuf_size);
/* Serialize a credential, omitting `earlier_key`. Returns the length, or 0 if it does not fit. */
size_t sl_credential_print(const struct sl_credential *credential, char *out, size_t out_bytes);

static inline bool sl_credential_is_private(enum sl_credential_kind kind)
{
    return kind <= SL_CREDENTIAL_AUTHORITY_KEY;
}
/* Return the keys of an SL_CREDENTIAL_AUTHORITY credential. */
struct sl_authority_keys sl_credential_authority(const struct sl_credential *credential);
/* Returns a name such as "node key". */
const char *sl_credential_kind_name(enum sl_credential_kind kind);

/* Sign a certificate. The caller must have filled in the subject and the validity period. */
void sl_credential_sign(struct sl_credential *certificate, const struct sl_private_key *authority);
/* Verify a certificate's signature with the authority key that the certificate names. */
bool sl_credential_is_signed(const struct sl_credential *certificate);

__END_DECLS
