/* SPDX-License-Identifier: BSD-3-Clause */
/* Clusters that change their key. */
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include "tests/lab/node.h"

namespace lab
{
namespace
{
/* Allows for the delays of a loaded machine. */
const Flags PATIENT = {"--cluster.profile=lan", "--protocol.max_pause=500ms",
                       "--protocol.join_retry_max=500ms"};

class Keys : public LabTest
{
  protected:
    Cluster start(int count, int namespaces)
    {
        build(namespaces);
        Cluster cluster = start_cluster(net(), count, PATIENT);
        EXPECT_TRUE(formed(cluster));
        return cluster;
    }
    static std::string say(const Node &node, const Process::Command &command)
    {
        auto asked = node.ask(command);
        return asked->ends() == 0 ? asked->out() : asked->err();
    }
    /* The number of the key in use, which `starling info` shows as "sealed, key 52e2, ...".
     * Empty: the node is not up. */
    static std::string key_of(const Node &node)
    {
        std::string shown = node.info("security");
        return shown.empty() ? "" : shown.substr(12, 4);
    }
    /* No frame was refused because of its seal, and nobody was suspected. */
    static void expect_nothing_lost(const Node &node)
    {
        const std::set<std::string> seal = {"NOT_SEALED", "KEY_UNKNOWN", "FORGED", "REPLAYED"};
        std::string text = say(node, {"stats", "--json", "--interval", "0.1"});
        json_t *stats = json_loads(text.c_str(), 0, nullptr), *one;
        json_t *suspicions = json_object_get(stats, "suspicions");
        size_t i;
        ASSERT_NE(suspicions, nullptr) << text;
        EXPECT_EQ(json_integer_value(json_object_get(suspicions, "raised")), 0) << node.name;
        json_array_foreach(json_object_get(stats, "drops"), i, one)
        {
            std::string reason = json_string_value(json_object_get(one, "reason"));
            EXPECT_TRUE(seal.count(reason) == 0 ||
                        json_integer_value(json_object_get(one, "count")) == 0)
                << node.name << " " << reason;
        }
        json_decref(stats);
    }
};

TEST_F(Keys, ANodeInTheClearAndTheSealedOnesSayWhyTheyDoNotMeet)
{
    Cluster cluster = start(1, 2);
    Node clear(net(), 2);
    Flags flags = PATIENT;
    flags.push_back("--security.mode=off");
    clear.start(flags);
    EXPECT_TRUE(cluster[0]->says({"info"}, "not-sealed"));
    EXPECT_EQ(clear.info("security"), "off");
}
} // namespace
} // namespace lab
