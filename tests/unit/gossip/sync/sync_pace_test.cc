// SPDX-License-Identifier: BSD-3-Clause
// Sync sessions pace themselves, because thousands may start at once and a receiver cannot throttle
// them.
#include "tests/unit/gossip/sync/sync_pair.h"

extern "C" {
#include "lib/gossip/sync/sync_private.h"
#include "lib/wire/input.h"
}

namespace
{

uint32_t active_pulls(const sl_engine *e)
{
    uint32_t count = 0;
    for (const sl_exchange &pull :
         *(sl_exchange(*)[SL_EXCHANGES_MIN])sl_sync_get_run(e, SL_STORE_MEMBERS)->pulls)
        count += pull.kind != SL_EXCHANGE_FREE;
    return count;
}

// Node 1 knows none of node 2's members and pulls all of them.
struct Walk : Pair {
    const sl_engine *e = cluster.node(1).engine;
    std::vector<uint32_t> request_bytes; // frame lengths of node 1's requests

    explicit Walk(int members)
    {
        for (int i = 0; i < members; i++)
            preload(2, i);
        cluster.tap = [this](const ClusterPacket &p) {
            if (p.bytes[1] == SL_FRAME_SYNC_REQUEST && p.from.ip[15] == 1)
                request_bytes.push_back((uint32_t)p.bytes.size());
        };
    }

    void start_sync(bool joining)
    {
        sl_sync_start(cluster.node(1).engine, &cluster.node(2).endpoint, SL_SLOT_NONE, joining);
        cluster.node(1).step(nullptr);
    }
};

TEST(SyncPace, RequestWindowStartsAtOneAndGrowsWithEachReply)
{
    Walk walk(4000);
    walk.start_sync(true);
    EXPECT_EQ(active_pulls(walk.e), 1u);
    uint32_t replies = 0, max_active = 0;
    walk.cluster.tap = [&](const ClusterPacket &p) {
        replies += p.bytes[1] == SL_FRAME_SYNC && p.from.ip[15] == 2;
        EXPECT_LE(active_pulls(walk.e), 1 + replies);
        max_active = std::max(max_active, active_pulls(walk.e));
    };
    walk.cluster.run(1 * kS);
    EXPECT_EQ(max_active, (uint32_t)SL_EXCHANGES_MIN);
}

TEST(SyncPace, OnlySolicitedRepliesAreChargedToSyncBudget)
{
    Walk walk(4000);
    walk.start_sync(true);
    sl_engine *e = walk.cluster.node(1).engine;
    ASSERT_TRUE(sl_budget_allows_member_sync(e, 1));
    sl_input reply = {};
    reply.uncharged_bytes = sl_budget_current_limit(e);
    reply.header.probe = sl_sync_get_run(e, SL_STORE_MEMBERS)->pulls[0].number + SL_EXCHANGES_MIN;
    sl_sync_handle_reply(e, &reply);
    EXPECT_TRUE(sl_budget_allows_member_sync(e, 1)) << "unsolicited replies are not charged";
    reply.header.probe = sl_sync_get_run(e, SL_STORE_MEMBERS)->pulls[0].number;
    sl_sync_handle_reply(e, &reply);
    EXPECT_FALSE(sl_budget_allows_member_sync(e, 1));
}

TEST(SyncPace, RequestsBackOffWithoutReplies)
{
    Walk walk(4000);
    walk.start_sync(true);
    ASSERT_TRUE(walk.cluster.run_until(
        [&] { return sl_sync_get_run(walk.e, SL_STORE_MEMBERS)->window == SL_EXCHANGES_MIN; },
        1 * kS));
    walk.cluster.reachable = [](int, int) { return false; };
    walk.request_bytes.clear();
    walk.cluster.run(1 * kS);
    EXPECT_EQ(sl_sync_get_run(walk.e, SL_STORE_MEMBERS)->window, 1u);
    size_t first = walk.request_bytes.size();
    walk.cluster.run(3 * kS);
    EXPECT_LE(walk.request_bytes.size() - first, first * 3 / 2) << "in three times the time";
}

TEST(SyncPace, LastIdRangeOfFullSyncIsRetriedQuickly)
{
    Walk walk(4000);
    walk.start_sync(true);
    sl_engine *e = walk.cluster.node(1).engine;
    ASSERT_TRUE(walk.cluster.run_until(
        [&] { return sl_sync_get_run(e, SL_STORE_MEMBERS)->window == SL_EXCHANGES_MIN; }, 1 * kS));
    walk.cluster.reachable = [](int, int) { return false; };
    walk.cluster.run(10 * kMs); // frames in flight have arrived
    sl_sync_get_run(e, SL_STORE_MEMBERS)->walk.active = false;
    sl_exchange *last = &sl_sync_get_run(e, SL_STORE_MEMBERS)->pulls[0];
    for (sl_exchange &pull :
         *(sl_exchange(*)[SL_EXCHANGES_MIN])sl_sync_get_run(e, SL_STORE_MEMBERS)->pulls) {
        if (&pull != last)
            sl_sync_release_exchange(e, &pull);
    }
    ASSERT_EQ(last->kind, SL_EXCHANGE_WALK);
    uint32_t waits = 0;
    for (int i = 0; i < 60000 && last->kind == SL_EXCHANGE_WALK && last->failures < 5; i++) {
        walk.cluster.run(kMs);
        if (!last->is_send_pending)
            continue;
        ASSERT_LE(last->timer.deadline_ns,
                  walk.cluster.now() +
                      2 * sl_sync_timeout_ns(e, sl_sync_get_run(e, SL_STORE_MEMBERS)));
        waits++;
    }
    EXPECT_GE(waits, 4u);
}

TEST(SyncPace, FullSyncCoversIdSpaceContiguously)
{
    Walk walk(4000);
    std::map<uint64_t, uint64_t> covered; // ID range of each reply: first to last
    walk.cluster.tap = [&](const ClusterPacket &p) {
        sl_sync_body body;
        if (p.bytes[1] != SL_FRAME_SYNC || p.from.ip[15] != 2)
            return;
        sl_sync_body_read(p.bytes.data(), &body);
        if (body.last_id - body.first_id != UINT64_MAX) // a full range is a comparison
            covered[body.first_id] = body.last_id;
    };
    walk.start_sync(false);
    ASSERT_TRUE(walk.cluster.run_until(
        [&] { return !sl_sync_get_run(walk.e, SL_STORE_MEMBERS)->active; }, 20 * kS));
    ASSERT_GT(covered.size(), 100u);
    uint64_t next_id = 0;
    for (const auto &range : covered) {
        ASSERT_EQ(range.first, next_id);
        next_id = range.second + 1;
    }
    EXPECT_EQ(next_id, 0u) << "up to the last id of all";
}

TEST(SyncPace, LargeRepliesResetPmtuLossCount)
{
    Walk walk(4000);
    sl_engine *e = walk.cluster.node(1).engine;
    uint32_t zone = sl_pmtu_zone_index(e, SL_SLOT_NONE);
    for (int i = 0; i < 6; i++) { // enough losses to reduce the PMTU if consecutive
        if (i == 3) {
            walk.start_sync(false);
            ASSERT_TRUE(walk.cluster.run_until(
                [&] { return !sl_sync_get_run(e, SL_STORE_MEMBERS)->active; }, 20 * kS));
        }
        sl_pmtu_record_large_loss(e, zone);
    }
    EXPECT_EQ(sl_pmtu_bytes(e, zone), e->config.frame_bytes);
}

TEST(SyncPace, UnansweredRequestsShrinkToMinimumFrame)
{
    Walk walk(100);
    walk.cluster.reachable = [](int, int) { return false; };
    walk.start_sync(false);
    walk.cluster.run(5 * kS);
    ASSERT_GT(walk.request_bytes.size(), 2u);
    EXPECT_EQ(walk.request_bytes.back(), (uint32_t)SL_FRAME_BYTES_MIN);
}

TEST(SyncPace, JoiningNodePadsSyncRequestsToMinimumFrameSize)
{
    Walk walk(4000);
    walk.start_sync(true);
    walk.cluster.run(1 * kS);
    ASSERT_GT(walk.request_bytes.size(), 100u);
    for (uint32_t bytes : walk.request_bytes)
        EXPECT_GE(bytes, (uint32_t)SL_FRAME_BYTES_MIN);
}

TEST(SyncPace, UnresponsivePeerIsReplaced)
{
    Cluster cluster("lan");
    form(cluster, 5);
    cluster.reachable = [](int from, int to) { return from != 2 && to != 2; };
    uint32_t others = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        others += p.bytes[1] == SL_FRAME_SYNC_REQUEST && p.from.ip[15] == 1 && p.to.ip[15] != 2;
    };
    sl_sync_start(cluster.node(1).engine, &cluster.node(2).endpoint, SL_SLOT_NONE, false);
    cluster.node(1).step(nullptr);
    EXPECT_TRUE(cluster.run_until([&] { return others > 0; }, 10 * kS));
}

TEST(SyncPace, ProbesOfReportedDeathsRespectBandwidthLimit)
{
    Pair pair;
    for (int i = 0; i < 500; i++) {
        pair.preload(1, i);
        pair.preload(2, i, sl_word(1000000, 0, SL_DEAD));
    }
    sl_engine *e = pair.cluster.node(1).engine;
    e->config.bandwidth_limit = e->config.join_bandwidth_limit = 50000;
    uint64_t before = pair.cluster.node(1).stats().probes;
    sl_sync_start(e, &pair.cluster.node(2).endpoint, SL_SLOT_NONE, false);
    pair.cluster.node(1).step(nullptr);
    pair.cluster.run(1 * kS);
    uint64_t checks = pair.cluster.node(1).stats().probes - before;
    EXPECT_GT(checks, 0u);
    EXPECT_LE(checks, 25000u / SL_RUMOR_BLOCK_BYTES) << "each answer may carry a block of rumors";
}

constexpr uint64_t kRepairDelay = 4 * kS;

// Returns the time from the first mismatching view hash until a session starts.
uint64_t repair_delay_ns(uint16_t unsettled)
{
    Pair pair;
    ClusterNode &n = pair.cluster.node(1);
    sl_engine *e = n.engine;
    EXPECT_TRUE(pair.cluster.run_until([&] { return e->phase == SL_PHASE_MEMBER; }, 20 * kS));
    pair.cluster.run(20 * kS); // nothing is unsettled any more
    EXPECT_EQ(sl_view_summary(e->view)->unsettled, 0u);
    e->config.repair_delay_ns = kRepairDelay;
    sl_input input = {};
    input.header.type = SL_FRAME_GOSSIP;
    input.header.sender_id = n.id_of("n2");
    input.header.view_hash = pair.hash(1) + 1;
    input.header.unsettled = unsettled;
    input.from = pair.cluster.node(2).endpoint;
    uint64_t before = n.stats().syncs_started, began_ns = pair.cluster.now();
    while (n.stats().syncs_started == before && pair.cluster.now() - began_ns < 30 * kS) {
        n.step(&input);
        pair.cluster.run(100 * kMs);
    }
    return pair.cluster.now() - began_ns;
}

void expect_about(uint64_t delay_ns, uint64_t expected_ns)
{
    EXPECT_GE(delay_ns, expected_ns * 7 / 8);
    EXPECT_LE(delay_ns, expected_ns * 9 / 8 + 200 * kMs);
}

// Rumors that are still spreading will settle most differences.
TEST(SyncPace, AntiEntropyWaitsTwiceAsLongUnderChurn)
{
    expect_about(repair_delay_ns(0), kRepairDelay);
    expect_about(repair_delay_ns(1), 2 * kRepairDelay);
}

TEST(SyncPace, ReplyFromEarlierSessionIsIgnored)
{
    Walk walk(100);
    walk.cluster.reachable = [](int, int) { return false; };
    walk.start_sync(false);
    const sl_exchange &pull = sl_sync_get_run(walk.e, SL_STORE_MEMBERS)->pulls[0];
    ASSERT_NE(pull.kind, SL_EXCHANGE_FREE);
    sl_input late = {};
    late.header.type = SL_FRAME_SYNC;
    late.header.sender_id = walk.cluster.node(1).id_of("n2");
    late.header.probe = pull.number;
    late.from = walk.cluster.node(2).endpoint;
    late.body.sync = {pull.first_id,
                      pull.last_id,
                      sl_sync_get_run(walk.e, SL_STORE_MEMBERS)->salt + 2,
                      101,
                      0,
                      0};
    uint64_t due_ns = pull.timer.deadline_ns;
    walk.cluster.node(1).step(&late);
    EXPECT_EQ(sl_sync_get_run(walk.e, SL_STORE_MEMBERS)->window, 1u);
    EXPECT_EQ(pull.timer.deadline_ns, due_ns);
    late.body.sync.salt = sl_sync_get_run(walk.e, SL_STORE_MEMBERS)->salt;
    walk.cluster.node(1).step(&late);
    EXPECT_GT(sl_sync_get_run(walk.e, SL_STORE_MEMBERS)->window, 1u)
        << "a reply from the current session is accepted";
}

} // namespace
