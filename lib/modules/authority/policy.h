/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A hard fact (lib/modules/authority/policy_api.h) as a record that its authority signs. See
 * WIRE.md, "Facts". Pure functions, any thread. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/hash.h"
#include "lib/crypto/sign/ed25519.h"
#include "lib/modules/authority/policy_api.h"
#include "lib/wire/state_record.h"

__BEGIN_DECLS

/* The revision is in the version's bits from the 16th up, because notes name versions by these
 * (lib/wire/have_record.h). */
#define SL_REVISION_SHIFT (16 + SL_ITEM_STATUS_BITS)

static inline uint64_t sl_policy_word(uint64_t revision)
{
    return revision << SL_REVISION_SHIFT;
}
static inline uint64_t sl_policy_revision(uint64_t word)
{
    return word >> SL_REVISION_SHIFT;
}

/* Sets the key of a fact about a member: "member/NAME", or "id/" and the member's id in 16
 * hexadecimal digits, if its name is too long for that. false: no member can have this name. */
bool sl_policy_name_member(struct sl_policy *policy, const struct sl_cluster *cluster,
                           const char *name, size_t name_bytes);
/* Is this the key of a fact about a member? */
bool sl_policy_names_member(const char *key, uint32_t key_bytes);
/* The id of the member that a fact is about; 0: it is about none. */
uint64_t sl_policy_member_id(const struct sl_policy *policy, const struct sl_cluster *cluster);

/* Writes the record, at most SL_STATE_BYTES_MAX. Returns its bytes; 0: the fact is malformed, or
 * there is no room. */
uint32_t sl_policy_write(uint8_t *out, uint32_t room_bytes, const struct sl_cluster *cluster,
                         const struct sl_policy *policy);
/* false: malformed. Checks neither the signature nor that the record's id is that of its key. */
bool sl_policy_read(const uint8_t *record, uint32_t length_bytes, struct sl_policy *out);
/* Like sl_policy_read(), for a state record that was read already. */
bool sl_policy_of_record(const struct sl_state_record *record, struct sl_policy *out);

/* Signs it with the authority's key, and names that key in it. false: the fact is malformed. */
bool sl_policy_sign(struct sl_policy *policy, const struct sl_cluster *cluster,
                    const struct sl_private_key *authority);
/* Did one of these keys sign it, for this cluster? */
bool sl_policy_is_good(const struct sl_policy *policy, const struct sl_cluster *cluster,
                       const struct sl_authority_keys *authority);

__END_DECLS
