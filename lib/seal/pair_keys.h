/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A lane's prepared keys, derived from the secrets of pairs (pairs.h): one per member, for all of
 * its lanes and lives. Owner: one thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/aead/aead.h"
#include "lib/api/arena.h"
#include "lib/seal/key_ring.h"
#include "lib/seal/pairs.h"

__BEGIN_DECLS

struct sl_pair_key {
    uint64_t peer_id;
    uint32_t boot_salt; /* the member's latest life that has used the key */
    uint16_t group_id;  /* the group key that it is derived from; 0: to be prepared anew */
    bool is_recent;     /* used since its bucket last had to make room */
};

struct sl_pair_keys {
    struct sl_pair_key *each; /* by slot, in the order in which members were first met */
    uint8_t *keys;            /* by slot: a struct sl_aead_key every key_bytes bytes */
    uint32_t *slots;          /* buckets of slots + 1; 0: free */
    uint32_t slots_used;
    uint32_t key_bytes;
    uint32_t bucket_mask;
    uint64_t ring_number; /* at the last sl_pair_keys_refresh() */
    uint32_t changes;
    bool has_replaced; /* a key in use was replaced; the caller resets this */
};

/* Parameters and result are those of sl_associations_create(). */
bool sl_pair_keys_create(struct sl_pair_keys *keys, struct sl_arena *arena, uint32_t max_members,
                         uint32_t prepared_bytes);

static inline struct sl_aead_key *sl_pair_key_at(const struct sl_pair_keys *keys, uint32_t slot)
{
    return (struct sl_aead_key *)(void *)(keys->keys + (uint64_t)slot * keys->key_bytes);
}

/* Does the slot still have the key that this member and this group key make? */
static inline bool sl_pair_key_is(const struct sl_pair_keys *keys, uint32_t slot, uint64_t peer_id,
                                  uint16_t group_id)
{
    return keys->each[slot].peer_id == peer_id && keys->each[slot].group_id == group_id;
}

#define SL_PAIR_SLOT_NONE UINT32_MAX

/* The slot of a member; SL_PAIR_SLOT_NONE: the lane has not needed its key. */
uint32_t sl_pair_keys_met(const struct sl_pair_keys *keys, uint64_t peer_id);

/* Finds the key that is shared with a member, or prepares it. Returns its slot; SL_PAIR_SLOT_NONE:
 * the secret is not there yet. */
uint32_t sl_pair_keys_find(struct sl_pair_keys *keys, struct sl_pairs *pairs,
                           const struct sl_aead *aeads, const struct sl_group_key *group,
                           uint64_t peer_id);

/* Prepares the key that a pair's secret and a group key make. */
void sl_pair_key_prepare(struct sl_aead_key *key, const struct sl_aead *aead,
                         const uint8_t secret[SL_SECRET_BYTES], const struct sl_group_key *group);

/* Marks all keys to be prepared anew if the ring or a secret has changed. */
void sl_pair_keys_refresh(struct sl_pair_keys *keys, const struct sl_pairs *pairs,
                          const struct sl_key_ring *ring);

__END_DECLS
