/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/seal/seal.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/seal/envelope.h"

bool sl_seal_create(struct sl_seal *seal, struct sl_arena *arena, struct sl_seal_node *node,
                    uint32_t max_members, uint8_t lane)
{
    uint32_t prepared_bytes = 0;
    for (uint32_t suite = 0; suite < SL_SUITE_COUNT; suite++) {
        const struct sl_aead_library *library = node->aeads[suite].library;
        if (library != NULL && library->prepared_bytes > prepared_bytes)
            prepared_bytes = library->prepared_bytes;
    }
    /* Keys are copied and wiped in whole cache lines. */
    prepared_bytes = (prepared_bytes + SL_CACHE_LINE - 1) & ~(SL_CACHE_LINE - 1u);
    *seal = (struct sl_seal){.node = node, .lane = lane};
    seal->own = sl_arena_take(arena, 1, prepared_bytes);
    seal->unproven = sl_arena_take(arena, 1, prepared_bytes);
    bool whole = sl_associations_create(&seal->heard, arena, max_members, prepared_bytes);
    if (node->pairs != NULL) {
        (void)sl_associations_create(&seal->pair_heard, arena, max_members, 0);
        whole = sl_pair_keys_create(&seal->pair_keys, arena, max_members, prepared_bytes);
    }
    if (!whole)
        return false;
    seal->next = node->lanes;
    node->lanes = seal;
    return true;
}

void sl_seal_wipe(struct sl_seal *s)
{
    /* Each key has key_bytes bytes. The other keys were never touched. */
    explicit_bzero(s->own, s->heard.key_bytes);
    explicit_bzero(s->unproven, s->heard.key_bytes);
    explicit_bzero(s->heard.keys, (size_t)s->heard.slots_used * s->heard.key_bytes);
    if (s->node->pairs != NULL)
        explicit_bzero(s->pair_keys.keys, (size_t)s->pair_keys.slots_used * s->pair_keys.key_bytes);
}

/* Finds out which key seals the next `count` frames, and prepares it if it has changed. Returns the
 * counter before the first of them. */
static uint64_t ready_to_close(struct sl_seal *s, const struct sl_key_ring *ring, uint8_t *frame,
                               uint32_t count)
{
    const struct sl_life life = sl_life_load(s->node);
    uint64_t counter = s->counter;
    uint32_t number = sl_key_number(counter + count);
    if (number < life.count_from)
        number = life.count_from;
    if (__builtin_expect(number == s->key_number && life.salt == s->life_salt &&
                             ring->number == s->ring_number,
                         1))
        return counter;
    if (life.count_from < s->life_from) /* the life before was from the far future */
        number = life.count_from;
    if (number != s->key_number)
        counter = (uint64_t)number << SL_KEY_FRAMES_BITS;
    s->life_from = life.count_from;
    s->key_number = number;
    s->ring_number = ring->number;
    s->life_salt = life.salt;
    s->boot_salt = sl_be32_load(frame + SL_HEADER_SALT_AT) ^ life.salt;
    sl_be32_store(frame + SL_HEADER_SALT_AT, s->boot_salt);
    sl_envelope_key(s->node->aeads, &ring->keys[0], frame, number, s->own);
    return counter;
}

/* The lane in frames for one member. */
static inline uint8_t lane_to(uint8_t lane, uint64_t self_id, uint64_t member_id)
{
    return lane | SL_LANE_PAIR | (self_id > member_id ? SL_LANE_FROM_MORE : 0);
}

/* Stamps the frames and describes their texts. What the loop reads is copied first, because each
 * store into a frame would have it loaded again. */
static inline __attribute__((always_inline)) void
stamp(const struct sl_seal *s, const struct sl_group_key *group, uint64_t counter,
      const struct sl_sealed *frames, uint32_t count, bool has_pairs, struct sl_aead_text *texts)
{
    const struct sl_group_key used = {
        .id = group->id, .suite = group->suite, .check = {group->check[0], group->check[1]}};
    const uint64_t self_id = has_pairs ? s->node->pairs->self_id : 0;
    const struct sl_aead_key *own = s->own;
    const uint32_t boot_salt = s->boot_salt;
    const uint8_t own_lane = s->lane;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_aead_key *pair = has_pairs ? frames[i].pair : NULL;
        const uint8_t lane =
            pair != NULL ? lane_to(own_lane, self_id, frames[i].pair_id) : own_lane;
        uint8_t *frame = frames[i].frame;
        sl_envelope_text(&texts[i], pair != NULL ? pair : own, frame, frames[i].length_bytes);
        sl_envelope_stamp(frame, &used, boot_salt, lane, ++counter);
    }
}

void sl_seal_close(struct sl_seal *s, struct sl_sealed *frames, uint32_t count)
{
    struct sl_aead_text texts[SL_SEAL_GROUP];
    SL_ASSERT(count <= SL_SEAL_GROUP);
    if (count == 0)
        return;
    const struct sl_key_ring *ring = __atomic_load_n(&s->node->ring, __ATOMIC_ACQUIRE);
    const struct sl_group_key *group = &ring->keys[0];
    const uint64_t counter = ready_to_close(s, ring, frames[0].frame, count);
    __atomic_store_n(&s->counter, counter + count, __ATOMIC_RELAXED);
    if (s->node->pairs != NULL)
        stamp(s, group, counter, frames, count, true, texts);
    else
        stamp(s, group, counter, frames, count, false, texts);
    sl_aead_seal_n(&s->node->aeads[group->suite], texts, count);
}

void sl_seal_close_one(struct sl_seal *s, uint8_t *frame, uint32_t length_bytes)
{
    struct sl_sealed sealed = {.frame = frame, .length_bytes = length_bytes};
    sl_seal_close(s, &sealed, 1);
}

bool sl_seal_has_met(const struct sl_seal *s, uint64_t member_id, uint32_t boot_salt)
{
    const uint32_t slot = sl_pair_keys_met(&s->pair_keys, member_id);
    return slot != SL_PAIR_SLOT_NONE && s->pair_keys.each[slot].boot_salt == boot_salt;
}

const struct sl_aead_key *sl_seal_pair(struct sl_seal *s, uint64_t member_id)
{
    struct sl_pairs *pairs = s->node->pairs;
    const struct sl_key_ring *ring = __atomic_load_n(&s->node->ring, __ATOMIC_ACQUIRE);
    if (pairs == NULL || member_id == 0 || member_id == pairs->self_id)
        return NULL;
    sl_pair_keys_refresh(&s->pair_keys, pairs, ring);
    const uint32_t slot =
        sl_pair_keys_find(&s->pair_keys, pairs, s->node->aeads, &ring->keys[0], member_id);
    return slot != SL_PAIR_SLOT_NONE ? sl_pair_key_at(&s->pair_keys, slot) : NULL;
}

void sl_seal_close_for(struct sl_seal *s, uint8_t *frame, uint32_t length_bytes, uint64_t member_id)
{
    struct sl_sealed sealed = {.frame = frame,
                               .length_bytes = length_bytes,
                               .pair = sl_seal_pair(s, member_id),
                               .pair_id = member_id};
    const bool is_ping = frame[SL_HEADER_TYPE_AT] == SL_FRAME_PING;
    if (s->node->pairs != NULL && is_ping &&
        (sl_be32_load(frame + SL_HEADER_PROBE_AT) & SL_PROBE_EITHER) != 0) {
        sl_probe_set_either(frame, sealed.pair != NULL);
        sealed.pair = NULL;
    }
    sl_seal_close(s, &sealed, 1);
}
