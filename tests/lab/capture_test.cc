/* SPDX-License-Identifier: BSD-3-Clause */
/* The output of `starling capture` at a running node, as tshark decodes it. */
#include <signal.h>

#include <algorithm>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
class Capture : public LabTest
{
  protected:
    void prepare() override
    {
        build(2);
        if (net().bash("command -v tshark || true").empty())
            GTEST_SKIP() << "tshark is not installed";
        file = run_dir() + "/capture.pcapng";
    }
    void TearDown() override
    {
        unlink(file.c_str());
    }

    std::unique_ptr<Process> start_capture(const Node &node)
    {
        auto capture = node.spawn_cli({"capture", "--output", file, "--decrypt=" + node.keys});
        EXPECT_TRUE(await("the capture begins",
                          [&] { return capture->err().find("capturing;") != std::string::npos; }));
        return capture;
    }

    /*
     * Counts the packets that match a display filter. Runs as nobody, because Wireshark 4.4 and
     * later do not load scripts for root.
     */
    long count(const std::string &filter) const
    {
        std::string rows =
            run({"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups",
                 "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search", "tshark", "-n",
                 "-X", "lua_script:" SL_SOURCE_ROOT "/scripts/packaging/wireshark/starling.lua",
                 "-r", file, "-o", "udp.check_checksum:TRUE", "-Y", filter});
        return std::count(rows.begin(), rows.end(), '\n');
    }

    std::string file;
};

TEST_F(Capture, ContainsDecryptedJoinExchange)
{
    Cluster cluster = start_cluster(net(), 1);
    ASSERT_TRUE(formed(cluster));
    auto capture = start_capture(*cluster[0]);
    cluster.push_back(std::make_unique<Node>(net(), 2));
    cluster[1]->start();
    ASSERT_TRUE(formed(cluster));
    capture->signal(SIGINT);
    ASSERT_EQ(capture->wait_exit(), 0) << capture->err();
    EXPECT_GT(count("starling.type == 6 && starling.member.name == \"n2\""), 0) << "its request";
    EXPECT_GT(count("starling.response_to && frame.packet_flags_direction == 2"), 0) << "an answer";
    EXPECT_EQ(count("starling.ciphertext || starling.malformed || _ws.malformed || _ws.lua.error"),
              0);
    EXPECT_EQ(count("udp.checksum.status == \"Bad\""), 0);
}

TEST_F(Capture, ContinuesAfterInterfaceIsRecreated)
{
    Cluster cluster = start_cluster(net(), 2);
    ASSERT_TRUE(formed(cluster));
    net().bash("lab_unplug 2");
    ASSERT_TRUE(await("n2 is isolated", [&] { return cluster[1]->info("link") == "gone"; }));
    auto capture = start_capture(*cluster[1]);
    net().bash("lab_plug 2 1500");
    ASSERT_TRUE(await("n2 has its port again", [&] { return cluster[1]->info("link") == "up"; }));
    ASSERT_TRUE(formed(cluster));
    capture->signal(SIGINT);
    EXPECT_EQ(capture->wait_exit(), 0) << capture->err();
    EXPECT_GT(count("starling && frame.packet_flags_direction == 1"), 0) << "received";
    cluster[1]->process().signal(SIGTERM);
    cluster[1]->expect_clean_exit();
}

TEST_F(Capture, ExitsWithCompleteFileWhenNodeStops)
{
    Cluster cluster = start_cluster(net(), 1);
    ASSERT_TRUE(formed(cluster));
    auto capture = start_capture(*cluster[0]);
    cluster[0]->process().signal(SIGTERM);
    cluster[0]->expect_clean_exit();
    EXPECT_EQ(capture->wait_exit(), 3) << capture->err();
    EXPECT_EQ(count("_ws.malformed"), 0) << "the file is whole";
}
} // namespace
} // namespace lab
