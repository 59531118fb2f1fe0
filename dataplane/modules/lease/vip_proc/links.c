/* SPDX-License-Identifier: BSD-3-Clause */
/* Monitors the groups' interfaces and keeps the fence attached to them. Runs in the VIP process. */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <string.h>

#include "ports/modules/lease/fence/address.h"
#include "ports/modules/lease/fence/fence.h"
#include "ports/os/log.h"
#include "ports/os/netlink.h"

/*
 * Interval between checks of each interface. Netlink reports most changes immediately, but not BPF
 * programs attached to the tcx hook, or the disable_ipv6 sysctl.
 */
#define POLL_INTERVAL_NS (10 * SL_VIP_PROC_TICK_NS)
/*
 * Delay before restoring a removed VIP. `ip address flush`, which ifdown runs, fails if addresses
 * reappear too quickly.
 */
#define RESTORE_AFTER_NS (100 * SL_MILLISECOND_NS)

struct sl_vip_proc_link *sl_vip_proc_links_add(struct sl_vip_proc_child *proc, const char *name,
                                               bool needs_fence)
{
    struct sl_vip_proc_link *link = proc->links;
    while (link < proc->links + proc->link_count && strcmp(link->info.name, name) != 0)
        link++;
    proc->link_count += link == proc->links + proc->link_count;
    memcpy(link->info.name, name, sizeof(link->info.name));
    link->needs_fence |= needs_fence;
    return link;
}

static void set_link_problem(const struct sl_vip_proc_child *proc, struct sl_vip_proc_link *link,
                             enum sl_vip_proc_problem problem, int error)
{
    link->problem = problem;
    link->error = -error;
    link->held_ns = proc->now_ns + SL_VIP_PROC_TICK_NS;
}

static enum sl_filter_state attach_fence(struct sl_vip_proc_child *proc,
                                         struct sl_vip_proc_link *link)
{
    if (sl_filter_create_qdisc(proc->netlink, link->info.index))
        link->added_qdisc_ifindex = link->info.index;
    int error = sl_filter_attach_fence(proc->netlink, link->info.index, &proc->fence);
    enum sl_filter_state state =
        sl_filter_find_fence_position(proc->netlink, link->info.index, &proc->fence).state;
    if (error != 0 || state == SL_FILTER_MISSING)
        set_link_problem(proc, link, SL_VIP_PROC_FENCE_REFUSED, error != 0 ? error : -ENOENT);
    return state;
}

/*
 * Reattach a missing fence immediately. The node still releases its groups, because whatever
 * removed the fence may do so again.
 */
static void ensure_fence_attached(struct sl_vip_proc_child *proc, struct sl_vip_proc_link *link)
{
    enum sl_filter_state state =
        sl_filter_find_fence_position(proc->netlink, link->info.index, &proc->fence).state;
    if (state == SL_FILTER_MISSING && link->has_fence)
        set_link_problem(proc, link, SL_VIP_PROC_FENCE_LOST, 0);
    if (state != SL_FILTER_FIRST)
        state = attach_fence(proc, link);
    link->has_fence = state != SL_FILTER_MISSING;
    if (proc->now_ns >= link->held_ns)
        link->problem = state == SL_FILTER_BEHIND ? SL_VIP_PROC_FENCE_NOT_FIRST : SL_VIP_PROC_OK;
}

static void enable_promotion(const struct sl_vip_proc_child *proc, struct sl_vip_proc_link *link)
{
    if (!link->info.is_ethernet)
        return;
    if (!sl_address_promotes_secondaries(proc->netlink, link->info.index))
        link->enabled_promotion_ifindex = link->info.index;
    (void)sl_address_set_promote_secondaries(proc->netlink, link->info.index, true);
}

/* Handle a new interface or a changed MAC address, as after a bond failover. */
static void handle_link_change(struct sl_vip_proc_child *proc, struct sl_vip_proc_link *link)
{
    bool gets_v4 = false;
    for (struct sl_vip_proc_group *g = proc->groups; g < proc->groups + SL_GROUPS_MAX; g++) {
        for (uint32_t i = 0; i < sl_vip_proc_vip_count(g); i++) {
            if (sl_vip_proc_vip_link(g, i) != &link->info)
                continue;
            gets_v4 |= g->options->assign && !g->options->vips.all[i].is_v6;
            g->renew_ns = g->announce_ns = 0;
            g->announcements = 0;
        }
    }
    if (gets_v4)
        enable_promotion(proc, link);
}

static void refresh_link(struct sl_vip_proc_child *proc, struct sl_vip_proc_link *link)
{
    const struct sl_vip_link before = link->info;
    sl_vip_link_refresh(&link->info, proc->netlink);
    link->has_fence &= link->info.index == before.index;
    if (link->info.index != before.index ||
        memcmp(link->info.mac, before.mac, sizeof(before.mac)) != 0)
        handle_link_change(proc, link);
    /* A failed attach generates netlink events, which must not trigger an immediate retry. */
    const bool may_try =
        link->problem != SL_VIP_PROC_FENCE_REFUSED || proc->now_ns >= link->held_ns;
    if (link->info.index == 0 || !link->needs_fence)
        link->problem = SL_VIP_PROC_OK;
    else if (!link->info.is_ethernet && !link->info.is_loopback)
        set_link_problem(proc, link, SL_VIP_PROC_NOT_ETHERNET, 0);
    else if (may_try)
        ensure_fence_attached(proc, link);
    link->lacks_ipv6 =
        link->needs_ipv6 && sl_address_is_ipv6_disabled(proc->netlink, link->info.index);
    const uint64_t interval_ns = link->lacks_ipv6 ? SL_VIP_PROC_TICK_NS : POLL_INTERVAL_NS;
    link->due_ns = link->held_ns > proc->now_ns ? link->held_ns : proc->now_ns + interval_ns;
}

static int log_link_problem(const struct sl_vip_proc_link *link)
{
    if (link->problem == SL_VIP_PROC_NOT_ETHERNET)
        SL_LOG(SL_LOG_ERROR,
               "[group]: interface %s is not Ethernet, and the VIP fence supports only Ethernet; "
               "choose another interface",
               link->info.name);
    else
        SL_LOG(SL_LOG_ERROR,
               "[group]: cannot attach the fence to interface %s: %s; load the sch_ingress and "
               "cls_bpf "
               "kernel modules, and remove any `ingress` qdisc (see `tc qdisc show dev %s`)",
               link->info.name, strerror(link->error), link->info.name);
    return -EIO;
}

int sl_vip_proc_links_start(struct sl_vip_proc_child *proc)
{
    uint32_t fenced[SL_VIP_PROC_LINKS_MAX], count = 0;
    /*
     * Remove a previous run's VIPs before replacing its fence, because the new one may not cover
     * them.
     */
    if (proc->node.has_fence)
        (void)sl_address_remove_all(proc->netlink);
    for (struct sl_vip_proc_link *link = proc->links; link < proc->links + proc->link_count;
         link++) {
        refresh_link(proc, link);
        if (link->problem > SL_VIP_PROC_FENCE_NOT_FIRST)
            return log_link_problem(link);
        if (link->has_fence)
            fenced[count++] = link->info.index;
    }
    sl_vip_proc_conflicts_update_links(proc);
    int result = proc->node.has_fence ? sl_fence_remove_vips_and_filters(fenced, count) : 0;
    return result < 0 ? sl_vip_proc_log_fence_error(result) : 0;
}

void sl_vip_proc_links_prepare(struct sl_vip_proc_child *proc, const struct sl_vip_proc_group *g)
{
    for (uint32_t i = 0; i < g->link_count; i++)
        refresh_link(proc, g->links[i]);
    for (uint32_t i = 0; i < sl_vip_proc_vip_count(g); i++) {
        if (g->options->assign && !g->options->vips.all[i].is_v6)
            enable_promotion(proc, g->links[sl_vip_proc_vip_link_index(g, i)]);
    }
}

void sl_vip_proc_links_restore(const struct sl_vip_proc_child *proc)
{
    for (const struct sl_vip_proc_link *link = proc->links; link < proc->links + proc->link_count;
         link++) {
        if (link->added_qdisc_ifindex != 0)
            sl_filter_remove_empty_qdisc(proc->netlink, link->added_qdisc_ifindex);
        if (link->enabled_promotion_ifindex != 0)
            (void)sl_address_set_promote_secondaries(proc->netlink, link->enabled_promotion_ifindex,
                                                     false);
    }
}

static void schedule_vip_renewal(struct sl_vip_proc_child *proc, uint64_t after_ns)
{
    for (struct sl_vip_proc_group *g = proc->groups; g < proc->groups + SL_GROUPS_MAX; g++) {
        if (g->renew_ns > proc->now_ns + after_ns)
            g->renew_ns = proc->now_ns + after_ns;
    }
}

/* Link, address, and filter messages all have the ifindex at the same offset. */
static_assert(offsetof(struct ifinfomsg, ifi_index) == offsetof(struct tcmsg, tcm_ifindex) &&
                  offsetof(struct ifinfomsg, ifi_index) == offsetof(struct ifaddrmsg, ifa_index),
              "the ifindex offsets must match");

struct event_batch {
    struct sl_vip_proc_child *process;
    /*
     * IPv4 VIPs in whose subnet the host has just gained a secondary address, which should become
     * the primary address instead. Unused entries have link 0.
     */
    struct sl_link_address vips_to_demote[SL_FAMILY_VIPS];
};

static void handle_new_address(struct event_batch *event_batch, const struct nlmsghdr *message)
{
    struct sl_link_address *entry = event_batch->vips_to_demote; /* one for each IPv4 VIP */
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        const struct sl_vip_proc_group *g = &event_batch->process->groups[i];
        struct sl_link_address vips[SL_GROUP_VIPS];
        const uint32_t count = sl_vip_proc_group_addresses(g, vips);
        for (uint32_t n = 0; n < count; n++) {
            if (g->options->vips.all[n].is_v6)
                continue;
            if (sl_address_is_foreign_secondary(message, &vips[n])) {
                *entry = vips[n];
                return; /* one VIP per subnet is enough */
            }
            entry++;
        }
    }
}

/* Another program may keep a VIP on any interface, and the kernel may stop using it. */
static void handle_external_vip_change(struct sl_vip_proc_child *proc,
                                       const struct nlmsghdr *message)
{
    for (struct sl_vip_proc_group *g = proc->groups; g < proc->groups + SL_GROUPS_MAX; g++) {
        struct sl_link_address vips[SL_GROUP_VIPS];
        const uint32_t count = sl_vip_proc_group_addresses(g, vips);
        for (uint32_t i = 0; i < count; i++) {
            if (!g->options->assign && sl_address_message_has_ip(message, vips[i].ip))
                g->renew_ns = 0;
        }
    }
}

static void handle_netlink_event(void *context, const struct nlmsghdr *message)
{
    struct event_batch *event_batch = context;
    struct sl_vip_proc_child *proc = event_batch->process;
    const struct ifaddrmsg *fixed = mnl_nlmsg_get_payload(message);
    if (message->nlmsg_type == RTM_NEWADDR && proc->node.has_fence)
        handle_new_address(event_batch, message);
    if (mnl_nlmsg_get_payload_len(message) < sizeof(*fixed))
        return;
    const bool is_address =
        message->nlmsg_type == RTM_NEWADDR || message->nlmsg_type == RTM_DELADDR;
    if (is_address)
        handle_external_vip_change(proc, message);
    /* Such an address can be the source of probes. */
    const bool needs_refresh = !is_address || sl_address_is_foreign_ipv4(message);
    for (struct sl_vip_proc_link *link = proc->links; link < proc->links + proc->link_count;
         link++) {
        if (message->nlmsg_type == RTM_DELADDR && link->info.index == fixed->ifa_index)
            schedule_vip_renewal(proc, RESTORE_AFTER_NS);
        if (needs_refresh && (link->info.index == fixed->ifa_index || link->info.index == 0))
            link->due_ns = 0;
    }
}

void sl_vip_proc_links_read_events(struct sl_vip_proc_child *proc)
{
    struct event_batch event_batch = {.process = proc};
    const int error =
        sl_netlink_read_notifications(proc->events, handle_netlink_event, &event_batch);
    for (uint32_t i = 0; i < SL_FAMILY_VIPS; i++) {
        if (event_batch.vips_to_demote[i].link != 0 &&
            sl_address_remove_primary_vips(proc->netlink, &event_batch.vips_to_demote[i]))
            schedule_vip_renewal(proc, 0);
    }
    if (error == 0)
        return;
    schedule_vip_renewal(proc, 0);
    for (uint32_t i = 0; i < proc->link_count; i++)
        proc->links[i].due_ns = 0;
}

void sl_vip_proc_links_poll(struct sl_vip_proc_child *proc)
{
    bool may_have_changed = false;
    for (struct sl_vip_proc_link *link = proc->links; link < proc->links + proc->link_count;
         link++) {
        if (proc->now_ns >= link->due_ns) {
            refresh_link(proc, link);
            may_have_changed = true;
        }
        sl_vip_proc_schedule_wakeup(proc, link->due_ns);
    }
    if (may_have_changed)
        sl_vip_proc_conflicts_update_links(proc);
}
