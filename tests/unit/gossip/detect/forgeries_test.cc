// SPDX-License-Identifier: BSD-3-Clause
// A compromised member can sign arbitrary records. They must not harm other members.
#include "tests/unit/crypto/signed_fixture.h"

extern "C" {
#include "lib/engine/engine_state.h"
}

namespace
{

// n3 is the adversary.
class Forgeries : public SignedCluster
{
  protected:
    void SetUp() override
    {
        form(cluster, 3);
    }

    sl_engine *engine(int number)
    {
        return cluster.node(number).engine;
    }

    // An item of n3, with a version that no honest member reaches for years.
    sl_state_record item(uint64_t id, uint64_t status, const char *key = "")
    {
        sl_state_record r = {};
        r.run = 1;
        r.id = id;
        r.word =
            sl_version_from_us(SL_GENERATION_EPOCH_S * 1000000) << SL_ITEM_STATUS_BITS | status;
        r.originator_id = id_of("n3");
        r.key_bytes = (uint8_t)strlen(key);
        r.text = key;
        return r;
    }

    uint64_t item_id(const std::string &originator, const std::string &key)
    {
        return sl_item_id(&hash_, id_of(originator), key.data(), key.size());
    }

    // Merges the record at one node as if it had been verified, without stepping the engine.
    void merge(int to, sl_state_record r, uint8_t type = SL_RECORD_STATE)
    {
        const uint8_t tail[SL_STATE_TAIL_BYTES] = {};
        Bytes record(200);
        r.tail = tail;
        record.resize(sl_state_record_write(record.data(), 200, type, &r));
        record = sign(record, 3);
        sl_items_merge(engine(to), record.data(), (uint32_t)record.size(),
                       {true, false, 0, sl_replica_merge_entry});
    }

    void deliver(const sl_state_record &r, uint8_t type = SL_RECORD_STATE)
    {
        for (int to : {1, 2}) {
            merge(to, r, type);
            cluster.node(to).step(nullptr);
        }
    }

    Bytes accusation(const std::string &name, uint64_t word)
    {
        const uint8_t blank[SL_SIGNATURE_BYTES] = {};
        Bytes record(SL_RECORD_SIGNED_ACCUSATION_BYTES);
        sl_record_write_signed_accusation(record.data(), (uint32_t)record.size(), id_of(name), word,
                                          id_of("n3"), blank);
        return sign(record, 3);
    }
};

TEST_F(Forgeries, DeletionCannotHijackAnotherMembersKeyId)
{
    deliver(item(item_id("n1", "load"), SL_ITEM_DELETED));
    deliver(item(item_id("n1", "load"), SL_ITEM_DELETED, "load"));
    ASSERT_EQ(set(1, "load", "7"), 0);
    EXPECT_TRUE(cluster.run_until([&] { return get(2, 1, "load") == "7"; }, 5 * kS));
}

// This also happens with honest members if a packet is delayed.
TEST_F(Forgeries, ValueOlderThanCompleteLogIsIgnored)
{
    sl_state_record newest = item(item_id("n3", "other"), SL_ITEM_DELETED, "other");
    const sl_state_record value = item(item_id("n3", "load"), 0, "load");
    newest.word += 1ull << SL_ITEM_STATUS_BITS;
    merge(1, newest);
    merge(1, value);
    EXPECT_EQ(sl_hashtable_word(&kv_items(1)->store.table, newest.id), newest.word);
    EXPECT_EQ(sl_hashtable_word(&kv_items(1)->store.table, value.id), 0u);
}

TEST_F(Forgeries, DeletionThatNamesUnknownKeyIsStoredAsTombstone)
{
    deliver(item(item_id("n3", "load"), SL_ITEM_DELETED, "load"));
    EXPECT_EQ(kv_items(1)->store.totals.item_count, 1u);
    EXPECT_EQ(kv_items(1)->store.totals.live_count, 0u);
}

TEST_F(Forgeries, EventWithMissingOrExcessiveTtlIsRejected)
{
    sl_state_record event = item(item_id("n3", "twelve bytes"), 0, "twelve bytes");
    event.text = "twelve bytes\1e";
    event.value_bytes = 2;
    const sl_store &events = sl_items_get_store(engine(1), SL_STORE_EVENTS)->store;
    deliver(item(id_of("n3"), 0), SL_RECORD_EVENT);
    deliver(event, SL_RECORD_EVENT);
    event.has_ttl = true;
    event.left_ms = SL_USER_EVENT_RETENTION_NS / kMs + 1;
    deliver(event, SL_RECORD_EVENT);
    EXPECT_EQ(events.totals.item_count, 0u);
    event.left_ms--;
    deliver(event, SL_RECORD_EVENT);
    EXPECT_EQ(events.totals.item_count, 1u);
}

TEST_F(Forgeries, KeyRewrittenWithShorterTtlExpiresOnTime)
{
    ASSERT_EQ(set(1, "other", "x", 3600 * kS), 0);
    ASSERT_EQ(set(1, "lease", "x", 3600 * kS), 0);
    ASSERT_EQ(set(1, "third", "x", 3600 * kS), 0);
    ASSERT_EQ(set(1, "lease", "x", kS), 0);
    cluster.run(3 * kS);
    EXPECT_EQ(kv_items(1)->store.totals.live_count, 2u);
    EXPECT_EQ(kv_items(1)->expiring_count, 2u);
}

TEST_F(Forgeries, AccusationsDoNotDegradeHealthOrCauseStall)
{
    Puppet carrier(cluster, 9, "n9");
    const uint64_t stalls = cluster.node(1).stats().stalls, word = cluster.node(1).word();
    for (sl_status status : {SL_SUSPECT, SL_DEAD})
        carrier.gossip(cluster.node(1),
                       {accusation("n1", sl_word_with_status(cluster.node(1).word(), status))});
    EXPECT_EQ(cluster.node(1).word(), sl_word_refute(sl_word_refute(word)));
    EXPECT_EQ(engine(1)->health.contradicted, 0u);
    EXPECT_EQ(cluster.node(1).stats().stalls, stalls);
}

TEST_F(Forgeries, SignedAccusationsCannotForceRepeatedNewGenerations)
{
    Puppet carrier(cluster, 9, "n9");
    const uint64_t first = sl_word_generation(cluster.node(1).word());
    for (uint64_t later : {10, 20, 30}) {
        carrier.gossip(cluster.node(1), {accusation("n1", sl_word(first + later, 0, SL_SUSPECT))});
        cluster.run(kS);
    }
    EXPECT_EQ(sl_word_generation(cluster.node(1).word()), first + 11);
}

TEST_F(Forgeries, EstablishedNodeIgnoresAccusationOfIncarnationItNeverUsed)
{
    Puppet carrier(cluster, 9, "n9");
    engine(1)->config.join_grace_ns = 0;
    const uint64_t word = cluster.node(1).word(), generation = sl_word_generation(word);
    for (uint64_t accused : {sl_word(generation + 10, 0, SL_DEAD),
                             sl_word(generation, SL_REFUTATION_MAX - 1, SL_SUSPECT)})
        carrier.gossip(cluster.node(1), {accusation("n1", accused)});
    EXPECT_EQ(cluster.node(1).word(), word);
    carrier.gossip(cluster.node(1), {accusation("n1", sl_word_with_status(word, SL_SUSPECT))});
    EXPECT_EQ(cluster.node(1).word(), sl_word_refute(word));
}

TEST_F(Forgeries, RemovalDoesNotReplaceDeathStillBeingGossiped)
{
    Puppet carrier(cluster, 9, "n9");
    const uint64_t removed = sl_word_with_status(cluster.node(2).word(), SL_LEFT);
    const auto remove = [&] {
        carrier.gossip(cluster.node(1), {carrier.accusation("n2", removed, "n3")});
    };
    cluster.kill(2);
    remove();
    ASSERT_TRUE(
        cluster.run_until([&] { return cluster.node(1).status_of("n2") >= SL_DEAD; }, 60 * kS));
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_DEAD);
    remove();
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_DEAD);
    cluster.run(3 * kS);
    remove();
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_LEFT);
}

TEST_F(Forgeries, AlreadyRefutedDeathTriggersOneProbe)
{
    Puppet carrier(cluster, 9, "n9");
    const uint64_t dead = sl_word_with_status(cluster.node(2).word(), SL_DEAD);
    carrier.gossip(cluster.node(2), {accusation("n2", dead)});
    cluster.run(kS);
    ASSERT_GT(sl_view_word(sl_engine_view(engine(1)), id_of("n2")), dead);
    cluster.kill(2);
    const uint64_t probes = cluster.node(1).stats().probes;
    for (int i = 0; i < 2; i++)
        carrier.gossip(cluster.node(1), {accusation("n2", dead)});
    EXPECT_EQ(cluster.node(1).stats().probes, probes + 1);
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_ALIVE);
}

TEST_F(Forgeries, DeathWithFarFutureIncarnationOnlyTriggersProbe)
{
    Puppet carrier(cluster, 9, "n9");
    const uint64_t ahead = sl_word_with_status(sl_self_max_refutable_word(engine(1)), SL_DEAD);
    cluster.kill(2);
    const uint64_t probes = cluster.node(1).stats().probes;
    carrier.gossip(cluster.node(1), {accusation("n2", ahead)});
    EXPECT_EQ(cluster.node(1).stats().probes, probes + 1);
    EXPECT_EQ(cluster.node(1).status_of("n2"), SL_ALIVE);
}

TEST_F(Forgeries, PeerIsKnownToHavePairKeyOnlyAfterUsingItInAck)
{
    const uint32_t slot = sl_view_find(sl_engine_view(engine(1)), id_of("n2"), nullptr);
    sl_input late = {};
    late.header.type = SL_FRAME_ACK;
    late.header.sender_id = id_of("n2");
    late.body.probe = {id_of("n2"), id_of("n1"), cluster.node(2).word()};
    cluster.node(1).step(&late);
    EXPECT_EQ(sl_reply_auth_key_flag(engine(1), slot), SL_PROBE_HAS_PAIR_KEY);
    late.header.lane = SL_LANE_PAIR;
    cluster.node(1).step(&late);
    EXPECT_EQ(sl_reply_auth_key_flag(engine(1), slot), 0u);
}

} // namespace
