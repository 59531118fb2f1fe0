/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * HAVEs name items of members' state by a few bytes instead of sending them (WIRE.md, "State").
 * HAVE names items that the sender could send; WANT_ITEMS asks for some of them. Pure functions,
 * any thread.
 */
#include <stdbool.h>
#include <stdint.h>

#include "lib/wire/state_record.h"

__BEGIN_DECLS

#define SL_HAVE_BYTES      6
#define SL_HAVES_HEAD      8
#define SL_HAVES_MAX       32 /* in one record */
#define SL_HAVES_BYTES_MAX (SL_HAVES_HEAD + SL_HAVES_MAX * SL_HAVE_BYTES)

struct sl_have {
    uint32_t id_high; /* the upper half of the item's id */
    uint16_t time;    /* its version, in units of 65 ms, modulo 2^16: 71 minutes */
};

struct sl_haves {
    uint8_t type; /* SL_RECORD_HAVE or SL_RECORD_WANT_ITEMS */
    uint8_t kind; /* enum sl_store_kind */
    uint8_t count;
    struct sl_have all[SL_HAVES_MAX];
};

static inline struct sl_have sl_have_of(uint64_t id, uint64_t word)
{
    return (struct sl_have){(uint32_t)(id >> 32), (uint16_t)(sl_item_version(word) >> 16)};
}

/* How far the HAVE's version is ahead of that of `word`, in units of 65 ms; negative: behind. The
 * two must lie less than 36 minutes apart. */
static inline int16_t sl_have_ahead(struct sl_have have, uint64_t word)
{
    return (int16_t)(have.time - sl_have_of(0, word).time);
}

/* Reads the next record with HAVEs. They stand before all others, except a summary and samples.
 * false: there is none. */
bool sl_haves_next(struct sl_record_cursor *cursor, struct sl_haves *out);
/* Returns the bytes written; 0: there are no HAVEs, or no room. */
uint32_t sl_haves_write(uint8_t *out, uint32_t room_bytes, const struct sl_haves *haves);

__END_DECLS
