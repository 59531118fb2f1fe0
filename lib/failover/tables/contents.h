/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The entries of one copy of a table: a hash table whose chains, and the entries in each, are in ID
 * order, so that a sweep needs no index. A deletion leaves nothing behind.
 *
 * The engine thread is the only writer. Readers are lock-free, and the entries that they find stay
 * valid until they report a quiescent state.
 */
#include "lib/base/hash.h"
#include "lib/host/kv_state.h"
#include "lib/store/table/retired.h"
#include "lib/wire/table_record.h"

__BEGIN_DECLS

/*
 * A copy has space for this many times its quota. During a sweep, it has parts of two tables, and
 * during a rolling change, its owner may have a higher quota.
 */
#define SL_CONTENTS_QUOTAS 2

/* A cold record (cold_pool.h). Once it is published, only `link` and `next` change. */
struct sl_table_entry {
    uint64_t id;
    uint32_t link;
    uint32_t next; /* pool reference of the next entry in the chain, or 0 */
    uint64_t version;
    uint32_t run;
    uint32_t hash;       /* its part of the digest */
    uint32_t expires_ms; /* engine time modulo 2^32, if has_ttl */
    uint16_t value_bytes;
    uint8_t key_bytes;
    uint8_t has_ttl : 1;
    char text[]; /* the key, and then the value */
};

struct sl_chain {
    uint32_t first;  /* pool reference, or 0 */
    uint32_t due_ms; /* no entry expires earlier, or 0 if none has a TTL; engine thread only */
};

struct sl_contents {
    /* Constant, apart from the pool's free lists. */
    struct sl_cluster cluster;
    uint64_t id;
    uint32_t max_keys; /* the quota, which is also the number of chains */
    uint64_t max_bytes;
    struct sl_chain *chains;
    const uint64_t *region; /* the pool's, on a cache line that the writer leaves alone */

    uint64_t key_count __attribute__((aligned(SL_CACHE_LINE)));
    uint64_t bytes;                         /* of the keys and values */
    uint64_t admitted_keys, admitted_bytes; /* the quota, or less if a standby could not store it */
    uint64_t digest;                        /* the sum of the entries' hashes */
    uint32_t expiring_count;
    struct sl_cold_pool pool;
    struct sl_retired retired;
};

/*
 * Allocate the entries, after setting the cluster, the ID, and the quota. Return false if the arena
 * is too small or is only being sized.
 */
bool sl_contents_create(struct sl_contents *contents, struct sl_arena *arena, sl_retire_fn retire,
                        void *retire_host);

/* ---- Any thread, inside a read-side critical section ---- */

uint64_t sl_contents_key_id(const struct sl_contents *contents, const char *key, size_t key_bytes);

/* Return the entry with this ID, or NULL. */
const struct sl_table_entry *sl_contents_find(const struct sl_contents *contents, uint64_t id);

/* Prefetch what looking up these IDs will read. */
void sl_contents_prefetch(const struct sl_contents *contents, const uint64_t *ids, uint32_t count);

/*
 * List up to `count` entries with IDs in (*after_id, last_id], in ascending order, and return how
 * many. Advance *after_id to the ID up to which the list is complete. The work is bounded, so that
 * can be less than last_id even if the list is short.
 */
uint32_t sl_contents_scan(const struct sl_contents *contents, uint64_t *after_id, uint64_t last_id,
                          const struct sl_table_entry **out, uint32_t count);

static inline struct sl_dot sl_table_entry_dot(const struct sl_table_entry *entry)
{
    const struct sl_dot dot = {entry->version, entry->run};
    return dot;
}

/* Two keys can have the same ID. */
static inline bool sl_table_entry_has_key(const struct sl_table_entry *entry, const char *key,
                                          size_t key_bytes)
{
    return entry->key_bytes == key_bytes && memcmp(entry->text, key, key_bytes) == 0;
}

/* Return true if an entry has the same key and value as an operation. */
static inline bool sl_table_entry_has_text(const struct sl_table_entry *entry,
                                           const struct sl_table_op *op)
{
    return entry->key_bytes == op->key_bytes && entry->value_bytes == op->value_bytes &&
           memcmp(entry->text, op->text, (size_t)op->key_bytes + op->value_bytes) == 0;
}

/* Return the time until a deadline that is at most 24 days away, or 0 if it has passed. */
static inline uint32_t sl_time_left_ms(uint32_t deadline_ms, uint32_t now_ms)
{
    return (int32_t)(deadline_ms - now_ms) > 0 ? deadline_ms - now_ms : 0;
}

/* Describe an entry as an SL_OP_ENTRY, which points to its text. */
struct sl_table_op sl_table_entry_to_op(const struct sl_table_entry *entry, uint32_t now_ms);

/* Copy everything about an operation's entry except the bytes of its value. */
void sl_table_op_to_item(const struct sl_table_op *op, uint64_t table_id, struct sl_kv_item *out);

/* ---- The engine thread ---- */

/*
 * Return true if an owner may store the operation's entry in place of `old`, which may be NULL. It
 * must be within the quota, and must not replace another key.
 */
bool sl_contents_admits(const struct sl_contents *contents, const struct sl_table_entry *old,
                        const struct sl_table_op *op);

/*
 * Store the operation's entry, and set *old to the one that it replaces, or to NULL. That stays
 * valid until the next change. Return 0 or:
 * - -ENOSPC: The copy would exceed SL_CONTENTS_QUOTAS times its quota, or is too fragmented.
 * - -EAGAIN: No memory is free until an RCU grace period ends.
 */
int sl_contents_put(struct sl_contents *contents, const struct sl_table_op *op, uint32_t now_ms,
                    const struct sl_table_entry **old);

/* Erase an entry, and return it or NULL. It stays valid until the next change. */
const struct sl_table_entry *sl_contents_erase(struct sl_contents *contents, uint64_t id);

/*
 * List up to `count` expired entries in the chains from *chain up to end_chain, and return how
 * many. Advance *chain past those that have no more. The caller must erase all that are listed.
 */
uint32_t sl_contents_list_expired(struct sl_contents *contents, uint32_t *chain, uint32_t end_chain,
                                  uint32_t now_ms, uint64_t *ids, uint32_t count);

/* Start and end RCU grace periods. Call this after each engine step. */
void sl_contents_reclaim(struct sl_contents *contents);

__END_DECLS
