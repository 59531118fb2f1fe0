/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/catchup.h"

#include "lib/host/kv_state.h"

/*
 * A log that changes faster than it can be copied is never complete. It therefore blocks the node
 * only for TIMEOUT_S, plus a second for each KEYS_PER_S that it has delivered, which is a third of
 * the rate that signatures allow.
 */
#define TIMEOUT_S  30
#define KEYS_PER_S 250
/* How long a log may block the node before its writer is reported. */
#define REPORT_S   10

static void report_synchronized(struct sl_engine *e, bool is_synchronized)
{
    __atomic_store_n(&e->stats.state_synchronized, is_synchronized, __ATOMIC_RELEASE);
}

void sl_catchup_start(struct sl_engine *e)
{
    struct sl_catchup *catchup = &e->logs->catchup;
    catchup->has_started = true;
    report_synchronized(e, catchup->blocking_count == 0);
}

void sl_catchup_handle_bootstrap(struct sl_engine *e)
{
    if (e->logs == NULL || !e->logs->catchup.has_started)
        report_synchronized(e, true);
}

static void set_blocking(struct sl_engine *e, struct sl_log *log, bool is_blocking)
{
    struct sl_catchup *catchup = &e->logs->catchup;
    if (log->wait.is_blocking == is_blocking)
        return;
    log->wait.is_blocking = is_blocking;
    catchup->blocking_count += is_blocking ? 1 : UINT32_MAX;
    if (catchup->has_started)
        report_synchronized(e, catchup->blocking_count == 0);
    if (catchup->blocking_count == 0 && e->join_state == SL_JOIN_SYNC_STATE)
        sl_timer_set(&e->timers, &e->join_timer, e->now_ns); /* the join waits for the logs */
}

static bool is_awaited(const struct sl_engine *e, const struct sl_log *log)
{
    return log->wait.version != 0 && sl_log_is_writer_live(e, log) &&
           !sl_engine_slot_is_cert_expired(e, log->writer_slot);
}

void sl_catchup_update(struct sl_engine *e, struct sl_log *log)
{
    struct sl_log_wait *wait = &log->wait;
    if (!e->logs->catchup.has_started)
        wait->version = SL_MAX(log->target, log->highest);
    if (log->verified >= wait->version || !sl_log_lacks_entries(e->logs, log))
        wait->version = 0;
    if (is_awaited(e, log))
        sl_logs_schedule(e, SL_LOG_TIMER_CATCHUP, SL_SECOND_NS);
    set_blocking(e, log, is_awaited(e, log) && !wait->has_timed_out);
}

void sl_catchup_forget(struct sl_engine *e, struct sl_log *log)
{
    set_blocking(e, log, false);
}

void sl_catchup_handle_timer(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    uint32_t longest_s = REPORT_S - 1;
    uint64_t writer_id = 0;
    for (struct sl_log *log = logs->open; log < logs->open + logs->open_end; log++) {
        if (log->head.writer_id == 0 || log->wait.version == 0)
            continue;
        const uint32_t key_count = logs->items->originators[log->writer_slot].account.items;
        log->wait.duration_s += is_awaited(e, log);
        log->wait.has_timed_out |= log->wait.duration_s >= TIMEOUT_S + key_count / KEYS_PER_S;
        sl_catchup_update(e, log);
        if (is_awaited(e, log) && log->wait.duration_s > longest_s) {
            longest_s = log->wait.duration_s;
            writer_id = log->head.writer_id;
        }
    }
    __atomic_store_n(&logs->catchup.slowest_id, writer_id, __ATOMIC_RELAXED);
}

uint64_t sl_engine_awaited_writer(const struct sl_engine *e)
{
    return e->logs != NULL ? __atomic_load_n(&e->logs->catchup.slowest_id, __ATOMIC_RELAXED) : 0;
}
