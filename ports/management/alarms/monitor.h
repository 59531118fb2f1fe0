/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Runs the alarm checks that are common to the daemon and both libraries. Each of them polls its
 * own monitor, so an alarm added here appears in all three. Use a monitor from one thread at a
 * time.
 */
#include "lib/starling/group.h"
#include "ports/management/alarms/census.h"
#include "ports/management/alarms/reporter.h"
#include "ports/management/alarms/seed_watch.h"
#include "ports/management/alarms/signing_mgr.h"
#include "ports/os/dns/joiner.h"

__BEGIN_DECLS

struct sl_tracked_value {
    uint64_t value, since_ns;
};

struct sl_table_watch {
    char name[SL_NAME_BYTES_MAX + 1]; /**< Empty if the entry is free. */
    struct sl_table_status last;      /**< At the previous poll. */
    uint64_t verified_ns;             /**< When no standby last lacked a verified copy. */
    struct sl_refusal_watch rejections;
    uint64_t recently_dropped_keys, dropped_ns;
};

struct sl_group_watch {
    char name[SL_NAME_BYTES_MAX + 1];
    struct sl_tracked_value is_owned, is_retiring;
};

struct sl_lease_watch {
    const struct sl_failover_voters *voters; /**< Current voters, or NULL to use the config. */
    struct sl_tracked_value is_requesting, is_stuck;
    struct sl_tracked_value replies[SL_FAILOVER_VOTERS_MAX];
    struct sl_group_watch groups[SL_GROUPS_MAX];
    struct sl_table_watch tables[SL_TABLES_MAX];
};

/** The caller sets the fields up to and including `seeds.network`, and zeroes the rest. */
struct sl_monitor {
    struct sl_engine_reader reader;
    struct sl_reporter *reporter;
    struct sl_census *census;
    struct sl_joiner *joiner; /**< NULL if the application calls sl_node_join() itself. */
    struct sl_seed_watch seeds;
    struct sl_signing_mgr signing;
    struct sl_lease_watch lease;
    uint64_t checks_due_ns, modules_due_ns;
};

/** Modules that have alarms. Each defines sl_NAME_watch_poll(). */
#define SL_MONITOR_MODULES(X) X(authority) X(lease)

#define SL_MONITOR_MODULE_DECLARE(name) void sl_##name##_watch_poll(struct sl_monitor *monitor);
SL_MONITOR_MODULES(SL_MONITOR_MODULE_DECLARE)

/** Log new events, and update the alarms. Call it at least once per second. */
void sl_monitor_poll(struct sl_monitor *monitor, uint64_t now_ns, uint64_t unix_time_ns);

/** Return true if the member is known, and copy its name unless @p name is NULL. */
bool sl_monitor_find_member(const struct sl_engine_reader *reader, uint64_t id, char *name);

/** Raise the `key-file-invalid` alarm, or clear it if @p error is NULL. */
void sl_monitor_report_key_file(struct sl_alarms *alarms, const char *error);

/** Raise the `pool-undersized` alarm of an embedded node, or clear it if @p outgrown_count is 0. */
void sl_monitor_report_undersized_pools(struct sl_alarms *alarms, uint32_t outgrown_count);

/** Raise the `node-failed` alarm of an embedded node. */
void sl_monitor_report_failure(struct sl_alarms *alarms, const char *reason);

__END_DECLS
