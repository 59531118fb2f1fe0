/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Counts members by the status that users see, and finds those that need an alarm. */
#include "lib/api/node_access.h"
#include "lib/store/view/view.h"
#include "ports/monitor/engine_reader.h"
#include "ports/monitor/setup_watch.h"

__BEGIN_DECLS

/* What the members of one slice add to the census. */
struct sl_census_slice {
    uint32_t by_status[SL_NODE_STATUSES];
    uint64_t up;
    bool has_unwell; /* by sl_census_is_unwell() */
    bool has_alarm;  /* a member is overdue or has other settings, so each count needs its name */
};

struct sl_census {
    uint64_t generation; /* sl_engine_generation() before the members were counted */
    uint64_t phase;      /* the node's phase at that time */
    uint64_t due_ns;     /* earliest time of the next count; 0: at once */
    uint32_t by_status[SL_NODE_STATUSES];
    uint64_t up;       /* a sum over the members that traffic may go to, their addresses and tags */
    bool has_changed;  /* `up` has, since the last event */
    char overdue[100]; /* names of members whose tags have not come, as many as fit */
    struct sl_setup_watch setup; /* live members whose settings differ */
    struct sl_census_slice slices[SL_SLICES];
};

/* Returns the member's status as users see it. The thread must be RCU-online. */
enum sl_member_status sl_census_status(const struct sl_engine *engine,
                                       const struct sl_view_item *member);

/* Whether `status` is not "alive", or the member has a path down. The thread must be RCU-online. */
bool sl_census_is_unwell(const struct sl_engine *engine, uint64_t id, enum sl_member_status status);

/* Counts the members of the slices that have changed since the last count. */
void sl_census_take(struct sl_census *census, const struct sl_engine_reader *reader);

/** Clear @p out, and fill in a member's name, addresses, status, and paths. Requires RCU. */
void sl_census_describe(const struct sl_engine *engine, const struct sl_view_item *member,
                        struct sl_member_info *out);

__END_DECLS
