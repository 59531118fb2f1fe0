/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Orders the items of a store by version. A tree is a linked list, in which appending, removing,
 * and stepping take constant time. A secret eighth of the slots is also indexed by a treap (Aragon
 * and Seidel, 1989), so seeking a position or inserting a late entry takes logarithmic expected
 * time.
 *
 * Functions that return a slot return SL_SLOT_NONE if there is none. Engine thread only, except for
 * sl_order_last().
 */
#include "lib/store/table/store.h"
#include "lib/wire/state_record.h"

__BEGIN_DECLS

/* Each link is a slot + 1, or 0. A node that is in no tree is zeroed. */
struct sl_order_node {
    uint32_t neighbors[2]; /* in the list: older and newer */
    uint32_t children[2];  /* in the treap: older and newer */
    uint32_t parent : 25;
    uint32_t label : 2; /* chosen by the caller, to tell which tree has the slot */
    uint32_t marks : 5; /* for the caller; 0 after an insertion */
};

/* A zeroed tree is empty. */
struct sl_order_tree {
    uint32_t root; /* of the treap, which can be empty even if the list is not */
    uint32_t last; /* the engine writes it, and any thread may read it */
};

/* The nodes that all trees of one store share. */
struct sl_order {
    const struct sl_store *store;
    struct sl_order_node *nodes; /* indexed by slot */
    uint64_t secret;             /* keeps a writer from choosing the shape of a tree */
};

static inline uint64_t sl_order_version(const struct sl_order *order, uint32_t slot)
{
    return sl_item_version(sl_store_slot_word(order->store, slot));
}

static inline bool sl_order_is_empty(const struct sl_order_tree *tree)
{
    return tree->last == 0;
}

/* Return the slot with the highest version. */
static inline uint32_t sl_order_last(const struct sl_order_tree *tree)
{
    return __atomic_load_n(&tree->last, __ATOMIC_ACQUIRE) - 1;
}

/* Insert a slot after all those with the same or a lower version. */
void sl_order_insert(struct sl_order *order, struct sl_order_tree *tree, uint32_t slot,
                     unsigned label);

/* Remove a slot, whose version may already have changed. */
void sl_order_remove(struct sl_order *order, struct sl_order_tree *tree, uint32_t slot);

/* Return the slot with the lowest version above `after`. This is fastest near the end of a tree. */
uint32_t sl_order_seek(const struct sl_order *order, const struct sl_order_tree *tree,
                       uint64_t after);

static inline uint32_t sl_order_next(const struct sl_order *order, uint32_t slot)
{
    return order->nodes[slot].neighbors[1] - 1;
}

/* Prefetch the nodes that sl_order_remove() changes first. */
void sl_order_prefetch_neighbors(const struct sl_order *order, uint32_t slot);

__END_DECLS
