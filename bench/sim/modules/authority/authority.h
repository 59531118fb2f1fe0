/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Models the authority and the external store from which relay nodes read its policy records. The
 * store can become unreachable, or lose recent records as if restored from a backup. Nodes share
 * one copy of each record, as they do for kv items (truth/item_versions.h).
 */
#include <stdint.h>

#include "lib/gossip/items/items.h"
#include "lib/host/credentials.h"

__BEGIN_DECLS

struct sim_world;
struct sim_node;
struct sl_input;

#define SIM_READERS_MAX 1024

/* A committed policy record. */
struct sim_policy {
    uint64_t id, word, at_ns; /* at_ns is relative to the start of the run */
    uint32_t member;
    bool is_revocation;
    bool is_stored; /* cleared when a restore drops the record */
    uint16_t bytes;
    uint8_t record[SL_STATE_HEAD_BYTES + SL_KEY_BYTES_MAX + 12 + SL_STATE_TAIL_BYTES];
    struct sl_items_cold *cold;
};

/* A relay node, which reads policy records from the authority's store. */
struct sim_reader {
    uint32_t node, start_count;
    uint64_t ready_ns;     /* time at which its connection to the store is established */
    uint64_t heartbeat_ns; /* time of the next heartbeat from the store */
    uint32_t seen;         /* index of the next record to read */
};

struct sim_authority {
    struct sim_policy *policies; /* in commit order */
    uint32_t count, capacity;
    uint64_t hash;           /* policy store hash of a node that has all records */
    uint64_t *lost_until_ns; /* end of each node's store outage */
    /* For each node, until when peers may reject its frames. SIM_ENDLESS while it is revoked. */
    uint64_t *refused_until_ns;
    uint32_t reader_count;
    struct sim_reader readers[SIM_READERS_MAX];
    uint64_t next_ns, next_scan_ns;
};

/* The authority's public key, for struct sl_config. */
extern const struct sl_authority_keys sim_authority_keys;

/* Set up the simulated authority, if the scenario has one. Exit if out of memory. */
void sim_authority_create(struct sim_world *world);
void sim_authority_destroy(struct sim_authority *authority);

/* Commit a record that revokes or allows `member`, unless the store already has that state. */
void sim_authority_commit_policy(struct sim_world *world, uint32_t member, bool is_revoked);
/* Make the authority's store unreachable for `node` until `until_ns`. */
void sim_authority_start_outage(struct sim_world *world, uint32_t node, uint64_t until_ns);
/* Roll back the authority's store, dropping the records committed in the last `back_ns`. */
void sim_authority_roll_back_store(struct sim_world *world, uint64_t back_ns);
/* Callback with which sim_authority_run() steps a relay's engine after each command. */
typedef void (*sim_step_fn)(struct sim_node *node, const struct sl_input *input);
void sim_authority_run(struct sim_world *world, sim_step_fn step);

/* Return true if `member` is currently revoked. */
bool sim_is_revoked(const struct sim_world *world, uint32_t member);
/* Return whether `member` is revoked, or was allowed again too recently for all nodes to know. */
bool sim_is_recently_revoked(const struct sim_world *world, uint32_t member);
/* Return true if the authority has ever committed a record that lifts a revocation of `member`. */
bool sim_was_unrevoked(const struct sim_world *world, uint32_t member);
/*
 * Look up a committed policy record, and check a node's change to one. The callbacks from
 * sim_items_callbacks() call these for policy records.
 */
const struct sl_items_cold *sim_policy_find(const struct sim_world *world, uint64_t id,
                                            uint64_t word);
void sim_policy_on_change(struct sim_node *node, uint64_t id, uint64_t before, uint64_t word);
/* Return the number of nodes that have all policy records. *total is the number that should. */
uint32_t sim_count_policy_converged(const struct sim_world *world, uint32_t *total);

__END_DECLS
