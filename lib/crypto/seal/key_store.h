/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A node's cluster keys and cipher state, in secret memory. The daemon and both libraries use it.
 * One thread changes the store; lanes read the active ring under RCU. */
#include "lib/base/grace_period.h"
#include "lib/base/secret_memory.h"
#include "lib/crypto/seal/seal.h"
#include "lib/host/config.h"
#include "lib/host/node_access.h"

__BEGIN_DECLS

struct sl_key_store {
    struct sl_secret_memory memory; /* holds this struct and the state of `aeads` */
    struct sl_aead aeads[SL_SUITE_COUNT];
    struct sl_seal_node node;
    struct sl_key_ring rings[2];    /* double buffer: the active key ring and a spare */
    struct sl_key_ring file_ring;   /* owned by the thread that reads the key file */
    struct sl_retire_ticket ticket; /* pending while lanes may still read the spare ring */

    /* The fields below are valid only after sl_key_store_open_lane(). */
    struct sl_secret_memory lane_memory;
    struct sl_pairs pairs;
    struct sl_seal seal;
};

/**
 * Create a store without keys.
 *
 * @param secret
 *   Random, and different at each start.
 * @param wall_s
 *   Seconds since 1970.
 * @return
 *   The store, or NULL if there is no memory.
 */
struct sl_key_store *sl_key_store_create(struct sl_hash_key secret, uint64_t wall_s);

/** Free the store. NULL is ignored. */
void sl_key_store_destroy(struct sl_key_store *store);

/**
 * Create the encryption state of a node with one worker and, if signing is on, its cache of
 * per-peer secrets. Return 0 or -ENOMEM.
 */
int sl_key_store_open_lane(struct sl_key_store *store, const struct sl_config *config);

/**
 * Zero and return the inactive key ring, so that the caller can fill in the next keys. An RCU grace
 * period must have passed since the last sl_key_store_activate().
 */
struct sl_key_ring *sl_key_store_clear_inactive_ring(struct sl_key_store *store);

/** Return the name of a cipher suite in `ring` that this host does not support, or NULL. */
const char *sl_key_store_missing_suite(const struct sl_key_store *store,
                                       const struct sl_key_ring *ring);

/** Publish the spare ring to the lanes. `now_ns` is on the engine's clock. */
void sl_key_store_activate(struct sl_key_store *store, uint64_t now_ns);

/**
 * Return the primary key's ID and the number of keys, or zeros if `store` is NULL. Any RCU reader
 * may call it.
 */
struct sl_key_stats sl_key_store_stats(const struct sl_key_store *store);

__END_DECLS
