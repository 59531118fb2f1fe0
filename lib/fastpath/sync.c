/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers to SYNC_REQUESTs, from the view: the records of a range, or a turn of a comparison; and
 * to STATE_REQUESTs, from the other stores: a turn of a comparison. */
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/store/diff/compare.h"
#include "lib/wire/buckets.h"

/* A lane answers only while its traffic is below this share of the byte cap. Repair waits until a
 * storm is over, because rumors may still bring the changes; the asker tries elsewhere. The rest
 * of the cap is for a node that returns from a cut: others repair from it, all send long answers to
 * its probes, and it cannot refuse what they send. */
#define SL_SYNC_SIXTEENTHS             6
/* The share for unvalidated senders is lower, because thousands of joiners may send padded requests
 * to the few members that they know. When 1,000 join 1,000, they send up to 35 KB too much before
 * they notice. */
#define SL_SYNC_SIXTEENTHS_UNVALIDATED 5
/* All nodes ask for other state at once after a cut, and engines do not count its bytes when
 * members need room. The list of keys in one answer may bring six frames of records. */
#define SL_STATE_SIXTEENTHS            6
/* A revocation must reach all members, also while a liar keeps them busy with other repairs. */
#define SL_POLICIES_SIXTEENTHS         12

void sl_sync_prefetch(const struct sl_fast *fast, const uint8_t *frame)
{
    const struct sl_store *store = sl_view_store(fast->view);
    struct sl_sync_body body;
    sl_sync_body_read(frame, &body);
    sl_store_prefetch_item(store, sl_be64_load(frame + SL_HEADER_SENDER_AT));
    sl_table_prefetch_range(&store->table, body.first_id, body.last_id);
}

static uint32_t length_limit(struct sl_frame_ctx *ctx)
{
    const uint32_t limit = sl_frame_ctx_answer_bytes(ctx);
    const uint32_t asked = ctx->body.sync.most_bytes & ~SL_SYNC_FLAGS;
    const uint32_t wanted = asked > SL_FRAME_BYTES_MIN ? asked : SL_FRAME_BYTES_MIN;
    return asked != 0 && wanted < limit ? wanted : limit;
}

/* Finds the next record of a comparison: of members, or of other state. Returns its bytes; 0: there
 * is none. */
static uint32_t next_comparison(struct sl_record_cursor *cursor, bool is_state)
{
    struct sl_digest digest;
    struct sl_buckets buckets;
    if (is_state)
        return sl_buckets_next_record(cursor, &buckets) ? buckets.record_bytes : 0;
    return sl_digest_next(cursor, &digest) ? sl_digest_bytes(&digest) : 0;
}

uint32_t sl_frame_ctx_keep_digests(struct sl_frame_ctx *ctx)
{
    uint8_t *out = ctx->input->records + ctx->novel_bytes;
    uint32_t room = ctx->fast->frame_bytes - ctx->novel_bytes, kept = 0;
    struct sl_record_cursor cursor = {
        ctx->io->bytes + ctx->records_at,
        ctx->io->bytes + ctx->io->length_bytes,
    };
    bool is_state = sl_frame_is_state(ctx->frame->header.type);
    uint32_t bytes;
    while ((bytes = next_comparison(&cursor, is_state)) != 0 && bytes <= room - kept) {
        memcpy(out + kept, cursor.at - bytes, bytes);
        kept += bytes;
    }
    return kept;
}

static uint32_t compare_work(const struct sl_sync_body *body, bool validated)
{
    if (body->kind != SL_STORE_MEMBERS)
        return SL_COMPARE_WORK_STATE;
    return validated ? SL_COMPARE_WORK : SL_COMPARE_WORK_UNVALIDATED;
}

/* Modeled CPU times for one unit of sl_compare.work and of sl_compare.searched. */
#define COST_COMPARE_ITEM_NS 25ull
#define COST_SEARCH_NS       1ull

static struct sl_cpu_account comparison_account(struct sl_frame_ctx *ctx, bool validated)
{
    if (validated)
        return (struct sl_cpu_account){&ctx->lane->comparisons, SL_CPU_PERCENT_MEMBERS,
                                       ctx->frame->header.sender_id};
    return (struct sl_cpu_account){&ctx->lane->unvalidated_comparisons, SL_CPU_PERCENT_UNVALIDATED,
                                   sl_cpu_sender_of_address(&ctx->io->from)};
}

/* Copies the request's records first, because the answer overwrites them. */
static uint32_t write_comparison(struct sl_frame_ctx *ctx, const struct sl_store *store,
                                 uint32_t room_bytes, bool validated, struct sl_sync_body *body)
{
    uint32_t kept = sl_frame_ctx_keep_digests(ctx);
    struct sl_compare compare = {
        .store = store,
        .self_id = ctx->fast->self_id,
        .now_ns = ctx->now_ns,
        .salt = body->salt,
        .first_id = body->first_id,
        .last_id = body->last_id,
        .live_count = ctx->body.sync.live_count > body->live_count ? ctx->body.sync.live_count
                                                                   : body->live_count,
        .work = compare_work(body, validated),
        .out = ctx->io->bytes + SL_HEADER_BYTES + SL_SYNC_BODY_BYTES,
        .room_bytes = room_bytes,
    };
    const uint8_t *records = ctx->input->records + ctx->novel_bytes;
    if (body->kind == SL_STORE_MEMBERS)
        sl_compare_turn(&compare, records, kept);
    else
        sl_compare_buckets_turn(&compare, records, kept);
    sl_cpu_charge(comparison_account(ctx, validated), ctx->now_ns,
                  (compare_work(body, validated) - compare.work) * COST_COMPARE_ITEM_NS +
                      compare.searched * COST_SEARCH_NS);
    body->last_id = compare.covered_id;
    /* The records that this answer requests come in frames that cannot be refused, so an
     * unvalidated sender is charged for them now. On average, records take twice the bytes of the
     * lists that bring them. */
    if (!validated)
        sl_meter_add(&ctx->lane->unvalidated_syncs, ctx->now_ns, 2ull * compare.asks_bytes);
    return compare.length_bytes;
}

/* Traffic with unvalidated senders that the lane's meter does not count. Limited, so that a flood
 * always leaves members a part of what repairs may use. */
static uint32_t served_bytes(struct sl_frame_ctx *ctx)
{
    struct sl_lane *lane = ctx->lane;
    uint64_t most = __atomic_load_n(&ctx->fast->bandwidth_limit, __ATOMIC_RELAXED) /
                    (2 * SL_SERVED_SHARE) / lane->lane_count;
    uint64_t served = 2 * (sl_meter_sum(&lane->unvalidated_acks, ctx->now_ns) +
                           sl_meter_sum(&lane->unvalidated_syncs, ctx->now_ns));
    return (uint32_t)(served < most ? served : most);
}

/* A numbered request for one other member comes from a node that does not know it. Requests about
 * known dead members are frequent and have no number, so their replies stay short. */
static uint32_t write_range(const struct sl_frame_ctx *ctx, uint8_t *out, uint32_t room_bytes,
                            struct sl_sync_body *body)
{
    const struct sl_view *view = ctx->fast->view;
    const struct sl_header *header = &ctx->frame->header;
    const bool wants_identity = body->first_id == body->last_id && header->probe != 0 &&
                                body->first_id != header->sender_id;
    uint32_t bytes = sl_view_write_range(view, body->first_id, &body->last_id, ctx->fast->self_id,
                                         out, room_bytes);
    if (wants_identity)
        bytes += sl_view_write_dead_claim(view, body->first_id, out + bytes, room_bytes - bytes);
    return bytes;
}

/* Writes the answer over the request. */
static enum sl_verdict answer(struct sl_frame_ctx *ctx, const struct sl_store *store, uint32_t room,
                              bool validated)
{
    const uint32_t records_at = SL_HEADER_BYTES + SL_SYNC_BODY_BYTES;
    struct sl_sync_body body = ctx->body.sync;
    uint32_t bytes;

    if (body.salt != 0 && !sl_cpu_has_credit(comparison_account(ctx, validated), ctx->now_ns))
        return sl_frame_ctx_drop(ctx, SL_DROP_CPU_BUDGET);
    body.live_count = __atomic_load_n(&store->totals.live_count, __ATOMIC_RELAXED);
    if (body.salt != 0)
        bytes = write_comparison(ctx, store, room, validated, &body);
    else
        bytes = write_range(ctx, ctx->io->bytes + records_at, room, &body);
    bool is_of_members = body.kind == SL_STORE_MEMBERS;
    /* A comparison may also end early because it has gone through many gone members. */
    bool stuck = body.salt == 0 && bytes == 0 && body.last_id != ctx->body.sync.last_id;
    if (stuck || body.last_id < body.first_id)
        return sl_frame_ctx_drop(ctx, SL_DROP_AMPLIFICATION_LIMIT);
    sl_sync_body_write(ctx->io->bytes, &body);
    sl_count(&ctx->lane->counters->syncs_answered, 1);
    return sl_frame_ctx_answer(ctx, is_of_members ? SL_FRAME_SYNC : SL_FRAME_STATE,
                               records_at + bytes, SL_CLASS_BULK);
}

enum sl_verdict sl_frame_ctx_answer_sync(struct sl_frame_ctx *ctx)
{
    if ((ctx->body.sync.most_bytes & SL_SYNC_SKIP_STANDALONE) != 0 &&
        !__atomic_load_n(&ctx->fast->has_cluster, __ATOMIC_RELAXED))
        return SL_VERDICT_DONE;

    bool validated = sl_frame_ctx_sender_is_validated(ctx);
    uint32_t limit = length_limit(ctx);
    uint32_t sixteenths = validated ? SL_SYNC_SIXTEENTHS : SL_SYNC_SIXTEENTHS_UNVALIDATED;
    uint32_t served = validated ? served_bytes(ctx) : 0;
    sixteenths += __atomic_load_n(&ctx->fast->soft_sixteenths, __ATOMIC_RELAXED);
    if (!sl_frame_ctx_has_room(ctx, limit + served, sixteenths))
        return sl_frame_ctx_drop(ctx, SL_DROP_BANDWIDTH_LIMIT);
    if (!validated && !sl_frame_ctx_may_serve(ctx, limit, SL_CLASS_BULK))
        return SL_VERDICT_DROP;
    return answer(ctx, sl_view_store(ctx->fast->view), limit - SL_HEADER_BYTES - SL_SYNC_BODY_BYTES,
                  validated);
}

enum sl_verdict sl_frame_ctx_answer_state(struct sl_frame_ctx *ctx)
{
    const uint8_t kind = ctx->body.sync.kind;
    const struct sl_store *store = kind < SL_STORE_KINDS ? ctx->fast->stores[kind] : NULL;
    const enum sl_standing standing = sl_frame_ctx_sender(ctx)->standing;
    if (store != NULL && standing == SL_STANDING_KNOWN) {
        ctx->to_engine =
            true; /* the engine probes the member to validate it; the member asks again */
        return SL_VERDICT_DONE;
    }
    if (store == NULL || standing != SL_STANDING_VALIDATED)
        return sl_frame_ctx_drop(ctx, SL_DROP_STATE_REQUEST_REJECTED);
    uint32_t limit = length_limit(ctx);
    uint32_t sixteenths = kind == SL_STORE_POLICIES ? SL_POLICIES_SIXTEENTHS : SL_STATE_SIXTEENTHS;
    if (!sl_frame_ctx_has_room(ctx, limit + served_bytes(ctx), sixteenths))
        return sl_frame_ctx_drop(ctx, SL_DROP_STATE_REQUEST_REJECTED);
    return answer(ctx, store, limit - SL_HEADER_BYTES - SL_SYNC_BODY_BYTES, true);
}
