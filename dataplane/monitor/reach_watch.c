/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/monitor/reach_watch.h"

#include "ports/os/plain_text.h"

static void raise_unreached(struct sl_alarms *t, const struct sl_member_info *self)
{
    const struct sl_endpoint *at = sl_endpoint_is_set(&self->v4) ? &self->v4 : &self->v6;
    sl_alarms_raise(
        t, SL_ALARM_UNREACHED, "", 0,
        "behind address translation, set port.advertise to the address that others see, and "
        "forward its UDP port to this node; else open the firewall for incoming UDP: `starling "
        "doctor` as root names the rule",
        "members answer this node, but none of their probes reaches it at %s: they "
        "see another address, or a firewall blocks incoming UDP",
        sl_endpoint_text(at).text);
}

void sl_reach_watch_look(struct sl_reach_watch *w, struct sl_alarms *t,
                         const struct sl_node_stats *stats, const struct sl_member_info *self)
{
    if (w->pings != stats->counters.pings_answered || self->revoked) {
        w->pings = stats->counters.pings_answered;
        w->answers = stats->times[SL_HISTOGRAM_PROBE_RTT].count;
        w->accusations = stats->engine.refutations;
        sl_alarms_clear(t, SL_ALARM_UNREACHED, NULL);
    } else if (stats->times[SL_HISTOGRAM_PROBE_RTT].count - w->answers >= SL_REACH_WATCH_ANSWERS &&
               stats->engine.refutations - w->accusations >= SL_REACH_WATCH_ACCUSATIONS) {
        raise_unreached(t, self);
    }
}
