/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Node 2 runs FRR's bfdd with Starling's data plane (ports/modules/bfd/). Node 1 is an ordinary BFD
 * peer.
 */
#include "tests/lab/modules/bfd/bfd_speaker.h"
#include "tests/lab/modules/bfd/router.h"

namespace lab
{
namespace
{
class BfddDataPlane : public RouterTest<Bfdd>
{
  protected:
    void SetUp() override
    {
        RouterTest::SetUp();
        if (IsSkipped())
            return;
        neighbor = std::make_unique<BfdSpeaker>(net().name_of("1"));
        neighbor->set(BfdSpeaker::neighbor("10.9.0.2", 1));
        neighbor->set(BfdSpeaker::neighbor("fd09::2", 2));
        ours = std::make_unique<BfdSpeaker>(net().name_of("2"));
    }

    void start(const std::string &peers = PEERS)
    {
        bfdd = std::make_unique<Bfdd>(net(), "2", peers, true);
        ours->serve(bfdd->data_plane());
    }

    /* Waits for this status in both address families. */
    void await_status(const std::string &status)
    {
        ASSERT_TRUE(await("bfdd says that both are " + status, [&] {
            std::string all = bfdd->show("bfd peers");
            size_t first = all.find("Status: " + status);
            return first != std::string::npos &&
                   all.find("Status: " + status, first + 1) != std::string::npos;
        })) << bfdd->show("bfd peers");
    }

    static constexpr char PEERS[] =
        "peer 10.9.0.1 local-address 10.9.0.2\n"
        " detect-multiplier 20\n transmit-interval 50\n receive-interval 50\n!\n"
        "peer fd09::1 local-address fd09::2\n"
        " detect-multiplier 20\n transmit-interval 50\n receive-interval 50\n!\n";

    std::unique_ptr<BfdSpeaker> neighbor, ours;
    std::unique_ptr<Bfdd> bfdd; /* destroyed first */
};

TEST_F(BfddDataPlane, BfddShowsOffloadedSessionState)
{
    start();
    await_status("up");
    EXPECT_TRUE(await("the neighbor is up", [&] { return neighbor->up() == 2; }));
    std::string all = bfdd->show("bfd peers");
    EXPECT_NE(all.find("Remote ID: 1\n"), std::string::npos) << all;
    net().bash("lab_partition 1");
    await_status("down");
    net().bash("lab_partition");
    await_status("up");
    bfdd->configure("peer 10.9.0.1 local-address 10.9.0.2", "shutdown");
    ASSERT_TRUE(await("only one is up", [&] { return neighbor->is(SL_BFD_DOWN, 1); }));
    EXPECT_TRUE(neighbor->is(SL_BFD_UP, 2));
    bfdd->configure("peer 10.9.0.1 local-address 10.9.0.2", "no shutdown");
    await_status("up");
}

TEST_F(BfddDataPlane, SessionsCanBeChangedAndRemovedAtRunTime)
{
    start();
    await_status("up");
    bfdd->configure("peer 10.9.0.1 local-address 10.9.0.2", "transmit-interval 170");
    ASSERT_TRUE(await("the neighbor knows the interval",
                      [&] { return neighbor->status(1).remote.min_tx_us == 170000; }));
    EXPECT_EQ(neighbor->downs(), 0u);
    bfdd->configure("no peer 10.9.0.1 local-address 10.9.0.2", "end");
    ASSERT_TRUE(await("the session is gone", [&] { return ours->handed_over() == 1; }));
    EXPECT_TRUE(await("the neighbor is down", [&] { return neighbor->is(SL_BFD_DOWN, 1); }));
    EXPECT_EQ(neighbor->status(1).diagnostic, SL_BFD_DIAGNOSTIC_NEIGHBOR_DOWN) << "not a timeout";
    EXPECT_TRUE(neighbor->is(SL_BFD_UP, 2));
}

TEST_F(BfddDataPlane, BfddShowsOffloadedCounters)
{
    start();
    await_status("up");
    std::string all = bfdd->show("bfd peers counters");
    size_t at = all.find("Control packet input: ");
    ASSERT_NE(at, std::string::npos) << all;
    EXPECT_GT(atoi(all.c_str() + at + strlen("Control packet input: ")), 0) << all;
    await_status("up");
}

TEST_F(BfddDataPlane, BfddRestartDoesNotFlapSessions)
{
    start();
    await_status("up");
    for (int i = 0; i < 3; i++) {
        bfdd->restart();
        await_status("up");
    }
    EXPECT_EQ(neighbor->downs(), 0u);
}

/* bfdd loses the messages that do not fit into its buffer. */
TEST_F(BfddDataPlane, AllSessionsOfLargeConfigAreOffloaded)
{
    std::string peers = PEERS;
    for (int i = 1; i <= 198; i++)
        peers += "peer 10.9.1." + std::to_string(i) + " local-address 10.9.0.2\n!\n";
    start(peers);
    ASSERT_TRUE(await("200 sessions", [&] { return ours->handed_over() == 200; }))
        << ours->handed_over();
    EXPECT_EQ(neighbor->downs(), 0u);
}
} // namespace
} // namespace lab
