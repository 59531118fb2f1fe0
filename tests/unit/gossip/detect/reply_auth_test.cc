// SPDX-License-Identifier: BSD-3-Clause
// With pair keys, when a reply sealed with the cluster key is accepted. Any holder of that key
// can forge such a reply.
#include "lib/crypto/sign/pairing.h"
#include "tests/unit/crypto/signed_fixture.h"

extern "C" {
#include "lib/engine/engine_state.h"
}

namespace
{

class ReplyAuth : public SignedCluster
{
  protected:
    // Returns true if n1 accepts an ACK from this member. `lane` and `probe` are header fields.
    bool accepts_ack(const std::string &name, bool is_by_group, uint8_t lane = 0,
                     uint32_t probe = 0)
    {
        sl_input input = {};
        input.header.type = SL_FRAME_ACK;
        input.header.sender_id = id_of(name);
        input.header.lane = lane;
        input.header.probe = probe;
        input.used_cluster_key = is_by_group;
        return sl_reply_auth_accept(engine(), slot_of(name), &input);
    }

    sl_engine *engine()
    {
        return cluster.node(1).engine;
    }

    uint32_t slot_of(const std::string &name)
    {
        return sl_view_find(sl_engine_view(engine()), id_of(name), nullptr);
    }
};

TEST_F(ReplyAuth, AcksWithoutPairKeyPreventSuspicionOnlyForOneMinute)
{
    form(cluster, 5);
    const uint64_t began = cluster.node(1).stats().suspicions_raised;
    cluster.node(1).rx_cluster_key = true;
    cluster.run(50 * kS);
    EXPECT_EQ(cluster.node(1).stats().suspicions_raised, began);
    cluster.run(30 * kS);
    EXPECT_GT(cluster.node(1).stats().suspicions_raised, began);
}

TEST_F(ReplyAuth, ClusterKeyAckIsRejectedOncePeerHasUsedPairKey)
{
    form(cluster, 3);
    EXPECT_EQ(sl_reply_auth_key_flag(engine(), slot_of("n2")), SL_PROBE_HAS_PAIR_KEY);
    EXPECT_TRUE(accepts_ack("n2", true));
    EXPECT_TRUE(accepts_ack("n2", false, SL_LANE_PAIR));
    EXPECT_EQ(sl_reply_auth_key_flag(engine(), slot_of("n2")), 0u);
    EXPECT_FALSE(accepts_ack("n2", true));
    EXPECT_TRUE(accepts_ack("n3", true)) << "another member";
    EXPECT_EQ(drops(1, SL_DROP_PAIR_KEY_REQUIRED), 1u);
}

TEST_F(ReplyAuth, AckEchoingHasPairKeyFlagIsAcceptedOnlyInFirstMinute)
{
    form(cluster, 3);
    EXPECT_TRUE(accepts_ack("n2", false, SL_LANE_PAIR, SL_PROBE_HAS_PAIR_KEY));
    cluster.run(61 * kS);
    EXPECT_FALSE(accepts_ack("n2", false, SL_LANE_PAIR, SL_PROBE_HAS_PAIR_KEY));
    EXPECT_TRUE(accepts_ack("n2", false, SL_LANE_PAIR));
}

// A node that has just joined may miss the rumor of a death, and learn of it only by syncs.
TEST_F(ReplyAuth, EstablishedMemberReportedDeadMustAckWithPairKey)
{
    cluster.start(2, {2});
    cluster.start(1, {2});
    cluster.run(2 * kS);
    cluster.start(3, {2});
    cluster.run(2 * kS);
    ASSERT_TRUE(accepts_ack("n2", true));
    Puppet other(cluster, 9, "n9");
    for (const char *name : {"n2", "n3"}) {
        const uint64_t dead = sl_word_with_status(cluster.node(1).word_of(name), SL_DEAD);
        other.gossip(cluster.node(1), {other.accusation(name, dead, "n9")});
    }
    EXPECT_FALSE(accepts_ack("n2", true));
    EXPECT_EQ(sl_reply_auth_key_flag(engine(), slot_of("n2")), 0u);
    EXPECT_TRUE(accepts_ack("n3", true)) << "it may still be joining";
    cluster.run(2 * kS);
    EXPECT_TRUE(accepts_ack("n2", true)) << "it has refuted";
}

// For example a seed, or a member that was reaped while a request was outstanding.
TEST_F(ReplyAuth, ClusterKeyAckIsAcceptedFromUnknownNode)
{
    form(cluster, 3);
    sl_input input = {};
    input.header.type = SL_FRAME_ACK;
    input.header.sender_id = id_of("stranger");
    input.header.lane = SL_LANE_PAIR;
    EXPECT_EQ(sl_reply_auth_key_flag(engine(), SL_SLOT_NONE), 0u);
    EXPECT_TRUE(accepts_ack("stranger", true));
    EXPECT_TRUE(sl_reply_auth_accept(engine(), slot_of("n2"), &input));
    input.header.sender_id = id_of("n2");
    EXPECT_TRUE(sl_reply_auth_accept(engine(), SL_SLOT_NONE, &input));
}

TEST_F(ReplyAuth, ClusterKeyAcksAreAcceptedAgainAfterMemberRestarts)
{
    form(cluster, 3);
    ASSERT_TRUE(accepts_ack("n2", false, SL_LANE_PAIR));
    cluster.run(61 * kS);
    EXPECT_FALSE(accepts_ack("n2", true));
    cluster.kill(2);
    cluster.wall_s += 70;
    cluster.start(2, {1});
    ASSERT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
    EXPECT_TRUE(accepts_ack("n2", true));
}

TEST_F(ReplyAuth, AccusationInClusterKeyPingIsIgnored)
{
    form(cluster, 3);
    Puppet adversary(cluster, 9, "n9");
    const uint64_t word = cluster.node(1).word();
    const sl_probe_body body = {id_of("n1"), id_of("n2"), sl_word_with_status(word, SL_DEAD)};
    cluster.node(1).rx_cluster_key = true;
    adversary.probe_frame(cluster.node(1), SL_FRAME_PING, 7, body);
    EXPECT_EQ(cluster.node(1).word(), word);
    cluster.node(1).rx_cluster_key = false;
    adversary.probe_frame(cluster.node(1), SL_FRAME_PING, 7, body);
    EXPECT_GT(cluster.node(1).word(), word);
}

// Derives a node's pairwise secrets from the claims in its view.
struct PairSecrets {
    std::vector<uint8_t> memory = std::vector<uint8_t>(1u << 20);
    sl_pairs pairs{};
    sl_pairing pairing{};

    PairSecrets(ClusterNode &node, const ClusterKeys &keys)
    {
        const uintptr_t at = ((uintptr_t)memory.data() + 63) & ~(uintptr_t)63;
        sl_arena arena = {(uint8_t *)at, memory.size() - 64, 0};
        EXPECT_TRUE(sl_pairs_create(&pairs, &arena, sl_engine_self_id(node.engine), 100));
        pairing = {&pairs,    sl_engine_view(node.engine), sl_ed25519_key_exchange,
                   &keys.key, keys.credentials.key,        0,
                   0};
    }

    std::vector<uint8_t> secret(uint64_t id)
    {
        std::vector<uint8_t> out(SL_SECRET_BYTES);
        return sl_pairs_read_or_request_secret(&pairs, id, out.data()) ? out
                                                                       : std::vector<uint8_t>();
    }
};

TEST_F(ReplyAuth, EachPairDerivesDistinctSharedSecret)
{
    form(cluster, 3);
    PairSecrets one(cluster.node(1), keys_of(1)), two(cluster.node(2), keys_of(2)),
        three(cluster.node(3), keys_of(3));
    EXPECT_TRUE(one.secret(id_of("n2")).empty());
    for (PairSecrets *m : {&one, &two, &three}) {
        for (uint32_t i = 0; i < engine()->config.max_members; i++)
            sl_pairing_derive_next(&m->pairing, true);
    }
    const auto first = one.secret(id_of("n2"));
    EXPECT_EQ(first.size(), (size_t)SL_SECRET_BYTES);
    EXPECT_EQ(first, two.secret(id_of("n1")));
    EXPECT_EQ(one.secret(id_of("n3")), three.secret(id_of("n1")));
    EXPECT_NE(first, one.secret(id_of("n3")));
    EXPECT_TRUE(one.secret(id_of("n1")).empty()) << "none with itself";
}

TEST_F(ReplyAuth, RequestsForOtherPairSecretsCostOneDerivationAndBlockNone)
{
    form(cluster, 3);
    PairSecrets one(cluster.node(1), keys_of(1));
    unsigned derivations = 0;
    for (uint32_t i = 0; i < engine()->config.max_members; i++) {
        one.secret(id_of("n2"));
        one.secret(id_of("n3") + SL_PAIRS_WANTED); // overwrites any request for n3
        derivations += sl_pairing_derive_next(&one.pairing, true);
    }
    EXPECT_FALSE(one.secret(id_of("n3")).empty());
    EXPECT_EQ(derivations, 2u);
}

TEST_F(ReplyAuth, PairSecretIsDerivedOnDemandAndOnlyOnce)
{
    form(cluster, 3);
    PairSecrets one(cluster.node(1), keys_of(1));
    EXPECT_TRUE(one.secret(id_of("invented")).empty());
    EXPECT_FALSE(sl_pairing_derive_next(&one.pairing, false)) << "an id without a claim";
    EXPECT_TRUE(one.secret(id_of("n3")).empty());
    EXPECT_TRUE(sl_pairing_derive_next(&one.pairing, false));
    EXPECT_FALSE(one.secret(id_of("n3")).empty());
    EXPECT_FALSE(sl_pairing_derive_next(&one.pairing, false));
}

} // namespace
