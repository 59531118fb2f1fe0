/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Service state: whether a member is ready for work, as opposed to merely reachable. It is stored
 * under a reserved key of the key-value state (kv_state.h). A member in maintenance is exempt
 * from failure detection, so maintenance is a window with a deadline. A drain continues beneath it.
 */
#include <stdint.h>

#include "lib/host/failed_tags.h"
#include "lib/host/limits.h"

__BEGIN_DECLS

struct sl_engine;

#define SL_SERVICES(X)            \
    X(SERVING, "serving")         \
    X(DRAINING, "draining")       \
    X(MAINTENANCE, "maintenance") \
    X(UNHEALTHY, "unhealthy") /* only through sl_service_set_check_results() */

enum sl_service {
#define SL_SERVICE_ENUM(name, text) SL_SERVICE_##name,
    SL_SERVICES(SL_SERVICE_ENUM)
#undef SL_SERVICE_ENUM
        SL_SERVICE_COUNT
};

static inline const char *sl_service_name(enum sl_service service)
{
    static const char *const names[] = {
#define SL_SERVICE_NAME(name, text) text,
        SL_SERVICES(SL_SERVICE_NAME)
#undef SL_SERVICE_NAME
    };
    return names[service];
}

/* Whether a command first checks that no failover group depends on this node. */
enum sl_service_guard {
    SL_GUARD_OFF,
    SL_GUARD_ON,
    SL_GUARD_ONLY, /* return the result of the check, and change nothing */
};

/* Length of a maintenance window for which no duration is given. It allows for a reboot. */
#define SL_MAINTENANCE_NS_DEFAULT (1800 * SL_SECOND_NS)

struct sl_service_command {
    /*
     * Duration of the state, at most SL_MAINTENANCE_NS_MAX, or 0 for no limit. MAINTENANCE without
     * a limit is a window of SL_MAINTENANCE_NS_DEFAULT, and a drain without a limit.
     */
    uint64_t for_ns;
    uint32_t service; /* enum sl_service */
    uint32_t guard;   /* enum sl_service_guard */
};

/*
 * Engine command: announce this node's service state. The argument is a struct sl_service_command.
 * Return 0, -EINVAL for an invalid state or duration, or an error of sl_kv_set(). With
 * a guard, it may also return -EINPROGRESS or -EBUSY, as described for sl_node_drain(). It
 * refuses guarded maintenance with -ENOLINK if the quorum needs this voter, and with -ENODATA if
 * this node has the only current copy of a table.
 */
int sl_service_announce(struct sl_engine *engine, uint64_t now_ns, const void *command,
                        uint32_t bytes);

/* Return true if this node will be draining when its maintenance window ends. Any thread. */
bool sl_service_drains_after_window(const struct sl_engine *engine);

/** Buffer size for a comma-separated list of failed health checks. */
#define SL_FAILED_CHECKS_SIZE 128

struct sl_check_results {
    char failed_names[SL_FAILED_CHECKS_SIZE]; /* comma-separated; empty if all checks pass */
    uint32_t is_unhealthy;                    /* a check that affects the whole node fails */
    struct sl_failed_tags failed_tags;
};

/**
 * Announce which of this node's health checks fail. This is a command (command.h).
 *
 * With is_unhealthy, the node is UNHEALTHY whenever it would otherwise be SERVING. A drain or
 * maintenance takes precedence, and keeps its deadline.
 *
 * @param results
 *   A struct sl_check_results.
 * @return
 *   0 on success, -EINVAL for a wrong size, or -EOPNOTSUPP if key-value state is disabled.
 */
int sl_service_set_check_results(struct sl_engine *engine, uint64_t now_ns, const void *results,
                                 uint32_t bytes);

/**
 * Likewise for checks of the whole node, given their comma-separated names without a terminator.
 */
int sl_service_set_failed_checks(struct sl_engine *engine, uint64_t now_ns, const void *names,
                                 uint32_t bytes);

/** Return the tags whose checks fail on a member. Requires a read-side critical section. */
struct sl_failed_tags sl_service_get_failed_tags(const struct sl_engine *engine, uint64_t id);

/** Copy a member's list of failed checks. Any thread inside a read-side critical section. */
void sl_service_get_failed_checks(const struct sl_engine *engine, uint64_t id, uint64_t now_ns,
                                  char names[SL_FAILED_CHECKS_SIZE]);

/*
 * Return whether a member is serving, draining, in maintenance, or unhealthy. Requires an RCU
 * read-side critical section.
 */
enum sl_service sl_service_get_state(const struct sl_engine *engine, uint64_t id);

/* One of this node's health checks. The strings are valid until the control loop continues. */
struct sl_node_check {
    const char *name;
    const char *state;  /* "passing", "failing", or "pending" */
    const char *scope;  /* "node", "group", or "tag" */
    const char *tag;    /* empty unless the scope is "tag" */
    const char *output; /* why the check fails, or empty */
};

/* See SL_NODE_EXPOSE(). Only the daemon has checks. */
struct sl_checks_access {
    bool (*get)(uint32_t index, struct sl_node_check *out); /* returns false after the last one */
};

__END_DECLS
