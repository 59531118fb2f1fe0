/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/libstarling/group_memory.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/base/errorf.h"
#include "lib/libstarling/node_options.h"

void sl_memory_advise(void *memory, size_t bytes, int advice)
{
    const size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    const size_t skipped = -(uintptr_t)memory % page_bytes;
    if (bytes > skipped)
        madvise((char *)memory + skipped, (bytes - skipped) / page_bytes * page_bytes, advice);
}

static void free_request(const struct sl_node_options *allocator, struct sl_block_request *request)
{
    if (request->block != nullptr)
        sl_node_free_memory(allocator, request->block);
    request->block = nullptr;
}

int sl_group_memory_supply(const struct sl_node_options *allocator, struct sl_group_change *change)
{
    SL_FOR_EACH_BLOCK_REQUEST(request, change)
    {
        if (sl_block_request_is_met(request))
            continue;
        free_request(allocator, request);
        request->block = sl_node_alloc_memory(allocator, request->bytes);
        if (request->block == nullptr)
            return sl_errorf(ENOMEM, change->errbuf, SL_ERRBUF_SIZE,
                             "cannot allocate %zu MiB for table '%s': lower table_max_keys or "
                             "table_max_bytes",
                             request->bytes >> 20, change->groups[of_group - change->memory].table);
        request->block->bytes = request->bytes;
    }
    return 0;
}

void sl_group_memory_discard(const struct sl_node_options *allocator,
                             struct sl_group_change *change)
{
    SL_FOR_EACH_BLOCK_REQUEST(request, change)
    free_request(allocator, request);
}

void sl_group_memory_collect(const struct sl_node_options *allocator,
                             const struct sl_engine *engine, bool is_arena_private)
{
    for (struct sl_table_block *block = sl_engine_collect_table_memory(engine), *next;
         block != nullptr; block = next) {
        next = block->next;
        if (!block->is_in_arena)
            sl_node_free_memory(allocator, block);
        else if (is_arena_private)
            sl_memory_advise(block, block->bytes, MADV_DONTNEED);
    }
}
