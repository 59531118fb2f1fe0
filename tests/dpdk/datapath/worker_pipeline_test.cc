/* SPDX-License-Identifier: BSD-3-Clause */
/* End-to-end packet paths: RX, parser, fast path, handoff, engine, and TX. */
#include <algorithm>
#include <deque>
#include <map>

#include "lib/gossip/feed/feed.h"
#include "tests/dpdk/datapath/worker_fixture.h"
#include "tests/dpdk/frames.h"

extern "C" {
#include "lib/engine/engine_state.h"
}

namespace
{
using namespace worker_test;

/* A simulated host, identified by the last byte of its address. */
struct Host {
    uint8_t number;
    std::string name;
    sl_net net;
    uint64_t id;
};

struct Sent {
    sl_header header;
    sl_probe_body body;
    bool to_its_host; /* The destination IP and MAC match the expected host. */
};

class WorkerPipeline : public Worker
{
  protected:
    explicit WorkerPipeline(const std::function<void(sl_port &)> &port = {},
                            const std::function<void(sl_config &)> &configure = {})
        : Worker(port, configure)
    {
        prober = host(2, "asker");
        target = host(3, "target");
        step_engine();
        drain();
    }

    Host host(uint8_t number, const std::string &name)
    {
        Host h = {number, name, node.net, member_id(name)};
        h.net.mac = {{2, 0, 0, 0, 0, number}};
        h.net.v4.address[3] = number;
        return h;
    }

    static uint64_t member_id(const std::string &name)
    {
        sl_cluster cluster = sl_cluster_from_name("test");
        return sl_member_id(&cluster, name.data(), name.size());
    }

    static std::vector<uint8_t> claim(const Host &h)
    {
        sl_identity identity = {};
        identity.v4 = sl_endpoint_v4(h.net.v4.address, 7947);
        identity.name = h.name.data();
        identity.name_bytes = (uint8_t)h.name.size();
        std::vector<uint8_t> out(SL_RECORD_ALIVE_BYTES_MAX);
        out.resize(sl_record_write_alive(out.data(), (uint32_t)out.size(), h.id,
                                         sl_word(1000, 0, SL_ALIVE), &identity));
        return out;
    }

    static std::vector<uint8_t> accusation(uint64_t id, uint64_t word, uint64_t accuser)
    {
        std::vector<uint8_t> out(SL_RECORD_ACCUSATION_BYTES);
        sl_record_write_accusation(out.data(), (uint32_t)out.size(), id, word, accuser);
        return out;
    }

    /* Returns the padding that a PING_REQ from an unvalidated sender needs. */
    static std::vector<uint8_t> padding()
    {
        std::vector<uint8_t> out(SL_PING_REQ_PADDED_BYTES - SL_HEADER_BYTES - SL_PROBE_BODY_BYTES);
        sl_record_write_pad(out.data(), (uint32_t)out.size());
        return out;
    }

    /* Send a frame from host `h` to the node. */
    void send_from(const Host &h, rte_mbuf *m, const std::vector<uint8_t> &records = {})
    {
        if (!records.empty())
            memcpy(rte_pktmbuf_append(m, (uint16_t)records.size()), records.data(), records.size());
        sl_header header;
        auto *at = rte_pktmbuf_mtod(m, uint8_t *);
        ASSERT_EQ(sl_header_read(at, m->data_len, &header), SL_WIRE_OK);
        header.sender_id = h.id;
        sl_header_write(at, &header);
        sl_net_encapsulate(&h.net, m, &self, &node.net.mac, 0);
        inject(m);
    }

    void introduce(const std::vector<Host> &hosts)
    {
        for (const Host &h : hosts) {
            send_from(h, frame(SL_FRAME_GOSSIP), claim(h));
            poll();
        }
        step_engine();
        drain();
    }

    /* Mark the member's address as validated, which PING relaying requires. */
    void validate(const Host &h)
    {
        sl_view_mark_validated(engine()->view, sl_view_find(engine()->view, h.id, nullptr));
    }

    /* The host answers the node's ARP request. */
    void send_arp_reply(const Host &h)
    {
        using namespace frames;
        Bytes mac(h.net.mac.addr_bytes, h.net.mac.addr_bytes + 6);
        Bytes mine(node.net.mac.addr_bytes, node.net.mac.addr_bytes + 6);
        Bytes f = ethernet(mine, mac, 0x0806,
                           arp(2, mac, "10.0.0." + std::to_string(h.number), mine, "10.0.0.1"));
        rte_mbuf *m = rte_pktmbuf_alloc(pool.get());
        memcpy(rte_pktmbuf_append(m, (uint16_t)f.size()), f.data(), f.size());
        inject(m);
        poll();
        step_engine();
    }

    /* Drain the TX queue. ARP requests are recorded in arp_targets instead of being returned. */
    std::deque<rte_mbuf *> collect_sent()
    {
        std::deque<rte_mbuf *> out;
        for (rte_mbuf *m; (m = dequeue_tx()) != nullptr;) {
            const uint8_t *at = rte_pktmbuf_mtod(m, uint8_t *);
            if (at[12] == 0x08 && at[13] == 0x06) {
                arp_targets.push_back(at[41]);
                rte_pktmbuf_free(m);
            } else {
                out.push_back(m);
            }
        }
        return out;
    }

    void drain()
    {
        for (rte_mbuf *m : collect_sent())
            rte_pktmbuf_free(m);
    }

    /* Drain the TX queue and parse the single expected frame of this type. */
    Sent sent_to(const Host &h, sl_frame_type type)
    {
        Sent sent = {};
        unsigned count = 0;
        for (rte_mbuf *m : collect_sent()) {
            sl_net_rx rx = {};
            sl_header header;
            const auto *ether = rte_pktmbuf_mtod(m, rte_ether_hdr *);
            bool mac = rte_is_same_ether_addr(&ether->dst_addr, &h.net.mac);
            bool here = sl_net_classify(&h.net, m, &rx) == SL_NET_GOSSIP;
            /* Parses frames to other hosts as well, because the caller checks the receiver. */
            for (uint8_t n = 2; !here && n < 6; n++) {
                Host other = host(n, "other");
                if (sl_net_classify(&other.net, m, &rx) == SL_NET_GOSSIP)
                    break;
            }
            if (rx.payload && sl_header_read(rx.payload, rx.payload_bytes, &header) == SL_WIRE_OK &&
                header.type == type) {
                sent.header = header;
                sl_probe_body_read(rx.payload, &sent.body);
                sent.to_its_host = here && mac;
                count++;
            }
            rte_pktmbuf_free(m);
        }
        EXPECT_EQ(count, 1u) << "frames of type " << type;
        return sent;
    }

    /* Drain the TX queue and acknowledge only the PINGs addressed to `h`. */
    void ack_pings_to(const Host &h)
    {
        for (rte_mbuf *m : collect_sent()) {
            sl_net_rx rx = {};
            sl_header header;
            sl_probe_body body;
            if (sl_net_classify(&h.net, m, &rx) == SL_NET_GOSSIP &&
                sl_header_read(rx.payload, rx.payload_bytes, &header) == SL_WIRE_OK &&
                header.type == SL_FRAME_PING) {
                sl_probe_body_read(rx.payload, &body);
                body.target_word = sl_word_with_status(body.target_word, SL_ALIVE);
                rte_mbuf *ack = frame(SL_FRAME_ACK, &body);
                sl_be32_store(rte_pktmbuf_mtod(ack, uint8_t *) + SL_HEADER_PROBE_AT, header.probe);
                send_from(h, ack);
            }
            rte_pktmbuf_free(m);
        }
    }

    bool sent_arp_for(const Host &h)
    {
        return std::count(arp_targets.begin(), arp_targets.end(), h.number) > 0;
    }

    sl_probe_body about_target()
    {
        return {target.id, prober.id, sl_word(1000, 0, SL_ALIVE)};
    }

    sl_engine *engine()
    {
        return node.runtime.loop.engine;
    }

    std::vector<uint8_t> arp_targets;
    Host prober, target;
};

TEST_F(WorkerPipeline, PingIsAckedAndItsRecordsReachEngine)
{
    introduce({prober});
    Host newcomer = host(4, "novel");
    uint64_t before = sl_engine_self_word(engine());
    auto records = accusation(node.id(), sl_word_with_status(before, SL_SUSPECT), prober.id);
    auto more = claim(newcomer);
    records.insert(records.end(), more.begin(), more.end());
    sl_probe_body body = {node.id(), prober.id, 0};
    send_from(prober, frame(SL_FRAME_PING, &body), records);
    EXPECT_EQ(poll(), 1u);
    Sent ack = sent_to(prober, SL_FRAME_ACK);
    EXPECT_TRUE(ack.to_its_host);
    EXPECT_EQ(ack.header.probe, 77u);
    EXPECT_EQ(sl_engine_self_word(engine()), before) << "only the engine changes state";
    step_engine();
    EXPECT_EQ(sl_engine_self_word(engine()),
              sl_word_refute(sl_word_with_status(before, SL_SUSPECT)));
    EXPECT_EQ(engine()->counters.drops[SL_DROP_POSSIBLE_REPLAY], 1u) << "a PING has no timestamp";
    drain();
}

TEST_F(WorkerPipeline, BadFrameAndArpInBurstDoNotAffectPings)
{
    using namespace frames;
    Bytes mac(prober.net.mac.addr_bytes, prober.net.mac.addr_bytes + 6);
    Bytes request =
        ethernet(Bytes(6, 0xff), mac, 0x0806, arp(1, mac, "10.0.0.2", Bytes(6, 0), "10.0.0.1"));
    rte_mbuf *bad = ping(), *arp_request = rte_pktmbuf_alloc(pool.get());
    rte_pktmbuf_mtod(bad, uint8_t *)[0] = 9; /* another wire version */
    memcpy(rte_pktmbuf_append(arp_request, (uint16_t)request.size()), request.data(),
           request.size());
    send(ping());
    send(bad);
    inject(arp_request);
    send(ping());
    EXPECT_EQ(poll(), 4u);
    EXPECT_EQ(dropped(SL_DROP_WIRE_VERSION), 1u);
    EXPECT_EQ(worker->counters.pings_answered, 2u);
    EXPECT_EQ(drain_tx(), 2u);

    step_engine(); /* the engine's core answers ARP, as the worker has classified it */
    rte_mbuf *reply = dequeue_tx();
    ASSERT_EQ(reply, arp_request);
    EXPECT_EQ(rte_pktmbuf_mtod(reply, uint8_t *)[21], 2) << "a reply";
    rte_pktmbuf_free(reply);
}

TEST_F(WorkerPipeline, PingReqIsRelayedAfterArpResolution)
{
    introduce({prober, target});
    validate(target);
    sl_probe_body body = about_target();
    send_from(prober, frame(SL_FRAME_PING_REQ, &body), padding());
    EXPECT_EQ(poll(), 1u);
    EXPECT_TRUE(collect_sent().empty()) << "only the engine's core resolves";
    EXPECT_FALSE(sent_arp_for(target));
    step_engine();
    drain();
    EXPECT_TRUE(sent_arp_for(target));
    send_arp_reply(target);
    Sent relayed = sent_to(target, SL_FRAME_PING);
    EXPECT_TRUE(relayed.to_its_host);
    EXPECT_EQ(relayed.header.sender_id, node.id());
    EXPECT_EQ(relayed.header.probe, 77u);
    EXPECT_EQ(relayed.body.target_id, target.id);
    EXPECT_EQ(relayed.body.prober_id, prober.id);
}

TEST_F(WorkerPipeline, WorkerRelaysDirectlyWhenMacIsKnown)
{
    introduce({prober, target});
    validate(target);
    sl_probe_body body = about_target();
    send_from(prober, frame(SL_FRAME_PING_REQ, &body), padding());
    poll();
    step_engine();
    send_arp_reply(target);
    send_arp_reply(prober); /* The NACK is waiting for this MAC. */
    drain();

    send_from(prober, frame(SL_FRAME_PING_REQ, &body), padding());
    EXPECT_EQ(poll(), 1u);
    Sent ping = sent_to(target, SL_FRAME_PING);
    EXPECT_TRUE(ping.to_its_host);
    EXPECT_EQ(ping.body.prober_id, prober.id);

    send_from(target, frame(SL_FRAME_ACK, &body));
    EXPECT_EQ(poll(), 1u);
    Sent ack = sent_to(prober, SL_FRAME_ACK);
    EXPECT_TRUE(ack.to_its_host);
    EXPECT_EQ(ack.body.target_id, target.id);
    EXPECT_EQ(ack.header.probe, 77u);
    EXPECT_EQ(worker->counters.relays, 3u);
    step_engine();
    drain();
}

TEST_F(WorkerPipeline, UnresolvedRelayIsCountedAndFreed)
{
    introduce({prober, target});
    validate(target);
    sl_probe_body body = about_target();
    send_from(prober, frame(SL_FRAME_PING_REQ, &body), padding());
    poll();
    /* The engine's own frames to the same address wait in between. */
    bool all_freed = false;
    for (int i = 0; i < 200 && !all_freed; i++, now += 50 * MS) {
        step_engine();
        drain();
        all_freed = sl_neighbors_unresolved_drops(node.runtime.neighbors) >= 1 &&
                    rte_mempool_in_use_count(pool.get()) == 0;
    }
    EXPECT_TRUE(all_freed);
}

TEST_F(WorkerPipeline, TxBacklogLimitsHowLongWorkerMaySleep)
{
    while (!worker->transmitter.backed_up) {
        for (int i = 0; i < SL_BURST; i++)
            send(ping());
        poll();
    }
    worker->loop = nullptr; /* A worker without the engine has no timers. */
    EXPECT_EQ(sl_worker_deadline(worker, now), now + SL_IDLE_SLEEP_MAX_NS);
    drain_tx();
    poll();
    EXPECT_FALSE(worker->transmitter.backed_up);
    EXPECT_EQ(sl_worker_deadline(worker, now), UINT64_MAX);
    worker->loop = &node.runtime.loop;
    drain_tx();
}

/* Foreign packets fill every burst while one member replies and the other is silent. */
TEST_F(WorkerPipeline, FloodCausesNoMissedOrFalseFailure)
{
    introduce({prober, target});
    const sl_config &c = node.config;
    /*
     * The target has never replied, so both probes retry once per second. The final probe makes
     * twice as many attempts, because this node is the only accuser.
     */
    const uint64_t timeout_ns = 3 * c.probe_tries * 1000 * MS + c.suspicion_max_ns + c.max_pause_ns;
    const uint64_t end_ns = now + timeout_ns;
    const sl_view *view = sl_engine_view(engine());
    auto status_of = [&](const Host &h) {
        uint64_t word = 0;
        sl_view_find(view, h.id, &word);
        return sl_word_status(word);
    };
    send_arp_reply(prober);
    send_arp_reply(target);
    while (now < end_ns && status_of(target) != SL_DEAD) {
        now += MS;
        for (int i = 0; i < SL_BURST; i++) {
            rte_mbuf *m = ping();
            rte_pktmbuf_mtod(m, uint8_t *)[7] ^= 1; /* Wrong cluster ID. */
            send(m);
        }
        ack_pings_to(prober);
        if (sent_arp_for(prober))
            send_arp_reply(prober);
        arp_targets.clear();
        while (poll() > 0) {
        }
        step_engine();
    }
    EXPECT_EQ(status_of(target), SL_DEAD);
    EXPECT_EQ(status_of(prober), SL_ALIVE);
    EXPECT_EQ(sl_engine_stats(engine())->suspicions_raised, 1u);
    EXPECT_GE(dropped(SL_DROP_CLUSTER_MISMATCH), 32u);
    EXPECT_EQ(dropped(SL_DROP_CLUSTER_MISMATCH) % SL_BURST, 0u) << "each is counted";
    drain();
}

TEST_F(WorkerPipeline, EventTimestampIsRefreshedEachIteration)
{
    node.runtime.host.date_ns = 1; // Stale value from an earlier iteration.
    step_engine();
    sl_event event = {};
    event.type = SL_EVENT_LINK_UP;
    sl_engine_host_emit_event(&node.runtime.host, &event);
    sl_event_cursor cursor = {};
    sl_feed_event last = {};
    while (sl_feed_next(node.runtime.feed, &cursor, &last)) {
    }
    EXPECT_EQ(last.type, SL_EVENT_LINK_UP);
    EXPECT_GT(last.time_ns, 1600000000000000000u);
}

TEST_F(WorkerPipeline, DetectedStallRecomputesEngineDeadline)
{
    sl_engine_loop &loop = node.runtime.loop;
    now += loop.watch.every_ns;
    step_engine();
    now += loop.watch.every_ns;
    uint64_t stalls = sl_engine_stats(engine())->stalls;
    sl_counter_add(&worker->counters.drops[SL_DROP_ENGINE_RING_FULL], 1);
    loop.step = {now + 3600000 * MS, false}; /* Only the stall check is due. */
    step_engine();
    ASSERT_GT(sl_engine_stats(engine())->stalls, stalls);
    EXPECT_EQ(loop.step.next_deadline_ns, sl_timers_next_ns(&engine()->timers));
    drain();
}
} // namespace
