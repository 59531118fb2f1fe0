/* SPDX-License-Identifier: BSD-3-Clause */
/* What the kernel makes of a VIP: the routes next to it, and whether it is in use. */
#include "tests/lab/modules/lease/vip_fixture.h"

namespace lab
{
namespace
{
class VipRoutes : public VipFailover
{
  protected:
    /* Makes n1 the owner of the VIPs in `addresses`, and waits until it has added `last`. */
    void own(const std::string &addresses, const std::string &last)
    {
        group = "[failover]\nvoters = n1, n2, n3\nlease_duration = 1s\n"
                "[group vip]\ncandidates = n1\n";
        for (int i = 0; i < 3; i++)
            add_node("udp", "interface = eth0\n" + addresses);
        ASSERT_TRUE(await("n1 adds the VIPs", [&] { return !shown(last).empty(); }));
    }

    std::string shown(const std::string &address)
    {
        return on(1, "ip address show to " + address);
    }

    testing::AssertionResult routes(const std::string &to, const std::string &expected)
    {
        const std::string route = on(1, "ip route get " + to);
        return testing::AssertionResult(route.contains(expected)) << route;
    }
};

TEST_F(VipRoutes, ExpiringIpv6RouteOfHostKeepsItsLifetime)
{
    /* As with SLAAC or DHCPv6, the subnet route expires. */
    on(1, "ip address add fd77::1/64 dev eth0 nodad valid_lft 90000 preferred_lft 90000");
    ASSERT_NO_FATAL_FAILURE(own("address6 = fd77::100/64, fd77::101/64\n", "fd77::101"));
    EXPECT_TRUE(routes("fd77::4", "src fd77::1 "));
    EXPECT_TRUE(routes("fibmatch fd77::4", "metric 256 expires 89"));
    cluster[0]->process().signal(SIGTERM);
    cluster[0]->expect_clean_exit();
    EXPECT_TRUE(routes("fibmatch fd77::4", "metric 256 expires 89"));
}

TEST_F(VipRoutes, ReleaseOfIpv6VipKeepsRouteOfHostWithoutAddressInSubnet)
{
    on(1, "ip route add fd77::/64 dev eth0");
    on(1, "ip route add fd88::/64 dev eth0 proto ra metric 100 expires 90000");
    ASSERT_NO_FATAL_FAILURE(own("address6 = fd77::100/64, fd88::100/64\n", "fd88::100"));
    cluster[0]->process().signal(SIGTERM);
    cluster[0]->expect_clean_exit();
    EXPECT_TRUE(routes("fibmatch fd77::4", "metric 1024 "));
    EXPECT_TRUE(routes("fibmatch fd88::4", "metric 100 expires 89"));
}

TEST_F(VipRoutes, ReleaseOfOnlyIpv4AddressKeepsRoutesAndNeighborsOfInterface)
{
    on(1, "ip link add name inner up type veth peer name outer");
    on(1, "ip link set outer up");
    on(1, "ip route add 10.99.0.0/24 dev inner");
    ASSERT_NO_FATAL_FAILURE(
        own("address = 10.77.0.100/24, 10.88.0.100/24 dev inner\n", "10.88.0.100"));
    on(1, "ip route add 10.98.0.0/24 via 10.88.0.4");
    on(1, "ip neigh add 10.88.0.4 dev inner lladdr 02:00:00:00:00:04");
    EXPECT_TRUE(routes("10.99.0.4", "src 10.88.0.100 "));
    cluster[0]->process().signal(SIGTERM);
    cluster[0]->expect_clean_exit();
    EXPECT_EQ(shown("10.88.0.100"), "");
    const std::string kept = on(1, "ip route show dev inner") + on(1, "ip neigh show dev inner");
    for (const char *entry : {"10.99.0.0/24", "10.98.0.0/24", "PERMANENT"})
        EXPECT_TRUE(kept.contains(entry)) << entry << " is not in: " << kept;
    EXPECT_EQ(on(1, "ip address show dev eth0 scope host"), "") << "eth0 has its own address";
}

TEST_F(VipRoutes, RoutesOfHostToSubnetOfVipTakePrecedence)
{
    on(1, "ip address add fd77::1/64 dev eth0 nodad");
    on(1, "ip address add 10.88.0.1/32 dev eth0");
    on(1, "ip route add 10.88.0.0/24 dev eth0 proto dhcp src 10.88.0.1 metric 20100");
    on(1, "ip route add fd88::/64 via fd77::4 metric 20100");
    ASSERT_NO_FATAL_FAILURE(
        own("address = 10.88.0.100/24\naddress6 = fd88::100/64\n", "fd88::100"));
    EXPECT_TRUE(routes("10.88.0.4", "src 10.88.0.1 "));
    EXPECT_TRUE(routes("fd88::4", "via fd77::4 "));
}

TEST_F(VipRoutes, VipWithLongerPrefixThanHostIsNotSourceAddress)
{
    ASSERT_NO_FATAL_FAILURE(own("address = 10.77.0.100/25, 10.77.0.101/25\n", "10.77.0.101"));
    EXPECT_TRUE(routes("10.77.0.4", "src 10.77.0.1 "));
    EXPECT_EQ(responding_host("10.77.0.101"), 1);
}

TEST_F(VipRoutes, VipOutsideSubnetsOfHostReachesItsOwnSubnet)
{
    on(CLIENT, "ip address add 10.88.0.4/24 dev eth0");
    ASSERT_NO_FATAL_FAILURE(own("address = 10.88.0.100/24\naddress6 = fd77::100/64\n", V6));
    EXPECT_TRUE(await("both VIPs answer", [&] {
        return responding_host("10.88.0.100") == 1 && responding_host(V6) == 1;
    }));
}

class UnmanagedVip : public VipFailover
{
  protected:
    /* n1 serves, with the IPv4 VIP on `link`. */
    void start_with_vip_on(const std::string &link)
    {
        for (int host : {1, 2})
            on(host, "ip address add 10.77.0.100/32 dev " + link);
        on(1, "ip address add fd77::100/64 dev eth0 nodad");
        start("udp", "interface = eth0\nmanage_address = no\n");
    }
};

TEST_F(UnmanagedVip, StandbyDoesNotKeepGroupWhileItsVipHasFailedDad)
{
    ASSERT_NO_FATAL_FAILURE(start_with_vip_on("eth0"));
    on(2, "ip address add fd77::100/64 dev eth0");
    ASSERT_TRUE(cluster[1]->await_output({"group"}, "not-assigned"));
    cluster[1]->run_cli({"group", "move", "vip", "n2"})->wait_exit(); /* it may own it briefly */
    EXPECT_TRUE(serves(1));
    on(2, "ip address del fd77::100/64 dev eth0");
    EXPECT_TRUE(cluster[1]->await_output({"group"}, "standby"));
}

TEST_F(UnmanagedVip, OwnerHandsOverIfItsVipStaysTentative)
{
    ASSERT_NO_FATAL_FAILURE(start_with_vip_on("eth0"));
    /* DAD cannot start on an interface that is down. */
    on(1, "ip link add idle type veth");
    on(1, "sysctl -qw net.ipv6.conf.idle.disable_ipv6=0");
    on(1, "ip address add fd77::100/128 dev idle");
    on(1, "ip address del fd77::100/64 dev eth0");
    EXPECT_TRUE(cluster[0]->await_output({"events"}, "vip  not-assigned"));
}

TEST_F(UnmanagedVip, OwnerHandsOverIfItsVipIsRemovedFromAnotherInterface)
{
    ASSERT_NO_FATAL_FAILURE(start_with_vip_on("lo"));
    on(1, "ip address del 10.77.0.100/32 dev lo");
    EXPECT_TRUE(cluster[0]->await_output({"events"}, "vip  not-assigned"));
}
} // namespace
} // namespace lab
