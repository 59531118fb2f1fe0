/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/libstarling-dpdk/group_carrier.h"

/* Interval between checks. A port's link is never sampled more often. */
constexpr uint64_t CHECK_INTERVAL_NS = 10 * SL_MILLISECOND_NS;

static struct sl_owner_blocker merge_blockers(const struct sl_group_carriers *carriers,
                                              uint32_t index)
{
    const struct sl_group_carrier *group = &carriers->groups[index];
    return (struct sl_owner_blocker){index, SL_GROUP_BLOCKER_NO_CARRIER,
                                     group->lacks_link || group->is_blocked_by_application};
}

void sl_group_carriers_poll(struct sl_group_carriers *carriers, struct sl_engine_loop *loop,
                            uint64_t now_ns)
{
    if (now_ns < carriers->due_ns)
        return;
    carriers->due_ns = now_ns + CHECK_INTERVAL_NS;
    for (uint32_t i = 0; i < carriers->count; i++) {
        struct sl_group_carrier *group = &carriers->groups[i];
        const bool lacks_link = group->port != NULL && sl_port_carrier(group->port) != SL_LINK_UP;
        if (lacks_link == group->lacks_link)
            continue;
        group->lacks_link = lacks_link;
        const struct sl_owner_blocker blocker = merge_blockers(carriers, i);
        (void)sl_engine_loop_run_command(loop, sl_ownership_set_blocker, &blocker, sizeof(blocker));
    }
}

int sl_group_carriers_set_blocker(struct sl_engine *engine, uint64_t now_ns, const void *arguments,
                                  uint32_t)
{
    const struct sl_group_carriers_request *request = arguments;
    const struct sl_owner_blocker *wanted = &request->blocker;
    struct sl_group_carriers *carriers = request->carriers;
    const bool names_groups =
        wanted->group == SL_GROUP_ALL ? carriers->count > 0 : wanted->group < carriers->count;
    if (wanted->reason != SL_GROUP_BLOCKER_NO_CARRIER || !names_groups)
        return sl_ownership_set_blocker(engine, now_ns, wanted, sizeof(*wanted));
    int rc = 0;
    for (uint32_t i = 0; i < carriers->count && rc == 0; i++) {
        if (wanted->group != i && wanted->group != SL_GROUP_ALL)
            continue;
        carriers->groups[i].is_blocked_by_application = wanted->is_present != 0;
        const struct sl_owner_blocker blocker = merge_blockers(carriers, i);
        rc = sl_ownership_set_blocker(engine, now_ns, &blocker, sizeof(blocker));
    }
    return rc;
}
