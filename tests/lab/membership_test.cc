/* SPDX-License-Identifier: BSD-3-Clause */
#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <set>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
/* Allows for the delays of a loaded machine; deaths still take less than two seconds. */
const Flags RELAXED_TIMING = {"--protocol.max_pause=500ms"};

class Membership : public LabTest
{
  protected:
    Cluster start_five_nodes(const Flags &flags = RELAXED_TIMING)
    {
        build(5);
        Cluster cluster = start_cluster(net(), 5, flags);
        EXPECT_TRUE(formed(cluster));
        return cluster;
    }
};

size_t find_index(const std::vector<std::string> &types, const std::string &type)
{
    return (size_t)(std::find(types.begin(), types.end(), type) - types.begin());
}

/* Each node is the only seed of the other, so both stay in the joining phase for 5 s. */
TEST_F(Membership, JoiningNodeReportsNoPeerAsUp)
{
    build(2);
    Node first(net(), 1), second(net(), 2);
    first.start({"--join.seeds=10.77.0.2"});
    // A member that is known before the join begins stays up.
    ASSERT_TRUE(await("n1 is joining", [&] { return first.phase() == "joining"; }));
    second.start({"--join.seeds=10.77.0.1"});
    ASSERT_TRUE(await("n1 knows n2", [&] { return first.status_of("n2") == "alive"; }));
    const std::string members = first.run_cli({"members", "--json"})->out();
    const std::string info = first.run_cli({"info", "--json"})->out();
    if (first.phase() != "joining")
        GTEST_SKIP() << "the nodes wait 5 s for each other, and this machine took longer to ask";
    EXPECT_NE(members.find("\"up\": false"), std::string::npos) << members;
    EXPECT_NE(info.find("\"up\": 1,"), std::string::npos) << info;
}

TEST_F(Membership, FiveNodesFormClusterFromOneSeed)
{
    Cluster cluster = start_five_nodes();
    for (const auto &node : cluster) {
        EXPECT_EQ(node->phase(), "member");
        for (const auto &[name, member] : node->members())
            EXPECT_EQ(member.address, "10.77.0." + name.substr(1) + ":7947");
    }
}

TEST_F(Membership, CrashedNodeIsDeclaredDeadAndRejoinsWithHigherIncarnation)
{
    Cluster cluster = start_five_nodes({LONG_MAX_PAUSE});
    Node &victim = *cluster[3];
    Incarnation before = cluster[0]->incarnation_of(victim.name);
    unsigned suspecting = 0;
    victim.crash();
    for (const auto &node : cluster) {
        if (node.get() == &victim)
            continue;
        EXPECT_TRUE(await(node->name + " says dead",
                          [&] { return node->status_of(victim.name) == "dead"; }));
        EXPECT_TRUE(node->await_event("dead", victim.name));
        auto types = node->events_about(victim.name);
        size_t suspect = find_index(types, "suspect"), dead = find_index(types, "dead");
        suspecting += suspect < dead;
        EXPECT_LT(dead, types.size()) << node->name;
        EXPECT_TRUE(suspect < dead || suspect == types.size()) << node->name;
    }
    EXPECT_GE(suspecting, 1u) << "a suspicion must precede the death";
    victim.expect_nothing_left();
    victim.start({LONG_MAX_PAUSE});
    EXPECT_TRUE(formed(cluster));
    for (const auto &node : cluster)
        EXPECT_GT(node->incarnation_of(victim.name), before) << node->name;
}

TEST_F(Membership, RemovedNodeDisappearsEverywhereAndCanRejoin)
{
    build(3);
    Cluster cluster = start_cluster(net(), 3, RELAXED_TIMING);
    ASSERT_TRUE(formed(cluster));
    Node &victim = *cluster[2];
    auto early = cluster[1]->run_cli({"remove", victim.name});
    EXPECT_EQ(early->wait_exit(), 1);
    EXPECT_NE(early->err().find("is still alive"), std::string::npos);
    victim.crash();
    for (int i : {0, 1})
        ASSERT_TRUE(await(cluster[i]->name + " says dead",
                          [&] { return cluster[i]->status_of(victim.name) == "dead"; }));
    auto removal = cluster[1]->run_cli({"remove", victim.name});
    EXPECT_EQ(removal->wait_exit(), 0) << removal->err();
    for (int i : {0, 1}) {
        EXPECT_TRUE(await(cluster[i]->name + " shows it no more",
                          [&] { return cluster[i]->members().count(victim.name) == 0; }));
        auto reply = cluster[i]->run_cli({"members", "--status", "removed"});
        EXPECT_EQ(reply->wait_exit(), 0) << reply->err();
        EXPECT_NE(reply->out().find(victim.name), std::string::npos) << reply->out();
        EXPECT_NE(reply->out().find(cluster[1]->name), std::string::npos) << "who removed it";
    }
    victim.expect_nothing_left();
    victim.start(RELAXED_TIMING);
    EXPECT_TRUE(formed(cluster));
}

TEST_F(Membership, LeavingNodeIsNeverDeclaredDead)
{
    Cluster cluster = start_five_nodes({LONG_MAX_PAUSE});
    Node &leaver = *cluster[4];
    auto leave = leaver.run_cli({"leave"});
    EXPECT_EQ(leave->wait_exit(), 0) << leave->err();
    leaver.expect_clean_exit();
    for (const auto &node : cluster) {
        if (node.get() == &leaver)
            continue;
        EXPECT_TRUE(await(node->name + " says left",
                          [&] { return node->status_of(leaver.name) == "left"; }));
        EXPECT_FALSE(node->reported("dead", leaver.name)) << node->name;
    }
}

TEST_F(Membership, RestartWithoutSeedsRejoinsAfterStopButNotAfterLeave)
{
    Cluster cluster = start_five_nodes();
    Node &node = *cluster[4];
    Flags no_seeds = RELAXED_TIMING;
    no_seeds.push_back("--join.seeds=");
    ASSERT_TRUE(await("n5 has saved members", [&] {
        return !net().bash("grep -s '^member ' \"$RUN\"/*.n5.saved || :").empty();
    }));
    node.process().signal(SIGTERM);
    node.expect_clean_exit();
    node.start(no_seeds);
    ASSERT_TRUE(formed(cluster));

    EXPECT_EQ(node.run_cli({"leave"})->wait_exit(), 0);
    node.expect_clean_exit();
    for (size_t i = 0; i < 4; i++)
        ASSERT_TRUE(await("n5 has left", [&] { return cluster[i]->status_of("n5") == "left"; }));
    node.start(no_seeds);
    ASSERT_TRUE(await("n5 is ready", [&] { return node.phase() == "member"; }));
    EXPECT_TRUE(node.alive({"n5"}));
}

TEST_F(Membership, RestartWithoutSeedsStaysOutAfterLeaveThatNobodyReceived)
{
    Cluster cluster = start_five_nodes();
    Node &node = *cluster[4];
    Flags no_seeds = RELAXED_TIMING;
    no_seeds.push_back("--join.seeds=");
    net().bash("lab_isolate 5");
    node.run_cli({"leave"})->wait_exit();
    node.expect_clean_exit();
    net().bash("lab_heal 5");
    node.start(no_seeds);
    ASSERT_TRUE(await("n5 ignores probes", [&] { return node.dropped("LEFT_CLUSTER") > 3; }));
    EXPECT_TRUE(await("n5 is dead", [&] { return cluster[0]->status_of("n5") == "dead"; }));
    EXPECT_TRUE(node.alive({"n5"}));
}

class NetworkPartition : public Membership, public testing::WithParamInterface<std::set<int>>
{
};

TEST_P(NetworkPartition, SidesDeclareEachOtherDeadAndRejoinAfterHeal)
{
    Cluster cluster = start_five_nodes();
    for (int node : GetParam())
        net().bash("lab_isolate " + std::to_string(node));
    /* The isolated nodes cannot reach each other either. */
    for (int a = 1; a <= 5; a++)
        for (int b = 1; b <= 5; b++) {
            bool apart = a != b && (GetParam().count(a) || GetParam().count(b));
            Node &viewer = *cluster[(size_t)a - 1];
            std::string name = cluster[(size_t)b - 1]->name, status = apart ? "dead" : "alive";
            EXPECT_TRUE(await(viewer.name + " says that " + name + " is " + status,
                              [&] { return viewer.status_of(name) == status; }));
        }
    for (int node : GetParam())
        net().bash("lab_heal " + std::to_string(node));
    EXPECT_TRUE(formed(cluster));
}

INSTANTIATE_TEST_SUITE_P(Of, NetworkPartition,
                         testing::Values(std::set<int>{3}, std::set<int>{4, 5}),
                         [](const auto &instance) {
                             return instance.param.size() == 1 ? std::string("OneNode")
                                                               : std::string("TwoNodes");
                         });

TEST_F(Membership, ShortPausesCauseNoDeaths)
{
    Cluster cluster = start_five_nodes({LONG_MAX_PAUSE});
    for (const auto &node : cluster) {
        node->process().signal(SIGSTOP);
        poll(nullptr, 0, 900);
        node->process().signal(SIGCONT);
    }
    EXPECT_TRUE(formed(cluster));
    for (const auto &node : cluster)
        for (const auto &other : cluster)
            EXPECT_FALSE(node->reported("dead", other->name))
                << node->name << " of " << other->name;
}

TEST_F(Membership, PausedNodeRefutesSuspicion)
{
    build(3);
    Cluster cluster = start_cluster(net(), 3, {"--protocol.max_pause=5s"});
    ASSERT_TRUE(formed(cluster));
    Node &paused = *cluster[2];
    Incarnation before = cluster[0]->incarnation_of(paused.name);
    paused.process().signal(SIGSTOP);
    bool suspected = (bool)await("n1 suspects n3",
                                 [&] { return cluster[0]->status_of(paused.name) == "suspect"; });
    paused.process().signal(SIGCONT);
    EXPECT_TRUE(suspected);
    EXPECT_TRUE(formed(cluster));
    EXPECT_GT(cluster[0]->incarnation_of(paused.name), before);
    EXPECT_FALSE(cluster[0]->reported("dead", paused.name));
}

/* The observer uses kernel sockets in the first round, and a polled port in the second. */
TEST_F(Membership, StalledNodeStaysSuspectUntilItIsKilled)
{
    build(4);
    for (int first : {1, 3}) {
        const Flags flags = {"--cluster.profile=lan", "--protocol.stalled_process_timeout=60s",
                             "--join.seeds=10.77.0." + std::to_string(first)};
        Node observer(net(), first, first == 1 ? "udp" : "af_packet"),
            victim(net(), first + 1, "udp");
        observer.start(flags);
        ASSERT_TRUE(await("the seed is ready", [&] { return observer.phase() == "member"; }));
        victim.start(flags);
        ASSERT_TRUE(await("the victim replies", [&] { return observer.probes_answered() >= 3; }));
        victim.process().signal(SIGSTOP);
        EXPECT_TRUE(observer.await_event("suspect", victim.name));
        poll(nullptr, 0, 1500); /* longer than the suspicion timeout */
        EXPECT_EQ(observer.status_of(victim.name), "suspect");
        victim.crash();
        EXPECT_TRUE(observer.await_event("dead", victim.name));
    }
}

TEST_F(Membership, NodeWithDuplicateNameWaitsUntilFirstStops)
{
    build(3);
    Cluster cluster = start_cluster(net(), 2, {LONG_MAX_PAUSE});
    ASSERT_TRUE(formed(cluster));
    long long started = cluster[0]->incarnation_of("n1").first;
    Node later(net(), 3);
    later.start({"--node.name=n1", "--join.seeds=10.77.0.2"});
    EXPECT_TRUE(await("it gives way", [&] {
        return later.process().err().find("the name 'n1' is already in use") != std::string::npos;
    }));
    EXPECT_TRUE(formed(cluster));
    EXPECT_EQ(cluster[0]->incarnation_of("n1").first, started);
    EXPECT_EQ(cluster[1]->members()["n1"].address, "10.77.0.1:7947");
    EXPECT_FALSE(cluster[1]->reported("dead", "n1"));
    cluster[0]->process().signal(SIGTERM);
    EXPECT_TRUE(await("it takes the name",
                      [&] { return cluster[1]->members()["n1"].address == "10.77.0.3:7947"; }));
}

/* Simulates containers behind a DNS service that lists only ready instances. */
TEST_F(Membership, SeparateClustersMergeOnceDnsListsAllSeeds)
{
    build(3);
    Cluster cluster;
    auto hosts_of = [](int number) { return run_dir() + "/hosts" + std::to_string(number); };
    for (int number : {1, 2, 3}) {
        std::string address = number == 3 ? "10.77.0.99" : "10.77.0." + std::to_string(number);
        std::ofstream(hosts_of(number)) << address << " seeds.lab\n";
        cluster.push_back(std::make_unique<Node>(net(), number));
        cluster.back()->start({"--join.seeds=seeds.lab"},
                              {"bash", "-c",
                               "mount --bind " + hosts_of(number) + " /etc/hosts && exec \"$@\"",
                               "bash"});
    }
    for (int number : {1, 2}) {
        Node &node = *cluster[(size_t)number - 1];
        ASSERT_TRUE(await("it begins a cluster", [&] { return node.phase() == "member"; }));
    }
    for (int number : {1, 2, 3})
        std::ofstream(hosts_of(number)) << "10.77.0.1 seeds.lab\n10.77.0.2 seeds.lab\n";
    EXPECT_TRUE(formed(cluster));
    for (int number : {1, 2, 3})
        std::remove(hosts_of(number).c_str());
}

/* Simulates containers that restart with new addresses. */
TEST_F(Membership, NodeThatLosesAllPeersResolvesSeedsAgain)
{
    build(3);
    auto seeds_are_at = [](const std::string &address) {
        std::ofstream(run_dir() + "/hosts") << address << " seeds.lab\n"; /* rewritten in place */
    };
    seeds_are_at("10.77.0.1");
    Node before(net(), 1), node(net(), 2), after(net(), 3);
    before.start();
    node.start(
        {"--join.seeds=seeds.lab"},
        {"bash", "-c", "mount --bind " + run_dir() + "/hosts /etc/hosts && exec \"$@\"", "bash"});
    ASSERT_TRUE(await("it joins", [&] { return node.phase() == "member"; }));
    before.crash();
    seeds_are_at("10.77.0.3");
    ASSERT_TRUE(await("it says that it is alone", [&] {
        auto info = node.run_cli({"info"});
        return info->wait_exit() == 0 && info->out().find("isolated since") != std::string::npos;
    }));
    after.start({"--join.seeds=10.77.0.3"});
    EXPECT_TRUE(await("it finds n3", [&] { return node.status_of("n3") == "alive"; }));
    std::remove((run_dir() + "/hosts").c_str());
}
} // namespace
} // namespace lab
