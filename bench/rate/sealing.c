/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/sealing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/rate/emulated_members.h"

int bench_sealing_create(struct bench_sealing *s, const struct sl_group_key *key)
{
    const enum sl_suite suite = (enum sl_suite)key->suite;
    memset(s, 0, sizeof(*s));
    s->memory = aligned_alloc(SL_CACHE_LINE, sl_aead_memory_bytes());
    if (s->memory == NULL || sl_aead_init(&s->aeads[suite], suite, s->memory) != 0) {
        fprintf(stderr, "starling-bench: no crypto library supports %s on this host\n",
                sl_suite_name(suite));
        return -1;
    }
    (void)sl_key_ring_install(&s->ring, key);
    s->node = (struct sl_seal_node){
        .aeads = s->aeads, .ring = &s->ring, .epoch = {.count_from = BENCH_GENERATION}};
    return 0;
}

int bench_sealing_add_pair_keys(struct bench_sealing *s, const struct bench_members *members)
{
    struct sl_arena arena = sl_arena_for_sizing();
    (void)sl_pairs_create(&s->pairs, &arena, members->ids[0], members->count);
    s->pairs_memory = aligned_alloc(SL_CACHE_LINE, arena.used_bytes);
    if (s->pairs_memory == NULL) {
        fprintf(stderr, "starling-bench: no memory for the secrets of %u members\n",
                members->count);
        return -1;
    }
    memset(s->pairs_memory, 0, arena.used_bytes);
    arena = (struct sl_arena){s->pairs_memory, arena.used_bytes, 0};
    (void)sl_pairs_create(&s->pairs, &arena, members->ids[0], members->count);
    for (uint32_t i = 1; i < members->count; i++) {
        const uint64_t secret[SL_SECRET_BYTES / 8] = {members->ids[i]};
        sl_pairs_put_secret(&s->pairs, members->ids[i], 1, (const uint8_t *)secret);
    }
    s->node.pairs = &s->pairs;
    return 0;
}

void bench_sealing_destroy(struct bench_sealing *s)
{
    free(s->pairs_memory);
    s->pairs_memory = NULL;
    free(s->memory);
    s->memory = NULL;
}

int bench_keys_create(struct bench_keys *k, const struct bench_sealing *sealing, uint32_t slots)
{
    k->sealing = sealing;
    k->prepared =
        aligned_alloc(SL_CACHE_LINE, (size_t)slots * bench_sealing_aead(sealing)->prepared_bytes);
    k->numbers = calloc(slots, sizeof(*k->numbers));
    if (k->prepared != NULL && k->numbers != NULL)
        return 0;
    fprintf(stderr, "starling-bench: no memory for the keys of %u members\n", slots);
    return -1;
}

void bench_keys_destroy(struct bench_keys *k)
{
    free(k->prepared);
    free(k->numbers);
}

const struct sl_aead_key *bench_keys_find(struct bench_keys *k, uint32_t slot, const uint8_t *frame)
{
    const struct bench_sealing *s = k->sealing;
    const uint32_t number =
        sl_key_number_from_counter(sl_be64_load(frame + SL_HEADER_LANE_AT) & SL_COUNTER_MAX);
    void *key = k->prepared + (size_t)slot * bench_sealing_aead(s)->prepared_bytes;
    if (__builtin_expect(k->numbers[slot] != number, 0)) {
        const uint64_t secret[SL_SECRET_BYTES / 8] = {sl_be64_load(frame + SL_HEADER_SENDER_AT)};
        sl_envelope_prepare_key(s->aeads, &s->ring.keys[0],
                                s->node.pairs != NULL ? (const uint8_t *)secret : NULL, frame,
                                number, key);
        k->numbers[slot] = number;
    }
    return key;
}

int bench_senders_create(struct bench_senders *s, const struct bench_sealing *sealing,
                         uint32_t members, uint64_t counter)
{
    s->gap = members;
    s->counters = malloc(members * sizeof(*s->counters));
    if (bench_keys_create(&s->keys, sealing, members) != 0 || s->counters == NULL)
        return -1;
    for (uint32_t i = 0; i < members; i++) /* stagger the senders' rekeying */
        s->counters[i] = counter + ((uint64_t)i << SL_KEY_FRAMES_BITS) / members;
    return 0;
}

void bench_senders_destroy(struct bench_senders *s)
{
    bench_keys_destroy(&s->keys);
    free(s->counters);
}

void bench_senders_seal_frame(struct bench_senders *s, uint32_t member, uint8_t *frame,
                              uint32_t length_bytes)
{
    const struct bench_sealing *sealing = s->keys.sealing;
    struct sl_aead_op text;
    sl_envelope_write_header(frame, &sealing->ring.keys[0], sl_be64_load(frame + SL_HEADER_SALT_AT),
                             sealing->node.pairs != NULL ? SL_LANE_PAIR : 0,
                             s->counters[member] += s->gap);
    sl_envelope_init_op(&text, bench_keys_find(&s->keys, member, frame), frame, length_bytes);
    sl_aead_seal_burst(bench_sealing_aead(sealing), &text, 1);
}

bool bench_senders_open_frame(struct bench_senders *s, uint8_t *frame, uint32_t length_bytes)
{
    struct sl_aead_op text;
    sl_envelope_init_op(&text, bench_keys_find(&s->keys, 0, frame), frame, length_bytes);
    sl_aead_open_burst(bench_sealing_aead(s->keys.sealing), &text, 1);
    return text.is_authentic;
}
