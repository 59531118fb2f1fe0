/* SPDX-License-Identifier: BSD-3-Clause */
/* Log messages and alarms for engine events. */
#include "ports/management/alarms/event_line.h"
#include "lib/host/word.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/*
 * Lifetime of the name-conflict alarm. The engine repeats the event while the conflict lasts, but
 * does not report its end.
 */
#define CONFLICT_NS (60 * SL_SECOND_NS)

/* Maps each engine event type to its structured log ID. */
static const enum sl_log_id ids[SL_EVENT_COUNT] = {
#define SL_EVENT_ID(name, text, description) [SL_EVENT_##name] = SL_LOG_ID_##name,
    SL_EVENTS(SL_EVENT_ID)
#undef SL_EVENT_ID
};

struct sl_log_event sl_event_log_fields(const struct sl_feed_event *e)
{
    struct sl_log_event event = {.id = ids[e->type]};
    bool is_zone_event = sl_event_has_zone_subject((enum sl_event_type)e->type);
    sl_log_add_field(&event, is_zone_event ? "zone" : "member", "%s", e->name);
    sl_log_add_field(&event, "accuser", "%s", e->accuser);
    sl_log_add_field(&event, "address", "%s", sl_endpoint_text(&e->endpoint).text);
    sl_log_add_field(&event, "detail", "%s", e->detail);
    return event;
}

__attribute__((format(printf, 3, 4))) static void
set_message(struct sl_event_line *line, enum sl_log_level level, const char *format, ...)
{
    va_list arguments;
    line->level = level;
    va_start(arguments, format);
    vsnprintf(line->text, sizeof(line->text), format, arguments);
    va_end(arguments);
}

static void format_alive_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    if (e->previous_word == 0) {
        set_message(line, SL_LOG_NOTICE, "member '%s' is alive", e->name);
        return;
    }
    bool same_generation = sl_word_generation(e->word) == sl_word_generation(e->previous_word);
    if (!sl_word_is_live(e->previous_word))
        set_message(line, SL_LOG_NOTICE, "member '%s' is alive again", e->name);
    else if (same_generation)
        set_message(line, SL_LOG_INFO, "member '%s' is alive: it refuted the suspicion", e->name);
    else
        set_message(line, SL_LOG_NOTICE, "member '%s' is alive: it restarted", e->name);
}

static void format_accusation(struct sl_event_line *line, enum sl_log_level level,
                              const struct sl_feed_event *e, const char *what)
{
    if (e->type == SL_EVENT_MEMBER_DEAD && e->accuser_id != 0 && e->accuser_id == e->id)
        set_message(line, level, "member '%s' is %s by its own crash notice", e->name, what);
    else if (e->accuser[0] != '\0')
        set_message(line, level, "member '%s' is %s by '%s'", e->name, what, e->accuser);
    else if (e->accuser_id != 0)
        set_message(line, level, "member '%s' is %s by %016" PRIx64, e->name, what, e->accuser_id);
    else
        set_message(line, level, "member '%s' is %s", e->name, what);
}

/*
 * Format a conflict over another host's address (member ID 0). Conflicts over this node's own
 * address are reported by port_mgr.c.
 */
static void format_address_conflict(struct sl_event_line *line, const struct sl_feed_event *e)
{
    if (e->id == 0)
        set_message(
            line, SL_LOG_NOTICE,
            "the host with MAC address %s claims another host's address, %s; keeping the existing "
            "entry while that host responds",
            e->name, sl_endpoint_text(&e->endpoint).text);
}

static void format_refutation(struct sl_event_line *line, const struct sl_feed_event *e)
{
    set_message(line, SL_LOG_WARNING,
                "this node refuted a report that it was %s; if this recurs, check this node's CPU "
                "load and network link, and run `starling stats`",
                sl_word_status(e->previous_word) == SL_SUSPECT ? "suspect" : "gone");
}

static void format_key_rejected(struct sl_event_line *line, const struct sl_feed_event *e)
{
    set_message(
        line, SL_LOG_WARNING,
        "rejecting a node at %s that claims to be member '%s' with a different signing key; to "
        "change a member's key, use certificates or wait until its old entry is reaped",
        sl_endpoint_text(&e->endpoint).text, e->name);
}

static void format_degraded_path(struct sl_event_line *line, const struct sl_feed_event *e)
{
    bool is_lossy = strcmp(e->detail, "loss") == 0;
    set_message(line, SL_LOG_WARNING,
                "the path to neighbor '%s' %s; run `starling neighbors` for details", e->name,
                is_lossy ? "is losing packets" : "has high latency");
}

/*
 * Describe why a BFD session is down. The event has a member name only if the session's state is
 * derived from gossip.
 */
static const char *bfd_down_reason(const struct sl_feed_event *e)
{
    if (strcmp(e->detail, "admin-down") == 0)
        return "the session is administratively down on this node";
    if (strcmp(e->detail, "neighbor-admin-down") == 0)
        return "the session is administratively down on the peer";
    if (e->name[0] != '\0')
        return "the peer is not a live, reachable member";
    if (strcmp(e->detail, "echo-failed") == 0)
        return "the peer stopped returning echo packets";
    return strcmp(e->detail, "control-expiry") == 0
               ? "the detection time expired"
               : "the peer is not receiving this node's packets";
}

static void format_bfd_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    struct sl_endpoint_text at = sl_endpoint_text(&e->endpoint);
    if (e->type == SL_EVENT_BFD_UP)
        set_message(line, SL_LOG_NOTICE, "BFD: %s is up", at.text);
    else
        set_message(line, SL_LOG_WARNING, "BFD: %s is down: %s", at.text, bfd_down_reason(e));
}

static void format_group_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    const char *reason = (const char *)e->payload;
    if (e->type == SL_EVENT_GROUP_ACQUIRED)
        set_message(line, SL_LOG_NOTICE, "this node acquired group '%s' (%.20s)", e->detail,
                    reason);
    else if (e->type == SL_EVENT_GROUP_RELEASED)
        set_message(line, SL_LOG_NOTICE, "this node released group '%s' (%.20s)", e->detail,
                    reason);
    else
        set_message(line, SL_LOG_NOTICE, "member '%s' now owns group '%s'", e->name, e->detail);
}

static void format_path_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    struct sl_endpoint_text at = sl_endpoint_text(&e->endpoint);
    if (e->type == SL_EVENT_PATH_UP)
        set_message(line, SL_LOG_NOTICE, "member '%s' is responding in plane %s again", e->name,
                    e->detail);
    else
        set_message(
            line, SL_LOG_WARNING,
            "member '%s' is not responding in plane %s at %s, but is reachable in the other plane; "
            "check its cable and switch port",
            e->name, e->detail, at.text);
}

/* Return true for events that are logged as alarms or by the code that handles them. */
static bool is_reported_elsewhere(enum sl_event_type type)
{
    switch (type) {
    case SL_EVENT_SELF_JOINED:
    case SL_EVENT_SELF_LEFT:
    case SL_EVENT_NAME_CONFLICT:
    case SL_EVENT_MEMBER_LIMIT:
    case SL_EVENT_ZONE_UNREACHABLE:
    case SL_EVENT_ZONE_REACHABLE:
    case SL_EVENT_PMTU_REDUCED:
    case SL_EVENT_PMTU_RESTORED:
    case SL_EVENT_LINK_DOWN:
    case SL_EVENT_LINK_UP:
    case SL_EVENT_PLANE_DOWN:
    case SL_EVENT_PLANE_UP:
    case SL_EVENT_POLICY_STALE:
    case SL_EVENT_POLICY_FRESH:
    case SL_EVENT_ISOLATED:
    case SL_EVENT_RECONNECTED:
    case SL_EVENT_LOG:
        return true;
    default:
        return false;
    }
}

static void format_generic_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    struct sl_endpoint_text at = sl_endpoint_text(&e->endpoint);
    set_message(line, SL_LOG_NOTICE, "%s: '%s'%s%s", sl_event_name(e->type), e->name,
                at.text[0] != '\0' ? " at " : "", at.text);
}

/*
 * Format a membership change. Like the next three formatters, return false for other event types.
 */
static bool format_member_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    switch ((enum sl_event_type)e->type) {
    case SL_EVENT_MEMBER_ALIVE:
        format_alive_event(line, e);
        return true;
    case SL_EVENT_MEMBER_SUSPECT:
        format_accusation(line, SL_LOG_INFO, e, "suspected");
        return true;
    case SL_EVENT_MEMBER_DEAD:
        format_accusation(line, SL_LOG_WARNING, e, "declared dead");
        return true;
    case SL_EVENT_MEMBER_LEFT:
        set_message(line, SL_LOG_NOTICE, "member '%s' has left", e->name);
        return true;
    case SL_EVENT_MEMBER_REMOVED:
        format_accusation(line, SL_LOG_NOTICE, e, "removed");
        return true;
    case SL_EVENT_MEMBER_UPDATED:
        set_message(line, SL_LOG_INFO, "member '%s' has a new incarnation number", e->name);
        return true;
    case SL_EVENT_MEMBER_REAPED:
        set_message(line, SL_LOG_INFO, "member '%s' was reaped", e->name);
        return true;
    default:
        return false;
    }
}

static bool format_identity_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    switch ((enum sl_event_type)e->type) {
    case SL_EVENT_SELF_SUSPECTED:
        format_refutation(line, e);
        return true;
    case SL_EVENT_KEY_REJECTED:
        format_key_rejected(line, e);
        return true;
    case SL_EVENT_REVOKED:
        set_message(line, SL_LOG_WARNING,
                    "the authority has revoked member '%s', so all members reject its packets",
                    e->name);
        return true;
    case SL_EVENT_UNREVOKED:
        set_message(line, SL_LOG_NOTICE, "the authority lifted the revocation of member '%s'",
                    e->name);
        return true;
    case SL_EVENT_NAME_IN_USE:
        set_message(line, SL_LOG_ERROR,
                    "the name '%s' is already in use at %s; this node will join once the other "
                    "node is gone; to join now, set a unique node.name",
                    e->name, sl_endpoint_text(&e->endpoint).text);
        return true;
    case SL_EVENT_ADDRESS_CONFLICT:
        format_address_conflict(line, e);
        return true;
    default:
        return false;
    }
}

static bool format_neighbor_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    switch ((enum sl_event_type)e->type) {
    case SL_EVENT_NEIGHBOR_DOWN:
        set_message(line, SL_LOG_WARNING, "neighbor '%s' is down", e->name);
        return true;
    case SL_EVENT_NEIGHBOR_UP:
        set_message(line, SL_LOG_NOTICE, "neighbor '%s' is up", e->name);
        return true;
    case SL_EVENT_NEIGHBOR_DEGRADED:
        format_degraded_path(line, e);
        return true;
    case SL_EVENT_NEIGHBOR_OK:
        set_message(line, SL_LOG_NOTICE, "the path to neighbor '%s' has recovered", e->name);
        return true;
    case SL_EVENT_PATH_DOWN:
    case SL_EVENT_PATH_UP:
        format_path_event(line, e);
        return true;
    case SL_EVENT_BFD_DOWN:
    case SL_EVENT_BFD_UP:
        format_bfd_event(line, e);
        return true;
    default:
        return false;
    }
}

static bool format_service_event(struct sl_event_line *line, const struct sl_feed_event *e)
{
    switch ((enum sl_event_type)e->type) {
    case SL_EVENT_GROUP_ACQUIRED:
    case SL_EVENT_GROUP_RELEASED:
    case SL_EVENT_GROUP_MOVED:
        format_group_event(line, e);
        return true;
    case SL_EVENT_SERVICE_CHANGED:
        set_message(line, SL_LOG_NOTICE, "member '%s' changed its state to %s", e->name, e->detail);
        return true;
    case SL_EVENT_MEMBER_UP:
        set_message(line, SL_LOG_INFO, "member '%s' is up and can receive traffic", e->name);
        return true;
    case SL_EVENT_MEMBER_DOWN:
        set_message(line, SL_LOG_INFO, "member '%s' is down and should not receive traffic",
                    e->name);
        return true;
    case SL_EVENT_UP_SET_CHANGED:
        set_message(line, SL_LOG_INFO, "the set of members in the 'up' state has changed: %s",
                    e->detail);
        return true;
    case SL_EVENT_MESSAGE:
        set_message(line, SL_LOG_INFO, "message from '%s'", e->name);
        return true;
    case SL_EVENT_USER:
        set_message(line, SL_LOG_INFO, "event '%s' from '%s'", e->detail, e->name);
        return true;
    default:
        return false;
    }
}

void sl_event_line(struct sl_event_line *line, const struct sl_feed_event *e)
{
    *line = (struct sl_event_line){.level = SL_LOG_DEBUG, .event = sl_event_log_fields(e)};
    if (format_member_event(line, e) || format_identity_event(line, e) ||
        format_neighbor_event(line, e) || format_service_event(line, e))
        return;
    if (!is_reported_elsewhere((enum sl_event_type)e->type))
        format_generic_event(line, e);
}

static const char *zone_name(const struct sl_feed_event *e)
{
    return e->name[0] != '\0' ? e->name : "default";
}

void sl_event_update_alarms(struct sl_alarms *alarms, const struct sl_feed_event *e)
{
    switch ((enum sl_event_type)e->type) {
    case SL_EVENT_NAME_CONFLICT:
    case SL_EVENT_NAME_IN_USE:
        sl_alarms_raise(alarms, SL_ALARM_NAME_CONFLICT, "", CONFLICT_NS,
                        "give one of the nodes a unique node.name",
                        "another node is using this node's name at %s",
                        sl_endpoint_text(&e->endpoint).text);
        break;
    case SL_EVENT_SELF_JOINED:
        sl_alarms_clear(alarms, SL_ALARM_NAME_CONFLICT, "");
        break;
    case SL_EVENT_ZONE_UNREACHABLE:
        sl_alarms_raise(alarms, SL_ALARM_ZONE_UNREACHABLE, e->name, 0,
                        "check that the zone has power and a route to this node",
                        "no member of zone '%s' is responding", e->name);
        break;
    case SL_EVENT_ZONE_REACHABLE:
        sl_alarms_clear(alarms, SL_ALARM_ZONE_UNREACHABLE, e->name);
        break;
    case SL_EVENT_PLANE_DOWN:
        sl_alarms_raise(alarms, SL_ALARM_PLANE_DOWN, e->detail, 0,
                        "check this node's cable and the switches in that plane; `starling members "
                        "--paths` shows each path",
                        "plane %s is down, so this node depends on its other plane", e->detail);
        break;
    case SL_EVENT_PLANE_UP:
        sl_alarms_clear(alarms, SL_ALARM_PLANE_DOWN, e->detail);
        break;
    case SL_EVENT_PMTU_REDUCED:
        sl_alarms_raise(
            alarms, SL_ALARM_PMTU_REDUCED, zone_name(e), 0,
            "fix the path MTU, or lower protocol.max_udp_payload (to the pmtu_bytes value in "
            "`starling stats`) on every node with a rolling restart",
            "large packets to zone '%s' are being lost, so this node is sending smaller ones",
            zone_name(e));
        break;
    case SL_EVENT_PMTU_RESTORED:
        sl_alarms_clear(alarms, SL_ALARM_PMTU_REDUCED, zone_name(e));
        break;
    default:
        break;
    }
}
