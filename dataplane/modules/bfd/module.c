/* SPDX-License-Identifier: BSD-3-Clause */
/* starlingd module for BFD. Runs on the control thread. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "dataplane/config/option_value.h"
#include "dataplane/daemon/daemon_private.h"
#include "dataplane/modules/bfd/bfd_mgr.h"
#include "dataplane/modules/bfd/bfd_restart.h"
#include "lib/base/macros.h"
#include "ports/os/broker.h"
#include "ports/os/plain_text.h"

/* How long a session must be down to raise an alarm. This allows for a new session's handshake. */
#define ALARM_DELAY_NS (3 * SL_SECOND_NS)
/* How long a stop waits for the engine core to send AdminDown. */
#define ADMIN_DOWN_NS  SL_SECOND_NS

struct sl_bfd_mgr sl_daemon_bfd = {.bfdd_fd = -1};
static struct sl_bfd_restart restart;
static uint64_t admin_down_until_ns;

static int check_password(struct sl_daemon *d)
{
    return sl_bfd_password_read(&d->options->bfd, &sl_daemon_bfd.auth);
}

static void add_broker_jobs(const struct sl_daemon *d)
{
    sl_broker_add_job(sl_bfdd_connect_job, d->options->bfd.bfdd, NULL);
    sl_bfd_restart_init(&restart, d->options);
}

static int open_module(struct sl_daemon *d)
{
    return sl_bfd_mgr_open(&sl_daemon_bfd, d->options, &d->loop.wake);
}

static void configure_runtime(struct sl_runtime_config *config)
{
    config->bfd = sl_daemon_bfd.mailbox;
    config->bfd_sessions = sl_daemon_bfd.capacity;
}

/* The session tables exist only if BFD was configured at startup. */
static bool is_bfd_enabled(void)
{
    return sl_daemon_bfd.mailbox != NULL;
}

static int list_sessions(void *context, uint64_t *after, struct sl_node_bfd *out, uint32_t count)
{
    (void)context;
    return is_bfd_enabled() ? (int)sl_bfd_mgr_list_sessions(&sl_daemon_bfd, after, out, count)
                            : -EOPNOTSUPP;
}

static void register_accessors(struct sl_node_access *access)
{
    SL_NODE_EXPOSE(access, bfd, .sessions = list_sessions);
}

static int start_sessions(struct sl_daemon *d)
{
    sl_bfd_restart_load(&restart, &d->runtime);
    return sl_bfd_mgr_start(&sl_daemon_bfd, &d->runtime);
}

static void poll_sessions(struct sl_daemon *d)
{
    sl_bfd_mgr_poll(&sl_daemon_bfd);
    sl_bfd_report_refused_sessions(&sl_daemon_bfd.refusals, d->options, &d->reporter.alarms);
}

/*
 * Count the up and down sessions, and update the alarm. It names only one session, because
 * thousands may go down together.
 */
static void monitor_sessions(struct sl_daemon *d)
{
    struct sl_daemon_stats *stats = &d->context.stats;
    struct sl_node_bfd session, named = {.state_ns = 0};
    stats->bfd_up = stats->bfd_down = 0;
    for (uint64_t after = 0; list_sessions(NULL, &after, &session, 1) == 1;) {
        const bool is_down = session.state != SL_BFD_UP && session.state != SL_BFD_ADMIN_DOWN;
        stats->bfd_up += session.state == SL_BFD_UP;
        stats->bfd_down += is_down;
        if (is_down && named.state_ns < ALARM_DELAY_NS)
            named = session;
    }
    if (named.state_ns < ALARM_DELAY_NS)
        sl_alarms_clear(&d->reporter.alarms, SL_ALARM_BFD_SESSION_DOWN, "");
    else
        sl_alarms_raise(&d->reporter.alarms, SL_ALARM_BFD_SESSION_DOWN, "", 0,
                        "check the peer and the link; `starling bfd peers` lists all sessions",
                        "the BFD session with %s is down", sl_endpoint_text(&named.remote).text);
}

static int serve_bfdd(struct sl_daemon *d)
{
    const int error = sl_bfd_mgr_serve_bfdd(&sl_daemon_bfd, &d->loop);
    if (error == 0)
        sl_bfd_restart_take_over(&restart, sl_daemon_bfd.bfdd);
    return error;
}

static void save_sessions(struct sl_daemon *d)
{
    (void)d;
    sl_bfd_restart_save(&restart, &sl_daemon_bfd);
}

static void shut_down_sessions(void)
{
    if (restart.is_planned)
        return;
    sl_bfd_mgr_shut_down_static_sessions(&sl_daemon_bfd);
    admin_down_until_ns = sl_loop_now_ns() + ADMIN_DOWN_NS;
}

static int signals_fd(const struct sl_daemon *d)
{
    return d->signals;
}

/* Runs after the daemon has read its signals, and before it decides whether to exit. */
static void cancel_restart_on_stop(struct sl_daemon *d)
{
    if (!restart.is_planned || d->stop_signal_count == 0)
        return;
    sl_bfd_restart_cancel(&restart);
    shut_down_sessions();
}

/* Tasks close in reverse order, so save_sessions() runs while bfdd is still connected. */
static const struct sl_task tasks[] = {
    {.open = start_sessions, .every_ms = 1000, .run_on_wake = true, .run = poll_sessions},
    {.open = serve_bfdd},
    {.fd = signals_fd, .run = cancel_restart_on_stop},
    {.every_ms = 1000, .run = monitor_sessions, .close = save_sessions},
};

/* The new peers were validated against the new ports, which take effect only after a restart. */
static bool can_reload_peers(const struct sl_reload *reload)
{
    const struct sl_bfd_addresses *peers = &reload->fresh->bfd.peers;
    for (uint32_t i = 0; i < peers->count; i++) {
        if (sl_bfd_static_peer_plane(reload->options, peers->all[i]) !=
            sl_bfd_static_peer_plane(reload->fresh, peers->all[i]))
            return false;
    }
    return true;
}

static bool can_reload(const struct sl_reload *reload, const struct sl_option *option)
{
    if (!is_bfd_enabled() || strcmp(option->section, "bfd") != 0)
        return false;
    if (strcmp(option->key, "peers") == 0)
        return can_reload_peers(reload);
    return strcmp(option->key, "frr_socket") != 0 && strcmp(option->key, "plane") != 0;
}

/*
 * Add the changed BFD options to the reload result. Return true if the password or an option has
 * changed.
 */
static bool list_applied_options(struct sl_reload *reload, bool is_password_new)
{
    bool has_changed = false;
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const struct sl_option *option = sl_option_by_index(i);
        const bool is_rotated = is_password_new && strcmp(option->key, "password_file") == 0;
        if (!can_reload(reload, option) ||
            (!is_rotated && sl_option_is_equal(option, reload->options, reload->fresh)))
            continue;
        sl_reload_append_option(reload->result.applied, option->section, option->key);
        has_changed = true;
    }
    return has_changed;
}

static bool load_password(struct sl_reload *reload)
{
    reload->files.bfd.error = sl_bfd_password_read(&reload->fresh->bfd, &reload->files.bfd.auth);
    return true;
}

/* Return true if the password has changed. After an error, the current authentication stays. */
static bool reload_password(struct sl_reload *reload)
{
    struct sl_options_bfd *fresh = &reload->fresh->bfd;
    struct sl_bfd_auth *auth = &reload->files.bfd.auth;
    if (reload->files.bfd.error != 0) {
        snprintf(reload->result.error, sizeof(reload->result.error),
                 "cannot read a BFD password from %.160s; check bfd.password_file and reload",
                 fresh->password_file);
        fresh->auth = reload->options->bfd.auth;
        fresh->key_id = reload->options->bfd.key_id;
        memcpy(fresh->password_file, reload->options->bfd.password_file,
               sizeof(fresh->password_file));
        return false;
    }
    const bool is_new = auth->type != SL_BFD_AUTH_NONE &&
                        memcmp(auth->key, sl_daemon_bfd.auth.key, sizeof(auth->key)) != 0;
    sl_daemon_bfd.auth = *auth;
    explicit_bzero(auth, sizeof(*auth));
    return is_new;
}

static void reload_options(struct sl_reload *reload)
{
    if (is_bfd_enabled() && list_applied_options(reload, reload_password(reload))) {
        struct sl_options_bfd fresh = reload->fresh->bfd;
        if (!can_reload_peers(reload))
            fresh.peers = reload->options->bfd.peers;
        sl_bfd_mgr_reload(&sl_daemon_bfd, &reload->options->bfd, &fresh);
    }
    sl_reload_continue(reload);
}

static void plan_restart(void)
{
    sl_bfd_restart_begin(&restart);
}

static bool is_any_static_session_up(void)
{
    struct sl_node_bfd session;
    for (uint64_t after = 0; list_sessions(NULL, &after, &session, 1) == 1;) {
        if (!session.is_bfdd && session.state == SL_BFD_UP)
            return true;
    }
    return false;
}

static bool prepare_exit(void)
{
    if (sl_loop_now_ns() < admin_down_until_ns && is_any_static_session_up())
        return false;
    return sl_bfd_restart_negotiate(&restart);
}

static void close_module(void)
{
    sl_bfd_restart_close(&restart);
    sl_bfd_mgr_close(&sl_daemon_bfd);
}

const struct sl_daemon_module sl_bfd_daemon_module = {
    .check = check_password,
    .add_jobs = add_broker_jobs,
    .open = open_module,
    .configure = configure_runtime,
    .expose = register_accessors,
    .tasks = tasks,
    .task_count = SL_COUNT_OF(tasks),
    .can_reload = can_reload,
    .load = load_password,
    .reload = reload_options,
    .plan_restart = plan_restart,
    .leave = shut_down_sessions,
    .prepare_exit = prepare_exit,
    .close = close_module,
};
