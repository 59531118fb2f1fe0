/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/backlog.h"

#include "lib/base/assert.h"
#include "lib/failover/tables/contents.h"
#include "lib/failover/tables/history.h"

/* Finding a position reads one block. No change spans two. */
#define BLOCK_BYTES 65536u

/* It is followed by a struct sl_dot if has_own_dot, and then by the key and the value. */
struct record {
    uint8_t type; /* enum sl_table_op_type, or 0 if the rest of the block is unused */
    uint8_t key_bytes;
    uint16_t value_bytes : 13;
    uint16_t has_ttl : 1;
    uint16_t has_own_dot : 1;
    uint32_t run;
    uint64_t version, id;
    uint32_t expires_ms, appended_ms;
};

static_assert(sizeof(struct record) == SL_BACKLOG_HEAD_BYTES, "senders count in the same unit");

bool sl_backlog_create(struct sl_backlog *backlog, struct sl_arena *arena, uint64_t bytes)
{
    *backlog = (struct sl_backlog){.block_count = (uint32_t)(bytes / BLOCK_BYTES)};
    backlog->block_positions =
        sl_arena_alloc(arena, backlog->block_count, sizeof(*backlog->block_positions));
    backlog->bytes = sl_arena_alloc(arena, backlog->block_count, BLOCK_BYTES);
    return backlog->bytes != NULL;
}

static uint32_t block_index(const struct sl_backlog *backlog, uint64_t offset)
{
    return (uint32_t)(offset / BLOCK_BYTES % backlog->block_count);
}

static struct record *record_at(const struct sl_backlog *backlog, uint64_t offset)
{
    return (void *)(backlog->bytes + (size_t)block_index(backlog, offset) * BLOCK_BYTES +
                    offset % BLOCK_BYTES);
}

static uint64_t block_start(uint64_t offset)
{
    return offset - offset % BLOCK_BYTES;
}

static uint32_t record_bytes(bool has_own_dot, uint32_t text_bytes)
{
    const size_t bytes = sizeof(struct record) + has_own_dot * sizeof(struct sl_dot) + text_bytes;
    return (uint32_t)(bytes + 7) & ~7u;
}

/* ---- Writing ---- */

static void start_block(struct sl_backlog *backlog)
{
    const uint64_t older_bytes = (uint64_t)(backlog->block_count - 1) * BLOCK_BYTES;
    backlog->head = block_start(backlog->head) + BLOCK_BYTES;
    backlog->block_positions[block_index(backlog, backlog->head)] = backlog->position;
    if (backlog->head - backlog->tail > older_bytes)
        backlog->tail = backlog->head - older_bytes;
}

void sl_backlog_append(struct sl_backlog *backlog, const struct sl_table_op *change,
                       uint32_t now_ms)
{
    SL_ASSERT(change->position.version > backlog->position.version);
    const bool has_own_dot = change->type == SL_OP_ADD || change->type == SL_OP_LEARN;
    const uint32_t text_bytes = (uint32_t)change->key_bytes + change->value_bytes;
    const uint32_t bytes = record_bytes(has_own_dot, text_bytes);
    if (backlog->head % BLOCK_BYTES + bytes >= BLOCK_BYTES) {
        record_at(backlog, backlog->head)->type = 0;
        start_block(backlog);
    }
    struct record *record = record_at(backlog, backlog->head);
    *record = (struct record){
        .type = change->type,
        .key_bytes = change->key_bytes,
        .value_bytes = (unsigned)change->value_bytes & 0x1fffu,
        .has_ttl = change->has_ttl,
        .has_own_dot = has_own_dot,
        .run = change->position.run,
        .version = change->position.version,
        .id = change->id,
        .expires_ms = now_ms + change->ttl_ms,
        .appended_ms = now_ms,
    };
    struct sl_dot *rest = (void *)(record + 1);
    if (has_own_dot)
        *rest++ = change->dot;
    sl_copy_short(rest, change->text, text_bytes);
    backlog->head += bytes;
    backlog->position = change->position;
}

/* The head moves on, so that even a reader at the old head finds itself before the tail. */
void sl_backlog_clear(struct sl_backlog *backlog, struct sl_dot position)
{
    backlog->position = position;
    start_block(backlog);
    backlog->tail = backlog->head;
}

/* ---- Reading ---- */

/* Return the change at *offset, which first skips the unused end of a block. */
static const struct record *seek_record(const struct sl_backlog *backlog, uint64_t *offset)
{
    SL_ASSERT(*offset >= backlog->tail && *offset < backlog->head);
    const struct record *record = record_at(backlog, *offset);
    if (record->type != 0)
        return record;
    *offset = block_start(*offset) + BLOCK_BYTES;
    return record_at(backlog, *offset);
}

uint64_t sl_backlog_read(const struct sl_backlog *backlog, uint64_t offset, uint32_t now_ms,
                         struct sl_table_op *out)
{
    const struct record *record = seek_record(backlog, &offset);
    const struct sl_dot position = {record->version, record->run};
    const struct sl_dot *rest = (const void *)(record + 1);
    *out = (struct sl_table_op){
        .type = record->type,
        .position = position,
        .dot = record->has_own_dot ? *rest : position,
        .id = record->id,
        .text = (const char *)(rest + record->has_own_dot),
        .ttl_ms = sl_time_left_ms(record->expires_ms, now_ms),
        .value_bytes = record->value_bytes,
        .key_bytes = record->key_bytes,
        .has_ttl = record->has_ttl,
    };
    return offset + record_bytes(record->has_own_dot, (uint32_t)out->key_bytes + out->value_bytes);
}

uint32_t sl_backlog_time_ms(const struct sl_backlog *backlog, uint64_t offset)
{
    return seek_record(backlog, &offset)->appended_ms;
}

/* Versions increase along the backlog, so the position can be in only one block. */
bool sl_backlog_find(const struct sl_backlog *backlog, struct sl_dot position, uint64_t *offset)
{
    uint64_t at = block_start(backlog->head);
    while (at > backlog->tail &&
           backlog->block_positions[block_index(backlog, at)].version > position.version)
        at -= BLOCK_BYTES;
    struct sl_table_op change = {.position = backlog->block_positions[block_index(backlog, at)]};
    while (change.position.version < position.version && at < backlog->head)
        at = sl_backlog_read(backlog, at, 0, &change);
    *offset = at;
    return sl_dot_equals(change.position, position);
}
