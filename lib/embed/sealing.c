/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/embed/sealing.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/macros.h"
#include "lib/base/assert.h"
#include "lib/crypto/seal/key_ring.h"
#include "lib/crypto/seal/life.h"
#include "lib/embed/embedded.h"
#include "lib/embed/node_options.h"

static void *aligned(void *memory)
{
    uintptr_t at = ((uintptr_t)memory + SL_CACHE_LINE - 1) & ~(uintptr_t)(SL_CACHE_LINE - 1);
    return (void *)at;
}

/* Suites that this machine lacks stay without a library. */
static int open_libraries(const struct sl_node_options *o, struct sl_node_sealing *s)
{
    const size_t each = sl_aead_memory_bytes();
    s->libraries = sl_node_allocate(o, SL_SUITE_COUNT * each + SL_CACHE_LINE);
    if (s->libraries == NULL)
        return -ENOMEM;
    uint8_t *at = aligned(s->libraries);
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++, at += each)
        (void)sl_aead_init(&s->aeads[suite], (enum sl_suite)suite, at);
    return 0;
}

/* name: what messages call the text. */
static int read_keys(const struct sl_node_sealing *s, const char *name, const char *keys,
                     struct sl_key_ring *ring, char *why)
{
    char wrong[SL_WHY_BYTES];
    int rc = sl_key_text_read(keys, strlen(keys), ring, wrong, sizeof(wrong));
    for (uint32_t i = 0; i < ring->count && rc == 0; i++) {
        const enum sl_suite suite = (enum sl_suite)ring->keys[i].suite;
        if (s->aeads[suite].library != NULL)
            continue;
        snprintf(wrong, sizeof(wrong), "no library can do %s on this machine",
                 sl_suite_name(suite));
        rc = -EINVAL;
    }
    if (rc != 0 && why != NULL)
        snprintf(why, SL_WHY_BYTES, "%s: %.*s", name, SL_WHY_BYTES - 20, wrong);
    return rc != 0 ? -EINVAL : 0;
}

int sl_node_sealing_set(struct sl_node_sealing *s, const char *keys, uint64_t now_ns, char *why)
{
    const struct sl_key_ring *now = s->node.ring;
    struct sl_key_ring *next = &s->rings[now == &s->rings[0]];
    explicit_bzero(next, sizeof(*next));
    int rc = read_keys(s, "keys", keys, next, why);
    if (rc != 0)
        return rc;
    sl_key_ring_succeed(next, now, now_ns);
    __atomic_store_n(&s->node.ring, next, __ATOMIC_RELEASE);
    return 0;
}

struct sl_key_stats sl_node_sealing_stats(const struct sl_node_sealing *s)
{
    const struct sl_key_ring *ring = __atomic_load_n(&s->node.ring, __ATOMIC_ACQUIRE);
    return (struct sl_key_stats){.used = ring->keys[0].id, .held = ring->count};
}

static bool create(struct sl_node_sealing *s, struct sl_arena *arena, const struct sl_config *c)
{
    const struct sl_cluster cluster = sl_cluster_from_name(c->cluster_name);
    if (c->credentials != NULL) {
        (void)sl_pairs_create(&s->pairs, arena, sl_member_id(&cluster, c->name, strlen(c->name)),
                              c->max_members);
        s->node.pairs = &s->pairs;
    }
    return sl_seal_create(&s->seal, arena, &s->node, c->max_members, 0);
}

int sl_node_sealing_open(const struct sl_node_options *o, struct sl_node_sealing *s,
                         const struct sl_config *config)
{
    struct sl_arena arena = sl_arena_dry();
    (void)create(s, &arena, config);
    s->memory = sl_node_allocate(o, arena.used_bytes + SL_CACHE_LINE);
    if (s->memory == NULL)
        return -ENOMEM;
    arena = (struct sl_arena){aligned(s->memory), arena.used_bytes, 0};
    SL_ASSERT(create(s, &arena, config));
    return 0;
}

int sl_node_sealing_create(const struct sl_node_options *o, struct sl_config *config,
                           struct sl_node_sealing **out, char why[SL_WHY_BYTES])
{
    if (o->keys == NULL)
        return 0;
    struct sl_node_sealing *s = *out = sl_node_allocate(o, sizeof(*s));
    if (s == NULL)
        return -ENOMEM;
    int rc = open_libraries(o, s);
    s->node = (struct sl_seal_node){.aeads = s->aeads,
                                    .secret = sl_node_draw_secret(o),
                                    .ring = &s->rings[0],
                                    .life = sl_life_at(o->unix_time_ns / SL_SECOND_NS)};
    if (rc == 0)
        rc = read_keys(s, "options.keys", o->keys, &s->rings[0], why);
    config->keys = sl_key_ring_note(&s->rings[0]);
    return rc;
}

void sl_node_sealing_destroy(const struct sl_node_options *o, struct sl_node_sealing *s)
{
    for (int suite = SL_SUITE_NONE + 1; suite < SL_SUITE_COUNT; suite++)
        sl_aead_close(&s->aeads[suite]);
    if (s->libraries != NULL)
        sl_node_release(o, s->libraries);
    if (s->memory != NULL) {
        sl_seal_wipe(&s->seal);
        if (s->node.pairs != NULL)
            sl_pairs_wipe(s->node.pairs);
        sl_node_release(o, s->memory);
    }
    explicit_bzero(s, sizeof(*s));
    sl_node_release(o, s);
}
