/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member's cold record (lib/store/table/cold_pool.h): its name, zone, addresses, and signature.
 */
#include <stddef.h>
#include <stdint.h>

#include "lib/host/limits.h"
#include "lib/store/table/cold_pool.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

/*
 * A member's rarely read fields. The layout is variable, because absent fields take no space, so
 * read it with sl_cold_identity() or sl_cold_endpoint().
 */
struct sl_cold {
    uint64_t id;
    uint32_t link;    /* reserved for the allocator (cold_pool.h) */
    uint8_t v4_ip[4]; /* network byte order */
    uint16_t v4_port; /* 0 if the member has no IPv4 endpoint */
    uint16_t v6_port; /* 0 if the member has no IPv6 endpoint */
    uint8_t name_bytes;
    uint8_t zone_bytes;
    uint8_t fields_bytes;
    uint8_t tail_bytes; /* length of the key, certificate, and signature; 0 if unsigned */
    /*
     * The name, zone, and extension fields, without separators. The IPv6 address follows if v6_port
     * is set, and then the signed state word and the signature tail if tail_bytes is set.
     */
    char text[];
};

#define SL_COLD_BYTES_MAX \
    (sizeof(struct sl_cold) + SL_NAME_BYTES_MAX + SL_ZONE_BYTES_MAX + SL_FIELDS_BYTES_MAX + 16)
/* Maximum extra size of a cold record that stores a signature. */
#define SL_COLD_SIGNED_BYTES (8 + SL_TAIL_BYTES_MAX)

/* Return the size of the record needed to store an identity. */
size_t sl_cold_bytes(const struct sl_identity *identity);

/* Return the size of an existing record. */
size_t sl_cold_record_bytes(const struct sl_cold *cold);

/* Write a record. `out` must be 8-byte aligned and have space for sl_cold_bytes(). */
void sl_cold_write(struct sl_cold *out, uint64_t id, const struct sl_identity *identity);

/* Unpack a record. The strings in the result point into the record. */
struct sl_identity sl_cold_identity(const struct sl_cold *cold);

static inline size_t sl_cold_text_bytes(const struct sl_cold *cold)
{
    return (size_t)cold->name_bytes + cold->zone_bytes + cold->fields_bytes;
}

/* Return the member's endpoint in network plane b. The port is 0 if it has none. */
static inline struct sl_endpoint sl_cold_second_endpoint(const struct sl_cold *cold)
{
    return sl_fields_second_endpoint(cold->text + cold->name_bytes + cold->zone_bytes,
                                     cold->fields_bytes);
}

/* Return the member's public key, or NULL if its ALIVE record was unsigned. */
const uint8_t *sl_cold_public_key(const struct sl_cold *cold);

/*
 * Encode the latest ALIVE or LEFT record that the member signed, which must exist. Returns the
 * length, or 0 if it does not fit.
 */
uint32_t sl_cold_write_signed(const struct sl_cold *cold, uint8_t *out, uint32_t capacity);

bool sl_cold_name_equal(const struct sl_cold *cold, const struct sl_identity *identity);
/* Return whether the record matches an identity, ignoring the signature. */
bool sl_cold_equal(const struct sl_cold *cold, const struct sl_identity *identity);
bool sl_cold_signature_equal(const struct sl_cold *cold, const struct sl_signed *signed_last);

/*
 * Select the member's endpoint for a sender with the given address families, preferring IPv4. The
 * port is 0 if they have no family in common.
 */
struct sl_endpoint sl_cold_endpoint(const struct sl_cold *cold, bool has_v4, bool has_v6);

__END_DECLS
