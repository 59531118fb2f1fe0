/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Key-value (kv) state. Each entry is written only by its originator and replicated to all
 * members; the highest version wins. A dead member's entries are marked as orphans and remain
 * readable until the member is reaped or their space is needed.
 *
 * A version is the originator's Unix time in microseconds, adjusted to be strictly increasing.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_histogram; /* lib/base/histogram.h */
struct sl_contents;
struct sl_items;

/* A handle for reading keys. Exactly one of the two is set. */
struct sl_kv {
    const struct sl_items *items;       /* the keys of all members */
    const struct sl_contents *contents; /* those of one table */
};

/* Prefix of internal keys (wire/WIRE.md), which users cannot write. */
#define SL_RESERVED_PREFIX "starling/"

/* Return true if the key starts with `prefix` and is longer than it. */
static inline bool sl_key_has_prefix(const char *key, uint32_t key_bytes, const char *prefix)
{
    return key_bytes > strlen(prefix) && memcmp(key, prefix, strlen(prefix)) == 0;
}

/* ---- Writers: engine thread only ---- */

/* Argument of sl_kv_set() and sl_kv_delete(). `bytes` holds the key and then the value. */
struct sl_kv_write {
    uint64_t ttl_ns;         /* rounded up to ms, at most SL_KV_TTL_NS_MAX; 0 never expires */
    uint64_t table_id, term; /* both 0 for this node's keys; tables are written only in batches */
    uint8_t is_delete;       /* only in batches */
    uint8_t key_bytes;       /* 1..SL_KEY_BYTES_MAX; any bytes, except that tags are text */
    uint16_t value_bytes;    /* at most SL_VALUE_BYTES_MAX */
    char bytes[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
};

/*
 * Engine commands: set or delete one of this node's keys. The argument is a struct sl_kv_write,
 * which may be truncated after the value. Deleting a missing key succeeds. Return 0 or:
 * - -EINVAL: The argument is malformed.
 * - -EPERM: The key has the reserved prefix "starling/" or "tag/starling/".
 * - -EDQUOT: The per-member key or byte limit is reached.
 * - -ENOSPC: The table is full.
 * - -EMSGSIZE: The entry does not fit in a frame.
 * - -EAGAIN: No space is available until an RCU grace period ends, or no standby can keep up.
 * - -EOPNOTSUPP: Key-value state is disabled.
 * - -ESHUTDOWN: The node is leaving or has left.
 */
int sl_kv_set(struct sl_engine *engine, uint64_t now_ns, const void *write, uint32_t bytes);
int sl_kv_delete(struct sl_engine *engine, uint64_t now_ns, const void *write, uint32_t bytes);

/* Return the size of a write in a batch: truncated after its value, and padded for alignment. */
static inline uint32_t sl_kv_write_bytes(const struct sl_kv_write *write)
{
    return ((uint32_t)offsetof(struct sl_kv_write, bytes) + write->key_bytes + write->value_bytes +
            7) &
           ~7u;
}

/*
 * Engine command: apply consecutive writes that have passed sl_kv_validate_write(). It stops at the
 * first failure, and also bounds its own latency. Return the
 * number of writes applied or, if the first one fails, an error of sl_kv_set(), or -ESTALE if its
 * term has ended.
 */
int sl_kv_write_batch(struct sl_engine *engine, uint64_t now_ns, const void *writes,
                      uint32_t bytes);

/* The most writes that sl_kv_write_batch() applies. */
#define SL_KV_BATCH_MAX 32

/* Validate a write without an engine. Return 0, -EINVAL, or -EPERM. */
int sl_kv_validate_write(const struct sl_kv_write *write, uint32_t bytes);

/* ---- readers: any thread inside a read-side critical section ---- */

/* A copy of one key and its value. */
struct sl_kv_item {
    uint64_t id; /* item ID, by which lists are sorted */
    uint64_t originator_id;
    uint64_t version; /* the originator's Unix time of the write, in microseconds */
    uint64_t left_ns; /* remaining TTL, or 0 if the value never expires */
    uint16_t value_bytes;
    uint8_t is_orphan; /* the member that wrote the value is dead or has left */
    uint8_t key_bytes;
    uint8_t is_in_table;
    char key[SL_KEY_BYTES_MAX + 1]; /* NUL-terminated, but may also contain NULs */
    /* Name of the member that wrote the value, if known. Only the control socket fills it in. */
    char originator_name[SL_NAME_BYTES_MAX + 1];
    uint8_t value[SL_VALUE_BYTES_MAX + 1]; /* includes space for a terminator */
};

/* Return the key-value state, or NULL if it is disabled. */
const struct sl_kv *sl_engine_kv_store(const struct sl_engine *engine);

/*
 * Return the histogram of value ages on arrival by gossip, in ns, or NULL if key-value state is
 * disabled. Clock skew affects the ages.
 */
const struct sl_histogram *sl_engine_kv_age_histogram(const struct sl_engine *engine);

/* Why this node lacks a member's changes, as far as it can tell. */
enum sl_lag_cause {
    SL_LAG_STORE_FULL,
    SL_LAG_SIGNATURES, /* the CPU budget for verifying them */
    SL_LAG_OWN_LIMIT,  /* this node's bandwidth limit */
    SL_LAG_OTHER_ZONE, /* none of these, and the member is in another zone */
    SL_LAG_SAME_ZONE,
};

/* Return a live member whose changes this node has lacked for long and set *cause, or return 0. */
uint64_t sl_engine_awaited_writer(const struct sl_engine *engine, enum sl_lag_cause *cause);

/* Return true if this node's backlog waits for a peer or the network, and not for its own limit. */
bool sl_engine_is_backlog_blocked(const struct sl_engine *engine);

/* Copy a member's value. `now_ns` is engine time. Return false if there is no such value. */
bool sl_kv_get(const struct sl_kv *kv, uint64_t originator_id, const char *key, size_t key_bytes,
               uint64_t now_ns, struct sl_kv_item *out);

/*
 * These two functions split sl_kv_get(), so that frequent readers can cache the item ID.
 * Computing the ID takes a third of the time of a read. `key_bytes` must be 1 to SL_KEY_BYTES_MAX.
 */
uint64_t sl_kv_item_id(const struct sl_kv *kv, uint64_t originator_id, const char *key,
                       size_t key_bytes);
bool sl_kv_get_by_id(const struct sl_kv *kv, uint64_t id, uint64_t now_ns, struct sl_kv_item *out);

/*
 * Return how many of a member's key-value and event records were rejected for lack of capacity.
 * Anti-entropy resends them, so one record can count repeatedly.
 */
uint32_t sl_engine_rejected_item_count(const struct sl_engine *engine, uint64_t originator_id);

/* Item filter. A zeroed query matches all items. */
struct sl_kv_query {
    uint64_t originator_id; /* 0 matches any originator */
    uint64_t after_id;      /* pagination cursor: the last ID of the previous page */
    uint8_t prefix_bytes;   /* only keys that begin with `prefix` */
    char prefix[SL_KEY_BYTES_MAX];
};

/*
 * Copy up to `count` items in ID order and return how many. A short count marks the last page. An
 * item that exists throughout appears on exactly one page. A query without an originator scans all
 * items.
 */
uint32_t sl_kv_list(const struct sl_kv *kv, const struct sl_kv_query *query, uint64_t now_ns,
                    struct sl_kv_item *out, uint32_t count);

__END_DECLS
