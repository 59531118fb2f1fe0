/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Fast path for the predicted frame: a PING to this node without news. It uses one comparison with
 * a template instead of a branch per field, and an ACK that is a template too. Any other frame is
 * left unchanged for the stages (stages.h). Both paths must decide alike about predicted frames.
 *
 * These functions work on plain bytes, as act does between open and seal. For each burst:
 * sl_predicted_begin(); sl_predicted_act() for each frame; sl_predicted_end(). Threads as in
 * fast.h.
 */
#include "lib/fastpath/act.h"
#include "lib/fastpath/lane.h"
#include "lib/wire/frame_take.h"
#include "lib/wire/record_prefix.h"

__BEGIN_DECLS

/* Header and body of a PING, and of an ACK. */
#define SL_PREDICTED_BYTES (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES)

/* The bytes that are compared at once. */
typedef uint64_t sl_predicted_chunk __attribute__((vector_size(16)));

/* Owner: one worker. */
struct sl_predicted {
    /* Templates, made anew when one of the values below them changes. */
    uint8_t match[SL_PREDICTED_BYTES]; /* a predicted frame's bytes where `mask` has ones */
    uint8_t mask[SL_PREDICTED_BYTES];
    uint8_t ack[SL_PREDICTED_BYTES]; /* zeros where it repeats the PING's bytes */
    uint64_t view_hash, authority_revision, self_word;
    uint32_t unsettled;
    bool is_made;

    /* State of the current burst. */
    const struct sl_fast *fast;
    struct sl_lane *lane;
    const struct sl_rumor_block *block; /* NULL: there are no rumors */
    uint64_t now_ns;
    uint64_t
        room_bytes; /* bytes that may still be received and sent while the load counts as low */
    /* If there is a block: bytes of all traffic up to which blocks are still sent, and bytes that
     * blocks may still take. */
    uint64_t blocks_load_bytes, blocks_room_bytes;

    /* Counted during the burst. */
    uint64_t frames, received_bytes, sent_bytes, stale_count, settled_count;
};

/* The fields of a matching frame that are needed after the ACK has overwritten it. */
struct sl_predicted_ping {
    uint64_t sender_id;
    uint64_t prober_id;
    uint32_t probe; /* in memory's order, because it is only copied */
    bool is_settled;
};

void sl_predicted_begin(struct sl_predicted *u, const struct sl_fast *fast, struct sl_lane *lane,
                        uint64_t now_ns);

/* Adds the burst's counts to the lane. */
void sl_predicted_end(struct sl_predicted *u);

/* Does the load still count as low with this frame and its ACK? */
static inline bool sl_predicted_has_room(const struct sl_predicted *u, uint32_t length_bytes)
{
    return length_bytes + SL_PREDICTED_BYTES <= u->room_bytes;
}

static inline __attribute__((always_inline)) bool
sl_predicted_matches(const struct sl_predicted *u, const uint8_t *frame, uint32_t length_bytes,
                     struct sl_predicted_ping *ping)
{
    sl_predicted_chunk wrong = {0}, chunk, match, mask;
    for (uint32_t i = 0; i < SL_PREDICTED_BYTES; i += sizeof(chunk)) {
        memcpy(&chunk, frame + i, sizeof(chunk));
        memcpy(&match, u->match + i, sizeof(match));
        memcpy(&mask, u->mask + i, sizeof(mask));
        wrong |= (chunk ^ match) & mask;
    }
    uint64_t counter = sl_be64_load(frame + SL_HEADER_LANE_AT) & SL_COUNTER_MAX;
    uint64_t hash = sl_be64_load(frame + SL_HEADER_VIEW_HASH_AT);
    uint64_t self_id = u->fast->self_id;
    memcpy(&ping->probe, frame + SL_HEADER_PROBE_AT, sizeof(ping->probe));
    ping->sender_id = sl_be64_load(frame + SL_HEADER_SENDER_AT);
    ping->prober_id = sl_be64_load(frame + AT_PROBER);
    ping->is_settled =
        ((sl_be32_load(frame + SL_HEADER_SUMMARY_AT + 4) & SL_UNSETTLED_MASK) | u->unsettled) == 0;
    /* One verdict over all fields, because a jump for each costs more. */
    return ((wrong[0] | wrong[1]) == 0) & (counter != 0) & (ping->sender_id != 0) &
           (ping->sender_id != self_id) & (ping->prober_id != 0) & (ping->prober_id != self_id) &
           (!ping->is_settled | (hash == u->view_hash)) & sl_predicted_has_room(u, length_bytes);
}

/* Returns whether all records behind the body are valid, about members, and stale. */
static inline __attribute__((always_inline)) bool
sl_predicted_are_stale(const struct sl_predicted *u, const uint8_t *at, const uint8_t *end,
                       uint64_t *stale_count)
{
    const struct sl_view *view = u->fast->view;
    const uint64_t self_id = u->fast->self_id;
    uint64_t count = 0;
    uint32_t length;
    uint8_t type;
    uint64_t id, word;
    for (; at < end; at += length, count++) {
        length = sl_record_prefix_read(at, (size_t)(end - at), &type, &id, &word);
        if (__builtin_expect(length == 0, 0))
            return false;
        /* A record is stale if its word is below the held one or, for most types, equal to it. */
        word += SL_RECORDS_NEWS_IF_EQUAL >> type & 1;
        if (__builtin_expect(id == self_id, 0))
            return false;
        if (__builtin_expect(word > sl_view_word(view, id), 0))
            return false;
    }
    *stale_count = count;
    return true;
}

/* Does this peer have the block of rumors already, or is there none for it? *key is set to the key
 * of the peer and the block. */
static inline bool sl_predicted_has_block(const struct sl_predicted *u,
                                          const struct sl_predicted_ping *ping,
                                          const struct sl_endpoint *from, uint64_t *key)
{
    if (u->block == NULL || ping->sender_id != ping->prober_id)
        return true;
    *key = sl_lane_block_key(ping->sender_id, from, u->block->number);
    return u->lane->blocks_sent[*key >> 54] == *key;
}

/* May this peer be sent the whole block? If so, it counts as sent. false: only the stages can
 * decide how much of it may be sent. key: from sl_predicted_has_block(). */
bool sl_predicted_take_block(struct sl_predicted *u, uint64_t sender_id,
                             const struct sl_frame_io *io, uint64_t key);

/* Writes the ACK over the PING, with the block of rumors behind it if that was taken. Returns its
 * length. */
static inline __attribute__((always_inline)) uint32_t
sl_predicted_answer(struct sl_predicted *u, uint8_t *frame, const struct sl_predicted_ping *ping,
                    bool with_block)
{
    for (uint32_t i = 0; i < SL_PREDICTED_BYTES; i += sizeof(sl_predicted_chunk)) {
        sl_predicted_chunk chunk; /* a memcpy of all may become a slow string instruction */
        memcpy(&chunk, u->ack + i, sizeof(chunk));
        memcpy(frame + i, &chunk, sizeof(chunk));
    }
    memcpy(frame + SL_HEADER_PROBE_AT, &ping->probe, sizeof(ping->probe));
    sl_be64_store(frame + AT_PROBER, ping->prober_id);
    if (__builtin_expect(!with_block, 1))
        return SL_PREDICTED_BYTES;
    memcpy(frame + SL_PREDICTED_BYTES, u->block->records, u->block->bytes);
    return SL_PREDICTED_BYTES + u->block->bytes;
}

/* Counts a frame that was answered. */
static inline void sl_predicted_count(struct sl_predicted *u, const struct sl_predicted_ping *ping,
                                      uint32_t received_bytes, uint32_t sent_bytes,
                                      uint64_t stale_count)
{
    uint64_t bytes = received_bytes + sent_bytes;
    u->room_bytes = u->room_bytes > bytes ? u->room_bytes - bytes : 0;
    u->frames++;
    u->received_bytes += received_bytes;
    u->sent_bytes += sent_bytes;
    u->stale_count += stale_count;
    u->settled_count += ping->is_settled;
}

/**
 * Reply to an admitted and opened frame, in place, if it is a predicted PING.
 *
 * @return
 *   False if the frame is unchanged and must go to sl_fast_act().
 */
static inline bool sl_predicted_act(struct sl_predicted *u, struct sl_frame *frame)
{
    struct sl_frame_io *io = frame->io;
    struct sl_predicted_ping ping;
    const uint32_t length_bytes = io->length_bytes;
    uint64_t key, stale_count;
    if (frame->header.type != SL_FRAME_PING || length_bytes < SL_PREDICTED_BYTES ||
        !sl_predicted_matches(u, io->bytes, length_bytes, &ping) ||
        !sl_predicted_are_stale(u, io->bytes + SL_PREDICTED_BYTES, io->bytes + length_bytes,
                                &stale_count))
        return false;
    const bool with_block = !sl_predicted_has_block(u, &ping, &io->from, &key);
    if (__builtin_expect(with_block, 0) && !sl_predicted_take_block(u, ping.sender_id, io, key))
        return false;
    io->length_bytes = sl_predicted_answer(u, io->bytes, &ping, with_block);
    io->to_engine = false;
    sl_predicted_count(u, &ping, length_bytes, io->length_bytes, stale_count);
    frame->verdict = SL_VERDICT_ANSWER;
    return true;
}

__END_DECLS
