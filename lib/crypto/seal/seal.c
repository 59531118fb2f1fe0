/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/seal.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/crypto/seal/envelope.h"
#include "lib/wire/record_prefix.h"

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
    seal->trial_key = sl_arena_take(arena, 1, prepared_bytes);
    seal->trial_raw = sl_arena_take(arena, 1, SL_AEAD_KEY_BYTES_MAX);
    seal->old_quotas = sl_arena_take(arena, SL_OLD_QUOTAS, sizeof(*seal->old_quotas));
    bool whole = sl_associations_create(&seal->heard, arena, max_members, prepared_bytes);
    if (node->pairs != NULL) {
        (void)sl_associations_create(&seal->pair_heard, arena, max_members, prepared_bytes);
        whole = sl_pair_keys_create(&seal->pair_keys, arena, max_members, prepared_bytes);
    }
    if (!whole)
        return false;
    seal->heard.bucket_key = seal->pair_heard.bucket_key = (struct sl_hash_key){
        sl_hash(&node->secret, "buckets 0", 9), sl_hash(&node->secret, "buckets 1", 9)};
    seal->next = node->lanes;
    node->lanes = seal;
    return true;
}

/* Finds out which key seals the next `count` frames, and prepares it if it has changed. Returns the
 * counter before the first of them. */
static uint64_t ready_to_close(struct sl_seal *s, const struct sl_key_ring *ring, uint8_t *frame,
                               uint32_t count)
{
    const struct sl_key_epoch life = sl_key_epoch_load(s->node);
    const uint64_t life_salt = sl_key_epoch_salt(s->node, life);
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

/* The writer of a message sets SL_LANE_PAIR if other members must not read it. The
 * record's head stays, so the receiver counts the loss. */
static void erase_if_private(const struct sl_sealed *f)
{
    const uint32_t at = SL_HEADER_BYTES + SL_RECORD_HEAD_BYTES;
    if (f->frame[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP &&
        (f->frame[SL_HEADER_LANE_AT] & SL_LANE_PAIR) != 0 && f->length_bytes > at &&
        f->frame[SL_HEADER_BYTES] == SL_RECORD_MESSAGE)
        memset(f->frame + at, 0, f->length_bytes - at);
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
            if (pair == NULL)
                erase_if_private(f);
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

/* ---- opening: first the headers, then all texts together, and the replay windows last ---- */

/* A frame whose header is good. */
struct candidate {
    struct sl_sealed *frame;
    const struct sl_group_key *group;
    struct sl_associations *heard;      /* the table for the frame's kind of lane */
    struct sl_association *association; /* NULL: this life is not known */
};

/* Frames that are opened together: those of known senders, under one suite. */
struct batch {
    struct sl_aead_text texts[SL_SEAL_GROUP];
    struct candidate *candidates[SL_SEAL_GROUP];
    uint32_t count;
    uint8_t suite;
    bool has_changed; /* the table of associations changed since they were looked up */
};

static inline bool is_of_pair(const struct sl_sealed *f)
{
    return (f->header->lane & SL_LANE_PAIR) != 0;
}

static inline enum sl_drop note(const struct candidate *c, struct sl_association *a)
{
    struct sl_sealed *f = c->frame;
    if (__builtin_expect(
            sl_replay_note(sl_association_replay(c->heard, a), &a->accepted, f->header->counter),
            1)) {
        a->is_recent = true;
        return SL_DROP_COUNT;
    }
    f->newest = 0; /* the network duplicated it within one burst */
    return SL_DROP_REPLAYED;
}

static bool opens(const struct sl_aead *aead, const struct sl_aead_key *key,
                  const struct sl_sealed *f)
{
    struct sl_aead_text text;
    sl_envelope_text(&text, key, f->frame, f->length_bytes);
    sl_aead_open_n(aead, &text, 1);
    return text.is_good;
}

/* Prepares the frame's key in s->trial_key. false: the pair's secret is not there. */
static bool prepare_key(struct sl_seal *s, const struct candidate *c)
{
    const struct sl_header *header = c->frame->header;
    const bool is_pair = is_of_pair(c->frame);
    uint8_t secret[SL_SECRET_BYTES];
    if (is_pair && !sl_pairs_read(s->node->pairs, header->sender_id, secret))
        return false;
    sl_envelope_derive(c->group, is_pair ? secret : NULL, c->frame->frame,
                       sl_key_number(header->counter), s->trial_raw);
    sl_aead_key_set(&s->node->aeads[c->group->suite], s->trial_key, s->trial_raw);
    explicit_bzero(secret, sizeof(secret));
    return true;
}

static void record_pair_sender(struct sl_seal *s, const struct sl_sealed *f)
{
    if (!is_of_pair(f))
        return;
    const uint32_t slot = sl_pair_keys_meet(&s->pair_keys, f->header->sender_id);
    s->pair_keys.each[slot].boot_salt = f->header->boot_salt;
}

static void keep_key(struct sl_seal *s, const struct candidate *c, struct sl_association *a)
{
    const struct sl_header *header = c->frame->header;
    if (sl_key_number(header->counter) < sl_key_number(a->accepted.newest))
        return; /* a late frame: its sender has gone on to the next key */
    a->key_id = c->group->id;
    memcpy(sl_association_key(c->heard, a), s->trial_key, c->heard->key_bytes);
    record_pair_sender(s, c->frame);
    struct sl_derived_key *derived = sl_association_derived(c->heard, a);
    if (derived != NULL) {
        memcpy(derived->raw, s->trial_raw, sizeof(derived->raw));
        derived->epoch = c->heard->key_epoch;
        derived->key_id = c->group->id;
    }
}

/* Returns NULL if the frame's key is not in the cache. */
static const struct sl_derived_key *find_derived_key(const struct candidate *c)
{
    const struct sl_association *a = c->association;
    if (a == NULL || sl_key_number(a->accepted.newest) != sl_key_number(c->frame->header->counter))
        return NULL;
    const struct sl_derived_key *key = sl_association_derived(c->heard, a);
    return key != NULL && key->epoch == c->heard->key_epoch && key->key_id == c->group->id ? key
                                                                                           : NULL;
}

/* Opens a frame of a sender that has lost its slot. Only a frequent sender, which needs a replay
 * window, gets one again. Rare senders would merely evict each other. */
static __attribute__((noinline)) enum sl_drop
open_with_derived_key(struct sl_seal *s, const struct candidate *c,
                      const struct sl_derived_key *key)
{
    const struct sl_aead *aead = &s->node->aeads[c->group->suite];
    struct sl_association *a = c->association;
    sl_aead_key_set(aead, s->trial_key, key->raw);
    if (!opens(aead, s->trial_key, c->frame))
        return SL_DROP_AUTH_FAILED;
    if (!sl_replay_jumps(a->accepted, c->frame->header->counter)) {
        sl_associations_give_slot(c->heard, a);
        a->key_id = c->group->id;
        memcpy(sl_association_key(c->heard, a), s->trial_key, c->heard->key_bytes);
    }
    record_pair_sender(s, c->frame);
    return note(c, a);
}

/* Returns whether a frame with an old counter may be opened. Anybody can replay such frames, so
 * neither one recorded frame nor one sender may use up the lane's budget: a member that was
 * restored from a snapshot reuses nonces until one of its frames is opened and answered. Probes
 * have their own quota, because most other frames have no room for that answer. */
static bool charge_old_frame(struct sl_seal *s, const struct sl_header *header)
{
    if (s->old_lives_left == 0)
        return false;
    /* The period is hashed too, so that two senders never share a quota for long. */
    const uint64_t input[] = {header->sender_id, s->old_period};
    const bool is_probe = header->type == SL_FRAME_PING || header->type == SL_FRAME_ACK;
    const uint64_t hash = sl_hash(&s->heard.bucket_key, input, sizeof(input));
    struct sl_old_quota *quota = &s->old_quotas[(hash + is_probe) % SL_OLD_QUOTAS];
    if (quota->period != s->old_period)
        *quota = (struct sl_old_quota){.period = s->old_period};
    if (quota->count == SL_OLD_QUOTA_FRAMES)
        return false;
    for (uint32_t i = 0; i < quota->count; i++) {
        if (quota->counters[i] == (uint32_t)header->counter)
            return false;
    }
    quota->counters[quota->count++] = (uint32_t)header->counter;
    s->old_lives_left--;
    return true;
}

/* Opens a frame of a life that is new to this lane, or under a key that is not prepared. Nothing is
 * changed before it has proven genuine. */
static __attribute__((noinline)) enum sl_drop open_first(struct sl_seal *s,
                                                         const struct candidate *c)
{
    const struct sl_header *header = c->frame->header;
    struct sl_association *a = c->association;
    uint64_t newest = a != NULL ? 0 : sl_associations_newest(c->heard, header);
    bool is_old = header->counter <= newest;
    c->frame->newest = 0;
    if (!sl_associations_allow(c->heard, a, header))
        return SL_DROP_FUTURE_GENERATION;
    if (is_old && !charge_old_frame(s, header))
        return SL_DROP_OLD_KEY_EPOCH;
    if (!prepare_key(s, c))
        return SL_DROP_PAIR_KEY_UNKNOWN;
    if (!opens(&s->node->aeads[c->group->suite], s->trial_key, c->frame))
        return SL_DROP_AUTH_FAILED;
    if (is_old) {
        c->frame->newest = newest;
        return SL_DROP_OLD_KEY_EPOCH;
    }
    if (a == NULL)
        a = sl_associations_add(c->heard, header);
    sl_associations_give_slot(c->heard, a);
    keep_key(s, c, a);
    return note(c, a);
}

/* A frame whose counter was accepted before. It may still be a new one, of a sender that was
 * restored from a snapshot; if it proves genuine, that sender learns where it had counted to. */
static __attribute__((noinline)) enum sl_drop open_replayed(struct sl_seal *s,
                                                            const struct candidate *c)
{
    c->frame->newest = 0;
    if (!charge_old_frame(s, c->frame->header))
        return SL_DROP_REPLAYED;
    if (prepare_key(s, c) && opens(&s->node->aeads[c->group->suite], s->trial_key, c->frame))
        c->frame->newest = sl_associations_newest(c->heard, c->frame->header);
    return SL_DROP_REPLAYED;
}

/* The checks that need only the header. */
static inline enum sl_drop judge(const struct sl_seal *s, const struct sl_key_ring *ring,
                                 const struct sl_sealed *f, const struct sl_group_key **group)
{
    const struct sl_header *header = f->header;
    uint64_t lane_counter = sl_be64_load(f->frame + SL_HEADER_LANE_AT);
    if (__builtin_expect(header->suite == 0, 0))
        return SL_DROP_UNENCRYPTED;
    const struct sl_group_key *key = sl_key_ring_find(ring, header->key_id);
    if (__builtin_expect(key == NULL || key->suite != header->suite, 0))
        return SL_DROP_KEY_UNKNOWN;
    if (is_of_pair(f) && (s->node->pairs == NULL || header->sender_id == s->node->pairs->self_id))
        return SL_DROP_PAIR_KEY_UNKNOWN;
    *group = key;
    uint16_t check = sl_be16_load(f->frame + AT_CHECK);
    return sl_envelope_check(key, header->sender_id, lane_counter) == check ? SL_DROP_COUNT
                                                                            : SL_DROP_AUTH_FAILED;
}

static void open_batch(struct sl_seal *s, struct batch *b)
{
    if (b->count == 0)
        return;
    sl_aead_open_n(&s->node->aeads[b->suite], b->texts, b->count);
    for (uint32_t i = 0; i < b->count; i++) {
        const struct candidate *c = b->candidates[i];
        c->frame->refused = b->texts[i].is_good ? note(c, c->association) : SL_DROP_AUTH_FAILED;
    }
    b->count = 0;
}

/* NULL: the frame's key is not prepared. */
static inline const struct sl_aead_key *prepared_key(const struct candidate *c)
{
    const struct sl_association *a = c->association;
    return a != NULL && a->key_id == c->group->id &&
                   sl_key_number(a->accepted.newest) == sl_key_number(c->frame->header->counter)
               ? sl_association_key(c->heard, a)
               : NULL;
}

static inline __attribute__((always_inline)) void
open_candidate(struct sl_seal *s, struct candidate *c, struct batch *b)
{
    const uint64_t counter = c->frame->header->counter;
    if (__builtin_expect(b->has_changed, 0))
        c->association = sl_associations_find(c->heard, c->frame->header);
    const struct sl_association *a = c->association;
    if (a != NULL && !sl_replay_is_new(sl_association_replay(c->heard, a), a->accepted, counter)) {
        c->frame->refused = open_replayed(s, c);
        return;
    }
    const struct sl_aead_key *key = prepared_key(c);
    bool is_first = key == NULL;
    if (__builtin_expect(is_first || b->suite != c->group->suite, 0))
        open_batch(s, b); /* the batch may use an association that this frame changes */
    if (__builtin_expect(is_first, 0)) {
        const struct sl_derived_key *derived = find_derived_key(c);
        b->has_changed |= derived == NULL;
        c->frame->refused =
            derived != NULL ? open_with_derived_key(s, c, derived) : open_first(s, c);
        return;
    }
    b->suite = c->group->suite;
    sl_envelope_text(&b->texts[b->count], key, c->frame->frame, c->frame->length_bytes);
    b->candidates[b->count++] = c;
}

/* Senders are in random order, and what is known of them exceeds the near caches: so each part is
 * loaded for all frames before it is read for the first. */
static inline __attribute__((always_inline)) uint32_t
find_candidates(struct sl_seal *s, const struct sl_key_ring *ring, struct sl_sealed *frames,
                uint32_t count, struct candidate *candidates, bool has_pairs)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct candidate *c = &candidates[found];
        frames[i].refused = judge(s, ring, &frames[i], &c->group);
        if (__builtin_expect(frames[i].refused != SL_DROP_COUNT, 0))
            continue;
        c->frame = &frames[i];
        c->heard = has_pairs && is_of_pair(c->frame) ? &s->pair_heard : &s->heard;
        sl_associations_prefetch(c->heard, frames[i].header);
        found++;
    }
    for (uint32_t i = 0; i < found; i++) {
        struct candidate *c = &candidates[i];
        const uint64_t counter = c->frame->header->counter;
        const struct sl_associations *heard = has_pairs ? c->heard : &s->heard;
        struct sl_association *a = sl_associations_find(heard, c->frame->header);
        c->association = a;
        if (a != NULL && !sl_replay_jumps(a->accepted, counter))
            __builtin_prefetch(sl_replay_word(sl_association_replay(heard, a), counter), 1);
        if (a != NULL && a->key_id == 0 && heard->derived != NULL) {
            const struct sl_derived_key *derived = sl_association_derived(heard, a);
            __builtin_prefetch(derived->raw);
            __builtin_prefetch(&derived->key_id);
        }
    }
    return found;
}

/* Compiled twice, so that a node without pairs pays nothing for them. */
static inline __attribute__((always_inline)) void
open_all(struct sl_seal *s, struct sl_sealed *frames, uint32_t count, bool has_pairs)
{
    const struct sl_key_ring *ring = __atomic_load_n(&s->node->ring, __ATOMIC_ACQUIRE);
    struct candidate candidates[SL_SEAL_GROUP];
    struct batch b; /* not zeroed as a whole, because it is large */
    SL_ASSERT(count <= SL_SEAL_GROUP);
    b.count = 0;
    b.suite = SL_SUITE_NONE;
    b.has_changed = false;
    if (__builtin_expect(s->heard_ring_number != ring->number, 0)) {
        s->heard_ring_number = ring->number;
        sl_associations_forget_keys(&s->heard);
        sl_associations_forget_keys(&s->pair_heard);
    }
    if (has_pairs)
        sl_seal_refresh_pairs(s);
    uint32_t found = find_candidates(s, ring, frames, count, candidates, has_pairs);
    for (uint32_t i = 0; i < found; i++)
        open_candidate(s, &candidates[i], &b);
    open_batch(s, &b);
}

void sl_seal_open(struct sl_seal *s, struct sl_sealed *frames, uint32_t count)
{
    if (s->node->pairs != NULL)
        open_all(s, frames, count, true);
    else
        open_all(s, frames, count, false);
}
