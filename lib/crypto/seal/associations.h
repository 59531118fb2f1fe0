/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Inbound security associations (RFC 4301): one worker's decryption key and replay window for each
 * combination of sender, lane, and key epoch. The epoch is part of the lookup key because two nodes
 * may have the same name by mistake. Only an authenticated frame creates an association, so
 * outsiders cannot fill the table.
 *
 * The lane includes the header's plane flag, which is authenticated. The plane on which a frame
 * arrives plays no part, so a replay on the other plane meets the same window.
 *
 * Implausibly high counters are rejected. Any holder of the cluster key can impersonate a member,
 * and a maximal counter would make all of that member's later frames look like replays.
 *
 * The table uses two-choice hashing with four entries per bucket. An expanded key and a replay
 * bitmap need about 1 KB, so at most SL_PREPARED_KEYS_MAX associations have a slot for them. The
 * others keep only their highest counter and, in large clusters, their derived key.
 *
 * Each table belongs to one thread.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/base/arena.h"
#include "lib/base/hash.h"
#include "lib/crypto/aead/aead.h"
#include "lib/crypto/seal/replay.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

#define SL_ASSOCIATION_BUCKET_SIZE 4
#define SL_PREPARED_KEYS_MAX       16384

/*
 * A key epoch that starts more than this many seconds (12 days) ahead is "far-future": it is
 * forged, or the sender's clock is wrong.
 */
#define SL_KEY_EPOCH_AHEAD_S (1u << 20)

struct sl_association {
    uint64_t sender_id; /* 0 if the entry is free */
    struct sl_replay_head accepted;
    uint64_t boot_salt;
    /*
     * ID of the cluster key from which the cached expanded key was derived, or 0 if none is cached.
     * The cached key is the one that decrypts the frame with counter accepted.newest.
     */
    uint16_t key_id;
    uint8_t lane;
    bool is_far_future : 1; /* key epoch began over SL_KEY_EPOCH_AHEAD_S ahead of our clock */
    bool is_recent : 1;     /* reference bit for clock eviction */
    uint32_t slot;          /* index into `replays` and `keys`; slot_count if none is assigned */
};

/*
 * The raw (unexpanded) key that decrypted an association's newest frame. Caching it avoids
 * repeating HKDF after the expanded key was evicted.
 */
struct sl_derived_key {
    uint8_t raw[SL_AEAD_KEY_BYTES_MAX];
    uint32_t epoch;  /* the entry is stale unless this is the table's key_epoch */
    uint16_t key_id; /* cluster key ID, or 0 if the entry is empty */
};

/*
 * Keys and replay bitmaps are in separate, densely filled arrays, to touch as few pages as
 * possible.
 */
struct sl_associations {
    struct sl_association *entries;
    /* Cache of each entry's unexpanded key. NULL unless max_paths > SL_PREPARED_KEYS_MAX. */
    struct sl_derived_key *derived;
    /* Incremented to invalidate all of `derived`. It is unrelated to the senders' key epochs. */
    uint32_t key_epoch;
    struct sl_replay *replays;
    uint8_t *keys;     /* expanded keys: a struct sl_aead_key every key_bytes bytes */
    uint32_t *holders; /* by slot: index of the association that uses it */
    uint32_t slots_used, slot_count;
    uint32_t next_slot; /* next slot to assign or evict, in FIFO order */
    uint32_t key_bytes;
    uint32_t bucket_count;
    struct sl_hash_key bucket_key; /* secret, so that an attacker cannot target a bucket */
    uint64_t now_s;                /* Unix time; the caller keeps it current */
};

/*
 * Create a table with two associations per path (one member in one plane). `prepared_bytes` is the
 * size of an expanded key. Most of the memory is not touched until frames arrive. Returns false
 * during a sizing dry run or if the arena is too small.
 */
bool sl_associations_create(struct sl_associations *table, struct sl_arena *arena,
                            uint32_t max_paths, uint32_t prepared_bytes);

static inline struct sl_aead_key *sl_association_key(const struct sl_associations *table,
                                                     const struct sl_association *sa)
{
    return (struct sl_aead_key *)(void *)(table->keys + (uint64_t)sa->slot * table->key_bytes);
}

static inline struct sl_replay *sl_association_replay_window(const struct sl_associations *table,
                                                             const struct sl_association *sa)
{
    return &table->replays[sa->slot];
}

/** Return the association's entry in the cache of derived keys, or NULL if there is no cache. */
static inline struct sl_derived_key *sl_association_derived_key(const struct sl_associations *table,
                                                                const struct sl_association *sa)
{
    return table->derived != NULL ? &table->derived[sa - table->entries] : NULL;
}

/*
 * Return the index of the first entry in one of the sender's two buckets (`which` is 0 or 1). The
 * hash is a keyed folded multiply, because SipHash is too slow for every packet. A second
 * multiplication maps the hash to any number of buckets (Lemire 2019).
 */
static inline uint32_t sl_association_bucket(const struct sl_associations *table,
                                             uint64_t sender_id, uint8_t lane, uint32_t which)
{
    const __uint128_t product =
        (__uint128_t)(sender_id ^ table->bucket_key.k0) * (table->bucket_key.k1 ^ lane);
    const uint64_t hash = (uint64_t)(product >> 64) ^ (uint64_t)product;
    const uint64_t half = which == 0 ? hash >> 32 : (uint32_t)hash;
    return (uint32_t)(half * table->bucket_count >> 32) * SL_ASSOCIATION_BUCKET_SIZE;
}

static inline void sl_associations_prefetch(const struct sl_associations *table,
                                            const struct sl_header *header)
{
    uint32_t first = sl_association_bucket(table, header->sender_id, header->lane, 0);
    __builtin_prefetch(&table->entries[first]);
}

/* Return the association for the frame's sender, lane, and key epoch, or NULL. */
static inline struct sl_association *sl_associations_find(const struct sl_associations *table,
                                                          const struct sl_header *header)
{
    for (uint32_t which = 0; which < 2; which++) {
        uint32_t first = sl_association_bucket(table, header->sender_id, header->lane, which);
        for (uint32_t i = first; i < first + SL_ASSOCIATION_BUCKET_SIZE; i++) {
            struct sl_association *sa = &table->entries[i];
            if (sa->sender_id == header->sender_id && sa->boot_salt == header->boot_salt &&
                sa->lane == header->lane)
                return sa;
        }
    }
    return NULL;
}

/*
 * Return the highest counter accepted from the sender's lane, or 0. Key epochs that start far in
 * the future (SL_KEY_EPOCH_AHEAD_S) are compared only with each other, so a forged one cannot lock
 * out the real sender.
 */
uint64_t sl_associations_max_counter(const struct sl_associations *table,
                                     const struct sl_header *header);

/*
 * Return whether an honest sender could have reached the frame's counter. `sa` is the frame's
 * association, or NULL if there is none yet.
 */
bool sl_associations_is_counter_plausible(const struct sl_associations *table,
                                          const struct sl_association *sa,
                                          const struct sl_header *header);

/*
 * Create an association for a frame. This may move or evict another association, which invalidates
 * earlier lookup results.
 */
struct sl_association *sl_associations_add(struct sl_associations *table,
                                           const struct sl_header *header);

/*
 * Give the association storage for its expanded key and replay bitmap, evicting another
 * association's if needed. Call this before writing either.
 */
void sl_associations_assign_slot(struct sl_associations *table, struct sl_association *sa);

/*
 * Invalidate all cached keys after a key ring or pair secret has changed. Replay windows are
 * preserved, so reinstalling an old key does not allow replays.
 */
void sl_associations_invalidate_keys(struct sl_associations *table);

__END_DECLS
