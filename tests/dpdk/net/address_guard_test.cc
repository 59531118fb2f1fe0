/* SPDX-License-Identifier: BSD-3-Clause */
/* Address conflict detection and defense (RFC 5227, RFC 4862). */
#include "ports/packet_io/net/address_guard.h"

#include <algorithm>

#include "tests/dpdk/net/neighbor_fixture.h"

using namespace frames;

namespace
{
const Bytes ZERO_MAC = Bytes(6);
const Bytes LOWER_MAC = {0x00, 0, 0, 0, 0, 1};
const std::string ZERO = "0.0.0.0";
const std::string MY_GROUP_V6 = "ff02::1:ff00:1";
const Bytes MY_GROUP_MAC = {0x33, 0x33, 0xff, 0, 0, 1};

class AddressConflictDetection : public Neighbor
{
  protected:
    sl_address_state state()
    {
        return sl_neighbors_address_state(table);
    }

    void restart()
    {
        sl_neighbors_destroy(table);
        conflicts.clear();
        sl_neighbor_host host = {this, allocate, transmit, record_conflict, nullptr};
        table = sl_neighbors_create(&net, &host);
    }

    /* Complete probing without a conflict. */
    void acquire_address()
    {
        sl_neighbor_start_address_guard(table, now);
        run(150 * MS);
        ASSERT_EQ(state(), SL_ADDRESS_HELD);
        drain_sent();
    }

    static Bytes probe_v4(const Bytes &mac)
    {
        return ethernet(BROADCAST_MAC, mac, 0x0806, arp(1, mac, ZERO, ZERO_MAC, MY_V4));
    }

    static Bytes probe_v6(const Bytes &mac)
    {
        Ip ip = nd_ip("::", MY_GROUP_V6, mac == MY_MAC ? 48 << 2 : 0);
        return ethernet(MY_GROUP_MAC, mac, 0x86dd, ipv6(ip, nd(ip, 135, 0, MY_V6, 0, {})));
    }

    /* The answer of a host that already has the address. */
    static Bytes reply_v4(const Bytes &mac)
    {
        return ethernet(MY_MAC, mac, 0x0806, arp(2, mac, MY_V4, MY_MAC, ZERO));
    }

    static Bytes conflict_v4(const Bytes &mac)
    {
        return ethernet(BROADCAST_MAC, mac, 0x0806, arp(1, mac, MY_V4, ZERO_MAC, PEER_V4));
    }

    static Bytes conflict_v6(const Bytes &mac)
    {
        Ip ip = nd_ip(MY_V6, "ff02::1");
        return ethernet({0x33, 0x33, 0, 0, 0, 1}, mac, 0x86dd,
                        ipv6(ip, nd(ip, 136, 0x20, MY_V6, 2, mac)));
    }

    size_t announcements()
    {
        Frames all = drain_sent();
        return (size_t)std::count(all.begin(), all.end(), arp_request(MY_V4));
    }
};

TEST_F(AddressConflictDetection, ProbesBothFamiliesThenAnnounces)
{
    sl_neighbor_start_address_guard(table, now);
    EXPECT_EQ(state(), SL_ADDRESS_PROBING);
    run(149 * MS);
    Frames expected;
    for (int i = 0; i < SL_ADDRESS_PROBES; i++)
        expected.insert(expected.end(), {probe_v4(MY_MAC), probe_v6(MY_MAC)});
    EXPECT_EQ(drain_sent(), expected);
    run(1 * MS);
    EXPECT_EQ(state(), SL_ADDRESS_HELD);
    EXPECT_EQ(announcements(), 1u);
    run(60 * S);
    EXPECT_TRUE(drain_sent().empty());
    EXPECT_TRUE(conflicts.empty());
}

TEST_F(AddressConflictDetection, NodeDoesNotUseAddressThatAnotherHostHolds)
{
    for (const Bytes &reply : {reply_v4(PEER_MAC), conflict_v4(PEER_MAC), conflict_v6(PEER_MAC)}) {
        restart();
        sl_neighbor_start_address_guard(table, now);
        run(10 * MS);
        receive(reply);
        EXPECT_EQ(state(), SL_ADDRESS_DUPLICATE);
        ASSERT_EQ(conflicts.size(), 1u);
        EXPECT_EQ(memcmp(&conflicts[0].mac, PEER_MAC.data(), 6), 0);
        EXPECT_TRUE(conflicts[0].is_local);
        drain_sent();
        EXPECT_FALSE(send(PEER_V4));
        run(SL_ADDRESS_WAIT_NS - 1);
        EXPECT_TRUE(drain_sent().empty()) << "nothing may be sent from a duplicate address";
    }
}

/* The other host may shut down, or a switch's proxy ARP entry may expire. */
TEST_F(AddressConflictDetection, RetriesUntilAddressIsFree)
{
    sl_neighbor_start_address_guard(table, now);
    for (int i = 0; i < 3; i++) {
        run(10 * MS);
        receive(reply_v4(PEER_MAC));
        EXPECT_EQ(state(), SL_ADDRESS_DUPLICATE);
        run(SL_ADDRESS_WAIT_NS);
        EXPECT_EQ(state(), SL_ADDRESS_PROBING);
    }
    EXPECT_EQ(conflicts.size(), 1u) << "reported once";
    drain_sent();
    run(150 * MS);
    EXPECT_EQ(state(), SL_ADDRESS_HELD);
    EXPECT_EQ(announcements(), 1u);
    rte_ether_addr mac;
    EXPECT_FALSE(sl_neighbors_get_conflict(table, &mac)) << "the conflict is over";
}

TEST_F(AddressConflictDetection, YieldsAddressOnConflictWithinFirstFiveSeconds)
{
    acquire_address();
    run(4 * S);
    receive(reply_v4(PEER_MAC));
    EXPECT_EQ(state(), SL_ADDRESS_DUPLICATE);
}

TEST_F(AddressConflictDetection, KeepsAddressOnConflictAfterFirstFiveSeconds)
{
    acquire_address();
    run(5 * S);
    receive(reply_v4(PEER_MAC));
    EXPECT_EQ(state(), SL_ADDRESS_HELD);
}

TEST_F(AddressConflictDetection, LowerMacWinsSimultaneousProbes)
{
    sl_neighbor_start_address_guard(table, now);
    run(10 * MS);
    receive(probe_v4(OTHER_MAC));
    receive(probe_v6(OTHER_MAC));
    EXPECT_EQ(state(), memcmp(OTHER_MAC.data(), MY_MAC.data(), 6) < 0 ? SL_ADDRESS_DUPLICATE
                                                                      : SL_ADDRESS_PROBING);
    receive(probe_v4(LOWER_MAC));
    EXPECT_EQ(state(), SL_ADDRESS_DUPLICATE);
}

TEST_F(AddressConflictDetection, ConflictIsReportedOnceAndDefenseIsRateLimited)
{
    acquire_address();
    size_t defenses = 0;
    for (int i = 0; i < 3000; i++) { /* 30 seconds. */
        receive(i % 2 ? conflict_v4(OTHER_MAC) : conflict_v6(OTHER_MAC));
        defenses += announcements();
        run(10 * MS);
    }
    EXPECT_EQ(state(), SL_ADDRESS_HELD);
    EXPECT_EQ(defenses, 3u);
    EXPECT_EQ(conflicts.size(), 1u);
    rte_ether_addr mac;
    ASSERT_TRUE(sl_neighbors_get_conflict(table, &mac));
    EXPECT_EQ(memcmp(&mac, OTHER_MAC.data(), 6), 0);
    run(60 * S);
    EXPECT_FALSE(sl_neighbors_get_conflict(table, &mac)) << "it is gone";
}

TEST_F(AddressConflictDetection, ConflictReportsAreRateLimited)
{
    acquire_address();
    Bytes mac = OTHER_MAC;
    for (int i = 0; i < 200; i++) {
        mac[5] = (uint8_t)i;
        receive(conflict_v4(mac));
        run(10 * MS);
    }
    EXPECT_LE(conflicts.size(), 3u);
}

TEST_F(AddressConflictDetection, ProbeForHeldAddressGetsReplyAndIsReported)
{
    acquire_address();
    receive(probe_v4(PEER_MAC));
    EXPECT_EQ(drain_sent(),
              (Frames{ethernet(PEER_MAC, MY_MAC, 0x0806, arp(2, MY_MAC, MY_V4, PEER_MAC, ZERO))}));
    EXPECT_EQ(state(), SL_ADDRESS_HELD);
    EXPECT_EQ(conflicts.size(), 1u);
}

TEST_F(AddressConflictDetection, ArpProbeForZeroAddressIsNotConflict)
{
    sl_neighbor_start_address_guard(table, now);
    run(10 * MS);
    receive(ethernet(BROADCAST_MAC, LOWER_MAC, 0x0806, arp(1, LOWER_MAC, ZERO, ZERO_MAC, ZERO)));
    EXPECT_EQ(state(), SL_ADDRESS_PROBING);
}

/* Switches track hosts with probes that are unicast or carry another host's MAC. */
TEST_F(AddressConflictDetection, SwitchTrackingProbeIsNotConflict)
{
    const Bytes unicast =
        ethernet(MY_MAC, LOWER_MAC, 0x0806, arp(1, LOWER_MAC, ZERO, ZERO_MAC, MY_V4));
    const Bytes proxied =
        ethernet(BROADCAST_MAC, PEER_MAC, 0x0806, arp(1, LOWER_MAC, ZERO, ZERO_MAC, MY_V4));
    Ip ip = nd_ip("::", MY_V6);
    const Bytes unicast_v6 =
        ethernet(MY_MAC, LOWER_MAC, 0x86dd, ipv6(ip, nd(ip, 135, 0, MY_V6, 0, {})));
    sl_neighbor_start_address_guard(table, now);
    run(10 * MS);
    for (const Bytes &frame : {unicast, proxied, unicast_v6})
        receive(frame);
    EXPECT_EQ(state(), SL_ADDRESS_PROBING);
    run(140 * MS);
    drain_sent();
    receive(unicast);
    EXPECT_EQ(drain_sent().size(), 1u) << "the probe still gets a reply";
    receive(proxied);
    drain_sent();
    receive(unicast_v6);
    EXPECT_TRUE(drain_sent().empty()) << "discarded per RFC 4861, 7.1.1";
    EXPECT_EQ(state(), SL_ADDRESS_HELD);
    EXPECT_TRUE(conflicts.empty());
}

TEST_F(AddressConflictDetection, DoesNotReplyWhileProbing)
{
    sl_neighbor_start_address_guard(table, now);
    receive_arp(1, PEER_MAC, PEER_V4);
    EXPECT_TRUE(drain_sent().empty());
}

TEST_F(AddressConflictDetection, ReflectedFramesAreNotConflicts)
{
    acquire_address();
    receive(conflict_v4(MY_MAC));
    receive(probe_v4(MY_MAC));
    EXPECT_TRUE(conflicts.empty());
}

/* The kernel has the link-local address of the same interface, unless it is configured
 * otherwise. */
TEST_F(AddressConflictDetection, KernelLinkLocalTrafficIsNotConflict)
{
    Ip ip = nd_ip("::", MY_GROUP_V6);
    const Bytes request =
        ethernet(MY_GROUP_MAC, MY_MAC, 0x86dd, ipv6(ip, nd(ip, 135, 0, MY_LINK_LOCAL, 0, {})));
    ip = nd_ip(MY_LINK_LOCAL, "ff02::1");
    const Bytes claim = ethernet({0x33, 0x33, 0, 0, 0, 1}, MY_MAC, 0x86dd,
                                 ipv6(ip, nd(ip, 136, 0x20, MY_LINK_LOCAL, 2, MY_MAC)));
    sl_neighbor_start_address_guard(table, now);
    run(10 * MS);
    receive(claim);
    EXPECT_EQ(state(), SL_ADDRESS_PROBING);
    run(10 * S);
    receive(request);
    EXPECT_TRUE(conflicts.empty());
}

/* A switch does not deliver a unicast reply to a cloned host with the same MAC. */
TEST_F(AddressConflictDetection, ProbeFromClonedMacTriggersAnnouncement)
{
    for (const Bytes &request : {probe_v4(MY_MAC), probe_v6(MY_MAC)}) {
        restart();
        acquire_address();
        receive(request);
        EXPECT_TRUE(conflicts.empty()) << "the probe may be this node's own";
        run(1 * S);
        for (int i = 0; i < SL_ADDRESS_PROBES; i++)
            receive(request);
        EXPECT_EQ(announcements(), 1u);
        EXPECT_EQ(conflicts.size(), 1u);
        EXPECT_EQ(state(), SL_ADDRESS_HELD);
    }
}

TEST_F(AddressConflictDetection, YieldsToAnnouncementFromClonedMac)
{
    for (const Bytes &claim : {conflict_v4(MY_MAC), conflict_v6(MY_MAC)}) {
        restart();
        sl_neighbor_start_address_guard(table, now);
        run(10 * MS);
        receive(reply_v4(MY_MAC));
        EXPECT_EQ(state(), SL_ADDRESS_PROBING) << "a switch may reply on behalf of its hosts";
        receive(claim);
        EXPECT_EQ(state(), SL_ADDRESS_DUPLICATE);
        EXPECT_EQ(conflicts.size(), 1u);
    }
}

TEST_F(AddressConflictDetection, ReannouncesImmediatelyAfterPortReopen)
{
    acquire_address();
    sl_neighbor_start_address_guard(table, now);
    EXPECT_EQ(state(), SL_ADDRESS_HELD);
    EXPECT_EQ(announcements(), 1u);
}
} // namespace
