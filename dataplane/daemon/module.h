/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Interface between starlingd and its modules (see docs/architecture.md). The control thread calls
 * every module, configured or not, in the order of SL_DAEMON_MODULES.
 */
#include <stddef.h>
#include <stdint.h>

__BEGIN_DECLS

/* X-macro list of modules. Each defines `sl_NAME_daemon_module`. */
#define SL_DAEMON_MODULES(X) X(bfd) X(authority) X(checks) X(lease)

struct sl_daemon;
struct sl_node_access;
struct sl_node_context;
struct sl_node_info;
struct sl_option;
struct sl_reload;
struct sl_runtime_config;

/* A task in the control thread's event loop. Any callback may be NULL. */
struct sl_task {
    /*
     * Called before the sandbox is entered and the workers start. May add sources to the loop.
     * Return 0, or log the error and return -errno.
     */
    int (*open)(struct sl_daemon *d);
    int (*fd)(const struct sl_daemon *d); /* returns a descriptor that triggers `run` */
    uint32_t every_ms;                    /* period, or 0 for no timer */
    bool run_on_wake;                     /* also run the task when the engine wakes the loop */
    void (*run)(struct sl_daemon *d);
    /* Called after the workers have stopped, but only if the task also has a `run` callback. */
    void (*close)(struct sl_daemon *d);
};

/*
 * Module callbacks, in calling order. Any may be NULL. Those that return int return 0, or log the
 * error and return -errno.
 */
struct sl_daemon_module {
    /*
     * Validate the files and users named in the options. Called only for `starlingd --check`. Must
     * have no side effects, because a node may be running.
     */
    int (*check)(struct sl_daemon *d);
    /* Register privileged files and sockets with the broker (ports/os/broker.h). */
    void (*add_jobs)(const struct sl_daemon *d);
    /* Define the module's privileged processes (ports/os/children.h). The caller logs errors. */
    int (*add_children)(const struct sl_daemon *d);
    /*
     * Called before any threads or secrets exist, so it may fork. Return -EADDRINUSE if another
     * node holds a required resource.
     */
    int (*prepare)(struct sl_daemon *d);
    /* Called after the keys are loaded and the address is locked, but before EAL initialization. */
    int (*open)(struct sl_daemon *d);
    void (*configure)(struct sl_runtime_config *config);
    /* Register the module's accessors with SL_NODE_EXPOSE(). */
    void (*expose)(struct sl_node_access *access);
    const struct sl_task *tasks;
    size_t task_count;

    /* Add to the output of `starling info`. */
    void (*describe)(const struct sl_node_context *node, struct sl_node_info *info);
    /* Return true if the option can be changed without a restart. */
    bool (*can_reload)(const struct sl_reload *reload, const struct sl_option *option);
    /*
     * Do the privileged or blocking part of a reload. Called in the loader, where reload->options
     * are those of the startup. Return false, with the reason in reload->files.error, to reject the
     * whole reload.
     */
    bool (*load)(struct sl_reload *reload);
    /* Called in the loader once every module has accepted reload->fresh. */
    void (*commit)(const struct sl_reload *reload);
    /* Called before anything in reload->fresh, such as a new tag, takes effect. */
    void (*begin_reload)(const struct sl_reload *reload);
    /* Apply reload->fresh, then call sl_reload_continue() exactly once, possibly asynchronously. */
    void (*reload)(struct sl_reload *reload);

    /* Called if the coming shutdown is part of a planned restart. */
    void (*plan_restart)(void);
    /* Called once the leaving node has handed over its groups. */
    void (*leave)(void);
    /* Polled after the node has left, while the workers still run. Return false to delay exit. */
    bool (*prepare_exit)(void);
    /* Always called last, even if an earlier callback failed or was skipped. */
    void (*close)(void);
};

#define SL_DAEMON_MODULE_DECLARE(name) \
    extern const struct sl_daemon_module sl_##name##_daemon_module;
SL_DAEMON_MODULES(SL_DAEMON_MODULE_DECLARE)

/* NULL-terminated list of the modules in SL_DAEMON_MODULES. */
extern const struct sl_daemon_module *const sl_daemon_modules[];

__END_DECLS
