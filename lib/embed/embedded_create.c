/* SPDX-License-Identifier: BSD-3-Clause */
/* A node's memory, its beginning and end. */
#include <errno.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "lib/embed/embedded.h"
#include "lib/seal/life.h"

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
    if (o->release != NULL)
        o->release(o->context, memory);
    else
        free(memory);
}

/* Takes the parts of a node's memory. With a dry arena it only counts. */
static struct sl_node *carve(struct sl_arena *arena, const struct sl_config *c, bool lends)
{
    struct sl_node *node = sl_arena_take(arena, 1, sizeof(*node));
    struct sl_node_own *own = sl_arena_take(arena, 1, sizeof(*own));
    struct sl_input *input = sl_arena_take(arena, 1, sl_input_bytes(c->frame_bytes));
    uint8_t *frame = sl_arena_take(arena, lends ? 0 : 1, c->frame_bytes);
    void *feed = sl_arena_take(arena, 1, sl_broadcast_bytes(SL_EMBED_FEED_BITS));
    if (node == NULL)
        return NULL;
    *own = (struct sl_node_own){
        .frame_bytes = c->frame_bytes, .input = input, .frame = lends ? NULL : frame};
    node->own = own;
    node->feed = sl_broadcast_init(feed, SL_EMBED_FEED_BITS, NULL);
    return node;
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
    node->engine = sl_engine_create(arena, c, NULL, &host, node->options.random,
                                    unix_ns / 1000000000u, now_ns);
    SL_ASSERT(node->engine != NULL);
    if (own->trust != NULL)
        sl_node_trust_begin(own->trust, sl_engine_view(node->engine),
                            node->sealing != NULL ? node->sealing->node.pairs : NULL);
    return sl_engine_set_wall(node->engine, now_ns, &zero_us, sizeof(zero_us));
}

/* 0 or -ENOMEM. */
static int allocate(const struct sl_node_options *o, const struct sl_config *c,
                    struct sl_node **node, struct sl_arena *arena)
{
    *arena = sl_arena_dry();
    (void)carve(arena, c, o->lend != NULL);
    const size_t bytes = arena->used_bytes + sl_engine_arena_bytes(c, NULL);
    void *memory = sl_node_allocate(o, bytes + SL_CACHE_LINE);
    if (memory == NULL)
        return -ENOMEM;
    uintptr_t at = ((uintptr_t)memory + SL_CACHE_LINE - 1) & ~(uintptr_t)(SL_CACHE_LINE - 1);
    *arena = (struct sl_arena){(uint8_t *)at, bytes, 0};
    *node = carve(arena, c, o->lend != NULL);
    (*node)->options = *o;
    (*node)->own->memory = memory;
    return 0;
}

/* What the node has beside its memory. */
struct parts {
    struct sl_node_sealing *sealing;
    struct sl_node_trust *trust;
};

static int make_parts(const struct sl_node_options *o, struct sl_config *config,
                      struct parts *parts, char *why)
{
    int rc = sl_node_sealing_create(o, &parts->sealing, why);
    if (rc == 0)
        rc = sl_node_trust_create(o, config, &parts->trust, why);
    if (rc == 0 && parts->sealing != NULL)
        rc = sl_node_sealing_open(o, parts->sealing, config);
    if (rc == 0 && parts->trust != NULL)
        rc = sl_node_trust_open(o, parts->trust, config, why);
    return rc;
}

static void destroy_parts(const struct sl_node_options *o, const struct parts *parts)
{
    if (parts->sealing != NULL)
        sl_node_sealing_destroy(o, parts->sealing);
    if (parts->trust != NULL)
        sl_node_trust_destroy(o, parts->trust);
}

int sl_node_create(const struct sl_node_options *options, uint64_t now_ns, struct sl_node **node,
                   char why[SL_WHY_BYTES])
{
    struct sl_node_options copy;
    struct parts parts = {NULL, NULL};
    struct sl_config config;
    struct sl_arena arena;
    *node = NULL;
    int rc = sl_node_configure(options, &copy, &config, why);
    if (rc == 0)
        rc = check_functions(&copy, why);
    if (rc == 0)
        rc = make_parts(&copy, &config, &parts, why);
    if (rc == 0)
        rc = allocate(&copy, &config, node, &arena);
    if (rc != 0) {
        destroy_parts(&copy, &parts);
        return rc == -ENOMEM ? sl_node_lacks_memory(why) : rc;
    }
    (*node)->sealing = parts.sealing;
    (*node)->own->trust = parts.trust;
    return begin(*node, &arena, &config, now_ns);
}

void sl_node_end(struct sl_node *node)
{
    const struct sl_node_options options = node->options;
    const struct parts parts = {node->sealing, node->own->trust};
    void *memory = node->own->memory;
    destroy_parts(&options, &parts);
    sl_node_release(&options, memory);
}
