/* SPDX-License-Identifier: BSD-3-Clause */
/* Node info, member lists, and statistics as reported through struct sl_node_access. */
#include "ports/management/alarms/up_set_event.h"
#include "tests/dpdk/daemon/node_fixture.h"

namespace node_test
{
TEST_F(DaemonNode, InfoReportsSelfAndCountsByStatus)
{
    fill(MEMBERS - 1);
    auto *view = const_cast<sl_view *>(sl_engine_view(node->runtime.loop.engine));
    for (uint64_t i : {3, 7, 11}) { // These members are LEFT.
        uint64_t word, id = 0x9e3779b97f4a7c15ull * (i + 1);
        uint32_t slot = sl_view_find(view, id, &word);
        sl_view_mark_removed(view, slot, word);
    }
    sl_node_info info;
    ASSERT_EQ(api.info(api.context, &info), 0);
    EXPECT_STREQ(info.self.name, "n0");
    EXPECT_EQ(info.self.id, node->id());
    EXPECT_TRUE(info.self.self);
    EXPECT_EQ(info.members_by_status[SL_ALIVE], MEMBERS / 4 + 1);
    EXPECT_EQ(info.members_by_status[SL_SUSPECT], MEMBERS / 4);
    EXPECT_EQ(info.members_by_status[SL_DEAD], MEMBERS / 4);
    EXPECT_EQ(info.members_by_status[SL_LEFT], MEMBERS / 4 - 1 - 3);
    EXPECT_EQ(info.members_by_status[SL_STATUS_REMOVED], 3u) << "removed";
}

TEST_F(DaemonNode, StatsIncludeAllWorkerLoadFields)
{
    sl_worker_load &load = node->runtime.workers[0]->load;
    load = {.polls = 11, .empty_polls = 12, .busy_ns = 13, .asleep_ns = 14, .cpu = 15, .lcore = 16};
    auto stats = std::make_unique<sl_node_stats>();
    ASSERT_EQ(api.stats(api.context, stats.get()), 0);
    EXPECT_EQ(stats->worker_count, 1u);
    const sl_worker_load &reported = stats->workers[0];
    EXPECT_EQ(reported.polls, 11u);
    EXPECT_EQ(reported.empty_polls, 12u);
    EXPECT_EQ(reported.busy_ns, 13u);
    EXPECT_EQ(reported.asleep_ns, 14u);
    EXPECT_EQ(reported.cpu, 15u);
    EXPECT_EQ(reported.lcore, 16u);
}

TEST_F(DaemonNode, StatsIncludeUnresolvedNeighborDrops)
{
    auto stats = std::make_unique<sl_node_stats>();
    node->runtime.workers[0]->counters.drops[SL_DROP_NEIGHBOR_UNRESOLVED] = 2;
    node->runtime.neighbors->unresolved_drops = 5;
    ASSERT_EQ(api.stats(api.context, stats.get()), 0);
    EXPECT_EQ(stats->counters.drops[SL_DROP_NEIGHBOR_UNRESOLVED], 7u);
}

TEST_F(DaemonNode, PaginationListsEachMemberOnce)
{
    fill(MEMBERS - 1);
    std::vector<sl_member_info> page(96);
    std::set<std::string> names;
    uint64_t after = 0;
    uint32_t selves = 0, pages = 0;
    for (int count = 96; count == 96; pages++) {
        count = api.members(api.context, after, page.data(), 96);
        ASSERT_GE(count, 0);
        ASSERT_LE(count, 96);
        for (int i = 0; i < count; i++) {
            ASSERT_GT(page[(size_t)i].id, after);
            after = page[(size_t)i].id;
            selves += page[(size_t)i].self;
            names.insert(page[(size_t)i].name);
        }
    }
    EXPECT_EQ(names.size(), (size_t)MEMBERS);
    EXPECT_EQ(selves, 1u);
    EXPECT_EQ(pages, MEMBERS / 96 + 1);
    EXPECT_EQ(api.members(api.context, UINT64_MAX, page.data(), 96), 0);
}

TEST_F(DaemonNode, MemberOfOtherAddressFamilyIsReachableOnlyViaDualStackPeer)
{
    using Names = std::set<std::string>;
    add("a", true, false);
    add("b", false, true);
    EXPECT_EQ(unreachable(), (std::pair<Names, Names>{{"b"}, {}}));
    add("c", true, true);
    EXPECT_EQ(unreachable(), (std::pair<Names, Names>{{"b"}, {"b"}}));
}

// SL_EVENT_UP_SET_CHANGED, which reports a change in the members that can accept traffic.
class UpSetChanges : public DaemonNode
{
  protected:
    unsigned events()
    {
        unsigned found = 0;
        sl_feed_event event;
        sl_engine_loop_drain_commands(&node->runtime.loop, sl_clock_now(&node->runtime.clock));
        while (api.event(api.context, &cursor_, &event) > 0)
            found += event.type == SL_EVENT_UP_SET_CHANGED;
        return found;
    }
    // Poll twice, bypassing the rate limits. Returns the number of events generated.
    unsigned poll_events()
    {
        for (int i = 0; i < 2; i++) {
            context.inspection.census.due_ns = context.inspection.traffic_due_ns = 0;
            sl_up_set_event_poll(&context.inspection, api.submit, api.context);
        }
        return events();
    }
    void leave(uint64_t number)
    {
        const uint32_t slot = find_slot(number);
        sl_view_mark_removed(view(), slot,
                             sl_word_with_status(sl_view_slot_word(view(), slot), SL_LEFT));
    }
    void raise(uint64_t number, sl_status status)
    {
        const uint32_t slot = find_slot(number);
        const uint64_t generation = sl_word_generation(sl_view_slot_word(view(), slot));
        sl_view_advance_word(view(), slot, sl_word(generation + 1, 0, status));
    }
    void set_second(uint64_t number, const std::vector<uint8_t> &address)
    {
        char fields[SL_FIELDS_BYTES_MAX];
        const sl_endpoint second = sl_endpoint_v4(address.data(), 7947);
        sl_identity identity = sl_cold_identity(sl_view_cold_record(view(), find_slot(number)));
        identity.fields = fields;
        identity.fields_bytes = sl_fields_write_second_endpoint(fields, &second);
        ASSERT_EQ(sl_view_set_identity(view(), find_slot(number), &identity), 0);
    }

  private:
    sl_view *view()
    {
        return const_cast<sl_view *>(sl_engine_view(node->runtime.loop.engine));
    }
    uint32_t find_slot(uint64_t number)
    {
        return sl_view_find(view(), 0x9e3779b97f4a7c15ull * (number + 1), nullptr);
    }

    sl_event_cursor cursor_ = {};
};

TEST_F(UpSetChanges, SimultaneousChangesProduceOneEvent)
{
    fill(1000);
    EXPECT_EQ(poll_events(), 1u) << "one event covers all initial members";
    EXPECT_EQ(poll_events(), 0u);
    for (uint64_t i = 0; i < 1000; i += 4) // these are alive
        leave(i);
    EXPECT_EQ(poll_events(), 1u);
    EXPECT_EQ(poll_events(), 0u);
    leave(2); // was dead
    EXPECT_EQ(poll_events(), 0u);
}

TEST_F(UpSetChanges, MemberThatDiesAndReturnsBetweenPollsStillProducesEvent)
{
    fill(4);
    ASSERT_EQ(poll_events(), 1u);
    for (sl_status status : {SL_DEAD, SL_ALIVE}) { // a program may list the members in between
        raise(0, status);
        context.inspection.census.due_ns = 0;
        sl_census_update(&context.inspection.census, &context.inspection.reader);
    }
    EXPECT_EQ(poll_events(), 1u);
    EXPECT_EQ(poll_events(), 0u);
}

TEST_F(UpSetChanges, SecondPlaneAddressChangeProducesEvent)
{
    fill(4);
    ASSERT_EQ(poll_events(), 1u);
    for (uint8_t last : {1, 2}) {
        set_second(0, {10, 3, 0, last});
        EXPECT_EQ(poll_events(), 1u);
    }
}
} // namespace node_test
