/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/fastpath/predicted_ping.h"

#include "lib/fastpath/backlog.h"
#include "lib/fastpath/frame_ctx_private.h"

static_assert(SL_PREDICTED_BYTES % sizeof(sl_predicted_chunk) == 0, "templates are whole chunks");

static void set_match_field(struct sl_predicted *predictor, uint32_t at, uint64_t value,
                            uint32_t bytes)
{
    uint8_t field[8];
    sl_be64_store(field, value << (64 - 8 * bytes));
    memcpy(predictor->match + at, field, bytes);
    memset(predictor->mask + at, 0xff, bytes);
}

static void build_match_template(struct sl_predicted *predictor)
{
    memset(predictor->match, 0, sizeof(predictor->match));
    memset(predictor->mask, 0, sizeof(predictor->mask));
    set_match_field(predictor, AT_VERSION, SL_WIRE_VERSION, 1);
    set_match_field(predictor, SL_HEADER_TYPE_AT, SL_FRAME_PING, 1);
    set_match_field(predictor, AT_CLUSTER, predictor->fast->cluster_id, 4);
    set_match_field(predictor, AT_TARGET, predictor->fast->self_id, 8);
    set_match_field(predictor, SL_PROBE_WORD_AT, predictor->self_word, 8);
}

static void build_ack_template(struct sl_predicted *predictor)
{
    memset(predictor->ack, 0, sizeof(predictor->ack));
    struct sl_header header = {
        .type = SL_FRAME_ACK,
        .cluster_id = predictor->fast->cluster_id,
        .sender_id = predictor->fast->self_id,
        .boot_salt = predictor->fast->boot_salt,
        .unsettled = predictor->unsettled,
        .view_hash = predictor->view_hash,
        .authority_revision = predictor->authority_revision,
    };
    sl_header_rewrite_for_reply(predictor->ack, &header);
    sl_be64_store(predictor->ack + AT_TARGET, predictor->fast->self_id);
    sl_be64_store(predictor->ack + SL_PROBE_WORD_AT, predictor->self_word);
}

static void refresh_templates(struct sl_predicted *predictor)
{
    const struct sl_view_summary *own = predictor->fast->summary;
    uint64_t view_hash = __atomic_load_n(&own->view_hash, __ATOMIC_RELAXED);
    uint64_t authority_revision = __atomic_load_n(&own->authority_revision, __ATOMIC_RELAXED);
    uint64_t self_word = __atomic_load_n(&own->self_word, __ATOMIC_RELAXED);
    uint32_t unsettled = __atomic_load_n(&own->unsettled, __ATOMIC_RELAXED);
    if (__builtin_expect(predictor->has_templates && predictor->view_hash == view_hash &&
                             predictor->self_word == self_word &&
                             predictor->unsettled == unsettled &&
                             predictor->authority_revision == authority_revision,
                         1))
        return;
    predictor->view_hash = view_hash;
    predictor->authority_revision = authority_revision;
    predictor->self_word = self_word;
    predictor->unsettled = unsettled;
    predictor->has_templates = true;
    build_match_template(predictor);
    build_ack_template(predictor);
}

/* Return the unused bytes within sixteenths/16 of this lane's part of the bandwidth limit. */
static uint64_t remaining_budget(const struct sl_predicted *predictor, uint32_t sixteenths)
{
    uint64_t cap = __atomic_load_n(&predictor->fast->bandwidth_limit, __ATOMIC_RELAXED);
    uint64_t share = cap * sixteenths / (16u * predictor->lane->lane_count);
    uint64_t sum = sl_meter_sum(&predictor->lane->meter, predictor->now_ns);
    return sum < share ? share - sum : 0;
}

static void load_rumor_block(struct sl_predicted *predictor)
{
    predictor->block = __atomic_load_n(&predictor->fast->block, __ATOMIC_ACQUIRE);
    if (predictor->block == NULL)
        return;
    uint64_t quota = predictor->fast->piggyback_bytes_per_second / predictor->lane->lane_count;
    uint64_t sent = sl_meter_sum(&predictor->lane->piggybacked, predictor->now_ns);
    predictor->piggyback_quota_bytes = quota > sent ? quota - sent : 0;
    predictor->blocks_load_bytes = remaining_budget(predictor, SL_TRAFFIC(PIGGYBACK).load);
}

void sl_predicted_begin_burst(struct sl_predicted *predictor, const struct sl_fast *fast,
                              struct sl_lane *lane, uint64_t now_ns)
{
    predictor->fast = fast;
    predictor->lane = lane;
    predictor->now_ns = now_ns;
    predictor->frames = predictor->received_bytes = predictor->sent_bytes = predictor->stale_count =
        predictor->settled_count = 0;
    sl_backlog_detect(lane, now_ns);
    const uint64_t budget_bytes = remaining_budget(predictor, SL_TRAFFIC(LOW_LOAD).load);
    const bool is_rejoin_disabled = __atomic_load_n(&fast->is_rejoin_disabled, __ATOMIC_RELAXED);
    const bool needs_sender = now_ns < lane->busy_end_ns || sl_backlog_is_draining(lane, now_ns);
    predictor->budget_bytes = is_rejoin_disabled || needs_sender ? 0 : budget_bytes;
    refresh_templates(predictor);
    load_rumor_block(predictor);
}

void sl_predicted_end_burst(struct sl_predicted *predictor)
{
    struct sl_counters *counters = predictor->lane->counters;
    if (predictor->frames == 0)
        return;
    sl_meter_add(&predictor->lane->meter, predictor->now_ns,
                 predictor->received_bytes + predictor->sent_bytes);
    sl_counter_add(&counters->charged_bytes, predictor->received_bytes + predictor->sent_bytes);
    sl_counter_add(&counters->rx_frames[SL_CLASS_PROBE], predictor->frames);
    sl_counter_add(&counters->rx_bytes[SL_CLASS_PROBE], predictor->received_bytes);
    sl_counter_add(&counters->tx_frames[SL_CLASS_PROBE], predictor->frames);
    sl_counter_add(&counters->tx_bytes[SL_CLASS_PROBE], predictor->sent_bytes);
    sl_counter_add(&counters->pings_answered, predictor->frames);
    sl_counter_add(&counters->pings_current, predictor->frames);
    sl_counter_add(&counters->pings_fastpath, predictor->frames);
    sl_counter_add(&counters->records_stale, predictor->stale_count);
    sl_counter_add(&counters->view_comparisons, predictor->settled_count);
}

bool sl_predicted_reserve_rumor_block(struct sl_predicted *predictor, uint64_t sender_id,
                                      const struct sl_frame_io *io, uint64_t key)
{
    uint32_t length_bytes = SL_PREDICTED_BYTES + predictor->block->bytes;
    uint64_t load_bytes = predictor->received_bytes + predictor->sent_bytes + io->length_bytes;
    if (length_bytes > __atomic_load_n(&predictor->fast->pmtu_bytes_min, __ATOMIC_RELAXED) ||
        length_bytes > io->capacity_bytes ||
        predictor->block->bytes > predictor->piggyback_quota_bytes ||
        load_bytes + SL_RUMOR_BLOCK_BYTES > predictor->blocks_load_bytes ||
        (io->length_bytes < length_bytes &&
         sl_sender_find(predictor->fast, sender_id, &io->from).trust != SL_SENDER_VALIDATED))
        return false;
    predictor->lane->blocks_sent[key >> 54] = key;
    predictor->piggyback_quota_bytes -= predictor->block->bytes;
    sl_meter_add(&predictor->lane->piggybacked, predictor->now_ns, predictor->block->bytes);
    return true;
}
