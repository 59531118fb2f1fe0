/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Items of a table that found no cell near their home. Chance brings none here, but a member can
 * choose names or keys whose ids lie close together. To refuse an item would let that member keep
 * other members' keys out, and each node would refuse different ones.
 *
 * The items form a crit-bit tree (Morrison 1968, PATRICIA), so no choice of ids makes a way longer
 * than 64 nodes. Each node has the sum of the hashes below it, so a comparison need not read a
 * crowded range. Each slot has a leaf and one inner node, which wait for the slot's grace period.
 *
 * Threads: one writer; any number of readers of the functions marked "reader".
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/cdefs.h>

#include "lib/api/arena.h"

__BEGIN_DECLS

struct sl_overflow {
    struct sl_overflow_node *nodes; /* untouched while the tree has never had an item */
    uint32_t root;                  /* 0: no items. Readers load it */
};

/* Returns false if the arena is dry or too small. */
bool sl_overflow_create(struct sl_overflow *tree, struct sl_arena *arena, uint32_t max_items);

/* Writer. Adds an unknown id, which is not 0. Its hash is 0. */
void sl_overflow_insert(struct sl_overflow *tree, uint64_t id, uint32_t slot);
/* Writer. Removes a known id, whose hash is 0 again. */
void sl_overflow_remove(struct sl_overflow *tree, uint64_t id);
/* Writer. Adds `change` to the id's hash, modulo 2^64. Does nothing if the tree lacks the id. */
void sl_overflow_add_hash(struct sl_overflow *tree, uint64_t id, uint64_t change);

/* Reader. Finds the slot of the least id in first_id..last_id. false: there is none. */
bool sl_overflow_least(const struct sl_overflow *tree, uint64_t first_id, uint64_t last_id,
                       uint32_t *slot);
/* Reader. The sum of the hashes in first_id..last_id. It may be wrong while one of them changes. */
uint64_t sl_overflow_sum(const struct sl_overflow *tree, uint64_t first_id, uint64_t last_id);

__END_DECLS
