/* SPDX-License-Identifier: BSD-3-Clause */
/* The search for other hosts that answer for a served address, one group at a time. A filter in the
 * kernel picks their answers, and the mover learns only the sender: it reads no byte of a frame. */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <string.h>

#include <linux/filter.h>

#include "lib/base/bytes.h"

#define ANSWERS_MAX 16 /* more than a listener's buffer holds */

#define REQUIRE(size, at, value)                                                               \
    BPF_STMT(BPF_LD | BPF_ABS | (size), at), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0), \
        BPF_STMT(BPF_RET | BPF_K, 0)

/* Accepts only ARP whose sender is `ip`, or neighbor advertisements whose target is. */
static bool listen_for(int listener, bool is_v6, const uint8_t *ip)
{
    struct sock_filter v4[] = {REQUIRE(BPF_W, 14, sl_be32_load(ip)), BPF_STMT(BPF_RET | BPF_K, 1)};
    struct sock_filter v6[] = {REQUIRE(BPF_B, 6, IPPROTO_ICMPV6),
                               REQUIRE(BPF_B, 40, ND_NEIGHBOR_ADVERT),
                               REQUIRE(BPF_W, 48, sl_be32_load(ip)),
                               REQUIRE(BPF_W, 52, sl_be32_load(ip + 4)),
                               REQUIRE(BPF_W, 56, sl_be32_load(ip + 8)),
                               REQUIRE(BPF_W, 60, sl_be32_load(ip + 12)),
                               BPF_STMT(BPF_RET | BPF_K, 1)};
    const struct sock_fprog filter = {(is_v6 ? sizeof(v6) : sizeof(v4)) / sizeof(v4[0]),
                                      is_v6 ? v6 : v4};
    return setsockopt(listener, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0;
}

int sl_vip_proc_conflicts_open(struct sl_vip_proc_child *p)
{
    const int least_bytes = 0;
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        for (uint32_t i = 0; i < p->options->ownership.group_count; i++) {
            const struct sl_options_group *o = &p->options->groups[i];
            const struct sl_options_family *f = is_v6 ? &o->v6 : &o->v4;
            if (!f->set || !sl_group_is_fenced(o) || !sl_vip_proc_is_candidate(p->options, i))
                continue;
            const int fd =
                socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(is_v6 ? ETH_P_IPV6 : ETH_P_ARP));
            if (fd < 0 || !listen_for(fd, is_v6, f->address))
                return -errno;
            setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &least_bytes, sizeof(least_bytes));
            p->search.listeners[is_v6] = fd;
            break;
        }
    }
    return 0;
}

/* Linux answers ARP on each interface that is on the same switch. */
static bool is_this_machine(const struct sl_vip_proc_child *p, const uint8_t *mac)
{
    struct if_nameindex *all = if_nameindex();
    bool is = false;
    for (const struct if_nameindex *one = all; one != NULL && one->if_index != 0; one++) {
        struct sl_served_link link = {.index = 0};
        strncpy(link.name, one->if_name, sizeof(link.name) - 1);
        sl_served_link_read(&link, p->netlink);
        is |= memcmp(link.mac, mac, ETH_ALEN) == 0;
    }
    if (all != NULL)
        if_freenameindex(all);
    return is;
}

/* Empties a listener. Returns the MAC address of another host that has answered on `link`, or 0. */
static uint64_t take_answers(const struct sl_vip_proc_child *p, bool is_v6, uint32_t link)
{
    uint64_t mac = 0;
    for (int i = 0; i < ANSWERS_MAX; i++) {
        struct sockaddr_ll from;
        socklen_t bytes = sizeof(from);
        if (recvfrom(p->search.listeners[is_v6], &mac, 0, MSG_DONTWAIT, (struct sockaddr *)&from,
                     &bytes) < 0)
            break;
        if (mac == 0 && from.sll_ifindex == (int)link && !is_this_machine(p, from.sll_addr))
            memcpy(&mac, from.sll_addr, ETH_ALEN);
    }
    return mac;
}

static void ask(struct sl_vip_proc_child *p, const struct sl_vip_proc_group *g)
{
    const bool may_ask = g->serves && g->link_count > 0 && g->links[0]->is.is_ethernet;
    p->search.opening = may_ask ? g->openings : 0;
    for (int is_v6 = 0; is_v6 < 2 && may_ask; is_v6++) {
        const struct sl_options_family *f = is_v6 ? &g->options->v6 : &g->options->v4;
        if (!f->set)
            continue;
        if (!listen_for(p->search.listeners[is_v6], is_v6, f->address))
            p->search.opening = 0;
        take_answers(p, is_v6, 0);
        sl_served_link_ask(&g->links[0]->is, p->announcer, is_v6, f->address);
    }
}

void sl_vip_proc_conflicts_turn(struct sl_vip_proc_child *p)
{
    const uint32_t count = p->options->ownership.group_count;
    const struct sl_vip_proc_group *g = &p->groups[p->search.group];
    if (p->now_ns >= p->search.due_ns) {
        /* If the group was away meanwhile, its rightful owner has answered. */
        const bool has_stayed =
            g->serves && p->search.opening != 0 && p->search.opening == g->openings;
        uint64_t mac = 0;
        if (has_stayed && g->options->v4.set)
            mac = take_answers(p, false, g->links[0]->is.index);
        if (has_stayed && g->options->v6.set && mac == 0)
            mac = take_answers(p, true, g->links[0]->is.index);
        __atomic_store_n(&p->node.mailbox->conflicts[p->search.group], mac, __ATOMIC_RELAXED);
        p->search.group = (p->search.group + 1) % count;
        p->search.due_ns = p->now_ns + SL_VIP_PROC_SEARCH_NS / count;
        ask(p, &p->groups[p->search.group]);
    }
    sl_vip_proc_wake_at(p, p->search.due_ns);
}
