/* SPDX-License-Identifier: BSD-3-Clause */
/* Doctor check for missing, bypassed, or leftover VIP fences (ports/modules/lease/fence/). */
#include <net/if.h>
#include <string.h>
#include <unistd.h>

#include "dataplane/doctor/checks_private.h"
#include "dataplane/modules/lease/vip_proc/vip_proc.h"
#include "ports/modules/lease/fence/fence.h"
#include "ports/os/netlink.h"
#include "ports/packet_io/device/address_lock.h"

static bool needs_fence(const struct sl_options *o, const char *link)
{
    bool needs = false;
    for (uint32_t i = 0; i < o->failover.group_count; i++) {
        const struct sl_options_group *g = &o->groups[i];
        if (!sl_group_is_fenced(g) || !sl_vip_proc_is_candidate(o, i))
            continue;
        for (uint32_t n = 0; n < sl_group_link_count(g); n++)
            needs |= strcmp(sl_group_link_name(g, n), link) == 0;
    }
    return needs;
}

static void check_interface_fence(const struct sl_doctor *d, struct sl_findings *findings,
                                  const char *link, struct sl_filter_position filter)
{
    struct sl_process_name holder;
    const bool is_wanted = (d->has & SL_HAS_NODE) != 0 && needs_fence(&d->options, link);
    if (filter.state == SL_FILTER_MISSING && is_wanted)
        sl_finding_add(findings, SL_LOG_ERROR,
                       "interface %s has no fence (tc filter), but a VIP requires one; restart the "
                       "node and check its log",
                       link);
    else if (filter.state == SL_FILTER_BEHIND && is_wanted)
        sl_finding_add(
            findings, SL_LOG_WARNING,
            "interface %s has the fence (tc priority %u), but another program runs before it and "
            "may let packets bypass the fence; see `tc filter show dev %s ingress`",
            link, filter.priority, link);
    else if (!is_wanted && filter.state != SL_FILTER_MISSING &&
             !sl_address_lock_is_fence_held(&holder))
        sl_finding_add(
            findings, SL_LOG_WARNING,
            "interface %s has the fence of a node that no longer runs, and the fence "
            "blocks that node's VIPs on this host; start the node, or run `starling group "
            "remove-fence` if you are sure that no other host can be using these VIPs",
            link);
}

void sl_check_fence(const struct sl_doctor *d, struct sl_findings *findings)
{
    const int netlink = d->root[0] == '\0' ? sl_netlink_open(0) : -1;
    if (netlink < 0)
        return;
    struct if_nameindex *all = if_nameindex();
    for (const struct if_nameindex *one = all; one != NULL && one->if_index != 0; one++)
        check_interface_fence(d, findings, one->if_name,
                              sl_filter_find_fence_position(netlink, one->if_index, NULL));
    if (all != NULL)
        if_freenameindex(all);
    close(netlink);
}
