/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/seal.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/crypto/seal/envelope.h"
#include "lib/host/limits.h"
#include "lib/wire/record_prefix.h"

static_assert(SL_WORKERS_MAX <= SL_LANE_CRASH_NOTICE, "overlapping lanes would repeat nonces");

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
    const uint32_t max_paths = node->has_two_planes ? 2 * max_members : max_members;
    bool ok = sl_associations_create(&seal->rx_sas, arena, max_paths, prepared_bytes);
    if (node->pairs != NULL) {
        (void)sl_associations_create(&seal->pair_rx_sas, arena, max_paths, prepared_bytes);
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
 * Derive a new TX key if the next `count` frames need one. Return the first frame's counter minus
 * 1.
 */
static inline __attribute__((always_inline)) uint64_t update_tx_key(struct sl_seal *seal,
                                                                    const struct sl_key_ring *ring,
                                                                    uint8_t *frame, uint32_t count)
{
    const struct sl_key_epoch epoch = sl_key_epoch_load(seal->node);
    const uint64_t epoch_salt = sl_key_epoch_salt(seal->node, epoch);
    uint64_t counter = seal->counter;
    uint32_t number = sl_key_number_from_counter(counter + count);
    number = SL_MAX(number, epoch.count_from);
    if (__builtin_expect(number == seal->key_number && epoch_salt == seal->epoch_salt &&
                             ring->number == seal->ring_number,
                         1))
        return counter;
    /* If the node has reset its TX counters to a lower value, continue from that value. */
    if (epoch.count_from < seal->epoch_start)
        number = epoch.count_from;
    if (number != seal->key_number)
        counter = (uint64_t)number << SL_KEY_FRAMES_BITS;
    seal->epoch_start = epoch.count_from;
    seal->key_number = number;
    seal->ring_number = ring->number;
    seal->epoch_salt = epoch_salt;
    seal->boot_salt = sl_be64_load(frame + SL_HEADER_SALT_AT) ^ epoch_salt;
    sl_be64_store(frame + SL_HEADER_SALT_AT, seal->boot_salt);
    sl_envelope_prepare_key(seal->node->aeads, &ring->keys[0], NULL, frame, number, seal->tx_key);
    sl_pair_keys_invalidate(&seal->pair_keys);
    return counter;
}

static inline uint8_t plane_flag(const struct sl_sealed *frame)
{
    return (uint8_t)(frame->plane * SL_LANE_PLANE_B);
}

/*
 * Write the headers and set up the AEAD operations for frames under the cluster key. Loop
 * invariants are copied to locals because stores to a frame could alias them.
 */
static inline void prepare_tx_ops(const struct sl_seal *seal,
                                  const struct sl_cluster_key *cluster_key, uint64_t counter,
                                  const struct sl_sealed *frames, uint32_t count,
                                  struct sl_aead_op *ops)
{
    const struct sl_cluster_key used = {.id = cluster_key->id,
                                        .suite = cluster_key->suite,
                                        .check = {cluster_key->check[0], cluster_key->check[1]}};
    const struct sl_aead_key *tx_key = seal->tx_key;
    const uint64_t boot_salt = seal->boot_salt;
    const uint8_t lane = seal->lane;
    for (uint32_t i = 0; i < count; i++) {
        uint8_t *frame = frames[i].frame;
        sl_envelope_init_op(&ops[i], tx_key, frame, frames[i].length_bytes);
        sl_envelope_write_header(frame, &used, boot_salt, lane | plane_flag(&frames[i]), ++counter);
    }
}

/* Return the cached TX key for a peer, or NULL. */
static inline const struct sl_aead_key *find_pair_tx_key(struct sl_seal *seal, uint64_t to_id)
{
    const uint32_t slot = sl_pair_keys_find(&seal->pair_keys, to_id);
    if (slot == SL_PAIR_SLOT_NONE || !seal->pair_keys.entries[slot].is_prepared)
        return NULL;
    seal->pair_keys.entries[slot].is_recent = true;
    return sl_pair_keys_get_key(&seal->pair_keys, slot);
}

/*
 * Derive and cache a peer's TX key, possibly evicting another. Returns NULL if there is no secret.
 */
static __attribute__((noinline)) const struct sl_aead_key *
prepare_pair_key(struct sl_seal *seal, const struct sl_cluster_key *cluster_key,
                 const struct sl_sealed *frame)
{
    uint8_t secret[SL_SECRET_BYTES];
    if (frame->to_id == seal->node->pairs->self_id ||
        sl_pairs_is_rx_only(seal->node->pairs, frame->to_id) ||
        !sl_pairs_read_or_request_secret(seal->node->pairs, frame->to_id, secret))
        return NULL;
    const uint32_t slot = sl_pair_keys_find_or_add(&seal->pair_keys, frame->to_id);
    struct sl_aead_key *key = sl_pair_keys_get_key(&seal->pair_keys, slot);
    sl_be64_store(frame->frame + SL_HEADER_SALT_AT, seal->boot_salt);
    sl_envelope_prepare_key(seal->node->aeads, cluster_key, secret, frame->frame, seal->key_number,
                            key);
    explicit_bzero(secret, sizeof(secret));
    seal->pair_keys.entries[slot].is_prepared = true;
    return key;
}

/*
 * Erase messages and table entries (marked with SL_LANE_PAIR) rather than send them under the
 * cluster key. One empty record replaces them, so the receiver counts the loss.
 */
static void wipe_private_body(const struct sl_sealed *frame)
{
    const uint32_t at = SL_HEADER_BYTES + SL_RECORD_HEAD_BYTES;
    const uint8_t type = frame->frame[SL_HEADER_TYPE_AT];
    if ((frame->frame[SL_HEADER_LANE_AT] & SL_LANE_PAIR) == 0 || frame->length_bytes <= at)
        return;
    const uint32_t record = frame->frame[SL_HEADER_BYTES];
    if (type == SL_FRAME_LOG || (type == SL_FRAME_GOSSIP && record == SL_RECORD_MESSAGE)) {
        memset(frame->frame + at, 0, frame->length_bytes - at);
        sl_be32_store(frame->frame + SL_HEADER_BYTES,
                      record << 24 | (frame->length_bytes - SL_HEADER_BYTES));
    }
}

/* A flagged PING only reports whether there is a pair key. Return the pair key to use, or NULL. */
static inline const struct sl_aead_key *apply_pair_key_flag(uint8_t *frame,
                                                            const struct sl_aead_key *pair)
{
    if (frame[SL_HEADER_TYPE_AT] != SL_FRAME_PING || !sl_probe_has_pair_key_flag(frame))
        return pair;
    sl_probe_set_pair_key_flag(frame, pair != NULL);
    return NULL;
}

/*
 * Like prepare_tx_ops(), with pair keys. A cache miss may evict a key that an earlier frame
 * uses, so those frames are encrypted first. Returns how many frames are already encrypted.
 */
static uint32_t prepare_pair_key_tx_ops(struct sl_seal *seal,
                                        const struct sl_cluster_key *cluster_key, uint64_t counter,
                                        const struct sl_sealed *frames, uint32_t count,
                                        struct sl_aead_op *ops)
{
    uint32_t sealed = 0;
    sl_seal_refresh_pairs(seal);
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_sealed *frame = &frames[i];
        const struct sl_aead_key *pair =
            frame->to_id != 0 ? find_pair_tx_key(seal, frame->to_id) : NULL;
        if (__builtin_expect(pair == NULL && frame->to_id != 0, 0)) {
            sl_aead_seal_burst(&seal->node->aeads[cluster_key->suite], ops + sealed, i - sealed);
            sealed = i;
            pair = prepare_pair_key(seal, cluster_key, frame);
            if (pair == NULL)
                wipe_private_body(frame);
        }
        pair = apply_pair_key_flag(frame->frame, pair);
        sl_envelope_init_op(&ops[i], pair != NULL ? pair : seal->tx_key, frame->frame,
                            frame->length_bytes);
        sl_envelope_write_header(frame->frame, cluster_key, seal->boot_salt,
                                 seal->lane | plane_flag(frame) | (pair != NULL ? SL_LANE_PAIR : 0),
                                 ++counter);
    }
    return sealed;
}

/* Load the ring only once, so that each frame's key, suite, and key ID are consistent. */
void sl_seal_encrypt_burst(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count)
{
    struct sl_aead_op ops[SL_SEAL_BURST_MAX];
    SL_ASSERT(count <= SL_SEAL_BURST_MAX);
    if (count == 0)
        return;
    const struct sl_key_ring *ring = __atomic_load_n(&seal->node->ring, __ATOMIC_ACQUIRE);
    const struct sl_cluster_key *cluster_key = &ring->keys[0];
    const uint64_t counter = update_tx_key(seal, ring, frames[0].frame, count);
    __atomic_store_n(&seal->counter, counter + count, __ATOMIC_RELAXED);
    uint32_t sealed = 0;
    if (seal->node->pairs != NULL)
        sealed = prepare_pair_key_tx_ops(seal, cluster_key, counter, frames, count, ops);
    else
        prepare_tx_ops(seal, cluster_key, counter, frames, count, ops);
    sl_aead_seal_burst(&seal->node->aeads[cluster_key->suite], ops + sealed, count - sealed);
}

void sl_seal_encrypt(struct sl_seal *seal, uint8_t *frame, uint32_t length_bytes, uint64_t to_id,
                     uint16_t plane)
{
    struct sl_sealed sealed = {
        .frame = frame, .length_bytes = length_bytes, .to_id = to_id, .plane = plane != 0};
    sl_seal_encrypt_burst(seal, &sealed, 1);
}

void sl_seal_encrypt_crash_notice(struct sl_seal *seal, uint8_t *frame, uint32_t length_bytes)
{
    const struct sl_key_ring *ring = __atomic_load_n(&seal->node->ring, __ATOMIC_ACQUIRE);
    const uint64_t counter = update_tx_key(seal, ring, frame, 1) + 1;
    struct sl_aead_op op;
    __atomic_store_n(&seal->counter, counter, __ATOMIC_RELAXED);
    sl_envelope_init_op(&op, seal->tx_key, frame, length_bytes);
    sl_envelope_write_header(frame, &ring->keys[0], seal->boot_salt, SL_LANE_CRASH_NOTICE, counter);
    sl_aead_seal_burst(&seal->node->aeads[ring->keys[0].suite], &op, 1);
}

bool sl_seal_peer_has_pair_key(const struct sl_seal *seal, uint64_t member_id, uint64_t boot_salt)
{
    const uint32_t slot = sl_pair_keys_find(&seal->pair_keys, member_id);
    return slot != SL_PAIR_SLOT_NONE && seal->pair_keys.entries[slot].boot_salt == boot_salt;
}

/* ---- RX: check the headers, decrypt in batches, and then update the replay windows ---- */

/* A frame that has passed the header checks. */
struct candidate {
    struct sl_sealed *frame;
    const struct sl_cluster_key *cluster_key;
    struct sl_associations *sas;        /* security associations for the frame's key type */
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

static inline bool uses_pair_key(const struct sl_sealed *frame)
{
    return (frame->header->lane & SL_LANE_PAIR) != 0;
}

/* Return the drop reason for a frame that failed the replay check. */
static enum sl_drop replay_drop_reason(const struct sl_association *sa,
                                       const struct sl_sealed *frame)
{
    return frame->header->counter + SL_REPLAY_FRAMES <= (uint64_t)sa->accepted.newest
               ? SL_DROP_TOO_LATE
               : SL_DROP_REPLAYED;
}

static inline enum sl_drop update_replay_window(const struct candidate *candidate,
                                                struct sl_association *sa)
{
    struct sl_sealed *frame = candidate->frame;
    if (__builtin_expect(sl_replay_update(sl_association_replay_window(candidate->sas, sa),
                                          &sa->accepted, frame->header->counter),
                         1)) {
        sa->is_recent = true;
        return SL_DROP_COUNT;
    }
    /*
     * Send no OLD_COUNTER reply, because the frame was merely duplicated or reordered within this
     * burst.
     */
    frame->newest = 0;
    return replay_drop_reason(sa, frame);
}

static bool try_decrypt(const struct sl_aead *aead, const struct sl_aead_key *key,
                        const struct sl_sealed *frame)
{
    struct sl_aead_op text;
    sl_envelope_init_op(&text, key, frame->frame, frame->length_bytes);
    sl_aead_open_burst(aead, &text, 1);
    return text.is_authentic;
}

/* Derive the frame's key into seal->trial_key. Returns false if the pair secret is missing. */
static bool derive_trial_key(struct sl_seal *seal, const struct candidate *candidate)
{
    const struct sl_header *header = candidate->frame->header;
    const bool is_pair = uses_pair_key(candidate->frame);
    uint8_t secret[SL_SECRET_BYTES];
    if (is_pair && !sl_pairs_read_or_request_secret(seal->node->pairs, header->sender_id, secret))
        return false;
    sl_envelope_derive_key(candidate->cluster_key, is_pair ? secret : NULL, candidate->frame->frame,
                           sl_key_number_from_counter(header->counter), seal->trial_raw);
    sl_aead_key_set(&seal->node->aeads[candidate->cluster_key->suite], seal->trial_key,
                    seal->trial_raw);
    explicit_bzero(secret, sizeof(secret));
    return true;
}

static void record_pair_key_use(struct sl_seal *seal, const struct sl_sealed *frame)
{
    if (!uses_pair_key(frame))
        return;
    const uint32_t slot = sl_pair_keys_find_or_add(&seal->pair_keys, frame->header->sender_id);
    seal->pair_keys.entries[slot].boot_salt = frame->header->boot_salt;
}

static void cache_trial_key(struct sl_seal *seal, const struct candidate *candidate,
                            struct sl_association *sa)
{
    const struct sl_header *header = candidate->frame->header;
    /* Keep the cached key if this is a reordered frame from before the sender's last rekey. */
    if (sl_key_number_from_counter(header->counter) <
        sl_key_number_from_counter(sa->accepted.newest))
        return;
    sa->key_id = candidate->cluster_key->id;
    memcpy(sl_association_key(candidate->sas, sa), seal->trial_key, candidate->sas->key_bytes);
    record_pair_key_use(seal, candidate->frame);
    struct sl_derived_key *derived = sl_association_derived_key(candidate->sas, sa);
    if (derived != NULL) {
        memcpy(derived->raw, seal->trial_raw, sizeof(derived->raw));
        derived->epoch = candidate->sas->key_epoch;
        derived->key_id = candidate->cluster_key->id;
    }
}

/* Returns NULL if the frame's key is not in the cache. */
static const struct sl_derived_key *find_derived_key(const struct candidate *candidate)
{
    const struct sl_association *sa = candidate->association;
    if (sa == NULL || sl_key_number_from_counter(sa->accepted.newest) !=
                          sl_key_number_from_counter(candidate->frame->header->counter))
        return NULL;
    const struct sl_derived_key *key = sl_association_derived_key(candidate->sas, sa);
    return key != NULL && key->epoch == candidate->sas->key_epoch &&
                   key->key_id == candidate->cluster_key->id
               ? key
               : NULL;
}

/*
 * Decrypt a frame whose expanded key was evicted, using the cached raw key. Cache the expanded key
 * again only for a frequent sender, whose counter is within a replay window of its previous one.
 * Infrequent senders would merely evict each other.
 */
static __attribute__((noinline)) enum sl_drop
decrypt_with_derived_key(struct sl_seal *seal, const struct candidate *candidate,
                         const struct sl_derived_key *key)
{
    const struct sl_aead *aead = &seal->node->aeads[candidate->cluster_key->suite];
    struct sl_association *sa = candidate->association;
    sl_aead_key_set(aead, seal->trial_key, key->raw);
    if (!try_decrypt(aead, seal->trial_key, candidate->frame))
        return SL_DROP_AUTH_FAILED;
    if (!sl_replay_is_beyond_window(sa->accepted, candidate->frame->header->counter)) {
        sl_associations_assign_slot(candidate->sas, sa);
        sa->key_id = candidate->cluster_key->id;
        memcpy(sl_association_key(candidate->sas, sa), seal->trial_key, candidate->sas->key_bytes);
    }
    record_pair_key_use(seal, candidate->frame);
    return update_replay_window(candidate, sa);
}

/*
 * Return whether a frame with an old counter may be decrypted, and if so, charge it to the lane's
 * budget and the sender's quota.
 *
 * A member restored from a snapshot reuses nonces until it receives an OLD_COUNTER reply, so
 * replays of one frame or of one sender's frames must not exhaust the budget. Probes have a
 * separate quota, because most other frames do not get that reply.
 */
static bool charge_old_counter_budget(struct sl_seal *seal, const struct sl_header *header)
{
    if (seal->old_frame_budget == 0)
        return false;
    /* Hash the period too, so that two senders that collide on a quota do so only briefly. */
    const uint64_t input[] = {header->sender_id, seal->old_period};
    const bool is_probe = header->type == SL_FRAME_PING || header->type == SL_FRAME_ACK;
    const uint64_t hash = sl_hash(&seal->rx_sas.bucket_key, input, sizeof(input));
    struct sl_old_quota *quota = &seal->old_quotas[(hash + is_probe) % SL_OLD_QUOTAS];
    if (quota->period != seal->old_period)
        *quota = (struct sl_old_quota){.period = seal->old_period};
    if (quota->count == SL_OLD_QUOTA_FRAMES)
        return false;
    for (uint32_t i = 0; i < quota->count; i++) {
        if (quota->counters[i] == (uint32_t)header->counter)
            return false;
    }
    quota->counters[quota->count++] = (uint32_t)header->counter;
    seal->old_frame_budget--;
    return true;
}

/*
 * Decrypt a frame whose key is not cached and must be derived first. The security associations are
 * modified only after the frame has been authenticated.
 */
static __attribute__((noinline)) enum sl_drop open_with_new_key(struct sl_seal *seal,
                                                                const struct candidate *candidate)
{
    const struct sl_header *header = candidate->frame->header;
    struct sl_association *sa = candidate->association;
    uint64_t newest = sa != NULL ? 0 : sl_associations_max_counter(candidate->sas, header);
    bool is_old = header->counter <= newest;
    candidate->frame->newest = 0;
    if (!sl_associations_is_counter_plausible(candidate->sas, sa, header))
        return SL_DROP_FUTURE_GENERATION;
    if (is_old && !charge_old_counter_budget(seal, header))
        return SL_DROP_OLD_KEY_EPOCH;
    if (!derive_trial_key(seal, candidate))
        return SL_DROP_PAIR_KEY_UNKNOWN;
    if (!try_decrypt(&seal->node->aeads[candidate->cluster_key->suite], seal->trial_key,
                     candidate->frame))
        return SL_DROP_AUTH_FAILED;
    if (is_old) {
        candidate->frame->newest = newest;
        return SL_DROP_OLD_KEY_EPOCH;
    }
    if (sa == NULL)
        sa = sl_associations_add(candidate->sas, header);
    sl_associations_assign_slot(candidate->sas, sa);
    cache_trial_key(seal, candidate, sa);
    return update_replay_window(candidate, sa);
}

/*
 * Handle a frame that failed the replay check. It may come from a sender that was restored from a
 * snapshot, so if it is authentic, report the highest accepted counter.
 */
static __attribute__((noinline)) enum sl_drop open_replayed(struct sl_seal *seal,
                                                            const struct candidate *candidate)
{
    candidate->frame->newest = 0;
    if (charge_old_counter_budget(seal, candidate->frame->header) &&
        derive_trial_key(seal, candidate) &&
        try_decrypt(&seal->node->aeads[candidate->cluster_key->suite], seal->trial_key,
                    candidate->frame))
        candidate->frame->newest =
            sl_associations_max_counter(candidate->sas, candidate->frame->header);
    return replay_drop_reason(candidate->association, candidate->frame);
}

/* Run the checks that need no decryption. Returns SL_DROP_COUNT if they pass. */
static inline enum sl_drop check_header(const struct sl_seal *seal, const struct sl_key_ring *ring,
                                        const struct sl_sealed *frame,
                                        const struct sl_cluster_key **cluster_key)
{
    const struct sl_header *header = frame->header;
    uint64_t lane_counter = sl_be64_load(frame->frame + SL_HEADER_LANE_AT);
    if (__builtin_expect(header->suite == 0, 0))
        return SL_DROP_UNENCRYPTED;
    const struct sl_cluster_key *key = sl_key_ring_find(ring, header->key_id);
    if (__builtin_expect(key == NULL || key->suite != header->suite, 0))
        return SL_DROP_KEY_UNKNOWN;
    if (uses_pair_key(frame) &&
        (seal->node->pairs == NULL || header->sender_id == seal->node->pairs->self_id))
        return SL_DROP_PAIR_KEY_UNKNOWN;
    *cluster_key = key;
    uint16_t check = sl_be16_load(frame->frame + AT_CHECK);
    return sl_envelope_compute_filter_tag(key, header->sender_id, lane_counter) == check
               ? SL_DROP_COUNT
               : SL_DROP_AUTH_FAILED;
}

static void decrypt_batch(struct sl_seal *seal, struct batch *batch)
{
    if (batch->count == 0)
        return;
    sl_aead_open_burst(&seal->node->aeads[batch->suite], batch->ops, batch->count);
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct candidate *candidate = batch->candidates[i];
        candidate->frame->drop_reason =
            batch->ops[i].is_authentic ? update_replay_window(candidate, candidate->association)
                                       : SL_DROP_AUTH_FAILED;
    }
    batch->count = 0;
}

/* Return the cached expanded key for a frame, or NULL. */
static inline const struct sl_aead_key *find_rx_key(const struct candidate *candidate)
{
    const struct sl_association *sa = candidate->association;
    return sa != NULL && sa->key_id == candidate->cluster_key->id &&
                   sl_key_number_from_counter(sa->accepted.newest) ==
                       sl_key_number_from_counter(candidate->frame->header->counter)
               ? sl_association_key(candidate->sas, sa)
               : NULL;
}

static inline __attribute__((always_inline)) void
decrypt_candidate(struct sl_seal *seal, struct candidate *candidate, struct batch *batch)
{
    const uint64_t counter = candidate->frame->header->counter;
    if (__builtin_expect(batch->has_changed, 0))
        candidate->association = sl_associations_find(candidate->sas, candidate->frame->header);
    const struct sl_association *sa = candidate->association;
    if (sa != NULL && !sl_replay_is_new(sl_association_replay_window(candidate->sas, sa),
                                        sa->accepted, counter)) {
        candidate->frame->drop_reason = open_replayed(seal, candidate);
        return;
    }
    const struct sl_aead_key *key = find_rx_key(candidate);
    bool is_cache_miss = key == NULL;
    /*
     * Decrypt the pending batch first: a batch has one cipher suite, and a cache miss may evict
     * keys that it uses.
     */
    if (__builtin_expect(is_cache_miss || batch->suite != candidate->cluster_key->suite, 0))
        decrypt_batch(seal, batch);
    if (__builtin_expect(is_cache_miss, 0)) {
        const struct sl_derived_key *derived = find_derived_key(candidate);
        batch->has_changed |= derived == NULL;
        candidate->frame->drop_reason = derived != NULL
                                            ? decrypt_with_derived_key(seal, candidate, derived)
                                            : open_with_new_key(seal, candidate);
        return;
    }
    batch->suite = candidate->cluster_key->suite;
    sl_envelope_init_op(&batch->ops[batch->count], key, candidate->frame->frame,
                        candidate->frame->length_bytes);
    batch->candidates[batch->count++] = candidate;
}

static inline __attribute__((always_inline)) void
prefetch_window_and_key(const struct sl_associations *sas, struct sl_association *sa,
                        uint64_t counter)
{
    if (!sl_replay_is_beyond_window(sa->accepted, counter))
        __builtin_prefetch(sl_replay_word(sl_association_replay_window(sas, sa), counter), 1);
    if (sa->key_id == 0 && sas->derived != NULL) {
        const struct sl_derived_key *derived = sl_association_derived_key(sas, sa);
        __builtin_prefetch(derived->raw);
        __builtin_prefetch(&derived->key_id);
    }
}

/*
 * Check the headers and look up the associations. Per-sender state rarely fits in the CPU cache, so
 * each stage prefetches for the whole burst before the next stage reads.
 */
static inline __attribute__((always_inline)) uint32_t collect_decrypt_candidates(
    struct sl_seal *seal, const struct sl_key_ring *ring, struct sl_sealed *frames, uint32_t count,
    struct candidate *candidates, bool has_pairs)
{
    uint32_t found = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct candidate *candidate = &candidates[found];
        frames[i].drop_reason = check_header(seal, ring, &frames[i], &candidate->cluster_key);
        if (__builtin_expect(frames[i].drop_reason != SL_DROP_COUNT, 0))
            continue;
        candidate->frame = &frames[i];
        candidate->sas =
            has_pairs && uses_pair_key(candidate->frame) ? &seal->pair_rx_sas : &seal->rx_sas;
        sl_associations_prefetch(candidate->sas, frames[i].header);
        found++;
    }
    for (uint32_t i = 0; i < found; i++) {
        struct candidate *candidate = &candidates[i];
        const uint64_t counter = candidate->frame->header->counter;
        const struct sl_associations *sas = has_pairs ? candidate->sas : &seal->rx_sas;
        candidate->association = sl_associations_find(sas, candidate->frame->header);
        if (candidate->association != NULL)
            prefetch_window_and_key(sas, candidate->association, counter);
    }
    return found;
}

/* Inlined twice, so that nodes without pair keys skip the related branches. */
static inline __attribute__((always_inline)) void
open_burst(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count, bool has_pairs)
{
    const struct sl_key_ring *ring = __atomic_load_n(&seal->node->ring, __ATOMIC_ACQUIRE);
    struct candidate candidates[SL_SEAL_BURST_MAX];
    struct batch batch; /* not zeroed as a whole, because it is large */
    SL_ASSERT(count <= SL_SEAL_BURST_MAX);
    batch.count = 0;
    batch.suite = SL_SUITE_NONE;
    batch.has_changed = false;
    if (__builtin_expect(seal->rx_ring_number != ring->number, 0)) {
        seal->rx_ring_number = ring->number;
        sl_associations_invalidate_keys(&seal->rx_sas);
        sl_associations_invalidate_keys(&seal->pair_rx_sas);
    }
    if (has_pairs)
        sl_seal_refresh_pairs(seal);
    uint32_t found = collect_decrypt_candidates(seal, ring, frames, count, candidates, has_pairs);
    for (uint32_t i = 0; i < found; i++)
        decrypt_candidate(seal, &candidates[i], &batch);
    decrypt_batch(seal, &batch);
}

void sl_seal_decrypt_burst(struct sl_seal *seal, struct sl_sealed *frames, uint32_t count)
{
    if (seal->node->pairs != NULL)
        open_burst(seal, frames, count, true);
    else
        open_burst(seal, frames, count, false);
}
