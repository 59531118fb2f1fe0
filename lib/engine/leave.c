/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A leaving node first hands over its groups. It then gossips LEFT for a bounded time, and
 * estimates how many members received it.
 */
#include <errno.h>

#include "lib/engine/engine_state.h"
#include "lib/engine/leave.h"
#include "lib/host/command.h"

#include "lib/base/macros.h"
#include "lib/failover/lease/stop.h"
#include "lib/failover/tables/table.h"
#include "lib/gossip/member/restart_grace.h"
#include "lib/gossip/sync/reconnect.h"
#include "lib/host/message.h"

/* Time without progress after which a leaving node stops anyway. */
#define LEAVE_IDLE_NS        SL_SECOND_NS
/* The same if it has changes for live members, unless it is restarting. */
#define OUTAGE_NS_MAX        (4 * SL_SECOND_NS)
#define HANDOVER_POLL_NS     (5 * SL_MILLISECOND_NS)
/* The next run must start within the grace period, and replaces this node's keys anyway. */
#define RESTART_LEAVE_NS_MAX (SL_RESTART_GRACE_NS - SL_SECOND_NS)

/*
 * LEFT is not acknowledged, so its delivery is inferred from incoming traffic. The record is
 * assumed lost if no frame arrived during the leave, which starts with a PING, or in this many
 * probe periods before.
 */
#define RX_WINDOW_PERIODS 2

static uint64_t estimate_notified_members(const struct sl_engine *e)
{
    uint64_t lasted_ns = e->now_ns - e->leave->announced_ns;
    if (e->now_ns - e->detect->last_rx_ns >
        lasted_ns + RX_WINDOW_PERIODS * e->config.probe_period_ns)
        return 0;
    return SL_MIN(e->gossip->leave_sends, e->peers.count);
}

static void ping_random_peer(struct sl_engine *e)
{
    uint32_t slot;
    if (sl_peers_pick(&e->peers, &e->random, SL_SLOT_NONE, &slot, 1) == 1)
        (void)sl_probe_start(e, slot, SL_PROBE_RECONNECT, sl_view_slot_word(e->view, slot));
}

/* Return true if a queued user event has not been sent yet. It may be lost when this node stops. */
static bool has_unsent_events(const struct sl_engine *e)
{
    const struct sl_items *items = sl_items_get_store(e, SL_STORE_EVENTS);
    return items != NULL &&
           ((items->rumors.used_lists[SL_CLASS_STATE] | items->rumors.used_lists[SL_CLASS_BULK]) &
            1) != 0;
}

static void finish_leaving(struct sl_engine *e)
{
    /* A joining node may not know its readers yet, and an isolated one takes them for dead. */
    const bool has_readers = e->peers.count > 0 || e->leave->was_joining ||
                             sl_view_summary(e->view)->count_by_status[SL_DEAD] > 0;
    __atomic_store_n(&e->stats.leave_notified_members, estimate_notified_members(e),
                     __ATOMIC_RELAXED);
    __atomic_store_n(&e->stats.leave_incomplete, has_readers && has_unsent_events(e),
                     __ATOMIC_RELAXED);
    const uint64_t unconfirmed =
        has_readers ? sl_replication_count_unconfirmed(e) + sl_tables_count_unconfirmed(e) : 0;
    __atomic_store_n(&e->stats.leave_unconfirmed_changes, unconfirmed, __ATOMIC_RELAXED);
    sl_join_transition(e, SL_JOIN_ON_LEAVE_DONE);
    sl_member_emit_event(e, SL_EVENT_SELF_LEFT, SL_SLOT_NONE, e->self_word, 0, 0);
}

/* Gossip LEFT unless peers would reject its state word as out of range. */
static void announce_leave(struct sl_engine *e)
{
    if (sl_word_is_acceptable(e->self_word))
        sl_gossip_disseminate(e, e->self_slot, SL_RECORD_LEFT, SL_CLASS_REFUTATION, 0);
}

static void depart(struct sl_engine *e)
{
    struct sl_leave *leave = e->leave;
    /* The LEFT may overtake the claim that reports a drain or a failed check. */
    leave->is_restart &= sl_engine_member_is_up(e, e->self_id);
    const uint64_t word = leave->is_restart ? sl_restart_word(e->self_word)
                                            : sl_word_with_status(e->self_word, SL_LEFT);
    (void)sl_message_flush(e, e->now_ns, NULL, 0);
    __atomic_store_n(&leave->state, SL_LEAVE_ANNOUNCED, __ATOMIC_RELAXED);
    leave->announced_ns = leave->resumed_ns = e->now_ns;
    leave->was_joining = e->phase == SL_PHASE_JOINING;
    sl_stop_end(e);
    sl_join_transition(e, SL_JOIN_ON_LEAVE);
    /* Notify the modules before announcing LEFT, so that failover handovers start first. */
    SL_MODULES_WITH (sl_modules, traffic_changed, m)
        m->traffic_changed(e);
    sl_restart_grace_update(e, e->self_slot, word);
    sl_self_publish_word(e, word);
    sl_view_advance_word(e->view, e->self_slot, e->self_word);
    sl_recent_changes_record(e);
    sl_engine_mark_member_dirty(e, e->self_slot);
    announce_leave(e);
    ping_random_peer(e);
    if (e->logs != NULL)
        sl_logs_schedule(e, SL_LOG_TIMER_STREAMS, 0);
    sl_timer_set(&e->timers, &leave->timer, e->now_ns);
}

static void continue_handover(struct sl_engine *e)
{
    struct sl_leave *leave = e->leave;
    if (sl_stop_poll(e, leave->resumed_ns, e->now_ns >= leave->release_by_ns) ||
        e->now_ns >= leave->announce_by_ns)
        depart(e);
    else
        sl_timer_set(&e->timers, &leave->timer, e->now_ns + HANDOVER_POLL_NS);
}

static int begin_leave(struct sl_engine *e, uint64_t now_ns, bool is_restart)
{
    struct sl_leave *leave = e->leave;
    if (leave->state != SL_LEAVE_NONE)
        return -EALREADY;
    SL_ASSERT(now_ns >= e->now_ns);
    e->now_ns = now_ns;
    __atomic_store_n(&leave->state, SL_LEAVE_HANDING_OVER, __ATOMIC_RELAXED);
    leave->requested_ns = leave->resumed_ns = now_ns;
    leave->release_by_ns = leave->announce_by_ns = UINT64_MAX;
    leave->is_restart = is_restart;
    sl_stop_begin(e, is_restart);
    continue_handover(e);
    return 0;
}

int sl_engine_leave(struct sl_engine *e, uint64_t now_ns)
{
    return begin_leave(e, now_ns, false);
}

int sl_engine_leave_for_restart(struct sl_engine *e, uint64_t now_ns, const void *none,
                                uint32_t bytes)
{
    (void)none;
    (void)bytes;
    return begin_leave(e, now_ns, true);
}

int sl_engine_limit_leave(struct sl_engine *e, uint64_t now_ns, const void *timeout, uint32_t bytes)
{
    struct sl_leave *leave = e->leave;
    uint64_t timeout_ns;
    SL_ASSERT(bytes == sizeof(timeout_ns));
    memcpy(&timeout_ns, timeout, sizeof(timeout_ns));
    const uint64_t step_ns = SL_MIN(timeout_ns / 4, LEAVE_IDLE_NS);
    leave->release_by_ns = SL_MIN(leave->release_by_ns, now_ns + timeout_ns - 2 * step_ns);
    leave->announce_by_ns = SL_MIN(leave->announce_by_ns, now_ns + timeout_ns - step_ns);
    return 0;
}

int sl_command_leave(struct sl_engine *e, uint64_t now_ns, const void *none, uint32_t bytes)
{
    (void)none;
    (void)bytes;
    return sl_engine_leave(e, now_ns);
}

static bool is_flushed(const struct sl_engine *e)
{
    if (has_unsent_events(e))
        return false;
    return e->logs == NULL || (sl_relay_is_flushed(e) && !sl_departure_awaits_copy(e));
}

/* Return true if a member could take this node's changes once a partition has healed. */
static bool has_only_dead_readers(const struct sl_engine *e)
{
    return e->peers.count == 0 && sl_view_summary(e->view)->count_by_status[SL_DEAD] > 0;
}

/* A leave goes on while it delivers events, or the keys of any writer, and waits out a short
 * outage. */
static bool has_timed_out(const struct sl_engine *e)
{
    const struct sl_leave *leave = e->leave;
    const uint64_t duration_ns = e->now_ns - leave->announced_ns;
    if (duration_ns >= (leave->is_restart ? RESTART_LEAVE_NS_MAX : SL_LEAVE_NS_MAX))
        return true;
    if (is_flushed(e))
        return duration_ns >= LEAVE_IDLE_NS;
    if (has_unsent_events(e))
        return e->peers.count == 0 && duration_ns >= LEAVE_IDLE_NS;
    const uint64_t idle_ns = e->now_ns - SL_MAX(leave->resumed_ns, e->logs->streams.delivered_ns);
    return idle_ns >= (leave->is_restart ? LEAVE_IDLE_NS : OUTAGE_NS_MAX);
}

static bool is_done(struct sl_engine *e, bool is_disseminated)
{
    bool is_delayed = false;
    SL_MODULES_WITH (sl_modules, delays_leave, m)
        is_delayed |= m->delays_leave(e);
    if (is_delayed || (has_only_dead_readers(e) && !is_flushed(e)))
        return false;
    return e->peers.count == 0 || (is_disseminated && is_flushed(e));
}

/* If the timer is late, this node has stalled, and so its peers could make no progress. */
static void update_clock(struct sl_engine *e)
{
    struct sl_leave *leave = e->leave;
    if (e->now_ns >= leave->timer.deadline_ns + LEAVE_IDLE_NS)
        leave->resumed_ns = e->now_ns;
    __atomic_store_n(&leave->duration_ns, e->now_ns - leave->requested_ns, __ATOMIC_RELAXED);
}

void sl_leave_handle_timer(struct sl_engine *e)
{
    const bool is_disseminated =
        sl_rumors_item_traffic_class(&e->gossip->rumors, e->self_slot) == SL_CLASS_COUNT;
    update_clock(e);
    if (e->leave->state == SL_LEAVE_HANDING_OVER) {
        continue_handover(e);
        return;
    }
    if (e->logs != NULL && !e->leave->is_restart)
        sl_departure_run(e);
    if (is_done(e, is_disseminated) || has_timed_out(e)) {
        finish_leaving(e);
        return;
    }
    if (has_only_dead_readers(e))
        sl_reconnect_probe_dead_member(e);
    /* An outage may have swallowed LEFT, and the last changes of a dead member are not repaired. */
    if (is_disseminated && !is_flushed(e))
        announce_leave(e);
    sl_timer_set(&e->timers, &e->leave->timer,
                 e->now_ns + SL_MIN(e->config.gossip_interval_ns, LEAVE_IDLE_NS));
}

bool sl_engine_is_leaving(const struct sl_engine *e)
{
    return __atomic_load_n(&e->leave->state, __ATOMIC_RELAXED) != SL_LEAVE_NONE;
}

uint64_t sl_engine_leave_duration_ns(const struct sl_engine *e)
{
    return __atomic_load_n(&e->leave->duration_ns, __ATOMIC_RELAXED);
}
