/* SPDX-License-Identifier: BSD-3-Clause */
/* Changes of the groups of real nodes, through `starling reload`. */
#include <filesystem>
#include <sstream>

#include "tests/lab/modules/lease/vip_fixture.h"

namespace lab
{
namespace
{
const std::string VOTERS = "[failover]\nvoters = n1, n2, n3\nlease_duration = 1s\n";
const std::string SECOND = "10.77.0.101", THIRD = "10.77.0.102";

std::string section(const std::string &name, const std::string &address, const std::string &more)
{
    return "[group " + name + "]\ncandidates = n1, n2\naddress = " + address + "/24\n" + more;
}

class GroupReload : public VipFailover
{
  protected:
    /* Replace the groups in a node's file, and reload it. Return the command's output. */
    std::string reload(int host, const std::string &groups, int status = 0,
                       const Process::Command &command = {"reload"})
    {
        Node &node = *cluster[(size_t)host - 1];
        std::stringstream old;
        old << std::ifstream(node.config).rdbuf();
        std::ofstream(node.config)
            << old.str().substr(0, old.str().find(VOTERS)) << VOTERS << groups;
        const auto cli = node.run_cli(command);
        EXPECT_EQ(cli->wait_exit(), status) << cli->err();
        return cli->out() + cli->err();
    }

    void reload_all(const std::string &groups)
    {
        for (int host : {2, 3, 1})
            EXPECT_TRUE(reload(host, groups).contains("group.*")) << host;
    }

    std::string term_of_vip()
    {
        const auto cli = cluster[0]->run_cli({"--json", "group"});
        EXPECT_EQ(cli->wait_exit(), 0);
        const std::string text = cli->out();
        const size_t at = text.find("\"term\"", text.find("\"group\": \"vip\""));
        return text.substr(at, text.find(',', at) - at);
    }

    testing::AssertionResult is_served(const std::string &address)
    {
        return await(address + " is served", [&] { return responding_host(address) != 0; });
    }

    /* Add a group, change its address, and delete it. The first group must notice nothing. */
    void exercise_second_group(const std::string &options)
    {
        const std::string first = GROUP.substr(VOTERS.size()) + options, term = term_of_vip();
        reload_all(section("second", SECOND, options) + first);
        ASSERT_TRUE(is_served(SECOND));
        reload_all(first + section("second", THIRD, options));
        ASSERT_TRUE(is_served(THIRD));
        EXPECT_EQ(responding_host(SECOND), 0);
        reload_all(first);
        EXPECT_TRUE(await("the address is gone", [&] { return responding_host(THIRD) == 0; }));
        EXPECT_TRUE(serves(1));
        EXPECT_EQ(term_of_vip(), term);
    }
};

TEST_F(GroupReload, KernelVipComesChangesAndGoesWhileOtherGroupStays)
{
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    ASSERT_NO_FATAL_FAILURE(exercise_second_group("interface = eth0\n"));
    on(2, "ip address add " + THIRD + "/24 dev eth0");
    on(CLIENT, "ip neigh flush all");
    EXPECT_TRUE(is_served(THIRD)) << "the fence no longer blocks it";
}

TEST_F(GroupReload, PortVipComesChangesAndGoesWhileOtherGroupStays)
{
    ASSERT_NO_FATAL_FAILURE(start("af_packet", ""));
    exercise_second_group("");
}

TEST_F(GroupReload, FenceCoversNewVipAndKeepsRemovedOneOfAnotherProgram)
{
    const std::string first = GROUP.substr(VOTERS.size()) + "interface = eth0\n";
    ASSERT_NO_FATAL_FAILURE(start("udp", "interface = eth0\n"));
    on(2, "ip address add " + SECOND + "/24 dev eth0");
    EXPECT_TRUE(reload(2, first + section("second", SECOND, "interface = eth0\n"), 1)
                    .contains("already has the VIP"));
    EXPECT_EQ(responding_host(SECOND), 2) << "a refused change does not block the host's address";

    const std::string second =
        "[group second]\ncandidates = n2\ninterface = eth0\nmanage_address = no\n"
        "address = " +
        SECOND + "/24\nstate_file = " + run_dir() + "/n1.owner\n";
    reload(2, first + second);
    ASSERT_TRUE(await_state_file("1"));
    ASSERT_TRUE(is_served(SECOND));
    reload(2, first);
    EXPECT_TRUE(await_state_file("0"));
    EXPECT_EQ(responding_host(SECOND), 0);
    EXPECT_TRUE(serves(1));
}

TEST_F(GroupReload, MissingInterfaceIsRefusedUnlessForced)
{
    const std::string mistyped = GROUP.substr(VOTERS.size()) + "interface = eht0\n";
    add_node("udp", "interface = eth0\n");
    ASSERT_TRUE(cluster[0]->await_output({"group"}, "vip"));
    EXPECT_TRUE(reload(1, mistyped, 1).contains("no interface 'eht0'"));
    reload(1, mistyped, 0, {"reload", "--force"});
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "no-carrier"));
}

TEST_F(GroupReload, FirstKernelVipNeedsRestart)
{
    group = VOTERS;
    add_node("udp", "[group job]\ncandidates = n1\n");
    ASSERT_TRUE(cluster[0]->await_output({"group"}, "job"));
    EXPECT_TRUE(reload(1, section("web", SECOND, "interface = eth0\n"))
                    .contains("needs a restart: group.*"));
    EXPECT_TRUE(cluster[0]->await_output({"group"}, "job"));
}

TEST_F(GroupReload, StateFileThatCannotBeWrittenIsRefused)
{
    const std::string job = "[group job]\ncandidates = n1\nstate_file = " + run_dir();
    group = VOTERS;
    add_node("udp", job + "/n1.owner\n");
    ASSERT_TRUE(cluster[0]->await_output({"group"}, "job"));
    for (const char *path : {"/missing/owner\n", "/\n"})
        EXPECT_TRUE(reload(1, job + path, 1).contains("state_file: cannot write")) << path;
    EXPECT_TRUE(reload(1, job + "/n1.next\n").contains("group.*"));
    EXPECT_TRUE(await("the new file is written",
                      [&] { return std::filesystem::exists(run_dir() + "/n1.next"); }));
    cluster.clear();
    std::filesystem::remove(run_dir() + "/n1.next");
}

TEST_F(GroupReload, GroupWhoseDeletionIsRefusedKeepsItsOwnChecks)
{
    const auto check = [&](const std::string &name) {
        return "[check " + name + "]\nscope = group\ninterval = 50ms\ncommand = test ! -e " +
               run_dir() + "/" + name + "\n";
    };
    const std::string job = "[group job]\ncandidates = n1\ntable = t\nchecks = own, shared\n";
    const std::string other = check("shared") + "[group other]\ncandidates = n2\nchecks = shared\n";
    group = VOTERS;
    for (int i = 0; i < 3; i++)
        add_node("udp", check("own") + job + other);
    Node &n1 = *cluster[0];
    ASSERT_TRUE(await("the owner accepts a write", [&] {
        return n1.run_cli({"kv", "set", "--table", "t", "key", "kept"})->wait_exit() == 0;
    }));

    EXPECT_TRUE(reload(1, other, 1).contains("would discard table 't'"));
    std::ofstream(run_dir() + "/shared") << "down";
    EXPECT_TRUE(n1.await_output({"group"}, "check-failed"));
    std::filesystem::remove(run_dir() + "/shared");
}

TEST_F(GroupReload, OwnerRetiresWithItsTableAndOperatorSeesItThrough)
{
    const std::string before = "[group job]\ntable = t\ncandidates = n1, n2\n";
    const std::string after = "[group job]\ntable = t\ncandidates = n2, n3\n";
    group = VOTERS;
    add_node("udp", before);
    add_node("udp", before);
    add_node("udp", "");
    Node &n1 = *cluster[0], &n3 = *cluster[2];
    ASSERT_TRUE(n3.await_output({"--json", "group"}, "\"owner\": \"n")) << "it lacks the section";
    for (const char *to : {"n2", "n1"})
        ASSERT_TRUE(await("the voter moves the group", [&] {
            return n3.run_cli({"group", "move", "job", to})->wait_exit() == 0;
        }));
    ASSERT_EQ(n1.run_cli({"kv", "set", "--table", "t", "key", "kept"})->wait_exit(), 0);

    EXPECT_TRUE(reload(2, after, 1).contains("`retiring = n1`"));
    reload(1, after + "retiring = n1\n");
    EXPECT_TRUE(n1.await_output({"group"}, "'n3' is no standby"));
    for (int host : {3, 2})
        reload(host, after + "retiring = n1\n");
    for (const auto &node : cluster)
        ASSERT_TRUE(node->await_output({"group"}, "you can delete its `retiring` line"));
    reload_all(after);
    EXPECT_TRUE(n3.await_output({"kv", "get", "--table", "t", "key"}, "kept"));

    EXPECT_TRUE(reload(3, "", 1).contains("would discard table 't'"));
    reload(3, "", 0, {"reload", "--force"});
    EXPECT_NE(n3.run_cli({"kv", "get", "--table", "t", "key"})->wait_exit(), 0);
}

} // namespace
} // namespace lab
