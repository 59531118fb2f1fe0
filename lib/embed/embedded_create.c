/* SPDX-License-Identifier: BSD-3-Clause */
/* A node's memory, its beginning and end. */
#include <errno.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "lib/crypto/seal/life.h"
#include "lib/embed/embedded.h"
#include "lib/embed/handle.h"

static int check_functions(const struct sl_node_options *o, char *why)
{
    if (o->send == NULL)
        return sl_node_refuse(why, "options.send is NULL: the node must be able to send frames");
    if ((o->lend == NULL) != (o->take_back == NULL))
        return sl_node_refuse(
            why, "options.lend and options.take_back belong together: set both or none");
    if ((o->allocate == NULL) != (o->release == NULL))
        return sl_node_refuse(
            why, "options.allocate and options.release belong together: set both or none");
    return 0;
}

void *sl_node_allocate(const struct sl_node_options *o, size_t bytes)
{
    return o->allocate != NULL ? o->allocate(o->context, bytes) : calloc(1, bytes);
}

void sl_node_release(const struct sl_node_options *o, void *memory)
{
#ifdef SL_ARENA_HAS_RED_ZONES
    /* The program's `release` may read or reuse the memory, so an arena's red zones go first. */
    ASAN_UNPOISON_MEMORY_REGION(memory, memory != NULL ? sl_arena_heap_bytes(memory) : 0);
#endif
    if (o->release != NULL)
        o->release(o->context, memory);
    else
        free(memory);
}

/* Takes the parts of a node's memory. With a dry arena it only counts. */
static void carve(struct sl_node *node, struct sl_arena *arena, const struct sl_config *c)
{
    const bool lends = node->options.lend != NULL;
    struct sl_node_own *own = sl_arena_take(arena, 1, sizeof(*own));
    struct sl_input *input = sl_arena_take(arena, 1, sl_input_bytes(c->frame_bytes));
    uint8_t *frame = sl_arena_take(arena, lends ? 0 : 1, c->frame_bytes);
    void *feed = sl_arena_take(arena, 1, sl_broadcast_bytes(SL_EMBED_FEED_BITS));
    if (own == NULL)
        return;
    *own = (struct sl_node_own){
        .frame_bytes = c->frame_bytes, .input = input, .frame = lends ? NULL : frame};
    node->own = own;
    node->feed = sl_broadcast_init(feed, SL_EMBED_FEED_BITS, NULL);
}

/* Creates the engine in what is left of the arena. 0 or -errno. */
static int begin(struct sl_node *node, struct sl_arena *arena, const struct sl_config *c,
                 uint64_t now_ns)
{
    const struct sl_host host = sl_node_host(node);
    const uint64_t unix_ns = node->options.unix_time_ns, zero_us = sl_node_zero_us(now_ns, unix_ns);
    struct sl_node_own *own = node->own;
    node->cluster = sl_cluster_from_name(c->cluster_name);
    own->now_ns = own->step.next_deadline_ns = now_ns;
    own->zero_ns = unix_ns - now_ns;
    sl_lane_init(&own->lane, 0, 1, &own->counters);
    if (node->sealing != NULL) {
        own->lane.seal = &node->sealing->seal;
        sl_life_note_wall(&node->sealing->node, zero_us);
    }
    node->engine = sl_engine_create(arena, c, NULL, &host, sl_node_draw_secret(&node->options),
                                    unix_ns / 1000000000u, now_ns);
    SL_ASSERT(node->engine != NULL);
    if (own->trust != NULL)
        sl_node_trust_begin(own->trust, sl_engine_view(node->engine),
                            node->sealing != NULL ? node->sealing->node.pairs : NULL);
    return sl_engine_set_wall(node->engine, now_ns, &zero_us, sizeof(zero_us));
}

/* 0 or -ENOMEM. */
static int allocate(struct sl_node *node, const struct sl_config *c, struct sl_arena *arena)
{
    *arena = sl_arena_dry();
    carve(node, arena, c);
    const size_t bytes = arena->used_bytes + sl_engine_arena_bytes(c, NULL);
    void *memory = sl_node_allocate(&node->options, bytes + SL_CACHE_LINE);
    if (memory == NULL)
        return -ENOMEM;
    uintptr_t at = ((uintptr_t)memory + SL_CACHE_LINE - 1) & ~(uintptr_t)(SL_CACHE_LINE - 1);
    *arena = (struct sl_arena){(uint8_t *)at, bytes, 0};
    carve(node, arena, c);
    node->own->memory = memory;
    return 0;
}

struct creation {
    struct sl_node *node;
    struct sl_node_trust *trust;
    struct sl_config config;
    uint64_t now_ns;
    char *why;
};

static int build(void *argument)
{
    struct creation *c = argument;
    struct sl_node *node = c->node;
    const struct sl_node_options *o = &node->options;
    struct sl_arena arena;
    int rc = sl_node_sealing_create(o, &c->config, &node->sealing, c->why);
    if (rc == 0)
        rc = sl_node_trust_create(o, &c->config, &c->trust, c->why);
    if (rc == 0 && node->sealing != NULL)
        rc = sl_node_sealing_open(o, node->sealing, &c->config);
    if (rc == 0 && c->trust != NULL)
        rc = sl_node_trust_open(o, c->trust, &c->config);
    if (rc == 0)
        rc = allocate(node, &c->config, &arena);
    if (rc != 0)
        return rc;
    node->own->trust = c->trust;
    return begin(node, &arena, &c->config, c->now_ns);
}

static void end(struct sl_node *node, struct sl_node_trust *trust)
{
    if (node->sealing != NULL)
        sl_node_sealing_destroy(&node->options, node->sealing);
    if (trust != NULL)
        sl_node_trust_destroy(&node->options, trust);
    if (node->own != NULL)
        sl_node_release(&node->options, node->own->memory);
    sl_handle_end(node, sizeof(*node));
}

int sl_node_create(const struct sl_node_options *options, uint64_t now_ns, struct sl_node **out,
                   char why[SL_WHY_BYTES])
{
    if (out == NULL)
        return sl_node_refuse(why, "the place for the node is NULL");
    *out = NULL;
    struct sl_node *node = sl_handle_create(sizeof(*node));
    struct creation c = {.node = node, .now_ns = now_ns, .why = why};
    if (node == NULL)
        return sl_node_lacks_memory(why);
    int rc = sl_node_configure(options, &node->options, &c.config, &node->near, why);
    node->guard = (struct sl_guard){false, node->options.failed, node->options.context};
    if (rc == 0)
        rc = check_functions(&node->options, why);
    if (rc == 0)
        rc = sl_guard_run(&node->guard, build, &c);
    if (rc == 0) {
        *out = node;
        return 0;
    }
    end(node, c.trust);
    if (rc == -ENOTRECOVERABLE)
        (void)sl_node_refuse(why, "an assertion has failed; please report it, with the options");
    return rc == -ENOMEM ? sl_node_lacks_memory(why) : rc;
}

void sl_node_end(struct sl_node *node)
{
    end(node, node->own->trust);
}
