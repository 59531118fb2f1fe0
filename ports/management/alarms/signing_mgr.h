/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Tracks a cluster's migration to signed membership records (security.signing = permissive). Runs
 * on the control thread.
 */
#include "ports/management/alarms/engine_reader.h"
#include "ports/management/alarms/signing_watch.h"

struct sl_signing_mgr {
    struct sl_signing_watch watch;
    bool is_over; /* the period in which unsigned members are accepted has ended */
};

/* Count the unsigned members and update the alarm. Call this once per second. */
void sl_signing_mgr_poll(struct sl_signing_mgr *mgr, const struct sl_engine_reader *reader,
                         struct sl_alarms *alarms);
