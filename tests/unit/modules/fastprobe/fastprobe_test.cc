// SPDX-License-Identifier: BSD-3-Clause
#include "tests/unit/cluster.h"

#include <set>

extern "C" {
#include "lib/host/kv_state.h"
#include "lib/host/tags.h"
#include "lib/modules/fastprobe/fast_neighbors.h"
}

namespace
{

// n1 probes its fast-probe neighbors every 10 ms, with a detection multiplier of 3.
class Fastprobe : public ::testing::Test
{
  protected:
    Fastprobe()
    {
        fastprobe_.interval_ns = 10 * kMs;
        fastprobe_.multiplier = 3;
        cluster.configure = [this](sl_config &c) {
            c.fastprobe = strcmp(c.name, "n1") == 0 ? &fastprobe_ : nullptr;
            c.bandwidth_limit = c.join_bandwidth_limit = 50000000;
            if (strcmp(c.name, "n4") == 0)
                strcpy(c.zone, "far");
        };
    }

    void AddNeighbor(const std::string &name)
    {
        strcpy(fastprobe_.names[fastprobe_.name_count++], name.c_str());
    }

    // Starts n1 to n4 and gives the neighbors time to come up.
    void Form()
    {
        form(cluster, 4);
        cluster.run(1 * kS);
    }

    enum sl_fastprobe_state State(const std::string &name)
    {
        return sl_fastprobe_state(cluster.node(1).engine, cluster.node(1).id_of(name));
    }

    size_t Events(sl_event_type type, const std::string &name = "")
    {
        return cluster.node(1).count_events(type, name);
    }

    // Runs until n1 sees the member in this state. Returns the elapsed time.
    uint64_t RunUntilState(const std::string &name, enum sl_fastprobe_state state,
                           uint64_t limit_ns = 10 * kS)
    {
        uint64_t from = cluster.now();
        EXPECT_TRUE(cluster.run_until([&] { return State(name) == state; }, limit_ns)) << name;
        return cluster.now() - from;
    }

    // Runs the cluster and returns the number of fast-probe PINGs sent at each point in time.
    std::map<uint64_t, uint64_t> Pings(uint64_t duration_ns)
    {
        std::map<uint64_t, uint64_t> at;
        uint64_t before = cluster.node(1).stats().fastprobe_pings;
        cluster.run_until(
            [&] {
                uint64_t sent = cluster.node(1).stats().fastprobe_pings - before;
                before += sent;
                if (sent > 0)
                    at[cluster.now()] += sent;
                return false;
            },
            duration_ns);
        return at;
    }

    Cluster cluster{"lan"};
    sl_fastprobe_config fastprobe_ = {};
};

TEST_F(Fastprobe, OnlyTheNamedMembersAreNeighbors)
{
    AddNeighbor("n2");
    AddNeighbor("n9");
    Form();
    EXPECT_EQ(State("n2"), SL_FASTPROBE_UP);
    EXPECT_EQ(State("n3"), SL_FASTPROBE_NONE);
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_UP), 1u);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_up, 1u);
}

TEST_F(Fastprobe, PingsAreJitteredWithinInterval)
{
    AddNeighbor("n2");
    Form();
    std::set<uint64_t> gaps;
    uint64_t last = 0;
    for (auto &[at_ns, count] : Pings(10 * kS)) {
        EXPECT_EQ(count, 1u);
        if (last != 0)
            gaps.insert(at_ns - last);
        last = at_ns;
    }
    EXPECT_GE(gaps.size(), 7u);
    EXPECT_GT(*gaps.begin(), 7500 * kMs / 1000);
    EXPECT_LE(*gaps.rbegin(), 10 * kMs);
}

TEST_F(Fastprobe, PingsToDifferentNeighborsCoincideOnlySometimes)
{
    AddNeighbor("n2");
    AddNeighbor("n3");
    Form();
    size_t separate = 0, together = 0;
    for (auto &[at_ns, count] : Pings(10 * kS))
        (count == 1 ? separate : together)++;
    EXPECT_GT(together, 20u);
    EXPECT_GT(separate, 20 * together / 2);
}

TEST_F(Fastprobe, CrashIsDetectedAfterThreeIntervals)
{
    AddNeighbor("n2");
    AddNeighbor("n3");
    Form();
    for (int round = 0; round < 20; round++) {
        cluster.run((uint64_t)round * kMs / 2);
        cluster.kill(2);
        uint64_t took_ns = RunUntilState("n2", SL_FASTPROBE_DOWN);
        EXPECT_GE(took_ns, 20 * kMs);
        EXPECT_LE(took_ns, 35 * kMs);
        EXPECT_EQ(State("n3"), SL_FASTPROBE_UP);
        cluster.wall_s += 100;
        cluster.start(2, {1});
        RunUntilState("n2", SL_FASTPROBE_UP, 30 * kS);
        cluster.run(1 * kS);
    }
}

TEST_F(Fastprobe, NeighborThatNeverRepliedIsDownButNotSuspected)
{
    AddNeighbor("n2");
    Form();
    cluster.kill(1);
    cluster.reachable = [](int from, int to) { return from != 2 || to != 1; };
    cluster.wall_s += 100;
    cluster.start(1, {3});
    EXPECT_TRUE(cluster.run_until([&] { return State("n2") != SL_FASTPROBE_NONE; }, 10 * kS));
    EXPECT_EQ(State("n2"), SL_FASTPROBE_STARTING);
    cluster.run(3100 * kMs);
    EXPECT_EQ(State("n2"), SL_FASTPROBE_DOWN);
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_ALIVE);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_LE(RunUntilState("n2", SL_FASTPROBE_UP), 1200 * kMs) << "it gets a PING a second";
}

// A routing daemon must learn of a failed path even if others still reach the member.
TEST_F(Fastprobe, PathFailureMarksNeighborDownButNotOrdinaryMember)
{
    auto is_up = [this](const std::string &name) {
        return sl_engine_member_is_up(cluster.node(1).engine, cluster.node(1).id_of(name));
    };
    AddNeighbor("n2");
    Form();
    EXPECT_TRUE(is_up("n2") && is_up("n3"));
    EXPECT_FALSE(is_up("n9")) << "not known";
    cluster.reachable = [](int from, int to) { return from != 1 || (to != 2 && to != 3); };
    cluster.run(100 * kMs);
    EXPECT_FALSE(is_up("n2"));
    EXPECT_TRUE(is_up("n3"));
    cluster.reachable = [](int, int) { return true; };
    cluster.kill(3);
    EXPECT_TRUE(cluster.run_until([&] { return !is_up("n3"); }, 30 * kS));
    EXPECT_EQ(cluster.node(1).status_of("n3"), SL_DEAD);
}

TEST_F(Fastprobe, DownNeighborIsProbedSlowlyUntilItReplies)
{
    AddNeighbor("n2");
    Form();
    cluster.reachable = [](int from, int to) { return from + to != 3; };
    cluster.run(2 * kS);
    EXPECT_LE(Pings(10 * kS).size(), 67u);
    ASSERT_EQ(cluster.node(1).status_of("n2"), SL_ALIVE);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_LE(RunUntilState("n2", SL_FASTPROBE_UP), 230 * kMs);
    EXPECT_GE(Pings(1 * kS).size(), 100u);
}

TEST_F(Fastprobe, ShortOutageDoesNotDelayRecovery)
{
    AddNeighbor("n2");
    Form();
    cluster.reachable = [](int from, int to) { return from + to != 3; };
    cluster.run(100 * kMs);
    ASSERT_EQ(State("n2"), SL_FASTPROBE_DOWN);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_LE(RunUntilState("n2", SL_FASTPROBE_UP), 40 * kMs);
}

TEST_F(Fastprobe, RecoversAsDegradedWhenRttExceedsDetectionTime)
{
    AddNeighbor("n2");
    Form();
    cluster.delay_ns = 25 * kMs;
    RunUntilState("n2", SL_FASTPROBE_DOWN);
    cluster.run(10 * kS);
    EXPECT_EQ(State("n2"), SL_FASTPROBE_DEGRADED) << "slower than usual";
}

TEST_F(Fastprobe, BriefLocalOutageCausesNoSuspicion)
{
    for (const char *name : {"n2", "n3", "n4"})
        AddNeighbor(name);
    Form();
    for (int i = 0; i < 50; i++) {
        cluster.reachable = [](int from, int to) { return from != 1 && to != 1; };
        cluster.run(40 * kMs);
        cluster.reachable = [](int, int) { return true; };
        cluster.run(500 * kMs + (uint64_t)i * 200000);
    }
    EXPECT_GT(Events(SL_EVENT_NEIGHBOR_DOWN), 0u);
    EXPECT_EQ(Events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

TEST_F(Fastprobe, CrashedNeighborIsSuspectedImmediately)
{
    AddNeighbor("n2");
    AddNeighbor("n3");
    Form();
    cluster.kill(2);
    RunUntilState("n2", SL_FASTPROBE_DOWN);
    cluster.run(1 * kMs);
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_SUSPECT);
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n2", SL_DEAD); }, 5 * kS));
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DOWN, "n2"), 1u);
}

TEST_F(Fastprobe, PauseOfTwoIntervalsCausesNoFlap)
{
    AddNeighbor("n2");
    Form();
    cluster.run(10 * kS);
    for (int i = 0; i < 100; i++) {
        cluster.pause(2);
        cluster.run(20 * kMs);
        cluster.resume(2);
        cluster.run(30 * kMs + (uint64_t)i * 100000);
    }
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DOWN), 0u);
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DEGRADED), 0u);
}

TEST_F(Fastprobe, NeighborThatPausesForLessThanMaxPauseIsNotDeclaredDead)
{
    AddNeighbor("n2");
    AddNeighbor("n3");
    Form();
    for (int i = 0; i < 10; i++) {
        cluster.pause(2);
        cluster.run(cluster.node(1).config.max_pause_ns);
        EXPECT_EQ(State("n2"), SL_FASTPROBE_DOWN);
        cluster.resume(2);
        cluster.run(15 * kS);
        EXPECT_EQ(State("n2"), SL_FASTPROBE_UP);
    }
    for (auto &[number, n] : cluster.nodes)
        EXPECT_EQ(n->count_events(SL_EVENT_MEMBER_DEAD), 0u) << number;
}

TEST_F(Fastprobe, LocalStallCausesNoFlap)
{
    AddNeighbor("n2");
    AddNeighbor("n3");
    Form();
    for (uint64_t pause_ms : {5, 15, 30, 60, 300, 1000}) {
        for (int i = 0; i < 10; i++) {
            cluster.pause(1);
            cluster.run(pause_ms * kMs);
            cluster.resume(1);
            cluster.run(50 * kMs + (uint64_t)i * 700000);
        }
    }
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DOWN), 0u);
}

TEST_F(Fastprobe, RxOverflowDefersDetectionForBoundedTime)
{
    AddNeighbor("n2");
    Form();
    cluster.reachable = [](int from, int to) { return from != 2 || to != 1; };
    auto lose = [&] {
        cluster.run(20 * kMs);
        sl_engine_report_stall(cluster.node(1).engine, cluster.now(), SL_STALL_RX_OVERFLOW,
                               20 * kMs);
        cluster.node(1).step(nullptr);
    };
    for (int i = 0; i < 5; i++)
        lose();
    EXPECT_EQ(State("n2"), SL_FASTPROBE_UP);
    for (int i = 0; i < 50; i++)
        lose();
    EXPECT_EQ(State("n2"), SL_FASTPROBE_DOWN);
}

TEST_F(Fastprobe, SingleAckDoesNotBringNeighborUp)
{
    AddNeighbor("n2");
    Form();
    for (int i = 0; i < 20; i++) {
        cluster.reachable = [](int from, int to) { return from + to != 3; };
        cluster.run(200 * kMs + (uint64_t)i * kMs / 2);
        EXPECT_EQ(State("n2"), SL_FASTPROBE_DOWN);
        cluster.reachable = [](int, int) { return true; };
        cluster.run(9 * kMs);
    }
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_UP), 1u) << "at the start";
}

TEST_F(Fastprobe, FlappingNeighborIsDamped)
{
    AddNeighbor("n2");
    Form();
    uint64_t last_ns = 0;
    for (int i = 0; i < 6; i++) {
        cluster.pause(2);
        RunUntilState("n2", SL_FASTPROBE_DOWN);
        cluster.resume(2);
        uint64_t took_ns = RunUntilState("n2", SL_FASTPROBE_UP);
        EXPECT_GT(took_ns, i == 0 ? 0 : last_ns * 3 / 2);
        last_ns = took_ns;
    }
    cluster.run(600 * kS);
    cluster.pause(2);
    RunUntilState("n2", SL_FASTPROBE_DOWN);
    cluster.resume(2);
    EXPECT_LT(RunUntilState("n2", SL_FASTPROBE_UP), 100 * kMs);
}

TEST_F(Fastprobe, RandomLossIsReportedAsDegradedNotDown)
{
    AddNeighbor("n2");
    Form();
    cluster.loss_percent = 2;
    cluster.run(120 * kS);
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DOWN), 0u);
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DEGRADED), 1u);
    EXPECT_EQ(State("n2"), SL_FASTPROBE_DEGRADED);
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_ALIVE);
    cluster.loss_percent = 0;
    EXPECT_LE(RunUntilState("n2", SL_FASTPROBE_UP, 60 * kS), 40 * kS);
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_OK), 1u);
}

TEST_F(Fastprobe, PathThatBecomesSlowIsReportedWithinASecond)
{
    AddNeighbor("n2");
    Form();
    cluster.run(10 * kS);
    cluster.delay_ns = 4 * kMs;
    EXPECT_LE(RunUntilState("n2", SL_FASTPROBE_DEGRADED), 1 * kS);
}

TEST_F(Fastprobe, SelectsNeighborsByZoneAndTag)
{
    fastprobe_.same_zone = 1;
    strcpy(fastprobe_.tag, "role=router");
    Form();
    EXPECT_EQ(State("n2"), SL_FASTPROBE_UP);
    EXPECT_EQ(State("n3"), SL_FASTPROBE_UP);
    EXPECT_EQ(State("n4"), SL_FASTPROBE_NONE) << "in another zone";
    const char tags[] = "a=b\nrole=router";
    ASSERT_EQ(sl_tags_replace(cluster.node(4).engine, cluster.now(), tags, sizeof(tags) - 1), 0);
    cluster.node(4).step(nullptr);
    RunUntilState("n4", SL_FASTPROBE_UP);
    ASSERT_EQ(sl_tags_replace(cluster.node(4).engine, cluster.now(), tags, 3), 0);
    cluster.node(4).step(nullptr);
    RunUntilState("n4", SL_FASTPROBE_NONE);
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DOWN), 0u);
}

TEST_F(Fastprobe, ExpiredTagRemovesNeighbor)
{
    strcpy(fastprobe_.tag, "role=router");
    Form();
    const std::string text = "tag/rolerouter";
    struct sl_kv_write w = {};
    w.ttl_ns = 5 * kS;
    w.key_bytes = 8;
    w.value_bytes = 6;
    memcpy(w.bytes, text.data(), text.size());
    ASSERT_EQ(sl_kv_set(cluster.node(2).engine, cluster.now(), &w, sizeof(w)), 0);
    cluster.node(2).step(nullptr);
    RunUntilState("n2", SL_FASTPROBE_UP);
    RunUntilState("n2", SL_FASTPROBE_NONE);
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DOWN), 0u);
}

TEST_F(Fastprobe, LeaveRemovesNeighbor)
{
    AddNeighbor("n2");
    Form();
    ASSERT_EQ(sl_engine_leave(cluster.node(2).engine, cluster.now()), 0);
    cluster.node(2).step(nullptr);
    RunUntilState("n2", SL_FASTPROBE_NONE);
    EXPECT_EQ(Events(SL_EVENT_NEIGHBOR_DOWN), 1u);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_down, 0u);
}

TEST_F(Fastprobe, NeighborsBeyondBandwidthLimitWaitForFreeSlot)
{
    fastprobe_.same_zone = 1;
    cluster.configure = [this](sl_config &c) {
        c.fastprobe = strcmp(c.name, "n1") == 0 ? &fastprobe_ : nullptr;
        c.bandwidth_limit = c.join_bandwidth_limit =
            (uint32_t)sl_fastprobe_min_bandwidth(&fastprobe_, 2) + 1;
    };
    Form();
    EXPECT_EQ(cluster.node(1).stats().fastprobe_up, 2u);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_skipped, 1u);
    int first = State("n2") == SL_FASTPROBE_UP ? 2 : 3;
    ASSERT_EQ(sl_engine_leave(cluster.node(first).engine, cluster.now()), 0);
    cluster.node(first).step(nullptr);
    cluster.run(3 * kS);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_up, 2u);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_skipped, 0u);
}

// Its replacement may join before it is reaped.
TEST_F(Fastprobe, DeadNeighborFreesSlotForLiveMember)
{
    fastprobe_.same_zone = 1;
    cluster.configure = [this](sl_config &c) {
        c.fastprobe = strcmp(c.name, "n1") == 0 ? &fastprobe_ : nullptr;
        c.bandwidth_limit = c.join_bandwidth_limit =
            (uint32_t)sl_fastprobe_min_bandwidth(&fastprobe_, 2) + 1;
    };
    Form();
    ASSERT_EQ(cluster.node(1).stats().fastprobe_skipped, 1u);
    int first = State("n2") == SL_FASTPROBE_UP ? 2 : 3;
    cluster.kill(first);
    ASSERT_TRUE(cluster.run_until(
        [&] { return Events(SL_EVENT_MEMBER_DEAD, "n" + std::to_string(first)) == 1; }, 10 * kS));
    cluster.run(1 * kS);
    EXPECT_EQ(State("n" + std::to_string(first)), SL_FASTPROBE_NONE);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_up, 2u);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_skipped, 0u);
}

// The slot is freed a second time after the scan has passed the waiting members.
TEST_F(Fastprobe, SlotFreedDuringScanIsReassigned)
{
    fastprobe_.same_zone = 1;
    cluster.configure = [this](sl_config &c) {
        c.fastprobe = strcmp(c.name, "n1") == 0 ? &fastprobe_ : nullptr;
        c.bandwidth_limit = c.join_bandwidth_limit =
            (uint32_t)sl_fastprobe_min_bandwidth(&fastprobe_, 1) + 1;
    };
    Form();
    ASSERT_EQ(cluster.node(1).stats().fastprobe_skipped, 2u);
    auto leave = [&] {
        int chosen = 2;
        while (State("n" + std::to_string(chosen)) == SL_FASTPROBE_NONE)
            chosen++;
        ASSERT_LE(chosen, 4);
        ASSERT_EQ(sl_engine_leave(cluster.node(chosen).engine, cluster.now()), 0);
        cluster.node(chosen).step(nullptr);
        std::string name = "n" + std::to_string(chosen);
        ASSERT_TRUE(cluster.run_until([&] { return State(name) == SL_FASTPROBE_NONE; }, kS));
    };
    leave();
    cluster.run(15 * kMs);
    leave();
    cluster.run(3 * kS);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_up, 1u);
    EXPECT_EQ(cluster.node(1).stats().fastprobe_skipped, 0u);
}

TEST_F(Fastprobe, InsufficientBandwidthLimitIsRejected)
{
    sl_config config;
    char errbuf[256];
    ASSERT_EQ(sl_profile_load(&config, "lan"), 0);
    strcpy(config.cluster_name, "test");
    strcpy(config.name, "n1");
    config.v4 = Cluster::address_of(1);
    config.fastprobe = &fastprobe_;
    AddNeighbor("n2");
    AddNeighbor("n3");
    EXPECT_NE(sl_config_check(&config, errbuf, sizeof(errbuf)), 0);
    EXPECT_STREQ(
        errbuf, "bandwidth_limit is 100000, must be at least 351085: probing 2 neighbors every "
                "10ms uses 87771 bytes per second, and probes may use only a quarter of the limit");
    config.bandwidth_limit = config.join_bandwidth_limit = 351085;
    EXPECT_EQ(sl_config_check(&config, errbuf, sizeof(errbuf)), 0) << errbuf;
    fastprobe_.lanes = 2;
    EXPECT_EQ(sl_config_check(&config, errbuf, sizeof(errbuf)), 0) << errbuf;
    fastprobe_.lanes = 4; // each gets a quarter of the limit, and one may get all PINGs
    EXPECT_NE(sl_config_check(&config, errbuf, sizeof(errbuf)), 0);
    EXPECT_STREQ(errbuf,
                 "bandwidth_limit is 351085, must be at least 702171: probing 2 neighbors every "
                 "10ms uses 87771 bytes per second, and a single worker, which gets only 1/4 of "
                 "the limit, may receive all probes");
}

} // namespace
