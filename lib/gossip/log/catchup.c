/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/gossip/log/catchup.h"

#include "lib/gossip/log/limit.h"

/*
 * A log that changes faster than it can be copied is never complete. It therefore blocks the node
 * only for TIMEOUT_S, plus a second for each KEYS_PER_S that it has delivered, which is a third of
 * the rate that signatures allow.
 */
#define TIMEOUT_S      30
#define KEYS_PER_S     250
/* How long a log may block the node before its writer is reported. */
#define REPORT_S       10
/* The same for the lag of any other log, in repair delays. A repair normally takes about one. */
#define REPORT_REPAIRS 3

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

/* After a rewind, the position proves nothing until the log is complete. */
static void update_lag(struct sl_engine *e, struct sl_log *log)
{
    struct sl_log_lag *lag = &log->lag;
    const uint64_t known = SL_MAX(log->target, log->highest);
    if (log->pull.state == SL_PULL_IDLE || sl_engine_slot_is_cert_expired(e, log->writer_slot)) {
        *lag = (struct sl_log_lag){0};
        return;
    }
    sl_logs_schedule(e, SL_LOG_TIMER_CATCHUP, SL_SECOND_NS);
    if (lag->version != 0 && (log->position < SL_MIN(lag->version, known) || log->rewinds > 0))
        return;
    lag->last_ns = lag->version != 0 ? e->now_ns - lag->since_ns : 0;
    lag->version = known;
    lag->since_ns = e->now_ns;
}

void sl_catchup_update(struct sl_engine *e, struct sl_log *log)
{
    struct sl_log_wait *wait = &log->wait;
    update_lag(e, log);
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

/* Return how long the log has been behind, or 0 if that is too short to report. */
static uint64_t reported_lag_ns(const struct sl_engine *e, const struct sl_log *log)
{
    if (is_awaited(e, log))
        return log->wait.duration_s >= REPORT_S ? log->wait.duration_s * SL_SECOND_NS : 0;
    const struct sl_log_lag *lag = &log->lag;
    const uint64_t lag_ns = lag->version != 0 ? SL_MAX(lag->last_ns, e->now_ns - lag->since_ns) : 0;
    return lag_ns >= REPORT_REPAIRS * e->config.repair_delay_ns ? lag_ns : 0;
}

/* The debt grows while entries arrive at over three quarters of the pace. */
void sl_catchup_count_signed_entry(const struct sl_engine *e, struct sl_log *log)
{
    sl_rate_charge_capped(&log->lag.pace, e->now_ns, SL_SIGNED_INTERVAL_NS * 4 / 3, SL_SECOND_NS);
}

static bool is_limited_by_signatures(struct sl_engine *e, const struct sl_log *log)
{
    return sl_rate_debt_ns(&log->lag.pace, e->now_ns) > SL_SECOND_NS / 4 ||
           !sl_log_can_verify(e, log->head.writer_id, SL_VERIFY_BUSY_RESERVE_NS);
}

/* The limiter's debt drains during each pause, so its current value is not enough. */
static bool is_at_own_limit(struct sl_engine *e)
{
    return e->now_ns < e->logs->catchup.limited_until_ns ||
           sl_bulk_wait_ns(e, SL_BULK_RX, SL_CREDIT_REQUEST) > 0;
}

static enum sl_lag_cause find_cause(struct sl_engine *e, const struct sl_log *log)
{
    if (log->lag.lacks_space)
        return SL_LAG_STORE_FULL;
    if (is_limited_by_signatures(e, log))
        return SL_LAG_SIGNATURES;
    if (is_at_own_limit(e))
        return SL_LAG_OWN_LIMIT;
    return sl_member_is_remote(e, log->writer_slot) ? SL_LAG_OTHER_ZONE : SL_LAG_SAME_ZONE;
}

void sl_catchup_handle_timer(struct sl_engine *e)
{
    struct sl_logs *logs = e->logs;
    const struct sl_log *slowest = NULL;
    for (struct sl_log *log = logs->open; log < logs->open + logs->open_end; log++) {
        if (log->head.writer_id == 0 || (log->wait.version == 0 && log->lag.version == 0))
            continue;
        const uint32_t key_count = logs->items->originators[log->writer_slot].account.items;
        log->wait.duration_s += is_awaited(e, log);
        log->wait.has_timed_out |= log->wait.duration_s >= TIMEOUT_S + key_count / KEYS_PER_S;
        sl_catchup_update(e, log);
        if (reported_lag_ns(e, log) > (slowest != NULL ? reported_lag_ns(e, slowest) : 0))
            slowest = log;
    }
    if (slowest != NULL)
        __atomic_store_n(&logs->catchup.cause, find_cause(e, slowest), __ATOMIC_RELAXED);
    __atomic_store_n(&logs->catchup.slowest_id, slowest != NULL ? slowest->head.writer_id : 0,
                     __ATOMIC_RELEASE);
}

uint64_t sl_engine_awaited_writer(const struct sl_engine *e, enum sl_lag_cause *cause)
{
    if (e->logs == NULL)
        return 0;
    const uint64_t writer_id = __atomic_load_n(&e->logs->catchup.slowest_id, __ATOMIC_ACQUIRE);
    *cause = __atomic_load_n(&e->logs->catchup.cause, __ATOMIC_RELAXED);
    return writer_id;
}
