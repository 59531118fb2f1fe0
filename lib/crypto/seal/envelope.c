/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/envelope.h"

#include <string.h>

#include "lib/base/secret_memory.h"

#define LABEL_BYTES  16
#define SENDER_BYTES (SL_HEADER_LANE_AT - AT_CLUSTER) /* cluster ID, sender ID, and boot salt */

void sl_envelope_derive_key(const struct sl_cluster_key *cluster_key, const uint8_t *pair_secret,
                            const uint8_t *frame, uint32_t number,
                            uint8_t raw[SL_AEAD_KEY_BYTES_MAX])
{
    struct {
        uint8_t label[LABEL_BYTES], suite, sender[SENDER_BYTES], number[4];
        /* Hashed only for pair keys, so that deriving one requires the cluster key too. */
        uint8_t cluster_secret[SL_SECRET_BYTES];
    } info = {.suite = cluster_key->suite};
    const uint32_t raw_bytes = sl_suite_key_bytes((enum sl_suite)cluster_key->suite);
    memcpy(info.label, "starling 1 frame", LABEL_BYTES);
    memcpy(info.sender, frame + AT_CLUSTER, SENDER_BYTES);
    sl_be32_store(info.number, number);
    memcpy(info.cluster_secret, cluster_key->secret, SL_SECRET_BYTES);
    if (pair_secret != NULL)
        sl_hkdf_expand(pair_secret, &info, sizeof(info), raw, raw_bytes);
    else
        sl_hkdf_expand(cluster_key->secret, &info, sizeof(info) - SL_SECRET_BYTES, raw, raw_bytes);
    explicit_bzero(&info, sizeof(info));
    sl_secret_scrub();
}

void sl_envelope_prepare_key(const struct sl_aead *aeads, const struct sl_cluster_key *cluster_key,
                             const uint8_t *pair_secret, const uint8_t *frame, uint32_t number,
                             struct sl_aead_key *key)
{
    uint8_t raw[SL_AEAD_KEY_BYTES_MAX];
    sl_envelope_derive_key(cluster_key, pair_secret, frame, number, raw);
    sl_aead_key_set(&aeads[cluster_key->suite], key, raw);
    explicit_bzero(raw, sizeof(raw));
    sl_secret_scrub();
}
