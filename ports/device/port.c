/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/port.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include <rte_dev.h>
#include <rte_errno.h>
#include <rte_eth_ring.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <rte_ring.h>

#include "ports/device/doorbell.h"
#include "ports/device/interface.h"
#include "ports/device/spread.h"
#include "ports/os/log.h"

/* ---- reading ---- */

/* Reads a running port's state. This is separate from port.c, because nodes on other programs'
 * ports must not link our drivers. */

int sl_port_refusal(const struct sl_port *port)
{
    return port->udp[0] != NULL ? sl_udp_socket_refusal(port->udp[0]) : 0;
}

enum sl_link sl_port_link(const struct sl_port *port)
{
    const enum sl_link link = sl_port_carrier(port);
    return link == SL_LINK_UP && sl_port_refusal(port) != 0 ? SL_LINK_DOWN : link;
}

enum sl_link sl_port_carrier(const struct sl_port *port)
{
    struct rte_eth_link link;
    if (sl_port_is_lost(port))
        return SL_LINK_GONE;
    if (port->trusts_kernel)
        return (enum sl_link)__atomic_load_n(&port->kernel_link, __ATOMIC_RELAXED);
    bool up =
        rte_eth_link_get_nowait(port->ethdev_id, &link) == 0 && link.link_status == RTE_ETH_LINK_UP;
    return up ? SL_LINK_UP : SL_LINK_DOWN;
}

static struct sl_port_counts udp_counts(const struct sl_port *port)
{
    struct sl_port_counts all = {.missed = port->missed_earlier};
    for (uint16_t q = 0; q < port->queues; q++) {
        struct sl_udp_counts one = sl_udp_socket_counts(port->udp[q]);
        all.received += one.received;
        all.missed += one.missed;
    }
    return all;
}

struct sl_port_counts sl_port_counts(struct sl_port *port)
{
    struct rte_eth_stats stats;
    if (sl_port_is_lost(port))
        return (struct sl_port_counts){.missed = port->missed_earlier};
    if (port->udp[0] != NULL)
        return udp_counts(port);
    if (rte_eth_stats_get(port->ethdev_id, &stats) != 0)
        memset(&stats, 0, sizeof(stats));
    uint64_t missed = stats.imissed + sl_kernel_missed_read(&port->kernel_missed);
    return (struct sl_port_counts){.received = stats.ipackets,
                                   .missed = port->missed_earlier + missed};
}

/* ---- rings ---- */

/* The `ring` kind: a device of DPDK rings, queue i's TX looped to its RX. */

#define DESCRIPTORS_DEFAULT 1024

static void free_rings(struct sl_port *port)
{
    for (uint16_t q = 0; q < port->queues && port->ring[q]; q++) {
        void *m;
        while (rte_ring_dequeue(port->ring[q], &m) == 0)
            rte_pktmbuf_free(m);
        rte_ring_free(port->ring[q]);
        port->ring[q] = NULL;
    }
}

/* Two ring ports in a process need two names. */
static void choose_name(char *name, size_t bytes)
{
    uint16_t taken;
    for (unsigned i = 0; i < RTE_MAX_ETHPORTS; i++) {
        char ethdev[RTE_ETH_NAME_MAX_LEN];
        snprintf(name, bytes, "starling%u", i);
        snprintf(ethdev, sizeof(ethdev), "net_ring_%s", name);
        if (rte_eth_dev_get_port_by_name(ethdev, &taken) != 0)
            return;
    }
}

/* Sets ethdev_id and ring[]. Returns 0 or -errno after logging. */
static int ring_create(struct sl_port *port, const struct sl_port_config *config)
{
    char name[RTE_ETH_NAME_MAX_LEN / 2], ring_name[RTE_RING_NAMESIZE];
    choose_name(name, sizeof(name));
    unsigned size = config->rx_descriptors ? config->rx_descriptors : DESCRIPTORS_DEFAULT;
    for (uint16_t q = 0; q < port->queues; q++) {
        snprintf(ring_name, sizeof(ring_name), "%.16s_%u", name, q);
        /* A queue pair belongs to one worker, so its ring has one producer and one consumer. */
        port->ring[q] = rte_ring_create(ring_name, size, SOCKET_ID_ANY,
                                        RING_F_SP_ENQ | RING_F_SC_DEQ | RING_F_EXACT_SZ);
        if (!port->ring[q]) {
            int error = -rte_errno;
            SL_LOG(SL_LOG_ERROR, "port %s: no ring of %u: %s; give EAL more memory (-m)",
                   config->spec.text, size, rte_strerror(-error));
            free_rings(port);
            return error;
        }
    }
    int id = rte_eth_from_rings(name, port->ring, port->queues, port->ring, port->queues, 0);
    if (id < 0) {
        SL_LOG(SL_LOG_ERROR, "port %s: no ring device with %u queues (%s); use 1 to 16 workers",
               config->spec.text, port->queues, rte_strerror(rte_errno));
        free_rings(port);
        return -EINVAL;
    }
    port->ethdev_id = (uint16_t)id;
    return 0;
}

/* Frees the packets that are still in the rings, the rings and the stopped device. */
static void ring_destroy(struct sl_port *port)
{
    struct rte_eth_dev_info info;
    bool known = rte_eth_dev_info_get(port->ethdev_id, &info) == 0;
    rte_eth_dev_close(port->ethdev_id);
    if (known)
        rte_dev_remove(info.device);
    free_rings(port);
}

/* The driver has no address. Ours is locally administered and differs between two ring ports. */
static void ring_mac(struct sl_port *port)
{
    static const struct rte_ether_addr base = {{0x02, 's', 'l', 0, 0, 0}};
    port->mac = base;
    port->mac.addr_bytes[5] = (uint8_t)port->ethdev_id;
}

/* ---- UDP sockets ---- */

/* The `udp` kind: the kernel's UDP sockets behind a device of DPDK's, whose callbacks are the
 * sockets. So workers and captures use it as any other device. */

static int open_failed(const struct sl_port_config *config, uint16_t port, int error)
{
    if (error == -EADDRINUSE)
        SL_LOG(SL_LOG_ERROR,
               "port %s: another process has UDP port %u of this address; end it (`ss -ulpn`), or "
               "set port.udp_port",
               config->spec.text, port);
    else if (error == -EADDRNOTAVAIL)
        SL_LOG(SL_LOG_ERROR,
               "port %s: this machine does not have the address of port.address; leave it out, or "
               "see `ip address`",
               config->spec.text);
    else if (error == -EACCES && port < IPPORT_RESERVED)
        SL_LOG(SL_LOG_ERROR,
               "port %s: UDP port %u needs the capability CAP_NET_BIND_SERVICE; grant it, or set "
               "port.udp_port to %u or more",
               config->spec.text, port, IPPORT_RESERVED);
    else
        SL_LOG(SL_LOG_ERROR, "port %s: cannot open a UDP socket: %s", config->spec.text,
               strerror(-error));
    return error;
}

static int open_sockets(struct sl_port *port, const struct sl_port_config *config)
{
    struct sl_udp_config udp = {
        .v4 = config->v4, .v6 = config->v6, .dscp = config->dscp, .mac = port->mac};
    snprintf(udp.interface, sizeof(udp.interface), "%.15s", config->spec.device);
    for (uint16_t q = 0; q < port->queues; q++) {
        udp.port = (uint16_t)(config->udp_port + q);
        udp.pool = config->pool[q];
        int error = sl_udp_socket_open(&port->udp[q], &udp);
        if (error)
            return open_failed(config, udp.port, error);
    }
    udp.pool = config->pool[0];
    udp.is_spare = true;
    port->first_spare = (uint16_t)(config->udp_port + port->queues);
    while (port->spare_count < config->spare_ports) {
        struct sl_udp_socket **spare = &port->udp_spares[port->spare_count];
        udp.port = (uint16_t)(port->first_spare + port->spare_count);
        int error = sl_udp_socket_open(spare, &udp);
        port->spare_count = (uint16_t)(port->spare_count + (error == 0));
        if (error == 0)
            error = sl_udp_socket_ring_for(port->udp[0], *spare);
        if (error)
            return open_failed(config, udp.port, error);
    }
    return 0;
}

static void udp_destroy(struct sl_port *port);

/* Opens the sockets and makes the device. Returns 0 or -errno after logging. */
static int udp_create(struct sl_port *port, const struct sl_port_config *config)
{
    int error = ring_create(port, config);
    if (error)
        return error;
    ring_mac(port);
    port->trusts_kernel = true; /* the control thread reports whether the machine has an address */
    error = open_sockets(port, config);
    if (error)
        udp_destroy(port);
    return error;
}

/* The rings bring back the packets that were sent. */
static void free_sent(struct rte_ring *ring, struct rte_mbuf **first, uint16_t count)
{
    struct rte_mbuf *more[SL_UDP_BURST];
    unsigned left;
    rte_pktmbuf_free_bulk(first, count);
    do {
        unsigned taken = rte_ring_dequeue_burst(ring, (void **)more, SL_UDP_BURST, &left);
        rte_pktmbuf_free_bulk(more, taken);
    } while (left > 0);
}

static uint16_t on_receive(uint16_t ethdev_id, uint16_t queue, struct rte_mbuf *packets[],
                           uint16_t count, uint16_t room, void *context)
{
    const struct sl_port *port = context;
    (void)ethdev_id;
    if (count > 0)
        free_sent(port->ring[queue], packets, count);
    count = sl_udp_socket_receive(port->udp[queue], packets, room);
    for (uint16_t i = 0; queue == 0 && i < port->spare_count && count < room; i++)
        count = (uint16_t)(count + sl_udp_socket_receive(port->udp_spares[i], packets + count,
                                                         (uint16_t)(room - count)));
    return count;
}

/* Sends each packet through the socket of its source port. */
static uint16_t send_with_spares(const struct sl_port *port, struct rte_mbuf *packets[],
                                 uint16_t count)
{
    uint16_t done = 0, sent = 1;
    while (done < count && sent > 0) {
        const uint16_t from = sl_udp_socket_source_port(packets[done]);
        const uint16_t spare = (uint16_t)(from - port->first_spare);
        uint16_t run = 1;
        while (done + run < count && sl_udp_socket_source_port(packets[done + run]) == from)
            run++;
        sent =
            sl_udp_socket_send(spare < port->spare_count ? port->udp_spares[spare] : port->udp[0],
                               packets + done, run);
        done = (uint16_t)(done + sent);
    }
    return done;
}

static uint16_t on_send(uint16_t ethdev_id, uint16_t queue, struct rte_mbuf *packets[],
                        uint16_t count, void *context)
{
    const struct sl_port *port = context;
    (void)ethdev_id;
    if (queue == 0 && port->spare_count > 0)
        return send_with_spares(port, packets, count);
    return sl_udp_socket_send(port->udp[queue], packets, count);
}

/* Puts the sockets behind the device, which has started. 0 or -errno. */
static int udp_attach(struct sl_port *port)
{
    for (uint16_t q = 0; q < port->queues; q++) {
        port->udp_receive[q] = rte_eth_add_rx_callback(port->ethdev_id, q, on_receive, port);
        port->udp_send[q] = rte_eth_add_tx_callback(port->ethdev_id, q, on_send, port);
        if (port->udp_receive[q] == NULL || port->udp_send[q] == NULL)
            return -rte_errno;
    }
    return 0;
}

/* Removes the callbacks, which the next device with this number would otherwise inherit. */
static void detach(struct sl_port *port)
{
    for (uint16_t q = 0; q < port->queues; q++) {
        if (port->udp_receive[q] != NULL)
            rte_eth_remove_rx_callback(port->ethdev_id, q, port->udp_receive[q]);
        if (port->udp_send[q] != NULL)
            rte_eth_remove_tx_callback(port->ethdev_id, q, port->udp_send[q]);
        rte_free((void *)(uintptr_t)port->udp_receive[q]);
        rte_free((void *)(uintptr_t)port->udp_send[q]);
    }
}

/* Closes the sockets and frees the stopped device. */
static void udp_destroy(struct sl_port *port)
{
    detach(port);
    while (port->spare_count > 0)
        sl_udp_socket_close(port->udp_spares[--port->spare_count]);
    for (uint16_t q = 0; q < port->queues && port->udp[q] != NULL; q++) {
        sl_udp_socket_close(port->udp[q]);
        port->udp[q] = NULL;
    }
    ring_destroy(port);
}

/* ---- port ---- */

/* One line: which port, what failed, why, what to do. */
static int failed(const struct sl_port_config *config, int error, const char *what,
                  const char *hint)
{
    SL_LOG(SL_LOG_ERROR, "port %s: %s: %s; %s", config->spec.text, what, strerror(-error), hint);
    return error;
}

static bool on_interface(const struct sl_port_config *config)
{
    return config->spec.kind == SL_PORT_AF_PACKET || config->spec.kind == SL_PORT_AF_XDP;
}

/* The kernel decides by the limit, by the process's rights, and by what is locked already. */
static bool may_lock(size_t bytes)
{
    void *memory =
        mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_LOCKED, -1, 0);
    if (memory == MAP_FAILED)
        return false;
    munmap(memory, bytes);
    return true;
}

/* Logs why a step failed that needs locked memory, which drivers do not name as the cause. */
static int failed_to_share(const struct sl_port_config *config, size_t locked_bytes, int error,
                           const char *what, const char *hint)
{
    if (!on_interface(config) || may_lock(locked_bytes))
        return failed(config, error, what, hint);
    SL_LOG(SL_LOG_ERROR,
           "port %s: this process may not lock %zu MB of memory, which each queue needs; start it "
           "with `ulimit -l unlimited` (LimitMEMLOCK=infinity in a unit, --ulimit memlock=-1 for a "
           "container), or with CAP_IPC_LOCK",
           config->spec.text, (locked_bytes >> 20) + 1);
    return error;
}

/* The kernel's rings of one queue, for both directions. */
static size_t ring_bytes(const struct sl_port_config *config)
{
    return 2 * (size_t)SL_PORT_RING_FRAMES * sl_port_spec_room(&config->spec);
}

/* AF_XDP shares the whole pool with the kernel. */
static size_t pool_bytes(const struct rte_mempool *pool)
{
    return (size_t)pool->size * (pool->header_size + pool->elt_size + pool->trailer_size);
}

static int find(struct sl_port *port, const struct sl_port_config *config)
{
    if (config->spec.kind == SL_PORT_RING)
        return ring_create(port, config);
    if (config->spec.kind == SL_PORT_UDP)
        return udp_create(port, config);
    char name[64];
    sl_port_spec_device_name(&config->spec, name, sizeof(name));
    if (rte_eth_dev_get_port_by_name(name, &port->ethdev_id) != 0)
        return failed_to_share(
            config, ring_bytes(config), -ENODEV, "DPDK brought up no such device",
            "a line of DPDK's above says why (too many workers?); if there is none, the "
            "driver is missing: apt install librte-meta-net");
    return 0;
}

/* Software drivers that offer checksums compute them on the CPU, and slower than we do. */
static bool has_hardware(const struct sl_port_config *config)
{
    return config->spec.kind == SL_PORT_PCI;
}

static void choose_offloads(struct sl_port *port, const struct sl_port_config *config,
                            const struct rte_eth_dev_info *info, struct rte_eth_conf *conf)
{
    const uint64_t rx = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
    if (has_hardware(config) && (info->rx_offload_capa & rx) == rx) {
        conf->rxmode.offloads |= rx;
        port->rx_checksum = true;
    }
    /* No chained mbufs: they take many drivers off their fastest transmit path. */
    const uint64_t sums = RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM;
    const uint64_t tx = has_hardware(config) ? sums & info->tx_offload_capa : 0;
    conf->txmode.offloads = tx;
    port->tx_checksum_ipv4 = tx & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM;
    port->tx_checksum_udp = tx & RTE_ETH_TX_OFFLOAD_UDP_CKSUM;
}

static uint16_t first_set(uint16_t wanted, uint16_t preferred)
{
    if (wanted)
        return wanted;
    return preferred ? preferred : DESCRIPTORS_DEFAULT;
}

/* An XDP program needs each packet within one page, so drivers refuse it if the MTU allows longer
 * packets. DPDK's driver does not pass on the reason. */
static const char *receive_queue_hint(const struct sl_port_config *config, int error)
{
    if (error == -EBUSY)
        return "another process holds it";
    return config->spec.kind == SL_PORT_AF_XDP
               ? "if the MTU is above 3300, set the interface's MTU to 1500 (with a veth, also at "
                 "its other end), or use af_packet; else try fewer workers"
               : "try fewer workers";
}

static int set_up_queues(const struct sl_port *port, const struct sl_port_config *config,
                         const struct rte_eth_dev_info *info)
{
    /* Keeps descriptors near the device. */
    unsigned socket = (unsigned)rte_eth_dev_socket_id(port->ethdev_id);
    uint16_t rx = first_set(config->rx_descriptors, info->default_rxportconf.ring_size);
    uint16_t tx = first_set(config->tx_descriptors, info->default_txportconf.ring_size);
    int error = rte_eth_dev_adjust_nb_rx_tx_desc(port->ethdev_id, &rx, &tx);
    if (error)
        return failed(config, error, "cannot fit the descriptor counts", "leave them at 0");
    for (uint16_t q = 0; q < port->queues; q++) {
        error = rte_eth_rx_queue_setup(port->ethdev_id, q, rx, socket, NULL, config->pool[q]);
        if (error)
            return failed_to_share(config, pool_bytes(config->pool[q]), error,
                                   "cannot set up a receive queue",
                                   receive_queue_hint(config, error));
        error = rte_eth_tx_queue_setup(port->ethdev_id, q, tx, socket, NULL);
        if (error)
            return failed(config, error, "cannot set up a transmit queue", "try fewer workers");
    }
    return 0;
}

/* Drivers on a kernel interface assume an MTU of 1,500, whatever the interface has. */
static int set_mtu(const struct sl_port *port, const struct sl_port_config *config)
{
    int error = 0;
    if (config->mtu != 0)
        error = on_interface(config) ? sl_interface_set_mtu(config->spec.device, config->mtu)
                                     : rte_eth_dev_set_mtu(port->ethdev_id, config->mtu);
    if (error != 0 && error != -ENOTSUP)
        return failed(config, error, "cannot set the MTU", "choose a smaller one or leave it 0");
    return 0;
}

static int configure(struct sl_port *port, const struct sl_port_config *config)
{
    struct rte_eth_dev_info info;
    int error = rte_eth_dev_info_get(port->ethdev_id, &info);
    if (error)
        return failed(config, error, "cannot read what the device offers", "try another port kind");
    snprintf(port->driver, sizeof(port->driver), "%s", info.driver_name);
    if (port->queues > info.max_rx_queues || port->queues > info.max_tx_queues) {
        SL_LOG(SL_LOG_ERROR, "port %s: %u workers need as many queue pairs, the device has %u; %s",
               config->spec.text, port->queues, RTE_MIN(info.max_rx_queues, info.max_tx_queues),
               "use fewer workers");
        return -EINVAL;
    }
    struct rte_eth_conf conf;
    memset(&conf, 0, sizeof(conf));
    conf.rxmode.mtu = on_interface(config) ? 0 : config->mtu;
    choose_offloads(port, config, &info, &conf);
    sl_steer_configure(&conf, &info, port->queues);
    error = rte_eth_dev_configure(port->ethdev_id, port->queues, port->queues, &conf);
    if (error)
        return failed(config, error, "the device refuses its configuration",
                      "try fewer workers or a smaller MTU");
    error = set_mtu(port, config);
    if (error)
        return error;
    return set_up_queues(port, config, &info);
}

/* Frames to solicited-node groups must get in; drivers without all-multicast have promiscuous
 * mode. */
static void accept_groups(const struct sl_port *port)
{
    if (rte_eth_allmulticast_enable(port->ethdev_id) == -ENOTSUP)
        rte_eth_promiscuous_enable(port->ethdev_id);
}

/* AF_XDP takes single receive queues from the kernel: frames on the others do not reach us. */
static void warn_of_other_queues(const struct sl_port_config *config)
{
    uint32_t queues = sl_interface_receive_queues(config->spec.device);
    if (config->spec.kind == SL_PORT_AF_XDP && queues > config->queues)
        SL_LOG(SL_LOG_WARNING,
               "port %s: %s has %u receive queues and we take %u, so frames will be lost; run "
               "`ethtool -L %s` with a count of %u, or steer UDP port %u to these queues",
               config->spec.text, config->spec.device, queues, config->queues, config->spec.device,
               config->queues, config->udp_port);
}

static int read_facts(struct sl_port *port, const struct sl_port_config *config)
{
    int error = rte_eth_macaddr_get(port->ethdev_id, &port->mac);
    if (error)
        return failed(config, error, "cannot read the MAC address", "try another port kind");
    if (port->ring[0] != NULL)
        ring_mac(port);
    error = rte_eth_dev_get_mtu(port->ethdev_id, &port->mtu);
    if (error)
        return failed(config, error, "cannot read the MTU", "set one");
    uint16_t kernel = on_interface(config) ? sl_interface_mtu(config->spec.device) : 0;
    if (kernel)
        port->mtu = kernel;
    return 0;
}

static int start(struct sl_port *port, const struct sl_port_config *config, int other_doorbell)
{
    int error = rte_eth_dev_start(port->ethdev_id);
    if (error)
        return failed(config, error, "the device does not start", "see the driver's lines above");
    accept_groups(port);
    error = read_facts(port, config);
    if (error == 0 && config->spec.kind == SL_PORT_UDP)
        error = udp_attach(port);
    if (error)
        return error;
    warn_of_other_queues(config);
    sl_kernel_missed_start(&port->kernel_missed, &config->spec);
    if (port->queues == 1)
        port->doorbell_fd = port->udp[0] != NULL ? sl_udp_socket_bell(port->udp[0])
                                                 : sl_doorbell_find(&config->spec, other_doorbell);
    sl_spread_read(&port->spread, port->ethdev_id, port->queues, config->udp_port);
    /* A software device's rules would run on our CPU, or in the kernel; and a rule has its own
     * table of queues, which cannot be read. */
    if (has_hardware(config) && !port->spread.known)
        sl_steer_start(port->ethdev_id, config->spec.text, config->udp_port, port->queues);
    return 0;
}

int sl_port_open(struct sl_port *port, const struct sl_port_config *config)
{
    memset(port, 0, sizeof(*port));
    port->queues = config->queues;
    port->keeps_mbufs = config->spec.kind == SL_PORT_AF_XDP;
    int error = find(port, config);
    if (error)
        return error;
    port->is_open = true;
    const int other_doorbell = sl_doorbell_of_other(&config->spec);
    error = configure(port, config);
    if (!error)
        error = start(port, config, other_doorbell);
    if (error)
        sl_port_close(port);
    return error;
}

void sl_port_close(struct sl_port *port)
{
    if (!port->is_open)
        return;
    port->is_open = false;
    sl_kernel_missed_stop(&port->kernel_missed);
    if (rte_eth_promiscuous_get(port->ethdev_id) == 1)
        rte_eth_promiscuous_disable(port->ethdev_id); /* the kernel's interface would keep it */
    rte_eth_dev_stop(port->ethdev_id);
    if (port->udp[0] != NULL)
        udp_destroy(port);
    else if (port->ring[0] != NULL)
        ring_destroy(port);
    else
        rte_eth_dev_close(port->ethdev_id);
}

int sl_port_replug(const struct sl_port_config *config)
{
    char name[64], argument[512];
    sl_port_spec_device_name(&config->spec, name, sizeof(name));
    int error =
        sl_port_spec_eal_argument(&config->spec, config->queues, argument, sizeof(argument));
    const char *arguments = error ? NULL : strchr(argument, ',');
    if (arguments == NULL)
        return failed(config, -ENOTSUP, "only a virtual device can be made anew", "start again");
    rte_eal_hotplug_remove("vdev", name);
    error = rte_eal_hotplug_add("vdev", name, arguments + 1);
    return error ? failed(config, error, "the driver does not take the interface that is there now",
                          "see `ip link`, then start again")
                 : 0;
}
