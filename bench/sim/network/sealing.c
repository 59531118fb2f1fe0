/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/sealing.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "bench/sim/world/world.h"
#include "lib/base/bytes.h"
#include "lib/base/hash.h"
#include "lib/crypto/seal/key_epoch.h"
#include "lib/host/engine.h"

/* ---- fake AEAD ---- */

static bool fake_aead_init(struct sl_aead *aead)
{
    (void)aead;
    return true;
}

static void fake_aead_set_key(const struct sl_aead *aead, struct sl_aead_key *key,
                              const uint8_t *raw)
{
    (void)aead;
    memcpy(key, raw, sizeof(struct sl_hash_key));
}

/* Scramble the payload so that code that forgets to decrypt it fails. */
static void xor_payload(const struct sl_hash_key *key, const struct sl_aead_op *op)
{
    for (uint32_t i = 0; i < op->text_bytes; i++)
        op->text[i] ^= (uint8_t)(key->k1 | 1);
}

static void compute_tag(const struct sl_hash_key *key, const struct sl_aead_op *op, uint8_t *tag)
{
    struct sl_hash_key then = {sl_hash(key, op->aad, op->aad_bytes), key->k1};
    uint64_t hash = sl_hash(&then, op->text, op->text_bytes);
    memcpy(tag, &then.k0, 8);
    memcpy(tag + 8, &hash, 8);
}

static void seal_burst(const struct sl_aead *aead, struct sl_aead_op *texts, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_hash_key *key = (const struct sl_hash_key *)(const void *)texts[i].key;
        xor_payload(key, &texts[i]);
        compute_tag(key, &texts[i], texts[i].tag);
    }
}

static void open_burst(const struct sl_aead *aead, struct sl_aead_op *texts, uint32_t count)
{
    (void)aead;
    for (uint32_t i = 0; i < count; i++) {
        const struct sl_hash_key *key = (const struct sl_hash_key *)(const void *)texts[i].key;
        uint8_t tag[SL_AEAD_TAG_BYTES];
        compute_tag(key, &texts[i], tag);
        texts[i].is_authentic = sl_aead_tags_equal(tag, texts[i].tag);
        xor_payload(key, &texts[i]);
    }
}

static const struct sl_aead_backend fake_aead_backend = {
    "simulated", sizeof(struct sl_hash_key), false, fake_aead_init, fake_aead_set_key, seal_burst,
    open_burst};

static const struct sl_aead aeads[SL_SUITE_COUNT] = {
    [SL_SUITE_AES_128_GCM] = {.library = &fake_aead_backend,
                              .suite = SL_SUITE_AES_128_GCM,
                              .prepared_bytes = SL_CACHE_LINE}};

/* ---- nodes ---- */

static struct sl_cluster_key make_cluster_key(uint32_t number)
{
    uint8_t secret[SL_SECRET_BYTES] = {(uint8_t)number};
    return sl_cluster_key_from_secret(SL_SUITE_AES_128_GCM, secret);
}

static void install_initial_key(struct sl_key_ring *ring)
{
    const struct sl_cluster_key first = make_cluster_key(1);
    if (ring->count == 0)
        (void)sl_key_ring_install(ring, &first);
}

/* Replace X25519 key agreement with a fast, insecure keyed hash of both public keys. */
static bool fake_key_agreement(const void *own, const uint8_t key[SL_PUBLIC_KEY_BYTES],
                               uint8_t shared[SL_SECRET_BYTES])
{
    static const struct sl_hash_key secret = {0x0ddba11, 0x5ca1ab1e};
    const uint64_t mine = sl_be64_load(own), other = sl_be64_load(key);
    const uint64_t both[2] = {SL_MIN(mine, other), SL_MAX(mine, other)};
    memset(shared, 0, SL_SECRET_BYTES);
    sl_be64_store(shared, sl_hash(&secret, both, sizeof(both)));
    return true;
}

static void create_seal_state(struct sim_node *node, struct sl_arena *arena)
{
    struct sim_sealing *sealing = &node->sealing;
    const struct sl_credentials *credentials = node->world->signer.credentials;
    const uint32_t members = node->world->scenario->options.config.max_members;
    if (credentials != NULL) {
        (void)sl_pairs_create(&sealing->pairs, arena, sl_engine_self_id(node->engine), members);
        const uint8_t *key = credentials[node->number].key;
        sealing->node.pairs = &sealing->pairs;
        sealing->pairing = (struct sl_pairing){
            &sealing->pairs, sl_engine_view(node->engine), fake_key_agreement, key, key, 0, 0};
    }
    (void)sl_seal_create(&sealing->seal, arena, &sealing->node, members, 0);
}

int sim_sealing_start(struct sim_node *node, uint64_t wall_s)
{
    struct sim_sealing *sealing = &node->sealing;
    const struct sim_scenario *scenario = node->world->scenario;
    if (!scenario->is_sealed)
        return 0;
    sealing->node = (struct sl_seal_node){
        .aeads = aeads, .ring = &sealing->ring, .epoch = sl_key_epoch_initial(wall_s)};
    sealing->node.has_two_planes = sim_selector_has_node(&scenario->planes, node->number);
    install_initial_key(&sealing->ring);
    struct sl_arena arena = sl_arena_for_sizing();
    create_seal_state(node, &arena);
    size_t bytes = arena.used_bytes;
    sealing->memory = calloc(1, bytes + SL_CACHE_LINE); /* pages become resident on first write */
    if (sealing->memory == NULL)
        return -ENOMEM;
    uintptr_t at =
        ((uintptr_t)sealing->memory + SL_CACHE_LINE - 1) & ~(uintptr_t)(SL_CACHE_LINE - 1);
    arena = (struct sl_arena){(uint8_t *)at, bytes, 0};
    create_seal_state(node, &arena);
    node->lane->seal = &sealing->seal;
    return 0;
}

void sim_sealing_stop(struct sim_node *node)
{
    free(node->sealing.memory);
    node->sealing.memory = NULL;
}

/*
 * Maximum per-peer shared secrets to derive per engine step. A real derivation takes 70 us, and
 * steps are a few milliseconds apart.
 */
#define SECRETS_PER_STEP 64

void sim_sealing_derive_pair_keys(struct sim_node *node, bool is_idle)
{
    uint32_t made = 0;
    while (node->sealing.memory != NULL && made < SECRETS_PER_STEP &&
           sl_pairing_derive_next(&node->sealing.pairing, is_idle))
        made++;
}

void sim_sealing_change_key(struct sim_node *node, enum sim_key_change change, uint32_t number)
{
    const struct sl_cluster_key key = make_cluster_key(number);
    struct sl_key_ring *ring = &node->sealing.ring;
    install_initial_key(ring);
    if (change == SIM_KEY_INSTALL)
        (void)sl_key_ring_install(ring, &key);
    else if (change == SIM_KEY_USE)
        (void)sl_key_ring_set_primary(ring, key.id);
    else
        (void)sl_key_ring_retire(ring, key.id);
}

void sim_sealing_rewind_counter(struct sim_node *node, uint32_t frames)
{
    struct sl_seal *seal = &node->sealing.seal;
    const uint64_t first = (uint64_t)seal->key_number << SL_KEY_FRAMES_BITS;
    seal->counter = seal->counter - first > frames ? seal->counter - frames : first;
}

/* ---- adversary support ---- */

/*
 * Derive the frame's key into `trial_key`. If the frame calls for the secret shared with `peer_id`
 * and that is unknown, fall back to the cluster key, which the receiver will reject.
 */
static void prepare_key(struct sim_sealing *sealing, const struct sl_cluster_key *group,
                        const uint8_t *frame, uint64_t peer_id)
{
    uint8_t secret[SL_SECRET_BYTES];
    const uint64_t counter = sl_be64_load(frame + SL_HEADER_LANE_AT) & SL_COUNTER_MAX;
    const bool is_pair = (frame[SL_HEADER_LANE_AT] & SL_LANE_PAIR) != 0 &&
                         sealing->node.pairs != NULL && peer_id != sealing->pairs.self_id &&
                         sl_pairs_read_or_request_secret(&sealing->pairs, peer_id, secret);
    sl_envelope_prepare_key(aeads, group, is_pair ? secret : NULL, frame,
                            sl_key_number_from_counter(counter), sealing->seal.trial_key);
}

void sim_sealing_seal_forged_frame(struct sim_node *node, const struct sim_envelope *envelope,
                                   uint8_t *frame, uint32_t length_bytes, uint64_t to_id)
{
    struct sim_sealing *sealing = &node->sealing;
    struct sl_aead_op text;
    if (sealing->memory == NULL) {
        sl_header_set_counter(frame, envelope->lane, envelope->counter);
        return;
    }
    const struct sl_cluster_key *group = &sealing->ring.keys[0];
    sl_envelope_write_header(frame, group, envelope->boot_salt, envelope->lane, envelope->counter);
    prepare_key(sealing, group, frame, to_id);
    sl_envelope_init_op(&text, sealing->seal.trial_key, frame, length_bytes);
    seal_burst(NULL, &text, 1);
}

bool sim_sealing_decrypt(struct sim_node *node, uint8_t *frame, uint32_t length_bytes)
{
    struct sim_sealing *sealing = &node->sealing;
    struct sl_header header;
    struct sl_aead_op text;
    if (sealing->memory == NULL)
        return true;
    if (sl_header_read(frame, length_bytes, &header) != SL_WIRE_OK)
        return false;
    const struct sl_cluster_key *group = sl_key_ring_find(&sealing->ring, header.key_id);
    if (group == NULL)
        return false;
    prepare_key(sealing, group, frame, header.sender_id);
    sl_envelope_init_op(&text, sealing->seal.trial_key, frame, length_bytes);
    open_burst(NULL, &text, 1);
    return text.is_authentic;
}
