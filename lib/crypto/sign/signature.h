/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The messages that members and authorities sign. A signed message begins with its purpose and the
 * cluster's key, so that no signature is good for another purpose or cluster. See WIRE.md,
 * "Signatures". Pure functions, any thread.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/credentials.h"
#include "lib/base/hash.h"

__BEGIN_DECLS

/* Was the signature made with the private key that belongs to `key`? Simulators put a cheap
 * stand-in in the place of sl_ed25519_verify(). */
typedef bool (*sl_verify_fn)(const uint8_t key[SL_PUBLIC_KEY_BYTES], const uint8_t *message,
                             size_t bytes, const uint8_t signature[SL_SIGNATURE_BYTES]);

#define SL_SIGNED_HEAD_BYTES 32
#define SL_SIGNED_BYTES_MAX  (SL_SIGNED_HEAD_BYTES + 1280)

struct sl_message {
    size_t bytes;
    uint8_t text[SL_SIGNED_BYTES_MAX];
};

/* The signed message of a claim or item: the whole record before its signature, except the fields
 * that change as it is passed on. record_bytes: with room for the signature. */
void sl_message_of_record(struct sl_message *out, const struct sl_cluster *cluster,
                          const uint8_t *record, uint32_t record_bytes);

/* What the authority signs. Strings need no terminating zero; a zone of 0 bytes is "default". */
struct sl_certified {
    const char *name, *zone;
    uint8_t name_bytes, zone_bytes;
    const uint8_t *key;
};
/* The certificate's signature is not used. */
void sl_message_of_certificate(struct sl_message *out, const struct sl_cluster *cluster,
                               const struct sl_certificate *certificate,
                               const struct sl_certified *certified);

/* A certificate as a claim carries it, in SL_CERTIFICATE_BYTES (lib/wire/identity.h). */
void sl_certificate_write(uint8_t *out, const struct sl_certificate *certificate);
/* Returns false if the certificate has an unknown signature algorithm or an unknown role. */
bool sl_certificate_read(const uint8_t *at, struct sl_certificate *out);

__END_DECLS
