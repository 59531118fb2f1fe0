/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Pings the groups' tracked addresses. On a standby, an address starts as down. It comes up after
 * one reply if no ping has been lost yet, and otherwise after HYSTERESIS_PINGS consecutive replies.
 */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

/*
 * Hysteresis between candidates, which ping at different times. A standby considers the address
 * down from its first lost ping until it gets this many replies. The owner needs at least this many
 * losses. An outage that affects both therefore does not cause a failover.
 */
#define HYSTERESIS_PINGS 3

static bool is_same_check(const struct sl_vip_proc_check *a, const struct sl_vip_proc_check *b)
{
    if (a->interval_ns != b->interval_ns || a->failures_max != b->failures_max)
        return false;
    return sl_ip_equal(&a->gateway, &b->gateway) && a->link == b->link;
}

struct sl_vip_proc_check *sl_vip_proc_checks_add(struct sl_vip_proc_child *p,
                                                 const struct sl_vip_proc_group *g,
                                                 const struct sl_endpoint *gateway)
{
    struct sl_vip_proc_check *c = &p->checks[p->check_count];
    *c = (struct sl_vip_proc_check){.gateway = *gateway,
                                    .link = sl_ip_is_link_local(gateway->ip) ? g->links[0] : NULL,
                                    .replies_needed = 1,
                                    .interval_ns = g->options->track_interval_ns,
                                    .failures = g->options->track_fall,
                                    .failures_max = g->options->track_fall};
    for (uint32_t i = 0; i < p->check_count; i++) {
        if (is_same_check(&p->checks[i], c))
            return &p->checks[i];
    }
    sl_ping_open(&c->ping);
    p->check_count++;
    return c;
}

uint32_t sl_vip_proc_checks_fds(const struct sl_vip_proc_child *p, struct pollfd *fds)
{
    uint32_t count = 0;
    for (const struct sl_vip_proc_check *c = p->checks; c < p->checks + p->check_count; c++) {
        if (c->is_pending)
            fds[count++] = (struct pollfd){.fd = sl_endpoint_is_v4(&c->gateway) ? c->ping.v4_fd
                                                                                : c->ping.v6_fd,
                                           .events = POLLIN};
    }
    return count;
}

bool sl_vip_proc_is_check_failing(const struct sl_vip_proc_check *c, bool is_owner)
{
    return is_owner ? c->failures >= c->failures_max && c->failures >= HYSTERESIS_PINGS
                    : c->replies_needed > 0;
}

void sl_vip_proc_checks_poll(struct sl_vip_proc_child *p)
{
    for (struct sl_vip_proc_check *c = p->checks; c < p->checks + p->check_count; c++) {
        if (c->is_pending && sl_ping_has_reply(&c->ping, &c->gateway, p->now_ns)) {
            c->is_pending = false;
            c->failures = 0;
            c->replies_needed -= c->replies_needed > 0;
        }
        if (c->is_pending && p->now_ns >= c->due_ns) {
            c->failures += c->failures < UINT32_MAX;
            c->replies_needed = HYSTERESIS_PINGS;
        }
        if (p->now_ns >= c->due_ns) {
            c->is_pending = true;
            c->due_ns = p->now_ns + c->interval_ns;
            c->ping.link = c->link != NULL ? c->link->info.index : 0;
            sl_ping_send(&c->ping, &c->gateway, p->now_ns);
        }
        sl_vip_proc_wake_at(p, c->due_ns);
    }
}
