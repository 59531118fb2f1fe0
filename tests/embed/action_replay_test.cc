/* SPDX-License-Identifier: BSD-3-Clause */
/* An attacker without a key replays events and messages of node 1 to node 2. */
#include <starling/state.h>

#include "lib/gossip/node/core.h"
#include "tests/embed/lan_fixture.h"

namespace
{
class ActionReplay : public LanCluster
{
  protected:
    using Frame = std::vector<uint8_t>;

    void SendEvent(int number)
    {
        ASSERT_EQ(0, sl_node_send_event(At(number).node, network.now_ns, "reboot", "", 0));
    }

    /* Blocking the link keeps node 2's replay window behind the recorded frames. */
    void CaptureEvent()
    {
        Form(3, {3});
        network.blocked_links.insert({&At(1), &At(2)});
        network.filter = [&](const sl_endpoint &, const Frame &frame) {
            if (sl_be64_load(&frame[SL_HEADER_SENDER_AT]) == sl_node_member_id(At(1).node, "n1"))
                captured.push_back(frame);
            return true;
        };
        SendEvent(1);
        network.Run(5000);
        network.filter = nullptr;
        ASSERT_EQ(At(2).Count(SL_EVENT_USER, "n1"), 1u);
    }

    void ExpectReplayDeliversNothing()
    {
        for (auto &[number, host] : nodes)
            host.events.clear();
        for (Frame frame : captured) {
            const size_t bytes = frame.size();
            frame.resize(SL_FRAME_BYTES);
            sl_node_receive(At(2).node, network.now_ns, frame.data(), bytes, frame.size(),
                            &At(1).endpoint);
        }
        network.Run(5000);
        for (auto &[number, host] : nodes)
            EXPECT_EQ(host.Count(SL_EVENT_USER, "n1"), 0u) << number;
    }

    /*
     * Hand node 2's engine a message, as any of its workers would. Return true if it is delivered.
     */
    bool InjectMessage(uint64_t counter, uint64_t boot_salt = 1)
    {
        constexpr uint32_t kBytes = 20;
        sl_engine *engine = At(2).node->engine;
        std::vector<uint64_t> storage(sl_input_bytes(SL_FRAME_BYTES) / 8 + 1);
        sl_input *input = reinterpret_cast<sl_input *>(storage.data());
        input->header.type = SL_FRAME_GOSSIP;
        input->header.suite = 1;
        input->header.sender_id = At(1).node->engine->self_id;
        input->header.boot_salt = boot_salt;
        input->header.counter = counter;
        input->header.probe = sl_engine_timestamp_s(engine);
        input->from = At(1).endpoint;
        input->records_bytes = kBytes;
        sl_be32_store(input->records, uint32_t{SL_RECORD_MESSAGE} << 24 | kBytes);
        sl_be64_store(input->records + 4, engine->self_id);
        sl_be64_store(input->records + 12, sl_word_generation(engine->self_word) << 24);
        At(2).events.clear();
        sl_engine_step(engine, network.now_ns, input);
        sl_node_poll(At(2).node, network.now_ns);
        return At(2).Count(SL_EVENT_MESSAGE, "n1") != 0;
    }

    void FormWithSecondWorker()
    {
        static const sl_counters counters = {};
        Form(2, {1});
        sl_engine_add_lane(At(2).node->engine, &counters);
    }

    std::vector<Frame> captured;
};

INSTANTIATE_TEST_SUITE_P(Signing, ActionReplay, testing::Bool());

TEST_P(ActionReplay, EventIsNotRepeatedAfterRetentionTime)
{
    CaptureEvent();
    network.Run(11 * 60000);
    ExpectReplayDeliversNothing();
}

TEST_P(ActionReplay, EventIsNotRepeatedAfterClusterRestart)
{
    CaptureEvent();
    for (int number : {1, 2, 3})
        Start(number, {3});
    network.Run(10000);
    ExpectReplayDeliversNothing();
}

TEST_P(ActionReplay, EventsWithoutCurrentTimestampAreDeliveredOnce)
{
    At(1).clock_lag_s = 9;
    Form(3, {3});
    SendEvent(1);
    SendEvent(2);
    network.Run(1000);
    for (auto &[number, host] : nodes) {
        EXPECT_EQ(host.Count(SL_EVENT_USER, "n1"), 1u) << number;
        EXPECT_EQ(host.Count(SL_EVENT_USER, "n2"), 1u) << number;
    }
}

TEST_P(ActionReplay, LastEventOfLeavingMemberIsDeliveredDespiteClockSkew)
{
    At(1).clock_lag_s = 9;
    Form(3, {3});
    SendEvent(1);
    ASSERT_EQ(0, sl_node_leave(At(1).node, network.now_ns));
    ASSERT_TRUE(network.Until([&] { return At(1).node->engine->phase == SL_PHASE_LEFT; }));
    At(1).Kill();
    EXPECT_TRUE(network.Until([&] { return At(2).Count(SL_EVENT_USER, "n1") == 1; }));
}

TEST_P(ActionReplay, MessageIsNotRepeatedByAnotherWorker)
{
    FormWithSecondWorker();
    EXPECT_TRUE(InjectMessage(100));
    EXPECT_FALSE(InjectMessage(100));
    EXPECT_TRUE(InjectMessage(99)) << "reordered";
    EXPECT_FALSE(InjectMessage(99));
    EXPECT_TRUE(InjectMessage(1000));
    network.Run(10000);
    EXPECT_FALSE(InjectMessage(100));
}

TEST_P(ActionReplay, FarFutureCounterDoesNotBlockMessagesForever)
{
    FormWithSecondWorker();
    EXPECT_TRUE(InjectMessage(SL_COUNTER_MAX, 2));
    network.Run(10000);
    EXPECT_TRUE(InjectMessage(100));
}
} // namespace
