/* SPDX-License-Identifier: BSD-3-Clause */
/* Event logging and counter-based alarms. */
#include "ports/management/alarms/reporter.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/macros.h"
#include "lib/host/word.h"
#include "ports/management/alarms/event_line.h"
#include "ports/management/alarms/plane_watch.h"

/* The logs-dropped alarm clears after this long without a dropped message. */
#define STOP_LOG_POLLS 5 /* between the messages of a leave that waits */
#define LOG_LOST_NS    (10 * SL_SECOND_NS)

/*
 * Raise state-throttled if key updates are delayed this long in several consecutive polls. A single
 * burst causes only a brief delay.
 */
#define THROTTLE_DELAY_NS     SL_SECOND_NS
#define THROTTLE_POLLS        3
#define THROTTLE_ALARM_TTL_NS (10 * SL_SECOND_NS)

void sl_reporter_open(struct sl_reporter *reporter, const struct sl_node_access *node,
                      const struct sl_config *config, uint64_t now_ns, uint64_t time_ns)
{
    memset(reporter, 0, sizeof(*reporter));
    reporter->node = node;
    reporter->cluster = config->cluster_name;
    sl_drop_watch_open(&reporter->drops, node, config->join_retry_max_ns);
    reporter->drops.is_signing = config->credentials != NULL;
    reporter->limits.config = config;
    reporter->started_ns = now_ns;
    sl_alarms_tick(&reporter->alarms, now_ns, time_ns);
    reporter->log_lost = sl_log_dropped_count();
    reporter->counters_due_ns = now_ns + SL_REPORTER_COUNTERS_NS;
}

/* Return the event type with the oldest deferred message that is due, or SL_EVENT_COUNT. */
static uint32_t find_oldest_due_log_message(const struct sl_reporter *reporter, uint64_t now_ns)
{
    uint32_t oldest = SL_EVENT_COUNT;
    for (uint32_t type = 0; type < SL_EVENT_COUNT; type++) {
        bool due = reporter->events[type].held > 0 && now_ns >= reporter->events[type].next_ns;
        if (due && (oldest == SL_EVENT_COUNT ||
                    reporter->held_sequences[type] < reporter->held_sequences[oldest]))
            oldest = type;
    }
    return oldest;
}

static void flush_deferred_log_messages(struct sl_reporter *reporter)
{
    uint32_t type;
    while ((type = find_oldest_due_log_message(reporter, UINT64_MAX)) != SL_EVENT_COUNT)
        sl_log_rate_force_flush(&reporter->events[type]);
}

/*
 * Collect the names of dead members, so that log rate limiting omits none. If a member has another
 * event while its "dead" message is deferred, flush all messages first to preserve their order.
 */
static void collect_dead_member_names(struct sl_reporter *reporter,
                                      const struct sl_feed_event *event)
{
    struct sl_log_rate *deaths = &reporter->events[SL_EVENT_MEMBER_DEAD];
    if (event->type == SL_EVENT_MEMBER_DEAD) {
        sl_log_rate_add_suppressed_name(deaths, reporter->last_dead);
        snprintf(reporter->last_dead, sizeof(reporter->last_dead), "%s", event->name);
    } else if (event->type != SL_EVENT_MEMBER_DOWN && event->name[0] != '\0' &&
               strstr(deaths->names, event->name) != NULL) {
        flush_deferred_log_messages(reporter);
    }
}

/*
 * Log an event's message, subject to rate limiting. If an earlier message about the same member is
 * deferred, defer this one too, so that "is alive" cannot overtake "is dead".
 */
static void log_event_rate_limited(struct sl_reporter *reporter, const struct sl_feed_event *event,
                                   const struct sl_event_line *line, uint64_t now_ns)
{
    struct sl_log_rate *rate = &reporter->events[event->type];
    collect_dead_member_names(reporter, event);
    for (uint32_t type = 0; event->id != 0 && type < SL_EVENT_COUNT; type++) {
        const struct sl_log_rate *other = &reporter->events[type];
        bool is_deferred = other->held > 0 && reporter->held_ids[type] == event->id;
        if (is_deferred && other->next_ns > rate->next_ns)
            rate->next_ns = other->next_ns;
    }
    reporter->held_ids[event->type] = event->id;
    reporter->held_sequences[event->type] = event->sequence;
    sl_log_rate_limited_line(rate, now_ns, line->level, &line->event, "%s", line->text);
}

static void flush_due_messages(struct sl_reporter *reporter, uint64_t now_ns)
{
    uint32_t type;
    while ((type = find_oldest_due_log_message(reporter, now_ns)) != SL_EVENT_COUNT)
        sl_log_rate_flush(&reporter->events[type], now_ns);
}

static void report_event(struct sl_reporter *reporter, const struct sl_feed_event *event,
                         uint64_t now_ns)
{
    static const struct sl_log_event lost = {.id = SL_LOG_ID_EVENTS_LOST};
    struct sl_event_line line;
    if (reporter->cursor.lost > 0)
        sl_log_rate_limited_line(
            &reporter->missed, now_ns, SL_LOG_WARNING, &lost,
            "%" PRIu64
            " events came too fast to be logged; `starling members` shows the current state",
            reporter->cursor.lost);
    if (event->type == SL_EVENT_MESSAGE && !sl_log_is_enabled(SL_LOG_INFO))
        return; /* skip formatting these frequent events if they will not be logged */
    sl_event_line(&line, event);
    if (event->type == SL_EVENT_SELF_SUSPECTED &&
        sl_alarms_is_active(&reporter->alarms, SL_ALARM_INBOUND_BLOCKED))
        /* Demote the message, because the inbound-blocked alarm already explains the event. */
        line.level = SL_LOG_DEBUG;
    if (line.text[0] != '\0')
        log_event_rate_limited(reporter, event, &line, now_ns);
    sl_event_update_alarms(&reporter->alarms, event);
}

static void log_cluster_joined(struct sl_reporter *reporter, const struct sl_feed_event *event,
                               uint64_t now_ns)
{
    struct sl_endpoint_text seed = sl_endpoint_text(&event->endpoint);
    struct sl_log_event fields = sl_event_log_fields(event);
    struct sl_node_info info = {0};
    if (seed.text[0] == '\0') {
        sl_log_event_line(SL_LOG_NOTICE, &fields,
                          "bootstrapped cluster '%s' because no other seed responded",
                          reporter->cluster);
        return;
    }
    reporter->node->info(reporter->node->context, &info);
    /*
     * Do not wait for the next counter poll to clear this flag, or a false seed alarm could be
     * raised.
     */
    reporter->has_no_peers = false;
    sl_log_event_line(SL_LOG_NOTICE, &fields,
                      "joined cluster '%s' via %s after %" PRIu64 ".%03" PRIu64 " s: %u members",
                      reporter->cluster, seed.text, (now_ns - reporter->started_ns) / SL_SECOND_NS,
                      (now_ns - reporter->started_ns) / SL_MILLISECOND_NS % 1000u,
                      sl_node_live_count(&info));
}

static void log_cluster_left(struct sl_reporter *reporter, const struct sl_feed_event *event)
{
    struct sl_log_event fields = sl_event_log_fields(event);
    struct sl_node_stats stats = {0};
    struct sl_node_info info = {0};
    reporter->node->stats(reporter->node->context, &stats);
    reporter->node->info(reporter->node->context, &info);
    uint64_t informed = stats.engine.leave_notified_members;
    uint32_t others = sl_node_live_count(&info);
    if (stats.engine.leave_incomplete != 0)
        sl_log_event_line(
            SL_LOG_WARNING, &fields,
            "left the cluster before all user events were sent, so the unsent events are lost; "
            "after a burst of events, wait a few seconds before stopping the node");
    if (stats.engine.leave_unconfirmed_changes != 0)
        sl_log_event_line(SL_LOG_WARNING, &fields,
                          "left the cluster with unacknowledged key-value changes (%" PRIu64
                          "), which may be lost; stop writing a few seconds before you stop the "
                          "node, and check that it reaches other members",
                          stats.engine.leave_unconfirmed_changes);
    if (informed > 0)
        sl_log_event_line(SL_LOG_NOTICE, &fields,
                          "left the cluster: %" PRIu64 " of %u other members were informed",
                          informed, others);
    else if (others > 0)
        sl_log_event_line(SL_LOG_WARNING, &fields,
                          "left the cluster, but no other member was informed, so they will "
                          "declare this node dead");
    else
        sl_log_event_line(SL_LOG_NOTICE, &fields, "left the cluster: there is no other member");
}

void sl_reporter_poll_events(struct sl_reporter *reporter, uint64_t now_ns)
{
    struct sl_feed_event event;
    while (reporter->node->event(reporter->node->context, &reporter->cursor, &event) > 0) {
        report_event(reporter, &event, now_ns);
        if (event.type == SL_EVENT_SELF_JOINED)
            log_cluster_joined(reporter, &event, now_ns);
        if (event.type == SL_EVENT_SELF_LEFT)
            log_cluster_left(reporter, &event);
    }
}

/*
 * Raise the isolated alarm if no member responds or all others are dead, unless this node is
 * revoked or its link is down. `all_peers_dead` stays set after the dead are reaped, until another
 * member is live.
 */
static void check_isolation(struct sl_reporter *reporter, const struct sl_node_info *info,
                            const struct sl_node_stats *stats)
{
    char advice[200] =
        "check this node's switch, VLAN, and firewall, and that the other members are running";
    /*
     * Mention the cluster key, because members silently drop packets encrypted with an unknown key.
     */
    if (stats->keys.used != 0)
        snprintf(advice + strlen(advice), sizeof(advice) - strlen(advice),
                 " and still have key %04x (run `starling keyring` on them); if not, copy their "
                 "key file",
                 (unsigned)stats->keys.used);
    bool lost = info->members_by_status[SL_DEAD] > 0 || reporter->all_peers_dead;
    uint32_t live = sl_node_live_count(info);
    reporter->has_no_peers = live <= 1;
    reporter->all_peers_dead = info->phase == SL_PHASE_MEMBER && live == 1 && lost;
    if (!(reporter->all_peers_dead || stats->engine.isolated != 0) || info->self.revoked)
        sl_alarms_clear(&reporter->alarms, SL_ALARM_ISOLATED, NULL);
    else if (!sl_alarms_all_links_down(&reporter->alarms))
        sl_alarms_raise(&reporter->alarms, SL_ALARM_ISOLATED, "", 0, advice,
                        "no other member responds to this node");
    if (sl_alarms_is_active(&reporter->alarms, SL_ALARM_ISOLATED))
        /* An isolated node hits the bandwidth limit by probing, so that alarm is redundant. */
        sl_alarms_clear(&reporter->alarms, SL_ALARM_BANDWIDTH_LIMITED, NULL);
}

static void report_reachability(struct sl_reporter *reporter, const struct sl_node_stats *stats,
                                const struct sl_member_info *self)
{
    /* Members probe only one of the nodes that share a name, so the network is not to blame. */
    if (stats->engine.unreachable == 0 ||
        sl_alarms_is_active(&reporter->alarms, SL_ALARM_NAME_CONFLICT)) {
        sl_alarms_clear(&reporter->alarms, SL_ALARM_INBOUND_BLOCKED, NULL);
        return;
    }
    if (reporter->lacks_signature) {
        sl_alarms_raise(&reporter->alarms, SL_ALARM_INBOUND_BLOCKED, "", 0,
                        "resolve the signing-incomplete alarm; if the members are in permissive "
                        "mode, check that inbound UDP reaches this node",
                        "members reply to this node but do not probe it, probably because it lacks "
                        "a signature or certificate");
        return;
    }
    if (reporter->is_rejected) {
        sl_alarms_raise(&reporter->alarms, SL_ALARM_INBOUND_BLOCKED, "", 0,
                        "restore the previous security.node_key_file and restart, set a unique "
                        "node.name if this is a different node, or wait until the members have "
                        "removed the name from their member lists",
                        "members reject this node, probably because they know its name with "
                        "another signing key");
        return;
    }
    const struct sl_endpoint *at = sl_endpoint_is_set(&self->v4) ? &self->v4 : &self->v6;
    char advice[sizeof(reporter->alarms.list[0].shown.advice)];
    snprintf(
        advice, sizeof(advice),
        "allow inbound UDP port %u in the firewall, and the next N-1 ports if workers.count is "
        "N; behind NAT, set port.advertise to the public address and forward its port to "
        "this node",
        at->port);
    sl_alarms_raise(&reporter->alarms, SL_ALARM_INBOUND_BLOCKED, "", 0, advice,
                    "members reply to this node, but their probes do not reach it at %s: either it "
                    "is behind NAT or a firewall blocks inbound UDP",
                    sl_endpoint_text(at).text);
}

static void check_state_throttling(struct sl_reporter *reporter, uint64_t gap_ns)
{
    reporter->throttled_polls = gap_ns >= THROTTLE_DELAY_NS ? reporter->throttled_polls + 1 : 0;
    if (reporter->throttled_polls < THROTTLE_POLLS)
        return;
    if (reporter->is_backlog_blocked)
        sl_alarms_raise(
            &reporter->alarms, SL_ALARM_STATE_THROTTLED, "", THROTTLE_ALARM_TTL_NS,
            "update keys less often, or follow the state-incomplete alarm on the nodes that have "
            "it",
            "key updates are delayed because members write faster than the network or a peer "
            "allows");
    else
        sl_alarms_raise(
            &reporter->alarms, SL_ALARM_STATE_THROTTLED, "", THROTTLE_ALARM_TTL_NS,
            "update keys less often, or raise protocol.state_bandwidth_limit on every node with a "
            "rolling restart",
            "key updates are delayed because members write faster than the bandwidth limit allows");
}

/*
 * One poll proves nothing: after a pause of the whole process, this thread may be the first to run.
 */
static void check_engine_stall(struct sl_reporter *reporter, bool is_stalled)
{
    if (is_stalled && reporter->was_stalled)
        sl_alarms_raise(&reporter->alarms, SL_ALARM_ENGINE_STALLED, "", 0,
                        "check the load on its CPU (workers.cpus), or that the application still "
                        "polls worker 0; if it hangs, restart the node",
                        "worker 0 has stopped running, so this node's members, groups, and keys "
                        "are out of date");
    else
        sl_alarms_clear(&reporter->alarms, SL_ALARM_ENGINE_STALLED, NULL);
    reporter->was_stalled = is_stalled;
}

void sl_reporter_report_missing_tags(struct sl_reporter *reporter, const char *names)
{
    if (names[0] == '\0')
        sl_alarms_clear(&reporter->alarms, SL_ALARM_TAGS_MISSING, NULL);
    else
        sl_alarms_raise(
            &reporter->alarms, SL_ALARM_TAGS_MISSING, "", 0,
            "run `starling health` on the affected members, and check this node for the "
            "'state-full' alarm; restart a member to make it resend its tags",
            "members receive no traffic from this node because their tags have not arrived: %s",
            names);
}

static void log_stop_wait(struct sl_reporter *reporter, const char *stops_once)
{
    if (stops_once[0] != '\0' && reporter->stop_polls++ % STOP_LOG_POLLS == 0)
        SL_LOG(SL_LOG_NOTICE, "leaving: this node keeps running until %s", stops_once);
}

static void report_counters(struct sl_reporter *reporter, uint64_t now_ns)
{
    struct sl_node_stats stats = {0};
    struct sl_node_info info = {0};
    uint64_t lost = sl_log_dropped_count();
    if (reporter->node->stats(reporter->node->context, &stats) == 0 &&
        reporter->node->info(reporter->node->context, &info) == 0) {
        reporter->key_id = (uint16_t)stats.keys.used;
        reporter->drops.is_unencrypted = stats.keys.used == 0;
        check_isolation(reporter, &info, &stats);
        if (info.phase == SL_PHASE_JOINING && !reporter->has_no_peers && info.waits_for[0] != '\0')
            SL_LOG(SL_LOG_NOTICE, "joining: %s", info.waits_for);
        log_stop_wait(reporter, info.stops_once);
        /*
         * Suppress the bandwidth-limited alarm during a join, which is expected to hit the limit.
         */
        if (info.phase == SL_PHASE_JOINING)
            reporter->drops.grace_until_ns = now_ns + 2 * SL_REPORTER_COUNTERS_NS;
        reporter->drops.is_rejected = reporter->is_rejected;
        reporter->drops.has_no_peers = reporter->has_no_peers;
        sl_drop_watch_poll(&reporter->drops, &reporter->alarms, stats.counters.drops, now_ns);
        sl_limit_watch_poll(&reporter->limits, &reporter->alarms, &info, &stats);
        check_engine_stall(reporter, stats.is_engine_stalled);
        check_state_throttling(reporter, stats.engine.state_throttle_delay_ns);
        report_reachability(reporter, &stats, &info.self);
        sl_plane_watch_poll(&reporter->alarms, reporter->node, &info.self);
    }
    if (!sl_log_report_dropped() || lost != reporter->log_lost)
        sl_alarms_raise(&reporter->alarms, SL_ALARM_LOGS_DROPPED, "", LOG_LOST_NS,
                        "check that the program reading this node's stderr is still running",
                        "log messages are being dropped because stderr is blocked");
    reporter->log_lost = lost;
}

/*
 * Raise an alarm if the wall clock is implausible. Membership still works, but timestamps are
 * wrong.
 */
static void check_clock(struct sl_reporter *reporter, uint64_t time_ns)
{
    uint64_t now_s = time_ns / SL_SECOND_NS;
    if (now_s >= SL_GENERATION_EPOCH_S && now_s <= SL_GENERATION_START_MAX)
        sl_alarms_clear(&reporter->alarms, SL_ALARM_CLOCK_SKEW, "self");
    else
        sl_alarms_raise(
            &reporter->alarms, SL_ALARM_CLOCK_SKEW, "self", 0,
            "set the system clock with NTP or `timedatectl`",
            "the system clock is wrong by decades, so log and event timestamps are wrong too");
}

void sl_reporter_poll(struct sl_reporter *reporter, uint64_t now_ns, uint64_t time_ns)
{
    sl_alarms_tick(&reporter->alarms, now_ns, time_ns);
    check_clock(reporter, time_ns);
    sl_reporter_poll_events(reporter, now_ns);
    if (now_ns >= reporter->counters_due_ns) {
        reporter->counters_due_ns = now_ns + SL_REPORTER_COUNTERS_NS;
        report_counters(reporter, now_ns);
    }
    flush_due_messages(reporter, now_ns);
    sl_log_rate_flush(&reporter->missed, now_ns);
}

void sl_reporter_finish(struct sl_reporter *reporter, uint64_t now_ns, uint64_t time_ns)
{
    reporter->counters_due_ns = now_ns;
    sl_reporter_poll(reporter, now_ns, time_ns);
    flush_deferred_log_messages(reporter);
    sl_log_rate_force_flush(&reporter->missed);
    sl_alarms_flush_final_logs(&reporter->alarms);
}
