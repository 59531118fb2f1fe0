/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * The host's side of lib/host/table_memory.h. A large block takes milliseconds to free, so hosts
 * with a polling engine thread call these functions on another. Zeroed options select calloc().
 */
#include "lib/host/group_change.h"
#include "lib/starling/node.h"

__BEGIN_DECLS

/* Call madvise() for the whole pages of a range. */
void sl_memory_advise(void *memory, size_t bytes, int advice);

/* Allocate the blocks that a change requests. Return 0, or -ENOMEM with a message in its errbuf. */
int sl_group_memory_supply(const struct sl_node_options *allocator, struct sl_group_change *change);

/* Free the blocks of a change that the engine has not used. */
void sl_group_memory_discard(const struct sl_node_options *allocator,
                             struct sl_group_change *change);

/*
 * Free the blocks that the engine no longer needs. Those in its arena cannot be freed, but their
 * pages can if `is_arena_private`: the arena is ordinary memory, which no device has mapped.
 */
void sl_group_memory_collect(const struct sl_node_options *allocator,
                             const struct sl_engine *engine, bool is_arena_private);

__END_DECLS
