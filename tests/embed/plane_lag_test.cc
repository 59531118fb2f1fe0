/* SPDX-License-Identifier: BSD-3-Clause */
/* Replay protection when the frames of two planes arrive out of order. */
#include <starling/state.h>

#include "lib/engine/message_flow.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/lan_fixture.h"

namespace
{
class PlaneLag : public LanCluster
{
  protected:
    static constexpr unsigned kMessages = 2 * SL_REPLAY_FRAMES;
    using Frame = std::vector<uint8_t>;

    void FormWithTwoPlanes(int count)
    {
        for (int number = 1; number <= count; number++) {
            sl_node_options &options = At(number).options;
            options.second = At(number).endpoint;
            options.second.ip[12] = 198;
            options.second.plane = 1;
        }
        Form(count, {1});
    }

    /*
     * Send messages from node 1 to node 2, and hold back that plane until the other overtakes it.
     */
    void QueueMessages()
    {
        bool is_overtaken = false;
        FormWithTwoPlanes(2);
        network.filter = [&](const sl_endpoint &to, const Frame &frame) {
            if (to.ip[15] != 2)
                return true;
            if (backlog.empty() && frame[SL_HEADER_TYPE_AT] != SL_FRAME_GOSSIP)
                return true;
            if (backlog.empty())
                busy_plane = to.plane;
            if (to.plane == busy_plane)
                backlog.push_back(frame);
            else
                is_overtaken = backlog.size() >= kMessages;
            return to.plane != busy_plane;
        };
        const uint64_t id = sl_node_member_id(At(1).node, "n2");
        for (unsigned i = 0; i < kMessages; i++) {
            At(1).node->engine->messages->flow_count = 0; /* bypass batching and flow control */
            ASSERT_EQ(sl_node_send(At(1).node, network.now_ns, id, "x", 1, 0), 0);
        }
        ASSERT_TRUE(network.Until([&] { return is_overtaken; }));
        network.filter = nullptr;
    }

    void Deliver(Frame frame, unsigned plane)
    {
        const size_t bytes = frame.size();
        frame.resize(SL_FRAME_BYTES);
        sl_node_receive(At(2).node, network.now_ns, frame.data(), bytes, frame.size(),
                        plane == 0 ? &At(1).endpoint : &At(1).options.second);
    }

    void RunAndPollAlarms(int seconds)
    {
        for (int i = 0; i < seconds; i++) {
            sl_node_alarms(At(2).node, nullptr, 0);
            network.Run(1000);
        }
    }

    unsigned Received()
    {
        RunAndPollAlarms(3);
        return At(2).Count(SL_EVENT_MESSAGE, "n1");
    }

    std::vector<Frame> backlog;
    unsigned busy_plane = 0;
};

TEST_P(PlaneLag, BacklogIsDeliveredAfterOtherPlaneOvertakesIt)
{
    ASSERT_NO_FATAL_FAILURE(QueueMessages());
    for (const Frame &frame : backlog)
        Deliver(frame, busy_plane);
    EXPECT_EQ(Received(), kMessages);
    EXPECT_EQ(AlarmText(At(2).node, "late-packets"), "");
}

TEST_P(PlaneLag, ReplayOnOtherPlaneIsRejectedWithoutAlarm)
{
    ASSERT_NO_FATAL_FAILURE(QueueMessages());
    Deliver(backlog[kMessages - 1], busy_plane);
    Deliver(backlog[kMessages - 1], busy_plane ^ 1);
    EXPECT_EQ(Received(), 1u);
    EXPECT_EQ(AlarmText(At(2).node, "late-packets"), "");
}

TEST_P(PlaneLag, ReorderingWithinPlaneRaisesAlarmUntilItStops)
{
    ASSERT_NO_FATAL_FAILURE(QueueMessages());
    Deliver(backlog[kMessages - 1], busy_plane);
    Deliver(backlog[0], busy_plane);
    EXPECT_EQ(Received(), 1u);
    EXPECT_NE(AlarmText(At(2).node, "late-packets"), "");
    RunAndPollAlarms(90);
    EXPECT_EQ(AlarmText(At(2).node, "late-packets"), "");
}

/* After the restart, node 2 has validated node 1 but has no window for the plane that is down. */
TEST_P(PlaneLag, ReplayFromUnusedPlaneDoesNotResurrectMember)
{
    FormWithTwoPlanes(3);
    network.is_plane_down[0] = true;
    network.Run(5000);
    network.filter = [&](const sl_endpoint &to, const Frame &frame) {
        if (to.plane == 1)
            backlog.push_back(frame);
        return true;
    };
    Start(3, {1});
    ASSERT_EQ(sl_node_join(At(3).node, network.now_ns, &At(1).options.second, 1), 0);
    ASSERT_TRUE(MergesWithin(20000));
    network.Run(5000);
    network.filter = nullptr;

    std::swap(network.is_plane_down[0], network.is_plane_down[1]);
    for (int number : {1, 2, 3})
        At(number).Kill();
    network.Run(5000);
    Form(2, {1});
    for (const Frame &frame : backlog) {
        Deliver(frame, 0);
        Deliver(frame, 1);
        network.Run(10);
    }
    EXPECT_EQ(At(2).Count(SL_EVENT_MEMBER_UP, "n3"), 0u);
}

/* Covers replies, relayed probes, and gossip whose destinations are in different planes. */
TEST_P(PlaneLag, PlanesNeverShareLane)
{
    std::set<uint8_t> lanes[SL_PLANES];
    unsigned indirect_probes = 0;
    network.filter = [&](const sl_endpoint &to, const Frame &frame) {
        lanes[to.plane].insert(frame[SL_HEADER_LANE_AT]);
        indirect_probes += frame[SL_HEADER_TYPE_AT] == SL_FRAME_PING_REQ;
        return true;
    };
    FormWithTwoPlanes(6);
    network.rx_blocked = {{&At(1), 0}, {&At(2), 1}};
    At(6).Kill();
    network.Run(20000);
    network.filter = nullptr;
    EXPECT_GT(indirect_probes, 0u);
    EXPECT_FALSE(lanes[1].empty());
    for (uint8_t lane : lanes[1])
        EXPECT_EQ(lanes[0].count(lane), 0u) << +lane;
}

INSTANTIATE_TEST_SUITE_P(Signing, PlaneLag, testing::Bool());
} // namespace
