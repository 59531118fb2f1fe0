/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Counts members by the status that users see, and adds an event whenever the set of members that
 * may get traffic changes, or their tags do. Changes of many members at once make one event. A
 * change that is undone at once makes one, too, because a program may have listed the members in
 * between. An event also follows when this node's link is back, because the kernel forgets next
 * hops and routes over a link that is down. Control thread.
 */
#include "dataplane/datapath/runtime.h"
#include "dataplane/monitor/setup_watch.h"
#include "lib/api/node_access.h"

__BEGIN_DECLS

#define SL_CENSUS_EVENT_NS 100000000ull /* least time between two events */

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
    uint32_t link_ups; /* how often this node's link had come back at the last event */
    uint64_t event_ns; /* earliest time of the next event */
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
void sl_census_take(struct sl_census *census, struct sl_runtime *runtime);

/* Hands a command to the engine's core, and does not wait for it. 0 or -errno. */
typedef int (*sl_census_submit_fn)(void *context, const struct sl_command *command);

/* Counts, and has the engine's core add the event if one is due. */
void sl_census_poll(struct sl_census *census, struct sl_runtime *runtime,
                    sl_census_submit_fn submit, void *context);

__END_DECLS
