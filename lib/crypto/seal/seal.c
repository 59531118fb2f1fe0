/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/seal.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/crypto/seal/envelope.h"

bool sl_seal_create(struct sl_seal *seal, struct sl_arena *arena, struct sl_seal_node *node,
                    uint32_t max_members, uint8_t lane)
{
    uint32_t prepared_bytes = 0;
    for (uint32_t suite = 0; suite < SL_SUITE_COUNT; suite++) {
        const struct sl_aead *aead = &node->aeads[suite];
        if (aead->library != NULL && aead->prepared_bytes > prepared_bytes)
            prepared_bytes = aead->prepared_bytes;
    }
    *seal = (struct sl_seal){.node = node, .lane = lane};
    seal->own = sl_arena_take(arena, 1, prepared_bytes);
    seal->unproven = sl_arena_take(arena, 1, prepared_bytes);
    bool whole = sl_associations_create(&seal->heard, arena, max_members, prepared_bytes);
    if (node->pairs != NULL) {
        (void)sl_associations_create(&seal->pair_heard, arena, max_members, prepared_bytes);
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
    if (s->node->pairs == NULL)
        return;
    explicit_bzero(s->pair_heard.keys, (size_t)s->pair_heard.slots_used * s->pair_heard.key_bytes);
    explicit_bzero(s->pair_keys.keys, (size_t)s->pair_keys.slots_used * s->pair_keys.key_bytes);
}

/* Finds out which key seals the next `count` frames, and prepares it if it has changed. Returns the
 * counter before the first of them. */
static uint64_t ready_to_close(struct sl_seal *s, const struct sl_key_ring *ring, uint8_t *frame,
                               uint32_t count)
{
    const struct sl_life life = sl_life_load(s->node);
    const uint64_t life_salt = sl_life_salt(s->node, life);
    uint64_t counter = s->counter;
    uint32_t number = sl_key_number(counter + count);
    if (number < life.count_from)
        number = life.count_from;
    if (__builtin_expect(number == s->key_number && life_salt == s->life_salt &&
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
    s->life_salt = life_salt;
    s->boot_salt = sl_be64_load(frame + SL_HEADER_SALT_AT) ^ life_salt;
    sl_be64_store(frame + SL_HEADER_SALT_AT, s->boot_salt);
    sl_envelope_key(s->node->aeads, &ring->keys[0], NULL, frame, number, s->own);
    sl_pair_keys_forget(&s->pair_keys);
    return counter;
}

/* Stamps frames for all, and describes their texts. What the loop reads is copied first, because
 * each store into a frame would have it loaded again. */
static inline void stamp(const struct sl_seal *s, const struct sl_group_key *group,
                         uint64_t counter, const struct sl_sealed *frames, uint32_t count,
                         struct sl_aead_text *texts)
{
    const struct sl_group_key used = {
        .id = group->id, .suite = group->suite, .check = {group->check[0], group->check[1]}};
    const struct sl_aead_key *own = s->own;
    const uint64_t boot_salt = s->boot_salt;
    const uint8_t lane = s->lane;
    for (uint32_t i = 0; i < count; i++) {
        uint8_t *frame = frames[i].frame;
        sl_envelope_text(&texts[i], own, frame, frames[i].length_bytes);
        sl_envelope_stamp(frame, &used, boot_salt, lane, ++counter);
    }
}

/* NULL: the key of this lane's frames for the member is not prepared. */
static inline const struct sl_aead_key *prepared_pair_key(struct sl_seal *s, uint64_t to_id)
{
    const uint32_t slot = sl_pair_keys_met(&s->pair_keys, to_id);
    if (slot == SL_PAIR_SLOT_NONE || !s->pair_keys.each[slot].is_prepared)
        return NULL;
    s->pair_keys.each[slot].is_recent = true;
    return sl_pair_key_at(&s->pair_keys, slot);
}

/* The key may take the place of another member's. NULL: the pair's secret is not there. */
static __attribute__((noinline)) const struct sl_aead_key *
prepare_pair_key(struct sl_seal *s, const struct sl_group_key *group, const struct sl_sealed *f)
{
    uint8_t secret[SL_SECRET_BYTES];
    if (f->to_id == s->node->pairs->self_id || !sl_pairs_read(s->node->pairs, f->to_id, secret))
        return NULL;
    const uint32_t slot = sl_pair_keys_meet(&s->pair_keys, f->to_id);
    struct sl_aead_key *key = sl_pair_key_at(&s->pair_keys, slot);
    sl_be64_store(f->frame + SL_HEADER_SALT_AT, s->boot_salt);
    sl_envelope_key(s->node->aeads, group, secret, f->frame, s->key_number, key);
    explicit_bzero(secret, sizeof(secret));
    s->pair_keys.each[slot].is_prepared = true;
    return key;
}

/* Like stamp(), where frames may be for one member. Returns the number of frames, from the first,
 * that it has sealed already, because their keys might have been replaced. */
static uint32_t stamp_with_pairs(struct sl_seal *s, const struct sl_group_key *group,
                                 uint64_t counter, const struct sl_sealed *frames, uint32_t count,
                                 struct sl_aead_text *texts)
{
    uint32_t sealed = 0;
    sl_seal_refresh_pairs(s);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_sealed *f = &frames[i];
        const struct sl_aead_key *pair = f->to_id != 0 ? prepared_pair_key(s, f->to_id) : NULL;
        if (__builtin_expect(pair == NULL && f->to_id != 0, 0)) {
            sl_aead_seal_n(&s->node->aeads[group->suite], texts + sealed, i - sealed);
            sealed = i;
            pair = prepare_pair_key(s, group, f);
        }
        if (f->frame[SL_HEADER_TYPE_AT] == SL_FRAME_PING && sl_probe_is_either(f->frame)) {
            sl_probe_set_either(f->frame, pair != NULL);
            pair = NULL;
        }
        sl_envelope_text(&texts[i], pair != NULL ? pair : s->own, f->frame, f->length_bytes);
        sl_envelope_stamp(f->frame, group, s->boot_salt,
                          s->lane | (pair != NULL ? SL_LANE_PAIR : 0), ++counter);
    }
    return sealed;
}

/* The ring is loaded once, so that key, suite and key id of each frame belong together. */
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
    uint32_t sealed = 0;
    if (s->node->pairs != NULL)
        sealed = stamp_with_pairs(s, group, counter, frames, count, texts);
    else
        stamp(s, group, counter, frames, count, texts);
    sl_aead_seal_n(&s->node->aeads[group->suite], texts + sealed, count - sealed);
}

void sl_seal_close_for(struct sl_seal *s, uint8_t *frame, uint32_t length_bytes, uint64_t to_id)
{
    struct sl_sealed sealed = {.frame = frame, .length_bytes = length_bytes, .to_id = to_id};
    sl_seal_close(s, &sealed, 1);
}

bool sl_seal_has_met(const struct sl_seal *s, uint64_t member_id, uint64_t boot_salt)
{
    const uint32_t slot = sl_pair_keys_met(&s->pair_keys, member_id);
    return slot != SL_PAIR_SLOT_NONE && s->pair_keys.each[slot].boot_salt == boot_salt;
}
