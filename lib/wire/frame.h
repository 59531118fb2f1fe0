/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The frame: one datagram, a fixed 72 byte header, a body fixed by the type, then records. WIRE.md
 * defines the format. Everything is in network byte order on the wire and in host order here. Pure
 * functions, any thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/base/bytes.h"

__BEGIN_DECLS

#define SL_WIRE_VERSION           1
#define SL_HEADER_BYTES           72
/* Length of a PING_REQ whose asker may not be validated to the helper. It equals the length of both
 * answers together. */
#define SL_PING_REQ_PADDED_BYTES  (2 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))
#define SL_PROBE_BODY_BYTES       24
#define SL_SYNC_BODY_BYTES        32
/** Space that the longest record leaves in a frame, so a future suite can have a longer tag. */
#define SL_FRAME_RESERVE_BYTES    16
/** The longest record is this much shorter than the longest frame. */
#define SL_FRAME_OVERHEAD_BYTES   (SL_HEADER_BYTES + SL_SYNC_BODY_BYTES + SL_FRAME_RESERVE_BYTES)
#define SL_OLD_COUNTER_BODY_BYTES 16

/* The one list of frame types: number, name, body, class of its traffic, what the engine does with
 * it once its records are merged. An older node refuses a frame of a later type. */
#define SL_FRAME_TYPES(X)                                                                       \
    X(1, PING, PROBE, PROBE, sl_refute_ping)           /* asks whether the target is alive */   \
    X(2, ACK, PROBE, PROBE, take_ack)                  /* the target's answer */                \
    X(3, NACK, PROBE, PROBE, sl_probe_helper_heard)    /* a helper's receipt for a PING_REQ */  \
    X(4, PING_REQ, PROBE, PROBE, sl_probe_handle_nack) /* asks a helper to probe the target */  \
    X(5, GOSSIP, NONE, MEMBERSHIP, NULL)               /* records */                            \
    X(6, SYNC_REQUEST, SYNC, BULK, NULL)   /* asks what the receiver holds in a range of ids */ \
    X(7, SYNC, SYNC, BULK, sl_join_answer) /* the answer to a SYNC_REQUEST */                   \
    X(8, PULL, NONE, MEMBERSHIP, NULL)     /* records, and a request for news */                \
    X(9, STATE_REQUEST, SYNC, BULK, sl_sync_state_asked) /* a SYNC_REQUEST for other state */   \
    X(10, STATE, SYNC, BULK, sl_sync_answer)             /* the answer to a STATE_REQUEST */    \
    X(11, OLD_COUNTER, OLD_COUNTER, PROBE, NULL) /* a sealed frame had a counter of the past */

enum sl_frame_type {
#define SL_FRAME_ENUM(number, name, ...) SL_FRAME_##name = number,
    SL_FRAME_TYPES(SL_FRAME_ENUM)
#undef SL_FRAME_ENUM
        SL_FRAME_TYPE_END
};

/* Offsets of the fields that an answer rewrites in place; the others are in frame_take.h. */
#define SL_HEADER_TYPE_AT      1
#define SL_HEADER_SENDER_AT    8
#define SL_HEADER_SALT_AT      16
#define SL_HEADER_LANE_AT      24 /* lane | counter */
#define SL_HEADER_KEY_AT       32 /* key id, check */
#define SL_HEADER_PROBE_AT     36
#define SL_HEADER_SUMMARY_AT   56 /* authority revision | unsettled; encrypted from here on */
#define SL_HEADER_VIEW_HASH_AT 64
#define SL_PROBE_WORD_AT       88 /* the only field of a probe's body that an ACK rewrites */
#define SL_COUNTER_MAX         ((1ull << 56) - 1)

/* In the lane of a frame that is sealed for one member, by a key that only the two have. */
#define SL_LANE_PAIR    0x80
/* In `probe` of a PING under the group key, and so of its answer: the sender also has the key of
 * the pair, so the answer may use that key. In a PING_REQ: the helper is to set this bit in its
 * PING. */
#define SL_PROBE_EITHER 0x80000000u

#define SL_UNSETTLED_BITS    24
#define SL_UNSETTLED_MASK    ((1u << SL_UNSETTLED_BITS) - 1)
/* In `unsettled`: the sender still pulls its view, so it may know a part of the members only. */
#define SL_UNSETTLED_JOINING (1u << (SL_UNSETTLED_BITS - 1))

struct sl_header {
    uint8_t type;  /* enum sl_frame_type */
    uint8_t suite; /* enum sl_suite (aead.h); 0 = not sealed */
    uint32_t cluster_id;
    uint64_t sender_id;
    uint64_t
        boot_salt;    /* random per life of the sender, so that replay windows can distinguish its
                         lives; sealing combines it with the salt of lib/crypto/seal/key_epoch.h */
    uint16_t key_id;  /* 0 = not sealed */
    uint8_t lane;     /* the sender's TX queue, and SL_LANE_PAIR */
    uint64_t counter; /* 56 bits, per lane, from 1 */
    uint32_t probe;   /* probe or sync session number; echoed by answers; 0 = none */
    /* The summary of the sender's view. In a sealed frame it is encrypted, like body and records.
     */
    uint32_t unsettled; /* changes in the sender's view that are younger than the spread time, and
                           SL_UNSETTLED_JOINING */
    uint64_t view_hash; /* sum of item hashes of the sender's live members */
    uint64_t authority_revision; /* 40 bits: greatest of the hard facts held; 0 = none */
};

/* Body of PING, ACK, NACK and PING_REQ: one shape, so that each is made from another in place. */
struct sl_probe_body {
    uint64_t target_id;   /* the probed member */
    uint64_t prober_id;   /* the member that started the probe */
    uint64_t target_word; /* PING, PING_REQ, NACK: the target's word as the prober holds it, so that
                             an accused member learns it at once. ACK: the target's own word. If
                             prober and target are equal (two nodes of one name), it is the word
                             with which the target's life began */
};

/* Body of SYNC_REQUEST and SYNC, which are about members, and of STATE_REQUEST and STATE, which are
   about another kind of state. Ranges are inclusive at both ends. */
struct sl_sync_body {
    uint64_t first_id; /* SYNC: as asked */
    uint64_t last_id;  /* SYNC: the last id covered; less than asked if the frame was full */
    uint64_t salt; /* salts the hashes in a comparison (digest.h); 0: no comparison, a SYNC_REQUEST
                      pulls all records of the range */
    uint32_t live_count; /* live items in the sender's whole store */
    uint32_t most_bytes; /* longest frame that may answer this one; 0: any. Smaller values than
                            SL_FRAME_BYTES_MIN count as that minimum */
    uint8_t kind;        /* the store: not 0 in STATE_REQUEST and STATE; else 0, the view */
};

/* Flag in `most_bytes` of a SYNC_REQUEST: a standalone receiver must not reply. */
#define SL_SYNC_SKIP_STANDALONE (1u << 31)
/* Flag in the same field: the receiver is one of the sender's seeds. */
#define SL_SYNC_TO_SEED         (1u << 30)
#define SL_SYNC_FLAGS           (SL_SYNC_SKIP_STANDALONE | SL_SYNC_TO_SEED)

static inline bool sl_frame_is_seed_query(uint8_t type, const struct sl_sync_body *body)
{
    return type == SL_FRAME_SYNC_REQUEST && (body->most_bytes & SL_SYNC_TO_SEED) != 0;
}

/* Body of OLD_COUNTER. */
struct sl_old_counter_body {
    uint64_t member_id;    /* the sender of the refused frame */
    uint64_t lane_counter; /* its lane, and the greatest counter that was accepted from there */
};

/* Why a frame or record was refused; each is a drop counter (see counters.h). */
enum sl_wire_error {
    SL_WIRE_OK = 0,
    SL_WIRE_SHORT, /* ends before what its type needs */
    SL_WIRE_VERSION_UNKNOWN,
    SL_WIRE_TYPE_UNKNOWN,
    SL_WIRE_FLAGS_UNKNOWN,
    SL_WIRE_FIELD_BAD,  /* a forbidden value: zero id, zero counter, generation too high, ... */
    SL_WIRE_RECORD_BAD, /* a record overruns the frame, has a wrong length or a forbidden value */
};

/* Checks length, version, type and flags, reads the header, and checks every field of header and
   body that has a forbidden value. The length must cover the type's body as well. A sealed frame is
   refused as SL_WIRE_FLAGS_UNKNOWN. After an error, *out is undefined. */
enum sl_wire_error sl_header_read(const uint8_t *frame, uint32_t length_bytes,
                                  struct sl_header *out);

/* Writes all SL_HEADER_BYTES (tag zeroed). */
void sl_header_write(uint8_t *frame, const struct sl_header *header);

/* Sets lane and counter (1..SL_COUNTER_MAX) in a written frame, because only the sending queue
 * knows them. */
static inline void sl_header_stamp(uint8_t *frame, uint8_t lane, uint64_t counter)
{
    sl_be64_store(frame + SL_HEADER_LANE_AT, (uint64_t)lane << 56 | counter);
}

static inline void sl_header_write_summary(uint8_t *frame, const struct sl_header *header)
{
    sl_be64_store(frame + SL_HEADER_SUMMARY_AT, header->authority_revision << SL_UNSETTLED_BITS |
                                                    (header->unsettled & SL_UNSETTLED_MASK));
    sl_be64_store(frame + SL_HEADER_VIEW_HASH_AT, header->view_hash);
}

/* Rewrites a received frame's header in place for a reply. Lane and counter are left to the sending
   queue. The probe number stays, and so do key id, check and tag, which are zero in an unsealed
   frame. Stores whole aligned words, because the checksum loads words next and the CPU forwards
   only from a store that covers the load. */
static inline void sl_header_turn(uint8_t *frame, const struct sl_header *mine)
{
    sl_be64_store(frame,
                  (uint64_t)SL_WIRE_VERSION << 56 | (uint64_t)mine->type << 48 | mine->cluster_id);
    sl_be64_store(frame + SL_HEADER_SENDER_AT, mine->sender_id);
    sl_be64_store(frame + SL_HEADER_SALT_AT, mine->boot_salt);
    sl_header_write_summary(frame, mine);
}

static inline bool sl_probe_is_either(const uint8_t *frame)
{
    return (sl_be32_load(frame + SL_HEADER_PROBE_AT) & SL_PROBE_EITHER) != 0;
}

/* Says in a written PING whether its sender has the key of the pair: SL_PROBE_EITHER. */
static inline void sl_probe_set_either(uint8_t *frame, bool has_key)
{
    uint32_t probe = sl_be32_load(frame + SL_HEADER_PROBE_AT) & ~SL_PROBE_EITHER;
    sl_be32_store(frame + SL_HEADER_PROBE_AT, probe | (has_key ? SL_PROBE_EITHER : 0));
}

/* Frames of this type have no body. */
static inline bool sl_frame_is_gossip(uint8_t type)
{
    return type == SL_FRAME_GOSSIP || type == SL_FRAME_PULL;
}

/* First byte after header and body of this type. */
static inline uint32_t sl_frame_records_at(uint8_t type)
{
    if (type <= SL_FRAME_PING_REQ)
        return SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    if (sl_frame_is_gossip(type))
        return SL_HEADER_BYTES;
    return SL_HEADER_BYTES +
           (type == SL_FRAME_OLD_COUNTER ? SL_OLD_COUNTER_BODY_BYTES : SL_SYNC_BODY_BYTES);
}

static inline bool sl_frame_is_state(uint8_t type)
{
    return type == SL_FRAME_STATE_REQUEST || type == SL_FRAME_STATE;
}

/* Checks a body that was read. */
static inline bool sl_sync_body_is_good(const struct sl_sync_body *body, uint8_t type)
{
    bool is_whole = !sl_frame_is_state(type) ||
                    (body->kind != 0 && body->salt != 0 && body->most_bytes <= UINT16_MAX);
    return is_whole && body->first_id <= body->last_id;
}

/* The bodies of a frame that sl_header_read() accepted, or of one being written. */
void sl_probe_body_read(const uint8_t *frame, struct sl_probe_body *out);
void sl_probe_body_write(uint8_t *frame, const struct sl_probe_body *body);
void sl_sync_body_read(const uint8_t *frame, struct sl_sync_body *out);
void sl_sync_body_write(uint8_t *frame, const struct sl_sync_body *body);
void sl_old_counter_body_read(const uint8_t *frame, struct sl_old_counter_body *out);
void sl_old_counter_body_write(uint8_t *frame, const struct sl_old_counter_body *body);

__END_DECLS
