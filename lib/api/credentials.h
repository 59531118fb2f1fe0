/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The keys with which a node proves that its claims are its own, and checks those of others. Only
 * the host has private keys (host.h). */
#include <stdbool.h>
#include <stdint.h>

#define SL_PUBLIC_KEY_BYTES 32 /* Ed25519 */
#define SL_SIGNATURE_BYTES  64

/* An authority's statement that a key belongs to a name and a zone of a cluster. */
struct sl_certificate {
    uint32_t from_s, until_s; /* seconds since 1970 */
    uint16_t roles;           /* a bit for each; none has a meaning yet */
    uint8_t signature[SL_SIGNATURE_BYTES];
};

struct sl_credentials {
    uint8_t key[SL_PUBLIC_KEY_BYTES]; /* this node's */
    /* With an authority, certificates decide which key is whose. Without one, the first key seen
     * for a name does. */
    bool has_authority;
    uint8_t authority_key[SL_PUBLIC_KEY_BYTES];
    struct sl_certificate certificate; /* this node's; only with an authority */
};
