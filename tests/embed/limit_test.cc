/* SPDX-License-Identifier: BSD-3-Clause */
/* Each limit of a node warns, counts its refusals, and names its setting. */
#include <starling/group.h>
#include <starling/state.h>

#include "tests/embed/active_alarms.h"
#include "tests/embed/network.h"

namespace limit_test
{

struct Quota {
    const char *limit, *setting;
    std::vector<const char *> settings;
    size_t value_bytes;
    int error;
};

void PrintTo(const Quota &quota, std::ostream *out)
{
    *out << quota.limit;
}

class NodeLimits : public testing::Test
{
  protected:
    void Start(std::vector<const char *> settings)
    {
        settings.push_back(nullptr);
        a.options.settings = b.options.settings = settings.data();
        a.Start();
        b.Start({&a});
        Run(1);
    }

    /* Each call of sl_node_alarms() is a poll. */
    void Run(int seconds)
    {
        for (int i = 0; i <= seconds; i++) {
            sl_node_alarms(a.node, nullptr, 0);
            network.FastForward(1000);
        }
    }

    std::string Advice(const char *name, const char *subject)
    {
        return FindAlarm(a.node, name, subject).advice;
    }

    int Set(Host &host, int number, size_t value_bytes)
    {
        const std::string key = "k" + std::to_string(number), value(value_bytes, 'v');
        return sl_node_set(host.node, network.now_ns, key.data(), key.size(), value.data(),
                           value.size(), 0);
    }

    int Delete(int number)
    {
        const std::string key = "k" + std::to_string(number);
        return sl_node_delete(a.node, network.now_ns, key.data(), key.size());
    }

    Network network;
    Host a{network, "a", 1}, b{network, "b", 2};
};

class NodeLimit : public NodeLimits, public testing::WithParamInterface<Quota>
{
};

const Quota quotas[] = {
    {"member-keys", "max_kv_member_keys", {"max_kv_member_keys=100"}, 1, -EDQUOT},
    {"member-bytes",
     "max_kv_member_bytes",
     {"max_kv_member_keys=256", "max_kv_member_bytes=16KiB"},
     200,
     -EDQUOT},
    {"store-keys", "max_kv_keys", {"max_kv_keys=200", "max_kv_member_keys=200"}, 1, -ENOSPC},
    {"store-bytes",
     "max_kv_bytes",
     {"max_kv_keys=1000", "max_kv_bytes=64KiB", "max_kv_member_bytes=64KiB"},
     500,
     -ENOSPC},
};
INSTANTIATE_TEST_SUITE_P(Quotas, NodeLimit, testing::ValuesIn(quotas));

TEST_P(NodeLimit, WarnsAndThenReportsRefusalsUntilKeysAreDeleted)
{
    const Quota &quota = GetParam();
    Start(quota.settings);
    for (int i = 0; i < 40; i++)
        ASSERT_EQ(Set(b, i, quota.value_bytes), 0);
    int count = 0, error;
    while (Advice("limit-near", quota.limit).empty()) {
        ASSERT_EQ(Set(a, count++, quota.value_bytes), 0) << "no warning came first";
        Run(0);
    }
    EXPECT_NE(Advice("limit-near", quota.limit).find(quota.setting), std::string::npos);
    EXPECT_EQ(AlarmText(a.node, "limit-reached"), "");

    while ((error = Set(a, count, quota.value_bytes)) == 0)
        count++;
    EXPECT_EQ(error, quota.error);
    Run(1);
    EXPECT_NE(Advice("limit-reached", quota.limit).find(quota.setting), std::string::npos);
    EXPECT_EQ(Advice("limit-near", quota.limit), "");
    EXPECT_EQ(Refusals(a.node, quota.limit), 1u);

    while (count > 0)
        ASSERT_EQ(Delete(--count), 0);
    Run(31);
    EXPECT_EQ(sl_node_alarms(a.node, nullptr, 0), 0);
}

TEST_F(NodeLimits, UserEventsWarnAndThenReportRefusals)
{
    Start({"max_events=256"});
    while (Advice("limit-near", "member-events").empty()) {
        ASSERT_EQ(sl_node_send_event(a.node, network.now_ns, "e", "", 0), 0);
        Run(0);
    }
    while (sl_node_send_event(a.node, network.now_ns, "e", "", 0) == 0) {
    }
    Run(1);
    EXPECT_NE(Advice("limit-reached", "member-events").find("max_events"), std::string::npos);
}

TEST_F(NodeLimits, OutOfMemoryNamesAmountAndSetting)
{
    const auto fail = [&](const char *setting) {
        const char *settings[] = {setting, nullptr};
        char errbuf[SL_ERRBUF_SIZE] = "";
        sl_node_options options = a.options;
        options.settings = settings;
        options.allocate = [](void *, size_t) -> void * { return nullptr; };
        options.release = [](void *, void *) {};
        EXPECT_EQ(sl_node_create(&options, 1, &a.node, errbuf), -ENOMEM) << errbuf;
        EXPECT_NE(strstr(errbuf, "out of memory: the node needs "), nullptr) << errbuf;
        return std::string(errbuf).substr(std::string(errbuf).find(" is for ") + 8);
    };
    EXPECT_EQ(fail("max_kv_keys=4000000"), "max_kv_keys and max_kv_bytes");
    EXPECT_EQ(fail("max_events=1000000"), "max_events");
    sl_group_config group = Sized<sl_group_config>();
    strcpy(group.name, "g");
    strcpy(group.table, "t");
    strcpy(group.candidates[group.candidate_count++].name, "a");
    group.quorum = SL_QUORUM_OPTIONAL;
    group.table_max_keys = 4000000;
    sl_failover_config failover = Sized<sl_failover_config>();
    failover.voters = {1, 1, {"a"}};
    failover.groups = &group;
    failover.group_count = 1;
    failover.read_clock = [](void *) -> uint64_t { return 1; };
    a.options.failover = &failover;
    EXPECT_EQ(fail("max_kv_keys=1000"), "table_max_keys and table_max_bytes");
    a.options.failover = nullptr;

    EXPECT_EQ(fail("max_members=4000000"), "max_members");
}

} // namespace limit_test
