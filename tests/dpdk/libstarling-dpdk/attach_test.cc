/* SPDX-License-Identifier: BSD-3-Clause */
#include <starling/pool.h>
#include <starling/state.h>

#include "dataplane/libstarling-dpdk/state.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"
#include "tests/dpdk/libstarling-dpdk/graph.h"
#include "tests/embed/credentials.h"
#include "tests/embed/keys.h"
#include "tests/embed/pools.h"

using namespace attach_test;

/* Replaces DPDK's function, because its ring ports all have the same address. */
extern "C" int rte_eth_macaddr_get(uint16_t port_id, rte_ether_addr *mac)
{
    *mac = {{2, 0, 0, 0, 1, (uint8_t)port_id}};
    return rte_eth_dev_is_valid_port(port_id) ? 0 : -ENODEV;
}

namespace
{
TEST_F(DpdkAttach, TwoNodesJoinAndResolveMacs)
{
    form_cluster();
    for (const Bytes &packet : app_packets[0])
        EXPECT_EQ(packet[13], 0x06) << "only ARP reaches the application";
    auto member = Sized<sl_member>();
    ASSERT_TRUE(sl_node_member(sl_dpdk_node(dpdk[0]), sl_node_member_id(sl_dpdk_node(dpdk[0]), "b"),
                               &member));
    EXPECT_TRUE(sl_endpoint_equal(&member.v4, &endpoint[1]));
    uint8_t mac[6];
    EXPECT_TRUE(until([&] { return sl_dpdk_mac(dpdk[0], &endpoint[1], mac); }));
    const sl_endpoint nobody = frames::endpoint("10.0.0.77", 1);
    EXPECT_FALSE(sl_dpdk_mac(dpdk[0], &nobody, mac));
}

TEST_F(DpdkAttach, OffLinkAddressResolvesToGatewayMac)
{
    memcpy(options[0].v4.gateway, address(PEER_V4).data(), 4);
    form_cluster();
    const sl_endpoint far = frames::endpoint("192.0.2.1", 1);
    uint8_t mac[6];
    EXPECT_TRUE(until([&] { return sl_dpdk_mac(dpdk[0], &far, mac); }));
    EXPECT_EQ(Bytes(mac, mac + 6), port_mac(1));
    EXPECT_FALSE(sl_dpdk_mac(dpdk[1], &far, mac)) << "this one has no gateway";
}

/* The link-local address derived from the MAC belongs to the application. */
TEST_F(DpdkAttach, SolicitsLinkLocalGatewayFromNodeAddress)
{
    const sl_endpoint far = frames::endpoint("2001:db8::1", SL_UDP_PORT);
    node[0].v6 = frames::endpoint(MY_V6, SL_UDP_PORT);
    options[0].v6.prefix_bits = 64;
    memcpy(options[0].v6.gateway, address(GATEWAY_V6).data(), 16);
    start(0);
    ASSERT_EQ(sl_node_join(sl_dpdk_node(dpdk[0]), 0, &far, 1), 0);
    Bytes request;
    EXPECT_TRUE(until([&] {
        rte_mbuf *m;
        if (rte_eth_rx_burst(options[1].port_id, 0, &m, 1) == 0)
            return false;
        request = mbuf_bytes(m);
        rte_pktmbuf_free(m);
        return request.size() >= 78 && Bytes(&request[62], &request[78]) == address(GATEWAY_V6);
    }));
    EXPECT_EQ(Bytes(&request[22], &request[38]), address(MY_V6));
}

TEST_F(DpdkAttach, SupportsKeyRotationAndCounters)
{
#define OLD_KEY "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n"
#define NEW_KEY "AES-256-GCM 202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f\n"
    node[0].keys = node[1].keys = OLD_KEY;
    form_cluster();
    auto counter = [&](const std::string &name) {
        sl_counter all[512] = {Sized<sl_counter>()};
        const unsigned count = sl_node_counters(sl_dpdk_node(dpdk[0]), all, 512);
        for (unsigned i = 0; i < count; i++) {
            if (name == all[i].name)
                return all[i].value;
        }
        return (uint64_t)0;
    };
    for (const char *keys : {OLD_KEY NEW_KEY, NEW_KEY OLD_KEY, NEW_KEY}) {
        for (sl_dpdk *one : dpdk)
            ASSERT_TRUE(until([&] {
                return sl_node_set_cluster_keys(sl_dpdk_node(one), keys, nullptr) != -EAGAIN;
            }));
    }
    EXPECT_EQ(counter("keys.installed"), 1u);
    const uint64_t ack_count = counter("records.pings_answered");
    EXPECT_TRUE(until([&] { return counter("records.pings_answered") > ack_count + 3; }));
}

TEST_F(DpdkAttach, SupportsStatePoolsAndEvents)
{
    form_cluster();
    sl_node *a = sl_dpdk_node(dpdk[0]), *b = sl_dpdk_node(dpdk[1]);
    const uint64_t id = sl_node_member_id(b, "a");
    int64_t load = 0;
    ASSERT_EQ(SetNumber(a, 0, "load", 42, 0), 0);
    ASSERT_TRUE(until([&] { return GetNumber(b, id, "load", &load) == 0; }));
    EXPECT_EQ(load, 42);
    sl_pool *all;
    ASSERT_EQ(sl_pool_create(b, nullptr, &all), 0);
    EXPECT_EQ(Refresh(all), 1);
    ASSERT_NE(PickFrom(all, 1).id, 0u);
    EXPECT_EQ(PickFrom(all, 1).id, id);
    sl_pool_destroy(all);
    const uint64_t before = sl_node_view_version(b);
    ASSERT_EQ(sl_node_leave(a, 0), 0);
    ASSERT_TRUE(until([&] { return !sees(1, "a"); }));
    EXPECT_NE(sl_node_view_version(b), before);
    bool has_left = false;
    for (auto event = Sized<sl_node_event>(); sl_node_next_event(b, &event) == 0;)
        has_left |= event.type == SL_EVENT_MEMBER_LEFT && std::string("a") == event.name;
    EXPECT_TRUE(has_left);
}

TEST_F(DpdkAttach, EncryptedNodeDropsPlaintext)
{
    node[0].keys = "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n";
    start(0);
    start(1);
    join();
    const uint64_t *refused = &dpdk[0]->runtime.workers[0]->counters.drops[SL_DROP_UNENCRYPTED];
    EXPECT_TRUE(until([&] { return *refused > 0; }));
}

TEST_F(DpdkAttach, SigningMembersJoin)
{
    const auto now_s = (uint32_t)time(nullptr);
    const Credentials credentials[2] = {{"a", 1, now_s}, {"b", 2, now_s}};
    for (int i = 0; i < 2; i++)
        credentials[i].ApplyTo(node[i]);
    form_cluster();
}

TEST_F(DpdkAttach, AttachedNodeRejectsDirectPollReceiveAndDestroy)
{
    start(0);
    sl_node *node = sl_dpdk_node(dpdk[0]);
    uint8_t frame[1500] = {};
    EXPECT_EQ(sl_node_deadline(node), UINT64_MAX);
    EXPECT_EQ(sl_node_poll(node, 0), UINT64_MAX);
    sl_node_receive(node, 0, frame, 100, sizeof(frame), &endpoint[1]);
    EXPECT_EQ(sl_node_destroy(node), -EPERM);
}

TEST_F(DpdkAttach, GraphNodeForwardsApplicationPackets)
{
    start(0);
    ASSERT_EQ(test_graph_open(dpdk[0]), 0);
    const Bytes mine = datagram(from_peer(MY_V4), 1, 80, {1}),
                theirs = datagram(from_peer("10.0.0.9"), 1, 80, {2});
    test_stream none_mine = {2, {pool.allocate(theirs), pool.allocate(theirs)}};
    test_stream some_mine = {3, {pool.allocate(mine), pool.allocate(theirs), pool.allocate(mine)}};
    test_stream all_mine = {1, {pool.allocate(mine)}};
    for (const auto &[stream, forwarded] :
         {std::pair(none_mine, 2), {some_mine, 1}, {all_mine, 0}}) {
        test_stream *out = test_graph_walk(&stream);
        ASSERT_EQ(out->count, forwarded);
        for (uint16_t i = 0; i < out->count; i++)
            EXPECT_EQ(mbuf_bytes(out->packets[i]), theirs);
        rte_pktmbuf_free_bulk(out->packets, out->count);
    }
    test_graph_close();
}

TEST_F(DpdkAttach, SendsThroughTransmitCallback)
{
    static unsigned sent;
    sent = 0;
    options[0].transmit = [](void *context, uint16_t worker, rte_mbuf **packets, uint16_t count) {
        EXPECT_EQ(worker, 0);
        sent += count;
        return rte_eth_tx_burst(*static_cast<uint16_t *>(context), 0, packets, count);
    };
    options[0].context = &options[0].port_id;
    form_cluster();
    EXPECT_GT(sent, 0u);
}
} // namespace
