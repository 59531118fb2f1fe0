/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes inside DPDK programs that have two ports. */
#include <utility>

#include "dataplane/libstarling-dpdk/state.h"
#include "lib/host/planes.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"

using namespace attach_test;

namespace
{
/* The second ports must outlive the nodes. */
struct SecondPorts {
    MbufPool second_pool;
    CrossedPorts second_ports{second_pool.get(), 1};
};

class DpdkAttachPlanes : public SecondPorts, public DpdkAttach
{
  protected:
    DpdkAttachPlanes()
    {
        for (int i = 0; i < 2; i++) {
            node[i].second = frames::endpoint(i == 0 ? "10.1.0.1" : "10.1.0.2", SL_UDP_PORT);
            configure(i, "max_pause=10s"); /* Tolerate test thread stalls. */
            second[i].size_bytes = sizeof(second[i]);
            second[i].route.prefix_bits = 24;
            second[i].packets = second_pool.get();
            second[i].port_id = second_ports.port[i].ethdev_id;
            options[i].second = &second[i];
        }
    }

    bool until_with_second(const std::function<bool()> &condition)
    {
        return until([&] {
            for (int i = 0; i < 2; i++) {
                rte_mbuf *packets[32];
                const uint16_t count = rte_eth_rx_burst(second[i].port_id, 0, packets, 32);
                rte_pktmbuf_free_bulk(packets, sl_dpdk_rx_second(dpdk[i], 0, packets, count));
            }
            return condition();
        });
    }

    bool is_up_in(unsigned plane)
    {
        sl_node *a = sl_dpdk_node(dpdk[0]);
        return sl_node_is_up_in_plane(a, sl_node_member_id(a, "b"), plane);
    }

    /* Form the cluster with node 0's control plane enabled, but without a control thread. */
    void form_with_control()
    {
        options[0].log = [](void *, int, const char *) {};
        options[0].has_control_loop = true;
        form_cluster();
    }

    /* Returns node 0's link states as `starling info` shows them. */
    std::string links()
    {
        const sl_node_access &access = dpdk[0]->control->embedded.access;
        EXPECT_EQ(access.info(access.context, &info), 0);
        urcu_qsbr_thread_online();
        return std::string(info.link) + " " + info.second_link;
    }

    sl_node_info info = {};
    sl_dpdk_second_port second[2] = {};
};

/*
 * Plane 1 fails when the test stops polling its ports. Validate the path first, because testing an
 * unvalidated path takes seconds and a stall voids the test.
 */
TEST_F(DpdkAttachPlanes, SilentPortMarksOnlyItsPlaneDown)
{
    form_cluster();
    const uint64_t id = sl_node_member_id(sl_dpdk_node(dpdk[0]), "b");
    EXPECT_TRUE(until_with_second([&] {
        return sl_engine_member_path_state(dpdk[0]->runtime.loop.engine, id, 1) == SL_PATH_UP;
    }));
    EXPECT_TRUE(until([&] { return is_up_in(0) && !is_up_in(1); }));
    EXPECT_TRUE(until_with_second([&] { return is_up_in(0) && is_up_in(1); }));
    uint8_t mac[6];
    sl_endpoint there = node[1].second;
    there.plane = 1;
    EXPECT_TRUE(until_with_second([&] { return sl_dpdk_mac(dpdk[0], &there, mac); }));
}

TEST_F(DpdkAttachPlanes, InfoShowsEachPortWithItsOwnLink)
{
    form_with_control();
    EXPECT_EQ(links(), "up up");
    EXPECT_EQ(strstr(info.second_port, "embedded:"), info.second_port);
    EXPECT_STRNE(info.second_port, info.port);
    ASSERT_EQ(rte_eth_dev_set_link_down(second[0].port_id), 0);
    EXPECT_TRUE(until([&] { return links() == "up down"; }));
}

TEST_F(DpdkAttachPlanes, InfoShowsSingleLinkDown)
{
    node[0].second = {};
    options[0].second = nullptr;
    form_with_control();
    EXPECT_EQ(links(), "up ");
    ASSERT_EQ(rte_eth_dev_set_link_down(options[0].port_id), 0);
    EXPECT_TRUE(until([&] { return links() == "down "; }));
    EXPECT_EQ(rte_eth_dev_set_link_up(options[0].port_id), 0);
}

TEST_F(DpdkAttachPlanes, ProbeRetryIsDuplicatedFromEcmpPort)
{
    node[0].second = {};
    options[0].second = nullptr;
    form_cluster();
    const sl_view *view = sl_engine_view(dpdk[0]->runtime.loop.engine);
    const uint32_t slot =
        sl_view_find(view, sl_node_member_id(sl_dpdk_node(dpdk[0]), "b"), nullptr);
    ASSERT_TRUE(until([&] { return sl_view_is_validated(view, slot); }));
    is_paused[1] = true;
    Bytes before, last;
    const auto port_of = [](const Bytes &p) { return p.size() > 42 ? p[34] << 8 | p[35] : 0; };
    ASSERT_TRUE(until([&] {
        rte_mbuf *packet;
        if (rte_eth_rx_burst(options[1].port_id, 0, &packet, 1) == 1) {
            before = std::exchange(last, mbuf_bytes(packet));
            rte_pktmbuf_free(packet);
        }
        return port_of(last) > SL_UDP_PORT;
    }));
    EXPECT_EQ(port_of(before), SL_UDP_PORT);
    const auto try_of = [](const Bytes &p) { return Bytes(&p[42 + 36], &p[42 + 40]); };
    ASSERT_EQ(before.size(), last.size());
    EXPECT_EQ(try_of(before), try_of(last));
}

TEST_F(DpdkAttachPlanes, RejectsIncompleteSecondPortOptions)
{
    char errbuf[SL_ERRBUF_SIZE] = "";
    second[0].route.prefix_bits = 0;
    EXPECT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], errbuf), -EINVAL);
    EXPECT_STREQ(errbuf, "for options.second: options.v4.prefix_bits must be between 1 and 32");
    options[0].second = nullptr;
    EXPECT_EQ(sl_dpdk_attach(&options[0], &dpdk[0], errbuf), -EINVAL);
    EXPECT_STREQ(errbuf, "options.second and options.node->second must be set together");
}
} // namespace
