/* SPDX-License-Identifier: BSD-3-Clause */
/* Embedded nodes with two planes, placeholder addresses, and ECMP source ports. */
#include <gtest/gtest.h>
#include <starling/members.h>

#include <algorithm>

#include "tests/embed/network.h"

namespace
{
TEST(Planes, MemberStaysUpOnSecondPlaneWhenFirstFails)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    for (Host *host : {&a, &b}) {
        host->options.second = host->endpoint;
        host->options.second.ip[12] = 198;
        host->options.second.plane = 1;
    }
    a.Start();
    b.Start({&a});
    network.Run(1000);
    const uint64_t id = sl_node_member_id(a.node, "b");
    EXPECT_TRUE(sl_node_is_up_in_plane(a.node, id, 0) && sl_node_is_up_in_plane(a.node, id, 1));
    network.is_plane_down[0] = true;
    network.Run(1000);
    auto member = Sized<sl_member>();
    ASSERT_TRUE(sl_node_member(a.node, id, &member));
    EXPECT_TRUE(sl_endpoint_equal(&member.second, &b.options.second));
    EXPECT_TRUE(member.is_up && !member.is_up_in[0] && member.is_up_in[1]);
    EXPECT_EQ(a.events.back().type, SL_EVENT_PLANE_DOWN);
    EXPECT_EQ(a.events.back().detail, "a");
    EXPECT_EQ(a.Count(SL_EVENT_MEMBER_SUSPECT, "b"), 0u);
    EXPECT_EQ(sl_node_set_link(a.node, network.now_ns, 1, false), 0);
    EXPECT_FALSE(sl_node_is_up_in_plane(a.node, id, 1));
    EXPECT_EQ(sl_node_set_link(a.node, network.now_ns, 2, false), -EINVAL);
}

/* The address that starlingd claims while its interface has none (lib/wire/WIRE.md). */
sl_endpoint Placeholder(const Host &viewer, const Host &host)
{
    const uint64_t id = sl_node_member_id(viewer.node, host.name.c_str());
    const uint8_t ip[4] = {240, (uint8_t)(id >> 16), (uint8_t)(id >> 8), (uint8_t)id};
    return sl_endpoint_v4(ip, SL_UDP_PORT);
}

/* Gives the host an IPv6 address in each plane. */
void UseIpv6(Host &host)
{
    uint8_t ip[16] = {0xfd, 0xa};
    ip[15] = host.endpoint.ip[15];
    host.options.v4 = {};
    host.options.v6 = host.endpoint = sl_endpoint_v6(ip, SL_UDP_PORT);
    ip[1] = 0xb;
    host.options.second = sl_endpoint_v6(ip, SL_UDP_PORT);
    host.options.second.plane = 1;
}

/* Starts a host that has no address in this plane. */
void StartWithout(unsigned plane, Host &host, const Host &seed, uint64_t now_ns)
{
    if (plane == 0) {
        host.options.v4 = Placeholder(seed, host);
        host.options.v6 = host.endpoint = {};
    } else {
        host.options.second = Placeholder(seed, host);
    }
    char errbuf[SL_ERRBUF_SIZE] = "";
    ASSERT_EQ(sl_node_create(&host.options, now_ns, &host.node, errbuf), 0) << errbuf;
    ASSERT_EQ(sl_node_set_link(host.node, now_ns, plane, false), 0);
    ASSERT_EQ(sl_node_join(host.node, now_ns, plane ? &seed.endpoint : &seed.options.second, 1), 0);
}

TEST(PlaceholderAddresses, MemberWithoutFirstPlaneIsReportedWithSecondPlaneAddress)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    UseIpv6(b);
    b.options.second.plane = 0;
    const sl_endpoint real = b.options.second;
    b.options.second.plane = 1;
    a.options.second = b.options.second;
    a.options.second.ip[15] = 1;
    a.Start();
    StartWithout(0, b, a, network.now_ns);
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    auto member = Sized<sl_member>();
    ASSERT_TRUE(sl_node_member(a.node, sl_node_member_id(a.node, "b"), &member));
    EXPECT_FALSE(sl_endpoint_is_set(&member.v4));
    EXPECT_TRUE(sl_endpoint_equal(&member.v6, &real));
    EXPECT_TRUE(!member.is_up_in[0] && member.is_up_in[1]);
}

TEST(PlaceholderAddresses, OrdinaryClassEAddressIsTreatedAsRealAddress)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    for (Host *host : {&a, &b}) {
        host->options.second = host->endpoint;
        host->options.second.plane = 1;
        host->endpoint.ip[12] = host->options.v4.ip[12] = 240;
    }
    a.Start();
    b.Start({&a});
    network.Run(1000);
    auto member = Sized<sl_member>();
    ASSERT_TRUE(sl_node_member(a.node, sl_node_member_id(a.node, "b"), &member));
    EXPECT_TRUE(sl_endpoint_equal(&member.v4, &b.endpoint) && member.is_up_in[0]);
}

TEST(PlaceholderAddresses, Ipv6NodesWithoutCommonPlaneAreNotSuspected)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2), c(network, "c", 3);
    for (Host *host : {&a, &b, &c})
        UseIpv6(*host);
    a.Start();
    StartWithout(0, b, a, network.now_ns);
    StartWithout(1, c, a, network.now_ns);
    network.Run(10000);
    EXPECT_TRUE(a.Sees(b) && a.Sees(c));
    EXPECT_EQ(a.Count(SL_EVENT_MEMBER_SUSPECT, "b") + a.Count(SL_EVENT_MEMBER_SUSPECT, "c"), 0u);
    c.Kill();
    EXPECT_TRUE(network.Until([&] { return b.Count(SL_EVENT_MEMBER_DEAD, "c") > 0; }));
}

TEST(PlaceholderAddresses, NodeWithDuplicateNameJoinsOnlyAfterOriginalDies)
{
    Network network;
    Host a(network, "a", 1), first(network, "b", 2), later(network, "b", 3);
    for (Host *host : {&a, &first, &later})
        UseIpv6(*host);
    a.Start();
    StartWithout(0, first, a, network.now_ns);
    network.Run(3000);
    later.options.unix_time_ns += 3000000000;
    StartWithout(0, later, a, network.now_ns);
    network.Run(20000);
    EXPECT_EQ(later.Count(SL_EVENT_NAME_IN_USE, later.name), 1u);
    EXPECT_EQ(later.Count(SL_EVENT_SELF_JOINED, later.name), 0u);
    const uint64_t id = sl_node_member_id(a.node, "b");
    auto member = Sized<sl_member>();
    ASSERT_TRUE(sl_node_member(a.node, id, &member));
    EXPECT_TRUE(member.is_up && sl_endpoint_equal(&member.second, &first.options.second));

    first.Kill();
    EXPECT_TRUE(network.Until(
        [&] {
            return sl_node_member(a.node, id, &member) && member.is_up &&
                   sl_endpoint_equal(&member.second, &later.options.second);
        },
        60000));
}

/* A placeholder is an IPv4 address, so the nodes share a family only in the second plane. */
TEST(PlaceholderAddresses, Ipv6NameConflictIsDetectedIfOneNodeLacksFirstPlane)
{
    for (const bool is_of_later : {true, false}) {
        SCOPED_TRACE(is_of_later ? "the later node has it" : "the first node has it");
        Network network;
        Host a(network, "a", 1), first(network, "b", 2), later(network, "b", 3);
        const auto start = [&](Host &host, bool has_placeholder) {
            UseIpv6(host);
            if (has_placeholder)
                StartWithout(0, host, a, network.now_ns);
            else
                host.Start({&a});
        };
        UseIpv6(a);
        a.Start();
        start(first, !is_of_later);
        network.Run(3000);
        later.options.unix_time_ns += 3000000000;
        start(later, is_of_later);
        network.Run(20000);
        EXPECT_EQ(later.Count(SL_EVENT_NAME_IN_USE, later.name), 1u);
        EXPECT_EQ(later.Count(SL_EVENT_SELF_JOINED, later.name), 0u);
        auto member = Sized<sl_member>();
        ASSERT_TRUE(sl_node_member(a.node, sl_node_member_id(a.node, "b"), &member));
        EXPECT_TRUE(member.is_up && sl_endpoint_equal(&member.second, &first.options.second));
    }
}

TEST(PlaceholderAddresses, OnlyOneOfTwoSimultaneousNodesWithSameNameJoins)
{
    Network network;
    Host a(network, "a", 1), one(network, "b", 2), other(network, "b", 3);
    for (Host *host : {&a, &one, &other})
        UseIpv6(*host);
    a.Start();
    StartWithout(0, one, a, network.now_ns);
    StartWithout(0, other, a, network.now_ns);
    network.Run(30000);
    EXPECT_EQ(one.Count(SL_EVENT_NAME_IN_USE, one.name) +
                  other.Count(SL_EVENT_NAME_IN_USE, other.name),
              1u);
}

/* Records the ECMP port index of each frame sent, or -1 for the main port. */
struct EcmpHost : Host {
    explicit EcmpHost(Network &network) : Host(network, "a", 1)
    {
        options.send_ecmp = [](void *context, const void *, size_t, const sl_endpoint *,
                               unsigned port_index) {
            static_cast<EcmpHost *>(static_cast<Host *>(context))->ports.push_back((int)port_index);
        };
    }
    void Send(const void *frame, size_t bytes, const sl_endpoint *to) override
    {
        ports.push_back(-1);
        Host::Send(frame, bytes, to);
    }
    bool HasUsed(const std::vector<int> &sequence) const
    {
        return std::search(ports.begin(), ports.end(), sequence.begin(), sequence.end()) !=
               ports.end();
    }
    std::vector<int> ports;
};

TEST(EcmpPorts, ProbeRetriesAreAlsoSentFromAlternateSourcePorts)
{
    Network network;
    EcmpHost a(network);
    Host b(network, "b", 2);
    a.Start();
    b.Start({&a});
    network.Run(1000);
    EXPECT_FALSE(a.HasUsed({0}));
    b.Kill();
    EXPECT_TRUE(network.Until([&] { return a.HasUsed({-1, -1, 0, -1, 1}); }));
}

/* Once is_broken is set, only the frames sent from ECMP ports arrive. */
struct DetourHost : Host {
    explicit DetourHost(Network &network) : Host(network, "a", 1)
    {
        options.send_ecmp = [](void *context, const void *frame, size_t bytes,
                               const sl_endpoint *to, unsigned) {
            static_cast<DetourHost *>(static_cast<Host *>(context))->Host::Send(frame, bytes, to);
        };
    }
    void Send(const void *frame, size_t bytes, const sl_endpoint *to) override
    {
        if (!is_broken)
            Host::Send(frame, bytes, to);
    }
    bool is_broken = false;
};

TEST(EcmpPorts, EncryptedProbeCopiesAreAcknowledged)
{
    Network network;
    DetourHost a(network);
    Host b(network, "b", 2);
    a.options.keys = b.options.keys =
        "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n";
    a.Start();
    b.Start({&a});
    network.Run(1000);
    a.is_broken = true;
    network.Run(1000);
    EXPECT_TRUE(a.Sees(b));
    EXPECT_EQ(a.Count(SL_EVENT_MEMBER_SUSPECT, "b"), 0u);
}

TEST(EcmpPorts, UnvalidatedAddressGetsNoProbeCopies)
{
    Network network;
    EcmpHost a(network);
    Host b(network, "b", 2);
    for (Host *host : {static_cast<Host *>(&a), &b}) {
        host->options.second = host->endpoint;
        host->options.second.ip[12] = 198;
    }
    network.is_plane_down[1] = true;
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return a.Sees(b); }));
    network.Run(10000);
    EXPECT_FALSE(a.HasUsed({0}) || a.HasUsed({1}));
}

TEST(Planes, SinglePlaneNodeHasNoSecondPlane)
{
    Network network;
    auto hosts = Cluster(network, 2);
    const uint64_t id = sl_node_member_id(hosts[0]->node, "b");
    EXPECT_TRUE(sl_node_is_up_in_plane(hosts[0]->node, id, 0));
    EXPECT_FALSE(sl_node_is_up_in_plane(hosts[0]->node, id, 1));
    EXPECT_EQ(sl_node_set_link(hosts[0]->node, network.now_ns, 0, false), -EINVAL);
}
} // namespace
