// SPDX-License-Identifier: BSD-3-Clause
// With signing enabled, the effect of forged records that a node receives about itself.
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

class FalseAccusation : public SignedCluster
{
  protected:
    void SetUp() override
    {
        form(cluster, 5);
    }

    // Sends n2 a suspicion of itself, signed by the compromised member n5.
    void suspect_n2(uint64_t generation, uint32_t refutations)
    {
        const uint8_t none[SL_SIGNATURE_BYTES] = {};
        Bytes record(SL_RECORD_SIGNED_ACCUSATION_BYTES);
        sl_record_write_signed_accusation(record.data(), (uint32_t)record.size(), id_of("n2"),
                                          sl_word(generation, refutations, SL_SUSPECT), id_of("n5"),
                                          none);
        adversary.gossip(cluster.node(2), {sign(record, 5)});
        cluster.run(kS);
    }

    Bytes crash_notice_of_n2(uint64_t word)
    {
        const uint8_t none[SL_SIGNATURE_BYTES] = {};
        Bytes record(SL_RECORD_SIGNED_ACCUSATION_BYTES);
        sl_record_write_signed_accusation(record.data(), (uint32_t)record.size(), id_of("n2"),
                                          sl_word_with_status(word, SL_DEAD), id_of("n2"), none);
        return sign(record, 2);
    }

    // Uses up n2's one new generation, after which it treats higher incarnations as forged.
    uint64_t raise_generation_of_n2()
    {
        suspect_n2(generation() + 1, 0);
        return cluster.node(2).word();
    }

    uint64_t generation()
    {
        return sl_word_generation(cluster.node(2).word());
    }

    bool is_up(const std::string &name)
    {
        return sl_engine_member_is_up(cluster.node(1).engine, id_of(name));
    }

    Puppet adversary{cluster, 19, "n19"};
};

TEST_F(FalseAccusation, RepeatedFalseDeathsDoNotHideRealCrash)
{
    cluster.kill(5);
    for (int i = 0; i < 20 && cluster.node(1).status_of("n5") != SL_DEAD; i++) {
        for (int n = 1; n <= 4; n++) {
            const uint64_t dead = sl_word_with_status(cluster.node(n).word(), SL_DEAD);
            adversary.gossip(cluster.node(n),
                             {adversary.accusation("n" + std::to_string(n), dead, "n19")});
        }
        cluster.run(250 * kMs);
    }
    EXPECT_EQ(cluster.node(1).status_of("n5"), SL_DEAD);
}

TEST_F(FalseAccusation, FalseSuspicionsDoNotDegradeLocalHealth)
{
    for (int i = 0; i < 100; i++) {
        const uint64_t suspected = sl_word_with_status(cluster.node(2).word(), SL_SUSPECT);
        adversary.gossip(cluster.node(2), {adversary.accusation("n2", suspected, "n19")});
        ASSERT_LE(cluster.node(2).stats().health, 1u);
        cluster.run(100 * kMs);
    }
}

TEST_F(FalseAccusation, RepeatedAccusationsRaiseVictimGenerationOnlyOnce)
{
    const uint64_t first = generation();
    for (int i = 0; i < 5; i++)
        suspect_n2(generation() + 2, 0);
    EXPECT_EQ(generation(), first + 3);
    EXPECT_TRUE(is_up("n2"));
}

TEST_F(FalseAccusation, MemberCanStillRefuteAfterAccusationsAtMaximumRefutationCount)
{
    const uint64_t first = generation();
    for (int i = 0; i < 5; i++) {
        suspect_n2(generation(), SL_REFUTATION_MAX - 1);
        suspect_n2(generation(), SL_REFUTATION_MAX);
    }
    EXPECT_EQ(generation(), first + 1);
    const uint64_t before = cluster.node(2).word();
    suspect_n2(generation(), sl_word_refutations(before));
    EXPECT_EQ(cluster.node(2).word(), sl_word_refute(before));
}

TEST_F(FalseAccusation, MemberRefutesAccusationsBeforeAndAfterRestart)
{
    suspect_n2(generation() + 2, 0);
    cluster.kill(2);
    cluster.wall_s += 100;
    cluster.start(2, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
    const uint64_t restarted = generation();
    suspect_n2(restarted + 2, 0);
    ASSERT_GT(generation(), restarted);
    EXPECT_TRUE(is_up("n2"));
}

TEST_F(FalseAccusation, CrashNoticeOfRunWithHigherIncarnationIsNotApplied)
{
    const uint64_t word = raise_generation_of_n2();
    for (uint64_t old : {sl_word_refute(word), sl_word(generation() + 1000, 0, SL_ALIVE)}) {
        adversary.gossip(cluster.node(1), {crash_notice_of_n2(old)});
        cluster.run(kS);
        EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_MEMBER_DEAD, "n2"), 0u);
    }
}

TEST_F(FalseAccusation, MemberRefutesDeathOfRunWithHigherIncarnation)
{
    raise_generation_of_n2();
    for (uint64_t generations : {0, 1000}) {
        const uint64_t old = sl_word(generation() + generations, 50, SL_ALIVE);
        for (int n : {1, 3, 4, 5})
            adversary.gossip(cluster.node(n), {claim("n2", old, 2, 2), crash_notice_of_n2(old)});
        ASSERT_TRUE(cluster.run_until([&] { return !is_up("n2"); }, kS));
        EXPECT_TRUE(cluster.run_until([&] { return is_up("n2"); }, 3 * kS));
        cluster.run(3 * kS);
    }
}

TEST_F(FalseAccusation, ReplayedOldAddressDoesNotEvictMember)
{
    cluster.run(31 * kS);
    Puppet impostor(cluster, 9, "n2");
    impostor.word = sl_word(1, 0, SL_ALIVE);
    impostor.acks = true;
    adversary.gossip(cluster.node(2), {claim("n2", sl_word(generation() - 1, 0, SL_ALIVE), 9, 2)});
    cluster.run(10 * kS);
    ASSERT_FALSE(impostor.received.empty());
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_NAME_IN_USE), 0u);
}

// The attacker has recorded a claim of an earlier run, and replies from that run's address.
class ReplayedName : public FalseAccusation
{
  protected:
    ReplayedName()
    {
        impostor.word = sl_word(1, 0, SL_ALIVE);
        impostor.acks = true;
    }

    void replay_for(uint64_t duration_ns, const Bytes &record)
    {
        for (uint64_t ns = 0; ns < duration_ns; ns += 100 * kMs, cluster.run(100 * kMs))
            adversary.gossip(cluster.node(2), {record});
    }

    bool is_n2_member()
    {
        return cluster.node(2).stats().phase == SL_PHASE_MEMBER;
    }

    Puppet impostor{cluster, 9, "n2"};
};

TEST_F(ReplayedName, DoesNotBlockRestart)
{
    const Bytes old = claim("n2", sl_word(generation() - 1, 0, SL_ALIVE), 9, 2);
    cluster.kill(2);
    cluster.wall_s += 100;
    cluster.start(2, {1});
    replay_for(10 * kS, old);
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_NAME_IN_USE), 0u);
    EXPECT_TRUE(is_n2_member());
}

TEST_F(ReplayedName, WithHigherGenerationDoesNotStopMember)
{
    cluster.run(31 * kS);
    replay_for(10 * kS, claim("n2", sl_word(generation() + 1000, 0, SL_ALIVE), 9, 2));
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_NAME_IN_USE), 0u);
    EXPECT_TRUE(is_up("n2"));
}

TEST_F(ReplayedName, WithAnotherKeyDoesNotAffectNewMember)
{
    const uint64_t word = cluster.node(2).word();
    replay_for(10 * kS, claim("n2", sl_word(generation() + 1000, 0, SL_ALIVE), 9, 9));
    EXPECT_TRUE(is_n2_member());
    EXPECT_EQ(cluster.node(2).word(), word);
}

TEST_F(FalseAccusation, JoinerWaitsForItsNameOnlyWhileMembersConsiderHolderAlive)
{
    cluster.keys = [this](int number) { return &keys_of(number == 9 ? 2 : number); };
    cluster.wall_s += 100;
    const ClusterNode &joiner = cluster.start(9, {1, 3}, "n2");
    const uint64_t holder_word = cluster.node(2).word();
    cluster.run(60 * kS);
    EXPECT_EQ(joiner.count_events(SL_EVENT_NAME_IN_USE), 1u);
    for (int lost_seed : {1, 3}) {
        cluster.reachable = [=](int a, int b) { return a != 9 || b != lost_seed; };
        cluster.run(40 * kS);
    }
    EXPECT_EQ(cluster.node(2).word(), holder_word);
    ASSERT_EQ(joiner.stats().phase, (uint64_t)SL_PHASE_JOINING);
    // Like an impostor without pair keys, the holder can now convince only the joiner.
    cluster.reachable = [](int a, int b) { return (a != 2 && b != 2) || a == 9 || b == 9; };
    EXPECT_TRUE(
        cluster.run_until([&] { return joiner.stats().phase == SL_PHASE_MEMBER; }, 40 * kS));
}

// The second node is a clone with the same key, started on the other side of a partition.
TEST_F(FalseAccusation, RealDuplicateNameIsStillDetected)
{
    bool partitioned = true;
    cluster.keys = [this](int number) { return &keys_of(number == 9 ? 2 : number); };
    cluster.reachable = [&](int a, int b) { return !partitioned || (a >= 8) == (b >= 8); };
    cluster.wall_s += 20;
    cluster.start(8, {1, 9});
    cluster.start(9, {8}, "n2");
    cluster.run(40 * kS);
    ASSERT_EQ(cluster.node(9).stats().phase, (uint64_t)SL_PHASE_MEMBER);
    partitioned = false;
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.node(9).count_events(SL_EVENT_NAME_IN_USE) == 1; }, 90 * kS));
    EXPECT_EQ(cluster.node(2).count_events(SL_EVENT_NAME_IN_USE), 0u);
}

} // namespace
