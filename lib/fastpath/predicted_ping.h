/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Header prediction for the most common frame: a PING to this node with no new records. One masked
 * comparison with a template replaces the per-field branches, and the ACK is copied from another
 * template. Other frames fall through unchanged to sl_fast_act_on_frame(), which must treat
 * predicted frames identically.
 *
 * This runs on a worker, between decryption and encryption. For each burst, call
 * sl_predicted_begin_burst(), sl_predicted_try_reply() on each frame, and sl_predicted_end_burst().
 */
#include "lib/fastpath/act.h"
#include "lib/fastpath/lane.h"
#include "lib/wire/frame_parse.h"
#include "lib/wire/record_prefix.h"

__BEGIN_DECLS

/* Header and body of a PING, and of an ACK. */
#define SL_PREDICTED_BYTES (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES)

/* A 16-byte SIMD vector, the unit in which frames are compared with the template. */
typedef uint64_t sl_predicted_chunk __attribute__((vector_size(16)));

/* Per-worker state. */
struct sl_predicted {
    /* Templates, rebuilt when one of the cached values below changes. */
    uint8_t match[SL_PREDICTED_BYTES]; /* expected bytes of the PING, where `mask` has ones */
    uint8_t mask[SL_PREDICTED_BYTES];
    uint8_t ack[SL_PREDICTED_BYTES]; /* the ACK, with zeros in fields copied from the PING */
    uint64_t view_hash, authority_revision, self_word;
    uint32_t unsettled;
    bool has_templates;

    /* State of the current burst. */
    const struct sl_fast *fast;
    struct sl_lane *lane;
    const struct sl_rumor_block *block; /* NULL if there are no rumors */
    uint64_t now_ns;
    uint64_t budget_bytes; /* RX and TX bytes left until the load exceeds the LOW_LOAD threshold */
    /*
     * Bytes of total traffic, and of piggybacked gossip, that may still pass before ACKs stop
     * carrying gossip. Valid only if `block` is set.
     */
    uint64_t blocks_load_bytes, piggyback_quota_bytes;

    /* Counted during the burst. */
    uint64_t frames, received_bytes, sent_bytes, stale_count, settled_count;
};

/* The fields of a matching frame that are needed after the ACK has overwritten it. */
struct sl_predicted_ping {
    uint64_t sender_id;
    uint64_t prober_id;
    uint32_t probe; /* kept in network byte order */
    bool is_settled;
};

void sl_predicted_begin_burst(struct sl_predicted *predictor, const struct sl_fast *fast,
                              struct sl_lane *lane, uint64_t now_ns);

/* Adds the burst's counts to the lane. */
void sl_predicted_end_burst(struct sl_predicted *predictor);

/* Return true if traffic stays within the LOW_LOAD threshold after this PING and its ACK. */
static inline bool sl_predicted_has_budget(const struct sl_predicted *predictor,
                                           uint32_t length_bytes)
{
    return length_bytes + SL_PREDICTED_BYTES <= predictor->budget_bytes;
}

static inline __attribute__((always_inline)) bool
sl_predicted_matches_template(const struct sl_predicted *predictor, const uint8_t *frame,
                              uint32_t length_bytes, struct sl_predicted_ping *ping)
{
    sl_predicted_chunk mismatch = {0}, chunk, match, mask;
    for (uint32_t i = 0; i < SL_PREDICTED_BYTES; i += sizeof(chunk)) {
        memcpy(&chunk, frame + i, sizeof(chunk));
        memcpy(&match, predictor->match + i, sizeof(match));
        memcpy(&mask, predictor->mask + i, sizeof(mask));
        mismatch |= (chunk ^ match) & mask;
    }
    uint64_t counter = sl_be64_load(frame + SL_HEADER_LANE_AT) & SL_COUNTER_MAX;
    uint64_t hash = sl_be64_load(frame + SL_HEADER_VIEW_HASH_AT);
    uint64_t self_id = predictor->fast->self_id;
    memcpy(&ping->probe, frame + SL_HEADER_PROBE_AT, sizeof(ping->probe));
    ping->sender_id = sl_be64_load(frame + SL_HEADER_SENDER_AT);
    ping->prober_id = sl_be64_load(frame + AT_PROBER);
    ping->is_settled = ((sl_be32_load(frame + SL_HEADER_SUMMARY_AT + 4) & SL_UNSETTLED_MASK) |
                        predictor->unsettled) == 0;
    /* Use bitwise AND to avoid a branch per field. */
    return ((mismatch[0] | mismatch[1]) == 0) & (counter != 0) & (ping->sender_id != 0) &
           (ping->sender_id != self_id) & (ping->prober_id != 0) & (ping->prober_id != self_id) &
           (!ping->is_settled | (hash == predictor->view_hash)) &
           sl_predicted_has_budget(predictor, length_bytes);
}

/* Return true if all records are well-formed, stale membership records. */
static inline __attribute__((always_inline)) bool
sl_predicted_records_are_stale(const struct sl_predicted *predictor, const uint8_t *at,
                               const uint8_t *end, uint64_t *stale_count)
{
    const struct sl_view *view = predictor->fast->view;
    const uint64_t self_id = predictor->fast->self_id;
    uint64_t count = 0;
    uint32_t length;
    uint8_t type;
    uint64_t id, word;
    for (; at < end; at += length, count++) {
        length = sl_record_prefix_read(at, (size_t)(end - at), &type, &id, &word);
        if (__builtin_expect(length == 0, 0))
            return false;
        /* A record is stale if its state word is below the stored one or, for most types, equal. */
        word += SL_RECORDS_UPDATE_IF_EQUAL >> type & 1;
        if (__builtin_expect(id == self_id, 0))
            return false;
        if (__builtin_expect(word > sl_view_word(view, id), 0))
            return false;
    }
    *stale_count = count;
    return true;
}

/*
 * Return true if there are no rumors to piggyback for this peer. Otherwise, set *key for
 * sl_predicted_reserve_rumor_block().
 */
static inline bool sl_predicted_peer_has_rumor_block(const struct sl_predicted *predictor,
                                                     const struct sl_predicted_ping *ping,
                                                     const struct sl_endpoint *from, uint64_t *key)
{
    if (predictor->block == NULL || ping->sender_id != ping->prober_id)
        return true;
    *key = sl_lane_sent_block_hash(ping->sender_id, from, predictor->block->number);
    return predictor->lane->blocks_sent[*key >> 54] == *key;
}

/*
 * Reserve bandwidth for the whole rumor block and mark it as sent. Return false if it does not fit,
 * in which case sl_fast_act_on_frame() must handle the frame.
 */
bool sl_predicted_reserve_rumor_block(struct sl_predicted *predictor, uint64_t sender_id,
                                      const struct sl_frame_io *io, uint64_t key);

/* Overwrite the PING with the ACK, optionally followed by the rumor block. Return the length. */
static inline __attribute__((always_inline)) uint32_t
sl_predicted_write_ack(struct sl_predicted *predictor, uint8_t *frame,
                       const struct sl_predicted_ping *ping, bool with_block)
{
    for (uint32_t i = 0; i < SL_PREDICTED_BYTES; i += sizeof(sl_predicted_chunk)) {
        /* Copy in chunks, because a single memcpy() may compile to a slow string instruction. */
        sl_predicted_chunk chunk;
        memcpy(&chunk, predictor->ack + i, sizeof(chunk));
        memcpy(frame + i, &chunk, sizeof(chunk));
    }
    memcpy(frame + SL_HEADER_PROBE_AT, &ping->probe, sizeof(ping->probe));
    sl_be64_store(frame + AT_PROBER, ping->prober_id);
    if (__builtin_expect(!with_block, 1))
        return SL_PREDICTED_BYTES;
    memcpy(frame + SL_PREDICTED_BYTES, predictor->block->records, predictor->block->bytes);
    return SL_PREDICTED_BYTES + predictor->block->bytes;
}

static inline void sl_predicted_account_reply(struct sl_predicted *predictor,
                                              const struct sl_predicted_ping *ping,
                                              uint32_t received_bytes, uint32_t sent_bytes,
                                              uint64_t stale_count)
{
    uint64_t bytes = received_bytes + sent_bytes;
    predictor->budget_bytes = predictor->budget_bytes > bytes ? predictor->budget_bytes - bytes : 0;
    predictor->frames++;
    predictor->received_bytes += received_bytes;
    predictor->sent_bytes += sent_bytes;
    predictor->stale_count += stale_count;
    predictor->settled_count += ping->is_settled;
}

/**
 * Reply to an admitted and opened frame, in place, if it is a predicted PING.
 *
 * @return
 *   False if the frame is unchanged and must go to sl_fast_act_on_frame().
 */
static inline bool sl_predicted_try_reply(struct sl_predicted *predictor, struct sl_frame *frame)
{
    struct sl_frame_io *io = frame->io;
    struct sl_predicted_ping ping;
    const uint32_t length_bytes = io->length_bytes;
    uint64_t key, stale_count;
    if (frame->header.type != SL_FRAME_PING || length_bytes < SL_PREDICTED_BYTES ||
        !sl_predicted_matches_template(predictor, io->bytes, length_bytes, &ping) ||
        !sl_predicted_records_are_stale(predictor, io->bytes + SL_PREDICTED_BYTES,
                                        io->bytes + length_bytes, &stale_count))
        return false;
    const bool with_block = !sl_predicted_peer_has_rumor_block(predictor, &ping, &io->from, &key);
    if (__builtin_expect(with_block, 0) &&
        !sl_predicted_reserve_rumor_block(predictor, ping.sender_id, io, key))
        return false;
    io->length_bytes = sl_predicted_write_ack(predictor, io->bytes, &ping, with_block);
    io->to_engine = false;
    sl_predicted_account_reply(predictor, &ping, length_bytes, io->length_bytes, stale_count);
    frame->verdict = SL_VERDICT_REPLY;
    return true;
}

__END_DECLS
