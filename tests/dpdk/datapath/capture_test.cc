/* SPDX-License-Identifier: BSD-3-Clause */
/* Packet capture on a worker's RX and TX paths. */
#include "dataplane/datapath/capture.h"

#include "tests/dpdk/datapath/worker_fixture.h"

namespace
{
using namespace worker_test;

constexpr uint64_t ZERO_NS = 1700000000000000000;

class Capture : public Worker
{
  protected:
    Capture()
    {
        start_capture();
    }
    ~Capture() override
    {
        stop_capture();
    }
    void start_capture()
    {
        EXPECT_EQ(sl_capture_create(&capture, ports.port[0].queues, ports.port[0].mtu,
                                    &node.runtime.clock, ZERO_NS, nullptr),
                  0);
        EXPECT_EQ(sl_capture_attach(capture, 0, &ports.port[0]), 0);
    }
    void stop_capture()
    {
        if (capture != nullptr)
            sl_capture_close(capture);
        capture = nullptr;
    }
    /* Returns the numbers of captured RX and TX packets in the queue. */
    std::pair<unsigned, unsigned> count()
    {
        std::pair<unsigned, unsigned> found;
        while (const sl_node_packet *packet = sl_capture_next_packet(capture)) {
            (packet->is_sent ? found.second : found.first)++;
            lost += packet->lost;
        }
        return found;
    }

    sl_capture *capture = nullptr;
    uint64_t lost = 0;
};

using Pair = std::pair<unsigned, unsigned>;

TEST_F(Capture, RecordsRequestThenCompleteReply)
{
    send(ping());
    poll();
    const sl_node_packet *request = sl_capture_next_packet(capture);
    ASSERT_NE(request, nullptr);
    const uint64_t request_ns = request->time_ns;
    EXPECT_FALSE(request->is_sent);
    EXPECT_GT(request_ns, ZERO_NS);
    EXPECT_EQ(request->data[42 + SL_HEADER_TYPE_AT], SL_FRAME_PING);
    const sl_node_packet *reply = sl_capture_next_packet(capture);
    ASSERT_NE(reply, nullptr);
    EXPECT_TRUE(reply->is_sent);
    EXPECT_GE(reply->time_ns, request_ns);
    rte_mbuf *sent = dequeue_tx();
    ASSERT_NE(sent, nullptr);
    ASSERT_EQ(reply->bytes, sent->pkt_len);
    EXPECT_EQ(reply->whole_bytes, sent->pkt_len);
    EXPECT_EQ(memcmp(reply->data, rte_pktmbuf_mtod(sent, void *), reply->bytes), 0);
    rte_pktmbuf_free(sent);
    EXPECT_EQ(sl_capture_next_packet(capture), nullptr);
}

TEST_F(Capture, RetriedTransmitIsCapturedOnce)
{
    unsigned sent = 0;
    while (!worker->transmitter.backed_up) {
        poll_pings();
        sent += SL_BURST;
    }
    drain_tx();
    poll();
    EXPECT_FALSE(worker->transmitter.backed_up);
    EXPECT_EQ(count(), Pair(sent, sent));
    drain_tx();
}

TEST_F(Capture, OverflowIsCountedAsLost)
{
    const unsigned capacity = SL_CAPTURE_PACKETS;
    unsigned all = 0;
    for (; all < capacity + SL_BURST; all += 2 * SL_BURST) {
        poll_pings();
        drain_tx();
    }
    Pair found = count();
    EXPECT_EQ(found.first + found.second, capacity);
    poll_pings();
    drain_tx();
    EXPECT_EQ(count(), Pair(SL_BURST, SL_BURST));
    EXPECT_EQ(lost, all - capacity);
}

TEST_F(Capture, ResumesAfterPortIsReattached)
{
    sl_capture_detach(capture, 0);
    poll_pings();
    EXPECT_EQ(count(), Pair(0, 0));
    ASSERT_EQ(sl_capture_attach(capture, 0, &ports.port[0]), 0);
    poll_pings();
    EXPECT_EQ(count(), Pair(SL_BURST, SL_BURST));
    drain_tx();
}

TEST_F(Capture, CloseRemovesEthdevCallbacks)
{
    stop_capture();
    const uint16_t id = ports.port[0].ethdev_id;
    EXPECT_EQ(rte_eth_fp_ops[id].rxq.clbk[0], nullptr);
    EXPECT_EQ(rte_eth_fp_ops[id].txq.clbk[0], nullptr);
    poll_pings();
    drain_tx();
    start_capture();
    EXPECT_EQ(count(), Pair(0, 0));
}
} // namespace
