// SPDX-License-Identifier: BSD-3-Clause
// A node's reports about itself.
#include "tests/unit/alarms/reporter_fixture.h"

namespace
{

TEST_F(Reporter, JoinLogsSeedAndDuration)
{
    const uint8_t address[4] = {10, 0, 0, 9};
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("other", SL_SUSPECT);
    fake_.add_member("gone", SL_DEAD);
    endpoint_ = sl_endpoint_v4(address, 7947);
    event(SL_EVENT_SELF_JOINED, "me");
    EXPECT_EQ(
        poll_at(11 * S + 234567890),
        Lines{
            "notice starlingd: joined cluster 'test' via 10.0.0.9:7947 after 1.234 s: 2 members"});
}

TEST_F(Reporter, DuplicateNameIsNotReportedAsBlockedInboundTraffic)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.next_stats.engine.unreachable = 1;
    poll_at(11 * S);
    ASSERT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_INBOUND_BLOCKED));
    event(SL_EVENT_NAME_IN_USE, "me");
    poll_at(12 * S);
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_NAME_CONFLICT));
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_INBOUND_BLOCKED));
}

TEST_F(Reporter, StalledEngineRaisesAlarmUntilItRuns)
{
    fake_.next_stats.is_engine_stalled = true;
    poll_at(11 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_ENGINE_STALLED));
    poll_at(12 * S);
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_ENGINE_STALLED));
    fake_.next_stats.is_engine_stalled = false;
    poll_at(13 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_ENGINE_STALLED));
}

TEST_F(Reporter, EachLimitHasAdviceAndOnlyLastingBackPressureRaisesAlarm)
{
    uint64_t now = 10 * S;
    for (int limit = 0; limit < SL_LIMIT_COUNT; limit++) {
        int polls = 0;
        const sl_alarm *alarm;
        for (; (alarm = sl_alarms_first_of_kind(&r_.alarms, SL_ALARM_LIMIT_REACHED)) == nullptr;
             polls++) {
            ASSERT_LT(polls, 5);
            fake_.next_stats.limits.refusals[limit]++;
            poll_at(now += S);
        }
        EXPECT_STREQ(alarm->subject, sl_limit_name((sl_limit)limit));
        EXPECT_GT(strlen(alarm->advice), 20u);
        const bool can_retry = limit == SL_LIMIT_WRITE_MEMORY || limit == SL_LIMIT_WRITE_QUEUE ||
                               limit == SL_LIMIT_COMMAND_QUEUE || limit == SL_LIMIT_MESSAGE_RATE;
        EXPECT_EQ(polls, can_retry ? 5 : 1) << alarm->subject;
        poll_at(now += SL_REFUSAL_NS);
    }
}

TEST_F(Reporter, WarnsBeforeMemberTableIsFull)
{
    config_.max_members = 10;
    for (int i = 0; i < 9; i++) {
        poll_at((11 + i) * S);
        EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_LIMIT_NEAR));
        fake_.add_member(("m" + std::to_string(i)).c_str(), SL_ALIVE);
    }
    EXPECT_EQ(poll_at(20 * S),
              Lines{"warning starlingd: limit-near: the limit of members (10) is nearly reached; "
                    "raise protocol.max_members on every node with a rolling restart"});
}

TEST_F(Reporter, JoinEventClearsNoPeersFlagImmediately)
{
    const uint8_t address[4] = {10, 0, 0, 9};
    fake_.add_member("me", SL_ALIVE);
    poll_at(11 * S);
    ASSERT_TRUE(r_.has_no_peers);
    fake_.add_member("other", SL_ALIVE);
    endpoint_ = sl_endpoint_v4(address, 7947);
    event(SL_EVENT_SELF_JOINED, "me");
    poll_at(11 * S + 1);
    EXPECT_FALSE(r_.has_no_peers);
}

TEST_F(Reporter, LogsBootstrapOfNewCluster)
{
    event(SL_EVENT_SELF_JOINED, "me");
    EXPECT_EQ(
        poll_at(11 * S),
        Lines{"notice starlingd: bootstrapped cluster 'test' because no other seed responded"});
}

TEST_F(Reporter, DeathNamesTheAccuser)
{
    event(SL_EVENT_MEMBER_DEAD, "a", sl_word(1, 0, SL_SUSPECT), "witness");
    event(SL_EVENT_MEMBER_LEFT, "b", sl_word(1, 0, SL_ALIVE));
    event(SL_EVENT_MEMBER_ALIVE, "c");
    event(SL_EVENT_MEMBER_REMOVED, "d", sl_word(1, 0, SL_DEAD), "witness");
    EXPECT_EQ(poll_at(11 * S), (Lines{"warning starlingd: member 'a' is declared dead by 'witness'",
                                      "notice starlingd: member 'b' has left",
                                      "notice starlingd: member 'c' is alive",
                                      "notice starlingd: member 'd' is removed by 'witness'"}));
}

TEST_F(Reporter, SuspicionsAreLoggedAtInfoLevel)
{
    event(SL_EVENT_MEMBER_SUSPECT, "a", sl_word(1, 0, SL_ALIVE), "witness");
    event(SL_EVENT_MEMBER_ALIVE, "a", sl_word(1700000000, 0, SL_SUSPECT));
    EXPECT_TRUE(poll_at(11 * S).empty());
    sl_log_set_level(SL_LOG_INFO);
    event(SL_EVENT_MEMBER_SUSPECT, "a", sl_word(1, 0, SL_ALIVE), "witness");
    event(SL_EVENT_MEMBER_ALIVE, "a", sl_word(1700000000, 0, SL_SUSPECT));
    EXPECT_EQ(poll_at(12 * S),
              (Lines{"info starlingd: member 'a' is suspected by 'witness'",
                     "info starlingd: member 'a' is alive: it refuted the suspicion"}));
}

TEST_F(Reporter, LogsRestartOfAliveOrSuspectMember)
{
    for (uint64_t previous : {sl_word(1600000000, 3, SL_ALIVE), sl_word(1600000000, 3, SL_SUSPECT)})
        event(SL_EVENT_MEMBER_ALIVE, "a", previous);
    EXPECT_EQ(poll_at(11 * S), Lines{"notice starlingd: member 'a' is alive: it restarted"});
    EXPECT_EQ(poll_at(13 * S), Lines{"notice starlingd: member 'a' is alive: it restarted"});
}

TEST_F(Reporter, EventsAreLimitedToOneLinePerSecond)
{
    for (int i = 0; i < 500; i++)
        event(SL_EVENT_MEMBER_LEFT, ("m" + std::to_string(i)).c_str());
    EXPECT_EQ(poll_at(11 * S), Lines{"notice starlingd: member 'm0' has left"});
    EXPECT_TRUE(poll_at(11 * S + S / 2).empty());
    EXPECT_EQ(poll_at(12 * S),
              Lines{"notice starlingd: member 'm499' has left (and 498 more like it)"});
}

TEST_F(Reporter, SimultaneousDeathsAreSummarizedByName)
{
    for (const char *name : {"a", "b", "c", "d"})
        event(SL_EVENT_MEMBER_DEAD, name, 0, "w");
    EXPECT_EQ(poll_at(11 * S), Lines{"warning starlingd: member 'a' is declared dead by 'w'"});
    EXPECT_EQ(poll_at(12 * S), Lines{"warning starlingd: member 'd' is declared dead by 'w' (and 2 "
                                     "more like it: b, c)"});
    event(SL_EVENT_MEMBER_DEAD, "e", 0, "w");
    EXPECT_EQ(poll_at(14 * S), Lines{"warning starlingd: member 'e' is declared dead by 'w'"});
}

TEST_F(Reporter, MassFailureLogsEveryNameInFewLines)
{
    const std::string tail(SL_NAME_BYTES_MAX - 4, 'x');
    for (int i = 100; i < 600; i++)
        event(SL_EVENT_MEMBER_DEAD, (std::to_string(i) + "-" + tail).c_str(), 0, tail.c_str());
    Lines all = poll_at(11 * S), rest = poll_at(12 * S);
    all.insert(all.end(), rest.begin(), rest.end());
    EXPECT_LE(all.size(), 60u);
    std::string text;
    for (const std::string &line : all)
        text += line + "\n";
    for (int i = 100; i < 600; i++)
        EXPECT_NE(text.find(std::to_string(i) + "-" + tail), std::string::npos) << i;
}

TEST_F(Reporter, RecoveryIsLoggedAfterDeath)
{
    for (const char *name : {"a", "b", "c"})
        event(SL_EVENT_MEMBER_DEAD, name);
    event(SL_EVENT_MEMBER_ALIVE, "b");
    EXPECT_EQ(poll_at(11 * S), (Lines{"warning starlingd: member 'a' is declared dead",
                                      "warning starlingd: member 'c' is declared dead (and 1 more "
                                      "like it: b)",
                                      "notice starlingd: member 'b' is alive"}));
}

// Each event type is rate limited separately, but the lines about one member must stay in order.
TEST_F(Reporter, LinesOfOneMemberKeepTheirOrder)
{
    auto add_event = [&](enum sl_event_type type, const char *name, uint64_t id) {
        struct sl_feed_event e = {};
        e.type = type;
        e.id = id;
        snprintf(e.name, sizeof(e.name), "%s", name);
        fake_.add_event(e);
    };
    add_event(SL_EVENT_MEMBER_DEAD, "a", 1);
    add_event(SL_EVENT_MEMBER_DEAD, "b", 2);
    add_event(SL_EVENT_MEMBER_ALIVE, "b", 2);
    add_event(SL_EVENT_MEMBER_LEFT, "c", 3);
    const std::string dead = "warning starlingd: member 'b' is declared dead",
                      alive = "notice starlingd: member 'b' is alive";
    EXPECT_EQ(poll_at(11 * S), (Lines{"warning starlingd: member 'a' is declared dead",
                                      "notice starlingd: member 'c' has left"}));
    EXPECT_EQ(poll_at(12 * S), (Lines{dead, alive}));
    add_event(SL_EVENT_MEMBER_ALIVE, "a", 1);
    add_event(SL_EVENT_MEMBER_DEAD, "a", 1);
    EXPECT_TRUE(poll_at(12 * S + S / 2).empty());
    EXPECT_EQ(poll_at(13 * S), (Lines{"notice starlingd: member 'a' is alive",
                                      "warning starlingd: member 'a' is declared dead"}));
    add_event(SL_EVENT_MEMBER_ALIVE, "b", 2);
    add_event(SL_EVENT_MEMBER_DEAD, "b", 2);
    sl_reporter_finish(&r_, 13 * S + 1, TODAY);
    EXPECT_EQ(lines(), (Lines{alive, dead})) << "at the end, too";
}

TEST_F(Reporter, LogsCountOfMissedEvents)
{
    event(SL_EVENT_MEMBER_LEFT, "a");
    poll_at(11 * S);
    fake_.event_capacity = 10;
    for (int i = 0; i < 100; i++)
        event(SL_EVENT_MEMBER_LEFT, "b");
    EXPECT_NE(poll_at(13 * S)[0].find("90 events came too fast"), std::string::npos);
}

TEST_F(Reporter, NameConflictAlarmClearsAfterOneMinute)
{
    const uint8_t address[4] = {10, 0, 0, 9};
    endpoint_ = sl_endpoint_v4(address, 7947);
    event(SL_EVENT_NAME_CONFLICT, "me");
    EXPECT_EQ(poll_at(11 * S),
              Lines{"error starlingd: name-conflict: another node is using this node's name at "
                    "10.0.0.9:7947; give one of the nodes a unique node.name"});
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_NAME_CONFLICT));
    poll_at(71 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_NAME_CONFLICT));
}

TEST_F(Reporter, ZoneAlarmClearsWhenReachable)
{
    event(SL_EVENT_ZONE_UNREACHABLE, "west");
    poll_at(11 * S);
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_ZONE_UNREACHABLE));
    event(SL_EVENT_ZONE_REACHABLE, "west");
    EXPECT_EQ(poll_at(13 * S),
              Lines{"notice starlingd: cleared (zone-unreachable): no member of zone "
                    "'west' is responding"});
}

TEST_F(Reporter, LogsFirstDropThenSummaryPerMinute)
{
    uint64_t *drops = fake_.next_stats.counters.drops;
    drops[SL_DROP_CHECKSUM] = 3;
    EXPECT_EQ(poll_at(11 * S), Lines{"notice starlingd: packets dropped: CHECKSUM (bad IP or UDP "
                                     "checksum), 3 so far; further drops are summarized"});
    drops[SL_DROP_CHECKSUM] = 50;
    EXPECT_TRUE(poll_at(12 * S).empty());
    EXPECT_EQ(poll_at(72 * S),
              Lines{"notice starlingd: packets dropped: CHECKSUM, 47 more, 50 in total"});
    EXPECT_TRUE(poll_at(200 * S).empty());
}

TEST_F(Reporter, ClusterMismatchRaisesAlarm)
{
    fake_.next_stats.counters.drops[SL_DROP_CLUSTER_MISMATCH] = 1;
    poll_at(11 * S);
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_CONFIG_MISMATCH));
    poll_at(70 * S);
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_CONFIG_MISMATCH));
    poll_at(72 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_CONFIG_MISMATCH));
}

/* The operator needs one stable address to investigate, even if many nodes are misconfigured. */
TEST_F(Reporter, AlarmTextNamesSameRejectedSenderForOneMinute)
{
    const uint8_t first[4] = {10, 0, 0, 8}, second[4] = {10, 0, 0, 9};
    uint64_t &refused = fake_.next_stats.counters.drops[SL_DROP_KEY_UNKNOWN];
    auto text_at = [&](uint64_t ns) {
        refused++;
        poll_at(ns);
        return std::string(r_.alarms.count > 0 ? r_.alarms.list[0].shown.text : "");
    };
    fake_.refused[SL_DROP_KEY_UNKNOWN] = sl_endpoint_v4(first, 7947);
    EXPECT_NE(text_at(11 * S).find("(from 10.0.0.8:7947)"), std::string::npos);
    fake_.refused[SL_DROP_KEY_UNKNOWN] = sl_endpoint_v4(second, 7947);
    EXPECT_NE(text_at(60 * S).find("(from 10.0.0.8:7947)"), std::string::npos);
    EXPECT_NE(text_at(72 * S).find("(from 10.0.0.9:7947)"), std::string::npos);
}

TEST_F(Reporter, BfdDownLogsReason)
{
    const uint8_t address[4] = {10, 0, 0, 9};
    endpoint_ = sl_endpoint_v4(address, 3784);
    const std::pair<std::string, std::string> causes[] = {
        {"control-expiry", "the detection time expired"},
        {"echo-failed", "the peer stopped returning echo packets"},
        {"neighbor-down", "the peer is not receiving this node's packets"},
        {"neighbor-admin-down", "the session is administratively down on the peer"},
        {"admin-down", "the session is administratively down on this node"},
    };
    uint64_t now_ns = 11 * S;
    for (const auto &[cause, reason] : causes) {
        detail_ = cause;
        event(SL_EVENT_BFD_DOWN, "");
        EXPECT_EQ(poll_at(now_ns += 2 * S),
                  Lines{"warning starlingd: BFD: 10.0.0.9:3784 is down: " + reason});
    }
    detail_ = "control-expiry";
    event(SL_EVENT_BFD_DOWN, "n9");
    EXPECT_EQ(poll_at(now_ns += 2 * S), Lines{"warning starlingd: BFD: 10.0.0.9:3784 is down: the "
                                              "peer is not a live, reachable member"});
    event(SL_EVENT_BFD_UP, "");
    EXPECT_EQ(poll_at(now_ns + 2 * S), Lines{"notice starlingd: BFD: 10.0.0.9:3784 is up"});
}

TEST_F(Reporter, LogsAddressConflictsOfOtherHostsOnly)
{
    struct sl_feed_event e = {};
    const uint8_t address[4] = {10, 0, 0, 9};
    e.type = SL_EVENT_ADDRESS_CONFLICT;
    e.endpoint = sl_endpoint_v4(address, 7947);
    snprintf(e.name, sizeof(e.name), "02:00:00:00:00:09");
    fake_.add_event(e);
    EXPECT_EQ(
        poll_at(11 * S),
        Lines{"notice starlingd: the host with MAC address 02:00:00:00:00:09 claims another host's "
              "address, 10.0.0.9:7947; keeping the existing entry while that host responds"});
    e.id = 7;
    fake_.add_event(e);
    EXPECT_TRUE(poll_at(13 * S).empty());
}

TEST_F(Reporter, PmtuAlarmIsRaisedAndClearedPerZone)
{
    event(SL_EVENT_PMTU_REDUCED, "west");
    event(SL_EVENT_PMTU_REDUCED, "");
    poll_at(11 * S);
    ASSERT_EQ(r_.alarms.count, 2u);
    EXPECT_STREQ(
        r_.alarms.list[0].shown.text,
        "large packets to zone 'west' are being lost, so this node is sending smaller ones");
    EXPECT_STREQ(r_.alarms.list[1].shown.subject, "default");
    event(SL_EVENT_PMTU_RESTORED, "west");
    poll_at(13 * S);
    ASSERT_EQ(r_.alarms.count, 1u);
    EXPECT_STREQ(r_.alarms.list[0].shown.subject, "default");
}

TEST_F(Reporter, FullMemberTableRaisesAlarmWithAdvice)
{
    fake_.next_stats.counters.drops[SL_DROP_MEMBER_LIMIT] = 1;
    event(SL_EVENT_MEMBER_LIMIT, "me");
    EXPECT_EQ(poll_at(11 * S)[0],
              "error starlingd: member-limit: the member table is full, so new members are "
              "rejected; raise protocol.max_members on every node with a rolling restart");
    poll_at(72 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_MEMBER_LIMIT));
}

TEST_F(Reporter, FewUnknownMemberDropsAreNotLogged)
{
    fake_.next_stats.counters.drops[SL_DROP_MEMBER_UNKNOWN] = 5;
    EXPECT_TRUE(poll_at(11 * S).empty());
}

TEST_F(Reporter, UnsolicitedRepliesAreLoggedAboveThreshold)
{
    uint64_t *unsolicited = &fake_.next_stats.counters.drops[SL_DROP_UNSOLICITED];
    *unsolicited = 99;
    EXPECT_TRUE(poll_at(11 * S).empty());
    *unsolicited += 99;
    EXPECT_TRUE(poll_at(72 * S).empty());
    *unsolicited += 100;
    EXPECT_EQ(poll_at(133 * S),
              Lines{"notice starlingd: packets dropped: UNSOLICITED, 100 more, 298 in total"});
}

TEST_F(Reporter, ShutdownLogsAlarmsRaisedSinceLastPoll)
{
    poll_at(11 * S);
    fake_.next_stats.counters.drops[SL_DROP_TX_FULL] = 1;
    sl_reporter_finish(&r_, 11 * S + 1, TODAY);
    Lines output = lines();
    ASSERT_EQ(output.size(), 2u);
    EXPECT_NE(output[0].find("this node cannot keep up"), std::string::npos) << output[0];
}

TEST_F(Reporter, OnlySustainedDuplicateNodeDropsRaiseAlarm)
{
    uint64_t *drops = fake_.next_stats.counters.drops;
    drops[SL_DROP_DUPLICATE_NODE] = 1;
    EXPECT_TRUE(poll_at(11 * S).empty());
    EXPECT_TRUE(poll_at(12 * S).empty());
    drops[SL_DROP_DUPLICATE_NODE] = 2;
    EXPECT_TRUE(poll_at(13 * S).empty());
    drops[SL_DROP_DUPLICATE_NODE] = 3;
    EXPECT_EQ(poll_at(14 * S),
              Lines{"error starlingd: address-conflict: another node is using both this node's "
                    "name and its address; if one host is a clone of the other, give it a unique "
                    "IP address, MAC address, and node.name"});
    poll_at(75 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_ADDRESS_CONFLICT));
}

TEST_F(Reporter, TransientShortageOfMemberRecordsRaisesNoAlarm)
{
    uint64_t *drops = fake_.next_stats.counters.drops;
    drops[SL_DROP_MEMBER_RECORDS_FULL] = 2;
    poll_at(11 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_MEMBER_LIMIT));
    drops[SL_DROP_MEMBER_RECORDS_FULL] = 3;
    poll_at(12 * S);
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_MEMBER_LIMIT));
}

TEST_F(Reporter, InvalidClockRaisesAlarmUntilCorrected)
{
    for (uint64_t now_s : {(uint64_t)0, (uint64_t)SL_GENERATION_EPOCH_S - 1,
                           (uint64_t)SL_GENERATION_START_MAX + 1}) {
        sl_reporter_poll(&r_, 11 * S, now_s * S);
        EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_CLOCK_SKEW)) << now_s;
        sl_reporter_poll(&r_, 11 * S, TODAY);
        EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_CLOCK_SKEW)) << now_s;
    }
}

TEST_F(Reporter, ThrottleAlarmHasHysteresis)
{
    fake_.next_stats.engine.state_throttle_delay_ns = S / 2;
    EXPECT_TRUE(poll_at(11 * S).empty());
    fake_.next_stats.engine.state_throttle_delay_ns = 8 * S;
    EXPECT_TRUE(poll_at(12 * S).empty()) << "it may be one burst";
    poll_at(13 * S);
    const Lines output = poll_at(14 * S);
    ASSERT_EQ(output.size(), 1u);
    EXPECT_NE(
        output[0].find("state-throttled: key updates are delayed because members write faster"),
        std::string::npos);
    fake_.next_stats.engine.state_throttle_delay_ns = 0;
    poll_at(15 * S);
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_STATE_THROTTLED));
    poll_at(25 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_STATE_THROTTLED));
}

TEST_F(Reporter, IsolatedAlarmLastsUntilPeerReturns)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("other", SL_DEAD);
    EXPECT_EQ(poll_at(11 * S),
              Lines{"error starlingd: isolated: no other member responds to this node; check this "
                    "node's switch, VLAN, and firewall, and that the other members are running"});
    EXPECT_TRUE(r_.all_peers_dead);
    fake_.members.pop_back(); // the dead member is reaped
    EXPECT_TRUE(poll_at(15 * S).empty());
    EXPECT_TRUE(r_.all_peers_dead);
    fake_.add_member("other", SL_SUSPECT);
    EXPECT_EQ(poll_at(18 * S),
              Lines{"notice starlingd: cleared (isolated): no other member responds to this node"});
    EXPECT_FALSE(r_.all_peers_dead);
}

TEST_F(Reporter, IsolatedAlarmDoesNotWaitForDeaths)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("other", SL_ALIVE);
    fake_.next_stats.engine.isolated = 1;
    poll_at(11 * S);
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_ISOLATED));
    fake_.next_stats.engine.isolated = 0;
    poll_at(12 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_ISOLATED));
}

TEST_F(Reporter, IsolationSuppressesBandwidthAlarm)
{
    uint64_t *drops = fake_.next_stats.counters.drops;
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("other", SL_ALIVE);
    for (uint64_t second = 11; second <= 13; second++) {
        drops[SL_DROP_BANDWIDTH_LIMIT]++;
        poll_at(second * S);
    }
    EXPECT_TRUE(sl_alarms_is_active(&r_.alarms, SL_ALARM_BANDWIDTH_LIMITED));
    fake_.next_stats.engine.isolated = 1;
    drops[SL_DROP_BANDWIDTH_LIMIT]++;
    poll_at(14 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_BANDWIDTH_LIMITED));
}

TEST_F(Reporter, StallDelaysBandwidthAlarm)
{
    const auto is_alarm_after_drop = [&](uint64_t now_ns) {
        fake_.next_stats.counters.drops[SL_DROP_BANDWIDTH_LIMIT]++;
        poll_at(now_ns);
        return sl_alarms_is_active(&r_.alarms, SL_ALARM_BANDWIDTH_LIMITED);
    };
    poll_at(11 * S);
    for (uint64_t second = 21; second <= 25; second++)
        EXPECT_FALSE(is_alarm_after_drop(second * S));
    EXPECT_TRUE(is_alarm_after_drop(26 * S));
}

TEST_F(Reporter, OccasionalBurstsRaiseNoBandwidthAlarm)
{
    for (uint64_t second = 20; second < 60; second++) {
        fake_.next_stats.counters.drops[SL_DROP_BANDWIDTH_LIMIT] += second % 10 < 2;
        poll_at(second * S);
        ASSERT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_BANDWIDTH_LIMITED)) << second;
    }
}

TEST_F(Reporter, RevokedNodeRaisesNoIsolatedAlarm)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("other", SL_DEAD);
    fake_.members[0].revoked = true;
    poll_at(11 * S);
    EXPECT_FALSE(sl_alarms_is_active(&r_.alarms, SL_ALARM_ISOLATED));
}

TEST_F(Reporter, NodeIsNotIsolatedBeforeJoining)
{
    fake_.add_member("me", SL_ALIVE);
    poll_at(11 * S);
    EXPECT_TRUE(r_.has_no_peers);
    EXPECT_FALSE(r_.all_peers_dead);
    fake_.add_member("other", SL_ALIVE);
    poll_at(12 * S);
    EXPECT_FALSE(r_.has_no_peers);
}

TEST_F(Reporter, NodeIsNotIsolatedIfOthersLeft)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("other", SL_LEFT);
    EXPECT_TRUE(poll_at(11 * S).empty());
    EXPECT_FALSE(r_.all_peers_dead);
}

TEST_F(Reporter, LeaveLogsNumberOfInformedMembers)
{
    fake_.add_member("me", SL_LEFT);
    fake_.add_member("a", SL_ALIVE);
    fake_.add_member("b", SL_SUSPECT);
    fake_.add_member("c", SL_DEAD);
    fake_.next_stats.engine.leave_notified_members = 2;
    event(SL_EVENT_SELF_LEFT, "me");
    EXPECT_EQ(poll_at(11 * S),
              Lines{"notice starlingd: left the cluster: 2 of 2 other members were informed"});
    fake_.next_stats.engine.leave_notified_members = 0;
    event(SL_EVENT_SELF_LEFT, "me");
    Lines output = poll_at(13 * S);
    ASSERT_EQ(output.size(), 1u);
    EXPECT_EQ(
        output[0].find("warning starlingd: left the cluster, but no other member was informed"), 0u)
        << output[0];
}

TEST_F(Reporter, LeaveWarnsOfUnconfirmedChanges)
{
    fake_.add_member("me", SL_LEFT);
    fake_.next_stats.engine.leave_unconfirmed_changes = 7;
    event(SL_EVENT_SELF_LEFT, "me");
    const std::string line = poll_at(11 * S).at(0);
    EXPECT_EQ(line.find("warning"), 0u) << line;
    EXPECT_NE(line.find("unacknowledged key-value changes (7)"), std::string::npos) << line;
}

TEST_F(Reporter, ShutdownFlushesRateLimitedLines)
{
    event(SL_EVENT_MEMBER_LEFT, "a");
    event(SL_EVENT_MEMBER_LEFT, "b");
    poll_at(11 * S);
    event(SL_EVENT_SELF_LEFT, "me");
    sl_reporter_finish(&r_, 11 * S + 1, TODAY);
    EXPECT_EQ(lines(), (Lines{"notice starlingd: left the cluster: there is no other member",
                              "notice starlingd: member 'b' has left"}));
}

} // namespace
