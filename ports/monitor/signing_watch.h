/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The alarms of signed claims: what is left to do while a cluster changes to them
 * (security.signing = permissive). Control thread. */
#include "ports/monitor/alarms.h"

__BEGIN_DECLS

/* Counts the members whose claims this node has. */
struct sl_signing_survey {
    uint32_t member_count;
    uint32_t unsigned_count;                   /* members whose claim is not signed */
    char unsigned_name[SL_NAME_BYTES_MAX + 1]; /* name of one such member */
};

struct sl_signing_watch {
    uint64_t started_ns;
    uint64_t signed_ns; /* since when all members have signed; 0: some have not */
};

/* Call it once a second. lasts_ns: how long after its start the node takes unsigned claims. Returns
 * whether it still does. */
bool sl_signing_watch_look(struct sl_signing_watch *watch, struct sl_alarms *alarms,
                           const struct sl_signing_survey *survey, uint64_t lasts_ns);

__END_DECLS
