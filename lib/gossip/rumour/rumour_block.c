/* SPDX-License-Identifier: BSD-3-Clause */
/* The rumour block: workers copy the published one into answers, which are sent anyway. */
#include "lib/gossip/rumour/spread_state.h"

static void withdraw_block(struct sl_engine *e)
{
    if (e->spread->published_block == SL_BLOCKS)
        return;
    struct sl_block_slot *old = &e->spread->blocks[e->spread->published_block];
    e->spread->published_block = SL_BLOCKS;
    old->ticket.pending = 1;
    e->host.retire(e->host.context, &old->ticket);
}

static uint32_t free_block(const struct sl_engine *e)
{
    uint32_t i = 0;
    while (i < SL_BLOCKS &&
           (i == e->spread->published_block || sl_retire_is_pending(&e->spread->blocks[i].ticket)))
        i++;
    return i;
}

void sl_block_publish(struct sl_engine *e)
{
    if (e->spread->block_version == e->spread->rumours.version)
        return;
    uint32_t index = free_block(e);
    if (index == SL_BLOCKS)
        return;
    struct sl_rumour_block *block = &e->spread->blocks[index].block;
    struct sl_payload payload = {.count = 0};
    uint32_t bytes = sl_pack_rumours(e, block->records, 0, SL_RUMOUR_BLOCK_BYTES, &payload);
    bytes = sl_pack_pull_only(e, block->records, bytes, SL_RUMOUR_BLOCK_BYTES, &payload);
    block->bytes = (uint16_t)bytes;
    block->record_count = (uint16_t)payload.count;
    block->number = ++e->spread->block_number;
    e->spread->block_version = e->spread->rumours.version;
    const struct sl_rumour_block *published = block->bytes > 0 ? block : NULL;
    __atomic_store_n(&e->fast.block, published, __ATOMIC_RELEASE);
    withdraw_block(e);
    if (published != NULL)
        e->spread->published_block = index;
}
