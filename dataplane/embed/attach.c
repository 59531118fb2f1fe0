/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a node on a port that belongs to another program. */
#include <errno.h>
#include <rte_ethdev.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/embed/detach.h"
#include "dataplane/embed/place.h"
#include "dataplane/embed/state.h"
#include "dataplane/embed/tx_queues.h"
#include "lib/base/metrics.h"
#include "lib/crypto/seal/life.h"
#include "lib/embed/handle.h"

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
    node->options =
        (struct sl_node_options){.v4 = o->v4, .v6 = o->v6, .retire = retire, .context = d};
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

static void take_ports(struct sl_dpdk *d, const struct sl_dpdk_place *places)
{
    struct sl_runtime *r = &d->runtime;
    if (r->port.spread.known)
        r->net.spread = &r->port.spread;
    if (r->second_port.spread.known)
        r->second_net.spread = &r->second_port.spread;
    for (uint32_t plane = 0; plane < r->host.port_count; plane++)
        sl_tx_queues_take(d, plane, &places[plane].options);
}

static int open_runtime(struct sl_dpdk *d, const struct sl_dpdk_options *o,
                        const struct sl_node_options *node, const struct sl_config *config,
                        char *why)
{
    struct sl_dpdk_place places[SL_PLANES], *b = &places[1];
    char name[16];
    int rc = sl_dpdk_places_read(places, o, config, why);
    if (rc != 0)
        return rc;
    snprintf(name, sizeof(name), "sl%p", (void *)d);
    struct sl_runtime_config runtime = {
        .name = name,
        .config = config,
        .net = &places[0].net,
        .port = &places[0].port,
        .packets = o->packets,
        .workers = o->workers,
        .first_lcore = LCORE_ID_ANY,
        .busy = true,
        .secret = sl_node_draw_secret(node),
        .wall_s = node->unix_time_ns / 1000000000u,
        .resolve = o->resolve,
        .resolve_context = o->context,
        .sealing = d->sealing != NULL ? &d->sealing->node : NULL,
        .node_key = d->trust != NULL ? &d->trust->credentials.node_key : NULL,
        .bfd = d->peers.board,
        .bfd_sessions = d->peers.count,
        .wake = d->control != NULL ? &d->control->loop.wake : NULL,
    };
    if (o->second != NULL)
        runtime.second = (struct sl_runtime_port){.net = &b->net,
                                                  .port = &b->port,
                                                  .packets = b->options.packets,
                                                  .resolve = b->options.resolve,
                                                  .resolve_context = b->options.context};
    rc = sl_runtime_open(&d->runtime, &runtime);
    if (rc != 0)
        return fail(rc, why,
                    "there is no memory for the node: give EAL more (-m), or lower "
                    "options.node->max_members");
    take_ports(d, places);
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
    int rc = sl_node_sealing_create(&a->node, &d->config, &d->sealing, a->why);
    if (rc == 0)
        rc = sl_node_trust_create(&a->node, &d->config, &d->trust, a->why);
    if (rc == 0)
        rc = sl_bfd_peers_create(&d->peers, &a->options, &d->node.cluster,
                                 sl_node_draw_secret(&a->node), a->why);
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
    return rc;
}

/* The options of the first release. A smaller size would drop fields unseen. */
#define OPTIONS_BYTES_LEAST (offsetof(struct sl_dpdk_options, second) + sizeof(void *))

int sl_dpdk_attach(const struct sl_dpdk_options *options, struct sl_dpdk **out,
                   char why[SL_WHY_BYTES])
{
    struct attachment a = {.why = why};
    if (out != NULL)
        *out = NULL;
    if (options == NULL || out == NULL)
        return sl_node_refuse(why, "the options are NULL, or the place for the node is");
    if (options->size_bytes < OPTIONS_BYTES_LEAST || options->size_bytes > sizeof(a.options))
        return sl_node_refuse(why, "options.size_bytes is not sizeof(struct sl_dpdk_options), or "
                                   "the program was built with a later version");
    memcpy(&a.options, options, options->size_bytes);
    int rc = sl_dpdk_place_check(&a.options, why);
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
