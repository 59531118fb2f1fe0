/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * If one candidate rejects another's credentials, they exchange no votes or roles, and both would
 * serve a group that needs no quorum. The rejected one therefore repeats its ASKs as notices, under
 * the cluster key, and the reply lists the groups that the other wants. Like a role, a notice can
 * forbid serving but never authorizes it. Engine thread only.
 */
#include "lib/api/certificates.h"
#include "lib/modules/lease/lease_private.h"

static bool shares_group_without_quorum(const struct sl_lease *lease, uint64_t id)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if (group->config->quorum == SL_QUORUM_OPTIONAL &&
            sl_group_candidate_index(group, id) != SL_LEASE_NO_CANDIDATE)
            return true;
    }
    return false;
}

static bool is_silent(const struct sl_lease *lease, const struct sl_contender *contender)
{
    return contender->silent_ns != 0 && lease->now_ns - contender->silent_ns > lease->step_ns;
}

void sl_notices_send(struct sl_engine *e, struct sl_ask *ask)
{
    const struct sl_lease *lease = e->lease;
    uint8_t record[SL_ASK_BYTES + sizeof(ask->groups.all)];
    if (!sl_engine_may_be_rejected(e))
        return;
    ask->flags = SL_ASK_NOTICE;
    ask->groups.count = sl_lease_id_count(lease);
    for (uint32_t i = 0; i < lease->contender_count; i++) {
        const struct sl_contender *contender = &lease->contenders[i];
        struct sl_endpoint to = {0};
        ask->voter_id = contender->id;
        if (is_silent(lease, contender) && shares_group_without_quorum(lease, contender->id) &&
            sl_lease_find_endpoint(e, contender->id, &to))
            sl_lease_send(e, record, sl_ask_record_write(record, ask), 0, &to);
    }
}

/* Return this node's groups that overlap one that the notice lists as wanted. */
static struct sl_group_bits find_claimed_groups(const struct sl_lease *lease,
                                                const struct sl_ask *notice)
{
    struct sl_group_bits claimed = {{0}};
    SL_FOR_EACH_GROUP (group, lease) {
        for (uint32_t i = 0; i < notice->groups.count; i++) {
            if (sl_group_bits_test(&notice->wanted, i) &&
                sl_group_overlaps(lease, group, &notice->groups.all[i]))
                sl_group_bits_add(&claimed, sl_lease_group_index(lease, group));
        }
    }
    return claimed;
}

/* The reply's bitmap refers to the group list of the notice, which it need not repeat. */
static void send_reply(struct sl_engine *e, const struct sl_input *input,
                       const struct sl_ask *notice)
{
    const struct sl_lease *lease = e->lease;
    uint8_t record[SL_ASK_BYTES];
    struct sl_ask reply = *notice;
    reply.flags = SL_ASK_NOTICE | SL_ASK_REPLY;
    reply.voter_id = input->header.sender_id;
    reply.groups.count = 0;
    reply.wanted = (struct sl_group_bits){{0}};
    SL_FOR_EACH_GROUP (group, lease) {
        for (uint32_t i = 0; sl_group_is_wanted(group) && i < notice->groups.count; i++) {
            if (sl_group_overlaps(lease, group, &notice->groups.all[i]))
                sl_group_bits_add(&reply.wanted, i);
        }
    }
    sl_lease_send_limited_reply(e, input, record, sl_ask_record_write(record, &reply), 0);
}

/* The reply makes the sender yield these groups, but clients may still have its MAC address. */
static void announce_contested_groups(struct sl_engine *e, const struct sl_group_bits *claimed)
{
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->state == SL_GROUP_OWNER && group->config->quorum == SL_QUORUM_OPTIONAL &&
            sl_group_bits_test(claimed, sl_lease_group_index(e->lease, group)))
            sl_group_announce_after_conflict(e, group);
    }
}

/*
 * Any holder of the cluster key can forge a notice. A node with valid credentials therefore never
 * stops serving for one, and does not even wait for a candidate that it has authenticated.
 */
static bool must_heed(const struct sl_engine *e, const struct sl_contender *sender,
                      const struct sl_ask *notice)
{
    if ((notice->flags & SL_ASK_REPLY) == 0)
        return !sender->is_authenticated;
    return notice->instance_id == e->lease->instance_id && sl_engine_may_be_rejected(e);
}

void sl_notices_handle(struct sl_engine *e, const struct sl_input *input,
                       const struct sl_ask *notice)
{
    struct sl_lease *lease = e->lease;
    struct sl_contender *sender = sl_contenders_find(lease, input->header.sender_id);
    const bool is_reply = (notice->flags & SL_ASK_REPLY) != 0;
    if (!is_reply)
        send_reply(e, input, notice);
    if (sender == NULL || !is_silent(lease, sender))
        return;
    const struct sl_group_bits claimed =
        is_reply ? notice->wanted : find_claimed_groups(lease, notice);
    if (!is_reply)
        announce_contested_groups(e, &claimed);
    if (!must_heed(e, sender, notice))
        return;
    sender->notice = (struct sl_notice){
        .until_ns = lease->now_ns + notice->lease_duration_ms * SL_MILLISECOND_NS,
        .groups = claimed,
        .has_precedence = is_reply,
    };
    sl_lease_update(e);
}
