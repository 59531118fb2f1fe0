/* SPDX-License-Identifier: BSD-3-Clause */
/* Options that are set by name. */
#include <gtest/gtest.h>
#include <starling/state.h>

#include "lib/gossip/node/core.h"
#include "lib/libstarling/embedded.h"
#include "lib/options/shared_options.h"
#include "tests/embed/network.h"

namespace
{

std::string ErrorOf(const char *first, const char *second = nullptr)
{
    Network network;
    Host host(network, "a", 1);
    const char *settings[] = {first, second, nullptr};
    char errbuf[SL_ERRBUF_SIZE] = "";
    host.options.settings = settings;
    EXPECT_EQ(sl_node_create(&host.options, network.now_ns, &host.node, errbuf), -EINVAL) << first;
    return errbuf;
}

TEST(Settings, ExplicitValuesOverrideDefaultsRegardlessOfOrder)
{
    Network network;
    Host a(network, "a", 1);
    const char *settings[] = {"zone_timeout=7s",      "protocol.max_pause=2s", "gossip_mode=pull",
                              "bandwidth_limit=none", "dead_retention=2h",     nullptr};
    a.options.settings = settings;
    ASSERT_NO_FATAL_FAILURE(a.Start());
    const sl_config &config = a.node->engine->config;
    EXPECT_EQ(config.zone_timeout_ns, 7000000000u);
    EXPECT_EQ(config.suspicion_min_ns, 2000000000u + config.dissemination_ns);
    EXPECT_EQ(config.gossip_mode, SL_GOSSIP_PULL);
    EXPECT_EQ(config.bandwidth_limit, SL_BANDWIDTH_UNLIMITED);
    EXPECT_EQ(config.left_retention_ns, 7200000000000u);
}

TEST(Settings, SlowerGossipLengthensTimeoutsButFasterGossipDoesNotShortenThem)
{
    for (const auto &[setting, factor] :
         {std::pair{"gossip_interval=500ms", 5u}, {"gossip_interval=20ms", 1u}}) {
        Network network;
        Host a(network, "a", 1);
        const char *settings[] = {setting, "probe_interval=1s", nullptr};
        a.options.profile = "lan";
        a.options.settings = settings;
        ASSERT_NO_FATAL_FAILURE(a.Start());
        const sl_config &config = a.node->engine->config;
        EXPECT_EQ(config.probe_period_ns, 1000 * SL_MILLISECOND_NS);
        EXPECT_EQ(config.suspicion_min_ns, config.max_pause_ns + factor * 300 * SL_MILLISECOND_NS);
        EXPECT_EQ(config.repair_delay_ns, factor * 1000 * SL_MILLISECOND_NS);
    }
}

TEST(Settings, IntervalsMustSuitProfileAndBandwidthLimit)
{
    for (const char *setting :
         {"probe_interval=0s", "probe_interval=1m", "gossip_interval=1ms", "gossip_interval=1s"})
        EXPECT_NE(ErrorOf(setting).find("with this profile"), std::string::npos) << setting;
    EXPECT_EQ(ErrorOf("probe_interval=10ms", "bandwidth_limit=20KB"),
              "invalid setting probe_interval=10ms: needs a bandwidth_limit of at least 160000 "
              "bytes per second; raise either value");
}

TEST(Settings, EverySharedOptionIsParsed)
{
    for (int i = 0; i < SL_SHARED_OPTION_COUNT; i++) {
        const auto setting = std::string(sl_shared_option_name((sl_shared_option)i)) + "=x";
        EXPECT_EQ(ErrorOf(setting.c_str()).find("invalid setting " + setting), 0u) << setting;
    }
}

TEST(Settings, ErrorsNameTheSetting)
{
    EXPECT_EQ(ErrorOf("gossip_fanout=0"), "gossip_fanout is 0, must be between 1 and 16");
    EXPECT_EQ(ErrorOf("port.dscp=64"), "dscp is 64, must be between 0 and 63");
    EXPECT_EQ(ErrorOf("dscp=1", "port.dscp=2"),
              "duplicate setting 'port.dscp=2'; specify each setting only once");
    EXPECT_EQ(ErrorOf("max_kv_keys=9", "max_kv_member_keys=10")
                  .find("invalid setting max_kv_member_keys"),
              0u);
    EXPECT_EQ(ErrorOf("max_kv_keys=0", "start_drained=yes").find("invalid setting start_drained"),
              0u);
    for (const char *unknown : {"", "max_pause", "port.max_pause=1s", "max=1"})
        EXPECT_EQ(ErrorOf(unknown).find("unknown setting"), 0u) << unknown;
}

TEST(Settings, UnknownProfileIsRejectedWithValidChoices)
{
    Network network;
    Host host(network, "a", 1);
    char errbuf[SL_ERRBUF_SIZE] = "";
    host.options.profile = "edge";
    EXPECT_EQ(sl_node_create(&host.options, network.now_ns, &host.node, errbuf), -EINVAL);
    EXPECT_STREQ(errbuf, "invalid options.profile 'edge': expected lan, wan, fast, or metered");
}

TEST(Settings, NodeThatStartsDrainedIsNeverUpUntilItResumes)
{
    Network network;
    const auto members = Cluster(network, 8);
    Host joiner(network, "joiner", 99);
    const char *settings[] = {"node.start_drained=yes", nullptr};
    joiner.options.settings = settings;
    joiner.Start({members[0].get()});
    network.Run(2000);
    for (const auto &member : members) {
        EXPECT_EQ(member->Count(SL_EVENT_MEMBER_ALIVE, "joiner"), 1u);
        EXPECT_EQ(member->Count(SL_EVENT_MEMBER_UP, "joiner"), 0u);
    }
    ASSERT_EQ(sl_node_drain(joiner.node, network.now_ns, false), 0);
    EXPECT_TRUE(network.Until([&] { return members[7]->Sees(joiner); }));
}

} // namespace
