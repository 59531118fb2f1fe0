/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Hard facts: what one authority decided for the whole cluster, such as that a member is revoked.
 * The authority signs each fact and keeps it in a store of its own, for example etcd. Some members,
 * the relays, read that store; gossip brings the facts to all others. Of two facts with the same
 * key the one with the greater revision holds. Nothing else ever takes a fact back: neither a
 * member, nor time, nor a store that was restored from an old copy.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/credentials.h"
#include "lib/api/limits.h"

__BEGIN_DECLS

struct sl_engine;

enum sl_policy_operation {
    SL_POLICY_SET,    /* gives a key its value, for programs to read */
    SL_POLICY_REVOKE, /* no member accepts anything from this one */
    SL_POLICY_ALLOW,  /* takes a revocation back */
    SL_POLICY_OPERATIONS,
};

/* A new fact's revision is one more than the greatest in the store, or the seconds since 1970 if
 * that is more. So a store that has lost everything still gives revisions that win. (A hybrid
 * logical clock: Kulkarni et al., "Logical Physical Clocks", 2014.) It lasts until the year 2514.
 */
#define SL_REVISION_MAX (1ull << 34)

/* until_s of a SET that takes the key's value away, because that time is always past. */
#define SL_POLICY_UNSET_S 1u

#define SL_POLICY_HEAD_BYTES      12 /* the head of a fact's value on the wire */
#define SL_POLICY_VALUE_BYTES_MAX (SL_VALUE_BYTES_MAX - SL_POLICY_HEAD_BYTES)

struct sl_policy {
    uint64_t revision;    /* 1..SL_REVISION_MAX; chosen and signed by the one who writes the fact */
    uint8_t operation;    /* enum sl_policy_operation */
    uint8_t key_bytes;    /* without the key's terminating zero */
    uint16_t value_bytes; /* REVOKE, ALLOW: length of a reason for people, which may be empty */
    uint32_t from_s,
        until_s; /* in force, in seconds since 1970; from_s 0: at once; until_s 0: no end */
    char
        key[SL_KEY_BYTES_MAX + 1]; /* "member/NAME" or "set/KEY" (lib/modules/authority/policy.h) */
    uint8_t value[SL_POLICY_VALUE_BYTES_MAX];
    uint8_t signature[SL_SIGNATURE_BYTES]; /* the authority's */
    uint16_t signer_id; /* the first two bytes of the public key that checks the signature */
    uint8_t reserved[6];
};

/* ---- commands, from a program that reads the authority's store ---- */

/* Adds a fact from the store. A command (command.h) with a record of sl_policy_write(), whose
 * signature the caller has checked. A fact that is not newer than the one held changes nothing. 0;
 * -EINVAL: malformed, or of another cluster; -EMSGSIZE: longer than a frame of this
 * node; -ENOSPC: this node holds as many facts as it may; -EAGAIN: no room before a grace period
 * ends; -EOPNOTSUPP: this node knows no authority; -ESHUTDOWN: leaving or left. */
int sl_policies_put(struct sl_engine *engine, uint64_t now_ns, const void *record, uint32_t bytes);

/* The store has just answered. */
struct sl_authority_heartbeat {
    uint64_t revision;   /* greatest revision in the store */
    uint8_t is_complete; /* every fact in the store was put, even if one found no room */
};

/* Announces that this node has reached the store, so that the others know how old their facts may
 * be. A command (command.h) with a struct sl_authority_heartbeat. 0; -EINVAL, -EOPNOTSUPP,
 * -ESHUTDOWN: see sl_policies_put(). */
int sl_policies_heartbeat(struct sl_engine *engine, uint64_t now_ns, const void *heartbeat,
                          uint32_t bytes);

/* ---- readers: any thread inside a read-side critical section ---- */

/* The age of the last heartbeat: since this node or another reached the authority's store. */
enum sl_freshness {
    SL_FRESH,    /* at most 5 s */
    SL_DEGRADED, /* at most 60 s */
    SL_STALE,    /* older, or there was none: a revocation may exist that this node does not know */
};

struct sl_authority_status {
    uint64_t revision;       /* greatest revision of the facts held */
    uint64_t heard_revision; /* greatest revision that any member has reported */
    uint64_t store_revision; /* the revision in the last heartbeat. Less than `revision`: the store
                                lost facts, for example because it was restored from an old copy */
    uint64_t heartbeat_age_ns;  /* UINT64_MAX: there was none */
    uint64_t digest;            /* hash of all facts held; changes when any of them does */
    uint32_t freshness;         /* enum sl_freshness */
    uint32_t policies, revoked; /* facts held; members that are revoked now */
    uint32_t bytes_max;         /* longest record of a fact that fits a frame of this node */
    uint8_t is_relay;           /* this node should read the store: sl_policies_is_relay() */
    uint8_t is_closed;          /* this node must not serve, because its facts are stale */
    uint8_t reserved[6];
};

/* false: this node knows no authority. */
bool sl_policies_status(const struct sl_engine *engine, uint64_t now_ns,
                        struct sl_authority_status *out);

/* Copies up to `count` facts, in the order of ids that only this function knows. *after: 0 at the
 * first call; it moves on to the next page. Returns how many; fewer than `count`: there are no
 * more. */
uint32_t sl_policies_list(const struct sl_engine *engine, uint64_t *after, struct sl_policy *out,
                          uint32_t count);

/* Copies the fact with this key, also if it is not in force now (from_s, until_s). false: there is
 * none. */
bool sl_policies_get(const struct sl_engine *engine, const char *key, uint32_t key_bytes,
                     struct sl_policy *out);

/* Should this node read the authority's store? A few members of each zone do, chosen by a hash, and
 * others in turns while none of these reaches it. It changes as members come and
 * go: ask again every second or so. */
bool sl_policies_is_relay(const struct sl_engine *engine);

__END_DECLS
