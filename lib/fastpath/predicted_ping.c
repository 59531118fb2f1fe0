/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/fastpath/predicted_ping.h"

#include "lib/fastpath/backlog.h"
#include "lib/fastpath/frame_ctx_private.h"

_Static_assert(SL_PREDICTED_BYTES % sizeof(sl_predicted_chunk) == 0, "templates are whole chunks");

static void set_match_field(struct sl_predicted *u, uint32_t at, uint64_t value, uint32_t bytes)
{
    uint8_t field[8];
    sl_be64_store(field, value << (64 - 8 * bytes));
    memcpy(u->match + at, field, bytes);
    memset(u->mask + at, 0xff, bytes);
}

static void build_match_template(struct sl_predicted *u)
{
    memset(u->match, 0, sizeof(u->match));
    memset(u->mask, 0, sizeof(u->mask));
    set_match_field(u, AT_VERSION, SL_WIRE_VERSION, 1);
    set_match_field(u, SL_HEADER_TYPE_AT, SL_FRAME_PING, 1);
    set_match_field(u, AT_CLUSTER, u->fast->cluster_id, 4);
    set_match_field(u, AT_TARGET, u->fast->self_id, 8);
    set_match_field(u, SL_PROBE_WORD_AT, u->self_word, 8);
}

static void build_ack_template(struct sl_predicted *u)
{
    memset(u->ack, 0, sizeof(u->ack));
    struct sl_header header = {
        .type = SL_FRAME_ACK,
        .cluster_id = u->fast->cluster_id,
        .sender_id = u->fast->self_id,
        .boot_salt = u->fast->boot_salt,
        .unsettled = u->unsettled,
        .view_hash = u->view_hash,
        .authority_revision = u->authority_revision,
    };
    sl_header_rewrite_for_reply(u->ack, &header);
    sl_be64_store(u->ack + AT_TARGET, u->fast->self_id);
    sl_be64_store(u->ack + SL_PROBE_WORD_AT, u->self_word);
}

static void refresh_templates(struct sl_predicted *u)
{
    const struct sl_view_summary *own = u->fast->summary;
    uint64_t view_hash = __atomic_load_n(&own->view_hash, __ATOMIC_RELAXED);
    uint64_t authority_revision = __atomic_load_n(&own->authority_revision, __ATOMIC_RELAXED);
    uint64_t self_word = __atomic_load_n(&own->self_word, __ATOMIC_RELAXED);
    uint32_t unsettled = __atomic_load_n(&own->unsettled, __ATOMIC_RELAXED);
    if (__builtin_expect(u->is_made && u->view_hash == view_hash && u->self_word == self_word &&
                             u->unsettled == unsettled &&
                             u->authority_revision == authority_revision,
                         1))
        return;
    u->view_hash = view_hash;
    u->authority_revision = authority_revision;
    u->self_word = self_word;
    u->unsettled = unsettled;
    u->is_made = true;
    build_match_template(u);
    build_ack_template(u);
}

/* Return the unused bytes within sixteenths/16 of this lane's part of the bandwidth limit. */
static uint64_t remaining_budget(const struct sl_predicted *u, uint32_t sixteenths)
{
    uint64_t cap = __atomic_load_n(&u->fast->bandwidth_limit, __ATOMIC_RELAXED);
    uint64_t share = cap * sixteenths / (16u * u->lane->lane_count);
    uint64_t sum = sl_meter_sum(&u->lane->meter, u->now_ns);
    return sum < share ? share - sum : 0;
}

static void load_rumor_block(struct sl_predicted *u)
{
    u->block = __atomic_load_n(&u->fast->block, __ATOMIC_ACQUIRE);
    if (u->block == NULL)
        return;
    uint64_t quota = u->fast->piggyback_bytes_per_second / u->lane->lane_count;
    uint64_t sent = sl_meter_sum(&u->lane->piggybacked, u->now_ns);
    u->piggyback_quota_bytes = quota > sent ? quota - sent : 0;
    u->blocks_load_bytes = remaining_budget(u, SL_BLOCKS_SIXTEENTHS);
}

void sl_predicted_begin_burst(struct sl_predicted *u, const struct sl_fast *fast,
                              struct sl_lane *lane, uint64_t now_ns)
{
    u->fast = fast;
    u->lane = lane;
    u->now_ns = now_ns;
    u->frames = u->received_bytes = u->sent_bytes = u->stale_count = u->settled_count = 0;
    sl_backlog_detect(lane, now_ns);
    const uint64_t budget_bytes = remaining_budget(u, SL_LOW_LOAD_SIXTEENTHS);
    const bool stays_out = __atomic_load_n(&fast->stays_out, __ATOMIC_RELAXED);
    u->budget_bytes = stays_out || sl_backlog_is_draining(lane, now_ns) ? 0 : budget_bytes;
    refresh_templates(u);
    load_rumor_block(u);
}

void sl_predicted_end_burst(struct sl_predicted *u)
{
    struct sl_counters *counters = u->lane->counters;
    if (u->frames == 0)
        return;
    sl_meter_add(&u->lane->meter, u->now_ns, u->received_bytes + u->sent_bytes);
    sl_counter_add(&counters->charged_bytes, u->received_bytes + u->sent_bytes);
    sl_counter_add(&counters->rx_frames[SL_CLASS_PROBE], u->frames);
    sl_counter_add(&counters->rx_bytes[SL_CLASS_PROBE], u->received_bytes);
    sl_counter_add(&counters->tx_frames[SL_CLASS_PROBE], u->frames);
    sl_counter_add(&counters->tx_bytes[SL_CLASS_PROBE], u->sent_bytes);
    sl_counter_add(&counters->pings_answered, u->frames);
    sl_counter_add(&counters->pings_fastpath, u->frames);
    sl_counter_add(&counters->records_stale, u->stale_count);
    sl_counter_add(&counters->view_comparisons, u->settled_count);
}

bool sl_predicted_reserve_rumor_block(struct sl_predicted *u, uint64_t sender_id,
                                      const struct sl_frame_io *io, uint64_t key)
{
    uint32_t length_bytes = SL_PREDICTED_BYTES + u->block->bytes;
    uint64_t load_bytes = u->received_bytes + u->sent_bytes + io->length_bytes;
    if (length_bytes > __atomic_load_n(&u->fast->pmtu_bytes_min, __ATOMIC_RELAXED) ||
        length_bytes > io->capacity_bytes || u->block->bytes > u->piggyback_quota_bytes ||
        load_bytes + SL_RUMOR_BLOCK_BYTES > u->blocks_load_bytes ||
        (io->length_bytes < length_bytes &&
         sl_sender_find(u->fast, sender_id, &io->from).trust != SL_SENDER_VALIDATED))
        return false;
    u->lane->blocks_sent[key >> 54] = key;
    u->piggyback_quota_bytes -= u->block->bytes;
    sl_meter_add(&u->lane->piggybacked, u->now_ns, u->block->bytes);
    return true;
}
