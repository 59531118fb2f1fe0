/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Pings the groups' tracked addresses. On a standby, an address starts as down. It comes up after
 * one reply if no ping has been lost yet, and otherwise after HYSTERESIS_PINGS consecutive replies.
 */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include "lib/base/macros.h"

/*
 * Hysteresis that prevents a failover when the tracked address is down for all nodes, which ping it
 * at different times. A standby considers the address down from its first lost ping until it gets
 * this many replies. The VIP's owner does so only after this many lost pings.
 */
#define HYSTERESIS_PINGS 3

/*
 * Maximum interval until the address first comes up. The first pings after a boot are often lost,
 * and a node that cannot reach its peer does not serve without the address.
 */
#define STARTUP_INTERVAL_NS SL_SECOND_NS

static bool is_same_check(const struct sl_vip_proc_check *a, const struct sl_vip_proc_check *b)
{
    if (a->interval_ns != b->interval_ns)
        return false;
    return sl_ip_equal(&a->gateway, &b->gateway) && a->link == b->link;
}

struct sl_vip_proc_check *sl_vip_proc_add_tracked_ip(struct sl_vip_proc_child *proc,
                                                     const struct sl_vip_proc_group *g,
                                                     const struct sl_endpoint *gateway)
{
    const struct sl_vip_proc_check wanted = {.gateway = *gateway,
                                             .link = sl_ip_is_link_local(gateway->ip) ? g->links[0]
                                                                                      : NULL,
                                             .users = 1,
                                             .replies_needed = 1,
                                             .interval_ns = g->options->track_interval_ns,
                                             .failures = HYSTERESIS_PINGS};
    struct sl_vip_proc_check *const end = proc->checks + proc->check_count, *vacant = end;
    for (struct sl_vip_proc_check *check = proc->checks; check < end; check++) {
        if (check->users == 0) {
            vacant = check;
        } else if (is_same_check(check, &wanted)) {
            check->users++;
            return check;
        }
    }
    proc->check_count += vacant == end;
    *vacant = wanted;
    sl_ping_open(&vacant->ping);
    return vacant;
}

void sl_vip_proc_release_tracked_ip(struct sl_vip_proc_check *check)
{
    if (--check->users > 0)
        return;
    sl_ping_close(&check->ping);
    check->is_pending = false;
    check->due_ns = UINT64_MAX;
}

uint32_t sl_vip_proc_get_ping_fds(const struct sl_vip_proc_child *proc, struct pollfd *fds)
{
    uint32_t count = 0;
    for (const struct sl_vip_proc_check *check = proc->checks;
         check < proc->checks + proc->check_count; check++) {
        if (check->is_pending)
            fds[count++] = (struct pollfd){
                .fd = sl_endpoint_is_v4(&check->gateway) ? check->ping.v4_fd : check->ping.v6_fd,
                .events = POLLIN};
    }
    return count;
}

bool sl_vip_proc_is_tracked_ip_down(const struct sl_vip_proc_check *check, bool is_owner)
{
    return is_owner ? check->failures >= HYSTERESIS_PINGS : check->replies_needed > 0;
}

/* The first lost ping leaves within one interval. The last second allows for a busy host. */
uint64_t sl_vip_proc_tracking_delay_ns(const struct sl_options_group *group)
{
    return (HYSTERESIS_PINGS + 1) * group->track_interval_ns + SL_SECOND_NS;
}

static uint64_t ping_interval_ns(const struct sl_vip_proc_check *check)
{
    return check->has_come_up ? check->interval_ns
                              : SL_MIN(check->interval_ns, STARTUP_INTERVAL_NS);
}

void sl_vip_proc_poll_tracked_ips(struct sl_vip_proc_child *proc)
{
    for (struct sl_vip_proc_check *check = proc->checks; check < proc->checks + proc->check_count;
         check++) {
        if (check->is_pending && sl_ping_has_reply(&check->ping, &check->gateway, proc->now_ns)) {
            check->is_pending = false;
            check->failures = 0;
            check->replies_needed -= check->replies_needed > 0;
            check->has_come_up |= check->replies_needed == 0;
        }
        if (check->is_pending && proc->now_ns >= check->due_ns) {
            check->failures += check->failures < UINT32_MAX;
            check->replies_needed = HYSTERESIS_PINGS;
        }
        if (proc->now_ns >= check->due_ns) {
            check->is_pending = true;
            check->due_ns = proc->now_ns + ping_interval_ns(check);
            check->ping.link = check->link != NULL ? check->link->info.index : 0;
            sl_ping_send(&check->ping, &check->gateway, proc->now_ns);
        }
        sl_vip_proc_schedule_wakeup(proc, check->due_ns);
    }
}
