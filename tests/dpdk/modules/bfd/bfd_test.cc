/* SPDX-License-Identifier: BSD-3-Clause */
/* BFD sessions between two nodes on crossed ports. The test steps both in virtual time. */
#include <urcu/urcu-qsbr.h>

#include "dataplane/datapath/worker.h"
#include "tests/dpdk/eal_environment.h"
#include "tests/dpdk/test_node.h"
#include "tests/unit/modules/bfd/bfd_mailbox.h"

namespace
{
constexpr uint64_t MS = 1000000;
constexpr uint32_t SESSIONS = 4;
constexpr uint64_t UNWANTED_MS = SL_BFD_LINGER_NS / MS + 2; /* until the other side is notified */

/* A node at 10.0.0.HOST. */
class Side
{
  public:
    Side(const sl_port &port, rte_mempool *pool, uint8_t host)
        : mailbox(SESSIONS), node("bfd" + std::to_string(host), port, pool, host, 1, 1, {}, false,
                                  mailbox.mailbox, SESSIONS),
          worker(node.runtime.workers[0])
    {
        EXPECT_EQ(sl_receiver_start(&worker->receiver), 0);
    }
    ~Side()
    {
        sl_transmitter_stop(&worker->transmitter);
        sl_receiver_stop(&worker->receiver);
    }

    /* Requests a session at 3 x 50 ms, with echo packets unless `echo_us` is 0. */
    void request_session(uint32_t discriminator, uint8_t own, uint8_t other, uint32_t echo_us = 0)
    {
        sl_bfd_config config = Mailbox::config(discriminator);
        const uint8_t local[4] = {10, 0, 0, own}, remote[4] = {10, 0, 0, other};
        memcpy(config.path.local, sl_endpoint_v4(local, 0).ip, 16);
        memcpy(config.path.remote, sl_endpoint_v4(remote, 0).ip, 16);
        config.min_ttl = SL_BFD_TTL_DIRECT;
        config.echo_tx_us = config.min_echo_rx_us = echo_us;
        EXPECT_EQ(sl_bfd_mailbox_set_session(mailbox.mailbox, &config), 0);
    }

    void step(uint64_t now)
    {
        unsigned n = sl_receiver_poll(&worker->receiver, now);
        node.runtime.loop.rx_is_behind = n == SL_BURST;
        sl_engine_loop_poll(&node.runtime.loop, now);
        sl_transmitter_flush(&worker->transmitter);
    }

    sl_bfd_report report(uint32_t discriminator) const
    {
        sl_bfd_report found = {};
        sl_bfd_mailbox_read_report(mailbox.mailbox, discriminator, &found);
        return found;
    }
    uint64_t dropped(sl_drop reason) const
    {
        return worker->counters.drops[reason];
    }

    Mailbox mailbox;
    TestNode node;
    sl_worker *worker;
};

class BfdSpeaker : public testing::Test
{
  protected:
    BfdSpeaker()
        : ports(pool.get(), 1), a(ports.port[0], pool.get(), 1), b(ports.port[1], pool.get(), 2)
    {
        urcu_qsbr_register_thread();
        now = sl_clock_now(&a.node.runtime.clock) + 1000 * MS;
    }
    ~BfdSpeaker() override
    {
        urcu_qsbr_unregister_thread();
    }

    void run(uint64_t for_ms, bool b_runs = true)
    {
        for (uint64_t i = 0; i < 2 * for_ms; i++) {
            now += MS / 2;
            a.step(now);
            if (b_runs)
                b.step(now);
            urcu_qsbr_quiescent_state();
        }
    }

    void establish()
    {
        a.request_session(7, 1, 2);
        b.request_session(8, 2, 1);
        run(3000);
        ASSERT_EQ(a.report(7).status.state, SL_BFD_UP);
        ASSERT_EQ(b.report(8).status.state, SL_BFD_UP);
    }

    PacketPool pool{1023};
    CrossedPorts ports;
    Side a, b;
    uint64_t now;
};

TEST_F(BfdSpeaker, SessionComesUpAndExpiresOnSilence)
{
    establish();
    EXPECT_EQ(a.report(7).status.remote.discriminator, 8u);
    EXPECT_GT(a.report(7).status.received.packets, 20u);
    run(99, false);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_UP);
    run(52, false);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_DOWN);
    EXPECT_EQ(a.report(7).status.diagnostic, SL_BFD_DIAGNOSTIC_EXPIRED);
    EXPECT_EQ(a.report(7).downs, 1u);
}

/* An embedding application can deliver several bursts between two polls. */
TEST_F(BfdSpeaker, MoreThanOneBurstPerPollCountsAsRxBacklog)
{
    sl_worker_run_once(a.worker, 2 * SL_BURST, now);
    EXPECT_TRUE(a.node.runtime.loop.rx_is_behind);
}

/* Each side returns the other's echo packets. */
TEST_F(BfdSpeaker, EchoDetectsFailureBeforeControlPackets)
{
    a.request_session(7, 1, 2, 10000);
    b.request_session(8, 2, 1, 10000);
    run(4000);
    for (const auto &report : {a.report(7), b.report(8)}) {
        EXPECT_EQ(report.status.state, SL_BFD_UP);
        EXPECT_EQ(report.status.echo_us, 10000u);
        EXPECT_GT(report.status.echo_received.packets, 100u);
        EXPECT_LE(report.status.echo_sent.packets - report.status.echo_received.packets, 1u);
    }
    run(32, false);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_DOWN);
    EXPECT_EQ(a.report(7).status.diagnostic, SL_BFD_DIAGNOSTIC_ECHO_FAILED);
}

/* bfdd hands over all sessions again when its configuration changes. */
TEST_F(BfdSpeaker, RequestingExistingSessionAgainKeepsUpAndDownCounters)
{
    establish();
    run(160, false);
    run(3000);
    a.request_session(7, 1, 2);
    run(10);
    EXPECT_EQ(a.report(7).downs, 1u);
    EXPECT_EQ(a.report(7).ups, 2u);
}

TEST_F(BfdSpeaker, SessionSurvivesDiscriminatorChange)
{
    establish();
    a.request_session(9, 1, 2);
    run(10);
    EXPECT_EQ(a.report(9).status.state, SL_BFD_UP);
    EXPECT_EQ(a.report(9).ups, 1u);
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 7); /* bfdd's old session is removed later. */
    run(1000);
    EXPECT_EQ(a.report(9).status.state, SL_BFD_UP);
    EXPECT_EQ(b.report(8).downs, 0u);
}

/* Several users may want one session, such as BGP and a static route. */
TEST_F(BfdSpeaker, AllClientsSeeSessionDown)
{
    establish();
    a.request_session(9, 1, 2);
    a.request_session(10, 1, 2);
    run(10);
    run(160, false);
    for (uint32_t one : {7u, 9u, 10u}) {
        EXPECT_EQ(a.report(one).status.state, SL_BFD_DOWN) << one;
        EXPECT_EQ(a.report(one).downs, 1u) << one;
    }
}

TEST_F(BfdSpeaker, SessionLastsUntilLastClientLeaves)
{
    establish();
    a.request_session(9, 1, 2);
    run(10);
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 9);
    run(1000);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_UP);
    EXPECT_EQ(b.report(8).downs, 0u);
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 7);
    run(UNWANTED_MS);
    EXPECT_EQ(b.report(8).status.state, SL_BFD_DOWN);
}

/* Free slots are reused in LIFO order, so the two sessions swap slots. */
TEST_F(BfdSpeaker, SessionsSurviveReload)
{
    establish();
    a.request_session(9, 1, 3);
    run(10);
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 7);
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 9);
    a.request_session(17, 1, 2);
    a.request_session(19, 1, 3);
    run(1000);
    EXPECT_EQ(a.report(17).status.state, SL_BFD_UP);
    EXPECT_EQ(b.report(8).downs, 0u);
}

/* bfdd does so when a peer gets another profile. */
TEST_F(BfdSpeaker, SessionSurvivesBriefRemoval)
{
    establish();
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 7);
    run(UNWANTED_MS / 2);
    a.request_session(9, 1, 2);
    run(1000);
    EXPECT_EQ(a.report(9).status.state, SL_BFD_UP);
    EXPECT_EQ(b.report(8).downs, 0u);
}

/* The engine reads the new slot before it sees that the old one was freed. */
TEST_F(BfdSpeaker, SessionSurvivesMoveToAnotherMailboxSlot)
{
    establish();
    a.request_session(9, 1, 3);
    run(10);
    a.request_session(9, 1, 3); /* Makes the engine read this slot first. */
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 7);
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 9);
    a.request_session(7, 1, 2);
    run(1000);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_UP);
    EXPECT_EQ(b.report(8).downs, 0u);
}

TEST_F(BfdSpeaker, RemovedSessionsFreeCapacity)
{
    for (uint8_t i = 0; i < SESSIONS; i++)
        a.request_session(10u + i, 1, uint8_t(10 + i));
    run(10);
    for (uint32_t i = 0; i < SESSIONS; i++)
        sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 10 + i);
    for (uint8_t i = 0; i < SESSIONS; i++)
        a.request_session(20u + i, 1, uint8_t(20 + i));
    run(10);
    for (uint32_t i = 0; i < SESSIONS; i++)
        EXPECT_EQ(a.report(20 + i).status.discriminator, 20 + i);
}

TEST_F(BfdSpeaker, RemovalSendsAdminDown)
{
    establish();
    sl_bfd_mailbox_remove_session(a.mailbox.mailbox, 7);
    EXPECT_LE(sl_bfd_speaker_deadline(&a.node.runtime.bfd), now + UNWANTED_MS * MS);
    run(UNWANTED_MS);
    EXPECT_EQ(b.report(8).status.state, SL_BFD_DOWN);
    EXPECT_EQ(b.report(8).status.remote.diagnostic, SL_BFD_DIAGNOSTIC_ADMIN_DOWN);
    run(1000);
    EXPECT_GT(a.dropped(SL_DROP_BFD_NO_SESSION), 0u);
}

/* The first packet only starts the resolution of the next hop's MAC address. */
TEST_F(BfdSpeaker, UnknownNextHopTriggersResolution)
{
    a.request_session(7, 1, 3);
    run(400);
    EXPECT_EQ(a.dropped(SL_DROP_NEIGHBOR_UNRESOLVED), 1u);
    establish();
}

/* Simulates a NIC replacement. Without re-resolution, the old MAC would be used for 30 s. */
TEST_F(BfdSpeaker, SessionDownRefreshesNeighborMac)
{
    establish();
    b.node.runtime.net.mac.addr_bytes[5] ^= 0x40;
    run(4000);
    EXPECT_EQ(a.report(7).downs, 1u);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_UP);
    EXPECT_EQ(b.report(8).status.state, SL_BFD_UP);
}

TEST_F(BfdSpeaker, SessionTimerBoundsWorkerDeadline)
{
    establish();
    uint64_t deadline = sl_bfd_speaker_deadline(&a.node.runtime.bfd);
    EXPECT_LE(deadline, now + 45 * MS);
    EXPECT_LE(sl_worker_deadline(a.worker, now), deadline);
}

/* Simulates a second worker that feeds BFD packets to node a's engine. */
class BfdSource : public BfdSpeaker
{
  protected:
    BfdSource()
    {
        a.node.runtime.bfd.sources[0] = {&load, 0};
        a.node.runtime.bfd.source_count = 1;
    }

    /* The neighbor is silent. */
    void poll_on(int for_ms, bool has_lost)
    {
        for (int i = 0; i < for_ms; i++) {
            load.polls++;
            a.node.runtime.handoff.bfd_lost += has_lost;
            run(1, false);
        }
    }

    sl_worker_load load = {};
};

TEST_F(BfdSource, WorkerStallPostponesDetection)
{
    establish();
    load.polls = 1;
    run(1000, false);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_UP);
    poll_on(160, false);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_DOWN);
}

TEST_F(BfdSource, DropsBetweenWorkerAndEnginePostponeDetection)
{
    establish();
    poll_on(1000, true);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_UP);
    poll_on(160, false);
    EXPECT_EQ(a.report(7).status.state, SL_BFD_DOWN);
}

/* The flood overflows the ring in every engine iteration. */
TEST_F(BfdSpeaker, FloodDoesNotDelayDetection)
{
    sl_handoff *handoff = &a.node.runtime.handoff;
    sl_counters counters = {};
    sl_net_bfd_rx stranger = {}, greeting = {};
    establish();
    greeting.path.remote[15] = stranger.path.remote[15] = 99;
    sl_be32_store(&stranger.payload[8], 12345);
    const uint8_t neighbor[4] = {10, 0, 0, 2};
    memcpy(greeting.path.remote, sl_endpoint_v4(neighbor, 0).ip, 16);
    for (int i = 0; i < 170; i++) {
        for (int j = 0; j < 5000; j++) {
            sl_handoff_enqueue_bfd(handoff, &stranger, &counters);
            sl_handoff_enqueue_bfd(handoff, &greeting, &counters);
        }
        run(1, false);
    }
    EXPECT_EQ(a.report(7).status.state, SL_BFD_DOWN);
    EXPECT_GT(counters.drops[SL_DROP_BFD_NO_SESSION], 0u);
    EXPECT_GT(counters.drops[SL_DROP_BFD_RING_FULL], 0u);
}

TEST_F(BfdSpeaker, PacketsAreBufferedWhenTxQueueIsFull)
{
    establish();
    sl_transmitter *waiting = &a.worker->transmitter;
    while (waiting->count < SL_BURST) /* The peer does not drain the queue. */
        sl_transmitter_add(waiting, rte_pktmbuf_alloc(pool.get()));
    run(50, false);
    EXPECT_GT(waiting->count, SL_BURST);
}

TEST_F(BfdSpeaker, ConstantRxBacklogDelaysDetectionOnlyBriefly)
{
    establish();
    sl_bfd_speaker *speaker = &a.node.runtime.bfd;
    const struct sl_bfd_status *status = sl_bfd_status(speaker->sessions, 7);
    uint64_t rx_count = status->received.packets;
    while (status->received.packets == rx_count)
        run(1);
    uint64_t end = now + 150 * MS + 2 * SL_BFD_LATE_NS;
    for (; now < end; now += MS / 4)
        sl_bfd_speaker_poll(speaker, true, now);
    EXPECT_EQ(status->state, SL_BFD_DOWN);
}

/* The RX backlog may contain the peer's packet, so timers are postponed briefly. */
TEST_F(BfdSpeaker, RxBacklogPostponesTimers)
{
    establish();
    sl_bfd_speaker *speaker = &a.node.runtime.bfd;
    uint64_t due = sl_bfd_speaker_deadline(speaker);
    EXPECT_FALSE(sl_bfd_speaker_poll(speaker, true, due));
    EXPECT_EQ(sl_bfd_speaker_deadline(speaker), due);
    EXPECT_TRUE(sl_bfd_speaker_poll(speaker, true, due + SL_BFD_LATE_NS + 1));
    EXPECT_GT(sl_bfd_speaker_deadline(speaker), due);
}
} // namespace
