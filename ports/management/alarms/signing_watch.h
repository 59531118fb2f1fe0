/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The signing-incomplete alarm, which shows the next step of a migration to signed membership
 * records (security.signing = permissive). Runs on the control thread.
 */
#include "ports/management/alarms/alarms.h"

__BEGIN_DECLS

/* Signing status of the live members. */
struct sl_signing_survey {
    uint32_t member_count;
    uint32_t unsigned_count;                   /* members that advertise no signing key */
    char unsigned_name[SL_NAME_BYTES_MAX + 1]; /* name of the first unsigned member */
};

struct sl_signing_watch {
    uint64_t started_ns;
    uint64_t signed_ns; /* time since which all members have been signing, or 0 */
};

/*
 * Update the alarm once per second. Return false once `permissive_ns` has elapsed since the first
 * call.
 */
bool sl_signing_watch_poll(struct sl_signing_watch *watch, struct sl_alarms *alarms,
                           const struct sl_signing_survey *survey, uint64_t permissive_ns);

__END_DECLS
