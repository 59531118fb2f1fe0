/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for the records of LOG frames (WIRE.md, "Change logs"). Readers take one whole record, and
 * return false if it is malformed. Writers return the record's length. All functions are pure.
 */
#include "lib/wire/record.h"
#include "lib/wire/state_record.h"

__BEGIN_DECLS

#define SL_RANGE_HEAD_BYTES   52
#define SL_ENTRY_HEAD_BYTES   15
#define SL_POSITION_BYTES     28
#define SL_AUDIT_BYTES        52
/* The most that precedes the first entry in a frame's records. */
#define SL_LOG_HEAD_BYTES_MAX 53
#define SL_STREAM_BYTES       4
#define SL_STREAM_ACK_BYTES   16

/* The sender's copy of a log. All fields but writer_id are 0 if it has no entries. */
struct sl_log_head {
    uint64_t writer_id;
    uint32_t run;
    uint32_t digest; /* sum of the hashes of the entries that the sender has */
    uint64_t newest; /* highest version that the sender has */
};

enum sl_range_flag {
    SL_RANGE_LAST = 0x04, /* ends a reply */
};

/*
 * The members that the root of a subtree must serve. Both ends are exclusive, and wrap around. An
 * end_id that is the root's own ID therefore means its whole zone.
 */
struct sl_subtree {
    uint64_t end_id;      /* the members of the root's zone, from the root up to this ID */
    uint64_t end_zone_id; /* with SL_ROUTE_ZONES: the zones from the root's up to this one */
};

enum sl_route_flag {
    SL_ROUTE_ZONES = 0x02,  /* the subtree includes other zones */
    SL_ROUTE_VIA = 0x04,    /* the receiver is not the root, and passes the range on toward it */
    SL_ROUTE_DIRECT = 0x08, /* with SL_ROUTE_VIA: it must send directly to the root */
};

/* Where the entries of a RELAY go next. Fields that the flags do not call for are 0. */
struct sl_route {
    struct sl_subtree subtree;
    uint64_t root_id; /* with SL_ROUTE_VIA */
    uint8_t flags;    /* enum sl_route_flag */
    uint8_t hops;     /* the relays that the entries have passed */
};

/* The sender's entries with versions in (after, through]. */
struct sl_range {
    struct sl_log_head head;
    uint64_t verified; /* up to this version, the range has exactly the entries that are current */
    uint64_t after, through;
    uint8_t flags;        /* enum sl_range_flag */
    uint32_t entry_count; /* this field and the next are set only by readers */
    struct sl_record_cursor entries;
};

/* Write the first four bytes of a record, and return its length. */
uint32_t sl_log_record_write_header(uint8_t *out, uint8_t type, uint8_t flags, uint32_t length);

/* Parse a RANGE, and validate all of its entries. */
bool sl_range_read(const uint8_t *record, uint32_t length_bytes, struct sl_range *out);

/* Complete a RANGE of length_bytes, whose entries are already at out + SL_RANGE_HEAD_BYTES. */
void sl_range_write_head(uint8_t *out, uint32_t length_bytes, const struct sl_range *range);

/*
 * Parse a RELAY, and validate all of its entries. It says nothing about the sender's copy, so the
 * range ends at its last entry, and has only a writer and a run in its head.
 */
bool sl_relay_read(const uint8_t *record, uint32_t length_bytes, struct sl_range *range,
                   struct sl_route *route);

uint32_t sl_relay_head_bytes(const struct sl_route *route);

/* Complete a RELAY of length_bytes, whose entries are already at out + sl_relay_head_bytes(). */
void sl_relay_write_head(uint8_t *out, uint32_t length_bytes, const struct sl_range *range,
                         const struct sl_route *route);

/* Parse a record of any type that has entries. Return false for other types too. */
bool sl_log_record_read_entries(const uint8_t *record, uint32_t length_bytes, struct sl_range *out);

/* Consume the range's next entry, or return false at the end. The entry's ID is left 0. */
bool sl_range_next_entry(struct sl_range *range, struct sl_state_record *out);

static inline uint32_t sl_log_entry_bytes(const struct sl_state_record *entry)
{
    return SL_ENTRY_HEAD_BYTES + (entry->has_ttl ? 4u : 0) + entry->key_bytes + entry->value_bytes +
           (entry->tail != NULL ? SL_STATE_TAIL_BYTES : 0u);
}

/* Encode an entry of a RANGE. `out` must have space for sl_log_entry_bytes(). */
uint32_t sl_log_entry_write(uint8_t *out, const struct sl_state_record *entry);

/* Make an encoded entry read as unsigned, without changing its length. */
void sl_log_entry_ignore_signature(uint8_t *entry);

/* Return an entry's contribution to the digest of its log, which is 0 for a tombstone. */
uint64_t sl_log_entry_hash(const struct sl_cluster *cluster, const struct sl_state_record *entry);

/* A RANGE_REQUEST: how far the sender has read a log. */
struct sl_position {
    uint64_t writer_id;
    uint32_t run;
    uint64_t version;
    uint16_t frames;      /* maximum number of frames in the reply */
    uint16_t frame_bytes; /* maximum size of each frame */
};

bool sl_position_read(const uint8_t *record, uint32_t length_bytes, struct sl_position *out);
uint32_t sl_position_write(uint8_t *out, const struct sl_position *position);

enum sl_stream_flag {
    SL_STREAM_WANTS_ACK = 0x02,
    SL_STREAM_IS_POLL = 0x04, /* the frame is empty, and repeats the number of the previous one */
};

/* Encode a STREAM, padded to length_bytes. */
uint32_t sl_stream_write(uint8_t *out, uint8_t flags, uint32_t length_bytes);

/* The probe number of a stream's frame has a random nonce, and a counter that wraps around. */
#define SL_STREAM_NONCE_MAX 0x7fff

static inline uint32_t sl_stream_probe(uint16_t nonce, uint16_t counter)
{
    return (uint32_t)nonce << 16 | counter;
}

static inline uint16_t sl_stream_nonce(uint32_t probe)
{
    return (uint16_t)(probe >> 16);
}

static inline uint8_t sl_stream_read_flags(const uint8_t *record)
{
    return record[1];
}

/* A STREAM_ACK, whose frame echoes the number of the one that it answers. */
struct sl_stream_ack {
    uint64_t received; /* bit i is set if the frame i before that one has arrived */
    uint32_t pause_us; /* how long the stream must send no entries */
    bool is_declining; /* the receiver cannot store what it gets, or cannot pass it on */
};

bool sl_stream_ack_read(const uint8_t *record, uint32_t length_bytes, struct sl_stream_ack *out);
uint32_t sl_stream_ack_write(uint8_t *out, const struct sl_stream_ack *ack);

/* A salted hash of the sender's entries with versions in (after, through]. */
struct sl_audit {
    struct sl_log_head head;
    uint32_t salt, hash;
    uint64_t after, through; /* both 0 if the sender's copy is incomplete */
};

bool sl_audit_read(const uint8_t *record, uint32_t length_bytes, struct sl_audit *out);
uint32_t sl_audit_write(uint8_t *out, const struct sl_audit *audit);

__END_DECLS
