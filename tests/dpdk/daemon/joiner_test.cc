// SPDX-License-Identifier: BSD-3-Clause
// Seed resolution, retry timing, and delivery of the addresses to the engine.
#include "ports/os/dns/joiner.h"

#include <gtest/gtest.h>
#include <netdb.h>

#include <cerrno>
#include <vector>

#include "dataplane/config/options.h"
#include "lib/host/profile.h"

namespace
{

constexpr uint64_t kMs = 1000000;

class Joiner : public testing::Test
{
  protected:
    Joiner()
    {
        sl_profile_load(&config, "lan");
        config.join_retry_min_ns = 2 * kMs;
        config.join_retry_max_ns = 8 * kMs;
        options.udp_port = 7947;
        node.context = this;
        node.submit = [](void *context, const struct sl_command *command) {
            Joiner *test = static_cast<Joiner *>(context);
            if (command->run == sl_engine_join_before_seeds)
                test->has_started = true;
            else if (test->submit_result == 0)
                test->commands.push_back(command->bytes / sizeof(struct sl_endpoint));
            return test->submit_result;
        };
        EXPECT_EQ(sl_loop_open(&loop), 0);
        EXPECT_EQ(sl_joiner_open(&joiner, &loop, &node,
                                 {&config, options.seeds, &options.seed_count, options.udp_port}),
                  0);
    }

    ~Joiner() override
    {
        sl_loop_close(&loop);
    }

    int set(const char *seed)
    {
        options.seed_count = 1;
        strcpy(options.seeds[0], seed);
        return sl_joiner_update_seeds(&joiner, nullptr, 0);
    }

    int add(const char *seed)
    {
        return sl_joiner_update_seeds(&joiner, &seed, 1);
    }

    using Texts = std::vector<std::string>;
    Texts seeds()
    {
        Texts texts;
        for (uint32_t i = 0, count = sl_resolver_get_seed_states(joiner.resolver, states);
             i < count; i++)
            texts.push_back(states[i].text);
        return texts;
    }

    void run_until_joined()
    {
        size_t before = commands.size();
        while (commands.size() == before)
            sl_loop_run_once(&loop, -1);
    }

    sl_seed_state states[SL_SEEDS_MAX];
    sl_options options = {};
    sl_config &config = options.config;
    sl_loop loop = {};
    sl_node_access node = {};
    sl_joiner joiner = {};
    std::vector<size_t> commands; // Seed count of each submitted command.
    bool has_started = false;     // The engine was told to join before the seeds are known.
    int submit_result = 0;
};

TEST_F(Joiner, SubmitsResolvedSeeds)
{
    ASSERT_EQ(set("192.0.2.7"), 0);
    run_until_joined();
    EXPECT_EQ(commands, std::vector<size_t>{1});
}

TEST_F(Joiner, JoinStartsBeforeAnySeedResolves)
{
    ASSERT_EQ(set("no..name"), 0);
    EXPECT_TRUE(has_started);
}

TEST_F(Joiner, AddedAndConfiguredSeedsDoNotReplaceEachOther)
{
    ASSERT_EQ(set("192.0.2.7"), 0);
    for (const char *seed : {"192.0.2.1", "192.0.2.2", "192.0.2.1"})
        ASSERT_EQ(add(seed), 0);
    EXPECT_EQ(add("192.0.2"), -EINVAL);
    run_until_joined();
    EXPECT_EQ(commands, std::vector<size_t>{3});
    ASSERT_EQ(set("192.0.2.8"), 0);
    EXPECT_EQ(seeds(), (Texts{"192.0.2.1", "192.0.2.2", "192.0.2.8"}));
}

TEST_F(Joiner, AddedOwnAddressMakesNodeSeedOnlyIfNoOtherIsConfigured)
{
    const uint8_t own[4] = {192, 0, 2, 1};
    config.v4 = sl_endpoint_v4(own, 7947);
    ASSERT_EQ(add("192.0.2.1"), 0);
    run_until_joined();
    ASSERT_EQ(set("192.0.2.7"), 0);
    run_until_joined();
    EXPECT_EQ(joiner.submitted[0].ip[15], 7);
    ASSERT_EQ(set("192.0.2.1:7947"), 0);
    run_until_joined();
    EXPECT_EQ(joiner.submitted[0].ip[15], 1);
    EXPECT_EQ(commands, (std::vector<size_t>{1, 1, 1}));
}

TEST_F(Joiner, FullListEvictsOldestAddedSeed)
{
    ASSERT_EQ(set("192.0.2.200"), 0);
    for (int i = 1; i <= SL_SEEDS_MAX; i++)
        ASSERT_EQ(add(("192.0.2." + std::to_string(i)).c_str()), 0);
    EXPECT_EQ(seeds().at(SL_SEEDS_MAX - 2), "192.0.2.2");
    EXPECT_EQ(seeds().back(), "192.0.2.200");
}

TEST_F(Joiner, AddingSeedEvictsUnresolvableSeedAddedEarlier)
{
    sl_resolver_destroy(joiner.resolver);
    const auto none = [](const char *, uint16_t, sl_endpoint *, uint32_t) { return EAI_NONAME; };
    ASSERT_EQ(sl_resolver_create(&joiner.resolver, 7947, none), 0);
    joiner.source.fd = sl_resolver_fd(joiner.resolver);
    ASSERT_EQ(set("configured.invalid"), 0);
    ASSERT_EQ(add("mistyped.invalid"), 0);
    while (!seeds().empty() && states[0].error == 0)
        sl_loop_run_once(&loop, -1);
    ASSERT_EQ(add("192.0.2.1"), 0);
    EXPECT_EQ(seeds(), (Texts{"192.0.2.1", "configured.invalid"}));
}

TEST_F(Joiner, RetriesWhenCommandRingIsFull)
{
    ASSERT_EQ(set("192.0.2.7"), 0);
    submit_result = -EAGAIN;
    while (!joiner.needs_submit)
        sl_loop_run_once(&loop, -1);
    submit_result = 0;
    run_until_joined();
    EXPECT_EQ(commands, std::vector<size_t>{1});
    EXPECT_FALSE(joiner.needs_submit);
}

TEST_F(Joiner, EmptySeedListIsSubmittedImmediately)
{
    EXPECT_EQ(sl_joiner_update_seeds(&joiner, nullptr, 0), 0);
    EXPECT_EQ(commands, std::vector<size_t>{0});
    EXPECT_EQ(joiner.source.due_ns, UINT64_MAX);
}

TEST_F(Joiner, FailedLookupBacksOffExponentially)
{
    uint64_t before = sl_loop_now_ns();
    ASSERT_EQ(set("nobody.invalid"), 0);
    EXPECT_GE(joiner.source.due_ns, before + config.join_retry_min_ns);
    ASSERT_LE(joiner.source.due_ns, sl_loop_now_ns() + config.join_retry_min_ns);
    for (uint64_t wait : {2 * kMs, 4 * kMs, 8 * kMs, 8 * kMs}) {
        uint64_t due = joiner.source.due_ns;
        while (joiner.source.due_ns == due)
            sl_loop_run_once(&loop, -1);
        EXPECT_GE(joiner.source.due_ns, due + wait);
        EXPECT_LE(joiner.source.due_ns, sl_loop_now_ns() + wait);
    }
    EXPECT_TRUE(commands.empty()) << "no address: that would begin a new cluster";
}

TEST_F(Joiner, IsolationTriggersEarlyLookup)
{
    ASSERT_EQ(set("192.0.2.7"), 0);
    run_until_joined();
    joiner.source.due_ns = sl_loop_now_ns() + 60000 * kMs;
    sl_joiner_set_isolated(&joiner, true);
    EXPECT_LE(joiner.source.due_ns, sl_loop_now_ns() + config.join_retry_min_ns);
}

TEST_F(Joiner, UnchangedSeedsAreNotResubmitted)
{
    ASSERT_EQ(set("192.0.2.7"), 0);
    run_until_joined();
    joiner.source.due_ns = UINT64_MAX;
    for (size_t times : {1u, 2u}) {
        joiner.source.run(&joiner.source, POLLIN);
        EXPECT_EQ(commands.size(), times);
        joiner.submitted[0].port ^= 1; // Simulate an address change.
    }
}

TEST_F(Joiner, ResolvedSeedsAreRefreshedPeriodically)
{
    ASSERT_EQ(set("192.0.2.7"), 0);
    run_until_joined();
    for (bool is_old : {false, true}) {
        uint64_t now = sl_loop_now_ns();
        uint64_t before = joiner.refreshed_ns = now - SL_JOINER_REFRESH_NS / (is_old ? 1 : 2);
        joiner.source.due_ns = now;
        sl_loop_run_once(&loop, 0);
        EXPECT_EQ(joiner.refreshed_ns != before, is_old);
    }
}

} // namespace
