/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* How a module plugs into starlingd (docs/architecture.md). The daemon calls every module, also one
 * that the configuration does not use, in the order of SL_DAEMON_MODULES. Control thread. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

/* The one list: X(name). The module defines `sl_NAME_daemon_module`. The check runner
 * forks before `lease` maps the fence's deadlines, so that no check can write to them. */
#define SL_DAEMON_MODULES(X) X(bfd) X(authority) X(checks) X(lease)

struct sl_daemon;
struct sl_node_access;
struct sl_node_context;
struct sl_node_info;
struct sl_option;
struct sl_reload;
struct sl_runtime_config;

/* Something that the control thread's loop does. Any function may be NULL. */
struct sl_task {
    /* Runs before the sandbox closes and workers start, and may add sources to the loop. 0, or
     * -errno after logging one line. */
    int (*open)(struct sl_daemon *d);
    int (*fd)(const struct sl_daemon *d); /* readable when there is something to do */
    uint32_t every_ms;                    /* longest time between two runs; 0: no timer */
    bool wants_news;                      /* runs when the engine's thread wakes the loop */
    void (*run)(struct sl_daemon *d);
    void (*close)(struct sl_daemon *d); /* after the workers have stopped; needs `run` */
};

/* Any function may be NULL. Those with a number as result return 0, or -errno after logging one
 * line. They are called in this order. */
struct sl_daemon_module {
    /* The only call of `starlingd --check`, and not made by a start. Reads the files and users that
     * the options name. It changes nothing on the machine, where a node may be running. */
    int (*check)(struct sl_daemon *d);
    /* Names the files and sockets of root's that it opens later (ports/os/broker.h). */
    void (*add_jobs)(const struct sl_daemon *d);
    /* The process has no threads and no secrets yet, so this may fork. -EADDRINUSE: another node
     * has what it needs. */
    int (*prepare)(struct sl_daemon *d);
    /* The node has its keys and its address; EAL has not started. */
    int (*open)(struct sl_daemon *d);
    void (*configure)(struct sl_runtime_config *config);
    /* Adds the functions by which ports read the module, with SL_NODE_EXPOSE(). */
    void (*expose)(struct sl_node_access *access);
    const struct sl_task *tasks;
    size_t task_count;

    /* Adds to the answer of `starling info`. */
    void (*describe)(const struct sl_node_context *node, struct sl_node_info *info);
    /* Can it take over another value of this key while the node runs? */
    bool (*can_reload)(const struct sl_reload *reload, const struct sl_option *option);
    /* Takes over reload->fresh. It must call sl_reload_continue() once, now or later. */
    void (*reload)(struct sl_reload *reload);

    /* The node begins to leave. */
    void (*leave)(void);
    /* The last call, also if an earlier one has failed or was never made. */
    void (*close)(void);
};

#define SL_DAEMON_MODULE_DECLARE(name) \
    extern const struct sl_daemon_module sl_##name##_daemon_module;
SL_DAEMON_MODULES(SL_DAEMON_MODULE_DECLARE)

/* Ends with NULL. */
extern const struct sl_daemon_module *const sl_daemon_modules[];

__END_DECLS
