/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The latest changes of a copy, in order, from which another copy can catch up, as in Redis. It is
 * a ring of blocks, and each new block displaces the oldest. Offsets count bytes, and only
 * increase. Engine thread only.
 */
#include "lib/base/arena.h"
#include "lib/wire/table_record.h"

__BEGIN_DECLS

/* What a change takes in addition to its key and value. */
#define SL_BACKLOG_HEAD_BYTES 32

struct sl_backlog {
    uint8_t *bytes;
    struct sl_dot *block_positions; /* the copy's position before each block's first change */
    uint32_t block_count;
    uint64_t tail, head;    /* offsets of the oldest change, and after the newest */
    struct sl_dot position; /* at the head */
};

/* Allocate about this many bytes. Return false if the arena is too small or is only being sized. */
bool sl_backlog_create(struct sl_backlog *backlog, struct sl_arena *arena, uint64_t bytes);

void sl_backlog_append(struct sl_backlog *backlog, const struct sl_table_op *change,
                       uint32_t now_ms);

/* Forget all changes, because the copy has reached this position in another way. */
void sl_backlog_clear(struct sl_backlog *backlog, struct sl_dot position);

/* Set *offset to where the changes after a position begin. Return false if they are not here. */
bool sl_backlog_find(const struct sl_backlog *backlog, struct sl_dot position, uint64_t *offset);

/* Read the change at an offset before the head, and return the offset of the next one. */
uint64_t sl_backlog_read(const struct sl_backlog *backlog, uint64_t offset, uint32_t now_ms,
                         struct sl_table_op *out);

/* Return when the change at an offset before the head was appended. */
uint32_t sl_backlog_time_ms(const struct sl_backlog *backlog, uint64_t offset);

__END_DECLS
