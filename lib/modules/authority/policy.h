/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Encoding and signing of policy records (lib/wire/WIRE.md). Stateless and thread-safe. */
#include <stdint.h>

#include "lib/base/hash.h"
#include "lib/crypto/sign/ed25519.h"
#include "lib/modules/authority/policy_api.h"
#include "lib/wire/state_record.h"

__BEGIN_DECLS

/*
 * The revision starts at bit 16 of the item version, because HAVE records omit the lower bits
 * (lib/wire/have_record.h).
 */
#define SL_REVISION_SHIFT (16 + SL_ITEM_STATUS_BITS)

static inline uint64_t sl_policy_word(uint64_t revision)
{
    return revision << SL_REVISION_SHIFT;
}
static inline uint64_t sl_policy_revision(uint64_t word)
{
    return word >> SL_REVISION_SHIFT;
}

/*
 * Set the record's key to "member/NAME", or to "id/" plus the hexadecimal member ID if the name is
 * too long. Return false if the name is invalid.
 */
bool sl_policy_set_member_key(struct sl_policy *policy, const struct sl_cluster *cluster,
                              const char *name, size_t name_bytes);
/* Return true if the key refers to a member. */
bool sl_policy_is_member_key(const char *key, uint32_t key_bytes);
/* Return the ID of the member that the record refers to, or 0 if there is none. */
uint64_t sl_policy_member_id(const struct sl_policy *policy, const struct sl_cluster *cluster);

/*
 * Keep the certificates that `replaced` has revoked invalid under its successor, by raising
 * policy->from_s. A revocation without an end covers all certificates issued up to its revision,
 * which is a Unix time. A revocation with an end only suspends the member.
 */
void sl_policy_inherit_cutoff(struct sl_policy *policy, const struct sl_policy *replaced,
                              uint64_t now_s);

/*
 * Encode the record in at most SL_STATE_BYTES_MAX bytes. Return its length, or 0 if it is invalid
 * or does not fit.
 */
uint32_t sl_policy_write(uint8_t *out, uint32_t capacity, const struct sl_cluster *cluster,
                         const struct sl_policy *policy);
/*
 * Decode a record, or return false if it is malformed. The signature and item ID are not verified.
 */
bool sl_policy_read(const uint8_t *record, uint32_t length_bytes, struct sl_policy *out);
/* Like sl_policy_read(), for a state record that was read already. */
bool sl_policy_from_record(const struct sl_state_record *record, struct sl_policy *out);

/* Sign the record and set its signer_id. Return false if it is invalid. */
bool sl_policy_sign(struct sl_policy *policy, const struct sl_cluster *cluster,
                    const struct sl_private_key *authority);
/* Return true if one of the authority's keys signed the record for this cluster. */
bool sl_policy_verify(const struct sl_policy *policy, const struct sl_cluster *cluster,
                      const struct sl_authority_keys *authority);

__END_DECLS
