/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A member's identity: the name, zone, addresses, and extension fields in its ALIVE record. Strings
 * are not NUL-terminated.
 */
#include <stdint.h>

#include "lib/base/ip_address.h"
#include "lib/host/credentials.h"
#include "lib/host/expiry_span.h"
#include "lib/host/failed_tags.h"
#include "lib/host/key_info.h"
#include "lib/host/setup_info.h"
#include "lib/host/tags.h"

__BEGIN_DECLS

/* A signed ALIVE record ends with a tail: public key, optional certificate, and signature. */
#define SL_CERTIFICATE_HEAD_BYTES 13 /* algorithm, signer ID, validity period, and roles */
#define SL_CERTIFICATE_BYTES      (SL_CERTIFICATE_HEAD_BYTES + SL_SIGNATURE_BYTES)
#define SL_TAIL_BYTES             (SL_PUBLIC_KEY_BYTES + SL_SIGNATURE_BYTES)
#define SL_TAIL_BYTES_MAX         (SL_TAIL_BYTES + SL_CERTIFICATE_BYTES)

/* The signature data of the latest ALIVE or LEFT record that a member signed. */
struct sl_signed {
    uint64_t word; /* the signed state word; its status is ALIVE or LEFT */
    /*
     * Public key, optional certificate, and signature. A LEFT record transmits only the signature.
     */
    const uint8_t *tail;
    uint8_t tail_bytes; /* 0 if the record is unsigned */
};

/*
 * Extension fields are TLVs with a 1-byte type and a 1-byte length. Nodes store and forward unknown
 * fields. An ALIVE record encodes their total size in one byte.
 */
#define SL_FIELDS_BYTES_MAX 255
/* The member's endpoint in network plane b: UDP port (2 bytes) and IP address (4 or 16). */
#define SL_FIELD_SECOND     1
/* Bitmap of capabilities added after version 1.0. Omitted if empty. */
#define SL_FIELD_ABILITIES  2
#ifndef SL_ABILITIES /* the compatibility tests in tests/compat/later override this */
#define SL_ABILITIES 0
#endif
/* Empty field: the member is draining or in maintenance. */
#define SL_FIELD_NOT_SERVING 3
/* Fingerprints of the member's cluster keys (4 bytes each). Sent only if it has several. */
#define SL_FIELD_KEYS        4
/*
 * Summary of the member's tags (struct sl_tag_info): `since`, `digest`, and then `ids_high`, 4
 * bytes each.
 */
#define SL_FIELD_TAGS        5
/* Software version and configuration digests (struct sl_setup_info). */
#define SL_FIELD_SETUP       6
/* An empty field: other members' probes do not reach the member. */
#define SL_FIELD_UNREACHABLE 7
/* Empty field: the member's health check fails. SL_FIELD_NOT_SERVING replaces it during a drain. */
#define SL_FIELD_UNHEALTHY   8
/* Empty field: the member is out of service because its certificate has expired. */
#define SL_FIELD_EXPIRED     9
/* IDs of the tags whose health checks fail (struct sl_failed_tags), 4 bytes each. */
#define SL_FIELD_FAILED_TAGS 10
/* Empty field: the member stores no key-value state, so it cannot relay or serve any. */
#define SL_FIELD_NO_STORE    11
/* Empty field: a full link delays the member's replies, so probes of it must back off. */
#define SL_FIELD_CONGESTED   12
/* The expired certificates that the member keeps in service (struct sl_expiry_span). */
#define SL_FIELD_SPARED      13

/* The tags that a receiver must have before it reports the member as up. */
struct sl_tag_info {
    uint32_t since;  /* lower bound of the tags' versions, in units of 2^20 microseconds */
    uint32_t digest; /* sum of the hashes of the tags' keys and values */
    uint32_t count;
    uint32_t ids_high[SL_TAGS_NAMED_MAX]; /* upper 32 bits of each tag's item ID */
};

struct sl_identity {
    struct sl_endpoint v4; /* the port is 0 if the member has no IPv4 endpoint */
    struct sl_endpoint v6; /* the port is 0 if the member has no IPv6 endpoint */
    const char *name;      /* 1..SL_NAME_BYTES_MAX bytes of UTF-8 */
    const char *zone;      /* 0..SL_ZONE_BYTES_MAX bytes; empty means "default" */
    const char *fields;    /* extension TLVs, 0..SL_FIELDS_BYTES_MAX bytes */
    uint8_t name_bytes;
    uint8_t zone_bytes;
    uint8_t fields_bytes;
    struct sl_signed signed_last;
};

/* An identity with contiguous strings and fields, as in wire records and cold records. */
struct sl_packed_identity {
    const uint8_t *v4_ip, *v6_ip; /* four and sixteen bytes in network order */
    uint16_t v4_port, v6_port;    /* 0 if there is no address of that family */
    uint8_t name_bytes, zone_bytes, fields_bytes;
    const char *text; /* name, zone, and extension fields, concatenated */
};

/* Whether a valid identity has a field of this type. */
bool sl_identity_has_field(const struct sl_identity *identity, uint8_t type);

/*
 * Return the member's address on the second network (plane b) from validated extension fields. The
 * port is 0 if it is absent or invalid.
 */
struct sl_endpoint sl_fields_second_endpoint(const char *fields, uint32_t fields_bytes);
/*
 * Encode the member's address on the second network (plane b), unless its port is 0. Returns the
 * number of bytes written.
 */
uint8_t sl_fields_write_second_endpoint(char out[SL_FIELDS_BYTES_MAX],
                                        const struct sl_endpoint *second);

/*
 * Decode the cluster key fingerprints in a valid identity. The count is 0 if the field is absent.
 */
struct sl_key_info sl_identity_key_info(const struct sl_identity *identity);
/* Encode the cluster key fingerprints if there are at least two. Returns the bytes written. */
uint8_t sl_fields_write_key_info(char *out, const struct sl_key_info *info);

/* Encode an empty field if `is_set`, and return its length. */
uint8_t sl_fields_write_flag(char *out, uint8_t type, bool is_set);

/* Decode SL_FIELD_SPARED of a valid identity. The span is empty if the field is absent. */
struct sl_expiry_span sl_identity_spared(const struct sl_identity *identity);

/* Encode SL_FIELD_SPARED unless the span is empty, and return its length. */
uint8_t sl_fields_write_spared(char *out, struct sl_expiry_span span);

/* Decode the tag info of a valid identity. The count is 0 if the field is absent. */
struct sl_tag_info sl_identity_tag_info(const struct sl_identity *identity);
/* Encode the tag info, unless it has no tags. Returns the number of bytes written. */
uint8_t sl_fields_write_tag_info(char *out, const struct sl_tag_info *info);

/* Decode the failed tags of a valid identity. */
struct sl_failed_tags sl_identity_failed_tags(const struct sl_identity *identity);
/* Encode the failed tags, if there are any. Returns the number of bytes written. */
uint8_t sl_fields_write_failed_tags(char *out, const struct sl_failed_tags *failed);

/*
 * Decode the software version and configuration digests in a valid identity. Any part that the
 * member did not send is zero.
 */
struct sl_setup_info sl_identity_setup_info(const struct sl_identity *identity);
/* Encode the software version and configuration digests, if set. Returns the bytes written. */
uint8_t sl_fields_write_setup_info(char *out, const struct sl_setup_info *info);

/* Return whether the identity has at least one endpoint and all lengths are within their limits. */
bool sl_identity_is_encodable(const struct sl_identity *identity);

/*
 * Fully validate an identity: sl_identity_is_encodable(), unicast addresses of the right family,
 * well-formed fields, and a name and zone in UTF-8 without control characters. Required for all
 * external input.
 */
bool sl_identity_is_valid(const struct sl_identity *identity);
bool sl_packed_identity_is_valid(const struct sl_packed_identity *identity);

/* A valid name is 1 to SL_NAME_BYTES_MAX bytes of UTF-8 without control characters. */
bool sl_name_is_valid(const char *name, size_t name_bytes);

__END_DECLS
