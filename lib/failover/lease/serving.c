/* SPDX-License-Identifier: BSD-3-Clause */
/* Begins and ends this node's terms. Engine thread only. */
#include "lib/failover/lease/lease_private.h"

static void set_term(struct sl_engine *e, struct sl_group *group, uint64_t term)
{
    __atomic_store_n(&group->term, term, __ATOMIC_RELEASE);
    sl_listings_mark_own(e, group);
}

void sl_group_open_fence(struct sl_engine *e, struct sl_group *group, uint64_t term,
                         uint64_t until_ns, enum sl_group_reason reason)
{
    /*
     * Open the table, set the term, and then publish the deadline, so that a thread that sees one
     * of them also sees the earlier ones.
     */
    group->last_term = term;
    sl_copies_begin_term(e, group);
    set_term(e, group, term);
    sl_lease_publish_owner(e, group, e->self_id, 0, until_ns);
    sl_group_extend_fence(e->lease, group, until_ns, reason);
    sl_group_enter(group, SL_GROUP_OWNER, 0);
    sl_address_probe_reset(group);
    SL_STAT(e, group_acquisitions);
    SL_STAT(e, group_leases_held);
    sl_group_emit_event(e, group, SL_EVENT_GROUP_ACQUIRED, e->self_id, reason);
}

void sl_group_close_fence(struct sl_engine *e, struct sl_group *group, enum sl_group_reason reason)
{
    if (group->state != SL_GROUP_OWNER)
        return;
    sl_group_set_deadline(e->lease, group, 0);
    set_term(e, group, 0);
    sl_copies_end_term(e, group);
    if (group->handover.phase != SL_HANDOVER_CLOSING)
        sl_copies_close(e, group);
    sl_address_probe_reset(group);
    __atomic_store_n(&e->stats.group_leases_held, e->stats.group_leases_held - 1, __ATOMIC_RELAXED);
    sl_counter_add(&e->stats.group_leases_expired, reason == SL_GROUP_REASON_EXPIRED);
    sl_lease_publish_owner_reason(group, SL_GROUP_REASON_REQUESTING);
    sl_lease_publish_owner(e, group, 0, 0, 0);
    sl_group_emit_event(e, group, SL_EVENT_GROUP_RELEASED, e->self_id, reason);
}

void sl_group_release(struct sl_engine *e, struct sl_group *group, enum sl_group_reason reason)
{
    struct sl_lease *lease = e->lease;
    sl_group_close_fence(e, group, reason);
    sl_group_enter(group, SL_GROUP_STANDBY, 0);
    for (uint32_t i = 0; i < lease->voter_count; i++)
        lease->voters[i].valid_ns[sl_lease_group_index(lease, group)] = 0;
    lease->must_send_ask = true;
    lease->repeats = SL_LEASE_SENDS;
}
