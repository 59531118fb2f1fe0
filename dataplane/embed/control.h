/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Shows operators a node inside another program: control socket, telemetry, log and alarms. One
 * thread at a time serves them, the library's own or one of the program's. */
#include <pthread.h>

#include "dataplane/monitor/inspection.h"
#include "lib/base/guard.h"
#include "lib/starling/dpdk.h"
#include "ports/monitor/monitor.h"
#include "ports/os/loop.h"

__BEGIN_DECLS

struct sl_dpdk_control {
    struct sl_inspection inspection; /* first, because it is the context of `node` */
    struct sl_dpdk *dpdk;
    struct sl_node_access node;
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
        uint64_t fault_ns; /* time of a reset or removal that is not over yet, or 0 */
        uint64_t received; /* the port's RX counter at the previous tick */
    } devices[SL_PLANES];
    struct sl_guard guard; /* apart from the node's, so that operators can see a node that is off */
    struct sl_log_sink sink;
    void (*log)(void *context, int level, const char *line); /* the program's; may be NULL */
    char *why;            /* gets the errors while the node is attached; NULL: nobody does */
    pthread_mutex_t lock; /* held by the thread that serves */
    pthread_t thread;
    bool has_thread, runs;
    bool follows_wall_clock;
    uint64_t wall_zero_us; /* as last posted to the engine */
    bool must_stop;        /* any thread stores it, the serving thread loads it */
    unsigned wait_ms;
    char path[256], group[64], profile[8], port[64], second_port[64];
};

/* 0; -EINVAL and others, and a sentence in
 * `why`; -ENOMEM. */
int sl_dpdk_control_create(struct sl_dpdk_control **out, const struct sl_dpdk_options *options,
                           char *why);

/* Opens what the options ask for, once the node exists. 0; -errno, and a sentence in `why`. */
int sl_dpdk_control_start(struct sl_dpdk *dpdk, const struct sl_dpdk_options *options,
                          const char *profile, char *why);

/* The thread is registered with RCU, and offline. Errors are those of sl_dpdk_control(). */
int sl_dpdk_control_turn(struct sl_dpdk_control *control, unsigned wait_ms);

/* Closes everything, and ends the thread. The caller is no reader. Does nothing the second time. */
void sl_dpdk_control_stop(struct sl_dpdk_control *control);

/** Copy up to SL_NODE_ALARMS_MAX alarms of a DPDK node. Return their number. */
int sl_dpdk_control_copy_alarms(struct sl_node *node, struct sl_alarm *out);

/* NULL is ignored. */
void sl_dpdk_control_destroy(struct sl_dpdk_control *control);

/* The functions by which ports query the node. */
struct sl_node_access sl_dpdk_control_access(struct sl_dpdk_control *control);

__END_DECLS
