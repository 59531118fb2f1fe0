/* SPDX-License-Identifier: BSD-3-Clause */
#include <starling/state.h>

#include <gtest/gtest.h>

#include "lib/base/histogram.h"
#include "lib/host/kv_state.h"
#include "lib/libstarling/node_state.h"
#include "tests/embed/keys.h"
#include "tests/embed/mirror.h"
#include "tests/embed/network.h"

static const uint64_t DAY_NS = 86400 * 1000000000ull;

static std::string Get(const Host &host, const Host &originator, const char *key)
{
    char value[SL_VALUE_BYTES_MAX];
    int bytes = sl_node_get(host.node, sl_node_member_id(host.node, originator.name.c_str()), key,
                            strlen(key), value, sizeof(value));
    return bytes < 0 ? "none" : std::string(value, (size_t)bytes);
}

TEST(EmbeddedState, ValuesPropagateToPeers)
{
    Network network;
    auto hosts = Cluster(network, 3);
    const uint64_t id = sl_node_member_id(hosts[2]->node, "a");
    int64_t load = 0;
    ASSERT_EQ(0, sl_node_set(hosts[0]->node, network.now_ns, "path", 4, "/srv", 4, 0));
    ASSERT_EQ(0, SetNumber(hosts[0]->node, network.now_ns, "load", -17, 0));
    ASSERT_TRUE(network.Until([&] { return GetNumber(hosts[2]->node, id, "load", &load) == 0; }));
    EXPECT_EQ(-17, load);
    ASSERT_TRUE(network.Until([&] { return Get(*hosts[2], *hosts[0], "path") == "/srv"; }));
    EXPECT_EQ("-17", Get(*hosts[2], *hosts[0], "load"));
    EXPECT_EQ("none", Get(*hosts[2], *hosts[1], "path")) << "another member's";
}

TEST(EmbeddedState, UpdateAgeIsAccurateToOnePercent)
{
    Network network;
    auto hosts = Cluster(network, 2);
    for (int i = 0; i < 20; i++) {
        network.Run(100);
        ASSERT_EQ(0, SetNumber(hosts[0]->node, network.now_ns, "load", i, 0));
    }
    const sl_histogram *ages = sl_engine_kv_age_histogram(hosts[1]->node->engine);
    const uint64_t age_ns = sl_histogram_percentile(ages, 50);
    ASSERT_GE(age_ns, 1000000u);
    EXPECT_LT(age_ns % 1000000, age_ns / 100) << "the network's clock advances in steps of 1 ms";
}

TEST(EmbeddedState, WriterAndReaderCountUpdatesAndReportCapacity)
{
    Network network;
    auto hosts = Cluster(network, 2);
    network.Run(1000);
    for (const auto &host : hosts) {
        const auto *stats = sl_engine_stats(host->node->engine);
        const uint64_t updates = stats->state_updates;
        ASSERT_EQ(0, SetNumber(hosts[0]->node, network.now_ns, "load", updates, 0));
        network.Run(1000);
        EXPECT_EQ(stats->state_updates, updates + 1);
        EXPECT_GT(stats->state_max_keys, stats->state_keys);
    }
}

TEST(EmbeddedState, ValueIsRemovedByTtlOrDeletion)
{
    Network network;
    auto hosts = Cluster(network, 2);
    ASSERT_EQ(0, sl_node_set(hosts[0]->node, network.now_ns, "short", 5, "x", 1, 500000000));
    ASSERT_EQ(0, sl_node_set(hosts[0]->node, network.now_ns, "long", 4, "y", 1, 0));
    ASSERT_TRUE(network.Until([&] { return Get(*hosts[1], *hosts[0], "long") == "y"; }));
    EXPECT_EQ("x", Get(*hosts[1], *hosts[0], "short"));
    network.Run(1000);
    EXPECT_EQ("none", Get(*hosts[1], *hosts[0], "short"));
    ASSERT_EQ(0, sl_node_delete(hosts[0]->node, network.now_ns, "long", 4));
    EXPECT_TRUE(network.Until([&] { return Get(*hosts[1], *hosts[0], "long") == "none"; }));
    EXPECT_EQ(0, sl_node_delete(hosts[0]->node, network.now_ns, "long", 4));
}

TEST(EmbeddedState, TruncatedGetReturnsFullLength)
{
    Network network;
    auto hosts = Cluster(network, 1);
    char value[4] = "...";
    ASSERT_EQ(0, sl_node_set(hosts[0]->node, network.now_ns, "key", 3, "abcdef", 6, 0));
    EXPECT_EQ(
        6, sl_node_get(hosts[0]->node, sl_node_member_id(hosts[0]->node, "a"), "key", 3, value, 2));
    EXPECT_STREQ("ab.", value);
    EXPECT_EQ(6, sl_node_get(hosts[0]->node, sl_node_member_id(hosts[0]->node, "a"), "key", 3,
                             nullptr, 0));
}

TEST(EmbeddedState, AcceptsMaximumAndEmptyValues)
{
    Network network;
    auto hosts = Cluster(network, 2);
    struct sl_node *node = hosts[0]->node;
    /* The default frame size leaves 1,074 bytes for the key and the value. */
    const std::string key(SL_KEY_BYTES_MAX, 'k'), value(1074 - SL_KEY_BYTES_MAX, 'v');
    EXPECT_EQ(-EMSGSIZE, sl_node_set(node, network.now_ns, key.c_str(), key.size(), value.c_str(),
                                     value.size() + 1, 0));
    EXPECT_EQ(0, sl_node_set(node, network.now_ns, key.c_str(), key.size(), value.data(),
                             value.size(), 0));
    EXPECT_EQ(0, sl_node_set(node, network.now_ns, "empty", 5, nullptr, 0, 0));
    EXPECT_TRUE(network.Until([&] { return Get(*hosts[1], *hosts[0], key.c_str()) == value; }));
    EXPECT_TRUE(network.Until([&] { return Get(*hosts[1], *hosts[0], "empty").empty(); }));
}

TEST(EmbeddedState, RefusesMalformedKeys)
{
    Network network;
    auto hosts = Cluster(network, 1);
    struct sl_node *node = hosts[0]->node;
    const std::string long_key(SL_KEY_BYTES_MAX + 1, 'k'), long_value(SL_VALUE_BYTES_MAX + 1, 'v');
    EXPECT_EQ(-EINVAL, sl_node_set(node, network.now_ns, "", 0, "x", 1, 0));
    EXPECT_EQ(-EINVAL,
              sl_node_set(node, network.now_ns, long_key.c_str(), long_key.size(), "x", 1, 0));
    EXPECT_EQ(-EINVAL,
              sl_node_set(node, network.now_ns, "k", 1, long_value.data(), long_value.size(), 0));
    EXPECT_EQ(-EPERM, sl_node_set(node, network.now_ns, "starling/service", 16, "x", 1, 0));
    EXPECT_EQ(-EPERM, sl_node_set(node, network.now_ns, "starling/later", 14, "x", 1, 0));
    EXPECT_EQ(-EINVAL, SetNumber(node, network.now_ns, "k", 1, 25 * DAY_NS));
    EXPECT_EQ(0, SetNumber(node, network.now_ns, "k", 1, 24 * DAY_NS));
    EXPECT_EQ(-EINVAL, sl_node_delete(node, network.now_ns, long_key.c_str(), long_key.size()));
    ASSERT_EQ(0, sl_node_leave(node, network.now_ns));
    EXPECT_EQ(-ESHUTDOWN, sl_node_set(node, network.now_ns, "k", 1, "x", 1, 0));
    EXPECT_EQ(-EPERM, sl_node_set(node, network.now_ns, "starling/service", 16, "x", 1, 0))
        << "the call itself finds that, before the engine is asked";
}

TEST(EmbeddedState, UserEventReachesEveryMemberOnce)
{
    Network network;
    auto hosts = Cluster(network, 4);
    ASSERT_EQ(0, sl_node_send_event(hosts[1]->node, network.now_ns, "deploy", "v2", 2));
    network.Run(2000);
    for (const auto &host : hosts) {
        unsigned count = 0;
        for (const RecordedEvent &seen : host->events)
            count += seen.type == SL_EVENT_USER && seen.name == "b" && seen.detail == "deploy" &&
                     seen.payload == "v2";
        EXPECT_EQ(1u, count) << host->name;
    }
    EXPECT_EQ(-EINVAL, sl_node_send_event(hosts[1]->node, network.now_ns, "", "v2", 2));
}

TEST(EmbeddedState, UserEventSizeLimitsAreEnforced)
{
    Network network;
    auto hosts = Cluster(network, 2);
    struct sl_node *node = hosts[0]->node;
    const std::string name(SL_NAME_BYTES_MAX, 'n'), payload(SL_USER_EVENT_BYTES_MAX, 'p');
    auto announce = [&](const std::string &as, const std::string &what) {
        return sl_node_send_event(node, network.now_ns, as.c_str(), what.data(), what.size());
    };
    EXPECT_EQ(0, announce(name, payload));
    ASSERT_TRUE(network.Until([&] { return hosts[1]->Count(SL_EVENT_USER, "a") == 1; }));
    EXPECT_EQ(name, hosts[1]->events.back().detail);
    EXPECT_EQ(payload, hosts[1]->events.back().payload);
    EXPECT_EQ(-EINVAL, announce(name + "n", payload));
    EXPECT_EQ(-EINVAL, announce(name, payload + "p"));
    EXPECT_EQ(0, sl_node_send_event(node, network.now_ns, "empty", nullptr, 0));
}

TEST(EmbeddedState, SubscriptionReportsSetAndExpiryOfTag)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    sl_key keys[1] = {Sized<sl_key>()};
    a.Start();
    b.Start({&a});
    Mirror tags(a.node, "tag/");
    tags.ReadAll();
    network.Run(1000);
    const uint64_t id = sl_node_member_id(a.node, "b");
    ASSERT_EQ(0, sl_node_set(b.node, network.now_ns, "load", 4, "1", 1, 0));
    ASSERT_EQ(0, sl_node_set(b.node, network.now_ns, "tag/rack", 8, "7", 1, 2000000000));
    network.Run(1000);
    EXPECT_EQ(2, sl_node_list_keys(a.node, id, 0, nullptr, 0));
    network.Run(5000);
    tags.ReadAll();
    EXPECT_EQ("begin end tag/rack=7 -tag/rack ", tags.log);
    ASSERT_EQ(1, sl_node_list_keys(a.node, id, 0, keys, 1));
    EXPECT_STREQ("load", keys[0].bytes);
}

TEST(EmbeddedState, BinaryNameIsReplicatedListedReportedAndDeleted)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.Start();
    Mirror mirror(a.node, "");
    b.Start({&a});
    network.Run(1000);
    const uint64_t id = sl_node_member_id(a.node, "b");
    const std::string name("k\0\xff\n", 4);
    const auto get = [&] { return sl_node_get(a.node, id, name.data(), name.size(), nullptr, 0); };
    ASSERT_EQ(0, sl_node_set(b.node, network.now_ns, name.data(), name.size(), "123", 3, 0));
    ASSERT_TRUE(network.Until([&] { return get() == 3; }));
    mirror.ReadAll();
    EXPECT_EQ("123", mirror.values[name]);
    EXPECT_EQ("none", Get(a, b, "k"));
    auto listed = Sized<sl_key>();
    ASSERT_EQ(1, sl_node_list_keys(a.node, id, 0, &listed, 1));
    EXPECT_EQ(name, std::string(listed.bytes, listed.length_bytes));
    ASSERT_EQ(0, sl_node_delete(b.node, network.now_ns, name.data(), name.size()));
    EXPECT_TRUE(network.Until([&] { return get() == -ENOENT; }));
}

/* The lists of a and b take different paths, because a has most keys of the cluster. */
TEST(EmbeddedState, PagesListEachKeyOfOneMemberOnce)
{
    Network network;
    auto hosts = Cluster(network, 2);
    const std::pair<const Host *, size_t> writers[] = {{hosts[0].get(), 500}, {hosts[1].get(), 40}};
    for (const auto &[host, count] : writers) {
        ASSERT_EQ(0, sl_node_drain(host->node, network.now_ns, true)) << "writes a reserved key";
        for (size_t i = 0; i < count; i++)
            ASSERT_EQ(0, SetNumber(host->node, network.now_ns, std::to_string(i).c_str(), 1, 0));
    }
    network.Run(5000);
    for (const auto &[host, count] : writers) {
        const uint64_t id = sl_node_member_id(host->node, host->name.c_str());
        std::multiset<std::string> listed;
        sl_key page[7] = {Sized<sl_key>()};
        for (int found = 7; found == 7;) {
            found = sl_node_list_keys(hosts[0]->node, id, page[6].id, page, 7);
            ASSERT_LE(found, 7);
            for (int i = 0; i < found; i++)
                listed.insert(page[i].bytes);
        }
        EXPECT_EQ(listed.size(), count);
        EXPECT_EQ(std::set<std::string>(listed.begin(), listed.end()).size(), count);
        EXPECT_EQ(sl_node_list_keys(hosts[0]->node, id, 0, nullptr, 0), (int)count);
    }
}

TEST(EmbeddedState, TagNameMustBeText)
{
    Network network;
    auto hosts = Cluster(network, 1);
    EXPECT_EQ(-EINVAL, sl_node_set(hosts[0]->node, network.now_ns, "tag/a\0b", 7, "", 0, 0));
    EXPECT_EQ(-EINVAL, sl_node_set(hosts[0]->node, network.now_ns, "tag/\xff", 5, "", 0, 0));
}

TEST(EmbeddedState, FirstNodeIsSynchronized)
{
    Network network;
    auto hosts = Cluster(network, 1);
    EXPECT_TRUE(network.Until([&] { return sl_node_is_synchronized(hosts[0]->node); }));
    EXPECT_FALSE(sl_node_is_synchronized(nullptr));
}
