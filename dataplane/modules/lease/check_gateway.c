/* SPDX-License-Identifier: BSD-3-Clause */
/* Doctor check for groups that need a gateway to fail over when a plane goes down. */
#include "dataplane/doctor/checks_private.h"

void sl_check_vip_gateway(const struct sl_doctor *d, struct sl_findings *findings)
{
    const struct sl_options *o = &d->options;
    /* Without a running node, the number of voters is the best estimate of the cluster's size. */
    const uint32_t members =
        (d->has & SL_HAS_NODE) != 0 ? d->sample_count + 1 : o->failover.voters.count;
    /* Three members become two whenever one of them fails or restarts. */
    if (members != 2 && members != 3)
        return;
    for (uint32_t i = 0; i < o->failover.group_count; i++) {
        const struct sl_options_group *g = &o->groups[i];
        if (g->planes == 0 || o->leases[i].candidate_count < 2 || !sl_group_has_address(g))
            continue;
        sl_finding_add(findings, SL_LOG_WARNING,
                       "group '%s' will not fail over if its plane goes down while only two "
                       "members are alive; set %s in [group %s] to a router in that plane, and "
                       "reload the candidates",
                       o->leases[i].name,
                       sl_group_find_vip(g, false, NULL) ? "track_ip" : "track_ip6",
                       o->leases[i].name);
    }
}
