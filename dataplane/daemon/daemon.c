/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/daemon/daemon_private.h"

#include <errno.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <urcu/urcu-qsbr.h>

#include "dataplane/daemon/broker_jobs.h"
#include "dataplane/daemon/daemon_ports.h"
#include "lib/base/macros.h"
#include "lib/host/ownership.h"
#include "lib/host/tables.h"
#include "ports/management/control/service_manager.h"
#include "ports/os/broker.h"
#include "ports/os/files/credential_file.h"
#include "ports/os/log_event.h"
#include "ports/os/plain_text.h"

#define MODULE(name) &sl_##name##_daemon_module,
const struct sl_daemon_module *const sl_daemon_modules[] = {SL_DAEMON_MODULES(MODULE) NULL};

uint64_t sl_daemon_realtime_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    if (t.tv_sec < 0) /* before 1970 */
        return 0;
    return (uint64_t)t.tv_sec * SL_SECOND_NS + (uint64_t)t.tv_nsec;
}

/* Load the signing key and certificate. Return 0, or log the error and return -errno. */
static int load_credentials(struct sl_daemon *d)
{
    struct sl_options *o = d->options;
    const struct sl_credential_names paths = {o->node_key, o->authority, o->certificate};
    char errbuf[SL_CREDENTIAL_ERRBUF_SIZE];
    if (sl_secret_memory_alloc(&d->credentials_memory, sizeof(*d->credentials)) != 0) {
        SL_LOG(SL_LOG_ERROR, "cannot allocate memory for the node key; raise the memory limit");
        return -ENOMEM;
    }
    d->credentials = d->credentials_memory.addr;
    if (o->signing_mode == SL_SIGNING_MODE_OFF)
        return 0;
    int error =
        sl_node_credentials_load(&paths, &o->config, d->credentials, errbuf, sizeof(errbuf));
    if (error != 0)
        SL_LOG(SL_LOG_ERROR, "%s", errbuf);
    else
        o->config.credentials = &d->credentials->pub;
    if (error == 0 && d->credentials->pub.has_authority &&
        sl_certificate_check_period(o->certificate, &d->credentials->pub.certificate,
                                    sl_daemon_realtime_ns() / SL_SECOND_NS, errbuf,
                                    sizeof(errbuf)) != 0)
        SL_LOG(SL_LOG_WARNING, "%s", errbuf);
    if (o->signing_mode == SL_SIGNING_MODE_PERMISSIVE)
        o->config.unsigned_for_ns = o->permissive_for_ns;
    return error;
}

static int open_runtime(struct sl_daemon *d)
{
    const struct sl_runtime_port first = sl_daemon_get_port(d, 0);
    struct sl_runtime_config config = {
        .name = "node",
        .config = &d->options->config,
        .net = first.net,
        .port = first.port,
        .packets = first.packets,
        .second = sl_daemon_get_port(d, 1),
        .workers = d->platforms[0].workers,
        .first_lcore = 1,
        .busy = d->options->idle == SL_IDLE_BUSY,
        .wall_s = sl_daemon_realtime_ns() / SL_SECOND_NS,
        .sealing = sl_key_mgr_get_encryption_state(&d->keys),
        .node_key = &d->credentials->node_key,
        .wake = &d->loop.wake,
        .resolve = first.resolve,
        .ping = first.ping,
    };
    SL_MODULES_WITH (sl_daemon_modules, configure, m)
        m->configure(&config);
    if (getrandom(&config.secret, sizeof(config.secret), 0) != (ssize_t)sizeof(config.secret)) {
        SL_LOG(SL_LOG_ERROR, "getrandom failed: %s; check whether a seccomp filter blocks it",
               strerror(errno));
        return -EIO;
    }
    int rc = sl_runtime_open(&d->runtime, &config);
    if (rc != 0)
        SL_LOG(SL_LOG_ERROR,
               "cannot allocate memory (%s): without its packet buffers, %s; lower that, or raise "
               "eal.memory or the process's memory limit",
               strerror(-rc), sl_engine_describe_memory(config.config, 0).text);
    return rc;
}

int sl_daemon_join(struct sl_daemon *d)
{
    if (d->has_seeds || !sl_daemon_has_address(d))
        return 0;
    d->has_seeds = true;
    return sl_joiner_update_seeds(&d->joiner, NULL, 0);
}

static void on_tags_applied(void *context, uint64_t token, int result)
{
    (void)context;
    (void)token;
    if (result != 0)
        SL_LOG(SL_LOG_WARNING, "cannot set node.tags: %s; retry with `starling tags replace`",
               strerror(-result));
}

static int submit_initial_tags(const struct sl_daemon *d)
{
    struct sl_tags_change change = {.before = ""};
    memcpy(change.after, d->options->tags, sizeof(change.after));
    const struct sl_command command = {.run = sl_tags_reconfigure,
                                       .arguments = &change,
                                       .bytes = sizeof(change),
                                       .done = on_tags_applied};
    return change.after[0] == '\0' ? 0 : d->node.submit(d->node.context, &command);
}

/*
 * Start the control thread's tasks, enter the sandbox, launch the workers, and start joining. The
 * runtime must be open.
 */
static int start_services(struct sl_daemon *d)
{
    d->context = (struct sl_node_context){.runtime = &d->runtime,
                                          .options = d->options,
                                          .joiner = &d->joiner,
                                          .alarms = &d->reporter.alarms,
                                          .keys = &d->keys,
                                          .reload = &d->reload,
                                          .saver = &d->self_saver,
                                          .started_ns = sl_loop_now_ns()};
    d->node = sl_node_context_init(&d->context);
    sl_reporter_open(&d->reporter, &d->node, &d->options->config, d->context.started_ns,
                     sl_daemon_realtime_ns());
    sl_service_report_open(&d->service, &d->node, d->context.started_ns);
    int rc = sl_daemon_open_loop_tasks(d);
    while (waitpid(-1, NULL, WNOHANG) > 0) /* reap children forked before a re-exec */
        continue;
    /* Enter the sandbox before starting the workers, so that no packet is parsed as root. */
    if (rc == 0)
        rc = sl_sandbox_enter(&d->sandbox, d->options, &d->runtime.reclaim);
    /*
     * Set this node's tags before the workers start, because after a restart, other members request
     * its ALIVE record immediately.
     */
    if (rc == 0)
        rc = submit_initial_tags(d);
    if (rc == 0)
        rc = sl_runtime_launch_workers(&d->runtime);
    for (uint32_t i = 0; rc == 0 && i < d->plane_count; i++)
        sl_port_mgr_wait_for_dad(&d->port_mgrs[i]);
    if (rc == 0)
        rc = sl_daemon_join(d);
    return rc;
}

/*
 * After `starling leave`, erase the saved member addresses so that a restart does not rejoin
 * through them. Keep the addresses if the daemon is leaving because of a signal or an error, in
 * which case leave_until_ns is set.
 */
static void handle_explicit_leave(struct sl_daemon *d)
{
    if (d->leave_until_ns == 0 && sl_engine_is_leaving(d->runtime.loop.engine))
        sl_self_saver_forget_members(&d->self_saver);
}

static const struct sl_log_event ending = {.id = SL_LOG_ID_STOPPING};

void sl_daemon_plan_restart(struct sl_daemon *d)
{
    if (d->leave_until_ns != 0 || sl_engine_is_leaving(d->runtime.loop.engine))
        return;
    sl_log_event_line(SL_LOG_NOTICE, &ending, "restart signal received: leaving the cluster");
    d->is_restart_planned = true;
    SL_MODULES_WITH (sl_daemon_modules, plan_restart, m)
        m->plan_restart();
}

void sl_daemon_leave(struct sl_daemon *d)
{
    const struct sl_command leave = {.run = d->is_restart_planned ? sl_engine_leave_for_restart
                                                                  : sl_command_leave};
    if (d->leave_until_ns != 0)
        return;
    handle_explicit_leave(d);
    if (d->stop_signal_count > 0)
        sl_log_event_line(SL_LOG_NOTICE, &ending,
                          "shutdown signal received: leaving the cluster; send the signal again to "
                          "exit immediately");
    sl_service_manager_notify(SL_SERVICE_STOPPING);
    d->leave_until_ns = sl_loop_now_ns() + SL_DAEMON_LEAVE_MS * SL_MILLISECOND_NS;
    d->node.submit(d->node.context, &leave);
}

/*
 * Shut down, because only a restart can fork a new privileged child and clean up after the old one.
 */
void sl_daemon_handle_child_exit(struct sl_daemon *d, const char *name)
{
    if (d->leave_until_ns != 0)
        return;
    SL_LOG(SL_LOG_ERROR,
           "helper process starling-%s exited unexpectedly, so this node is shutting down; restart "
           "starlingd",
           name);
    d->status = SL_EXIT_FAILED;
    sl_daemon_leave(d);
}

/* Routers must keep sending traffic here for as long as this node serves its groups. */
static void notify_modules_of_leave(struct sl_daemon *d, bool is_exiting)
{
    if (d->leave_until_ns == 0 || d->have_modules_left ||
        (!is_exiting && sl_node_phase(&d->runtime) < SL_PHASE_LEAVING))
        return;
    d->have_modules_left = true;
    SL_MODULES_WITH (sl_daemon_modules, leave, m)
        m->leave();
}

static void check_tables_at_exit(struct sl_daemon *d)
{
    if (!sl_ownership_owes_copy(d->runtime.loop.engine))
        return;
    SL_LOG(SL_LOG_ERROR,
           "stopping before another candidate has received a table, so keys are lost; "
           "check that candidate, and its path to this node");
    if (d->leave_until_ns !=
        0) /* after `starling leave`, the service manager must not restart it */
        d->status = SL_EXIT_FAILED;
}

static bool prepare_modules_for_exit(void)
{
    bool is_ready = true;
    SL_MODULES_WITH (sl_daemon_modules, prepare_exit, m)
        is_ready &= m->prepare_exit();
    return is_ready;
}

/* A leave continues for as long as it makes progress, so the service manager must wait too. */
static void extend_leave(struct sl_daemon *d)
{
    const uint64_t duration_ns = sl_engine_leave_duration_ns(d->runtime.loop.engine);
    if (d->leave_until_ns == 0 || duration_ns - d->leave_duration_ns < SL_SECOND_NS)
        return;
    d->leave_duration_ns = duration_ns;
    d->leave_until_ns = sl_loop_now_ns() + SL_DAEMON_LEAVE_MS * SL_MILLISECOND_NS;
    sl_service_manager_notify(SL_SERVICE_EXTEND_TIMEOUT);
}

void sl_daemon_check_shutdown(struct sl_daemon *d)
{
    if (sl_broker_has_exited())
        sl_daemon_handle_child_exit(d, "broker");
    extend_leave(d);
    bool timed_out = d->leave_until_ns != 0 && sl_loop_now_ns() >= d->leave_until_ns;
    const bool has_left = sl_node_phase(&d->runtime) == SL_PHASE_LEFT;
    handle_explicit_leave(d);
    notify_modules_of_leave(d, timed_out || d->stop_signal_count > 1);
    const bool is_done =
        (has_left || timed_out) && !sl_hook_delays_shutdown(&d->hook, &d->node, sl_loop_now_ns());
    d->should_exit |= d->stop_signal_count > 1 || (is_done && prepare_modules_for_exit());
    if (d->should_exit && timed_out && !has_left)
        SL_LOG(SL_LOG_WARNING,
               "the graceful leave timed out, so other members will declare this node dead");
}

static void log_memory_usage(const struct sl_daemon *d)
{
    const uint32_t max_members = d->options->config.max_members;
    const size_t accuser_bytes = max_members * sizeof(uint64_t);
    size_t bytes = rte_eal_get_physmem_size() + d->runtime.mapped_bytes + d->runtime.pairs.bytes +
                   accuser_bytes;
    for (unsigned i = 0; i < d->runtime.worker_count; i++)
        bytes += d->runtime.secrets[i].bytes;
    SL_LOG(SL_LOG_NOTICE,
           "tables, keys, and packet buffers use at most %zu MB, with max_members = %u",
           (bytes >> 20) + 1, max_members);
}

static void run_main_loop(struct sl_daemon *d)
{
    const struct sl_port *port = &d->platforms[0].port;
    char detail[sizeof(port->driver) + sizeof(" ()")] = "";
    /* The driver behind a udp port is an implementation detail. */
    if (port->is_lost || d->options->port.kind != SL_PORT_UDP)
        snprintf(detail, sizeof(detail), " (%s)", port->is_lost ? "not open yet" : port->driver);
    struct sl_log_event event = {.id = SL_LOG_ID_STARTED};
    sl_log_add_field(&event, "member", "%s", d->options->config.name);
    sl_log_add_field(&event, "cluster", "%s", d->options->config.cluster_name);
    sl_log_event_line(SL_LOG_NOTICE, &event, "node '%s' of cluster '%s' is up on %s%s",
                      d->options->config.name, d->options->config.cluster_name,
                      d->options->port.text, detail);
    if (d->plane_count > 1)
        SL_LOG(SL_LOG_NOTICE, "plane b is on %s, at %s", d->planes[1]->port.text,
               d->planes[1]->lacks_address ? "no address yet"
                                           : sl_endpoint_text(&d->options->config.second).text);
    sl_key_mgr_log_status(&d->keys);
    log_memory_usage(d);
    while (!d->should_exit)
        sl_loop_run_once(&d->loop, -1);
    check_tables_at_exit(d);
    sl_service_manager_notify(SL_SERVICE_STOPPING);
    sl_reporter_finish(&d->reporter, sl_loop_now_ns(), sl_daemon_realtime_ns());
}

/* On shutdown, fail pending commands before closing the loop, so that their clients get a reply. */
static void open_runtime_and_run(struct sl_daemon *d)
{
    if (open_runtime(d) != 0)
        return;
    if (start_services(d) == 0) {
        d->status = SL_EXIT_DONE;
        run_main_loop(d);
    }
    sl_runtime_stop(&d->runtime);
    sl_command_ring_shutdown(&d->runtime.commands);
    sl_reload_stop_waiting(&d->reload, "the node is shutting down");
    sl_loop_close(&d->loop);
    sl_runtime_close(&d->runtime);
}

static void open_ports_and_run(struct sl_daemon *d)
{
    int rc = 0;
    SL_MODULES_WITH (sl_daemon_modules, open, m)
        rc = rc != 0 ? rc : m->open(d);
    if (rc == 0)
        rc = sl_daemon_open_ports(d);
    if (rc == -EADDRINUSE)
        d->status = SL_EXIT_IN_USE;
    if (rc != 0)
        return;
    urcu_qsbr_register_thread();
    urcu_qsbr_thread_offline();
    for (uint32_t i = 0; i < d->plane_count; i++)
        sl_ping_open(&d->pings[i]);
    const struct sl_config *config = &d->options->config;
    if (config->stalled_process_timeout_ns != 0 && d->options->port.kind == SL_PORT_UDP)
        sl_ping_log_if_unavailable(&d->pings[0],
                                   sl_endpoint_is_set(&config->v4) ? &config->v4 : &config->v6);
    open_runtime_and_run(d);
    for (uint32_t i = 0; i < d->plane_count; i++)
        sl_ping_close(&d->pings[i]);
    urcu_qsbr_unregister_thread();
    sl_platform_close(d->platforms, d->plane_count);
}

static void load_keys_and_run(struct sl_daemon *d)
{
    if (load_credentials(d) != 0)
        return;
    int rc = sl_loop_open(&d->loop);
    if (rc != 0) {
        SL_LOG(SL_LOG_ERROR, "cannot create an eventfd: %s; raise the open file limit",
               strerror(-rc));
        return;
    }
    if (sl_key_mgr_open(&d->keys, d->options, d->sandbox.group,
                        sl_daemon_realtime_ns() / SL_SECOND_NS) != 0)
        return;
    rc = sl_daemon_lock_addresses(d);
    if (rc == 0) {
        open_ports_and_run(d);
        sl_daemon_unlock_addresses(d);
    } else if (rc == -EADDRINUSE) {
        d->status = SL_EXIT_IN_USE;
    }
    sl_key_mgr_close(&d->keys);
    sl_secret_memory_free(&d->credentials_memory);
}

static void set_options(struct sl_daemon *d, struct sl_options *options)
{
    d->options = options;
    sl_daemon_init_planes(d);
    d->control = (struct sl_control_socket_config){.path = options->control_socket,
                                                   .group = options->control_group,
                                                   .mode = options->control_mode,
                                                   .admin_group = options->control_admin_group};
}

static int check_keys(struct sl_daemon *d)
{
    char path[PATH_MAX];
    int rc = load_credentials(d);
    if (rc == 0 && sl_key_mgr_find_file(d->options->key_file, path))
        rc = sl_key_mgr_open(&d->keys, d->options, d->sandbox.group,
                             sl_daemon_realtime_ns() / SL_SECOND_NS);
    else if (rc == 0)
        SL_LOG(SL_LOG_WARNING,
               "security.key_file = %s is not checked: a name without a slash is a systemd "
               "credential, which is available only inside the service",
               d->options->key_file);
    sl_key_mgr_close(&d->keys);
    return rc;
}

enum sl_exit sl_daemon_check_config(struct sl_options *options)
{
    static struct sl_daemon d;
    set_options(&d, options);
    int rc = sl_sandbox_prepare(&d.sandbox, options);
    if (rc == 0)
        rc = sl_control_socket_validate(&d.control);
    SL_MODULES_WITH (sl_daemon_modules, check, m)
        rc = rc != 0 ? rc : m->check(&d);
    if (rc == 0)
        rc = check_keys(&d);
    if (rc == 0)
        rc = sl_platform_plan_memory(d.platforms, d.planes, d.plane_count);
    sl_secret_memory_free(&d.credentials_memory);
    if (rc != 0)
        return SL_EXIT_OPTIONS;
    return sl_platform_check_devices(d.platforms, d.plane_count) == 0 ? SL_EXIT_DONE
                                                                      : SL_EXIT_FAILED;
}

enum sl_exit sl_daemon_run(struct sl_options *options, int signals, int argc, char *const argv[])
{
    static struct sl_daemon d; /* too large for the stack */
    d.status = SL_EXIT_FAILED;
    set_options(&d, options);
    /* Set the fields one by one, so that reload.files uses no memory until the first reload. */
    d.reload.argc = argc;
    d.reload.argv = argv;
    d.reload.options = options;
    d.reload.joiner = &d.joiner;
    d.reload.node = &d.node;
    d.reload.service = &d.service;
    d.signals = signals;
    if (sl_sandbox_prepare(&d.sandbox, options) != 0)
        return SL_EXIT_OPTIONS;
    if (sl_broker_jobs_start(&d) != 0)
        return SL_EXIT_FAILED;
    int rc = 0;
    SL_MODULES_WITH (sl_daemon_modules, prepare, m)
        rc = rc != 0 ? rc : m->prepare(&d);
    if (rc == 0)
        load_keys_and_run(&d);
    else if (rc == -EADDRINUSE)
        d.status = SL_EXIT_IN_USE;
    SL_MODULES_WITH (sl_daemon_modules, close, m)
        m->close();
    sl_broker_stop();
    return d.status;
}
