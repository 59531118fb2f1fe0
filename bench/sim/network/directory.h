/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Directory of all simulated nodes: their names, addresses, and the identity (cold) records that
 * all views share. Node indexes start at 0, so n1 is node 0.
 */
#include "bench/sim/language/scenario.h"
#include "lib/base/hash.h"
#include "lib/store/view/cold.h"

__BEGIN_DECLS

struct sim_entry {
    uint64_t id;
    struct sl_cold *cold;
    uint32_t zone;
    uint32_t same_name_node; /* the other node with this name, or SIM_NODE_NONE */
};

/* A hash table entry. It stores the ID next to the node index, so a lookup reads no other table. */
struct sim_index_cell {
    uint64_t id;
    uint32_t node; /* node index + 1, or 0 if the cell is empty */
};

struct sim_directory {
    struct sl_cluster cluster;
    struct sim_entry *entries;    /* indexed by node */
    struct sim_index_cell *index; /* open-addressing hash table, keyed by member ID */
    uint32_t index_mask;
    uint32_t *by_id; /* node indexes, sorted by member ID */
    uint32_t count;
    void *colds;
};

#define SIM_NODE_NONE UINT32_MAX

/* Return false if out of memory. */
bool sim_directory_create(struct sim_directory *directory, const struct sim_scenario *scenario);
void sim_directory_destroy(struct sim_directory *directory);

/* Returns the node with this id, or the first of two that share a name; SIM_NODE_NONE if
 * unknown. */
uint32_t sim_directory_find(const struct sim_directory *directory, uint64_t id);
/* Look up a member's shared identity (cold) record by ID. This is the views' sl_cold_find_fn. */
const struct sl_cold *sim_directory_find_cold_record(void *directory, uint64_t id);

/* Return the address that a node has after `moves` address changes. */
struct sl_endpoint sim_make_endpoint(uint32_t node, uint8_t moves);
/* Return the node's address in the second network plane (plane b). */
struct sl_endpoint sim_make_plane_b_endpoint(uint32_t node, uint8_t moves);
/* Decode an address into a node index and a move count. Return SIM_NODE_NONE if it is invalid. */
uint32_t sim_decode_endpoint(const struct sl_endpoint *endpoint, uint8_t *moves);

/* Return the sender ID for forged frames from outside the cluster. */
uint64_t sim_non_member_id(const struct sim_directory *directory);

__END_DECLS
