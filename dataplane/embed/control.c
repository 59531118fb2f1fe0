/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/embed/control.h"

#include <errno.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>
#include <syslog.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/embed/attach.h"
#include "dataplane/embed/state.h"
#include "dataplane/monitor/traffic_event.h"
#include "lib/api/planes.h"
#include "lib/crypto/seal/key_epoch.h"
#include "ports/control/server.h"
#include "ports/device/control_thread.h"
#include "ports/device/port_fault.h"
#include "ports/os/clocks.h"
#include "ports/telemetry/telemetry.h"

#define TICK_MS 100u

/* For this long after a device fault, the RX counter may still grow from earlier frames. */
#define FAULT_SETTLE_NS SL_SECOND_NS

/*
 * Smaller changes in the wall-clock offset are noise from reading the two clocks at different
 * times.
 */
#define WALL_TOLERANCE_US 1000

/* ---- log and alarms ---- */

static void forward_log_line(void *context, enum sl_log_level level, const char *text)
{
    const struct sl_dpdk_control *c = context;
    const struct sl_dpdk *outer = sl_dpdk_in_hook;
    sl_dpdk_in_hook = c->dpdk;
    if (c->errbuf != NULL)
        (void)sl_node_fail_invalid(c->errbuf, text);
    else if (c->log != NULL)
        c->log(c->dpdk->tx_ports[0].context, LOG_ERR + (int)level, text);
    sl_dpdk_in_hook = outer;
}

static void on_control_failure(void *context, const char *errbuf)
{
    const struct sl_dpdk_control *c = context;
    sl_guard_trip(&c->dpdk->node.guard, errbuf);
}

/*
 * Raise an alarm on a device reset or removal; recovering the port is up to the application. DPDK
 * has no event for that recovery, so clear the alarm once the port receives packets again.
 */
static void poll_device_faults(struct sl_dpdk_control *c, uint32_t plane, uint64_t now_ns)
{
    const struct sl_engine_host *host = &c->dpdk->runtime.host;
    const char *subject = host->port_count > 1 ? sl_plane_name(plane) : "";
    const enum sl_port_fault fault = sl_port_fault_poll(host->ports[plane].port);
    if (fault != SL_PORT_FAULT_NONE) {
        c->devices[plane].fault_ns = now_ns;
        sl_alarms_raise(&c->reporter.alarms, SL_ALARM_LINK_DOWN, subject, 0,
                        "the application that embeds this node must bring the DPDK port back up; "
                        "if the port stays down, restart the application",
                        "port %s: %s", plane == 0 ? c->port : c->second_port,
                        sl_port_fault_text(fault));
    }
    if (c->devices[plane].fault_ns == 0)
        return;
    const uint64_t received = sl_port_counts(host->ports[plane].port).received;
    if (received > c->devices[plane].received &&
        now_ns - c->devices[plane].fault_ns > FAULT_SETTLE_NS) {
        c->devices[plane].fault_ns = 0;
        sl_alarms_clear(&c->reporter.alarms, SL_ALARM_LINK_DOWN, subject);
    }
    c->devices[plane].received = received;
}

static int post_command(void *changes, const struct sl_command *command)
{
    return sl_changes_post_command(changes, command);
}

/*
 * Tell the engine when the wall clock is stepped. Certificates and TTLs depend on that clock, and
 * NTP may set it after the node has started.
 */
static void follow_wall_clock(struct sl_dpdk_control *c)
{
    struct sl_dpdk *d = c->dpdk;
    const uint64_t zero_us =
        sl_node_wall_offset_us(sl_clock_now(&d->runtime.clock), sl_time_ns(CLOCK_REALTIME));
    const struct sl_command command = {
        .run = sl_engine_set_wall_clock, .arguments = &zero_us, .bytes = sizeof(zero_us)};
    if (llabs((int64_t)(zero_us - c->wall_zero_us)) > WALL_TOLERANCE_US &&
        sl_changes_post_command(&d->changes, &command) == 0)
        c->wall_zero_us = zero_us;
    if (d->sealing != NULL)
        sl_key_epoch_check_clock_jump(&d->sealing->node, zero_us);
}

static void on_tick(struct sl_source *source, short ready)
{
    struct sl_dpdk_control *c = source->context;
    const uint64_t now_ns = sl_loop_now_ns();
    (void)ready;
    source->due_ns = now_ns + TICK_MS * 1000000ull;
    if (c->follows_wall_clock)
        follow_wall_clock(c);
    sl_monitor_poll(&c->monitor, now_ns, sl_time_ns(CLOCK_REALTIME));
    sl_monitor_report_pools(&c->reporter.alarms,
                            __atomic_load_n(&c->dpdk->node.outgrown_pools, __ATOMIC_RELAXED));
    for (uint32_t plane = 0; plane < c->dpdk->runtime.host.port_count; plane++)
        poll_device_faults(c, plane, now_ns);
    if (__atomic_load_n(&c->dpdk->has_failed, __ATOMIC_ACQUIRE))
        sl_monitor_report_failure(&c->reporter.alarms, c->dpdk->failure_reason);
    else
        sl_up_set_event_poll(&c->inspection, post_command, &c->dpdk->changes);
    pthread_mutex_lock(&c->published.lock);
    c->published.count = sl_alarms_copy(&c->reporter.alarms, c->published.alarms);
    pthread_mutex_unlock(&c->published.lock);
}

int sl_dpdk_control_copy_alarms(struct sl_node *node, struct sl_alarm *out)
{
    struct sl_dpdk_control *c = ((struct sl_dpdk *)(void *)node)->control;
    pthread_mutex_lock(&c->published.lock);
    const uint32_t count = c->published.count;
    memcpy(out, c->published.alarms, count * sizeof(*out));
    pthread_mutex_unlock(&c->published.lock);
    return (int)count;
}

/* ---- Control thread ---- */

static int run_loop_once(void *argument)
{
    struct sl_dpdk_control *c = argument;
    sl_loop_run_once(&c->loop, (int)c->wait_ms);
    return 0;
}

static bool must_stop(const struct sl_dpdk_control *c)
{
    return __atomic_load_n(&c->must_stop, __ATOMIC_RELAXED);
}

int sl_dpdk_control_run_once(struct sl_dpdk_control *c, unsigned wait_ms)
{
    if (must_stop(c))
        return -EBADF;
    if (pthread_mutex_trylock(&c->lock) != 0)
        return -EBUSY;
    const struct sl_log_sink *before = sl_log_set_thread_sink(&c->sink);
    c->wait_ms = wait_ms < TICK_MS ? wait_ms : TICK_MS;
    const int rc = must_stop(c) ? -EBADF : sl_guard_run(&c->guard, run_loop_once, c);
    urcu_qsbr_thread_offline(); /* a failed assertion may have left the thread RCU-online */
    (void)sl_log_set_thread_sink(before);
    pthread_mutex_unlock(&c->lock);
    return rc;
}

static sl_thread_result control_thread_main(void *argument)
{
    urcu_qsbr_register_thread();
    urcu_qsbr_thread_offline();
    while (sl_dpdk_control_run_once(argument, TICK_MS) == 0)
        continue;
    urcu_qsbr_unregister_thread();
    return 0;
}

/* ---- Lifecycle ---- */

static bool copy_string(char *out, size_t out_bytes, const char *text)
{
    return text == NULL || (size_t)snprintf(out, out_bytes, "%s", text) < out_bytes;
}

int sl_dpdk_control_create(struct sl_dpdk_control **out, const struct sl_dpdk_options *o,
                           char *errbuf)
{
    struct sl_dpdk_control *c = *out = calloc(1, sizeof(*c));
    if (c == NULL)
        return -ENOMEM;
    pthread_mutex_init(&c->lock, NULL);
    pthread_mutex_init(&c->published.lock, NULL);
    c->sink = (struct sl_log_sink){forward_log_line, c};
    c->guard = (struct sl_guard){false, on_control_failure, c};
    c->log = o->log;
    c->has_thread = !o->has_control_loop;
    c->follows_wall_clock = o->node->unix_time_ns == 0;
    const int rc = sl_loop_open(&c->loop);
    if (rc != 0) {
        (void)sl_node_fail_invalid(errbuf, "out of file descriptors; raise the open file limit");
        return rc;
    }
    if (!copy_string(c->path, sizeof(c->path), o->control_socket) ||
        !copy_string(c->group, sizeof(c->group), o->control_group))
        return sl_node_fail_invalid(errbuf, "options.control_socket or control_group is too long");
    return 0;
}

static int open_sources(struct sl_dpdk_control *c, const struct sl_dpdk_options *o)
{
    const struct sl_control_socket_config socket_config = {c->path, c->group, 0660, ""};
    struct sl_control_server *server = NULL;
    c->tick = (struct sl_source){.fd = -1, .run_on_wakeup = true, .run = on_tick, .context = c};
    int rc = sl_loop_add(&c->loop, &c->tick);
    if (rc == 0 && o->control_socket != NULL)
        rc = sl_control_server_create(&server, &c->loop, &socket_config,
                                      SL_CONTROL_DEFAULT_TIMEOUTS, &c->node);
    return rc == 0 && o->has_telemetry ? sl_telemetry_open(&c->loop, &c->node) : rc;
}

static void format_port_name(char *out, size_t out_bytes, uint16_t port_id)
{
    char device[RTE_ETH_NAME_MAX_LEN] = "";
    (void)rte_eth_dev_get_name_by_port(port_id, device);
    snprintf(out, out_bytes, SL_CONTROL_EMBEDDED_PORT "%.50s", device);
}

int sl_dpdk_control_start(struct sl_dpdk *d, const struct sl_dpdk_options *o, const char *profile,
                          char *errbuf)
{
    struct sl_dpdk_control *c = d->control;
    char unread[SL_ERRBUF_SIZE];
    c->dpdk = d;
    c->inspection = (struct sl_inspection){.runtime = &d->runtime,
                                           .config = &d->config,
                                           .alarms = &c->reporter.alarms,
                                           .started_ns = sl_loop_now_ns(),
                                           .shares_port = true};
    c->node = sl_dpdk_control_accessors(c);
    c->monitor = (struct sl_monitor){
        .reader = sl_inspection_engine_reader(&c->inspection),
        .reporter = &c->reporter,
        .census = &c->inspection.census,
        .seeds.network.config = &d->config,
    };
    (void)copy_string(c->profile, sizeof(c->profile), profile != NULL ? profile : "lan");
    format_port_name(c->port, sizeof(c->port), o->port_id);
    if (o->second != NULL)
        format_port_name(c->second_port, sizeof(c->second_port), o->second->port_id);
    sl_reporter_open(&c->reporter, &c->node, &d->config, c->inspection.started_ns,
                     sl_time_ns(CLOCK_REALTIME));
    const struct sl_log_sink *before = sl_log_set_thread_sink(&c->sink);
    c->errbuf = errbuf != NULL ? errbuf : unread;
    const int rc = open_sources(c, o);
    c->errbuf = NULL;
    (void)sl_log_set_thread_sink(before);
    if (rc != 0 || !c->has_thread)
        return rc;
    c->is_running = sl_control_thread_create(&c->thread, "starling", control_thread_main, c) == 0;
    if (!c->is_running)
        (void)sl_node_fail_invalid(errbuf, "cannot start the control thread");
    return c->is_running ? 0 : -EAGAIN;
}

static int close_sources(void *argument)
{
    struct sl_dpdk_control *c = argument;
    sl_loop_close(&c->loop);
    return 0;
}

/*
 * The loop's descriptor can be closed only once worker 0 no longer signals it. The node is already
 * disabled, so worker 0 starts no further iteration.
 */
void sl_dpdk_control_stop(struct sl_dpdk_control *c)
{
    struct sl_guard guard = {false, on_control_failure, c};
    if (__atomic_exchange_n(&c->must_stop, true, __ATOMIC_RELAXED))
        return;
    sl_wake_signal(&c->loop.wake);
    if (c->is_running)
        pthread_join(c->thread, NULL);
    pthread_mutex_lock(&c->lock);
    const struct sl_log_sink *before = sl_log_set_thread_sink(&c->sink);
    (void)sl_guard_run(&guard, close_sources, c);
    (void)sl_log_set_thread_sink(before);
    pthread_mutex_unlock(&c->lock);
}

void sl_dpdk_control_destroy(struct sl_dpdk_control *c)
{
    if (c != NULL)
        free(c->inspection.accusations);
    free(c);
}
