/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/pairs.h"

#include <string.h>

#define BUCKET_SIZE 8 /* each ID has two candidate buckets */
#define PAIRS_MIN   64u
#define PAIRS_MAX   (1u << 18)

bool sl_pairs_create(struct sl_pairs *pairs, struct sl_arena *arena, uint64_t self_id,
                     uint32_t max_members)
{
    uint32_t count = PAIRS_MIN;
    while (count < max_members + max_members / 2ull && count < PAIRS_MAX)
        count *= 2;
    memset(pairs, 0, sizeof(*pairs));
    pairs->self_id = self_id;
    pairs->bucket_mask = count / BUCKET_SIZE - 1;
    pairs->entries = sl_arena_alloc(arena, count, sizeof(pairs->entries[0]));
    return pairs->entries != NULL;
}

void sl_pairs_wipe(struct sl_pairs *pairs)
{
    explicit_bzero(pairs->entries,
                   (pairs->bucket_mask + 1ull) * BUCKET_SIZE * sizeof(pairs->entries[0]));
}

/* IDs are already hashes, so their two halves select the two buckets. */
static struct sl_pair *get_bucket_entry(const struct sl_pairs *pairs, uint64_t id, uint32_t index)
{
    const uint32_t half = (uint32_t)(index < BUCKET_SIZE ? id : id >> 32);
    return &pairs->entries[(half & pairs->bucket_mask) * BUCKET_SIZE + index % BUCKET_SIZE];
}

/* Search the buckets of `id` for an entry with `match_id`. Use 0 to find a free entry. */
static struct sl_pair *find_entry(const struct sl_pairs *pairs, uint64_t id, uint64_t match_id)
{
    for (uint32_t i = 0; i < 2 * BUCKET_SIZE; i++) {
        struct sl_pair *pair = get_bucket_entry(pairs, id, i);
        if (__atomic_load_n(&pair->id, __ATOMIC_RELAXED) == match_id)
            return pair;
    }
    return NULL;
}

/* Seqlock read. Returns false if the writer modified the entry concurrently. */
static bool try_copy_secret(struct sl_pair *pair, uint64_t id, uint64_t out[SL_SECRET_BYTES / 8])
{
    const uint32_t seq = __atomic_load_n(&pair->seq, __ATOMIC_ACQUIRE);
    const bool id_matches = __atomic_load_n(&pair->id, __ATOMIC_RELAXED) == id;
    for (uint32_t i = 0; i < SL_SECRET_BYTES / 8; i++)
        out[i] = __atomic_load_n(&pair->secret[i], __ATOMIC_ACQUIRE);
    return id_matches && seq % 2 == 0 && __atomic_load_n(&pair->seq, __ATOMIC_RELAXED) == seq;
}

bool sl_pairs_read_or_request_secret(struct sl_pairs *pairs, uint64_t id,
                                     uint8_t secret[SL_SECRET_BYTES])
{
    uint64_t words[SL_SECRET_BYTES / 8];
    struct sl_pair *pair = find_entry(pairs, id, id);
    const bool found = pair != NULL && try_copy_secret(pair, id, words);
    if (found)
        memcpy(secret, words, sizeof(words));
    else
        __atomic_store_n(&pairs->wanted[id % SL_PAIRS_WANTED], id, __ATOMIC_RELAXED);
    explicit_bzero(words, sizeof(words));
    return found;
}

bool sl_pairs_is_rx_only(const struct sl_pairs *pairs, uint64_t id)
{
    const struct sl_pair *pair = find_entry(pairs, id, id);
    return pair != NULL && __atomic_load_n(&pair->is_rx_only, __ATOMIC_RELAXED);
}

uint64_t sl_pairs_dequeue_request(struct sl_pairs *pairs)
{
    for (uint32_t i = 0; i < SL_PAIRS_WANTED; i++) {
        if (__atomic_load_n(&pairs->wanted[i], __ATOMIC_RELAXED) != 0)
            return __atomic_exchange_n(&pairs->wanted[i], 0, __ATOMIC_RELAXED);
    }
    return 0;
}

bool sl_pairs_has_secret(const struct sl_pairs *pairs, uint64_t id)
{
    return find_entry(pairs, id, id) != NULL;
}

bool sl_pairs_should_derive(const struct sl_pairs *pairs, uint64_t id, uint64_t key_start,
                            bool is_wanted)
{
    const struct sl_pair *pair = find_entry(pairs, id, id);
    return pair != NULL ? pair->key_start != key_start
                        : is_wanted || find_entry(pairs, id, 0) != NULL;
}

/* Return the peer's existing entry, or else a free one, or else an eviction victim. */
static struct sl_pair *choose_entry_for_insert(struct sl_pairs *pairs, uint64_t id)
{
    struct sl_pair *pair = find_entry(pairs, id, id), *free[2] = {NULL, NULL};
    uint32_t free_count[2] = {0, 0};
    for (uint32_t i = 0; pair == NULL && i < 2 * BUCKET_SIZE; i++) {
        if (get_bucket_entry(pairs, id, i)->id != 0)
            continue;
        free[i / BUCKET_SIZE] = get_bucket_entry(pairs, id, i);
        free_count[i / BUCKET_SIZE]++;
    }
    if (pair == NULL) /* prefer the emptier bucket */
        pair = free[free_count[1] > free_count[0]];
    return pair != NULL ? pair
                        : get_bucket_entry(pairs, id, pairs->next_victim++ % (2 * BUCKET_SIZE));
}

void sl_pairs_put_secret(struct sl_pairs *pairs, uint64_t id, uint64_t key_start,
                         const uint8_t secret[SL_SECRET_BYTES])
{
    struct sl_pair *pair = choose_entry_for_insert(pairs, id);
    const bool is_new = pair->id != id;
    uint64_t words[SL_SECRET_BYTES / 8];
    memcpy(words, secret, sizeof(words));
    __atomic_store_n(&pair->seq, pair->seq + 1, __ATOMIC_RELAXED);
    pair->key_start = key_start;
    __atomic_store_n(&pair->is_rx_only, false, __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < SL_SECRET_BYTES / 8; i++)
        __atomic_store_n(&pair->secret[i], words[i], __ATOMIC_RELEASE);
    __atomic_store_n(&pair->id, id, __ATOMIC_RELEASE);
    __atomic_store_n(&pair->seq, pair->seq + 1, __ATOMIC_RELEASE);
    if (!is_new)
        __atomic_store_n(&pairs->changes, pairs->changes + 1, __ATOMIC_RELEASE);
    explicit_bzero(words, sizeof(words));
}

void sl_pairs_set_rx_only(struct sl_pairs *pairs, uint64_t id, bool is_rx_only)
{
    struct sl_pair *pair = find_entry(pairs, id, id);
    if (pair == NULL || pair->is_rx_only == is_rx_only)
        return;
    __atomic_store_n(&pair->is_rx_only, is_rx_only, __ATOMIC_RELAXED);
    if (is_rx_only)
        __atomic_store_n(&pairs->changes, pairs->changes + 1, __ATOMIC_RELEASE);
}
