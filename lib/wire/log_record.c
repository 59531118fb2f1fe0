/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/log_record.h"

#include <string.h>

#include "lib/base/bytes.h"

/* Layout of RANGE and AUDIT. RANGE_REQUEST and RELAY share the fields before AT_DIGEST. */
enum {
    AT_FLAGS = 1,
    AT_WRITER = 4,
    AT_RUN = 12,
    AT_DIGEST = 16,
    AT_NEWEST = 20,
    AT_VERIFIED = 28,
    AT_SALT = 28,
    AT_HASH = 32,
    AT_AFTER = 36,
    AT_THROUGH = 44,
};
enum { AT_POSITION = 16, AT_FRAMES = 24, AT_FRAME_BYTES = 26 };
enum { RELAY_AT_AFTER = 16, RELAY_AT_END = 24, RELAY_AT_HOPS = 32, RELAY_AT_OPTIONS = 33 };
enum { AT_RECEIVED = 4, AT_PAUSE = 12 };
enum { ENTRY_AT_DIGEST = 8, ENTRY_AT_FLAGS = 12, ENTRY_AT_VALUE_BYTES = 13 };

/* Flags in the two bits that precede an entry's state word. */
#define ENTRY_HAS_TAIL     (1ull << 63)
#define ENTRY_IGNORES_TAIL (1ull << 62)

#define ACK_DECLINING 0x02
#define ROUTE_FLAGS   (SL_ROUTE_ZONES | SL_ROUTE_VIA | SL_ROUTE_DIRECT)

static_assert(SL_LOG_HEAD_BYTES_MAX == SL_STREAM_BYTES + RELAY_AT_OPTIONS + 16,
              "a RELAY with all options");
static_assert(SL_LOG_HEAD_BYTES_MAX + SL_ENTRY_HEAD_BYTES <=
                  SL_SYNC_BODY_BYTES + SL_STATE_HEAD_BYTES + SL_STATE_STAMP_BYTES,
              "an entry that fits in a STATE frame also fits in a LOG frame");

uint32_t sl_log_record_write_header(uint8_t *out, uint8_t type, uint8_t flags, uint32_t length)
{
    sl_be32_store(out, (uint32_t)type << 24 | (uint32_t)flags << 16 | length);
    return length;
}

static struct sl_log_head read_log_head(const uint8_t *record)
{
    return (struct sl_log_head){
        .writer_id = sl_be64_load(record + AT_WRITER),
        .run = sl_be32_load(record + AT_RUN),
        .digest = sl_be32_load(record + AT_DIGEST),
        .newest = sl_be64_load(record + AT_NEWEST),
    };
}

static void write_log_head(uint8_t *out, const struct sl_log_head *head)
{
    sl_be64_store(out + AT_WRITER, head->writer_id);
    sl_be32_store(out + AT_RUN, head->run);
    sl_be32_store(out + AT_DIGEST, head->digest);
    sl_be64_store(out + AT_NEWEST, head->newest);
}

/* ---- Entries ---- */

bool sl_range_next_entry(struct sl_range *range, struct sl_state_record *out)
{
    const uint8_t *at = range->entries.at;
    const size_t left = (size_t)(range->entries.end - at);
    if (left < SL_ENTRY_HEAD_BYTES)
        return false;
    const uint64_t first = sl_be64_load(at);
    *out = (struct sl_state_record){
        .word = first & ~(ENTRY_HAS_TAIL | ENTRY_IGNORES_TAIL),
        .originator_id = range->head.writer_id,
        .value_bytes = sl_be16_load(at + ENTRY_AT_VALUE_BYTES),
        .run = range->head.run,
        .digest = sl_be32_load(at + ENTRY_AT_DIGEST),
    };
    sl_state_record_unpack_flags(out, at[ENTRY_AT_FLAGS]);
    const uint32_t tail_at = sl_log_entry_bytes(out);
    const uint32_t length = tail_at + (first & ENTRY_HAS_TAIL ? SL_STATE_TAIL_BYTES : 0);
    if (length > left || out->key_bytes > SL_KEY_BYTES_MAX)
        return false;

    out->text = (const char *)at + tail_at - out->key_bytes - out->value_bytes;
    if (out->has_ttl)
        out->left_ms = sl_be32_load(at + SL_ENTRY_HEAD_BYTES);
    if (first & ENTRY_HAS_TAIL && !(first & ENTRY_IGNORES_TAIL))
        out->tail = at + tail_at;
    range->entries.at += length;
    return true;
}

uint32_t sl_log_entry_write(uint8_t *out, const struct sl_state_record *entry)
{
    const size_t text_bytes = (size_t)entry->key_bytes + entry->value_bytes;
    uint8_t *text = out + SL_ENTRY_HEAD_BYTES;
    sl_be64_store(out, entry->word | (entry->tail != NULL ? ENTRY_HAS_TAIL : 0));
    sl_be32_store(out + ENTRY_AT_DIGEST, entry->digest);
    out[ENTRY_AT_FLAGS] = sl_state_record_pack_flags(entry);
    sl_be16_store(out + ENTRY_AT_VALUE_BYTES, entry->value_bytes);
    if (entry->has_ttl) {
        sl_be32_store(text, entry->left_ms);
        text += sizeof(entry->left_ms);
    }
    sl_copy_short(text, entry->text, text_bytes);
    if (entry->tail != NULL)
        memcpy(text + text_bytes, entry->tail, SL_STATE_TAIL_BYTES);
    return sl_log_entry_bytes(entry);
}

void sl_log_entry_ignore_signature(uint8_t *entry)
{
    sl_be64_store(entry, sl_be64_load(entry) | ENTRY_IGNORES_TAIL);
}

uint64_t sl_log_entry_hash(const struct sl_cluster *cluster, const struct sl_state_record *entry)
{
    enum { AT_WORD = 8, AT_KEY_FLAGS = 16, AT_VALUE = 17 };
    uint8_t bytes[AT_VALUE + SL_VALUE_BYTES_MAX];
    if (entry->word & SL_ITEM_DELETED)
        return 0;
    sl_be64_store(bytes, entry->id);
    sl_be64_store(bytes + AT_WORD, entry->word);
    bytes[AT_KEY_FLAGS] = sl_state_record_pack_flags(entry);
    sl_copy_short(bytes + AT_VALUE, entry->text + entry->key_bytes, entry->value_bytes);
    return sl_cluster_hash(cluster, SL_HASH_LOG_ENTRY, bytes,
                           (size_t)AT_VALUE + entry->value_bytes);
}

/* Count the entries, and return the last version, or UINT64_MAX if any entry is malformed. */
static uint64_t validate_entries(struct sl_range *range)
{
    struct sl_range rest = *range;
    struct sl_state_record entry;
    uint64_t version = range->after;
    for (; sl_range_next_entry(&rest, &entry); range->entry_count++) {
        if (!sl_state_record_is_valid(&entry) || entry.run == 0 ||
            sl_item_version(entry.word) <= version)
            return UINT64_MAX;
        version = sl_item_version(entry.word);
    }
    return rest.entries.at == rest.entries.end ? version : UINT64_MAX;
}

/* ---- RANGE ---- */

bool sl_range_read(const uint8_t *record, uint32_t length_bytes, struct sl_range *out)
{
    if (length_bytes < SL_RANGE_HEAD_BYTES)
        return false;
    *out = (struct sl_range){
        .head = read_log_head(record),
        .verified = sl_be64_load(record + AT_VERIFIED),
        .after = sl_be64_load(record + AT_AFTER),
        .through = sl_be64_load(record + AT_THROUGH),
        .flags = record[AT_FLAGS],
        .entries = {record + SL_RANGE_HEAD_BYTES, record + length_bytes},
    };
    const uint64_t last = validate_entries(out);
    return last != UINT64_MAX && last <= out->through && out->verified <= out->head.newest;
}

void sl_range_write_head(uint8_t *out, uint32_t length_bytes, const struct sl_range *range)
{
    sl_log_record_write_header(out, SL_RECORD_RANGE, range->flags, length_bytes);
    write_log_head(out, &range->head);
    sl_be64_store(out + AT_VERIFIED, range->verified);
    sl_be64_store(out + AT_AFTER, range->after);
    sl_be64_store(out + AT_THROUGH, range->through);
}

/* ---- RELAY ---- */

uint32_t sl_relay_head_bytes(const struct sl_route *route)
{
    return RELAY_AT_OPTIONS + (route->flags & SL_ROUTE_ZONES ? 8u : 0) +
           (route->flags & SL_ROUTE_VIA ? 8u : 0);
}

bool sl_relay_read(const uint8_t *record, uint32_t length_bytes, struct sl_range *range,
                   struct sl_route *route)
{
    *route = (struct sl_route){.flags = record[AT_FLAGS] & ROUTE_FLAGS};
    const uint32_t head_bytes = sl_relay_head_bytes(route);
    if (length_bytes <= head_bytes)
        return false;
    route->subtree.end_id = sl_be64_load(record + RELAY_AT_END);
    route->hops = record[RELAY_AT_HOPS];
    if (route->flags & SL_ROUTE_ZONES)
        route->subtree.end_zone_id = sl_be64_load(record + RELAY_AT_OPTIONS);
    if (route->flags & SL_ROUTE_VIA)
        route->root_id = sl_be64_load(record + head_bytes - 8);
    *range = (struct sl_range){
        .head = {.writer_id = sl_be64_load(record + AT_WRITER),
                 .run = sl_be32_load(record + AT_RUN)},
        .after = sl_be64_load(record + RELAY_AT_AFTER),
        .entries = {record + head_bytes, record + length_bytes},
    };
    range->through = validate_entries(range);
    return range->through != UINT64_MAX;
}

void sl_relay_write_head(uint8_t *out, uint32_t length_bytes, const struct sl_range *range,
                         const struct sl_route *route)
{
    sl_log_record_write_header(out, SL_RECORD_RELAY, route->flags, length_bytes);
    sl_be64_store(out + AT_WRITER, range->head.writer_id);
    sl_be32_store(out + AT_RUN, range->head.run);
    sl_be64_store(out + RELAY_AT_AFTER, range->after);
    sl_be64_store(out + RELAY_AT_END, route->subtree.end_id);
    out[RELAY_AT_HOPS] = route->hops;
    if (route->flags & SL_ROUTE_ZONES)
        sl_be64_store(out + RELAY_AT_OPTIONS, route->subtree.end_zone_id);
    if (route->flags & SL_ROUTE_VIA)
        sl_be64_store(out + sl_relay_head_bytes(route) - 8, route->root_id);
}

bool sl_log_record_read_entries(const uint8_t *record, uint32_t length_bytes, struct sl_range *out)
{
    struct sl_route route;
    if (*record == SL_RECORD_RELAY)
        return sl_relay_read(record, length_bytes, out, &route);
    return *record == SL_RECORD_RANGE && sl_range_read(record, length_bytes, out);
}

/* ---- STREAM and STREAM_ACK ---- */

uint32_t sl_stream_write(uint8_t *out, uint8_t flags, uint32_t length_bytes)
{
    memset(out, 0, length_bytes);
    return sl_log_record_write_header(out, SL_RECORD_STREAM, flags, length_bytes);
}

bool sl_stream_ack_read(const uint8_t *record, uint32_t length_bytes, struct sl_stream_ack *out)
{
    if (length_bytes < SL_STREAM_ACK_BYTES)
        return false;
    *out =
        (struct sl_stream_ack){sl_be64_load(record + AT_RECEIVED), sl_be32_load(record + AT_PAUSE),
                               (record[AT_FLAGS] & ACK_DECLINING) != 0};
    return true;
}

uint32_t sl_stream_ack_write(uint8_t *out, const struct sl_stream_ack *ack)
{
    sl_be64_store(out + AT_RECEIVED, ack->received);
    sl_be32_store(out + AT_PAUSE, ack->pause_us);
    return sl_log_record_write_header(out, SL_RECORD_STREAM_ACK,
                                      ack->is_declining ? ACK_DECLINING : 0, SL_STREAM_ACK_BYTES);
}

/* ---- RANGE_REQUEST ---- */

bool sl_position_read(const uint8_t *record, uint32_t length_bytes, struct sl_position *out)
{
    if (length_bytes < SL_POSITION_BYTES)
        return false;
    *out = (struct sl_position){
        .writer_id = sl_be64_load(record + AT_WRITER),
        .run = sl_be32_load(record + AT_RUN),
        .version = sl_be64_load(record + AT_POSITION),
        .frames = sl_be16_load(record + AT_FRAMES),
        .frame_bytes = sl_be16_load(record + AT_FRAME_BYTES),
    };
    return true;
}

uint32_t sl_position_write(uint8_t *out, const struct sl_position *position)
{
    sl_be64_store(out + AT_WRITER, position->writer_id);
    sl_be32_store(out + AT_RUN, position->run);
    sl_be64_store(out + AT_POSITION, position->version);
    sl_be16_store(out + AT_FRAMES, position->frames);
    sl_be16_store(out + AT_FRAME_BYTES, position->frame_bytes);
    return sl_log_record_write_header(out, SL_RECORD_RANGE_REQUEST, 0, SL_POSITION_BYTES);
}

/* ---- AUDIT ---- */

bool sl_audit_read(const uint8_t *record, uint32_t length_bytes, struct sl_audit *out)
{
    if (length_bytes < SL_AUDIT_BYTES)
        return false;
    *out = (struct sl_audit){
        .head = read_log_head(record),
        .salt = sl_be32_load(record + AT_SALT),
        .hash = sl_be32_load(record + AT_HASH),
        .after = sl_be64_load(record + AT_AFTER),
        .through = sl_be64_load(record + AT_THROUGH),
    };
    return out->after <= out->through;
}

uint32_t sl_audit_write(uint8_t *out, const struct sl_audit *audit)
{
    write_log_head(out, &audit->head);
    sl_be32_store(out + AT_SALT, audit->salt);
    sl_be32_store(out + AT_HASH, audit->hash);
    sl_be64_store(out + AT_AFTER, audit->after);
    sl_be64_store(out + AT_THROUGH, audit->through);
    return sl_log_record_write_header(out, SL_RECORD_AUDIT, 0, SL_AUDIT_BYTES);
}
