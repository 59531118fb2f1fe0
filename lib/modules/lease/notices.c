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

/* Without an authority, a contender that has never replied may trust an earlier key of this node.
 */
static bool may_be_rejected_by(const struct sl_engine *e, const struct sl_contender *contender)
{
    return sl_engine_is_unsigned_among_signers(e) ||
           (e->evidence.keeps_signatures && !e->evidence.is_certified &&
            contender->ask_sent_ns == 0);
}

/* A rejected node is never probed, so being unreachable says nothing about its links. */
static uint8_t impairment_flag(const struct sl_lease *lease)
{
    SL_FOR_EACH_GROUP (group, lease) {
        if ((group->blockers & SL_LEASE_IMPAIRMENTS & ~(1u << SL_OWNER_UNREACHABLE)) != 0)
            return SL_ASK_IMPAIRED;
    }
    return 0;
}

void sl_notices_send(struct sl_engine *e, struct sl_ask *ask)
{
    const struct sl_lease *lease = e->lease;
    uint8_t record[SL_ASK_BYTES + sizeof(ask->groups.all)];
    ask->flags = SL_ASK_NOTICE | impairment_flag(lease);
    ask->groups.count = sl_lease_id_count(lease);
    for (uint32_t i = 0; i < lease->contender_count; i++) {
        const struct sl_contender *contender = &lease->contenders[i];
        struct sl_endpoint to = {0};
        ask->voter_id = contender->id;
        if (is_silent(lease, contender) && may_be_rejected_by(e, contender) &&
            shares_group_without_quorum(lease, contender->id) &&
            sl_lease_find_endpoint(e, contender->id, &to))
            sl_lease_send(e, record, sl_ask_record_write(record, ask), contender->id, &to);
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
    reply.flags = SL_ASK_NOTICE | SL_ASK_REPLY | impairment_flag(lease);
    reply.voter_id = input->header.sender_id;
    reply.groups.count = 0;
    reply.wanted = (struct sl_group_bits){{0}};
    SL_FOR_EACH_GROUP (group, lease) {
        for (uint32_t i = 0; sl_group_is_wanted(group) && i < notice->groups.count; i++) {
            if (sl_group_overlaps(lease, group, &notice->groups.all[i]))
                sl_group_bits_add(&reply.wanted, i);
        }
    }
    sl_lease_send_limited_reply(e, input, record, sl_ask_record_write(record, &reply));
}

/* The other node yields these groups, but clients may still have its MAC address. */
static void announce_contested_groups(struct sl_engine *e, const struct sl_group_bits *claimed)
{
    SL_FOR_EACH_GROUP (group, e->lease) {
        if (group->state == SL_GROUP_OWNER && group->config->quorum == SL_QUORUM_OPTIONAL &&
            sl_group_bits_test(claimed, sl_lease_group_index(e->lease, group)))
            sl_group_announce_after_conflict(e, group);
    }
}

/*
 * A node that alone is impaired yields, and otherwise the rejected one does. Any holder of the
 * cluster key can forge a notice, so it cannot make a node wait for an authenticated candidate.
 */
static enum sl_notice_effect decide_effect(const struct sl_lease *lease,
                                           const struct sl_contender *sender, uint8_t flags)
{
    const uint8_t own_flag = impairment_flag(lease);
    if (own_flag != (flags & SL_ASK_IMPAIRED))
        return own_flag != 0 ? SL_NOTICE_YIELD : SL_NOTICE_IGNORE;
    if ((flags & SL_ASK_REPLY) != 0)
        return SL_NOTICE_YIELD;
    return sender->is_authenticated ? SL_NOTICE_IGNORE : SL_NOTICE_WAIT;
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
    if (is_reply && (notice->instance_id != lease->instance_id || !may_be_rejected_by(e, sender)))
        return;
    sender->notice = (struct sl_notice){
        .effect = decide_effect(lease, sender, notice->flags),
        .until_ns = lease->now_ns + notice->lease_duration_ms * SL_MILLISECOND_NS,
        .groups = is_reply ? notice->wanted : find_claimed_groups(lease, notice),
    };
    if (sender->notice.effect != SL_NOTICE_YIELD)
        announce_contested_groups(e, &sender->notice.groups);
    sl_lease_update(e);
}
