/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The members of an emulated cluster, by number: names, ids, words, addresses. Member 0 is the node
 * under test. One thread at a time. */
#include <stdbool.h>
#include <stdint.h>

#include "bench/prng.h"
#include "lib/api/word.h"
#include "lib/base/hash.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

#define BENCH_MEMBERS_MIN 1000
#define BENCH_MEMBERS_MAX 1000000
#define BENCH_NAME_BYTES  16 /* room for "bench-000000" and a zero */

struct bench_members {
    struct sl_cluster cluster;
    uint32_t count;
    bool v6;
    uint64_t *ids;
    uint64_t *words;    /* for each member, the newest word that any frame claims */
    uint64_t *versions; /* the newest version of each member's soft state */
};

/* Members begin their life at this time, and have refuted once, so that old accusations exist. */
#define BENCH_GENERATION 1800000000ull

#define BENCH_BOOT_SALT 7

/* 0, or -1 after one line on stderr. */
int bench_members_create(struct bench_members *m, const char *cluster, uint32_t count, bool v6);
void bench_members_destroy(struct bench_members *m);

struct sl_endpoint bench_member_v4(uint32_t number);
/* The number of the member with this IPv4 address. */
static inline uint32_t bench_member_at(const uint8_t ip[4])
{
    return (ip[1] - 1u) << 16 | (uint32_t)ip[2] << 8 | ip[3];
}
struct sl_endpoint bench_member_v6(uint32_t number);

/* The identity points into `name`. It has an IPv6 address only if the cluster uses IPv6. */
struct sl_identity bench_member_identity(const struct bench_members *m, uint32_t number,
                                         char name[BENCH_NAME_BYTES]);

/* Any member except the node under test. */
static inline uint32_t bench_member_draw(const struct bench_members *m, struct sl_prng *random)
{
    return 1 + sl_prng_below(random, m->count - 1);
}

/* Write a record about a member and return its bytes, 0 if there is no room. Refuted: an accusation
   that was refuted since. Stale: that, or the claim that the node holds. Novel: a claim of an
   incarnation that nobody has seen. */
uint32_t bench_member_put_refuted(const struct bench_members *m, uint32_t number, uint8_t *at,
                                  uint32_t room_bytes);
uint32_t bench_member_put_stale(const struct bench_members *m, uint32_t number,
                                struct sl_prng *random, uint8_t *at, uint32_t room_bytes);
uint32_t bench_member_put_novel(struct bench_members *m, uint32_t number, uint8_t *at,
                                uint32_t room_bytes);

/* ---- soft state: each member has one key, with a value of 64 bytes ---- */

struct sl_engine;

#define BENCH_ITEM_KEY "load"

/* Write a record of a member's value and return its bytes, 0 if there is no room. Stale: the
 * version that the node holds. Novel: one that nobody has seen. */
uint32_t bench_item_put_stale(const struct bench_members *m, uint32_t number, uint8_t *at,
                              uint32_t room_bytes);
uint32_t bench_item_put_novel(struct bench_members *m, uint32_t number, uint8_t *at,
                              uint32_t room_bytes);
/* Loads all values into an engine that does not run yet. */
void bench_items_preload(const struct bench_members *m, struct sl_engine *engine);

__END_DECLS
