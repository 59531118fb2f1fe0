// SPDX-License-Identifier: BSD-3-Clause
// User events are delivered exactly once to every member, including after a partition.
#include <cerrno>

#include "lib/gossip/items/items_state.h"
#include "lib/host/user_event.h"
#include "tests/unit/cluster.h"

namespace
{

class UserEvents : public ::testing::Test
{
  protected:
    Cluster cluster;

    int send(int number, const std::string &name, const std::string &payload = "")
    {
        sl_user_event event = {};
        event.name_bytes = (uint8_t)name.size();
        event.payload_bytes = (uint16_t)payload.size();
        memcpy(event.bytes, name.data(), name.size());
        memcpy(event.bytes + name.size(), payload.data(), payload.size());
        int error =
            sl_user_event_send(cluster.node(number).engine, cluster.now(), &event, sizeof(event));
        cluster.node(number).step(nullptr);
        return error;
    }

    // Returns the minimum and maximum number of events reported by any node.
    std::pair<size_t, size_t> reported()
    {
        size_t min_count = SIZE_MAX, max_count = 0;
        for (auto &[number, node] : cluster.nodes) {
            size_t count = node->count_events(SL_EVENT_USER);
            min_count = std::min(min_count, count);
            max_count = std::max(max_count, count);
        }
        return {min_count, max_count};
    }
    bool all_have(size_t count)
    {
        return reported() == std::pair<size_t, size_t>{count, count};
    }
};

TEST_F(UserEvents, EachMemberReportsEventOnce)
{
    form(cluster, 10);
    EXPECT_EQ(send(3, "deploy", "v7"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_have(1); }, 2 * kS));
    cluster.run(20 * kS);
    EXPECT_TRUE(all_have(1));
}

TEST_F(UserEvents, LeaveFlushesPendingEvents)
{
    form(cluster, 4);
    cluster.run(2 * kS);
    for (int i = 0; i < 100; i++)
        ASSERT_EQ(send(4, "bye", std::string(20, 'p')), 0);
    ASSERT_EQ(sl_engine_leave(cluster.node(4).engine, cluster.now()), 0);
    cluster.node(4).step(nullptr);
    ASSERT_TRUE(
        cluster.run_until([&] { return cluster.node(4).stats().phase == SL_PHASE_LEFT; }, 2 * kS));
    EXPECT_EQ(cluster.node(4).stats().leave_incomplete, 0u);
    cluster.kill(4);
    EXPECT_TRUE(cluster.run_until([&] { return all_have(100); }, 10 * kS)) << reported().first;
}

TEST_F(UserEvents, LeaveReportsIncompleteFlush)
{
    form(cluster, 4);
    cluster.run(2 * kS);
    for (int i = 0; i < 1000 && send(4, "bye", std::string(400, 'p')) == 0;)
        i++;
    ASSERT_EQ(sl_engine_leave_for_restart(cluster.node(4).engine, cluster.now(), nullptr, 0), 0);
    cluster.node(4).step(nullptr);
    ASSERT_TRUE(cluster.run_until([&] { return cluster.node(4).stats().phase == SL_PHASE_LEFT; },
                                  SL_RESTART_GRACE_NS));
    EXPECT_EQ(cluster.node(4).stats().leave_incomplete, 1u);
}

TEST_F(UserEvents, LaterEventHasHigherLamportTime)
{
    form(cluster, 3);
    for (int i = 0; i < 5; i++)
        send(3, "deploy");
    ASSERT_TRUE(cluster.run_until([&] { return all_have(5); }, 2 * kS));
    uint64_t lamport_before =
        sl_items_get_store(cluster.node(1).engine, SL_STORE_EVENTS)->lamport_time;
    EXPECT_GE(lamport_before, 5u);
    send(1, "deploy");
    ASSERT_TRUE(cluster.run_until([&] { return all_have(6); }, 2 * kS));
    EXPECT_EQ(sl_items_get_store(cluster.node(2).engine, SL_STORE_EVENTS)->lamport_time,
              lamport_before + 1);
}

TEST_F(UserEvents, ForgedLamportTimeCannotExhaustClock)
{
    form(cluster, 3);
    const auto time_of = [&](int number) -> uint64_t & {
        return sl_items_get_store(cluster.node(number).engine, SL_STORE_EVENTS)->lamport_time;
    };
    size_t count = 0;
    for (int bits : {64, 52, 50}) {
        time_of(3) = (bits == 64 ? 0 : uint64_t(1) << bits) - 2;
        send(3, "greatest");
        cluster.run(2 * kS);
        for (int sender : {1, 2}) {
            uint64_t before = time_of(1);
            send(sender, "later");
            ASSERT_TRUE(
                cluster.run_until([&] { return time_of(3 - sender) == before + 1; }, 2 * kS))
                << bits << " " << sender;
            count++;
        }
    }
    EXPECT_GE(reported().first, count);
}

TEST_F(UserEvents, MemberCanSendAfterOthersFillStore)
{
    cluster.configure = [](sl_config &c) { c.max_events = 64; };
    form(cluster, 6);
    for (int sender = 2; sender <= 6; sender++) {
        while (send(sender, "flood") == 0)
            cluster.run(20 * kMs);
        cluster.run(5 * kS);
    }
    size_t before = cluster.node(2).count_events(SL_EVENT_USER);
    EXPECT_EQ(send(1, "deploy"), 0);
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.node(2).count_events(SL_EVENT_USER) == before + 1; }, 5 * kS));
}

TEST_F(UserEvents, AllAcceptedConcurrentEventsAreDelivered)
{
    cluster.configure = [](sl_config &c) { c.max_events = 512; };
    form(cluster, 6);
    size_t accepted = 0;
    for (int sender = 1; sender <= 6; sender++) {
        while (send(sender, "step", std::string(500, 'p')) == 0)
            accepted++;
    }
    EXPECT_TRUE(cluster.run_until([&] { return all_have(accepted); }, 60 * kS));
}

// Checks the limits given in docs/state-and-events.md.
TEST_F(UserEvents, SenderStopsAtTheDocumentedLimits)
{
    form(cluster, 6);
    const auto accepted = [&](int sender, size_t payload_bytes, int refusal) {
        size_t count = 0;
        int error;
        while ((error = send(sender, "e", std::string(payload_bytes, 'p'))) == 0)
            count++;
        EXPECT_EQ(error, refusal);
        return count;
    };
    const size_t each = 128 * 1024 / (1 + 500 + 13);
    for (int sender = 1; sender <= 3; sender++)
        EXPECT_EQ(accepted(sender, 500, -EDQUOT), each);
    ASSERT_TRUE(cluster.run_until([&] { return all_have(3 * each); }, 120 * kS));
    EXPECT_EQ(3 * each + accepted(4, 500, -ENOSPC), 512 * 1024u / (1 + 500 + 45));
    cluster.run(2 * SL_USER_EVENT_RETENTION_NS + 90 * kS);
    for (int sender = 1; sender <= 4; sender++)
        EXPECT_EQ(accepted(sender, 0, -EDQUOT), 1024u);
    const size_t all = 512 * 1024 / (1 + 500 + 45) + 4096;
    ASSERT_TRUE(cluster.run_until([&] { return all_have(all); }, 120 * kS));
    EXPECT_EQ(accepted(5, 0, -ENOSPC), size_t{SL_LIGHT_USER_ITEMS});
    EXPECT_EQ(sl_engine_limits(cluster.node(5).engine)->refusals[SL_LIMIT_STORE_EVENTS], 1u);
}

TEST_F(UserEvents, EventsWithSameNameAreNotCoalesced)
{
    form(cluster, 5);
    send(3, "deploy");
    send(3, "deploy");
    send(4, "deploy");
    EXPECT_TRUE(cluster.run_until([&] { return all_have(3); }, 2 * kS));
}

TEST_F(UserEvents, AreDeliveredAfterPartitionShorterThanRetention)
{
    form(cluster, 5);
    cluster.reachable = [](int a, int b) { return (a == 5) == (b == 5); };
    send(3, "deploy");
    cluster.run(SL_USER_EVENT_RETENTION_NS - 30 * kS);
    EXPECT_EQ(cluster.node(5).count_events(SL_EVENT_USER), 0u);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(cluster.run_until([&] { return all_have(1); }, 30 * kS));
}

TEST_F(UserEvents, SenderRestartCausesNoLossOrDuplicates)
{
    form(cluster, 5);
    send(3, "deploy");
    ASSERT_TRUE(cluster.run_until([&] { return all_have(1); }, 2 * kS));
    cluster.reachable = [](int a, int b) { return (a == 5) == (b == 5); };
    send(3, "scale");
    cluster.run(2 * kS);
    cluster.kill(3);
    cluster.start(3, {1});
    send(3, "deploy"); // at a Lamport time that it used before
    cluster.run(20 * kS);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_USER), 3u);
    cluster.reachable = [](int, int) { return true; };
    EXPECT_TRUE(cluster.run_until([&] { return cluster.node(5).count_events(SL_EVENT_USER) == 3; },
                                  30 * kS));
    cluster.run(20 * kS);
    for (int i : {1, 2, 4, 5})
        EXPECT_EQ(cluster.node(i).count_events(SL_EVENT_USER), 3u) << i;
}

TEST_F(UserEvents, ExpiredEventsArePurgedAndNotRedelivered)
{
    form(cluster, 5);
    for (int i = 0; i < 40; i++)
        send(3, "deploy");
    cluster.run(11 * 60 * kS);
    EXPECT_TRUE(all_have(40));
    for (auto &[number, node] : cluster.nodes)
        EXPECT_EQ(node->engine->stores[SL_STORE_EVENTS]->totals.item_count, 0u);
}

// Delivery must not depend on synchronized wall clocks.
TEST_F(UserEvents, AreDeliveredDespiteOneHourClockSkew)
{
    cluster.wall_s = 10000;
    form(cluster, 3);
    cluster.wall_s -= 3600;
    cluster.start(4, {1});
    cluster.wall_s += 7200;
    cluster.start(5, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
    for (int sender : {1, 4, 5})
        EXPECT_EQ(send(sender, "deploy"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_have(3); }, 5 * kS));
}

TEST_F(UserEvents, RestartedMemberSkipsEarlierEvents)
{
    form(cluster, 5);
    send(3, "deploy");
    cluster.run(kS);
    cluster.kill(5);
    cluster.start(5, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
    send(3, "scale");
    cluster.run(20 * kS);
    EXPECT_EQ(cluster.node(5).count_events(SL_EVENT_USER), 1u);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_USER), 2u);
}

// Receivers do not report an event with an implausible TTL.
TEST_F(UserEvents, TtlSentToPeersNeverExceedsRetentionTime)
{
    form(cluster, 3);
    send(1, "first");
    cluster.run(10 * kMs); // shorter than the gossip interval
    send(1, "second");
    const sl_store *store = &sl_items_get_store(cluster.node(1).engine, SL_STORE_EVENTS)->store;
    sl_store_range range;
    struct sl_item item;
    uint32_t count = 0;
    sl_store_range_begin(&range, store, 0, UINT64_MAX);
    for (; sl_store_range_next(&range, &item); count++) {
        uint8_t bytes[SL_STATE_BYTES_MAX];
        sl_state_record record;
        uint32_t length = sl_items_encode(store, &item, 0, 0, bytes, sizeof(bytes));
        ASSERT_TRUE(sl_state_record_read(bytes, length, &record));
        EXPECT_LE(record.left_ms, SL_USER_EVENT_RETENTION_NS / 1000000);
    }
    EXPECT_EQ(count, 2u);
}

// Events queued during the stall still carry the TTL that they had when they were sent.
TEST_F(UserEvents, LongStallDoesNotResurrectExpiredEvents)
{
    form(cluster, 5);
    cluster.pause(5);
    send(3, "deploy");
    cluster.run(13 * 60 * kS);
    cluster.resume(5);
    cluster.run(20 * kS);
    for (int i : {1, 2, 3, 4})
        EXPECT_EQ(cluster.node(i).count_events(SL_EVENT_USER), 1u) << i;
}

} // namespace
