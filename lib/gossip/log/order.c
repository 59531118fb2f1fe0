/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/order.h"

#include "lib/base/macros.h"
#include "lib/base/mix.h"
#include "lib/host/limits.h"

enum side { OLDER, NEWER }; /* the indexes of a node's `neighbors` and `children` */

#define PARENT_MASK ((1u << 25) - 1)

/* One in this many slots is in the treap. A higher value makes writes cheaper, and seeks longer. */
#define SLOTS_PER_INDEXED 8

static_assert(SL_SLOT_NONE + 1 == 0, "link 0 converts to SL_SLOT_NONE");
static_assert(SL_MEMBERS_MAX <= PARENT_MASK, "the links of the largest store fit in `parent`");

static struct sl_order_node *get_node(const struct sl_order *order, uint32_t link)
{
    return &order->nodes[link - 1];
}

/* ---- The treap ---- */

static uint64_t priority(const struct sl_order *order, uint32_t link)
{
    return sl_hash_mix(order->secret, link);
}

static bool is_indexed(const struct sl_order *order, const struct sl_order_tree *tree,
                       uint32_t link)
{
    return link == tree->root || get_node(order, link)->parent != 0;
}

/* Store `child`, which may be 0, in `*edge`, which is a root or belongs to `parent`. */
static void attach(struct sl_order *order, uint32_t *edge, uint32_t parent, uint32_t child)
{
    *edge = child;
    if (child != 0)
        get_node(order, child)->parent = parent & PARENT_MASK;
}

static uint32_t *incoming_edge(const struct sl_order *order, struct sl_order_tree *tree,
                               uint32_t link)
{
    const uint32_t parent = get_node(order, link)->parent;
    if (parent == 0)
        return &tree->root;
    uint32_t *children = get_node(order, parent)->children;
    return &children[children[NEWER] == link];
}

static void rotate_up(struct sl_order *order, struct sl_order_tree *tree, uint32_t link)
{
    struct sl_order_node *node = get_node(order, link);
    const uint32_t parent = node->parent;
    struct sl_order_node *above = get_node(order, parent);
    const enum side side = above->children[NEWER] == link;
    attach(order, incoming_edge(order, tree, parent), above->parent, link);
    attach(order, &above->children[side], parent, node->children[!side]);
    attach(order, &node->children[!side], link, parent);
}

/* Add a node to the treap. `older` is its predecessor in the list, or 0. */
static void add_to_index(struct sl_order *order, struct sl_order_tree *tree, uint32_t link,
                         uint32_t older)
{
    /* Become the leaf that follows the nearest older node of the treap. */
    uint32_t parent = older;
    while (parent != 0 && !is_indexed(order, tree, parent))
        parent = get_node(order, parent)->neighbors[OLDER];
    uint32_t *edge = parent != 0 ? &get_node(order, parent)->children[NEWER] : &tree->root;
    while (*edge != 0) {
        parent = *edge;
        edge = &get_node(order, parent)->children[OLDER];
    }
    if (parent == 0) {
        tree->root = link; /* without touching the node, as in sl_order_insert() */
        return;
    }
    attach(order, edge, parent, link);

    const uint64_t own_priority = priority(order, link);
    for (; parent != 0 && own_priority > priority(order, parent);
         parent = get_node(order, link)->parent)
        rotate_up(order, tree, link);
}

/* Replace a node with its two subtrees, joined along their facing edges. */
static void remove_from_index(struct sl_order *order, struct sl_order_tree *tree, uint32_t link)
{
    const struct sl_order_node *node = get_node(order, link);
    uint32_t *edge = incoming_edge(order, tree, link), parent = node->parent;
    uint32_t rest[] = {node->children[OLDER], node->children[NEWER]};
    while (rest[OLDER] != 0 && rest[NEWER] != 0) {
        const enum side side = priority(order, rest[NEWER]) > priority(order, rest[OLDER]);
        attach(order, edge, parent, rest[side]);
        parent = rest[side];
        edge = &get_node(order, parent)->children[!side];
        rest[side] = *edge;
    }
    attach(order, edge, parent, rest[OLDER] | rest[NEWER]);
}

/*
 * Return the treap's oldest node with a version above `after`. The search starts at the treap's
 * `newest` node, which must have such a version, and climbs only as far as necessary.
 */
static uint32_t search_index(const struct sl_order *order, const struct sl_order_tree *tree,
                             uint32_t newest, uint64_t after)
{
    uint32_t link = newest, found = newest;
    while (link != tree->root && sl_order_version(order, link - 1) > after)
        link = get_node(order, link)->parent;
    while (link != 0) {
        const enum side side = sl_order_version(order, link - 1) <= after;
        if (side == OLDER)
            found = link;
        link = get_node(order, link)->children[side];
    }
    return found;
}

/* ---- The list ---- */

/* Make two nodes adjacent. Either may be 0, for that end of the list. */
static void join_nodes(struct sl_order *order, struct sl_order_tree *tree, uint32_t older,
                       uint32_t newer)
{
    if (older != 0)
        get_node(order, older)->neighbors[NEWER] = newer;
    if (newer != 0)
        get_node(order, newer)->neighbors[OLDER] = older;
    else
        __atomic_store_n(&tree->last, older, __ATOMIC_RELEASE);
}

uint32_t sl_order_seek(const struct sl_order *order, const struct sl_order_tree *tree,
                       uint64_t after)
{
    /* Walk back from the end, and skip ahead through the treap at the first node that is in it. */
    uint32_t found = 0;
    for (uint32_t link = tree->last; link != 0 && sl_order_version(order, link - 1) > after;
         link = get_node(order, found)->neighbors[OLDER])
        found = is_indexed(order, tree, link) ? search_index(order, tree, link, after) : link;
    return found - 1;
}

void sl_order_insert(struct sl_order *order, struct sl_order_tree *tree, uint32_t slot,
                     unsigned label)
{
    const uint32_t link = slot + 1;
    const uint32_t newer = sl_order_seek(order, tree, sl_order_version(order, slot)) + 1;
    const uint32_t older = newer != 0 ? get_node(order, newer)->neighbors[OLDER] : tree->last;
    /* Most writers in a large cluster have one entry, whose node then never becomes resident. */
    if (sl_order_is_empty(tree) && label == 0) {
        __atomic_store_n(&tree->last, link, __ATOMIC_RELEASE);
    } else {
        order->nodes[slot] = (struct sl_order_node){.label = label & 3};
        join_nodes(order, tree, older, link);
        join_nodes(order, tree, link, newer);
    }
    if (priority(order, link) % SLOTS_PER_INDEXED == 0)
        add_to_index(order, tree, link, older);
}

void sl_order_remove(struct sl_order *order, struct sl_order_tree *tree, uint32_t slot)
{
    struct sl_order_node *node = &order->nodes[slot];
    if (is_indexed(order, tree, slot + 1))
        remove_from_index(order, tree, slot + 1);
    join_nodes(order, tree, node->neighbors[OLDER], node->neighbors[NEWER]);
    if (!sl_order_is_empty(tree) || node->label != 0 || node->marks != 0)
        *node = (struct sl_order_node){.parent = 0};
}

void sl_order_prefetch_neighbors(const struct sl_order *order, uint32_t slot)
{
    const struct sl_order_node *node = &order->nodes[slot];
    __builtin_prefetch(get_node(order, SL_MAX(node->neighbors[OLDER], 1u)));
    __builtin_prefetch(get_node(order, SL_MAX(node->neighbors[NEWER], 1u)));
    if (node->parent == 0)
        return;
    __builtin_prefetch(get_node(order, node->parent));
    __builtin_prefetch(get_node(order, SL_MAX(node->children[OLDER], 1u)));
    __builtin_prefetch(get_node(order, SL_MAX(node->children[NEWER], 1u)));
}
