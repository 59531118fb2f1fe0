// SPDX-License-Identifier: BSD-3-Clause
// Correctness and cost of anti-entropy between two member views.
#include "tests/unit/gossip/sync/sync_pair.h"
#include "tests/unit/puppet.h"

#include "lib/store/view/view_private.h"

namespace
{

TEST(Sync, TenDifferencesAmongTenThousandCostFourKilobytesAndThreeRoundTrips)
{
    for (int here : {0, 5, 10}) {
        Pair pair;
        pair.preload_both(0, 9990);
        for (int i = 0; i < 10; i++)
            pair.preload(i < here ? 1 : 2, 10000 + i);
        ASSERT_TRUE(pair.sync());
        EXPECT_LE(pair.bytes, 4000u);
        EXPECT_LE(pair.requests, 3u);
        EXPECT_LE(pair.frames, 6u);
    }
}

TEST(Sync, CostIsProportionalToDifference)
{
    for (int d : {1, 10, 100, 1000}) {
        Pair pair;
        pair.preload_both(0, 10000 - d);
        for (int i = 0; i < d; i++)
            pair.preload(1 + i % 2, 10000 + i);
        ASSERT_TRUE(pair.sync()) << d;
        RecordProperty("bytes_" + std::to_string(d), std::to_string(pair.bytes));
        // The initial exchange, plus a record, digests and header overhead per difference.
        EXPECT_LE(pair.bytes, 1600 + (uint64_t)d * (pair.record_bytes + 180)) << d;
    }
}

TEST(Sync, EmptyViewSyncsWithLittleOverhead)
{
    Pair pair;
    for (int i = 0; i < 10000; i++)
        pair.preload(2, i);
    ASSERT_TRUE(pair.sync());
    EXPECT_LE(pair.bytes, 10000 * pair.record_bytes * 3 / 2);
}

TEST(Sync, DisjointViewsSyncWithLittleOverhead)
{
    Pair pair;
    for (int i = 0; i < 4000; i++)
        pair.preload(1 + i % 2, i);
    ASSERT_TRUE(pair.sync());
    EXPECT_LE(pair.bytes, 4000 * pair.record_bytes * 2);
}

TEST(Sync, EqualViewsCostOneRoundTrip)
{
    Pair pair;
    pair.preload_both(0, 2000);
    ASSERT_TRUE(pair.sync());
    pair.cluster.run(1 * kS);
    EXPECT_LE(pair.frames, 2u);
}

TEST(Sync, SmallViewsSyncWithinOneKilobyte)
{
    Pair pair(64);
    pair.preload_both(0, 10);
    for (int i = 10; i < 14; i++)
        pair.preload(1 + i % 2, i);
    ASSERT_TRUE(pair.sync());
    EXPECT_LE(pair.bytes, 1000u);
}

// Such a peer limits every reply to the size of its request, and a WANT is smaller than a record.
TEST(Sync, MemberIsFetchedFromPeerThatHasNotValidatedThisNode)
{
    for (int members : {10, 200, 5000}) {
        Pair pair;
        pair.preload_both(0, members);
        pair.preload(2, members);
        ClusterNode &node = pair.cluster.node(1);
        sl_view *peer_view = pair.cluster.node(2).engine->view;
        const uint32_t slot = sl_view_find(peer_view, node.id_of("n1"), nullptr);
        peer_view->validated[slot / 64] &= ~(1ull << slot % 64);
        node.engine->validated_ns = UINT64_MAX;
        EXPECT_TRUE(pair.sync()) << members;
        EXPECT_EQ(node.stats().syncs_started, 1u) << members;
    }
}

TEST(Sync, LeavePropagatesInBothDirections)
{
    for (int knows : {1, 2}) {
        Pair pair;
        pair.preload_both(0, 1000);
        pair.preload(knows, 5000, sl_word(1000000, 0, SL_LEFT));
        pair.preload(3 - knows, 5000);
        EXPECT_TRUE(pair.sync()) << knows;
    }
}

// The side that missed the death also missed a refutation before it, so hashes alone do not show
// that both mean the same member.
TEST(Sync, LeaveOfLaterGenerationPropagatesInBothDirections)
{
    for (int knows : {1, 2}) {
        Pair pair;
        pair.preload_both(0, 1000);
        pair.preload(knows, 5000, sl_word(2000000, 0, SL_LEFT));
        pair.preload(3 - knows, 5000, sl_word(1000000, 0, SL_ALIVE));
        EXPECT_TRUE(pair.sync()) << knows;
    }
}

TEST(Sync, NewerIncarnationPropagatesInBothDirections)
{
    for (int knows : {1, 2}) {
        Pair pair;
        pair.preload_both(0, 1000);
        pair.preload(knows, 5000, sl_word(1000000, 3, SL_ALIVE));
        pair.preload(3 - knows, 5000, sl_word(1000000, 0, SL_ALIVE));
        EXPECT_TRUE(pair.sync()) << knows;
    }
}

TEST(Sync, SuspectIsSentToPeerOnlyIfItsAddressIsValidated)
{
    for (int knows : {1, 2}) {
        for (bool is_validated : {false, true}) {
            Pair pair;
            pair.preload_both(0, 1000);
            ClusterNode &holder = pair.cluster.node(knows);
            Puppet m(pair.cluster, 50, "m");
            m.introduce(holder);
            m.gossip(holder, {m.accusation("m", sl_word_with_status(m.word, SL_SUSPECT), "x")});
            ASSERT_EQ(holder.status_of("m"), SL_SUSPECT);
            if (is_validated)
                sl_view_mark_validated(holder.engine->view,
                                       sl_view_find(holder.engine->view, m.id_of("m"), nullptr));
            sl_sync_start(pair.cluster.node(1).engine, &pair.cluster.node(2).endpoint, SL_SLOT_NONE,
                          false);
            pair.cluster.node(1).step(nullptr);
            pair.cluster.run(kS);
            EXPECT_EQ(pair.cluster.node(3 - knows).word_of("m") != 0, is_validated) << knows;
        }
    }
}

TEST(Sync, OmittingUnvalidatedSuspectDoesNotBlockSyncOfOtherMembers)
{
    for (int knows : {1, 2}) {
        Pair pair;
        for (int i = 0; i < 40; i++)
            pair.preload(knows, i);
        ClusterNode &holder = pair.cluster.node(knows);
        Puppet m(pair.cluster, 50, "m");
        m.introduce(holder);
        m.gossip(holder, {m.accusation("m", sl_word_with_status(m.word, SL_SUSPECT), "x")});
        sl_sync_start(pair.cluster.node(1).engine, &pair.cluster.node(2).endpoint, SL_SLOT_NONE,
                      false);
        pair.cluster.node(1).step(nullptr);
        pair.cluster.run(kS);
        EXPECT_EQ(sl_view_summary(pair.cluster.node(3 - knows).engine->view)->live_count, 42u)
            << knows;
    }
}

TEST(Sync, UnvalidatedMemberIsOmittedFromSyncOnlyWhileSuspect)
{
    Pair pair;
    Puppet m(pair.cluster, 50, "m");
    m.introduce(pair.cluster.node(1));
    const sl_view *view = pair.cluster.node(1).engine->view;
    const sl_store *store = sl_view_get_store(view);
    for (sl_status status : {SL_ALIVE, SL_SUSPECT, SL_DEAD, SL_LEFT}) {
        struct sl_item item{};
        item.slot = sl_view_find(view, m.id_of("m"), nullptr);
        item.word = sl_word_with_status(m.word, status);
        EXPECT_EQ(store->config.kind->is_withheld(store, &item), status == SL_SUSPECT) << status;
    }
}

// An adversary can give one node thousands of fake suspects.
TEST(Sync, UnvalidatedSuspectsAreSyncedIfThereAreTooManyToProbe)
{
    for (int count : {256, 257}) {
        Pair pair;
        ClusterNode &holder = pair.cluster.node(1);
        Puppet adversary(pair.cluster, 50, "m");
        adversary.introduce(holder);
        const uint64_t suspect = sl_word_with_status(adversary.word, SL_SUSPECT);
        for (int i = 1; i < count; i++) {
            pair.preload(1, i, adversary.word);
            adversary.gossip(holder,
                             {adversary.accusation("member-" + std::to_string(i), suspect, "x")});
        }
        adversary.gossip(holder, {adversary.accusation("m", suspect, "x")});
        ASSERT_EQ(sl_view_summary(holder.engine->view)->count_by_status[SL_SUSPECT],
                  (uint32_t)count);
        sl_sync_start(holder.engine, &pair.cluster.node(2).endpoint, SL_SLOT_NONE, false);
        holder.step(nullptr);
        pair.cluster.run(kS);
        EXPECT_EQ(pair.cluster.node(2).word_of("m") != 0, count > 256) << count;
    }
}

// A death learned by sync is not trusted until this node has probed the member.
TEST(Sync, DeathLearnedBySyncIsVerifiedByProbe)
{
    for (int knows : {1, 2}) {
        Pair pair;
        pair.preload_both(0, 1000);
        pair.preload(knows, 5000, sl_word(1000000, 0, SL_DEAD));
        pair.preload(3 - knows, 5000);
        ClusterNode &other = pair.cluster.node(3 - knows);
        other.engine->config.repair_delay_ns = 2; // as if no peer had matched its view recently
        uint64_t before = other.stats().probes;
        sl_sync_start(pair.cluster.node(1).engine, &pair.cluster.node(2).endpoint, SL_SLOT_NONE,
                      false);
        pair.cluster.node(1).step(nullptr);
        EXPECT_TRUE(pair.cluster.run_until([&] { return other.stats().probes > before; }, 1 * kS))
            << knows;
    }
}

// After a partition heals, thousands of nodes learn of the same death at once, so only a few may
// probe. If only this node missed the death, or only the sender has it, this node must probe.
TEST(Sync, OnlyFewNodesProbeMemberWhoseDeathManyMissed)
{
    for (int others : {0, 1, 2, 3}) {
        bool one_agrees = (others & 1) != 0, one_differs = (others & 2) != 0;
        Pair pair;
        ClusterNode &n = pair.cluster.node(1);
        n.engine->config.repair_delay_ns = 4 * kS;
        pair.cluster.run(60 * kS);
        pair.preload_both(0, 1000);
        for (int i = 2000; i < 2050; i++) {
            pair.preload(1, i);
            pair.preload(2, i, sl_word(1000000, 0, SL_DEAD));
        }
        n.engine->member->settle.agreed_ns = one_agrees ? pair.cluster.now() : 0;
        n.engine->member->settle.differed_ns = one_differs ? pair.cluster.now() : 0;
        uint64_t before = n.stats().probes;
        sl_sync_start(n.engine, &pair.cluster.node(2).endpoint, SL_SLOT_NONE, false);
        n.step(nullptr);
        pair.cluster.run(kS);
        uint64_t probes = n.stats().probes - before;
        if (one_agrees && one_differs)
            EXPECT_LE(probes, 5u);
        else
            EXPECT_GE(probes, 50u) << others;
    }
}

TEST(Sync, WorksAtMinimumAndMaximumFrameSize)
{
    for (uint32_t frame_bytes : {(uint32_t)SL_FRAME_BYTES_MIN, (uint32_t)SL_FRAME_BYTES_MAX}) {
        Pair pair(2048, frame_bytes);
        pair.preload_both(0, 1000);
        for (int i = 1000; i < 1100; i++)
            pair.preload(1 + i % 2, i);
        EXPECT_TRUE(pair.sync()) << frame_bytes;
    }
}

// A node does not reconnect to a seed that it knows as a member.
TEST(Sync, JoiningNodeLearnsMemberIdOfEverySeed)
{
    Cluster cluster("lan");
    form(cluster, 8);
    ClusterNode &joiner = cluster.start(20, {1, 2, 3, 4, 5, 6, 7, 8});
    cluster.run(3 * kS);
    for (uint32_t i = 0; i < 8; i++)
        EXPECT_NE(joiner.engine->sync->contacts.all[i].id, 0u) << i;
}

// A join completes only when the joiner's view matches that of its peers.
TEST(Sync, JoinCompletesOnlyWithFullView)
{
    Cluster cluster("lan", 3);
    cluster.loss_percent = 5;
    form(cluster, 100);
    cluster.start(200, {1, 2, 3});
    ASSERT_TRUE(cluster.run_until(
        [&] { return cluster.node(200).stats().phase == SL_PHASE_MEMBER; }, 10 * kS));
    EXPECT_EQ(cluster.node(200).live_count(), 101u);
}

} // namespace
