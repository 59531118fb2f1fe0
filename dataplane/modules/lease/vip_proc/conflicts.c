/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Duplicate VIP detection. Probes one VIP at a time with ARP or ND. A socket filter selects the
 * replies, and this privileged process reads only the sender's MAC address, never packet data.
 */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <string.h>

#include <linux/filter.h>

#include "lib/base/bytes.h"

/* Maximum replies read from a socket at a time. This is more than its receive buffer can hold. */
#define REPLIES_MAX 16

#define REQUIRE(size, at, value)                                                               \
    BPF_STMT(BPF_LD | BPF_ABS | (size), at), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0), \
        BPF_STMT(BPF_RET | BPF_K, 0)

/* Accept only ARP packets from `ip`, or neighbor advertisements for `ip`. */
static bool attach_reply_filter(int listener, bool is_v6, const uint8_t *ip)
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

/* Return the first fenced VIP of this family for which the node is a candidate, or NULL. */
static const struct sl_options_vip *find_fenced_vip(const struct sl_options *o, bool is_v6)
{
    for (uint32_t i = 0; i < o->ownership.group_count; i++) {
        const struct sl_options_vip *vip = sl_group_find_vip(&o->groups[i], is_v6, NULL);
        if (vip != NULL && sl_group_is_fenced(&o->groups[i]) && sl_vip_proc_is_candidate(o, i))
            return vip;
    }
    return NULL;
}

int sl_vip_proc_conflicts_open(struct sl_vip_proc_child *proc)
{
    const int min_bytes = 0;
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        const struct sl_options_vip *vip = find_fenced_vip(proc->options, is_v6);
        if (vip == NULL)
            continue;
        const int fd =
            socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(is_v6 ? ETH_P_IPV6 : ETH_P_ARP));
        if (fd < 0 || !attach_reply_filter(fd, is_v6, vip->address))
            return -errno;
        setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &min_bytes, sizeof(min_bytes));
        proc->search.listeners[is_v6] = fd;
    }
    return 0;
}

/* Linux replies to ARP on every interface attached to the same switch, so ignore local MACs. */
static bool is_local_mac(const struct sl_vip_proc_child *proc, const uint8_t *mac)
{
    struct if_nameindex *all = if_nameindex();
    bool found = false;
    for (const struct if_nameindex *one = all; one != NULL && one->if_index != 0; one++) {
        struct sl_vip_link link = {.index = 0};
        strncpy(link.name, one->if_name, sizeof(link.name) - 1);
        sl_vip_link_refresh(&link, proc->netlink);
        found |= memcmp(link.mac, mac, ETH_ALEN) == 0;
    }
    if (all != NULL)
        if_freenameindex(all);
    return found;
}

/* Drain a listener. Return the MAC address of another host that replied on `link`, or 0. */
static uint64_t drain_replies(const struct sl_vip_proc_child *proc, bool is_v6, uint32_t link)
{
    uint64_t mac = 0;
    for (int i = 0; i < REPLIES_MAX; i++) {
        struct sockaddr_ll from;
        socklen_t bytes = sizeof(from);
        if (recvfrom(proc->search.listeners[is_v6], &mac, 0, MSG_DONTWAIT, (struct sockaddr *)&from,
                     &bytes) < 0)
            break;
        if (mac == 0 && from.sll_ifindex == (int)link && !is_local_mac(proc, from.sll_addr))
            memcpy(&mac, from.sll_addr, ETH_ALEN);
    }
    return mac;
}

static void probe_next_vip(struct sl_vip_proc_child *proc)
{
    proc->search.vip++;
    while (proc->search.vip >= sl_vip_proc_vip_count(&proc->groups[proc->search.group])) {
        proc->search.group = (proc->search.group + 1) % SL_OWNER_GROUPS_MAX;
        proc->search.vip = 0;
    }
    const struct sl_vip_proc_group *g = &proc->groups[proc->search.group];
    const struct sl_options_vip *vip = &g->options->vips.all[proc->search.vip];
    const struct sl_vip_link *link = sl_vip_proc_vip_link(g, proc->search.vip);
    proc->search.acquisition = 0;
    if (!g->serves || !link->is_ethernet ||
        !attach_reply_filter(proc->search.listeners[vip->is_v6], vip->is_v6, vip->address))
        return;
    proc->search.acquisition = g->acquisitions;
    drain_replies(proc, vip->is_v6, 0);
    sl_vip_link_probe_duplicate(link, proc->announcer, vip->is_v6, vip->address);
}

/*
 * Count replies as conflicts only if this node has held the lease since it sent the probe.
 * Otherwise, they may come from a legitimate owner.
 */
static void publish_probe_result(const struct sl_vip_proc_child *proc)
{
    const struct sl_vip_proc_group *g = &proc->groups[proc->search.group];
    const uint32_t vip = proc->search.vip;
    uint64_t *shared = &proc->node.mailbox->conflicts[proc->search.group];
    const union sl_vip_conflict previous = {.word = __atomic_load_n(shared, __ATOMIC_RELAXED)};
    union sl_vip_conflict found = {.word = 0};
    if (g->serves && proc->search.acquisition != 0 && proc->search.acquisition == g->acquisitions)
        found.word = drain_replies(proc, g->options->vips.all[vip].is_v6,
                                   sl_vip_proc_vip_link(g, vip)->index);
    if (found.word != 0)
        found.vip = (uint8_t)vip;
    if (found.word != 0 || previous.vip == vip)
        __atomic_store_n(shared, found.word, __ATOMIC_RELAXED);
}

void sl_vip_proc_conflicts_poll(struct sl_vip_proc_child *proc)
{
    if (proc->search.vip_count == 0)
        return;
    if (proc->now_ns >= proc->search.due_ns) {
        publish_probe_result(proc);
        probe_next_vip(proc);
        proc->search.due_ns = proc->now_ns + SL_VIP_PROC_PROBE_NS / proc->search.vip_count;
    }
    sl_vip_proc_schedule_wakeup(proc, proc->search.due_ns);
}
