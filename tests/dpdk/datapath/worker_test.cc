/* SPDX-License-Identifier: BSD-3-Clause */
/* How a worker handles each kind of received packet. */
#include "tests/dpdk/datapath/worker_fixture.h"

#include <netinet/ip_icmp.h>
#include <rte_icmp.h>
#include <rte_ip.h>

#ifndef __SANITIZE_ADDRESS__ /* ASan has an allocator of its own */
#define COUNTS_ALLOCATIONS

static thread_local uint64_t allocations;

/* Counts every heap allocation in the process and forwards it to glibc. */
extern "C" {
void *__libc_malloc(size_t bytes);
void *__libc_calloc(size_t count, size_t bytes);
void *__libc_realloc(void *memory, size_t bytes);

void *malloc(size_t bytes)
{
    allocations++;
    return __libc_malloc(bytes);
}

void *calloc(size_t count, size_t bytes)
{
    allocations++;
    return __libc_calloc(count, bytes);
}

void *realloc(void *memory, size_t bytes)
{
    allocations++;
    return __libc_realloc(memory, bytes);
}
}
#endif

namespace
{
using namespace worker_test;

TEST_F(Worker, AckReusesPingMbuf)
{
    rte_mbuf *m = ping();
    send(m);
    EXPECT_EQ(poll(), 1u);
    ASSERT_EQ(dequeue_tx(), m);
    sl_net_rx rx = {};
    ASSERT_EQ(sl_net_classify(&peer, m, &rx), SL_NET_GOSSIP) << sl_drop_name(rx.drop);
    sl_header header;
    ASSERT_EQ(sl_header_read(rx.payload, rx.payload_bytes, &header), SL_WIRE_OK);
    EXPECT_EQ(header.type, SL_FRAME_ACK);
    EXPECT_EQ(header.probe, 77u);
    EXPECT_EQ(header.sender_id, node.id());
    EXPECT_EQ(worker->counters.pings_answered, 1u);
    rte_pktmbuf_free(m);
}

TEST_F(Worker, RepliesToWholeBurstInOrder)
{
    std::vector<rte_mbuf *> sent;
    for (int i = 0; i < SL_BURST; i++) {
        sent.push_back(ping());
        send(sent.back());
    }
    EXPECT_EQ(poll(), (unsigned)SL_BURST);
    for (rte_mbuf *m : sent) {
        ASSERT_EQ(dequeue_tx(), m);
        rte_pktmbuf_free(m);
    }
}

#ifdef COUNTS_ALLOCATIONS
TEST_F(Worker, NothingIsAllocatedOnThePacketPath)
{
    uint8_t claim[SL_RECORD_ALIVE_BYTES_MAX];
    sl_identity identity = {};
    identity.name = "c";
    identity.name_bytes = 1;
    identity.v4 = sl_endpoint_v4(peer.v4.address, 7947);
    uint64_t before = allocations;
    void *volatile memory = malloc(1); /* Prevent the compiler from eliding the allocation. */
    free(memory);
    ASSERT_GT(allocations, before) << "the hooks are in place";
    for (uint64_t round = 0; round < 8; round++) {
        for (uint64_t i = 0; i < SL_BURST; i++) {
            rte_mbuf *m = i % 4 == 3 ? frame(SL_FRAME_GOSSIP) : ping();
            uint32_t bytes = sl_record_write_alive(claim, sizeof(claim), 100 + i,
                                                   sl_word(1 + round, 0, SL_ALIVE), &identity);
            if (i % 2 == 1)
                memcpy(rte_pktmbuf_append(m, (uint16_t)bytes), claim, bytes);
            send(m);
        }
        before = allocations;
        EXPECT_EQ(poll(), (unsigned)SL_BURST);
        step_engine();
        EXPECT_EQ(allocations, before);
        drain_tx();
    }
    EXPECT_GT(worker->counters.pings_answered, 0u);
    EXPECT_GT(worker->counters.records_new, 0u);
}
#endif

TEST_F(Worker, DroppedPacketIsCountedAndFreed)
{
    rte_mbuf *m = ping();
    rte_pktmbuf_mtod(m, uint8_t *)[0] = 9; /* another wire version */
    send(m);
    EXPECT_EQ(poll(), 1u);
    EXPECT_EQ(dequeue_tx(), nullptr);
    EXPECT_EQ(dropped(SL_DROP_WIRE_VERSION), 1u);
    EXPECT_EQ(rte_mempool_in_use_count(pool.get()), 0u);
}

/* The undrained TX ring holds 256 packets, and the worker buffers one more burst. */
constexpr unsigned TX_RING_SIZE = 256, TX_HELD = TX_RING_SIZE + SL_BURST;

TEST_F(Worker, FullTxQueueDropsWithoutBlocking)
{
    for (int i = 0; i < 10; i++)
        poll_pings();
    EXPECT_EQ(dropped(SL_DROP_TX_FULL), 10u * SL_BURST - TX_HELD);
    EXPECT_EQ(rte_mempool_in_use_count(pool.get()), TX_HELD);
    drain_tx();
}

TEST_F(Worker, BufferedPacketsAreSentWhenTxQueueDrains)
{
    for (unsigned i = 0; i < TX_HELD / SL_BURST; i++)
        poll_pings();
    EXPECT_EQ(drain_tx(), TX_RING_SIZE);
    poll();
    EXPECT_EQ(drain_tx(), (unsigned)SL_BURST);
    EXPECT_EQ(dropped(SL_DROP_TX_FULL), 0u);
}

TEST_F(Worker, EngineStopsSendingWhileTxQueueIsFull)
{
    for (unsigned i = 0; i < TX_HELD / SL_BURST; i++)
        poll_pings();
    uint64_t sent = node.runtime.host.sent;
    sl_endpoint seed = sl_endpoint_v4(peer.v4.address, 7947);
    ASSERT_EQ(sl_engine_join(node.runtime.loop.engine, now, &seed, 1), 0);
    for (int i = 0; i < 100; i++, now += 50 * MS)
        step_engine();
    EXPECT_EQ(node.runtime.host.sent, sent);
    EXPECT_GT(dropped(SL_DROP_TX_FULL), 0u);
    drain_tx();
    for (int i = 0; i < 100; i++, now += 50 * MS)
        step_engine();
    EXPECT_GT(node.runtime.host.sent, sent);
    drain_tx();
}

TEST_F(Worker, EngineRecoversFromEmptyPool)
{
    std::vector<rte_mbuf *> all;
    while (rte_mbuf *m = rte_pktmbuf_alloc(pool.get()))
        all.push_back(m);
    sl_endpoint seed = sl_endpoint_v4(peer.v4.address, 7947);
    ASSERT_EQ(sl_engine_join(node.runtime.loop.engine, now, &seed, 1), 0);
    for (int i = 0; i < 100; i++, now += 50 * MS)
        step_engine();
    EXPECT_GT(dropped(SL_DROP_NO_MBUF), 0u);
    rte_pktmbuf_free_bulk(all.data(), (unsigned)all.size());
    for (int i = 0; i < 100; i++, now += 50 * MS)
        step_engine();
    rte_mbuf *m = dequeue_tx();
    EXPECT_NE(m, nullptr) << "ARP resumes once mbufs are available";
    rte_pktmbuf_free(m);
    drain_tx();
}

TEST_F(Worker, RepliesToIcmpEcho)
{
    rte_mbuf *m = rte_pktmbuf_alloc(pool.get());
    send(m); /* an empty datagram, made into an echo request below */
    rte_mbuf *same = nullptr;
    ASSERT_EQ(rte_eth_rx_burst(ports.port[0].ethdev_id, 0, &same, 1), 1);
    auto *ip = rte_pktmbuf_mtod_offset(m, rte_ipv4_hdr *, RTE_ETHER_HDR_LEN);
    auto *icmp = (rte_icmp_hdr *)(ip + 1);
    memset(icmp, 0, 8);
    icmp->icmp_type = ICMP_ECHO;
    icmp->icmp_cksum = (uint16_t)~rte_raw_cksum(icmp, 8);
    ip->next_proto_id = IPPROTO_ICMP;
    ip->hdr_checksum = 0;
    ip->hdr_checksum = rte_ipv4_cksum(ip);
    inject(m);
    EXPECT_EQ(poll(), 1u);
    ASSERT_EQ(dequeue_tx(), m);
    EXPECT_EQ(icmp->icmp_type, ICMP_ECHOREPLY);
    rte_pktmbuf_free(m);
}

TEST_F(Worker, RecordsReachTheEngineThroughTheRings)
{
    rte_mbuf *m = frame(SL_FRAME_GOSSIP);
    sl_identity identity = {};
    identity.name = "stranger";
    identity.name_bytes = 8;
    identity.v4 = sl_endpoint_v4(peer.v4.address, 7947);
    sl_cluster cluster = sl_cluster_from_name("test");
    uint64_t id = sl_member_id(&cluster, "stranger", 8);
    uint32_t bytes = sl_record_alive_bytes(&identity);
    sl_record_write_alive((uint8_t *)rte_pktmbuf_append(m, (uint16_t)bytes), bytes, id,
                          sl_word(1000, 0, SL_ALIVE), &identity);
    send(m);
    EXPECT_EQ(poll(), 1u);
    const sl_view *view = sl_engine_view(node.runtime.loop.engine);
    EXPECT_EQ(sl_view_word(view, id), 0u) << "only the engine changes state";
    step_engine();
    EXPECT_NE(sl_view_word(view, id), 0u);
    EXPECT_EQ(worker->counters.records_new, 1u);
    drain_tx();
}

TEST_F(Worker, EngineRingOverflowIsCounted)
{
    sl_probe_body body = {PEER, node.id(), sl_word(1000, 0, SL_ALIVE)};
    for (int i = 0; i < 2000; i++) {
        send(frame(SL_FRAME_ACK, &body));
        EXPECT_EQ(poll(), 1u);
    }
    EXPECT_GT(dropped(SL_DROP_ENGINE_RING_FULL), 0u);
    EXPECT_EQ(rte_mempool_in_use_count(pool.get()), 0u);
    for (int i = 0; i < 100; i++)
        step_engine();
    uint64_t lost = dropped(SL_DROP_ENGINE_RING_FULL);
    send(frame(SL_FRAME_ACK, &body));
    poll();
    EXPECT_EQ(dropped(SL_DROP_ENGINE_RING_FULL), lost) << "the engine has drained the rings";
    drain_tx();
}

TEST_F(Worker, DropOnFullEngineRingCountsAsLocalStall)
{
    const struct sl_engine_stats *stats = sl_engine_stats(node.runtime.loop.engine);
    step_engine();
    run_ms(10);
    uint64_t before = stats->stalls;
    sl_counter_add(&worker->counters.drops[SL_DROP_ENGINE_RING_FULL], 1);
    run_ms(10);
    EXPECT_EQ(stats->stalls, before + 1);
    EXPECT_GT(stats->health, 0u);
    drain_tx();
}

TEST_F(Worker, OnlyHighRxMissRateCountsAsStall)
{
    const struct sl_engine_stats *stats = sl_engine_stats(node.runtime.loop.engine);
    step_engine();
    run_ms(10);
    uint64_t before = stats->stalls;
    poll_pings();
    node.runtime.port.missed_before_reopen += SL_BURST / 8;
    run_ms(10);
    EXPECT_EQ(stats->stalls, before) << "less than one in eight";
    poll_pings();
    node.runtime.port.missed_before_reopen += SL_BURST / 4;
    run_ms(10);
    EXPECT_EQ(stats->stalls, before + 1);
    run_ms(10);
    EXPECT_EQ(stats->stalls, before + 1) << "RX misses have stopped";
    drain_tx();
}

TEST_F(Worker, CommandsPerIterationAreBounded)
{
    sl_command_ring *ring = node.runtime.loop.commands;
    sl_command command = {};
    command.run = [](sl_engine *, uint64_t, const void *, uint32_t) { return 0; };
    const uint64_t before = ring->finished;
    for (int i = 0; i <= SL_POLL_COMMANDS_MAX; i++)
        ASSERT_EQ(sl_command_submit(ring, &command), 0);
    now = sl_clock_now(node.runtime.loop.clock) + 60000 * MS; /* the time limit cannot expire */
    step_engine();
    EXPECT_EQ(ring->finished - before, (uint64_t)SL_POLL_COMMANDS_MAX);
    drain_tx();
}

TEST_F(Worker, LinkDownCountsAsStallUntilLinkUp)
{
    const struct sl_engine_stats *stats = sl_engine_stats(node.runtime.loop.engine);
    step_engine();
    run_ms(10);
    uint64_t before = stats->stalls;
    ASSERT_EQ(rte_eth_dev_set_link_down(ports.port[0].ethdev_id), 0);
    run_ms(30);
    EXPECT_EQ(stats->stalls, before + 3);
    ASSERT_EQ(rte_eth_dev_set_link_up(ports.port[0].ethdev_id), 0);
    run_ms(10);
    EXPECT_EQ(stats->stalls, before + 3);
    drain_tx();
}
} // namespace
