/* SPDX-License-Identifier: BSD-3-Clause */
/* Event logging and counter-based alarms. */
#include "ports/monitor/reporter.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/api/macros.h"
#include "lib/api/word.h"
#include "ports/monitor/event_line.h"
#include "ports/monitor/swap_watch.h"

/* The logs-dropped alarm clears after this long without a dropped message. */
#define LOG_LOST_NS (10 * SL_SECOND_NS)

/*
 * Raise state-throttled if key updates are delayed this long in several consecutive polls. A single
 * burst causes only a brief delay.
 */
#define THROTTLE_DELAY_NS     SL_SECOND_NS
#define THROTTLE_POLLS        3
#define THROTTLE_ALARM_TTL_NS (10 * SL_SECOND_NS)

void sl_reporter_open(struct sl_reporter *r, const struct sl_node_access *node,
                      const struct sl_config *config, uint64_t now_ns, uint64_t time_ns)
{
    memset(r, 0, sizeof(*r));
    r->node = node;
    r->cluster = config->cluster_name;
    sl_drop_watch_open(&r->drops, node, config->join_retry_max_ns);
    r->started_ns = now_ns;
    sl_alarms_tick(&r->alarms, now_ns, time_ns);
    r->log_lost = sl_log_dropped_count();
    r->counters_due_ns = now_ns + SL_REPORTER_COUNTERS_NS;
}

/* Return the event type with the oldest deferred message that is due, or SL_EVENT_COUNT. */
static uint32_t find_oldest_due(const struct sl_reporter *r, uint64_t now_ns)
{
    uint32_t oldest = SL_EVENT_COUNT;
    for (uint32_t type = 0; type < SL_EVENT_COUNT; type++) {
        bool due = r->events[type].held > 0 && now_ns >= r->events[type].next_ns;
        if (due &&
            (oldest == SL_EVENT_COUNT || r->held_sequences[type] < r->held_sequences[oldest]))
            oldest = type;
    }
    return oldest;
}

static void flush_all_deferred(struct sl_reporter *r)
{
    uint32_t type;
    while ((type = find_oldest_due(r, UINT64_MAX)) != SL_EVENT_COUNT)
        sl_log_rate_finish(&r->events[type]);
}

/*
 * Ensure that rate limiting omits no dead member's name. If a member has another event while its
 * DEAD message is deferred, flush all messages first to preserve their order.
 */
static void track_dead_names(struct sl_reporter *r, const struct sl_feed_event *event)
{
    struct sl_log_rate *deaths = &r->events[SL_EVENT_MEMBER_DEAD];
    if (event->type == SL_EVENT_MEMBER_DEAD) {
        sl_log_rate_add_name(deaths, r->last_dead);
        snprintf(r->last_dead, sizeof(r->last_dead), "%s", event->name);
    } else if (event->type != SL_EVENT_MEMBER_DOWN && event->name[0] != '\0' &&
               strstr(deaths->names, event->name) != NULL) {
        flush_all_deferred(r);
    }
}

/*
 * Log an event's message, subject to rate limiting. If an earlier message about the same member is
 * deferred, defer this one too, so that "is alive" cannot overtake "is dead".
 */
static void report_line(struct sl_reporter *r, const struct sl_feed_event *event,
                        const struct sl_event_line *line, uint64_t now_ns)
{
    struct sl_log_rate *rate = &r->events[event->type];
    track_dead_names(r, event);
    for (uint32_t type = 0; event->id != 0 && type < SL_EVENT_COUNT; type++) {
        const struct sl_log_rate *other = &r->events[type];
        bool waits = other->held > 0 && r->held_ids[type] == event->id;
        if (waits && other->next_ns > rate->next_ns)
            rate->next_ns = other->next_ns;
    }
    r->held_ids[event->type] = event->id;
    r->held_sequences[event->type] = event->sequence;
    sl_log_rate_limited_line(rate, now_ns, line->level, &line->event, "%s", line->text);
}

static void flush_due_messages(struct sl_reporter *r, uint64_t now_ns)
{
    uint32_t type;
    while ((type = find_oldest_due(r, now_ns)) != SL_EVENT_COUNT)
        sl_log_rate_flush(&r->events[type], now_ns);
}

static void report_event(struct sl_reporter *r, const struct sl_feed_event *event, uint64_t now_ns)
{
    static const struct sl_log_event lost = {.id = SL_LOG_ID_EVENTS_LOST};
    struct sl_event_line line;
    if (r->cursor.lost > 0)
        sl_log_rate_limited_line(
            &r->missed, now_ns, SL_LOG_WARNING, &lost,
            "%" PRIu64
            " events came too fast to be logged; `starling members` shows the current state",
            r->cursor.lost);
    if (event->type == SL_EVENT_MESSAGE && !sl_log_is_enabled(SL_LOG_INFO))
        return; /* skip formatting these frequent events if they will not be logged */
    sl_event_line(&line, event);
    if (event->type == SL_EVENT_SELF_SUSPECTED &&
        sl_alarms_is_active(&r->alarms, SL_ALARM_INBOUND_BLOCKED))
        /* Demote the message, because the inbound-blocked alarm already explains the event. */
        line.level = SL_LOG_DEBUG;
    if (line.text[0] != '\0')
        report_line(r, event, &line, now_ns);
    sl_event_update_alarms(&r->alarms, event);
}

static void report_joined(struct sl_reporter *r, const struct sl_feed_event *event, uint64_t now_ns)
{
    struct sl_endpoint_text seed = sl_endpoint_text(&event->endpoint);
    struct sl_log_event fields = sl_event_log_fields(event);
    struct sl_node_info info = {0};
    if (seed.text[0] == '\0') {
        sl_log_event_line(SL_LOG_NOTICE, &fields,
                          "bootstrapped cluster '%s' because no other seed responded", r->cluster);
        return;
    }
    r->node->info(r->node->context, &info);
    /* Clear the flag now, or a false seed alarm could be raised before the next counter poll. */
    r->has_no_peers = false;
    sl_log_event_line(SL_LOG_NOTICE, &fields,
                      "joined cluster '%s' via %s after %" PRIu64 ".%03" PRIu64 " s: %u members",
                      r->cluster, seed.text, (now_ns - r->started_ns) / SL_SECOND_NS,
                      (now_ns - r->started_ns) / 1000000u % 1000u, sl_node_live_count(&info));
}

static void report_left(struct sl_reporter *r, const struct sl_feed_event *event)
{
    struct sl_log_event fields = sl_event_log_fields(event);
    struct sl_node_stats stats = {0};
    struct sl_node_info info = {0};
    r->node->stats(r->node->context, &stats);
    r->node->info(r->node->context, &info);
    uint64_t informed = stats.engine.leave_notified_members;
    uint32_t others = sl_node_live_count(&info);
    if (stats.engine.leave_incomplete != 0)
        sl_log_event_line(
            SL_LOG_WARNING, &fields,
            "left the cluster before all user events were sent, so the unsent events are lost; "
            "after a burst of events, wait a few seconds before stopping the node");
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

void sl_reporter_poll_events(struct sl_reporter *r, uint64_t now_ns)
{
    struct sl_feed_event event;
    while (r->node->event(r->node->context, &r->cursor, &event) > 0) {
        report_event(r, &event, now_ns);
        if (event.type == SL_EVENT_SELF_JOINED)
            report_joined(r, &event, now_ns);
        if (event.type == SL_EVENT_SELF_LEFT)
            report_left(r, &event);
    }
}

/*
 * Raise the isolated alarm if no member responds or all others are dead, unless this node is
 * revoked or its link is down. `all_peers_dead` stays set after the dead are reaped, until another
 * member is live.
 */
static void check_isolation(struct sl_reporter *r, const struct sl_node_info *info,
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
    bool lost = info->members_by_status[SL_DEAD] > 0 || r->all_peers_dead;
    uint32_t live = sl_node_live_count(info);
    r->has_no_peers = live <= 1;
    r->all_peers_dead = info->phase == SL_PHASE_MEMBER && live == 1 && lost;
    if (!(r->all_peers_dead || stats->engine.isolated != 0) || info->self.revoked)
        sl_alarms_clear(&r->alarms, SL_ALARM_ISOLATED, NULL);
    else if (!sl_alarms_has_no_link(&r->alarms))
        sl_alarms_raise(&r->alarms, SL_ALARM_ISOLATED, "", 0, advice,
                        "no other member responds to this node");
    if (sl_alarms_is_active(&r->alarms, SL_ALARM_ISOLATED))
        /* An isolated node hits the bandwidth limit by probing, so that alarm is redundant. */
        sl_alarms_clear(&r->alarms, SL_ALARM_BANDWIDTH_LIMITED, NULL);
}

static void report_reachability(struct sl_reporter *r, const struct sl_node_stats *stats,
                                const struct sl_member_info *self)
{
    if (stats->engine.unreachable == 0) {
        sl_alarms_clear(&r->alarms, SL_ALARM_INBOUND_BLOCKED, NULL);
        return;
    }
    const struct sl_endpoint *at = sl_endpoint_is_set(&self->v4) ? &self->v4 : &self->v6;
    char advice[sizeof(r->alarms.list[0].shown.advice)];
    snprintf(advice, sizeof(advice),
             "allow inbound UDP port %u in the firewall, and the next N ports if workers.count is "
             "N; behind NAT, set port.advertise to the public address and forward its port to "
             "this node",
             at->port);
    sl_alarms_raise(&r->alarms, SL_ALARM_INBOUND_BLOCKED, "", 0, advice,
                    "members reply to this node, but their probes do not reach it at %s: either it "
                    "is behind NAT or a firewall blocks inbound UDP",
                    sl_endpoint_text(at).text);
}

static void check_state_throttling(struct sl_reporter *r, uint64_t gap_ns)
{
    r->throttled_polls = gap_ns >= THROTTLE_DELAY_NS ? r->throttled_polls + 1 : 0;
    if (r->throttled_polls >= THROTTLE_POLLS)
        sl_alarms_raise(
            &r->alarms, SL_ALARM_STATE_THROTTLED, "", THROTTLE_ALARM_TTL_NS,
            "update keys less often, use smaller values, or raise protocol.bandwidth_limit on "
            "every node with a rolling restart",
            "key updates are delayed because members write faster than the bandwidth limit allows");
}

void sl_reporter_report_missing_tags(struct sl_reporter *r, const char *names)
{
    if (names[0] == '\0')
        sl_alarms_clear(&r->alarms, SL_ALARM_TAGS_MISSING, NULL);
    else
        sl_alarms_raise(
            &r->alarms, SL_ALARM_TAGS_MISSING, "", 0,
            "run `starling health` on the affected members, and check this node for the "
            "'state-full' alarm; restart a member to make it resend its tags",
            "members receive no traffic from this node because their tags have not arrived: %s",
            names);
}

static void report_counters(struct sl_reporter *r, uint64_t now_ns)
{
    struct sl_node_stats stats = {0};
    struct sl_node_info info = {0};
    uint64_t lost = sl_log_dropped_count();
    if (r->node->stats(r->node->context, &stats) == 0 &&
        r->node->info(r->node->context, &info) == 0) {
        r->key_id = (uint16_t)stats.keys.used;
        r->drops.is_unencrypted = stats.keys.used == 0;
        check_isolation(r, &info, &stats);
        if (info.phase == SL_PHASE_JOINING && !r->has_no_peers && info.waits_for[0] != '\0')
            SL_LOG(SL_LOG_NOTICE, "joining: %s", info.waits_for);
        /*
         * Suppress the bandwidth-limited alarm during a join, which is expected to hit the limit.
         */
        if (info.phase == SL_PHASE_JOINING)
            r->drops.grace_until_ns = now_ns + 2 * SL_REPORTER_COUNTERS_NS;
        r->drops.has_no_peers = r->has_no_peers;
        sl_drop_watch_poll(&r->drops, &r->alarms, stats.counters.drops, now_ns);
        check_state_throttling(r, stats.engine.state_throttle_delay_ns);
        report_reachability(r, &stats, &info.self);
        sl_swap_watch_poll(&r->alarms, r->node, &info.self);
    }
    if (!sl_log_report_dropped() || lost != r->log_lost)
        sl_alarms_raise(&r->alarms, SL_ALARM_LOGS_DROPPED, "", LOG_LOST_NS,
                        "check that the program reading this node's stderr is still running",
                        "log messages are being dropped because stderr is blocked");
    r->log_lost = lost;
}

/*
 * Raise an alarm if the wall clock is implausible. Membership still works, but timestamps are
 * wrong.
 */
static void check_clock(struct sl_reporter *r, uint64_t time_ns)
{
    uint64_t now_s = time_ns / SL_SECOND_NS;
    if (now_s >= SL_GENERATION_EPOCH_S && now_s <= SL_GENERATION_START_MAX)
        sl_alarms_clear(&r->alarms, SL_ALARM_CLOCK_INVALID, NULL);
    else
        sl_alarms_raise(
            &r->alarms, SL_ALARM_CLOCK_INVALID, "", 0,
            "set the system clock with NTP or `timedatectl`",
            "the system clock is wrong by decades, so log and event timestamps are wrong too");
}

void sl_reporter_poll(struct sl_reporter *r, uint64_t now_ns, uint64_t time_ns)
{
    sl_alarms_tick(&r->alarms, now_ns, time_ns);
    check_clock(r, time_ns);
    sl_reporter_poll_events(r, now_ns);
    if (now_ns >= r->counters_due_ns) {
        r->counters_due_ns = now_ns + SL_REPORTER_COUNTERS_NS;
        report_counters(r, now_ns);
    }
    flush_due_messages(r, now_ns);
    sl_log_rate_flush(&r->missed, now_ns);
}

void sl_reporter_finish(struct sl_reporter *r, uint64_t now_ns, uint64_t time_ns)
{
    r->counters_due_ns = now_ns;
    sl_reporter_poll(r, now_ns, time_ns);
    flush_all_deferred(r);
    sl_log_rate_finish(&r->missed);
    sl_alarms_flush_final_logs(&r->alarms);
}
