/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The authority that decides hard facts (lib/modules/authority/policy_api.h), and its store, which
 * relays read. The store can be out of reach, and can lose its latest facts, as if it were restored
 * from an old copy. All nodes share the records of facts, as those of soft state (items.h).
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/credentials.h"
#include "lib/gossip/items/owned.h"

__BEGIN_DECLS

struct sim_world;
struct sim_node;
struct sl_input;

#define SIM_READERS_MAX 1024

/* One fact that the authority has committed. */
struct sim_policy {
    uint64_t id, word, at_ns; /* at: since the start */
    uint32_t member;
    bool is_revocation;
    bool is_stored; /* false: the store has lost it */
    uint16_t bytes;
    uint8_t record[SL_STATE_HEAD_BYTES + SL_KEY_BYTES_MAX + 12 + SL_STATE_TAIL_BYTES];
    struct sl_owned_cold *cold;
};

/* A node that reads the store. */
struct sim_reader {
    uint32_t node, life;
    uint64_t ready_ns;     /* when it is connected */
    uint64_t heartbeat_ns; /* when the store next proves that it is reachable */
    uint32_t seen;         /* facts that it has read, from the first on */
};

struct sim_authority {
    struct sim_policy *policies; /* in the order of time */
    uint32_t count, capacity;
    uint64_t hash;              /* the hash of a node that holds all committed facts */
    uint64_t *lost_until_ns;    /* per node: it cannot reach the store until then */
    uint64_t *refused_until_ns; /* per node: since its revocation others may refuse its frames;
                                   SIM_ENDLESS: it is still revoked */
    uint32_t reader_count;
    struct sim_reader readers[SIM_READERS_MAX];
    uint64_t next_ns, next_look_ns;
};

/* The authority's public key, for struct sl_config. */
extern const struct sl_authority_keys sim_authority_keys;

/* Ends the program if out of memory. */
void sim_authority_create(struct sim_world *world);
void sim_authority_destroy(struct sim_authority *authority);

/* Commits that `member` is revoked or allowed again, unless that is already its state. */
void sim_authority_decide(struct sim_world *world, uint32_t member, bool is_revoked);
/* Keeps `node` from reaching the store until `until_ns`. */
void sim_authority_lose(struct sim_world *world, uint32_t node, uint64_t until_ns);
/* Rolls the store back by `back_ns`. */
void sim_authority_restore(struct sim_world *world, uint64_t back_ns);
/* Lets the relays read new facts from the store. `step` runs a relay's engine after each command.
 */
typedef void (*sim_step_fn)(struct sim_node *node, const struct sl_input *input);
void sim_authority_run(struct sim_world *world, sim_step_fn step);

/* Whether the last decision revoked `member`. A revoked member receives no news. */
bool sim_authority_revokes(const struct sim_world *world, uint32_t member);
/* Whether `member` is revoked, or was allowed again too recently for all nodes to know. */
bool sim_authority_lets_refuse(const struct sim_world *world, uint32_t member);
/* Whether the authority has ever allowed `member` again. */
bool sim_authority_allowed(const struct sim_world *world, uint32_t member);
/* These are struct sl_owned_shared's `find` and `held`. */
const struct sl_owned_cold *sim_policy_find(const struct sim_world *world, uint64_t id,
                                            uint64_t word);
void sim_policy_held(struct sim_node *node, uint64_t id, uint64_t before, uint64_t word);
/* Returns how many nodes hold all facts, and in *of_all how many should. */
uint32_t sim_policies_equal(const struct sim_world *world, uint32_t *of_all);

__END_DECLS
