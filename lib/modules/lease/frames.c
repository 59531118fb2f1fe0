/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/modules/lease/frames.h"

#include "lib/modules/lease/lease_private.h"

bool sl_lease_find_endpoint(const struct sl_engine *e, uint64_t id, struct sl_endpoint *endpoint)
{
    const uint32_t slot = sl_view_find(e->view, id, NULL);
    if (slot != SL_SLOT_NONE && sl_view_cold(e->view, slot) != NULL)
        *endpoint = sl_engine_endpoint(e, slot);
    return sl_endpoint_is_set(endpoint);
}

static void send(struct sl_engine *e, const uint8_t *record, uint32_t bytes, uint64_t id,
                 const struct sl_endpoint *to)
{
    struct sl_buffer buffer;
    uint32_t length;
    if (sl_engine_denies(e, id) || !sl_engine_begin(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    SL_ASSERT(length + bytes <= e->config.frame_bytes);
    memcpy(buffer.bytes + length, record, bytes);
    length += bytes;
    sl_count(&e->stats.vip_tx_bytes, length);
    sl_engine_send_unmetered(e, &buffer, length, SL_CLASS_MEMBERSHIP, to, id);
}

void sl_lease_send(struct sl_engine *e, const uint8_t *record, uint32_t bytes, uint64_t id,
                   const struct sl_endpoint *to)
{
    const uint32_t slot = e->planes != NULL ? sl_view_find(e->view, id, NULL) : SL_SLOT_NONE;
    send(e, record, bytes, id, to);
    if (slot == SL_SLOT_NONE)
        return;
    const struct sl_endpoint other = sl_engine_endpoint_in(e, slot, to->plane ^ 1u);
    if (sl_endpoint_is_set(&other))
        send(e, record, bytes, id, &other);
}

/* An unvalidated address gets a GRANT like any other answer: a short one, within the byte cap. */
static void answer_unvalidated(struct sl_engine *e, const struct sl_input *input,
                               struct sl_grant *grant)
{
    struct sl_buffer buffer;
    uint32_t length;
    uint8_t record[SL_GRANT_BYTES_MAX];
    sl_voter_sum_up(grant);
    const uint32_t bytes = sl_grant_write(record, grant);
    if (sl_engine_answer_bytes(e, input, SL_CLASS_MEMBERSHIP) < SL_HEADER_BYTES + bytes ||
        !sl_engine_begin(e, SL_FRAME_GOSSIP, 0, &buffer, &length))
        return;
    memcpy(buffer.bytes + length, record, bytes);
    length += bytes;
    sl_count(&e->stats.vip_tx_bytes, length);
    sl_engine_answer(e, input, &buffer, length, SL_CLASS_MEMBERSHIP, input->header.sender_id);
}

static void answer(struct sl_engine *e, const struct sl_input *input, const struct sl_ask *ask)
{
    struct sl_grant grant;
    uint8_t record[SL_GRANT_BYTES_MAX];
    const uint64_t id = input->header.sender_id;
    if (!sl_voter_answer(e, id, ask, &grant))
        return;
    if (sl_engine_is_from_validated(e, input))
        send(e, record, sl_grant_write(record, &grant), id, &input->from);
    else
        answer_unvalidated(e, input, &grant);
}

/* Modeled CPU times; see the table in SECURITY.md. */
#define COST_FRAME_NS      3000ull
#define COST_COMPARISON_NS 2ull /* of two group IDs */

/* Percent of a core. A witness that does not configure a group counts its candidates as
 * bystanders, so their budget has to carry SL_OWNER_ASKERS_MAX honest ones. */
#define PEER_PERCENT      40
#define BYSTANDER_PERCENT 10

static struct sl_cpu_account account_of(struct sl_lease *l, uint64_t id)
{
    bool is_peer = sl_voters_find(l, id) != NULL;
    for (uint32_t i = 0; !is_peer && i < l->config->group_count; i++)
        is_peer = sl_group_candidate(&l->groups[i], id) != SL_LEASE_NOBODY;
    if (is_peer)
        return (struct sl_cpu_account){&l->peer_budget, PEER_PERCENT, id};
    return (struct sl_cpu_account){&l->bystander_budget, BYSTANDER_PERCENT, id};
}

/* A frame can cause a turn, in which each configured group may scan all promises. */
static uint64_t frame_cost_ns(const struct sl_lease *l)
{
    return COST_FRAME_NS +
           COST_COMPARISON_NS * l->config->group_count * (l->promises.count + SL_OWNER_GROUPS_MAX);
}

/* Returns why the record is dropped, or SL_DROP_COUNT. A GRANT names its receiver by its life. */
static enum sl_drop take_record(struct sl_engine *e, const struct sl_input *input,
                                struct sl_cpu_account account)
{
    const uint64_t id = input->header.sender_id;
    union {
        struct sl_ask ask;
        struct sl_grant grant;
        struct sl_handover handover;
    } record;
    if (sl_ask_read(input->records, input->records_bytes, &record.ask)) {
        if (record.ask.voter_id != e->self_id)
            return SL_DROP_TARGET_MISMATCH;
        sl_cpu_charge(account, e->now_ns,
                      COST_COMPARISON_NS * sl_voter_max_comparisons(e->lease, id, &record.ask));
        sl_contenders_note_ask(e->lease, id, &record.ask);
        answer(e, input, &record.ask);
    } else if (sl_grant_read(input->records, input->records_bytes, &record.grant)) {
        sl_asking_take(e, id, &record.grant);
    } else if (sl_handover_read(input->records, input->records_bytes, &record.handover)) {
        if (record.handover.candidate_id != e->self_id)
            return SL_DROP_TARGET_MISMATCH;
        sl_handover_take(e, id, &record.handover);
    } else {
        return SL_DROP_RECORD_MALFORMED;
    }
    return SL_DROP_COUNT;
}

bool sl_lease_take(struct sl_engine *e, const struct sl_input *input)
{
    /* Any holder of the group key can seal a frame in another member's name. */
    if (e->lease == NULL || input->header.sender_id == e->self_id ||
        (input->is_by_group && e->evidence.is_signed)) {
        sl_engine_drop(e, SL_DROP_LEASE_REJECTED);
        return false;
    }
    const struct sl_cpu_account account = account_of(e->lease, input->header.sender_id);
    if (!sl_work_admit(e, account, frame_cost_ns(e->lease)))
        return false;
    sl_count(&e->stats.vip_rx_bytes, SL_HEADER_BYTES + input->records_bytes);
    sl_lease_read_clock(e->lease);
    const enum sl_drop refused = take_record(e, input, account);
    if (refused != SL_DROP_COUNT) {
        sl_engine_drop(e, refused);
        return false;
    }
    /* Another node's ASK changes only reports, and a candidate has its next turn within a promise.
     */
    const bool is_ask = input->records[0] == SL_RECORD_ASK;
    if (!is_ask || !e->lease->is_candidate)
        sl_lease_turn(e);
    return is_ask;
}
