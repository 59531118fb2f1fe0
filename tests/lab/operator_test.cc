/* SPDX-License-Identifier: BSD-3-Clause */
/* Actions of operators and other programs on a running node. */
#include <signal.h>

#include <filesystem>
#include <fstream>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
class Operator : public LabTest
{
  protected:
    void prepare() override
    {
        build(3);
    }

    static testing::AssertionResult is_member(const Node &node)
    {
        return await(node.name + " is a member", [&] { return node.phase() == "member"; });
    }
};

TEST_F(Operator, HookKeepsNexthopGroupInSyncWithMembers)
{
    const std::string example = std::string(SL_SOURCE_ROOT) + "/scripts/examples/hooks/next-hops";
    Cluster cluster;
    for (int i = 1; i <= 3; i++) {
        cluster.push_back(std::make_unique<Node>(net(), i));
        cluster.back()->start(i == 1 ? Flags{"--hook.program=" + example} : Flags{},
                              {"env", "NEXT_HOPS_DEVICE=eth0"});
    }
    ASSERT_TRUE(formed(cluster));
    auto groups = [&](const std::string &members) {
        return await("the group is " + members, [&] {
            return net()
                       .bash("ip -n ${LAB}1 nexthop show id 100 || true")
                       .find("group " + members) != std::string::npos;
        });
    };
    EXPECT_TRUE(groups("1002/1003 "));
    cluster[1]->crash();
    EXPECT_TRUE(groups("1003 "));
    cluster[1]->start();
    EXPECT_TRUE(groups("1002/1003 "));
    EXPECT_EQ(cluster[0]->alarm("hook-failed"), "");
    cluster[0]->crash();
    cluster[1]->crash();
    cluster[0]->start({"--hook.program=" + example}, {"env", "NEXT_HOPS_DEVICE=eth0"});
    EXPECT_TRUE(groups("1003 ")) << "a member died while the hook was not running";
    cluster[2]->crash();
    EXPECT_TRUE(await("the death of the last member is known", [&] {
        return cluster[0]->run_cli({"events"})->out().find("dead") != std::string::npos;
    }));
    EXPECT_TRUE(groups("1003 ")) << "routes need a group";
}

TEST_F(Operator, HookSeesNewMembersAndTagChanges)
{
    const std::string hook = run_dir() + "/hook", list = run_dir() + "/list";
    std::ofstream(hook) << "#!/bin/sh\necho $(starling members --up --tag role=web --names) >>"
                        << list << "\n";
    std::filesystem::permissions(hook, std::filesystem::perms::owner_all);
    Node node(net(), 1, "udp"), other(net(), 2, "udp");
    node.start({"--hook.program=" + hook, "--hook.events=up-set"});
    const auto lists = [&](const std::string &names) {
        return await("the hook has listed '" + names + "'", [&] {
            return net().bash("[ -s " + list + " ] && tail -n 1 " + list + " || true") ==
                   names + "\n";
        });
    };
    ASSERT_TRUE(lists(""));
    other.start({"--node.tags=role=web"});
    EXPECT_TRUE(lists("n2"));
    ASSERT_TRUE(is_member(other));
    ASSERT_EQ(other.run_cli({"tags", "replace", "role=cache"})->wait_exit(), 0);
    EXPECT_TRUE(lists(""));
    node.crash();
    std::filesystem::remove(hook);
    std::filesystem::remove(list);
}

/* The kernel deletes next hops, and routes over them, when their interface goes down. */
TEST_F(Operator, HookRunsAgainAfterLinkUp)
{
    const std::string example = std::string(SL_SOURCE_ROOT) + "/scripts/examples/hooks/next-hops";
    Node node(net(), 1, "udp"), other(net(), 2, "udp");
    node.start({"--hook.program=" + example, "--hook.events=up-set"},
               {"env", "NEXT_HOPS_DEVICE=eth0", "NEXT_HOPS_ROUTES=198.51.100.0/24"});
    other.start();
    auto has_route = [&] {
        return await("the kernel has the route", [&] {
            return net().bash("ip -n ${LAB}1 route").find("198.51.100.0/24 nhid 100") !=
                   std::string::npos;
        });
    };
    ASSERT_TRUE(has_route());
    net().bash("ip -n ${LAB}1 link set eth0 down");
    EXPECT_EQ(net().bash("ip -n ${LAB}1 nexthop"), "");
    net().bash("ip -n ${LAB}1 link set eth0 up");
    EXPECT_TRUE(has_route());
}

TEST_F(Operator, SighupAppliesOptionsAndListsThoseNeedingRestart)
{
    Node node(net(), 1);
    node.start();
    ASSERT_TRUE(is_member(node));
    std::ifstream before(node.config);
    std::string text((std::istreambuf_iterator<char>(before)), {});
    text.replace(text.find("fast"), 4, "lan");
    std::ofstream(node.config) << text << "[log]\nlevel = debug\n";
    node.process().signal(SIGHUP);
    EXPECT_TRUE(node.logs("applied: log.level; needs a restart: cluster.profile"));
    std::ofstream(node.config) << text << "[log]\nlevel = shrill\n";
    node.process().signal(SIGHUP);
    EXPECT_TRUE(node.logs("reload: no changes applied: "));
    EXPECT_EQ(node.phase(), "member");
    node.process().signal(SIGTERM);
    node.expect_clean_exit();
}

TEST_F(Operator, NodeSurvivesClosedLogPipe)
{
    Node node(net(), 1);
    node.start({}, {"bash", "-c", "exec \"$@\" 2> >(exec head -n 1 >/dev/null)", "bash"});
    ASSERT_TRUE(is_member(node));
    for (int i = 0; i < 20; i++)
        EXPECT_EQ(node.run_cli({"join", "10.77.0." + std::to_string(100 + i)})->wait_exit(), 0);
    node.process().signal(SIGHUP);
    EXPECT_EQ(node.phase(), "member");
    node.process().signal(SIGTERM);
    node.expect_clean_exit();
}

TEST_F(Operator, FailedJoinReportsSeedAndCause)
{
    Node other(net(), 1), silent(net(), 2), mismatched(net(), 3);
    other.start({"--cluster.name=other"});
    silent.start({"--join.seeds=10.77.0.9"});
    mismatched.start({"--join.seeds=10.77.0.1"});
    EXPECT_TRUE(silent.logs("'10.77.0.9'"));
    EXPECT_TRUE(silent.await_output({"info"}, "'10.77.0.9'"));
    EXPECT_TRUE(mismatched.logs("'10.77.0.1' is not responding"));
    EXPECT_TRUE(mismatched.await_output({"info"}, "'10.77.0.1' is not responding"));
    EXPECT_TRUE(other.logs("config-mismatch: "));
    EXPECT_EQ(silent.phase(), "joining");
}

TEST_F(Operator, DoctorListsIndirectlyReachableMembers)
{
    Cluster cluster = start_cluster(net(), 3, SLOW_PROBES);
    ASSERT_TRUE(formed(cluster));
    auto doctor = [&] { return cluster[0]->run_cli({"doctor"})->out(); };
    EXPECT_EQ(doctor().find("error: "), std::string::npos) << doctor();
    net().block("10.77.0.1", "10.77.0.2");
    EXPECT_TRUE(await("the doctor names n2", [&] {
        return doctor().find("although others can: n2 (10.77.0.2)") != std::string::npos;
    }));
    EXPECT_EQ(cluster[0]->status_of("n2"), "unreachable");
    EXPECT_EQ(cluster[0]->status_of("n3"), "alive");
}

TEST_F(Operator, NodeJoinsOnceSeedNameResolves)
{
    std::string hosts = run_dir() + "/hosts";
    std::ofstream{hosts};
    Node seed(net(), 1), node(net(), 2);
    seed.start();
    node.start({"--join.seeds=late.lab"},
               {"bash", "-c", "mount --bind " + hosts + " /etc/hosts && exec \"$@\"", "bash"});
    EXPECT_TRUE(node.logs("'late.lab'"));
    EXPECT_NE(node.phase(), "member");
    std::ofstream(hosts) << "10.77.0.1 late.lab\n";
    EXPECT_TRUE(await("it joins", [&] { return node.alive({"n1", "n2"}); }));
    std::remove(hosts.c_str());
}
} // namespace
} // namespace lab
