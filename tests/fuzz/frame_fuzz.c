/* SPDX-License-Identifier: BSD-3-Clause */
/* Decodes any bytes as a frame and as bare records; aborts if what was accepted does not encode to
 * the same bytes. */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/host/word.h"
#include "lib/wire/buckets.h"
#include "lib/wire/digest.h"
#include "lib/wire/frame.h"
#include "lib/wire/record.h"
#include "lib/wire/record_prefix.h"

static uint32_t write_signed(uint8_t *out, uint32_t capacity, const struct sl_record *r)
{
    struct sl_identity identity = r->identity;
    if (r->accuser_id != 0)
        return sl_record_write_signed_accusation(out, capacity, r->id, r->word, r->accuser_id,
                                                 r->signature);
    if (r->type == SL_RECORD_LEFT) /* on the wire only the end of its tail */
        identity.signed_last = (struct sl_signed){
            r->word, r->signature - (SL_TAIL_BYTES - SL_SIGNATURE_BYTES), SL_TAIL_BYTES};
    return sl_record_write_signed(out, capacity, r->id, &identity);
}

/* An ALIVE marked as left or dead. The mark is in the body, so the prefix does not show it. */
static bool is_leaver(const struct sl_record *r)
{
    return r->type == SL_RECORD_ALIVE && !sl_word_is_live(r->word);
}

static uint32_t record_write(uint8_t *out, uint32_t capacity, const struct sl_record *r)
{
    if (is_leaver(r))
        return sl_record_write_departed(out, capacity, r->id, r->word, &r->identity);
    if (r->signature != NULL)
        return write_signed(out, capacity, r);
    if (r->type == SL_RECORD_ALIVE)
        return sl_record_write_alive(out, capacity, r->id, r->word, &r->identity);
    if (r->type == SL_RECORD_LEFT)
        return sl_record_write_left(out, capacity, r->id, r->word);
    return sl_record_write_accusation(out, capacity, r->id, r->word, r->accuser_id);
}

/* The buffer has the exact size, so that AddressSanitizer detects any overrun. */
static void check_record(const struct sl_record *record, const uint8_t *bytes)
{
    uint32_t length = record->length_bytes;
    uint8_t *buffer = malloc(length);
    SL_ASSERT(buffer != NULL);
    SL_ASSERT(record_write(buffer, length - 1, record) == 0);
    SL_ASSERT(record_write(buffer, length, record) == length);
    /* struct sl_record omits this flag, which the view sets in the encoded record. */
    if (record->type == SL_RECORD_ALIVE && record->signature == NULL)
        buffer[SL_RECORD_AT_HAS_LEFT] |= bytes[SL_RECORD_AT_HAS_LEFT] & SL_RECORD_MARK_OUTDATED;
    SL_ASSERT(memcmp(buffer, bytes, length) == 0);
    free(buffer);
}

static void check_digests(const uint8_t *from, const uint8_t *end)
{
    struct sl_record_cursor cursor = {from, end};
    struct sl_digest d;
    while (sl_digest_next(&cursor, &d)) {
        uint32_t bytes = sl_digest_bytes(&d);
        uint8_t head[SL_DIFFERS_BYTES_MAX + 4 * SL_DIGEST_HASHES_MAX];
        SL_ASSERT(d.bytes + bytes - SL_DIGEST_HEAD_BYTES == cursor.at && cursor.at <= end);
        SL_ASSERT(sl_digest_write(head, bytes, &d) == bytes);
        SL_ASSERT(memcmp(head, cursor.at - bytes, SL_DIGEST_HEAD_BYTES) == 0);
        for (uint32_t i = 0; d.type != SL_RECORD_DIFFERS && i < d.count; i++)
            (void)sl_digest_get_hash(&d, i);
    }
}

static void check_buckets(const uint8_t *from, const uint8_t *end)
{
    struct sl_record_cursor cursor = {from, end};
    struct sl_buckets buckets;
    struct sl_bucket b;
    while (sl_buckets_next_record(&cursor, &buckets)) {
        SL_ASSERT(buckets.end == cursor.at && cursor.at <= end);
        while (sl_buckets_next(&buckets, &b)) {
            uint8_t again[SL_BUCKETS_HEAD_BYTES + SL_BUCKET_HEAD_BYTES +
                          SL_BUCKET_COUNT_MAX * SL_BUCKET_ITEM_BYTES];
            struct sl_buckets_writer w = {.out = again};
            uint8_t *at = sl_buckets_add(&w, sizeof(again), &b);
            SL_ASSERT(at != NULL && again + w.length_bytes - at == buckets.at - b.bytes);
        }
        SL_ASSERT(buckets.at <= buckets.end);
    }
}

static void check_records(const uint8_t *from, const uint8_t *end)
{
    check_digests(from, end);
    check_buckets(from, end);
    struct sl_record_cursor full = {from, end}, prefixes = {from, end};
    struct sl_record record;
    enum sl_wire_error error;
    while (sl_record_next(&full, &record, &error)) {
        uint8_t type;
        uint64_t id, word;
        SL_ASSERT(error == SL_WIRE_OK);
        SL_ASSERT(sl_record_next_prefix(&prefixes, &type, &id, &word, &error));
        SL_ASSERT(prefixes.at == full.at);
        SL_ASSERT(type == record.type && id == record.id);
        SL_ASSERT(word ==
                  (is_leaver(&record) ? sl_word_with_status(record.word, SL_ALIVE) : record.word));
        SL_ASSERT(!sl_word_is_accusation(word) || sl_word_is_acceptable(sl_word_refute(word)));
        check_record(&record, full.at - record.length_bytes);
    }
    SL_ASSERT(error == SL_WIRE_RECORD_BAD || full.at == end);
}

static void check_zone_reports(const uint8_t *from, const uint8_t *end)
{
    struct sl_record_cursor cursor = {from, end};
    uint8_t again[SL_RECORD_ZONE_REPORT_BYTES];
    uint64_t zone_id;
    while (sl_record_next_zone_report(&cursor, &zone_id)) {
        SL_ASSERT(sl_record_write_zone_report(again, zone_id) == sizeof(again));
        SL_ASSERT(memcmp(again, cursor.at - sizeof(again), sizeof(again)) == 0);
    }
    SL_ASSERT(cursor.at <= end);
}

static void check_frame(const uint8_t *frame, const struct sl_header *header)
{
    uint8_t again[SL_HEADER_BYTES + SL_SYNC_BODY_BYTES];
    uint32_t length = sl_frame_records_offset(header->type);
    sl_header_write(again, header);
    if (length == SL_HEADER_BYTES + SL_PROBE_BODY_BYTES) {
        struct sl_probe_body body;
        sl_probe_body_read(frame, &body);
        sl_probe_body_write(again, &body);
    } else if (length == SL_HEADER_BYTES + SL_SYNC_BODY_BYTES) {
        struct sl_sync_body body;
        sl_sync_body_read(frame, &body);
        sl_sync_body_write(again, &body);
    }
    SL_ASSERT(memcmp(again, frame, length) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sl_header header;
    if (size > UINT16_MAX)
        return 0;
    if (sl_header_read(data, (uint32_t)size, &header) == SL_WIRE_OK) {
        check_frame(data, &header);
        check_records(data + sl_frame_records_offset(header.type), data + size);
        check_zone_reports(data + sl_frame_records_offset(header.type), data + size);
    }
    /* Also parse the input as bare records, because few mutations leave the header valid. */
    check_records(data, data + size);
    check_zone_reports(data, data + size);
    return 0;
}
