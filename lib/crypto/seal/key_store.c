/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/key_store.h"

#include <errno.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/crypto/seal/key_epoch.h"

struct sl_key_store *sl_key_store_create(struct sl_hash_key secret, uint64_t wall_s)
{
    const size_t head_bytes = (sizeof(struct sl_key_store) / SL_CACHE_LINE + 1) * SL_CACHE_LINE;
    const size_t aead_bytes = sl_aead_memory_bytes();
    struct sl_secret_memory memory;
    if (sl_secret_memory_alloc(&memory, head_bytes + SL_SUITE_COUNT * aead_bytes) != 0)
        return NULL;
    struct sl_key_store *s = memory.addr;
    s->memory = memory;
    s->node = (struct sl_seal_node){
        .aeads = s->aeads, .secret = secret, .epoch = sl_key_epoch_initial(wall_s)};
    /* An unsupported suite is an error only if a key uses it. */
    uint8_t *at = (uint8_t *)memory.addr + head_bytes;
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++, at += aead_bytes)
        (void)sl_aead_init(&s->aeads[suite], (enum sl_suite)suite, at);
    return s;
}

void sl_key_store_destroy(struct sl_key_store *s)
{
    if (s == NULL)
        return;
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++)
        sl_aead_close(&s->aeads[suite]);
    if (s->lane_memory.addr != NULL && s->node.pairs != NULL)
        sl_pairs_wipe(&s->pairs);
    sl_secret_memory_free(&s->lane_memory);
    sl_secret_memory_free(&s->memory);
}

static bool create_lane(struct sl_key_store *s, struct sl_arena *arena, const struct sl_config *c)
{
    const struct sl_cluster cluster = sl_cluster_from_name(c->cluster_name);
    if (c->credentials != NULL) {
        (void)sl_pairs_create(&s->pairs, arena, sl_member_id(&cluster, c->name, strlen(c->name)),
                              c->max_members);
        s->node.pairs = &s->pairs;
    }
    return sl_seal_create(&s->seal, arena, &s->node, c->max_members, 0);
}

int sl_key_store_open_lane(struct sl_key_store *s, const struct sl_config *config)
{
    struct sl_arena arena = sl_arena_for_sizing();
    (void)create_lane(s, &arena, config);
    if (sl_secret_memory_alloc(&s->lane_memory, arena.used_bytes) != 0)
        return -ENOMEM;
    arena = (struct sl_arena){s->lane_memory.addr, arena.used_bytes, 0};
    SL_ASSERT(create_lane(s, &arena, config));
    return 0;
}

static struct sl_key_ring *spare_ring(struct sl_key_store *s)
{
    return &s->rings[s->node.ring == &s->rings[0]];
}

struct sl_key_ring *sl_key_store_clear_spare(struct sl_key_store *s)
{
    return memset(spare_ring(s), 0, sizeof(struct sl_key_ring));
}

const char *sl_key_store_missing_suite(const struct sl_key_store *s, const struct sl_key_ring *ring)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (s->aeads[ring->keys[i].suite].library == NULL)
            return sl_suite_name((enum sl_suite)ring->keys[i].suite);
    }
    return NULL;
}

void sl_key_store_activate(struct sl_key_store *s, uint64_t now_ns)
{
    struct sl_key_ring *next = spare_ring(s);
    if (s->node.ring != NULL)
        sl_key_ring_prepare_successor(next, s->node.ring, now_ns);
    __atomic_store_n(&s->node.ring, next, __ATOMIC_RELEASE);
    sl_secret_scrub();
}

struct sl_key_stats sl_key_store_stats(const struct sl_key_store *s)
{
    if (s == NULL)
        return (struct sl_key_stats){0};
    const struct sl_key_ring *ring = __atomic_load_n(&s->node.ring, __ATOMIC_ACQUIRE);
    return (struct sl_key_stats){.used = ring->keys[0].id, .held = ring->count};
}
