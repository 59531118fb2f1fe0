/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies of the packets that a worker receives and sends. */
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
        begin();
    }
    ~Capture() override
    {
        end();
    }
    void begin()
    {
        EXPECT_EQ(sl_capture_create(&capture, ports.port[0].queues, ports.port[0].mtu,
                                    &node.runtime.clock, ZERO_NS, nullptr),
                  0);
        EXPECT_EQ(sl_capture_attach(capture, 0, &ports.port[0]), 0);
    }
    void end()
    {
        if (capture != nullptr)
            sl_capture_close(capture);
        capture = nullptr;
    }
    /* Counts the waiting copies of received and of sent packets. */
    std::pair<unsigned, unsigned> count()
    {
        std::pair<unsigned, unsigned> found;
        while (const sl_node_packet *packet = sl_capture_next(capture)) {
            (packet->is_sent ? found.second : found.first)++;
            lost += packet->lost;
        }
        return found;
    }

    sl_capture *capture = nullptr;
    uint64_t lost = 0;
};

using Pair = std::pair<unsigned, unsigned>;

TEST_F(Capture, HasAQuestionAndThenItsAnswerWhole)
{
    send(ping());
    poll();
    const sl_node_packet *question = sl_capture_next(capture);
    ASSERT_NE(question, nullptr);
    const uint64_t asked_ns = question->time_ns;
    EXPECT_FALSE(question->is_sent);
    EXPECT_GT(asked_ns, ZERO_NS);
    EXPECT_EQ(question->data[42 + SL_HEADER_TYPE_AT], SL_FRAME_PING);
    const sl_node_packet *answer = sl_capture_next(capture);
    ASSERT_NE(answer, nullptr);
    EXPECT_TRUE(answer->is_sent);
    EXPECT_GE(answer->time_ns, asked_ns);
    rte_mbuf *sent = take();
    ASSERT_NE(sent, nullptr);
    ASSERT_EQ(answer->bytes, sent->pkt_len);
    EXPECT_EQ(answer->whole_bytes, sent->pkt_len);
    EXPECT_EQ(memcmp(answer->data, rte_pktmbuf_mtod(sent, void *), answer->bytes), 0);
    rte_pktmbuf_free(sent);
    EXPECT_EQ(sl_capture_next(capture), nullptr);
}

TEST_F(Capture, HasAPacketOnceThatAFullQueueRefusesAtFirst)
{
    unsigned sent = 0;
    while (!worker->transmitter.backed_up) {
        poll_pings();
        sent += SL_BURST;
    }
    free_taken();
    poll();
    EXPECT_FALSE(worker->transmitter.backed_up);
    EXPECT_EQ(count(), Pair(sent, sent));
    free_taken();
}

TEST_F(Capture, SaysHowManyPacketsFoundNoRoom)
{
    const unsigned most = SL_CAPTURE_PACKETS;
    unsigned all = 0;
    for (; all < most + SL_BURST; all += 2 * SL_BURST) {
        poll_pings();
        free_taken();
    }
    Pair found = count();
    EXPECT_EQ(found.first + found.second, most);
    poll_pings();
    free_taken();
    EXPECT_EQ(count(), Pair(SL_BURST, SL_BURST));
    EXPECT_EQ(lost, all - most);
}

TEST_F(Capture, GoesOnAtAPortThatWasOpenedAnew)
{
    sl_capture_detach(capture, 0);
    poll_pings();
    EXPECT_EQ(count(), Pair(0, 0));
    ASSERT_EQ(sl_capture_attach(capture, 0, &ports.port[0]), 0);
    poll_pings();
    EXPECT_EQ(count(), Pair(SL_BURST, SL_BURST));
    free_taken();
}

TEST_F(Capture, LeavesNothingBehindAtThePort)
{
    end();
    const uint16_t id = ports.port[0].ethdev_id;
    EXPECT_EQ(rte_eth_fp_ops[id].rxq.clbk[0], nullptr);
    EXPECT_EQ(rte_eth_fp_ops[id].txq.clbk[0], nullptr);
    poll_pings();
    free_taken();
    begin();
    EXPECT_EQ(count(), Pair(0, 0));
}
} // namespace
