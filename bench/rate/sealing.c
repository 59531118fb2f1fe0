/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/rate/sealing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/rate/emulated_members.h"

int bench_sealing_create(struct bench_sealing *s, enum sl_suite suite)
{
    static const uint8_t secret[SL_SECRET_BYTES] = {7};
    memset(s, 0, sizeof(*s));
    s->memory = aligned_alloc(SL_CACHE_LINE, sl_aead_memory_bytes());
    if (s->memory == NULL || sl_aead_init(&s->aeads[suite], suite, s->memory) != 0) {
        fprintf(stderr, "starling-bench: no library does %s on this machine\n",
                sl_suite_name(suite));
        return -1;
    }
    const struct sl_group_key key = sl_group_key_make(suite, secret);
    (void)sl_key_ring_install(&s->ring, &key);
    s->node = (struct sl_seal_node){
        .aeads = s->aeads, .ring = &s->ring, .life = {.count_from = BENCH_GENERATION}};
    return 0;
}

int bench_sealing_pair(struct bench_sealing *s, const struct bench_members *members)
{
    struct sl_arena arena = sl_arena_dry();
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
        sl_pairs_put(&s->pairs, members->ids[i], 1, (const uint8_t *)secret);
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

int bench_senders_create(struct bench_senders *s, const struct bench_sealing *sealing,
                         uint32_t members)
{
    s->sealing = sealing;
    s->key_bytes = (bench_senders_aead(s)->library->prepared_bytes + 63) & ~63u;
    s->keys = aligned_alloc(SL_CACHE_LINE, (size_t)members * s->key_bytes);
    s->far_keys = aligned_alloc(SL_CACHE_LINE, (size_t)members * s->key_bytes);
    s->counters = calloc(members, sizeof(*s->counters));
    if (s->keys != NULL && s->far_keys != NULL && s->counters != NULL)
        return 0;
    fprintf(stderr, "starling-bench: no memory for the keys of %u members\n", members);
    return -1;
}

void bench_senders_destroy(struct bench_senders *s)
{
    free(s->keys);
    free(s->far_keys);
    free(s->counters);
    memset(s, 0, sizeof(*s));
}

static void prepare(const struct bench_sealing *s, const uint8_t *frame, uint32_t number,
                    struct sl_aead_key *key)
{
    const struct sl_group_key *group = &s->ring.keys[0];
    const uint64_t secret[SL_SECRET_BYTES / 8] = {sl_be64_load(frame + SL_HEADER_SENDER_AT)};
    sl_envelope_key(s->aeads, group, s->node.pairs != NULL ? (const uint8_t *)secret : NULL, frame,
                    number, key);
}

void bench_senders_seal(struct bench_senders *s, uint32_t member, uint8_t *frame,
                        uint32_t length_bytes)
{
    const struct bench_sealing *sealing = s->sealing;
    const uint64_t key_at = (uint64_t)member * s->key_bytes;
    struct sl_aead_key *key = (struct sl_aead_key *)(void *)(s->keys + key_at);
    struct sl_aead_text text;
    uint64_t *counter = &s->counters[member];
    if (*counter == 0 || sl_key_number(*counter + 1) != sl_key_number(*counter)) {
        uint32_t number = *counter == 0 ? BENCH_GENERATION : sl_key_number(*counter) + 1;
        prepare(sealing, frame, number, key);
        memcpy(s->far_keys + key_at, key, s->key_bytes);
        *counter = (uint64_t)number << SL_KEY_FRAMES_BITS;
    }
    sl_envelope_stamp(frame, &sealing->ring.keys[0], sl_be64_load(frame + SL_HEADER_SALT_AT),
                      sealing->node.pairs != NULL ? SL_LANE_PAIR : 0, ++*counter);
    sl_envelope_text(&text, key, frame, length_bytes);
    sl_aead_seal_n(bench_senders_aead(s), &text, 1);
}
