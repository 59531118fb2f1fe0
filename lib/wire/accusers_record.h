/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Codec for WANT_ACCUSERS records. See WIRE.md, "Signed accusations". */
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/wire/record_prefix.h"

#define SL_WANT_ACCUSERS_BYTES 18
#define SL_WANT_ACCUSERS_HEAD  ((uint32_t)SL_RECORD_WANT_ACCUSERS << 24 | SL_WANT_ACCUSERS_BYTES)
#define SL_WANT_ACCUSERS_MAX   12 /* records per frame, which limits the size of the reply */
#define SL_KNOWN_ACCUSERS_MAX  3

struct sl_want_accusers {
    uint64_t id; /* the accused member */
    /* Fingerprints of the accusers that the requester already has. Unused entries are 0. */
    uint16_t known[SL_KNOWN_ACCUSERS_MAX];
};

static inline uint16_t sl_accuser_fingerprint(uint64_t id)
{
    return (uint16_t)(id | 1);
}

/* Read the record at the cursor and advance. Return false if it is not a valid WANT_ACCUSERS. */
static inline bool sl_want_accusers_next(struct sl_record_cursor *cursor,
                                         struct sl_want_accusers *out)
{
    if (cursor->end - cursor->at < SL_WANT_ACCUSERS_BYTES ||
        sl_be32_load(cursor->at) != SL_WANT_ACCUSERS_HEAD)
        return false;
    out->id = sl_be64_load(cursor->at + SL_RECORD_AT_ID);
    for (uint32_t i = 0; i < SL_KNOWN_ACCUSERS_MAX; i++)
        out->known[i] = sl_be16_load(cursor->at + SL_RECORD_AT_WORD + 2 * i);
    cursor->at += SL_WANT_ACCUSERS_BYTES;
    return out->id != 0;
}

static inline uint32_t sl_want_accusers_write(uint8_t *out, const struct sl_want_accusers *want)
{
    sl_be32_store(out, SL_WANT_ACCUSERS_HEAD);
    sl_be64_store(out + SL_RECORD_AT_ID, want->id);
    for (uint32_t i = 0; i < SL_KNOWN_ACCUSERS_MAX; i++)
        sl_be16_store(out + SL_RECORD_AT_WORD + 2 * i, want->known[i]);
    return SL_WANT_ACCUSERS_BYTES;
}
