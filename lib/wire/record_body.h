/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * Parsing of the part of a membership record that follows its prefix. Both an ALIVE record and a
 * stored cold record can be viewed as a struct sl_packed_identity, so they can be compared without
 * decoding. Code outside lib/ should use record.h.
 */
#include "lib/wire/identity.h"
#include "lib/wire/record_prefix.h"

__BEGIN_DECLS

/*
 * Validate an ALIVE record's name, zone, addresses, and fields, or the accuser ID of a SUSPECT,
 * DEAD, or REMOVED record.
 */
bool sl_record_body_is_valid(const struct sl_record_prefix *record);

/*
 * Return whether an unsigned ALIVE record has exactly this identity. A record that matches a valid
 * identity needs no further validation.
 */
bool sl_record_body_matches_identity(const struct sl_record_prefix *claim,
                                     const struct sl_packed_identity *identity);

/* Decode the identity of a validated ALIVE record. The strings point into the record. */
struct sl_identity sl_record_body_identity(const struct sl_record_prefix *claim);

/*
 * The next three functions compute an unsigned ALIVE record's length and its 32-bit fields at
 * SL_RECORD_AT_PORTS and SL_RECORD_AT_LENGTHS.
 */
static inline uint32_t sl_record_body_bytes(const struct sl_packed_identity *packed)
{
    return SL_RECORD_AT_VARIABLE + (packed->v4_port != 0 ? 4u : 0u) +
           (packed->v6_port != 0 ? 16u : 0u) + packed->name_bytes + packed->zone_bytes +
           packed->fields_bytes;
}
static inline uint32_t sl_record_pack_udp_ports(const struct sl_packed_identity *packed)
{
    return (uint32_t)packed->v4_port << 16 | packed->v6_port;
}
static inline uint32_t sl_record_body_lengths(const struct sl_packed_identity *packed)
{
    return (uint32_t)packed->name_bytes << 24 | (uint32_t)packed->zone_bytes << 16 |
           (uint32_t)packed->fields_bytes << 8;
}

__END_DECLS
