/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the fast path with encryption. Each input arrives three times: unsealed (must be dropped),
 * sealed with the cluster key, and replayed (must be dropped).
 */
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/crypto/seal/seal.h"
#include "lib/wire/frame.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/merlin.h"

#define BUFFER_BYTES 1500
#define MEMBERS      4

struct side {
    struct sl_seal_node node;
    struct sl_seal seal;
};

static struct sl_aead aeads[SL_SUITE_COUNT];
static struct sl_key_ring ring;

static void *alloc_zeroed(size_t bytes)
{
    void *memory = aligned_alloc(SL_CACHE_LINE, bytes);
    SL_ASSERT(memory != NULL);
    return memset(memory, 0, bytes);
}

static void create_side(struct side *side)
{
    struct sl_arena arena = sl_arena_for_sizing();
    side->node = (struct sl_seal_node){.aeads = aeads, .ring = &ring, .epoch = {.count_from = 1}};
    (void)sl_seal_create(&side->seal, &arena, &side->node, MEMBERS, 0);
    arena = (struct sl_arena){alloc_zeroed(arena.used_bytes), arena.used_bytes, 0};
    SL_ASSERT(sl_seal_create(&side->seal, &arena, &side->node, MEMBERS, 0));
}

static void create_ring(void)
{
    const uint8_t secret[SL_SECRET_BYTES] = {1};
    const struct sl_cluster_key key = sl_cluster_key_from_secret(SL_SUITE_AES_128_GCM, secret);
    void *memory = alloc_zeroed(sl_aead_memory_bytes());
    SL_ASSERT(sl_aead_init(&aeads[key.suite], SL_SUITE_AES_128_GCM, memory) == 0);
    SL_ASSERT(sl_key_ring_install(&ring, &key) == 0);
}

static enum sl_verdict run(struct merlin *node, struct side *side, const uint8_t *frame,
                           uint32_t size)
{
    uint32_t capacity = size > BUFFER_BYTES ? size : BUFFER_BYTES;
    struct sl_input *input = malloc(sl_input_bytes(SL_MERLIN_FRAME_BYTES));
    struct sl_frame_io io = {
        .bytes = malloc(capacity), .length_bytes = size, .capacity_bytes = capacity};
    SL_ASSERT(io.bytes != NULL && input != NULL);
    memcpy(io.bytes, frame, size);
    io.from = merlin_address_of(KESTREL);
    merlin_reset(node);
    node->lane.seal = &side->seal;
    enum sl_verdict verdict = sl_fast_process_frame(&node->fast, &node->lane, 1, &io, input);
    SL_ASSERT(verdict != SL_VERDICT_DROP || !io.to_engine);
    free(io.bytes);
    free(input);
    return verdict;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct merlin *node;
    static struct side merlins, peers;
    uint8_t frame[SL_FRAME_BYTES_MAX];
    if (node == NULL) {
        node = merlin_create();
        create_ring();
        create_side(&merlins);
        create_side(&peers);
    }
    if (size < SL_HEADER_BYTES || size > sizeof(frame))
        return 0;
    SL_ASSERT(run(node, &merlins, data, (uint32_t)size) == SL_VERDICT_DROP);
    memcpy(frame, data, size);
    peers.seal.ring_number = 0; /* the sender may differ, so derive the key again */
    sl_seal_encrypt(&peers.seal, frame, (uint32_t)size, 0, 0);
    (void)run(node, &merlins, frame, (uint32_t)size);
    SL_ASSERT(run(node, &merlins, frame, (uint32_t)size) == SL_VERDICT_DROP); /* a replay */
    return 0;
}
