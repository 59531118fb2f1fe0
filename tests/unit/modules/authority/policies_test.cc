// SPDX-License-Identifier: BSD-3-Clause
// Policy records reach all members by gossip and anti-entropy, but only if the authority signed
// them.
#include "lib/gossip/log/replication.h"
#include "lib/store/diff/have_filter.h"
#include "tests/unit/modules/authority/policies_fixture.h"

namespace
{

class Policies : public PoliciesCluster
{
  protected:
    // Sends arbitrary records from one member to another, as an adversary could.
    void send_gossip(int from, int to, const std::vector<Bytes> &records)
    {
        Bytes frame(SL_HEADER_BYTES);
        sl_header header = {};
        header.type = SL_FRAME_GOSSIP;
        header.cluster_id = sl_cluster_from_name("test").id;
        header.sender_id = id_of(from);
        header.counter = 1;
        sl_header_write(frame.data(), &header);
        sl_header_set_counter(frame.data(), 0, 1);
        for (const Bytes &r : records)
            frame.insert(frame.end(), r.begin(), r.end());
        cluster.send(Cluster::address_of(from), Cluster::address_of(to), frame.data(),
                     (uint32_t)frame.size());
    }
    uint64_t drops(int number, sl_drop reason)
    {
        return sl_engine_counters(cluster.node(number).engine)->drops[reason];
    }
};

TEST_F(Policies, RecordReachesAllMembers)
{
    form(cluster, 10);
    EXPECT_EQ(put(3, policy(SL_POLICY_SET, "set/limit", 7, "40")), 0);
    EXPECT_TRUE(cluster.run_until([&] { return all_hold(7); }, 2 * kS));
    EXPECT_EQ(value_of(9, "set/limit"), "40");
    EXPECT_EQ(value_of(9, "set/other"), "-");
}

TEST_F(Policies, HigherRevisionWinsInAnyOrder)
{
    form(cluster, 5);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/limit", 9, "new")), 0);
    EXPECT_EQ(put(2, policy(SL_POLICY_SET, "set/limit", 8, "old")), 0);
    cluster.run(3 * kS);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/limit", 8, "old")), 0); // from a restored store
    cluster.run(3 * kS);
    for (int n = 1; n <= 5; n++)
        EXPECT_EQ(value_of(n, "set/limit"), "new");
}

TEST_F(Policies, PartitionedMemberCatchesUp)
{
    form(cluster, 6);
    partition(5, 6);
    for (int i = 1; i <= 40; i++)
        EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/" + std::to_string(i), (uint64_t)i)), 0);
    cluster.run(20 * kS);
    EXPECT_EQ(status(5).policies, 0u);
    heal();
    EXPECT_TRUE(cluster.run_until(
        [&] { return status(5).policies == 40 && status(6).policies == 40; }, 10 * kS));
}

TEST_F(Policies, JoinerReceivesRecords)
{
    form(cluster, 3);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/limit", 7, "40")), 0);
    cluster.run(20 * kS);
    cluster.start(4, {1});
    EXPECT_TRUE(cluster.run_until([&] { return value_of(4, "set/limit") == "40"; }, 5 * kS));
}

TEST_F(Policies, AreListedPageByPage)
{
    form(cluster, 1);
    std::set<std::string> keys;
    sl_policy page[3];
    uint64_t after = 0;
    uint32_t count;
    for (int i = 1; i <= 7; i++)
        EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/" + std::to_string(i), (uint64_t)i)), 0);
    do {
        count = sl_policies_list(cluster.node(1).engine, &after, page, 3);
        for (uint32_t i = 0; i < count; i++)
            EXPECT_TRUE(keys.insert(page[i].key).second) << page[i].key;
    } while (count == 3);
    EXPECT_EQ(keys.size(), 7u);
}

TEST_F(Policies, InvalidSignaturesAreRejected)
{
    form(cluster, 2);
    const sl_policy f = policy(SL_POLICY_REVOKE, "member/n1", 7);
    Bytes changed = record_of(f, authority), unsigned_one = changed;
    changed[SL_RECORD_AT_WORD + 5] ^= 0x10; // another revision
    unsigned_one[1] = 0;
    Bytes claimed = record_of(f, key_of(7)); // signed by a member in the authority's name
    sl_be16_store(&claimed[SL_STATE_HEAD_BYTES + f.key_bytes], sl_signer_id(public_keys.first));
    const std::vector<Bytes> bad = {record_of(f, key_of(7)), record_of(f, authority, "other"),
                                    changed, unsigned_one, claimed};
    for (size_t i = 0; i < bad.size(); i++) {
        uint64_t before = drops(2, SL_DROP_CLAIM_UNSIGNED);
        send_gossip(1, 2, {bad[i]});
        cluster.run(kS);
        EXPECT_EQ(status(2).policies, 0u) << i;
        EXPECT_EQ(drops(2, SL_DROP_CLAIM_UNSIGNED), before + 1) << i;
    }
    send_gossip(1, 2, {record_of(f, authority)}); // any member may forward a valid record
    cluster.run(kS);
    EXPECT_EQ(status(2).policies, 1u);
}

TEST_F(Policies, SecondAuthorityKeyCanReplaceRecords)
{
    const sl_private_key second = key_of(201);
    memcpy(public_keys.second, sl_ed25519_public_key(&second), SL_PUBLIC_KEY_BYTES);
    form(cluster, 2);
    send_gossip(1, 2, {record_of(policy(SL_POLICY_REVOKE, "member/n9", 7), authority)});
    cluster.run(kS);
    EXPECT_TRUE(denies(2, "n9"));
    send_gossip(1, 2, {record_of(policy(SL_POLICY_ALLOW, "member/n9", 8), second)});
    cluster.run(kS);
    EXPECT_FALSE(denies(2, "n9"));
    EXPECT_EQ(status(2).policies, 1u);
}

TEST_F(Policies, RevocationsHaveReservedCapacity)
{
    cluster.configure = [this](sl_config &c) {
        c.authority = &public_keys;
        c.max_policy_records = 8;
    };
    form(cluster, 1);
    for (uint64_t i = 1; i <= 8; i++)
        EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/" + std::to_string(i), i)), 0);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/9", 9)), -ENOSPC);
    EXPECT_EQ(put(1, policy(SL_POLICY_REVOKE, "member/n2", 10)), 0);
    EXPECT_EQ(put(1, policy(SL_POLICY_REVOKE, "id/00000000000000aa", 11)), 0);
    EXPECT_TRUE(denies(1, "n2"));
    EXPECT_EQ(status(1).revoked, 2u);
}

// Large policy records must spread by gossip, because anti-entropy is slower.
TEST_F(Policies, LargeRecordsAreGossiped)
{
    form(cluster, 10);
    const std::string longest(SL_POLICY_VALUE_BYTES_MAX - 64, 'v');
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/long", 7, longest)), 0);
    uint32_t learned = 0;
    EXPECT_TRUE(cluster.run_until([&] { return all_hold(7); }, kS));
    for (auto &[number, node] : cluster.nodes)
        learned += node->engine->learned[SL_STORE_POLICIES];
    EXPECT_LE(learned, 1u); // gossip may miss one node
}

// Most members do not have it yet, so it is sent in full and not as a HAVE.
TEST_F(Policies, RecordLearnedBySyncIsGossipedInFull)
{
    form(cluster, 1);
    const Bytes record = record_of(policy(SL_POLICY_REVOKE, "member/n2", 7), authority);
    sl_engine *e = cluster.node(1).engine;
    cluster.run(e->config.join_grace_ns + kS);
    sl_items_merge(e, record.data(), (uint32_t)record.size(),
                   {true, true, 0, sl_replica_merge_entry});
    const sl_rumors *rumors = &sl_items_get_store(e, SL_STORE_POLICIES)->rumors;
    uint32_t entry = sl_rumors_next_in_class(rumors, SL_CLASS_POLICY, SL_ENTRY_NONE);
    ASSERT_NE(entry, SL_ENTRY_NONE);
    EXPECT_EQ(rumors->all[entry].sends, 0u);
}

TEST_F(Policies, RevisionFromUnknownSenderIsIgnored)
{
    form(cluster, 1);
    sl_input input = {};
    input.header.sender_id = 77;
    input.header.authority_revision = 1000;
    sl_relays_check_peer_revision(cluster.node(1).engine, &input);
    EXPECT_EQ(status(1).advertised_revision, 0u);
}

// Each of these would undo a revocation.
TEST_F(Policies, TombstonesAndRecordsWithTtlOrWithoutKeyAreRejected)
{
    form(cluster, 2);
    sl_cluster c = sl_cluster_from_name("test");
    uint64_t originator = sl_authority_id(&c);
    const uint8_t tail[SL_STATE_TAIL_BYTES] = {};
    sl_state_record deleted = {}, keyless = {}, expiring = {};
    deleted.id = sl_item_id(&c, originator, "member/n1", 9);
    deleted.word = sl_policy_word(9) | SL_ITEM_DELETED;
    deleted.originator_id = originator;
    deleted.text = "";
    deleted.tail = tail;
    keyless = expiring = deleted;
    keyless.id = originator;
    keyless.word = expiring.word = sl_policy_word(9);
    char text[] = "member/n1??";
    sl_be16_store((uint8_t *)text + 9, sl_signer_id(public_keys.first));
    expiring.text = text;
    expiring.value_bytes = SL_POLICY_SIGNER_BYTES;
    expiring.key_bytes = 9;
    expiring.has_ttl = true;
    expiring.left_ms = 1000;
    EXPECT_EQ(put(2, policy(SL_POLICY_REVOKE, "member/n1", 7)), 0);
    for (const sl_state_record &r : {deleted, keyless, expiring}) {
        Bytes bytes(SL_STATE_BYTES_MAX);
        sl_message message;
        bytes.resize(
            sl_state_record_write(bytes.data(), (uint32_t)bytes.size(), SL_RECORD_POLICY, &r));
        sl_signing_input_from_record(&message, &c, bytes.data(), (uint32_t)bytes.size());
        sl_ed25519_sign(&authority, message.text, message.bytes,
                        &bytes[bytes.size() - SL_SIGNATURE_BYTES]);
        EXPECT_EQ(put(2, bytes), -EINVAL);
        send_gossip(1, 2, {bytes});
        cluster.run(5 * kS);
        EXPECT_EQ(status(2).revision, 7u);
        EXPECT_TRUE(denies(2, "n1"));
    }
}

// A HAVE carries the low 16 bits of the revision, which counts seconds.
TEST_F(Policies, NewerRecordIsDetectedFrom16BitRevision)
{
    form(cluster, 1);
    const uint64_t held = 1800000000;
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/limit", held)), 0);
    const sl_store &store = sl_items_get_store(cluster.node(1).engine, SL_STORE_POLICIES)->store;
    sl_store_range range;
    struct sl_item item;
    sl_store_range_begin(&range, &store, 1, UINT64_MAX);
    ASSERT_TRUE(sl_store_range_next(&range, &item));
    for (uint64_t later : {0, 1, 20000, 40000, 65535}) {
        sl_haves haves = {SL_RECORD_HAVE, SL_STORE_POLICIES, 1, {}};
        haves.all[0] = sl_have_from_item(true, item.id, sl_policy_word(held + later));
        sl_haves_filter_missing(&store, &haves);
        EXPECT_EQ(haves.count, later > 0) << later;
    }
}

TEST_F(Policies, LateOldRecordDoesNotLowerRevision)
{
    form(cluster, 1);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/a", 9)), 0);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/b", 5)), 0);
    EXPECT_EQ(status(1).revision, 9u);
    EXPECT_EQ(status(1).policies, 2u);
}

TEST_F(Policies, PutReturnsSpecificErrors)
{
    cluster.configure = [this](sl_config &c) {
        c.authority = c.name[1] == '2' ? nullptr : &public_keys;
        c.max_policy_records = 2;
    };
    form(cluster, 2);
    EXPECT_EQ(put(2, policy(SL_POLICY_SET, "set/a", 1)), -EOPNOTSUPP);
    EXPECT_EQ(put(1, record_of(policy(SL_POLICY_SET, "set/a", 1), key_of(7))), -EINVAL);
    EXPECT_EQ(put(1, Bytes(50)), -EINVAL);
    const std::string long_key = "set/" + std::string(40, 'k'),
                      longest(SL_POLICY_VALUE_BYTES_MAX, 'v');
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, long_key, 1, longest)), -EMSGSIZE);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/a", 1)), 0);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/b", 2)), 0);
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/c", 3)), -ENOSPC);
    sl_engine_leave(cluster.node(1).engine, cluster.now());
    EXPECT_EQ(put(1, policy(SL_POLICY_SET, "set/a", 4)), -ESHUTDOWN);
}

} // namespace
