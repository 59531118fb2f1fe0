/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An agent's control socket. Its thread reads the node through RCU, and takes the agent's mutex
 * only for short operations that never wait for a client.
 */
#include <errno.h>
#include <stdlib.h>

#include "lib/gossip/node/core.h"
#include "ports/bindings/c/agent_private.h"
#include "ports/bindings/c/embedded_access.h"
#include "ports/management/alarms/up_set_event.h"
#include "ports/management/control/server.h"

/* Interval between checks for a change in the set of members that are up. */
#define TICK_NS (100 * SL_MILLISECOND_NS)

struct sl_agent_control {
    struct sl_embedded_access embedded; /* first, because it is the context of the accessors */
    struct sl_agent *agent;
    struct sl_log_sink sink;
    struct sl_loop loop;
    struct sl_source tick;
    struct sl_control_server *server;
    struct sl_alarms alarms; /* a copy of the agent's */
    pthread_t thread;
    bool has_thread;
    bool must_stop; /* set atomically by any thread */
    char path[PATH_MAX];
};

/* ---- Accessors ---- */

static thread_local uint64_t *reader_slot;

static void begin_read(void)
{
    reader_slot = sl_readers_enter(sl_agent_readers());
}

static void end_read(void)
{
    sl_readers_exit(&reader_slot);
    reader_slot = NULL;
}

static uint64_t read_clock(const struct sl_inspection *inspection)
{
    return sl_node_now_ns(inspection->host);
}

static void wait_for_engine(const struct sl_inspection *inspection)
{
    SL_NODE_LOCK(inspection->host);
}

static void copy_alarms(struct sl_agent_control *control)
{
    SL_NODE_LOCK(control->embedded.node);
    control->alarms = control->embedded.node->monitor->reporter.alarms;
}

static int get_info(void *context, struct sl_node_info *info)
{
    struct sl_agent_control *control = context;
    copy_alarms(control);
    sl_embedded_access_fill_info(&control->embedded, info);
    strcpy(info->port, SL_CONTROL_EMBEDDED_PORT "udp");
    strcpy(info->link, "up");
    return 0;
}

static int get_stats(void *context, struct sl_node_stats *stats)
{
    const struct sl_node *node = ((const struct sl_embedded_access *)context)->node;
    begin_read();
    sl_node_read_stats(node, node->engine, stats);
    end_read();
    stats->time_ns = sl_node_now_ns(node);
    return 0;
}

static void init_accessors(struct sl_agent_control *control, const char *profile)
{
    struct sl_node *node = control->agent->node;
    struct sl_embedded_access *e = &control->embedded;
    e->inspection = (struct sl_inspection){
        .host = node,
        .reader = {node->engine, &node->engine->config, &node->monitor->slices, begin_read,
                   end_read},
        .feed = node->feed,
        .engine = node->engine,
        .read_clock = read_clock,
        .wait_for_engine = wait_for_engine,
        .alarms = &control->alarms,
        .started_ns = sl_loop_now_ns(),
    };
    sl_embedded_access_init(e, node, profile, sl_inspection_accessors(&e->inspection));
    e->access.info = get_info;
    e->access.stats = get_stats;
}

/* ---- Thread ---- */

static void on_tick(struct sl_source *source, short ready)
{
    struct sl_embedded_access *e = source->context;
    (void)ready;
    source->due_ns = sl_loop_now_ns() + TICK_NS;
    sl_up_set_event_poll(&e->inspection, e->access.submit, e);
}

static int serve_clients(void *context)
{
    struct sl_agent_control *control = context;
    while (!__atomic_load_n(&control->must_stop, __ATOMIC_RELAXED))
        sl_loop_run_once(&control->loop, -1);
    return 0;
}

/* A failed assertion closes the socket, instead of aborting the application. */
static void *control_thread_main(void *context)
{
    struct sl_agent_control *control = context;
    struct sl_guard guard = {false, control->agent->node->options.failed, control->agent};
    sl_log_set_thread_sink(&control->sink);
    (void)sl_guard_run(&guard, serve_clients, control);
    end_read();
    sl_control_server_destroy(control->server);
    return NULL;
}

/* ---- Lifecycle ---- */

static void copy_to_errbuf(void *errbuf, enum sl_log_level level, const char *text)
{
    if (level == SL_LOG_ERROR)
        (void)sl_node_fail_einval(errbuf, text);
}

static int open_socket(struct sl_agent_control *control, char *errbuf)
{
    const struct sl_log_sink sink = {copy_to_errbuf, errbuf},
                             *before = sl_log_set_thread_sink(&sink);
    const int rc = sl_embedded_access_listen(&control->embedded, &control->loop, control->path, "",
                                             &control->server);
    sl_log_set_thread_sink(before);
    return rc;
}

int sl_agent_control_start(struct sl_agent *agent, const char *path, const char *profile,
                           struct sl_log_sink sink, char *errbuf)
{
    struct sl_agent_control *control = agent->control = calloc(1, sizeof(*control));
    if (control == NULL)
        return sl_node_fail_nomem(errbuf);
    control->agent = agent;
    control->sink = sink;
    control->tick = (struct sl_source){.fd = -1, .run = on_tick, .context = control};
    init_accessors(control, profile);
    int rc = sl_loop_open(&control->loop);
    if (rc == 0)
        rc = sl_agent_make_absolute(path, control->path);
    if (rc == 0)
        rc = open_socket(control, errbuf);
    if (rc != 0)
        return rc;
    (void)sl_loop_add(&control->loop, &control->tick); /* cannot fail: there are no clients yet */
    agent->node->feed->wake = &control->loop.wake;
    rc = -pthread_create(&control->thread, NULL, control_thread_main, control);
    control->has_thread = rc == 0;
    return rc;
}

void sl_agent_control_stop(struct sl_agent_control *control)
{
    if (control == NULL || !control->has_thread)
        return;
    __atomic_store_n(&control->must_stop, true, __ATOMIC_RELAXED);
    sl_wake_signal(&control->loop.wake);
    pthread_join(control->thread, NULL);
    control->has_thread = false;
}

void sl_agent_control_destroy(struct sl_agent_control *control)
{
    if (control == NULL)
        return;
    sl_agent_control_stop(control);
    sl_loop_close(&control->loop);
    free(control->embedded.inspection.accusations);
    free(control);
}
