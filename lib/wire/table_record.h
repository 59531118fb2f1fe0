/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for the records that replicate a group's table (WIRE.md, "Tables"). Readers return false if
 * their input is malformed. All functions are pure.
 */
#include "lib/starling/sizes.h"
#include "lib/wire/frame.h"
#include "lib/wire/log_record.h"

__BEGIN_DECLS

/* ---- Histories ---- */

/* Names one step in the life of a table (Preguica et al., "Dotted Version Vectors", 2010). */
struct sl_dot {
    uint64_t version; /* 0 if the dot names nothing */
    uint32_t run;     /* the random number of the process that took the step */
};

/* Runs that a history remembers. With more, a TABLE_REPORT would exceed the smallest frame. */
#define SL_HISTORY_RUNS_MAX 32

/* The steps that a copy reflects: a version vector, with the latest dot of each run. */
struct sl_history {
    uint32_t count;
    /* The first is the newest, which is the copy's position. The last is space for an insertion. */
    struct sl_dot dots[SL_HISTORY_RUNS_MAX + 1];
    struct sl_dot origin; /* the position of its source, while a sweep has replaced only a part */
};

/* What a transfer has delivered: the part of its source's history up to an ID. */
struct sl_note {
    struct sl_history history;
    uint64_t swept_id;
};

/* ---- TABLE_REPORT ---- */

/* Frames of a transfer that may be unapplied. That sustains 39 MB/s at an RTT of 30 ms. */
#define SL_TRANSFER_FRAMES_MAX 1024

#define SL_TABLE_REPORT_HEAD_BYTES 79
#define SL_DOT_BYTES               12
#define SL_BARRIER_BYTES           4
#define SL_REPORT_NOTE_RUNS_MAX    10 /* so that a note fits in the space for buffered frames */
#define SL_TABLE_REPORT_BYTES_MAX                                                         \
    (SL_TABLE_REPORT_HEAD_BYTES + SL_HISTORY_RUNS_MAX * SL_DOT_BYTES + SL_BARRIER_BYTES + \
     SL_TRANSFER_FRAMES_MAX / 8)

enum sl_table_report_flag {
    SL_REPORT_OWNER = 0x02,   /* the sender may write */
    SL_REPORT_LEAVING = 0x04, /* its copy is about to end */
    SL_REPORT_WANTS_REPLY = 0x08,
    SL_REPORT_MERGES = 0x10, /* `inbound_id` requests a merge instead of a copy */
    SL_REPORT_NO_SPACE = 0x20,
    SL_REPORT_ENDED = 0x40, /* it sends no more of `outbound_id` */
};

/* How far a standby has come with the owner's barrier, from worst to best. */
enum sl_readiness {
    SL_READINESS_BEHIND, /* there is no barrier, or the copy lacks a change from before it */
    SL_READINESS_UNREAD, /* a subscription has never been read, with or without a barrier */
    SL_READINESS_AWAITS_PARTICIPANT,
    SL_READINESS_AWAITS_READER, /* only subscribers that do not take part have yet to confirm */
    SL_READINESS_CONFIRMED,
    SL_READINESS_NO_SUBSCRIBER, /* like CONFIRMED, but there was nobody to ask */
};

/* What one candidate tells another about its copy, and about the transfers between the two. */
struct sl_table_report {
    uint64_t table_id;
    uint8_t flags; /* enum sl_table_report_flag */
    uint32_t run;
    uint64_t time_ns; /* on the sender's clock; it increases with each report */
    /* The same two fields of the latest report that the sender has received from the recipient. */
    uint32_t echoed_run;
    uint64_t echoed_ns;
    uint32_t echo_delay_us; /* the time since that report arrived */
    uint32_t max_keys, max_bytes;
    uint8_t path_count; /* the other candidates of all its tables, which may share its link */
    struct sl_history history;
    uint64_t clock; /* the version that the table's clock shows; 0 if the history has an origin */
    /*
     * An owner's number asks the standbys to confirm all that it has written so far. A standby
     * repeats the number to which its readiness refers. It is 0 if there is none.
     */
    uint32_t barrier;
    uint8_t readiness; /* enum sl_readiness */

    uint32_t inbound_id; /* the transfer that it requests from the recipient, or 0 */
    uint32_t next_frame; /* the first frame of that transfer that it has not applied */
    /* Bit i % 8 of byte i / 8 is set if it has buffered frame next_frame + i. */
    uint32_t buffered_bytes;
    uint8_t buffered[SL_TRANSFER_FRAMES_MAX / 8];
    struct sl_note note; /* instead of those: what a merge can omit, unless its ID is 0 */

    uint32_t outbound_id; /* the latest of the recipient's requests that it has accepted, or 0 */
    uint8_t state;        /* of the recipient's copy (enum sl_copy_state) */
    uint32_t lag_ms;      /* of that copy */
};

uint32_t sl_table_report_bytes(const struct sl_table_report *report);
bool sl_table_report_read(const uint8_t *record, uint32_t length_bytes,
                          struct sl_table_report *out);
/* Write at most SL_TABLE_REPORT_BYTES_MAX bytes, and return their number. */
uint32_t sl_table_report_write(uint8_t *out, const struct sl_table_report *report);

/* ---- TABLE_DATA ---- */

/* A receiver reports without delay after this many frames. */
#define SL_FRAMES_PER_REPORT 16

#define SL_TABLE_DATA_HEAD_BYTES 12
/* Space for the operations of one frame. Tables need the default frame size, and use no larger. */
#define SL_TABLE_DATA_BYTES_MAX  (SL_FRAME_BYTES - SL_HEADER_BYTES - SL_TABLE_DATA_HEAD_BYTES)

/* One frame of a transfer. */
struct sl_table_data {
    uint32_t transfer_id, number;
    const uint8_t *ops;
    uint32_t ops_bytes;
    bool wants_report; /* the sender cannot continue without one */
};

bool sl_table_data_read(const uint8_t *record, uint32_t length_bytes, struct sl_table_data *out);
uint32_t sl_table_data_write(uint8_t *out, const struct sl_table_data *data);

/* The comments list the fields of struct sl_table_op that each type has. */
enum sl_table_op_type {
    /* Changes, each of which moves a copy to `position`. */
    SL_OP_SET = 1, /* an entry, whose dot is the position */
    SL_OP_ADD,     /* an entry that an owner has merged, and its `dot` */
    SL_OP_DELETE,  /* `id` */
    SL_OP_EXPIRE,  /* `id` */
    SL_OP_LEARN,   /* a `dot` that joins the history */
    SL_OP_SKIP,    /* nothing else */
    /* The parts of a sweep or a merge. */
    SL_OP_BEGIN, /* the source's origin, as `dot` */
    SL_OP_COVER, /* a `dot` of the source's history */
    SL_OP_ENTRY, /* the next entry in ID order, and its `dot` */
    SL_OP_BOUND, /* the `id` up to which there are no more entries; the highest ends the sweep */
    SL_OP_AUDIT, /* the `digest` of the source's entries */
    SL_OP_TYPE_END,
};

struct sl_table_op {
    struct sl_dot position, dot;
    union {
        uint64_t id; /* that of an entry follows from its key, and is not encoded */
        uint64_t digest;
    };
    const char *text; /* an entry's key, and then its value */
    uint32_t ttl_ms;  /* what remains of it, if has_ttl */
    uint16_t value_bytes;
    uint8_t key_bytes; /* 0 if there is no entry */
    uint8_t type;      /* enum sl_table_op_type */
    bool has_ttl;
};

static inline bool sl_table_op_is_change(const struct sl_table_op *op)
{
    return op->type <= SL_OP_SKIP;
}

/* Each dot in a frame is encoded relative to the previous one, which is zero at first. */
struct sl_op_reader {
    const uint8_t *at, *end;
    struct sl_dot previous;
};

struct sl_op_writer {
    uint8_t *at, *end;
    struct sl_dot previous;
};

/* Parse the next operation. There must be at least one more byte. */
bool sl_table_op_read(struct sl_op_reader *reader, struct sl_table_op *out);

/* Append an operation, or return false if it does not fit. Any one fits in an empty frame. */
bool sl_table_op_write(struct sl_op_writer *writer, const struct sl_table_op *op);

__END_DECLS
