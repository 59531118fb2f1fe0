/* SPDX-License-Identifier: BSD-3-Clause */
/* Changes the voter list of a running node (README.md). Engine thread only. */
#include <errno.h>

#include "lib/failover/lease/lease_private.h"

/* How long replies count toward a proposed voter list. It allows several round trips on a WAN. */
#define PROPOSAL_LIFETIME_NS (2000 * SL_MILLISECOND_NS)
/*
 * Minimum time between queries to the members of a proposed voter list, however often the caller
 * polls.
 */
#define PROPOSAL_RETRY_NS    (50 * SL_MILLISECOND_NS)

/*
 * Return true once all votes under the previous list have expired. Only a candidate for a group
 * that requires a quorum depends on proof of that. Any other node waits a fixed time, so that the
 * survivor of a pair can replace its peer.
 */
static bool is_voter_list_settled(const struct sl_lease *lease)
{
    uint32_t settled = 0;
    if (lease->vote_table.version != lease->version && lease->now_ns < lease->vote_table.in_use_ns)
        return false;
    SL_FOR_EACH_VOTER (voter, lease)
        settled +=
            voter->has_list_ns != 0 && lease->now_ns - voter->has_list_ns >= SL_LEASE_WAIT_NS;
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->self != SL_LEASE_NO_CANDIDATE && group->config->quorum == SL_QUORUM_REQUIRED)
            return settled >= sl_lease_majority(lease);
    }
    return lease->now_ns - lease->list_ns >= SL_LEASE_WAIT_NS;
}

/* Start checking that the proposed voters respond, unless a check of this list is running. */
static void start_voter_list_proposal(struct sl_engine *e, const struct sl_failover_voters *list)
{
    struct sl_lease *lease = e->lease;
    struct sl_proposal next = {.expires_ns = lease->now_ns + PROPOSAL_LIFETIME_NS,
                               .last_stale_number = lease->number,
                               .count = list->count};
    lease->newcomer = (struct sl_contender){.id = 0};
    for (uint32_t i = 0; i < list->count; i++) {
        next.ids[i] = sl_voters_id_at(e, list, i);
        next.voters_hash += next.ids[i];
        if (sl_voters_find(lease, next.ids[i]) == NULL)
            lease->newcomer.id = next.ids[i];
    }
    if (lease->now_ns >= lease->proposal.expires_ns ||
        next.voters_hash != lease->proposal.voters_hash)
        lease->proposal = next;
}

/* Return true if a majority of the proposed voters has replied. Otherwise, query them again. */
static bool poll_voter_list_proposal(struct sl_engine *e)
{
    struct sl_lease *lease = e->lease;
    struct sl_proposal *p = &lease->proposal;
    if ((uint32_t)__builtin_popcount(p->replied) > p->count / 2)
        return true;
    if (lease->now_ns >= p->next_ask_ns) {
        p->next_ask_ns = lease->now_ns + PROPOSAL_RETRY_NS;
        sl_candidate_send_vote_request(e);
        if (lease->newcomer.id != 0)
            sl_candidate_query_new_voter(e);
        sl_lease_update(e);
    }
    return false;
}

int sl_ownership_set_voters(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                            uint32_t bytes)
{
    if (!sl_lease_begin_command(e, now_ns))
        return -ENOTSUP;
    struct sl_lease *lease = e->lease;
    struct sl_failover_config next = *lease->config;
    const struct sl_failover_voters *list = &next.voters;
    char errbuf[1];
    if (bytes != sizeof(*list))
        return -EINVAL;
    memcpy(&next.voters, arguments, bytes);
    if (sl_ownership_check(&next, e->config.frame_bytes, errbuf, sizeof(errbuf)) != 0)
        return -EINVAL;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->count; i++)
        kept += sl_voters_find(lease, sl_voters_id_at(e, list, i)) != NULL;
    const uint32_t changes = list->count - kept + lease->voter_count - kept;
    if (changes == 0 && list->version == lease->version)
        return 0;
    if (changes != 1 || list->version != lease->version + 1u)
        return -EINVAL;
    if (!is_voter_list_settled(lease))
        return -EAGAIN;
    start_voter_list_proposal(e, list);
    if (!poll_voter_list_proposal(e))
        return -EHOSTUNREACH;
    lease->proposal.expires_ns = 0;
    sl_voters_set(e, list);
    sl_name_keys_record(e, lease->newcomer.id);
    sl_lease_update(e);
    return 0;
}

int sl_ownership_propose_voters(struct sl_engine *e, uint64_t now_ns, const void *arguments,
                                uint32_t bytes)
{
    if (e->lease != NULL)
        e->lease->proposal.expires_ns = 0;
    return sl_ownership_set_voters(e, now_ns, arguments, bytes);
}
