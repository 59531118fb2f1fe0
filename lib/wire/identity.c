/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/identity.h"

#include <stddef.h>

#include "lib/base/bytes.h"
#include "lib/text/utf8.h"

/*
 * Test eight bytes at once for printable ASCII. A carry or borrow between bytes occurs only if some
 * byte is already invalid, so it cannot change the result.
 */
static bool is_printable_ascii8(const char *text)
{
    const uint64_t ones = 0x0101010101010101ull;
    uint64_t bytes;
    memcpy(&bytes, text, sizeof(bytes));
    return ((bytes | (bytes - ones * 0x20) | (bytes + ones)) & ones * 0x80) == 0;
}

/* Fast path for ASCII names. If it returns false, the caller must run the full check. */
static bool is_printable_ascii_fast(const char *text, size_t length_bytes)
{
    if (length_bytes < 8)
        return length_bytes == 0;
    for (size_t at = 0; at < length_bytes - 8; at += 8) {
        if (!is_printable_ascii8(text + at))
            return false;
    }
    return is_printable_ascii8(text + length_bytes - 8);
}

/*
 * Validate UTF-8 (RFC 3629). Reject C0 and C1 control characters, because names are printed to
 * terminals.
 */
static bool text_is_printable(const char *text, size_t length_bytes)
{
    if (is_printable_ascii_fast(text, length_bytes))
        return true;
    uint32_t code;
    for (size_t at = 0, bytes; at < length_bytes; at += bytes) {
        bytes = sl_utf8_next(text + at, length_bytes - at, &code);
        if (bytes == 0 || code < 0x20 || (code >= 0x7f && code < 0xa0))
            return false;
    }
    return true;
}

/*
 * Reject multicast, broadcast, and unspecified addresses, because peers send packets to the address
 * that a member advertises.
 */
static bool v4_is_unicast(const uint8_t *ip)
{
    uint32_t address = sl_be32_load(ip);
    return address >> 24 != 0 && address >> 28 != 0xe && address != UINT32_MAX;
}

static bool v6_is_unicast(const uint8_t *ip)
{
    static const uint8_t zero[16] = {0};
    return ip[0] != 0xff && memcmp(ip, zero, sizeof(zero)) != 0 &&
           memcmp(ip, SL_V4_PREFIX, sizeof(SL_V4_PREFIX)) != 0;
}

/*
 * Maximum total size of the defined extension fields: SECOND, ABILITIES, NOT_SERVING (or
 * UNHEALTHY), KEYS, TAGS, SETUP, UNREACHABLE, EXPIRED, NO_STORE, CONGESTED, FAILED_TAGS, and
 * SPARED. Add every new field to this sum.
 */
#define FIELD_BYTES(value_bytes) (2 + (value_bytes))
#define DEFINED_FIELDS_BYTES                                                                     \
    (FIELD_BYTES(2 + 16) + FIELD_BYTES(4) + FIELD_BYTES(0) + FIELD_BYTES(4 * SL_RING_KEYS_MAX) + \
     FIELD_BYTES(8 + 4 * SL_TAGS_NAMED_MAX) + FIELD_BYTES(sizeof(struct sl_setup_info)) +        \
     4 * FIELD_BYTES(0) + FIELD_BYTES(4 * SL_FAILED_TAGS_MAX) + FIELD_BYTES(8))

static_assert(DEFINED_FIELDS_BYTES + 2 * FIELD_BYTES(SL_PUBLIC_KEY_BYTES) <= SL_FIELDS_BYTES_MAX,
              "WIRE.md reserves space in every claim for two key exchange keys");

static bool lengths_are_valid(uint32_t name_bytes, uint32_t zone_bytes, uint32_t fields_bytes)
{
    return name_bytes >= 1 && name_bytes <= SL_NAME_BYTES_MAX && zone_bytes <= SL_ZONE_BYTES_MAX &&
           fields_bytes <= SL_FIELDS_BYTES_MAX;
}

/* Return whether the TLVs end exactly at `fields_bytes`. */
static bool fields_are_well_formed(const char *fields, uint32_t fields_bytes)
{
    uint32_t at = 0;
    while (at + 2 <= fields_bytes)
        at += 2 + (uint8_t)fields[at + 1];
    return at == fields_bytes;
}

/* Returns the first field of a type, or NULL. */
static const uint8_t *find_field(const struct sl_identity *identity, uint8_t type)
{
    const uint8_t *fields = (const uint8_t *)identity->fields;
    for (uint32_t at = 0; at < identity->fields_bytes; at += 2u + fields[at + 1]) {
        if (fields[at] == type)
            return &fields[at];
    }
    return NULL;
}

bool sl_identity_has_field(const struct sl_identity *identity, uint8_t type)
{
    return find_field(identity, type) != NULL;
}

struct sl_key_info sl_identity_key_info(const struct sl_identity *identity)
{
    const uint8_t *field = find_field(identity, SL_FIELD_KEYS);
    struct sl_key_info info = {.count = field != NULL ? field[1] / 4u : 0};
    if (info.count > SL_RING_KEYS_MAX)
        info.count = SL_RING_KEYS_MAX;
    for (uint32_t i = 0; i < info.count; i++)
        info.fingerprints[i] = sl_be32_load(field + 2 + 4 * i);
    return info;
}

uint8_t sl_fields_write_flag(char *out, uint8_t type, bool is_set)
{
    if (!is_set)
        return 0;
    out[0] = (char)type;
    out[1] = 0;
    return 2;
}

uint8_t sl_fields_write_key_info(char *out, const struct sl_key_info *info)
{
    if (info->count < 2)
        return 0;
    out[0] = SL_FIELD_KEYS;
    out[1] = (char)(4 * info->count);
    for (uint32_t i = 0; i < info->count; i++)
        sl_be32_store((uint8_t *)out + 2 + 4 * i, info->fingerprints[i]);
    return (uint8_t)(2 + 4 * info->count);
}

struct sl_tag_info sl_identity_tag_info(const struct sl_identity *identity)
{
    const uint8_t *field = find_field(identity, SL_FIELD_TAGS);
    struct sl_tag_info info = {.count = 0};
    if (field == NULL || field[1] < 8)
        return info;
    info.since = sl_be32_load(field + 2);
    info.digest = sl_be32_load(field + 6);
    for (; info.count < field[1] / 4u - 2 && info.count < SL_TAGS_NAMED_MAX; info.count++)
        info.ids_high[info.count] = sl_be32_load(field + 10 + 4 * info.count);
    return info;
}

uint8_t sl_fields_write_tag_info(char *out, const struct sl_tag_info *info)
{
    if (info->count == 0)
        return 0;
    out[0] = SL_FIELD_TAGS;
    out[1] = (char)(8 + 4 * info->count);
    sl_be32_store((uint8_t *)out + 2, info->since);
    sl_be32_store((uint8_t *)out + 6, info->digest);
    for (uint32_t i = 0; i < info->count; i++)
        sl_be32_store((uint8_t *)out + 10 + 4 * i, info->ids_high[i]);
    return (uint8_t)(10 + 4 * info->count);
}

struct sl_failed_tags sl_identity_failed_tags(const struct sl_identity *identity)
{
    const uint8_t *field = find_field(identity, SL_FIELD_FAILED_TAGS);
    const uint32_t count = field != NULL ? field[1] / 4u : 0;
    struct sl_failed_tags failed = {.count = 0};
    for (; failed.count < count && failed.count < SL_FAILED_TAGS_MAX; failed.count++)
        failed.ids[failed.count] = sl_be32_load(field + 2 + 4 * failed.count);
    return failed;
}

uint8_t sl_fields_write_failed_tags(char *out, const struct sl_failed_tags *failed)
{
    if (failed->count == 0)
        return 0;
    out[0] = SL_FIELD_FAILED_TAGS;
    out[1] = (char)(4 * failed->count);
    for (uint32_t i = 0; i < failed->count; i++)
        sl_be32_store((uint8_t *)out + 2 + 4 * i, failed->ids[i]);
    return (uint8_t)(2 + 4 * failed->count);
}

struct sl_expiry_span sl_identity_spared(const struct sl_identity *identity)
{
    const uint8_t *field = find_field(identity, SL_FIELD_SPARED);
    if (field == NULL || field[1] < 8)
        return (struct sl_expiry_span){0};
    return (struct sl_expiry_span){sl_be32_load(field + 2), sl_be32_load(field + 6)};
}

uint8_t sl_fields_write_spared(char *out, struct sl_expiry_span span)
{
    if (sl_expiry_span_is_empty(span))
        return 0;
    out[0] = SL_FIELD_SPARED;
    out[1] = 8;
    sl_be32_store((uint8_t *)out + 2, span.first_s);
    sl_be32_store((uint8_t *)out + 6, span.last_s);
    return 10;
}

struct sl_setup_info sl_identity_setup_info(const struct sl_identity *identity)
{
    const uint8_t *field = find_field(identity, SL_FIELD_SETUP);
    struct sl_setup_info info = {0};
    if (field != NULL)
        memcpy(&info, field + 2, SL_MIN(field[1], sizeof(info)));
    return info;
}

uint8_t sl_fields_write_setup_info(char *out, const struct sl_setup_info *info)
{
    if (info->digests[SL_SETUP_PROFILE] == 0)
        return 0;
    out[0] = SL_FIELD_SETUP;
    out[1] = sizeof(*info);
    memcpy(out + 2, info, sizeof(*info));
    return 2 + sizeof(*info);
}

static struct sl_endpoint parse_second_endpoint(const uint8_t *value, uint8_t bytes)
{
    struct sl_endpoint second = {.port = 0};
    const uint16_t port = bytes < 2 ? 0 : sl_be16_load(value);
    if (port != 0 && bytes == 2 + 4 && v4_is_unicast(value + 2))
        second = sl_endpoint_v4(value + 2, port);
    else if (port != 0 && bytes == 2 + 16 && v6_is_unicast(value + 2))
        second = sl_endpoint_v6(value + 2, port);
    second.plane = sl_endpoint_is_set(&second);
    return second;
}

struct sl_endpoint sl_fields_second_endpoint(const char *fields, uint32_t fields_bytes)
{
    const uint8_t *all = (const uint8_t *)fields;
    for (uint32_t at = 0; at < fields_bytes; at += 2u + all[at + 1]) {
        if (all[at] == SL_FIELD_SECOND)
            return parse_second_endpoint(all + at + 2, all[at + 1]);
    }
    return (struct sl_endpoint){.port = 0};
}

uint8_t sl_fields_write_second_endpoint(char out[SL_FIELDS_BYTES_MAX],
                                        const struct sl_endpoint *second)
{
    const uint8_t ip_bytes = sl_endpoint_is_v4(second) ? 4 : 16;
    if (!sl_endpoint_is_set(second))
        return 0;
    out[0] = SL_FIELD_SECOND;
    out[1] = (char)(2 + ip_bytes);
    sl_be16_store((uint8_t *)out + 2, second->port);
    memcpy(out + 4, second->ip + sizeof(second->ip) - ip_bytes, ip_bytes);
    return (uint8_t)(4 + ip_bytes);
}

bool sl_identity_is_encodable(const struct sl_identity *identity)
{
    return (sl_endpoint_is_set(&identity->v4) || sl_endpoint_is_set(&identity->v6)) &&
           lengths_are_valid(identity->name_bytes, identity->zone_bytes, identity->fields_bytes);
}

bool sl_identity_is_valid(const struct sl_identity *identity)
{
    const struct sl_endpoint *v4 = &identity->v4, *v6 = &identity->v6;
    if (!sl_identity_is_encodable(identity))
        return false;
    if (sl_endpoint_is_set(v4) &&
        !(sl_endpoint_is_v4(v4) && v4_is_unicast(v4->ip + sizeof(SL_V4_PREFIX))))
        return false;
    if (sl_endpoint_is_set(v6) && !v6_is_unicast(v6->ip))
        return false;
    return text_is_printable(identity->name, identity->name_bytes) &&
           text_is_printable(identity->zone, identity->zone_bytes) &&
           fields_are_well_formed(identity->fields, identity->fields_bytes);
}

bool sl_packed_identity_is_valid(const struct sl_packed_identity *packed)
{
    return (packed->v4_port | packed->v6_port) != 0 &&
           lengths_are_valid(packed->name_bytes, packed->zone_bytes, packed->fields_bytes) &&
           (packed->v4_port == 0 || v4_is_unicast(packed->v4_ip)) &&
           (packed->v6_port == 0 || v6_is_unicast(packed->v6_ip)) &&
           text_is_printable(packed->text, packed->name_bytes) &&
           text_is_printable(packed->text + packed->name_bytes, packed->zone_bytes) &&
           fields_are_well_formed(packed->text + packed->name_bytes + packed->zone_bytes,
                                  packed->fields_bytes);
}

bool sl_name_is_valid(const char *name, size_t name_bytes)
{
    return name_bytes >= 1 && name_bytes <= SL_NAME_BYTES_MAX &&
           text_is_printable(name, name_bytes);
}
