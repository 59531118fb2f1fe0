/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Alarms for failover groups. Most alarms name only the first affected group or voter, because the
 * others probably have the same cause. Only the engine's thread may read the lease clock, so
 * durations are measured from the poll that first saw a change.
 */
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/hash.h"
#include "lib/failover/lease/address_probe.h"
#include "lib/failover/lease/node_owners.h"
#include "ports/management/alarms/monitor.h"
#include "ports/modules/lease/probe_packet.h"
#include "ports/modules/lease/table_watch.h"

/*
 * How long a problem must last to raise an alarm. This exceeds both the time for which a voter
 * withholds votes after startup and the interval between lease requests (ASK frames).
 */
#define TIMEOUT_NS    (2 * SL_FAILOVER_LEASE_NS_MAX)
/* How long a failover group must lack an owner to raise an alarm. A normal handover is shorter. */
#define OUTAGE_NS     (3 * SL_SECOND_NS)
/* Maximum no-owner alarms, so that the alarm table has space for the alarm about their cause. */
#define OUTAGES_MAX   3
/* How long a retirement may last. The nodes of a cluster usually reload within this time. */
#define RETIREMENT_NS (30 * SL_SECOND_NS)

struct snapshot {
    struct sl_monitor *monitor;
    struct sl_alarms *alarms;
    const struct sl_failover_config *config;
    struct sl_cluster cluster;
    uint32_t group_count, voter_count;
    struct sl_group_config configs[SL_GROUPS_MAX];
    struct sl_group_report groups[SL_GROUPS_MAX];
    struct sl_owner_voter_report voters[SL_FAILOVER_VOTERS_MAX];
};

struct name {
    char text[SL_NAME_BYTES_MAX + 1];
};

/* Return how long the value has been unchanged. */
static uint64_t track_time_since_change_ns(const struct snapshot *snapshot,
                                           struct sl_tracked_value *tracked, uint64_t value)
{
    if (tracked->since_ns == 0 || tracked->value != value)
        *tracked = (struct sl_tracked_value){value, snapshot->alarms->now_ns};
    return snapshot->alarms->now_ns - tracked->since_ns;
}

static uint64_t member_id_from_name(const struct snapshot *snapshot, const char *name)
{
    return sl_member_id(&snapshot->cluster, name, strlen(name));
}

static bool is_member(const struct snapshot *snapshot, uint64_t id)
{
    return sl_monitor_find_member(&snapshot->monitor->reader, id, NULL);
}

/*
 * Return a member's name from the member table or the configured voter list. Fall back to its hex
 * ID, as for a voter that was added at run time and never joined.
 */
static struct name member_name(const struct snapshot *snapshot, uint64_t id)
{
    const struct sl_failover_voters *list = snapshot->monitor->lease.voters;
    struct name name;
    if (sl_monitor_find_member(&snapshot->monitor->reader, id, name.text))
        return name;
    if (list == NULL)
        list = &snapshot->config->voters;
    snprintf(name.text, sizeof(name.text), "%016" PRIx64, id);
    for (uint32_t i = 0; i < list->count; i++) {
        if (member_id_from_name(snapshot, list->names[i]) == id)
            memcpy(name.text, list->names[i], sizeof(name.text));
    }
    return name;
}

static bool is_awaiting_quorum(uint64_t reason)
{
    return reason == SL_GROUP_REASON_NO_QUORUM || reason == SL_GROUP_REASON_VOTER_MISMATCH ||
           reason == SL_GROUP_REASON_WAITING;
}

static void report_no_quorum(const struct snapshot *snapshot)
{
    uint32_t group = 0;
    while (group < snapshot->group_count && !is_awaiting_quorum(snapshot->groups[group].reason))
        group++;
    const bool has_stuck_group = group < snapshot->group_count;
    if (track_time_since_change_ns(snapshot, &snapshot->monitor->lease.is_stuck, has_stuck_group) <
            TIMEOUT_NS ||
        !has_stuck_group)
        sl_alarms_clear(snapshot->alarms, SL_ALARM_NO_QUORUM, "");
    else
        sl_alarms_raise(snapshot->alarms, SL_ALARM_NO_QUORUM, "", 0,
                        "check that the voters are running and have the same [failover] settings",
                        "this node cannot obtain a quorum for group '%s' (%s)",
                        snapshot->configs[group].name,
                        sl_group_reason_name(snapshot->groups[group].reason));
}

static bool is_eligible(uint64_t reason)
{
    return (reason >= SL_GROUP_REASON_MAJORITY && reason <= SL_GROUP_REASON_VOTER_MISMATCH) ||
           reason == SL_GROUP_REASON_ADDRESS_IN_USE;
}

static void report_unreachable_voter(const struct snapshot *snapshot)
{
    struct sl_lease_watch *watch = &snapshot->monitor->lease;
    /* A node does not vote until it has joined, which has its own alarm. */
    const uint64_t self_id = sl_engine_self_id(snapshot->monitor->reader.engine);
    uint64_t silent_id = 0;
    bool is_requesting = false;
    for (uint32_t i = 0; i < snapshot->group_count; i++)
        is_requesting |= is_eligible(snapshot->groups[i].reason);
    for (uint32_t i = snapshot->voter_count; i-- > 0;) {
        if (track_time_since_change_ns(snapshot, &watch->replies[i],
                                       snapshot->voters[i].last_reply_ns) >= TIMEOUT_NS &&
            snapshot->voters[i].id != self_id)
            silent_id = snapshot->voters[i].id;
    }
    if (track_time_since_change_ns(snapshot, &watch->is_requesting, is_requesting) < TIMEOUT_NS ||
        !is_requesting || silent_id == 0)
        sl_alarms_clear(snapshot->alarms, SL_ALARM_VOTER_UNREACHABLE, "");
    else
        sl_alarms_raise(snapshot->alarms, SL_ALARM_VOTER_UNREACHABLE, "", 0,
                        "check that the voter is running and has failover.voters set; a group that "
                        "requires a quorum has an owner only while most voters respond",
                        "voter '%s' is not responding", member_name(snapshot, silent_id).text);
}

/*
 * Return true if this node is a voter or a candidate of the group. Other nodes do not learn who
 * owns the group.
 */
static bool is_voter_or_candidate(const struct snapshot *snapshot,
                                  const struct sl_group_config *group)
{
    const struct sl_engine_reader *reader = &snapshot->monitor->reader;
    bool found = false;
    for (uint32_t i = 0; i < snapshot->voter_count; i++)
        found |= snapshot->voters[i].id == sl_engine_self_id(reader->engine);
    const uint32_t self = sl_group_config_find(group, reader->config->name);
    return found || (self < group->candidate_count && !(group->retiring >> self & 1));
}

static bool has_candidate_up(const struct snapshot *snapshot, const struct sl_group_config *group)
{
    const struct sl_engine_reader *reader = &snapshot->monitor->reader;
    bool found = false;
    reader->rcu_online();
    for (uint32_t i = 0; i < group->candidate_count; i++)
        found |= sl_engine_member_is_up(reader->engine,
                                        member_id_from_name(snapshot, group->candidates[i].name));
    reader->rcu_offline();
    return found;
}

/*
 * A host that answers for the address is probably an owner that gossip does not reach. A node whose
 * name is in use cannot tell, and leaves the alarm to the member that has the name.
 */
static bool may_be_served(const struct snapshot *snapshot, uint32_t i)
{
    const struct sl_group_config *group = &snapshot->configs[i];
    const struct sl_group_report *report = &snapshot->groups[i];
    if (!is_voter_or_candidate(snapshot, group))
        return has_candidate_up(snapshot, group);
    return sl_ownership_is_served(snapshot->monitor->reader.engine, i) || report->other_mac != 0 ||
           report->reason == SL_GROUP_REASON_NAME_CONFLICT;
}

static void report_ownerless_groups(const struct snapshot *snapshot, bool is_starting)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < snapshot->group_count; i++) {
        const struct sl_group_config *group = &snapshot->configs[i];
        const uint64_t outsider_id = sl_ownership_outsider(snapshot->monitor->reader.engine, i);
        const bool is_owned =
            sl_group_is_vacant(group) || (outsider_id == 0 && may_be_served(snapshot, i));
        const bool is_ownerless =
            track_time_since_change_ns(snapshot, &snapshot->monitor->lease.groups[i].is_owned,
                                       is_owned) >= OUTAGE_NS &&
            !is_owned;
        if (!is_ownerless || is_starting || count++ >= OUTAGES_MAX)
            sl_alarms_clear(snapshot->alarms, SL_ALARM_NO_OWNER, group->name);
        else if (outsider_id != 0)
            sl_alarms_raise(
                snapshot->alarms, SL_ALARM_NO_OWNER, group->name, 0,
                "configure the group alike on every candidate and voter",
                "group '%s' has no owner: '%s' has votes for it, but is not a candidate",
                group->name, member_name(snapshot, outsider_id).text);
        else
            sl_alarms_raise(snapshot->alarms, SL_ALARM_NO_OWNER, group->name, 0,
                            "run `starling group` on each candidate to see why it is not serving",
                            "group '%s' has no owner%s", group->name,
                            snapshot->groups[i].owner < group->candidate_count
                                ? " that serves all of its addresses"
                                : "");
    }
}

/* Return the first group that this node does or does not own, and another host answers for. */
static uint32_t find_answered_group(const struct snapshot *snapshot, bool is_owned)
{
    const uint64_t owner_id = is_owned ? sl_engine_self_id(snapshot->monitor->reader.engine) : 0;
    uint32_t i = 0;
    while (i < snapshot->group_count &&
           (snapshot->groups[i].other_mac == 0 || snapshot->groups[i].owner_id != owner_id))
        i++;
    return i;
}

static void report_duplicate_vip(const struct snapshot *snapshot)
{
    const uint32_t group = find_answered_group(snapshot, true);
    if (group == snapshot->group_count)
        sl_alarms_clear(snapshot->alarms, SL_ALARM_DUPLICATE_VIP, "");
    else
        sl_alarms_raise(
            snapshot->alarms, SL_ALARM_DUPLICATE_VIP, "", 0,
            "locate the other host by its MAC address and remove the VIP from it; if it "
            "is a router, turn off proxy ARP",
            "another host, %s, responds for a VIP of group '%s'",
            sl_mac_number_text(snapshot->groups[group].other_mac).text,
            snapshot->configs[group].name);
}

static void report_blocked_takeover(const struct snapshot *snapshot)
{
    const char *subject = sl_group_reason_name(SL_GROUP_REASON_ADDRESS_IN_USE);
    const uint32_t group = find_answered_group(snapshot, false);
    if (group == snapshot->group_count)
        sl_alarms_clear(snapshot->alarms, SL_ALARM_NOT_ELIGIBLE, subject);
    else
        sl_alarms_raise(
            snapshot->alarms, SL_ALARM_NOT_ELIGIBLE, subject, 0,
            "if that host is the owner, restore gossip with it; otherwise, remove the VIP from it",
            "this node does not take over group '%s', because it has no majority and "
            "%s responds for a VIP",
            snapshot->configs[group].name,
            sl_mac_number_text(snapshot->groups[group].other_mac).text);
}

static void report_unanswered_vip(const struct snapshot *snapshot)
{
    uint32_t group = 0;
    while (group < snapshot->group_count &&
           !sl_ownership_is_unanswered(snapshot->monitor->reader.engine, group))
        group++;
    if (group == snapshot->group_count)
        sl_alarms_clear(snapshot->alarms, SL_ALARM_VIP_UNANSWERED, "");
    else
        sl_alarms_raise(snapshot->alarms, SL_ALARM_VIP_UNANSWERED, "", 0,
                        "allow pings between the candidates, and give each an address of its own "
                        "on the VIP's link",
                        "a VIP of group '%s' does not answer this standby's pings, so both nodes "
                        "will serve it if gossip fails",
                        snapshot->configs[group].name);
}

static void report_unknown_members(const struct snapshot *snapshot)
{
    static const char advice[] = "compare the configured name with the output of `starling "
                                 "members`, or start the missing member";
    for (uint32_t i = 0; i < snapshot->voter_count; i++) {
        if (is_member(snapshot, snapshot->voters[i].id))
            continue;
        sl_alarms_raise(snapshot->alarms, SL_ALARM_UNKNOWN_MEMBER, "", 0, advice,
                        "failover.voters lists '%s', but no member has this name",
                        member_name(snapshot, snapshot->voters[i].id).text);
        return;
    }
    for (uint32_t group = 0; group < snapshot->group_count; group++) {
        const struct sl_group_config *g = &snapshot->configs[group];
        for (uint32_t i = 0; i < g->candidate_count; i++) {
            if (g->retiring >> i & 1 ||
                is_member(snapshot, member_id_from_name(snapshot, g->candidates[i].name)))
                continue;
            sl_alarms_raise(
                snapshot->alarms, SL_ALARM_UNKNOWN_MEMBER, "", 0, advice,
                "the 'candidates' option in [group %s] lists '%s', but no member has this name",
                g->name, g->candidates[i].name);
            return;
        }
    }
    sl_alarms_clear(snapshot->alarms, SL_ALARM_UNKNOWN_MEMBER, "");
}

static void report_long_retirement(const struct snapshot *snapshot)
{
    bool is_raised = false;
    for (uint32_t i = 0; i < snapshot->group_count; i++) {
        char wait[SL_NODE_WAIT_BYTES];
        sl_ownership_describe_wait(snapshot->monitor->reader.engine, i, wait);
        const bool is_retiring = wait[0] != '\0';
        if (track_time_since_change_ns(snapshot, &snapshot->monitor->lease.groups[i].is_retiring,
                                       is_retiring) < RETIREMENT_NS ||
            !is_retiring || is_raised)
            continue;
        sl_alarms_raise(
            snapshot->alarms, SL_ALARM_RETIREMENT_WAITING, "", 0,
            "reload all voters and candidates with the same lists, and keep this node running",
            "this node cannot retire from group '%s' yet: %s", snapshot->configs[i].name, wait);
        is_raised = true;
    }
    if (!is_raised)
        sl_alarms_clear(snapshot->alarms, SL_ALARM_RETIREMENT_WAITING, "");
}

/* Read the groups, and forget what was tracked for one that has been replaced. */
static void read_configs(struct snapshot *snapshot)
{
    for (uint32_t i = 0; i < SL_GROUPS_MAX; i++) {
        struct sl_group_watch *watch = &snapshot->monitor->lease.groups[i];
        if (i < snapshot->group_count)
            sl_ownership_read_group(snapshot->monitor->reader.engine, i, &snapshot->configs[i]);
        if (strcmp(watch->name, snapshot->configs[i].name) == 0)
            continue;
        sl_alarms_clear(snapshot->alarms, SL_ALARM_NO_OWNER, watch->name);
        *watch = (struct sl_group_watch){};
        strcpy(watch->name, snapshot->configs[i].name);
    }
}

void sl_lease_watch_poll(struct sl_monitor *m)
{
    if (m->reader.config->failover == NULL)
        return;
    struct snapshot snapshot = {
        .monitor = m,
        .alarms = &m->reporter->alarms,
        .config = m->reader.config->failover,
        .cluster = sl_cluster_from_name(m->reader.config->cluster_name),
    };
    const bool is_starting = snapshot.alarms->now_ns < m->reporter->started_ns + TIMEOUT_NS;
    snapshot.group_count = sl_ownership_list(m->reader.engine, snapshot.groups);
    snapshot.voter_count = sl_ownership_voters(m->reader.engine, snapshot.voters);
    read_configs(&snapshot);
    report_ownerless_groups(&snapshot, is_starting);
    report_long_retirement(&snapshot);
    report_duplicate_vip(&snapshot);
    report_blocked_takeover(&snapshot);
    report_unanswered_vip(&snapshot);
    report_no_quorum(&snapshot);
    report_unreachable_voter(&snapshot);
    sl_table_watch_poll(m);
    if (!is_starting)
        report_unknown_members(&snapshot);
}
