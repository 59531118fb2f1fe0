/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/seal/key_ring.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "lib/base/bytes.h"

struct sl_group_key sl_group_key_make(enum sl_suite suite, const uint8_t secret[SL_SECRET_BYTES])
{
    static const char label[] = "starling 1 group";
    uint8_t info[sizeof(label)], out[16 + SL_KEY_NAME_BYTES];
    struct sl_group_key key = {.suite = (uint8_t)suite};
    memcpy(info, label, sizeof(label) - 1);
    info[sizeof(label) - 1] = (uint8_t)suite;
    memcpy(key.secret, secret, sizeof(key.secret));
    sl_derive(secret, info, sizeof(info), out, sizeof(out));
    key.check[0] = sl_be64_load(out);
    key.check[1] = sl_be64_load(out + 8) | 1;
    key.id = sl_be16_load(out + 16);
    memcpy(key.name, out + 16, sizeof(key.name));
    if (key.id == 0)
        key.id = 1;
    return key;
}

static bool is_same(const struct sl_group_key *a, const struct sl_group_key *b)
{
    uint8_t differs = a->suite ^ b->suite;
    for (uint32_t i = 0; i < SL_SECRET_BYTES; i++)
        differs |= a->secret[i] ^ b->secret[i];
    return differs == 0;
}

const struct sl_group_key *sl_key_ring_find_former(const struct sl_key_ring *ring, uint16_t id)
{
    for (uint32_t i = ring->count; i < ring->count + ring->former_count; i++) {
        if (ring->keys[i].id == id)
            return &ring->keys[i];
    }
    return NULL;
}

/* Removes a key; those behind it move up. */
static void cut(struct sl_key_ring *ring, uint32_t index)
{
    uint32_t last = ring->count + ring->former_count - 1;
    memmove(&ring->keys[index], &ring->keys[index + 1], (last - index) * sizeof(ring->keys[0]));
    explicit_bzero(&ring->keys[last], sizeof(ring->keys[0]));
    if (index < ring->count) {
        ring->count--;
        ring->used -= index < ring->used;
    } else {
        ring->former_count--;
    }
}

int sl_key_ring_install(struct sl_key_ring *ring, const struct sl_group_key *key)
{
    const struct sl_group_key *held = sl_key_ring_find(ring, key->id);
    if (held != NULL)
        return is_same(held, key) ? -EALREADY : -EEXIST;
    if (ring->count == SL_RING_KEYS_MAX)
        return -ENOSPC;
    const struct sl_group_key *former = sl_key_ring_find_former(ring, key->id);
    if (former != NULL)
        cut(ring, (uint32_t)(former - ring->keys));
    else if (ring->count + ring->former_count == SL_RING_KEYS_MAX)
        cut(ring, SL_RING_KEYS_MAX - 1);
    memmove(&ring->keys[ring->count + 1], &ring->keys[ring->count],
            ring->former_count * sizeof(ring->keys[0]));
    ring->keys[ring->count++] = *key;
    ring->number++;
    return 0;
}

int sl_key_ring_use(struct sl_key_ring *ring, uint16_t id)
{
    const struct sl_group_key *key = sl_key_ring_find(ring, id);
    if (key == NULL)
        return -ENOENT;
    uint32_t index = (uint32_t)(key - ring->keys);
    if (index == ring->used)
        return -EALREADY;
    ring->used = index;
    ring->number++;
    return 0;
}

int sl_key_ring_retire(struct sl_key_ring *ring, uint16_t id)
{
    const struct sl_group_key *key = sl_key_ring_find(ring, id);
    if (key == NULL)
        key = sl_key_ring_find_former(ring, id);
    if (key == NULL)
        return -ENOENT;
    if (key == &ring->keys[ring->used])
        return -EBUSY;
    cut(ring, (uint32_t)(key - ring->keys));
    ring->number++;
    return 0;
}

int sl_key_ring_replace(struct sl_key_ring *ring, uint16_t id)
{
    uint32_t before = ring->used;
    int error = sl_key_ring_use(ring, id);
    if (error == 0)
        ring->keys[before].standing = SL_KEY_REPLACED;
    return error;
}

int sl_key_ring_end(struct sl_key_ring *ring, uint16_t id)
{
    const struct sl_group_key *key = sl_key_ring_find(ring, id);
    struct sl_group_key former = key != NULL ? *key : (struct sl_group_key){0};
    int error = sl_key_ring_retire(ring, id);
    if (error == 0 && former.standing == SL_KEY_REPLACED) {
        former.standing = SL_KEY_FORMER;
        memmove(&ring->keys[ring->count + 1], &ring->keys[ring->count],
                ring->former_count * sizeof(ring->keys[0]));
        ring->keys[ring->count] = former;
        ring->former_count++;
    }
    explicit_bzero(&former, sizeof(former));
    return error;
}

int sl_key_ring_approve(struct sl_key_ring *ring, uint16_t id)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (ring->keys[i].id == id && ring->keys[i].standing == SL_KEY_RECALLED) {
            ring->keys[i].standing = SL_KEY_ROTATED;
            return 0;
        }
    }
    return -ENOENT;
}

void sl_key_ring_forget(struct sl_key_ring *ring)
{
    while (ring->former_count > 0)
        cut(ring, ring->count);
    for (uint32_t i = 0; i < ring->count; i++) {
        if (ring->keys[i].standing == SL_KEY_REPLACED)
            ring->keys[i].standing = SL_KEY_BY_HAND;
    }
    ring->number++;
}
