// SPDX-License-Identifier: BSD-3-Clause
// A death reported only by its accuser is treated as a suspicion for a bounded time.
#include <algorithm>
#include <random>

#include "tests/unit/gossip/detect/probe_fixture.h"

namespace
{

class UnconfirmedDeath : public ProbeFixture
{
  protected:
    void SetUp() override
    {
        m.acks = true;
        Start();
    }

    uint64_t Word(sl_status status, uint32_t refutations = 0)
    {
        return sl_word(1000, refutations, status);
    }

    void Accuse(Puppet &accuser, sl_status status)
    {
        accuser.gossip(node(), {m.accusation("m", Word(status), accuser.name)});
    }

    size_t Deaths()
    {
        return node().count_events(SL_EVENT_MEMBER_DEAD, "m");
    }
};

TEST_F(UnconfirmedDeath, StartsAsRefutableSuspicion)
{
    Accuse(helpers[0], SL_DEAD);
    EXPECT_TRUE(Suspected());
    cluster.run(100 * kMs);
    m.gossip(node(), {m.alive("m", Word(SL_ALIVE, 1), 50)});
    cluster.run(10 * kS);
    EXPECT_EQ(node().status_of("m"), SL_ALIVE);
    EXPECT_EQ(Deaths(), 0u);
}

TEST_F(UnconfirmedDeath, RefutedDeathDoesNotAffectLaterSuspicion)
{
    Accuse(helpers[0], SL_DEAD);
    m.gossip(node(), {m.alive("m", Word(SL_ALIVE, 1), 50)});
    helpers[1].gossip(node(), {m.accusation("m", Word(SL_SUSPECT, 1), "h2")});
    cluster.run(node().config.suspicion_max_ns);
    EXPECT_TRUE(Suspected());
}

TEST_F(UnconfirmedDeath, IsAppliedAfterMinimumSuspicionTimeout)
{
    Accuse(helpers[0], SL_DEAD);
    cluster.run(node().config.suspicion_min_ns - kMs);
    EXPECT_TRUE(Suspected()) << "it answers, but does not refute";
    cluster.run(2 * kMs);
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
    EXPECT_EQ(node().stats().deaths_declared, 0u);
}

TEST_F(UnconfirmedDeath, AccusedMemberIsPingedImmediately)
{
    Accuse(helpers[0], SL_DEAD);
    node().step(nullptr);
    cluster.run(kMs);
    ASSERT_NE(FirstPingNumber(), 0u);
    auto pings = [&] {
        return std::count_if(m.received.begin(), m.received.end(),
                             [](const sl_header &h) { return h.type == SL_FRAME_PING; });
    };
    auto pings_before = pings();
    Accuse(helpers[0], SL_DEAD);
    cluster.run(kMs);
    EXPECT_EQ(pings(), pings_before) << "and not again for a word that was received before";
}

TEST_F(UnconfirmedDeath, SecondAccuserShortensDelayToDisseminationTime)
{
    Accuse(helpers[0], SL_DEAD);
    Accuse(helpers[1], SL_SUSPECT);
    cluster.run(node().config.dissemination_ns - kMs);
    EXPECT_TRUE(Suspected());
    cluster.run(2 * kMs);
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
}

TEST_F(UnconfirmedDeath, IsAppliedImmediatelyAfterLongSuspicion)
{
    Accuse(helpers[0], SL_SUSPECT);
    cluster.run(node().config.suspicion_min_ns);
    ASSERT_TRUE(Suspected());
    Accuse(helpers[0], SL_DEAD);
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
}

TEST_F(UnconfirmedDeath, WaitsForSuspicionTimeoutIfSuspectAndDeadComeFromSameAccuser)
{
    Accuse(helpers[0], SL_SUSPECT);
    cluster.run(node().config.dissemination_ns);
    Accuse(helpers[0], SL_DEAD);
    EXPECT_TRUE(Suspected());
    cluster.run(node().config.suspicion_min_ns - node().config.dissemination_ns + kMs);
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
}

TEST_F(UnconfirmedDeath, DeathRelayedByThirdNodeIsAppliedAfterDisseminationTime)
{
    helpers[1].gossip(node(), {m.accusation("m", Word(SL_DEAD), "h1")});
    cluster.run(node().config.dissemination_ns - kMs);
    EXPECT_TRUE(Suspected());
    cluster.run(2 * kMs);
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
}

TEST_F(UnconfirmedDeath, DeathOfSuspectRelayedByThirdNodeIsAppliedImmediately)
{
    Accuse(helpers[0], SL_SUSPECT);
    cluster.run(node().config.dissemination_ns);
    helpers[1].gossip(node(), {m.accusation("m", Word(SL_DEAD), "h1")});
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
}

// A node that sends but does not receive accuses all others.
TEST_F(UnconfirmedDeath, DepartedAccuserCannotKillResponsiveMember)
{
    Accuse(helpers[0], SL_DEAD);
    helpers[1].gossip(node(), {m.accusation("m", Word(SL_DEAD), "h1")});
    helpers[1].gossip(node(), {m.left("h1", Word(SL_LEFT))});
    cluster.run(node().config.suspicion_max_ns / 2);
    EXPECT_EQ(node().stats().probes, 1u) << "nobody asks at once because of that";
    cluster.run(20 * node().config.suspicion_max_ns);
    EXPECT_TRUE(Suspected()) << "it answers, but does not refute";
    EXPECT_EQ(Deaths(), 0u);
    EXPECT_GT(node().stats().probes, 1u);
}

// The accuser may have been unable to receive when it made the accusation.
TEST_F(UnconfirmedDeath, AccusationByMemberThatLeftStaysInvalidAfterItRejoins)
{
    helpers[1].gossip(node(), {m.left("h1", Word(SL_LEFT))});
    Accuse(helpers[0], SL_DEAD);
    cluster.run(node().config.suspicion_min_ns);
    helpers[0].gossip(node(), {m.alive("h1", Word(SL_ALIVE, 1), 51)});
    cluster.run(20 * node().config.suspicion_max_ns);
    EXPECT_TRUE(Suspected()) << "it answers, but does not refute";
    EXPECT_EQ(Deaths(), 0u);
}

TEST_F(UnconfirmedDeath, AccusationIsInvalidatedWhenAccuserLeavesAndRejoins)
{
    Accuse(helpers[0], SL_DEAD);
    helpers[1].gossip(node(), {m.left("h1", Word(SL_LEFT))});
    helpers[0].gossip(node(), {m.alive("h1", Word(SL_ALIVE, 1), 51)});
    cluster.run(node().config.suspicion_min_ns + kMs);
    EXPECT_TRUE(Suspected());
    Accuse(helpers[0], SL_DEAD);
    EXPECT_EQ(node().status_of("m"), SL_DEAD) << "an accusation made after the rejoin is valid";
}

TEST_F(UnconfirmedDeath, UnresponsiveMemberDiesEvenIfAccuserLeft)
{
    Accuse(helpers[0], SL_DEAD);
    helpers[1].gossip(node(), {m.left("h1", Word(SL_LEFT))});
    m.acks = false;
    helpers[1].nacks = helpers[2].nacks = true; // so that only m is unresponsive
    cluster.run(node().config.suspicion_max_ns / 2);
    EXPECT_TRUE(Suspected());
    cluster.run(2 * node().config.suspicion_max_ns);
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
    EXPECT_EQ(node().stats().deaths_declared, 1u);
}

TEST_F(UnconfirmedDeath, DepartureOfAccuserTriggersOneFinalProbe)
{
    engine().config.suspicion_max_ns = 2 * engine().config.suspicion_min_ns;
    Accuse(helpers[0], SL_DEAD);
    helpers[1].gossip(node(), {m.left("h1", Word(SL_LEFT))});
    m.acks = false;
    engine().config.dissemination_ns = 0;
    engine().config.probe_helper_wait_ns = 100 * kS; // a final probe longer than any suspicion
    cluster.run(2 * engine().config.suspicion_max_ns);
    EXPECT_TRUE(Suspected());
    EXPECT_EQ(node().stats().probes, 2u);
}

TEST_F(UnconfirmedDeath, NewerDeathOfAlreadyDeadMemberIsAppliedImmediately)
{
    Accuse(helpers[0], SL_DEAD);
    cluster.run(node().config.suspicion_min_ns);
    ASSERT_EQ(node().status_of("m"), SL_DEAD);
    helpers[0].gossip(node(), {m.accusation("m", sl_word(2000, 0, SL_DEAD), "h1")});
    EXPECT_EQ(node().word_of("m"), sl_word(2000, 0, SL_DEAD));
}

TEST_F(UnconfirmedDeath, IsPostponedByLocalStall)
{
    Accuse(helpers[0], SL_DEAD);
    cluster.run(100 * kMs);
    sl_engine_report_stall(&engine(), cluster.now(), SL_STALL_MISSED_POLLS, kS);
    node().step(nullptr);
    cluster.run(node().config.suspicion_min_ns - kMs);
    EXPECT_TRUE(Suspected()) << "the refutation may wait in a queue";
    cluster.run(2 * kMs);
    EXPECT_EQ(node().status_of("m"), SL_DEAD);
}

TEST_F(UnconfirmedDeath, DeathOfLaterGenerationReplacesPendingDeathAndRestartsTimer)
{
    Accuse(helpers[0], SL_DEAD);
    uint64_t later = sl_word(2000, 0, SL_DEAD);
    cluster.run(node().config.suspicion_min_ns / 2);
    helpers[0].gossip(node(), {m.accusation("m", later, "h1")});
    cluster.run(node().config.suspicion_min_ns - kMs);
    EXPECT_TRUE(Suspected());
    cluster.run(2 * kMs);
    EXPECT_EQ(node().word_of("m"), later);
}

// If the table of pending deaths is full, the death is applied immediately instead of lost.
TEST(UnconfirmedDeathTableFull, DeathIsAppliedWithoutWaitingForConfirmation)
{
    Cluster cluster;
    cluster.configure = [](sl_config &c) {
        c.max_suspicions = 4;
        c.probe_period_ns = 3600 * kS;
    };
    ClusterNode &node = cluster.start(1, {1});
    Puppet accuser(cluster, 60, "accuser");
    accuser.introduce(node);
    for (int i = 0; i < 5; i++) {
        std::string name = "m" + std::to_string(i);
        accuser.gossip(node, {accuser.alive(name, sl_word(1000, 0, SL_ALIVE), 70 + i)});
        accuser.gossip(node, {accuser.accusation(name, sl_word(1000, 0, SL_DEAD), "accuser")});
    }
    EXPECT_EQ(node.status_of("m3"), SL_SUSPECT);
    EXPECT_EQ(node.status_of("m4"), SL_DEAD);
}

// Nodes that receive the same accusations in different orders agree once the delay has elapsed.
TEST(UnconfirmedDeathMerge, ConvergesInAnyOrder)
{
    std::mt19937_64 random(5);
    for (int trial = 0; trial < 100; trial++) {
        Cluster cluster("lan", (uint64_t)trial);
        cluster.configure = [](sl_config &c) { c.probe_period_ns = 3600 * kS; };
        Puppet m(cluster, 50, "m"), accusers[] = {{cluster, 51, "a"}, {cluster, 52, "b"}};
        m.acks = true;
        std::vector<std::pair<Puppet *, uint64_t>> history;
        for (int i = 0; i < 6; i++)
            history.push_back(
                {&accusers[random() % 2],
                 sl_word(1000, (uint32_t)(random() % 3), random() % 2 ? SL_SUSPECT : SL_DEAD)});
        history.push_back({&m, sl_word(1000, 1, SL_ALIVE)});
        uint64_t words[2];
        for (int side = 0; side < 2; side++) {
            ClusterNode &node = cluster.start(1 + side, {1 + side});
            for (Puppet *p : {&m, &accusers[0], &accusers[1]})
                p->introduce(node);
            std::shuffle(history.begin(), history.end(), random);
            for (auto &[sender, word] : history) {
                if (sender == &m)
                    m.gossip(node, {m.alive("m", word, 50)});
                else
                    sender->gossip(node, {m.accusation("m", word, sender->name)});
                cluster.run(random() % (200 * kMs));
            }
            cluster.run(node.config.suspicion_min_ns);
            words[side] = node.word_of("m");
        }
        ASSERT_EQ(words[0], words[1]) << "trial " << trial;
    }
}

} // namespace
