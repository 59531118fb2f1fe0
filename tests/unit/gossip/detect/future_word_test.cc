// SPDX-License-Identifier: BSD-3-Clause
// Repeated accusations whose incarnation is close to the highest that is accepted.
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

class FutureIncarnation : public SignedCluster, public ::testing::WithParamInterface<bool>
{
  protected:
    FutureIncarnation()
    {
        if (!GetParam())
            cluster.keys = [](int) { return nullptr; };
        cluster.wall_s = SL_GENERATION_EPOCH_S + 1000000;
        form(cluster, 5);
    }

    // Sends accusations for ten seconds, each near the highest word accepted at that time. Calls
    // `check` after each round.
    void accuse(const std::vector<int> &receivers, sl_status status,
                const std::function<void()> &check)
    {
        Puppet adversary(cluster, 9, "liar");
        const uint64_t start_ns = cluster.now();
        for (int i = 0; i < 100; i++) {
            uint64_t elapsed_s = (cluster.now() - start_ns) / kS;
            uint64_t word =
                sl_word_with_status(sl_word_max_acceptable(cluster.wall_s + elapsed_s), status);
            for (int receiver : receivers)
                adversary.gossip(cluster.node(receiver),
                                 {adversary.accusation("n2", word - 4, "n5")});
            cluster.run(100 * kMs);
            check();
        }
    }
};

TEST_P(FutureIncarnation, AccusationWithFarFutureIncarnationDoesNotKillMember)
{
    for (sl_status status : {SL_SUSPECT, SL_DEAD, SL_LEFT})
        accuse({1, 3, 4}, status,
               [&] { ASSERT_TRUE(all_peers_see(cluster, "n2", SL_ALIVE)) << status; });
}

TEST_P(FutureIncarnation, RefutationOfFarFutureAccusationIsAcceptedByPeers)
{
    accuse({2}, SL_DEAD, [&] {
        ASSERT_EQ(cluster.node(1).word_of("n2"), cluster.node(2).word())
            << "others refuse what it claims now";
    });
}

// A forged claim has already pushed the member's own word close to the maximum.
TEST_P(FutureIncarnation, MemberNearMaximumIncarnationCanStillRefute)
{
    if (GetParam())
        return; // signing prevents forged claims
    Puppet adversary(cluster, 9, "liar");
    const uint64_t claimed = sl_word_max_acceptable(cluster.wall_s - 10) & ~3ull;
    adversary.gossip(cluster.node(2), {adversary.alive("n2", claimed, 2)});
    const uint64_t risen = cluster.node(2).word();
    ASSERT_GT(risen, claimed);
    adversary.gossip(cluster.node(2),
                     {adversary.accusation("n2", sl_word_with_status(risen, SL_DEAD), "n5")});
    EXPECT_GT(cluster.node(2).word(), risen);
}

// Without signing, anyone could have claimed such a word in the member's name.
TEST_P(FutureIncarnation, FarFutureIncarnationInPingIsRefutedOnlyWithoutSigning)
{
    Puppet adversary(cluster, 9, "liar");
    const uint64_t before = cluster.node(2).word();
    adversary.probe_frame(cluster.node(2), SL_FRAME_PING, 1,
                          {cluster.node(2).id_of("n2"), adversary.id_of("liar"),
                           sl_word_max_acceptable(cluster.wall_s) & ~3ull});
    EXPECT_EQ(cluster.node(2).word() > before, !GetParam());
    if (!GetParam())
        return;
    adversary.probe_frame(
        cluster.node(2), SL_FRAME_PING, 2,
        {cluster.node(2).id_of("n2"), adversary.id_of("liar"), sl_word_refute(before)});
    EXPECT_GT(cluster.node(2).word(), before) << "an earlier generation may have used it";
}

// The member has refuted a forged claim that was close to the maximum word.
TEST_P(FutureIncarnation, ForgedFarFutureIncarnationDelaysRejoinByUnderFiveSeconds)
{
    if (GetParam())
        return; // signing prevents forged claims
    for (bool leaves : {true, false}) {
        Puppet adversary(cluster, 9, "liar");
        for (int receiver : {1, 2, 3, 4})
            adversary.gossip(
                cluster.node(receiver),
                {adversary.alive("n2", sl_word_max_acceptable(cluster.wall_s - 2) & ~3ull, 2)});
        const uint64_t start_ns = cluster.now();
        cluster.run(1 * kS);
        if (leaves)
            sl_engine_leave(cluster.node(2).engine, cluster.now());
        cluster.run(1 * kS);
        cluster.kill(2);
        ASSERT_TRUE(cluster.run_until(
            [&] { return all_peers_see(cluster, "n2", leaves ? SL_LEFT : SL_DEAD); }, 20 * kS));
        cluster.wall_s += (cluster.now() - start_ns) / kS;
        cluster.start(2, {1});
        EXPECT_TRUE(
            cluster.run_until([&] { return all_peers_see(cluster, "n2", SL_ALIVE); }, 5 * kS))
            << (leaves ? "after it left" : "after a crash");
    }
}

// Each new generation raises an event on every member.
TEST_P(FutureIncarnation, UnsignedAccusationsForceAtMostOneNewGeneration)
{
    if (!GetParam())
        return; // without signing, any holder of the cluster key can forge a generation
    Puppet adversary(cluster, 9, "liar");
    const uint64_t first_generation = sl_word_generation(cluster.node(2).word());
    for (uint32_t i = 0; i < 10; i++) {
        const uint64_t generation = sl_word_generation(cluster.node(2).word());
        const uint64_t dead = sl_word(generation, SL_REFUTATION_MAX, SL_DEAD);
        adversary.probe_frame(cluster.node(2), SL_FRAME_PING, i + 1,
                              {id_of("n2"), id_of("liar"), dead});
        cluster.run(100 * kMs);
        adversary.gossip(cluster.node(2), {adversary.accusation("n2", dead, "n5")});
        cluster.run(kS);
    }
    EXPECT_LE(sl_word_generation(cluster.node(2).word()), first_generation + 1);
}

INSTANTIATE_TEST_SUITE_P(Both, FutureIncarnation, ::testing::Bool(), [](const auto &info) {
    return std::string(info.param ? "Signed" : "Unsigned");
});

} // namespace
