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
    seal->tx_key = sl_arena_alloc(arena, 1, prepared_bytes);
    seal->trial_key = sl_arena_alloc(arena, 1, prepared_bytes);
    seal->trial_raw = sl_arena_alloc(arena, 1, SL_AEAD_KEY_BYTES_MAX);
    seal->old_quotas = sl_arena_alloc(arena, SL_OLD_QUOTAS, sizeof(*seal->old_quotas));
    bool ok = sl_associations_create(&seal->rx_sas, arena, max_members, prepared_bytes);
    if (node->pairs != NULL) {
        (void)sl_associations_create(&seal->pair_rx_sas, arena, max_members, prepared_bytes);
        ok = sl_pair_keys_create(&seal->pair_keys, arena, max_members, prepared_bytes);
    }
    if (!ok)
        return false;
    seal->rx_sas.bucket_key = seal->pair_rx_sas.bucket_key = (struct sl_hash_key){
        sl_hash(&node->secret, "buckets 0", 9), sl_hash(&node->secret, "buckets 1", 9)};
    seal->next = node->lanes;
    node->lanes = seal;
    return true;
}

/*
 * Rekey if the next `count` frames need a new TX key. Returns the counter that precedes the first
 * of them.
 */
static uint64_t update_tx_key(struct sl_seal *s, const struct sl_key_ring *ring, uint8_t *frame,
                              uint32_t count)
{
    const struct sl_key_epoch epoch = sl_key_epoch_load(s->node);
    const uint64_t epoch_salt = sl_key_epoch_salt(s->node, epoch);
    uint64_t counter = s->counter;
    uint32_t number = sl_key_number_from_counter(counter + count);
    if (number < epoch.count_from)
        number = epoch.count_from;
    if (__builtin_expect(number == s->key_number && epoch_salt == s->epoch_salt &&
                             ring->number == s->ring_number,
                         1))
        return counter;
    /* If the key epoch moved backward, restart key numbering from it. */
    if (epoch.count_from < s->epoch_start)
        number = epoch.count_from;
    if (number != s->key_number)
        counter = (uint64_t)number << SL_KEY_FRAMES_BITS;
    s->epoch_start = epoch.count_from;
    s->key_number = number;
    s->ring_number = ring->number;
    s->epoch_salt = epoch_salt;
    s->boot_salt = sl_be64_load(frame + SL_HEADER_SALT_AT) ^ epoch_salt;
    sl_be64_store(frame + SL_HEADER_SALT_AT, s->boot_salt);
    sl_envelope_prepare_key(s->node->aeads, &ring->keys[0], NULL, frame, number, s->tx_key);
    sl_pair_keys_invalidate(&s->pair_keys);
    return counter;
}

/*
 * Write the headers and set up the AEAD operations for frames under the cluster key. Loop
 * invariants are copied to locals because stores to a frame could alias them.
 */
static inline void prepare_tx_ops(const struct sl_seal *s, const struct sl_group_key *group,
                                  uint64_t counter, const struct sl_sealed *frames, uint32_t count,
                                  struct sl_aead_op *ops)
{
    const struct sl_group_key used = {
        .id = group->id, .suite = group->suite, .check = {group->check[0], group->check[1]}};
    const struct sl_aead_key *tx_key = s->tx_key;
    const uint64_t boot_salt = s->boot_salt;
    const uint8_t lane = s->lane;
    for (uint32_t i = 0; i < count; i++) {
        uint8_t *frame = frames[i].frame;
        sl_envelope_init_op(&ops[i], tx_key, frame, frames[i].length_bytes);
        sl_envelope_write_header(frame, &used, boot_salt, lane, ++counter);
    }
}

/* Return the cached TX key for a peer, or NULL. */
static inline const struct sl_aead_key *find_pair_tx_key(struct sl_seal *s, uint64_t to_id)
{
    const uint32_t slot = sl_pair_keys_find(&s->pair_keys, to_id);
    if (slot == SL_PAIR_SLOT_NONE || !s->pair_keys.entries[slot].is_prepared)
        return NULL;
    s->pair_keys.entries[slot].is_recent = true;
    return sl_pair_key_at(&s->pair_keys, slot);
}

/*
 * Derive and cache a peer's TX key, possibly evicting another. Returns NULL if there is no secret.
 */
static __attribute__((noinline)) const struct sl_aead_key *
prepare_pair_key(struct sl_seal *s, const struct sl_group_key *group, const struct sl_sealed *f)
{
    uint8_t secret[SL_SECRET_BYTES];
    if (f->to_id == s->node->pairs->self_id ||
        !sl_pairs_read_or_request_secret(s->node->pairs, f->to_id, secret))
        return NULL;
    const uint32_t slot = sl_pair_keys_find_or_add(&s->pair_keys, f->to_id);
    struct sl_aead_key *key = sl_pair_key_at(&s->pair_keys, slot);
    sl_be64_store(f->frame + SL_HEADER_SALT_AT, s->boot_salt);
    sl_envelope_prepare_key(s->node->aeads, group, secret, f->frame, s->key_number, key);
    explicit_bzero(secret, sizeof(secret));
    s->pair_keys.entries[slot].is_prepared = true;
    return key;
}

/*
 * Erase a private message (marked with SL_LANE_PAIR) rather than send it under the cluster key. The
 * record header remains, so the receiver counts the loss.
 */
static void wipe_private_message_body(const struct sl_sealed *f)
{
    const uint32_t at = SL_HEADER_BYTES + SL_RECORD_HEAD_BYTES;
    if (f->frame[SL_HEADER_TYPE_AT] == SL_FRAME_GOSSIP &&
        (f->frame[SL_HEADER_LANE_AT] & SL_LANE_PAIR) != 0 && f->length_bytes > at &&
        f->frame[SL_HEADER_BYTES] == SL_RECORD_MESSAGE)
        memset(f->frame + at, 0, f->length_bytes - at);
}

/*
 * Like prepare_tx_ops(), with pair keys. A cache miss may evict a key that an earlier frame
 * uses, so those frames are encrypted first. Returns how many frames are already encrypted.
 */
static uint32_t prepare_pairwise_tx_ops(struct sl_seal *s, const struct sl_group_key *group,
                                        uint64_t counter, const struct sl_sealed *frames,
                                        uint32_t count, struct sl_aead_op *ops)
{
    uint32_t sealed = 0;
    sl_seal_refresh_pairs(s);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_sealed *f = &frames[i];
        const struct sl_aead_key *pair = f->to_id != 0 ? find_pair_tx_key(s, f->to_id) : NULL;
        if (__builtin_expect(pair == NULL && f->to_id != 0, 0)) {
            sl_aead_seal_burst(&s->node->aeads[group->suite], ops + sealed, i - sealed);
            sealed = i;
            pair = prepare_pair_key(s, group, f);
            if (pair == NULL)
                wipe_private_message_body(f);
        }
        if (f->frame[SL_HEADER_TYPE_AT] == SL_FRAME_PING && sl_probe_has_pair_key_flag(f->frame)) {
            sl_probe_set_pair_key_flag(f->frame, pair != NULL);
            pair = NULL;
        }
        sl_envelope_init_op(&ops[i], pair != NULL ? pair : s->tx_key, f->frame, f->length_bytes);
        sl_envelope_write_header(f->frame, group, s->boot_salt,
                                 s->lane | (pair != NULL ? SL_LANE_PAIR : 0), ++counter);
    }
    return sealed;
}

/* Load the ring only once, so that each frame's key, suite, and key ID are consistent. */
void sl_seal_encrypt_burst(struct sl_seal *s, struct sl_sealed *frames, uint32_t count)
{
    struct sl_aead_op ops[SL_SEAL_BURST_MAX];
    SL_ASSERT(count <= SL_SEAL_BURST_MAX);
    if (count == 0)
        return;
    const struct sl_key_ring *ring = __atomic_load_n(&s->node->ring, __ATOMIC_ACQUIRE);
    const struct sl_group_key *group = &ring->keys[0];
    const uint64_t counter = update_tx_key(s, ring, frames[0].frame, count);
    __atomic_store_n(&s->counter, counter + count, __ATOMIC_RELAXED);
    uint32_t sealed = 0;
    if (s->node->pairs != NULL)
        sealed = prepare_pairwise_tx_ops(s, group, counter, frames, count, ops);
    else
        prepare_tx_ops(s, group, counter, frames, count, ops);
    sl_aead_seal_burst(&s->node->aeads[group->suite], ops + sealed, count - sealed);
}

void sl_seal_encrypt(struct sl_seal *s, uint8_t *frame, uint32_t length_bytes, uint64_t to_id)
{
    struct sl_sealed sealed = {.frame = frame, .length_bytes = length_bytes, .to_id = to_id};
    sl_seal_encrypt_burst(s, &sealed, 1);
}

bool sl_seal_peer_has_pair_key(const struct sl_seal *s, uint64_t member_id, uint64_t boot_salt)
{
    const uint32_t slot = sl_pair_keys_find(&s->pair_keys, member_id);
    return slot != SL_PAIR_SLOT_NONE && s->pair_keys.entries[slot].boot_salt == boot_salt;
}

/* ---- RX: check the headers, decrypt in batches, and then update the replay windows ---- */

/* A frame that has passed the header checks. */
struct candidate {
    struct sl_sealed *frame;
    const struct sl_group_key *group;
    struct sl_associations *sas;        /* rx_sas, or pair_rx_sas if the frame uses a pair key */
    struct sl_association *association; /* NULL if the sender's lane or key epoch is new */
};

/* Frames with cached keys and the same suite, which are decrypted in one call. */
struct batch {
    struct sl_aead_op ops[SL_SEAL_BURST_MAX];
    struct candidate *candidates[SL_SEAL_BURST_MAX];
    uint32_t count;
    uint8_t suite;
    bool has_changed; /* the association table may have changed, so repeat lookups */
};

static inline bool uses_pair_key(const struct sl_sealed *f)
{
    return (f->header->lane & SL_LANE_PAIR) != 0;
}

static inline enum sl_drop update_replay_window(const struct candidate *c, struct sl_association *a)
{
    struct sl_sealed *f = c->frame;
    if (__builtin_expect(sl_replay_update(sl_association_replay_window(c->sas, a), &a->accepted,
                                          f->header->counter),
                         1)) {
        a->is_recent = true;
        return SL_DROP_COUNT;
    }
    /*
     * Send no OLD_COUNTER reply, because the frame was merely duplicated or reordered within this
     * burst.
     */
    f->newest = 0;
    return SL_DROP_REPLAYED;
}

static bool try_decrypt(const struct sl_aead *aead, const struct sl_aead_key *key,
                        const struct sl_sealed *f)
{
    struct sl_aead_op text;
    sl_envelope_init_op(&text, key, f->frame, f->length_bytes);
    sl_aead_open_burst(aead, &text, 1);
    return text.is_authentic;
}

/* Derive the frame's key into s->trial_key. Returns false if the pair secret is missing. */
static bool derive_trial_key(struct sl_seal *s, const struct candidate *c)
{
    const struct sl_header *header = c->frame->header;
    const bool is_pair = uses_pair_key(c->frame);
    uint8_t secret[SL_SECRET_BYTES];
    if (is_pair && !sl_pairs_read_or_request_secret(s->node->pairs, header->sender_id, secret))
        return false;
    sl_envelope_derive_key(c->group, is_pair ? secret : NULL, c->frame->frame,
                           sl_key_number_from_counter(header->counter), s->trial_raw);
    sl_aead_key_set(&s->node->aeads[c->group->suite], s->trial_key, s->trial_raw);
    explicit_bzero(secret, sizeof(secret));
    return true;
}

static void record_pair_sender(struct sl_seal *s, const struct sl_sealed *f)
{
    if (!uses_pair_key(f))
        return;
    const uint32_t slot = sl_pair_keys_find_or_add(&s->pair_keys, f->header->sender_id);
    s->pair_keys.entries[slot].boot_salt = f->header->boot_salt;
}

static void cache_trial_key(struct sl_seal *s, const struct candidate *c, struct sl_association *a)
{
    const struct sl_header *header = c->frame->header;
    /* Keep the cached key if this is a reordered frame from before the sender's last rekey. */
    if (sl_key_number_from_counter(header->counter) <
        sl_key_number_from_counter(a->accepted.newest))
        return;
    a->key_id = c->group->id;
    memcpy(sl_association_key(c->sas, a), s->trial_key, c->sas->key_bytes);
    record_pair_sender(s, c->frame);
    struct sl_derived_key *derived = sl_association_derived_key(c->sas, a);
    if (derived != NULL) {
        memcpy(derived->raw, s->trial_raw, sizeof(derived->raw));
        derived->epoch = c->sas->key_epoch;
        derived->key_id = c->group->id;
    }
}

/* Returns NULL if the frame's key is not in the cache. */
static const struct sl_derived_key *find_derived_key(const struct candidate *c)
{
    const struct sl_association *a = c->association;
    if (a == NULL || sl_key_number_from_counter(a->accepted.newest) !=
                         sl_key_number_from_counter(c->frame->header->counter))
        return NULL;
    const struct sl_derived_key *key = sl_association_derived_key(c->sas, a);
    return key != NULL && key->epoch == c->sas->key_epoch && key->key_id == c->group->id ? key
                                                                                         : NULL;
}

/*
 * Decrypt a frame whose expanded key was evicted, using the cached raw key. Cache the expanded key
 * again only if the counter is close enough to the previous one to need a replay bitmap. Infrequent
 * senders would merely evict each other.
 */
static __attribute__((noinline)) enum sl_drop
open_with_derived_key(struct sl_seal *s, const struct candidate *c,
                      const struct sl_derived_key *key)
{
    const struct sl_aead *aead = &s->node->aeads[c->group->suite];
    struct sl_association *a = c->association;
    sl_aead_key_set(aead, s->trial_key, key->raw);
    if (!try_decrypt(aead, s->trial_key, c->frame))
        return SL_DROP_AUTH_FAILED;
    if (!sl_replay_is_beyond_window(a->accepted, c->frame->header->counter)) {
        sl_associations_assign_slot(c->sas, a);
        a->key_id = c->group->id;
        memcpy(sl_association_key(c->sas, a), s->trial_key, c->sas->key_bytes);
    }
    record_pair_sender(s, c->frame);
    return update_replay_window(c, a);
}

/*
 * Return whether a frame with an old counter may be decrypted, and if so, charge it to the lane's
 * budget and the sender's quota.
 *
 * A member restored from a snapshot reuses nonces until it receives an OLD_COUNTER reply, so
 * replays of one frame or of one sender's frames must not exhaust the budget. Probes have a
 * separate quota, because most other frames do not get that reply.
 */
static bool charge_old_frame(struct sl_seal *s, const struct sl_header *header)
{
    if (s->old_frame_budget == 0)
        return false;
    /* The period is hashed too, so that two senders never share a quota for long. */
    const uint64_t input[] = {header->sender_id, s->old_period};
    const bool is_probe = header->type == SL_FRAME_PING || header->type == SL_FRAME_ACK;
    const uint64_t hash = sl_hash(&s->rx_sas.bucket_key, input, sizeof(input));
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
    s->old_frame_budget--;
    return true;
}

/*
 * Slow path for a new key epoch or an uncached key. The associations are modified only after the
 * frame has been authenticated.
 */
static __attribute__((noinline)) enum sl_drop open_with_new_key(struct sl_seal *s,
                                                                const struct candidate *c)
{
    const struct sl_header *header = c->frame->header;
    struct sl_association *a = c->association;
    uint64_t newest = a != NULL ? 0 : sl_associations_max_counter(c->sas, header);
    bool is_old = header->counter <= newest;
    c->frame->newest = 0;
    if (!sl_associations_is_counter_plausible(c->sas, a, header))
        return SL_DROP_FUTURE_GENERATION;
    if (is_old && !charge_old_frame(s, header))
        return SL_DROP_OLD_KEY_EPOCH;
    if (!derive_trial_key(s, c))
        return SL_DROP_PAIR_KEY_UNKNOWN;
    if (!try_decrypt(&s->node->aeads[c->group->suite], s->trial_key, c->frame))
        return SL_DROP_AUTH_FAILED;
    if (is_old) {
        c->frame->newest = newest;
        return SL_DROP_OLD_KEY_EPOCH;
    }
    if (a == NULL)
        a = sl_associations_add(c->sas, header);
    sl_associations_assign_slot(c->sas, a);
    cache_trial_key(s, c, a);
    return update_replay_window(c, a);
}

/*
 * Handle a frame that failed the replay check. It may come from a sender that was restored from a
 * snapshot, so if it is authentic, report the highest accepted counter.
 */
static __attribute__((noinline)) enum sl_drop open_replayed(struct sl_seal *s,
                                                            const struct candidate *c)
{
    c->frame->newest = 0;
    if (!charge_old_frame(s, c->frame->header))
        return SL_DROP_REPLAYED;
    if (derive_trial_key(s, c) &&
        try_decrypt(&s->node->aeads[c->group->suite], s->trial_key, c->frame))
        c->frame->newest = sl_associations_max_counter(c->sas, c->frame->header);
    return SL_DROP_REPLAYED;
}

/* Run the checks that need no decryption. Returns SL_DROP_COUNT if they pass. */
static inline enum sl_drop check_header(const struct sl_seal *s, const struct sl_key_ring *ring,
                                        const struct sl_sealed *f,
                                        const struct sl_group_key **group)
{
    const struct sl_header *header = f->header;
    uint64_t lane_counter = sl_be64_load(f->frame + SL_HEADER_LANE_AT);
    if (__builtin_expect(header->suite == 0, 0))
        return SL_DROP_UNENCRYPTED;
    const struct sl_group_key *key = sl_key_ring_find(ring, header->key_id);
    if (__builtin_expect(key == NULL || key->suite != header->suite, 0))
        return SL_DROP_KEY_UNKNOWN;
    if (uses_pair_key(f) &&
        (s->node->pairs == NULL || header->sender_id == s->node->pairs->self_id))
        return SL_DROP_PAIR_KEY_UNKNOWN;
    *group = key;
    uint16_t check = sl_be16_load(f->frame + AT_CHECK);
    return sl_envelope_compute_filter_tag(key, header->sender_id, lane_counter) == check
               ? SL_DROP_COUNT
               : SL_DROP_AUTH_FAILED;
}

static void open_batch(struct sl_seal *s, struct batch *b)
{
    if (b->count == 0)
        return;
    sl_aead_open_burst(&s->node->aeads[b->suite], b->ops, b->count);
    for (uint32_t i = 0; i < b->count; i++) {
        const struct candidate *c = b->candidates[i];
        c->frame->drop_reason =
            b->ops[i].is_authentic ? update_replay_window(c, c->association) : SL_DROP_AUTH_FAILED;
    }
    b->count = 0;
}

/* Return the cached expanded key for a frame, or NULL. */
static inline const struct sl_aead_key *find_rx_key(const struct candidate *c)
{
    const struct sl_association *a = c->association;
    return a != NULL && a->key_id == c->group->id &&
                   sl_key_number_from_counter(a->accepted.newest) ==
                       sl_key_number_from_counter(c->frame->header->counter)
               ? sl_association_key(c->sas, a)
               : NULL;
}

static inline __attribute__((always_inline)) void
open_candidate(struct sl_seal *s, struct candidate *c, struct batch *b)
{
    const uint64_t counter = c->frame->header->counter;
    if (__builtin_expect(b->has_changed, 0))
        c->association = sl_associations_find(c->sas, c->frame->header);
    const struct sl_association *a = c->association;
    if (a != NULL &&
        !sl_replay_is_new(sl_association_replay_window(c->sas, a), a->accepted, counter)) {
        c->frame->drop_reason = open_replayed(s, c);
        return;
    }
    const struct sl_aead_key *key = find_rx_key(c);
    bool is_cache_miss = key == NULL;
    /*
     * Decrypt the pending batch first: a batch has one cipher suite, and a cache miss may evict
     * keys that it uses.
     */
    if (__builtin_expect(is_cache_miss || b->suite != c->group->suite, 0))
        open_batch(s, b);
    if (__builtin_expect(is_cache_miss, 0)) {
        const struct sl_derived_key *derived = find_derived_key(c);
        b->has_changed |= derived == NULL;
        c->frame->drop_reason =
            derived != NULL ? open_with_derived_key(s, c, derived) : open_with_new_key(s, c);
        return;
    }
    b->suite = c->group->suite;
    sl_envelope_init_op(&b->ops[b->count], key, c->frame->frame, c->frame->length_bytes);
    b->candidates[b->count++] = c;
}

/*
 * Check the headers and look up the associations. Per-sender state rarely fits in the CPU cache, so
 * each stage prefetches for the whole burst before the next stage reads.
 */
static inline __attribute__((always_inline)) uint32_t
find_candidates(struct sl_seal *s, const struct sl_key_ring *ring, struct sl_sealed *frames,
                uint32_t count, struct candidate *candidates, bool has_pairs)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct candidate *c = &candidates[found];
        frames[i].drop_reason = check_header(s, ring, &frames[i], &c->group);
        if (__builtin_expect(frames[i].drop_reason != SL_DROP_COUNT, 0))
            continue;
        c->frame = &frames[i];
        c->sas = has_pairs && uses_pair_key(c->frame) ? &s->pair_rx_sas : &s->rx_sas;
        sl_associations_prefetch(c->sas, frames[i].header);
        found++;
    }
    for (uint32_t i = 0; i < found; i++) {
        struct candidate *c = &candidates[i];
        const uint64_t counter = c->frame->header->counter;
        const struct sl_associations *sas = has_pairs ? c->sas : &s->rx_sas;
        struct sl_association *a = sl_associations_find(sas, c->frame->header);
        c->association = a;
        if (a != NULL && !sl_replay_is_beyond_window(a->accepted, counter))
            __builtin_prefetch(sl_replay_word(sl_association_replay_window(sas, a), counter), 1);
        if (a != NULL && a->key_id == 0 && sas->derived != NULL) {
            const struct sl_derived_key *derived = sl_association_derived_key(sas, a);
            __builtin_prefetch(derived->raw);
            __builtin_prefetch(&derived->key_id);
        }
    }
    return found;
}

/* Inlined twice, so that nodes without pair keys skip the related branches. */
static inline __attribute__((always_inline)) void
open_burst(struct sl_seal *s, struct sl_sealed *frames, uint32_t count, bool has_pairs)
{
    const struct sl_key_ring *ring = __atomic_load_n(&s->node->ring, __ATOMIC_ACQUIRE);
    struct candidate candidates[SL_SEAL_BURST_MAX];
    struct batch b; /* not zeroed as a whole, because it is large */
    SL_ASSERT(count <= SL_SEAL_BURST_MAX);
    b.count = 0;
    b.suite = SL_SUITE_NONE;
    b.has_changed = false;
    if (__builtin_expect(s->rx_ring_number != ring->number, 0)) {
        s->rx_ring_number = ring->number;
        sl_associations_invalidate_keys(&s->rx_sas);
        sl_associations_invalidate_keys(&s->pair_rx_sas);
    }
    if (has_pairs)
        sl_seal_refresh_pairs(s);
    uint32_t found = find_candidates(s, ring, frames, count, candidates, has_pairs);
    for (uint32_t i = 0; i < found; i++)
        open_candidate(s, &candidates[i], &b);
    open_batch(s, &b);
}

void sl_seal_decrypt_burst(struct sl_seal *s, struct sl_sealed *frames, uint32_t count)
{
    if (s->node->pairs != NULL)
        open_burst(s, frames, count, true);
    else
        open_burst(s, frames, count, false);
}
