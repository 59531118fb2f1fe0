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
 * programs attached to the tcx hook.
 */
#define POLL_INTERVAL_NS (10 * SL_VIP_PROC_TICK_NS)
/*
 * Delay before restoring a removed VIP. `ip address flush`, which ifdown runs, fails if addresses
 * reappear too quickly.
 */
#define RESTORE_AFTER_NS 100000000ull

struct sl_vip_proc_link *sl_vip_proc_links_add(struct sl_vip_proc_child *p, const char *name,
                                               bool needs_fence)
{
    struct sl_vip_proc_link *l = p->links;
    while (l < p->links + p->link_count && strcmp(l->info.name, name) != 0)
        l++;
    p->link_count += l == p->links + p->link_count;
    memcpy(l->info.name, name, sizeof(l->info.name));
    l->needs_fence |= needs_fence;
    return l;
}

static void set_link_problem(const struct sl_vip_proc_child *p, struct sl_vip_proc_link *l,
                             enum sl_vip_proc_problem problem, int error)
{
    l->problem = problem;
    l->error = -error;
    l->held_ns = p->now_ns + SL_VIP_PROC_TICK_NS;
}

/*
 * Reattach a missing fence immediately. The node still releases its groups, because whatever
 * removed the fence may do so again.
 */
static void ensure_fence(struct sl_vip_proc_child *p, struct sl_vip_proc_link *l)
{
    enum sl_filter_state state =
        sl_filter_find_fence_position(p->netlink, l->info.index, &p->fence).state;
    if (state == SL_FILTER_MISSING && l->has_fence)
        set_link_problem(p, l, SL_VIP_PROC_FENCE_LOST, 0);
    if (state != SL_FILTER_FIRST) {
        if (sl_filter_create_qdisc(p->netlink, l->info.index))
            l->added_qdisc_on = l->info.index;
        int error = sl_filter_attach(p->netlink, l->info.index, &p->fence);
        state = sl_filter_find_fence_position(p->netlink, l->info.index, &p->fence).state;
        if (error != 0 || state == SL_FILTER_MISSING)
            set_link_problem(p, l, SL_VIP_PROC_FENCE_REFUSED, error != 0 ? error : -ENOENT);
    }
    l->has_fence = state != SL_FILTER_MISSING;
    if (p->now_ns >= l->held_ns)
        l->problem = state == SL_FILTER_BEHIND ? SL_VIP_PROC_FENCE_NOT_FIRST : SL_VIP_PROC_OK;
}

/* Handle a new interface or a changed MAC address, as after a bond failover. */
static void handle_link_change(struct sl_vip_proc_child *p, struct sl_vip_proc_link *l)
{
    bool gets_v4 = false;
    for (struct sl_vip_proc_group *g = p->groups; g < p->groups + SL_OWNER_GROUPS_MAX; g++) {
        if (g->links[0] != l)
            continue;
        gets_v4 |= g->options->assign && g->options->v4.set;
        g->renew_ns = g->announce_ns = 0;
        g->announcements = 0;
    }
    if (!gets_v4 || !l->info.is_ethernet)
        return;
    if (!sl_address_promotes_secondaries(p->netlink, l->info.index))
        l->enabled_promotion_on = l->info.index;
    (void)sl_address_set_promote_secondaries(p->netlink, l->info.index, true);
}

static void refresh_link(struct sl_vip_proc_child *p, struct sl_vip_proc_link *l)
{
    const struct sl_vip_link before = l->info;
    sl_vip_link_refresh(&l->info, p->netlink);
    l->has_fence &= l->info.index == before.index;
    if (l->info.index != before.index || memcmp(l->info.mac, before.mac, sizeof(before.mac)) != 0)
        handle_link_change(p, l);
    /* A failed attach generates netlink events, which must not trigger an immediate retry. */
    const bool may_try = l->problem != SL_VIP_PROC_FENCE_REFUSED || p->now_ns >= l->held_ns;
    if (l->info.index == 0 || !l->needs_fence)
        l->problem = SL_VIP_PROC_OK;
    else if (!l->info.is_ethernet && !l->info.is_loopback)
        set_link_problem(p, l, SL_VIP_PROC_NOT_ETHERNET, 0);
    else if (may_try)
        ensure_fence(p, l);
    l->due_ns = l->held_ns > p->now_ns ? l->held_ns : p->now_ns + POLL_INTERVAL_NS;
}

static int log_link_problem(const struct sl_vip_proc_link *l)
{
    if (l->problem == SL_VIP_PROC_NOT_ETHERNET)
        SL_LOG(SL_LOG_ERROR,
               "[vip]: interface %s is not Ethernet, and the VIP fence supports only Ethernet; "
               "choose another interface",
               l->info.name);
    else
        SL_LOG(
            SL_LOG_ERROR,
            "[vip]: cannot attach the fence to interface %s: %s; load the sch_ingress and cls_bpf "
            "kernel modules, and remove any `ingress` qdisc (see `tc qdisc show dev %s`)",
            l->info.name, strerror(l->error), l->info.name);
    return -EIO;
}

int sl_vip_proc_links_start(struct sl_vip_proc_child *p)
{
    uint32_t fenced[SL_VIP_PROC_LINKS_MAX], count = 0;
    /*
     * Remove a previous run's VIPs before replacing its fence, because the new one may not cover
     * them.
     */
    if (sl_vip_proc_has_fence(p->options))
        (void)sl_address_remove_all(p->netlink);
    for (struct sl_vip_proc_link *l = p->links; l < p->links + p->link_count; l++) {
        refresh_link(p, l);
        if (l->problem > SL_VIP_PROC_FENCE_NOT_FIRST)
            return log_link_problem(l);
        if (l->has_fence)
            fenced[count++] = l->info.index;
    }
    int result =
        sl_vip_proc_has_fence(p->options) ? sl_fence_remove_vips_and_filters(fenced, count) : 0;
    return result < 0 ? sl_vip_proc_log_fence_error(result) : 0;
}

void sl_vip_proc_links_restore(const struct sl_vip_proc_child *p)
{
    for (const struct sl_vip_proc_link *l = p->links; l < p->links + p->link_count; l++) {
        if (l->added_qdisc_on != 0)
            sl_filter_remove_empty_qdisc(p->netlink, l->added_qdisc_on);
        if (l->enabled_promotion_on != 0)
            (void)sl_address_set_promote_secondaries(p->netlink, l->enabled_promotion_on, false);
    }
}

static void renew_addresses(struct sl_vip_proc_child *p, uint64_t after_ns)
{
    for (struct sl_vip_proc_group *g = p->groups; g < p->groups + SL_OWNER_GROUPS_MAX; g++) {
        if (g->renew_ns > p->now_ns + after_ns)
            g->renew_ns = p->now_ns + after_ns;
    }
}

/* Link, address, and filter messages all have the ifindex at the same offset. */
_Static_assert(offsetof(struct ifinfomsg, ifi_index) == offsetof(struct tcmsg, tcm_ifindex) &&
                   offsetof(struct ifinfomsg, ifi_index) == offsetof(struct ifaddrmsg, ifa_index),
               "the ifindex offsets must match");

struct event_batch {
    struct sl_vip_proc_child *process;
    /*
     * IPv4 VIPs in whose subnet the host has just gained a secondary address, which should become
     * the primary address instead. Unused entries have link 0.
     */
    struct sl_link_address ahead[SL_OWNER_GROUPS_MAX];
};

static void handle_new_address(struct event_batch *event_batch, const struct nlmsghdr *message)
{
    for (uint32_t i = 0; i < SL_OWNER_GROUPS_MAX; i++) {
        const struct sl_vip_proc_group *g = &event_batch->process->groups[i];
        struct sl_link_address ours[2];
        if (sl_vip_proc_group_addresses(g, ours) > 0 && g->options->v4.set &&
            sl_address_is_foreign_secondary(message, &ours[0])) {
            event_batch->ahead[i] = ours[0];
            return; /* one group per subnet is enough */
        }
    }
}

static void handle_netlink_event(void *context, const struct nlmsghdr *message)
{
    struct event_batch *event_batch = context;
    struct sl_vip_proc_child *p = event_batch->process;
    const struct ifaddrmsg *fixed = mnl_nlmsg_get_payload(message);
    if (message->nlmsg_type == RTM_NEWADDR && sl_vip_proc_has_fence(p->options))
        handle_new_address(event_batch, message);
    if (message->nlmsg_type == RTM_NEWADDR || mnl_nlmsg_get_payload_len(message) < sizeof(*fixed))
        return;
    for (struct sl_vip_proc_link *l = p->links; l < p->links + p->link_count; l++) {
        if (message->nlmsg_type == RTM_DELADDR && l->info.index == fixed->ifa_index)
            renew_addresses(p, RESTORE_AFTER_NS);
        else if (l->info.index == fixed->ifa_index || l->info.index == 0)
            l->due_ns = 0;
    }
}

void sl_vip_proc_links_read_events(struct sl_vip_proc_child *p)
{
    struct event_batch event_batch = {.process = p};
    const int error = sl_netlink_read_notifications(p->events, handle_netlink_event, &event_batch);
    for (uint32_t i = 0; i < SL_OWNER_GROUPS_MAX; i++) {
        if (event_batch.ahead[i].link != 0 &&
            sl_address_yield_primary(p->netlink, &event_batch.ahead[i]))
            renew_addresses(p, 0);
    }
    if (error == 0)
        return;
    renew_addresses(p, 0);
    for (uint32_t i = 0; i < p->link_count; i++)
        p->links[i].due_ns = 0;
}

void sl_vip_proc_links_poll(struct sl_vip_proc_child *p)
{
    for (struct sl_vip_proc_link *l = p->links; l < p->links + p->link_count; l++) {
        if (p->now_ns >= l->due_ns)
            refresh_link(p, l);
        sl_vip_proc_wake_at(p, l->due_ns);
    }
}
