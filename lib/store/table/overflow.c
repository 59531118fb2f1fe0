/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/store/table/overflow.h"

/*
 * A slot's leaf has the even index 2 * slot + 2. Leaf 0 is a permanent sentinel with ID 0, so every
 * other leaf has a parent.
 */
struct sl_overflow_node {
    uint64_t id; /* inner node: the subtree's common prefix, then a 1 bit, then zeros */
    uint64_t sum;
    union {
        uint32_t children[2]; /* inner node: subtrees with IDs < id and >= id */
        /*
         * In a leaf: the inner node that was freed when this leaf was last removed, which its next
         * insertion reuses. If 0, that insertion uses the node at index leaf - 1.
         */
        uint32_t spare;
    };
};

#define LOAD(field)         __atomic_load_n(&(field), __ATOMIC_ACQUIRE)
#define STORE(field, value) __atomic_store_n(&(field), value, __ATOMIC_RELEASE)

static bool is_leaf(uint32_t node)
{
    return node % 2 == 0;
}

static uint32_t *child_link(const struct sl_overflow *tree, uint32_t inner, uint64_t id)
{
    return &tree->nodes[inner].children[id >= tree->nodes[inner].id];
}

bool sl_overflow_create(struct sl_overflow *tree, struct sl_arena *arena, uint32_t max_items)
{
    tree->nodes = sl_arena_alloc(arena, 2 * (size_t)max_items + 1, sizeof(*tree->nodes));
    return tree->nodes != NULL;
}

/* ---- the writer ---- */

static bool matches_prefix(const struct sl_overflow_node *inner, uint64_t id)
{
    return (id ^ inner->id) >> __builtin_ctzll(inner->id) <= 1;
}

void sl_overflow_insert(struct sl_overflow *tree, uint64_t id, uint32_t slot)
{
    struct sl_overflow_node *nodes = tree->nodes;
    const uint32_t leaf = 2 * slot + 2;
    const uint32_t inner = nodes[leaf].spare != 0 ? nodes[leaf].spare : leaf - 1;
    uint32_t *link = &tree->root;
    while (!is_leaf(*link) && matches_prefix(&nodes[*link], id))
        link = child_link(tree, *link, id);
    const int bit = 63 - __builtin_clzll(id ^ nodes[*link].id);
    nodes[leaf].id = id;
    nodes[inner] = (struct sl_overflow_node){
        .id = (id >> bit | 1) << bit, .sum = nodes[*link].sum, .children = {*link, *link}};
    *child_link(tree, inner, id) = leaf;
    STORE(*link, inner);
}

/* Replace the leaf's parent with the leaf's sibling. */
void sl_overflow_remove(struct sl_overflow *tree, uint64_t id)
{
    uint32_t *link = &tree->root;
    while (!is_leaf(*child_link(tree, *link, id)))
        link = child_link(tree, *link, id);
    const struct sl_overflow_node *parent = &tree->nodes[*link];
    tree->nodes[*child_link(tree, *link, id)].spare = *link;
    STORE(*link, parent->children[id < parent->id]);
}

void sl_overflow_add_hash(struct sl_overflow *tree, uint64_t id, uint64_t change)
{
    uint32_t slot;
    if (!sl_overflow_find_first(tree, id, id, &slot))
        return;
    for (uint32_t node = tree->root;; node = *child_link(tree, node, id)) {
        STORE(tree->nodes[node].sum, tree->nodes[node].sum + change);
        if (is_leaf(node))
            return;
    }
}

/* ---- readers ---- */

/* Return the first leaf of a subtree whose ID is at least first_id, or 0 if there is none. */
static uint32_t first_leaf(const struct sl_overflow *tree, uint32_t node, uint64_t first_id)
{
    const struct sl_overflow_node *at = &tree->nodes[node];
    if (is_leaf(node))
        return at->id >= first_id ? node : 0;
    const uint32_t leaf = first_id < at->id ? first_leaf(tree, LOAD(at->children[0]), first_id) : 0;
    return leaf != 0 ? leaf : first_leaf(tree, LOAD(at->children[1]), first_id);
}

bool sl_overflow_find_first(const struct sl_overflow *tree, uint64_t first_id, uint64_t last_id,
                            uint32_t *slot)
{
    const uint32_t root = LOAD(tree->root);
    const uint32_t leaf = root == 0 ? 0 : first_leaf(tree, root, first_id);
    *slot = leaf / 2 - 1;
    return leaf != 0 && tree->nodes[leaf].id <= last_id;
}

static uint64_t sum_hashes_up_to_id(const struct sl_overflow *tree, uint64_t last_id)
{
    const struct sl_overflow_node *nodes = tree->nodes;
    uint32_t node = LOAD(tree->root);
    uint64_t sum = 0;
    for (; !is_leaf(node); node = LOAD(*child_link(tree, node, last_id))) {
        if (last_id >= nodes[node].id)
            sum += LOAD(nodes[LOAD(nodes[node].children[0])].sum);
    }
    return node != 0 && nodes[node].id <= last_id ? sum + LOAD(nodes[node].sum) : sum;
}

uint64_t sl_overflow_sum(const struct sl_overflow *tree, uint64_t first_id, uint64_t last_id)
{
    return sum_hashes_up_to_id(tree, last_id) -
           (first_id == 0 ? 0 : sum_hashes_up_to_id(tree, first_id - 1));
}
