/* SPDX-License-Identifier: BSD-3-Clause */
/* The signing-incomplete alarm. */
#include "ports/management/alarms/signing_watch.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/macros.h"

#define MINUTE_NS (60 * SL_SECOND_NS)

/* Time for members to exchange signatures and republish their state once all of them sign. */
#define SETTLE_NS            (15 * SL_SECOND_NS)
#define SETTLE_NS_PER_MEMBER 250000000ull

/*
 * Return true once all live members have been signing for the settling time. A node without peers
 * may not have joined yet, so it never counts as settled.
 */
static bool has_signing_rollout_settled(struct sl_signing_watch *watch, uint64_t now_ns,
                                        const struct sl_signing_survey *survey)
{
    if (survey->unsigned_count > 0 || survey->member_count < 2)
        watch->signed_ns = 0;
    else if (watch->signed_ns == 0)
        watch->signed_ns = now_ns;
    return watch->signed_ns != 0 &&
           now_ns - watch->signed_ns >= SETTLE_NS + survey->member_count * SETTLE_NS_PER_MEMBER;
}

static void format_advice(char *out, size_t bytes, const struct sl_signing_survey *survey,
                          bool is_settled_now, uint64_t left_ns)
{
    const uint64_t left_min = left_ns / MINUTE_NS + (left_ns % MINUTE_NS != 0);
    if (survey->unsigned_count > 0)
        snprintf(out, bytes,
                 "set security.signing = permissive on %s%s, and restart it; in %" PRIu64
                 " min this node will reject unsigned claims",
                 survey->unsigned_name, survey->unsigned_count > 1 ? " and others" : "", left_min);
    else if (is_settled_now)
        snprintf(out, bytes,
                 "all members sign: set security.signing = on everywhere with a rolling restart; "
                 "permissive mode ends automatically in %" PRIu64 " min",
                 left_min);
    else
        snprintf(out, bytes,
                 "wait for the signed membership updates of all members to reach this node");
}

bool sl_signing_watch_poll(struct sl_signing_watch *watch, struct sl_alarms *alarms,
                           const struct sl_signing_survey *survey, uint64_t permissive_ns)
{
    char advice[sizeof(alarms->list[0].shown.advice)];
    if (watch->started_ns == 0)
        watch->started_ns = alarms->now_ns;
    const uint64_t elapsed_ns = alarms->now_ns - watch->started_ns;
    if (elapsed_ns >= permissive_ns) {
        sl_alarms_clear(alarms, SL_ALARM_SIGNING_INCOMPLETE, NULL);
        return false;
    }
    format_advice(advice, sizeof(advice), survey,
                  has_signing_rollout_settled(watch, alarms->now_ns, survey),
                  permissive_ns - elapsed_ns);
    sl_alarms_raise(
        alarms, SL_ALARM_SIGNING_INCOMPLETE, "", 0, advice,
        "unsigned claims are accepted, so anyone with the cluster key can impersonate any member");
    return true;
}
