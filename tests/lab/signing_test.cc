/* SPDX-License-Identifier: BSD-3-Clause */
/* A cluster that changes from unsigned to signed claims. */
#include <algorithm>
#include <csignal>
#include <filesystem>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
class Signing : public LabTest
{
  protected:
    static constexpr int MEMBERS = 5;

    void TearDown() override
    {
        for (int i = 1; i <= MEMBERS; i++) {
            std::filesystem::remove(key_path("n" + std::to_string(i)));
            std::filesystem::remove(key_path("n" + std::to_string(i)) + ".pub");
        }
    }
    static std::string key_path(const std::string &name)
    {
        return run_dir() + "/" + name + ".node.key";
    }
    static Flags signing_flags(const std::string &signing, const std::string &name)
    {
        Flags flags = SLOW_PROBES;
        flags.push_back("--security.signing=" + signing);
        if (signing != "no")
            flags.push_back("--security.node_key_file=" + key_path(name));
        return flags;
    }
    static testing::AssertionResult all_see(const Cluster &cluster, const std::string &member,
                                            const std::string &status)
    {
        return await("all others see " + member + " " + status, [&] {
            return std::all_of(cluster.begin(), cluster.end(), [&](const auto &node) {
                return node->name == member || node->status_of(member) == status;
            });
        });
    }
    static testing::AssertionResult all_read(const Cluster &cluster, const std::string &value)
    {
        return await("all read " + value, [&] {
            return std::all_of(cluster.begin(), cluster.end(), [&](const auto &node) {
                auto reply = node->run_cli({"kv", "get", value, "name"});
                return reply->wait_exit() == 0 && reply->out().find(value) != std::string::npos;
            });
        });
    }
    /* Call this before a restart, which clears the node's event history. */
    static void expect_no_death_seen(const Node &node, const std::string &except)
    {
        for (int i = 1; i <= MEMBERS; i++) {
            std::string name = "n" + std::to_string(i);
            EXPECT_TRUE(name == except || !node.reported("dead", name))
                << node.name << " took " << name << " for dead";
        }
    }
    static void start(Node &node, const std::string &signing)
    {
        node.start(signing_flags(signing, node.name));
        EXPECT_TRUE(await(node.name + " has its state", [&] {
            return node.run_cli({"kv", "set", "name", node.name})->wait_exit() == 0;
        }));
    }
    static void crash_and_return(const Cluster &cluster, Node &victim, const std::string &signing)
    {
        victim.crash();
        EXPECT_TRUE(all_see(cluster, victim.name, "dead"));
        start(victim, signing);
        EXPECT_TRUE(formed(cluster));
    }
};

TEST_F(Signing, RollingEnablementStillDetectsCrashes)
{
    build(MEMBERS);
    Cluster cluster = start_cluster(net(), MEMBERS, signing_flags("no", ""));
    ASSERT_TRUE(formed(cluster));
    for (const auto &node : cluster) {
        ASSERT_EQ(node->run_cli({"cert", "keygen", key_path(node->name)})->wait_exit(), 0);
        ASSERT_EQ(node->run_cli({"kv", "set", "name", node->name})->wait_exit(), 0);
    }
    Node &victim = *cluster.back();
    std::string before = "no";
    for (const std::string signing : {"permissive", "yes"}) {
        for (const auto &node : cluster) {
            if (node == cluster[2])
                crash_and_return(cluster, victim, before);
            expect_no_death_seen(*node, victim.name);
            node->process().signal(SIGTERM);
            node->expect_clean_exit();
            start(*node, signing);
            ASSERT_TRUE(formed(cluster)) << signing << " " << node->name;
            for (const auto &originator : cluster)
                EXPECT_TRUE(all_read(cluster, originator->name)) << signing << " " << node->name;
        }
        before = signing;
        if (signing == "permissive") {
            EXPECT_TRUE(await("n1 advises the next step", [&] {
                return cluster[0]->run_cli({"info"})->out().find("security.signing = on") !=
                       std::string::npos;
            }));
        }
    }
    for (const auto &node : cluster) {
        expect_no_death_seen(*node, victim.name);
        EXPECT_EQ(node->run_cli({"info"})->out().find("signing-incomplete"), std::string::npos);
    }
}

TEST_F(Signing, StrictNodeInUnsignedClusterSuggestsPermissiveMode)
{
    build(2);
    Cluster cluster = start_cluster(net(), 1, signing_flags("no", ""));
    ASSERT_TRUE(formed(cluster));
    ASSERT_EQ(cluster[0]->run_cli({"cert", "keygen", key_path("n2")})->wait_exit(), 0);
    cluster.push_back(std::make_unique<Node>(net(), 2));
    cluster[1]->start(signing_flags("yes", "n2"));
    EXPECT_TRUE(await("n2 says what to do", [&] {
        return cluster[1]->run_cli({"info"})->out().find("security.signing = permissive") !=
               std::string::npos;
    }));
    cluster[1]->process().signal(SIGTERM);
    cluster[1]->expect_clean_exit();
    cluster[1]->start(signing_flags("permissive", "n2"));
    EXPECT_TRUE(formed(cluster));
}
} // namespace
} // namespace lab
