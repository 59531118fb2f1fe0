/* SPDX-License-Identifier: BSD-3-Clause */
/* The interfaces of the groups, and the fence on them. */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <string.h>

#include "ports/modules/lease/fence/address.h"
#include "ports/modules/lease/fence/fence.h"
#include "ports/os/log.h"
#include "ports/os/netlink.h"

/* The kernel reports most changes at once. Programs on the tcx hook come without news. */
#define LOOK_EVERY_NS    (10 * SL_VIP_PROC_TICK_NS)
/* `ip address flush`, which ifdown runs, fails if addresses come back while it works. */
#define RESTORE_AFTER_NS 100000000ull

struct sl_vip_proc_link *sl_vip_proc_links_add(struct sl_vip_proc_child *p, const char *name,
                                               bool needs_fence)
{
    struct sl_vip_proc_link *l = p->links;
    while (l < p->links + p->link_count && strcmp(l->is.name, name) != 0)
        l++;
    p->link_count += l == p->links + p->link_count;
    memcpy(l->is.name, name, sizeof(l->is.name));
    l->needs_fence |= needs_fence;
    return l;
}

static void hold(const struct sl_vip_proc_child *p, struct sl_vip_proc_link *l,
                 enum sl_vip_proc_problem problem, int error)
{
    l->problem = problem;
    l->error = -error;
    l->held_ns = p->now_ns + SL_VIP_PROC_TICK_NS;
}

/* A fence that has vanished is back at once. The node still gives its groups up, because whatever
 * removed the fence may do so again. */
static void keep_fence(struct sl_vip_proc_child *p, struct sl_vip_proc_link *l)
{
    enum sl_filter_state state = sl_filter_find(p->netlink, l->is.index, &p->fence).state;
    if (state == SL_FILTER_MISSING && l->has_fence)
        hold(p, l, SL_VIP_PROC_FENCE_LOST, 0);
    if (state != SL_FILTER_FIRST) {
        if (sl_filter_create_qdisc(p->netlink, l->is.index))
            l->added_qdisc_on = l->is.index;
        int error = sl_filter_attach(p->netlink, l->is.index, &p->fence);
        state = sl_filter_find(p->netlink, l->is.index, &p->fence).state;
        if (error != 0 || state == SL_FILTER_MISSING)
            hold(p, l, SL_VIP_PROC_FENCE_REFUSED, error != 0 ? error : -ENOENT);
    }
    l->has_fence = state != SL_FILTER_MISSING;
    if (p->now_ns >= l->held_ns)
        l->problem = state == SL_FILTER_BEHIND ? SL_VIP_PROC_BEHIND : SL_VIP_PROC_FINE;
}

/* The interface is new, or has another MAC address, as after a bond's change of its active port. */
static void follow_change(struct sl_vip_proc_child *p, struct sl_vip_proc_link *l)
{
    bool gets_v4 = false;
    for (struct sl_vip_proc_group *g = p->groups; g < p->groups + SL_OWNER_GROUPS_MAX; g++) {
        if (g->links[0] != l)
            continue;
        gets_v4 |= g->options->assign && g->options->v4.set;
        g->renew_ns = g->announce_ns = 0;
        g->announcements = 0;
    }
    if (!gets_v4 || !l->is.is_ethernet)
        return;
    if (!sl_address_promotes_secondaries(p->netlink, l->is.index))
        l->enabled_promotion_on = l->is.index;
    (void)sl_address_spare_others(p->netlink, l->is.index, true);
}

static void look(struct sl_vip_proc_child *p, struct sl_vip_proc_link *l)
{
    const struct sl_served_link before = l->is;
    sl_served_link_read(&l->is, p->netlink);
    l->has_fence &= l->is.index == before.index;
    if (l->is.index != before.index || memcmp(l->is.mac, before.mac, sizeof(before.mac)) != 0)
        follow_change(p, l);
    /* An attempt that fails causes news itself, which must not start the next one. */
    const bool may_try = l->problem != SL_VIP_PROC_FENCE_REFUSED || p->now_ns >= l->held_ns;
    if (l->is.index == 0 || !l->needs_fence)
        l->problem = SL_VIP_PROC_FINE;
    else if (!l->is.is_ethernet && !l->is.is_loopback)
        hold(p, l, SL_VIP_PROC_NOT_ETHERNET, 0);
    else if (may_try)
        keep_fence(p, l);
    l->due_ns = l->held_ns > p->now_ns ? l->held_ns : p->now_ns + LOOK_EVERY_NS;
}

static int refuse(const struct sl_vip_proc_link *l)
{
    if (l->problem == SL_VIP_PROC_NOT_ETHERNET)
        SL_LOG(SL_LOG_ERROR,
               "[vip]: interface %s has no Ethernet frames, which the fence needs; name another "
               "interface",
               l->is.name);
    else
        SL_LOG(SL_LOG_ERROR,
               "[vip]: cannot put the fence on interface %s: %s; it needs the kernel's modules "
               "sch_ingress and cls_bpf, and no discipline `ingress` (`tc qdisc show dev %s`)",
               l->is.name, strerror(l->error), l->is.name);
    return -EIO;
}

int sl_vip_proc_links_start(struct sl_vip_proc_child *p)
{
    uint32_t fenced[SL_VIP_PROC_LINKS_MAX], count = 0;
    /* The new fence may not know an earlier life's addresses, so they go before the old fence. */
    if (sl_vip_proc_has_fence(p->options))
        (void)sl_address_remove_all(p->netlink);
    for (struct sl_vip_proc_link *l = p->links; l < p->links + p->link_count; l++) {
        look(p, l);
        if (l->problem > SL_VIP_PROC_BEHIND)
            return refuse(l);
        if (l->has_fence)
            fenced[count++] = l->is.index;
    }
    int result = sl_vip_proc_has_fence(p->options) ? sl_fence_sweep(fenced, count) : 0;
    return result < 0 ? sl_vip_proc_refuse_fence(result) : 0;
}

void sl_vip_proc_links_restore(const struct sl_vip_proc_child *p)
{
    for (const struct sl_vip_proc_link *l = p->links; l < p->links + p->link_count; l++) {
        if (l->added_qdisc_on != 0)
            sl_filter_remove_empty_qdisc(p->netlink, l->added_qdisc_on);
        if (l->enabled_promotion_on != 0)
            (void)sl_address_spare_others(p->netlink, l->enabled_promotion_on, false);
    }
}

static void renew_addresses(struct sl_vip_proc_child *p, uint64_t after_ns)
{
    for (struct sl_vip_proc_group *g = p->groups; g < p->groups + SL_OWNER_GROUPS_MAX; g++) {
        if (g->renew_ns > p->now_ns + after_ns)
            g->renew_ns = p->now_ns + after_ns;
    }
}

/* The messages about links, addresses and filters all have the interface's index at one offset. */
_Static_assert(offsetof(struct ifinfomsg, ifi_index) == offsetof(struct tcmsg, tcm_ifindex) &&
                   offsetof(struct ifinfomsg, ifi_index) == offsetof(struct ifaddrmsg, ifa_index),
               "one offset");

struct news {
    struct sl_vip_proc_child *process;
    /* The groups' addresses that may have to make way for a new one; the others have link 0. */
    struct sl_link_address ahead[SL_OWNER_GROUPS_MAX];
};

static void note_address(struct news *news, const struct nlmsghdr *message)
{
    for (uint32_t i = 0; i < SL_OWNER_GROUPS_MAX; i++) {
        const struct sl_vip_proc_group *g = &news->process->groups[i];
        struct sl_link_address ours[2];
        if (sl_vip_proc_group_addresses(g, ours) > 0 && g->options->v4.set &&
            sl_address_may_be_behind(message, &ours[0])) {
            news->ahead[i] = ours[0];
            return; /* one group stands for all of its network */
        }
    }
}

static void note(void *context, const struct nlmsghdr *message)
{
    struct news *news = context;
    struct sl_vip_proc_child *p = news->process;
    const struct ifaddrmsg *fixed = mnl_nlmsg_get_payload(message);
    if (message->nlmsg_type == RTM_NEWADDR && sl_vip_proc_has_fence(p->options))
        note_address(news, message);
    if (message->nlmsg_type == RTM_NEWADDR || mnl_nlmsg_get_payload_len(message) < sizeof(*fixed))
        return;
    for (struct sl_vip_proc_link *l = p->links; l < p->links + p->link_count; l++) {
        if (message->nlmsg_type == RTM_DELADDR && l->is.index == fixed->ifa_index)
            renew_addresses(p, RESTORE_AFTER_NS);
        else if (l->is.index == fixed->ifa_index || l->is.index == 0)
            l->due_ns = 0;
    }
}

void sl_vip_proc_links_take_news(struct sl_vip_proc_child *p)
{
    struct news news = {.process = p};
    const int error = sl_netlink_take_news(p->news, note, &news);
    for (uint32_t i = 0; i < SL_OWNER_GROUPS_MAX; i++) {
        if (news.ahead[i].link != 0 && sl_address_make_way(p->netlink, &news.ahead[i]))
            renew_addresses(p, 0);
    }
    if (error == 0)
        return;
    renew_addresses(p, 0);
    for (uint32_t i = 0; i < p->link_count; i++)
        p->links[i].due_ns = 0;
}

void sl_vip_proc_links_turn(struct sl_vip_proc_child *p)
{
    for (struct sl_vip_proc_link *l = p->links; l < p->links + p->link_count; l++) {
        if (p->now_ns >= l->due_ns)
            look(p, l);
        sl_vip_proc_wake_at(p, l->due_ns);
    }
}
