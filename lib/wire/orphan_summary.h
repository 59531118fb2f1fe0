/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The form of the SUMMARY record that describes one departed member's keys (WIRE.md). */
#include "lib/wire/state_record.h"

__BEGIN_DECLS

#define SL_SUMMARY_KIND_ORPHANS 0

struct sl_orphan_summary {
    uint64_t originator_id;
    uint16_t fingerprint;
    uint8_t salt;
};

/* Reduce a sum of item hashes to 16 bits. A collision does not recur with most other salts. */
static inline uint16_t sl_orphan_fingerprint(uint64_t hash, uint8_t salt)
{
    uint64_t multiplier = 1;
    for (uint32_t i = 0; i <= salt; i++)
        multiplier *= 0x9e3779b97f4a7c15ull;
    return (uint16_t)(hash * multiplier >> 48);
}

/* Parse the first of a frame's records. Returns false if it is not such a summary. */
static inline bool sl_orphan_summary_read(const uint8_t *at, const uint8_t *end,
                                          struct sl_orphan_summary *out)
{
    struct sl_summary fields;
    if (!sl_summary_read(at, end, &fields) || fields.kind != SL_SUMMARY_KIND_ORPHANS)
        return false;
    out->originator_id = fields.hash;
    out->fingerprint = (uint16_t)fields.unsettled;
    out->salt = (uint8_t)(fields.unsettled >> 16);
    return true;
}

/* Encode the record, which has SL_SUMMARY_BYTES. */
static inline void sl_orphan_summary_write(uint8_t *out, const struct sl_orphan_summary *summary)
{
    const struct sl_summary fields = {SL_SUMMARY_KIND_ORPHANS,
                                      (uint32_t)summary->salt << 16 | summary->fingerprint,
                                      summary->originator_id};
    (void)sl_summary_write(out, &fields);
}

__END_DECLS
