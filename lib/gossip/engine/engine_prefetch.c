/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/engine/engine_state.h"

static void prefetch(const void *from, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += SL_CACHE_LINE)
        __builtin_prefetch((const uint8_t *)from + at);
}

/* Finds the parts by their offsets, because a pointer in the head would have to be loaded first. */
static const struct sl_whole_engine *parts(const struct sl_engine *e)
{
    return (const struct sl_whole_engine *)(const void *)e;
}

void sl_engine_prefetch(const struct sl_engine *e)
{
    const size_t knobs = offsetof(struct sl_config, max_members);
    prefetch((const uint8_t *)&e->config + knobs, sizeof(e->config) - knobs);
    prefetch(&e->random, offsetof(struct sl_engine, zones) - offsetof(struct sl_engine, random));
    prefetch(&parts(e)->detect.probe_timer, sizeof(e->detect->probe_timer));
    prefetch(&parts(e)->spread.gossip_timer, sizeof(e->spread->gossip_timer));
    prefetch(&parts(e)->member.settle, sizeof(e->member->settle));
    prefetch(&parts(e)->sync.reconnect.timer, sizeof(e->sync->reconnect.timer));
    prefetch(&e->meter, sizeof(e->meter));
    prefetch(&e->counters, SL_CACHE_LINE);
}

void sl_engine_prefetch_deep(const struct sl_engine *e)
{
    const struct sl_timers *t = &e->timers;
    sl_view_prefetch_head(e->view);
    prefetch(t->heap, sizeof(t->heap[0]) * 8);
    prefetch(&parts(e)->detect.probes[0], sizeof(e->detect->probes[0]));
}
