/* SPDX-License-Identifier: BSD-3-Clause */
/* Task tables of the control thread's event loop. */
#include <errno.h>
#include <stdlib.h>

#include "dataplane/daemon/daemon_private.h"
#include "dataplane/daemon/loader.h"
#include "dataplane/daemon/signals.h"
#include "dataplane/inspection/seed_routes.h"
#include "dataplane/platform/host_info.h"
#include "lib/base/assert.h"
#include "lib/base/macros.h"
#include "lib/host/certificates.h"
#include "lib/host/query.h"
#include "ports/management/alarms/up_set_event.h"
#include "ports/management/telemetry/telemetry.h"
#include "ports/os/log.h"

static void deliver_command_results(struct sl_daemon *d)
{
    sl_command_deliver_results(&d->runtime.commands);
}

static void adjust_clock(struct sl_daemon *d)
{
    sl_clock_adjust(&d->runtime.clock);
}

static void close_key_epoch_mgr(struct sl_daemon *d)
{
    sl_key_epoch_mgr_close(&d->key_epoch);
}

/*
 * Minimum change in the wall-clock offset that is sent to the engine. Smaller changes are noise
 * from reading the two clocks at different times.
 */
#define WALL_STEP_MIN_US 1000

static void sync_wall_clock(struct sl_daemon *d)
{
    struct sl_seal_node *sealing = sl_key_mgr_get_encryption_state(&d->keys);
    uint64_t zero_us = sl_daemon_realtime_ns() / 1000 - sl_clock_now(&d->runtime.clock) / 1000;
    const struct sl_command command = {
        .run = sl_engine_set_wall_clock, .arguments = &zero_us, .bytes = sizeof(zero_us)};
    if (zero_us - d->sent_wall_offset_us + WALL_STEP_MIN_US > 2 * WALL_STEP_MIN_US &&
        sl_command_submit(&d->runtime.commands, &command) == 0)
        d->sent_wall_offset_us = zero_us;
    if (sealing != NULL)
        sl_key_epoch_mgr_poll(&d->key_epoch, sealing, zero_us);
}

static int signals_fd(const struct sl_daemon *d)
{
    return d->signals;
}

static void poll_up_set_event(struct sl_daemon *d)
{
    sl_up_set_event_poll(&d->context.inspection, d->node.submit, d->node.context);
}

static void handle_signals(struct sl_daemon *d)
{
    struct sl_signals received = sl_signals_read(d->signals);
    d->stop_signal_count += received.stops;
    if (received.reloads > 0)
        sl_reload(&d->reload);
    if (received.restarts > 0 && received.stops == 0)
        sl_daemon_plan_restart(d);
    if (received.restarts > 0 || received.stops > 0)
        sl_daemon_leave(d);
}

static int open_port_mgrs(struct sl_daemon *d)
{
    int rc = 0;
    for (uint32_t i = 0; i < d->plane_count && rc == 0; i++)
        rc = sl_port_mgr_open(&d->port_mgrs[i], d->planes[i], &d->options->config, &d->platforms[i],
                              &d->runtime, &d->reporter.alarms);
    /* On failure, close plane a's port manager, whose sampler thread may already be running. */
    if (rc != 0)
        sl_port_mgr_close(&d->port_mgrs[0]);
    return rc;
}

static int port_fd(const struct sl_daemon *d)
{
    return sl_port_mgr_fd(&d->port_mgrs[0]);
}

static int second_port_fd(const struct sl_daemon *d)
{
    return d->plane_count > 1 ? sl_port_mgr_fd(&d->port_mgrs[1]) : -1;
}

static void poll_ports(struct sl_daemon *d)
{
    int rc = 0;
    for (uint32_t i = 0; i < d->plane_count && rc == 0; i++)
        rc = sl_port_mgr_poll(&d->port_mgrs[i], &d->joiner);
    if (rc == -ENETRESET) {
        /*
         * Exit with an error so that the service manager restarts the node, unless it was already
         * shutting down.
         */
        if (d->leave_until_ns == 0)
            d->status = SL_EXIT_FAILED;
        sl_daemon_leave(d);
    } else if (rc != 0 || sl_daemon_join(d) != 0) {
        d->status = SL_EXIT_FAILED;
        d->should_exit = true;
    }
}

static void close_port_mgrs(struct sl_daemon *d)
{
    for (uint32_t i = 0; i < d->plane_count; i++)
        sl_port_mgr_close(&d->port_mgrs[i]);
}

static void poll_address_locks(struct sl_daemon *d)
{
    for (uint32_t i = 0; i < d->plane_count; i++)
        sl_address_mgr_poll(&d->addresses[i], &d->reporter.alarms, &d->node, &d->runtime.host);
}

static int start_key_file_watch(struct sl_daemon *d)
{
    return sl_key_mgr_start_watching(&d->keys, &d->loop.wake);
}

static void stop_key_file_watch(struct sl_daemon *d)
{
    sl_disk_thread_close(&d->keys.disk);
}

static void poll_key_file(struct sl_daemon *d)
{
    sl_key_mgr_poll(&d->keys, &d->runtime, &d->reporter.alarms);
}

static int open_self_saver(struct sl_daemon *d)
{
    return sl_self_saver_open(&d->self_saver, d->options, &d->node, &d->reporter.alarms,
                              &d->loop.wake);
}

static void finish_state_write(struct sl_daemon *d)
{
    sl_self_saver_collect_write_result(&d->self_saver);
}

static void poll_self_saver(struct sl_daemon *d)
{
    sl_self_saver_set_spared(&d->self_saver,
                             sl_engine_certificate_status(d->runtime.loop.engine).spared);
    sl_self_saver_poll(&d->self_saver);
}

static void close_self_saver(struct sl_daemon *d)
{
    sl_self_saver_close(&d->self_saver);
}

static void poll_hook(struct sl_daemon *d)
{
    /* Raise no hook alarm during shutdown, because the signal may also have killed the hook. */
    if (d->leave_until_ns != 0)
        return;
    sl_hook_poll(&d->hook, &d->reporter.alarms);
    sl_hook_poll(&d->query_hook, &d->reporter.alarms);
}

static int open_queries(struct sl_daemon *d)
{
    d->node.queries = calloc(1, sl_queries_bytes());
    if (d->node.queries == NULL) {
        SL_LOG(SL_LOG_ERROR, "out of memory for queries; raise the daemon's memory limit");
        return -ENOMEM;
    }
    sl_queries_attach(d->runtime.loop.engine, d->node.queries, d->options->hook_queries,
                      &d->loop.wake);
    return 0;
}

static void close_queries(struct sl_daemon *d)
{
    free(d->node.queries);
}

static int open_monitor(struct sl_daemon *d)
{
    d->monitor.reader = d->context.inspection.reader;
    d->monitor.reporter = &d->reporter;
    d->monitor.census = &d->context.inspection.census;
    d->monitor.joiner = &d->joiner;
    d->monitor.seeds.network = sl_seed_network_from_options(d->options);
    return 0;
}

static void poll_monitor(struct sl_daemon *d)
{
    sl_monitor_poll(&d->monitor, sl_loop_now_ns(), sl_daemon_realtime_ns());
}

static void notify_service_manager(struct sl_daemon *d)
{
    const uint64_t keepalive_due_ns = d->service.keepalive_due_ns;
    sl_service_report_poll(&d->service, sl_loop_now_ns());
    /*
     * An idle worker could sleep until the next keepalive, and would then appear to have stalled.
     */
    if (d->service.keepalive_due_ns != keepalive_due_ns)
        sl_wake_signal(&d->runtime.bell.wake);
}

static int open_joiner(struct sl_daemon *d)
{
    const struct sl_options *o = d->options;
    const struct sl_joiner_options seeds = {&o->config, o->seeds, &o->seed_count, o->udp_port};
    return sl_joiner_open(&d->joiner, &d->loop, &d->node, seeds);
}

static int open_loader(struct sl_daemon *d)
{
    return sl_loader_open(&d->loop);
}

static int open_control_socket(struct sl_daemon *d)
{
    const int rc = sl_control_server_create(&d->server, &d->loop, &d->control,
                                            SL_CONTROL_DEFAULT_TIMEOUTS, &d->node);
    if (rc == 0 && d->hook.follower != NULL)
        sl_control_server_set_hook_pid(d->server, &d->hook.follower->pid);
    return rc;
}

/* The engine starts with whole seconds, which could date the first tags before the previous run. */
static int open_wall_clock(struct sl_daemon *d)
{
    sl_key_epoch_mgr_open(&d->key_epoch, SL_VM_CLOCK_PATH);
    sync_wall_clock(d);
    return 0;
}

static int open_telemetry(struct sl_daemon *d)
{
    return d->options->telemetry != 0 ? sl_telemetry_open(&d->loop, &d->node) : 0;
}

/*
 * Tasks run in this order and close in reverse. Module tasks run between the two tables, so that
 * their alarms are logged in the same iteration.
 */
static const struct sl_task first_tasks[] = {
    {.run_on_wake = true, .run = deliver_command_results},
    {.every_ms = SL_DAEMON_TICK_MS, .run = adjust_clock},
    {.open = open_wall_clock,
     .every_ms = 1000,
     .run = sync_wall_clock,
     .close = close_key_epoch_mgr},
    {.open = open_port_mgrs,
     .fd = port_fd,
     .every_ms = SL_DAEMON_TICK_MS,
     .run = poll_ports,
     .close = close_port_mgrs},
    {.fd = second_port_fd, .run = poll_ports},
    {.fd = signals_fd, .run = handle_signals},
    {.every_ms = 1000, .run = poll_address_locks},
    {.open = start_key_file_watch,
     .every_ms = SL_KEY_FILE_POLL_MS,
     .run = poll_key_file,
     .close = stop_key_file_watch},
};

static const struct sl_task last_tasks[] = {
    {.every_ms = SL_DAEMON_TICK_MS, .run_on_wake = true, .run = poll_up_set_event},
    {.open = open_queries, .every_ms = 1000, .run = poll_hook, .close = close_queries},
    {.open = open_monitor, .every_ms = SL_DAEMON_TICK_MS, .run_on_wake = true, .run = poll_monitor},
    {.every_ms = SL_DAEMON_TICK_MS, .run = notify_service_manager},
    {.open = open_joiner},
    {.open = open_loader},
    {.open = open_control_socket},
    {.open = open_telemetry},
    /* Open the state file last, so that a node that fails to start does not create it. */
    {.open = open_self_saver, .every_ms = 1000, .run = poll_self_saver, .close = close_self_saver},
    {.every_ms = SL_DAEMON_TICK_MS, .run_on_wake = true, .run = finish_state_write},
    {.every_ms = SL_DAEMON_TICK_MS, .run_on_wake = true, .run = sl_daemon_check_shutdown},
};

#define TASKS_MAX 64

static struct sl_source sources[TASKS_MAX];
static const struct sl_task *task_of_source[TASKS_MAX];
static size_t source_count;

/*
 * After QUIET_AFTER_NS without a wakeup from the engine, stretch short task periods to
 * QUIET_TICK_NS until the next one. This applies only if the worker can block and the systemd
 * watchdog interval allows it.
 */
#define QUIET_AFTER_NS (2 * SL_SECOND_NS)
#define QUIET_TICK_NS  SL_SECOND_NS

static bool is_main_loop_idle(const struct sl_daemon *d, uint64_t now_ns)
{
    const uint64_t active_ns = SL_MAX(d->loop.wakeup_ns, d->context.started_ns);
    return !d->runtime.bell.must_poll && now_ns - active_ns > QUIET_AFTER_NS &&
           (d->service.keepalive_interval_ns == 0 ||
            d->service.keepalive_interval_ns > QUIET_TICK_NS);
}

static void run_task(struct sl_source *source, short ready)
{
    const struct sl_task *task = task_of_source[source - sources];
    struct sl_daemon *d = source->context;
    uint64_t now_ns = sl_loop_now_ns(), every_ns = task->every_ms * SL_MILLISECOND_NS;
    (void)ready;
    const bool is_stretched =
        every_ns != 0 && every_ns < QUIET_TICK_NS && is_main_loop_idle(d, now_ns);
    source->run_on_wakeup = task->run_on_wake || is_stretched;
    if (is_stretched)
        every_ns = QUIET_TICK_NS;
    if (every_ns != 0) /* align the timers, so that one wakeup serves several tasks */
        source->due_ns = now_ns + every_ns - (now_ns - d->context.started_ns) % every_ns;
    task->run(d);
}

static void close_task(struct sl_source *source)
{
    const struct sl_task *task = task_of_source[source - sources];
    if (task->close != NULL)
        task->close(source->context);
}

static int open_tasks(struct sl_daemon *d, const struct sl_task *tasks, size_t count)
{
    int rc = 0;
    for (const struct sl_task *task = tasks; task < tasks + count && rc == 0; task++) {
        if (task->open != NULL)
            rc = task->open(d);
        if (rc != 0 || task->run == NULL)
            continue;
        SL_ASSERT(source_count < TASKS_MAX);
        task_of_source[source_count] = task;
        sources[source_count] = (struct sl_source){.fd = task->fd != NULL ? task->fd(d) : -1,
                                                   .events = POLLIN,
                                                   .run_on_wakeup = task->run_on_wake,
                                                   .due_ns = task->every_ms != 0 ? 0 : UINT64_MAX,
                                                   .run = run_task,
                                                   .close = close_task,
                                                   .context = d};
        rc = sl_loop_add(&d->loop, &sources[source_count++]);
    }
    return rc;
}

int sl_daemon_open_loop_tasks(struct sl_daemon *d)
{
    int rc = open_tasks(d, first_tasks, SL_COUNT_OF(first_tasks));
    SL_MODULES_WITH (sl_daemon_modules, tasks, m)
        rc = rc != 0 ? rc : open_tasks(d, m->tasks, m->task_count);
    return rc != 0 ? rc : open_tasks(d, last_tasks, SL_COUNT_OF(last_tasks));
}
