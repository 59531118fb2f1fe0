/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/inbound.h"

#include <stdlib.h>

#include "lib/gossip/log/transmit.h"
#include "lib/wire/input.h"

/* A sender counts as active for this long after its last frame. */
#define ACTIVE_NS    SL_SECOND_NS
/*
 * The acknowledgments that one sender draws may take 1/ACK_SHARE of the TX limit. That covers a
 * stream with the same limit that sends small frames as fast as it may (bulk/rate.c).
 */
#define ACK_SHARE    4
#define ACK_BURST_NS (250 * SL_MILLISECOND_NS)

bool sl_inbound_is_stream_frame(const struct sl_input *input)
{
    return input->records_bytes >= SL_STREAM_BYTES && input->records[0] == SL_RECORD_STREAM;
}

/* Forgetting a stream only makes its sender retransmit, so the least recent one makes way. */
static struct sl_inbound *find_or_add(struct sl_logs *logs, uint32_t peer_slot)
{
    struct sl_inbound *oldest = logs->inbound;
    for (struct sl_inbound *at = logs->inbound; at < logs->inbound + logs->inbound_count; at++) {
        if (at->peer_slot == peer_slot)
            return at;
        oldest = at->seen_ns < oldest->seen_ns ? at : oldest;
    }
    if (logs->inbound_count < SL_STREAMS_MAX)
        oldest = &logs->inbound[logs->inbound_count++];
    *oldest = (struct sl_inbound){.peer_slot = peer_slot};
    return oldest;
}

uint64_t sl_inbound_fair_cost_ns(struct sl_engine *e, uint32_t bytes)
{
    const struct sl_logs *logs = e->logs;
    uint32_t senders = logs->pulled_frames > 0 || logs->ready_pulls.count > 0;
    for (uint32_t i = 0; i < logs->inbound_count; i++)
        senders += e->now_ns - logs->inbound[i].seen_ns < ACTIVE_NS;
    return sl_bulk_cost_ns(e, bytes) * SL_MAX(senders, 1u);
}

void sl_inbound_decline(struct sl_engine *e)
{
    e->logs->declining_until_ns = e->now_ns + SL_DECLINED_REPAIRS * e->config.repair_delay_ns;
}

void sl_inbound_decline_peer(struct sl_engine *e, uint32_t peer_slot)
{
    find_or_add(e->logs, peer_slot)->declining_until_ns = e->now_ns + e->config.repair_delay_ns;
}

/* Slide the bitmap so that it covers a frame's number, and return that frame's place in it. */
static uint32_t slide_to(struct sl_inbound *inbound, uint32_t number)
{
    const int ahead = (int16_t)(number - inbound->number);
    if (sl_stream_nonce(number) != sl_stream_nonce(inbound->number) ||
        abs(ahead) >= SL_WINDOW_FRAMES_MAX) {
        inbound->received = 0;
        inbound->acked_number = (uint16_t)number;
    } else if (ahead < 0) {
        return (uint32_t)-ahead;
    } else {
        inbound->received <<= ahead;
    }
    inbound->number = number;
    return 0;
}

/*
 * Each sender keeps its equal share, even if another one ignores its pauses. The pause grows with
 * the congestion, because one stream normally carries half of the traffic.
 */
static uint64_t compute_pause_ns(struct sl_engine *e, const struct sl_inbound *inbound,
                                 const struct sl_input *input)
{
    const uint64_t pause_ns =
        sl_inbound_fair_cost_ns(e, inbound->unacked_bytes) * sl_bulk_congestion_percent(e) / 100;
    const uint64_t verify_ns = sl_log_verify_wait_ns(e, input, false, SL_VERIFY_PAUSE_RESERVE_NS);
    return SL_MAX(pause_ns, verify_ns);
}

/*
 * Small frames draw so many acknowledgments that these must count toward the TX limit. Those of a
 * backlog are few, and free, so that a relay keeps up with a writer that has the same limit. A
 * shared limit counts them among the other traffic.
 */
static bool admit_ack(struct sl_engine *e, struct sl_inbound *inbound, uint64_t sender_id)
{
    const uint32_t bytes = SL_HEADER_BYTES + SL_STREAM_ACK_BYTES;
    if (sl_budget_is_bulk_shared(e) || inbound->unacked_bytes >= e->config.frame_bytes)
        return sl_budget_admit_bulk_ack(e, sender_id, bytes);
    const uint64_t cost_ns = ACK_SHARE * sl_bulk_cost_ns(e, bytes);
    if (!sl_rate_admit(&inbound->ack_limiter, e->now_ns, cost_ns, ACK_BURST_NS))
        return false;
    sl_bulk_charge(e, SL_BULK_TX, bytes);
    return true;
}

static void send_ack(struct sl_engine *e, struct sl_inbound *inbound, const struct sl_input *input,
                     uint32_t age)
{
    const uint64_t pause_us = (compute_pause_ns(e, inbound, input) + 999) / 1000;
    const uint64_t declining_until_ns =
        SL_MAX(e->logs->declining_until_ns, inbound->declining_until_ns);
    const struct sl_stream_ack ack = {.received = inbound->received >> age,
                                      .pause_us = (uint32_t)SL_MIN(pause_us, UINT32_MAX),
                                      .is_declining = e->now_ns < declining_until_ns};
    if (sl_bulk_congestion_percent(e) > 0)
        e->logs->catchup.limited_until_ns = e->now_ns + ACTIVE_NS;
    if (!admit_ack(e, inbound, input->header.sender_id))
        return;
    if (age == 0)
        inbound->acked_number = (uint16_t)inbound->number;
    inbound->unacked_bytes = 0;
    struct sl_bulk_tx tx = sl_log_tx_reply(e, inbound->peer_slot, input);
    uint8_t *out = sl_bulk_tx_reserve(e, &tx, SL_STREAM_ACK_BYTES);
    if (out != NULL)
        tx.length_bytes += sl_stream_ack_write(out, &ack);
    sl_bulk_tx_flush(e, &tx);
    sl_items_validate_peer(e, inbound->peer_slot);
}

bool sl_inbound_admit_frame(struct sl_engine *e, const struct sl_input *input, uint32_t peer_slot)
{
    /* A shorter frame would draw a larger acknowledgment. */
    if (input->records_bytes < SL_STREAM_ACK_BYTES || sl_bulk_may_be_spoofed(e, input))
        return false;
    const uint8_t flags = sl_stream_read_flags(input->records);
    const bool is_refused = sl_log_verify_wait_ns(e, input, false, SL_VERIFY_RESERVE_NS) > 0;
    const bool has_entries = !is_refused && !(flags & SL_STREAM_IS_POLL);
    struct sl_inbound *inbound = find_or_add(e->logs, peer_slot);
    const uint32_t age = slide_to(inbound, input->header.probe);
    inbound->seen_ns = e->now_ns;
    if (has_entries) {
        inbound->received |= 1ull << age;
        inbound->unacked_bytes += SL_HEADER_BYTES + input->records_bytes;
        sl_bulk_charge(e, SL_BULK_RX, SL_HEADER_BYTES + input->records_bytes);
        e->logs->relayed_ns = e->now_ns;
    } else if (is_refused) {
        sl_engine_count_drop(e, SL_DROP_CPU_BUDGET);
    }
    const bool was_reported_missing = (int16_t)(inbound->acked_number - input->header.probe) > 0;
    if (flags & SL_STREAM_WANTS_ACK || was_reported_missing || is_refused)
        send_ack(e, inbound, input, age);
    return has_entries;
}
