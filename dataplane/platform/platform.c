/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/platform.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <rte_bitops.h>
#include <rte_common.h>
#include <rte_errno.h>

#include "dataplane/config/eal_args.h"
#include "dataplane/config/options_check.h"
#include "dataplane/datapath/packet_pool.h"
#include "dataplane/datapath/runtime.h"
#include "dataplane/platform/eal.h"
#include "lib/base/assert.h"
#include "ports/os/broker.h"
#include "ports/os/log.h"
#include "ports/os/socket_file.h"
#include "ports/packet_io/device/host_guard.h"
#include "ports/packet_io/device/memif_socket.h"
#include "ports/packet_io/device/rx_filter.h"
#include "ports/packet_io/device/xdp_program.h"
#include "ports/packet_io/net/nd.h"

/* ---- Checks before EAL initialization, whose own errors are unhelpful ---- */

static int check_device_unused_by_host(const struct sl_options *o)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE], where[SL_OPTIONS_ERRBUF_SIZE];
    if (sl_host_guard_check_interface_unused(&o->port, errbuf, sizeof(errbuf)) != 0)
        sl_options_format_source(o, "port", "device", where, sizeof(where));
    else if (sl_eal_args_check_devices_unused(o->eal_args, errbuf, sizeof(errbuf)) != 0)
        sl_options_format_source(o, "eal", "args", where, sizeof(where));
    else
        return 0;
    SL_LOG(SL_LOG_ERROR, "%s: %s", where, errbuf);
    return -EBUSY;
}

/*
 * Reject an address that the kernel also has on a polled interface, because the kernel would answer
 * for the node and refuse its packets.
 */
static int platform_check_address(const struct sl_options *o)
{
    bool polls_interface = o->port.kind == SL_PORT_AF_PACKET || o->port.kind == SL_PORT_AF_XDP;
    char where[SL_OPTIONS_ERRBUF_SIZE], address[SL_HOST_USE_SIZE];
    if (!polls_interface || !sl_kernel_has_address(o->port.device, sl_family_address(&o->v4),
                                                   sl_family_address(&o->v6), address))
        return check_device_unused_by_host(o);
    sl_options_format_source(o, "port", strchr(address, ':') != NULL ? "address6" : "address",
                             where, sizeof(where));
    SL_LOG(SL_LOG_ERROR, "%s: port %s: the kernel has %s, which is also this node's address; %s",
           where, o->port.text, address,
           o->bfd.bfdd[0] != '\0' ? "give the node another free address in the same subnet, "
                                    "because FRR needs the kernel's address"
                                  : SL_KERNEL_ADDRESS_ADVICE);
    return -EBUSY;
}

/* The memif, vhost, and virtio-user PMDs cannot listen on a path that already exists. */
static int prepare_server_socket(const struct sl_options *o)
{
    char errbuf[SL_SOCKET_FILE_ERRBUF_SIZE], path[sizeof(o->port.options)];
    if (sl_memif_is_server(&o->port) && sl_memif_is_abstract(&o->port)) {
        SL_LOG(SL_LOG_ERROR,
               "port %s: any local user could connect to an abstract socket; use "
               "socket-abstract=no on both ends",
               o->port.text);
        return -EINVAL;
    }
    if (sl_memif_is_server(&o->port))
        strcpy(path, o->port.device);
    else if (!sl_port_spec_vhost_server_path(&o->port, path, sizeof(path)))
        return 0;
    if (sl_socket_file_remove_stale(path, errbuf) == 0)
        return 0;
    SL_LOG(SL_LOG_ERROR, "port %s: %s: %s; clear the path, or use a different socket on both ends",
           o->port.text, path, errbuf);
    return -EBUSY;
}

/* The AF_XDP PMD fails if a killed node has left its XDP program attached. */
static int remove_stale_xdp_program(const struct sl_options *o)
{
    int rc = sl_xdp_program_remove_stale(o->port.device);
    if (rc != 0)
        SL_LOG(SL_LOG_ERROR,
               "port %s: cannot detach the XDP program of a previous node: %s; run `ip link set "
               "dev %s xdp off` as root",
               o->port.text, strerror(-rc), o->port.device);
    return rc;
}

static int platform_check_device(const struct sl_options *o)
{
    char errbuf[SL_OPTIONS_ERRBUF_SIZE], where[SL_OPTIONS_ERRBUF_SIZE];
    int rc = sl_port_spec_check(&o->port, errbuf, sizeof(errbuf));
    if (rc == 0)
        rc = sl_port_spec_check_queues(&o->port, o->workers, errbuf, sizeof(errbuf));
    const bool is_missing = rc == -ENODEV || (rc == 0 && o->lacks_address);
    if (rc == 0 && !is_missing)
        return 0;
    if (rc == 0)
        snprintf(errbuf, sizeof(errbuf),
                 "port %s: the port's IP address is not configured on this host", o->port.text);
    sl_options_format_source(o, "port", "device", where, sizeof(where));
    SL_LOG(SL_LOG_ERROR, "%s: %s", where, errbuf);
    return is_missing && (sl_options_has_plane_b(o) || o->starts_without_address) ? -EAGAIN : rc;
}

/*
 * Check the port and clean up after a killed node. Return 0, or log the error and return -errno.
 * -EAGAIN means that the device or address is missing but the node can start without it.
 */
static int check_and_prepare_port(const struct sl_options *o)
{
    int rc = platform_check_device(o);
    if (rc == 0)
        rc = platform_check_address(o);
    if (rc == 0)
        rc = prepare_server_socket(o);
    if (rc == 0 && o->port.kind == SL_PORT_AF_XDP)
        rc = remove_stale_xdp_program(o);
    return rc;
}

/* ---- opening and closing ---- */

/*
 * Return true for the default setup, one worker on one kernel UDP port, for which memory use is
 * minimized.
 */
static bool is_single_udp_worker(const struct sl_platform *platform)
{
    return platform->options->port.kind == SL_PORT_UDP && platform->workers == 1 &&
           platform->options->plane == 0 && !sl_options_has_plane_b(platform->options);
}

/*
 * Each queue needs mbufs for the descriptor rings of every NIC, bursts in flight, 1.5 mempool
 * caches, and packets waiting for the engine or neighbor resolution. Kernel sockets have their own
 * buffers and need fewer. `rx_rings` is 0 until the drivers are known; each NIC then counts as one.
 */
static unsigned packets_per_queue(const struct sl_platform *platform, unsigned rx_rings)
{
    const struct sl_options *o = platform->options;
    /* This pool has no cache, and its packets never wait for another thread. */
    if (is_single_udp_worker(platform))
        return 255;
    if (!sl_port_spec_is_generic(&o->port))
        return o->port.kind == SL_PORT_UDP ? 1023 : 4095;
    char members[SL_PORT_MEMBERS_MAX][sizeof(o->port.device)];
    const unsigned nics = RTE_MAX(sl_port_spec_list_members(&o->port, members), 1u);
    /* Some drivers round a ring up to a power of two. */
    return SL_MAX(rx_rings, nics) * rte_align32pow2(o->rx_descriptors) +
           nics * rte_align32pow2(o->tx_descriptors) + 2047;
}

/* Size of the engine's tables, which are in DPDK memory only if the node uses hugepages. */
static uint32_t engine_mb(const struct sl_options *o)
{
    return (uint32_t)(sl_engine_arena_bytes(&o->config, NULL) >> 20);
}

static struct sl_memory_text describe_memory(const struct sl_platform *platform)
{
    const struct sl_options *o = platform->options;
    return sl_engine_describe_memory(&o->config, (size_t)(platform->needed_mb - engine_mb(o))
                                                     << 20);
}

static int platform_check_memory(struct sl_platform *platforms, uint32_t count)
{
    const struct sl_options *o = platforms->options;
    unsigned packets = 0, buffer_bytes = 0;
    for (const struct sl_platform *platform = platforms; platform < platforms + count; platform++) {
        packets += platform->workers * packets_per_queue(platform, 0);
        buffer_bytes = RTE_MAX(buffer_bytes, sl_port_spec_mbuf_data_size(&platform->options->port));
    }
    platforms->needed_mb =
        sl_runtime_memory_mb(&o->config, platforms->workers, packets, buffer_bytes);
    const uint32_t needed_mb = platforms->needed_mb - (o->huge == SL_HUGE_NO ? engine_mb(o) : 0);
    if (needed_mb <= o->memory_mb)
        return 0;
    char where[SL_OPTIONS_ERRBUF_SIZE];
    sl_options_format_source(o, "eal", "memory", where, sizeof(where));
    SL_LOG(SL_LOG_ERROR,
           "%s: %u MB is not enough: with %u-byte packets and workers.count = %u, %s; set memory = "
           "%uMiB or more",
           where, o->memory_mb, o->port.packet_bytes, platforms->workers,
           describe_memory(platforms).text, needed_mb);
    return -ENOMEM;
}

/*
 * Check the ports and initialize the EAL. With two planes, one missing device does not fail
 * startup; its port is marked `is_lost` instead.
 */
static int start_eal(struct sl_platform *platforms, uint32_t count)
{
    const struct sl_options *o = platforms->options;
    const struct sl_memory_text needs = describe_memory(platforms);
    struct sl_eal_config eal = {
        .workers = platforms->workers,
        .huge = (enum sl_huge)o->huge,
        .memory_mb = o->memory_mb,
        .memory_needs = needs.text,
        .cpus = o->cpus,
        .cpu_count = o->cpu_count,
        .telemetry = o->telemetry != 0,
        .extra_args = o->eal_args,
    };
    /*
     * DPDK keeps metadata for every page, even unused ones, so request only what is needed. The
     * estimate is accurate enough only with sl_packet_pool_create_dense().
     */
    if (is_single_udp_worker(platforms))
        eal.unused_mb = o->memory_mb - (platforms->needed_mb - engine_mb(o));
    for (uint32_t i = 0; i < count; i++) {
        const int rc = check_and_prepare_port(platforms[i].options);
        if (rc != 0 && rc != -EAGAIN)
            return rc;
        eal.specs[i] = &platforms[i].options->port;
        eal.is_missing[i] = platforms[i].port.is_lost = rc != 0;
    }
    const bool lacks_all_ports = eal.is_missing[0] && eal.is_missing[1];
    return lacks_all_ports && !o->starts_without_address ? -ENODEV : sl_eal_start(&eal);
}

static bool is_first_user_of_pool(const struct sl_platform *platform, unsigned worker)
{
    for (unsigned i = 0; i < worker; i++)
        if (platform->packets[i] == platform->packets[worker])
            return false;
    return true;
}

static void platform_free_pools(struct sl_platform *platform)
{
    for (unsigned i = platform->workers; i-- > 0;)
        if (is_first_user_of_pool(platform, i))
            rte_mempool_free(platform->packets[i]);
}

/* Creates one pool for all workers on a NUMA node, because one worker may free what another
 * received. */
static int create_numa_pool(struct sl_platform *platform, const struct sl_options *o,
                            const int *sockets, unsigned worker)
{
    char name[RTE_MEMPOOL_NAMESIZE];
    unsigned sharing = 0;
    for (unsigned i = platform->workers; i-- > worker;)
        sharing += sockets[i] == sockets[worker];
    snprintf(name, sizeof(name), "packets%u", o->plane * SL_WORKERS_MAX + worker);
    const unsigned packets =
                       sharing * packets_per_queue(platform, sl_port_count_rx_rings(&o->port)),
                   buffer_bytes = sl_port_spec_mbuf_data_size(&o->port);
    struct rte_mempool *pool =
        is_single_udp_worker(platform)
            ? sl_packet_pool_create_dense(name, packets, buffer_bytes)
            : sl_packet_pool_create(name, packets, buffer_bytes, sockets[worker]);
    for (unsigned i = worker; i < platform->workers; i++)
        if (sockets[i] == sockets[worker])
            platform->packets[i] = pool;
    return pool != NULL ? 0 : -ENOMEM;
}

static int create_pools(struct sl_platform *platform, const struct sl_options *o)
{
    int sockets[SL_WORKERS_MAX], rc = 0;
    for (unsigned i = 0; i < platform->workers; i++)
        sockets[i] = sl_lcore_socket(sl_eal_worker_lcore(i));
    for (unsigned i = 0; i < platform->workers && rc == 0; i++)
        if (platform->packets[i] == NULL)
            rc = create_numa_pool(platform, o, sockets, i);
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "cannot create the packet pool: %s; raise eal.memory",
               rte_strerror(rte_errno));
        platform_free_pools(platform);
    }
    return rc;
}

static struct sl_port_config make_port_config(const struct sl_platform *platform,
                                              const struct sl_options *o)
{
    struct sl_port_config config = {
        .spec = o->port,
        .queues = (uint16_t)platform->workers,
        .mtu = (uint16_t)o->mtu,
        .udp_port = (uint16_t)o->udp_port,
        .ecmp_ports = (uint16_t)o->ecmp_ports,
        .vlan = (uint16_t)o->vlan,
    };
    if (o->port.kind != SL_PORT_UDP && o->port.kind != SL_PORT_RING) {
        config.rx_descriptors = (uint16_t)o->rx_descriptors;
        config.tx_descriptors = (uint16_t)o->tx_descriptors;
    }
    memcpy(config.pool, platform->packets, sizeof(config.pool));
    memcpy(config.v4.ip, o->v4.address, sizeof(config.v4.ip));
    memcpy(config.v6.ip, o->v6.address, sizeof(config.v6.ip));
    config.v4.set = o->v4.set;
    config.v6.set = o->v6.set;
    config.dscp = (uint8_t)o->config.dscp;
    static_assert(SL_PORT_VIPS_MAX >= SL_FAMILY_VIPS, "the port must hold all IPv6 VIPs");
    for (uint32_t i = 0; i < o->failover.group_count && o->plane == 0; i++) {
        const struct sl_options_group *g = &o->groups[i];
        for (uint32_t n = 0; n < g->vips.count && !sl_group_is_fenced(g); n++) {
            if (g->vips.all[n].is_v6)
                config.vips6[config.vip6_count++] = g->vips.all[n].address;
        }
    }
    return config;
}

static struct sl_net_family make_net_family(const struct sl_options_family *from)
{
    struct sl_net_family to = {
        .prefix_bits = from->prefix_bits, .set = from->set, .has_gateway = from->has_gateway};
    memcpy(to.address, from->address, sizeof(to.address));
    memcpy(to.gateway, from->gateway, sizeof(to.gateway));
    return to;
}

static void init_net(struct sl_platform *platform, const struct sl_options *o)
{
    platform->net = (struct sl_net){
        .mac = platform->port.mac,
        .v4 = make_net_family(&o->v4),
        .v6 = make_net_family(&o->v6),
        .vlan_id = (uint16_t)o->vlan,
        .dscp = (uint8_t)o->config.dscp,
        .hop_limit = 64,
        .udp_port = (uint16_t)o->udp_port,
        .udp_ports = (uint16_t)SL_MAX(platform->port.rss.known ? platform->port.rss.ports : 0u,
                                      platform->workers + o->ecmp_ports),
        .ecmp_ports = (uint8_t)o->ecmp_ports,
        .rss = platform->port.rss.known ? &platform->port.rss : NULL,
        .mtu = platform->port.mtu,
        .rx_checksum = platform->port.rx_checksum,
        .tx_checksum_ipv4 = platform->port.tx_checksum_ipv4,
        .tx_checksum_udp = platform->port.tx_checksum_udp,
    };
    if (o->port.is_shared) /* leave the MAC-derived link-local address to the kernel */
        memcpy(platform->net.link_local, platform->net.v6.address,
               sizeof(platform->net.link_local));
    else
        sl_nd_derive_link_local(platform->net.link_local, &platform->port.mac);
    if (o->port.kind == SL_PORT_UDP) { /* the kernel routes packets and computes checksums */
        platform->net.shares_address = true;
        platform->net.v4.prefix_bits = platform->net.v6.prefix_bits = 0;
        platform->net.rx_checksum = platform->net.tx_checksum_ipv4 = platform->net.tx_checksum_udp =
            true;
    }
}

/* Check the MTU of the open port. If port.mtu is unset, it is not known any earlier. */
static int platform_check_mtu(const struct sl_platform *platform, const struct sl_options *o)
{
    uint32_t headers = o->v6.set ? 48 : 28;
    if (o->config.frame_bytes + headers <= platform->port.mtu)
        return 0;
    SL_LOG(SL_LOG_ERROR,
           "port %s: MTU %u is too small for a UDP payload of %u bytes; set max_udp_payload = %u",
           o->port.text, platform->port.mtu, o->config.frame_bytes, platform->port.mtu - headers);
    return -EMSGSIZE;
}

/* Closing returns all mbufs to their pools, unless the port has `keeps_mbufs` set. */
static void platform_close_port(struct sl_platform *platform)
{
    /*
     * Have the broker remove the memif socket file. The sandboxed driver cannot remove it, and
     * crashes if a client connects after the port is closed.
     */
    if (platform->port.is_open && sl_memif_is_server(&platform->options->port))
        (void)sl_broker_run_job(sl_socket_file_remove, platform->options->port.device, NULL);
    sl_port_close(&platform->port);
    for (unsigned i = 0; i < platform->workers && !platform->port.keeps_mbufs; i++)
        SL_ASSERT(rte_mempool_in_use_count(platform->packets[i]) == 0);
}

static void release_port_and_pools(struct sl_platform *platform)
{
    platform_close_port(platform);
    if (!sl_port_any_left_open())
        platform_free_pools(platform);
}

int sl_platform_reopen(struct sl_platform *platform, uint64_t missed)
{
    const struct sl_options *o = platform->options;
    struct sl_port_config config = make_port_config(platform, o);
    platform_close_port(platform);
    int rc = o->port.kind == SL_PORT_UDP ? 0 : sl_port_replug(&config);
    if (rc == 0)
        rc = sl_port_open(&platform->port, &config);
    if (rc == 0)
        rc = platform_check_mtu(platform, o);
    if (rc != 0)
        return rc;
    platform->port.missed_before_reopen = missed;
    init_net(platform, o);
    return 0;
}

int sl_platform_restart_port(struct sl_platform *platform)
{
    const struct sl_port_config config = make_port_config(platform, platform->options);
    const int rc = sl_port_restart(&platform->port, &config);
    if (rc == 0)
        init_net(platform, platform->options); /* a VF may have a new MAC address */
    return rc;
}

void sl_platform_update_filters(struct sl_platform *platform)
{
    const struct sl_port_config config = make_port_config(platform, platform->options);
    if (platform->port.is_open && !platform->port.is_lost && sl_port_spec_is_generic(&config.spec))
        sl_rx_filter_apply(&platform->port, &config);
}

/* Create the pools and open the port. On failure, release both. */
static int open_port(struct sl_platform *platform)
{
    const struct sl_options *o = platform->options;
    int rc = create_pools(platform, o);
    if (rc != 0)
        return rc;
    const struct sl_port_config config = make_port_config(platform, o);
    /* The vhost PMD creates its socket now, and trusts whoever can connect to it. */
    const mode_t mask = umask(077);
    if (!platform->port.is_lost)
        rc = sl_port_open(&platform->port, &config);
    umask(mask);
    if (rc != 0) {
        platform_free_pools(platform);
        return rc;
    }
    rc = platform->port.is_open ? platform_check_mtu(platform, o) : 0;
    if (rc != 0)
        release_port_and_pools(platform);
    else
        init_net(platform, o);
    return rc;
}

int sl_platform_plan_memory(struct sl_platform *platforms, struct sl_options *const *options,
                            uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        platforms[i] = (struct sl_platform){.options = options[i], .workers = options[i]->workers};
    return platform_check_memory(platforms, count);
}

static bool lacks_interface(const struct sl_options *o)
{
    return o->lacks_address && o->port.device[0] != '\0' && if_nametoindex(o->port.device) == 0;
}

int sl_platform_check_devices(const struct sl_platform *platforms, uint32_t count)
{
    const struct sl_options *first = platforms[0].options, *last = platforms[count - 1].options;
    uint32_t missing = 0;
    if (lacks_interface(first) && lacks_interface(last))
        return -ENODEV;
    for (const struct sl_platform *platform = platforms; platform < platforms + count; platform++) {
        if (first->lacks_address && last->lacks_address)
            break; /* not an error, because the node would wait for an address */
        int rc = platform_check_device(platform->options);
        if (rc == 0)
            rc = platform_check_address(platform->options);
        if (rc != 0 && rc != -EAGAIN)
            return rc;
        missing += rc != 0;
    }
    return missing == count
               ? -ENODEV
               : sl_eal_check_cpus(platforms->options->cpus, platforms->options->cpu_count);
}

int sl_platform_open(struct sl_platform *platforms, struct sl_options *const *options,
                     uint32_t count)
{
    int rc = sl_platform_plan_memory(platforms, options, count);
    if (rc == 0)
        rc = start_eal(platforms, count);
    for (uint32_t i = 0; i < count && rc == 0; i++) {
        rc = open_port(&platforms[i]);
        if (rc != 0)
            sl_platform_close(platforms, i);
    }
    return rc;
}

void sl_platform_close(struct sl_platform *platforms, uint32_t count)
{
    bool had_memif = false;
    for (uint32_t i = 0; i < count; i++) {
        had_memif |= platforms[i].options->port.kind == SL_PORT_MEMIF;
        release_port_and_pools(&platforms[i]);
    }
    /*
     * Skip rte_eal_cleanup() if a port is still open or memif was used. With memif, it would unmap
     * a handle that the interrupt thread still reads.
     */
    if (!had_memif && !sl_port_any_left_open())
        sl_eal_stop();
}
