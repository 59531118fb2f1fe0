/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Identities and records of an emulated cluster. Member 0 is the node under test. Not thread-safe.
 */
#include <stdint.h>

#include "bench/prng.h"
#include "lib/base/hash.h"
#include "lib/host/word.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

#define BENCH_MEMBERS_MIN 1000
#define BENCH_MEMBERS_MAX 1000000
#define BENCH_NAME_BYTES  16 /* fits "bench-000000" and its terminator */

struct bench_members {
    struct sl_cluster cluster;
    uint32_t count;
    bool v6;
    uint64_t *ids;
    uint64_t *words;    /* newest state word generated for each member */
    uint64_t *versions; /* newest version of each member's kv item */
};

/*
 * Base generation (start time) of the emulated members. Each starts with one refutation, so that
 * outdated SUSPECT records can be generated for it.
 */
#define BENCH_GENERATION 1800000000ull

#define BENCH_BOOT_SALT 7

/* Return 0, or -1 after printing an error. */
int bench_members_create(struct bench_members *members, const char *cluster, uint32_t count,
                         bool v6);
void bench_members_destroy(struct bench_members *members);

struct sl_endpoint bench_member_ipv4_endpoint(uint32_t number);
/* Return the number of the emulated member that has this IPv4 address. */
static inline uint32_t bench_member_from_ip(const uint8_t ip[4])
{
    return (ip[1] - 1u) << 16 | (uint32_t)ip[2] << 8 | ip[3];
}
struct sl_endpoint bench_member_ipv6_endpoint(uint32_t number);

/*
 * Return a member's identity, which points into the buffer `name`. It has an IPv6 address only if
 * the cluster uses IPv6.
 */
struct sl_identity bench_member_identity(const struct bench_members *members, uint32_t number,
                                         char name[BENCH_NAME_BYTES]);

/* Return a random member other than the node under test. */
static inline uint32_t bench_random_member(const struct bench_members *members,
                                           struct sl_prng *random)
{
    return 1 + sl_prng_below(random, members->count - 1);
}

/*
 * Each of these writes one record and returns its length, or 0 if it does not fit:
 * - refuted: an accusation that the member has already refuted
 * - stale: a refuted accusation, or the ALIVE record that the node already has
 * - new: an ALIVE record with a higher incarnation
 */
uint32_t bench_member_write_refuted_accusation(const struct bench_members *members, uint32_t number,
                                               uint8_t *at, uint32_t capacity_bytes);
uint32_t bench_member_write_stale_record(const struct bench_members *members, uint32_t number,
                                         struct sl_prng *random, uint8_t *at,
                                         uint32_t capacity_bytes);
uint32_t bench_member_write_new_alive(struct bench_members *members, uint32_t number, uint8_t *at,
                                      uint32_t capacity_bytes);

/* ---- kv state: each member has one key with a 64-byte value ---- */

struct sl_engine;

#define BENCH_ITEM_KEY "load"

/*
 * Write the current (stale) or the next (new) version of a member's item. Return the length of the
 * record, or 0 if it does not fit.
 */
uint32_t bench_item_write_stale_record(const struct bench_members *members, uint32_t number,
                                       uint8_t *at, uint32_t capacity_bytes);
uint32_t bench_item_write_new_record(struct bench_members *members, uint32_t number, uint8_t *at,
                                     uint32_t capacity_bytes);
/* Load every member's kv item into the engine. Call this before the engine starts. */
void bench_items_preload(const struct bench_members *members, struct sl_engine *engine);

__END_DECLS
