/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Public keys and certificates that authenticate members' records. The engine never sees a private
 * key: it signs through a callback (host.h).
 */
#include <stdint.h>
#include <string.h>

#define SL_PUBLIC_KEY_BYTES 32 /* Ed25519 */
#define SL_SIGNATURE_BYTES  64

/*
 * The authority's public keys. During a rotation there are two, with distinct IDs, and signatures
 * from either are valid.
 */
struct sl_authority_keys {
    uint8_t first[SL_PUBLIC_KEY_BYTES];
    uint8_t second[SL_PUBLIC_KEY_BYTES]; /* all zero if unused */
};

/* Return the ID by which certificates and policy records refer to their signing key. */
static inline uint16_t sl_signer_id(const uint8_t key[SL_PUBLIC_KEY_BYTES])
{
    return (uint16_t)(key[0] << 8 | key[1]);
}

static inline bool sl_public_key_is_set(const uint8_t key[SL_PUBLIC_KEY_BYTES])
{
    const uint8_t none[SL_PUBLIC_KEY_BYTES] = {0};
    return memcmp(key, none, sizeof(none)) != 0;
}

/* Return the key with the given ID, or NULL. */
static inline const uint8_t *sl_authority_key(const struct sl_authority_keys *keys,
                                              uint16_t signer_id)
{
    const uint8_t *key = sl_signer_id(keys->first) == signer_id ? keys->first : keys->second;
    return sl_signer_id(key) == signer_id && sl_public_key_is_set(key) ? key : NULL;
}

static inline bool sl_authority_has_key(const struct sl_authority_keys *keys,
                                        const uint8_t key[SL_PUBLIC_KEY_BYTES])
{
    const uint8_t *held = sl_authority_key(keys, sl_signer_id(key));
    return held != NULL && memcmp(held, key, SL_PUBLIC_KEY_BYTES) == 0;
}

/* An authority's statement that a key belongs to a name and a zone of a cluster. */
struct sl_certificate {
    uint32_t from_s, until_s; /* validity period, in Unix time */
    uint16_t roles;           /* bitmask; no roles are defined yet */
    uint16_t signer_id;       /* sl_signer_id() of the authority's key */
    uint8_t signature[SL_SIGNATURE_BYTES];
};

/* A certificate is valid from this many seconds before it was issued, to allow for clock skew. */
#define SL_CERTIFICATE_BACKDATE_S 86400u

struct sl_credentials {
    uint8_t key[SL_PUBLIC_KEY_BYTES]; /* this node's public key */
    /*
     * With an authority, certificates bind keys to names. Otherwise keys are trusted on first use.
     */
    bool has_authority;
    struct sl_authority_keys authority;
    struct sl_certificate certificate; /* valid only if has_authority is set */
};
