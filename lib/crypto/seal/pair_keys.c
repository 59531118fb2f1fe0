/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/pair_keys.h"

#include <string.h>

#define PLACES    8 /* in a bucket; a slot's number lies in one of two buckets */
#define SLOTS_MIN 64u
#define SLOTS_MAX (1u << 17)

bool sl_pair_keys_create(struct sl_pair_keys *keys, struct sl_arena *arena, uint32_t max_members,
                         uint32_t prepared_bytes)
{
    uint32_t count = SLOTS_MIN;
    while (count < max_members + max_members / 2ull && count < SLOTS_MAX)
        count *= 2;
    memset(keys, 0, sizeof(*keys));
    keys->key_bytes = prepared_bytes;
    keys->bucket_mask = count / PLACES - 1;
    keys->slots = sl_arena_take(arena, count, sizeof(keys->slots[0]));
    keys->each = sl_arena_take(arena, count, sizeof(keys->each[0]));
    keys->keys = sl_arena_take(arena, count, keys->key_bytes);
    return keys->keys != NULL;
}

/* Ids are hashes already. */
static uint32_t *place(const struct sl_pair_keys *keys, uint64_t id, uint32_t index)
{
    const uint32_t half = (uint32_t)(index < PLACES ? id : id >> 32);
    return &keys->slots[(half & keys->bucket_mask) * PLACES + index % PLACES];
}

uint32_t sl_pair_keys_met(const struct sl_pair_keys *keys, uint64_t id)
{
    for (uint32_t i = 0; i < 2 * PLACES; i++) {
        const uint32_t slot = *place(keys, id, i);
        if (slot != 0 && keys->each[slot - 1].peer_id == id)
            return slot - 1;
    }
    return SL_PAIR_SLOT_NONE;
}

/* A free slot, in the emptier bucket, or else one that was not used lately (the clock algorithm of
 * page replacement). */
static uint32_t take(struct sl_pair_keys *keys, uint64_t id)
{
    uint32_t *idle = NULL, *free[2] = {NULL, NULL};
    uint32_t free_count[2] = {0, 0};
    for (uint32_t i = 0; i < 2 * PLACES; i++) {
        uint32_t *at = place(keys, id, i);
        if (*at == 0) {
            free[i / PLACES] = at;
            free_count[i / PLACES]++;
        } else if (idle == NULL && !keys->each[*at - 1].is_recent) {
            idle = at;
        }
    }
    uint32_t *chosen = free[free_count[1] > free_count[0]];
    if (chosen != NULL) {
        *chosen = ++keys->slots_used;
        return *chosen - 1;
    }
    for (uint32_t i = 0; i < 2 * PLACES && idle == NULL; i++)
        keys->each[*place(keys, id, i) - 1].is_recent = false;
    return *(idle != NULL ? idle : place(keys, id, 0)) - 1;
}

uint32_t sl_pair_keys_meet(struct sl_pair_keys *keys, uint64_t peer_id)
{
    uint32_t slot = sl_pair_keys_met(keys, peer_id);
    if (slot == SL_PAIR_SLOT_NONE) {
        slot = take(keys, peer_id);
        keys->each[slot] = (struct sl_pair_key){.peer_id = peer_id};
    }
    keys->each[slot].is_recent = true;
    return slot;
}

void sl_pair_keys_forget(struct sl_pair_keys *keys)
{
    for (uint32_t i = 0; i < keys->slots_used; i++)
        keys->each[i].is_prepared = false;
}
