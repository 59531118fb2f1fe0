/* SPDX-License-Identifier: BSD-3-Clause */
/* The signing-incomplete alarm. */
#include "ports/monitor/signing_watch.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/api/macros.h"

#define MINUTE_NS 60000000000ull

/* Time for members to exchange signatures and republish their state once all of them sign. */
#define SETTLE_NS            15000000000ull
#define SETTLE_NS_PER_MEMBER 250000000ull

/*
 * Return true once all live members have been signing for the settling time. A node without peers
 * may not have joined yet, so it never counts as settled.
 */
static bool have_all_signed_long_enough(struct sl_signing_watch *w, uint64_t now_ns,
                                        const struct sl_signing_survey *s)
{
    if (s->unsigned_count > 0 || s->member_count < 2)
        w->signed_ns = 0;
    else if (w->signed_ns == 0)
        w->signed_ns = now_ns;
    return w->signed_ns != 0 &&
           now_ns - w->signed_ns >= SETTLE_NS + s->member_count * SETTLE_NS_PER_MEMBER;
}

static void format_advice(char *out, size_t bytes, const struct sl_signing_survey *s,
                          bool is_settled_now, uint64_t left_ns)
{
    const uint64_t left_min = left_ns / MINUTE_NS + (left_ns % MINUTE_NS != 0);
    if (s->unsigned_count > 0)
        snprintf(out, bytes,
                 "set security.signing = permissive on %s%s, and restart it; in %" PRIu64
                 " min this node will reject unsigned claims",
                 s->unsigned_name, s->unsigned_count > 1 ? " and others" : "", left_min);
    else if (is_settled_now)
        snprintf(out, bytes,
                 "all members sign: set security.signing = on everywhere with a rolling restart; "
                 "permissive mode ends automatically in %" PRIu64 " min",
                 left_min);
    else
        snprintf(out, bytes,
                 "wait for the signed membership updates of all members to reach this node");
}

bool sl_signing_watch_poll(struct sl_signing_watch *w, struct sl_alarms *t,
                           const struct sl_signing_survey *s, uint64_t permissive_ns)
{
    char advice[sizeof(t->list[0].shown.advice)];
    if (w->started_ns == 0)
        w->started_ns = t->now_ns;
    const uint64_t elapsed_ns = t->now_ns - w->started_ns;
    if (elapsed_ns >= permissive_ns) {
        sl_alarms_clear(t, SL_ALARM_SIGNING_INCOMPLETE, NULL);
        return false;
    }
    format_advice(advice, sizeof(advice), s, have_all_signed_long_enough(w, t->now_ns, s),
                  permissive_ns - elapsed_ns);
    sl_alarms_raise(
        t, SL_ALARM_SIGNING_INCOMPLETE, "", 0, advice,
        "unsigned claims are accepted, so anyone with the cluster key can impersonate any member");
    return true;
}
