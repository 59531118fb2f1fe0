/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a node on a port that belongs to another program. */
#include <errno.h>
#include <rte_ethdev.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/embed/detach.h"
#include "dataplane/embed/program_port.h"
#include "dataplane/embed/state.h"
#include "dataplane/embed/tx_queues.h"
#include "lib/embed/handle.h"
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
    if (rte_eth_dev_count_total() == 0)
        return sl_node_refuse(why,
                              "options.port_id: there is no port; start EAL and the port first");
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

static bool is_peer_up(const struct sl_node *node, uint64_t id)
{
    const struct sl_dpdk *d = (const struct sl_dpdk *)(const void *)node;
    return sl_bfd_peers_is_up(&d->peers, id);
}

/* Operators can read the reason later. */
static void note_failure(void *context, const char *why)
{
    struct sl_dpdk *d = context;
    const struct sl_dpdk *outer = sl_dpdk_in_hook;
    snprintf(d->why_off, sizeof(d->why_off), "%s", why);
    __atomic_store_n(&d->has_why_off, true, __ATOMIC_RELEASE);
    sl_dpdk_in_hook = d;
    sl_guard_switch_off(&d->program_guard, why);
    sl_dpdk_in_hook = outer;
}

static void describe(struct sl_dpdk *d, const struct sl_node_options *o)
{
    struct sl_node *node = &d->node;
    node->options = (struct sl_node_options){
        .v4 = o->v4, .v6 = o->v6, .random = o->random, .retire = retire, .context = d};
    node->engine = d->runtime.loop.engine;
    node->feed = d->runtime.feed;
    node->read_clock = read_clock;
    node->add_counters = add_counters;
    node->sealing = d->sealing;
    node->run = run;
    node->settle = urcu_qsbr_barrier;
    node->is_peer_up = d->peers.count > 0 ? is_peer_up : NULL;
    if (node->sealing != NULL)
        sl_life_note_wall(&node->sealing->node, sl_node_zero_us(read_clock(node), o->unix_time_ns));
    sl_changes_init(&d->changes, d->runtime.workers[0], &node->guard);
    d->runtime.checker.guard = &node->guard;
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
        .bfd = d->peers.board,
        .bfd_sessions = d->peers.count,
        .wake = d->control != NULL ? &d->control->loop.wake : NULL,
    };
    rc = sl_runtime_open(&d->runtime, &runtime);
    if (rc != 0)
        return fail(rc, why,
                    "there is no memory for the node: give EAL more (-m), or lower "
                    "options.node->max_members");
    if (port.spread.known)
        d->runtime.net.spread = &d->runtime.port.spread;
    return 0;
}

struct attachment {
    struct sl_dpdk *dpdk;
    struct sl_dpdk_options options; /* with all fields of this version */
    struct sl_node_options node;
    char *why;
};

static int make_parts(struct sl_dpdk *d, const struct attachment *a)
{
    d->node.cluster = sl_cluster_from_name(d->config.cluster_name);
    int rc = sl_node_sealing_create(&a->node, &d->sealing, a->why);
    if (rc == 0)
        rc = sl_node_trust_create(&a->node, &d->config, &d->trust, a->why);
    if (rc == 0)
        rc = sl_bfd_peers_create(&d->peers, &a->options, &d->node.cluster, a->node.random, a->why);
    if (rc == 0)
        rc = sl_dpdk_control_create(&d->control, &a->options, a->why);
    return rc == -ENOMEM ? fail(rc, a->why, "there is no memory for the node") : rc;
}

static int build(void *argument)
{
    const struct attachment *a = argument;
    struct sl_dpdk *d = a->dpdk;
    int rc = make_parts(d, a);
    if (rc == 0)
        rc = open_runtime(d, &a->options, &a->node, &d->config, a->why);
    if (rc != 0)
        return rc;
    describe(d, &a->node);
    sl_tx_queues_take(d, &a->options);
    rc = sl_dpdk_watch_port(d);
    if (rc == 0)
        rc = sl_runtime_start_checker(&d->runtime);
    if (rc != 0)
        return fail(rc, a->why, "there is no memory or no thread left for the node");
    return d->control != NULL ? sl_dpdk_control_start(d, &a->options, a->node.profile, a->why) : 0;
}

/* Threads inherit the mask of blocked signals, and the program's signals are for its own threads.
 * Those of faults stay unblocked, because the program's handler for crashes would not run. */
static int build_without_signals(struct attachment *a)
{
    static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGSYS, SIGTRAP};
    sigset_t blocked, before;
    sigfillset(&blocked);
    for (size_t i = 0; i < RTE_DIM(faults); i++)
        sigdelset(&blocked, faults[i]);
    pthread_sigmask(SIG_BLOCK, &blocked, &before);
    const int rc = sl_guard_run(&a->dpdk->node.guard, build, a);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc;
}

static int configure(struct sl_dpdk *d, struct attachment *a)
{
    d->node.near.lanes = a->options.workers;
    int rc = sl_node_configure(a->options.node, &a->node, &d->config, &d->node.near, a->why);
    a->node.allocate = NULL;
    a->node.release = NULL;
    d->has_rcu = a->options.has_rcu;
    d->program_guard = (struct sl_guard){false, a->node.failed, a->node.context};
    d->node.guard = (struct sl_guard){false, note_failure, d};
    return rc != 0 ? rc : check_place(&a->options, &d->config, a->why);
}

int sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **out,
                   char why[SL_WHY_BYTES])
{
    struct attachment a = {.why = why};
    if (out != NULL)
        *out = NULL;
    if (options == NULL || out == NULL)
        return sl_node_refuse(why, "the options are NULL, or the place for the node is");
    if (options->size_bytes == 0 || options->size_bytes > sizeof(a.options))
        return sl_node_refuse(why, "options.size_bytes is not sizeof(struct sl_dpdk_options), or "
                                   "the program was built with a later version");
    memcpy(&a.options, options, options->size_bytes);
    int rc = check(&a.options, why);
    if (rc != 0)
        return rc;
    a.dpdk = sl_handle_create(sizeof(*a.dpdk));
    if (a.dpdk == NULL)
        return fail(-ENOMEM, why, "there is no memory for the node");
    a.dpdk->exists = true;
    rc = configure(a.dpdk, &a);
    if (rc == 0)
        rc = build_without_signals(&a);
    if (rc == -ENOTRECOVERABLE)
        (void)sl_node_refuse(why, a.dpdk->why_off);
    if (rc != 0)
        (void)sl_dpdk_detach(a.dpdk);
    else
        *out = a.dpdk;
    return rc;
}
