/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The prepared keys with which a lane seals frames for single members, derived from the secrets of
 * pairs (pairs.h). The keys of the other direction are in associations. Owner: one thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/crypto/aead/aead.h"

__BEGIN_DECLS

struct sl_pair_key {
    uint64_t peer_id;
    uint64_t boot_salt; /* the member's latest life that has sealed a frame for this node alone */
    bool is_prepared;
    bool is_recent; /* used since its bucket last had to make room */
};

struct sl_pair_keys {
    struct sl_pair_key *each; /* by slot, in the order in which members were first met */
    uint8_t *keys;            /* by slot: a struct sl_aead_key every key_bytes bytes */
    uint32_t *slots;          /* buckets of slots + 1; 0: free */
    uint32_t slots_used;
    uint32_t key_bytes;
    uint32_t bucket_mask;
};

/* Parameters and result are those of sl_associations_create(). */
bool sl_pair_keys_create(struct sl_pair_keys *keys, struct sl_arena *arena, uint32_t max_members,
                         uint32_t prepared_bytes);

static inline struct sl_aead_key *sl_pair_key_at(const struct sl_pair_keys *keys, uint32_t slot)
{
    return (struct sl_aead_key *)(void *)(keys->keys + (uint64_t)slot * keys->key_bytes);
}

#define SL_PAIR_SLOT_NONE UINT32_MAX

/* The slot of a member; SL_PAIR_SLOT_NONE: the lane has not needed its key. */
uint32_t sl_pair_keys_met(const struct sl_pair_keys *keys, uint64_t peer_id);

/* The slot of a member. If it has none, it gets one without a key, perhaps that of another member.
 */
uint32_t sl_pair_keys_meet(struct sl_pair_keys *keys, uint64_t peer_id);

/* Has all keys prepared anew, because what they are derived from has changed. */
void sl_pair_keys_forget(struct sl_pair_keys *keys);

__END_DECLS
