/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Writes facts to an authority's store, for commands of people: a call lasts until it is done, some
 * seconds at most. */
#include <stdbool.h>

#include "lib/facts/fact.h"
#include "ports/authority/store.h"

__BEGIN_DECLS

#define SL_WRITER_WHY 700 /* bytes for the longest sentence */

#define SL_WRITER_TIMEOUT_MS 5000u

struct sl_writer {
    const struct sl_authority_store *store; /* with the authority's public key */
    const struct sl_private_key *authority; /* NULL: facts are signed already */
    uint64_t known;      /* the greatest revision of a signed fact elsewhere; or 0 */
    uint32_t timeout_ms; /* of etcd, for each fact; 0: SL_WRITER_TIMEOUT_MS */
    /* This key is the one of the store's facts: a member of the cluster says so, or the writer has
     * seen it. Else the writer looks at some facts first, and refuses if the key signed none. */
    bool is_right_key;

    /* Results. */
    bool is_first;           /* the store had no fact of this cluster before */
    uint8_t replaced;        /* the old fact's enum sl_fact_operation; SL_FACT_OPERATIONS: none */
    uint64_t sent_ns;        /* when it was written, CLOCK_REALTIME */
    char why[SL_WRITER_WHY]; /* what failed, and what to do */
};

/* Gives the fact the next revision, signs it and writes it, in the place of an older one with its
 * key. With a signed fact: writes it unless the store has a newer one. 0 or -errno, with `why`. */
int sl_writer_put(struct sl_writer *writer, struct sl_fact *fact);

/* The revision of a new fact (lib/api/hard_facts.h). last: the greatest that is known; now_s:
 * seconds since 1970. 0: no clock that is set shows such a time. */
uint64_t sl_revision_next(uint64_t last, uint64_t now_s);

__END_DECLS
