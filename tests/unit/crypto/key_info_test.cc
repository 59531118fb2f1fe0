// SPDX-License-Identifier: BSD-3-Clause
// Members advertise the fingerprints of their keys in their claims.
#include "tests/unit/puppet.h"

namespace
{
const sl_key_info ONE = {1, {0x11110001}}, TWO = {2, {0x11110001, 0x22220002}};
const sl_key_info FOUR = {4, {4, 3, 2, 1}};

class KeyInfo : public ::testing::Test
{
  protected:
    KeyInfo()
    {
        cluster.configure = [](sl_config &c) { c.keys = ONE; };
    }
    void set_keys(int number, const sl_key_info &info)
    {
        ASSERT_EQ(sl_engine_advertise_keys(cluster.node(number).engine, cluster.now(), &info,
                                           sizeof(info)),
                  0);
        cluster.node(number).step(nullptr);
    }
    // Returns the key fingerprints that the member advertises, as seen by node 1.
    std::vector<uint32_t> claimed_fingerprints(const std::string &name)
    {
        const sl_view *view = sl_engine_view(cluster.node(1).engine);
        const uint32_t slot = sl_view_find(view, cluster.node(1).id_of(name), nullptr);
        const sl_identity identity = sl_cold_identity(sl_view_cold_record(view, slot));
        const sl_key_info info = sl_identity_key_info(&identity);
        return {info.fingerprints, info.fingerprints + info.count};
    }

    Cluster cluster;
};

TEST_F(KeyInfo, IsAdvertisedOnlyWhileTheMemberHasSeveralKeys)
{
    cluster.start(1, {});
    cluster.start(2, {1});
    cluster.run(5 * kS);
    EXPECT_TRUE(claimed_fingerprints("n2").empty());
    set_keys(2, TWO);
    const uint64_t word = cluster.node(2).word();
    set_keys(2, TWO);
    EXPECT_EQ(cluster.node(2).word(), word) << "unchanged keys cause no update";
    cluster.run(kS);
    EXPECT_EQ(claimed_fingerprints("n2"), (std::vector<uint32_t>{0x11110001, 0x22220002}));
    set_keys(2, ONE);
    cluster.run(kS);
    EXPECT_TRUE(claimed_fingerprints("n2").empty());
}

TEST_F(KeyInfo, KeyFingerprintsOfAllMembersFitInFullTable)
{
    constexpr int kMembers = 4000;
    cluster.configure = [](sl_config &c) {
        c.keys = ONE;
        c.max_members = kMembers + 1;
        c.member_record_bytes = 40;
    };
    ClusterNode &node = cluster.start(1, {});
    char fields[SL_FIELDS_BYTES_MAX];
    for (const sl_key_info &info : {ONE, FOUR}) {
        for (int i = 0; i < kMembers; i++) {
            Puppet member(cluster, 1000 + i, "member-of-" + std::to_string(100000 + i));
            sl_identity identity = {};
            std::vector<uint8_t> claim(SL_RECORD_ALIVE_BYTES_MAX);
            identity.v4 = Cluster::address_of(1000 + i);
            identity.name = member.name.c_str();
            identity.name_bytes = (uint8_t)member.name.size();
            identity.fields = fields;
            identity.fields_bytes = sl_fields_write_key_info(fields, &info);
            claim.resize(sl_record_write_alive(claim.data(), (uint32_t)claim.size(),
                                               node.id_of(member.name),
                                               member.word + 4 * info.count, &identity));
            member.gossip(node, {claim});
            cluster.run(kS / 10000);
        }
        ASSERT_EQ(node.live_count(), kMembers + 1u);
    }
    EXPECT_EQ(sl_engine_counters(node.engine)->drops[SL_DROP_MEMBER_RECORDS_FULL], 0u);
    EXPECT_EQ(claimed_fingerprints("member-of-103999").size(), 4u);
}

TEST_F(KeyInfo, KeyChangeTriggersImmediateReconnect)
{
    bool is_key_right = false;
    cluster.reachable = [&](int, int) { return is_key_right; };
    cluster.start(1, {});
    cluster.start(2, {1});
    for (int round = 0; round < 6; round++) { // at first it joins, then it reconnects
        is_key_right = false;
        cluster.run(120 * kS);
        is_key_right = true;
        set_keys(2, round % 2 == 0 ? TWO : ONE);
        EXPECT_TRUE(cluster.run_until(
            [&] { return cluster.node(1).live_count() == 2 && cluster.node(2).live_count() == 2; },
            2 * kS))
            << round;
    }
}
} // namespace
