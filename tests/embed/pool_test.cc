/* SPDX-License-Identifier: BSD-3-Clause */
#include <starling/pool.h>
#include <starling/state.h>

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "lib/host/service.h"
#include "lib/host/tags.h"
#include "lib/libstarling/embedded.h"
#include "lib/store/view/view.h"
#include "tests/embed/network.h"
#include "tests/embed/pools.h"

static sl_pool_options Filter(const char *zone, const char *tag)
{
    auto options = Sized<sl_pool_options>();
    options.zone = zone;
    options.tag = tag;
    return options;
}

static sl_pool_options TableSize(uint32_t size)
{
    auto options = Sized<sl_pool_options>();
    options.table_size = size;
    return options;
}

static sl_pool_options IncludeSelf()
{
    auto options = Sized<sl_pool_options>();
    options.include_self = true;
    return options;
}

struct Pool {
    Pool(const Host &host, const sl_pool_options &options)
    {
        EXPECT_EQ(0, sl_pool_create(host.node, &options, &pool));
    }
    explicit Pool(const Host &host, const char *zone = nullptr, const char *tag = nullptr)
        : Pool(host, Filter(zone, tag))
    {
    }
    ~Pool()
    {
        sl_pool_destroy(pool);
    }
    Pool(const Pool &) = delete;
    unsigned Count() const
    {
        return CountOf(pool);
    }
    uint64_t Pick(uint64_t key) const
    {
        return PickFrom(pool, key).id;
    }
    struct sl_pool *pool = nullptr;
};

static const unsigned KEYS = 20000;

TEST(MemberPool, IsEmptyUntilItIsRefreshed)
{
    Network network;
    auto hosts = Cluster(network, 3);
    Pool pool(*hosts[0]);
    EXPECT_EQ(0u, PickFrom(pool.pool, 1).id);
    EXPECT_EQ(0u, FindIn(pool.pool, &hosts[1]->endpoint).id);
    EXPECT_EQ(1, Refresh(pool.pool));
    EXPECT_EQ(2u, pool.Count()) << "without the node itself";
    EXPECT_EQ(0, Refresh(pool.pool)) << "nothing has changed";
}

TEST(MemberPool, PeersThatIncludeThemselvesChooseTheSameMember)
{
    Network network;
    auto hosts = Cluster(network, 3);
    Pool one(*hosts[0], IncludeSelf()), other(*hosts[1], IncludeSelf());
    unsigned own = 0;
    for (Pool *pool : {&one, &other}) {
        ASSERT_EQ(1, Refresh(pool->pool));
        EXPECT_EQ(3u, pool->Count());
    }
    for (uint64_t key = 0; key < 1000; key++) {
        EXPECT_EQ(one.Pick(key), other.Pick(key));
        own += PickFrom(one.pool, key).is_self;
    }
    EXPECT_NEAR(own, 333, 60);
}

static void Announce(Host &host, uint64_t now_ns, enum sl_service service)
{
    const struct sl_service_command command = {0, (uint32_t)service, 0};
    ASSERT_EQ(0, sl_service_announce(host.node->engine, now_ns, &command, sizeof(command)));
}

TEST(MemberPool, ExcludesDrainingMemberIncludingSelf)
{
    Network network;
    auto hosts = Cluster(network, 3);
    Pool one(*hosts[0], IncludeSelf()), other(*hosts[1], IncludeSelf());
    for (Pool *pool : {&one, &other}) {
        ASSERT_EQ(1, Refresh(pool->pool));
    }
    for (enum sl_service service : {SL_SERVICE_DRAINING, SL_SERVICE_SERVING}) {
        const uint64_t before[] = {sl_node_view_version(hosts[0]->node),
                                   sl_node_view_version(hosts[1]->node)};
        const bool is_up = service == SL_SERVICE_SERVING;
        Announce(*hosts[0], network.now_ns, service);
        ASSERT_TRUE(network.Until([&] { return hosts[1]->Sees(*hosts[0]) == is_up; }));
        for (unsigned i = 0; i < 2; i++) {
            EXPECT_LT(before[i], sl_node_view_version(hosts[i]->node)) << i;
            EXPECT_EQ(1, Refresh((i == 0 ? one : other).pool)) << i;
            EXPECT_EQ(is_up ? 3u : 2u, (i == 0 ? one : other).Count()) << i;
        }
    }
}

TEST(MemberPool, GivesEachMemberAnEqualShareOfTheKeys)
{
    Network network;
    auto hosts = Cluster(network, 6);
    Pool pool(*hosts[0]);
    ASSERT_EQ(1, Refresh(pool.pool));
    std::map<uint64_t, unsigned> picked;
    for (uint64_t key = 0; key < KEYS; key++)
        picked[pool.Pick(key)]++;
    ASSERT_EQ(5u, picked.size());
    for (const auto &one : picked)
        EXPECT_NEAR(KEYS / 5, one.second, KEYS / 50);
}

TEST(MemberPool, MemberLossRemapsFewOtherKeys)
{
    Network network;
    auto hosts = Cluster(network, 9);
    Pool pool(*hosts[0]);
    ASSERT_EQ(1, Refresh(pool.pool));
    const uint64_t gone = sl_node_member_id(hosts[0]->node, "c");
    std::vector<uint64_t> before;
    for (uint64_t key = 0; key < KEYS; key++)
        before.push_back(pool.Pick(key));
    hosts[2]->Kill();
    ASSERT_TRUE(network.Until([&] { return !hosts[0]->Sees(*hosts[2]); }));
    ASSERT_EQ(1, Refresh(pool.pool));
    unsigned moved = 0;
    for (uint64_t key = 0; key < KEYS; key++) {
        EXPECT_NE(gone, pool.Pick(key));
        moved += before[key] != gone && before[key] != pool.Pick(key);
    }
    EXPECT_LT(moved, KEYS / 20);
}

/* The tag excludes both observers, so their pools have the same members. */
TEST(MemberPool, SameMembersGiveSameMappingOnEveryNode)
{
    Network network;
    auto hosts = Cluster(network, 5);
    for (unsigned i : {2, 3, 4})
        ASSERT_EQ(0, sl_node_set(hosts[i]->node, network.now_ns, "tag/role", 8, "cache", 5, 0));
    network.Run(2000);
    Pool a(*hosts[0], nullptr, "role=cache"), b(*hosts[1], nullptr, "role=cache");
    ASSERT_EQ(1, Refresh(a.pool));
    ASSERT_EQ(1, Refresh(b.pool));
    for (uint64_t key = 0; key < KEYS; key++)
        ASSERT_EQ(a.Pick(key), b.Pick(key));
}

TEST(MemberPool, HasOnlyMembersWithItsTagAndZone)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), c(network, "c", 3);
    b.options.zone = c.options.zone = "west";
    a.Start();
    b.Start({&a});
    c.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b) && a.Sees(c); }));
    ASSERT_EQ(0, sl_node_set(c.node, network.now_ns, "tag/role", 8, "cache", 5, 0));
    network.Run(1000);
    Pool west(a, "west"), east(a, "east"), caches(a, nullptr, "role=cache"),
        queues(a, nullptr, "role=queue"), longer(a, nullptr, "role=caches");
    for (const Pool *pool : {&west, &east, &caches, &queues, &longer})
        EXPECT_GE(Refresh(pool->pool), 0);
    EXPECT_EQ(2u, west.Count());
    EXPECT_EQ(0u, east.Count());
    EXPECT_EQ(sl_node_member_id(a.node, "c"), caches.Pick(1));
    EXPECT_EQ(0u, queues.Count());
    EXPECT_EQ(0u, longer.Count()) << "a prefix must not match";
}

TEST(MemberPool, RejectsInvalidOptions)
{
    Network network;
    auto hosts = Cluster(network, 1);
    const std::string longest_tag =
        std::string(SL_KEY_BYTES_MAX - 4, 'k') + "=" + std::string(SL_VALUE_BYTES_MAX, 'v');
    const std::string longest_zone(SL_ZONE_BYTES_MAX, 'z');
    Pool good(*hosts[0], longest_zone.c_str(), longest_tag.c_str());
    struct sl_pool *pool = good.pool;
    auto create = [&](sl_pool_options options) {
        return sl_pool_create(hosts[0]->node, &options, &pool);
    };
    for (uint32_t size : {1u, 65536u, 257u * 257u, 16777289u, UINT32_MAX})
        EXPECT_EQ(-EINVAL, create(TableSize(size))) << size;
    EXPECT_EQ(-EINVAL, create({})) << "no size";
    for (const std::string &tag :
         {std::string("cache"), std::string("=cache"), "k" + longest_tag, longest_tag + "v"})
        EXPECT_EQ(-EINVAL, create(Filter(nullptr, tag.c_str()))) << tag;
    EXPECT_EQ(-EINVAL, create(Filter((longest_zone + "z").c_str(), nullptr)));
    EXPECT_EQ(-EINVAL, create(Filter("east\u00a0", nullptr)));
    EXPECT_EQ(-EINVAL, create(Filter(nullptr, "role=\"cache\"")));
    EXPECT_EQ(nullptr, pool) << "so that it can be destroyed";
}

TEST(MemberPool, AddsMemberThatGainsTag)
{
    Network network;
    auto hosts = Cluster(network, 2);
    Pool caches(*hosts[0], nullptr, "role=cache");
    network.Run(2000);
    EXPECT_EQ(0, Refresh(caches.pool));
    const uint64_t before = sl_node_view_version(hosts[0]->node);
    ASSERT_EQ(0, sl_node_set(hosts[1]->node, network.now_ns, "tag/role", 8, "cache", 5, 0));
    ASSERT_TRUE(network.Until([&] { return sl_node_view_version(hosts[0]->node) != before; }));
    EXPECT_EQ(1, Refresh(caches.pool));
    EXPECT_EQ(1u, caches.Count());
}

TEST(MemberPool, FindsAMemberByItsAddress)
{
    Network network;
    auto hosts = Cluster(network, 5);
    Pool pool(*hosts[0]);
    ASSERT_EQ(1, Refresh(pool.pool));
    for (unsigned i = 1; i < 5; i++) {
        struct sl_endpoint address = hosts[i]->endpoint;
        address.port = 80;
        EXPECT_EQ(sl_node_member_id(hosts[0]->node, hosts[i]->name.c_str()),
                  FindIn(pool.pool, &address).id);
    }
    EXPECT_EQ(0u, FindIn(pool.pool, &hosts[0]->endpoint).id);
}

TEST(MemberPool, ListContinuesAfterLastIdOfPage)
{
    Network network;
    auto hosts = Cluster(network, 4);
    Pool pool(*hosts[0]);
    ASSERT_EQ(1, Refresh(pool.pool));
    sl_pool_member page[2] = {Sized<sl_pool_member>()};
    ASSERT_EQ(2, sl_pool_members(pool.pool, 0, page, 2));
    EXPECT_EQ(0, sl_pool_members(pool.pool, 0, page, 0));
    EXPECT_EQ(1, sl_pool_members(pool.pool, page[1].id, nullptr, 0));
    ASSERT_EQ(1, sl_pool_members(pool.pool, page[1].id, page, 2));
    EXPECT_EQ(MembersOf(pool.pool).at(2).id, page[0].id);
}

TEST(MemberPool, FindsMemberByIpv6Address)
{
    const uint8_t ip[16] = {0x20, 1, 0xd, 0xb8, 2};
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    b.options.v6 = sl_endpoint_v6(ip, SL_UDP_PORT);
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    Pool pool(a);
    ASSERT_EQ(1, Refresh(pool.pool));
    EXPECT_NE(0u, FindIn(pool.pool, &b.endpoint).id);
    EXPECT_EQ(FindIn(pool.pool, &b.endpoint).id, FindIn(pool.pool, &b.options.v6).id);
}

/* Hosts that have no address yet use it as their source (RFC 4862, 5.4.2). */
TEST(MemberPool, UnspecifiedAddressMatchesNoMember)
{
    /* Hashes to the same slot as the unspecified address. */
    const uint8_t ip[4] = {192, 168, 45, 38};
    const struct sl_endpoint unspecified = {};
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    b.endpoint = b.options.v4 = sl_endpoint_v4(ip, SL_UDP_PORT);
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    Pool pool(a);
    ASSERT_EQ(1, Refresh(pool.pool));
    EXPECT_NE(0u, FindIn(pool.pool, &b.endpoint).id);
    EXPECT_EQ(0u, FindIn(pool.pool, &unspecified).id);
}

/* Adds members with the numbers from `first` to `last`, as if they had joined. */
static void Fill(const Host &host, unsigned first, unsigned last)
{
    auto *view = const_cast<struct sl_view *>(sl_engine_view(host.node->engine));
    for (unsigned i = first; i <= last; i++) {
        const uint8_t ip[4] = {10, (uint8_t)(i >> 16), (uint8_t)(i >> 8), (uint8_t)i};
        const std::string name = "m" + std::to_string(i);
        struct sl_identity identity = {};
        uint32_t slot;
        identity.v4 = sl_endpoint_v4(ip, SL_UDP_PORT);
        identity.name = name.c_str();
        identity.name_bytes = (uint8_t)name.size();
        const uint64_t id = sl_node_member_id(host.node, name.c_str());
        ASSERT_EQ(0, sl_view_add(view, id, sl_word(1, 0, SL_ALIVE), &identity, &slot)) << i;
    }
    host.node->peer_changes++; /* Bump the view version. */
}

TEST(MemberPool, LargePoolAssignsKeysToEveryMember)
{
    Network network;
    Host a(network, "a", 1);
    a.max_members = 70001;
    a.Start();
    Pool pool(a, TableSize(1048583));
    Fill(a, 1, 70000);
    ASSERT_EQ(1, Refresh(pool.pool));
    ASSERT_EQ(70000u, pool.Count());
    std::vector<char> picked(70000);
    for (uint64_t key = 0; key < 1500000; key++)
        picked[PickFrom(pool.pool, key).index] = 1;
    EXPECT_EQ(0, std::count(picked.begin(), picked.end(), 0));
    const sl_pool_member last = MembersOf(pool.pool).back();
    EXPECT_EQ(last.id, FindIn(pool.pool, &last.v4).id);
}

TEST(MemberPool, GrowingBeyondDefaultTableSizeRemapsFewKeys)
{
    Network network;
    Host a(network, "a", 1);
    a.max_members = 20000;
    a.Start();
    Pool pool(a);
    Fill(a, 1, 16384);
    ASSERT_EQ(1, Refresh(pool.pool));
    EXPECT_FALSE(sl_pool_is_outgrown(pool.pool));
    std::vector<uint64_t> before;
    for (uint64_t hash = 0; hash < KEYS; hash++)
        before.push_back(pool.Pick(hash));
    Fill(a, 16385, 16385);
    ASSERT_EQ(1, Refresh(pool.pool));
    EXPECT_TRUE(sl_pool_is_outgrown(pool.pool));
    unsigned moved = 0;
    for (uint64_t hash = 0; hash < KEYS; hash++)
        moved += pool.Pick(hash) != before[hash];
    EXPECT_LT(moved, KEYS / 100);
}

TEST(MemberPool, IsReportedAsUndersizedUntilItShrinksOrIsDestroyed)
{
    Network network;
    auto hosts = Cluster(network, 4);
    const sl_node *node = hosts[0]->node;
    Pool small(*hosts[0], TableSize(11)), tiny(*hosts[0], TableSize(2));
    ASSERT_EQ(1, Refresh(small.pool));
    ASSERT_EQ(1, Refresh(tiny.pool));
    EXPECT_NE(0u, tiny.Pick(1)) << "more members than slots";
    EXPECT_EQ(2u, node->outgrown_pools);
    ASSERT_EQ(0, sl_pool_destroy(tiny.pool));
    EXPECT_EQ(1u, node->outgrown_pools);
    hosts[3]->Kill();
    ASSERT_TRUE(network.Until([&] { return Refresh(small.pool), small.Count() == 2; }));
    EXPECT_EQ(0u, node->outgrown_pools);
}

TEST(MemberPool, RestoreFailsAfterNodeIsDestroyed)
{
    Network network;
    auto hosts = Cluster(network, 1);
    Pool pool(*hosts[0], TableSize(11));
    sl_pool_member saved = Sized<sl_pool_member>();
    saved.id = 1;
    hosts[0]->Kill();
    EXPECT_EQ(sl_pool_restore(pool.pool, &saved, 1), -EBADF);
}

/* Nodes of different versions must agree on the mapping. Never update these values. */
TEST(MemberPool, MappingMatchesTestVectors)
{
    static const struct {
        uint32_t table_size, members, max_members;
        uint64_t replicas[3]; /* IDs for the hash 1 */
        uint64_t digest;      /* of the IDs for the hashes 0 to 19,999 */
    } vectors[] = {
        {0, 10, 64, {1, 5, 2}, 0x3cc1889d48e1b24b},
        {0, 10, 20000, {1, 5, 2}, 0x3cc1889d48e1b24b},
        {0, 17000, 20000, {13765, 9090, 143}, 0x5bfad7bc81467503},
        {251, 10, 64, {8, 5, 2}, 0xaac4ef61057c2277},
    };
    for (const auto &v : vectors) {
        SCOPED_TRACE(&v - vectors);
        Network network;
        Host a(network, "a", 1), seed(network, "b", 2);
        a.max_members = v.max_members;
        a.Start({&seed});
        Pool pool(a, TableSize(v.table_size));
        std::vector<sl_pool_member> members(v.members, Sized<sl_pool_member>());
        for (uint32_t i = 0; i < v.members; i++)
            members[i].id = i + 1;
        ASSERT_EQ(0, sl_pool_restore(pool.pool, members.data(), v.members));
        ASSERT_EQ(1, Refresh(pool.pool));
        ASSERT_EQ(3, sl_pool_pick(pool.pool, 1, members.data(), 3));
        for (unsigned i = 0; i < 3; i++)
            EXPECT_EQ(v.replicas[i], members[i].id);
        uint64_t digest = 0;
        for (uint64_t hash = 0; hash < 20000; hash++)
            digest = 31 * digest + pool.Pick(hash);
        EXPECT_EQ(v.digest, digest);
    }
}

TEST(MemberPool, IncludesSelfOnlyWhileJoinedAndUndrained)
{
    Network network;
    Host a(network, "a", 1), seed(network, "b", 2);
    a.Start({&seed});
    Pool pool(a, IncludeSelf());
    auto count = [&] { return Refresh(pool.pool), pool.Count(); };
    EXPECT_FALSE(network.Until([&] { return count() > 0; }, 2000));
    seed.Start();
    EXPECT_TRUE(network.Until([&] { return count() == 2; }));
    for (bool drains : {true, false}) {
        ASSERT_EQ(0, sl_node_drain(a.node, network.now_ns, drains));
        EXPECT_EQ(drains ? 1u : 2u, count());
    }
}

TEST(MemberPool, FallsBackToUnhealthyMembersOnlyIfNoneIsHealthy)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), c(network, "c", 3);
    a.Start();
    b.Start({&a});
    c.Start({&a});
    auto options = Sized<sl_pool_options>();
    options.fallback = true;
    Pool strict(a), lenient(a, options);
    auto sizes_become = [&](unsigned without_fallback, unsigned with_fallback) {
        return network.Until([&] {
            Refresh(strict.pool), Refresh(lenient.pool);
            return strict.Count() == without_fallback && lenient.Count() == with_fallback;
        });
    };
    auto fail = [&](Host &host, const char *names) {
        ASSERT_EQ(0, sl_service_set_failed_checks(host.node->engine, network.now_ns, names,
                                                  (uint32_t)strlen(names)));
    };
    ASSERT_TRUE(sizes_become(2, 2));
    fail(b, "db");
    EXPECT_TRUE(sizes_become(1, 1));
    fail(c, "db");
    EXPECT_TRUE(sizes_become(0, 2));
    fail(b, "");
    EXPECT_TRUE(sizes_become(1, 1));
    ASSERT_EQ(0, sl_node_drain(b.node, network.now_ns, true));
    EXPECT_TRUE(sizes_become(0, 1));
    ASSERT_EQ(0, sl_node_drain(c.node, network.now_ns, true));
    EXPECT_TRUE(sizes_become(0, 0));
}

TEST(MemberPool, FailedTagCheckAffectsOnlyPoolsOfThatTag)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.Start();
    b.Start({&a});
    const char tags[] = "web=80\ncache=1";
    ASSERT_EQ(0, sl_tags_replace(b.node->engine, network.now_ns, tags, sizeof(tags) - 1));
    auto options = Sized<sl_pool_options>();
    options.tag = "web=80";
    Pool web(a, options);
    options.tag = "cache=1";
    Pool cache(a, options);
    options.fallback = true;
    Pool lenient(a, options);
    for (uint32_t failures : {0u, 1u, 0u}) {
        const sl_check_results results = {"", false, {failures, {sl_failed_tag_id("cache")}}};
        ASSERT_EQ(0, sl_service_set_check_results(b.node->engine, network.now_ns, &results,
                                                  sizeof(results)));
        EXPECT_TRUE(network.Until([&] {
            Refresh(web.pool), Refresh(cache.pool), Refresh(lenient.pool);
            return web.Count() == 1 && cache.Count() == 1 - failures && lenient.Count() == 1;
        }));
    }
}

TEST(MemberPool, IncrementalRefreshBecomesVisibleOnlyWhenComplete)
{
    Network network;
    Host a(network, "a", 1);
    a.max_members = 2000;
    a.Start();
    Pool pool(a);
    Fill(a, 1, 1000);
    ASSERT_EQ(1, Refresh(pool.pool));
    EXPECT_EQ(0, sl_pool_refresh(pool.pool)) << "no scan is needed without a change";
    Fill(a, 1001, 1001);
    unsigned steps = 0;
    for (; sl_pool_refresh(pool.pool) == -EINPROGRESS; steps++)
        ASSERT_EQ(1000u, pool.Count());
    EXPECT_EQ(1001u, pool.Count());
    EXPECT_NEAR(250, steps, 50);
}

TEST(MemberPool, RefreshOfLargeRestoredPoolIsSplitIntoSteps)
{
    Network network;
    Host a(network, "a", 1), seed(network, "b", 2);
    std::vector<struct sl_pool_member> saved(6400, Sized<sl_pool_member>());
    for (unsigned i = 0; i < saved.size(); i++)
        saved[i].id = i + 1;
    a.Start({&seed});
    Pool pool(a);
    ASSERT_EQ(0, sl_pool_restore(pool.pool, saved.data(), (unsigned)saved.size()));
    ASSERT_EQ(1, Refresh(pool.pool));
    a.node->peer_changes++; /* Bump the view version. */
    unsigned steps = 0;
    while (sl_pool_refresh(pool.pool) == -EINPROGRESS)
        steps++;
    EXPECT_GT(steps, 50u);
}

TEST(MemberPool, FindsItsMembersAfterManyChanges)
{
    Network network;
    Host a(network, "a", 1);
    a.Start();
    Pool pool(a);
    for (uint8_t i = 1; i <= 16; i++) {
        const uint8_t ip[4] = {10, 0, 0, i};
        const struct sl_endpoint address = sl_endpoint_v4(ip, SL_UDP_PORT);
        EXPECT_EQ(0u, FindIn(pool.pool, &address).id);
        Fill(a, i, i);
        ASSERT_EQ(1, Refresh(pool.pool));
        EXPECT_NE(0u, FindIn(pool.pool, &address).id);
    }
}

TEST(MemberPool, FollowsAMemberToItsNewAddress)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), moved(network, "b", 3);
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    Pool pool(a);
    ASSERT_EQ(1, Refresh(pool.pool));
    b.Kill();
    ASSERT_TRUE(network.Until([&] { return !a.Sees(b); }));
    moved.options.unix_time_ns += 100000000000;
    moved.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(moved); }));
    EXPECT_EQ(1, Refresh(pool.pool));
    EXPECT_NE(0u, FindIn(pool.pool, &moved.endpoint).id);
}

TEST(MemberPool, SecondRefreshReturnsEagainUntilRcuGracePeriodEnds)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), c(network, "c", 3);
    a.HoldMemory();
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    Pool pool(a);
    ASSERT_EQ(1, Refresh(pool.pool));
    c.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(c); }));
    EXPECT_EQ(-EAGAIN, Refresh(pool.pool));
    EXPECT_EQ(1u, pool.Count());
    a.ReleaseMemory();
    EXPECT_EQ(1, Refresh(pool.pool));
    EXPECT_EQ(2u, pool.Count());
    EXPECT_EQ(-EBUSY, sl_pool_destroy(pool.pool));
    a.ReleaseMemory();
}
