/* SPDX-License-Identifier: BSD-3-Clause */
/* Tables that come and go while another thread reads them. Intended for the sanitizers. */
#include <thread>

#include "tests/embed/readers.h"
#include "tests/embed/table_fixture.h"

namespace owner_test
{
namespace
{
Readers readers;
int allocations;

class TableChurn : public Table
{
  protected:
    void SetUp() override
    {
        for (Member *member : {&d, &e}) {
            member->config.set_deadline = nullptr;
            member->config.lease_duration_ns = SL_FAILOVER_LEASE_NS_MIN;
            member->options.retire = [](void *, sl_retire_ticket *ticket) {
                readers.waiting.push_back({ticket, readers.rounds.load()});
            };
            member->options.allocate = [](void *, size_t bytes) {
                return allocations++, calloc(1, bytes);
            };
            member->options.release = [](void *, void *memory) {
                allocations -= memory != nullptr;
                free(memory);
            };
        }
        ConfigurePair();
        d.neighbors = e.neighbors = {};
        d.Start();
        e.Start({&d});
        ASSERT_TRUE(Await([&] { return sl_group_term(d.node, 0) != 0 && IsVerified(e); }));
    }

    /* The stable table gets a write in every step. */
    bool Await(const std::function<bool()> &condition)
    {
        return network.Until(
            [&] {
                if (!readers.waiting.empty()) /* the reader may need this CPU */
                    std::this_thread::yield();
                readers.Free();
                Write(d, SetWrite("latest", std::to_string(network.now_ns)));
                return condition();
            },
            3'600'000);
    }

    void Set(const std::vector<sl_group_config> &groups)
    {
        for (Member *member : {&d, &e}) {
            int result = 0;
            ASSERT_TRUE(Await([&] {
                result =
                    sl_failover_set_groups(member->node, network.now_ns, groups.data(),
                                           (uint32_t)groups.size(), SL_SET_GROUPS_FORCE, nullptr);
                return result != -EAGAIN;
            }));
            ASSERT_EQ(result, 0);
        }
    }

    /* Add a table, replicate a key, raise its quota, and delete it. */
    void Cycle(sl_group_config group)
    {
        auto status = Sized<sl_table_status>();
        ASSERT_NO_FATAL_FAILURE(Set({d.group, group}));
        ASSERT_TRUE(
            Await([&] { return sl_group_term(d.node, 1) + sl_group_term(e.node, 1) != 0; }));
        Member &owner = sl_group_term(d.node, 1) != 0 ? d : e;
        ASSERT_TRUE(Await([&] { return Write(owner, SetWrite("key", "value"), 0, 1) == 0; }));
        group.table_max_keys *= 2;
        ASSERT_NO_FATAL_FAILURE(Set({d.group, group}));
        ASSERT_TRUE(Await([&] {
            return sl_table_get_status(e.node, 1, &status) == 0 && status.keys == 1 &&
                   status.max_keys == group.table_max_keys;
        }));
        Set({d.group});
    }

    void Read(const Member &member)
    {
        auto status = Sized<sl_table_status>();
        sl_group_report reports[2] = {Sized<sl_group_report>()};
        char value[5];
        EXPECT_GE(sl_group_list(member.node, reports, 2), 1);
        if (sl_table_get_status(member.node, 1, &status) == 0 &&
            sl_node_get(member.node, status.id, "key", 3, value, sizeof(value)) >= 0) {
            EXPECT_EQ(std::string(value, sizeof(value)), "value");
        }
    }
};

TEST_F(TableChurn, TablesComeAndGoWithoutGrowth)
{
    const uint64_t term = sl_group_term(d.node, 0);
    const int allocations_before = allocations;
    std::jthread reader([&](const std::stop_token &stop) {
        while (!stop.stop_requested()) {
            Read(d);
            Read(e);
            readers.rounds++;
            std::this_thread::yield();
        }
    });
    sl_group_config group = Group("churn");
    group.quorum = SL_QUORUM_OPTIONAL;
    group.table_max_keys = 64;
    for (int i = 0; i < 125 && !HasFailure(); i++) {
        snprintf(group.table, sizeof(group.table), "t%d", i % 100);
        Cycle(group);
    }
    EXPECT_TRUE(Await([&] { return allocations == allocations_before; })) << allocations;
    EXPECT_EQ(sl_group_term(d.node, 0), term);
    reader = {};
    readers.rounds += 2;
    readers.Free();
}

} // namespace
} // namespace owner_test
