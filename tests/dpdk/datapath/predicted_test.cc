/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Differential test: the predicted path and the full pipeline must produce identical results for
 * random packets, including corrupted ones. Set SL_PACKETS to change the packet count.
 */
#include <rte_ip.h>
#include <rte_udp.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <random>

#include "tests/dpdk/datapath/predicted_path.h"
#include "tests/unit/fastpath/fast_fixture.h"

namespace
{
using namespace fast_test;

constexpr uint16_t PORT = 7947, HEADROOM = 128;

struct Packet {
    alignas(64) std::array<uint8_t, 4096> memory{};
    rte_mbuf m{};

    Packet()
    {
        m.buf_addr = memory.data();
        m.buf_len = memory.size();
        m.nb_segs = 1;
        m.refcnt = 1;
    }
    Packet(const Packet &other) : Packet()
    {
        *this = other;
    }
    Packet &operator=(const Packet &other)
    {
        memory = other.memory;
        m = other.m;
        m.buf_addr = memory.data();
        return *this;
    }
    Bytes bytes() const
    {
        auto *at = rte_pktmbuf_mtod(&m, const uint8_t *);
        return Bytes(at, at + m.data_len);
    }
};

class PredictedFastPath : public FastPath
{
  protected:
    void SetUp() override
    {
        FastPath::SetUp();
        for (uint32_t i = 0; i < 40; i++)
            add(MANY + i, word(i, i % 7 == 0 ? SL_SUSPECT : SL_ALIVE), 100 + i);
        Identity six("six", sl_endpoint{}, v6(6));
        add(SIX, word(1, SL_ALIVE), six);
        fast.self_v6 = v6(99);
        prepare(0, 0);
    }

    void prepare(uint16_t vlan_id, uint8_t dscp)
    {
        net = {};
        net.mac = {{2, 0, 0, 0, 0, 99}};
        memcpy(net.v4.address, fast.self_v4.ip + 12, 4);
        memcpy(net.v6.address, fast.self_v6.ip, 16);
        net.v4.set = net.v6.set = true;
        net.vlan_id = vlan_id;
        net.dscp = dscp;
        net.hop_limit = 64;
        net.udp_port = PORT;
        net.udp_ports = 2;
        net.mtu = 1500;
        net.rx_checksum = true; // for packets whose flags say that the device has checked them
    }

    uint64_t draw(uint64_t below)
    {
        return random() % below;
    }

    template <typename T> T one_of(std::initializer_list<T> all)
    {
        return all.begin()[draw(all.size())];
    }

    Bytes draw_record()
    {
        uint32_t i = (uint32_t)draw(40);
        switch (draw(40)) {
        case 0:
            return pad((uint32_t)draw(20) + 4);
        case 1:
            return accuse(MANY + i, word(i, SL_SUSPECT), A);
        case 2:
            return left(MANY + i, word((uint32_t)draw(40), SL_LEFT));
        case 3:
            return alive(SELF, word((uint32_t)draw(9), SL_ALIVE), 99);
        case 4:
            return alive(MANY + i + 30, word(i, SL_ALIVE), 100 + i);
        default:
            return alive(MANY + i, word((uint32_t)draw(i + 1), SL_ALIVE), 100 + i);
        }
    }

    Bytes draw_ping(uint64_t sender)
    {
        uint64_t own = word(draw(20) == 0 ? (uint32_t)draw(8) : 5, SL_ALIVE);
        uint64_t prober = draw(10) == 0 ? one_of({A, B, SELF, NON_MEMBER}) : sender;
        Bytes frame =
            probe(draw(30) == 0 ? SL_FRAME_PING_REQ : SL_FRAME_PING, sender, SELF, prober, own);
        sl_header h;
        sl_header_read(frame.data(), (uint32_t)frame.size(), &h);
        h.unsettled = (uint32_t)draw(2);
        h.view_hash = sl_view_summary(view)->view_hash + (draw(10) == 0);
        h.counter = 1 + draw(1000);
        sl_header_write(frame.data(), &h);
        if (draw(10) == 0) // Random values are never 0, which is invalid in some fields.
            memset(frame.data() + 8 * draw(PROBE_BYTES / 8), 0, 8);
        for (uint64_t i = one_of<uint64_t>({0, 0, 1, 4, 16, draw(30)}); i > 0; i--) {
            Bytes record = draw_record();
            if (frame.size() + record.size() <= FRAME_LIMIT)
                frame = frame + record;
        }
        return frame;
    }

    /* Wraps the frame in a packet from `peer`. */
    void wrap(const Bytes &frame, const sl_endpoint &peer, Packet *packet)
    {
        sl_net peer_net = net;
        bool is_v4 = sl_endpoint_is_v4(&peer);
        peer_net.mac = {{2, 0, 0, 0, 0, 1}};
        peer_net.udp_port = draw(50) == 0 ? 0 : PORT;
        memcpy(peer_net.v4.address, peer.ip + 12, 4);
        memcpy(peer_net.v6.address, peer.ip, 16);
        *packet = Packet();
        packet->m.data_off = HEADROOM;
        packet->m.data_len = (uint16_t)frame.size();
        packet->m.pkt_len = (uint32_t)frame.size();
        std::copy(frame.begin(), frame.end(), rte_pktmbuf_mtod(&packet->m, uint8_t *));
        sl_endpoint to = is_v4 ? fast.self_v4 : fast.self_v6;
        to.port = (uint16_t)(PORT + draw(2));
        sl_net_encapsulate(&peer_net, &packet->m, &to, &net.mac, 0);
        if (draw(50) == 0) // No UDP checksum.
            memset(rte_pktmbuf_mtod(&packet->m, uint8_t *) + (net.vlan_id ? 18 : 14) +
                       (is_v4 ? 26 : 46),
                   0, 2);
        if (draw(2) == 0)
            packet->m.ol_flags = RTE_MBUF_F_RX_IP_CKSUM_GOOD | RTE_MBUF_F_RX_L4_CKSUM_GOOD;
        packet->m.data_len = (uint16_t)(packet->m.data_len + draw(2) * draw(20)); // padding
        if (draw(50) == 0) // shorter than its headers say
            packet->m.data_len = (uint16_t)(packet->m.data_len - draw(30));
        packet->m.pkt_len = packet->m.data_len;
        if (draw(20) == 0) // Too little tailroom for all rumors.
            packet->m.buf_len = (uint16_t)(packet->m.data_off + packet->m.data_len + draw(100));
    }

    void fix_checksums(Packet *packet)
    {
        uint8_t *at = rte_pktmbuf_mtod(&packet->m, uint8_t *);
        uint32_t l3_at = net.vlan_id != 0 ? 18 : 14;
        uint32_t left = packet->m.data_len - l3_at;
        auto *v4 = (rte_ipv4_hdr *)(at + l3_at);
        auto *v6 = (rte_ipv6_hdr *)(at + l3_at);
        if (at[l3_at] == 0x45 && rte_be_to_cpu_16(v4->total_length) <= left &&
            rte_be_to_cpu_16(v4->total_length) >= sizeof(*v4) + sizeof(rte_udp_hdr)) {
            v4->hdr_checksum = 0;
            v4->hdr_checksum = rte_ipv4_cksum(v4);
            auto *udp = (rte_udp_hdr *)(v4 + 1);
            udp->dgram_cksum = 0;
            udp->dgram_cksum = rte_ipv4_udptcp_cksum(v4, udp);
        } else if (at[l3_at] >> 4 == 6 && rte_be_to_cpu_16(v6->payload_len) <= left - sizeof(*v6) &&
                   rte_be_to_cpu_16(v6->payload_len) >= sizeof(rte_udp_hdr)) {
            auto *udp = (rte_udp_hdr *)(v6 + 1);
            udp->dgram_cksum = 0;
            udp->dgram_cksum = rte_ipv6_udptcp_cksum(v6, udp);
        }
    }

    void damage(Packet *packet)
    {
        uint8_t *at = rte_pktmbuf_mtod(&packet->m, uint8_t *);
        at[draw(packet->m.data_len)] ^= (uint8_t)(1u << draw(8));
        if (draw(4) != 0)
            fix_checksums(packet);
    }

    /* Runs the packet through all stages, with this lane. Returns whether the packet was answered
     * and nothing else is left to do. */
    bool run_full_pipeline(Packet *packet, sl_lane *own_lane)
    {
        sl_net_rx rx = {};
        if (sl_net_classify(&net, &packet->m, &rx) != SL_NET_GOSSIP)
            return false;
        sl_frame_io frame{};
        sl_receiver_init_frame_io(&frame, &packet->m, &rx);
        frame.to_engine = false;
        if (sl_fast_process_frame(&fast, own_lane, now, &frame, input) != SL_VERDICT_REPLY)
            return false;
        sl_net_rewrite_as_reply(&net, &packet->m, &rx, (uint16_t)frame.length_bytes);
        return !frame.to_engine;
    }

    /* Runs the packet through both paths and keeps the slow path's state. Returns whether the
     * packet was predicted. */
    bool compare(const Packet &packet)
    {
        Packet predicted = packet, other = packet;
        rte_mbuf *m = &predicted.m;
        for (sl_meter *meter : {&lane.meter, &lane.piggybacked})
            sl_meter_sum(meter, now); // Advance the window now, since either path may do so.
        sl_lane lane_before = lane, other_lane = lane;
        sl_counters before = counters, other_counters = counters;
        other_lane.counters = &other_counters;
        sl_predicted_begin_burst(&path, &fast, &lane, now);
        bool was_predicted = reply_if_predicted(&path, &net, m);
        sl_predicted_end_burst(&path);
        bool replied = run_full_pipeline(&other, &other_lane);
        other_lane.counters = &counters;
        if (was_predicted) {
            EXPECT_TRUE(replied);
            EXPECT_EQ(predicted.bytes(), other.bytes());
            EXPECT_EQ(predicted.m.ol_flags, other.m.ol_flags);
            EXPECT_EQ(memcmp(&lane, &other_lane, sizeof(lane)), 0);
            EXPECT_EQ(counters.pings_fastpath, ++other_counters.pings_fastpath);
            EXPECT_EQ(memcmp(&counters, &other_counters, sizeof(counters)), 0);
        } else {
            EXPECT_EQ(predicted.bytes(), packet.bytes());
            EXPECT_EQ(memcmp(&lane, &lane_before, sizeof(lane)), 0);
            EXPECT_EQ(memcmp(&counters, &before, sizeof(counters)), 0);
        }
        lane = other_lane;
        counters = other_counters;
        return was_predicted;
    }

    /* Returns an invalid source address. */
    sl_endpoint draw_invalid_source(bool is_v4)
    {
        const uint8_t first = one_of<uint8_t>({0, 127, 224});
        const uint8_t four[4] = {first, 0, 0, 1}, group[16] = {0xff, 2}, self[16] = {0};
        return is_v4 ? sl_endpoint_v4(four, PORT) : sl_endpoint_v6(draw(2) ? group : self, PORT);
    }

    /* Pick bandwidth limits, sometimes close to the size of one request and its reply. */
    void draw_bandwidth_limit()
    {
        bool is_small = draw(20) == 0;
        now += is_small ? 2 * SECOND : 0;
        /*
         * Nothing is predicted for some seconds after a limit was reached, so usually skip those.
         */
        if (draw(4) != 0)
            now = std::max(now, lane.busy_end_ns);
        fast.bandwidth_limit = is_small ? (uint32_t)draw(8000) : one_of({100000000u, 20000000u});
        fast.piggyback_bytes_per_second = one_of({100000u, 200u});
    }

    /* Publish a rumor block, sometimes too large to piggyback on an ACK within the path MTU. */
    void publish_some()
    {
        std::vector<Bytes> rumors = {accuse(MANY + 7, word(7, SL_SUSPECT), B)};
        for (uint32_t i = one_of({1u, 1u, 1u, 15u}); i > 0; i--)
            rumors.push_back(alive(MANY + i, word(i, SL_ALIVE), (uint32_t)draw(2000)));
        publish(rumors);
        fast.pmtu_bytes_min = fast.pmtu_bytes[0] =
            (uint16_t)one_of({FRAME_LIMIT, FRAME_LIMIT, (uint32_t)SL_FRAME_BYTES_MIN});
    }

    /* Runs a burst through the fast path, then the packets that it answered through all stages, one
     * by one. Returns their number. */
    unsigned compare_burst(const std::vector<Packet> &burst)
    {
        std::vector<Packet> predicted = burst, other = burst;
        for (sl_meter *meter : {&lane.meter, &lane.piggybacked})
            sl_meter_sum(meter, now);
        sl_lane other_lane = lane;
        sl_counters other_counters = counters;
        other_lane.counters = &other_counters;
        unsigned replied = 0;
        sl_predicted_begin_burst(&path, &fast, &lane, now);
        for (size_t at = 0; at < burst.size(); at++) {
            if (!reply_if_predicted(&path, &net, &predicted[at].m))
                continue;
            replied++;
            EXPECT_TRUE(run_full_pipeline(&other[at], &other_lane));
            EXPECT_EQ(predicted[at].bytes(), other[at].bytes());
        }
        other_lane.counters = &counters;
        sl_predicted_end_burst(&path);
        other_counters.pings_fastpath += replied;
        EXPECT_EQ(memcmp(&lane, &other_lane, sizeof(lane)), 0);
        EXPECT_EQ(memcmp(&counters, &other_counters, sizeof(counters)), 0);
        return replied;
    }

    /* Returns how many were predicted. */
    uint64_t compare_many(uint64_t count)
    {
        uint64_t predicted = 0;
        Packet packet;
        for (uint64_t i = 0; i < count && !HasFailure(); i++) {
            if (i % 11 == 0) {
                uint64_t sender = draw(30) == 0 ? SELF : one_of({A, B, SIX, NON_MEMBER});
                sl_endpoint at = sender == SIX ? v6(6) : v4(sender == A ? 1 : sender == B ? 2 : 77);
                if (draw(50) == 0)
                    at = draw_invalid_source(sender != SIX);
                wrap(draw_ping(sender), at, &packet);
                now += draw(2000000);
                draw_bandwidth_limit();
                sl_view_summary_mutable(view)->unsettled = (uint32_t)(draw(4) == 0);
                if (draw(50) == 0)
                    publish_some();
                if (draw(50) == 0)
                    fast.block = nullptr;
                predicted += compare(packet);
                continue;
            }
            Packet damaged = packet;
            damage(&damaged);
            predicted += compare(damaged);
        }
        return predicted;
    }

    /* Some bursts are so large, or the limits so small, that a limit is reached within a burst. */
    void compare_bursts(uint64_t count)
    {
        uint64_t predicted = 0;
        lane.lane_count = 3;
        for (uint64_t i = 0; i < count && !HasFailure(); i++) {
            std::vector<Packet> burst(1 + draw(SL_BURST));
            for (Packet &packet : burst) {
                uint32_t peer = (uint32_t)draw(40);
                wrap(draw_ping(MANY + peer), v4(100 + peer), &packet);
            }
            now += SECOND / 2 + draw(SECOND);
            fast.bandwidth_limit = draw(2) == 0 ? (uint32_t)draw(30000) : 100000000;
            fast.piggyback_bytes_per_second = draw(2) == 0 ? (uint32_t)draw(3000) : 100000;
            publish_some();
            predicted += compare_burst(burst);
        }
        EXPECT_GT(predicted, count);
    }

    static constexpr uint64_t MANY = 0x1000, SIX = 0x6666;
    std::mt19937_64 random{7};
    sl_net net{};
    sl_predicted path{};
};

uint64_t packets()
{
    const char *more = getenv("SL_PACKETS");
    return more != nullptr ? strtoull(more, nullptr, 10) : 100000;
}

TEST_F(PredictedFastPath, RepliesMatchFullPipeline)
{
    uint64_t predicted = compare_many(packets());
    EXPECT_GT(predicted, packets() / 50);
    printf("%lu of %lu were predicted\n", predicted, packets());
}

/* The table exceeds the CPU caches, and hash collisions displace many members. */
class PredictedFastPathLargeTable : public PredictedFastPath
{
  protected:
    PredictedFastPathLargeTable()
    {
        max_members = 60000;
        load_percent = 65;
    }
    void SetUp() override
    {
        PredictedFastPath::SetUp();
        ASSERT_TRUE(sl_view_exceeds_cache(view));
        for (uint32_t i = 0; i < 40000; i++)
            add(random() | 1, word(1, SL_ALIVE), 1000 + i);
    }
};

TEST_F(PredictedFastPathLargeTable, RepliesMatchFullPipeline)
{
    EXPECT_GT(compare_many(packets()), packets() / 50);
}

TEST_F(PredictedFastPath, BurstsMatchPerPacketProcessing)
{
    compare_bursts(packets() / 50);
}

TEST_F(PredictedFastPathLargeTable, BurstsMatchPerPacketProcessing)
{
    compare_bursts(packets() / 50);
}

TEST_F(PredictedFastPath, VlanRepliesMatchFullPipeline)
{
    prepare(7, 48);
    EXPECT_GT(compare_many(packets()), packets() / 50);
}
} // namespace
