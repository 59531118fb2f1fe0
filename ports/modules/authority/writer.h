/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Writes facts to an authority's store, for the command line. A call blocks, for a few seconds at
 * most. */
#include <stdbool.h>

#include "lib/modules/authority/policy.h"
#include "ports/modules/authority/store.h"

__BEGIN_DECLS

#define SL_WRITER_WHY 700 /* bytes for the longest error message */

#define SL_WRITER_TIMEOUT_MS 5000u

struct sl_writer {
    const struct sl_authority_store *store; /* with the authority's public keys */
    const struct sl_private_key *authority; /* NULL: facts are signed already */
    uint64_t known;            /* the greatest revision of a signed fact elsewhere; or 0 */
    uint64_t renewed_revision; /* not 0: the fact is not new. It has this revision, and is only to
                                  be signed again, with another key */
    uint32_t timeout_ms;       /* per fact, for etcd; 0: SL_WRITER_TIMEOUT_MS */
    /* The key is known to have signed the store's facts, from a member or from an earlier write. If
     * false, the writer first samples some facts, and refuses if the key signed none. */
    bool is_right_key;

    /* Results. */
    bool is_first;    /* the store had no fact of this cluster before */
    uint8_t replaced; /* the old fact's enum sl_policy_operation; SL_POLICY_OPERATIONS: none */
    uint64_t sent_ns; /* when it was written, CLOCK_REALTIME */
    char why[SL_WRITER_WHY]; /* what failed, and what to do */
};

/* Gives the fact the next revision, signs it and writes it, replacing an older fact with its key. A
 * fact that is already signed is written unless the store has a newer one. Returns 0, or -errno
 * with `why`. */
int sl_writer_put(struct sl_writer *writer, struct sl_policy *policy);

/* The revision of a new fact (lib/modules/authority/policy_api.h). last: the greatest that is
 * known; now_s: seconds since 1970. Returns 0 if `now_s` shows that the clock is not set. */
uint64_t sl_revision_next(uint64_t last, uint64_t now_s);

__END_DECLS
