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
    struct sl_key_store *store = memory.addr;
    store->memory = memory;
    store->node = (struct sl_seal_node){
        .aeads = store->aeads, .secret = secret, .epoch = sl_key_epoch_initial(wall_s)};
    /* An unsupported suite is an error only if a key uses it. */
    uint8_t *at = (uint8_t *)memory.addr + head_bytes;
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++, at += aead_bytes)
        (void)sl_aead_init(&store->aeads[suite], (enum sl_suite)suite, at);
    return store;
}

void sl_key_store_destroy(struct sl_key_store *store)
{
    if (store == NULL)
        return;
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++)
        sl_aead_close(&store->aeads[suite]);
    if (store->lane_memory.addr != NULL && store->node.pairs != NULL)
        sl_pairs_wipe(&store->pairs);
    sl_secret_memory_free(&store->lane_memory);
    sl_secret_memory_free(&store->memory);
}

static bool create_lane(struct sl_key_store *store, struct sl_arena *arena,
                        const struct sl_config *config)
{
    const struct sl_cluster cluster = sl_cluster_from_name(config->cluster_name);
    if (config->credentials != NULL) {
        (void)sl_pairs_create(&store->pairs, arena,
                              sl_member_id(&cluster, config->name, strlen(config->name)),
                              config->max_members);
        store->node.pairs = &store->pairs;
    }
    store->node.has_two_planes = sl_endpoint_is_set(&config->second);
    return sl_seal_create(&store->seal, arena, &store->node, config->max_members, 0);
}

int sl_key_store_open_lane(struct sl_key_store *store, const struct sl_config *config)
{
    struct sl_arena arena = sl_arena_for_sizing();
    (void)create_lane(store, &arena, config);
    if (sl_secret_memory_alloc(&store->lane_memory, arena.used_bytes) != 0)
        return -ENOMEM;
    arena = (struct sl_arena){store->lane_memory.addr, arena.used_bytes, 0};
    SL_ASSERT(create_lane(store, &arena, config));
    return 0;
}

static struct sl_key_ring *get_inactive_key_ring(struct sl_key_store *store)
{
    return &store->rings[store->node.ring == &store->rings[0]];
}

struct sl_key_ring *sl_key_store_clear_inactive_ring(struct sl_key_store *store)
{
    return memset(get_inactive_key_ring(store), 0, sizeof(struct sl_key_ring));
}

const char *sl_key_store_missing_suite(const struct sl_key_store *store,
                                       const struct sl_key_ring *ring)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (store->aeads[ring->keys[i].suite].library == NULL)
            return sl_suite_name((enum sl_suite)ring->keys[i].suite);
    }
    return NULL;
}

void sl_key_store_activate(struct sl_key_store *store, uint64_t now_ns)
{
    struct sl_key_ring *next = get_inactive_key_ring(store);
    if (store->node.ring != NULL)
        sl_key_ring_prepare_successor(next, store->node.ring, now_ns);
    __atomic_store_n(&store->node.ring, next, __ATOMIC_RELEASE);
    sl_secret_scrub();
}

struct sl_key_stats sl_key_store_stats(const struct sl_key_store *store)
{
    if (store == NULL)
        return (struct sl_key_stats){0};
    const struct sl_key_ring *ring = __atomic_load_n(&store->node.ring, __ATOMIC_ACQUIRE);
    return (struct sl_key_stats){.used = ring->keys[0].id, .held = ring->count};
}
