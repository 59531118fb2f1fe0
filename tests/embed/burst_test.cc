/* SPDX-License-Identifier: BSD-3-Clause */
/* Bursts of writes and lookups, and subscriptions (starling/burst.h). */
#include <gtest/gtest.h>
#include <starling/burst.h>
#include <starling/members.h>
#include <starling/state.h>

#include <random>

#include "tests/embed/active_alarms.h"
#include "tests/embed/keys.h"
#include "tests/embed/mirror.h"
#include "tests/embed/network.h"
#include "tests/embed/sized_struct.h"

namespace
{

class Burst : public testing::Test
{
  protected:
    int Write(const std::vector<sl_write> &writes)
    {
        return sl_node_write_burst(a.node, network.now_ns, writes.data(), (unsigned)writes.size());
    }

    /* Give `count` names the next number, or delete some of them. */
    void WriteRandomly(unsigned count)
    {
        for (unsigned i = 0; i < count; i++) {
            const std::string name = "k" + std::to_string(random() % 1000);
            const bool deletes = random() % 4 == 0;
            expected[name] = std::to_string(++last_number);
            ASSERT_EQ(Write({deletes ? DeleteWrite(name) : SetWrite(name, expected[name])}), 1);
            if (deletes)
                expected.erase(name);
        }
    }

    Network network;
    std::vector<std::unique_ptr<Host>> hosts = Cluster(network, 2);
    Host &a = *hosts[0], &b = *hosts[1];
    const uint64_t a_id = sl_node_member_id(a.node, "a");
    std::map<std::string, std::string> expected;
    std::minstd_rand random;
    unsigned last_number = 0;
};

TEST_F(Burst, WritesOfAllSizesReachPeerAndAreFoundByLookups)
{
    for (size_t i = 0; i < 100; i++)
        expected[std::string("\0k", 2) + std::to_string(i)] = std::string(10 * i, 'v');
    std::vector<sl_write> writes;
    std::vector<sl_lookup> lookups;
    char buffers[100][32] = {};
    for (const auto &[name, value] : expected) {
        lookups.push_back(
            {a_id, name.data(), buffers[writes.size()], (uint32_t)name.size(), 31, 0, 0, 0});
        writes.push_back(SetWrite(name, value));
    }
    lookups.push_back({a_id, "missing", nullptr, 7, 0, 0, 0, 0});
    lookups.push_back({a_id, nullptr, nullptr, 7, 0, 0, 0, 0});
    ASSERT_EQ(Write(writes), 100);
    ASSERT_TRUE(
        network.Until([&] { return sl_node_lookup_burst(b.node, lookups.data(), 102) == 100; }));
    for (size_t i = 0; i < 100; i++) {
        EXPECT_EQ(lookups[i].result, (int)writes[i].value_bytes);
        EXPECT_EQ(buffers[i], std::string(std::min(writes[i].value_bytes, 31u), 'v'));
    }
    EXPECT_EQ(lookups[100].result, -ENOENT);
    EXPECT_EQ(lookups[101].result, -EINVAL);
}

TEST_F(Burst, UnknownFlagsAndReservedWordsAreRejected)
{
    sl_write flagged = SetWrite("k", "v"), padded = DeleteWrite("k");
    flagged.flags = 1u << 31;
    padded.reserved = 1ull << 63;
    EXPECT_EQ(Write({flagged}), -EINVAL);
    EXPECT_EQ(Write({SetWrite("k", "v"), padded}), 1);

    std::vector<sl_lookup> lookups(3, {a_id, "k", nullptr, 1, 0, 0, 0, 0});
    lookups[0].flags = flagged.flags;
    lookups[1].reserved = padded.reserved;
    EXPECT_EQ(sl_node_lookup_burst(a.node, lookups.data(), 3), 1);
    EXPECT_EQ(lookups[0].result, -EINVAL);
    EXPECT_EQ(lookups[1].result, -EINVAL);
}

TEST_F(Burst, WritesStopAtFirstFailure)
{
    const std::string name(63, 'n'), value(1024, 'v');
    const std::map<int, sl_write> failures = {{-EPERM, SetWrite("starling/x", "")},
                                              {-EINVAL, SetWrite("", "")},
                                              {-EMSGSIZE, SetWrite(name, value)}};
    for (const auto &[error, write] : failures) {
        EXPECT_EQ(
            Write({SetWrite("before", ""), DeleteWrite("missing"), write, SetWrite("after", "")}),
            2);
        EXPECT_EQ(Write({write, SetWrite("after", "")}), error);
    }
    EXPECT_EQ(sl_node_list_keys(a.node, a_id, 0, nullptr, 0), 1);
}

TEST_F(Burst, SubscriptionReportsExistingValuesAndThenEveryChange)
{
    ASSERT_EQ(Write({SetWrite("k1", "1"), SetWrite("other", "2")}), 2);
    Mirror mirror(a.node, "k");
    mirror.ReadAll();
    ASSERT_EQ(Write({SetWrite("k2", "3"), SetWrite("k2", "4"), DeleteWrite("k1"),
                     SetWrite("other", "5")}),
              4);
    ASSERT_EQ(SetNumber(a.node, network.now_ns, "k3", 6, 1000000000), 0);
    network.Run(3000);
    mirror.ReadAll();
    EXPECT_EQ(mirror.log, "begin k1=1 end k2=3 k2=4 -k1 k3=6 -k3 ");
}

TEST_F(Burst, SubscriptionTellsRestartFromDeletion)
{
    Mirror mirror(b.node, "");
    ASSERT_EQ(Write({SetWrite("k", "1")}), 1);
    ASSERT_EQ(sl_node_drain(a.node, network.now_ns, true), 0) << "writes a reserved name";
    mirror.ReadAll();
    network.Run(2000);
    a.Kill();
    a.Start({&b});
    network.Run(5000);
    mirror.ReadAll();
    EXPECT_EQ(mirror.log, "begin end k=1 ~k ");
}

TEST_F(Burst, SlowSubscriberResynchronizesWithoutSeeingOlderValues)
{
    Mirror mirror(a.node, "k", 4096);
    for (unsigned round = 1; round <= 10; round++) {
        WriteRandomly(500);
        while (mirror.snapshots < round) {
            mirror.Read(8);
            WriteRandomly(3);
        }
        mirror.ReadAll();
        ASSERT_EQ(mirror.values, expected);
    }
}

TEST_F(Burst, SubscriptionsAreLimitedAndMayOutliveTheirNode)
{
    sl_subscription *all[256], *extra;
    sl_change change;
    const auto create = [&](sl_subscription_options options, sl_subscription **out) {
        options.size_bytes = sizeof(options);
        return sl_subscription_create(a.node, &options, out);
    };
    EXPECT_EQ(create({0, 0, "", 64, 0, 0}, &extra), -EINVAL);
    EXPECT_EQ(create({0, 0, "", 0, 0, SL_SUBSCRIBE_HANDOVERS}, &extra), -EINVAL);
    EXPECT_EQ(create({0, 1, "", 0, 0, 0}, &extra), -ENOENT);
    for (sl_subscription *&one : all)
        ASSERT_EQ(create({0, 0, nullptr, 0, 1, 0}, &one), 0);
    EXPECT_EQ(create({0, 0, nullptr, 0, 1, 0}, &extra), -EMFILE);
    EXPECT_EQ(Refusals(a.node, "subscriptions"), 1u);
    EXPECT_EQ(sl_subscription_destroy(all[3]), 0);
    ASSERT_EQ(create({0, 0, nullptr, 0, 1, 0}, &all[3]), 0);
    a.Kill();
    for (sl_subscription *one : all) {
        EXPECT_EQ(sl_subscription_read_burst(one, &change, 1), -EBADF);
        EXPECT_EQ(sl_subscription_destroy(one), 0);
    }
}

} // namespace
