/* SPDX-License-Identifier: BSD-3-Clause */
/* One node per lcore, as docs/session-replication.md describes it. */
#include <starling/state.h>

#include <thread>

#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"
#include "tests/embed/keys.h"

using namespace attach_test;

namespace
{
/* A cluster of two nodes, "a" and "b", on one queue of each of two crossed ports. */
class Shard
{
  public:
    Shard(const CrossedPorts &ports, rte_mempool *pool, uint16_t queue)
        : ports_(ports), queue_(queue), cluster_("shard" + std::to_string(queue))
    {
        attach(0, pool);
        attach(1, pool);
    }

    ~Shard()
    {
        for (sl_dpdk *one : dpdk_)
            sl_dpdk_detach(one);
    }

    /* Run both nodes on this thread, until "b" has the key "shard" of "a". Return its value. */
    int64_t replicate(int64_t value)
    {
        sl_node *writer = sl_dpdk_node(dpdk_[0]), *reader = sl_dpdk_node(dpdk_[1]);
        const sl_endpoint seed = address(0);
        for (sl_dpdk *one : dpdk_)
            EXPECT_EQ(sl_dpdk_begin(one, 0), 0);
        EXPECT_EQ(sl_node_join(writer, 0, nullptr, 0), 0);
        EXPECT_EQ(sl_node_join(reader, 0, &seed, 1), 0);
        EXPECT_EQ(SetNumber(writer, 0, "shard", value, 0), 0);
        int64_t copy = -1;
        const auto end = std::chrono::steady_clock::now() + TIMEOUT;
        while (GetNumber(reader, sl_node_member_id(reader, "a"), "shard", &copy) != 0 &&
               std::chrono::steady_clock::now() < end) {
            poll(0);
            poll(1);
            std::this_thread::yield();
        }
        for (sl_dpdk *one : dpdk_)
            sl_dpdk_end(one, 0);
        return copy;
    }

  private:
    sl_endpoint address(int side) const
    {
        return frames::endpoint(side == 0 ? MY_V4 : PEER_V4, (uint16_t)(SL_UDP_PORT + 16 * queue_));
    }

    void attach(int side, rte_mempool *pool)
    {
        sl_node_options node = {};
        node.size_bytes = sizeof(node);
        node.is_insecure = 1;
        node.cluster = cluster_.c_str();
        node.name = side == 0 ? "a" : "b";
        static const char *const small_table[] = {"max_members=64", nullptr};
        node.settings = small_table;
        node.v4 = address(side);
        sl_dpdk_options options = {};
        options.size_bytes = sizeof(options);
        options.node = &node;
        options.packets = pool;
        options.port_id = ports_.port[side].ethdev_id;
        options.workers = 1;
        options.first_queue = queue_;
        options.context = const_cast<sl_port *>(&ports_.port[!side]);
        options.resolve = [](void *peer_port, const uint8_t *, uint8_t *mac) {
            return rte_eth_macaddr_get(static_cast<sl_port *>(peer_port)->ethdev_id,
                                       reinterpret_cast<rte_ether_addr *>(mac)) == 0;
        };
        char errbuf[SL_ERRBUF_SIZE] = "";
        EXPECT_EQ(sl_dpdk_attach(&options, &dpdk_[side], errbuf), 0) << errbuf;
    }

    void poll(int side)
    {
        rte_mbuf *packets[32];
        const uint16_t count = rte_eth_rx_burst(ports_.port[side].ethdev_id, queue_, packets, 32);
        rte_pktmbuf_free_bulk(packets, sl_dpdk_rx(dpdk_[side], 0, packets, count));
        sl_dpdk_poll(dpdk_[side], 0);
    }

    const CrossedPorts &ports_;
    const uint16_t queue_;
    const std::string cluster_;
    sl_dpdk *dpdk_[2] = {};
};

TEST(DpdkAttachShards, NodesOnOnePortAndAddressReplicateIndependentlyOnTheirOwnThreads)
{
    MbufPool pool;
    CrossedPorts ports(pool.get(), 2);
    Shard first(ports, pool.get(), 0), second(ports, pool.get(), 1);
    std::thread one([&] { EXPECT_EQ(first.replicate(1), 1); });
    std::thread other([&] { EXPECT_EQ(second.replicate(2), 2); });
    one.join();
    other.join();
}
} // namespace
