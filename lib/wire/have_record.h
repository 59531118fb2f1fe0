/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Codec for announcing updates without sending their contents (lazy push; see WIRE.md, "State"). A
 * HAVE record advertises items with 6 bytes each, and a WANT_ITEMS record requests them. All
 * functions are pure.
 */
#include <stdint.h>

#include "lib/wire/state_record.h"

__BEGIN_DECLS

#define SL_HAVE_BYTES      6
#define SL_HAVES_HEAD      8
#define SL_HAVES_MAX       32 /* maximum entries per record */
#define SL_HAVES_BYTES_MAX (SL_HAVES_HEAD + SL_HAVES_MAX * SL_HAVE_BYTES)

struct sl_have {
    uint32_t id_high; /* the upper half of the item's id */
    uint16_t time;    /* in 65 ms units, wrapping every 71 minutes; for a policy, its revision */
};

struct sl_haves {
    uint8_t type; /* SL_RECORD_HAVE or SL_RECORD_WANT_ITEMS */
    uint8_t kind; /* enum sl_store_kind */
    uint8_t count;
    struct sl_have all[SL_HAVES_MAX];
};

static inline struct sl_have sl_have_from_item(bool is_policy, uint64_t id, uint64_t word)
{
    const uint64_t time = is_policy ? sl_item_version(word) : sl_item_written_us(word);
    return (struct sl_have){(uint32_t)(id >> 32), (uint16_t)(time >> 16)};
}

/*
 * Return the entry's version minus that of `word`, in units of 65 ms. The result wraps if they are
 * more than about 35 minutes apart.
 */
static inline int16_t sl_have_version_delta(bool is_policy, struct sl_have have, uint64_t word)
{
    return (int16_t)(have.time - sl_have_from_item(is_policy, 0, word).time);
}

/*
 * Read the next HAVE or WANT_ITEMS record, or return false. Only SUMMARY records may precede them.
 */
bool sl_haves_next(struct sl_record_cursor *cursor, struct sl_haves *out);
/* Return the number of bytes written, or 0 if the list is empty or does not fit. */
uint32_t sl_haves_write(uint8_t *out, uint32_t capacity, const struct sl_haves *haves);

__END_DECLS
