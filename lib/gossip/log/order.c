/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/order.h"

#include "lib/api/macros.h"
#include "lib/base/mix.h"

enum side { OLDER, NEWER };

#define PARENT_MASK ((1u << 30) - 1)

_Static_assert(SL_SLOT_NONE + 1 == 0, "link 0 converts to SL_SLOT_NONE");

static struct sl_order_node *get_node(const struct sl_order *order, uint32_t link)
{
    return &order->nodes[link - 1];
}

static uint64_t priority(const struct sl_order *order, uint32_t link)
{
    return sl_hash_mix(order->secret, link);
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

static uint32_t step(const struct sl_order *order, uint32_t link, enum side side)
{
    uint32_t next = get_node(order, link)->children[side];
    if (next != 0) {
        while (get_node(order, next)->children[!side] != 0)
            next = get_node(order, next)->children[!side];
        return next;
    }
    while ((next = get_node(order, link)->parent) != 0 &&
           get_node(order, next)->children[side] == link)
        link = next;
    return next;
}

/* Climb from the last node to a subtree that has all versions above this one. */
static uint32_t climb_to_version(const struct sl_order *order, const struct sl_order_tree *tree,
                                 uint64_t version)
{
    uint32_t link = tree->last;
    while (link != tree->root && sl_order_version(order, link - 1) > version)
        link = get_node(order, link)->parent;
    return link;
}

void sl_order_insert(struct sl_order *order, struct sl_order_tree *tree, uint32_t slot,
                     unsigned label)
{
    const uint64_t version = sl_order_version(order, slot);
    struct sl_order_node *node = &order->nodes[slot];
    uint32_t parent = 0, *edge = &tree->root;
    bool is_last = true;
    for (uint32_t link = climb_to_version(order, tree, version); link != 0; link = *edge) {
        const enum side side = version >= sl_order_version(order, link - 1);
        is_last &= side == NEWER;
        parent = link;
        edge = &get_node(order, link)->children[side];
    }
    *edge = slot + 1;
    /* Most writers in a large cluster have one entry, whose node then never becomes resident. */
    if (parent != 0 || label != 0)
        *node = (struct sl_order_node){.parent = parent & PARENT_MASK, .label = label & 3};
    const uint64_t own_priority = priority(order, slot + 1);
    for (; parent != 0 && own_priority > priority(order, parent); parent = node->parent)
        rotate_up(order, tree, slot + 1);
    if (is_last)
        __atomic_store_n(&tree->last, slot + 1, __ATOMIC_RELEASE);
}

void sl_order_prefetch_neighbors(const struct sl_order *order, uint32_t slot)
{
    const struct sl_order_node *node = &order->nodes[slot];
    __builtin_prefetch(get_node(order, SL_MAX((uint32_t)node->parent, 1u)));
    __builtin_prefetch(get_node(order, SL_MAX(node->children[OLDER], 1u)));
    __builtin_prefetch(get_node(order, SL_MAX(node->children[NEWER], 1u)));
}

void sl_order_remove(struct sl_order *order, struct sl_order_tree *tree, uint32_t slot)
{
    struct sl_order_node *node = &order->nodes[slot];
    if (tree->last == slot + 1)
        __atomic_store_n(&tree->last, step(order, slot + 1, OLDER), __ATOMIC_RELEASE);

    /* Join the two subtrees along their facing edges. */
    uint32_t *edge = incoming_edge(order, tree, slot + 1), parent = node->parent;
    uint32_t rest[] = {node->children[OLDER], node->children[NEWER]};
    while (rest[OLDER] != 0 && rest[NEWER] != 0) {
        const enum side side = priority(order, rest[NEWER]) > priority(order, rest[OLDER]);
        attach(order, edge, parent, rest[side]);
        parent = rest[side];
        edge = &get_node(order, parent)->children[!side];
        rest[side] = *edge;
    }
    attach(order, edge, parent, rest[OLDER] | rest[NEWER]);
    if (tree->root != 0 || node->label != 0)
        *node = (struct sl_order_node){.parent = 0};
}

uint32_t sl_order_seek(const struct sl_order *order, const struct sl_order_tree *tree,
                       uint64_t after)
{
    uint32_t found = 0;
    for (uint32_t link = climb_to_version(order, tree, after); link != 0;) {
        const enum side side = sl_order_version(order, link - 1) <= after;
        if (side == OLDER)
            found = link;
        link = get_node(order, link)->children[side];
    }
    return found - 1;
}

uint32_t sl_order_next(const struct sl_order *order, uint32_t slot)
{
    return step(order, slot + 1, NEWER) - 1;
}

uint32_t sl_order_previous(const struct sl_order *order, uint32_t slot)
{
    return step(order, slot + 1, OLDER) - 1;
}
