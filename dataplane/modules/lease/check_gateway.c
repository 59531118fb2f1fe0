/* SPDX-License-Identifier: BSD-3-Clause */
/* Doctor check for groups that need a gateway to fail over when a plane goes down. */
#include "dataplane/doctor/checks_private.h"
#include "dataplane/modules/lease/vip_proc/vip_proc.h"

void sl_check_vip_gateway(const struct sl_doctor *d, struct sl_findings *findings)
{
    const struct sl_options *o = &d->options;
    /* Without a running node, the number of voters is the best estimate of the cluster's size. */
    const uint32_t members =
        (d->has & SL_HAS_NODE) != 0 ? d->sample_count + 1 : o->ownership.voters.count;
    if (!sl_options_has_plane_b(o) || members != 2)
        return;
    for (uint32_t i = 0; i < o->ownership.group_count; i++) {
        const struct sl_options_group *g = &o->groups[i];
        if (!sl_vip_proc_is_candidate(o, i) || o->leases[i].candidate_count < 2 ||
            !sl_group_has_address(g) || g->v4.has_gateway || g->v6.has_gateway)
            continue;
        sl_finding_add(findings, SL_LOG_WARNING,
                       "group '%s' will not fail over if its plane goes down, because two members "
                       "cannot determine whose link failed; set %s in [vip %s] to a router in "
                       "that plane, and restart the candidates one at a time",
                       o->leases[i].name, g->v4.set ? "track_ip" : "track_ip6", o->leases[i].name);
    }
}
