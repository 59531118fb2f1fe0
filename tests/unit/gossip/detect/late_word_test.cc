// SPDX-License-Identifier: BSD-3-Clause
// Accusations of incarnations near the greatest that is accepted, again and again.
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

class LateWord : public SignedCluster, public ::testing::WithParamInterface<bool>
{
  protected:
    LateWord()
    {
        if (!GetParam())
            cluster.keys = [](int) { return nullptr; };
        cluster.wall_s = SL_GENERATION_EPOCH_S + 1000000;
        form(cluster, 5);
    }

    // Sends accusations for ten seconds, each with that second's greatest word. Calls `look` in
    // between.
    void accuse(const std::vector<int> &hearers, sl_status status,
                const std::function<void()> &look)
    {
        Puppet adversary(cluster, 9, "liar");
        const uint64_t start_ns = cluster.now();
        for (int i = 0; i < 100; i++) {
            uint64_t passed_s = (cluster.now() - start_ns) / kS;
            uint64_t word = sl_word_with_status(sl_word_most(cluster.wall_s + passed_s), status);
            for (int hearer : hearers)
                adversary.gossip(cluster.node(hearer),
                                 {adversary.accusation("n2", word - 4, "n5")});
            cluster.run(100 * kMs);
            look();
        }
    }
};

TEST_P(LateWord, NeverMakesOthersHoldTheMemberForDead)
{
    for (sl_status status : {SL_SUSPECT, SL_DEAD, SL_LEFT})
        accuse({1, 3, 4}, status, [&] { ASSERT_TRUE(all_say(cluster, "n2", SL_ALIVE)) << status; });
}

TEST_P(LateWord, DoesNotKeepTheMemberFromRefutingAnother)
{
    accuse({2}, SL_DEAD, [&] {
        ASSERT_EQ(cluster.node(1).word_of("n2"), cluster.node(2).word())
            << "others refuse what it claims now";
    });
}

// It has risen to the greatest word itself, because somebody claimed that in its name.
TEST_P(LateWord, KeepsNobodyFromRefutingAccusationsOfItsOwnLife)
{
    if (GetParam())
        return; // nobody else can claim it there
    Puppet adversary(cluster, 9, "liar");
    const uint64_t claimed = sl_word_most(cluster.wall_s - 10) & ~3ull;
    adversary.gossip(cluster.node(2), {adversary.alive("n2", claimed, 2)});
    const uint64_t risen = cluster.node(2).word();
    ASSERT_GT(risen, claimed);
    adversary.gossip(cluster.node(2),
                     {adversary.accusation("n2", sl_word_with_status(risen, SL_DEAD), "n5")});
    EXPECT_GT(cluster.node(2).word(), risen);
}

// Where nobody signs, anybody can claim such a word in the member's name.
TEST_P(LateWord, IsBelievedInAPingOnlyWhereNobodySigns)
{
    Puppet adversary(cluster, 9, "liar");
    const uint64_t before = cluster.node(2).word();
    adversary.probe_frame(cluster.node(2), SL_FRAME_PING, 1,
                          {cluster.node(2).id_of("n2"), adversary.id_of("liar"),
                           sl_word_most(cluster.wall_s) & ~3ull});
    EXPECT_EQ(cluster.node(2).word() > before, !GetParam());
    if (!GetParam())
        return;
    adversary.probe_frame(
        cluster.node(2), SL_FRAME_PING, 2,
        {cluster.node(2).id_of("n2"), adversary.id_of("liar"), sl_word_refute(before)});
    EXPECT_GT(cluster.node(2).word(), before) << "an earlier life may have claimed it";
}

// Somebody claimed the latest word in the member's name, and the member rose above it.
TEST_P(LateWord, KeepsTheNextLifeOutForLessThanFiveSeconds)
{
    if (GetParam())
        return; // nobody else can claim it there
    for (bool leaves : {true, false}) {
        Puppet adversary(cluster, 9, "liar");
        for (int hearer : {1, 2, 3, 4})
            adversary.gossip(cluster.node(hearer),
                             {adversary.alive("n2", sl_word_most(cluster.wall_s - 2) & ~3ull, 2)});
        const uint64_t start_ns = cluster.now();
        cluster.run(1 * kS);
        if (leaves)
            sl_engine_leave(cluster.node(2).engine, cluster.now());
        cluster.run(1 * kS);
        cluster.kill(2);
        ASSERT_TRUE(cluster.run_until(
            [&] { return all_say(cluster, "n2", leaves ? SL_LEFT : SL_DEAD); }, 20 * kS));
        cluster.wall_s += (cluster.now() - start_ns) / kS;
        cluster.start(2, {1});
        EXPECT_TRUE(cluster.run_until([&] { return all_say(cluster, "n2", SL_ALIVE); }, 5 * kS))
            << (leaves ? "after it left" : "after a crash");
    }
}

// Each new life is an event at every member.
TEST_P(LateWord, ThatNobodySignedBeginsFewNewLivesWhereMembersSign)
{
    if (!GetParam())
        return; // whoever has the cluster's key can claim new lives anyway
    Puppet adversary(cluster, 9, "liar");
    const uint64_t born = sl_word_generation(cluster.node(2).word());
    for (uint32_t i = 0; i < 10; i++) {
        const uint64_t life = sl_word_generation(cluster.node(2).word());
        const uint64_t dead = sl_word(life, SL_REFUTATION_MAX, SL_DEAD);
        adversary.probe_frame(cluster.node(2), SL_FRAME_PING, i + 1,
                              {id_of("n2"), id_of("liar"), dead});
        cluster.run(100 * kMs);
        adversary.gossip(cluster.node(2), {adversary.accusation("n2", dead, "n5")});
        cluster.run(kS);
    }
    EXPECT_LE(sl_word_generation(cluster.node(2).word()), born + 1);
}

INSTANTIATE_TEST_SUITE_P(Both, LateWord, ::testing::Bool(), [](const auto &info) {
    return std::string(info.param ? "Signed" : "Unsigned");
});

} // namespace
