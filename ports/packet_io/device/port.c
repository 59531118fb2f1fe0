/* SPDX-License-Identifier: BSD-3-Clause */
/* ethdev configuration, start, and teardown. */
#include "ports/packet_io/device/port.h"

#include <errno.h>
#include <net/if.h>
#include <rte_dev.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "ports/os/log.h"
#include "ports/packet_io/device/interface.h"
#include "ports/packet_io/device/port_fault.h"
#include "ports/packet_io/device/port_ring.h"
#include "ports/packet_io/device/port_udp.h"
#include "ports/packet_io/device/rss.h"
#include "ports/packet_io/device/rx_filter.h"
#include "ports/packet_io/device/workarounds/doorbell.h"
#include "ports/packet_io/device/workarounds/memif_guard.h"
#include "ports/packet_io/device/xdp_program.h"
#include "ports/packet_io/device/xstats.h"

static bool any_left_open;

/* Log an error with a hint on how to fix it, and return `error`. */
static int log_port_error(const struct sl_port_config *config, int error, const char *what,
                          const char *hint)
{
    SL_LOG(SL_LOG_ERROR, "port %s: %s: %s; %s", config->spec.text, what, strerror(-error), hint);
    return error;
}

static bool uses_kernel_interface(const struct sl_port_config *config)
{
    return config->spec.kind == SL_PORT_AF_PACKET || config->spec.kind == SL_PORT_AF_XDP;
}

/*
 * Return whether this much memory can be locked. Try it with mmap(), because the result depends on
 * RLIMIT_MEMLOCK, capabilities, and current usage.
 */
static bool can_lock_memory(size_t bytes)
{
    void *memory =
        mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_LOCKED, -1, 0);
    if (memory == MAP_FAILED)
        return false;
    munmap(memory, bytes);
    return true;
}

/* Like log_port_error(), but first check for the memlock limit, which drivers do not report. */
static int log_memlock_or_port_error(const struct sl_port_config *config, size_t locked_bytes,
                                     int error, const char *what, const char *hint)
{
    if (!uses_kernel_interface(config) || can_lock_memory(locked_bytes))
        return log_port_error(config, error, what, hint);
    SL_LOG(SL_LOG_ERROR,
           "port %s: this process may not lock %zu MB of memory, which each queue needs; start it "
           "with `ulimit -l unlimited` (LimitMEMLOCK=infinity in a unit, --ulimit memlock=-1 for a "
           "container), or with CAP_IPC_LOCK",
           config->spec.text, (locked_bytes >> 20) + 1);
    return error;
}

/* Return the size of the af_packet RX and TX rings of one queue. */
static size_t ring_bytes(const struct sl_port_config *config)
{
    return 2 * (size_t)SL_PORT_RING_FRAMES * sl_port_spec_mbuf_data_size(&config->spec);
}

/* Return the size of a mempool. AF_XDP locks all of it in memory as the UMEM. */
static size_t pool_bytes(const struct rte_mempool *pool)
{
    return (size_t)pool->size * (pool->header_size + pool->elt_size + pool->trailer_size);
}

/* Like the bonding driver, accept a name, a PCI address without its domain, or a port ID. */
static bool find_member(const char *name, uint16_t *ethdev_id)
{
    char address[RTE_ETH_NAME_MAX_LEN], *end;
    snprintf(address, sizeof(address), "0000:%.32s", name);
    if (rte_eth_dev_get_port_by_name(name, ethdev_id) == 0 ||
        rte_eth_dev_get_port_by_name(address, ethdev_id) == 0)
        return true;
    *ethdev_id = (uint16_t)strtoul(name, &end, 10);
    return *end == '\0' && rte_eth_dev_is_valid_port(*ethdev_id);
}

static uint32_t find_members(const struct sl_port_spec *spec, uint16_t ids[SL_PORT_MEMBERS_MAX])
{
    char names[SL_PORT_MEMBERS_MAX][sizeof(spec->device)];
    const uint32_t named = sl_port_spec_list_members(spec, names);
    uint32_t count = 0;
    for (uint32_t i = 0; i < named; i++)
        count += find_member(names[i], &ids[count]);
    return count;
}

unsigned sl_port_count_rx_rings(const struct sl_port_spec *spec)
{
    uint16_t ids[SL_PORT_MEMBERS_MAX];
    char name[64];
    sl_port_spec_device_name(spec, name, sizeof(name));
    uint32_t count = find_members(spec, ids);
    if (count == 0)
        count = rte_eth_dev_get_port_by_name(name, ids) == 0;
    unsigned rings = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct rte_eth_dev_info info;
        const bool has_two = rte_eth_dev_info_get(ids[i], &info) == 0 &&
                             strcmp(info.driver_name, "net_vmxnet3") == 0;
        rings += has_two ? 2 : 1;
    }
    return rings;
}

static int find_or_create_device(struct sl_port *port, const struct sl_port_config *config)
{
    if (config->spec.kind == SL_PORT_RING)
        return sl_port_ring_create(port, config);
    if (config->spec.kind == SL_PORT_UDP)
        return sl_port_udp_create(port, config);
    char name[64];
    sl_port_spec_device_name(&config->spec, name, sizeof(name));
    if (rte_eth_dev_get_port_by_name(name, &port->ethdev_id) != 0)
        return log_memlock_or_port_error(config, ring_bytes(config), -ENODEV,
                                         "DPDK did not create the device",
                                         "see the driver's errors above; if there are none, the "
                                         "driver is missing: apt install librte-meta-net");
    return 0;
}

/*
 * Return true for a real NIC. Only those use offloads, because virtual drivers compute checksums
 * more slowly than Starling does.
 */
static bool is_pci_port(const struct sl_port_config *config)
{
    return config->spec.kind == SL_PORT_PCI;
}

static void choose_offloads(struct sl_port *port, const struct sl_port_config *config,
                            const struct rte_eth_dev_info *info, struct rte_eth_conf *conf)
{
    const uint64_t rx = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
    if (is_pci_port(config) && (info->rx_offload_capa & rx) == rx) {
        conf->rxmode.offloads |= rx;
        port->rx_checksum = true;
    }
    /* Some VFs always filter, and ethdev lets us add a VLAN only if the offload is enabled. */
    if (sl_port_spec_is_generic(&config->spec) && config->vlan != 0)
        conf->rxmode.offloads |= info->rx_offload_capa & RTE_ETH_RX_OFFLOAD_VLAN_FILTER;
    port->has_vlan_filter = (conf->rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) != 0;
    /* Do not enable MULTI_SEGS, which disables the fastest TX path in many drivers. */
    const uint64_t sums = RTE_ETH_TX_OFFLOAD_IPV4_CKSUM | RTE_ETH_TX_OFFLOAD_UDP_CKSUM;
    const uint64_t tx = is_pci_port(config) ? sums & info->tx_offload_capa : 0;
    conf->txmode.offloads = tx;
    port->tx_checksum_ipv4 = tx & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM;
    port->tx_checksum_udp = tx & RTE_ETH_TX_OFFLOAD_UDP_CKSUM;
}

/*
 * Return advice for a failed RX queue setup. On AF_XDP, suggest a lower MTU: kernel drivers reject
 * an XDP program if a packet may exceed one page, and DPDK does not report that reason.
 */
static const char *rx_queue_error_hint(const struct sl_port_config *config, int error)
{
    if (error == -EBUSY)
        return "another process is using the device";
    return config->spec.kind == SL_PORT_AF_XDP
               ? "if the MTU is above 3300, set the interface's MTU to 1500 (on both ends of a "
                 "veth), or use af_packet; otherwise try fewer workers"
               : "try fewer workers";
}

static int set_up_queues(const struct sl_port *port, const struct sl_port_config *config,
                         const struct rte_eth_dev_info *info)
{
    /* Allocate the descriptor rings on the device's NUMA node. */
    unsigned socket = (unsigned)rte_eth_dev_socket_id(port->ethdev_id);
    uint16_t rx = config->rx_descriptors != 0 ? config->rx_descriptors : SL_PORT_DESCRIPTORS;
    uint16_t tx = config->tx_descriptors != 0 ? config->tx_descriptors : SL_PORT_DESCRIPTORS;
    /*
     * Use af_xdp's default ring sizes. With an RX ring smaller than its fixed fill ring, the driver
     * would not count its drops.
     */
    if (config->spec.kind == SL_PORT_AF_XDP) {
        rx = info->default_rxportconf.ring_size;
        tx = info->default_txportconf.ring_size;
    }
    int error = rte_eth_dev_adjust_nb_rx_tx_desc(port->ethdev_id, &rx, &tx);
    if (error)
        return log_port_error(config, error, "cannot adjust the descriptor counts",
                              "change port.rx_descriptors and port.tx_descriptors");
    for (uint16_t q = 0; q < port->queues; q++) {
        error = rte_eth_rx_queue_setup(port->ethdev_id, q, rx, socket, NULL, config->pool[q]);
        if (error)
            return log_memlock_or_port_error(config, pool_bytes(config->pool[q]), error,
                                             "cannot set up a receive queue",
                                             rx_queue_error_hint(config, error));
        if (config->spec.kind == SL_PORT_MEMIF)
            sl_memif_guard_add_queue(port->ethdev_id, SL_MEMIF_RX, q);
        error = rte_eth_tx_queue_setup(port->ethdev_id, q, tx, socket, NULL);
        if (error)
            return log_port_error(config, error, "cannot set up a transmit queue",
                                  "try fewer workers");
        if (config->spec.kind == SL_PORT_MEMIF)
            sl_memif_guard_add_queue(port->ethdev_id, SL_MEMIF_TX, q);
    }
    return 0;
}

/*
 * Return whether `mtu` is below the kernel interface's MTU. Lowering an interface's MTU would
 * permanently lower that of the VLANs and macvlans on top of it.
 */
static bool would_lower_interface_mtu(const struct sl_port *port, uint16_t mtu)
{
    char name[IF_NAMESIZE];
    return port->changes.index != 0 && if_indextoname(port->changes.index, name) != NULL &&
           sl_interface_mtu(name) > mtu;
}

/*
 * Apply the configured MTU, unless it would lower a kernel interface's MTU. For af_packet and
 * af_xdp, set it only on the interface, because these drivers assume an MTU of 1,500.
 */
static int set_mtu(struct sl_port *port, const struct sl_port_config *config)
{
    int error = 0;
    if (config->mtu == 0 || would_lower_interface_mtu(port, config->mtu))
        return 0;
    if (port->changes.index != 0)
        error = sl_interface_changes_set_mtu(&port->changes, config->mtu);
    if (error == 0 && !uses_kernel_interface(config))
        error = rte_eth_dev_set_mtu(port->ethdev_id, config->mtu);
    if (error != 0 && error != -ENOTSUP)
        return log_port_error(
            config, error, "cannot set the MTU",
            "choose a smaller MTU, or set it to 0 to keep the device's current MTU");
    return 0;
}

static int configure_device(struct sl_port *port, const struct sl_port_config *config)
{
    struct rte_eth_dev_info info;
    int error = rte_eth_dev_info_get(port->ethdev_id, &info);
    if (error)
        return log_port_error(config, error, "cannot query the device's capabilities",
                              "set port.device to another device type");
    sl_port_set_driver(port, info.driver_name);
    /* Restarting another virtual device, such as vhost, would disconnect its peer. */
    port->may_go_deaf = is_pci_port(config) || port->is_bond;
    if (port->queues > info.max_rx_queues || port->queues > info.max_tx_queues) {
        SL_LOG(
            SL_LOG_ERROR, "port %s: %u workers need one queue pair each, but the device has %u; %s",
            config->spec.text, port->queues, SL_MIN(info.max_rx_queues, info.max_tx_queues),
            config->spec.kind == SL_PORT_VDEV
                ? "use fewer workers, or add the driver's option for more queues, such as queues=N"
                : "use fewer workers");
        return -EINVAL;
    }
    struct rte_eth_conf conf;
    memset(&conf, 0, sizeof(conf));
    conf.rxmode.mtu = uses_kernel_interface(config) ? 0 : config->mtu;
    conf.intr_conf.rmv = (*info.dev_flags & RTE_ETH_DEV_INTR_RMV) != 0;
    choose_offloads(port, config, &info, &conf);
    sl_steer_configure_rss(&conf, &info, port->queues);
    error = rte_eth_dev_configure(port->ethdev_id, port->queues, port->queues, &conf);
    if (error)
        return log_port_error(config, error, "cannot configure the device",
                              "try fewer workers or a smaller MTU");
    error = set_mtu(port, config);
    if (error)
        return error;
    return set_up_queues(port, config, &info);
}

/*
 * Return the ifindex of the port's kernel interface, or 0 if it has none. A PCI NIC has one if its
 * driver is bifurcated.
 */
static unsigned interface_index(const struct sl_port_config *config)
{
    char name[IF_NAMESIZE];
    if (uses_kernel_interface(config))
        return if_nametoindex(config->spec.device);
    return sl_interface_find_by_pci(&config->spec, 0, name) ? if_nametoindex(name) : 0;
}

/* AF_XDP binds to individual RX queues, so packets on the other queues never reach the node. */
static void warn_if_unpolled_queues(const struct sl_port_config *config)
{
    uint32_t queues = sl_interface_rx_queue_count(config->spec.device);
    if (config->spec.kind == SL_PORT_AF_XDP && queues > config->queues)
        SL_LOG(SL_LOG_WARNING,
               "port %s: %s has %u receive queues, but this node reads only %u, so packets will be "
               "lost; run `ethtool -L %s` with a count of %u, or steer UDP port %u to these queues",
               config->spec.text, config->spec.device, queues, config->queues, config->spec.device,
               config->queues, config->udp_port);
}

static int read_mac_and_mtu(struct sl_port *port, const struct sl_port_config *config)
{
    int error = rte_eth_macaddr_get(port->ethdev_id, &port->mac);
    if (error)
        return log_port_error(config, error, "cannot read the MAC address",
                              "set port.device to another device type");
    if (port->ring[0] != NULL)
        sl_port_ring_assign_mac(port);
    error = rte_eth_dev_get_mtu(port->ethdev_id, &port->mtu);
    if (error)
        return log_port_error(config, error, "cannot read the MTU", "set port.mtu");
    uint16_t kernel = uses_kernel_interface(config) ? sl_interface_mtu(config->spec.device) : 0;
    if (kernel)
        port->mtu = kernel;
    return 0;
}

static int subscribe_to_faults(struct sl_port *port, const struct sl_port_config *config)
{
    if (port->ring[0] != NULL)
        return 0;
    if (is_pci_port(config))
        sl_port_fault_handle_sigbus();
    const int error = sl_port_fault_subscribe(port);
    return error ? log_port_error(config, error, "cannot subscribe to device events",
                                  "raise eal.memory")
                 : 0;
}

static int start_device(struct sl_port *port, const struct sl_port_config *config,
                        int other_doorbell)
{
    /*
     * If the interface is already promiscuous, tell DPDK, or rte_eth_dev_start() would clear the
     * flag.
     */
    if (uses_kernel_interface(config) && sl_interface_is_promiscuous(config->spec.device))
        rte_eth_promiscuous_enable(port->ethdev_id);
    int error = rte_eth_dev_start(port->ethdev_id);
    if (error == -1 && config->spec.kind == SL_PORT_MEMIF) /* the driver gives no errno */
        return log_port_error(config, -ENOTCONN, "cannot reach a server at this socket",
                              "start the server first and give this user write access to the "
                              "socket, or add ',role=server' to port.device");
    if (error)
        return log_port_error(config, error, "cannot start the device",
                              "see the driver's errors above");
    if (config->spec.kind == SL_PORT_MEMIF)
        sl_memif_guard_start(port->ethdev_id);
    error = read_mac_and_mtu(port, config);
    if (error == 0 && config->spec.kind == SL_PORT_UDP)
        error = sl_port_udp_install_callbacks(port);
    if (error)
        return error;
    sl_rx_filter_apply(port, config);
    warn_if_unpolled_queues(config);
    sl_kernel_drop_counter_init(&port->kernel_missed, &config->spec);
    if (port->queues == 1)
        port->doorbell_fd = port->udp[0] != NULL
                                ? sl_udp_socket_poll_fd(port->udp[0])
                                : sl_doorbell_find_driver_fd(&config->spec, other_doorbell);
    sl_rss_read_device_config(&port->rss, port->ethdev_id, port->queues, config->udp_port);
    if (config->v6.set)
        sl_port_check_ipv6_checksum(port, 0, config->pool[0]);
    return 0;
}

int sl_port_open(struct sl_port *port, const struct sl_port_config *config)
{
    memset(port, 0, sizeof(*port));
    port->queues = config->queues;
    port->keeps_mbufs = config->spec.kind == SL_PORT_AF_XDP || config->spec.kind == SL_PORT_VDEV;
    int error = find_or_create_device(port, config);
    if (error)
        return error;
    port->is_open = true;
    port->member_count = find_members(&config->spec, port->members);
    const int other_doorbell = sl_doorbell_find_existing_xdp_fd(&config->spec);
    port->changes.index = interface_index(config);
    error = configure_device(port, config);
    if (config->spec.kind == SL_PORT_AF_XDP)
        port->xdp_program = sl_xdp_program_id(port->changes.index);
    if (!error)
        error = subscribe_to_faults(port, config);
    if (!error)
        error = start_device(port, config, other_doorbell);
    if (error)
        sl_port_close(port);
    else if (port->ring[0] == NULL)
        port->xstats = calloc(1, sizeof(*port->xstats));
    return error;
}

int sl_port_restart(struct sl_port *port, const struct sl_port_config *config)
{
    const int error = rte_eth_dev_stop(port->ethdev_id);
    return error ? log_port_error(config, error, "cannot stop the device",
                                  "see the driver's errors above")
                 : start_device(port, config, 0);
}

/*
 * Return whether another application's XDP program has replaced ours. Closing an af_xdp device
 * detaches whichever program the interface has.
 */
static bool would_detach_foreign_program(const struct sl_port *port)
{
    if (strcmp(port->driver, "net_af_xdp") != 0)
        return false;
    const uint32_t attached = sl_xdp_program_id(port->changes.index);
    return attached != 0 && attached != port->xdp_program;
}

bool sl_port_any_left_open(void)
{
    return any_left_open;
}

void sl_port_close(struct sl_port *port)
{
    if (!port->is_open)
        return;
    port->is_open = false;
    free(port->xstats);
    port->xstats = NULL;
    sl_port_fault_unsubscribe(port);
    sl_kernel_drop_counter_close(&port->kernel_missed);
    if (strcmp(port->driver, "net_memif") == 0) {
        sl_memif_guard_close(port->ethdev_id);
        return;
    }
    rte_eth_dev_stop(port->ethdev_id);
    if (port->udp[0] != NULL)
        sl_port_udp_destroy(port);
    else if (port->ring[0] != NULL)
        sl_port_ring_destroy(port);
    else if (would_detach_foreign_program(port))
        any_left_open = true;
    else
        rte_eth_dev_close(port->ethdev_id);
    sl_interface_changes_undo(&port->changes);
}

void sl_port_close_and_unplug(struct sl_port *port, const struct sl_port_spec *spec)
{
    sl_port_close(port);
    if (spec->kind == SL_PORT_PCI)
        rte_eal_hotplug_remove("pci", spec->device);
}

int sl_port_replug(const struct sl_port_config *config)
{
    char name[64], argument[512];
    sl_port_spec_device_name(&config->spec, name, sizeof(name));
    int error =
        sl_port_spec_eal_argument(&config->spec, config->queues, argument, sizeof(argument));
    const char *arguments = error ? NULL : strchr(argument, ',');
    if (arguments == NULL)
        return log_port_error(config, -ENOTSUP, "only a virtual device can be recreated",
                              "restart the node");
    rte_eal_hotplug_remove("vdev", name);
    error = rte_eal_hotplug_add("vdev", name, arguments + 1);
    return error ? log_port_error(config, error, "cannot attach the driver to the new interface",
                                  "check `ip link`, then restart the node")
                 : 0;
}
