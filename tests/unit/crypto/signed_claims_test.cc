// SPDX-License-Identifier: BSD-3-Clause
// With signing enabled, only a member itself can change its claim and its key-value state.
#include "tests/unit/crypto/signed_fixture.h"

extern "C" {
#include "lib/engine/engine_state.h"
}

namespace
{

using SignedClaims = SignedCluster;

TEST_F(SignedClaims, MembersFormAClusterAndNoticeADeath)
{
    form(cluster, 6);
    cluster.kill(4);
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n4", SL_DEAD); }, 20 * kS));
}

TEST_F(SignedClaims, SignedLeaveIsAccepted)
{
    form(cluster, 6);
    ASSERT_EQ(sl_engine_leave(cluster.node(4).engine, cluster.now()), 0);
    cluster.node(4).step(nullptr);
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n4", SL_LEFT); }, 2 * kS));
}

TEST_F(SignedClaims, MissedLeaveIsLearnedFromPeers)
{
    form(cluster, 6);
    cluster.pause(2);
    ASSERT_EQ(sl_engine_leave(cluster.node(4).engine, cluster.now()), 0);
    cluster.node(4).step(nullptr);
    cluster.run(100 * kMs);
    cluster.kill(4);
    cluster.node(2).backlog.clear();
    cluster.resume(2);
    EXPECT_TRUE(cluster.run_until([&] { return all_peers_see(cluster, "n4", SL_LEFT); }, 30 * kS));
}

TEST_F(SignedClaims, RestartedMemberIsAccepted)
{
    form(cluster, 5);
    cluster.kill(4);
    cluster.wall_s += 5;
    cluster.start(4, {1});
    EXPECT_TRUE(cluster.run_until([&] { return cluster.converged(); }, 20 * kS));
}

TEST_F(SignedClaims, UnsignedClaimChangesNothing)
{
    form(cluster, 3);
    Puppet adversary(cluster, 9, "n9");
    uint64_t held = cluster.node(1).word_of("n2"), raised = sl_word_refute(held);
    adversary.gossip(cluster.node(1), {adversary.alive("n2", raised, 9)});
    adversary.gossip(cluster.node(1), {adversary.left("n2", sl_word_with_status(held, SL_LEFT))});
    EXPECT_EQ(cluster.node(1).word_of("n2"), held);
    EXPECT_EQ(drops(1, SL_DROP_CLAIM_UNSIGNED), 2u);
}

TEST_F(SignedClaims, ClaimWithAnotherKeyIsRefusedAndReportedOnce)
{
    form(cluster, 3);
    Puppet adversary(cluster, 9, "n9");
    uint64_t held = cluster.node(1).word_of("n2");
    for (int i = 0; i < 3; i++)
        adversary.gossip(cluster.node(1), {claim("n2", sl_word_refute(held), 9, 9)});
    EXPECT_EQ(cluster.node(1).word_of("n2"), held);
    EXPECT_EQ(drops(1, SL_DROP_SIGNING_KEY_MISMATCH), 3u);
    EXPECT_EQ(cluster.node(1).count_events(SL_EVENT_KEY_REJECTED, "n2"), 1u);
}

TEST_F(SignedClaims, TamperedClaimIsRejected)
{
    form(cluster, 3);
    Puppet adversary(cluster, 9, "n9");
    uint64_t held = cluster.node(1).word_of("n2");
    const Bytes good = claim("n2", sl_word_refute(held), 2, 2);
    for (size_t at :
         {(size_t)SL_RECORD_PREFIX_BYTES + 1, good.size() - SL_TAIL_BYTES, good.size() - 1}) {
        Bytes changed = good;
        changed[at] ^= 1;
        adversary.gossip(cluster.node(1), {changed});
        EXPECT_EQ(cluster.node(1).word_of("n2"), held) << at;
    }
    adversary.gossip(cluster.node(1), {good});
    EXPECT_EQ(cluster.node(1).word_of("n2"), sl_word_refute(held));
}

TEST_F(SignedClaims, AccusationOfAnIncarnationThatNobodyClaimedIsIgnored)
{
    form(cluster, 3);
    Puppet adversary(cluster, 9, "n9");
    uint64_t held = cluster.node(1).word_of("n2"), raised = sl_word_refute(held);
    for (sl_status status : {SL_SUSPECT, SL_DEAD, SL_LEFT})
        adversary.gossip(cluster.node(1),
                         {adversary.accusation("n2", sl_word_with_status(raised, status), "n9")});
    EXPECT_EQ(cluster.node(1).word_of("n2"), held);
}

TEST_F(SignedClaims, DeathOfUnknownIncarnationTriggersProbe)
{
    form(cluster, 3);
    Puppet other(cluster, 9, "n9");
    uint64_t raised = sl_word_refute(cluster.node(1).word_of("n2"));
    auto probes_after = [&](sl_status status) {
        uint64_t before = cluster.node(1).stats().probes;
        other.gossip(cluster.node(1),
                     {other.accusation("n2", sl_word_with_status(raised, status), "n9")});
        return cluster.node(1).stats().probes - before;
    };
    EXPECT_EQ(probes_after(SL_SUSPECT), 0u);
    EXPECT_EQ(probes_after(SL_DEAD), 1u);
}

TEST_F(SignedClaims, ClaimOfAnotherClusterIsRefused)
{
    form(cluster, 2);
    Puppet adversary(cluster, 9, "n9");
    Bytes record = claim("n2", sl_word_refute(cluster.node(1).word_of("n2")), 2, 2);
    const sl_cluster other = sl_cluster_from_name("other");
    sl_message message;
    sl_signing_input_from_record(&message, &other, record.data(), (uint32_t)record.size());
    sl_ed25519_sign(&keys_of(2).key, message.text, message.bytes,
                    record.data() + record.size() - SL_SIGNATURE_BYTES);
    adversary.gossip(cluster.node(1), {record});
    EXPECT_EQ(drops(1, SL_DROP_CLAIM_UNSIGNED), 1u);
}

TEST_F(SignedClaims, ForgedAccusationDoesNotBlockValidOne)
{
    form(cluster, 4);
    cluster.run(10 * kS); // so that all have answered, and count as accusers
    Puppet other(cluster, 9, "n9");
    uint64_t suspected = sl_word_with_status(cluster.node(1).word_of("n2"), SL_SUSPECT);
    auto accusers = [&] {
        sl_engine *e = cluster.node(1).engine;
        const sl_suspicion *s =
            sl_suspicion_find(e, sl_view_find(sl_engine_view(e), id_of("n2"), nullptr));
        return s == nullptr ? 0 : s->accuser_count;
    };
    auto accuse = [&](const std::string &accuser, int signer) {
        const uint8_t blank[SL_SIGNATURE_BYTES] = {};
        Bytes record(SL_RECORD_SIGNED_ACCUSATION_BYTES);
        sl_record_write_signed_accusation(record.data(), (uint32_t)record.size(), id_of("n2"),
                                          suspected, id_of(accuser), blank);
        other.gossip(cluster.node(1), {sign(record, signer)});
    };
    accuse("n3", 3);
    accuse("n4", 9);
    EXPECT_EQ(accusers(), 1u);
    accuse("n4", 4);
    EXPECT_EQ(accusers(), 2u);
}

// ---- items ----

TEST_F(SignedClaims, WritesAndDeletesPropagate)
{
    form(cluster, 5);
    EXPECT_EQ(set(3, "load", "17"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(3, "load", "17"); }, 5 * kS));
    EXPECT_EQ(del(3, "load"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_read(3, "load", "-"); }, 5 * kS));
}

TEST_F(SignedClaims, ValueExpiresAfterTtl)
{
    form(cluster, 5);
    set(3, "session", "x", 4 * kS);
    cluster.run(3 * kS);
    EXPECT_TRUE(all_read(3, "session", "x"));
    cluster.run(2 * kS);
    EXPECT_TRUE(all_read(3, "session", "-"));
}

TEST_F(SignedClaims, OnlyOriginatorCanWriteOrDelete)
{
    form(cluster, 3);
    set(2, "load", "17");
    ASSERT_TRUE(cluster.run_until([&] { return all_read(2, "load", "17"); }, 5 * kS));
    Puppet adversary(cluster, 9, "n9");
    adversary.gossip(cluster.node(1), {claim("n9", sl_word(1000, 0, SL_ALIVE), 9, 9)});
    const uint8_t tail[SL_STATE_TAIL_BYTES] = {};
    for (uint64_t status : {0u, SL_ITEM_DELETED}) {
        bool is_live = status == 0;
        sl_state_record r = {};
        r.run = 1;
        r.originator_id = id_of("n2");
        r.id = sl_item_id(&hash_, r.originator_id, "load", 4);
        r.word =
            sl_version_from_us((cluster.wall_s + 100) * 1000000) << SL_ITEM_STATUS_BITS | status;
        r.key_bytes = 4;
        r.value_bytes = is_live ? 2 : 0;
        r.text = "load66";
        for (const uint8_t *with : {(const uint8_t *)nullptr, tail}) {
            Bytes record(SL_STATE_BYTES_MAX);
            r.tail = with;
            record.resize(
                sl_state_record_write(record.data(), (uint32_t)record.size(), SL_RECORD_STATE, &r));
            adversary.gossip(cluster.node(1), {with != nullptr ? sign(record, 9) : record});
            EXPECT_EQ(get(1, 2, "load"), "17");
        }
    }
    EXPECT_EQ(drops(1, SL_DROP_CLAIM_UNSIGNED), 4u);
}

TEST(StateRecordBound, ClampsForgedRemainingTtl)
{
    constexpr uint64_t written_us = 1000000000;
    uint8_t tail[SL_STATE_TAIL_BYTES] = {}, record[SL_STATE_BYTES_MAX];
    sl_be32_store(tail, 10000);
    sl_state_record r = {};
    r.run = 1;
    r.id = 5;
    r.originator_id = 6;
    r.word = sl_version_from_us(written_us) << SL_ITEM_STATUS_BITS;
    r.key_bytes = 1;
    r.has_ttl = true;
    r.text = "k";
    r.tail = tail;
    const struct {
        uint32_t claimed_ms, age_ms, expected_ms;
        bool is_kept = true;
    } cases[] = {{8000, 2000, 8000}, {1, 2000, 4000}, {99999, 2000, 10000}, {0, 20000, 0},
                 {7000, 0, 7000},    {9, 70000, 9},   {9, 70001, 9, false}};
    for (const auto &c : cases) {
        r.left_ms = c.claimed_ms;
        uint32_t length = sl_state_record_write(record, sizeof(record), SL_RECORD_STATE, &r);
        sl_state_record read;
        ASSERT_TRUE(sl_state_record_read(record, length, &read));
        EXPECT_EQ(sl_state_record_clamp_ttl(record, &read, written_us + c.age_ms * 1000),
                  c.is_kept);
        ASSERT_TRUE(sl_state_record_read(record, length, &read));
        EXPECT_EQ(read.left_ms, c.expected_ms) << c.claimed_ms << " " << c.age_ms;
    }
}

TEST(StateRecord, SignedRecordRequiresCompleteSignature)
{
    uint8_t tail[SL_STATE_TAIL_BYTES] = {}, record[SL_STATE_BYTES_MAX];
    sl_state_record r = {};
    r.run = 1;
    r.id = 5;
    r.originator_id = 6;
    r.word = 7 << SL_ITEM_STATUS_BITS | SL_ITEM_DELETED;
    r.tail = tail;
    uint32_t length = sl_state_record_write(record, sizeof(record), SL_RECORD_STATE, &r);
    ASSERT_EQ(length, SL_STATE_HEAD_BYTES + SL_STATE_STAMP_BYTES + SL_STATE_TAIL_BYTES);
    sl_state_record read;
    EXPECT_TRUE(sl_state_record_read(record, length, &read));
    while (length-- > 0)
        EXPECT_FALSE(sl_state_record_read(record, length, &read)) << length;
    record[1] = 0;
    EXPECT_TRUE(sl_state_record_read(record, SL_STATE_HEAD_BYTES + SL_STATE_STAMP_BYTES, &read));
    record[1] = SL_RECORD_SIGNED + 1;
    EXPECT_FALSE(sl_state_record_read(record, SL_STATE_HEAD_BYTES + SL_STATE_STAMP_BYTES, &read))
        << "no such algorithm";
}

TEST_F(SignedClaims, AddressChangeNeverPublishesUnsignedClaim)
{
    form(cluster, 3);
    sl_engine *e = cluster.node(2).engine;
    sl_engine_addresses addresses = {};
    addresses.v4 = Cluster::address_of(9);
    ASSERT_EQ(sl_engine_set_addresses(e, cluster.now(), &addresses, sizeof(addresses)), 0);
    const sl_cold *claim = sl_view_cold_record(e->view, e->self_slot);
    EXPECT_EQ(claim->v4_ip[3], 9);
    EXPECT_NE(sl_cold_public_key(claim), nullptr);
}

} // namespace
