/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Construction of the byte strings that members and authorities sign. Each starts with a purpose
 * label and the cluster's hash key, so a signature is not valid for another purpose or cluster. See
 * WIRE.md, "Signatures". All functions are pure.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/hash.h"
#include "lib/host/credentials.h"

__BEGIN_DECLS

/*
 * Return whether the signature is valid for `key`. The simulator replaces sl_ed25519_verify() with
 * a cheap stub.
 */
typedef bool (*sl_verify_fn)(const uint8_t key[SL_PUBLIC_KEY_BYTES], const uint8_t *message,
                             size_t bytes, const uint8_t signature[SL_SIGNATURE_BYTES]);

#define SL_SIGNED_HEAD_BYTES 32
#define SL_SIGNED_BYTES_MAX  (SL_SIGNED_HEAD_BYTES + 1280)

struct sl_message {
    size_t bytes;
    uint8_t text[SL_SIGNED_BYTES_MAX];
};

/*
 * Build the signing input for a record: everything before the signature, with the fields that
 * change in transit normalized. `record_bytes` includes the signature.
 */
void sl_signing_input_from_record(struct sl_message *out, const struct sl_cluster *cluster,
                                  const uint8_t *record, uint32_t record_bytes);

/* The subject of a certificate. Strings need not be NUL-terminated. An empty zone is "default". */
struct sl_cert_subject {
    const char *name, *zone;
    uint8_t name_bytes, zone_bytes;
    const uint8_t *key;
};
/* Build the signing input for a certificate. Its `signature` field is ignored. */
void sl_signing_input_from_certificate(struct sl_message *out, const struct sl_cluster *cluster,
                                       const struct sl_certificate *certificate,
                                       const struct sl_cert_subject *certified);

/* Encode a certificate in its wire format, which takes SL_CERTIFICATE_BYTES. */
void sl_certificate_write(uint8_t *out, const struct sl_certificate *certificate);
/* Returns false if the certificate has an unknown signature algorithm or an unknown role. */
bool sl_certificate_read(const uint8_t *at, struct sl_certificate *out);

__END_DECLS
