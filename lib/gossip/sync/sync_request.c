/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds anti-entropy requests and sends them within the bandwidth limit. Engine thread. */
#include "lib/gossip/sync/sync_private.h"

#define BUDGET_RETRY_NS (50 * SL_MILLISECOND_NS)

uint64_t sl_sync_timeout_ns(const struct sl_engine *e, const struct sl_sync *sync)
{
    const struct sl_config *config = &e->config;
    uint64_t max_ns =
        config->probe_tries * config->probe_try_interval_ns + config->probe_helper_wait_ns;
    uint64_t rtt_factor = 4;
    /* Peers silently drop state requests when over budget, so move on to another one quickly. */
    if (!sl_sync_is_membership(sync)) {
        max_ns = 2 * config->probe_try_interval_ns;
        rtt_factor = 2;
    }
    /*
     * The timeout can be tight, because workers reply immediately and a late reply is still
     * accepted.
     */
    uint64_t adaptive_ns = rtt_factor * sync->slowest_ns;
    adaptive_ns = SL_MAX(adaptive_ns, 2 * config->gossip_interval_ns);
    return sync->slowest_ns != 0 && adaptive_ns < max_ns ? adaptive_ns : max_ns;
}

struct sl_compare sl_sync_init_compare(const struct sl_engine *e, const struct sl_sync *sync,
                                       const struct sl_exchange *exchange, uint8_t *frame,
                                       uint32_t length_bytes)
{
    uint32_t live = sl_sync_totals(e, sync)->live_count;
    return (struct sl_compare){
        .store = sl_store_compared(e->stores[sync->subject->kind]),
        .self_id = e->self_id,
        .now_ns = e->now_ns,
        .salt = sync->salt,
        .first_id = exchange->first_id,
        .last_id = exchange->last_id,
        .live_count = SL_MAX(live, sync->their_count),
        .work = sl_sync_is_membership(sync) ? SL_COMPARE_WORK : SL_COMPARE_WORK_STATE,
        .out = frame + length_bytes,
        .capacity = exchange->max_bytes - length_bytes,
    };
}

bool sl_sync_find_differing_part(struct sl_sync *sync)
{
    for (; sync->next_part < 1u << sync->part_bits; sync->next_part++) {
        if ((sync->differs[sync->next_part / 8] & 0x80 >> sync->next_part % 8) != 0)
            return true;
    }
    return false;
}

static void write_part_digests(struct sl_sync *sync, struct sl_compare *compare)
{
    while (sl_sync_find_differing_part(sync) &&
           sl_compare_write_digests(compare, sync->part_bits, sync->next_part, SL_FOLLOW_BITS))
        sync->next_part++;
}

static void write_root_digests(struct sl_compare *compare)
{
    uint32_t bits = SL_DIGEST_BITS_MAX;
    /*
     * Use as many parts as fit in the frame (2^6 in the smallest), but no more than there are
     * members.
     */
    while (bits > SL_FOLLOW_BITS &&
           (compare->live_count >> bits == 0 || !sl_compare_write_digests(compare, 0, 0, bits)))
        bits--;
    if (compare->length_bytes == 0)
        (void)sl_compare_write_digests(compare, 0, 0, bits);
}

static void write_request_records(struct sl_sync *sync, struct sl_exchange *exchange,
                                  struct sl_compare *compare)
{
    if (exchange->kind == SL_EXCHANGE_SPAN)
        sl_spans_write_request(sync, exchange, compare);
    else if (exchange->kind == SL_EXCHANGE_OPENING)
        write_root_digests(compare);
    else if (exchange->kind == SL_EXCHANGE_FOLLOW)
        write_part_digests(sync, compare);
    else
        (void)sl_compare_write_items(compare, 0, 0);
}

/*
 * Return true if the peer may limit its reply to the request's size. This applies only to
 * membership, since unvalidated state requests get no reply at all.
 */
static bool may_be_unvalidated(const struct sl_sync *sync, const struct sl_exchange *exchange)
{
    return sl_sync_is_membership(sync) &&
           (exchange->failures > 0 || sync->joining || !sync->is_validated_by_peer);
}

/*
 * Return the size to pad a request to, so that the reply can hold any ALIVE record. Full-size
 * requests save round trips but load the peers, so use them only with more than SL_EXCHANGES_MIN
 * parallel exchanges, which implies a large cluster.
 */
static uint32_t padded_bytes(const struct sl_sync *sync, const struct sl_exchange *exchange)
{
    if (!may_be_unvalidated(sync, exchange))
        return 0;
    if (sync->window <= SL_EXCHANGES_MIN)
        return SL_FRAME_BYTES_MIN;
    return SL_MIN(exchange->max_bytes, SL_FRAME_BYTES);
}

/*
 * Return true if the request should carry this node's ALIVE record, which may be the only one that
 * the peer lacks. That applies to the opening request of a membership session, and whenever the
 * peer may not have validated this node.
 */
static bool should_attach_alive_record(const struct sl_sync *sync,
                                       const struct sl_exchange *exchange)
{
    bool is_opening =
        exchange->kind == SL_EXCHANGE_OPENING || exchange->kind == SL_EXCHANGE_WALK_OPENING;
    return may_be_unvalidated(sync, exchange) || (is_opening && sl_sync_is_membership(sync));
}

/*
 * Return true if the budget covers this exchange and the remainder of those in flight. State
 * requests also leave headroom for serving other nodes' requests.
 */
static bool has_budget(struct sl_engine *e, const struct sl_sync *sync,
                       const struct sl_exchange *exchange)
{
    bool is_membership = sl_sync_is_membership(sync);
    uint64_t frames = is_membership ? 2 : 4;
    for (uint32_t i = 0; i < sync->exchange_count; i++) {
        const struct sl_exchange *other = &sync->pulls[i];
        if (other != exchange && other->kind != SL_EXCHANGE_FREE && !other->is_send_pending)
            frames += is_membership ? 4 : 1;
    }
    uint64_t bytes = frames * e->config.frame_bytes;
    return is_membership ? sl_budget_allows_member_sync(e, bytes)
                         : sl_budget_allows_state_sync(e, bytes, sync->subject->kind);
}

/*
 * Membership syncs take precedence. State syncs use the remaining budget, so their delays are not
 * counted as drops. Policy syncs yield only to the initial join, or an adversary could delay its
 * own revocation by keeping membership syncs running.
 */
static bool admit_request(struct sl_engine *e, const struct sl_sync *sync,
                          const struct sl_exchange *exchange)
{
    const struct sl_sync *members = sl_sync_get_run(e, SL_STORE_MEMBERS);
    if (sync != members && members->active &&
        (members->joining || sync->subject->kind != SL_STORE_POLICIES))
        return false;
    if (has_budget(e, sync, exchange))
        return true;
    if (sl_sync_is_membership(sync))
        sl_engine_count_drop(e, SL_DROP_BANDWIDTH_LIMIT);
    return false;
}

uint32_t sl_sync_alloc_request(struct sl_engine *e, const struct sl_sync *sync,
                               const struct sl_exchange *exchange, struct sl_buffer *buffer,
                               bool with_claim)
{
    struct sl_sync_body body = {exchange->first_id,  exchange->last_id,
                                sync->salt,          sl_sync_totals(e, sync)->live_count,
                                exchange->max_bytes, (uint8_t)sync->subject->kind};
    return sl_request_alloc(e, buffer, exchange->number, &body, with_claim);
}

void sl_sync_send_follow_up(struct sl_engine *e, const struct sl_sync *sync,
                            const struct sl_exchange *exchange, struct sl_buffer *buffer,
                            uint32_t length_bytes, bool expects_reply)
{
    if (expects_reply) {
        (void)sl_request_send(e, buffer, length_bytes, padded_bytes(sync, exchange), &exchange->to);
        return;
    }
    buffer->bytes[SL_HEADER_TYPE_AT] = (uint8_t)sync->subject->reply_type;
    if (length_bytes > SL_FRAME_BYTES_MIN)
        sl_pmtu_request_test(e, exchange->zone);
    sl_engine_send(e, buffer, length_bytes, SL_CLASS_BULK, &exchange->to, 1);
}

void sl_sync_send_request(struct sl_engine *e, struct sl_sync *sync, struct sl_exchange *exchange)
{
    struct sl_buffer buffer;
    /*
     * Retry with small frames in case of a PMTU black hole. For state requests, wait for the second
     * timeout, since the first usually means that the peer was over budget.
     */
    bool is_short = exchange->failures > (exchange->kind == SL_EXCHANGE_SPAN ? 1 : 0);
    exchange->max_bytes = is_short ? SL_FRAME_BYTES_MIN : sl_pmtu_bytes(e, exchange->zone);
    uint64_t wait_ns = sl_sync_timeout_ns(e, sync);
    uint32_t pad_bytes = padded_bytes(sync, exchange);
    exchange->is_send_pending = !admit_request(e, sync, exchange);
    if (exchange->is_send_pending) {
        wait_ns = BUDGET_RETRY_NS;
    } else {
        uint32_t length = sl_sync_alloc_request(e, sync, exchange, &buffer,
                                                should_attach_alive_record(sync, exchange));
        if (length != 0) {
            struct sl_compare compare =
                sl_sync_init_compare(e, sync, exchange, buffer.bytes, length);
            write_request_records(sync, exchange, &compare);
            exchange->requested_ns = e->now_ns;
            exchange->request_bytes = sl_request_send(e, &buffer, length + compare.length_bytes,
                                                      pad_bytes, &exchange->to);
            if (!sl_sync_is_membership(sync))
                sl_budget_charge_repair(e, exchange->request_bytes);
        }
    }
    sl_timer_set(&e->timers, &exchange->timer, e->now_ns + sl_engine_jitter(e, wait_ns));
}
