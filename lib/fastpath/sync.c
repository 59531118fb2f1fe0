/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Anti-entropy responder. Replies to SYNC_REQUEST (membership) and STATE_REQUEST (other stores)
 * with the next round of a digest comparison or, for membership, a range of records.
 */
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/store/diff/compare.h"
#include "lib/wire/buckets.h"

void sl_sync_prefetch(const struct sl_fast *fast, const uint8_t *frame)
{
    const struct sl_store *store = sl_view_get_store(fast->view);
    struct sl_sync_body body;
    sl_sync_body_read(frame, &body);
    sl_store_prefetch_item(store, sl_be64_load(frame + SL_HEADER_SENDER_AT));
    sl_hashtable_prefetch_range(&store->table, body.first_id, body.last_id);
}

static uint32_t reply_size_limit(struct sl_frame_ctx *ctx)
{
    const uint32_t limit = sl_frame_ctx_max_reply_bytes(ctx);
    const uint32_t requested = ctx->body.sync.max_reply_bytes & ~SL_SYNC_FLAGS;
    const uint32_t wanted = SL_MAX(requested, SL_FRAME_BYTES_MIN);
    return requested != 0 && wanted < limit ? wanted : limit;
}

/* Advance past the next comparison record. Return its length, or 0 if there is none. */
static uint32_t next_comparison_record(struct sl_record_cursor *cursor, bool is_state)
{
    struct sl_digest digest;
    struct sl_buckets buckets;
    if (is_state)
        return sl_buckets_next_record(cursor, &buckets) ? buckets.record_bytes : 0;
    return sl_digest_next(cursor, &digest) ? sl_digest_bytes(&digest) : 0;
}

uint32_t sl_frame_ctx_copy_digests(struct sl_frame_ctx *ctx)
{
    uint8_t *out = ctx->input->records + ctx->new_bytes;
    uint32_t capacity = ctx->fast->frame_bytes - ctx->new_bytes, copied = 0;
    struct sl_record_cursor cursor = {
        ctx->io->bytes + ctx->records_at,
        ctx->io->bytes + ctx->io->length_bytes,
    };
    bool is_state = sl_frame_is_state(ctx->frame->header.type);
    uint32_t bytes;
    while ((bytes = next_comparison_record(&cursor, is_state)) != 0 && bytes <= capacity - copied) {
        memcpy(out + copied, cursor.at - bytes, bytes);
        copied += bytes;
    }
    return copied;
}

static uint32_t comparison_budget(const struct sl_sync_body *body, bool validated)
{
    if (body->kind != SL_STORE_MEMBERS)
        return SL_COMPARE_WORK_STATE;
    return validated ? SL_COMPARE_WORK : SL_COMPARE_WORK_UNVALIDATED;
}

/*
 * Modeled CPU times for hashing one item (sl_compare.work) and for checking one requested hash
 * (sl_compare.searched).
 */
#define COST_COMPARE_ITEM_NS 25ull
#define COST_SEARCH_NS       1ull

static struct sl_cpu_account comparison_cpu_account(struct sl_frame_ctx *ctx, bool validated)
{
    if (validated)
        return (struct sl_cpu_account){&ctx->lane->comparisons, SL_CPU_PERCENT_MEMBERS,
                                       ctx->frame->header.sender_id};
    return (struct sl_cpu_account){&ctx->lane->unvalidated_comparisons, SL_CPU_PERCENT_UNVALIDATED,
                                   sl_cpu_sender_from_address(&ctx->io->from)};
}

/* Run one comparison round. Copy the request's digests first, because the reply overwrites them. */
static uint32_t write_comparison(struct sl_frame_ctx *ctx, const struct sl_store *store,
                                 uint32_t capacity, bool validated, struct sl_sync_body *body)
{
    uint32_t copied = sl_frame_ctx_copy_digests(ctx);
    struct sl_compare compare = {
        .store = store,
        .self_id = ctx->fast->self_id,
        .now_ns = ctx->now_ns,
        .salt = body->salt,
        .first_id = body->first_id,
        .last_id = body->last_id,
        .live_count = SL_MAX(ctx->body.sync.live_count, body->live_count),
        .work = comparison_budget(body, validated),
        .out = ctx->io->bytes + SL_HEADER_BYTES + SL_SYNC_BODY_BYTES,
        .capacity = capacity,
    };
    const uint8_t *records = ctx->input->records + ctx->new_bytes;
    if (body->kind == SL_STORE_MEMBERS)
        sl_compare_build_reply(&compare, records, copied);
    else
        sl_compare_buckets_build_reply(&compare, records, copied);
    sl_cpu_charge(comparison_cpu_account(ctx, validated), ctx->now_ns,
                  (comparison_budget(body, validated) - compare.work) * COST_COMPARE_ITEM_NS +
                      compare.searched * COST_SEARCH_NS);
    body->last_id = compare.covered_id;
    /*
     * This reply asks the peer to send records, which cannot be rate-limited once they arrive. If
     * the peer's address is not validated, charge their estimated size now: twice that of the
     * request.
     */
    if (!validated)
        sl_meter_add(&ctx->lane->unvalidated_syncs, ctx->now_ns, 2ull * compare.request_bytes);
    return compare.length_bytes;
}

/*
 * Estimate the last second's traffic with senders whose address is not validated, as twice the
 * reply bytes. The result is capped so that a flood cannot block anti-entropy between members.
 */
static uint32_t unvalidated_load_bytes(struct sl_frame_ctx *ctx)
{
    struct sl_lane *lane = ctx->lane;
    uint64_t max_bytes = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED) /
                         (2 * SL_SERVED_SHARE) / lane->lane_count;
    uint64_t served = 2 * (sl_meter_sum(&lane->unvalidated_acks, ctx->now_ns) +
                           sl_meter_sum(&lane->unvalidated_syncs, ctx->now_ns));
    return (uint32_t)SL_MIN(served, max_bytes);
}

/*
 * Write the records in the requested ID range and return their length.
 *
 * A request for a single member with a nonzero probe number also asks for its claim if it is dead.
 * With signing enforced, the frequent requests about known dead members have probe number 0, so
 * their replies stay short.
 */
static uint32_t write_records_in_range(const struct sl_frame_ctx *ctx, uint8_t *out,
                                       uint32_t capacity, struct sl_sync_body *body)
{
    const struct sl_view *view = ctx->fast->view;
    const bool wants_identity = body->first_id == body->last_id && ctx->frame->header.probe != 0;
    uint32_t bytes = sl_view_write_range(view, body->first_id, &body->last_id, ctx->fast->self_id,
                                         out, capacity);
    if (wants_identity)
        bytes += sl_view_write_dead_claim(view, body->first_id, out + bytes, capacity - bytes);
    return bytes;
}

/* Build the reply in place. */
static enum sl_verdict build_sync_reply(struct sl_frame_ctx *ctx, const struct sl_store *store,
                                        uint32_t capacity, bool validated)
{
    const uint32_t records_at = SL_HEADER_BYTES + SL_SYNC_BODY_BYTES;
    struct sl_sync_body body = ctx->body.sync;
    uint32_t bytes;

    if (body.salt != 0 && !sl_cpu_has_credit(comparison_cpu_account(ctx, validated), ctx->now_ns))
        return sl_frame_ctx_drop(ctx, SL_DROP_CPU_BUDGET);
    body.live_count = __atomic_load_n(&store->totals.live_count, __ATOMIC_RELAXED);
    if (body.salt != 0)
        bytes = write_comparison(ctx, store, capacity, validated, &body);
    else
        bytes = write_records_in_range(ctx, ctx->io->bytes + records_at, capacity, &body);
    bool is_membership = body.kind == SL_STORE_MEMBERS;
    /*
     * Drop a range reply in which not even one record fits. A digest comparison (nonzero salt) may
     * be empty, because it can spend its whole work budget on dead members.
     */
    bool stuck = body.salt == 0 && bytes == 0 && body.last_id != ctx->body.sync.last_id;
    if (stuck || body.last_id < body.first_id)
        return sl_frame_ctx_drop(ctx, SL_DROP_AMPLIFICATION_LIMIT);
    sl_sync_body_write(ctx->io->bytes, &body);
    sl_counter_add(&ctx->lane->counters->syncs_answered, 1);
    return sl_frame_ctx_reply(ctx, is_membership ? SL_FRAME_SYNC : SL_FRAME_STATE,
                              records_at + bytes, SL_CLASS_BULK);
}

/*
 * Raise a load threshold by what the change logs receive, because they give way to a sync. They
 * send about as much again, which a worker's meter does not include.
 */
static uint32_t discount_logs(const struct sl_frame_ctx *ctx, uint32_t sixteenths)
{
    const uint32_t each_way = __atomic_load_n(&ctx->fast->log_sixteenths, __ATOMIC_RELAXED) / 2;
    return SL_MAX(sixteenths, SL_MIN(sixteenths + each_way, SL_LOG_YIELD_LOAD - each_way));
}

enum sl_verdict sl_frame_ctx_reply_sync(struct sl_frame_ctx *ctx)
{
    if ((ctx->body.sync.max_reply_bytes & SL_SYNC_SKIP_STANDALONE) != 0 &&
        !__atomic_load_n(&ctx->fast->has_cluster, __ATOMIC_RELAXED))
        return SL_VERDICT_DONE;

    bool validated = sl_frame_ctx_sender_is_validated(ctx);
    uint32_t limit = reply_size_limit(ctx);
    uint32_t sixteenths =
        validated ? SL_TRAFFIC(SYNC_REPLIES).load : SL_TRAFFIC(UNVALIDATED_SYNCS).load;
    uint32_t served = validated ? unvalidated_load_bytes(ctx) : 0;
    sixteenths += __atomic_load_n(&ctx->fast->kv_sixteenths, __ATOMIC_RELAXED);
    if (!sl_frame_ctx_has_bandwidth(ctx, limit + served, discount_logs(ctx, sixteenths)))
        return sl_frame_ctx_drop(ctx, SL_DROP_BANDWIDTH_LIMIT);
    if (!validated && !sl_frame_ctx_charge_unvalidated(ctx, limit, SL_CLASS_BULK))
        return SL_VERDICT_DROP;
    return build_sync_reply(ctx, sl_view_get_store(ctx->fast->view),
                            limit - SL_HEADER_BYTES - SL_SYNC_BODY_BYTES, validated);
}

enum sl_verdict sl_frame_ctx_reply_state(struct sl_frame_ctx *ctx)
{
    const uint8_t kind = ctx->body.sync.kind;
    const struct sl_store *store = kind < SL_STORE_KINDS ? ctx->fast->stores[kind] : NULL;
    const enum sl_sender_trust trust = sl_frame_ctx_sender(ctx)->trust;
    if (store != NULL && trust == SL_SENDER_KNOWN) {
        ctx->to_engine = true; /* the engine validates the address, so that a retry succeeds */
        return SL_VERDICT_DONE;
    }
    if (store == NULL || trust != SL_SENDER_VALIDATED)
        return sl_frame_ctx_drop(ctx, SL_DROP_STATE_REQUEST_REJECTED);
    uint32_t limit = reply_size_limit(ctx);
    uint32_t sixteenths = kind == SL_STORE_POLICIES ? SL_TRAFFIC(POLICY_REPLIES).load
                                                    : SL_TRAFFIC(STATE_REPLIES).load;
    if (!sl_frame_ctx_has_bandwidth(ctx, limit + unvalidated_load_bytes(ctx),
                                    discount_logs(ctx, sixteenths)))
        return sl_frame_ctx_drop(ctx, SL_DROP_STATE_REQUEST_REJECTED);
    return build_sync_reply(ctx, sl_store_compared(store),
                            limit - SL_HEADER_BYTES - SL_SYNC_BODY_BYTES, true);
}
