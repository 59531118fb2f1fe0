/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Follows the change of a cluster to signed claims (security.signing = permissive). Control
 * thread. */
#include "ports/monitor/engine_reader.h"
#include "ports/monitor/signing_watch.h"

struct sl_signing_mgr {
    struct sl_signing_watch watch;
    bool is_over; /* this node takes signed claims alone */
};

/* Call it once a second. */
void sl_signing_mgr_poll(struct sl_signing_mgr *mgr, const struct sl_engine_reader *reader,
                         struct sl_alarms *alarms);
