/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * BFD session management on the control thread: session ownership and plane selection. See
 * tests/lab/modules/bfd for tests with real neighbors.
 */
#include "dataplane/modules/bfd/bfd_mgr.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <net/if.h>
#include <sys/mount.h>
#include <unistd.h>
#include <urcu/urcu-qsbr.h>

#include <memory>

#include "lib/base/plane_table.h"
#include "ports/modules/bfd/bfd.h"
#include "tests/dpdk/eal_environment.h"
#include "tests/dpdk/test_node.h"

namespace
{
/* The node is 10.0.0.1, with static sessions to 10.0.0.2 and 10.0.0.9. */
class BfdMgr : public testing::Test
{
  protected:
    BfdMgr()
    {
        urcu_qsbr_register_thread();
        urcu_qsbr_thread_offline();
        snprintf(options.port.device, sizeof(options.port.device), "lo");
        options.port.kind = SL_PORT_AF_PACKET;
        options.v4.set = true;
        options.v4.prefix_bits = 24;
        options.bfd.interval_ns = 50000000;
        options.bfd.multiplier = 3;
        add(options.bfd.peers, "10.0.0.2 10.0.0.9");
        EXPECT_EQ(sl_bfd_mgr_open(&mgr, &options, &wake), 0);
        mgr.interfaces.expires_ns = UINT64_MAX; /* ignore the host's addresses */
        ports = std::make_unique<CrossedPorts>(pool.get(), 1);
        node = std::make_unique<TestNode>("keeper", ports->port[0], pool.get(), 1);
        EXPECT_EQ(sl_bfd_mgr_start(&mgr, &node->runtime), 0);
        EXPECT_EQ(sl_bfd_mgr_serve_bfdd(&mgr, nullptr), 0);
    }

    ~BfdMgr() override
    {
        node.reset();
        ports.reset();
        sl_bfd_mgr_close(&mgr);
        urcu_qsbr_unregister_thread();
    }

    static void add(sl_bfd_addresses &list, const char *text)
    {
        char errbuf[256];
        EXPECT_EQ(sl_bfd_addresses_parse(text, &list, errbuf, sizeof(errbuf)), 0) << errbuf;
    }

    /* The session with that neighbor, as clients see it. */
    sl_node_bfd session(uint8_t host)
    {
        sl_node_bfd all[4];
        uint64_t after = 0;
        sl_bfd_mgr_poll(&mgr);
        uint32_t count = sl_bfd_mgr_list_sessions(&mgr, &after, all, 4);
        for (uint32_t i = 0; i < count; i++) {
            if (all[i].remote.ip[15] == host)
                return all[i];
        }
        ADD_FAILURE() << "no session with " << (int)host;
        return {};
    }

    /* Requests a session as bfdd does. */
    int request_session(uint8_t host, uint32_t discriminator, uint32_t interface = 0)
    {
        const uint8_t address[4] = {10, 0, 0, host};
        sl_bfd_config config = {};
        memcpy(config.path.remote, sl_endpoint_v4(address, 0).ip, 16);
        config.path.interface = interface;
        config.discriminator = discriminator;
        config.min_tx_us = config.min_rx_us = 50000;
        config.detect_multiplier = 3;
        return mgr.bfdd_ops.set(mgr.bfdd_ops.context, &config);
    }

    sl_wake wake = {};
    PacketPool pool;
    std::unique_ptr<CrossedPorts> ports;
    std::unique_ptr<TestNode> node;
    sl_options options = {};
    sl_bfd_mgr mgr = {};
};

TEST_F(BfdMgr, ReloadPreservesRetainedSessions)
{
    sl_options_bfd fresh = {};
    uint64_t after = 0;
    uint32_t kept = session(9).discriminator;
    ASSERT_EQ(request_session(3, 77), 0);
    add(fresh.peers, "10.0.0.4 10.0.0.9");
    fresh.interval_ns = 70000000;
    fresh.multiplier = 5;
    fresh.echo_interval_ns = 20000000;
    sl_bfd_mgr_reload(&mgr, &options.bfd, &fresh);
    EXPECT_EQ(session(9).discriminator, kept);
    EXPECT_EQ(session(9).min_tx_us, 70000u);
    EXPECT_EQ(session(9).multiplier, 5);
    sl_bfd_config config;
    ASSERT_TRUE(sl_bfd_mailbox_next_config(mgr.mailbox, 0, &config));
    EXPECT_EQ(config.echo_tx_us, 20000u);
    EXPECT_EQ(config.min_echo_rx_us, 20000u);
    EXPECT_FALSE(session(4).is_bfdd);
    EXPECT_TRUE(session(3).is_bfdd);
    sl_node_bfd all[4];
    EXPECT_EQ(sl_bfd_mgr_list_sessions(&mgr, &after, all, 4), 3u) << "10.0.0.2 is gone";
}

TEST_F(BfdMgr, RejectsOtherInterfaceOrFamily)
{
    EXPECT_EQ(request_session(3, 77, if_nametoindex("lo")), 0);
    EXPECT_EQ(request_session(4, 78, if_nametoindex("lo") + 1000), -ENODEV);
    options.v4.set = false;
    EXPECT_EQ(request_session(4, 78), -EAFNOSUPPORT);
}

/* bfdd may request the same session repeatedly before withdrawing it. */
TEST_F(BfdMgr, RejectedSessionRaisesAlarmUntilWithdrawn)
{
    const uint32_t other = if_nametoindex("lo") + 1000;
    auto alarms = std::make_unique<sl_alarms>();
    auto alarm_text = [&] {
        sl_bfd_report_refused_sessions(&mgr.refusals, &options, alarms.get());
        return std::string(alarms->count == 1 ? alarms->list[0].shown.text : "");
    };
    EXPECT_EQ(alarm_text(), "");
    for (int i = 0; i < 2; i++) {
        EXPECT_EQ(request_session(4, 78, other), -ENODEV);
        EXPECT_EQ(request_session(5, 79, other), -ENODEV);
    }
    EXPECT_NE(alarm_text().find("10.0.0.4:3784 (and 1 more)"), std::string::npos) << alarm_text();
    mgr.bfdd_ops.remove(mgr.bfdd_ops.context, 78);
    EXPECT_NE(alarm_text().find("10.0.0.5:3784 has no BFD"), std::string::npos) << alarm_text();
    EXPECT_EQ(request_session(5, 79), 0) << "it is on the port's interface now";
    EXPECT_EQ(alarm_text(), "");
}

TEST_F(BfdMgr, BfddCannotModifyConfiguredSession)
{
    uint32_t own = session(2).discriminator, changed;
    EXPECT_EQ(request_session(3, own), -EEXIST);
    mgr.bfdd_ops.remove(mgr.bfdd_ops.context, own);
    EXPECT_EQ(session(2).discriminator, own);
    while (mgr.bfdd_ops.next_changed(mgr.bfdd_ops.context, &changed))
        EXPECT_NE(changed, own);
}

/* Planes a and b are on eth1 and eth2, and no port serves eth3. */
class BfdWithoutIfindex : public BfdMgr
{
  protected:
    void SetUp() override
    {
        if (unshare(CLONE_NEWNET | CLONE_NEWNS) != 0)
            GTEST_SKIP() << "a network namespace needs root";
        ASSERT_EQ(mount("", "/", "", MS_REC | MS_PRIVATE, nullptr), 0);
        if (mount("sysfs", "/sys", "sysfs", 0, nullptr) != 0)
            GTEST_SKIP() << "cannot mount sysfs";
        for (const std::string n : {"1", "2", "3"}) {
            ip("link add eth" + n + " up type veth");
            ip("address add fe80::" + n + "/64 dev eth" + n);
            ip("address add 10." + n + ".0.1/24 dev eth" + n);
        }
        strcpy(options.port.device, "eth1");
        strcpy(options.second.port.device, "eth2");
        strcpy(options.second.port.text, "af_packet:eth2");
        options.port.kind = options.second.port.kind = SL_PORT_AF_PACKET;
        options.v4.prefix_bits = options.v6.prefix_bits = 24;
        options.v6.set = true;
        options.v6.address[0] = 0xfd;
        options.second.v4 = options.v4;
        options.second.v6 = options.v6;
        mgr.interfaces.expires_ns = 0;
    }
    ~BfdWithoutIfindex() override
    {
        (void)setns(home[0], CLONE_NEWNET);
        if (setns(home[1], CLONE_NEWNS) == 0) { /* this resets the root and working directories */
            EXPECT_TRUE(fchdir(home[2]) == 0 && chroot(".") == 0 && fchdir(home[3]) == 0);
        }
        for (int fd : home)
            close(fd);
    }

    static void ip(const std::string &lines)
    {
        ASSERT_EQ(system(("echo '" + lines + "' | ip -batch -").c_str()), 0);
    }

    /* Requests a session for "PEER [LOCAL]", and returns its plane or the text of the alarm. */
    std::string request(const char *addresses)
    {
        sl_bfd_addresses list = {};
        add(list, addresses);
        memcpy(config.path.remote, list.all[0], 16);
        memcpy(config.path.local, list.all[1], 16);
        config.min_tx_us = config.min_rx_us = 50000;
        config.detect_multiplier = 3;
        mgr.bfdd_ops.remove(mgr.bfdd_ops.context, config.discriminator++);
        if (mgr.bfdd_ops.set(mgr.bfdd_ops.context, &config) != 0) {
            auto alarms = std::make_unique<sl_alarms>();
            sl_bfd_report_refused_sessions(&mgr.refusals, &options, alarms.get());
            return alarms->list[0].shown.text;
        }
        sl_bfd_config found = {};
        for (uint32_t slot = 0; sl_bfd_mailbox_next_config(mgr.mailbox, slot, &found) &&
                                found.discriminator != config.discriminator;)
            slot = found.slot + 1;
        return found.path.interface == sl_net_bfd_plane_to_interface(1) ? "b" : "a";
    }
    bool is_rejected(const char *addresses, const char *reason)
    {
        return request(addresses).find(reason) != std::string::npos;
    }

    sl_bfd_config config = {};
    const int home[4] = {open("/proc/self/ns/net", O_RDONLY), open("/proc/self/ns/mnt", O_RDONLY),
                         open("/", O_PATH), open(".", O_PATH)};
};

TEST_F(BfdWithoutIfindex, LocalAddressOrPeerSubnetSelectsInterface)
{
    EXPECT_EQ(request("fe80::9 fe80::1"), "a");
    EXPECT_EQ(request("fe80::9 fe80::2"), "b");
    EXPECT_EQ(request("10.2.0.9"), "b");
    EXPECT_EQ(request("10.8.0.9 10.2.0.1"), "b");
    EXPECT_TRUE(is_rejected("fe80::9 fe80::3", "not on the interface"));
    EXPECT_TRUE(is_rejected("10.3.0.9", "not on the interface"));
}

TEST_F(BfdWithoutIfindex, AmbiguousPeerIsRejectedUntilBfddNamesInterface)
{
    ip("address add fe80::2/64 dev eth3");
    EXPECT_TRUE(is_rejected("fe80::9", "several interfaces"));
    EXPECT_TRUE(is_rejected("fe80::9 fe80::2", "several interfaces"));
    config.path.interface = if_nametoindex("eth2");
    EXPECT_EQ(request("fe80::9 fe80::2"), "b");
}

TEST_F(BfdWithoutIfindex, PeerOnUnnumberedLinksWithSameLocalAddressIsRejected)
{
    ip("address add 10.7.0.1/32 dev eth1\n address add 10.7.0.1/32 dev eth2\n"
       "address add 10.7.0.2/32 dev eth1\n address add 10.7.0.2/32 dev eth3\n"
       "address add 10.1.0.3/24 dev eth3");
    EXPECT_TRUE(is_rejected("10.8.0.9 10.7.0.1", "several interfaces"));
    EXPECT_TRUE(is_rejected("10.8.0.9 10.7.0.2", "several interfaces"));
    EXPECT_EQ(request("10.2.0.9 10.7.0.1"), "b") << "the peer's subnet decides";
    EXPECT_TRUE(is_rejected("10.1.0.9", "several interfaces")) << "two interfaces in one subnet";
    config.path.interface = if_nametoindex("eth2");
    EXPECT_EQ(request("10.8.0.9 10.7.0.1"), "b");
}

TEST_F(BfdWithoutIfindex, PeerOutsideAllSubnetsIsAcceptedOnlyIfHostHasOneLink)
{
    ip("address add 10.7.0.1/32 dev lo");
    EXPECT_TRUE(is_rejected("10.8.0.9", "several interfaces"));
    EXPECT_TRUE(is_rejected("10.8.0.9 10.7.0.1", "several interfaces"));
    ip("link delete eth2\n link delete eth3");
    mgr.interfaces.expires_ns = 0;
    EXPECT_TRUE(is_rejected("10.8.0.9", "several interfaces")) << "plane b may return";
    options.second.port = {};
    EXPECT_EQ(request("10.8.0.9 10.7.0.1"), "a");
    ip("link delete eth1");
    mgr.interfaces.expires_ns = 0;
    EXPECT_EQ(request("10.8.0.9 10.7.0.1"), "a") << "the session waits for the interface";
}

TEST_F(BfdWithoutIfindex, OnlyInterfaceWithLinkLocalAddressIsSelected)
{
    ip("address flush dev eth2\n address flush dev eth3");
    options.second.port = {};
    EXPECT_EQ(request("fe80::9"), "a");
}

TEST_F(BfdWithoutIfindex, PciPortDoesNotServeKernelInterfaces)
{
    options.second.port = {};
    options.port.kind = SL_PORT_PCI;
    strcpy(options.port.device, "0000:01:00.0");
    options.v4.address[0] = 11;
    EXPECT_EQ(request("11.0.0.9"), "a");
    EXPECT_TRUE(is_rejected("fe80::9", "several interfaces"));
    EXPECT_TRUE(is_rejected("10.3.0.9", "not on the interface"));
    config.path.interface = if_nametoindex("eth3");
    EXPECT_TRUE(is_rejected("11.0.0.9", "not on the interface"));
}

TEST_F(BfdWithoutIfindex, TaggedPortDoesNotServeUntaggedPeer)
{
    options.vlan = 7;
    EXPECT_TRUE(is_rejected("10.1.0.9", "VLAN 7"));
}

TEST_F(BfdWithoutIfindex, BetterMatchTakesPrecedenceOverPortSubnet)
{
    options.second.v4.address[0] = 10;
    options.second.v4.prefix_bits = 8;
    options.port.kind = SL_PORT_UDP;
    EXPECT_EQ(request("10.8.0.9"), "b");
    EXPECT_TRUE(is_rejected("10.3.0.9", "not on the interface"));
    EXPECT_TRUE(is_rejected("10.1.0.9 10.1.0.1", "not on the interface"));
}

TEST_F(BfdWithoutIfindex, MultihopSessionUsesPlaneWithGateway)
{
    config.path.is_multihop = true;
    options.second.v4.has_gateway = true;
    EXPECT_EQ(request("10.8.0.9 10.7.0.1"), "b");
    options.v4.has_gateway = true;
    EXPECT_TRUE(is_rejected("10.8.0.9 10.7.0.1", "matches both planes"));
    options.bfd.plane = SL_PLANE_SET_A;
    EXPECT_EQ(request("10.8.0.9 10.7.0.1"), "a");
}

/* The ports are configured in 10.1.0.0/24 and 10.2.0.0/24. */
class BfdMultihop : public BfdWithoutIfindex
{
  protected:
    void SetUp() override
    {
        BfdWithoutIfindex::SetUp();
        config.path.is_multihop = true;
        inet_pton(AF_INET, "10.1.0.101", options.v4.address);
        inet_pton(AF_INET, "10.2.0.101", options.second.v4.address);
    }
};

TEST_F(BfdMultihop, SessionInSubnetOfUdpPlaneIsRejected)
{
    options.second.port.kind = SL_PORT_UDP;
    options.second.v6.address[1] = 2;
    EXPECT_TRUE(is_rejected("fd02::9 fd07::1", "not on the interface"));
    EXPECT_TRUE(is_rejected("10.2.0.9 10.7.0.1", "not on the interface"));
    EXPECT_TRUE(is_rejected("10.8.0.9 10.2.0.1", "not on the interface"));
    EXPECT_EQ(request("10.8.0.9 10.7.0.1"), "a");
}

TEST_F(BfdMultihop, KernelAddressesDoNotAffectPlane)
{
    ip("address add 10.200.0.1/8 dev eth2");
    EXPECT_EQ(request("10.8.0.9 10.1.0.1"), "a");
}

TEST_F(BfdMultihop, LongestPrefixSelectsPlane)
{
    options.v4.prefix_bits = 8;
    EXPECT_EQ(request("10.2.0.9 10.7.0.1"), "b");
}

TEST_F(BfdWithoutIfindex, PeerSubnetTakesPrecedenceOverLocalAddressOfOtherPlane)
{
    options.v4.address[0] = 11;
    options.second.v4.address[0] = 12;
    EXPECT_EQ(request("11.0.0.9 12.0.0.1"), "a");
    EXPECT_EQ(request("12.0.0.9 11.0.0.1"), "b");
}

TEST_F(BfdWithoutIfindex, SubnetOfBothPortsDoesNotSelectPlane)
{
    ip("address add 11.0.0.1/24 dev eth1\n address add 11.0.0.2/24 dev eth2");
    options.v4.address[0] = options.second.v4.address[0] = 11;
    EXPECT_EQ(request("11.0.0.9 11.0.0.1"), "a");
    EXPECT_EQ(request("11.0.0.9 11.0.0.2"), "b");
    EXPECT_TRUE(is_rejected("11.0.0.9", "several interfaces"));
}

TEST_F(BfdWithoutIfindex, AddressOnOtherInterfaceDoesNotRejectReachablePeer)
{
    ip("address add 11.0.0.5/16 dev eth3");
    options.v4.address[0] = 11;
    EXPECT_EQ(request("10.1.0.9 10.3.0.1"), "a") << "borrowed local address";
    EXPECT_EQ(request("11.0.0.9"), "a") << "in the port's subnet";
    config.path.is_multihop = true;
    options.v4.has_gateway = true;
    EXPECT_EQ(request("10.8.0.9 10.3.0.1"), "a");
}

/* A macvlan stands in for a VLAN, which not every kernel supports. */
TEST_F(BfdWithoutIfindex, StackedInterfaceIsNotItsPort)
{
    ip("link add br0 up type bridge\n link set eth2 master br0\n"
       "link add top link br0 up type macvlan\n"
       "address add 10.4.0.1/24 dev br0\n address add fe80::2/64 dev br0\n"
       "address add 10.5.0.1/24 dev top\n address add fe80::5/64 dev top");
    EXPECT_TRUE(is_rejected("10.4.0.9", "stacked on port af_packet:eth2"));
    EXPECT_TRUE(is_rejected("10.5.0.9", "not on the interface"));
    EXPECT_TRUE(is_rejected("fe80::9 fe80::2", "stacked on"));
    EXPECT_TRUE(is_rejected("fe80::9 fe80::5", "not on the interface"));
}

TEST_F(BfdWithoutIfindex, BridgePortWithSameAddressIsNotAmbiguous)
{
    ip("link add br0 up type bridge\n link set eth3 master br0\n address add fe80::3/64 dev br0");
    strcpy(options.second.port.device, "br0");
    EXPECT_EQ(request("fe80::9 fe80::3"), "b");
}
} // namespace
