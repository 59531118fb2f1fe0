/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Frame codec. A frame is one UDP payload: a 72-byte header, a fixed-size body that depends on the
 * type, and then records. WIRE.md defines the format. The structs here use host byte order. All
 * functions are pure.
 */
#include <stdint.h>

#include "lib/base/bytes.h"

__BEGIN_DECLS

#define SL_WIRE_VERSION           1
#define SL_HEADER_BYTES           72
/*
 * Length of a padded PING_REQ. The relaying member may send an unvalidated requester only as many
 * bytes as it received (anti-amplification), so the request must be as long as the NACK and the ACK
 * together.
 */
#define SL_PING_REQ_PADDED_BYTES  (2 * (SL_HEADER_BYTES + SL_PROBE_BODY_BYTES))
#define SL_PROBE_BODY_BYTES       24
#define SL_SYNC_BODY_BYTES        32
/**
 * Bytes left unused in a frame with the longest record, so that a future cipher suite can have a
 * longer authentication tag.
 */
#define SL_FRAME_RESERVE_BYTES    16
/** Difference between the maximum frame length and the maximum record length. */
#define SL_FRAME_OVERHEAD_BYTES   (SL_HEADER_BYTES + SL_SYNC_BODY_BYTES + SL_FRAME_RESERVE_BYTES)
#define SL_OLD_COUNTER_BODY_BYTES 16

/*
 * Frame types. The columns are the number, name, body, traffic class, and the engine handler that
 * runs after the records are merged. Nodes drop frames of unknown types.
 */
#define SL_FRAME_TYPES(X)                                                                          \
    X(1, PING, PROBE, PROBE, sl_refute_handle_ping)        /* liveness probe */                    \
    X(2, ACK, PROBE, PROBE, consume_ack)                   /* reply to a PING */                   \
    X(3, NACK, PROBE, PROBE, sl_probe_handle_helper_nack)  /* helper confirms a PING_REQ */        \
    X(4, PING_REQ, PROBE, PROBE, sl_probe_handle_ping_req) /* indirect probe request */            \
    X(5, GOSSIP, NONE, MEMBERSHIP, NULL)                   /* records */                           \
    X(6, SYNC_REQUEST, SYNC, BULK, NULL)        /* pull or compare a range of member IDs */        \
    X(7, SYNC, SYNC, BULK, sl_join_handle_sync) /* reply to a SYNC_REQUEST */                      \
    X(8, PULL, NONE, MEMBERSHIP, NULL)          /* records, and a request for updates */           \
    X(9, STATE_REQUEST, SYNC, BULK, sl_sync_handle_state_request) /* compare a non-member store */ \
    X(10, STATE, SYNC, BULK, sl_sync_handle_reply)                /* reply to a STATE_REQUEST */   \
    X(11, OLD_COUNTER, OLD_COUNTER, PROBE, NULL)                  /* reports a stale TX counter */ \
    X(12, LOG, NONE, BULK, NULL)                                  /* change logs: log_record.h */

enum sl_frame_type {
#define SL_FRAME_ENUM(number, name, ...) SL_FRAME_##name = number,
    SL_FRAME_TYPES(SL_FRAME_ENUM)
#undef SL_FRAME_ENUM
        SL_FRAME_TYPE_END
};

/* Offsets of the fields that a reply rewrites in place. The others are in frame_parse.h. */
#define SL_HEADER_TYPE_AT      1
#define SL_HEADER_SENDER_AT    8
#define SL_HEADER_SALT_AT      16
#define SL_HEADER_LANE_AT      24 /* 8-bit lane number, then 56-bit counter */
#define SL_HEADER_KEY_AT       32 /* 16-bit cluster key ID, then 16-bit flood filter value */
#define SL_HEADER_PROBE_AT     36
#define SL_HEADER_SUMMARY_AT   56 /* summary of the sender's view; encryption starts here */
#define SL_HEADER_VIEW_HASH_AT 64
#define SL_PROBE_WORD_AT       88 /* the only field of a probe's body that an ACK rewrites */
#define SL_COUNTER_MAX         ((1ull << 56) - 1)

/* Flag in the lane field: the frame is sealed with a pair key. */
#define SL_LANE_PAIR          0x80
/*
 * Flag in the lane field: the frame was sealed for plane b. It gives each plane its own replay
 * window, so that one plane can lag behind the other.
 */
#define SL_LANE_PLANE_B       0x40
#define SL_LANE_NUMBER_MASK   0x3f
/*
 * Flag in the probe number of a PING under the cluster key: the sender also has the pair key, so
 * the ACK may use either. The ACK echoes it. In a PING_REQ, it tells the helper to set the flag.
 */
#define SL_PROBE_HAS_PAIR_KEY 0x80000000u

#define SL_UNSETTLED_BITS    24
#define SL_UNSETTLED_MASK    ((1u << SL_UNSETTLED_BITS) - 1)
/* Flag in `unsettled`: the sender is still joining, so its view may be incomplete. */
#define SL_UNSETTLED_JOINING (1u << (SL_UNSETTLED_BITS - 1))

struct sl_header {
    uint8_t type;  /* enum sl_frame_type */
    uint8_t suite; /* enum sl_suite (aead.h); 0 = not sealed */
    uint32_t cluster_id;
    uint64_t sender_id;
    /* Random value that identifies the sender's key epoch (lib/crypto/seal/key_epoch.h). */
    uint64_t boot_salt;
    uint16_t key_id;  /* cluster key ID, or 0 if the frame is not encrypted */
    uint8_t lane;     /* the sender's lane number, ORed with SL_LANE_PAIR and SL_LANE_PLANE_B */
    uint64_t counter; /* 56-bit per-lane sequence number; never 0 */
    uint32_t probe;   /* probe or sync session number, echoed in replies; 0 if unused */
    /* The remaining fields summarize the sender's view, and are encrypted in a sealed frame. */
    /*
     * Number of changes to the sender's member table that are too recent to have reached all nodes,
     * ORed with the SL_UNSETTLED_JOINING flag.
     */
    uint32_t unsettled;
    uint64_t view_hash;          /* sum of item hashes of the sender's live members */
    uint64_t authority_revision; /* 40 bits: the sender's highest policy revision, or 0 */
};

/* Body of PING, ACK, NACK, and PING_REQ. The shared layout allows in-place replies and relaying. */
struct sl_probe_body {
    uint64_t target_id; /* the probed member */
    uint64_t prober_id; /* the member that started the probe */
    /*
     * In a PING, PING_REQ, or NACK, the target's state word in the prober's view, so that a suspect
     * can refute immediately. In an ACK, the target's current word or, in a name conflict
     * (prober_id == target_id), its initial word.
     */
    uint64_t target_word;
};

/*
 * Body of SYNC_REQUEST and SYNC (members) and of STATE_REQUEST and STATE (other stores). ID ranges
 * are inclusive.
 */
struct sl_sync_body {
    uint64_t first_id;   /* start of the ID range; echoed in the reply */
    uint64_t last_id;    /* in a reply, the last ID covered before the frame filled up */
    uint64_t salt;       /* digest salt (digest.h), or 0 to pull all records in the range */
    uint32_t live_count; /* live items in the sender's whole store */
    /*
     * Size limit for the reply, or 0 for no limit. Values below SL_FRAME_BYTES_MIN are rounded up.
     */
    uint32_t max_reply_bytes;
    uint8_t kind; /* enum sl_store_kind; nonzero only in STATE_REQUEST and STATE */
};

/* Flag in `max_reply_bytes` of a SYNC_REQUEST: a standalone receiver must not reply. */
#define SL_SYNC_SKIP_STANDALONE (1u << 31)
/* Flag in `max_reply_bytes` of a SYNC_REQUEST: the receiver is one of the sender's seeds. */
#define SL_SYNC_TO_SEED         (1u << 30)
#define SL_SYNC_FLAGS           (SL_SYNC_SKIP_STANDALONE | SL_SYNC_TO_SEED)

static inline bool sl_frame_is_seed_query(uint8_t type, const struct sl_sync_body *body)
{
    return type == SL_FRAME_SYNC_REQUEST && (body->max_reply_bytes & SL_SYNC_TO_SEED) != 0;
}

/*
 * Body of OLD_COUNTER, which tells a sender that its frame was dropped because of a stale counter.
 */
struct sl_old_counter_body {
    uint64_t member_id;    /* sender of the dropped frame */
    uint64_t lane_counter; /* the frame's lane (top 8 bits) and that lane's highest counter */
};

/* Parse errors. Each has a drop counter (see counters.h). */
enum sl_wire_error {
    SL_WIRE_OK = 0,
    SL_WIRE_SHORT, /* too short for its type */
    SL_WIRE_VERSION_UNKNOWN,
    SL_WIRE_TYPE_UNKNOWN,
    SL_WIRE_FLAGS_UNKNOWN,
    SL_WIRE_FIELD_BAD,  /* a forbidden value: zero id, zero counter, generation too high, ... */
    SL_WIRE_RECORD_BAD, /* a record overruns the frame, has a wrong length or a forbidden value */
};

/*
 * Parse the header of an unencrypted frame, and validate the header and the body. A sealed frame
 * yields SL_WIRE_FLAGS_UNKNOWN. On error, *out is undefined.
 */
enum sl_wire_error sl_header_read(const uint8_t *frame, uint32_t length_bytes,
                                  struct sl_header *out);

/* Writes all SL_HEADER_BYTES (tag zeroed). */
void sl_header_write(uint8_t *frame, const struct sl_header *header);

/* Set the lane and the counter (1..SL_COUNTER_MAX), which are known only at TX time. */
static inline void sl_header_set_counter(uint8_t *frame, uint8_t lane, uint64_t counter)
{
    sl_be64_store(frame + SL_HEADER_LANE_AT, (uint64_t)lane << 56 | counter);
}

static inline void sl_header_write_summary(uint8_t *frame, const struct sl_header *header)
{
    sl_be64_store(frame + SL_HEADER_SUMMARY_AT, header->authority_revision << SL_UNSETTLED_BITS |
                                                    (header->unsettled & SL_UNSETTLED_MASK));
    sl_be64_store(frame + SL_HEADER_VIEW_HASH_AT, header->view_hash);
}

/*
 * Rewrite a received header in place for a reply. The lane, counter, probe number, key ID, check
 * value, and tag are left unchanged. Uses 8-byte stores so that the checksum's loads benefit from
 * store forwarding.
 */
static inline void sl_header_rewrite_for_reply(uint8_t *frame, const struct sl_header *reply)
{
    sl_be64_store(frame, (uint64_t)SL_WIRE_VERSION << 56 | (uint64_t)reply->type << 48 |
                             reply->cluster_id);
    sl_be64_store(frame + SL_HEADER_SENDER_AT, reply->sender_id);
    sl_be64_store(frame + SL_HEADER_SALT_AT, reply->boot_salt);
    sl_header_write_summary(frame, reply);
}

static inline bool sl_probe_has_pair_key_flag(const uint8_t *frame)
{
    return (sl_be32_load(frame + SL_HEADER_PROBE_AT) & SL_PROBE_HAS_PAIR_KEY) != 0;
}

/* Set or clear SL_PROBE_HAS_PAIR_KEY in an encoded frame. */
static inline void sl_probe_set_pair_key_flag(uint8_t *frame, bool has_key)
{
    uint32_t probe = sl_be32_load(frame + SL_HEADER_PROBE_AT) & ~SL_PROBE_HAS_PAIR_KEY;
    sl_be32_store(frame + SL_HEADER_PROBE_AT, probe | (has_key ? SL_PROBE_HAS_PAIR_KEY : 0));
}

/* Return whether the type is GOSSIP or PULL, which have records but no body. */
static inline bool sl_frame_is_gossip(uint8_t type)
{
    return type == SL_FRAME_GOSSIP || type == SL_FRAME_PULL;
}

static inline bool sl_frame_has_body(uint8_t type)
{
    return !sl_frame_is_gossip(type) && type != SL_FRAME_LOG;
}

/* Return the offset of the first record in a frame of this type. */
static inline uint32_t sl_frame_records_offset(uint8_t type)
{
    if (type <= SL_FRAME_PING_REQ)
        return SL_HEADER_BYTES + SL_PROBE_BODY_BYTES;
    if (!sl_frame_has_body(type))
        return SL_HEADER_BYTES;
    return SL_HEADER_BYTES +
           (type == SL_FRAME_OLD_COUNTER ? SL_OLD_COUNTER_BODY_BYTES : SL_SYNC_BODY_BYTES);
}

static inline bool sl_frame_is_state(uint8_t type)
{
    return type == SL_FRAME_STATE_REQUEST || type == SL_FRAME_STATE;
}

static inline bool sl_sync_body_is_valid(const struct sl_sync_body *body, uint8_t type)
{
    bool has_valid_fields = !sl_frame_is_state(type) || (body->kind != 0 && body->salt != 0 &&
                                                         body->max_reply_bytes <= UINT16_MAX);
    return has_valid_fields && body->first_id <= body->last_id;
}

/* Body codecs. They do not validate, so a received frame must have passed the header checks. */
void sl_probe_body_read(const uint8_t *frame, struct sl_probe_body *out);
void sl_probe_body_write(uint8_t *frame, const struct sl_probe_body *body);
void sl_sync_body_read(const uint8_t *frame, struct sl_sync_body *out);
void sl_sync_body_write(uint8_t *frame, const struct sl_sync_body *body);
void sl_old_counter_body_read(const uint8_t *frame, struct sl_old_counter_body *out);
void sl_old_counter_body_write(uint8_t *frame, const struct sl_old_counter_body *body);

__END_DECLS
