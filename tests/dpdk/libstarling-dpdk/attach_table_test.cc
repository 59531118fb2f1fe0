/* SPDX-License-Identifier: BSD-3-Clause */
/* Write queues that feed a group's table. */
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/mirror.h"

namespace attach_test
{
/* Nodes a and b are a pair, of which a is the owner. */
class TableQueue : public DpdkAttach
{
  protected:
    void SetUp() override
    {
        node[0].failover = node[1].failover = &failover;
        form_cluster();
        clock_offset_ns = SL_FAILOVER_LEASE_NS_MAX; /* skip the wait after startup */
        ASSERT_TRUE(until([&] { return status(0).term != 0 || status(1).term != 0; }));
        ASSERT_TRUE(until([&] {
            return sl_group_move(sl_dpdk_node(dpdk[0]), 0, 0, "a") == -EALREADY &&
                   status(0).copies[1].state == SL_COPY_VERIFIED;
        }));
        term = sl_group_term(sl_dpdk_node(dpdk[0]), 0);
        const auto record = [](void *context, const sl_write *, int error) {
            static_cast<std::vector<int> *>(context)->push_back(error);
        };
        ASSERT_EQ(sl_write_queue_create(dpdk[0], 0, record, &errors, &queue), 0);
    }

    sl_table_status status(int i)
    {
        auto out = Sized<sl_table_status>();
        EXPECT_EQ(sl_table_get_status(sl_dpdk_node(dpdk[i]), 0, &out), 0);
        return out;
    }

    uint64_t acknowledged()
    {
        uint64_t count;
        result = sl_write_queue_acknowledged(queue, status(0).id, term, &count);
        return count;
    }

    void enqueue(unsigned count)
    {
        for (unsigned i = 0; i < count; i++) {
            const std::string name = "k" + std::to_string(next_key++);
            sl_write write = SetWrite(name, "1");
            write.table_id = status(0).id;
            write.term = term;
            ASSERT_EQ(sl_write_queue_enqueue_burst(queue, &write, 1), 1u);
        }
    }

    int set_group(int i, const sl_group_config &next, uint32_t flags = 0)
    {
        int error = 0;
        EXPECT_TRUE(until([&] {
            error = sl_failover_set_groups(sl_dpdk_node(dpdk[i]), 0, &next, 1, flags, nullptr);
            return error != -EAGAIN;
        }));
        return error;
    }

    sl_group_config group = {sizeof(group),
                             "vip",
                             SL_QUORUM_OPTIONAL,
                             0,
                             0,
                             2,
                             {{"a", 2}, {"b", 1}},
                             {},
                             {},
                             "sessions",
                             10000,
                             0,
                             0};
    sl_failover_config failover = {sizeof(failover),
                                   SL_FAILOVER_LEASE_NS_MAX,
                                   {1, 2, {"a", "b"}},
                                   &group,
                                   1,
                                   nullptr,
                                   read_clock,
                                   nullptr};
    sl_write_queue *queue = nullptr;
    uint64_t term = 0;
    int result = 0;
    unsigned next_key = 0;
    std::vector<int> errors;
};

TEST_F(TableQueue, WritesAreAcknowledgedOnlyOnceStandbyHasThem)
{
    for (const uint64_t total : {100u, 200u}) {
        is_paused[1] = true;
        enqueue(100);
        ASSERT_TRUE(until([&] { return sl_write_queue_poll(queue); }));
        EXPECT_EQ(acknowledged(), total - 100);
        is_paused[1] = false;
        ASSERT_TRUE(until([&] { return acknowledged() == total; }));
        EXPECT_EQ(status(1).keys, total);
    }
}

TEST_F(TableQueue, WaitFailsOnceStandbyLeaves)
{
    ASSERT_TRUE(until([&] { return sl_node_leave(sl_dpdk_node(dpdk[1]), 0) == 0; }));
    ASSERT_TRUE(until([&] { return status(0).copies[1].state == SL_COPY_UNKNOWN; }));
    enqueue(1);
    EXPECT_EQ(acknowledged(), 0u);
    EXPECT_EQ(result, -EHOSTDOWN);
}

TEST_F(TableQueue, StalledOwnerRaisesAlarmAndNoLongerCallsCopyVerified)
{
    const auto is_stalled = [&] {
        return AlarmText(sl_dpdk_node(dpdk[0]), "engine-stalled") != "";
    };
    is_paused[0] = true;
    ASSERT_TRUE(until(is_stalled));
    EXPECT_EQ(status(0).copies[1].state, SL_COPY_UNKNOWN);
    EXPECT_EQ(status(0).term, 0u);
    is_paused[0] = false;
    EXPECT_TRUE(until([&] { return !is_stalled(); }));
}

TEST_F(TableQueue, HandoverIncludesQueuedWritesAndRejectsLaterOnes)
{
    ASSERT_TRUE(until([&] { return sl_node_drain(sl_dpdk_node(dpdk[0]), 0, true) == 0; }));
    ASSERT_TRUE(until([&] {
        if (status(0).term != 0)
            enqueue(10);
        return status(1).term != 0;
    }));
    EXPECT_EQ(status(1).keys, next_key);
    enqueue(1);
    ASSERT_TRUE(until([&] { return sl_write_queue_poll(queue); }));
    EXPECT_EQ(errors, std::vector<int>{-ESTALE});
}

TEST_F(TableQueue, TermAndQueueContinueAfterQuotaIsRaised)
{
    enqueue(100);
    group.table_max_keys *= 2;
    for (const int i : {0, 1})
        ASSERT_EQ(set_group(i, group), 0);
    enqueue(100);
    ASSERT_TRUE(until([&] {
        return acknowledged() == 200 && status(0).max_keys == group.table_max_keys &&
               status(1).max_keys == group.table_max_keys;
    }));
    EXPECT_EQ(status(0).term, term);
    EXPECT_EQ(status(1).keys, 200u);
}

TEST_F(TableQueue, WritesForReplacedTableFailAndQueueServesNextOne)
{
    enqueue(1);
    ASSERT_TRUE(until([&] { return acknowledged() == 1; }));
    sl_write late = SetWrite("late", "1");
    late.table_id = status(0).id;
    late.term = term;
    strcpy(group.table, "next");
    EXPECT_EQ(set_group(0, group), -EBUSY);
    for (const int i : {0, 1})
        ASSERT_EQ(set_group(i, group, SL_SET_GROUPS_FORCE), 0);
    ASSERT_EQ(sl_write_queue_enqueue_burst(queue, &late, 1), 1u);
    ASSERT_TRUE(until([&] { return sl_write_queue_poll(queue); }));
    EXPECT_EQ(errors, std::vector<int>{-ESTALE});

    ASSERT_TRUE(
        until([&] { return sl_group_move(sl_dpdk_node(dpdk[0]), 0, 0, "a") == -EALREADY; }));
    term = sl_group_term(sl_dpdk_node(dpdk[0]), 0);
    enqueue(2);
    EXPECT_TRUE(until([&] { return status(1).keys == 2; }));
}
} // namespace attach_test
