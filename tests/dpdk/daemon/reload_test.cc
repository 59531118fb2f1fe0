// SPDX-License-Identifier: BSD-3-Clause
// Configuration reload on a running node.
#include "dataplane/daemon/reload.h"

#include <functional>

#include <gtest/gtest.h>

#include "dataplane/config/options_load.h"
#include "dataplane/modules/bfd/bfd_mgr.h"
#include "tests/unit/captured_log.h"
#include "tests/unit/temp_dir.h"

namespace
{

const char *const kMinimalConfig =
    "[cluster]\nname = c\n[port]\ndevice = ring\naddress = 10.0.0.2/24\n"
    "[node]\nname = n\n";

class Reload : public CapturedLog
{
  protected:
    Reload()
    {
        write("tags = role=cache\n");
        char errbuf[SL_OPTIONS_ERRBUF_SIZE];
        EXPECT_EQ(sl_options_load(options.get(), 3, argv, stderr, errbuf, sizeof(errbuf)),
                  SL_OPTIONS_RUN)
            << errbuf;
        node.context = this;
        node.submit = [](void *context, const struct sl_command *command) {
            return static_cast<Reload *>(context)->submit(*command);
        };
        EXPECT_EQ(sl_loop_open(&loop), 0);
        EXPECT_EQ(sl_joiner_open(
                      &joiner, &loop, &node,
                      {&options->config, options->seeds, &options->seed_count, options->udp_port}),
                  0);
        reload.argc = 3;
        reload.argv = argv;
        reload.options = options.get();
        reload.joiner = &joiner;
        reload.node = &node;
        reload.service = &service;
        reload.start_loader = [](struct sl_reload *r) {
            sl_reload_load(r);
            sl_reload_apply(r);
            return 0;
        };
    }

    ~Reload() override
    {
        sl_loop_close(&loop);
    }

    int submit(const struct sl_command &command)
    {
        if (command.run != sl_tags_reconfigure)
            return 0;
        const auto *change = static_cast<const sl_tags_change *>(command.arguments);
        EXPECT_STREQ(change->before, options->tags);
        updates.emplace_back(change->after);
        finish = [this, command] { command.done(command.context, command.token, engine_result); };
        if (!defer_completion)
            finish();
        return 0;
    }

    void write(const std::string &more)
    {
        dir.write("c", kMinimalConfig + more);
    }

    // Returns whether the last run_reload() logged `words`.
    bool logged(const std::string &words)
    {
        for (const std::string &line : log_lines)
            if (line.find(words) != std::string::npos)
                return true;
        return false;
    }

    void run_reload()
    {
        lines();
        sl_reload(&reload);
        log_lines = lines();
    }

    TempDir dir;
    std::string path = dir.path() + "/c";
    char program[10] = "starlingd", flag[9] = "--config";
    char *argv[4] = {program, flag, path.data(), nullptr};
    std::unique_ptr<sl_options> options = std::make_unique<sl_options>();
    sl_loop loop = {};
    sl_joiner joiner = {};
    sl_bfd_mgr &bfd = sl_daemon_bfd;
    sl_node_access node = {};
    sl_service_report service = {};
    struct sl_reload reload = {};
    std::vector<std::string> updates, log_lines;
    int engine_result = 0;
    bool defer_completion = false;
    std::function<void()> finish; // Completes the pending engine command.
};

TEST_F(Reload, BfdSessionsNeedARestartOnlyIfTheNodeStartedWithoutAny)
{
    write("tags = role=cache\n[bfd]\npeers = 10.0.0.9\n");
    run_reload();
    EXPECT_TRUE(logged("applied: nothing; needs a restart: bfd.peers"));
    sl_wake wake = {};
    options->bfd.peers.count = 1;
    ASSERT_EQ(sl_bfd_mgr_open(&bfd, options.get(), &wake), 0);
    options->bfd.peers.count = 0;
    sl_runtime runtime = {};
    bfd.runtime = &runtime;
    run_reload();
    EXPECT_TRUE(logged("applied: bfd.peers"));
    EXPECT_FALSE(logged("needs a restart"));
    EXPECT_EQ(options->bfd.peers.count, 1u);
    sl_bfd_mgr_close(&bfd);
    bfd = {};
}

TEST_F(Reload, AppliesTagsOnlyWhenChanged)
{
    run_reload();
    EXPECT_TRUE(updates.empty());
    write("tags = role=cache,rack=7\n");
    run_reload();
    run_reload();
    EXPECT_EQ(updates, std::vector<std::string>{"role=cache\nrack=7"});
    EXPECT_STREQ(options->tags, "role=cache\nrack=7");
}

TEST_F(Reload, RejectedTagsAreRetriedOnNextReload)
{
    write("tags = role=web\n");
    engine_result = -EAGAIN;
    run_reload();
    EXPECT_STREQ(options->tags, "role=cache");
    EXPECT_TRUE(logged("cannot apply the tags"));
    EXPECT_TRUE(logged("applied: nothing"));
    engine_result = 0;
    run_reload();
    EXPECT_TRUE(logged("applied: node.tags"));
    EXPECT_EQ(updates, (std::vector<std::string>{"role=web", "role=web"}));
    EXPECT_STREQ(options->tags, "role=web");
}

TEST_F(Reload, SignalDuringReloadIsDeferred)
{
    defer_completion = true;
    write("tags = role=web\n");
    run_reload();
    write("tags = role=db\n");
    run_reload();
    run_reload();
    EXPECT_TRUE(log_lines.empty());
    EXPECT_EQ(updates, std::vector<std::string>{"role=web"});
    defer_completion = false;
    std::function<void()> first = finish;
    first();
    EXPECT_EQ(updates, (std::vector<std::string>{"role=web", "role=db"}));
    EXPECT_EQ(lines().size(), 2u) << "one line per reload";
    EXPECT_STREQ(options->tags, "role=db");
}

TEST_F(Reload, ClientGetsResultAfterEngineCompletes)
{
    std::vector<std::string> results;
    const auto record_result = [](void *context, const struct sl_node_reloaded *r) {
        static_cast<std::vector<std::string> *>(context)->push_back(std::string(r->applied) + "/" +
                                                                    r->waiting + "/" + r->error);
    };
    defer_completion = true;
    write("tags = role=web\n[protocol]\ngossip_fanout = 7\n");
    EXPECT_EQ(sl_reload_with_callback(&reload, false, record_result, &results), 0);
    EXPECT_EQ(sl_reload_with_callback(&reload, false, record_result, &results), -EINPROGRESS);
    EXPECT_TRUE(results.empty());
    finish();
    EXPECT_EQ(results, std::vector<std::string>{"node.tags/protocol.gossip_fanout/"});
    write("color = red\n");
    EXPECT_EQ(sl_reload_with_callback(&reload, false, record_result, &results), 0);
    ASSERT_EQ(results.size(), 2u);
    EXPECT_EQ(results[1].find("//" + path + ":"), 0u) << results[1];
    run_reload();
    EXPECT_EQ(results.size(), 2u) << "a reload by signal has no client to notify";
}

TEST_F(Reload, AppliesSeeds)
{
    write("tags = role=cache\n[join]\nseeds = 10.0.0.3\n");
    run_reload();
    EXPECT_EQ(options->seed_count, 1u);
    sl_seed_state states[SL_SEEDS_MAX];
    ASSERT_EQ(sl_resolver_get_seed_states(joiner.resolver, states), 1u);
    EXPECT_STREQ(states[0].text, "10.0.0.3");
    EXPECT_TRUE(updates.empty());
}

TEST_F(Reload, InvalidFileChangesNothing)
{
    write("tags = role=web\n[log]\nlevel = shrill\n");
    run_reload();
    EXPECT_TRUE(updates.empty());
    EXPECT_STREQ(options->tags, "role=cache");
}

TEST_F(Reload, RestartOnlyOptionIsNotApplied)
{
    write("tags = role=cache\n[protocol]\ngossip_fanout = 7\n");
    uint32_t before = options->config.gossip_fanout;
    run_reload();
    EXPECT_EQ(options->config.gossip_fanout, before);
}

TEST_F(Reload, AutodetectedAddressChangeNeedsNoRestart)
{
    dir.write("c",
              "[cluster]\nname = c\n[node]\nname = n\ntags = role=cache\n[port]\ndevice = udp\n");
    options->auto_address = true; /* Treat 10.0.0.2 as autodetected. */
    run_reload();
    EXPECT_TRUE(logged("needs a restart: port.device"));
    EXPECT_FALSE(logged("port.address"));
}

TEST_F(Reload, AddressSelectedBesideAddress6NeedsNoRestart)
{
    dir.write("c",
              "[cluster]\nname = c\n[node]\nname = n\ntags = role=cache\n[port]\ndevice = udp\n"
              "address6 = fd77::2/64\n");
    options->v4.is_auto = true; /* Treat 10.0.0.2 as selected. */
    run_reload();
    EXPECT_TRUE(logged("needs a restart: port.device, port.address6"));
}

} // namespace
