/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/engine/timer_table.h"

#include <stddef.h>

#include "lib/base/macros.h"
#include "lib/engine/engine_state.h"
#include "lib/failover/tables/table.h"
#include "lib/gossip/kv/services.h"
#include "lib/gossip/member/restart_grace.h"

/* The maximum acceptable state word grows with the clock, so republish it every round. */
static void run_gossip_round(struct sl_engine *e)
{
    sl_self_publish_max_word(e);
    sl_gossip_run_round(e);
}

static void run_probe_period(struct sl_engine *e)
{
    sl_key_mismatch_poll(e);
    sl_reachability_poll(e);
    sl_congestion_poll(e);
    sl_probe_run_period(e);
}

#define AT(timer) offsetof(struct sl_whole_engine, timer)

static const struct {
    size_t at;
    void (*fire)(struct sl_engine *e);
} single[] = {
    {AT(detect.probe_timer), run_probe_period},
    {AT(gossip.gossip_timer), run_gossip_round},
    {AT(member.settle.timer), sl_recent_changes_advance_window},
    {AT(head.join_timer), sl_join_handle_timer},
    {AT(member.retention_timer), sl_retention_sweep},
    {AT(leave.timer), sl_leave_handle_timer},
    {AT(signing_change.timer), sl_signing_change_handle_timer},
    {AT(detect.zone_timer), sl_zone_handle_timer},
    {AT(head.pending.timer), sl_pending_handle_timer},
    {AT(head.pending.claim_timer), sl_service_refresh},
    {AT(detect.tests.timer), sl_path_tests_handle_timer},
    {AT(detect.tests.retest_timer), sl_path_retests_handle_timer},
    {AT(messages.timer), sl_messages_handle_timer},
    {AT(head.up.grace_timer), sl_restart_grace_handle_timer},
};

/* Timer kinds with several instances. They are numbered after the single timers. */
enum { PROBE, SESSION, PULL, SUSPICION, ROUND, SWEEP, EXTRA_ROUND, LOG, TABLE };

static void run_item_round(struct sl_engine *e, uint32_t kind)
{
    sl_rounds_run(e, sl_items_get_store(e, (enum sl_store_kind)kind));
}

static void run_extra_item_round(struct sl_engine *e, uint32_t kind)
{
    sl_rounds_run_extra(e, sl_items_get_store(e, (enum sl_store_kind)kind));
}

static void run_item_sweep(struct sl_engine *e, uint32_t kind)
{
    sl_items_sweep(e, sl_items_get_store(e, (enum sl_store_kind)kind));
}

static void run_tables(struct sl_engine *e, uint32_t index)
{
    (void)index;
    sl_tables_handle_timer(e);
}

static void (*const indexed[])(struct sl_engine *e, uint32_t index) = {
    [PROBE] = sl_probe_handle_timer,
    [SESSION] = sl_sync_handle_session_timer,
    [PULL] = sl_sync_handle_exchange_timer,
    [SUSPICION] = sl_suspicion_handle_timer,
    [ROUND] = run_item_round, /* the index of item timers is an enum sl_store_kind */
    [SWEEP] = run_item_sweep,
    [EXTRA_ROUND] = run_extra_item_round,
    [LOG] = sl_replication_handle_timer,
    [TABLE] = run_tables,
};

uint32_t sl_engine_timer_count(const struct sl_engine *e)
{
    uint32_t count = (uint32_t)SL_COUNT_OF(single) + SL_PROBES_MAX +
                     SL_STORE_KINDS * (4 + sl_sync_max_exchanges(e->config.max_members)) +
                     e->config.max_suspicions + sl_replication_timer_count(&e->config);
    SL_MODULES_WITH (sl_modules, count_timers, m)
        count += m->count_timers(&e->config);
    return count;
}

static void init_timer(struct sl_timer *timer, uint32_t which, uint32_t index)
{
    timer->kind = (uint16_t)(SL_COUNT_OF(single) + which);
    timer->index = index;
}

void sl_engine_init_timers(struct sl_engine *e)
{
    for (uint32_t i = 0; i < SL_COUNT_OF(single); i++)
        ((struct sl_timer *)(void *)((uint8_t *)e + single[i].at))->kind = (uint16_t)i;
    for (uint32_t i = 0; i < SL_PROBES_MAX; i++)
        init_timer(&e->detect->probes[i].timer, PROBE, i);
    for (uint32_t kind = 0; kind < SL_STORE_KINDS; kind++) {
        struct sl_sync *sync = &e->sync->runs[kind];
        init_timer(&sync->timer, SESSION, kind);
        for (uint32_t i = 0; i < sync->exchange_count; i++)
            init_timer(&sync->pulls[i].timer, PULL, kind * SL_EXCHANGES_MAX + i);
    }
    for (uint32_t i = 0; i < e->config.max_suspicions; i++)
        init_timer(&e->detect->suspicions[i].timer, SUSPICION, i);
    for (uint32_t i = 0; e->logs != NULL && i < SL_LOG_TIMERS; i++)
        init_timer(&e->logs->timers[i], LOG, i);
    if (e->tables != NULL)
        init_timer(&e->tables->timer, TABLE, 0);
    for (uint32_t kind = SL_STORE_KV; kind < SL_STORE_KINDS; kind++) {
        struct sl_items *items = sl_items_get_store(e, (enum sl_store_kind)kind);
        if (items == NULL)
            continue;
        init_timer(&items->round_timer, ROUND, kind);
        init_timer(&items->sweep_timer, SWEEP, kind);
        init_timer(&items->extra_timer, EXTRA_ROUND, kind);
    }
}

void sl_engine_dispatch_timer(struct sl_engine *e, const struct sl_timer *timer)
{
    if (timer->kind < SL_COUNT_OF(single)) {
        single[timer->kind].fire(e);
    } else if (timer->kind < SL_COUNT_OF(single) + SL_COUNT_OF(indexed)) {
        indexed[timer->kind - SL_COUNT_OF(single)](e, timer->index);
    } else {
        const uint32_t module = (uint32_t)timer->kind - SL_TIMER_KIND_MODULES;
        SL_ASSERT(module < SL_MODULE_COUNT);
        sl_modules[module]->fire(e, timer->index);
    }
}
