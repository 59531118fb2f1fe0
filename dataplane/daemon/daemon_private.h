/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Daemon state shared by the control thread's tasks. */
#include "dataplane/daemon/daemon.h"
#include "dataplane/daemon/hook.h"
#include "dataplane/daemon/module.h"
#include "dataplane/daemon/node.h"
#include "dataplane/daemon/reload.h"
#include "dataplane/daemon/self_saver.h"
#include "dataplane/inspection/service_report.h"
#include "dataplane/keys/key_epoch_mgr.h"
#include "dataplane/keys/key_mgr.h"
#include "dataplane/platform/address_mgr.h"
#include "dataplane/platform/platform.h"
#include "dataplane/platform/port_mgr.h"
#include "dataplane/platform/sandbox.h"
#include "ports/management/alarms/monitor.h"
#include "ports/management/control/server.h"
#include "ports/os/dns/joiner.h"
#include "ports/os/files/credential_file.h"
#include "ports/os/icmp/ping.h"
#include "ports/os/loop.h"

struct sl_daemon {
    struct sl_options *options;
    struct sl_loop loop;
    enum sl_exit status;
    bool should_exit;
    bool is_restart_planned; /* the node is leaving because of SIGUSR2 */
    bool have_modules_left;  /* their `leave` callbacks have run */
    bool has_seeds;          /* the seeds have been passed to the joiner */
    int signals;
    unsigned stop_signal_count;   /* number of shutdown signals received */
    uint64_t sent_wall_offset_us; /* wall-clock offset last sent to the engine */
    uint64_t leave_duration_ns;   /* how long the leave had lasted when it was last extended */
    uint64_t leave_until_ns;      /* leave deadline, or 0 until sl_daemon_leave() is called */
    struct sl_reload reload;
    struct sl_key_mgr keys;
    struct sl_key_epoch_mgr key_epoch;
    uint32_t plane_count;
    struct sl_options *planes[SL_PLANES]; /* `options`, and a copy for [port.b] */
    struct sl_platform platforms[SL_PLANES];
    struct sl_ping pings[SL_PLANES]; /* ICMP sockets for udp ports */
    struct sl_runtime runtime;
    struct sl_joiner joiner;
    struct sl_address_mgr addresses[SL_PLANES];
    struct sl_port_mgr port_mgrs[SL_PLANES];
    struct sl_node_context context;
    struct sl_node_access node;
    struct sl_control_socket_config control;
    struct sl_control_server *server;
    struct sl_sandbox sandbox;
    struct sl_secret_memory credentials_memory;
    struct sl_node_credentials *credentials; /* all zero if security.signing = off */
    struct sl_monitor monitor;
    struct sl_self_saver self_saver;
    struct sl_reporter reporter;
    struct sl_service_report service;
    struct sl_hook hook;
    struct sl_hook query_hook; /* a separate follower, so that queries never delay events */
};

/* Returns nanoseconds since 1970; 0 if the clock shows an earlier time. */
uint64_t sl_daemon_realtime_ns(void);

/*
 * Start joining if the node has an address and has not started yet. Return 0, or log the error and
 * return -errno.
 */
int sl_daemon_join(struct sl_daemon *d);

/* Tell the modules that a new process will follow, unless the node is already leaving. */
void sl_daemon_plan_restart(struct sl_daemon *d);

/* Start a graceful leave. The loop exits once it has ended, or stalls for SL_DAEMON_LEAVE_MS. */
void sl_daemon_leave(struct sl_daemon *d);

/* Leave and exit with an error, because the child process starling-NAME has died. */
void sl_daemon_handle_child_exit(struct sl_daemon *d, const char *name);

/*
 * Set should_exit after a second shutdown signal, or once the leave has completed or timed out and
 * neither the event hook nor a module delays shutdown. Start a leave if the broker has died.
 */
void sl_daemon_check_shutdown(struct sl_daemon *d);

/* Add all tasks to the event loop. Return 0, or log the error and return -errno. */
int sl_daemon_open_loop_tasks(struct sl_daemon *d);
