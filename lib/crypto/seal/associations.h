/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Security associations (the term of RFC 4301): what one worker knows of each lane that it has
 * received frames from. That is the key of the lane's frames, and which frames have been accepted.
 * A lane and its life (a start of the sender) have their own association, because two nodes may
 * have one name by mistake. An association is made only for a frame that has proven genuine, so
 * strangers cannot fill the table.
 *
 * A counter that no honest sender can have reached is refused. Any holder of the cluster's key can
 * seal frames in any member's name, and the greatest counter would make all later frames of the
 * member look like replays.
 *
 * The table is divided into buckets of four, two cache lines, and a lane's associations lie in one
 * of two buckets. A prepared key and the ring of a replay window take a kilobyte, so only the
 * latest SL_PREPARED_KEYS_MAX senders have a slot for these. Any other one keeps its greatest
 * counter and its derived key, so its next frame needs a key schedule but no HKDF. Owner: one
 * thread.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/arena.h"
#include "lib/base/hash.h"
#include "lib/crypto/aead/aead.h"
#include "lib/crypto/seal/replay.h"
#include "lib/wire/frame.h"

__BEGIN_DECLS

#define SL_BUCKET_PLACES     4
#define SL_PREPARED_KEYS_MAX 16384

/* Lives that begin more than this many seconds from now are from the far future: their sender has a
 * wrong clock, or they are forged. */
#define SL_KEY_EPOCH_AHEAD_S (1u << 20)

struct sl_association {
    uint64_t sender_id; /* 0: free */
    struct sl_replay_head accepted;
    uint64_t boot_salt;
    uint16_t key_id; /* the group key that the prepared key comes from; 0: none is prepared. Its
                        number is that of the newest frame */
    uint8_t lane;
    bool is_ahead : 1;  /* it began in the far future */
    bool is_recent : 1; /* used since this bucket last had to make room */
    uint32_t slot;      /* in `replays` and `keys`; `slot_count`: it has none, and key_id is 0 */
};

/* The key of an association's newest frame, before the cipher's key schedule. */
struct sl_derived_key {
    uint8_t raw[SL_AEAD_KEY_BYTES_MAX];
    uint32_t epoch;  /* the entry is stale unless this is the table's key_epoch */
    uint16_t key_id; /* of the group key, or 0 if the entry is empty */
};

/* The larger parts of an association lie apart, in the order of the senders' first frames, so that
 * they take as few pages as possible. */
struct sl_associations {
    struct sl_association *each;
    struct sl_derived_key *derived; /* parallel to `each`; NULL if all members can have a slot */
    uint32_t key_epoch;
    struct sl_replay *replays;
    uint8_t *keys;     /* prepared keys: a struct sl_aead_key every key_bytes bytes */
    uint32_t *holders; /* by slot: the index in `each` of the association that has it */
    uint32_t slots_used, slot_count;
    uint32_t next_slot; /* a free one, or else the one that was taken first */
    uint32_t key_bytes;
    uint32_t bucket_count;
    struct sl_hash_key bucket_key; /* secret, so that nobody can choose IDs that evict a member */
    uint64_t now_s;                /* since 1970, by this node's clock; the owner refreshes it */
};

/* Room for all members with two associations each. prepared_bytes: the size of a prepared key. The
 * memory stays untouched until frames arrive. false: the arena is dry or too small. */
bool sl_associations_create(struct sl_associations *table, struct sl_arena *arena,
                            uint32_t max_members, uint32_t prepared_bytes);

static inline struct sl_aead_key *sl_association_key(const struct sl_associations *table,
                                                     const struct sl_association *a)
{
    return (struct sl_aead_key *)(void *)(table->keys + (uint64_t)a->slot * table->key_bytes);
}

static inline struct sl_replay *sl_association_replay(const struct sl_associations *table,
                                                      const struct sl_association *a)
{
    return &table->replays[a->slot];
}

/** Return the association's entry in the cache of derived keys, or NULL if there is no cache. */
static inline struct sl_derived_key *sl_association_derived(const struct sl_associations *table,
                                                            const struct sl_association *a)
{
    return table->derived != NULL ? &table->derived[a - table->each] : NULL;
}

/* The hash is a keyed folded multiply, because SipHash is too slow for every packet. A second
 * multiplication maps the hash to any number of buckets (Lemire 2019). */
static inline uint32_t sl_association_bucket(const struct sl_associations *table,
                                             uint64_t sender_id, uint8_t lane, uint32_t which)
{
    const __uint128_t product =
        (__uint128_t)(sender_id ^ table->bucket_key.k0) * (table->bucket_key.k1 ^ lane);
    const uint64_t hash = (uint64_t)(product >> 64) ^ (uint64_t)product;
    const uint64_t half = which == 0 ? hash >> 32 : (uint32_t)hash;
    return (uint32_t)(half * table->bucket_count >> 32) * SL_BUCKET_PLACES;
}

static inline void sl_associations_prefetch(const struct sl_associations *table,
                                            const struct sl_header *header)
{
    uint32_t first = sl_association_bucket(table, header->sender_id, header->lane, 0);
    __builtin_prefetch(&table->each[first]);
}

/* NULL: no frame of this lane and life has been accepted. */
static inline struct sl_association *sl_associations_find(const struct sl_associations *table,
                                                          const struct sl_header *header)
{
    for (uint32_t which = 0; which < 2; which++) {
        uint32_t first = sl_association_bucket(table, header->sender_id, header->lane, which);
        for (uint32_t i = first; i < first + SL_BUCKET_PLACES; i++) {
            struct sl_association *a = &table->each[i];
            if (a->sender_id == header->sender_id && a->boot_salt == header->boot_salt &&
                a->lane == header->lane)
                return a;
        }
    }
    return NULL;
}

/* The greatest counter that was accepted from this lane; 0: none. If the header's life is from
 * the far future, only such lives count, else only the other lives. So a forged life does not
 * block a real one. */
uint64_t sl_associations_newest(const struct sl_associations *table,
                                const struct sl_header *header);

/* Can an honest sender have reached this counter? `a`: the association of the header's life;
 * NULL: there is none yet. */
bool sl_associations_allow(const struct sl_associations *table, const struct sl_association *a,
                           const struct sl_header *header);

/* Makes an association for the sender of this frame. If there is no room, it replaces one that
 * was not used lately, preferring the oldest. It may move another one. */
struct sl_association *sl_associations_add(struct sl_associations *table,
                                           const struct sl_header *header);

/* Gives the association a slot, unless it has one. Call it before its key or window is written. */
void sl_associations_give_slot(struct sl_associations *table, struct sl_association *a);

/* Marks all keys to be prepared anew: a key of a new ring may have the id of one that is gone,
 * and a pair may have a new secret. The replay windows stay, so a key that comes back opens no
 * frame twice. */
void sl_associations_forget_keys(struct sl_associations *table);

__END_DECLS
