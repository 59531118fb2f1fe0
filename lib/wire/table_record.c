/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/wire/table_record.h"

#include "lib/base/bytes.h"

/* ---- TABLE_REPORT ---- */

enum {
    REPORT_AT_FLAGS = 1,
    REPORT_AT_TABLE = 4,
    REPORT_AT_RUN = 12,
    REPORT_AT_TIME = 16,
    REPORT_AT_ECHOED_RUN = 24,
    REPORT_AT_ECHOED_TIME = 28,
    REPORT_AT_ECHO_DELAY = 36,
    REPORT_AT_MAX_KEYS = 40,
    REPORT_AT_MAX_BYTES = 44,
    REPORT_AT_INBOUND = 48,
    REPORT_AT_NEXT_FRAME = 52,
    REPORT_AT_OUTBOUND = 56,
    REPORT_AT_LAG = 60,
    REPORT_AT_STATE = 64,
    REPORT_AT_PATH_COUNT = 65,
    REPORT_AT_DOT_COUNT = 66,
    REPORT_AT_ORIGIN = 67,
};

#define HAS_NOTE        0x80 /* in the flags */
/* The byte at REPORT_AT_STATE. */
#define STATE_MASK      0x0f
#define READINESS_SHIFT 4
#define READINESS_MASK  0x07
#define HAS_BARRIER     0x80

static_assert(sizeof(uint64_t) + SL_REPORT_NOTE_RUNS_MAX * SL_DOT_BYTES <=
              SL_TRANSFER_FRAMES_MAX / 8);
static_assert(SL_HEADER_BYTES + SL_TABLE_REPORT_BYTES_MAX <= SL_FRAME_BYTES_MIN,
              "reports must pass a path that drops data, so that both ends can raise an alarm");

static struct sl_dot load_dot(const uint8_t *at)
{
    return (struct sl_dot){sl_be64_load(at), sl_be32_load(at + 8)};
}

static uint8_t *store_dot(uint8_t *at, struct sl_dot dot)
{
    sl_be64_store(at, dot.version);
    sl_be32_store(at + 8, dot.run);
    return at + SL_DOT_BYTES;
}

/* Read what follows the barrier: a note, or the buffered frames. */
static bool read_report_tail(const uint8_t *at, uint32_t bytes, bool is_note,
                             struct sl_table_report *out)
{
    if (!is_note) {
        out->buffered_bytes = bytes;
        memcpy(out->buffered, at, bytes);
        return true;
    }
    if (bytes % SL_DOT_BYTES != sizeof(uint64_t))
        return false;
    out->note.swept_id = sl_be64_load(at);
    out->note.history.count = bytes / SL_DOT_BYTES;
    for (uint32_t i = 0; i < out->note.history.count; i++)
        out->note.history.dots[i] = load_dot(at + sizeof(uint64_t) + i * SL_DOT_BYTES);
    return out->note.swept_id != 0;
}

static uint8_t *write_report_tail(uint8_t *at, const struct sl_table_report *report)
{
    if (report->note.swept_id == 0) {
        memcpy(at, report->buffered, report->buffered_bytes);
        return at + report->buffered_bytes;
    }
    sl_be64_store(at, report->note.swept_id);
    at += sizeof(uint64_t);
    for (uint32_t i = 0; i < report->note.history.count; i++)
        at = store_dot(at, report->note.history.dots[i]);
    return at;
}

uint32_t sl_table_report_bytes(const struct sl_table_report *report)
{
    const uint32_t note_bytes = sizeof(uint64_t) + report->note.history.count * SL_DOT_BYTES;
    return SL_TABLE_REPORT_HEAD_BYTES + report->history.count * SL_DOT_BYTES +
           (report->barrier != 0 ? SL_BARRIER_BYTES : 0) +
           (report->note.swept_id != 0 ? note_bytes : report->buffered_bytes);
}

bool sl_table_report_read(const uint8_t *record, uint32_t length_bytes, struct sl_table_report *out)
{
    if (length_bytes < SL_TABLE_REPORT_HEAD_BYTES)
        return false;
    const uint32_t dot_count = record[REPORT_AT_DOT_COUNT];
    const bool has_barrier = record[REPORT_AT_STATE] & HAS_BARRIER;
    const uint32_t barrier_at = SL_TABLE_REPORT_HEAD_BYTES + dot_count * SL_DOT_BYTES;
    const uint32_t tail_at = barrier_at + (has_barrier ? SL_BARRIER_BYTES : 0);
    if (dot_count > SL_HISTORY_RUNS_MAX || length_bytes < tail_at ||
        length_bytes - tail_at > sizeof(out->buffered))
        return false;
    const struct sl_dot origin = load_dot(record + REPORT_AT_ORIGIN);
    *out = (struct sl_table_report){
        .table_id = sl_be64_load(record + REPORT_AT_TABLE),
        .flags = record[REPORT_AT_FLAGS] & (uint8_t)~HAS_NOTE,
        .run = sl_be32_load(record + REPORT_AT_RUN),
        .time_ns = sl_be64_load(record + REPORT_AT_TIME),
        .echoed_run = sl_be32_load(record + REPORT_AT_ECHOED_RUN),
        .echoed_ns = sl_be64_load(record + REPORT_AT_ECHOED_TIME),
        .echo_delay_us = sl_be32_load(record + REPORT_AT_ECHO_DELAY),
        .max_keys = sl_be32_load(record + REPORT_AT_MAX_KEYS),
        .max_bytes = sl_be32_load(record + REPORT_AT_MAX_BYTES),
        .path_count = record[REPORT_AT_PATH_COUNT],
        .history = {.count = dot_count, .origin = origin.run != 0 ? origin : (struct sl_dot){0}},
        .clock = origin.run == 0 ? origin.version : 0,
        .inbound_id = sl_be32_load(record + REPORT_AT_INBOUND),
        .next_frame = sl_be32_load(record + REPORT_AT_NEXT_FRAME),
        .barrier = has_barrier ? sl_be32_load(record + barrier_at) : 0,
        .readiness = record[REPORT_AT_STATE] >> READINESS_SHIFT & READINESS_MASK,
        .outbound_id = sl_be32_load(record + REPORT_AT_OUTBOUND),
        .state = record[REPORT_AT_STATE] & STATE_MASK,
        .lag_ms = sl_be32_load(record + REPORT_AT_LAG),
    };
    for (uint32_t i = 0; i < dot_count; i++)
        out->history.dots[i] = load_dot(record + SL_TABLE_REPORT_HEAD_BYTES + i * SL_DOT_BYTES);
    return out->run != 0 && has_barrier == (out->barrier != 0) &&
           read_report_tail(record + tail_at, length_bytes - tail_at,
                            record[REPORT_AT_FLAGS] & HAS_NOTE, out);
}

uint32_t sl_table_report_write(uint8_t *out, const struct sl_table_report *report)
{
    sl_be64_store(out + REPORT_AT_TABLE, report->table_id);
    sl_be32_store(out + REPORT_AT_RUN, report->run);
    sl_be64_store(out + REPORT_AT_TIME, report->time_ns);
    sl_be32_store(out + REPORT_AT_ECHOED_RUN, report->echoed_run);
    sl_be64_store(out + REPORT_AT_ECHOED_TIME, report->echoed_ns);
    sl_be32_store(out + REPORT_AT_ECHO_DELAY, report->echo_delay_us);
    sl_be32_store(out + REPORT_AT_MAX_KEYS, report->max_keys);
    sl_be32_store(out + REPORT_AT_MAX_BYTES, report->max_bytes);
    sl_be32_store(out + REPORT_AT_INBOUND, report->inbound_id);
    sl_be32_store(out + REPORT_AT_NEXT_FRAME, report->next_frame);
    sl_be32_store(out + REPORT_AT_OUTBOUND, report->outbound_id);
    sl_be32_store(out + REPORT_AT_LAG, report->lag_ms);
    out[REPORT_AT_STATE] = (uint8_t)(report->state | report->readiness << READINESS_SHIFT |
                                     (report->barrier != 0 ? HAS_BARRIER : 0));
    out[REPORT_AT_PATH_COUNT] = report->path_count;
    out[REPORT_AT_DOT_COUNT] = (uint8_t)report->history.count;
    const struct sl_dot origin = report->history.origin, clock = {.version = report->clock};
    uint8_t *at = store_dot(out + REPORT_AT_ORIGIN, origin.run != 0 ? origin : clock);
    for (uint32_t i = 0; i < report->history.count; i++)
        at = store_dot(at, report->history.dots[i]);
    if (report->barrier != 0) {
        sl_be32_store(at, report->barrier);
        at += SL_BARRIER_BYTES;
    }
    at = write_report_tail(at, report);
    return sl_log_record_write_header(out, SL_RECORD_TABLE_REPORT,
                                      report->flags | (report->note.swept_id != 0 ? HAS_NOTE : 0),
                                      (uint32_t)(at - out));
}

/* ---- TABLE_DATA ---- */

enum { DATA_AT_FLAGS = 1, DATA_AT_TRANSFER = 4, DATA_AT_NUMBER = 8 };

#define DATA_WANTS_REPORT 0x02

bool sl_table_data_read(const uint8_t *record, uint32_t length_bytes, struct sl_table_data *out)
{
    if (length_bytes <= SL_TABLE_DATA_HEAD_BYTES ||
        length_bytes > SL_TABLE_DATA_HEAD_BYTES + SL_TABLE_DATA_BYTES_MAX)
        return false;
    *out = (struct sl_table_data){
        .transfer_id = sl_be32_load(record + DATA_AT_TRANSFER),
        .number = sl_be32_load(record + DATA_AT_NUMBER),
        .ops = record + SL_TABLE_DATA_HEAD_BYTES,
        .ops_bytes = length_bytes - SL_TABLE_DATA_HEAD_BYTES,
        .wants_report = (record[DATA_AT_FLAGS] & DATA_WANTS_REPORT) != 0,
    };
    return out->transfer_id != 0;
}

uint32_t sl_table_data_write(uint8_t *out, const struct sl_table_data *data)
{
    sl_be32_store(out + DATA_AT_TRANSFER, data->transfer_id);
    sl_be32_store(out + DATA_AT_NUMBER, data->number);
    memcpy(out + SL_TABLE_DATA_HEAD_BYTES, data->ops, data->ops_bytes);
    return sl_log_record_write_header(out, SL_RECORD_TABLE_DATA,
                                      data->wants_report ? DATA_WANTS_REPORT : 0,
                                      SL_TABLE_DATA_HEAD_BYTES + data->ops_bytes);
}

/* ---- Operations ---- */

/* The fields that follow an operation's type, in this order. */
enum { HAS_POSITION = 1, HAS_DOT = 2, HAS_ID = 4, HAS_ENTRY = 8 };

static const uint8_t fields_by_type[SL_OP_TYPE_END] = {
    [SL_OP_SET] = HAS_POSITION | HAS_ENTRY,
    [SL_OP_ADD] = HAS_POSITION | HAS_DOT | HAS_ENTRY,
    [SL_OP_DELETE] = HAS_POSITION | HAS_ID,
    [SL_OP_EXPIRE] = HAS_POSITION | HAS_ID,
    [SL_OP_LEARN] = HAS_POSITION | HAS_DOT,
    [SL_OP_SKIP] = HAS_POSITION,
    [SL_OP_BEGIN] = HAS_DOT,
    [SL_OP_COVER] = HAS_DOT,
    [SL_OP_ENTRY] = HAS_DOT | HAS_ENTRY,
    [SL_OP_BOUND] = HAS_ID,
    [SL_OP_AUDIT] = HAS_ID,
};

/* An entry's first byte has its key length, and this flag. */
#define ENTRY_HAS_TTL 0x40

#define VARINT_BYTES_MAX  9 /* enough for 63 bits */
/* The type, two dots, the key length, the value length, and the TTL. */
#define OP_HEAD_BYTES_MAX (1 + 2 * (VARINT_BYTES_MAX + 4) + 1 + 2 + 4)

static_assert(OP_HEAD_BYTES_MAX + SL_KEY_BYTES_MAX + SL_VALUE_BYTES_MAX + SL_FRAME_RESERVE_BYTES <=
                  SL_TABLE_DATA_BYTES_MAX,
              "the largest entry must fit in one frame");

/* Unsigned LEB128. */
static inline uint8_t *write_varint(uint8_t *at, uint64_t value)
{
    for (; value > 0x7f; value >>= 7)
        *at++ = (uint8_t)(value | 0x80);
    *at = (uint8_t)value;
    return at + 1;
}

static inline bool read_varint(struct sl_op_reader *reader, uint64_t *out)
{
    *out = 0;
    for (uint32_t shift = 0; shift < 7 * VARINT_BYTES_MAX && reader->at < reader->end; shift += 7) {
        const uint8_t byte = *reader->at++;
        *out |= (uint64_t)(byte & 0x7f) << shift;
        if (byte <= 0x7f)
            return true;
    }
    return false;
}

/* Return the next bytes, or NULL if there are too few. */
static inline const uint8_t *read_bytes(struct sl_op_reader *reader, size_t bytes)
{
    if ((size_t)(reader->end - reader->at) < bytes)
        return NULL;
    reader->at += bytes;
    return reader->at - bytes;
}

/* A dot is the distance from the previous version, with these flags below it. */
enum { DOT_HAS_RUN = 1, DOT_IS_OLDER = 2, DOT_FLAG_BITS = 2 };

static inline uint8_t *write_dot(uint8_t *at, struct sl_dot *previous, struct sl_dot dot)
{
    const bool is_older = dot.version < previous->version, has_run = dot.run != previous->run;
    const uint64_t distance =
        is_older ? previous->version - dot.version : dot.version - previous->version;
    at = write_varint(at, distance << DOT_FLAG_BITS | (is_older ? DOT_IS_OLDER : 0) |
                              (has_run ? DOT_HAS_RUN : 0));
    *previous = dot;
    if (!has_run)
        return at;
    sl_be32_store(at, dot.run);
    return at + sizeof(dot.run);
}

static inline bool read_dot(struct sl_op_reader *reader, struct sl_dot *out)
{
    uint64_t code;
    if (!read_varint(reader, &code))
        return false;
    const uint64_t distance = code >> DOT_FLAG_BITS;
    reader->previous.version += code & DOT_IS_OLDER ? -distance : distance;
    if (code & DOT_HAS_RUN) {
        const uint8_t *run = read_bytes(reader, sizeof(out->run));
        if (run == NULL)
            return false;
        reader->previous.run = sl_be32_load(run);
    }
    *out = reader->previous;
    return out->version <= SL_ITEM_VERSION_MAX;
}

static inline uint8_t *write_entry_head(uint8_t *at, const struct sl_table_op *op)
{
    *at = (uint8_t)(op->key_bytes | (op->has_ttl ? ENTRY_HAS_TTL : 0));
    at = write_varint(at + 1, op->value_bytes);
    if (!op->has_ttl)
        return at;
    sl_be32_store(at, op->ttl_ms);
    return at + sizeof(op->ttl_ms);
}

static inline bool read_entry(struct sl_op_reader *reader, struct sl_table_op *out)
{
    const uint8_t *first = read_bytes(reader, 1);
    uint64_t value_bytes;
    if (first == NULL || !read_varint(reader, &value_bytes))
        return false;
    out->key_bytes = *first & (uint8_t)~ENTRY_HAS_TTL;
    out->has_ttl = *first & ENTRY_HAS_TTL;
    out->value_bytes = (uint16_t)value_bytes;
    if (out->has_ttl) {
        const uint8_t *ttl = read_bytes(reader, sizeof(out->ttl_ms));
        if (ttl == NULL)
            return false;
        out->ttl_ms = sl_be32_load(ttl);
    }
    out->text = (const char *)read_bytes(reader, (size_t)out->key_bytes + out->value_bytes);
    return out->text != NULL && out->key_bytes != 0 && out->key_bytes <= SL_KEY_BYTES_MAX &&
           out->ttl_ms <= INT32_MAX && value_bytes <= SL_VALUE_BYTES_MAX;
}

bool sl_table_op_read(struct sl_op_reader *reader, struct sl_table_op *out)
{
    *out = (struct sl_table_op){.type = *reader->at++};
    const uint8_t fields = out->type < SL_OP_TYPE_END ? fields_by_type[out->type] : 0;
    if (fields == 0 || (fields & HAS_POSITION && !read_dot(reader, &out->position)))
        return false;
    out->dot = out->position;
    if ((fields & HAS_DOT && !read_dot(reader, &out->dot)) ||
        (fields & HAS_ENTRY && !read_entry(reader, out)))
        return false;
    if (!(fields & HAS_ID))
        return out->dot.version != 0 || out->type == SL_OP_BEGIN;
    const uint8_t *id = read_bytes(reader, sizeof(out->id));
    out->id = id != NULL ? sl_be64_load(id) : 0;
    return id != NULL;
}

bool sl_table_op_write(struct sl_op_writer *writer, const struct sl_table_op *op)
{
    const uint8_t fields = fields_by_type[op->type];
    struct sl_dot previous = writer->previous;
    uint8_t head[OP_HEAD_BYTES_MAX], *at = head;
    *at++ = op->type;
    if (fields & HAS_POSITION)
        at = write_dot(at, &previous, op->position);
    if (fields & HAS_DOT)
        at = write_dot(at, &previous, op->dot);
    if (fields & HAS_ID) {
        sl_be64_store(at, op->id);
        at += sizeof(op->id);
    }
    if (fields & HAS_ENTRY)
        at = write_entry_head(at, op);

    const size_t head_bytes = (size_t)(at - head);
    const size_t text_bytes = fields & HAS_ENTRY ? (size_t)op->key_bytes + op->value_bytes : 0;
    if (head_bytes + text_bytes > (size_t)(writer->end - writer->at))
        return false;
    sl_copy_short(writer->at, head, head_bytes);
    sl_copy_short(writer->at + head_bytes, op->text, text_bytes);
    writer->at += head_bytes + text_bytes;
    writer->previous = previous;
    return true;
}
