/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Soft state: keys and values that members set for themselves and all members read. Only a key's
 * owner, the member that set it, writes it; the latest version wins. A member's state is forgotten
 * with the member. While the member is dead, its state can still be read, and is marked.
 *
 * Versions are microseconds since 1970 by the owner's clock. If that clock goes back, or the owner
 * writes more often, they still rise.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;
struct sl_histogram; /* lib/api/histogram.h */
struct sl_watches;   /* lib/api/watches.h */
struct sl_soft;      /* opaque: the soft state that this node holds */

enum sl_value_type {
    SL_VALUE_BYTES,
    SL_VALUE_NUMBER, /* a signed integer of 64 bits; on the wire it takes as few bytes as it needs
                      */
};

/* ---- the owner: the engine's thread ---- */

/* Arguments of the two commands below. The key comes first, then the value, without gaps. */
struct sl_soft_write {
    uint64_t
        ttl_ns; /* 0: the value does not expire; else up to SL_SOFT_TTL_NS_MAX; rounded up to ms */
    int64_t number;       /* SL_VALUE_NUMBER */
    uint8_t type;         /* enum sl_value_type */
    uint8_t key_bytes;    /* 1..SL_KEY_BYTES_MAX; UTF-8 without control characters */
    uint16_t value_bytes; /* SL_VALUE_BYTES: 0..SL_VALUE_BYTES_MAX; a number has none */
    char bytes[SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX];
};

/* Set a key of this node, or delete it. Commands (command.h) with a struct sl_soft_write, which may
 * be cut off after its value. 0; -EINVAL: malformed; -ENOENT: there is no such key to delete;
 * -EPERM: the key begins with starling/; -EDQUOT: this node has as many keys
 * or bytes as one member may have; -ENOSPC: the table is full; -EMSGSIZE: longer than a frame of
 * this node; -EAGAIN: no room before a grace period ends; -EOPNOTSUPP: this node keeps no soft
 * state; -ESHUTDOWN: leaving or left. */
int sl_soft_set(struct sl_engine *engine, uint64_t now_ns, const void *write, uint32_t bytes);
int sl_soft_delete(struct sl_engine *engine, uint64_t now_ns, const void *write, uint32_t bytes);
/* Checks for arguments that sl_soft_set() and sl_soft_delete() refuse on any node. 0, -EINVAL or
 * -EPERM. Pure. */
int sl_soft_check(const struct sl_soft_write *write, uint32_t bytes);

/* ---- readers: any thread inside a read-side critical section ---- */

/* A copy of one key and its value. */
struct sl_soft_item {
    uint64_t id;       /* the item's id; grows within a list */
    uint64_t owner_id; /* member */
    uint64_t version;  /* when the owner set it, by its clock: microseconds since 1970 */
    uint64_t left_ns;  /* until the value expires; 0: it does not */
    int64_t number;    /* SL_VALUE_NUMBER */
    uint16_t value_bytes;
    uint8_t type;      /* enum sl_value_type */
    uint8_t is_orphan; /* its owner is dead or has left */
    uint8_t key_bytes;
    uint8_t reserved[2];
    char key[SL_KEY_BYTES_MAX + 1];         /* terminated by a zero */
    char owner_name[SL_NAME_BYTES_MAX + 1]; /* only the control socket fills it in; empty: it is not
                                               known */
    uint8_t value[SL_VALUE_BYTES_MAX + 1];  /* has room for a zero */
};

/* NULL: this node keeps no soft state. */
const struct sl_soft *sl_engine_soft(const struct sl_engine *engine);

/* Returns a histogram of how old other members' values are when rumors bring them, in ns. It
 * depends on the clocks of both nodes. NULL: there is no soft state. */
const struct sl_histogram *sl_engine_state_age(const struct sl_engine *engine);

/* Returns what lib/gossip/feed/watch.h needs. */
struct sl_watches *sl_engine_watches(struct sl_engine *engine);

/* Copies the value of an owner's key. now_ns: on the engine's clock. false: there is none. */
bool sl_soft_get(const struct sl_soft *soft, uint64_t owner_id, const char *key, size_t key_bytes,
                 uint64_t now_ns, struct sl_soft_item *out);

/* Like sl_soft_get(), for a program that reads a key often. The key's id does not change, and
 * computing it takes a third of the time of a read. key_bytes: 1..SL_KEY_BYTES_MAX. */
uint64_t sl_soft_id(const struct sl_soft *soft, uint64_t owner_id, const char *key,
                    size_t key_bytes);
bool sl_soft_get_by_id(const struct sl_soft *soft, uint64_t id, uint64_t now_ns,
                       struct sl_soft_item *out);

/* Counts the records of a member's state and events that found no room at this node, since it
 * learned of the member. Each comes again with the next repair, and counts again. */
uint32_t sl_engine_refused(const struct sl_engine *engine, uint64_t owner_id);

/* Which items a list has. All zero: all of them. */
struct sl_soft_query {
    uint64_t owner_id;    /* 0: any owner */
    uint64_t after_id;    /* only items with a greater id: the last one of the page before */
    uint8_t prefix_bytes; /* only keys that begin with `prefix` */
    char prefix[SL_KEY_BYTES_MAX];
};

/* Copies up to `count` items in the order of their ids. Returns how many; fewer than `count`: there
 * are no more. An item that stays known is on exactly one page. With an owner it looks at that
 * owner's items only, else at all of them. */
uint32_t sl_soft_list(const struct sl_soft *soft, const struct sl_soft_query *query,
                      uint64_t now_ns, struct sl_soft_item *out, uint32_t count);

__END_DECLS
