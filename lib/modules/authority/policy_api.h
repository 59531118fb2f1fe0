/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Policy records: cluster-wide revocations and settings signed by the authority.
 *
 * They are kept in an external store such as etcd. A few members, the relays, read the store and
 * gossip the records. Only a higher revision of the same key replaces a record, so restoring the
 * store from a backup does not roll back the cluster.
 */
#include <stdint.h>

#include "lib/host/credentials.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;

enum sl_policy_operation {
    SL_POLICY_SET,    /* set a value for applications to read */
    SL_POLICY_REVOKE, /* reject all traffic from a member */
    SL_POLICY_ALLOW,  /* lift a revocation */
    SL_POLICY_OPERATIONS,
};

/*
 * A new revision is max(highest stored revision + 1, Unix time), so revisions keep increasing even
 * if the store is lost. This is a hybrid logical clock (Kulkarni et al., "Logical Physical Clocks",
 * 2014). The range lasts until the year 2514.
 */
#define SL_REVISION_MAX (1ull << 34)

/*
 * An until_s value that is always in the past. An SL_POLICY_SET record uses it to delete a value.
 */
#define SL_POLICY_UNSET_S 1u

#define SL_POLICY_HEAD_BYTES      12 /* header of the encoded value */
#define SL_POLICY_VALUE_BYTES_MAX (SL_VALUE_BYTES_MAX - SL_POLICY_HEAD_BYTES)

struct sl_policy {
    uint64_t revision;              /* 1 to SL_REVISION_MAX, chosen by the signer */
    uint8_t operation;              /* enum sl_policy_operation */
    uint8_t key_bytes;              /* without the key's terminating zero */
    uint16_t value_bytes;           /* for REVOKE and ALLOW, the value is an optional reason */
    uint32_t from_s, until_s;       /* validity period in Unix time; 0 leaves that end open */
    char key[SL_KEY_BYTES_MAX + 1]; /* "member/NAME", "id/HEX", or "set/KEY" (policy.h) */
    uint8_t value[SL_POLICY_VALUE_BYTES_MAX];
    uint8_t signature[SL_SIGNATURE_BYTES];
    uint16_t signer_id; /* the first two bytes of the public key that checks the signature */
    uint8_t reserved[6];
};

/* ---- commands, from a program that reads the authority's store ---- */

/*
 * Engine command: add a record encoded by sl_policy_write(). The caller must have verified its
 * signature. Outdated records are ignored. Return 0 or:
 * - -EINVAL: The record is malformed, or from another cluster or an unknown signer.
 * - -EMSGSIZE: The record does not fit in a frame.
 * - -ENOSPC: The table is full.
 * - -EAGAIN: No space is available until a grace period ends.
 * - -EOPNOTSUPP: No authority is configured.
 * - -ESHUTDOWN: The node is leaving or has left.
 */
int sl_policies_put(struct sl_engine *engine, uint64_t now_ns, const void *record, uint32_t bytes);

/* The result of a successful read of the policy store. */
struct sl_authority_heartbeat {
    uint64_t revision; /* greatest revision in the store */
    /* Nonzero if every stored record was passed to the engine, even if some did not fit there. */
    uint8_t is_complete;
};

/*
 * Engine command: report a read of the policy store. If the read was complete, the policy becomes
 * fresh. Otherwise, the engine learns only that a store exists. The argument is a struct
 * sl_authority_heartbeat. Return 0, -EINVAL, -EOPNOTSUPP, or -ESHUTDOWN.
 */
int sl_policies_handle_heartbeat(struct sl_engine *engine, uint64_t now_ns, const void *heartbeat,
                                 uint32_t bytes);

/* ---- readers: any thread inside a read-side critical section ---- */

/* Classifies the time since any member last reached the policy store. */
enum sl_freshness {
    SL_FRESH,    /* the store was reached within sl_config.fresh_ns */
    SL_DEGRADED, /* not fresh, but the store was reached within sl_config.stale_ns */
    SL_STALE,    /* not reached within stale_ns, so this node may be missing a revocation */
    SL_NO_STORE, /* nothing indicates that the cluster has a policy store */
};

struct sl_authority_status {
    uint64_t revision;            /* highest revision stored on this node */
    uint64_t advertised_revision; /* greatest revision that any member has reported */
    /*
     * The policy store's highest revision, according to the last heartbeat. A value below
     * `revision` suggests that the store lost records, for example in a restore from backup.
     */
    uint64_t store_revision;
    uint64_t heartbeat_age_ns;  /* UINT64_MAX if there was no heartbeat */
    uint64_t digest;            /* hash of all stored records */
    uint32_t freshness;         /* enum sl_freshness */
    uint32_t policies, revoked; /* numbers of records and of revoked members */
    uint32_t bytes_max;         /* largest record that fits in this node's frames */
    uint8_t is_relay;           /* this node should read the store: sl_policies_is_relay() */
    uint8_t is_closed;          /* this node must not serve, because its policy is stale */
    uint8_t is_overdue;         /* a heartbeat has been missing for long enough to warn */
    uint32_t drain_after_s; /* store outage after which this node drains, or 0 if it never does */
};

/* Get the policy status. Return false if no authority is configured. */
bool sl_policies_status(const struct sl_engine *engine, uint64_t now_ns,
                        struct sl_authority_status *out);

/*
 * Copy up to `count` records and return how many. *after is an opaque cursor that starts at 0. A
 * short count marks the last page.
 */
uint32_t sl_policies_list(const struct sl_engine *engine, uint64_t *after, struct sl_policy *out,
                          uint32_t count);

/*
 * Copy the record with this key, even outside its validity period. Return false if there is none or
 * this version cannot parse it.
 */
bool sl_policies_get(const struct sl_engine *engine, const char *key, uint32_t key_bytes,
                     struct sl_policy *out);

/*
 * Return true if this node should read the policy store (see freshness.h). The result changes with
 * membership, so poll it about once per second.
 */
bool sl_policies_is_relay(const struct sl_engine *engine);

__END_DECLS
