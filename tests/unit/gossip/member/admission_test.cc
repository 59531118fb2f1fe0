// SPDX-License-Identifier: BSD-3-Clause
// Fake members must not lock out real ones. Provisional members can fill only part of the table,
// and unresponsive ones are evicted.
#include <deque>

#include "lib/gossip/member/admission.h"
#include "tests/unit/gossip/sync/sync_pair.h"
#include "tests/unit/puppet.h"

namespace
{

constexpr uint32_t kMembers = 64;
constexpr uint32_t kShare = kMembers * SL_UNVALIDATED_SHARE / 8;
constexpr uint32_t kMemberShare = kMembers * SL_PROVISIONAL_SHARE / 8;

class Admission : public ::testing::Test
{
  protected:
    Admission()
    {
        cluster.configure = [this](sl_config &c) {
            c.max_members = max_members;
            c.member_record_bytes = member_record_bytes;
            c.suspicion_min_ns = c.suspicion_max_ns = 600 * kS; // nobody is declared dead
        };
    }

    ClusterNode &start()
    {
        node = &cluster.start(1, {});
        return *node;
    }

    static std::string name_of(int i)
    {
        return "made-up-" + std::to_string(i);
    }

    void gossip_fake_members(Puppet &sender, int first, int count, const std::string &zone = "")
    {
        for (int i = first; i < first + count; i++)
            sender.gossip(*node, {sender.alive(name_of(i), sender.word, 1000 + i, zone)});
    }

    // Repeats the joiner's claim until the node admits it. Returns false on timeout.
    bool join_until_admitted(Puppet &joiner, uint64_t within_ns)
    {
        return cluster.run_until(
            [&] {
                joiner.introduce(*node);
                return node->word_of(joiner.name) != 0;
            },
            within_ns);
    }

    uint64_t refused()
    {
        return sl_engine_counters(node->engine)->drops[SL_DROP_PROVISIONAL_LIMIT];
    }

    uint32_t max_members = kMembers, member_record_bytes = 0;
    Cluster cluster;
    ClusterNode *node = nullptr;
    Puppet stranger{cluster, 9, "stranger"};
    Puppet joiner{cluster, 8, "joiner"};
};

TEST_F(Admission, UnvalidatedSenderFillsLimitedShareOfTable)
{
    start();
    gossip_fake_members(stranger, 0, 200);
    EXPECT_EQ(node->live_count(), 1 + kShare);
    EXPECT_EQ(refused(), 200 - kShare);
    EXPECT_EQ(node->count_events(SL_EVENT_MEMBER_LIMIT), 0u);
    joiner.introduce(*node);
    EXPECT_NE(node->word_of("joiner"), 0u);
}

TEST_F(Admission, AdmitsAtMostQuarterOfTablePerSecond)
{
    max_members = 8192;
    start();
    gossip_fake_members(stranger, 0, 3000);
    EXPECT_EQ(node->live_count(), 1 + max_members / SL_NEWCOMERS_SHARE);
    EXPECT_EQ(sl_engine_counters(node->engine)->drops[SL_DROP_JOIN_RATE_LIMIT],
              3000 - max_members / SL_NEWCOMERS_SHARE);
    joiner.introduce(*node);
    EXPECT_NE(node->word_of("joiner"), 0u);
    cluster.run(2 * kS);
    gossip_fake_members(stranger, 3000, 500);
    EXPECT_GT(node->live_count(), 2 + max_members / SL_NEWCOMERS_SHARE);
}

TEST_F(Admission, MembersFromUnsolicitedSyncAreProvisional)
{
    start();
    for (int i = 0; i < 200; i++)
        stranger.sync(*node, 77, {stranger.alive(name_of(i), stranger.word, 1000 + i)});
    EXPECT_EQ(node->live_count(), 1 + kShare);
}

TEST_F(Admission, SmallTableStillAdmitsAFewProvisionalMembers)
{
    max_members = SL_PROVISIONAL_LIMIT_MIN + 4;
    start();
    gossip_fake_members(stranger, 0, 200);
    EXPECT_EQ(node->live_count(), 1u + SL_PROVISIONAL_LIMIT_MIN);
}

TEST_F(Admission, UnvalidatedSenderCanFillOnlyPartOfMemberRecordPool)
{
    member_record_bytes = 64 - 18; // space for the tag info field is added to this
    start();
    std::string zone(SL_ZONE_BYTES_MAX, 'x');
    gossip_fake_members(stranger, 0, 80, zone);
    EXPECT_LE(node->live_count() - 1, kShare * 32 / (24 + SL_ZONE_BYTES_MAX));
    EXPECT_GT(refused(), 50u);
    joiner.introduce(*node);
    EXPECT_NE(node->word_of("joiner"), 0u);
}

TEST_F(Admission, ValidatedSenderHasLargerButLimitedShare)
{
    stranger.acks = true;
    start();
    stranger.introduce(*node);
    ASSERT_TRUE(cluster.run_until(
        [&] {
            const sl_view *view = sl_engine_view(node->engine);
            return sl_view_is_validated(view, sl_view_find(view, node->id_of("stranger"), nullptr));
        },
        2 * kS));
    gossip_fake_members(stranger, 0, 200);
    EXPECT_EQ(node->live_count(), 2 + kMemberShare);
    EXPECT_EQ(refused(), 200 - kMemberShare);
    joiner.introduce(*node);
    EXPECT_NE(node->word_of("joiner"), 0u);
}

TEST_F(Admission, ReplyEndsProvisionalStatus)
{
    start();
    std::deque<Puppet> responsive;
    for (uint32_t i = 0; i < kShare; i++) {
        responsive.emplace_back(cluster, 1000 + (int)i, name_of((int)i)).acks = true;
        gossip_fake_members(stranger, (int)i, 1);
    }
    gossip_fake_members(stranger, 200, 1);
    EXPECT_EQ(node->word_of(name_of(200)), 0u);
    ASSERT_TRUE(cluster.run_until(
        [&] {
            gossip_fake_members(stranger, 200, 1);
            return node->word_of(name_of(200)) != 0;
        },
        20 * kS));
}

// After a restart, a node has no replay state and does not know which members have left.
TEST_F(Admission, ReplayedFrameDoesNotResurrectMember)
{
    start();
    stranger.word = joiner.word = sl_word(10, 0, SL_ALIVE);
    joiner.introduce(*node);
    gossip_fake_members(stranger, 0, 10);
    EXPECT_EQ(node->live_count(), 1u);
    cluster.run(5 * kS);
    EXPECT_EQ(node->live_count(), 1u);
}

TEST_F(Admission, OlderMemberIsProvisionalOnceSenderRepeatsClaimOnRequest)
{
    stranger.acks = true;
    const sl_view *view = sl_engine_view(start().engine);
    stranger.introduce(*node);
    cluster.run(2 * kS);
    const auto claim = stranger.alive("old", sl_word(10, 0, SL_ALIVE), 1000);
    stranger.received.clear();
    stranger.gossip(*node, {claim});
    cluster.run(kMs);
    EXPECT_EQ(node->word_of("old"), 0u);
    for (const sl_header &header : stranger.received) {
        if (header.type == SL_FRAME_SYNC_REQUEST)
            stranger.sync(*node, header.probe,
                          {claim, stranger.alive("other", sl_word(10, 0, SL_ALIVE), 1001)});
    }
    ASSERT_NE(node->word_of("old"), 0u);
    EXPECT_TRUE(
        sl_admission_is_provisional(node->engine, sl_view_find(view, node->id_of("old"), nullptr)));
    EXPECT_EQ(node->word_of("other"), 0u);
}

TEST_F(Admission, RestartedNodeAdmitsExistingMemberAfterItReplies)
{
    start();
    cluster.start(2, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 10 * kS));
    cluster.kill(1);
    cluster.run(2 * kS);
    ClusterNode &again = cluster.start(1, {});
    EXPECT_TRUE(cluster.run_until([&] { return again.live_count() == 2; }, 10 * kS));
}

TEST_F(Admission, ShorterZoneNamesFreeRecordSpaceForMoreMembers)
{
    member_record_bytes = 64;
    start();
    std::string zone(SL_ZONE_BYTES_MAX, 'x');
    gossip_fake_members(stranger, 0, 3, zone);
    uint32_t before = node->live_count();
    for (int i = 0; i < 3; i++)
        stranger.gossip(*node, {stranger.alive(name_of(i), stranger.word + 4, 1000 + i)});
    gossip_fake_members(stranger, 100, 3, zone);
    EXPECT_GT(node->live_count(), before);
}

TEST_F(Admission, FullTableEvictsProvisionalMemberForDirectJoiner)
{
    start();
    gossip_fake_members(stranger, 0, (int)kShare);
    for (uint32_t i = kShare; i < kMembers - 1; i++)
        Puppet(cluster, 1000 + (int)i, name_of((int)i)).introduce(*node);
    ASSERT_EQ(node->live_count(), kMembers);
    ASSERT_TRUE(join_until_admitted(joiner, kS));
    EXPECT_EQ(node->live_count(), kMembers);
    for (uint32_t i = kShare; i < kMembers - 1; i++)
        EXPECT_NE(node->word_of(name_of((int)i)), 0u);
}

TEST_F(Admission, FullTableEvictsUnresponsiveMember)
{
    start();
    std::deque<Puppet> responsive;
    for (int i = 0; i < (int)kMembers / 2; i++) {
        responsive.emplace_back(cluster, 1000 + i, name_of(i)).acks = true;
        responsive.back().introduce(*node);
    }
    for (int i = (int)kMembers / 2; i < (int)kMembers - 1; i++)
        Puppet(cluster, 1000 + i, name_of(i)).introduce(*node);
    ASSERT_EQ(node->live_count(), kMembers);
    ASSERT_TRUE(join_until_admitted(joiner, 5 * kS));
    for (int i = 0; i < (int)kMembers / 2; i++)
        EXPECT_NE(node->word_of(name_of(i)), 0u) << "it is there";
}

TEST_F(Admission, FullTableKeepsResponsiveMembers)
{
    start();
    std::deque<Puppet> responsive;
    for (int i = 0; i < (int)kMembers - 1; i++) {
        responsive.emplace_back(cluster, 1000 + i, name_of(i)).acks = true;
        responsive.back().introduce(*node);
    }
    EXPECT_FALSE(join_until_admitted(joiner, 20 * kS));
    EXPECT_EQ(node->count_events(SL_EVENT_MEMBER_REAPED), 0u);
    EXPECT_GE(node->count_events(SL_EVENT_MEMBER_LIMIT), 1u);
}

TEST(AdmissionBySync, SolicitedSyncMayFillTable)
{
    constexpr int kAll = 900; // in addition to the two real nodes
    Pair pair(kAll + 2);
    for (int i = 0; i < kAll; i++)
        pair.preload(2, i);
    sl_engine *e = pair.cluster.node(1).engine;
    sl_sync_start(e, &pair.cluster.node(2).endpoint, SL_SLOT_NONE, false);
    ASSERT_TRUE(pair.cluster.run_until(
        [&] { return pair.cluster.node(1).live_count() == kAll + 2; }, 20 * kS));
    EXPECT_EQ(sl_engine_counters(e)->drops[SL_DROP_PROVISIONAL_LIMIT], 0u);
}

TEST(AdmissionFlood, JoinSucceedsDespiteThousandsOfFakeMembers)
{
    Cluster cluster;
    cluster.configure = [](sl_config &c) { c.max_members = 16384; };
    form(cluster, 3);
    Puppet stranger(cluster, 9, "stranger");
    for (int i = 0; i < 3000; i++)
        stranger.gossip(cluster.node(1),
                        {stranger.alive("made-up-" + std::to_string(i), stranger.word, 1000 + i)});
    cluster.run(5 * kS);
    cluster.start(4, {1});
    auto all_know_it = [&] {
        for (int i = 1; i <= 3; i++) {
            if (cluster.node(i).word_of("n4") == 0 ||
                cluster.node(4).word_of("n" + std::to_string(i)) == 0)
                return false;
        }
        return true;
    };
    EXPECT_TRUE(cluster.run_until(all_know_it, 10 * kS));
}

} // namespace
