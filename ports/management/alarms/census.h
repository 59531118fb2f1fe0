/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Incremental count of members by user-visible status. Also finds members that need an alarm. Runs
 * on the monitor's thread.
 */
#include "lib/host/node_access.h"
#include "lib/store/view/view.h"
#include "ports/management/alarms/engine_reader.h"
#include "ports/management/alarms/setup_watch.h"

__BEGIN_DECLS

/* Cached totals for one slice of the member ID space. */
struct sl_census_slice {
    uint32_t by_status[SL_NODE_STATUSES];
    uint64_t up;
    bool has_problem; /* a member is not "alive" or has a path that is down */
    /*
     * A member in this ID range has overdue tags or mismatched settings, so rescan it on every
     * count.
     */
    bool has_alarm;
};

struct sl_census {
    uint64_t generation; /* sl_engine_view_version() before the members were counted */
    uint64_t phase;      /* the node's phase (SL_PHASE_*) at the last count */
    uint64_t due_ns;     /* earliest time of the next count; 0 forces one */
    uint32_t by_status[SL_NODE_STATUSES];
    uint64_t up;       /* hash of the up and unhealthy members, their addresses, and tag changes */
    bool has_changed;  /* `up` has changed since the last up-set-changed event */
    char overdue[100]; /* names of members with overdue tags, as many as fit */
    struct sl_setup_watch setup; /* live members whose settings differ */
    struct sl_census_slice slices[SL_SLICES];
};

/* Returns the member's status as users see it. The thread must be RCU-online. */
enum sl_member_status sl_census_member_status(const struct sl_engine *engine,
                                              const struct sl_view_item *member);

/*
 * Return true if the member's status is not "alive" or one of its paths is down. The thread must be
 * RCU-online.
 */
bool sl_census_member_has_problem(const struct sl_engine *engine, uint64_t id,
                                  enum sl_member_status status);

/* Recount the slices that have changed. Rate-limited to about 1% of the thread's time. */
void sl_census_update(struct sl_census *census, const struct sl_engine_reader *reader);

/** Clear @p out, and fill in a member's name, addresses, status, and paths. Requires RCU. */
void sl_census_describe_member(const struct sl_engine *engine, const struct sl_view_item *member,
                               struct sl_member_info *out);

__END_DECLS
