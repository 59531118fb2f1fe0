/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Address probes (lib/modules/lease/address_probe.h) on kernel interfaces. The sockets are read
 * only before and after a probe, so that packets from the network never wake this privileged
 * process.
 */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <string.h>

#include <linux/filter.h>

#include "ports/modules/lease/probe_packet.h"
#include "ports/os/clocks.h"

/* Maximum packets read from a socket at a time. This is more than its receive buffer can hold. */
#define PACKETS_MAX 1024
/* Time to wait for answers. One that takes longer counts for the next probe. */
#define WAIT_NS     (10 * SL_MILLISECOND_NS)

#define LOAD(size, at)           BPF_STMT(BPF_LD | BPF_ABS | (size), at)
#define IF_EQUAL(value, yes, no) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, yes, no)
#define RETURN(bytes)            BPF_STMT(BPF_RET | BPF_K, bytes)

/* The start of each socket filter loads the last 32 bits of the address that a packet is about. */
static const struct sock_filter ARP_PROLOGUE[] = {
    LOAD(BPF_W, SL_ARP_SENDER_AT),
    IF_EQUAL(0, 0, 1),
    LOAD(BPF_W, SL_ARP_TARGET_AT),
};
static const struct sock_filter ND_PROLOGUE[] = {
    LOAD(BPF_B, SL_IPV6_PROTOCOL_AT),    IF_EQUAL(IPPROTO_ICMPV6, 0, 3),
    LOAD(BPF_B, SL_ND_TYPE_AT),          IF_EQUAL(ND_NEIGHBOR_ADVERT, 2, 0),
    IF_EQUAL(ND_NEIGHBOR_SOLICIT, 1, 0), RETURN(0),
    LOAD(BPF_W, SL_ND_TARGET_AT + 12),
};
#define FILTER_LENGTH_MAX (SL_COUNT_OF(ND_PROLOGUE) + 2 * SL_FAMILY_VIPS + 1)

/* Build a filter for this node's fenced VIPs of one family. Return its length, or 0 if it has none.
 */
static uint16_t build_filter(const struct sl_options *o, bool is_v6, struct sock_filter *code)
{
    const uint16_t start = is_v6 ? SL_COUNT_OF(ND_PROLOGUE) : SL_COUNT_OF(ARP_PROLOGUE);
    uint16_t length = start;
    memcpy(code, is_v6 ? ND_PROLOGUE : ARP_PROLOGUE, start * sizeof(*code));
    for (uint32_t i = 0; i < o->ownership.group_count; i++) {
        const struct sl_options_group *g = &o->groups[i];
        if (!g->probe || !sl_group_is_fenced(g) || !sl_vip_proc_is_candidate(o, i))
            continue;
        const uint8_t *ip;
        for (uint32_t n = 0; (ip = sl_vip_group_address(g, is_v6, n)) != NULL; n++) {
            code[length++] =
                (struct sock_filter)IF_EQUAL(sl_be32_load(ip + (is_v6 ? 12 : 0)), 0, 1);
            code[length++] = (struct sock_filter)RETURN(SL_PROBE_PACKET_BYTES);
        }
    }
    code[length] = (struct sock_filter)RETURN(0);
    return length > start ? length + 1 : 0;
}

int sl_vip_proc_conflicts_open(struct sl_vip_proc_child *proc)
{
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
        struct sock_filter code[FILTER_LENGTH_MAX];
        const struct sock_fprog filter = {build_filter(proc->options, is_v6, code), code};
        proc->listeners[is_v6] = -1;
        if (filter.len == 0)
            continue;
        const int fd =
            socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(is_v6 ? ETH_P_IPV6 : ETH_P_ARP));
        if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) != 0)
            return -errno;
        proc->listeners[is_v6] = fd;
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

static void record_packet(struct sl_vip_proc_probe *probe, const struct sl_vip_link *link,
                          enum sl_probe_packet_kind kind, const struct sl_endpoint *address,
                          const uint8_t *mac)
{
    if (kind == SL_PROBE_PACKET_PROBE) {
        probe->answer.is_awaited = true;
    } else if (probe->answer.mac == 0 ||
               memcmp(address->ip, probe->answered.ip, sizeof(address->ip)) <= 0) {
        probe->answer.mac = sl_mac_number(mac);
        probe->answer.own_mac = sl_mac_number(link->mac);
        probe->answered = *address;
    }
}

static void handle_packet(struct sl_vip_proc_child *proc, const struct sockaddr_ll *from,
                          const uint8_t *packet, size_t bytes)
{
    struct sl_endpoint address;
    const enum sl_probe_packet_kind kind =
        sl_probe_packet_parse(ntohs(from->sll_protocol), from->sll_addr, packet, bytes, &address);
    if (kind == SL_PROBE_PACKET_OTHER)
        return;
    for (struct sl_vip_proc_group *g = proc->groups; g < proc->groups + SL_OWNER_GROUPS_MAX; g++) {
        struct sl_link_address vips[SL_GROUP_VIPS];
        const uint32_t count = sl_vip_proc_group_addresses(g, vips);
        for (uint32_t i = 0; i < count; i++) {
            if ((int)vips[i].link == from->sll_ifindex &&
                memcmp(vips[i].ip, address.ip, sizeof(address.ip)) == 0)
                record_packet(&g->probe, sl_vip_proc_vip_link(g, i), kind, &address,
                              from->sll_addr);
        }
    }
}

static void read_packets(struct sl_vip_proc_child *proc, int listener)
{
    uint64_t remote_mac = 0; /* saves the system calls of is_local_mac() for most packets */
    for (int i = 0; listener >= 0 && i < PACKETS_MAX; i++) {
        uint8_t packet[SL_PROBE_PACKET_BYTES];
        struct sockaddr_ll from;
        socklen_t from_bytes = sizeof(from);
        const ssize_t bytes = recvfrom(listener, packet, sizeof(packet), MSG_DONTWAIT,
                                       (struct sockaddr *)&from, &from_bytes);
        if (bytes < 0)
            return;
        if (from.sll_halen != ETH_ALEN ||
            (sl_mac_number(from.sll_addr) != remote_mac && is_local_mac(proc, from.sll_addr)))
            continue;
        remote_mac = sl_mac_number(from.sll_addr);
        handle_packet(proc, &from, packet, (size_t)bytes);
    }
}

static void send_probes(const struct sl_vip_proc_child *proc, struct sl_vip_proc_group *g,
                        uint32_t request)
{
    if (request & SL_VIP_PROC_FIRST_PROBE)
        g->probe.answer = (struct sl_address_answer){.mac = 0};
    for (uint32_t i = 0; i < sl_vip_proc_vip_count(g); i++) {
        const struct sl_options_vip *vip = &g->options->vips.all[i];
        const struct sl_vip_link *link = sl_vip_proc_vip_link(g, i);
        if (link->is_ethernet)
            sl_vip_link_probe_duplicate(link, proc->announcer, vip->is_v6, vip->address);
    }
    g->probe.request = request;
    g->probe.due_ns = sl_time_ns(CLOCK_BOOTTIME) + WAIT_NS;
}

static void publish_answer(struct sl_vip_proc_mailbox *mailbox, uint32_t group,
                           struct sl_vip_proc_probe *probe)
{
    mailbox->answers[group] = probe->answer;
    __atomic_store_n(&mailbox->completed_probes[group], probe->request, __ATOMIC_RELEASE);
    *probe = (struct sl_vip_proc_probe){.request = probe->request};
}

static void poll_probe(struct sl_vip_proc_child *proc, uint32_t group)
{
    struct sl_vip_proc_probe *probe = &proc->groups[group].probe;
    const uint32_t request =
        __atomic_load_n(&proc->node.mailbox->probe_requests[group], __ATOMIC_ACQUIRE);
    if (proc->now_ns < probe->due_ns || (probe->due_ns == 0 && request == probe->request))
        return;
    read_packets(proc, proc->listeners[0]);
    read_packets(proc, proc->listeners[1]);
    if (request != probe->request)
        send_probes(proc, &proc->groups[group], request);
    else
        publish_answer(proc->node.mailbox, group, probe);
}

void sl_vip_proc_conflicts_poll(struct sl_vip_proc_child *proc)
{
    for (uint32_t i = 0; i < proc->options->ownership.group_count; i++) {
        poll_probe(proc, i);
        if (proc->groups[i].probe.due_ns != 0)
            sl_vip_proc_schedule_wakeup(proc, proc->groups[i].probe.due_ns);
    }
}
