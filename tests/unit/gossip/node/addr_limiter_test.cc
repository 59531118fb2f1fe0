// SPDX-License-Identifier: BSD-3-Clause
// Traffic to an address that has never replied is rate-limited, because it may belong to a third
// party.
#include "lib/gossip/node/addr_limiter.h"

#include <gtest/gtest.h>

#include "lib/modules/fastprobe/fast_neighbors.h"
#include "tests/unit/puppet.h"

namespace
{

constexpr int kVictim = 50;

sl_endpoint make_endpoint(uint32_t host, uint16_t port = 7947)
{
    const uint8_t ip[4] = {198, 18, (uint8_t)(host >> 8), (uint8_t)host};
    return sl_endpoint_v4(ip, port);
}

// Attempts a probe every 500 ms to an address claimed by `members` members. Returns the times, in
// seconds, of those allowed.
std::vector<uint64_t> probed_s(uint64_t members)
{
    sl_addr_limiter all = {};
    const sl_endpoint one = make_endpoint(1);
    std::vector<uint64_t> seconds;
    for (uint64_t ms = 0; ms < 40000; ms += 500) {
        const sl_endpoint to = make_endpoint(1, (uint16_t)(1 + ms));
        if (!sl_addr_limiter_admit_probe(&all, &to, 1 + ms % members, ms * kMs, SL_URGENCY_NONE))
            continue;
        EXPECT_TRUE(sl_addr_limiter_admit_ping(&all, &to, ms * kMs, true));
        seconds.push_back(ms / 1000);
    }
    sl_addr_limiter_reset(&all, &one);
    EXPECT_TRUE(sl_addr_limiter_admit_probe(&all, &one, 1, 39500 * kMs, SL_URGENCY_NONE));
    EXPECT_TRUE(sl_addr_limiter_admit_ping(&all, &one, 39500 * kMs, true));
    return seconds;
}

TEST(AddrLimiter, ProbesBackOffIfManyMembersShareAddress)
{
    EXPECT_EQ(probed_s(1).size(), 40u);
    EXPECT_EQ(probed_s(7), (std::vector<uint64_t>{0, 4, 20, 36}));
}

TEST(AddrLimiter, AllowsBurstOfThreeProbePingsThenOnePerSecond)
{
    sl_addr_limiter all = {};
    const sl_endpoint one = make_endpoint(1);
    std::vector<uint64_t> sent_ms;
    for (uint64_t ms = 0; ms < 2500; ms += 100) {
        if (sl_addr_limiter_admit_ping(&all, &one, ms * kMs, true))
            sent_ms.push_back(ms);
    }
    EXPECT_EQ(sent_ms, (std::vector<uint64_t>{0, 100, 200, 1000, 2000}));
    EXPECT_FALSE(sl_addr_limiter_admit_ping(&all, &one, 4 * kS, false)) << "needs a full bucket";
    EXPECT_TRUE(sl_addr_limiter_admit_ping(&all, &one, 5 * kS, false));
}

TEST(AddrLimiter, HashCollisionsDoNotResetLimit)
{
    sl_addr_limiter all = {};
    const sl_endpoint one = make_endpoint(0);
    for (int i = 0; i < 2; i++)
        EXPECT_TRUE(sl_addr_limiter_admit_ping(&all, &one, 0, true));
    for (uint32_t host = 1; host < 20 * SL_ADDR_LIMITER_ENTRIES; host++) {
        const sl_endpoint other = make_endpoint(host);
        sl_addr_limiter_admit_probe(&all, &other, host, kMs, SL_URGENCY_FINAL);
        sl_addr_limiter_admit_ping(&all, &other, kMs, true);
        sl_addr_limiter_reset(&all, &other);
    }
    EXPECT_FALSE(sl_addr_limiter_admit_ping(&all, &one, 2 * kMs, true));
}

TEST(AddrLimiter, AllowsOneSyncPerAddress)
{
    sl_addr_limiter all = {};
    const sl_endpoint one = make_endpoint(1), other = make_endpoint(2);
    EXPECT_TRUE(sl_addr_limiter_admit_sync(&all, &one));
    EXPECT_FALSE(sl_addr_limiter_admit_sync(&all, &one));
    EXPECT_TRUE(sl_addr_limiter_admit_sync(&all, &other));
}

// Checks every frame to the victim's address, and counts it.
void expect_bare_pings(Cluster &cluster, int *count)
{
    cluster.tap = [&cluster, count,
                   full_ns = std::map<int, uint64_t>()](const ClusterPacket &packet) mutable {
        const sl_endpoint victim = Cluster::address_of(kVictim);
        if (!sl_endpoint_equal(&packet.to, &victim))
            return;
        EXPECT_EQ(packet.bytes[SL_HEADER_TYPE_AT], SL_FRAME_PING);
        EXPECT_EQ(packet.bytes.size(), SL_HEADER_BYTES + SL_PROBE_BODY_BYTES);
        uint64_t &bucket_full_ns = full_ns[packet.from.ip[15]];
        bucket_full_ns = std::max(bucket_full_ns, cluster.now()) + kS;
        EXPECT_LE(bucket_full_ns - cluster.now(), 3 * kS);
        ++*count;
    };
}

// The attacker pays for the fake claims only once, so probing them must not amplify.
TEST(AddrLimiter, ManyFakeMembersCannotFloodVictim)
{
    Cluster cluster;
    form(cluster, 3);
    Puppet adversary(cluster, 9, "liar");
    int count = 0;
    expect_bare_pings(cluster, &count);
    for (int i = 0; i < 40; i++)
        adversary.gossip(cluster.node(1 + i % 3),
                         {adversary.alive("m" + std::to_string(i), adversary.word, kVictim)});
    cluster.run(15 * kS);
    EXPECT_GT(count, 0);
    EXPECT_LT(count, 3 * (3 + 12));
    cluster.run(60 * kS);
    EXPECT_LT(count, 180) << "the token buckets alone would allow 234";
}

// Otherwise anti-entropy could not make two views converge.
TEST(AddrLimiter, UrgentProbesBypassBackoff)
{
    sl_addr_limiter all = {};
    const sl_endpoint one = make_endpoint(1);
    EXPECT_TRUE(sl_addr_limiter_admit_probe(&all, &one, 1, 0, SL_URGENCY_NONE));
    EXPECT_FALSE(sl_addr_limiter_admit_probe(&all, &one, 2, kS, SL_URGENCY_NONE));
    EXPECT_TRUE(sl_addr_limiter_admit_probe(&all, &one, 2, kS, SL_URGENCY_REPORTED_DEAD));
    EXPECT_TRUE(sl_addr_limiter_admit_ping(&all, &one, kS, true));
    EXPECT_FALSE(sl_addr_limiter_admit_probe(&all, &one, 3, kS, SL_URGENCY_FINAL));
    EXPECT_TRUE(sl_addr_limiter_admit_probe(&all, &one, 3, 2 * kS, SL_URGENCY_FINAL));
}

// The member is a fast-probe neighbor of every node and keeps refuting, while an adversary sends
// PING_REQs for it.
TEST(AddrLimiter, AllPingTypesShareOneLimit)
{
    sl_fastprobe_config fastprobe = {};
    fastprobe.interval_ns = 50 * kMs;
    fastprobe.multiplier = 3;
    fastprobe.same_zone = 1;
    Cluster cluster;
    cluster.configure = [&](sl_config &c) {
        c.fastprobe = &fastprobe;
        c.bandwidth_limit = c.join_bandwidth_limit = 1000000;
    };
    form(cluster, 5);
    Puppet adversary(cluster, 9, "liar");
    adversary.acks = adversary.nacks = true;
    adversary.introduce(cluster.node(1));
    int count = 0;
    expect_bare_pings(cluster, &count);
    for (uint32_t i = 0; i < 100; i++) {
        ClusterNode &node = cluster.node(1 + (int)i % 5);
        adversary.gossip(node, {adversary.alive("m", sl_word(1000, i / 20, SL_ALIVE), kVictim)});
        adversary.probe_frame(node, SL_FRAME_PING_REQ, i,
                              {adversary.id_of("m"), adversary.id_of("liar"), 0});
        cluster.run(100 * kMs);
    }
    EXPECT_GT(count, 5 * 5);
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "m", SL_DEAD); }, 10 * kS));
}

// Returns the total number of events of this type when n6 cannot reach n2, n3 or n4.
size_t count_events_with_partition(uint32_t helpers, sl_event_type type)
{
    Cluster cluster;
    cluster.configure = [=](sl_config &c) { c.probe_helpers = helpers; };
    cluster.reachable = [](int from, int to) {
        return std::max(from, to) != 6 || std::min(from, to) == 1 || std::min(from, to) == 5;
    };
    form(cluster, 5);
    cluster.run(2 * kS);
    cluster.start(6, {1});
    cluster.run(30 * kS);
    size_t count = 0;
    for (auto &[number, node] : cluster.nodes)
        count += node->count_events(type);
    return count;
}

// This is why unvalidated addresses are also probed indirectly.
TEST(AddrLimiter, HelpersPreventSuspicionOfPartitionedMember)
{
    EXPECT_EQ(count_events_with_partition(4, SL_EVENT_MEMBER_SUSPECT), 0u);
    EXPECT_GT(count_events_with_partition(0, SL_EVENT_MEMBER_SUSPECT), 10u);
}

TEST(AddrLimiter, TwoLostPingsCauseNoSuspicion)
{
    Cluster cluster;
    form(cluster, 1);
    Puppet member(cluster, kVictim, "m");
    member.introduce(cluster.node(1));
    ASSERT_TRUE(cluster.run_until([&] { return member.received.size() == 2; }, 5 * kS));
    member.acks = true;
    cluster.run(5 * kS);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_SUSPECT), 0u);
}

// ---- members that share no address family with a node ----

sl_endpoint v6_of(int number)
{
    const uint8_t ip[16] = {0xfd, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, (uint8_t)number};
    return sl_endpoint_v6(ip, SL_UDP_PORT);
}

void claim_only_v6(Puppet &member, ClusterNode &to)
{
    sl_identity identity = {};
    identity.v6 = v6_of(member.number);
    identity.name = member.name.data();
    identity.name_bytes = (uint8_t)member.name.size();
    identity.zone = "";
    std::vector<uint8_t> claim(SL_RECORD_ALIVE_BYTES_MAX);
    claim.resize(sl_record_write_alive(claim.data(), (uint32_t)claim.size(),
                                       member.id_of(member.name), member.word, &identity));
    member.gossip(to, {claim});
}

TEST(DualStackPeers, MemberOfOtherIpFamilyIsDeclaredDeadWithoutDualStackHelper)
{
    Cluster cluster;
    cluster.configure = [](sl_config &c) { c.max_members = 3000; };
    form(cluster, 4);
    Puppet six(cluster, 9, "six");
    claim_only_v6(six, cluster.node(1));
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "six", SL_DEAD); }, 5 * kS));
}

TEST(DualStackPeers, MemberOfOtherIpFamilyIsProbedThroughDualStackHelper)
{
    Cluster cluster;
    cluster.configure = [](sl_config &c) {
        c.max_members = 3000;
        if (strcmp(c.name, "n2") == 0)
            c.v6 = v6_of(2);
    };
    form(cluster, 4);
    Puppet six(cluster, 9, "six");
    six.endpoint = v6_of(9);
    six.acks = true;
    claim_only_v6(six, cluster.node(2));
    cluster.run(10 * kS);
    EXPECT_TRUE(all_peers_see(cluster, "six", SL_ALIVE));
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_SUSPECT), 0u);

    // n1 probes through the dual-stack peer before it acts on an unconfirmed suspicion.
    six.gossip(cluster.node(1), {six.accusation("six", sl_word(1000, 0, SL_SUSPECT), "n3")});
    cluster.run(10 * kS);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_DEAD), 0u);

    six.acks = false;
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "six", SL_DEAD); }, 10 * kS));
}

} // namespace
