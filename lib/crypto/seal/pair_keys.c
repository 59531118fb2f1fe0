/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/pair_keys.h"

#include <string.h>

#define BUCKET_SIZE 8 /* each ID has two candidate buckets */
#define SLOTS_MIN   64u
#define SLOTS_MAX   (1u << 17)

bool sl_pair_keys_create(struct sl_pair_keys *keys, struct sl_arena *arena, uint32_t max_members,
                         uint32_t prepared_bytes)
{
    uint32_t count = SLOTS_MIN;
    while (count < max_members + max_members / 2ull && count < SLOTS_MAX)
        count *= 2;
    memset(keys, 0, sizeof(*keys));
    keys->key_bytes = prepared_bytes;
    keys->bucket_mask = count / BUCKET_SIZE - 1;
    keys->slots = sl_arena_alloc(arena, count, sizeof(keys->slots[0]));
    keys->entries = sl_arena_alloc(arena, count, sizeof(keys->entries[0]));
    keys->keys = sl_arena_alloc(arena, count, keys->key_bytes);
    return keys->keys != NULL;
}

/* IDs are already hashes, so their two halves select the two buckets. */
static uint32_t *get_bucket_entry(const struct sl_pair_keys *keys, uint64_t id, uint32_t index)
{
    const uint32_t half = (uint32_t)(index < BUCKET_SIZE ? id : id >> 32);
    return &keys->slots[(half & keys->bucket_mask) * BUCKET_SIZE + index % BUCKET_SIZE];
}

uint32_t sl_pair_keys_find(const struct sl_pair_keys *keys, uint64_t id)
{
    for (uint32_t i = 0; i < 2 * BUCKET_SIZE; i++) {
        const uint32_t slot = *get_bucket_entry(keys, id, i);
        if (slot != 0 && keys->entries[slot - 1].peer_id == id)
            return slot - 1;
    }
    return SL_PAIR_SLOT_NONE;
}

/* Allocate a slot in the emptier bucket. If both are full, evict with the clock algorithm. */
static uint32_t alloc_slot(struct sl_pair_keys *keys, uint64_t id)
{
    uint32_t *idle = NULL, *free[2] = {NULL, NULL};
    uint32_t free_count[2] = {0, 0};
    for (uint32_t i = 0; i < 2 * BUCKET_SIZE; i++) {
        uint32_t *at = get_bucket_entry(keys, id, i);
        if (*at == 0) {
            free[i / BUCKET_SIZE] = at;
            free_count[i / BUCKET_SIZE]++;
        } else if (idle == NULL && !keys->entries[*at - 1].is_recent) {
            idle = at;
        }
    }
    uint32_t *chosen = free[free_count[1] > free_count[0]];
    if (chosen != NULL) {
        *chosen = ++keys->slots_used;
        return *chosen - 1;
    }
    for (uint32_t i = 0; i < 2 * BUCKET_SIZE && idle == NULL; i++)
        keys->entries[*get_bucket_entry(keys, id, i) - 1].is_recent = false;
    return *(idle != NULL ? idle : get_bucket_entry(keys, id, 0)) - 1;
}

uint32_t sl_pair_keys_find_or_add(struct sl_pair_keys *keys, uint64_t peer_id)
{
    uint32_t slot = sl_pair_keys_find(keys, peer_id);
    if (slot == SL_PAIR_SLOT_NONE) {
        slot = alloc_slot(keys, peer_id);
        keys->entries[slot] = (struct sl_pair_key){.peer_id = peer_id};
    }
    keys->entries[slot].is_recent = true;
    return slot;
}

void sl_pair_keys_invalidate(struct sl_pair_keys *keys)
{
    for (uint32_t i = 0; i < keys->slots_used; i++)
        keys->entries[i].is_prepared = false;
}
