/* SPDX-License-Identifier: BSD-3-Clause */
// The section [port.b].
#include "dataplane/config/options_check.h"
#include "tests/unit/config/options_fixture.h"

using namespace options_test;

namespace
{
using SecondPort = Options;

TEST_F(SecondPort, SetsSecondPlaneAddress)
{
    ASSERT_EQ(load(kMinimalConfig + std::string("[port.b]\ndevice = ring\naddress = 10.1.0.2/24\n"),
                   {"--udp_port=88"}),
              0)
        << errbuf_;
    const uint8_t ip[4] = {10, 1, 0, 2};
    sl_endpoint wanted = sl_endpoint_v4(ip, 88);
    wanted.plane = 1;
    EXPECT_TRUE(sl_endpoint_equal(&o_->config.second, &wanted));
    EXPECT_EQ(o_->config.v4.port, 88);
    auto second = std::make_unique<sl_options>();
    sl_options_for_plane_b(o_.get(), second.get());
    EXPECT_EQ(second->udp_port, 88u);
    EXPECT_EQ(second->v4.address[1], 1);
}

TEST_F(SecondPort, ConfigErrorsGiveLineInSecondPortSection)
{
    const std::pair<const char *, const char *> cases[] = {
        {"[port.b]\naddress = 10.1.0.2/24\n",
         ":9: [port.b] address: a second plane requires a device"},
        {"[port.b]\ndevice = udp\n", ":9: [port.b] device: with two planes, 'udp' is ambiguous"},
        {"[port.b]\ndevice = ring\naddress = 10.0.0.2/24\n",
         ":10: [port.b] address: [port] already uses this address"},
        {"[port.b]\ndevice = ring\naddress = 10.1.0.2/24\ngateway = 10.0.0.1\n",
         ":11: [port.b] gateway: not in the same subnet"},
    };
    for (const auto &[text, words] : cases)
        EXPECT_NE(complaint(text).find(words), std::string::npos) << errbuf_;
}

TEST_F(SecondPort, BfdPeerMayBeInSubnetOfEitherPort)
{
    const std::string both = "[port.b]\ndevice = ring\naddress = 10.1.0.2/24\n[bfd]\npeers = ";
    EXPECT_EQ(load(kMinimalConfig + both + "10.0.0.9, 10.1.0.9\n"), 0) << errbuf_;
    EXPECT_NE(complaint(both + "10.2.0.9\n").find("entry 1 is not the address"), std::string::npos);
}

TEST_F(SecondPort, BfdPeerInSharedSubnetRequiresPlane)
{
    const std::string both =
        "[port.b]\ndevice = ring\naddress = 10.0.0.3/24\n[bfd]\npeers = 10.0.0.9\n";
    EXPECT_NE(complaint(both).find("set plane in [bfd]"), std::string::npos);
    ASSERT_EQ(load(kMinimalConfig + both + "plane = b\n"), 0) << errbuf_;
    EXPECT_EQ(sl_bfd_static_peer_plane(o_.get(), o_->bfd.peers.all[0]), 1);
}

TEST_F(SecondPort, VipMatchesPlaneByInterfaceOrSubnetOrRequiresOption)
{
    const std::string by_name = "udp:eth1", by_address = "udp\naddress = 10.1.0.2/24";
    const std::string inside = "\naddress = 10.1.0.100/24", outside = "\naddress = 10.9.0.100/32";
    const std::tuple<std::string, std::string, uint32_t> cases[] = {
        {by_name, "eth1" + outside, SL_PLANE_SET_B},
        {by_name, "eth0" + outside + ", 10.8.0.1/24 dev eth1", SL_PLANE_SET_BOTH},
        {by_name, "eth2" + outside, 0},
        {by_name, "lo\nuplinks = eth1" + outside, SL_PLANE_SET_B},
        {by_name, "lo\nuplinks = eth0, eth1" + outside, 0},
        {by_address, "eth0" + inside, SL_PLANE_SET_A},
        {by_address, "eth1\naddress6 = fd00::9/64" + inside, SL_PLANE_SET_B},
        {by_address, "eth1" + outside, SL_PLANE_SET_UNSURE},
        {by_address, "eth1\nplane = b" + outside, SL_PLANE_SET_B},
        {by_address, "eth1\nplane = none" + outside, 0},
        {by_address, "eth1\ntrack_ip = 10.9.0.1" + outside, 0},
    };
    for (const auto &[device, group, planes] : cases) {
        SCOPED_TRACE(device + "\n" + group);
        const int error =
            load("[cluster]\nname = c\n[node]\nname = a\n[port]\ndevice = "
                 "udp:eth0\n[port.b]\ndevice = " +
                 device +
                 "\n[failover]\nvoters = a, b, c\n[group x]\ncandidates = a\ninterface = " + group +
                 "\n");
        EXPECT_EQ(error, planes == SL_PLANE_SET_UNSURE ? -EINVAL : 0) << errbuf_;
        EXPECT_EQ(o_->groups[0].planes, planes);
    }
}
} // namespace
