/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Follows the change of a cluster to signed claims (security.signed_claims = change). Control
 * thread. */
#include "dataplane/keys/signing_watch.h"

struct sl_engine;

struct sl_signing_keeper {
    struct sl_signing_watch watch;
    bool is_over; /* this node takes signed claims alone */
};

/* Call it once a second. lasts_ns: see sl_signing_watch_look(); 0: no change is configured. */
void sl_signing_keeper_poll(struct sl_signing_keeper *keeper, const struct sl_engine *engine,
                            struct sl_alarms *alarms, uint64_t lasts_ns);
