// SPDX-License-Identifier: BSD-3-Clause
#include "ports/os/dns/resolver.h"

#include <gtest/gtest.h>
#include <netdb.h>
#include <poll.h>

#include <cerrno>
#include <climits>
#include <condition_variable>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace
{

// A fake DNS service controlled by the test.
struct Names {
    std::mutex mutex;
    std::condition_variable changed;
    std::map<std::string, std::vector<uint8_t>> hosts; // last byte of 10.0.0.x
    int started = 0, finished = 0;
    int allowed = INT_MAX; // Lookups beyond this count block.
    std::string stuck;     // Lookups of this name block.
} names;

int fake_lookup(const char *host, uint16_t port, struct sl_endpoint *out, uint32_t capacity)
{
    std::unique_lock<std::mutex> lock(names.mutex);
    int mine = ++names.started;
    names.changed.notify_all();
    names.changed.wait(lock, [&] { return mine <= names.allowed && names.stuck != host; });
    names.finished++;
    names.changed.notify_all();
    auto found = names.hosts.find(host);
    if (found == names.hosts.end())
        return EAI_NONAME;
    uint32_t count = 0;
    for (uint8_t last : found->second) {
        const uint8_t address[4] = {10, 0, 0, last};
        if (count < capacity)
            out[count++] = sl_endpoint_v4(address, port);
    }
    return (int)count;
}

class Resolver : public ::testing::Test
{
  protected:
    void SetUp() override
    {
        std::lock_guard<std::mutex> lock(names.mutex);
        names.hosts.clear();
        names.allowed = INT_MAX;
        names.started = names.finished = 0;
        ASSERT_EQ(sl_resolver_create(&r_, 7947, fake_lookup), 0);
    }
    // Lookups can outlive their resolver, so wait for them before the next test starts.
    void TearDown() override
    {
        sl_resolver_destroy(r_);
        std::unique_lock<std::mutex> lock(names.mutex);
        names.allowed = INT_MAX;
        names.stuck.clear();
        names.changed.notify_all();
        names.changed.wait(lock, [] { return names.finished == names.started; });
    }
    int set(std::vector<const char *> seeds)
    {
        return sl_resolver_set_seeds(r_, seeds.data(), (uint32_t)seeds.size(), errbuf_,
                                     sizeof(errbuf_));
    }
    bool readable(int timeout_ms)
    {
        struct pollfd p = {sl_resolver_fd(r_), POLLIN, 0};
        return poll(&p, 1, timeout_ms) == 1;
    }
    uint32_t await_result()
    {
        EXPECT_TRUE(readable(10000));
        return sl_resolver_collect_endpoints(r_, out_);
    }
    void await_endpoints(uint32_t count)
    {
        while (await_result() != count)
            ;
    }

    // Waits for all pending seed lookups and returns the state of each seed.
    std::vector<sl_seed_state> settled()
    {
        std::vector<sl_seed_state> states(SL_SEEDS_MAX);
        for (;;) {
            states.resize(SL_SEEDS_MAX);
            states.resize(sl_resolver_get_seed_states(r_, states.data()));
            bool looking_up = false;
            for (const sl_seed_state &state : states)
                looking_up |= state.looking_up;
            if (!looking_up)
                return states;
            await_result();
        }
    }

    struct sl_resolver *r_ = nullptr;
    struct sl_endpoint out_[SL_SEEDS_MAX];
    char errbuf_[256];
};

TEST_F(Resolver, ReportsStateOfEachSeed)
{
    names.hosts["two.example"] = {1, 2};
    names.allowed = 0;
    ASSERT_EQ(set({"10.0.0.9", "2001:db8::1", "two.example", "no.such"}), 0);
    struct sl_seed_state states[SL_SEEDS_MAX];
    ASSERT_EQ(sl_resolver_get_seed_states(r_, states), 4u);
    EXPECT_STREQ(states[0].text, "10.0.0.9");
    EXPECT_FALSE(states[0].looking_up);
    EXPECT_EQ(states[0].v4, 1u);
    EXPECT_EQ(states[0].v6, 0u);
    EXPECT_EQ(states[1].v4, 0u);
    EXPECT_EQ(states[1].v6, 1u);
    EXPECT_TRUE(states[2].looking_up);
    EXPECT_TRUE(states[3].looking_up);
    {
        std::lock_guard<std::mutex> lock(names.mutex);
        names.allowed = INT_MAX;
        names.changed.notify_all();
    }
    auto after = settled();
    ASSERT_EQ(after.size(), 4u);
    EXPECT_TRUE(sl_resolver_has_unresolved(r_)) << "no.such";
    EXPECT_EQ(sl_resolver_collect_endpoints(r_, out_), 4u);
    EXPECT_EQ(after[2].error, 0);
    EXPECT_EQ(after[2].v4, 2u);
    EXPECT_EQ(after[3].error, EAI_NONAME);
    EXPECT_EQ(after[3].v4 + after[3].v6, 0u);
    ASSERT_EQ(set({"10.0.0.9"}), 0);
    EXPECT_FALSE(sl_resolver_has_unresolved(r_));
}

TEST_F(Resolver, LiteralAddressesAreDeduplicatedWithoutLookup)
{
    ASSERT_EQ(set({"10.0.0.1", "[2001:db8::1]:99", "10.0.0.1:7947"}), 0);
    ASSERT_EQ(await_result(), 2u);
    EXPECT_EQ(out_[0].port, 7947);
    EXPECT_EQ(out_[1].port, 99);
    EXPECT_FALSE(readable(0));
    EXPECT_EQ(names.started, 0);
}

TEST_F(Resolver, NameYieldsAllItsAddressesWithItsPort)
{
    names.hosts["seed.example"] = {5, 6, 7};
    ASSERT_EQ(set({"seed.example:1234", "10.0.0.9"}), 0);
    await_endpoints(4);
    EXPECT_EQ(out_[2].port, 1234);
    EXPECT_EQ(out_[2].ip[15], 7);
}

TEST_F(Resolver, FailedRefreshKeepsAddressesAndReportsError)
{
    names.hosts["a.example"] = {1};
    ASSERT_EQ(set({"a.example", "b.example"}), 0);
    settled();
    {
        std::lock_guard<std::mutex> lock(names.mutex);
        names.hosts.clear();
        names.hosts["b.example"] = {2};
    }
    sl_resolver_refresh(r_);
    struct sl_seed_state states[SL_SEEDS_MAX];
    do {
        await_result();
        ASSERT_EQ(sl_resolver_get_seed_states(r_, states), 2u);
    } while (states[0].error == 0 || states[1].error != 0);
    EXPECT_EQ(states[0].error, EAI_NONAME);
    EXPECT_EQ(states[0].v4 + states[0].v6, 1u);
    EXPECT_EQ(states[1].error, 0);
}

TEST_F(Resolver, DiscardsResultForReplacedSeeds)
{
    names.allowed = 0;
    names.hosts["old.example"] = {1};
    names.hosts["new.example"] = {2};
    ASSERT_EQ(set({"old.example"}), 0);
    std::unique_lock<std::mutex> lock(names.mutex);
    names.changed.wait(lock, [] { return names.started == 1; });
    lock.unlock();
    ASSERT_EQ(set({"new.example"}), 0);
    lock.lock();
    names.allowed = 1;
    names.changed.notify_all();
    names.changed.wait(lock, [] { return names.started == 2; });
    lock.unlock();
    EXPECT_EQ(await_result(), 0u); // only the old name has been resolved
    lock.lock();
    names.allowed = 2;
    names.changed.notify_all();
    lock.unlock();
    await_endpoints(1);
    EXPECT_EQ(out_[0].ip[15], 2);
}

TEST_F(Resolver, HungLookupDoesNotBlockOthers)
{
    names.stuck = "silent.example";
    names.hosts["seed.example"] = {1};
    ASSERT_EQ(set({"silent.example", "seed.example"}), 0);
    await_endpoints(1);
    for (int i = 0; i < 2 * SL_SEEDS_MAX; i++)
        ASSERT_EQ(set({"silent.example"}), 0);
    constexpr int max = SL_SEEDS_MAX + 1; // The limit on hung lookups, plus one that completed.
    std::unique_lock<std::mutex> lock(names.mutex);
    names.changed.wait(lock, [] { return names.started >= max; });
    names.stuck.clear();
    names.changed.notify_all();
    names.changed.wait(lock, [] { return names.finished >= max; });
    EXPECT_EQ(names.started, max);
}

TEST_F(Resolver, DestroyingDoesNotWaitForAStuckLookup)
{
    names.allowed = 0;
    ASSERT_EQ(set({"slow.example"}), 0);
    std::unique_lock<std::mutex> lock(names.mutex);
    names.changed.wait(lock, [] { return names.started == 1; });
    lock.unlock();
    sl_resolver_destroy(r_); // must not wait for the blocked lookup
    r_ = nullptr;
    lock.lock();
    names.allowed = INT_MAX;
    names.changed.notify_all();
    names.changed.wait(lock, [] { return names.finished == 1; });
}

TEST_F(Resolver, BadSeedChangesNothing)
{
    ASSERT_EQ(set({"10.0.0.1"}), 0);
    EXPECT_EQ(set({"10.0.0.2", "bad name"}), -EINVAL);
    EXPECT_NE(std::string(errbuf_).find("'bad name'"), std::string::npos);
    EXPECT_EQ(await_result(), 1u);
    EXPECT_EQ(out_[0].ip[15], 1);
}

TEST(ResolverLookup, HostsFileNamesResolveThroughTheSystem)
{
    struct sl_resolver *r = nullptr;
    struct sl_endpoint out[SL_SEEDS_MAX];
    char errbuf[256];
    const char *seeds[] = {"localhost:99"};
    ASSERT_EQ(sl_resolver_create(&r, 7947, nullptr), 0);
    ASSERT_EQ(sl_resolver_set_seeds(r, seeds, 1, errbuf, sizeof(errbuf)), 0);
    uint32_t count = 0;
    struct pollfd p = {sl_resolver_fd(r), POLLIN, 0};
    while (count == 0 && poll(&p, 1, 10000) == 1)
        count = sl_resolver_collect_endpoints(r, out);
    ASSERT_GE(count, 1u);
    EXPECT_EQ(out[0].port, 99);
    sl_resolver_destroy(r);
}

TEST(Seed, ParsesAddressesAndNames)
{
    struct {
        const char *text, *host;
        uint16_t port;
        bool numeric;
    } good[] = {
        {"10.0.0.1", "10.0.0.1", 7947, true},
        {"10.0.0.1:1", "10.0.0.1", 1, true},
        {"2001:db8::1", "2001:db8::1", 7947, true},
        {"[2001:db8::1]", "2001:db8::1", 7947, true},
        {"[2001:db8::1]:65535", "2001:db8::1", 65535, true},
        {"seed", "seed", 7947, false},
        {"a-1.b_2.example.:80", "a-1.b_2.example.", 80, false},
    };
    char errbuf[256];
    for (const auto &g : good) {
        struct sl_seed seed;
        ASSERT_EQ(sl_seed_parse(g.text, 7947, &seed, errbuf, sizeof(errbuf)), 0) << errbuf;
        EXPECT_STREQ(seed.host, g.host);
        EXPECT_STREQ(seed.text, g.text);
        EXPECT_EQ(seed.port, g.port);
        EXPECT_EQ(seed.numeric, g.numeric);
        EXPECT_EQ(seed.endpoint.port, g.numeric ? g.port : 0);
    }
}

TEST(Seed, RejectsMalformedSeeds)
{
    char errbuf[256];
    struct sl_seed seed;
    std::string longest(254, 'a');
    for (const char *bad :
         {"",       ":",    ":80",     "a:",           "a:0",          "a:65536",
          "a:+5",   "a: 5", "a b",     "[::1",         "[a]:5",        "[10.0.0.1]",
          "[::1]x", "::",   "ff02::1", "0.0.0.0",      "224.0.0.1",    "10.0.0",
          "10",     "-a",   "a/b",     "fe80::1%eth0", longest.c_str()})
        EXPECT_EQ(sl_seed_parse(bad, 7947, &seed, errbuf, sizeof(errbuf)), -EINVAL) << bad;
}

TEST(Seed, Ipv6WithPortRequiresBrackets)
{
    char errbuf[256];
    struct sl_seed seed;
    EXPECT_EQ(sl_seed_parse("2001:db8::3:7947", 7947, &seed, errbuf, sizeof(errbuf)), -EINVAL);
    EXPECT_NE(std::string(errbuf).find("needs brackets"), std::string::npos) << errbuf;
    for (const char *good : {"2001:db8::3:7946", "[2001:db8::3:7947]", "[2001:db8::3]:7947"})
        EXPECT_EQ(sl_seed_parse(good, 7947, &seed, errbuf, sizeof(errbuf)), 0) << errbuf;
}

} // namespace
