/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for the records of LOG frames (WIRE.md, "Change logs"). Readers take one whole record, and
 * return false if it is malformed. Writers return the record's length. All functions are pure.
 */
#include "lib/wire/record.h"
#include "lib/wire/state_record.h"

__BEGIN_DECLS

#define SL_RANGE_HEAD_BYTES 52
#define SL_ENTRY_HEAD_BYTES 15
#define SL_POSITION_BYTES   28
#define SL_AUDIT_BYTES      52
#define SL_DEPARTED_IDS_MAX 8
#define SL_DEPARTED_BYTES   (8 + 8 * SL_DEPARTED_IDS_MAX)

/* The sender's copy of a log. All fields but writer_id are 0 if it has no entries. */
struct sl_log_head {
    uint64_t writer_id;
    uint32_t run;
    uint32_t digest; /* sum of the hashes of the entries that the sender has */
    uint64_t newest; /* highest version that the sender has */
};

enum sl_range_flag {
    SL_RANGE_PUSHED = 0x02,   /* sent by the writer without a request */
    SL_RANGE_LAST = 0x04,     /* ends a reply or, if pushed, asks for an acknowledgment */
    SL_RANGE_RELAY = 0x08,    /* the writer does not reach every member, so gossip the entries */
    SL_RANGE_PREVIOUS = 0x10, /* answers a request for the entries of previous runs */
};

/* The sender's entries with versions in (after, through]. */
struct sl_range {
    struct sl_log_head head;
    uint64_t verified; /* up to this version, the range has exactly the entries that are current */
    uint64_t after, through;
    uint8_t flags;        /* enum sl_range_flag */
    uint32_t entry_count; /* this field and the next are set only by sl_range_read() */
    struct sl_record_cursor entries;
};

/* Parse a RANGE, and validate all of its entries. */
bool sl_range_read(const uint8_t *record, uint32_t length_bytes, struct sl_range *out);

/* Complete a RANGE of length_bytes, whose entries are already at out + SL_RANGE_HEAD_BYTES. */
void sl_range_write_head(uint8_t *out, uint32_t length_bytes, const struct sl_range *range);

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

/* A RANGE_REQUEST or a RANGE_ACK: how far the sender has read a log. */
struct sl_position {
    uint64_t writer_id;
    uint32_t run;
    uint64_t version;
    bool has_gap;         /* RANGE_ACK: the acknowledged range ends beyond `version` */
    uint8_t frames;       /* RANGE_REQUEST: maximum number of frames in the reply */
    uint16_t frame_bytes; /* RANGE_REQUEST: maximum size of each frame */
    bool wants_previous;  /* RANGE_REQUEST: send the entries of runs other than `run` */
};

bool sl_position_read(const uint8_t *record, uint32_t length_bytes, struct sl_position *out);
uint32_t sl_position_write(uint8_t *out, uint8_t type, const struct sl_position *position);

/* A salted hash of the sender's entries with versions in (after, through]. */
struct sl_audit {
    struct sl_log_head head;
    uint32_t salt, hash;
    uint64_t after, through; /* both 0 if the sender's copy is incomplete */
};

bool sl_audit_read(const uint8_t *record, uint32_t length_bytes, struct sl_audit *out);
uint32_t sl_audit_write(uint8_t *out, const struct sl_audit *audit);

/* A request for a page of the list of departed writers, or that page. */
struct sl_departed {
    bool is_reply;
    /*
     * Request: the page, starting with 0. Reply: the next page, or 0 after the last.
     */
    uint32_t cursor;
    uint32_t count;
    uint64_t ids[SL_DEPARTED_IDS_MAX];
};

bool sl_departed_read(const uint8_t *record, uint32_t length_bytes, struct sl_departed *out);
uint32_t sl_departed_write(uint8_t *out, const struct sl_departed *departed);

__END_DECLS
