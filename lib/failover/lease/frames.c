/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Receives lease frames on the engine thread. Only a GRANT to an unvalidated address counts against
 * the bandwidth limit.
 */
#include "lib/failover/lease/lease_private.h"
#include "lib/failover/tables/table_state.h"
#include "lib/gossip/member/replay.h"

/* Reply to `input` if the anti-amplification and bandwidth limits allow. */
static void send_limited_reply(struct sl_engine *e, const struct sl_input *input,
                               const uint8_t *record, uint32_t bytes)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (sl_engine_max_reply_bytes(e, input, SL_CLASS_MEMBERSHIP) < SL_HEADER_BYTES + bytes ||
        !sl_engine_alloc_frame(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    memcpy(buffer.bytes + length, record, bytes);
    length += bytes;
    sl_counter_add(&e->stats.group_tx_bytes, length);
    sl_engine_send_reply(e, input, &buffer, length, SL_CLASS_MEMBERSHIP, input->header.sender_id);
}

static void reply_to_vote_request(struct sl_engine *e, const struct sl_input *input,
                                  const struct sl_ask *ask)
{
    struct sl_grant grant;
    uint8_t record[SL_GRANT_BYTES_MAX];
    const uint64_t id = input->header.sender_id;
    if (!sl_voter_handle_vote_request(e, id, ask, &grant))
        return;
    if (sl_engine_is_source_validated(e, input)) {
        const struct sl_requester *requester = sl_voter_find_requester(e->lease, id, ask);
        if (requester != NULL)
            sl_copies_write_reports(e, requester, &grant);
        sl_lease_send_once(e, record, sl_grant_record_write(record, &grant), id, &input->from);
    } else {
        sl_voter_merge_holders(&grant);
        grant.flags |= sl_engine_has_tables(e) ? SL_GRANT_COPIES_WITHHELD : 0;
        send_limited_reply(e, input, record, sl_grant_record_write(record, &grant));
    }
}

/* Modeled CPU times; see the table in lib/gossip/node/README.md. */
#define COST_FRAME_NS      (3 * SL_MICROSECOND_NS)
#define COST_COMPARISON_NS 2ull /* comparing two group IDs */

/*
 * CPU budgets for lease frames, in percent of a core. Peers are the configured voters and
 * candidates, and bystanders are all other members. A voter need not configure the groups that it
 * votes on, so the bystander budget must support SL_OWNER_REQUESTERS_MAX honest candidates.
 */
#define PEER_PERCENT      40
#define BYSTANDER_PERCENT 10

static struct sl_cpu_account sender_cpu_account(struct sl_lease *lease, uint64_t id)
{
    if (sl_lease_is_peer(lease, id))
        return (struct sl_cpu_account){&lease->peer_budget, PEER_PERCENT, id};
    return (struct sl_cpu_account){&lease->bystander_budget, BYSTANDER_PERCENT, id};
}

/*
 * Return the modeled CPU time of a lease frame. It can trigger sl_lease_update(), in which each
 * configured group may scan the whole vote table.
 */
static uint64_t frame_cost_ns(const struct sl_lease *lease)
{
    return COST_FRAME_NS +
           COST_COMPARISON_NS * lease->list.ids.count * (lease->vote_table.count + SL_GROUPS_MAX);
}

/* Return the state of a member to which this node sends vote requests, or NULL. */
static struct sl_contender *find_peer(struct sl_lease *lease, uint64_t id)
{
    struct sl_contender *contender = sl_contenders_find(lease, id);
    struct sl_voter *voter = contender == NULL ? sl_voters_find(lease, id) : NULL;
    return voter != NULL ? &voter->as_contender : contender;
}

/* A GRANT that answers a recent ASK cannot be a replay, so it reveals the sender's clock. */
static void record_peer_clock(struct sl_lease *lease, const struct sl_header *header,
                              const struct sl_grant *grant)
{
    struct sl_contender *peer = find_peer(lease, header->sender_id);
    if (peer != NULL && grant->instance_id == lease->instance_id && grant->number == peer->number)
        peer->timestamp_s = header->probe;
}

/* Measure a HANDOVER's age by the sender's clock if it is known, so that skew does not matter. */
static bool is_handover_fresh(struct sl_engine *e, const struct sl_input *input)
{
    const struct sl_contender *peer = find_peer(e->lease, input->header.sender_id);
    if (peer == NULL || peer->ask_sent_ns == 0)
        return sl_replay_has_current_timestamp(e, input);
    const uint32_t elapsed_s = (uint32_t)((e->lease->now_ns - peer->ask_sent_ns) / SL_SECOND_NS);
    return (int32_t)(peer->timestamp_s + elapsed_s - input->header.probe) <=
           SL_TIMESTAMP_TOLERANCE_S;
}

/*
 * Dispatch a lease record. Return a drop reason, or SL_DROP_COUNT on success. A GRANT has no
 * recipient ID to check, because sl_candidate_handle_grant() matches its instance ID.
 */
static enum sl_drop handle_record(struct sl_engine *e, const struct sl_input *input,
                                  struct sl_cpu_account account)
{
    const uint64_t id = input->header.sender_id;
    union {
        struct sl_ask ask;
        struct sl_grant grant;
        struct sl_handover handover;
    } record;
    if (sl_ask_record_read(input->records, input->records_bytes, &record.ask)) {
        if (record.ask.voter_id != e->self_id)
            return SL_DROP_TARGET_MISMATCH;
        sl_cpu_charge(account, e->now_ns,
                      COST_COMPARISON_NS *
                          sl_voter_max_group_comparisons(e->lease, id, &record.ask));
        sl_voters_handle_vote_request(e, id, &record.ask);
        sl_contenders_handle_vote_request(e, id, &record.ask);
        reply_to_vote_request(e, input, &record.ask);
    } else if (sl_grant_record_read(input->records, input->records_bytes, &record.grant)) {
        sl_candidate_handle_grant(e, id, &record.grant);
        record_peer_clock(e->lease, &input->header, &record.grant);
    } else if (sl_handover_read(input->records, input->records_bytes, &record.handover)) {
        if (record.handover.candidate_id != e->self_id)
            return SL_DROP_TARGET_MISMATCH;
        if (!is_handover_fresh(e, input))
            return SL_DROP_POSSIBLE_REPLAY;
        sl_lease_handle_handover(e, id, &record.handover);
    } else {
        return SL_DROP_RECORD_MALFORMED;
    }
    return SL_DROP_COUNT;
}

bool sl_lease_handle_input(struct sl_engine *e, const struct sl_input *input)
{
    /*
     * If members sign, require a pair key, because any holder of the cluster key can impersonate
     * another member.
     */
    if (e->lease == NULL || input->header.sender_id == e->self_id ||
        (input->used_cluster_key && e->evidence.is_signed)) {
        sl_engine_count_drop(e, SL_DROP_LEASE_REJECTED);
        return false;
    }
    const struct sl_cpu_account account = sender_cpu_account(e->lease, input->header.sender_id);
    if (!sl_work_try_charge_cpu(e, account, frame_cost_ns(e->lease)))
        return false;
    sl_counter_add(&e->stats.group_rx_bytes, SL_HEADER_BYTES + input->records_bytes);
    sl_lease_read_clock(e->lease);
    const enum sl_drop refused = handle_record(e, input, account);
    if (refused != SL_DROP_COUNT) {
        sl_engine_count_drop(e, refused);
        return false;
    }
    /*
     * A candidate skips sl_lease_update() after another node's vote request (ASK). The ASK usually
     * affects only its status reports, which it refreshes within a lease duration anyway.
     */
    const bool is_ask = input->records[0] == SL_RECORD_ASK;
    if (!is_ask || !e->lease->is_candidate || e->lease->must_send_ask)
        sl_lease_update(e);
    return is_ask;
}
