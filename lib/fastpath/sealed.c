/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/crypto/seal/key_epoch.h"
#include "lib/crypto/seal/seal.h"
#include "lib/fastpath/frame_ctx_private.h"
#include "lib/fastpath/sealed_private.h"
#include "lib/wire/frame_parse.h"
#include "lib/wire/input.h"

/* ---- Recovery from counter rollback ---- */

#define OLD_COUNTER_INTERVAL_NS (10 * SL_MILLISECOND_NS)
/*
 * Maximum number of frames from old key epochs that a lane decrypts per OLD_COUNTER_INTERVAL_NS, so
 * that it can warn their senders with an OLD_COUNTER reply. At most one reply is sent per interval,
 * but several frames are tried because some are too short to be answered.
 */
#define OLD_EPOCH_BUDGET        8
/*
 * Period of the per-sender quota for decrypting frames from old key epochs. It is long enough to
 * keep one sender well below the lane's budget.
 */
#define OLD_QUOTA_PERIOD_NS     (10 * OLD_COUNTER_INTERVAL_NS)

static inline void refill_old_epoch_budget(const struct sl_fast *fast, struct sl_lane *lane,
                                           uint64_t now_ns)
{
    if (now_ns - lane->old_epoch_refill_ns < OLD_COUNTER_INTERVAL_NS)
        return;
    lane->old_epoch_refill_ns = now_ns;
    lane->seal->old_frame_budget = OLD_EPOCH_BUDGET;
    lane->seal->old_period = (uint32_t)(now_ns / OLD_QUOTA_PERIOD_NS);
    lane->seal->rx_sas.now_s = lane->seal->pair_rx_sas.now_s =
        sl_word_generation(__atomic_load_n(&fast->word_max, __ATOMIC_RELAXED)) -
        SL_GENERATION_AHEAD_S;
}

/*
 * Tell the sender of an authentic but outdated frame the highest counter seen from it. Its clock or
 * memory may have been rolled back, or another node may have used its name. The frame could also be
 * a replay, so replies are rate-limited and charged to the budget for unvalidated senders.
 */
static void reply_old_counter(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                              struct sl_frame *frame, uint64_t newest)
{
    const uint32_t bytes = sl_frame_records_offset(SL_FRAME_OLD_COUNTER);
    const uint8_t type = frame->header.type;
    const uint64_t sender_id = frame->header.sender_id;
    const uint8_t lane_id = frame->header.lane & SL_LANE_NUMBER_MASK;
    bool reply_fits =
        type == SL_FRAME_PING || type == SL_FRAME_ACK || type == SL_FRAME_SYNC_REQUEST;
    /*
     * If pair keys are enabled, reply to outdated gossip frames too. Probes then use separate
     * counters, so they keep working and would not reveal that the sender's gossip is being
     * dropped.
     */
    if (lane->seal->node->pairs != NULL && sl_frame_is_gossip(type))
        reply_fits = frame->io->length_bytes >= bytes;
    if (!reply_fits || newest == 0 || sender_id == fast->self_id ||
        now_ns - lane->old_counter_sent_ns < OLD_COUNTER_INTERVAL_NS)
        return;
    struct sl_frame_ctx ctx = {.fast = fast,
                               .lane = lane,
                               .frame = frame,
                               .io = frame->io,
                               .own = fast->summary,
                               .now_ns = now_ns,
                               .received_bytes = frame->io->length_bytes};
    if (!sl_frame_ctx_charge_unvalidated(&ctx, bytes, SL_CLASS_PROBE))
        return;
    lane->old_counter_sent_ns = now_ns;
    const struct sl_old_counter_body body = {sender_id, (uint64_t)lane_id << 56 | newest};
    sl_old_counter_body_write(frame->io->bytes, &body);
    frame->verdict = sl_frame_ctx_reply(&ctx, SL_FRAME_OLD_COUNTER, bytes, SL_CLASS_PROBE);
}

/* Members' clocks usually differ by less than this. */
#define CLOCK_SKEW_S 60

/*
 * Handle a peer's report that this node's TX counter is outdated. Any holder of the cluster key can
 * send one, so advance the counter only to values that all members accept, even if their clocks are
 * behind.
 */
static void handle_old_counter(const struct sl_fast *fast, const struct sl_lane *lane,
                               const uint8_t *frame)
{
    struct sl_old_counter_body body;
    sl_old_counter_body_read(frame, &body);
    if (body.member_id != fast->self_id)
        return;
    const uint64_t tag = sl_be64_load(frame + AT_TAG);
    const uint64_t from_s = sl_key_number_from_counter(body.lane_counter & SL_COUNTER_MAX) + 1ull;
    const uint64_t max_s = sl_word_generation(__atomic_load_n(&fast->word_max, __ATOMIC_RELAXED));
    if (from_s + CLOCK_SKEW_S <= max_s)
        sl_key_epoch_handle_old_counter(lane->seal->node, body.lane_counter, (uint32_t)from_s, tag);
    else
        sl_key_epoch_handle_excessive_counter(lane->seal->node, body.lane_counter,
                                              lane->seal->rx_sas.now_s, tag);
}

/* ---- Open (decryption) stage ---- */

/* Check the per-sender quota before spending time on decryption. */
static inline bool exceeds_sender_quota(const struct sl_fast *fast, struct sl_lane *lane,
                                        uint64_t now_ns, const struct sl_header *header)
{
    return header->type > SL_FRAME_PING_REQ && header->type != SL_FRAME_OLD_COUNTER &&
           sl_sender_quota_is_exceeded(&lane->shares, sl_sender_quota_key(header), now_ns,
                                       __atomic_load_n(&fast->bandwidth_limit, __ATOMIC_RELAXED));
}

__attribute__((noinline)) void sl_sealed_count_unknown_key(const struct sl_fast *fast,
                                                           struct sl_lane *lane,
                                                           const struct sl_frame *frame)
{
    const uint32_t count = __atomic_load_n(&fast->seed_count, __ATOMIC_RELAXED);
    const uint32_t hash = sl_seed_hash(&frame->io->from);
    bool is_seed = false;
    for (uint32_t i = 0; i < count; i++)
        is_seed |= __atomic_load_n(&fast->seed_hashes[i], __ATOMIC_RELAXED) == hash;
    sl_counter_add(&lane->counters->seed_key_unknown, is_seed);
}

static void reject_frame(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                         struct sl_frame *frame, const struct sl_sealed *sealed)
{
    const enum sl_drop reason = sealed->drop_reason;
    sl_frame_drop(lane, frame, reason);
    if (reason == SL_DROP_KEY_UNKNOWN)
        sl_sealed_count_unknown_key(fast, lane, frame);
    if (reason == SL_DROP_OLD_KEY_EPOCH || reason == SL_DROP_REPLAYED || reason == SL_DROP_TOO_LATE)
        reply_old_counter(fast, lane, now_ns, frame, sealed->newest);
}

static void open_batch(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                       struct sl_frame *frames, uint32_t count)
{
    struct sl_sealed sealed[SL_SEAL_BURST_MAX];
    struct sl_frame *batch[SL_SEAL_BURST_MAX];
    uint32_t batch_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (frames[i].verdict == SL_VERDICT_DROP)
            continue;
        if (__builtin_expect(exceeds_sender_quota(fast, lane, now_ns, &frames[i].header), 0)) {
            sl_frame_drop(lane, &frames[i], SL_DROP_SENDER_RATE_LIMIT);
            continue;
        }
        sealed[batch_count].frame = frames[i].io->bytes;
        sealed[batch_count].length_bytes = frames[i].io->length_bytes;
        sealed[batch_count].header = &frames[i].header;
        batch[batch_count++] = &frames[i];
    }
    sl_seal_decrypt_burst(lane->seal, sealed, batch_count);
    for (uint32_t i = 0; i < batch_count; i++) {
        if (__builtin_expect(sealed[i].drop_reason != SL_DROP_COUNT, 0)) {
            reject_frame(fast, lane, now_ns, batch[i], &sealed[i]);
        } else if (__builtin_expect(batch[i]->header.type == SL_FRAME_OLD_COUNTER, 0)) {
            handle_old_counter(fast, lane, batch[i]->io->bytes);
            batch[i]->verdict = SL_VERDICT_DROP;
        }
    }
}

void sl_sealed_decrypt_burst(const struct sl_fast *fast, struct sl_lane *lane, uint64_t now_ns,
                             struct sl_frame *frames, uint32_t count)
{
    refill_old_epoch_budget(fast, lane, now_ns);
    for (uint32_t at = 0; at < count; at += SL_SEAL_BURST_MAX)
        open_batch(fast, lane, now_ns, frames + at, SL_MIN(count - at, SL_SEAL_BURST_MAX));
}

void sl_sealed_mark_key_type(const struct sl_seal *seal, struct sl_input *input)
{
    if (seal->node->pairs != NULL)
        input->used_cluster_key = (input->header.lane & SL_LANE_PAIR) == 0;
}

/* ---- Seal (encryption) stage ---- */

static inline bool uses_pair_key(const struct sl_header *header)
{
    return (header->lane & SL_LANE_PAIR) != 0;
}

static bool accepts_either_key(const struct sl_header *header)
{
    return (header->probe & SL_PROBE_HAS_PAIR_KEY) != 0;
}

/*
 * Return true if the response may use a pair key although the request used the cluster key. An
 * attacker could have forged the request to collect authentic replies, so such ACKs are marked with
 * SL_PROBE_HAS_PAIR_KEY. A SYNC needs no mark, because it is not evidence of liveness.
 */
static bool may_use_pair_key(const struct sl_lane *lane, const struct sl_frame *frame)
{
    const struct sl_header *from = &frame->header;
    if (from->type == SL_FRAME_SYNC_REQUEST)
        return sl_seal_peer_has_pair_key(lane->seal, from->sender_id, from->boot_salt);
    return (from->type == SL_FRAME_PING && accepts_either_key(from)) ||
           (from->type == SL_FRAME_PING_REQ && frame->verdict == SL_VERDICT_RELAY);
}

/* Return the member whose pair key should encrypt the response, or 0 for the cluster key. */
static inline uint64_t select_pair_key_peer(const struct sl_lane *lane,
                                            const struct sl_frame *frame)
{
    uint8_t *bytes = frame->io->bytes;
    const bool is_paired = uses_pair_key(&frame->header);
    if (!is_paired && !may_use_pair_key(lane, frame))
        return 0;
    if (frame->verdict != SL_VERDICT_RELAY)
        return frame->header.sender_id;
    /*
     * The PING_REQ used the cluster key, so the relayed PING does too. The flag lets the target
     * reply with the pair key; see lib/gossip/detect/reply_auth.h.
     */
    if (!is_paired && bytes[SL_HEADER_TYPE_AT] == SL_FRAME_PING)
        sl_probe_set_pair_key_flag(bytes, true);
    return frame->relay_id;
}

static void seal_batch(struct sl_lane *lane, struct sl_frame *frames, uint32_t count)
{
    const bool has_pairs = lane->seal->node->pairs != NULL;
    struct sl_sealed sealed[SL_SEAL_BURST_MAX];
    uint32_t batch_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct sl_frame *f = &frames[i];
        if (!sl_frame_needs_tx(f))
            continue;
        const struct sl_endpoint *to = f->verdict == SL_VERDICT_RELAY ? &f->io->to : &f->io->from;
        sealed[batch_count].frame = f->io->bytes;
        sealed[batch_count].length_bytes = f->io->length_bytes;
        sealed[batch_count].plane = to->plane != 0;
        sealed[batch_count++].to_id = has_pairs ? select_pair_key_peer(lane, f) : 0;
    }
    sl_seal_encrypt_burst(lane->seal, sealed, batch_count);
}

void sl_sealed_encrypt_burst(struct sl_lane *lane, struct sl_frame *frames, uint32_t count)
{
    for (uint32_t at = 0; at < count; at += SL_SEAL_BURST_MAX)
        seal_batch(lane, frames + at, SL_MIN(count - at, SL_SEAL_BURST_MAX));
}
