/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Address probes (ports/modules/lease/probe_table.h) on kernel interfaces. The sockets are read
 * only before and after a probe, so that packets from the network never wake this privileged
 * process. Their filters pass nothing that a host on another link could send.
 */
#include "dataplane/modules/lease/vip_proc/vip_proc_private.h"

#include <errno.h>
#include <netinet/icmp6.h>
#include <netpacket/packet.h>
#include <stdlib.h>
#include <unistd.h>

#include <linux/filter.h>

#include "lib/base/plane_table.h"
#include "ports/os/clocks.h"
#include "ports/os/own_address.h"

/* Maximum packets read from a socket in one iteration, which takes about a millisecond. */
#define PACKETS_MAX  1024
/* Size of a socket's buffer. It holds the answers and announcements for all addresses at once. */
#define BUFFER_BYTES (384 * 1024)
/* Time to wait for answers. One that takes longer counts for the next probe. */
#define WAIT_NS      (10 * SL_MILLISECOND_NS)

/* ---- Sockets ---- */

#define LOAD(size, at)           BPF_STMT(BPF_LD | BPF_ABS | (size), at)
#define IF_EQUAL(value, yes, no) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, yes, no)
#define RETURN(bytes)            BPF_STMT(BPF_RET | BPF_K, bytes)

/*
 * A socket passes a packet if the listed bytes match, and the 32 bits at `key_at` are the end of a
 * VIP or, in an echo reply, this process's random ID.
 */
static const struct listener {
    uint16_t ether_type, key_at;
    bool is_echo;
    uint32_t match_count;
    struct {
        uint8_t at, value;
    } matches[3];
} LISTENERS[SL_VIP_PROC_LISTENERS] = {
    {ETH_P_ARP, SL_ARP_SENDER_AT, false, 0, {{0, 0}}},
    {ETH_P_IP, SL_IPV4_PAYLOAD_AT + SL_ECHO_ID_AT, true, 1, {{SL_IPV4_PROTOCOL_AT, IPPROTO_ICMP}}},
    {ETH_P_IPV6,
     SL_IPV6_PAYLOAD_AT + SL_ND_TARGET_AT + 12,
     false,
     3,
     {{SL_IPV6_PROTOCOL_AT, IPPROTO_ICMPV6},
      {SL_IPV6_PAYLOAD_AT, ND_NEIGHBOR_ADVERT},
      {SL_IPV6_HOP_LIMIT_AT, UINT8_MAX}}},
    {ETH_P_IPV6,
     SL_IPV6_PAYLOAD_AT + SL_ECHO_ID_AT,
     true,
     1,
     {{SL_IPV6_PROTOCOL_AT, IPPROTO_ICMPV6}}},
};
#define FILTER_LENGTH_MAX (3 * SL_COUNT_OF(LISTENERS[0].matches) + 2 * SL_FAMILY_VIPS + 2)

/*
 * Return true if the socket is needed for the address. Every IP packet of the host passes through
 * the filter for echo replies, so avoid that one if all groups require a quorum.
 */
static bool needs_listener(const struct sl_vip_proc_child *proc, const struct listener *listener,
                           const struct sl_probed_address *address)
{
    return address->group < SL_GROUPS_MAX &&
           sl_endpoint_is_v4(&address->at) == (listener->ether_type != ETH_P_IPV6) &&
           (!listener->is_echo || proc->groups[address->group].spec.quorum == SL_QUORUM_OPTIONAL);
}

/* Return the length of the filter, or 0 if no address needs the socket. */
static uint16_t build_filter(const struct sl_vip_proc_child *proc, const struct listener *listener,
                             struct sock_filter *code)
{
    const struct sl_probe_table *table = &proc->probes;
    uint16_t length = 0;
    for (uint32_t i = 0; i < listener->match_count; i++) {
        code[length++] = (struct sock_filter)LOAD(BPF_B, listener->matches[i].at);
        code[length++] = (struct sock_filter)IF_EQUAL(listener->matches[i].value, 1, 0);
        code[length++] = (struct sock_filter)RETURN(0);
    }
    code[length++] = (struct sock_filter)LOAD(BPF_W, listener->key_at);
    const uint16_t start = length;
    for (uint32_t i = 0; i < table->count; i++) {
        if (!needs_listener(proc, listener, &table->all[i]))
            continue;
        const uint32_t key =
            listener->is_echo ? table->echo_id : sl_be32_load(table->all[i].at.ip + 12);
        code[length++] = (struct sock_filter)IF_EQUAL(key, 0, 1);
        code[length++] = (struct sock_filter)RETURN(SL_PROBE_PACKET_BYTES);
    }
    code[length] = (struct sock_filter)RETURN(0);
    return length > start ? length + 1 : 0;
}

static int update_listener(struct sl_vip_proc_child *proc, uint32_t index)
{
    static const int buffer_bytes = BUFFER_BYTES;
    struct sock_filter code[FILTER_LENGTH_MAX];
    const struct sock_fprog filter = {build_filter(proc, &LISTENERS[index], code), code};
    int *listener = &proc->listeners[index];
    if (filter.len == 0) {
        close(*listener);
        *listener = -1;
        return 0;
    }
    if (*listener < 0)
        *listener =
            socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(LISTENERS[index].ether_type));
    const int fd = *listener;
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) != 0)
        return -errno;
    /* This fails in a user namespace, where the default size must do. */
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &buffer_bytes, sizeof(buffer_bytes));
    return 0;
}

static void transmit(void *context, uint32_t link, const struct sl_probe_packet *packet)
{
    const struct sl_vip_proc_child *proc = context;
    sl_vip_link_send(link, proc->announcer, packet);
}

void sl_vip_proc_conflicts_init(struct sl_vip_proc_child *proc)
{
    sl_probe_table_init(&proc->probes, transmit, proc);
    for (uint32_t i = 0; i < SL_VIP_PROC_LISTENERS; i++)
        proc->listeners[i] = -1;
}

int sl_vip_proc_conflicts_update_listeners(struct sl_vip_proc_child *proc)
{
    int error = 0;
    for (uint32_t i = 0; i < SL_VIP_PROC_LISTENERS && error == 0; i++)
        error = update_listener(proc, i);
    return error;
}

static void read_packets(struct sl_vip_proc_child *proc, int listener)
{
    for (int i = 0; listener >= 0 && i < PACKETS_MAX; i++) {
        uint8_t packet[SL_PROBE_PACKET_BYTES];
        struct sockaddr_ll from;
        socklen_t from_bytes = sizeof(from);
        const ssize_t bytes = recvfrom(listener, packet, sizeof(packet), MSG_DONTWAIT,
                                       (struct sockaddr *)&from, &from_bytes);
        if (bytes < 0)
            return;
        if (from.sll_halen != ETH_ALEN || from.sll_pkttype == PACKET_OTHERHOST)
            continue;
        const struct sl_probe_reply reply =
            sl_probe_packet_parse(ntohs(from.sll_protocol), packet, (size_t)bytes);
        sl_probe_table_receive(&proc->probes, (uint32_t)from.sll_ifindex,
                               sl_mac_number(from.sll_addr), &reply);
    }
}

/* ---- Source addresses ---- */

enum source_rank { SOURCE_UNSUITABLE, SOURCE_ON_OTHER_LINK, SOURCE_ON_LINK, SOURCE_IN_SUBNET };

/*
 * An IPv4 source on another link gets no echo reply. It is still better than none: Linux ignores
 * ARP requests from its own addresses, so this host's other interfaces on the switch do not claim
 * the VIP. IPv6 falls back to a link-local source instead.
 */
static enum source_rank rank_source(const struct sl_listed_address *source,
                                    const struct sl_endpoint *vip, uint32_t link)
{
    const bool is_v6 = !sl_endpoint_is_v4(vip), is_on_link = source->about.ifa_index == link;
    const struct sl_prefix subnet =
        sl_prefix_make(source->address.ip, source->about.ifa_prefixlen, is_v6);
    if (is_on_link && sl_prefix_contains(&subnet, vip->ip))
        return SOURCE_IN_SUBNET;
    if (is_v6 || !sl_own_address_is_routable(&source->address, false))
        return SOURCE_UNSUITABLE;
    return is_on_link ? SOURCE_ON_LINK : SOURCE_ON_OTHER_LINK;
}

/* Return the address in `list` from which to probe a VIP of the same family, or NULL. */
static const uint8_t *choose_source(const struct sl_probe_table *table,
                                    const struct sl_address_list *list,
                                    const struct sl_endpoint *vip, uint32_t link)
{
    const uint8_t *best = NULL;
    enum source_rank best_rank = SOURCE_UNSUITABLE;
    for (uint32_t i = 0; i < list->count; i++) {
        const uint8_t *ip = list->all[i].address.ip;
        const struct sl_endpoint at = sl_options_make_endpoint(ip, !sl_endpoint_is_v4(vip));
        const enum source_rank rank = rank_source(&list->all[i], vip, link);
        if (rank > best_rank && sl_probe_table_find_group(table, &at) == SL_GROUPS_MAX) {
            best = ip;
            best_rank = rank;
        }
    }
    return best;
}

void sl_vip_proc_conflicts_update_links(struct sl_vip_proc_child *proc)
{
    const struct sl_address_list v4 = sl_own_address_list(false), v6 = sl_own_address_list(true);
    for (uint32_t group = 0; group < SL_GROUPS_MAX; group++) {
        for (uint32_t i = 0; i < proc->probes.groups[group].count; i++) {
            struct sl_probed_address *address = proc->probes.groups[group].addresses[i];
            const struct sl_vip_link *link = sl_vip_proc_vip_link(&proc->groups[group], i);
            const struct sl_address_list *list = sl_endpoint_is_v4(&address->at) ? &v4 : &v6;
            sl_probed_address_set_link(
                address, link->uses_arp ? link->index : 0, sl_mac_number(link->mac),
                choose_source(&proc->probes, list, &address->at, link->index));
        }
    }
    free(v4.all);
    free(v6.all);
}

/* ---- Requests from the daemon ---- */

static uint32_t read_request(const struct sl_vip_proc_child *proc, uint32_t group)
{
    return __atomic_load_n(&proc->node.mailbox->probe_requests[group], __ATOMIC_ACQUIRE);
}

static bool is_probe_due(const struct sl_vip_proc_child *proc, uint32_t group)
{
    const struct sl_vip_proc_probe *probe = &proc->groups[group].probe;
    return probe->due_ns != 0 ? proc->now_ns >= probe->due_ns
                              : read_request(proc, group) != probe->request;
}

/* Send the probe that the daemon has requested, or else publish the answer to the latest one. */
static void advance_probe(struct sl_vip_proc_child *proc, uint32_t group)
{
    struct sl_vip_proc_mailbox *mailbox = proc->node.mailbox;
    struct sl_vip_proc_probe *probe = &proc->groups[group].probe;
    const uint32_t request = read_request(proc, group);
    if (request != probe->request) {
        sl_probe_table_send(&proc->probes, group, (request & SL_VIP_PROC_FIRST_PROBE) != 0);
        probe->request = request;
        probe->due_ns = sl_time_ns(CLOCK_BOOTTIME) + WAIT_NS;
        return;
    }
    mailbox->answers[group] = sl_probe_table_collect(&proc->probes, group);
    __atomic_store_n(&mailbox->completed_probes[group], request, __ATOMIC_RELEASE);
    probe->due_ns = 0;
}

void sl_vip_proc_conflicts_poll(struct sl_vip_proc_child *proc)
{
    bool has_read = false;
    for (uint32_t group = 0; group < SL_GROUPS_MAX; group++) {
        if (is_probe_due(proc, group)) {
            for (uint32_t i = 0; i < SL_VIP_PROC_LISTENERS && !has_read; i++)
                read_packets(proc, proc->listeners[i]);
            has_read = true;
            advance_probe(proc, group);
        }
        if (proc->groups[group].probe.due_ns != 0)
            sl_vip_proc_schedule_wakeup(proc, proc->groups[group].probe.due_ns);
    }
}
