/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Follows the change of a cluster to signed claims (security.signed_claims = change). Control
 * thread. */
#include "dataplane/report/signing_watch.h"

struct sl_engine;

struct sl_signing_keeper {
    struct sl_signing_watch watch;
    bool is_over; /* this node takes signed claims alone */
};

/* Once a second. lasts_ns: as of sl_signing_watch_look(); 0: the cluster does not change. */
void sl_signing_keeper_poll(struct sl_signing_keeper *keeper, const struct sl_engine *engine,
                            struct sl_troubles *troubles, uint64_t lasts_ns);
