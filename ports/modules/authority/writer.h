/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Writes policy records to a store on behalf of the CLI. Calls block for up to a few seconds. */

#include "lib/modules/authority/policy.h"
#include "ports/modules/authority/store.h"

__BEGIN_DECLS

#define SL_WRITER_ERRBUF_SIZE 700 /* bytes for the longest error message */

#define SL_WRITER_TIMEOUT_MS 5000u

struct sl_writer {
    const struct sl_authority_store *store; /* store location and the authority's public keys */
    /* Signing key; NULL if the records are already signed. */
    const struct sl_private_key *authority;
    uint64_t known_revision; /* highest signed revision known from another source, or 0 */
    /* If nonzero, re-sign the existing record of this revision with a new key. */
    uint64_t renewed_revision;
    uint32_t timeout_ms; /* etcd timeout per record; 0 selects SL_WRITER_TIMEOUT_MS */
    /*
     * A member or an earlier write has confirmed that the key matches the store. If false, the
     * writer samples the store's records and fails if the key signed none of them.
     */
    bool is_key_verified;

    /* Outputs of sl_writer_put_policy(): */
    bool is_first;    /* the store had no records for this cluster */
    uint8_t replaced; /* operation of the replaced record, or SL_POLICY_OPERATIONS if none */
    uint64_t sent_ns; /* CLOCK_REALTIME just before the record was written */
    char errbuf[SL_WRITER_ERRBUF_SIZE]; /* error message */
};

/*
 * Assign the next revision to a record, sign it, and store it under its key. Without a private key,
 * store it unchanged unless the store has the same or a newer revision. Return 0, or -errno with a
 * message in writer->errbuf.
 */
int sl_writer_put_policy(struct sl_writer *writer, struct sl_policy *policy);

/*
 * Return the revision for a new record: the Unix time `now_s`, or `last` + 1 if that is greater.
 * Return 0 if the clock is clearly wrong.
 */
uint64_t sl_revision_next(uint64_t last, uint64_t now_s);

__END_DECLS
