/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Management plane of an embedded node: control socket, telemetry, log, and alarms. Runs on the
 * library's own thread, or on one application thread at a time.
 */
#include <pthread.h>

#include "dataplane/inspection/inspection_runtime.h"
#include "lib/base/guard.h"
#include "lib/starling/dpdk.h"
#include "ports/bindings/c/embedded_access.h"
#include "ports/management/alarms/monitor.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

struct sl_dpdk_control {
    struct sl_embedded_access embedded; /* first, because it is the context of the accessors */
    struct sl_dpdk *dpdk;
    struct sl_loop loop;
    struct sl_source tick;
    struct sl_reporter reporter;
    struct sl_monitor monitor;
    /* The alarms as of the last tick, for any thread. No callback runs under this lock. */
    struct {
        pthread_mutex_t lock;
        uint32_t count;
        struct sl_alarm alarms[SL_NODE_ALARMS_MAX];
    } published;
    struct {
        uint64_t fault_ns; /* time of an unrecovered device reset or removal, or 0 */
        uint64_t received; /* the port's RX counter at the previous tick */
    } devices[SL_PLANES];
    /*
     * Catches failed assertions in the control loop. It is separate from the node's guard, so that
     * a disabled node can still be inspected.
     */
    struct sl_guard guard;
    struct sl_log_sink sink;
    void (*log)(void *context, int level, const char *line); /* optional */
    char *errbuf;         /* receives log messages during sl_dpdk_attach(); otherwise NULL */
    pthread_mutex_t lock; /* held while running the event loop */
    pthread_t thread;
    bool has_thread, is_running;
    bool follows_wall_clock;
    uint64_t sent_wall_offset_us; /* wall-clock offset last sent to the engine */
    bool must_stop;               /* set atomically by any thread */
    unsigned wait_ms;
    char path[256], group[64], port[64], second_port[64];
};

/*
 * Allocate the control state. Return 0 or -errno; except for -ENOMEM, `errbuf` receives a message.
 * Pass *out to sl_dpdk_control_destroy() even after a failure.
 */
int sl_dpdk_control_create(struct sl_dpdk_control **out, const struct sl_dpdk_options *options,
                           char *errbuf);

/*
 * Start the configured services once the node exists. Return 0, or -errno with a message in
 * `errbuf`.
 */
int sl_dpdk_control_start(struct sl_dpdk *dpdk, const struct sl_dpdk_options *options,
                          const char *profile, char *errbuf);

/*
 * Run one iteration of the event loop. The thread must be registered with RCU and offline. Return
 * like sl_dpdk_control().
 */
int sl_dpdk_control_run_once(struct sl_dpdk_control *control, unsigned wait_ms);

/* Stop the thread and close all services. Idempotent. The caller must be RCU-offline. */
void sl_dpdk_control_stop(struct sl_dpdk_control *control);

/** Copy up to SL_NODE_ALARMS_MAX alarms of a DPDK node. Return their number. */
int sl_dpdk_control_copy_alarms(struct sl_node *node, struct sl_alarm *out);

/* Free the control state. Does nothing if `control` is NULL. */
void sl_dpdk_control_destroy(struct sl_dpdk_control *control);

/* Set up `embedded`, through which the control socket and telemetry query the node. */
void sl_dpdk_control_init_accessors(struct sl_dpdk_control *control, const char *profile);

__END_DECLS
