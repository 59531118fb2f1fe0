// SPDX-License-Identifier: BSD-3-Clause
#include <arpa/inet.h>

#include <algorithm>

#include "dataplane/config/options_check.h"
#include "dataplane/config/options_load.h"
#include "lib/base/version.h"
#include "tests/unit/config/options_fixture.h"

namespace
{

using namespace options_test;

TEST_F(Options, MinimalFileGetsDefaults)
{
    ASSERT_EQ(load(kMinimalConfig), SL_OPTIONS_RUN) << last_error();
    EXPECT_STREQ(o_->config.cluster_name, "c");
    EXPECT_STREQ(o_->config.name, "n");
    EXPECT_STREQ(o_->config.zone, "default");
    EXPECT_STREQ(o_->profile, "lan");
    EXPECT_EQ(o_->port.kind, SL_PORT_RING);
    EXPECT_EQ(o_->config.probe_period_ns, 200000000u);
    EXPECT_EQ(o_->config.v4.port, 7947);
    EXPECT_EQ(o_->config.v6.port, 0);
    EXPECT_EQ(o_->v4.prefix_bits, 24);
    EXPECT_EQ(o_->config.dscp, 48u);
    EXPECT_EQ(o_->workers, 1u);
    EXPECT_EQ(o_->huge, (uint32_t)SL_HUGE_AUTO);
    EXPECT_EQ(o_->idle, (uint32_t)SL_IDLE_ADAPTIVE);
    EXPECT_EQ(o_->log_level, (uint32_t)SL_LOG_NOTICE);
    EXPECT_STREQ(o_->control_socket, "/run/starling/starling.sock");
}

TEST_F(Options, RejectsUnusableAddresses)
{
    const std::pair<const char *, const char *> wrong[] = {
        {"--port.address=192.0.2.0/24", "network address"},
        {"--port.address=192.0.2.255/24", "broadcast address"},
        {"--port.address=192.0.2.5/30", ""},
        {"--port.address=192.0.2.4/30", "network address"},
        {"--port.address=192.0.2.4/31", ""},
        {"--port.address=192.0.2.4/32", "no on-link neighbors"},
        {"--port.address6=::ffff:192.0.2.1/64", "IPv4-mapped"},
        {"--port.address6=fe80::1/64", "/64: this is a link-local"},
        {"--port.address6=::1/64", "unicast"},
        {"--port.address6=2001:db8::1/128", "no on-link neighbors"},
        {"--port.address6=2001:db8::1/64", ""},
    };
    for (auto [flag, words] : wrong) {
        int result = load(kMinimalConfig, {flag});
        EXPECT_EQ(result == SL_OPTIONS_RUN, *words == '\0') << flag << ": " << last_error();
        EXPECT_NE(last_error().find(words), std::string::npos) << flag << ": " << last_error();
    }
    EXPECT_LT(load(kMinimalConfig, {"--port.address=192.0.2.4/24", "--port.gateway=192.0.2.4"}), 0);
    EXPECT_NE(last_error().find("own address"), std::string::npos) << last_error();
    EXPECT_LT(load(kMinimalConfig, {"--port.address=192.0.2.4/24", "--port.gateway=192.0.3.1"}), 0);
    EXPECT_NE(last_error().find("not in the same subnet"), std::string::npos) << last_error();
    EXPECT_EQ(load(kMinimalConfig, {"--port.address=192.0.2.4/32", "--port.gateway=192.0.2.254"}),
              0)
        << "a host route to its router: " << last_error();
}

TEST_F(Options, AdvertisedAddressIsSeparateFromBoundAddress)
{
    ASSERT_EQ(load(kMinimalConfig, {"--port.advertise=203.0.113.7:17947"}), 0) << last_error();
    sl_endpoint bound = sl_endpoint_v4(o_->v4.address, 7947);
    const uint8_t outside[4] = {203, 0, 113, 7};
    sl_endpoint claimed = sl_endpoint_v4(outside, 17947);
    EXPECT_TRUE(sl_endpoint_equal(&o_->config.v4, &claimed));
    EXPECT_TRUE(sl_endpoint_equal(&o_->config.bound_v4, &bound));
    ASSERT_EQ(load(kMinimalConfig, {"--port.udp_port=9000", "--port.advertise=203.0.113.7"}), 0)
        << last_error();
    EXPECT_EQ(o_->config.v4.port, 9000);
    EXPECT_EQ(o_->config.bound_v4.port, 9000);
    for (const char *wrong :
         {"--port.advertise=name:7947", "--port.advertise=[2001:db8::7]:7947",
          "--port.advertise=127.0.0.1", "--port.advertise6=203.0.113.7:7947",
          "--port.advertise6=[fe80::1]:7947", "--port.advertise6=[2001:db8::7]:7947"})
        EXPECT_LT(load(kMinimalConfig, {wrong}), 0) << wrong;
}

TEST_F(Options, RejectsNamesWithInvalidUtf8OrControls)
{
    EXPECT_LT(load(kMinimalConfig, {"--node.name=K\xf6ln"}), 0);
    EXPECT_NE(last_error().find("UTF-8"), std::string::npos) << last_error();
    EXPECT_LT(load(kMinimalConfig, {"--node.zone=z\xfcrich"}), 0);
    EXPECT_NE(last_error().find("[node] zone"), std::string::npos) << last_error();
    EXPECT_LT(load(kMinimalConfig, {"--node.name=a\xc2\x9b"}), 0) << "a C1 control";
    EXPECT_EQ(load(kMinimalConfig, {"--node.name=Köln"}), 0) << last_error();
}

TEST_F(Options, RejectsNamesWithSurroundingSpaces)
{
    for (const char *wrong : {"--node.name=n3 ", "--node.name= n3",
                              "--node.name= ", "--node.zone=north ", "--cluster.name=lab "}) {
        EXPECT_LT(load(kMinimalConfig, {wrong}), 0) << wrong;
        EXPECT_NE(last_error().find("leading or trailing space"), std::string::npos)
            << last_error();
    }
    EXPECT_EQ(load(kMinimalConfig, {"--node.name=a b"}), 0) << last_error();
}

TEST_F(Options, StrayTextNeverBecomesAName)
{
    const std::string group = "[failover]\nvoters = n\n[group g]\nrequire_quorum = no\n";
    // Each place has @ where a name goes.
    const std::string places[] = {
        "--cluster.name=@",
        "--node.name=@",
        "--node.zone=@",
        "--node.tags=a=b, role=@",
        "--neighbors.members=a, @",
        "--neighbors.tag=role=@",
        "--failover.voters=n, a, @",
        "--hook.queries=a, @",
        group + "candidates = n, @",
        group + "candidates = n\ntable = \"@\"",
        group + "candidates = n\nuplinks = eth0, @",
        "[group @]",
    };
    const std::pair<const char *, const char *> strays[] = {
        {"x ; odd", "';'"},
        {"x;", "';'"},
        {"\"x\"", "'\"'"},
        {"'x'", "U+0027"},
        {"“x”", "U+201C"},
        {"x>", "'>'"},
        {"${x}", "'}'"},
        {"(x)", "'('"},
        {"x // why", "'/'"},
        {"x# why", "'#'"},
        {"x ! why", "'!'"},
        {"x !why", "'!'"},
        {"x -- why", "'-'"},
        {"x\u00a0", "U+00A0"},
        {"x\u00a0y", "U+00A0"},
        {"x\u200by", "U+200B"},
        {"x\u00ady", "U+00AD"},
        {"x\u200e", "U+200E"},
        {"\ufeffx", "U+FEFF"},
        {"[x]", "stray '"},
        {"x)", "')'"},
        {"x(y", "'('"},
        {"x]y", "']'"},
        {"<x>", "stray '"},
        {"a <x", "'<'"},
        {"x`", "'`'"},
        {"x /* why */", "'/'"},
        {"x/*why*/", "'/'"},
        {"＂x＂", "U+FF02"},
        {"［x］", "U+FF3B"},
        {"＜x＞", "U+FF1C"},
        {"《x》", "U+300A"},
        {"⟨x⟩", "U+27E8"},
        {"‟x", "U+201F"},
        {"x″", "U+2033"},
        {"x ＃why", "U+FF03"},
        {"x\u200fy", "U+200F"},
        {"x\u2066y", "U+2066"},
        {"x\U0001bca0y", "U+1BCA0"},
        {"x\U00013430y", "U+13430"},
    };
    for (const std::string &place : places) {
        for (const auto &[text, character] : strays) {
            const std::string input = std::string(place).replace(place.find('@'), 1, text);
            const int rc =
                input[0] == '-' ? load(kMinimalConfig, {input}) : load(kMinimalConfig + input);
            EXPECT_EQ(rc, -EINVAL) << input;
            const std::string error = last_error();
            EXPECT_TRUE(error.contains(character) && error.contains("; remove it"))
                << input << ": " << error;
        }
    }
}

TEST_F(Options, QuotedOrBracketedListIsRefused)
{
    for (const char *list : {R"("a", "b", "n")", "[a, b, n]", "{a, b, n}", "(a, b, n)",
                             "- a - b - n", "• a • b • n", "a, \"b, n"}) {
        EXPECT_EQ(load(kMinimalConfig + std::string("[failover]\nvoters = ") + list), -EINVAL);
        EXPECT_NE(last_error().find("has a stray"), std::string::npos) << last_error();
    }
}

TEST_F(Options, PunctuationInsideANameIsKept)
{
    for (const std::string name :
         {"old node2", "o'hare", "rack#3", "eu/west_1.a:b", "東京", "Portland, OR", "f(x)", "a/*/b",
          "Hawaiʻi", "תל–אביב", "東１", "xn--p1ai", "go!", "a - b"}) {
        ASSERT_EQ(load(kMinimalConfig, {"--node.zone=" + name}), 0) << last_error();
        EXPECT_EQ(o_->config.zone, name);
    }
    ASSERT_EQ(load(kMinimalConfig, {"--node.tags=at=[::1]:80,url=http://a/b?c=d#e,none="}), 0)
        << last_error();
    EXPECT_STREQ(o_->tags, "at=[::1]:80\nurl=http://a/b?c=d#e\nnone=");
}

TEST_F(Options, StripsQuotesAndByteOrderMark)
{
    ASSERT_EQ(
        load("\xef\xbb\xbf" + std::string(kMinimalConfig) + "[node]\nzone = \"north east\"\n"), 0)
        << last_error();
    EXPECT_STREQ(o_->config.zone, "north east");
    ASSERT_EQ(load(std::string(kMinimalConfig) + "[node]\nzone = 'north'\n"), 0) << last_error();
    EXPECT_STREQ(o_->config.zone, "north");
    EXPECT_NE(complaint("[node]\nzone = \"north\n").find("quote"), std::string::npos);
    EXPECT_NE(complaint("[node]\nzone = \"\n").find("quote"), std::string::npos);
}

TEST_F(Options, OptionsOverrideProfileRegardlessOfOrder)
{
    ASSERT_EQ(load(std::string(kMinimalConfig) +
                   "[protocol]\nmax_pause = 200ms\n[cluster]\nprofile = fast\n"),
              0)
        << last_error();
    EXPECT_EQ(o_->config.probe_period_ns, 20000000u);
    EXPECT_EQ(o_->config.max_pause_ns, 200000000u);
    EXPECT_EQ(o_->config.suspicion_min_ns, 260000000u); // derived from the new pause
    ASSERT_EQ(
        load(std::string(kMinimalConfig) + "[protocol]\nzone_timeout = 20s\nmax_pause = 200ms\n"),
        0)
        << last_error();
    EXPECT_EQ(o_->config.zone_timeout_ns, 20000000000u);
}

TEST_F(Options, FlagsWinOverTheFileInEveryForm)
{
    ASSERT_EQ(
        load(std::string(kMinimalConfig) + "[protocol]\ngossip_fanout = 2\n[workers]\ncount = 2\n",
             {"--protocol.gossip_fanout=5", "--workers.count", "3", "--max_pause=1s"}),
        0)
        << last_error();
    EXPECT_EQ(o_->config.gossip_fanout, 5u);
    EXPECT_EQ(o_->workers, 3u);
    EXPECT_EQ(o_->config.max_pause_ns, 1000000000u);
}

TEST_F(Options, AllRequiredOptionsMayBeFlags)
{
    ASSERT_EQ(load_flags({"starlingd", "--cluster.name=c", "--node.name=n", "--device=ring",
                          "--address6=2001:db8::2/64", "--gateway6=2001:db8::1"}),
              0)
        << last_error();
    EXPECT_EQ(o_->config.v6.port, 7947);
    EXPECT_TRUE(o_->v6.has_gateway);
}

TEST_F(Options, ParsesListsAndUnits)
{
    ASSERT_EQ(load(std::string(kMinimalConfig) +
                   "[join]\nseeds = 10.0.0.1, [2001:db8::1]:99,seed.example:7000\n"
                   "[workers]\ncount = 4\ncpus = 9, 2-4\n[protocol]\nbandwidth_limit = 200KB\n"
                   "max_udp_payload = 1KiB\ndead_retention = 10m\nmax_pause = 300000 us\n"),
              0)
        << last_error();
    ASSERT_EQ(o_->seed_count, 3u);
    EXPECT_STREQ(o_->seeds[1], "[2001:db8::1]:99");
    ASSERT_EQ(o_->cpu_count, 4u);
    EXPECT_EQ(o_->cpus[0], 9);
    EXPECT_EQ(o_->cpus[3], 4);
    EXPECT_EQ(o_->config.bandwidth_limit, 200000u);
    EXPECT_EQ(o_->config.frame_bytes, 1024u);
    EXPECT_EQ(o_->config.dead_retention_ns, 600000000000u);
    EXPECT_EQ(o_->config.max_pause_ns, 300000000u);
}

TEST_F(Options, LeftRetentionIsRaisedToMatchLongDeadRetention)
{
    ASSERT_EQ(
        load(kMinimalConfig + std::string("[protocol]\nzone_timeout = 2h\ndead_retention = 3h\n")),
        0)
        << last_error();
    EXPECT_EQ(o_->config.left_retention_ns, o_->config.dead_retention_ns);
}

// The timeouts derived from max_pause are not options, so errors must not mention them.
TEST_F(Options, ExcessiveMaxPauseErrorNamesMaxPause)
{
    EXPECT_EQ(
        load(kMinimalConfig + std::string("[protocol]\nmax_pause = 6h\ndead_retention = 48h\n")), 0)
        << last_error();
    EXPECT_EQ(complaint("[protocol]\nmax_pause = 20h\n"),
              "FILE:9: [protocol] max_pause: max_pause is 20h, must be between 0 and 6h");
}

TEST_F(Options, BfdPeersAreAddressesWithoutPrefixLength)
{
    struct sl_bfd_addresses list;
    char text[INET6_ADDRSTRLEN];
    ASSERT_EQ(sl_bfd_addresses_parse("192.0.2.9, 2001:db8::9", &list, errbuf_, sizeof(errbuf_)), 0);
    ASSERT_EQ(list.count, 2u);
    EXPECT_STREQ(inet_ntop(AF_INET6, list.all[0], text, sizeof(text)), "::ffff:192.0.2.9");
    EXPECT_STREQ(inet_ntop(AF_INET6, list.all[1], text, sizeof(text)), "2001:db8::9");
    EXPECT_NE(complaint("[bfd]\npeers = 10.0.0.0/24\n").find("'10.0.0.0/24' is not an address"),
              std::string::npos);
}

TEST_F(Options, ParsesAndValidatesTags)
{
    ASSERT_EQ(load(std::string(kMinimalConfig) + "[node]\ntags = role=edge, rack=12\n"), 0)
        << last_error();
    EXPECT_STREQ(o_->tags, "role=edge\nrack=12");
    EXPECT_EQ(complaint("[node]\ntags = a=1, b=2 a=3\n"),
              "FILE:9: [node] tags = a=1, b=2 a=3: duplicate tag 'a'");
    EXPECT_EQ(complaint("[node]\ntags = role\n"),
              "FILE:9: [node] tags = role: invalid tag 'role': expected key=value pairs, separated "
              "by commas");
}

TEST_F(Options, TagsRequireKvStore)
{
    EXPECT_EQ(complaint("[node]\ntags = role=edge\n[protocol]\nmax_kv_keys = 0\n"),
              "FILE:9: [node] tags: tags require the key-value store; remove them or set "
              "protocol.max_kv_keys above 0");
    EXPECT_EQ(load(std::string(kMinimalConfig) + "[protocol]\nmax_kv_keys = 0\n"), 0)
        << last_error();
}

TEST_F(Options, AuthorityStoreRequiresKeyAndValidUrl)
{
    const std::string key = "[security]\nauthority_key_file = /ca.pub\n[authority]\n";
    for (const char *good : {"file:/facts.json", "http://127.0.0.1:2379",
                             "https://a.example:2379,https://[2001:db8::1]:2379"})
        EXPECT_EQ(load(kMinimalConfig + key + "store = " + good + "\n"), 0) << last_error();
    for (const char *bad :
         {"facts.json", "file:facts.json", "a.example:2379", "ftp://a:1", "https://", "https://a",
          "https://a:1/path", "https://user@a:1", "http://a:1,", "http://a:1,b:1"})
        EXPECT_NE(complaint(key + "store = " + bad + "\n").find("expected file:/PATH"),
                  std::string::npos)
            << bad;
    EXPECT_NE(complaint("[authority]\nstore = file:/a\n").find("[security] authority_key_file"),
              std::string::npos);
    EXPECT_NE(complaint(key + "store = http://a:1\nuser = u\n").find("password_file"),
              std::string::npos);
    EXPECT_NE(
        complaint("[authority]\nstale_after = 1s\n").find("FILE:9: [authority] stale_after: "),
        std::string::npos);
}

TEST_F(Options, FastProbeSelectsByNameZoneOrTag)
{
    const std::string caps =
        "[protocol]\nbandwidth_limit = 50MB\njoin_bandwidth_limit = 50MB\n[neighbors]\n";
    ASSERT_EQ(load(kMinimalConfig), 0) << last_error();
    EXPECT_EQ(o_->config.fastprobe, nullptr);
    ASSERT_EQ(load(kMinimalConfig + caps + "members = n2, n3\ninterval = 3300us\n"), 0)
        << last_error();
    ASSERT_EQ(o_->config.fastprobe, &o_->fastprobe);
    EXPECT_EQ(o_->fastprobe.name_count, 2u);
    EXPECT_STREQ(o_->fastprobe.names[1], "n3");
    EXPECT_EQ(o_->fastprobe.interval_ns, 3300000u);
    EXPECT_EQ(o_->fastprobe.multiplier, 3u);
    for (const char *line : {"same_zone = yes\n", "tag = role=router\n"}) {
        ASSERT_EQ(load(kMinimalConfig + caps + line), 0) << last_error();
        EXPECT_EQ(o_->config.fastprobe, &o_->fastprobe);
    }
}

TEST_F(Options, RejectsInvalidFastProbeSettings)
{
    EXPECT_EQ(
        complaint("[neighbors]\nmembers = n2\n"),
        "FILE: [protocol] bandwidth_limit: bandwidth_limit is 100000, must be at least 175542: "
        "probing 1 "
        "neighbors every 10ms uses 43885 bytes per second, and probes may use only "
        "a quarter of the limit");
    EXPECT_EQ(complaint("[neighbors]\nsame_zone = yes\ninterval = 1s\n"),
              "FILE:10: [neighbors] interval: interval is 1s, must be between 3ms and 50ms");
    EXPECT_EQ(complaint("[neighbors]\ntag = router\n"),
              "FILE:9: [neighbors] tag: 'router' is not a valid tag; expected key=value");
}

TEST_F(Options, RejectsTooManyFastProbeMembers)
{
    std::string names = "n",
                caps = "[protocol]\nbandwidth_limit = 100MB\njoin_bandwidth_limit = 100MB\n";
    for (int i = 1; i < SL_FASTPROBE_MAX; i++)
        names += ",n";
    EXPECT_EQ(load(kMinimalConfig + caps + "[neighbors]\nmembers = " + names + "\n"), 0)
        << last_error();
    EXPECT_NE(complaint("[neighbors]\nmembers = " + names + ",n\n").find("more than 256 members"),
              std::string::npos);
    std::string tag = "k=" + std::string(SL_FASTPROBE_TAG_BYTES_MAX - 2, 'v');
    EXPECT_EQ(load(kMinimalConfig + caps + "[neighbors]\ntag = " + tag + "\n"), 0) << last_error();
    EXPECT_NE(complaint("[neighbors]\ntag = " + tag + "v\n").find("must be 0 to 127 bytes"),
              std::string::npos);
}

TEST_F(Options, NodeNameDefaultsToHostName)
{
    char host[256];
    gethostname(host, sizeof(host));
    ASSERT_EQ(load("[cluster]\nname=c\n[port]\ndevice=ring\naddress=10.0.0.2/24\n"), 0)
        << last_error();
    EXPECT_STREQ(o_->config.name, host);
}

TEST_F(Options, RecordsOriginOfEachOption)
{
    char where[4200];
    ASSERT_EQ(load(kMinimalConfig, {"--port.mtu=1500"}), 0);
    sl_options_format_source(o_.get(), "port", "device", where, sizeof(where));
    EXPECT_EQ(where, path_ + ":6");
    sl_options_format_source(o_.get(), "port", "mtu", where, sizeof(where));
    EXPECT_STREQ(where, "--port.mtu");
    sl_options_format_source(o_.get(), "port", "vlan", where, sizeof(where));
    EXPECT_EQ(where, path_);
}

TEST_F(Options, InformationalFlagsNeedNoConfiguration)
{
    EXPECT_EQ(load_flags({"starlingd", "--version"}), SL_OPTIONS_EXIT);
    EXPECT_EQ(output_, std::string("starlingd ") + sl_build_version + "\n");
    EXPECT_EQ(load_flags({"starlingd", "--list-options"}), SL_OPTIONS_EXIT);
    EXPECT_NE(output_.find("--protocol.join_retry_max"), std::string::npos);
    EXPECT_EQ(load_flags({"starlingd", "--print-config"}), SL_OPTIONS_EXIT);
    EXPECT_EQ(output_, printed(sl_options_print_example));
}

TEST_F(Options, HelpFitsOneScreenAndNoOutputExceeds100Columns)
{
    for (const char *flag : {"--print-config", "--list-options", "--help"}) {
        ASSERT_EQ(load_flags({"starlingd", flag}), SL_OPTIONS_EXIT);
        std::istringstream lines(output_);
        for (std::string line; std::getline(lines, line);)
            EXPECT_LE(line.size(), 100u) << line;
    }
    EXPECT_LT(std::count(output_.begin(), output_.end(), '\n'), 24);
}

TEST_F(Options, ShortConfigFlagTakesASeparateOrAttachedValue)
{
    const std::string path = dir_.write("c", kMinimalConfig);
    EXPECT_EQ(load_flags({"starlingd", "-c", path, "--check"}), SL_OPTIONS_CHECK) << last_error();
    EXPECT_EQ(load_flags({"starlingd", "-c" + path, "--check"}), SL_OPTIONS_CHECK) << last_error();
    EXPECT_EQ(load_flags({"starlingd", "-c"}), -EINVAL);
    EXPECT_EQ(last_error(), "starlingd: -c requires a value");
}

TEST_F(Options, SocketEnvironmentVariableOverridesDefaultButNotConfigFile)
{
    setenv("STARLING_SOCKET", "/run/env.sock", 1);
    EXPECT_EQ(load(kMinimalConfig), 0) << last_error();
    EXPECT_STREQ(o_->control_socket, "/run/env.sock");
    EXPECT_EQ(load(std::string(kMinimalConfig) + "[control]\nsocket = /run/file.sock\n"), 0)
        << last_error();
    EXPECT_STREQ(o_->control_socket, "/run/file.sock");
    unsetenv("STARLING_SOCKET");
}

TEST_F(Options, ExampleLoadsAndItsCommentedDefaultsAreTheDefaults)
{
    std::string example = printed(sl_options_print_example), all;
    ASSERT_EQ(load(example), 0) << last_error();
    struct sl_options plain = *o_;
    std::istringstream lines(example);
    for (std::string line; std::getline(lines, line);) {
        size_t equals = line.find(" =");
        bool key = line.compare(0, 2, "# ") == 0 && equals != std::string::npos &&
                   line.find(' ', 2) == equals;
        all += (key ? line.substr(2) : line) + "\n";
    }
    ASSERT_EQ(load(all), 0) << last_error();
    EXPECT_EQ(memcmp(&plain.config, &o_->config, sizeof(plain.config)), 0);
    for (uint32_t i = 0; i < sl_option_count(); i++)
        EXPECT_NE(o_->origin[i], 0u) << sl_option_by_index(i)->key; // every key is in the example
}

TEST_F(Options, ComparisonDetectsOnlyChangedOption)
{
    ASSERT_EQ(load(kMinimalConfig), SL_OPTIONS_RUN) << last_error();
    auto before = std::make_unique<sl_options>(*o_);
    const std::pair<std::string, std::string> changes[] = {
        {"node.name", "--node.name=n2"},
        {"node.tags", "--node.tags=a=1"},
        {"port.address", "--port.address=10.0.0.3/24"},
        {"port.gateway", "--port.gateway=10.0.0.254"},
        {"port.advertise", "--port.advertise=10.0.0.9:7948"},
        {"port.device", "--port.device=af_packet:st0"},
        {"join.seeds", "--join.seeds=10.0.0.7"},
        {"control.mode", "--control.mode=0600"},
        {"protocol.join_retry_max", "--protocol.join_retry_max=300ms"},
        {"log.level", "--log.level=debug"},
    };
    for (const auto &[key, flag] : changes) {
        ASSERT_EQ(load(kMinimalConfig, {flag}), SL_OPTIONS_RUN) << last_error();
        std::string differ;
        for (uint32_t i = 0; i < sl_option_count(); i++) {
            const sl_option *o = sl_option_by_index(i);
            if (!sl_option_is_equal(o, before.get(), o_.get()))
                differ += std::string(o->section) + "." + o->key;
        }
        EXPECT_EQ(differ, key);
    }
}
TEST_F(Options, DefaultLimitsScaleWithMaxMembers)
{
    ASSERT_EQ(
        load("[cluster]\nname = a\n[protocol]\njoin_bandwidth_limit = 1MB\nmax_members = 163840\n"),
        0)
        << last_error();
    EXPECT_EQ(o_->config.bandwidth_limit, 1000000u);
    EXPECT_EQ(o_->config.max_kv_keys, 2 * 163840u);
    EXPECT_EQ(o_->config.max_rumors, 40960u);
    EXPECT_EQ(o_->config.join_bandwidth_limit, 1000000u);
    EXPECT_GT(o_->memory_mb, 256u);
}

TEST_F(Options, KvQuotasFollowKvMaxKeys)
{
    using Quotas = std::vector<uint32_t>;
    const auto quotas = [&](const std::string &lines) {
        EXPECT_EQ(load("[cluster]\nname = a\n[protocol]\n" + lines + "\n"), 0) << last_error();
        const sl_config &c = o_->config;
        return Quotas{c.max_kv_keys, c.max_kv_member_keys, c.max_kv_bytes, c.max_kv_member_bytes};
    };
    EXPECT_EQ(quotas(""), (Quotas{131072, 65536, 16 << 20, 8 << 20}));
    EXPECT_EQ(quotas("max_members = 65536"), quotas(""));
    EXPECT_EQ(quotas("max_kv_keys = 1048576"), (Quotas{1 << 20, 1 << 19, 128 << 20, 64 << 20}));
    EXPECT_EQ(quotas("max_kv_keys = 2"), (Quotas{2, 1, 64 << 10, 32 << 10}));
    EXPECT_EQ(quotas("max_kv_bytes = 64MiB"), (Quotas{131072, 65536, 64 << 20, 32 << 20}));
    EXPECT_EQ(quotas("max_kv_member_keys = 131072"), (Quotas{131072, 131072, 16 << 20, 16 << 20}));
}

} // namespace
