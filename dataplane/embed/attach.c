/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a node on a port that belongs to another program. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/embed/program_port.h"
#include "dataplane/embed/state.h"
#include "lib/seal/life.h"
#include "lib/stats/metrics.h"

#define IPV4_HEADERS_BYTES 28 /* including the UDP header */
#define IPV6_HEADERS_BYTES 48
#define VLAN_ID_MAX        4094

/* ---- the node's place in the network ---- */

static struct sl_net_family family(const struct sl_endpoint *address,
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

static int place(struct sl_net *net, const struct sl_port *port, const struct sl_dpdk_options *o,
                 const struct sl_config *config, char *why)
{
    const bool has_v6 = sl_endpoint_is_set(&config->v6);
    const uint32_t headers = has_v6 ? IPV6_HEADERS_BYTES : IPV4_HEADERS_BYTES;
    *net = (struct sl_net){
        .mac = port->mac,
        .v4 = family(&config->v4, &o->v4),
        .v6 = family(&config->v6, &o->v6),
        .vlan_id = o->vlan_id,
        .dscp = 48,
        .hop_limit = 64,
        .udp_port = has_v6 ? config->v6.port : config->v4.port,
        .udp_ports = port->spread.known ? port->spread.ports : o->workers,
        .mtu = port->mtu,
        .shares_address = o->resolve != NULL,
        .rx_checksum = port->rx_checksum,
        .tx_checksum_ipv4 = port->tx_checksum_ipv4,
        .tx_checksum_udp = port->tx_checksum_udp,
    };
    if (o->resolve != NULL) /* the program knows the routes to all addresses */
        net->v4.prefix_bits = net->v6.prefix_bits = 0;
    /* The link-local address of this MAC is the program's. */
    memcpy(net->link_local, net->v6.address, sizeof(net->link_local));
    if (config->frame_bytes + headers > port->mtu)
        return sl_node_refuse(why, "options.node->frame_bytes is more than the port's MTU allows");
    return 0;
}

/* With `resolve`, the program knows the routes. */
static bool has_prefix(const struct sl_dpdk_options *o, const struct sl_endpoint *address,
                       const struct sl_dpdk_route *route, unsigned bits_max)
{
    return !sl_endpoint_is_set(address) || o->resolve != NULL ||
           (route->prefix_bits >= 1 && route->prefix_bits <= bits_max);
}

static int check_place(const struct sl_dpdk_options *o, const struct sl_config *config, char *why)
{
    if (!has_prefix(o, &config->v4, &o->v4, 32))
        return sl_node_refuse(why, "options.v4.prefix_bits is not within 1 and 32");
    if (!has_prefix(o, &config->v6, &o->v6, 128))
        return sl_node_refuse(why, "options.v6.prefix_bits is not within 1 and 128");
    if (o->vlan_id > VLAN_ID_MAX)
        return sl_node_refuse(why, "options.vlan_id is more than 4094");
    if (sl_endpoint_is_set(&config->v4) && sl_endpoint_is_set(&config->v6) &&
        config->v4.port != config->v6.port)
        return sl_node_refuse(why, "options.node->v4 and v6 have different ports");
    return 0;
}

static int check(const struct sl_dpdk_options *o, char *why)
{
    if (o->node == NULL)
        return sl_node_refuse(why, "options.node is NULL: the node needs a name and an address");
    if (o->workers == 0 || o->workers > SL_DPDK_WORKERS_MAX)
        return sl_node_refuse(why, "options.workers is not within 1 and 32");
    if (o->packets == NULL)
        return sl_node_refuse(why, "options.packets is NULL: the node needs packets to send");
    const uint32_t room = rte_pktmbuf_data_room_size(o->packets);
    const uint32_t frame = o->node->frame_bytes != 0 ? o->node->frame_bytes : SL_FRAME_BYTES;
    if (room < RTE_PKTMBUF_HEADROOM + frame)
        return sl_node_refuse(why, "options.packets: its packets have no room for a frame");
    return 0;
}

/* ---- the node ---- */

/* Frees the old tables of member pools after a grace period. */
static void retire(void *context, struct sl_retire_ticket *ticket)
{
    struct sl_dpdk *d = context;
    sl_reclaim_retire(&d->runtime.reclaim, ticket);
}

static int run(struct sl_node *node, sl_command_run_fn command, const void *arguments,
               uint32_t bytes)
{
    struct sl_dpdk *d = (struct sl_dpdk *)(void *)node;
    return sl_changes_run(&d->changes, command, arguments, bytes);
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

static void describe(struct sl_dpdk *d, const struct sl_config *config, uint64_t unix_time_ns)
{
    struct sl_node *node = &d->node;
    node->options = (struct sl_node_options){.retire = retire, .context = d};
    node->engine = d->runtime.loop.engine;
    node->cluster = sl_cluster_from_name(config->cluster_name);
    node->feed = d->runtime.feed;
    node->read_clock = read_clock;
    node->add_counters = add_counters;
    node->sealing = d->sealing;
    node->run = run;
    node->settle = urcu_qsbr_barrier;
    if (node->sealing != NULL)
        sl_life_note_wall(&node->sealing->node, sl_node_zero_us(read_clock(node), unix_time_ns));
    sl_changes_init(&d->changes, d->runtime.workers[0]);
}

static int fail(int error, char *why, const char *sentence)
{
    (void)sl_node_refuse(why, sentence);
    return error;
}

static int open_runtime(struct sl_dpdk *d, const struct sl_dpdk_options *o,
                        const struct sl_node_options *node, const struct sl_config *config,
                        char *why)
{
    struct sl_port port;
    struct sl_net net;
    char name[16];
    const uint16_t udp_port = sl_endpoint_is_set(&config->v6) ? config->v6.port : config->v4.port;
    int rc = sl_dpdk_port_read(&port, o, udp_port, why);
    if (rc == 0)
        rc = place(&net, &port, o, config, why);
    if (rc != 0)
        return rc;
    snprintf(name, sizeof(name), "sl%p", (void *)d);
    const struct sl_runtime_config runtime = {
        .name = name,
        .config = config,
        .net = &net,
        .port = &port,
        .packets = o->packets,
        .workers = o->workers,
        .first_lcore = LCORE_ID_ANY,
        .busy = true,
        .seed = node->random,
        .wall_s = node->unix_time_ns / 1000000000u,
        .resolve = o->resolve,
        .resolve_context = o->context,
        .sealing = d->sealing != NULL ? &d->sealing->node : NULL,
        .node_key = d->trust != NULL ? &d->trust->credentials.node_key : NULL,
    };
    rc = sl_runtime_open(&d->runtime, &runtime);
    if (rc != 0)
        return fail(rc, why,
                    "there is no memory for the node: give EAL more (-m), or lower "
                    "options.node->max_members");
    if (port.spread.known)
        d->runtime.net.spread = &d->runtime.port.spread;
    for (uint16_t i = 0; i < o->workers && o->transmit != NULL; i++) {
        d->runtime.workers[i]->transmitter.transmit = o->transmit;
        d->runtime.workers[i]->transmitter.context = o->context;
    }
    return 0;
}

int sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **out,
                   char why[SL_WHY_BYTES])
{
    struct sl_dpdk_options o = {.size_bytes = 0}; /* with all fields of this version */
    struct sl_node_options node;
    struct sl_config config;
    *out = NULL;
    if (options->size_bytes == 0 || options->size_bytes > sizeof(o))
        return sl_node_refuse(why, "options.size_bytes is not sizeof(struct sl_dpdk_options), or "
                                   "the program was built with a later version");
    memcpy(&o, options, options->size_bytes);
    int rc = check(&o, why);
    if (rc == 0)
        rc = sl_node_configure(o.node, &node, &config, why);
    if (rc == 0)
        rc = check_place(&o, &config, why);
    if (rc != 0)
        return rc;
    struct sl_dpdk *d = calloc(1, sizeof(*d));
    if (d == NULL)
        return fail(-ENOMEM, why, "there is no memory for the node");
    node.allocate = NULL;
    d->has_rcu = o.has_rcu;
    rc = sl_node_sealing_create(&node, &d->sealing, why);
    if (rc == 0)
        rc = sl_node_trust_create(&node, &config, &d->trust, why);
    if (rc == 0)
        rc = open_runtime(d, &o, &node, &config, why);
    if (rc != 0) {
        sl_dpdk_detach(d);
        return rc;
    }
    describe(d, &config, node.unix_time_ns);
    rc = sl_runtime_start_checker(&d->runtime);
    if (rc != 0) {
        sl_dpdk_detach(d);
        return fail(rc, why, "the thread that checks signatures does not start");
    }
    *out = d;
    return 0;
}

/* rte_eal_cleanup() takes all of EAL's memory away, also the node's. */
static bool has_lost_memory(const struct sl_dpdk *d)
{
    const uintptr_t at = (uintptr_t)d->runtime.arena;
    const uintptr_t page = at - at % (uintptr_t)sysconf(_SC_PAGESIZE);
    return at != 0 && msync((void *)page, 1, MS_ASYNC) != 0 && errno == ENOMEM;
}

void sl_dpdk_detach(struct sl_dpdk *d)
{
    const struct sl_node_options none = {.size_bytes = sizeof(none)};
    if (d == NULL || has_lost_memory(d))
        return;
    if (d->node.engine != NULL) {
        sl_runtime_stop(&d->runtime);
        sl_runtime_close(&d->runtime);
    }
    if (d->sealing != NULL)
        sl_node_sealing_destroy(&none, d->sealing);
    if (d->trust != NULL)
        sl_node_trust_destroy(&none, d->trust);
    free(d);
}
