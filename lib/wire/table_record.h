/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for the records that replicate a group's table (WIRE.md, "Tables"). Readers take one whole
 * record, and return false if it is malformed. All functions are pure.
 */
#include "lib/wire/frame.h"
#include "lib/wire/log_record.h"

__BEGIN_DECLS

#define SL_TABLE_RANGE_HEAD_BYTES 60
#define SL_FOLLOW_BYTES           44
/* What a frame has before its first entry. */
#define SL_TABLE_FRAME_HEAD_BYTES (SL_HEADER_BYTES + SL_STREAM_BYTES + SL_TABLE_RANGE_HEAD_BYTES)

/* Orders the copies of a table. The fields are compared in turn, and the higher copy is better. */
struct sl_rank {
    uint64_t epoch;   /* the version at which a takeover that some standby has verified began */
    uint64_t offset;  /* the sets in the copy's history; deletions are no sign of serving clients */
    uint64_t version; /* that of the latest change */
};

static inline bool sl_rank_exceeds(const struct sl_rank *a, const struct sl_rank *b)
{
    if (a->epoch != b->epoch)
        return a->epoch > b->epoch;
    return a->offset != b->offset ? a->offset > b->offset : a->version > b->version;
}

/* A source's entries with versions in (after, through], and the state of its whole log. */
struct sl_table_range {
    uint32_t pass; /* from the FOLLOW that it answers */
    bool is_from_owner;
    struct sl_rank rank;
    uint64_t digest;
    struct sl_range range; /* of its head, only the run is used */
};

/* Parse a TABLE_RANGE, and validate all of its entries. */
bool sl_table_range_read(const uint8_t *record, uint32_t length_bytes, struct sl_table_range *out);

/* Complete a TABLE_RANGE of length_bytes, whose entries are already in place. */
void sl_table_range_write_head(uint8_t *out, uint32_t length_bytes,
                               const struct sl_table_range *range);

enum sl_follow_flag {
    SL_FOLLOW_SEND = 0x02,       /* send everything after `position`, even if there is nothing */
    SL_FOLLOW_INCOMPLETE = 0x04, /* the copy has not matched the source's in this pass */
    SL_FOLLOW_NO_SPACE = 0x08,
};

/* A standby's request for a table's log, which also acknowledges it. */
struct sl_follow {
    uint64_t table_id;
    uint32_t pass;     /* random, and never 0 */
    uint32_t run;      /* the one to which `verified` refers */
    uint64_t position; /* how far this pass has read without a gap */
    uint64_t verified; /* the last version at which the digests matched, or 0 */
    uint64_t epoch;    /* that of the standby's rank */
    uint8_t flags;     /* enum sl_follow_flag */
};

bool sl_follow_read(const uint8_t *record, uint32_t length_bytes, struct sl_follow *out);
uint32_t sl_follow_write(uint8_t *out, const struct sl_follow *follow);

__END_DECLS
