/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* SipHash-2-4 (Aumasson and Bernstein, 2012) and the cluster-wide hashes built on it. */
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

struct sl_hash_key {
    uint64_t k0, k1;
};

/* Derived from the cluster name. The ID lets clusters on one network ignore each other's frames. */
struct sl_cluster {
    struct sl_hash_key key; /* use only through sl_cluster_hash() */
    uint32_t id;            /* sent in every frame; never 0 */
};

uint64_t sl_hash(const struct sl_hash_key *key, const void *bytes, size_t length_bytes);

struct sl_cluster sl_cluster_from_name(const char *name);

/** What a cluster-wide hash is used for. The values are part of the wire format. */
enum sl_hash_domain {
    SL_HASH_MEMBER_ID = 0,
    SL_HASH_ZONE_ID = 1,
    SL_HASH_AUTHORITY_ID = 2,
    SL_HASH_ITEM_ID = 3,
    SL_HASH_LOG_ENTRY = 4,
    SL_HASH_VERSION = 5,
    SL_HASH_CLAIM_CONTENT = 6,
    SL_HASH_ITEM_CONTENT = 7,
    SL_HASH_TAG = 8,
    SL_HASH_TABLE_ID = 9,
    SL_HASH_GROUP_NAME = 10,
    SL_HASH_GROUP_PREFIX = 11,
};

/**
 * Compute a hash that all members of a cluster agree on.
 *
 * Each domain has its own key, so an input crafted for one domain cannot reproduce a hash from
 * another.
 */
uint64_t sl_cluster_hash(const struct sl_cluster *cluster, enum sl_hash_domain domain,
                         const void *bytes, size_t length_bytes);

/** Derive an ID: sl_cluster_hash(), with the reserved value 0 mapped to 1. */
uint64_t sl_derive_id(const struct sl_cluster *cluster, enum sl_hash_domain domain,
                      const void *bytes, size_t length_bytes);

/* Derive a member ID from the member's name. The result is never 0. */
uint64_t sl_member_id(const struct sl_cluster *cluster, const char *name, size_t name_bytes);

/*
 * Hash an item's ID and version. The full item hash is this value plus the item's content hash. The
 * view hash is the sum of the full hashes of all live members, so it can be updated in O(1).
 */
uint64_t sl_item_hash(const struct sl_cluster *cluster, uint64_t id, uint64_t incarnation);

/* Return sl_item_hash(after) - sl_item_hash(before), hashing the common prefix only once. */
uint64_t sl_item_hash_delta(const struct sl_cluster *cluster, uint64_t id, uint64_t before,
                            uint64_t after);

__END_DECLS
