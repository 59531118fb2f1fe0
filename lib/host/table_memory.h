/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The memory of tables. The engine never allocates or frees, because either can take longer than a
 * lease. The host supplies it with a change of the groups (group_change.h), and collects it later.
 */
#include <stddef.h>
#include <sys/cdefs.h>

#include "lib/starling/table.h"

__BEGIN_DECLS

struct sl_engine;

/* The slot of a table stays in use for a grace period, and a change may replace all tables. */
#define SL_TABLE_SLOTS (2 * SL_TABLES_MAX)

/* The beginning of a block, which is otherwise zeroed. It needs only the alignment of malloc(). */
struct sl_table_block {
    struct sl_table_block *next;
    size_t bytes;
    bool is_in_arena; /* it belongs to a table that the node has started with */
};

struct sl_block_request {
    size_t bytes; /* 0 if none is needed */
    struct sl_table_block *block;
};

static inline bool sl_block_request_is_met(const struct sl_block_request *request)
{
    return request->bytes <= (request->block != NULL ? request->block->bytes : 0);
}

/* The blocks that a change needs for one group. */
enum { SL_BLOCK_ENTRIES, SL_BLOCK_TRANSFERS, SL_BLOCK_KINDS };

struct sl_table_memory {
    struct sl_block_request requests[SL_BLOCK_KINDS];
};

/* Dequeue the list of blocks that the engine no longer needs. Any thread. */
struct sl_table_block *sl_engine_collect_table_memory(const struct sl_engine *engine);

/* Queue a block for that function. Engine thread only. */
void sl_engine_release_block(const struct sl_engine *engine, struct sl_table_block *block);

/* Queue the blocks of all tables, because no thread will use the engine again. */
void sl_engine_release_all_tables(struct sl_engine *engine);

__END_DECLS
