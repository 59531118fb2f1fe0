// SPDX-License-Identifier: BSD-3-Clause
// BFD transmit timing and interval negotiation. Numbers in comments are sections of RFC 5880.
#include <algorithm>
#include <set>

#include "tests/unit/modules/bfd/bfd_fixture.h"

namespace
{
// Returns the intervals between packets, starting at index `from`.
std::vector<uint64_t> gaps(const std::vector<BfdSent> &sent, size_t from)
{
    std::vector<uint64_t> out;
    for (size_t i = from + 1; i < sent.size(); i++)
        out.push_back(sent[i].at_ns - sent[i - 1].at_ns);
    return out;
}

void expect_interval(const std::vector<BfdSent> &sent, size_t from, uint64_t interval_ns)
{
    auto all = gaps(sent, from);
    ASSERT_GE(all.size(), 3u);
    EXPECT_GE(*std::min_element(all.begin(), all.end()), interval_ns * 75 / 100);
    EXPECT_LE(*std::max_element(all.begin(), all.end()), interval_ns * 90 / 100);
}
} // namespace

TEST_F(BfdSession, SendsOnceASecondUntilItIsUp) // RFC 5880, 6.8.3
{
    set(bfd_config(1, 2, 1));
    run(20 * BFD_SECOND);
    expect_interval(sent, 0, BFD_SECOND);
    EXPECT_EQ(sent[0].packet.desired_min_tx_us, 1000000u);
    EXPECT_EQ(sent[0].packet.required_min_rx_us, 50000u);
    EXPECT_GE(sent[0].at_ns, 5 * BFD_SECOND + 100 * BFD_MS) << "it listens first";
    EXPECT_LT(sent[0].at_ns, 5 * BFD_SECOND + 350 * BFD_MS);
}

TEST_F(BfdSession, EachIntervalIsJittered) // RFC 5880, 6.8.7
{
    bring_up();
    keep_alive(10 * BFD_SECOND);
    expect_interval(sent, 1, 50 * BFD_MS);
    auto all = gaps(sent, 1);
    EXPECT_GT(std::set<uint64_t>(all.begin(), all.end()).size(), 50u);
    EXPECT_LT(*std::min_element(all.begin(), all.end()), 38 * BFD_MS);
    EXPECT_GT(*std::max_element(all.begin(), all.end()), 44 * BFD_MS);
}

TEST_F(BfdSession, RespectsPeerRequiredMinRx) // RFC 5880, 6.8.7
{
    peer.required_min_rx_us = 200000;
    bring_up();
    keep_alive(5 * BFD_SECOND);
    expect_interval(sent, 1, 200 * BFD_MS);
    size_t before = sent.size();
    peer.required_min_rx_us = 100000;
    receive_state(SL_BFD_UP);
    run(90 * BFD_MS);
    EXPECT_GT(sent.size(), before) << "a shorter interval holds at once (6.8.3)";
    before = sent.size();
    keep_alive(5 * BFD_SECOND);
    expect_interval(sent, before, 100 * BFD_MS);
}

TEST_F(BfdSession, ZeroRequiredMinRxStopsPeriodicPackets) // RFC 5880, 6.8.7
{
    peer.required_min_rx_us = 0;
    bring_up();
    size_t before = sent.size();
    keep_alive(5 * BFD_SECOND);
    EXPECT_EQ(sent.size(), before);
    peer.poll = true;
    receive_state(SL_BFD_UP);
    ASSERT_EQ(sent.size(), before + 1);
    EXPECT_TRUE(sent.back().packet.final);
}

TEST_F(BfdSession, PollGetsImmediateFinalWithoutRescheduling) // RFC 5880, 6.5, 6.8.7
{
    bring_up();
    complete_poll();
    uint64_t due_ns = sl_bfd_deadline_ns(table);
    peer.poll = true;
    receive_state(SL_BFD_UP);
    EXPECT_TRUE(sent.back().packet.final);
    EXPECT_FALSE(sent.back().packet.poll);
    EXPECT_EQ(sl_bfd_deadline_ns(table), due_ns);
}

TEST_F(BfdSession, PollsUntilFinal) // RFC 5880, 6.5, 6.8.3
{
    bring_up();
    size_t before = sent.size();
    EXPECT_TRUE(sent.back().packet.poll) << "from slow to fast";
    keep_alive(BFD_SECOND);
    expect_interval(sent, before, 50 * BFD_MS);
    EXPECT_TRUE(std::all_of(sent.begin() + long(before), sent.end(),
                            [](const BfdSent &s) { return s.packet.poll; }));
    complete_poll();
    before = sent.size();
    keep_alive(BFD_SECOND);
    EXPECT_TRUE(std::none_of(sent.begin() + long(before), sent.end(),
                             [](const BfdSent &s) { return s.packet.poll; }));
}

TEST_F(BfdSession, LongerIntervalWaitsForTheFinal) // RFC 5880, 6.8.3
{
    bring_up();
    complete_poll();
    auto config = bfd_config(1, 2, 1);
    config.min_tx_us = 400000;
    set(config);
    size_t before = sent.size();
    keep_alive(BFD_SECOND);
    EXPECT_EQ(sent.back().packet.desired_min_tx_us, 400000u);
    EXPECT_TRUE(sent.back().packet.poll);
    expect_interval(sent, before, 50 * BFD_MS);
    complete_poll();
    before = sent.size();
    keep_alive(5 * BFD_SECOND);
    expect_interval(sent, before, 400 * BFD_MS);
}

TEST_F(BfdSession, ShorterDetectionTimeWaitsForTheFinal) // RFC 5880, 6.8.3
{
    auto config = bfd_config(1, 2, 1);
    config.min_rx_us = 300000;
    bring_up(config);
    complete_poll();
    config.min_rx_us = 50000;
    set(config);
    run(899 * BFD_MS);
    EXPECT_EQ(status().state, SL_BFD_UP);
    complete_poll();
    run(149 * BFD_MS);
    EXPECT_EQ(status().state, SL_BFD_UP);
    run(BFD_MS);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
}

TEST_F(BfdSession, ChangeDuringPollStartsAnotherPoll) // RFC 5880, 6.8.3
{
    bring_up();
    complete_poll();
    auto config = bfd_config(1, 2, 1);
    config.min_tx_us = 100000;
    set(config);
    config.min_tx_us = 400000;
    set(config);
    peer.final = true;
    receive_state(SL_BFD_UP); // this Final may belong to the first Poll
    size_t before = sent.size();
    run(100 * BFD_MS);
    ASSERT_GT(sent.size(), before) << "still at the old interval";
    EXPECT_FALSE(sent.back().packet.poll) << "until a packet without Final came";
    peer.final = false;
    receive_state(SL_BFD_UP);
    run(50 * BFD_MS);
    EXPECT_TRUE(sent.back().packet.poll);
    complete_poll();
    before = sent.size();
    keep_alive(5 * BFD_SECOND);
    expect_interval(sent, before, 400 * BFD_MS);
}

TEST_F(BfdSession, ChangeRightAfterAPollWaitsForAPacketWithoutFinal) // RFC 5880, 6.8.3
{
    bring_up();
    peer.final = true;
    receive_state(SL_BFD_UP);
    auto config = bfd_config(1, 2, 1);
    config.min_rx_us = 60000;
    set(config);
    run(50 * BFD_MS);
    EXPECT_FALSE(sent.back().packet.poll);
    peer.final = false;
    receive_state(SL_BFD_UP);
    run(50 * BFD_MS);
    EXPECT_TRUE(sent.back().packet.poll);
}

TEST_F(BfdSession, RemoteDemandModeStopsPeriodicPackets) // RFC 5880, 6.6, 6.8.7
{
    bring_up();
    complete_poll();
    peer.demand = true;
    receive_state(SL_BFD_UP);
    size_t before = sent.size();
    keep_alive(5 * BFD_SECOND);
    EXPECT_EQ(sent.size(), before);
    auto config = bfd_config(1, 2, 1);
    config.min_rx_us = 60000;
    set(config);
    run(50 * BFD_MS);
    ASSERT_GT(sent.size(), before) << "but polls";
    EXPECT_TRUE(sent.back().packet.poll);
    EXPECT_FALSE(sent.back().packet.demand);
    complete_poll();
    before = sent.size();
    keep_alive(BFD_SECOND);
    EXPECT_EQ(sent.size(), before);
    peer.demand = false;
    receive_state(SL_BFD_UP);
    run(50 * BFD_MS);
    EXPECT_GT(sent.size(), before) << "6.8.14";
}

TEST_F(BfdSession, NewDiscriminatorIsSentImmediately)
{
    bring_up();
    sl_bfd_change_discriminator(table, 1, 5, 3, now_ns);
    EXPECT_EQ(sent.back().packet.my_discriminator, 5u);
    EXPECT_EQ(status(5).state, SL_BFD_UP);
    EXPECT_EQ(status(5).slot, 3u);
    EXPECT_EQ(sl_bfd_status(table, 1), nullptr);
}

TEST_F(BfdSession, SendIsRetriedSoonAfterBufferExhaustion)
{
    bring_up();
    size_t before = sent.size();
    has_buffers = false;
    receive_state(SL_BFD_DOWN);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
    has_buffers = true;
    run(SL_BFD_RETRY_NS);
    ASSERT_EQ(sent.size(), before + 1) << "not an interval of a second later";
    EXPECT_EQ(sent.back().packet.state, SL_BFD_DOWN);
}

TEST_F(BfdSession, LocalStallExtendsDetectionTime)
{
    bring_up();
    run(40 * BFD_MS);
    now_ns += 10 * BFD_SECOND; // the host stalls and its RX queue overflows
    sl_bfd_run_timers(table, now_ns);
    EXPECT_EQ(status().state, SL_BFD_UP);
    run(60 * BFD_MS); // the pause counts from the next timer, up to an interval after it began
    EXPECT_EQ(status().state, SL_BFD_UP);
    run(90 * BFD_MS);
    EXPECT_EQ(status().state, SL_BFD_DOWN) << "what is left of the Detection Time has passed";
}

TEST_F(BfdSession, ReportedStallExtendsDetectionTime)
{
    bring_up();
    run(100 * BFD_MS);
    sl_bfd_report_stall(table, 70 * BFD_MS);
    run(120 * BFD_MS - 1);
    EXPECT_EQ(status().state, SL_BFD_UP);
    run(1);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
}

// Otherwise small timer delays would accumulate and postpone failure detection.
TEST_F(BfdSession, SlightlyLateTimersAreNotTreatedAsStall)
{
    bring_up();
    uint64_t silent_ns = now_ns + 150 * BFD_MS;
    while (now_ns < silent_ns) {
        now_ns = sl_bfd_deadline_ns(table) + SL_BFD_LATE_NS / 2;
        sl_bfd_run_timers(table, now_ns);
    }
    EXPECT_EQ(status().state, SL_BFD_DOWN);
    EXPECT_LE(now_ns, silent_ns + SL_BFD_LATE_NS / 2);
}

TEST_F(BfdSession, LocalStallExtendsDetectionTimeOnlyOnce)
{
    bring_up();
    now_ns += 10 * BFD_SECOND;
    receive_state(SL_BFD_UP); // it had waited in a queue
    run(150 * BFD_MS - 1);
    EXPECT_EQ(status().state, SL_BFD_UP);
    run(1);
    EXPECT_EQ(status().state, SL_BFD_DOWN);
}

TEST(BfdSessions, OneCallFiresABoundedNumberOfTimers)
{
    BfdHost host(200);
    for (uint32_t i = 1; i <= 200; i++)
        host.set(bfd_config(1, uint8_t(i + 1), i));
    host.now_ns += 350 * BFD_MS;
    sl_bfd_run_timers(host.table, host.now_ns);
    EXPECT_EQ(host.sent.size(), size_t(SL_BFD_FIRE_MAX));
    EXPECT_LE(sl_bfd_deadline_ns(host.table), host.now_ns);
    host.run(0);
    EXPECT_EQ(host.sent.size(), 200u);
    std::set<uint16_t> ports;
    for (const auto &one : host.sent) {
        EXPECT_GE(one.source_port, 49152); // RFC 5881, 4
        ports.insert(one.source_port);
    }
    EXPECT_EQ(ports.size(), 200u);
}
