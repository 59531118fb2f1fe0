/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/pairs.h"

#include <string.h>

#define PLACES    8 /* in a bucket; a secret lies in one of two buckets */
#define PAIRS_MIN 64u
#define PAIRS_MAX (1u << 18)

bool sl_pairs_create(struct sl_pairs *pairs, struct sl_arena *arena, uint64_t self_id,
                     uint32_t max_members)
{
    uint32_t count = PAIRS_MIN;
    while (count < max_members + max_members / 2ull && count < PAIRS_MAX)
        count *= 2;
    memset(pairs, 0, sizeof(*pairs));
    pairs->self_id = self_id;
    pairs->bucket_mask = count / PLACES - 1;
    pairs->each = sl_arena_take(arena, count, sizeof(pairs->each[0]));
    return pairs->each != NULL;
}

void sl_pairs_wipe(struct sl_pairs *pairs)
{
    explicit_bzero(pairs->each, (pairs->bucket_mask + 1ull) * PLACES * sizeof(pairs->each[0]));
}

/* Ids are hashes already. */
static struct sl_pair *place(const struct sl_pairs *pairs, uint64_t id, uint32_t index)
{
    const uint32_t half = (uint32_t)(index < PLACES ? id : id >> 32);
    return &pairs->each[(half & pairs->bucket_mask) * PLACES + index % PLACES];
}

/* Finds the place, among those for `id`, that holds the secret of `held_id`. With held_id 0 it
 * finds a free place. */
static struct sl_pair *find(const struct sl_pairs *pairs, uint64_t id, uint64_t held_id)
{
    for (uint32_t i = 0; i < 2 * PLACES; i++) {
        struct sl_pair *p = place(pairs, id, i);
        if (__atomic_load_n(&p->id, __ATOMIC_RELAXED) == held_id)
            return p;
    }
    return NULL;
}

/* false: the maker has written meanwhile. */
static bool copy(struct sl_pair *p, uint64_t id, uint64_t out[SL_SECRET_BYTES / 8])
{
    const uint32_t writes = __atomic_load_n(&p->writes, __ATOMIC_ACQUIRE);
    const bool is_its = __atomic_load_n(&p->id, __ATOMIC_RELAXED) == id;
    for (uint32_t i = 0; i < SL_SECRET_BYTES / 8; i++)
        out[i] = __atomic_load_n(&p->secret[i], __ATOMIC_ACQUIRE);
    return is_its && writes % 2 == 0 && __atomic_load_n(&p->writes, __ATOMIC_RELAXED) == writes;
}

bool sl_pairs_read(struct sl_pairs *pairs, uint64_t id, uint8_t secret[SL_SECRET_BYTES])
{
    uint64_t words[SL_SECRET_BYTES / 8];
    struct sl_pair *p = find(pairs, id, id);
    const bool is_there = p != NULL && copy(p, id, words);
    if (is_there)
        memcpy(secret, words, sizeof(words));
    else
        __atomic_store_n(&pairs->wanted[id % SL_PAIRS_WANTED], id, __ATOMIC_RELAXED);
    explicit_bzero(words, sizeof(words));
    return is_there;
}

uint64_t sl_pairs_next_wanted(struct sl_pairs *pairs)
{
    for (uint32_t i = 0; i < SL_PAIRS_WANTED; i++) {
        if (__atomic_load_n(&pairs->wanted[i], __ATOMIC_RELAXED) != 0)
            return __atomic_exchange_n(&pairs->wanted[i], 0, __ATOMIC_RELAXED);
    }
    return 0;
}

bool sl_pairs_contain(const struct sl_pairs *pairs, uint64_t id)
{
    return find(pairs, id, id) != NULL;
}

bool sl_pairs_lack(const struct sl_pairs *pairs, uint64_t id, uint64_t key_start, bool is_wanted)
{
    const struct sl_pair *p = find(pairs, id, id);
    return p != NULL ? p->key_start != key_start : is_wanted || find(pairs, id, 0) != NULL;
}

/* The member's own place, or a free one, or that of another member. */
static struct sl_pair *place_for(struct sl_pairs *pairs, uint64_t id)
{
    struct sl_pair *p = find(pairs, id, id), *free[2] = {NULL, NULL};
    uint32_t free_count[2] = {0, 0};
    for (uint32_t i = 0; p == NULL && i < 2 * PLACES; i++) {
        if (place(pairs, id, i)->id != 0)
            continue;
        free[i / PLACES] = place(pairs, id, i);
        free_count[i / PLACES]++;
    }
    if (p == NULL) /* so that the buckets fill up evenly */
        p = free[free_count[1] > free_count[0]];
    return p != NULL ? p : place(pairs, id, pairs->next_victim++ % (2 * PLACES));
}

void sl_pairs_put(struct sl_pairs *pairs, uint64_t id, uint64_t key_start,
                  const uint8_t secret[SL_SECRET_BYTES])
{
    struct sl_pair *p = place_for(pairs, id);
    const bool is_new = p->id != id;
    uint64_t words[SL_SECRET_BYTES / 8];
    memcpy(words, secret, sizeof(words));
    __atomic_store_n(&p->writes, p->writes + 1, __ATOMIC_RELAXED);
    p->key_start = key_start;
    for (uint32_t i = 0; i < SL_SECRET_BYTES / 8; i++)
        __atomic_store_n(&p->secret[i], words[i], __ATOMIC_RELEASE);
    __atomic_store_n(&p->id, id, __ATOMIC_RELEASE);
    __atomic_store_n(&p->writes, p->writes + 1, __ATOMIC_RELEASE);
    if (!is_new)
        __atomic_store_n(&pairs->changes, pairs->changes + 1, __ATOMIC_RELEASE);
    explicit_bzero(words, sizeof(words));
}
