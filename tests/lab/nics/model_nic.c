/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A model of a PCI NIC. Preloaded into starlingd, it turns pci:0000:3b:00.0 into a net_null port
 * that is wired to the kernel interface $MODEL_NIC_WIRE or eth0, whose carrier is its link. Like a
 * real NIC, it fills its RX rings when it starts, keeps a sent mbuf until its descriptor is reused,
 * selects the RX queue by a Toeplitz hash, and computes only the checksums that an mbuf requests.
 *
 * $MODEL_NIC lists the traits of particular drivers that it also has:
 *
 *   rx-unit=N         RX buffers are rounded down to N bytes, and longer frames are chained (igb).
 *   rx-rings=N        Each queue fills N RX rings.
 *   vmxnet3           The driver has that name.
 *   no-ipv6-checksum  tx_prepare rejects checksum offload for IPv6 (ena).
 *   vlan-filter       Only the VLANs that were added arrive, with their tags stripped (igb VF).
 *   small-reta        The redirection table has one entry per queue (mlx5).
 *   silent-reset      After a link loss, nothing passes until the port is restarted (igb VF).
 *   silent-hang       After a link loss, nothing passes until the process is restarted.
 *   member-reset      A net_tap port that loses its link reports a reset.
 *
 * A net_tap port also keeps its sent mbufs and reports link changes, so that it can stand in for a
 * member of a bond.
 */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <rte_ethdev.h>
#include <rte_ip.h>
#include <rte_thash.h>
#include <rte_udp.h>

#include "ports/packet_io/device/ethdev_name.h"

#define REAL(function) ((typeof(&(function)))dlsym(RTLD_NEXT, #function))
#define PCI_ADDRESS    "0000:3b:00.0"

constexpr unsigned PORTS_MAX = 4;
constexpr unsigned QUEUES_MAX = 8;
constexpr unsigned DESCRIPTORS_MAX = 4096;
constexpr unsigned RX_RINGS_MAX = 3;
constexpr unsigned RETA_SIZE = 128;
constexpr unsigned FRAME_BYTES_MAX = 16384;

struct tx_queue {
    struct rte_mbuf *held[DESCRIPTORS_MAX];
    unsigned size, next;
};

struct rx_queue {
    struct rte_mempool *pool;
    struct rte_mbuf *posted[RX_RINGS_MAX * DESCRIPTORS_MAX], *ready[DESCRIPTORS_MAX];
    unsigned size, posted_count, head, tail;
};

enum device_state { AWAITING_LINK, WORKING, DEAD };

static struct {
    bool exists, is_promiscuous, vlans[RTE_ETHER_MAX_VLAN_ID + 1];
    enum device_state state; /* accessed atomically */
    int wire;
    unsigned queue_count;
    alignas(uint32_t) uint8_t rss_key[40];
    struct rte_ether_addr mac;
    uint64_t received, transmitted, failed_allocations; /* accessed atomically */
    pthread_mutex_t rx_lock;                            /* held by the worker that reads the wire */
    struct rx_queue rx[QUEUES_MAX];
} nic = {.queue_count = 1, .rx_lock = PTHREAD_MUTEX_INITIALIZER};

static struct tx_queue tx_queues[PORTS_MAX][QUEUES_MAX];

static const char *find_trait(const char *name)
{
    const char *traits = getenv("MODEL_NIC");
    return traits != NULL ? strstr(traits, name) : NULL;
}

static bool has_trait(const char *name)
{
    return find_trait(name) != NULL;
}

/* Return the number that follows `prefix` in the traits, or 1. */
static unsigned trait_number(const char *prefix)
{
    const char *trait = find_trait(prefix);
    return trait != NULL ? (unsigned)strtoul(trait + strlen(prefix), NULL, 10) : 1;
}

static bool is_nic(uint16_t port)
{
    return nic.exists && port == 0;
}

static bool is_tap(uint16_t port)
{
    struct rte_eth_dev_info info;
    return rte_eth_dev_info_get(port, &info) == 0 && strcmp(info.driver_name, "net_tap") == 0;
}

static bool is_dead(void)
{
    return __atomic_load_n(&nic.state, __ATOMIC_RELAXED) == DEAD;
}

static const char *wire_name(void)
{
    const char *name = getenv("MODEL_NIC_WIRE");
    return name != NULL ? name : "eth0";
}

static struct ifreq query_wire(unsigned long request)
{
    struct ifreq result = {};
    snprintf(result.ifr_name, sizeof(result.ifr_name), "%s", wire_name());
    if (ioctl(nic.wire, request, &result) != 0)
        abort();
    return result;
}

static uint16_t reta_size(void)
{
    return (uint16_t)(has_trait("small-reta") ? rte_align32pow2(nic.queue_count) : RETA_SIZE);
}

/* ---- Discovery ---- */

static void connect_wire(void)
{
    const struct sockaddr_ll address = {.sll_family = AF_PACKET,
                                        .sll_protocol = htons(ETH_P_ALL),
                                        .sll_ifindex = (int)if_nametoindex(wire_name())};
    const int on = 1;
    nic.wire = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK, 0);
    if (nic.wire < 0 || setsockopt(nic.wire, SOL_PACKET, PACKET_AUXDATA, &on, sizeof(on)) != 0 ||
        setsockopt(nic.wire, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof(on)) != 0 ||
        bind(nic.wire, (const struct sockaddr *)&address, sizeof(address)) != 0)
        abort();
    const struct ifreq hardware = query_wire(SIOCGIFHWADDR);
    memcpy(&nic.mac, hardware.ifr_hwaddr.sa_data, sizeof(nic.mac));
    for (unsigned i = 0; i < sizeof(nic.rss_key); i++)
        nic.rss_key[i] = (uint8_t)(109 + 37 * i * i);
}

int rte_eal_init(int argc, char **argv)
{
    static char *arguments[128], null_device[] = "--vdev=net_null0", no_pci[] = "--no-pci";
    for (int i = 0; i < argc; i++) {
        const bool names_nic = strcmp(argv[i], "--allow=" PCI_ADDRESS) == 0;
        arguments[i] = names_nic ? null_device : argv[i];
        nic.exists |= names_nic;
    }
    if (nic.exists) {
        arguments[argc++] = no_pci;
        connect_wire();
    }
    return REAL(rte_eal_init)(argc, arguments);
}

int access(const char *name, int type)
{
    return strstr(name, "/devices/" PCI_ADDRESS) != NULL ? 0 : REAL(access)(name, type);
}

ssize_t readlink(const char *path, char *buf, size_t len)
{
    return strstr(path, PCI_ADDRESS "/driver") != NULL ? snprintf(buf, len, "vfio-pci")
                                                       : REAL(readlink)(path, buf, len);
}

int rte_eth_dev_get_port_by_name(const char *name, uint16_t *port_id)
{
    const bool names_nic = strcmp(name, PCI_ADDRESS) == 0;
    return REAL(rte_eth_dev_get_port_by_name)(names_nic ? "net_null0" : name, port_id);
}

/* ---- Configuration ---- */

int rte_eth_dev_info_get(uint16_t port_id, struct rte_eth_dev_info *dev_info)
{
    const int rc = REAL(rte_eth_dev_info_get)(port_id, dev_info);
    if (!is_nic(port_id))
        return rc;
    if (has_trait("vmxnet3"))
        dev_info->driver_name = "net_vmxnet3";
    dev_info->max_rx_queues = dev_info->max_tx_queues = QUEUES_MAX;
    dev_info->rx_desc_lim.nb_max = dev_info->tx_desc_lim.nb_max = DESCRIPTORS_MAX;
    dev_info->tx_offload_capa |= RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM;
    dev_info->rx_offload_capa |= RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
    dev_info->hash_key_size = sizeof(nic.rss_key);
    dev_info->reta_size = reta_size();
    return rc;
}

int rte_eth_dev_configure(uint16_t port_id, uint16_t nb_rx_queue, uint16_t nb_tx_queue,
                          const struct rte_eth_conf *eth_conf)
{
    if (is_nic(port_id))
        nic.queue_count = nb_rx_queue;
    return REAL(rte_eth_dev_configure)(port_id, nb_rx_queue, nb_tx_queue, eth_conf);
}

int rte_eth_macaddr_get(uint16_t port_id, struct rte_ether_addr *mac_addr)
{
    const int rc = REAL(rte_eth_macaddr_get)(port_id, mac_addr);
    if (is_nic(port_id))
        *mac_addr = nic.mac;
    return rc;
}

int rte_eth_dev_rss_hash_conf_get(uint16_t port_id, struct rte_eth_rss_conf *rss_conf)
{
    if (!is_nic(port_id))
        return REAL(rte_eth_dev_rss_hash_conf_get)(port_id, rss_conf);
    memcpy(rss_conf->rss_key, nic.rss_key, sizeof(nic.rss_key));
    rss_conf->rss_hf = RTE_ETH_RSS_IP | RTE_ETH_RSS_UDP;
    return 0;
}

int rte_eth_dev_rss_reta_query(uint16_t port_id, struct rte_eth_rss_reta_entry64 *reta_conf,
                               uint16_t reta_size)
{
    if (!is_nic(port_id))
        return REAL(rte_eth_dev_rss_reta_query)(port_id, reta_conf, reta_size);
    fprintf(stderr, "model NIC: redirection table of %u read\n", reta_size);
    for (unsigned i = 0; i < reta_size; i++)
        reta_conf[i / RTE_ETH_RETA_GROUP_SIZE].reta[i % RTE_ETH_RETA_GROUP_SIZE] =
            (uint16_t)(i % nic.queue_count);
    return 0;
}

/* net_null has no filter, so ethdev returns -ENOTSUP once it has accepted the request. */
int rte_eth_dev_vlan_filter(uint16_t port_id, uint16_t vlan_id, int on)
{
    const int rc = REAL(rte_eth_dev_vlan_filter)(port_id, vlan_id, on);
    if (!is_nic(port_id) || rc != -ENOTSUP)
        return rc;
    nic.vlans[vlan_id] = on != 0;
    return 0;
}

int rte_eth_promiscuous_enable(uint16_t port_id)
{
    nic.is_promiscuous |= is_nic(port_id);
    return REAL(rte_eth_promiscuous_enable)(port_id);
}

int rte_eth_rx_queue_setup(uint16_t port_id, uint16_t rx_queue_id, uint16_t nb_rx_desc,
                           unsigned socket_id, const struct rte_eth_rxconf *rx_conf,
                           struct rte_mempool *mb_pool)
{
    if (is_nic(port_id)) {
        nic.rx[rx_queue_id].pool = mb_pool;
        nic.rx[rx_queue_id].size = nb_rx_desc;
    }
    return REAL(rte_eth_rx_queue_setup)(port_id, rx_queue_id, nb_rx_desc, socket_id, rx_conf,
                                        mb_pool);
}

int rte_eth_tx_queue_setup(uint16_t port_id, uint16_t tx_queue_id, uint16_t nb_tx_desc,
                           unsigned socket_id, const struct rte_eth_txconf *tx_conf)
{
    tx_queues[port_id][tx_queue_id].size = nb_tx_desc;
    return REAL(rte_eth_tx_queue_setup)(port_id, tx_queue_id, nb_tx_desc, socket_id, tx_conf);
}

/* ---- Link and statistics ---- */

int rte_eth_link_get_nowait(uint16_t port_id, struct rte_eth_link *link)
{
    const int rc = REAL(rte_eth_link_get_nowait)(port_id, link);
    if (!is_nic(port_id))
        return rc;
    link->link_status = (query_wire(SIOCGIFFLAGS).ifr_flags & IFF_RUNNING) != 0;
    const enum device_state state = __atomic_load_n(&nic.state, __ATOMIC_RELAXED);
    if (state == AWAITING_LINK && link->link_status)
        __atomic_store_n(&nic.state, WORKING, __ATOMIC_RELAXED);
    else if (state == WORKING && !link->link_status && has_trait("silent-"))
        __atomic_store_n(&nic.state, DEAD, __ATOMIC_RELAXED);
    return rc;
}

/* Raise the event through ethdev's interface for drivers, whose headers are not installed. */
static void report_event(uint16_t port, enum rte_eth_event_type event)
{
    void *(*find_device)(const char *) = dlsym(RTLD_DEFAULT, "rte_eth_dev_allocated");
    int (*report)(void *, enum rte_eth_event_type, void *) =
        dlsym(RTLD_DEFAULT, "rte_eth_dev_callback_process");
    char name[RTE_ETH_NAME_MAX_LEN];
    if (sl_ethdev_get_name(port, name) == 0)
        report(find_device(name), event, NULL);
}

/* net_tap claims to have a link interrupt, on which a bond relies, but never raises the event. */
static void report_tap_link_change(uint16_t port)
{
    static bool was_down[PORTS_MAX];
    struct rte_eth_link link;
    if (rte_eth_link_get_nowait(port, &link) != 0 || was_down[port] == !link.link_status)
        return;
    was_down[port] = !link.link_status;
    report_event(port, RTE_ETH_EVENT_INTR_LSC);
    if (was_down[port] && has_trait("member-reset"))
        report_event(port, RTE_ETH_EVENT_INTR_RESET);
}

/* The daemon calls this regularly, and a bond passes the call on to its members. */
int rte_eth_stats_get(uint16_t port_id, struct rte_eth_stats *stats)
{
    if (is_tap(port_id))
        report_tap_link_change(port_id);
    if (!is_nic(port_id))
        return REAL(rte_eth_stats_get)(port_id, stats);
    *stats = (struct rte_eth_stats){
        .ipackets = __atomic_load_n(&nic.received, __ATOMIC_RELAXED),
        .opackets = __atomic_load_n(&nic.transmitted, __ATOMIC_RELAXED),
        .rx_nombuf = __atomic_load_n(&nic.failed_allocations, __ATOMIC_RELAXED),
    };
    return 0;
}

/* ---- RX ---- */

/* Hash the addresses and ports of a UDP packet. Anything else goes to queue 0. */
static struct rx_queue *select_queue(const uint8_t *frame)
{
    const struct rte_ether_hdr *ether = (const void *)frame;
    const struct rte_ipv4_hdr *v4 = (const void *)(ether + 1);
    const struct rte_ipv6_hdr *v6 = (const void *)(ether + 1);
    const bool is_v4 = ether->ether_type == htons(ETH_P_IP) && v4->next_proto_id == IPPROTO_UDP;
    const bool is_v6 = ether->ether_type == htons(ETH_P_IPV6) && v6->proto == IPPROTO_UDP;
    if (!is_v4 && !is_v6)
        return nic.rx;
    uint32_t tuple[RTE_THASH_V6_L4_LEN];
    const size_t words = is_v4 ? RTE_THASH_V4_L4_LEN : RTE_THASH_V6_L4_LEN;
    const size_t tuple_at =
        is_v4 ? offsetof(struct rte_ipv4_hdr, src_addr) : offsetof(struct rte_ipv6_hdr, src_addr);
    memcpy(tuple, frame + sizeof(*ether) + tuple_at, words * sizeof(*tuple));
    for (unsigned i = 0; i < words; i++)
        tuple[i] = ntohl(tuple[i]);
    return &nic.rx[rte_softrss(tuple, (uint32_t)words, nic.rss_key) % reta_size() %
                   nic.queue_count];
}

/* Copy a frame into as many mbufs as it needs. Return NULL if the pool is empty. */
static struct rte_mbuf *copy_frame(struct rte_mempool *pool, const uint8_t *frame, unsigned bytes)
{
    const unsigned unit = trait_number("rx-unit=");
    const unsigned room = (rte_pktmbuf_data_room_size(pool) - RTE_PKTMBUF_HEADROOM) / unit * unit;
    struct rte_mbuf *first = NULL;
    for (unsigned at = 0; at < bytes; at += room) {
        struct rte_mbuf *m = rte_pktmbuf_alloc(pool);
        if (m == NULL) {
            __atomic_add_fetch(&nic.failed_allocations, 1, __ATOMIC_RELAXED);
            rte_pktmbuf_free(first);
            return NULL;
        }
        m->pkt_len = m->data_len = (uint16_t)RTE_MIN(bytes - at, room);
        memcpy(rte_pktmbuf_mtod(m, void *), frame + at, m->data_len);
        m->tx_offload = UINT64_MAX; /* drivers leave whatever the previous use wrote */
        if (first == NULL)
            first = m;
        else
            rte_pktmbuf_chain(first, m);
    }
    return first;
}

static bool passes_filters(const uint8_t *frame, const struct tpacket_auxdata *tag)
{
    const struct rte_ether_addr *to = (const void *)frame;
    if ((tag->tp_status & TP_STATUS_VLAN_VALID) != 0 && has_trait("vlan-filter") &&
        !nic.vlans[tag->tp_vlan_tci & RTE_ETHER_MAX_VLAN_ID])
        return false;
    return nic.is_promiscuous || rte_is_multicast_ether_addr(to) ||
           rte_is_same_ether_addr(to, &nic.mac);
}

/* Queue a frame whose VLAN tag, if it had one, the kernel has moved to `tag`. */
static void deliver(const uint8_t *frame, unsigned bytes, const struct tpacket_auxdata *tag)
{
    struct rx_queue *queue = select_queue(frame);
    if (is_dead() || !passes_filters(frame, tag) || queue->tail - queue->head == queue->size)
        return;
    struct rte_mbuf *m = copy_frame(queue->pool, frame, RTE_MAX(bytes, (unsigned)ETH_ZLEN));
    if (m == NULL)
        return;
    if ((tag->tp_status & TP_STATUS_VLAN_VALID) != 0) {
        m->ol_flags |= RTE_MBUF_F_RX_VLAN | RTE_MBUF_F_RX_VLAN_STRIPPED;
        m->vlan_tci = tag->tp_vlan_tci;
        if (!has_trait("vlan-filter"))
            rte_vlan_insert(&m);
    }
    queue->ready[queue->tail++ % DESCRIPTORS_MAX] = m;
    __atomic_add_fetch(&nic.received, 1, __ATOMIC_RELAXED);
}

/* Move one frame from the wire to its queue. Return false if there was none. */
static bool read_wire(void)
{
    alignas(uint32_t) static uint8_t frame[FRAME_BYTES_MAX];
    struct {
        struct cmsghdr header;
        struct tpacket_auxdata tag;
    } control = {};
    struct msghdr message = {.msg_iov = &(struct iovec){frame, sizeof(frame)},
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof(control)};
    const ssize_t bytes = recvmsg(nic.wire, &message, 0);
    if (bytes > 0)
        deliver(frame, (unsigned)bytes, &control.tag);
    return bytes > 0;
}

static uint16_t receive_burst(void *context, struct rte_mbuf **packets, uint16_t capacity)
{
    struct rx_queue *queue = context;
    uint16_t count = 0;
    pthread_mutex_lock(&nic.rx_lock);
    for (unsigned i = 0; i < capacity && read_wire(); i++)
        continue;
    while (count < capacity && queue->head != queue->tail)
        packets[count++] = queue->ready[queue->head++ % DESCRIPTORS_MAX];
    pthread_mutex_unlock(&nic.rx_lock);
    return count;
}

/* ---- TX ---- */

/* Put `m`, which may be NULL, into the next descriptor, and free that descriptor's old mbuf. */
static void hold_mbuf(struct tx_queue *queue, struct rte_mbuf *m)
{
    struct rte_mbuf **slot = &queue->held[queue->next++ % queue->size];
    rte_pktmbuf_free(*slot);
    *slot = m;
}

static uint16_t prepare_burst(void *, struct rte_mbuf **packets, uint16_t count)
{
    const uint64_t both = RTE_MBUF_F_TX_IPV6 | RTE_MBUF_F_TX_UDP_CKSUM;
    for (uint16_t i = 0; i < count; i++) {
        if ((packets[i]->ol_flags & both) == both && has_trait("no-ipv6-checksum")) {
            rte_errno = ENOTSUP;
            return i;
        }
    }
    return count;
}

/* As in Intel's NICs, the UDP checksum field must already hold the sum of the pseudo-header. */
static void compute_checksums(struct rte_mbuf *m)
{
    if ((m->ol_flags & RTE_MBUF_F_TX_IP_CKSUM) != 0) {
        struct rte_ipv4_hdr *ip = rte_pktmbuf_mtod_offset(m, struct rte_ipv4_hdr *, m->l2_len);
        ip->hdr_checksum = (uint16_t)~rte_raw_cksum(ip, m->l3_len);
    }
    if ((m->ol_flags & RTE_MBUF_F_TX_UDP_CKSUM) != 0) {
        const unsigned udp_at = m->l2_len + m->l3_len;
        struct rte_udp_hdr *udp = rte_pktmbuf_mtod_offset(m, struct rte_udp_hdr *, udp_at);
        const uint16_t sum = (uint16_t)~rte_raw_cksum(udp, m->data_len - udp_at);
        udp->dgram_cksum = sum != 0 ? sum : UINT16_MAX;
    }
}

static uint16_t transmit_burst(void *queue, struct rte_mbuf **packets, uint16_t count)
{
    for (uint16_t i = 0; i < count; i++) {
        compute_checksums(packets[i]);
        if (!is_dead()) {
            send(nic.wire, rte_pktmbuf_mtod(packets[i], void *), packets[i]->data_len, 0);
            __atomic_add_fetch(&nic.transmitted, 1, __ATOMIC_RELAXED);
        }
        hold_mbuf(queue, packets[i]);
    }
    return count;
}

static uint16_t hold_tap_burst(uint16_t port, uint16_t queue, struct rte_mbuf **packets,
                               uint16_t count, void *)
{
    for (uint16_t i = 0; i < count; i++) {
        rte_pktmbuf_refcnt_update(packets[i], 1);
        hold_mbuf(&tx_queues[port][queue], packets[i]);
    }
    return count;
}

/* ---- Start and stop ---- */

static int start_nic(uint16_t port)
{
    static void *rx_contexts[QUEUES_MAX], *tx_contexts[QUEUES_MAX];
    for (unsigned q = 0; q < nic.queue_count; q++) {
        struct rx_queue *queue = &nic.rx[q];
        const unsigned count = trait_number("rx-rings=") * queue->size;
        if (rte_pktmbuf_alloc_bulk(queue->pool, queue->posted, count) != 0)
            return -ENOMEM;
        queue->posted_count = count;
        rx_contexts[q] = queue;
        tx_contexts[q] = &tx_queues[port][q];
    }
    struct rte_eth_fp_ops *ops = &rte_eth_fp_ops[port];
    ops->rx_pkt_burst = receive_burst;
    ops->rxq.data = rx_contexts;
    ops->tx_pkt_prepare = prepare_burst;
    ops->tx_pkt_burst = transmit_burst;
    ops->txq.data = tx_contexts;
    if (!has_trait("silent-hang"))
        __atomic_store_n(&nic.state, AWAITING_LINK, __ATOMIC_RELAXED);
    return 0;
}

int rte_eth_dev_start(uint16_t port_id)
{
    static bool has_callback[PORTS_MAX];
    if (is_tap(port_id) && !has_callback[port_id])
        has_callback[port_id] = rte_eth_add_tx_callback(port_id, 0, hold_tap_burst, NULL) != NULL;
    const int rc = REAL(rte_eth_dev_start)(port_id);
    return rc == 0 && is_nic(port_id) ? start_nic(port_id) : rc;
}

static void empty_rx_queue(struct rx_queue *queue)
{
    rte_pktmbuf_free_bulk(queue->posted, queue->posted_count);
    queue->posted_count = 0;
    while (queue->head != queue->tail)
        rte_pktmbuf_free(queue->ready[queue->head++ % DESCRIPTORS_MAX]);
}

int rte_eth_dev_stop(uint16_t port_id)
{
    for (unsigned q = 0; q < QUEUES_MAX; q++) {
        for (unsigned i = 0; i < tx_queues[port_id][q].size; i++)
            hold_mbuf(&tx_queues[port_id][q], NULL);
        if (is_nic(port_id))
            empty_rx_queue(&nic.rx[q]);
    }
    return REAL(rte_eth_dev_stop)(port_id);
}
