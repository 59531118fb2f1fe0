/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Per-lane cache of expanded TX keys derived from pair secrets (pairs.h). The RX keys are in
 * the security associations. Each cache belongs to one thread.
 */
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/crypto/aead/aead.h"

__BEGIN_DECLS

struct sl_pair_key {
    uint64_t peer_id;
    /* The peer's boot salt when it last sent a frame encrypted with the pair key. */
    uint64_t boot_salt;
    bool is_prepared;
    bool is_recent; /* reference bit for clock eviction */
};

struct sl_pair_keys {
    struct sl_pair_key *entries; /* by slot; slots are allocated sequentially */
    uint8_t *keys;               /* array of expanded keys, key_bytes each, indexed by slot */
    uint32_t *slots;             /* hash buckets; each entry is slot + 1, or 0 if free */
    uint32_t slots_used;
    uint32_t key_bytes;
    uint32_t bucket_mask;
};

/*
 * Allocate the cache. `prepared_bytes` is the size of an expanded key. Returns false during a
 * sizing dry run or if the arena is too small.
 */
bool sl_pair_keys_create(struct sl_pair_keys *keys, struct sl_arena *arena, uint32_t max_members,
                         uint32_t prepared_bytes);

static inline struct sl_aead_key *sl_pair_keys_get_key(const struct sl_pair_keys *keys,
                                                       uint32_t slot)
{
    return (struct sl_aead_key *)(void *)(keys->keys + (uint64_t)slot * keys->key_bytes);
}

#define SL_PAIR_SLOT_NONE UINT32_MAX

/* Return a peer's slot, or SL_PAIR_SLOT_NONE if it is not cached. */
uint32_t sl_pair_keys_find(const struct sl_pair_keys *keys, uint64_t peer_id);

/* Return a peer's slot, allocating one without a key if needed. This may evict another peer. */
uint32_t sl_pair_keys_find_or_add(struct sl_pair_keys *keys, uint64_t peer_id);

/* Invalidate all cached keys after an input to their derivation has changed. */
void sl_pair_keys_invalidate(struct sl_pair_keys *keys);

__END_DECLS
