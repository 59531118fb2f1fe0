/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/sealing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/rate/emulated_members.h"

int bench_sealing_create(struct bench_sealing *sealing, const struct sl_cluster_key *key)
{
    const enum sl_suite suite = (enum sl_suite)key->suite;
    memset(sealing, 0, sizeof(*sealing));
    sealing->memory = aligned_alloc(SL_CACHE_LINE, sl_aead_memory_bytes());
    if (sealing->memory == NULL ||
        sl_aead_init(&sealing->aeads[suite], suite, sealing->memory) != 0) {
        fprintf(stderr, "starling-bench: no crypto library supports %s on this host\n",
                sl_suite_name(suite));
        return -1;
    }
    (void)sl_key_ring_install(&sealing->ring, key);
    sealing->node = (struct sl_seal_node){
        .aeads = sealing->aeads, .ring = &sealing->ring, .epoch = {.count_from = BENCH_GENERATION}};
    return 0;
}

int bench_sealing_add_pair_keys(struct bench_sealing *sealing, const struct bench_members *members)
{
    struct sl_arena arena = sl_arena_for_sizing();
    (void)sl_pairs_create(&sealing->pairs, &arena, members->ids[0], members->count);
    sealing->pairs_memory = aligned_alloc(SL_CACHE_LINE, arena.used_bytes);
    if (sealing->pairs_memory == NULL) {
        fprintf(stderr, "starling-bench: no memory for the secrets of %u members\n",
                members->count);
        return -1;
    }
    memset(sealing->pairs_memory, 0, arena.used_bytes);
    arena = (struct sl_arena){sealing->pairs_memory, arena.used_bytes, 0};
    (void)sl_pairs_create(&sealing->pairs, &arena, members->ids[0], members->count);
    for (uint32_t i = 1; i < members->count; i++) {
        const uint64_t secret[SL_SECRET_BYTES / 8] = {members->ids[i]};
        sl_pairs_put_secret(&sealing->pairs, members->ids[i], 1, (const uint8_t *)secret);
    }
    sealing->node.pairs = &sealing->pairs;
    return 0;
}

void bench_sealing_destroy(struct bench_sealing *sealing)
{
    free(sealing->pairs_memory);
    sealing->pairs_memory = NULL;
    free(sealing->memory);
    sealing->memory = NULL;
}

int bench_keys_create(struct bench_keys *keys, const struct bench_sealing *sealing, uint32_t slots)
{
    keys->sealing = sealing;
    keys->prepared =
        aligned_alloc(SL_CACHE_LINE, (size_t)slots * bench_sealing_aead(sealing)->prepared_bytes);
    keys->numbers = calloc(slots, sizeof(*keys->numbers));
    if (keys->prepared != NULL && keys->numbers != NULL)
        return 0;
    fprintf(stderr, "starling-bench: no memory for the keys of %u members\n", slots);
    return -1;
}

void bench_keys_destroy(struct bench_keys *keys)
{
    free(keys->prepared);
    free(keys->numbers);
}

const struct sl_aead_key *bench_keys_find(struct bench_keys *keys, uint32_t slot,
                                          const uint8_t *frame)
{
    const struct bench_sealing *sealing = keys->sealing;
    const uint32_t number = bench_frame_key_number(frame);
    void *key = keys->prepared + (size_t)slot * bench_sealing_aead(sealing)->prepared_bytes;
    if (__builtin_expect(keys->numbers[slot] != number, 0)) {
        const uint64_t secret[SL_SECRET_BYTES / 8] = {sl_be64_load(frame + SL_HEADER_SENDER_AT)};
        sl_envelope_prepare_key(sealing->aeads, &sealing->ring.keys[0],
                                sealing->node.pairs != NULL ? (const uint8_t *)secret : NULL, frame,
                                number, key);
        keys->numbers[slot] = number;
    }
    return key;
}

int bench_senders_create(struct bench_senders *senders, const struct bench_sealing *sealing,
                         uint32_t members, uint64_t counter)
{
    senders->gap = members;
    senders->counters = malloc(members * sizeof(*senders->counters));
    if (bench_keys_create(&senders->keys, sealing, members) != 0 || senders->counters == NULL)
        return -1;
    for (uint32_t i = 0; i < members; i++) /* stagger the senders' rekeying */
        senders->counters[i] = counter + ((uint64_t)i << SL_KEY_FRAMES_BITS) / members;
    return 0;
}

void bench_senders_destroy(struct bench_senders *senders)
{
    bench_keys_destroy(&senders->keys);
    free(senders->counters);
}

void bench_senders_seal_frame(struct bench_senders *senders, uint32_t member, uint8_t *frame,
                              uint32_t length_bytes)
{
    const struct bench_sealing *sealing = senders->keys.sealing;
    struct sl_aead_op text;
    sl_envelope_write_header(frame, &sealing->ring.keys[0], sl_be64_load(frame + SL_HEADER_SALT_AT),
                             sealing->node.pairs != NULL ? SL_LANE_PAIR : 0,
                             senders->counters[member] += senders->gap);
    sl_envelope_init_op(&text, bench_keys_find(&senders->keys, member, frame), frame, length_bytes);
    sl_aead_seal_burst(bench_sealing_aead(sealing), &text, 1);
}

bool bench_senders_open_frame(struct bench_senders *senders, uint8_t *frame, uint32_t length_bytes)
{
    struct sl_aead_op text;
    sl_envelope_init_op(&text, bench_keys_find(&senders->keys, 0, frame), frame, length_bytes);
    sl_aead_open_burst(bench_sealing_aead(senders->keys.sealing), &text, 1);
    return text.is_authentic;
}
