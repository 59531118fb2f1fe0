// SPDX-License-Identifier: BSD-3-Clause
// Error messages for invalid configurations.
#include "dataplane/modules/lease/groups.h"
#include "tests/unit/config/options_fixture.h"

namespace
{

using namespace options_test;

TEST_F(Options, UnknownOptionSuggestsClosestMatch)
{
    EXPECT_EQ(complaint("[protocol]\nmax_pase = 1s\n"),
              "FILE:9: unknown option 'max_pase' in [protocol]; did you mean 'max_pause'?");
    EXPECT_EQ(complaint("[protocol]\nfanout = 5\n"),
              "FILE:9: unknown option 'fanout' in [protocol]; did you mean 'gossip_fanout'?");
    EXPECT_EQ(complaint("[protcol]\nmax_pause = 1s\n"),
              "FILE:9: unknown option 'max_pause' in [protcol]; did you mean [protocol]?");
    EXPECT_EQ(complaint("[protocol]\nmax_fents = 1\n"),
              "FILE:9: unknown option 'max_fents' in [protocol]; did you mean 'max_events'?")
        << "the first of those that are as near";
    for (const std::string name : {"port2", "plane.b"})
        EXPECT_EQ(complaint("[" + name + "]\ndevice = udp\n"),
                  "FILE:9: unknown option 'device' in [" + name + "]; did you mean [port.b]?");
    EXPECT_EQ(complaint("[vip web]\ncandidates = a\n"),
              "FILE:9: unknown option 'candidates' in [vip web]; did you mean [group NAME]?");
    EXPECT_EQ(complaint("[nor]\nmtu = 9000\n"),
              "FILE:9: unknown option 'mtu' in [nor]; did you mean [node]?")
        << "and not [port] or [log]";
    EXPECT_EQ(complaint("[node]\nmtu = 9000\n"),
              "FILE:9: unknown option 'mtu' in [node]; it belongs in [port]");
    EXPECT_EQ(complaint("[node]\ncolor = red\n"),
              "FILE:9: unknown option 'color' in [node]" SL_OPTIONS_FIND_KEY);
    EXPECT_EQ(complaint("[limits]\nmax_kv_keyz = 9\n"),
              "FILE:9: unknown option 'max_kv_keyz' in [limits]: no such section; did you mean "
              "'max_kv_keys' in [protocol]?");
    EXPECT_EQ(complaint("[limits]\ncolor = red\n"),
              "FILE:9: unknown option 'color' in [limits]: no such section" SL_OPTIONS_FIND_KEY);
}

TEST_F(Options, RejectsTooManyTags)
{
    const std::string twelve = "[node]\ntags = a=1,b=1,c=1,d=1,e=1,f=1,g=1,h=1,i=1,j=1,k=1,l=1";
    EXPECT_EQ(complaint(twelve + ",m=1\n"),
              "FILE:9: [node] tags: 13 tags exceed the limit of 12; add more at runtime with "
              "`starling kv set tag/KEY VALUE`");
}

TEST_F(Options, DuplicateOptionErrorGivesFirstLine)
{
    EXPECT_EQ(complaint("[node]\nname = m\n"),
              "FILE:9: duplicate option 'name' in [node]: line 4 already sets it; remove one");
}

TEST_F(Options, SharedDeviceRejectsVlanAndFrrSocket)
{
    const std::string shared =
        "[cluster]\nname = c\n[port]\ndevice = af_xdp:eth0,shared\naddress = 10.0.0.2/24\n";
    EXPECT_EQ(load(shared + "vlan = 5\n"), -EINVAL);
    EXPECT_EQ(last_error(),
              "FILE:6: [port] vlan: a shared device does not support VLAN tags; specify the "
              "VLAN interface, such as eth0.5, in port.device");
    EXPECT_EQ(load(shared + "[bfd]\nfrr_socket = /run/bfdd.sock\n"), -EINVAL);
    EXPECT_EQ(last_error(),
              "FILE:7: [bfd] frr_socket: FRR's sessions use the kernel's address, whose "
              "packets a shared device does not receive; set port.device = af_packet:eth0");
}

const std::string kVoters = "[failover]\nvoters = a, b, c\n";

TEST_F(Options, EachVipGroupHasOwnOptionsAndDefaults)
{
    const std::string groups =
        kMinimalConfig + kVoters +
        "[group x]\ncandidates = b, a\n"
        "[group y]\ncandidates = a:7\nrequire_quorum = no\naddress6 = fd77::9/64\n";
    ASSERT_EQ(load(groups), 0) << last_error();
    const sl_failover_config *c = o_->config.failover;
    ASSERT_EQ(c->group_count, 2u);
    EXPECT_GT(c->groups[0].candidates[0].priority, c->groups[0].candidates[1].priority);
    EXPECT_STREQ(c->groups[1].candidates[0].name, "a");
    EXPECT_EQ(c->groups[1].candidates[0].priority, 7u);
    EXPECT_EQ(c->groups[0].quorum, SL_QUORUM_REQUIRED);
    EXPECT_EQ(c->groups[1].quorum, SL_QUORUM_OPTIONAL);
    EXPECT_EQ(o_->groups[0].vips.count, 0u);
    EXPECT_TRUE(o_->groups[1].vips.all[0].is_v6);
    EXPECT_EQ(o_->groups[1].track_interval_ns, SL_SECOND_NS);
    auto before = std::make_unique<sl_options>(*o_);
    EXPECT_TRUE(sl_groups_are_equal(before.get(), o_.get()));
    ASSERT_EQ(load(groups + "preempt_delay = 1m\n"), 0) << last_error();
    EXPECT_FALSE(sl_groups_are_equal(before.get(), o_.get()));
}

TEST_F(Options, EmptyVipSectionIsRejected)
{
    const std::string message = "FILE: [group x] candidates: list the members";
    EXPECT_EQ(complaint(kVoters + "[group x]\n").substr(0, message.size()), message);
}

TEST_F(Options, VipGroupErrorGivesNameAndLine)
{
    const std::string group = kVoters + "[group x]\ncandidates = a\n";
    const std::pair<std::string, std::string> cases[] = {
        {"addrezs = 10.0.0.9/24",
         "FILE:12: [group x] unknown option 'addrezs'; did you mean 'address'?"},
        {"candidates = b", "FILE:12: [group x] duplicate option 'candidates': line 11"},
        {"lease_duration = 1s", "FILE:12: [group x] 'lease_duration' belongs in [failover]"},
        {"manage_address = no", "FILE:12: [group x] manage_address: fencing requires an address"},
        {"checks = web", "FILE:12: [group x] checks: unknown check; add a section [check web]"},
        {"track_interval = 1ms", "FILE:12: [group x] track_interval: must be between"},
        {"interface = lo\naddress = 10.0.0.9/24", "FILE:13: [group x] address: an address on lo"},
        {"interface = lo\naddress = 10.0.0.9/32", "FILE:11: [group x] uplinks: list the"},
        {"[group y]\nrequire_quorum = no", "FILE:13: [group y] candidates: list the members"},
        {"[group y]\ncandidates = a:b", "FILE:13: [group y] candidates = a:b: expected NAME or"},
        {"[group y]\ncandidates = a, a", "FILE:13: [group y] candidates: group 'y' lists"},
        {"[group]\ncandidates = a", "FILE:12: [group] a group needs a name"},
        {"address = 10.0.0.9/24\n[group y]\ncandidates = a\naddress = 10.0.0.9/8",
         "FILE:15: [group y] address: group 'x' already uses 10.0.0.9"},
        {"address = 10.0.0.9/24, 10.0.0.9/8", "FILE:12: [group x] address: group 'x' already uses"},
        {"address = 10.0.0.9/24 dev",
         "FILE:12: [group x] address = 10.0.0.9/24 dev: expected an in"},
        {"address = 10.0.0.9/24 dev eth1", "FILE:11: [group x] interface: specify the kernel"},
    };
    for (const auto &[keys, sentence] : cases)
        EXPECT_EQ(complaint(group + keys + "\n").substr(0, sentence.size()), sentence);
    EXPECT_NE(complaint("[group x]\ncandidates = a\n").find("[failover] voters"),
              std::string::npos);
}

TEST_F(Options, AddressesThatDoNotFitInOneVoteRequestAreRefused)
{
    std::string text = "[failover]\nvoters = a, b, c\n";
    for (int i = 0; i < 90; i++) {
        if (i % 15 == 0)
            text += "\n[group g" + std::to_string(i) + "]\ncandidates = a\naddress =";
        text += " 10.0.1." + std::to_string(1 + i) + "/24";
    }
    EXPECT_NE(
        complaint(text + "\n[group last]\ncandidates = a\n").find("at most 90 groups, tables, and"),
        std::string::npos);
    EXPECT_NE(complaint(text + "\n[protocol]\nmax_udp_payload = 1000\n").find("these addresses"),
              std::string::npos);
}

TEST_F(Options, MoreThanNinetyGroupsAreRefused)
{
    std::string groups = kVoters;
    for (int i = 0; i < 90; i++)
        groups += "[group g" + std::to_string(i) + "]\ncandidates = a\n";
    EXPECT_EQ(load(kMinimalConfig + groups), 0) << last_error();
    EXPECT_EQ(complaint(groups + "[group more]\ncandidates = a\n"),
              "FILE:190: [group more] a node can have at most 90 groups");
}

TEST_F(Options, TooManyVipsInGroupOrNodeAreRefused)
{
    std::string groups = kVoters;
    for (int i = 0; i < 91; i++) {
        if (i % 16 == 0)
            groups += "\n[group g" + std::to_string(i) + "]\ncandidates = a\naddress =";
        groups += " 10.9.0." + std::to_string(i + 1) + "/24";
        if (i == 15) {
            EXPECT_NE(complaint(groups + " 10.8.0.1/24\n").find("at most 16"), std::string::npos);
        }
        EXPECT_EQ(load(kMinimalConfig + groups + "\n"), i < 90 ? 0 : -EINVAL) << last_error();
    }
}

TEST_F(Options, MissingOptionErrorSuggestsFix)
{
    EXPECT_EQ(load("[node]\nname = n\n"), -EINVAL);
    EXPECT_EQ(last_error(),
              "FILE: missing option 'name' in [cluster]; add 'name = example' or pass "
              "--cluster.name=example");
    EXPECT_EQ(load("[cluster]\nname = c\n[port]\ndevice = ring\n"), -EINVAL);
    EXPECT_EQ(last_error(),
              "FILE: [port] address: a poll-mode device requires an address; set address or "
              "address6, such as 192.0.2.1/24");
    EXPECT_EQ(load_flags({"starlingd", "--device=ring"}), -EINVAL);
    EXPECT_EQ(last_error(),
              "starlingd: missing --cluster.name=example; add the flag, create "
              "/etc/starling/starlingd.conf, or specify a file with --config (`starlingd "
              "--print-config` prints a template)");
}

TEST_F(Options, AcceptsFractionsAndShortSizeUnits)
{
    ASSERT_EQ(
        load(kMinimalConfig, {"--max_pause=1.05s", "--memory=1G", "--bandwidth_limit=0.5MB/s"}),
        SL_OPTIONS_RUN)
        << last_error();
    EXPECT_EQ(o_->config.max_pause_ns, 1050000000u);
    EXPECT_EQ(o_->memory_mb, 1024u);
    EXPECT_EQ(o_->config.bandwidth_limit, 500000u);
    EXPECT_LT(load(kMinimalConfig, {"--bandwidth_limit=1M"}), 0) << "it could mean bits";
}

TEST_F(Options, ZeroMeansNoLimitInEveryBandwidthOption)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < sl_option_count(); i++) {
        const sl_option *option = sl_option_by_index(i);
        if (strstr(option->key, "bandwidth") == nullptr)
            continue;
        for (const char *value : {"0", "0KB/s", "none"}) {
            char text[32];
            const std::string flag = std::string("--") + option->key + "=" + value;
            ASSERT_EQ(load(kMinimalConfig, {flag.c_str()}), SL_OPTIONS_RUN) << last_error();
            sl_option_format(option, &*o_, text, sizeof(text));
            EXPECT_STREQ(text, "none") << flag;
        }
        count++;
    }
    EXPECT_GE(count, 4u);
}

TEST_F(Options, OnlyStateBandwidthLimitCanBeShared)
{
    ASSERT_EQ(load(kMinimalConfig, {"--state_bandwidth_limit=shared"}), SL_OPTIONS_RUN)
        << last_error();
    EXPECT_EQ(o_->config.state_bandwidth_limit, 0u);
    EXPECT_LT(load(kMinimalConfig, {"--message_bandwidth_limit=shared"}), 0);
}

TEST_F(Options, OnlySingleUdpPortCanOmitPrefixLength)
{
    ASSERT_EQ(load(kMinimalConfig, {"--port.device=udp", "--port.address=127.0.0.1"}),
              SL_OPTIONS_RUN)
        << last_error();
    EXPECT_EQ(o_->v4.address[0], 127);
    EXPECT_LT(load(kMinimalConfig, {"--port.device=udp", "--port.address=224.0.0.1"}), 0);
    EXPECT_EQ(complaint("[port.b]\ndevice = udp\naddress = 10.1.0.2\n"),
              "FILE:10: [port.b] address: a dual-plane node requires a prefix length, as in "
              "192.0.2.1/24");
}

TEST_F(Options, InvalidValueErrorGivesExpectedFormat)
{
    const std::string duration =
        ": expected a number with a unit (ns, us, ms, s, m, h), such as 200ms";
    for (const char *bad : {"200", "ms", "-1s", "1.s", ".5s", "1.5", "1.5ns", "1.2.3s",
                            "0.00000000000000000001s", "200 parsecs", "99999999999999h", ""})
        EXPECT_EQ(complaint(std::string("[protocol]\nmax_pause = ") + bad + "\n"),
                  std::string("FILE:9: [protocol] max_pause = ") + bad + duration);
    EXPECT_EQ(
        complaint("[protocol]\nbandwidth_limit = 5GB\n"),
        "FILE:9: [protocol] bandwidth_limit = 5GB: must be at most 2GiB/s; use 0 for no limit");
    EXPECT_EQ(complaint("[protocol]\nbandwidth_limit = 1G\n"),
              "FILE:9: [protocol] bandwidth_limit = 1G: expected bytes per second with a full "
              "unit, such as 100KB/s or 1GB/s, or 0 for no limit");
    EXPECT_EQ(complaint("[port]\nvlan = 4095\n"),
              "FILE:9: [port] vlan = 4095: must be between 0 and 4094");
    EXPECT_EQ(complaint("[port]\nvlan = 0x10\n"),
              "FILE:9: [port] vlan = 0x10: expected a non-negative integer");
    EXPECT_EQ(complaint("[protocol]\nmax_members = 4294967296\n"),
              "FILE:9: [protocol] max_members = 4294967296: must be between 0 and 4294967295");
    EXPECT_EQ(complaint("[eal]\nhugepages = maybe\n"),
              "FILE:9: [eal] hugepages = maybe: expected one of auto|yes|no");
    EXPECT_EQ(complaint("[cluster]\nprofile = la\n"),
              "FILE:9: [cluster] profile = la: expected one of lan|wan|fast|metered");
    EXPECT_EQ(complaint("[port]\naddress6 = 10.0.0.1/24\n"),
              "FILE:9: [port] address6 = 10.0.0.1/24: expected a unicast address and prefix "
              "length, such as 2001:db8::1/64");
    EXPECT_EQ(complaint("[port]\naddress6 = 2001:db8::1\n"),
              "FILE:9: [port] address6: a poll-mode device requires a prefix length, as in "
              "2001:db8::1/64");
    EXPECT_EQ(
        complaint("[join]\nseeds = 10.0.0\n"),
        "FILE:9: [join] seeds = 10.0.0: seed '10.0.0': not a unicast address or DNS name; expected "
        "an address, [IPv6]:port, a DNS name, or name:port");
    EXPECT_EQ(complaint("[workers]\ncpus = 1,1\n"),
              "FILE:9: [workers] cpus = 1,1: expected up to 32 distinct CPU numbers below 1024, "
              "such as 2,4-7");
    EXPECT_EQ(complaint("[bfd]\npeers = 10.0.0.9, 10.0.0.x\n"),
              "FILE:9: [bfd] peers = 10.0.0.9, 10.0.0.x: '10.0.0.x' is not an address, such as "
              "192.0.2.9 or 2001:db8::9");
    EXPECT_EQ(complaint("[node]\nzone = " + std::string(64, 'z') + "\n"),
              "FILE:9: [node] zone = " + std::string(60, 'z') + ": length must be 1 to 63 bytes");
}

TEST_F(Options, RejectsTooManyWorkers)
{
    std::string max = std::to_string(SL_WORKERS_MAX);
    ASSERT_EQ(load(std::string(kMinimalConfig) + "[workers]\ncount = " + max + "\n"), 0) << errbuf_;
    EXPECT_EQ(o_->workers, uint32_t{SL_WORKERS_MAX});
    std::string more = std::to_string(SL_WORKERS_MAX + 1);
    EXPECT_NE(complaint("[workers]\ncount = " + more + "\n").find(max), std::string::npos);
}

TEST_F(Options, ConflictingOptionsAreReportedWithLine)
{
    EXPECT_EQ(complaint("[port]\ngateway = 10.0.1.1\n"),
              "FILE:9: [port] gateway: not in the same subnet as 'address'; correct one of them");
    EXPECT_EQ(complaint("[port]\ngateway6 = 2001:db8::1\n"),
              "FILE:9: [port] gateway6: a gateway requires address6 in the same section");
    EXPECT_EQ(complaint("[port]\nmtu = 1200\n"),
              "FILE:9: [port] mtu: 1200 is less than max_udp_payload 1232 plus 28 bytes of "
              "headers; raise mtu or lower max_udp_payload");
    EXPECT_EQ(complaint("[port]\nudp_port = 65535\n[workers]\ncount = 3\n"),
              "FILE:9: [port] udp_port: the UDP port range for workers.count = 3 and "
              "ecmp_ports exceeds 65535; use at most 65531");
    EXPECT_EQ(complaint("[workers]\ncount = 3\ncpus = 1,2\n"),
              "FILE:10: [workers] cpus: the list has length 2, but workers.count is 3; list one "
              "CPU per worker");
    EXPECT_EQ(complaint("[protocol]\ngossip_fanout = 0\n"),
              "FILE:9: [protocol] gossip_fanout: gossip_fanout is 0, must be between 1 and 16");
    EXPECT_EQ(complaint("[protocol]\nmax_kv_keys = 100\nmax_kv_member_keys = 101\n"),
              "FILE:10: [protocol] max_kv_member_keys = 101: exceeds max_kv_keys (100), the "
              "cluster-wide limit; lower this value or raise that limit");
    EXPECT_EQ(load(std::string(kMinimalConfig) + "[protocol]\nmax_kv_keys = 100\n"), 0) << errbuf_;
}

TEST_F(Options, RejectsInvalidBfdPeersAndIntervals)
{
    const std::string refused =
        "FILE:9: [bfd] peers: entry 2 is not the address of a directly "
        "connected peer on a poll-mode port; use FRR's bfdd for multihop sessions";
    for (const char *other : {"10.0.1.9", "10.0.0.2", "fe80::9"})
        EXPECT_EQ(complaint(std::string("[bfd]\npeers = 10.0.0.9 ") + other + "\n"), refused);
    EXPECT_EQ(complaint("[bfd]\ninterval = 61s\n"),
              "FILE:9: [bfd] interval: must be between 1ms and 60s");
    for (const char *wrong : {"999us", "61s"})
        EXPECT_EQ(complaint(std::string("[bfd]\necho_interval = ") + wrong + "\n"),
                  "FILE:9: [bfd] echo_interval: must be 0 or between 1ms and 60s");
}

TEST_F(Options, InvalidFlagErrorNamesFlag)
{
    EXPECT_EQ(load(kMinimalConfig, {"--protocol.max_pase=1s"}), -EINVAL);
    EXPECT_EQ(last_error(), "starlingd: unknown flag --protocol.max_pase; did you mean "
                            "--protocol.max_pause?");
    const std::pair<std::string, std::string> typos[] = {
        {"--cluster.names", "--cluster.name"}, {"--nod.name", "--node.name"},
        {"--node.mtu", "--port.mtu"},          {"--max_kv_keyz", "--protocol.max_kv_keys"},
        {"--limits.mtu", "--port.mtu"},
    };
    for (const auto &[wrong, right] : typos) {
        EXPECT_EQ(load(kMinimalConfig, {wrong + "=x"}), -EINVAL);
        EXPECT_EQ(last_error(),
                  "starlingd: unknown flag " + wrong + "; did you mean " + right + "?");
    }
    EXPECT_EQ(load(kMinimalConfig, {"--name=x"}), -EINVAL);
    EXPECT_EQ(last_error(),
              "starlingd: flag --name is ambiguous; use --cluster.name or --node.name");
    EXPECT_EQ(load(kMinimalConfig, {"--frobnicate=x"}), -EINVAL);
    EXPECT_EQ(last_error(), "starlingd: unknown flag --frobnicate; see `starlingd --list-options`");
    EXPECT_EQ(load(kMinimalConfig, {"--port.mtu"}), -EINVAL);
    EXPECT_EQ(last_error(), "starlingd: --port.mtu requires a value");
    EXPECT_EQ(load(kMinimalConfig, {"--port.mtu=1500", "--mtu=1500"}), -EINVAL);
    EXPECT_EQ(last_error(), "starlingd: --mtu is specified twice; remove one");
    EXPECT_EQ(load(kMinimalConfig, {"stray"}), -EINVAL);
    EXPECT_EQ(last_error(), "starlingd: unexpected argument 'stray'; see `starlingd --help`");
    EXPECT_EQ(load(kMinimalConfig, {"--port.mtu=a\nb"}), -EINVAL);
    EXPECT_EQ(last_error(), "--port.mtu: [port] mtu = a?b: expected a non-negative integer");
}

TEST_F(Options, StartDrainedRequiresKvStore)
{
    EXPECT_NE(complaint("[node]\nstart_drained = yes\n[protocol]\nmax_kv_keys = 0\n")
                  .find("max_kv_keys above 0"),
              std::string::npos);
}

} // namespace
