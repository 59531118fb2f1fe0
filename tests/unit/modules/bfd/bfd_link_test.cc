// SPDX-License-Identifier: BSD-3-Clause
// Randomized tests of two BFD hosts over a simulated link with loss, delay and outages.
#include <algorithm>
#include <map>
#include <random>

#include "tests/unit/modules/bfd/bfd_fixture.h"

namespace
{
constexpr uint64_t DELAY_MIN = 1 * BFD_MS, DELAY_MAX = 5 * BFD_MS;

struct Side {
    BfdHost host;
    uint64_t expires_ns = 0;       // when its Detection Time expires
    uint64_t arrives_ns = 0;       // arrival of the last packet in flight; prevents reordering
    uint64_t stalled_until_ns = 0; // incoming packets are queued until then
    bool is_tx_down = false;       // nothing that it sends arrives
    bool is_up() const
    {
        return host.status().state == SL_BFD_UP;
    }
    explicit Side(uint64_t seed) : host(1, seed)
    {
    }
};

class Link
{
  public:
    explicit Link(uint64_t seed, uint32_t echo_us = 0)
        : random(seed), sides{Side(2 * seed), Side(2 * seed + 1)}
    {
        for (int i = 0; i < 2; i++) {
            auto config = bfd_config(uint8_t(i + 1), uint8_t(2 - i), 1);
            config.echo_tx_us = config.min_echo_rx_us = echo_us;
            sides[i].host.set(config);
            sides[i].host.on_send = [this, i](const BfdSent &sent) {
                transmit(i, {1 - i, sent, {}});
            };
            sides[i].host.on_echo = [this, i](const BfdEcho &echo) {
                transmit(i, {1 - i, {}, echo});
            };
        }
    }

    // Processes all events in order, calling `check` after each.
    template <typename Check> void run(uint64_t for_ns, Check check)
    {
        uint64_t end_ns = now_ns + for_ns;
        for (;;) {
            uint64_t next_ns = waiting.empty() ? UINT64_MAX : waiting.begin()->first;
            for (const auto &side : sides)
                next_ns = std::min(
                    next_ns, std::max(sl_bfd_deadline_ns(side.host.table), side.stalled_until_ns));
            if (next_ns > end_ns)
                break;
            now_ns = std::max(now_ns, next_ns);
            deliver();
            for (auto &side : sides) {
                side.host.now_ns = now_ns;
                if (side.stalled_until_ns <= now_ns)
                    sl_bfd_run_timers(side.host.table, now_ns);
            }
            check();
        }
        now_ns = end_ns;
        sides[0].host.now_ns = sides[1].host.now_ns = now_ns;
    }
    void run(uint64_t for_ns)
    {
        run(for_ns, [] {});
    }

    void stall(int side, uint64_t for_ns)
    {
        sides[side].stalled_until_ns = now_ns + for_ns;
        std::multimap<uint64_t, Packet> later; // delay its packets until the stall ends
        for (auto &[at_ns, packet] : waiting)
            later.emplace(packet.to == side ? std::max(at_ns, now_ns + for_ns) : at_ns, packet);
        waiting.swap(later);
    }

    size_t times_down() const
    {
        size_t count = 0;
        for (const auto &side : sides)
            for (const auto &change : side.host.changes)
                count += change.state == SL_BFD_DOWN;
        return count;
    }

    std::mt19937_64 random;
    uint64_t now_ns = 5 * BFD_SECOND;
    unsigned loss_percent = 0;
    Side sides[2];

  private:
    struct Packet {
        int to;
        BfdSent sent;
        BfdEcho echo; // if not empty, used instead of `sent`
    };

    void transmit(int from, const Packet &packet)
    {
        if (sides[from].is_tx_down || random() % 100 < loss_percent)
            return;
        Side &to = sides[1 - from];
        uint64_t at_ns = now_ns + DELAY_MIN + random() % (DELAY_MAX - DELAY_MIN);
        to.arrives_ns = std::max({at_ns, to.stalled_until_ns, to.arrives_ns});
        waiting.emplace(to.arrives_ns, packet);
    }

    void deliver()
    {
        while (!waiting.empty() && waiting.begin()->first <= now_ns) {
            Packet packet = waiting.begin()->second;
            waiting.erase(waiting.begin());
            Side &side = sides[packet.to];
            side.host.now_ns = now_ns;
            if (!packet.echo.bytes.empty()) {
                side.host.receive_echo(packet.echo.bytes, packet.echo.head);
                continue;
            }
            side.expires_ns =
                now_ns + 3 * std::max(50000u, packet.sent.packet.desired_min_tx_us) * 1000ull;
            side.host.receive(packet.sent.bytes,
                              bfd_path(uint8_t(packet.to + 1), uint8_t(2 - packet.to)));
        }
    }

    std::multimap<uint64_t, Packet> waiting;
};
} // namespace

TEST(BfdLink, BothSidesComeUpWithinASecondAndStayUp)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        Link link(seed);
        link.run(BFD_SECOND);
        EXPECT_TRUE(link.sides[0].is_up() && link.sides[1].is_up()) << seed;
        link.run(20 * BFD_SECOND);
        EXPECT_EQ(link.times_down(), 0u) << seed;
    }
}

TEST(BfdLink, SessionIsNeverUpPastDetectionTime)
{
    for (uint64_t seed = 1; seed <= 300; seed++) {
        Link link(seed);
        link.loss_percent = seed % 40;
        auto check = [&] {
            for (const auto &side : link.sides)
                ASSERT_FALSE(side.is_up() && link.now_ns > side.expires_ns) << seed;
        };
        for (int outage = 0; outage < 10; outage++) {
            link.run(link.random() % (2 * BFD_SECOND), check);
            unsigned which = 1 + link.random() % 3; // one direction, the other, or both
            link.sides[0].is_tx_down = (which & 1) != 0;
            link.sides[1].is_tx_down = (which & 2) != 0;
            link.run(DELAY_MAX, check); // drain packets in flight
            // The side that receives nothing goes down; the other side then receives that state, or
            // times out.
            for (int side = 0; side < 2; side++) {
                uint64_t end_ns = std::max(link.sides[0].expires_ns, link.sides[1].expires_ns);
                link.run(end_ns > link.now_ns ? end_ns - link.now_ns : 0, check);
                ASSERT_FALSE(link.sides[0].is_up() && link.sides[1].is_up()) << seed;
            }
            link.sides[0].is_tx_down = link.sides[1].is_tx_down = false;
        }
        link.loss_percent = 0;
        link.run(3 * BFD_SECOND, check);
        EXPECT_TRUE(link.sides[0].is_up() && link.sides[1].is_up()) << seed;
    }
}

TEST(BfdLink, StallOfTwoIntervalsCausesNoFlap)
{
    // A packet may have been sent 0.9 intervals before the pause, and delays differ.
    const uint64_t kLongest = 150 * BFD_MS - 45 * BFD_MS - (DELAY_MAX - DELAY_MIN) - 1;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        Link link(seed);
        link.run(2 * BFD_SECOND);
        for (int pause = 0; pause < 30; pause++) {
            link.stall(int(link.random() % 2), kLongest - link.random() % (20 * BFD_MS));
            link.run(link.random() % BFD_SECOND + 2 * kLongest);
        }
        EXPECT_EQ(link.times_down(), 0u) << seed;
    }
}

TEST(BfdLink, IntervalsChangeWithoutAFlapUnderLoss)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        Link link(seed);
        link.run(2 * BFD_SECOND);
        link.loss_percent = 2;
        for (int change = 0; change < 20; change++) {
            int i = int(link.random() % 2);
            auto config = bfd_config(uint8_t(i + 1), uint8_t(2 - i), 1);
            config.min_tx_us = 10000 + uint32_t(link.random() % 490000);
            config.min_rx_us = 10000 + uint32_t(link.random() % 490000);
            config.detect_multiplier = 5;
            link.sides[i].host.set(config);
            link.run(link.random() % (2 * BFD_SECOND));
        }
        EXPECT_EQ(link.times_down(), 0u) << seed;
    }
}

// Each side returns the other's echo packets, so both need both directions.
TEST(BfdLink, EchoDetectsFailureFasterThanControlPackets)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        Link link(seed, 20000);
        link.run(4 * BFD_SECOND);
        ASSERT_EQ(link.times_down(), 0u) << seed;
        for (const auto &side : link.sides)
            ASSERT_EQ(side.host.status().echo_us, 20000u) << seed;
        link.sides[seed % 2].is_tx_down = true;
        link.run(60 * BFD_MS + 2 * DELAY_MAX);
        EXPECT_FALSE(link.sides[0].is_up() || link.sides[1].is_up()) << seed;
        link.sides[seed % 2].is_tx_down = false;
        link.run(3 * BFD_SECOND);
        EXPECT_TRUE(link.sides[0].is_up() && link.sides[1].is_up()) << seed;
    }
}

TEST(BfdLink, StallOfTwoEchoIntervalsCausesNoFlap)
{
    const uint64_t kLongest = 60 * BFD_MS - 18 * BFD_MS - 2 * (DELAY_MAX - DELAY_MIN) - 1;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        Link link(seed, 20000);
        link.run(4 * BFD_SECOND);
        for (int pause = 0; pause < 30; pause++) {
            link.stall(int(link.random() % 2), kLongest - link.random() % (10 * BFD_MS));
            link.run(link.random() % BFD_SECOND + 3 * kLongest);
        }
        EXPECT_EQ(link.times_down(), 0u) << seed;
    }
}
