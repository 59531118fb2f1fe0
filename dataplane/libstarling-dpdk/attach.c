/* SPDX-License-Identifier: BSD-3-Clause */
/* sl_dpdk_attach() and sl_dpdk_detach(): a node on ports that the application owns. */
#include "dataplane/libstarling-dpdk/attach.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <rte_ethdev.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/datapath/capture.h"
#include "dataplane/libstarling-dpdk/state.h"
#include "lib/base/macros.h"
#include "lib/crypto/seal/key_epoch.h"
#include "lib/engine/metrics.h"
#include "lib/libstarling/ecmp_copy.h"
#include "lib/libstarling/embedded.h"
#include "lib/libstarling/group_memory.h"
#include "lib/libstarling/node_options.h"
#include "ports/os/signal_mask.h"
#include "ports/packet_io/device/port_fault.h"

/* ---- Port discovery ---- */

/*
 * Read which checksum offloads are enabled on the port's queues. If the driver does not report
 * them, the node computes checksums in software.
 */
static void read_offloads(struct sl_port *port, bool transmits_directly, uint16_t tx_queue)
{
    const uint64_t checksums = RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM;
    struct rte_eth_rxq_info rx;
    struct rte_eth_txq_info tx;
    if (rte_eth_rx_queue_info_get(port->ethdev_id, 0, &rx) == 0)
        port->rx_checksum = (rx.conf.offloads & checksums) == checksums;
    /* Packets passed to the application's transmit callback have software checksums. */
    if (!transmits_directly || rte_eth_tx_queue_info_get(port->ethdev_id, tx_queue, &tx) != 0)
        return;
    port->tx_checksum_ipv4 = (tx.conf.offloads & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM) != 0;
    port->tx_checksum_udp = (tx.conf.offloads & RTE_ETH_TX_OFFLOAD_UDP_CKSUM) != 0;
}

/*
 * Return true if the worker's TX queue uses MBUF_FAST_FREE but would carry mbufs from two mempools.
 * That offload returns all of a queue's mbufs to a single mempool.
 */
static bool has_fast_free_conflict(const struct sl_dpdk_options *o, uint16_t worker)
{
    struct rte_eth_rxq_info rx;
    struct rte_eth_txq_info tx;
    return rte_eth_tx_queue_info_get(o->port_id, (uint16_t)(o->first_queue + worker), &tx) == 0 &&
           (tx.conf.offloads & RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE) != 0 &&
           rte_eth_rx_queue_info_get(o->port_id, worker, &rx) == 0 && rx.mp != NULL &&
           rx.mp != o->packets;
}

static int check_port(const struct sl_dpdk_options *o, uint16_t tx_queues, char *errbuf)
{
    if (o->transmit != NULL)
        return 0;
    if (o->first_queue + o->workers > tx_queues)
        return sl_node_fail_einval(errbuf,
                                   "options.workers: the port needs one TX queue per worker, "
                                   "starting at options.first_queue");
    for (uint16_t worker = 0; worker < o->workers; worker++) {
        if (has_fast_free_conflict(o, worker))
            return sl_node_fail_einval(errbuf,
                                       "options.packets is not the RX queues' pool, but the port "
                                       "has RTE_ETH_TX_OFFLOAD_MBUF_FAST_FREE");
    }
    return 0;
}

/*
 * Query the ethdev. Return 0, or -EINVAL with a message in `errbuf` if it does not match the
 * options.
 */
static int query_ethdev(struct sl_port *port, const struct sl_dpdk_options *o, uint16_t udp_port,
                        char *errbuf)
{
    struct rte_eth_dev_info info;
    *port = (struct sl_port){.is_open = true, .ethdev_id = o->port_id, .queues = o->workers};
    if (!rte_eth_dev_is_valid_port(o->port_id) || rte_eth_dev_info_get(o->port_id, &info) != 0 ||
        rte_eth_macaddr_get(o->port_id, &port->mac) != 0 ||
        rte_eth_dev_get_mtu(o->port_id, &port->mtu) != 0)
        return sl_node_fail_einval(errbuf, "options.port_id: there is no such port");
    const int rc = check_port(o, info.nb_tx_queues, errbuf);
    if (rc != 0)
        return rc;
    sl_port_set_driver(port, info.driver_name);
    port->may_go_deaf = true;
    port->has_external_tx = o->transmit != NULL;
    read_offloads(port, o->transmit == NULL, o->first_queue);
    if (o->workers > 1)
        sl_rss_read_device_config(&port->rss, o->port_id, o->workers, udp_port);
    return 0;
}

/* ---- the node's addresses ---- */

/* The port and network settings of one plane. */
struct plane_setup {
    struct sl_dpdk_options options; /* copy of the options with this plane's port settings */
    struct sl_port port;
    struct sl_net net;
};

#define IPV4_HEADERS_BYTES 28 /* size of the IPv4 and UDP headers */
#define IPV6_HEADERS_BYTES 48
#define VLAN_ID_MAX        4094

static struct sl_net_family make_net_family(const struct sl_endpoint *address,
                                            const struct sl_dpdk_route *route)
{
    static const uint8_t none[16];
    const bool is_v4 = sl_endpoint_is_v4(address);
    struct sl_net_family f = {.prefix_bits = route->prefix_bits,
                              .set = sl_endpoint_is_set(address),
                              .has_gateway = memcmp(route->gateway, none, sizeof(none)) != 0};
    memcpy(f.address, address->ip + (is_v4 ? 12 : 0), is_v4 ? 4 : 16);
    memcpy(f.gateway, route->gateway, sizeof(f.gateway));
    return f;
}

static int init_net(struct sl_net *net, const struct sl_port *port, const struct sl_dpdk_options *o,
                    const struct sl_config *config, char *errbuf)
{
    const bool has_v6 = sl_endpoint_is_set(&config->v6);
    const uint32_t headers = has_v6 ? IPV6_HEADERS_BYTES : IPV4_HEADERS_BYTES;
    *net = (struct sl_net){
        .mac = port->mac,
        .v4 = make_net_family(&config->v4, &o->v4),
        .v6 = make_net_family(&config->v6, &o->v6),
        .vlan_id = o->vlan_id,
        .hop_limit = 64,
        .udp_port = has_v6 ? config->v6.port : config->v4.port,
        .udp_ports = port->rss.known ? port->rss.ports : o->workers + SL_ECMP_PORTS,
        .ecmp_ports = SL_ECMP_PORTS,
        .mtu = port->mtu,
        .shares_address = o->resolve != NULL,
        .rx_checksum = port->rx_checksum,
        .tx_checksum_ipv4 = port->tx_checksum_ipv4,
        .tx_checksum_udp = port->tx_checksum_udp,
    };
    /* Treat every destination as on-link if the application's callback does the routing. */
    if (o->resolve != NULL)
        net->v4.prefix_bits = net->v6.prefix_bits = 0;
    /*
     * Use the node's IPv6 address in place of the MAC-derived link-local address, which belongs to
     * the application.
     */
    memcpy(net->link_local, net->v6.address, sizeof(net->link_local));
    if (config->frame_bytes + headers > port->mtu)
        return sl_node_fail_einval(errbuf,
                                   "the setting max_udp_payload is too large for the port's MTU");
    return 0;
}

/* No prefix length is needed if the application resolves next hops. */
static bool has_valid_prefix_length(const struct sl_dpdk_options *o,
                                    const struct sl_endpoint *address,
                                    const struct sl_dpdk_route *route, unsigned bits_max)
{
    return !sl_endpoint_is_set(address) || o->resolve != NULL ||
           (route->prefix_bits >= 1 && route->prefix_bits <= bits_max);
}

static int check_plane_options(const struct sl_dpdk_options *o, const struct sl_config *config,
                               char *errbuf)
{
    if (rte_pktmbuf_data_room_size(o->packets) < RTE_PKTMBUF_HEADROOM + config->frame_bytes)
        return sl_node_fail_einval(
            errbuf, "options.packets: the mbuf data room is too small for max_udp_payload");
    if (!has_valid_prefix_length(o, &config->v4, &o->v4, 32))
        return sl_node_fail_einval(errbuf, "options.v4.prefix_bits must be between 1 and 32");
    if (!has_valid_prefix_length(o, &config->v6, &o->v6, 128))
        return sl_node_fail_einval(errbuf, "options.v6.prefix_bits must be between 1 and 128");
    if (o->vlan_id > VLAN_ID_MAX)
        return sl_node_fail_einval(errbuf, "options.vlan_id must not exceed 4094");
    if (sl_endpoint_is_set(&config->v4) && sl_endpoint_is_set(&config->v6) &&
        config->v4.port != config->v6.port)
        return sl_node_fail_einval(errbuf, "options.node->v4 and v6 have different ports");
    return 0;
}

/* Validate the DPDK-specific options. Return 0, or -EINVAL with a message in `errbuf`. */
static int check_dpdk_options(const struct sl_dpdk_options *o, char *errbuf)
{
    if (rte_eth_dev_count_total() == 0)
        return sl_node_fail_einval(
            errbuf, "options.port_id: there is no port; start EAL and the port first");
    if (o->node == NULL)
        return sl_node_fail_einval(errbuf,
                                   "options.node is NULL: the node needs a name and an address");
    if (o->workers == 0 || o->workers > SL_DPDK_WORKERS_MAX)
        return sl_node_fail_einval(errbuf, "options.workers must be between 1 and 32");
    if (o->packets == NULL)
        return sl_node_fail_einval(errbuf, "options.packets is NULL: the node needs an mbuf pool");
    return 0;
}

static int setup_plane(struct plane_setup *p, const struct sl_config *config, char *errbuf)
{
    const uint16_t udp_port = sl_endpoint_is_set(&config->v6) ? config->v6.port : config->v4.port;
    int rc = check_plane_options(&p->options, config, errbuf);
    if (rc == 0)
        rc = query_ethdev(&p->port, &p->options, udp_port, errbuf);
    if (rc == 0 && sl_endpoint_is_set(&config->v6))
        sl_port_check_ipv6_checksum(&p->port, p->options.first_queue, p->options.packets);
    return rc != 0 ? rc : init_net(&p->net, &p->port, &p->options, config, errbuf);
}

/* Set up plane b by substituting its options and address for those of plane a. */
static int setup_plane_b(struct plane_setup *p, const struct sl_dpdk_options *o,
                         const struct sl_config *config, char *errbuf)
{
    const struct sl_dpdk_second_port *second = o->second;
    struct sl_config own = {.frame_bytes = config->frame_bytes};
    *(sl_endpoint_is_v4(&config->second) ? &own.v4 : &own.v6) = config->second;
    p->options = *o;
    p->options.v4 = p->options.v6 = second->route;
    p->options.packets = second->packets;
    p->options.port_id = second->port_id;
    p->options.vlan_id = second->vlan_id;
    p->options.first_queue = second->first_queue;
    p->options.transmit = second->transmit;
    p->options.resolve = second->resolve;
    p->options.context = second->context;
    const int rc = check_dpdk_options(&p->options, errbuf);
    return rc != 0 ? rc : setup_plane(p, &own, errbuf);
}

/* Set up every plane. Return 0, or -EINVAL with a message in `errbuf`. */
static int setup_planes(struct plane_setup planes[SL_PLANES], const struct sl_dpdk_options *o,
                        const struct sl_config *config, char *errbuf)
{
    char reason[SL_ERRBUF_SIZE];
    planes[0].options = *o;
    if (sl_endpoint_is_set(&config->second) != (o->second != NULL))
        return sl_node_fail_einval(errbuf,
                                   "options.second and options.node->second must be set together");
    int rc = setup_plane(&planes[0], config, errbuf);
    if (rc != 0 || o->second == NULL)
        return rc;
    rc = setup_plane_b(&planes[1], o, config, reason);
    if (rc != 0 && errbuf != NULL)
        snprintf(errbuf, SL_ERRBUF_SIZE, "for options.second: %.230s", reason);
    return rc;
}

/* ---- Transmission on the application's queues ---- */

/* TX function of the workers. A disabled node does not touch the queue. */
static uint16_t transmit_burst(void *context, uint16_t queue, struct rte_mbuf **packets,
                               uint16_t count)
{
    const struct sl_dpdk_tx_port *out = context;
    struct sl_dpdk *d = out->dpdk;
    const uint16_t worker = (uint16_t)(queue - out->first_queue);
    struct sl_capture *capture = __atomic_load_n(&d->runtime.capture, __ATOMIC_ACQUIRE);
    if (sl_guard_is_tripped(&d->node.guard))
        return 0;
    if (unlikely(sl_port_is_lost(out->port))) {
        rte_pktmbuf_free_bulk(packets, count);
        return count;
    }
    /*
     * Capture only if a thread is attached as this worker. Otherwise, the caller is an application
     * thread that runs an engine command itself, and may not be registered with RCU.
     */
    if (capture != NULL && __atomic_load_n(&d->slots[worker].thread, __ATOMIC_RELAXED) != 0)
        sl_capture_copy_burst(capture, worker, packets, count, true);
    if (out->transmit != NULL)
        return out->transmit(out->context, worker, packets, count);
    return rte_eth_tx_burst(out->port->ethdev_id, queue, packets, count);
}

static __attribute__((noinline)) void report_queue_conflict(const struct sl_dpdk_worker_slot *slot,
                                                            uint16_t port, uint16_t queue)
{
    struct sl_dpdk *d = slot->dpdk;
    char errbuf[SL_ERRBUF_SIZE];
    snprintf(errbuf, sizeof(errbuf),
             "another thread is sending on TX queue %u of port %u, which belongs to worker %d; set "
             "options.first_queue to a queue that only the worker's thread uses",
             queue, port, (int)(slot - d->slots));
    sl_guard_trip(&d->node.guard, errbuf);
}

/* TX callback that disables the node if a thread other than the worker uses the queue. */
static uint16_t check_tx_thread(uint16_t port, uint16_t queue, struct rte_mbuf **packets,
                                uint16_t count, void *context)
{
    const struct sl_dpdk_worker_slot *slot = context;
    const uintptr_t owner = __atomic_load_n(&slot->thread, __ATOMIC_RELAXED);
    (void)packets;
    if (unlikely(owner != sl_dpdk_current_thread_id()) && owner != 0 && count > 0 &&
        !sl_guard_is_tripped(&slot->dpdk->node.guard))
        report_queue_conflict(slot, port, queue);
    return count;
}

static bool has_lockfree_tx(uint16_t port)
{
    struct rte_eth_dev_info info;
    return rte_eth_dev_info_get(port, &info) == 0 &&
           (info.tx_offload_capa & RTE_ETH_TX_OFFLOAD_MT_LOCKFREE) != 0;
}

/*
 * Connect the workers to their TX queues, and install callbacks that detect use by other threads.
 * If DPDK was built without callbacks, there is no such detection.
 */
static void attach_tx_queues(struct sl_dpdk *d, uint32_t plane, const struct sl_dpdk_options *o)
{
    const bool is_watched = o->transmit == NULL && !has_lockfree_tx(o->port_id);
    struct sl_dpdk_tx_port *out = &d->tx_ports[plane];
    *out = (struct sl_dpdk_tx_port){
        .dpdk = d,
        .port = d->runtime.host.ports[plane].port,
        .first_queue = o->transmit == NULL ? o->first_queue : 0,
        .transmit = o->transmit,
        .context = o->context,
    };
    for (uint16_t i = 0; i < o->workers; i++) {
        struct sl_transmitter *t = sl_worker_transmitter(d->runtime.workers[i], plane);
        struct sl_dpdk_worker_slot *slot = &d->slots[i];
        t->queue = (uint16_t)(out->first_queue + i);
        t->transmit = transmit_burst;
        t->context = out;
        slot->dpdk = d;
        if (is_watched)
            slot->queue_watches[plane] =
                rte_eth_add_tx_callback(o->port_id, t->queue, check_tx_thread, slot);
    }
}

/*
 * Remove the TX callbacks. Idempotent. Each callback's 64 bytes are deliberately leaked, because an
 * application thread may still be executing it.
 */
static void detach_tx_queues(struct sl_dpdk *d, uint32_t plane)
{
    const struct sl_dpdk_tx_port *out = &d->tx_ports[plane];
    for (uint16_t i = 0; i < SL_DPDK_WORKERS_MAX; i++) {
        const struct rte_eth_rxtx_callback **callback = &d->slots[i].queue_watches[plane];
        if (*callback != NULL)
            (void)rte_eth_remove_tx_callback(out->port->ethdev_id, (uint16_t)(out->first_queue + i),
                                             *callback);
        *callback = NULL;
    }
}

/* ---- detach ---- */

thread_local const struct sl_dpdk *sl_dpdk_in_callback;

bool sl_dpdk_is_memory_unmapped(const struct sl_dpdk *d)
{
    const uintptr_t at = (uintptr_t)d->runtime.arena;
    const uintptr_t page = at - at % (uintptr_t)sysconf(_SC_PAGESIZE);
    return at != 0 && msync((void *)page, 1, MS_ASYNC) != 0 && errno == ENOMEM;
}

bool sl_dpdk_rcu_offline(void)
{
    const bool is_online = urcu_qsbr_read_ongoing() != 0;
    if (is_online)
        urcu_qsbr_thread_offline();
    return is_online;
}

void sl_dpdk_rcu_restore(bool was_online)
{
    if (was_online)
        urcu_qsbr_thread_online();
}

static bool has_worker_on_other_thread(const struct sl_dpdk *d, uintptr_t thread)
{
    for (unsigned i = 0; i < SL_DPDK_WORKERS_MAX; i++) {
        const uintptr_t other = __atomic_load_n(&d->slots[i].thread, __ATOMIC_ACQUIRE);
        if (other != 0 && other != thread)
            return true;
    }
    return false;
}

/* Disable the node and stop its threads, so that nothing accesses EAL memory afterward. */
static void stop_node(struct sl_dpdk *d)
{
    const bool was_online = sl_dpdk_rcu_offline();
    __atomic_store_n(&d->node.guard.is_tripped, true, __ATOMIC_RELAXED);
    __atomic_store_n(&d->node.engine, NULL, __ATOMIC_RELAXED);
    if (d->control != NULL)
        sl_dpdk_control_stop(d->control);
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        sl_port_sampler_stop(&d->samplers[plane]);
    sl_checker_stop(&d->runtime.checker);
    /* Wait for pending RCU callbacks, unless another worker thread could block the barrier. */
    if (!has_worker_on_other_thread(d, sl_dpdk_current_thread_id()))
        urcu_qsbr_barrier();
    sl_dpdk_rcu_restore(was_online);
}

/*
 * Mark a port that the application is closing as unusable, and return true if the node has no port
 * left. The port's queues are gone, so forget the TX callbacks instead of removing them.
 */
static bool mark_port_lost(struct sl_dpdk *d, uint16_t ethdev_id)
{
    uint32_t left = 0;
    for (uint32_t plane = 0; plane < d->runtime.host.port_count; plane++) {
        struct sl_port *port = d->runtime.host.ports[plane].port;
        if (port->ethdev_id == ethdev_id) {
            __atomic_store_n(&port->is_lost, true, __ATOMIC_RELAXED);
            sl_port_sampler_stop(&d->samplers[plane]);
            for (unsigned i = 0; i < SL_DPDK_WORKERS_MAX; i++)
                d->slots[i].queue_watches[plane] = NULL;
        }
        left += !sl_port_is_lost(port);
    }
    return left == 0;
}

static int on_port_destroyed(uint16_t port, enum rte_eth_event_type type, void *context,
                             void *result)
{
    struct sl_dpdk *d = context;
    (void)type;
    (void)result;
    if (sl_node_engine(&d->node) == NULL || !mark_port_lost(d, port))
        return 0;
    if (has_worker_on_other_thread(d, 0))
        sl_guard_trip(&d->node.guard, "the node's port was closed while in use; call "
                                      "sl_dpdk_detach() before closing the port");
    stop_node(d);
    return 0;
}

/*
 * Arrange to stop the node when its ports are closed, including by rte_eal_cleanup(). Register for
 * RTE_ETH_ALL, because a per-port callback cannot be unregistered once the port is gone. Return 0
 * or -errno.
 */
static int register_port_events(struct sl_dpdk *d)
{
    d->watches_port = true;
    int rc =
        rte_eth_dev_callback_register(RTE_ETH_ALL, RTE_ETH_EVENT_DESTROY, on_port_destroyed, d);
    for (uint32_t plane = 0; plane < d->runtime.host.port_count && rc == 0; plane++)
        rc = sl_port_fault_subscribe(d->runtime.host.ports[plane].port);
    return rc;
}

static int close_runtime(void *argument)
{
    struct sl_dpdk *d = argument;
    if (d->watches_port)
        (void)rte_eth_dev_callback_unregister(RTE_ETH_ALL, RTE_ETH_EVENT_DESTROY, on_port_destroyed,
                                              d);
    for (uint32_t plane = 0; plane < SL_PLANES; plane++)
        detach_tx_queues(d, plane);
    for (uint32_t plane = 0; plane < d->runtime.host.port_count; plane++)
        sl_port_fault_unsubscribe(d->runtime.host.ports[plane].port);
    if (d->runtime.loop.engine != NULL) {
        sl_engine_release_all_tables(d->runtime.loop.engine);
        sl_group_memory_collect(&d->node.options, d->runtime.loop.engine, false);
    }
    if (d->runtime.worker_count > 0)
        sl_runtime_close(&d->runtime);
    return 0;
}

int sl_dpdk_detach(struct sl_dpdk *d)
{
    const struct sl_node_options none = {.size_bytes = sizeof(none)};
    if (d == NULL || !d->exists)
        return d == NULL ? 0 : -EBADF;
    if (sl_dpdk_in_callback == d)
        return -EDEADLK;
    if (has_worker_on_other_thread(d, sl_dpdk_current_thread_id()))
        return -EBUSY;
    for (uint16_t i = 0; i < SL_DPDK_WORKERS_MAX; i++)
        sl_dpdk_end(d, i);
    if (has_worker_on_other_thread(d, 0))
        return -EDEADLK;
    stop_node(d);
    struct sl_guard guard = {false, d->node.guard.failed, d};
    const bool was_online = sl_dpdk_rcu_offline();
    if (!sl_dpdk_is_memory_unmapped(d))
        (void)sl_guard_run(&guard, close_runtime, d);
    sl_dpdk_rcu_restore(was_online);
    sl_dpdk_control_destroy(d->control);
    sl_companion_close(&d->companion);
    sl_write_queues_destroy(&d->write_queues);
    sl_bfd_peers_destroy(&d->peers);
    sl_key_store_destroy(d->sealing);
    if (d->trust != NULL)
        sl_node_trust_destroy(&none, d->trust);
    sl_handle_destroy(d, sizeof(*d));
    return 0;
}

/* ---- building the node ---- */

/* Release a member pool's replaced lookup table after an RCU grace period. */
static void retire_memory(void *context, struct sl_retire_ticket *ticket)
{
    struct sl_dpdk *d = context;
    sl_reclaim_retire(&d->runtime.reclaim, ticket);
}

static int run_command(struct sl_node *node, sl_command_run_fn command, const void *arguments,
                       uint32_t bytes)
{
    struct sl_dpdk *d = (struct sl_dpdk *)(void *)node;
    struct sl_write_queues *queues = &d->write_queues;
    if (command == sl_command_leave)
        return sl_command_channel_run_sync(&d->command_channel, sl_write_queues_flush_and_leave,
                                           &queues, sizeof(queues));
    if (command == sl_ownership_set_blocker) {
        const struct sl_group_carriers_request request = {
            &d->carriers, *(const struct sl_owner_blocker *)arguments};
        return sl_command_channel_run_sync(&d->command_channel, sl_group_carriers_set_blocker,
                                           &request, sizeof(request));
    }
    return sl_command_channel_run_sync(&d->command_channel, command, arguments, bytes);
}

static void settle(struct sl_node *node)
{
    (void)node;
    urcu_qsbr_barrier();
}

static uint64_t read_clock(const struct sl_node *node)
{
    const struct sl_dpdk *d = (const struct sl_dpdk *)(const void *)node;
    return sl_clock_now(&d->runtime.clock);
}

static void add_counters(const struct sl_node *node, struct sl_counters *sum)
{
    const struct sl_dpdk *d = (const struct sl_dpdk *)(const void *)node;
    for (unsigned i = 0; i < d->runtime.worker_count; i++)
        sl_metrics_add(sum, &d->runtime.workers[i]->counters, sizeof(*sum));
}

static bool is_peer_up(const struct sl_node *node, uint64_t id)
{
    const struct sl_dpdk *d = (const struct sl_dpdk *)(const void *)node;
    return sl_bfd_peers_is_up(&d->peers, id);
}

/* Save the reason for the control socket, then notify the application. */
static void on_node_failure(void *context, const char *errbuf)
{
    struct sl_dpdk *d = context;
    const struct sl_dpdk *outer = sl_dpdk_in_callback;
    snprintf(d->failure_reason, sizeof(d->failure_reason), "%s", errbuf);
    __atomic_store_n(&d->has_failed, true, __ATOMIC_RELEASE);
    sl_dpdk_in_callback = d;
    sl_guard_trip(&d->program_guard, errbuf);
    sl_dpdk_in_callback = outer;
}

static void assign_group_to_port(struct sl_dpdk *d, uint32_t index, bool is_new)
{
    const struct sl_runtime *r = &d->runtime;
    struct sl_group_carrier *carrier = &d->carriers.groups[index];
    struct sl_group_config group;
    sl_ownership_read_group(r->loop.engine, index, &group);
    if (is_new)
        *carrier = (struct sl_group_carrier){.is_blocked_by_application =
                                                 group.blockers >> SL_GROUP_BLOCKER_NO_CARRIER & 1};
    const uint32_t plane =
        sl_port_probers_add_group(d->probers, r->host.port_count, r->loop.engine, index);
    carrier->port = plane < r->host.port_count ? r->host.ports[plane].port : NULL;
}

static void complete_groups(struct sl_node *node, const struct sl_group_change *change)
{
    struct sl_dpdk *d = node->options.context;
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        for (uint32_t plane = 0; plane < SL_PLANES && change->is_reset[i]; plane++)
            sl_probe_table_remove_group(&d->probers[plane].table, i);
    }
    for (uint32_t i = 0; i < change->count; i++) {
        if (change->is_reset[i])
            assign_group_to_port(d, i, change->is_new[i]);
    }
    d->carriers.count = change->count;
    d->carriers.due_ns = 0;
}

static void init_node_handle(struct sl_dpdk *d, const struct sl_node_options *o)
{
    struct sl_node *node = &d->node;
    node->options =
        (struct sl_node_options){.v4 = o->v4, .v6 = o->v6, .retire = retire_memory, .context = d};
    node->engine = d->runtime.loop.engine;
    node->feed = d->runtime.feed;
    node->read_clock = read_clock;
    node->add_counters = add_counters;
    node->sealing = d->sealing;
    node->copy_alarms = sl_dpdk_control_copy_alarms;
    node->run = run_command;
    node->settle = settle;
    node->complete_groups = complete_groups;
    node->is_peer_up = d->peers.count > 0 ? is_peer_up : NULL;
    /* Give the engine the precise wall-clock time; it was created with whole seconds only. */
    const uint64_t zero_us = sl_node_wall_offset_us(read_clock(node), o->unix_time_ns);
    (void)sl_engine_set_wall_clock(node->engine, d->runtime.host.now_ns, &zero_us, sizeof(zero_us));
    if (node->sealing != NULL)
        sl_key_epoch_check_clock_jump(&node->sealing->node, zero_us);
    sl_command_channel_init(&d->command_channel, d->runtime.workers[0], &node->guard);
    d->runtime.checker.guard = &node->guard;
    sl_engine_set_write_queues(node->engine, sl_write_queues_flush, &d->write_queues);
}

static int set_error(int error, char *errbuf, const char *message)
{
    (void)sl_node_fail_einval(errbuf, message);
    return error;
}

static void attach_ports(struct sl_dpdk *d, const struct plane_setup *planes)
{
    struct sl_runtime *r = &d->runtime;
    if (r->port.rss.known)
        r->net.rss = &r->port.rss;
    if (r->second_port.rss.known)
        r->second_net.rss = &r->second_port.rss;
    for (uint32_t plane = 0; plane < r->host.port_count; plane++)
        attach_tx_queues(d, plane, &planes[plane].options);
}

static void attach_probers(struct sl_dpdk *d)
{
    struct sl_runtime *r = &d->runtime;
    for (uint32_t plane = 0; plane < r->host.port_count; plane++)
        sl_port_prober_init(&d->probers[plane], plane == 0 ? &r->net : &r->second_net,
                            sl_engine_port_neighbor_ops(&r->host.ports[plane]));
    d->carriers.count = sl_ownership_count(r->loop.engine);
    for (uint32_t i = 0; i < d->carriers.count; i++)
        assign_group_to_port(d, i, true);
}

static int fail_out_of_eal_memory(const struct sl_runtime_config *runtime, int error, char *errbuf)
{
    const struct sl_config *config = runtime->config;
    const size_t bytes = (size_t)sl_runtime_memory_mb(config, runtime->workers, 0, 0) << 20;
    char message[SL_ERRBUF_SIZE];
    snprintf(message, sizeof(message),
             "out of EAL memory: %s; lower that, or increase the EAL memory (-m)",
             sl_engine_describe_memory(config, bytes - sl_engine_arena_bytes(config, NULL)).text);
    return set_error(error, errbuf, message);
}

static int open_runtime(struct sl_dpdk *d, const struct sl_dpdk_options *o,
                        const struct sl_node_options *node, const struct sl_config *config,
                        char *errbuf)
{
    struct plane_setup planes[SL_PLANES], *b = &planes[1];
    char name[16];
    int rc = setup_planes(planes, o, config, errbuf);
    if (rc != 0)
        return rc;
    planes[0].net.dscp = b->net.dscp = (uint8_t)d->config.dscp;
    snprintf(name, sizeof(name), "sl%p", (void *)d);
    struct sl_runtime_config runtime = {
        .name = name,
        .config = config,
        .net = &planes[0].net,
        .port = &planes[0].port,
        .packets = o->packets,
        .workers = o->workers,
        .first_lcore = LCORE_ID_ANY,
        .busy = true,
        .secret = sl_node_generate_secret(node),
        .wall_s = node->unix_time_ns / SL_SECOND_NS,
        .resolve = o->resolve,
        .resolve_context = o->context,
        .sealing = d->sealing != NULL ? &d->sealing->node : NULL,
        .node_key = d->trust != NULL ? &d->trust->credentials.node_key : NULL,
        .bfd = d->peers.mailbox,
        .bfd_sessions = d->peers.count,
        .wake = &d->control->loop.wake,
    };
    if (o->second != NULL)
        runtime.second = (struct sl_runtime_port){.net = &b->net,
                                                  .port = &b->port,
                                                  .packets = b->options.packets,
                                                  .resolve = b->options.resolve,
                                                  .resolve_context = b->options.context};
    rc = sl_runtime_open(&d->runtime, &runtime);
    if (rc != 0)
        return fail_out_of_eal_memory(&runtime, rc, errbuf);
    attach_ports(d, planes);
    if (config->failover != NULL)
        attach_probers(d);
    return 0;
}

struct attachment {
    struct sl_dpdk *dpdk;
    struct sl_dpdk_options options; /* the caller's options, padded to the current struct size */
    struct sl_dpdk_second_port second;
    struct sl_node_options node;
    char *errbuf;
};

static int create_components(struct sl_dpdk *d, const struct attachment *a)
{
    d->node.cluster = sl_cluster_from_name(d->config.cluster_name);
    int rc = sl_node_sealing_create(&a->node, &d->config, &d->sealing, a->errbuf);
    if (rc == 0)
        rc = sl_node_trust_create(&a->node, &d->config, &d->trust, a->errbuf);
    if (rc == 0)
        rc = sl_bfd_peers_create(&d->peers, &a->options, &d->node.cluster,
                                 sl_node_generate_secret(&a->node), a->errbuf);
    if (rc == 0)
        rc = sl_dpdk_control_create(&d->control, &a->options, a->errbuf);
    return rc == -ENOMEM ? set_error(rc, a->errbuf, "cannot allocate memory for the node") : rc;
}

static int build_node(void *argument)
{
    const struct attachment *a = argument;
    struct sl_dpdk *d = a->dpdk;
    int rc = create_components(d, a);
    if (rc == 0)
        rc = open_runtime(d, &a->options, &a->node, &d->config, a->errbuf);
    if (rc != 0)
        return rc;
    init_node_handle(d, &a->node);
    rc = sl_companion_open(&d->companion, &d->node, d->runtime.host.lane, a->errbuf);
    if (rc != 0)
        return rc;
    rc = register_port_events(d);
    for (uint32_t plane = 0; plane < d->runtime.host.port_count && rc == 0; plane++) {
        /* Keep the port sampler paused until worker 0 calls sl_dpdk_begin(). */
        sl_port_sampler_pause(&d->samplers[plane]);
        rc = sl_self_watch_start_port_sampler(&d->runtime.loop.watch, plane, &d->samplers[plane]);
    }
    if (rc == 0)
        rc = sl_runtime_start_signature_checker(&d->runtime);
    if (rc != 0)
        return set_error(rc, a->errbuf, "cannot allocate memory or start a thread for the node");
    return sl_dpdk_control_start(d, &a->options, a->node.profile, a->errbuf);
}

static int build_node_with_signals_blocked(struct attachment *a)
{
    const sigset_t before = sl_block_signals();
    const int rc = sl_guard_run(&a->dpdk->node.guard, build_node, a);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc;
}

static int configure_node(struct sl_dpdk *d, struct attachment *a)
{
    d->node.fastprobe.lanes = a->options.workers;
    int rc = sl_node_configure(a->options.node, &a->node, &d->config, &d->node.fastprobe,
                               &d->node.failover, a->errbuf);
    a->node.allocate = NULL;
    a->node.release = NULL;
    d->has_rcu = a->options.has_rcu;
    d->program_guard = (struct sl_guard){false, a->node.failed, a->node.context};
    d->node.guard = (struct sl_guard){false, on_node_failure, d};
    return rc;
}

static bool has_zero_padding(const struct sl_dpdk_route *route)
{
    return memcmp(route->reserved, &(uint64_t){0}, sizeof(route->reserved)) == 0;
}

static int copy_options(struct attachment *a, const struct sl_dpdk_options *options)
{
    if (!SL_SIZED_LOAD_PADDED(&a->options, options, 0, second))
        return sl_node_fail_einval(a->errbuf, SL_PADDED_ERROR("options.", "sl_dpdk_options"));
    if (options->second != NULL) {
        if (!SL_SIZED_LOAD_PADDED(&a->second, options->second, 0, first_queue))
            return sl_node_fail_einval(a->errbuf,
                                       SL_PADDED_ERROR("options.second->", "sl_dpdk_second_port"));
        a->options.second = &a->second;
    }
    if (!has_zero_padding(&a->options.v4) || !has_zero_padding(&a->options.v6) ||
        !has_zero_padding(&a->second.route))
        return sl_node_fail_einval(a->errbuf, "the reserved field of each route must be zero");
    return check_dpdk_options(&a->options, a->errbuf);
}

int sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **out,
                   char errbuf[SL_ERRBUF_SIZE])
{
    struct attachment a = {.errbuf = errbuf};
    if (out != NULL)
        *out = NULL;
    if (options == NULL || out == NULL)
        return sl_node_fail_einval(errbuf, "the options and the output pointer must not be NULL");
    int rc = copy_options(&a, options);
    if (rc != 0)
        return rc;
    a.dpdk = sl_handle_create(sizeof(*a.dpdk));
    if (a.dpdk == NULL)
        return set_error(-ENOMEM, errbuf, "cannot allocate memory for the node");
    a.dpdk->exists = true;
    rc = configure_node(a.dpdk, &a);
    if (rc == 0)
        rc = build_node_with_signals_blocked(&a);
    if (rc == 0 && a.dpdk->config.start_drained)
        rc = run_command(&a.dpdk->node, sl_node_start_drained, NULL, 0);
    if (rc == -ENOTRECOVERABLE)
        (void)sl_node_fail_einval(errbuf, a.dpdk->failure_reason);
    if (rc != 0)
        (void)sl_dpdk_detach(a.dpdk);
    else
        *out = a.dpdk;
    return rc;
}
