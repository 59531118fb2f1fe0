/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* A member's cold record (lib/store/table/cold_pool.h): its identity, packed. */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/api/limits.h"
#include "lib/store/table/cold_pool.h"
#include "lib/wire/identity.h"

__BEGIN_DECLS

/* Use sl_cold_identity() and sl_cold_endpoint(): absent fields take no space in a record. */
struct sl_cold {
    uint64_t id;
    uint32_t link;    /* used by the pool */
    uint8_t v4_ip[4]; /* network byte order */
    uint16_t v4_port; /* 0 = has no IPv4 endpoint */
    uint16_t v6_port; /* 0 = has no IPv6 endpoint */
    uint8_t name_bytes;
    uint8_t zone_bytes;
    uint8_t fields_bytes;
    uint8_t tail_bytes; /* length of the last signed claim's tail; 0: unsigned */
    char text[]; /* name, zone and fields, no zero between; then 16 bytes of address if v6_port;
                    then, if tail_bytes, the word that the member signed (8 bytes), and the tail */
};

#define SL_COLD_BYTES_MAX \
    (sizeof(struct sl_cold) + SL_NAME_BYTES_MAX + SL_ZONE_BYTES_MAX + SL_FIELDS_BYTES_MAX + 16)
/* A signed claim's record is longer by at most this many bytes. */
#define SL_COLD_SIGNED_BYTES (8 + SL_TAIL_BYTES_MAX)

/* Bytes that the record of this identity takes. */
size_t sl_cold_bytes(const struct sl_identity *identity);

/* Bytes of a written record. */
size_t sl_cold_record_bytes(const struct sl_cold *cold);

/* Writes the record into sl_cold_bytes() bytes, aligned to 8. */
void sl_cold_write(struct sl_cold *out, uint64_t id, const struct sl_identity *identity);

/* The identity inside a record; its strings point into the record. */
struct sl_identity sl_cold_identity(const struct sl_cold *cold);

static inline size_t sl_cold_text_bytes(const struct sl_cold *cold)
{
    return (size_t)cold->name_bytes + cold->zone_bytes + cold->fields_bytes;
}

/* The member's endpoint in a second plane; port 0: none. */
static inline struct sl_endpoint sl_cold_second(const struct sl_cold *cold)
{
    return sl_fields_second(cold->text + cold->name_bytes + cold->zone_bytes, cold->fields_bytes);
}

/* The public key in a record; NULL: it has none. */
const uint8_t *sl_cold_key(const struct sl_cold *cold);

/* Writes the claim that the member signed last, from a record that has one. Returns like
 * sl_record_write_signed(). */
uint32_t sl_cold_write_signed(const struct sl_cold *cold, uint8_t *out, uint32_t room_bytes);

bool sl_cold_is_named(const struct sl_cold *cold, const struct sl_identity *identity);
/* Does the record describe this identity, whatever was signed? */
bool sl_cold_equal(const struct sl_cold *cold, const struct sl_identity *identity);
bool sl_cold_is_signed_so(const struct sl_cold *cold, const struct sl_signed *signed_last);

/* The endpoint to reach a member at, for a sender that has the given families; port 0 if they share
 * none. IPv4 first. */
struct sl_endpoint sl_cold_endpoint(const struct sl_cold *cold, bool has_v4, bool has_v6);

__END_DECLS
