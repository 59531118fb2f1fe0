/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/libstarling-dpdk/control.h"

#include <errno.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>
#include <syslog.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/libstarling-dpdk/attach.h"
#include "dataplane/libstarling-dpdk/state.h"
#include "lib/crypto/seal/key_epoch.h"
#include "lib/host/planes.h"
#include "lib/libstarling/group_memory.h"
#include "ports/management/alarms/up_set_event.h"
#include "ports/management/control/server.h"
#include "ports/management/telemetry/telemetry.h"
#include "ports/os/clocks.h"
#include "ports/packet_io/device/control_thread.h"
#include "ports/packet_io/device/ethdev_name.h"
#include "ports/packet_io/device/port_fault.h"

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
    const struct sl_dpdk_control *control = context;
    const struct sl_dpdk *outer = sl_dpdk_in_callback;
    sl_dpdk_in_callback = control->dpdk;
    if (control->errbuf != NULL)
        (void)sl_node_fail_einval(control->errbuf, text);
    else if (control->log != NULL)
        control->log(control->dpdk->tx_ports[0].context, LOG_ERR + (int)level, text);
    sl_dpdk_in_callback = outer;
}

static void on_control_failure(void *context, const char *errbuf)
{
    const struct sl_dpdk_control *control = context;
    sl_guard_trip(&control->dpdk->node.guard, errbuf);
}

/*
 * Raise an alarm if the device is reset, removed, or deaf; the application must recover it. DPDK
 * has no event for that recovery, so clear the alarm once the port receives packets again.
 */
static void poll_device_faults(struct sl_dpdk_control *control, uint32_t plane, uint64_t now_ns)
{
    const struct sl_engine_host *host = &control->dpdk->runtime.host;
    const char *subject = host->port_count > 1 ? sl_plane_name(plane) : "";
    const enum sl_port_fault fault = sl_port_fault_poll(host->ports[plane].port);
    if (fault != SL_PORT_FAULT_NONE) {
        control->devices[plane].fault_ns = now_ns;
        sl_alarms_raise(
            &control->reporter.alarms, SL_ALARM_LINK_DOWN, subject, 0,
            "the application that embeds this node must reset or restart the DPDK port; "
            "if the port stays down, restart the application",
            "port %s: %s", plane == 0 ? control->port : control->second_port,
            sl_port_fault_text(fault));
    }
    if (control->devices[plane].fault_ns == 0)
        return;
    const uint64_t received = sl_port_counts(host->ports[plane].port).received;
    if (received > control->devices[plane].received &&
        now_ns - control->devices[plane].fault_ns > FAULT_SETTLE_NS) {
        control->devices[plane].fault_ns = 0;
        sl_alarms_clear(&control->reporter.alarms, SL_ALARM_LINK_DOWN, subject);
    }
    control->devices[plane].received = received;
}

static int post_command(void *command_channel, const struct sl_command *command)
{
    return sl_command_channel_post_async(command_channel, command);
}

/*
 * Tell the engine when the wall clock is stepped. Certificates and TTLs depend on that clock, and
 * NTP may set it after the node has started.
 */
static void follow_wall_clock(struct sl_dpdk_control *control)
{
    struct sl_dpdk *d = control->dpdk;
    const uint64_t zero_us =
        sl_node_wall_offset_us(sl_clock_now(&d->runtime.clock), sl_time_ns(CLOCK_REALTIME));
    const struct sl_command command = {
        .run = sl_engine_set_wall_clock, .arguments = &zero_us, .bytes = sizeof(zero_us)};
    if (llabs((int64_t)(zero_us - control->sent_wall_offset_us)) > WALL_TOLERANCE_US &&
        sl_command_channel_post_async(&d->command_channel, &command) == 0)
        control->sent_wall_offset_us = zero_us;
    if (d->sealing != NULL)
        sl_key_epoch_check_clock_jump(&d->sealing->node, zero_us);
}

static void on_tick(struct sl_source *source, short ready)
{
    struct sl_dpdk_control *control = source->context;
    const uint64_t now_ns = sl_loop_now_ns();
    (void)ready;
    source->due_ns = now_ns + TICK_MS * SL_MILLISECOND_NS;
    if (control->follows_wall_clock)
        follow_wall_clock(control);
    sl_monitor_poll(&control->monitor, now_ns, sl_time_ns(CLOCK_REALTIME));
    sl_group_memory_collect(&control->dpdk->node.options, control->dpdk->runtime.loop.engine,
                            false);
    sl_monitor_report_undersized_pools(
        &control->reporter.alarms,
        __atomic_load_n(&control->dpdk->node.outgrown_pools, __ATOMIC_RELAXED));
    for (uint32_t plane = 0; plane < control->dpdk->runtime.host.port_count; plane++)
        poll_device_faults(control, plane, now_ns);
    if (__atomic_load_n(&control->dpdk->has_failed, __ATOMIC_ACQUIRE))
        sl_monitor_report_failure(&control->reporter.alarms, control->dpdk->failure_reason);
    else
        sl_up_set_event_poll(&control->embedded.inspection, post_command,
                             &control->dpdk->command_channel);
    pthread_mutex_lock(&control->published.lock);
    control->published.count = sl_alarms_copy(&control->reporter.alarms, control->published.alarms);
    pthread_mutex_unlock(&control->published.lock);
}

int sl_dpdk_control_copy_alarms(struct sl_node *node, struct sl_alarm *out)
{
    struct sl_dpdk_control *control = ((struct sl_dpdk *)(void *)node)->control;
    pthread_mutex_lock(&control->published.lock);
    const uint32_t count = control->published.count;
    memcpy(out, control->published.alarms, count * sizeof(*out));
    pthread_mutex_unlock(&control->published.lock);
    return (int)count;
}

/* ---- Control thread ---- */

static int run_loop_once(void *argument)
{
    struct sl_dpdk_control *control = argument;
    sl_loop_run_once(&control->loop, (int)control->wait_ms);
    return 0;
}

static bool must_stop(const struct sl_dpdk_control *control)
{
    return __atomic_load_n(&control->must_stop, __ATOMIC_RELAXED);
}

int sl_dpdk_control_run_once(struct sl_dpdk_control *control, unsigned wait_ms)
{
    if (must_stop(control))
        return -EBADF;
    if (pthread_mutex_trylock(&control->lock) != 0)
        return -EBUSY;
    const struct sl_log_sink *before = sl_log_set_thread_sink(&control->sink);
    control->wait_ms = SL_MIN(wait_ms, TICK_MS);
    const int rc =
        must_stop(control) ? -EBADF : sl_guard_run(&control->guard, run_loop_once, control);
    urcu_qsbr_thread_offline(); /* a failed assertion may have left the thread RCU-online */
    (void)sl_log_set_thread_sink(before);
    pthread_mutex_unlock(&control->lock);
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
    struct sl_dpdk_control *control = *out = calloc(1, sizeof(*control));
    if (control == NULL)
        return -ENOMEM;
    pthread_mutex_init(&control->lock, NULL);
    pthread_mutex_init(&control->published.lock, NULL);
    control->sink = (struct sl_log_sink){forward_log_line, control};
    control->guard = (struct sl_guard){false, on_control_failure, control};
    control->log = o->log;
    control->has_thread = !o->has_control_loop;
    control->follows_wall_clock = o->node->unix_time_ns == 0;
    const int rc = sl_loop_open(&control->loop);
    if (rc != 0) {
        (void)sl_node_fail_einval(errbuf, "out of file descriptors; raise the open file limit");
        return rc;
    }
    if (!copy_string(control->path, sizeof(control->path), o->control_socket) ||
        !copy_string(control->group, sizeof(control->group), o->control_group))
        return sl_node_fail_einval(errbuf, "options.control_socket or control_group is too long");
    return 0;
}

static int open_event_sources(struct sl_dpdk_control *control, const struct sl_dpdk_options *o)
{
    struct sl_control_server *server = NULL;
    control->tick =
        (struct sl_source){.fd = -1, .run_on_wakeup = true, .run = on_tick, .context = control};
    int rc = sl_loop_add(&control->loop, &control->tick);
    if (rc == 0 && o->control_socket != NULL)
        rc = sl_embedded_access_listen(&control->embedded, &control->loop, control->path,
                                       control->group, &server);
    return rc == 0 && o->has_telemetry
               ? sl_telemetry_open(&control->loop, &control->embedded.access)
               : rc;
}

static void format_port_name(char *out, size_t out_bytes, uint16_t port_id)
{
    char device[RTE_ETH_NAME_MAX_LEN] = "";
    (void)sl_ethdev_get_name(port_id, device);
    snprintf(out, out_bytes, SL_CONTROL_EMBEDDED_PORT "%.50s", device);
}

int sl_dpdk_control_start(struct sl_dpdk *d, const struct sl_dpdk_options *o, const char *profile,
                          char *errbuf)
{
    struct sl_dpdk_control *control = d->control;
    char unused_errbuf[SL_ERRBUF_SIZE];
    control->dpdk = d;
    sl_dpdk_control_init_accessors(control, profile);
    control->monitor = (struct sl_monitor){
        .reader = control->embedded.inspection.reader,
        .reporter = &control->reporter,
        .census = &control->embedded.inspection.census,
        .seeds.network.config = &d->config,
    };
    format_port_name(control->port, sizeof(control->port), o->port_id);
    if (o->second != NULL)
        format_port_name(control->second_port, sizeof(control->second_port), o->second->port_id);
    sl_reporter_open(&control->reporter, &control->embedded.access, &d->config,
                     control->embedded.inspection.started_ns, sl_time_ns(CLOCK_REALTIME));
    const struct sl_log_sink *before = sl_log_set_thread_sink(&control->sink);
    control->errbuf = errbuf != NULL ? errbuf : unused_errbuf;
    const int rc = open_event_sources(control, o);
    control->errbuf = NULL;
    (void)sl_log_set_thread_sink(before);
    if (rc != 0 || !control->has_thread)
        return rc;
    control->is_running =
        sl_control_thread_create(&control->thread, "starling", control_thread_main, control) == 0;
    if (!control->is_running)
        (void)sl_node_fail_einval(errbuf, "cannot start the control thread");
    return control->is_running ? 0 : -EAGAIN;
}

static int close_event_sources(void *argument)
{
    struct sl_dpdk_control *control = argument;
    sl_loop_close(&control->loop);
    return 0;
}

/*
 * The loop's descriptor can be closed only once worker 0 no longer signals it. The node is already
 * disabled, so worker 0 starts no further iteration.
 */
void sl_dpdk_control_stop(struct sl_dpdk_control *control)
{
    struct sl_guard guard = {false, on_control_failure, control};
    if (__atomic_exchange_n(&control->must_stop, true, __ATOMIC_RELAXED))
        return;
    sl_wake_signal(&control->loop.wake);
    if (control->is_running)
        pthread_join(control->thread, NULL);
    pthread_mutex_lock(&control->lock);
    const struct sl_log_sink *before = sl_log_set_thread_sink(&control->sink);
    (void)sl_guard_run(&guard, close_event_sources, control);
    (void)sl_log_set_thread_sink(before);
    pthread_mutex_unlock(&control->lock);
}

void sl_dpdk_control_destroy(struct sl_dpdk_control *control)
{
    if (control != NULL)
        free(control->embedded.inspection.accusations);
    free(control);
}
