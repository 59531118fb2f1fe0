/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The body of a record about a member, behind its prefix. It is read only if the record is news,
 * and compared in place: a claim and a cold record hold an identity in the same pieces. Inside lib/
 * only; others use record.h. Pure functions, any thread.
 */
#include "lib/wire/identity.h"
#include "lib/wire/record_prefix.h"

__BEGIN_DECLS

/* Is the body valid, by the rules of sl_record_next()? */
bool sl_record_body_is_good(const struct sl_record_prefix *record);

/* Does this claim contain exactly this identity? If the identity is valid, then the claim is valid,
 * too. */
bool sl_record_body_describes(const struct sl_record_prefix *claim,
                              const struct sl_packed_identity *identity);

/* The identity in a claim whose body is valid. The strings point into the claim. */
struct sl_identity sl_record_body_identity(const struct sl_record_prefix *claim);

/* The claim's length, and its fields at SL_RECORD_AT_PORTS and SL_RECORD_AT_LENGTHS. */
static inline uint32_t sl_record_body_bytes(const struct sl_packed_identity *p)
{
    return SL_RECORD_AT_VARIABLE + (p->v4_port != 0 ? 4u : 0u) + (p->v6_port != 0 ? 16u : 0u) +
           p->name_bytes + p->zone_bytes + p->fields_bytes;
}
static inline uint32_t sl_record_body_ports(const struct sl_packed_identity *p)
{
    return (uint32_t)p->v4_port << 16 | p->v6_port;
}
static inline uint32_t sl_record_body_lengths(const struct sl_packed_identity *p)
{
    return (uint32_t)p->name_bytes << 24 | (uint32_t)p->zone_bytes << 16 |
           (uint32_t)p->fields_bytes << 8;
}

__END_DECLS
