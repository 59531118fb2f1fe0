/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/datapath/handoff.h"

#include <vector>

#include "tests/dpdk/eal_environment.h"

namespace
{
class WorkerToEngineHandoff : public testing::Test
{
  protected:
    static constexpr unsigned URGENT = 4, ORDINARY = 8, PACKETS = 4, UNCHECKED = 4, BFD = 6;

    WorkerToEngineHandoff()
    {
        sl_handoff_config config = {"handoff", 1232, 1, URGENT, ORDINARY, PACKETS, UNCHECKED, BFD};
        EXPECT_EQ(sl_handoff_create(&handoff, &config), 0);
        sl_arena arena = {memory, sizeof(memory), 0};
        sl_bfd_filter_create(&filter, &arena, 16);
        sl_bfd_filter_add(&filter, sl_net_bfd_rx().path.remote, 5);
        handoff.bfd_filter = &filter;
        spare = sl_handoff_alloc_input(&handoff);
    }

    ~WorkerToEngineHandoff() override
    {
        sl_handoff_free_input(&handoff, spare);
        sl_handoff_destroy(&handoff);
    }

    void enqueue(bool urgent, uint32_t mark)
    {
        spare->urgent = urgent;
        spare->is_checked = false;
        spare->header.probe = mark;
        spare = sl_handoff_enqueue_input(&handoff, spare, &counters);
        ASSERT_NE(spare, nullptr);
    }

    std::vector<uint32_t> dequeue(unsigned count)
    {
        std::vector<sl_input *> inputs(count);
        std::vector<uint32_t> marks;
        unsigned n = sl_handoff_dequeue_inputs(&handoff, inputs.data(), count);
        for (unsigned i = 0; i < n; i++)
            marks.push_back(inputs[i]->header.probe);
        sl_handoff_release_inputs(&handoff, inputs.data(), n);
        return marks;
    }

    alignas(SL_CACHE_LINE) uint8_t memory[1024] = {};
    sl_bfd_filter filter = {};
    sl_handoff handoff = {};
    sl_counters counters = {};
    sl_input *spare;
};

TEST_F(WorkerToEngineHandoff, PreservesInputOrder)
{
    for (uint32_t i = 0; i < 5; i++)
        enqueue(false, i);
    EXPECT_EQ(dequeue(3), (std::vector<uint32_t>{0, 1, 2}));
    EXPECT_EQ(dequeue(3), (std::vector<uint32_t>{3, 4}));
    EXPECT_TRUE(dequeue(3).empty());
}

TEST_F(WorkerToEngineHandoff, UrgentInputsComeFirst)
{
    enqueue(false, 1);
    enqueue(true, 2);
    enqueue(false, 3);
    enqueue(true, 4);
    EXPECT_EQ(dequeue(8), (std::vector<uint32_t>{2, 4, 1, 3}));
}

TEST_F(WorkerToEngineHandoff, InputsBeyondRingCapacityAreDroppedAndCounted)
{
    for (uint32_t i = 0; i < ORDINARY + 3; i++)
        enqueue(false, i);
    EXPECT_EQ(counters.drops[SL_DROP_ENGINE_RING_FULL], 3u);
    EXPECT_EQ(dequeue(64).size(), ORDINARY);
}

TEST_F(WorkerToEngineHandoff, RecordFloodDoesNotBlockUrgentInput)
{
    for (uint32_t i = 0; i < 10 * ORDINARY; i++)
        enqueue(false, i);
    uint64_t lost = counters.drops[SL_DROP_ENGINE_RING_FULL];
    enqueue(true, 4711);
    EXPECT_EQ(counters.drops[SL_DROP_ENGINE_RING_FULL], lost);
    EXPECT_EQ(dequeue(1), std::vector<uint32_t>{4711});
}

TEST_F(WorkerToEngineHandoff, InputIsDroppedAndCountedWhileBufferPoolIsEmpty)
{
    std::vector<sl_input *> all;
    while (sl_input *input = sl_handoff_alloc_input(&handoff))
        all.push_back(input);
    sl_input *before = spare;
    enqueue(true, 1);
    EXPECT_EQ(spare, before);
    EXPECT_EQ(counters.drops[SL_DROP_NO_HANDOFF_BUFFER], 1u);
    EXPECT_TRUE(dequeue(1).empty());
    for (sl_input *input : all)
        sl_handoff_free_input(&handoff, input);
    enqueue(true, 2);
    EXPECT_EQ(dequeue(1), std::vector<uint32_t>{2});
}

TEST_F(WorkerToEngineHandoff, SenderIsLimitedToQuarterOfVerifyQueue)
{
    auto check = [this](uint64_t sender_id) {
        spare->header.sender_id = sender_id;
        spare->records_bytes = 0;
        uint64_t refused = counters.drops[SL_DROP_VERIFY_QUEUE_FULL];
        sl_handoff_enqueue_for_verification(&handoff, spare, &counters);
        return counters.drops[SL_DROP_VERIFY_QUEUE_FULL] == refused;
    };
    spare->urgent = false;
    EXPECT_TRUE(check(1));
    EXPECT_FALSE(check(1));
    EXPECT_TRUE(check(2));
    sl_input *checked = sl_handoff_dequeue_for_verification(&handoff);
    checked->is_checked = true;
    ASSERT_TRUE(sl_handoff_enqueue_checked_input(&handoff, checked));
    EXPECT_FALSE(check(1));
    dequeue(1);
    EXPECT_TRUE(check(1));
}

TEST_F(WorkerToEngineHandoff, OverflowPacketsAreFreedAndCounted)
{
    MbufPool pool; /* Detects mbuf leaks. */
    for (unsigned i = 0; i < PACKETS + 2; i++)
        sl_handoff_enqueue_packet(&handoff, pool.allocate(), &counters);
    EXPECT_EQ(counters.drops[SL_DROP_ENGINE_RING_FULL], 2u);
    rte_mbuf *packets[8];
    ASSERT_EQ(sl_handoff_dequeue_packets(&handoff, packets, 8), PACKETS);
    rte_pktmbuf_free_bulk(packets, PACKETS);
}

TEST_F(WorkerToEngineHandoff, BfdWithoutDiscriminatorCannotFillRing)
{
    sl_net_bfd_rx greeting = {}, stranger = {}, known = {}, dequeued[BFD + 1];
    stranger.path.remote[15] = 9;
    known.payload[11] = 5;
    for (unsigned i = 0; i < BFD; i++) {
        sl_handoff_enqueue_bfd(&handoff, &stranger, &counters);
        sl_handoff_enqueue_bfd(&handoff, &greeting, &counters);
    }
    EXPECT_EQ(counters.drops[SL_DROP_BFD_NO_SESSION], BFD);
    EXPECT_EQ(counters.drops[SL_DROP_BFD_RING_FULL], BFD / 2);
    EXPECT_EQ(handoff.bfd_lost, 0u) << "counted losses would postpone detection";
    for (unsigned i = 0; i < BFD / 2; i++)
        sl_handoff_enqueue_bfd(&handoff, &known, &counters);
    EXPECT_EQ(sl_handoff_dequeue_bfd(&handoff, dequeued, BFD + 1), BFD);
}

TEST_F(WorkerToEngineHandoff, BfdFloodDoesNotBlockOtherPackets)
{
    MbufPool pool;
    sl_net_bfd_rx packet = {}, dequeued[BFD + 1];
    packet.payload[11] = 5;
    for (packet.ttl = 0; packet.ttl < BFD + 3; packet.ttl++)
        sl_handoff_enqueue_bfd(&handoff, &packet, &counters);
    EXPECT_EQ(counters.drops[SL_DROP_BFD_RING_FULL], 3u);
    EXPECT_EQ(handoff.bfd_lost, 3u);
    sl_handoff_enqueue_packet(&handoff, pool.allocate(), &counters);
    EXPECT_EQ(counters.drops[SL_DROP_ENGINE_RING_FULL], 0u) << "such drops would count as a stall";
    ASSERT_EQ(sl_handoff_dequeue_bfd(&handoff, dequeued, BFD + 1), BFD);
    for (unsigned i = 0; i < BFD; i++)
        EXPECT_EQ(dequeued[i].ttl, i);
    sl_handoff_enqueue_bfd(&handoff, &packet, &counters);
    sl_handoff_drop_packets(&handoff);
    EXPECT_EQ(sl_handoff_dequeue_bfd(&handoff, dequeued, 1), 0u);
}

TEST_F(WorkerToEngineHandoff, DestroyFreesQueuedEntries)
{
    MbufPool pool;
    sl_handoff other;
    sl_handoff_config config = {"other", 512, 1, URGENT, ORDINARY, PACKETS, UNCHECKED, BFD};
    ASSERT_EQ(sl_handoff_create(&other, &config), 0);
    sl_input *input = sl_handoff_alloc_input(&other);
    input->urgent = false;
    input = sl_handoff_enqueue_input(&other, input, &counters);
    sl_handoff_enqueue_packet(&other, pool.allocate(), &counters);
    sl_handoff_free_input(&other, input);
    sl_handoff_destroy(&other);
    ASSERT_EQ(sl_handoff_create(&other, &config), 0) << "names are free again";
    sl_handoff_destroy(&other);
}
} // namespace
