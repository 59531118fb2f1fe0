/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A node that enforces signing ignores a candidate without credentials, and would duplicate its
 * groups that need no quorum. Such a candidate therefore repeats its ASKs as notices: under the
 * cluster key, and with its group IDs. A notice earns no vote or reply. Like a role, it only
 * forbids serving. Engine thread only.
 */
#include "lib/api/certificates.h"
#include "lib/modules/lease/lease_private.h"

static bool wants_group_without_quorum(const struct sl_lease *lease)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if (sl_group_is_wanted(group) && group->config->quorum == SL_QUORUM_OPTIONAL)
            return true;
    }
    return false;
}

static bool has_missed_reply(const struct sl_lease *lease, const struct sl_contender *contender)
{
    return contender->silent_ns != 0 && lease->now_ns - contender->silent_ns > lease->step_ns;
}

void sl_rejected_owner_send_notices(struct sl_engine *e, struct sl_ask *ask)
{
    const struct sl_lease *lease = e->lease;
    uint8_t record[SL_ASK_BYTES + sizeof(ask->groups.all)];
    if (!sl_engine_is_unsigned_among_signers(e) || !wants_group_without_quorum(lease))
        return;
    ask->groups.count = sl_lease_id_count(lease);
    for (uint32_t i = 0; i < lease->contender_count; i++) {
        const struct sl_contender *contender = &lease->contenders[i];
        struct sl_endpoint to = {0};
        ask->voter_id = contender->id;
        if (has_missed_reply(lease, contender) && sl_lease_find_endpoint(e, contender->id, &to))
            sl_lease_send(e, record, sl_ask_record_write(record, ask), 0, &to);
    }
}

/*
 * Any holder of the cluster key can forge a notice, so ignore those of a candidate that has shown
 * its credentials. If that candidate restarts without them, it yields by itself (reachability.c).
 */
bool sl_rejected_owner_may_notify(struct sl_engine *e, uint64_t id)
{
    const struct sl_contender *contender = sl_contenders_find(e->lease, id);
    return e->evidence.keeps_signatures && contender != NULL && !contender->is_authenticated &&
           !sl_engine_id_is_revoked(e, id);
}

static bool requests_group(const struct sl_lease *lease, const struct sl_ask *ask,
                           const struct sl_group *group)
{
    for (uint32_t i = 0; i < ask->groups.count; i++) {
        if (sl_group_bits_test(&ask->wanted, i) &&
            sl_group_overlaps(lease, group, &ask->groups.all[i]))
            return true;
    }
    return false;
}

void sl_rejected_owner_handle_notice(struct sl_engine *e, const struct sl_input *input)
{
    struct sl_lease *lease = e->lease;
    const uint64_t id = input->header.sender_id;
    struct sl_ask ask;
    if (!sl_ask_record_read(input->records, input->records_bytes, &ask) ||
        ask.voter_id != e->self_id)
        return;
    sl_lease_read_clock(lease);
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->config->quorum != SL_QUORUM_OPTIONAL ||
            sl_group_candidate_index(group, id) == SL_LEASE_NO_CANDIDATE ||
            !requests_group(lease, &ask, group))
            continue;
        group->rejected_owner.id = id;
        group->rejected_owner.until_ns = lease->now_ns + ask.lease_duration_ms * SL_MILLISECOND_NS;
    }
    sl_lease_update(e);
}
