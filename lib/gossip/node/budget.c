/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/base/bandwidth.h"
#include "lib/base/macros.h"
#include "lib/gossip/node/core.h"

static uint64_t share_to_bytes(uint64_t cap, uint8_t count)
{
    return cap * count / 16;
}

/*
 * Return true while join_bandwidth_limit applies: during the join, and until one second before
 * join_grace_ns has passed since startup. That second allows for replies that are still in flight.
 */
static bool is_in_join_grace(const struct sl_engine *e)
{
    return e->phase == SL_PHASE_JOINING ||
           e->now_ns - e->started_ns + SL_SECOND_NS < e->config.join_grace_ns;
}

/* Stands in for "unlimited". Small enough that multiplying by shares or lanes cannot overflow. */
#define UNLIMITED_BYTES (1ull << 48)

static uint64_t limit_to_bytes(uint32_t limit)
{
    return limit == SL_BANDWIDTH_UNLIMITED ? UNLIMITED_BYTES : limit;
}

static uint64_t steady_bandwidth_limit(const struct sl_engine *e)
{
    return limit_to_bytes(e->config.bandwidth_limit);
}

uint64_t sl_budget_current_limit(const struct sl_engine *e)
{
    if (e->config.bandwidth_limit == SL_BANDWIDTH_UNLIMITED)
        return UNLIMITED_BYTES;
    uint32_t cap = is_in_join_grace(e) ? e->config.join_bandwidth_limit : e->config.bandwidth_limit;
    return limit_to_bytes(e->is_seed ? SL_MAX(cap, e->config.seed_bandwidth_limit) : cap);
}

/*
 * Estimate kv traffic in sixteenths of the limit. The factor of 2 assumes that a node receives
 * about as much as it sends.
 */
static uint32_t kv_traffic_share(struct sl_engine *e)
{
    const uint64_t sent = sl_meter_sum(&e->kv_meter, e->now_ns);
    if (sent < share_to_bytes(e->config.bandwidth_limit, SL_KV_SIXTEENTHS_MIN))
        return 0;
    const uint64_t share = 2 * sent * 16 / sl_budget_current_limit(e);
    return (uint32_t)SL_MIN(share, SL_KV_SIXTEENTHS_MAX);
}

void sl_budget_publish(struct sl_engine *e)
{
    __atomic_store_n(&e->fast.kv_sixteenths, kv_traffic_share(e), __ATOMIC_RELAXED);
    const uint64_t log_share =
        sl_meter_sum(&e->log_meter, e->now_ns) * 16 / sl_budget_current_limit(e);
    __atomic_store_n(&e->fast.log_sixteenths, (uint32_t)SL_MIN(log_share, 16u), __ATOMIC_RELAXED);
    __atomic_store_n(&e->fast.bandwidth_limit, sl_budget_current_limit(e), __ATOMIC_RELAXED);
}

/* Return the last second's traffic with validated members, within their shares. */
static uint64_t regular_bytes(struct sl_engine *e)
{
    const uint64_t total = sl_meter_sum(&e->meter, e->now_ns);
    const uint64_t excess = sl_meter_sum(&e->excess_meter, e->now_ns);
    return total - SL_MIN(total, excess);
}

static uint64_t excess_bytes(struct sl_engine *e)
{
    return sl_meter_sum(&e->served_meter, e->now_ns) + sl_meter_sum(&e->excess_meter, e->now_ns);
}

/*
 * Return the bytes left before total traffic reaches this kind's load threshold. Traffic from
 * unvalidated senders, and beyond a member's share, counts only up to a fixed share, so a flood
 * cannot exhaust the budget.
 */
static uint64_t available_bytes_under_limit(struct sl_engine *e, enum sl_traffic kind, uint64_t cap)
{
    uint64_t limit = share_to_bytes(cap, sl_traffic_rules[kind].load);
    uint64_t max = sl_budget_current_limit(e) / SL_SERVED_SHARE;
    uint64_t sum = regular_bytes(e) + SL_MIN(excess_bytes(e), max);
    if (sl_traffic_rules[kind].preempts_kv) {
        uint64_t sent = sl_meter_sum(&e->kv_meter, e->now_ns);
        uint64_t kv_bytes = 2 * (sent + sl_meter_sum(&e->repair_meter, e->now_ns));
        max = share_to_bytes(e->config.bandwidth_limit, SL_TRAFFIC(KV).share);
        limit += SL_MIN(kv_bytes, max);
    }
    max = SL_MAX(limit, share_to_bytes(cap, SL_LOG_YIELD_LOAD));
    limit = SL_MIN(limit + sl_meter_sum(&e->log_meter, e->now_ns), max);
    return sum < limit ? limit - sum : 0;
}

static uint64_t available_bytes(struct sl_engine *e, enum sl_traffic kind)
{
    return available_bytes_under_limit(e, kind, sl_budget_current_limit(e));
}

bool sl_budget_allows_member_sync(struct sl_engine *e, uint64_t bytes)
{
    return bytes <= available_bytes(e, SL_TRAFFIC_MEMBERS);
}

/*
 * State syncs revert to the normal limit this long before the join grace period ends, so that their
 * bytes have left the meter by then.
 */
#define GRACE_MARGIN_NS (2 * SL_SECOND_NS)

/*
 * While the streams have a backlog, anti-entropy finds mostly changes that are on their way. Its
 * traffic would slow the streams down, and so cause more of itself.
 */
static bool must_yield_to_logs(struct sl_engine *e, uint64_t limit)
{
    return sl_meter_sum(&e->log_meter, e->now_ns) > share_to_bytes(limit, SL_LOG_BUSY_LOAD) &&
           sl_meter_sum(&e->repair_meter, e->now_ns) > limit / SL_BUSY_REPAIR_DIVISOR;
}

/* A seed yields like any other member, because its peer and the streams have the normal limit. */
bool sl_budget_allows_state_sync(struct sl_engine *e, uint64_t bytes, enum sl_store_kind kind)
{
    const bool is_policy = kind == SL_STORE_POLICIES;
    uint64_t cap = sl_budget_current_limit(e), age_ns = e->now_ns - e->started_ns;
    if (age_ns + GRACE_MARGIN_NS >= e->config.join_grace_ns)
        cap = SL_MIN(cap, steady_bandwidth_limit(e));
    if (kind == SL_STORE_KV && must_yield_to_logs(e, cap))
        return false;
    if (e->is_seed)
        cap = sl_budget_current_limit(e);
    return bytes <=
           available_bytes_under_limit(e, is_policy ? SL_TRAFFIC_POLICY : SL_TRAFFIC_STATE, cap);
}

void sl_budget_charge_reply(struct sl_engine *e, const struct sl_input *input)
{
    sl_meter_add(&e->meter, e->now_ns, input->uncharged_bytes);
}

/*
 * Return the byte budget for one gossip round, given the bytes `used` in the last second. Shares
 * are based on bandwidth_limit even while joining, because that is the receivers' limit. The burst
 * size is at least min_bytes, and large enough for any ALIVE record.
 */
static uint32_t round_budget(struct sl_engine *e, enum sl_traffic kind, uint64_t used,
                             uint64_t min_bytes)
{
    uint64_t share = share_to_bytes(e->config.bandwidth_limit, sl_traffic_rules[kind].share),
             available = available_bytes(e, kind);
    uint64_t left = used < share ? share - used : 0;
    uint64_t round = share * e->config.gossip_interval_ns / SL_SECOND_NS;
    round = sl_traffic_rules[kind].rounds * SL_MAX(round, SL_FRAME_BYTES_MIN);
    round = SL_MAX(round, min_bytes);
    left = SL_MIN(left, available);
    return (uint32_t)SL_MIN(left, round);
}

uint32_t sl_budget_rumor_bytes(struct sl_engine *e, bool is_urgent)
{
    const uint64_t used = sl_meter_sum(&e->rumor_meter, e->now_ns);
    const uint64_t reserved =
        share_to_bytes(e->config.bandwidth_limit, SL_TRAFFIC(RUMORS).reserved);
    const uint32_t normal_bytes = round_budget(e, SL_TRAFFIC_RUMORS, used, 0);
    const uint64_t reserve_left = is_urgent && used < reserved ? reserved - used : 0;
    if (normal_bytes >= SL_FRAME_BYTES_MIN || reserve_left <= normal_bytes)
        return normal_bytes;
    return (uint32_t)SL_MIN(reserve_left, SL_FRAME_BYTES_MIN);
}

uint32_t sl_budget_kv_bytes(struct sl_engine *e)
{
    return round_budget(e, SL_TRAFFIC_KV, sl_meter_sum(&e->kv_meter, e->now_ns), 0);
}

/* Allow a burst of one full frame per peer, so that even the largest record can be gossiped. */
uint32_t sl_budget_policy_bytes(struct sl_engine *e)
{
    uint64_t frames_bytes = (uint64_t)e->config.gossip_fanout * e->config.frame_bytes;
    return round_budget(e, SL_TRAFFIC_POLICY, sl_meter_sum(&e->policy_meter, e->now_ns),
                        frames_bytes);
}

uint32_t sl_budget_kv_priority_bytes(struct sl_engine *e)
{
    return round_budget(e, SL_TRAFFIC_KV_PRIORITY, sl_meter_sum(&e->kv_meter, e->now_ns), 0);
}

uint32_t sl_budget_kv_request_bytes(struct sl_engine *e)
{
    const uint64_t available = available_bytes(e, SL_TRAFFIC_KV_REQUESTED);
    return (uint32_t)SL_MIN(available, SL_BANDWIDTH_UNLIMITED);
}

uint64_t sl_budget_kv_reply_bytes(struct sl_engine *e)
{
    return available_bytes(e, SL_TRAFFIC_KV_PRIORITY);
}

/* ---- Change logs ---- */

bool sl_budget_is_bulk_shared(const struct sl_engine *e)
{
    return e->config.state_bandwidth_limit == 0;
}

/* The join limit does not apply, because the peers do not have it. */
uint64_t sl_budget_bulk_rate(struct sl_engine *e)
{
    if (!sl_budget_is_bulk_shared(e))
        return e->config.state_bandwidth_limit;
    const uint64_t limit = e->config.bandwidth_limit;
    const uint64_t join_bytes = sl_budget_current_limit(e) - steady_bandwidth_limit(e);
    const uint64_t ignored = sl_meter_sum(&e->log_meter, e->now_ns) + join_bytes / 2;
    const uint64_t total = regular_bytes(e);
    const uint64_t others = total - SL_MIN(total, ignored);
    const uint64_t max = share_to_bytes(limit, SL_LOG_LOAD), min = share_to_bytes(limit, 1);
    return (max - SL_MIN(others, max - min)) / 2;
}

void sl_budget_charge_bulk(struct sl_engine *e, uint32_t bytes)
{
    if (sl_budget_is_bulk_shared(e))
        sl_meter_add(&e->log_meter, e->now_ns, bytes);
}

bool sl_budget_admit_bulk_ack(struct sl_engine *e, uint64_t sender_id, uint32_t bytes)
{
    return !sl_budget_is_bulk_shared(e) ||
           sl_budget_admit_reply(e, sender_id, SL_CLASS_BULK, bytes);
}

/* ---- Other traffic ---- */

void sl_budget_charge_repair(struct sl_engine *e, uint64_t bytes)
{
    sl_meter_add(&e->repair_meter, e->now_ns, bytes);
}

void sl_budget_charge_kv(struct sl_engine *e, uint64_t bytes)
{
    sl_meter_add(&e->kv_meter, e->now_ns, bytes);
}

void sl_budget_charge_policy(struct sl_engine *e, uint64_t bytes)
{
    sl_meter_add(&e->policy_meter, e->now_ns, bytes);
}

uint64_t sl_budget_accuser_bytes(struct sl_engine *e)
{
    return available_bytes(e, SL_TRAFFIC_ACCUSERS);
}

bool sl_budget_allows_message_probe(struct sl_engine *e, uint64_t bytes)
{
    const uint64_t sent = sl_meter_sum(&e->message_meter, e->now_ns);
    return sent + bytes <= share_to_bytes(steady_bandwidth_limit(e), SL_TRAFFIC(MESSAGES).share) &&
           bytes <= available_bytes(e, SL_TRAFFIC_MESSAGES);
}

/* Completed meter intervals whose PINGs count as in flight, for a round trip of 100-150 ms. */
#define IN_FLIGHT_INTERVALS 2

/*
 * Estimate the bytes of the ACKs that recent PINGs will draw. ACKs carry rumors, and a burst of
 * PINGs is over before the first ACK adds to the load.
 */
static uint64_t expected_ack_bytes(struct sl_engine *e)
{
    struct sl_meter *pings = &e->ping_meter;
    sl_meter_advance(pings, e->now_ns);
    const uint64_t current = pings->interval_number + SL_METER_INTERVALS;
    uint64_t bytes = pings->sum - pings->completed_sum;
    for (uint32_t age = 1; age <= IN_FLIGHT_INTERVALS; age++)
        bytes += pings->intervals[(current - age) % SL_METER_INTERVALS];
    return bytes * SL_SMALL_FRAME_BYTES / (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES);
}

/* Only routine PINGs are paced. The others can come in bursts, so their ACKs must fit as well. */
static bool fits_ping_reserve(struct sl_engine *e, bool is_routine)
{
    const uint64_t ack_bytes = is_routine ? 0 : sl_meter_sum(&e->unpaced_ack_meter, e->now_ns);
    const uint64_t used = SL_MAX(sl_meter_sum(&e->ping_meter, e->now_ns), ack_bytes);
    return used + SL_SMALL_FRAME_BYTES <=
           share_to_bytes(sl_budget_current_limit(e), SL_TRAFFIC(PINGS).reserved);
}

bool sl_budget_allows_ping(struct sl_engine *e, bool is_routine)
{
    uint64_t needed = sl_meter_sum(&e->ping_meter, e->now_ns) + SL_SMALL_FRAME_BYTES;
    return fits_ping_reserve(e, is_routine) ||
           (needed <= share_to_bytes(sl_budget_current_limit(e), SL_TRAFFIC(PINGS).share) &&
            available_bytes(e, SL_TRAFFIC_PINGS) > expected_ack_bytes(e));
}

void sl_budget_charge_ping(struct sl_engine *e, uint32_t bytes, bool is_routine)
{
    sl_meter_add(&e->ping_meter, e->now_ns, bytes);
    if (!is_routine)
        sl_meter_add(&e->unpaced_ack_meter, e->now_ns, SL_SMALL_FRAME_BYTES);
}

/* Streams and tables need a pair key, so their share is apart from the one that can be spoofed. */
static struct sl_cpu_account reply_account(struct sl_engine *e, uint64_t sender_id,
                                           enum sl_class traffic)
{
    return (struct sl_cpu_account){&e->reply_budget, SL_REPLY_BUDGET_PERCENT,
                                   sender_id + (traffic == SL_CLASS_BULK)};
}

bool sl_budget_has_reply_share(struct sl_engine *e, uint64_t sender_id, enum sl_class traffic)
{
    return sender_id == 0 ||
           sl_cpu_sender_wait_ns(reply_account(e, sender_id, traffic), e->now_ns, 0) == 0;
}

bool sl_budget_allows_reply(struct sl_engine *e, uint64_t sender_id, enum sl_class traffic)
{
    const uint64_t limit = sl_budget_current_limit(e);
    if (!sl_budget_has_reply_share(e, sender_id, traffic))
        return regular_bytes(e) + excess_bytes(e) < share_to_bytes(limit, SL_TRAFFIC(REPLIES).load);
    const uint64_t sent = sl_meter_sum(&e->reply_meters[traffic], e->now_ns);
    return sent < share_to_bytes(limit, SL_TRAFFIC(REPLIES).reserved) ||
           available_bytes(e, SL_TRAFFIC_REPLIES) > 0;
}

void sl_budget_charge_sender(struct sl_engine *e, uint64_t sender_id, enum sl_class traffic,
                             uint32_t bytes)
{
    if (!sl_budget_has_reply_share(e, sender_id, traffic))
        return sl_meter_add(&e->excess_meter, e->now_ns, bytes);
    sl_meter_add(&e->reply_meters[traffic], e->now_ns, bytes);
    if (sender_id != 0)
        sl_cpu_charge(reply_account(e, sender_id, traffic), e->now_ns,
                      bytes * SL_SECOND_NS / sl_budget_current_limit(e));
}

bool sl_budget_admit_reply(struct sl_engine *e, uint64_t sender_id, enum sl_class traffic,
                           uint32_t bytes)
{
    if (!sl_budget_allows_reply(e, sender_id, traffic))
        return false;
    sl_budget_charge_sender(e, sender_id, traffic, bytes);
    return true;
}

uint32_t sl_budget_unvalidated_reply_bytes(struct sl_engine *e, uint32_t wanted_bytes)
{
    const uint64_t sent = sl_meter_sum(&e->unvalidated_meter, e->now_ns);
    return sent + wanted_bytes <= sl_budget_current_limit(e) / SL_SERVED_SHARE ? wanted_bytes : 0;
}

/* Bytes per helper: a PING_REQ, a NACK, and a relayed ACK. */
#define HELPER_BYTES (3 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))

uint32_t sl_budget_limit_helpers(struct sl_engine *e, uint32_t wanted)
{
    uint64_t affordable = available_bytes(e, SL_TRAFFIC_HELPERS) / HELPER_BYTES;
    if (affordable >= wanted)
        return wanted;
    return affordable > 0 ? (uint32_t)affordable : 1;
}
