/* SPDX-License-Identifier: BSD-3-Clause */
/* Marks a candidate as impaired while a plane that carries its group's traffic is down. */
#include "lib/base/plane_table.h"
#include "lib/failover/lease/lease_private.h"

/* Interval between checks of the planes. It adds to the failover time. */
#define POLL_NS         (200 * SL_MILLISECOND_NS)
/* Time allowed for all nodes to detect that a plane has recovered. */
#define RECOVERY_NS     (3000 * SL_MILLISECOND_NS)
/* Maximum skew between nodes in detecting a plane failure. */
#define FAILURE_SKEW_NS (900 * SL_MILLISECOND_NS)
/*
 * Time after startup within which a plane either gets a reply or is found to be down. If neither
 * happens, no other member is on that plane.
 */
#define TEST_NS         (15000 * SL_MILLISECOND_NS)

void sl_ownership_set_planes(struct sl_engine *e, uint32_t group, uint32_t planes)
{
    e->lease->groups[group].planes.set = planes;
}

bool sl_ownership_awaits_plane(const struct sl_engine *e, uint32_t group)
{
    return __atomic_load_n(&e->lease->groups[group].planes.awaits_reply, __ATOMIC_RELAXED);
}

/*
 * A standby sets the blocker earlier and clears it later than the owner, so that an outage that
 * affects both does not cause a failover. After startup, a standby also sets it until a reply shows
 * that the plane works.
 */
void sl_group_track_planes(struct sl_engine *e, struct sl_group *group, struct sl_lease_due *due)
{
    struct sl_group_planes *p = &group->planes;
    if (e->planes == NULL || p->set == 0)
        return;
    uint32_t down = 0, silent = 0;
    for (uint32_t i = 0; i < SL_PLANES; i++) {
        down |= (uint32_t)(sl_paths_state(&e->planes->paths, i) != SL_PLANE_UP) << i;
        silent |= (uint32_t)(e->planes->all[i].last_reply_ns == 0) << i;
    }
    const uint64_t now_ns = e->lease->now_ns;
    const bool serves = group->until_ns > now_ns, has_failed = (p->set & down) != 0;
    const bool is_starting = !serves && now_ns < e->lease->started_ns + TEST_NS;
    const bool is_untested = is_starting && !has_failed && (p->set & silent) != 0;
    if (has_failed)
        p->down_until_ns = now_ns + RECOVERY_NS;
    else
        p->up_until_ns = now_ns + FAILURE_SKEW_NS;
    const bool is_down = serves ? now_ns >= p->up_until_ns : now_ns < p->down_until_ns;
    group->blockers &= ~(1u << SL_GROUP_BLOCKER_NO_PLANE);
    group->blockers |= (uint32_t)(is_down || is_untested) << SL_GROUP_BLOCKER_NO_PLANE;
    /* Without any reply, this is the first node, and there is no member to test the plane with. */
    __atomic_store_n(&p->awaits_reply, is_untested && silent != SL_PLANE_SET_BOTH,
                     __ATOMIC_RELAXED);
    due->update_ns = SL_MIN(due->update_ns, now_ns + POLL_NS);
}
