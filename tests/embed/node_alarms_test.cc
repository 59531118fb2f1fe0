/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's alarms in a node from sl_node_create(), in simulated time. */
#include <starling/group.h>
#include <starling/state.h>

#include <algorithm>

#include "lib/libstarling/embedded.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/credentials.h"
#include "tests/embed/network.h"
#include "tests/embed/pools.h"

namespace
{

constexpr uint32_t kNowS = 1800000000;

class NodeAlarms : public testing::Test
{
  protected:
    bool Becomes(Host &host, const char *name, bool is_active)
    {
        for (int i = 0; i < 900 && AlarmText(host.node, name).empty() == is_active; i++)
            network.Run(100);
        return AlarmText(host.node, name).empty() != is_active;
    }

    bool Logs(const Host &host, const std::string &prefix)
    {
        network.Run(100);
        return std::any_of(host.events.begin(), host.events.end(), [&](const RecordedEvent &event) {
            return event.type == SL_EVENT_LOG && event.payload.rfind(prefix, 0) == 0;
        });
    }

    Network network;
    Host a{network, "a", 1}, b{network, "b", 2}, c{network, "c", 3};
};

TEST_F(NodeAlarms, HealthyClusterRaisesNoAlarms)
{
    a.Start();
    b.Start({&a});
    for (int i = 0; i < 20; i++) {
        EXPECT_EQ(sl_node_alarms(a.node, nullptr, 0), 0);
        EXPECT_EQ(sl_node_alarms(b.node, nullptr, 0), 0);
        network.Run(500);
    }
}

TEST_F(NodeAlarms, NotJoinedAlarmLastsUntilSeedReplies)
{
    sl_node_alarm alarm = {};
    b.Start({&a});
    ASSERT_TRUE(Becomes(b, "not-joined", true));
    EXPECT_TRUE(Logs(b, "not-joined: "));
    EXPECT_EQ(sl_node_alarms(nullptr, nullptr, 0), -EBADF);
    EXPECT_EQ(sl_node_alarms(b.node, nullptr, 1), -EINVAL);
    EXPECT_EQ(sl_node_alarms(b.node, &alarm, 1), -EINVAL);
    alarm.size_bytes = sizeof(alarm);
    ASSERT_EQ(sl_node_alarms(b.node, &alarm, 1), 1);
    EXPECT_TRUE(alarm.is_error);
    EXPECT_NEAR(alarm.since_ns / 1e9, kNowS + 3, 1);
    a.Start();
    ASSERT_TRUE(Becomes(b, "not-joined", false));
    EXPECT_TRUE(Logs(b, "cleared (not-joined)"));
}

TEST_F(NodeAlarms, ExpiringCertificateIsReportedUntilRenewed)
{
    const Credentials expiring("a", 1, kNowS, 86400), renewed("a", 1, kNowS, 90 * 86400);
    expiring.ApplyTo(a.options);
    a.Start();
    ASSERT_TRUE(Becomes(a, "cert-expiring", true));
    ASSERT_EQ(sl_node_set_certificate(a.node, renewed.texts[2].c_str(), nullptr), 0);
    EXPECT_TRUE(Becomes(a, "cert-expiring", false));
}

TEST_F(NodeAlarms, UnsignedNodeInSigningClusterRaisesAlarmAndStaysDown)
{
    const Credentials of_a("a", 1, kNowS), of_b("b", 2, kNowS);
    of_a.ApplyTo(a.options);
    of_b.ApplyTo(b.options);
    a.Start();
    b.Start({&a});
    c.Start({&a});
    EXPECT_TRUE(Becomes(c, "signing-incomplete", true));
    EXPECT_TRUE(Logs(c, "inbound-blocked: members reply to this node but do not probe it"));
    for (const RecordedEvent &event : c.events)
        EXPECT_EQ(event.payload.find("firewall"), std::string::npos) << event.payload;
    EXPECT_FALSE(c.Sees(c));
}

TEST_F(NodeAlarms, NodeWithoutRequiredCertificateRaisesAlarmAndStaysDown)
{
    const Credentials of_a("a", 1, kNowS), of_b("b", 2, kNowS);
    of_a.ApplyTo(a.options);
    b.options.node_key = of_b.texts[0].c_str();
    a.Start();
    b.Start({&a});
    EXPECT_TRUE(Becomes(b, "signing-incomplete", true));
    EXPECT_FALSE(b.Sees(b));
}

class ReplacedSigningKey : public NodeAlarms, public testing::WithParamInterface<int>
{
  protected:
    void RestartWithNewKey()
    {
        static const char *const settings[] = {"dead_retention=90s", "zone_timeout=60s", nullptr};
        const Credentials *key = keys;
        for (Host *host : {&a, &b, &c}) {
            host->options.node_key = key++->texts[0].c_str();
            host->options.settings = settings;
            host->options.keys = cluster_key.c_str();
            host->options.is_insecure = false;
            host->Start({&a});
        }
        ASSERT_TRUE(network.Until([&] { return a.Sees(c) && b.Sees(c); }));
        c.Kill();
        network.Run(GetParam());
        c.options.node_key = key->texts[0].c_str();
        c.Start({&a});
        network.Run(5000);
    }

    const Credentials keys[4] = {
        {"a", 1, kNowS}, {"b", 2, kNowS}, {"c", 3, kNowS}, {"c", 4, kNowS}};
    const std::string cluster_key = "AES-128-GCM " + std::string(64, '1') + "\n";
};

// The parameter is the downtime in milliseconds, after which the old member is alive or dead.
TEST_P(ReplacedSigningKey, NodeStaysDownUntilPeersForgetItsOldKey)
{
    RestartWithNewKey();
    EXPECT_FALSE(network.Until([&] { return c.Sees(c); }, 20000));
    EXPECT_TRUE(Becomes(c, "inbound-blocked", true));
    EXPECT_TRUE(Logs(c, "inbound-blocked: members reject this node"));
    EXPECT_TRUE(network.Until([&] { return c.Sees(c) && a.Sees(c); }, 240000));
}

TEST_P(ReplacedSigningKey, NodeServesOnceThePeersThatRejectedItAreGone)
{
    RestartWithNewKey();
    ASSERT_FALSE(c.Sees(c));
    a.Kill();
    b.Kill();
    EXPECT_TRUE(network.Until([&] { return c.Sees(c); }, 60000));
}

TEST_P(ReplacedSigningKey, NodeDoesNotAccuseThePeersThatRejectIt)
{
    RestartWithNewKey();
    network.FastForward(70000); /* longer than the grace period for pair keys */
    for (const Host *peer : {&a, &b})
        EXPECT_EQ(sl_engine_stats(peer->node->engine)->refutations, 0u) << peer->name;
    EXPECT_FALSE(c.Sees(c));
}

INSTANTIATE_TEST_SUITE_P(Downtime, ReplacedSigningKey, testing::Values(1000, 10000));

TEST_F(NodeAlarms, PausedMemberKeepsItsNameAgainstReplacementWithRejectedKey)
{
    Host duplicate(network, "b", 4);
    const std::string cluster_key = "AES-128-GCM " + std::string(64, '1') + "\n";
    std::deque<Credentials> keys;
    for (Host *host : {&a, &b, &c, &duplicate}) {
        keys.emplace_back(host->name, host->endpoint.ip[15], kNowS);
        host->options.node_key = keys.back().texts[0].c_str();
        host->options.keys = cluster_key.c_str();
        host->options.is_insecure = false;
    }
    for (Host *host : {&a, &b, &c})
        host->Start({&a});
    network.FastForward(3000);
    network.blocked_links = {{&a, &b}, {&b, &a}, {&c, &b}, {&b, &c}};
    network.FastForward(8000);
    duplicate.Start({&a});
    network.FastForward(5000);
    network.blocked_links.clear();
    network.FastForward(20000);
    EXPECT_TRUE(std::none_of(b.events.begin(), b.events.end(), [](const RecordedEvent &event) {
        return event.type == SL_EVENT_NAME_IN_USE;
    }));
    EXPECT_TRUE(a.Sees(b) && b.Sees(b));
}

TEST_F(NodeAlarms, BootstrappedNodeStaysUpIfOneMemberRejectsIt)
{
    const Credentials of_b("b", 2, kNowS);
    of_b.ApplyTo(b.options);
    a.Start({&a, &b});
    network.Run(3000);
    b.Start({&b});
    ASSERT_TRUE(network.Until([&] { return a.Sees(a) && a.Sees(b); }));
    EXPECT_FALSE(network.Until([&] { return !a.Sees(a); }, 5000));
}

TEST_F(NodeAlarms, JoinerThatRejectsItsSeedSaysSo)
{
    const Credentials of_b("b", 2, kNowS);
    of_b.ApplyTo(b.options);
    a.Start({&a});
    b.Start({&a});
    ASSERT_TRUE(Becomes(b, "not-joined", true));
    EXPECT_NE(AlarmText(b.node, "not-joined").find("does not sign"), std::string::npos);
}

TEST_F(NodeAlarms, UnsignedNodeStaysUpWhileSignersAcceptIt)
{
    const Credentials of_a("a", 1, kNowS);
    of_a.ApplyTo(a.options);
    a.options.unsigned_for_ns = 60000000000;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return b.Sees(b) && b.Sees(a); }));
    EXPECT_FALSE(network.Until([&] { return !b.Sees(b); }, 5000));
    EXPECT_NE(AlarmText(a.node, "signing-incomplete"), "");
}

TEST_F(NodeAlarms, ConfigMismatchAlarmNamesDifferingMember)
{
    static const char *const settings[] = {"max_pause=70ms", nullptr};
    b.options.settings = settings;
    a.Start();
    EXPECT_EQ(AlarmText(a.node, "config-mismatch"), "");
    b.Start({&a});
    ASSERT_TRUE(Becomes(a, "config-mismatch", true));
    EXPECT_TRUE(Logs(a, "config-mismatch: member 'b'"));
}

TEST_F(NodeAlarms, DroppedMessagesRaiseAlarmUntilSendersSlowDown)
{
    const char *small_cap[] = {"message_bandwidth_limit=50KB", nullptr};
    const char payload[400] = {};
    a.options.settings = small_cap;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a); }));
    for (int i = 0; i < 5000 && AlarmText(a.node, "messages-dropped").empty(); i++) {
        sl_node_send(b.node, network.now_ns, sl_node_member_id(b.node, "a"), payload,
                     sizeof(payload), 0);
        network.Run(2);
    }
    EXPECT_TRUE(Logs(a, "messages-dropped: received messages exceed"));
    EXPECT_TRUE(Becomes(a, "messages-dropped", false));
}

/* Host a writes, and host b falls behind. */
class StaleAlarm : public NodeAlarms
{
  protected:
    static constexpr int kKeys = 3000;

    void Start()
    {
        a.Start();
        b.Start({&a});
        ASSERT_TRUE(network.Until([&] { return a.Sees(b) && sl_node_is_synchronized(b.node); }));
        network.Run(3000);
    }

    void Write(int count = kKeys, size_t value_bytes = 400)
    {
        const std::string value(value_bytes, 'v');
        for (int i = 0; i < count; i++)
            ASSERT_EQ(sl_node_set(a.node, network.now_ns, std::to_string(i).c_str(),
                                  std::to_string(i).size(), value.data(), value.size(), 0),
                      0);
    }

    void ExpectAlarm(Host &host, const char *name, const char *reason)
    {
        ASSERT_TRUE(Becomes(host, name, true));
        const std::string text = AlarmText(host.node, name);
        EXPECT_NE(text.find(reason), std::string::npos) << text;
    }
};

TEST_F(StaleAlarm, NamesOwnLimitUntilItIsRaised)
{
    const char *limit[] = {"state_bandwidth_limit=50KB", nullptr};
    b.options.settings = limit;
    Start();
    Write();
    ExpectAlarm(b, "state-incomplete", "member 'a' are stale or missing, because it is at its");
    ExpectAlarm(a, "state-throttled", "the network or a peer");
    b.Kill();
    b.options.settings = nullptr;
    b.Start({&a});
    EXPECT_TRUE(network.Until([&] { return sl_node_is_synchronized(b.node); }, 5000));
    EXPECT_EQ(AlarmText(b.node, "state-incomplete"), "");
}

TEST_F(StaleAlarm, PointsToPeersIfWriterIsAtItsLimit)
{
    const char *limit[] = {"state_bandwidth_limit=50KB", nullptr};
    a.options.settings = limit;
    Start();
    Write();
    ExpectAlarm(b, "state-incomplete", "its peers deliver them slowly");
    ExpectAlarm(a, "state-throttled", "the bandwidth limit");
    EXPECT_TRUE(Becomes(b, "state-incomplete", false));
}

TEST_F(StaleAlarm, NamesLinkBetweenZonesUntilItHasCapacity)
{
    b.options.zone = "west";
    Start();
    uint64_t free_ns = 0;
    network.filter = [&](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        if (frame.size() < 400)
            return true;
        if (free_ns > network.now_ns + 200000000)
            return false;
        free_ns = std::max(free_ns, network.now_ns) + frame.size() * 20000; /* 50 KB/s */
        return true;
    };
    Write();
    ExpectAlarm(b, "state-incomplete", "from another zone");
    ExpectAlarm(a, "state-throttled", "the network or a peer");
    network.filter = nullptr;
    network.Run(5000);
    EXPECT_EQ(AlarmText(b.node, "state-incomplete"), "");
}

TEST_F(StaleAlarm, NamesFullStoreUntilKeysAreDeleted)
{
    const char *small[] = {"max_kv_keys=1000", nullptr};
    b.options.settings = small;
    Start();
    Write(kKeys, 8);
    ExpectAlarm(b, "state-incomplete", "do not fit its store");
    for (int i = 10; i < kKeys; i++)
        ASSERT_EQ(sl_node_delete(a.node, network.now_ns, std::to_string(i).c_str(),
                                 std::to_string(i).size()),
                  0);
    EXPECT_TRUE(Becomes(b, "state-incomplete", false));
}

TEST_F(StaleAlarm, NamesSignatures)
{
    const Credentials first("a", 1, kNowS, 90 * 86400), second("b", 2, kNowS, 90 * 86400);
    first.ApplyTo(a.options);
    second.ApplyTo(b.options);
    Start();
    Write(2 * kKeys, 8);
    ExpectAlarm(b, "state-incomplete", "cannot verify their signatures");
}

TEST_F(StaleAlarm, IsNotRaisedByWritesThatFit)
{
    Start();
    for (int i = 0; i < 100; i++) {
        Write(100, 100 + i % 2);
        network.Run(100);
        ASSERT_EQ(sl_node_alarms(b.node, nullptr, 0), 0);
    }
}

TEST_F(NodeAlarms, UnreadMessagesRaiseAlarmUntilReaderKeepsUp)
{
    const char payload[400] = {};
    auto event = Sized<sl_node_event>();
    const auto send_then_read = [&](int count) {
        for (int i = 0; i < count; i++) {
            sl_node_send(b.node, network.now_ns, sl_node_member_id(b.node, "a"), payload,
                         sizeof(payload), 0);
            network.Run(2);
        }
        while (sl_node_next_event(a.node, &event) == 0) {
        }
        sl_node_alarms(a.node, nullptr, 0); /* the first call starts the monitor */
        network.Run(2000);
        return AlarmText(a.node, "messages-dropped");
    };
    a.options.event = nullptr;
    a.Start();
    b.Start({&a});
    network.Run(2000);
    EXPECT_NE(send_then_read(3000).find("too slowly"), std::string::npos);
    EXPECT_TRUE(Becomes(a, "messages-dropped", false));
    EXPECT_EQ(send_then_read(100), "");
}

TEST_F(NodeAlarms, LostEventsRaiseAlarmUntilReaderKeepsUp)
{
    auto event = Sized<sl_node_event>();
    const auto add_then_read = [&](int count) {
        sl_event added = {};
        added.type = SL_EVENT_USER;
        for (int i = 0; i < count; i++)
            sl_feed_add(a.node->feed, &added, 0);
        while (sl_node_next_event(a.node, &event) == 0) {
        }
        return Refusals(a.node, "event-queue");
    };
    a.options.event = nullptr;
    a.Start();
    EXPECT_EQ(add_then_read(100), 0u);
    EXPECT_EQ(add_then_read(100000), 1u);
    EXPECT_TRUE(Becomes(a, "limit-reached", true));
    EXPECT_EQ(add_then_read(100), 1u);
    EXPECT_TRUE(Becomes(a, "limit-reached", false));
}

TEST_F(NodeAlarms, UndersizedPoolRaisesAlarmUntilRecreatedLarger)
{
    sl_pool_options options = {};
    sl_pool *pool;
    options.size_bytes = sizeof(options);
    options.include_self = true;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    for (uint32_t table_size : {7, 251}) {
        options.table_size = table_size;
        ASSERT_EQ(sl_pool_create(a.node, &options, &pool), 0);
        Refresh(pool);
        EXPECT_EQ(AlarmText(a.node, "pool-undersized").empty(), table_size == 251);
        sl_pool_destroy(pool);
    }
}

TEST_F(NodeAlarms, MissingVotersRaiseLeaseAlarmsUntilTheyStart)
{
    sl_group_config group = {};
    group.size_bytes = sizeof(group);
    strcpy(group.name, "vip");
    strcpy(group.candidates[group.candidate_count++].name, "a");
    group.candidates[0].priority = 1;
    sl_failover_config config = {};
    config.size_bytes = sizeof(config);
    config.voters.version = 1;
    for (const char *voter : {"a", "b", "c"})
        strcpy(config.voters.names[config.voters.count++], voter);
    config.groups = &group;
    config.group_count = 1;
    config.context = &network;
    config.read_clock = [](void *context) { return static_cast<Network *>(context)->now_ns; };
    a.options.failover = b.options.failover = c.options.failover = &config;
    const auto names = {"no-owner", "no-quorum", "voter-unreachable", "unknown-member"};
    ASSERT_NO_FATAL_FAILURE(a.Start());
    for (const char *name : names)
        EXPECT_TRUE(Becomes(a, name, true)) << name;
    EXPECT_EQ(AlarmText(a.node, "voter-unreachable"), "voter 'b' is not responding");
    b.Start({&a});
    c.Start({&a});
    for (const char *name : names)
        EXPECT_TRUE(Becomes(a, name, false)) << name;
}

} // namespace
