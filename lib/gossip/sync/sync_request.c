/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds anti-entropy requests and sends them within the bandwidth limit. Engine thread. */
#include "lib/gossip/sync/sync_private.h"

#define BUDGET_RETRY_NS 50000000ull

uint64_t sl_sync_timeout_ns(const struct sl_engine *e, const struct sl_sync *sync)
{
    const struct sl_config *c = &e->config;
    uint64_t max_ns = c->probe_tries * c->probe_try_interval_ns + c->probe_helper_wait_ns;
    uint64_t rtt_factor = 4;
    /* Peers silently drop state requests when over budget, so move on to another one quickly. */
    if (!sl_sync_is_membership(sync)) {
        max_ns = 2 * c->probe_try_interval_ns;
        rtt_factor = 2;
    }
    /*
     * The timeout can be tight, because workers reply immediately and a late reply is still
     * accepted.
     */
    uint64_t adaptive_ns = rtt_factor * sync->slowest_ns;
    if (adaptive_ns < 2 * c->gossip_interval_ns)
        adaptive_ns = 2 * c->gossip_interval_ns;
    return sync->slowest_ns != 0 && adaptive_ns < max_ns ? adaptive_ns : max_ns;
}

struct sl_compare sl_sync_init_compare(const struct sl_engine *e, const struct sl_sync *sync,
                                       const struct sl_pull *pull, uint8_t *frame,
                                       uint32_t length_bytes)
{
    uint32_t live = sl_sync_totals(e, sync)->live_count;
    return (struct sl_compare){
        .store = e->stores[sync->subject->kind],
        .self_id = e->self_id,
        .now_ns = e->now_ns,
        .salt = sync->salt,
        .first_id = pull->first_id,
        .last_id = pull->last_id,
        .live_count = live > sync->their_count ? live : sync->their_count,
        .work = sl_sync_is_membership(sync) ? SL_COMPARE_WORK : SL_COMPARE_WORK_STATE,
        .out = frame + length_bytes,
        .capacity = pull->max_bytes - length_bytes,
    };
}

bool sl_sync_find_part(struct sl_sync *sync)
{
    for (; sync->next_part < 1u << sync->part_bits; sync->next_part++) {
        if ((sync->differs[sync->next_part / 8] & 0x80 >> sync->next_part % 8) != 0)
            return true;
    }
    return false;
}

static void write_part_digests(struct sl_sync *sync, struct sl_compare *compare)
{
    while (sl_sync_find_part(sync) &&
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

static void write_request_records(struct sl_sync *sync, struct sl_pull *pull,
                                  struct sl_compare *compare)
{
    if (pull->kind == SL_PULL_SPAN)
        sl_spans_write_request(sync, pull, compare);
    else if (pull->kind == SL_PULL_OPENING)
        write_root_digests(compare);
    else if (pull->kind == SL_PULL_FOLLOW)
        write_part_digests(sync, compare);
    else
        (void)sl_compare_write_items(compare, 0, 0);
}

/*
 * Return true if the peer may limit its reply to the request's size. This applies only to
 * membership, since unvalidated state requests get no reply at all.
 */
static bool may_be_unvalidated(const struct sl_sync *sync, const struct sl_pull *pull)
{
    return sl_sync_is_membership(sync) &&
           (pull->failures > 0 || sync->joining || !sync->is_validated_by_peer);
}

/*
 * Return the size to pad a request to, so that the reply can hold any ALIVE record. Full-size
 * requests save round trips but load the peers, so use them only once the window shows a large
 * cluster.
 */
static uint32_t padded_bytes(const struct sl_sync *sync, const struct sl_pull *pull)
{
    if (!may_be_unvalidated(sync, pull))
        return 0;
    if (sync->window <= SL_PULLS_MIN)
        return SL_FRAME_BYTES_MIN;
    return pull->max_bytes < SL_FRAME_BYTES ? pull->max_bytes : SL_FRAME_BYTES;
}

/*
 * Return true if the request should carry this node's ALIVE record, which may be the only one that
 * the peer lacks. That applies to the opening request of a membership session, and whenever the
 * peer may not have validated this node.
 */
static bool needs_claim(const struct sl_sync *sync, const struct sl_pull *pull)
{
    bool is_opening = pull->kind == SL_PULL_OPENING || pull->kind == SL_PULL_WALK_OPENING;
    return may_be_unvalidated(sync, pull) || (is_opening && sl_sync_is_membership(sync));
}

/*
 * Return true if the budget covers this exchange and the remainder of those in flight. State
 * requests also leave headroom for serving other nodes' requests.
 */
static bool has_budget(struct sl_engine *e, const struct sl_sync *sync, const struct sl_pull *pull)
{
    bool is_membership = sl_sync_is_membership(sync);
    uint64_t frames = is_membership ? 2 : 4;
    for (uint32_t i = 0; i < sync->pull_count; i++) {
        const struct sl_pull *other = &sync->pulls[i];
        if (other != pull && other->kind != SL_PULL_FREE && !other->is_send_pending)
            frames += is_membership ? 4 : 1;
    }
    uint64_t bytes = frames * e->config.frame_bytes;
    return is_membership
               ? sl_budget_allows_member_sync(e, bytes)
               : sl_budget_allows_state_sync(e, bytes, sync->subject->kind == SL_STORE_POLICIES);
}

/*
 * Membership syncs take precedence. State syncs use the remaining budget, so their delays are not
 * counted as drops. Policy syncs yield only to the initial join, or an adversary could delay its
 * own revocation by keeping membership syncs running.
 */
static bool admit_request(struct sl_engine *e, const struct sl_sync *sync,
                          const struct sl_pull *pull)
{
    const struct sl_sync *members = sl_sync_get_run(e, SL_STORE_MEMBERS);
    if (sync != members && members->active &&
        (members->joining || sync->subject->kind != SL_STORE_POLICIES))
        return false;
    if (has_budget(e, sync, pull))
        return true;
    if (sl_sync_is_membership(sync))
        sl_engine_count_drop(e, SL_DROP_BANDWIDTH_LIMIT);
    return false;
}

uint32_t sl_sync_alloc_request(struct sl_engine *e, const struct sl_sync *sync,
                               const struct sl_pull *pull, struct sl_buffer *buffer,
                               bool with_claim)
{
    struct sl_sync_body body = {pull->first_id,  pull->last_id,
                                sync->salt,      sl_sync_totals(e, sync)->live_count,
                                pull->max_bytes, (uint8_t)sync->subject->kind};
    return sl_request_alloc(e, buffer, pull->number, &body, with_claim);
}

void sl_sync_mark_final_frame(struct sl_engine *e, const struct sl_sync *sync,
                              const struct sl_pull *pull, uint8_t *frame, uint32_t length_bytes)
{
    frame[SL_HEADER_TYPE_AT] = (uint8_t)sync->subject->reply_type;
    if (length_bytes > SL_FRAME_BYTES_MIN)
        sl_pmtu_request_test(e, pull->zone);
}

void sl_sync_send_request(struct sl_engine *e, struct sl_sync *sync, struct sl_pull *pull)
{
    struct sl_buffer buffer;
    /*
     * Retry with small frames in case of a PMTU black hole. For state requests, wait for the second
     * timeout, since the first usually means that the peer was over budget.
     */
    bool is_short = pull->failures > (pull->kind == SL_PULL_SPAN ? 1 : 0);
    pull->max_bytes = is_short ? SL_FRAME_BYTES_MIN : sl_pmtu_bytes(e, pull->zone);
    uint64_t wait_ns = sl_sync_timeout_ns(e, sync);
    uint32_t pad_bytes = padded_bytes(sync, pull);
    pull->is_send_pending = !admit_request(e, sync, pull);
    if (pull->is_send_pending) {
        wait_ns = BUDGET_RETRY_NS;
    } else {
        uint32_t length = sl_sync_alloc_request(e, sync, pull, &buffer, needs_claim(sync, pull));
        if (length != 0) {
            struct sl_compare compare = sl_sync_init_compare(e, sync, pull, buffer.bytes, length);
            write_request_records(sync, pull, &compare);
            pull->requested_ns = e->now_ns;
            pull->request_bytes =
                sl_request_send(e, &buffer, length + compare.length_bytes, pad_bytes, &pull->to);
            if (!sl_sync_is_membership(sync))
                sl_budget_charge_repair(e, pull->request_bytes);
        }
    }
    sl_timer_set(&e->timers, &pull->timer, e->now_ns + sl_engine_jitter(e, wait_ns));
}
