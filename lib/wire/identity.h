/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* What a member claims about itself besides its word: the cold half of a claim. Strings are not
 * zero-terminated. */
#include <stdbool.h>
#include <stdint.h>

#include "lib/api/credentials.h"
#include "lib/api/ip_address.h"
#include "lib/api/key_note.h"
#include "lib/api/setup_note.h"
#include "lib/api/tags.h"

__BEGIN_DECLS

/* The end of a signed claim: the member's key, the rest of its certificate if there is an
 * authority, and the signature. */
#define SL_CERTIFICATE_HEAD_BYTES 13 /* algorithm, signer, from, until, roles */
#define SL_CERTIFICATE_BYTES      (SL_CERTIFICATE_HEAD_BYTES + SL_SIGNATURE_BYTES)
#define SL_TAIL_BYTES             (SL_PUBLIC_KEY_BYTES + SL_SIGNATURE_BYTES)
#define SL_TAIL_BYTES_MAX         (SL_TAIL_BYTES + SL_CERTIFICATE_BYTES)

/* What a member signed last. */
struct sl_signed {
    uint64_t word;       /* ALIVE or LEFT */
    const uint8_t *tail; /* a LEFT has only the tail's signature on the wire */
    uint8_t tail_bytes;  /* 0: nothing is signed */
};

/* Fields that later versions may add to a claim: a type (1 byte), a length (1 byte) and `length`
 * bytes. A node keeps and passes on fields that it does not know. The limit is the range of
 * the length byte in the claim. */
#define SL_FIELDS_BYTES_MAX 255
/* A field with the endpoint in a second plane: port (2 bytes), and address (4 or 16). */
#define SL_FIELD_SECOND     1
/* A field with a bit for each ability that version 1.0 lacks. Without any, it is left out. */
#define SL_FIELD_ABILITIES  2
#ifndef SL_ABILITIES /* tests/later has one */
#define SL_ABILITIES 0
#endif
/* A field without bytes: the member drains, or is in maintenance. */
#define SL_FIELD_NOT_SERVING 3
/* A field with the fingerprints of the member's keys (4 bytes each), if it has more than one. */
#define SL_FIELD_KEYS        4
/* A field with a tag note: `since`, `digest`, then `ids_high`, 4 bytes each. */
#define SL_FIELD_TAGS        5
/* A field with a struct sl_setup_note. */
#define SL_FIELD_SETUP       6
/* An empty field: other members' probes do not reach the member. */
#define SL_FIELD_UNREACHABLE 7
/* An empty field: a health check fails. SL_FIELD_NOT_SERVING takes its place during a drain. */
#define SL_FIELD_UNHEALTHY   8

/* The tags without which a member is not up. */
struct sl_tag_note {
    uint32_t since;  /* none has a lesser version, in units of 2^20 microseconds */
    uint32_t digest; /* the sum of the hashes of their keys and values */
    uint32_t count;
    uint32_t ids_high[SL_TAGS_NAMED_MAX]; /* the upper halves of their ids */
};

struct sl_identity {
    struct sl_endpoint v4; /* port 0 = has no IPv4 endpoint */
    struct sl_endpoint v6; /* port 0 = has no IPv6 endpoint */
    const char *name;      /* 1..SL_NAME_BYTES_MAX bytes of UTF-8 */
    const char *zone;      /* 0..SL_ZONE_BYTES_MAX bytes; none means "default" */
    const char *fields;    /* 0..SL_FIELDS_BYTES_MAX bytes */
    uint8_t name_bytes;
    uint8_t zone_bytes;
    uint8_t fields_bytes;
    struct sl_signed signed_last;
};

/* An identity as a record and a cold record both hold it: its strings and fields in one piece. */
struct sl_packed_identity {
    const uint8_t *v4_ip, *v6_ip; /* four and sixteen bytes in network order */
    uint16_t v4_port, v6_port;    /* 0: has no such address */
    uint8_t name_bytes, zone_bytes, fields_bytes;
    const char *text; /* name, zone, fields */
};

/* Whether a valid identity has a field of this type. */
bool sl_identity_has_field(const struct sl_identity *identity, uint8_t type);

/* The endpoint in plane b, from whole fields. Port 0: there is none, or no unicast one. */
struct sl_endpoint sl_fields_second(const char *fields, uint32_t fields_bytes);
/* Writes the field of an endpoint in plane b, unless its port is 0. Returns its bytes. */
uint8_t sl_fields_write_second(char out[SL_FIELDS_BYTES_MAX], const struct sl_endpoint *second);

/* The key note of a valid identity. Its count is 0 if there is none. */
struct sl_key_note sl_identity_key_note(const struct sl_identity *identity);
/* Writes the field of a key note, unless that has fewer than two keys. Returns its bytes. */
uint8_t sl_fields_write_key_note(char *out, const struct sl_key_note *note);

/* The tag note of a valid identity. Its count is 0 if there is none. */
struct sl_tag_note sl_identity_tag_note(const struct sl_identity *identity);
/* Writes the field of a tag note, unless that names no tag. Returns its bytes. */
uint8_t sl_fields_write_tag_note(char *out, const struct sl_tag_note *note);

/* The setup note of a valid identity. Bytes that the member has not sent are 0. */
struct sl_setup_note sl_identity_setup_note(const struct sl_identity *identity);
/* Writes the field of a setup note, unless that is empty. Returns its bytes. */
uint8_t sl_fields_write_setup_note(char *out, const struct sl_setup_note *note);

/* At least one endpoint, and lengths within their limits: what a writer of records needs. */
bool sl_identity_fits(const struct sl_identity *identity);

/* Everything that a receiver demands of a claim: sl_identity_fits(), unicast addresses of the right
   family, name and zone in UTF-8 without control characters. Call it for every identity from a
   file, an operator or a packet. */
bool sl_identity_is_valid(const struct sl_identity *identity);
bool sl_packed_identity_is_valid(const struct sl_packed_identity *identity);

/* Could a member have this name? 1..SL_NAME_BYTES_MAX bytes of UTF-8 without control characters. */
bool sl_name_is_valid(const char *name, size_t name_bytes);

__END_DECLS
