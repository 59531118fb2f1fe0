/* SPDX-License-Identifier: BSD-3-Clause */
/* How a node changes its keys and its lives. */
#include "tests/dpdk/node_fixture.h"

namespace node_test
{
TEST_F(Node, WithoutAKeySaysSoAndChangesNone)
{
    sl_node_keys keys;
    sl_node_info info;
    const sl_node_new_key key = {{1}, SL_SUITE_AES_128_GCM};
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    EXPECT_EQ(keys.count, 0u);
    ASSERT_EQ(asked.info(asked.context, &info), 0);
    EXPECT_STREQ(info.security, "off");
    EXPECT_EQ(asked.key_install(asked.context, &key), -ENOKEY);
    EXPECT_EQ(asked.key_use(asked.context, 1, false), -ENOKEY);
    EXPECT_EQ(asked.key_retire(asked.context, 1, false), -ENOKEY);
    EXPECT_EQ(asked.keys_rotate(asked.context), -ENOKEY);
}

TEST_F(Node, ARotationWaitsForAllThatHaveNotLeftAndIsTheOnlyOne)
{
    TempDir dir;
    uint16_t old = seal(dir.file("keys"));
    sl_node_keys keys;
    fill(MEMBERS - 1);
    ASSERT_EQ(asked.keys_rotate(asked.context), 0);
    EXPECT_EQ(asked.keys_rotate(asked.context), -EINPROGRESS);
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    uint32_t expected = MEMBERS - (MEMBERS - 1) / 4;
    EXPECT_EQ(keys.member_count, expected);
    EXPECT_EQ(keys.behind_count, expected - 1);
    ASSERT_EQ(keys.count, 2u);
    EXPECT_EQ(keys.keys[0].id, old);
    EXPECT_TRUE(keys.keys[0].used);
    EXPECT_EQ(keys.keys[0].member_count, expected);
    EXPECT_EQ(keys.keys[1].id, keys.target);
    EXPECT_EQ(keys.keys[1].member_count, 1u);
}

// Members without keys say nothing of them.
TEST_F(Node, SendsInTheClearUntilAllMembersSayThatTheyHaveTheKey)
{
    TempDir dir;
    options.security = SL_SECURITY_CHANGE;
    options.change_for_ns = UINT64_MAX;
    seal(dir.file("keys"));
    fill(3);
    for (int turn = 0; turn < 2; turn++) {
        rotator.clear.all_ns = 1; // for longer than it must last
        rotator.clear.heard_ns = sl_clock_now(&node->runtime.clock);
        sl_key_rotator_poll(&rotator, 1700000000);
        EXPECT_FALSE(rotator.clear.is_over);
        EXPECT_EQ(keeper.node.clear, SL_CLEAR_TAKEN | SL_CLEAR_SENT);
    }
    keeper.clear_for_ns = 1; // whoever still sends in the clear
    sl_key_rotator_poll(&rotator, 1700000000);
    EXPECT_EQ(keeper.node.clear, 0u);
}

/* Members send their key to one that was away during a rotation; anyone with the cluster's key can
 * forge that. */
struct SentKey : Node {
    TempDir dir;
    uint16_t own = 0, sent = 0;

    void SetUp() override
    {
        Node::SetUp();
        own = seal(dir.file("keys"));
        sl_recall *recall = keeper.node.recall;
        recall->suite = SL_SUITE_AES_128_GCM;
        memset(recall->secret, 7, sizeof(recall->secret));
        sent = sl_group_key_make(SL_SUITE_AES_128_GCM, recall->secret).id;
        recall->state = 1; /* filled */
    }
    void turn()
    {
        sl_key_rotator_poll(&rotator, 1700000000);
    }
    uint64_t ago(uint64_t seconds) const
    {
        return sl_clock_now(&node->runtime.clock) - seconds * 1000000000;
    }
    void try_it()
    {
        turn();
        rotator.alone_since_ns = ago(4);
        turn();
        ASSERT_EQ(used(), sent);
    }
    uint16_t used() const
    {
        return keeper.node.ring->keys[keeper.node.ring->used].id;
    }
};

TEST_F(SentKey, IsTriedOnceNobodyAnswersUnderTheOwnOne)
{
    turn();
    EXPECT_EQ(used(), own);
    try_it();
}

/* Otherwise those members could no longer open its frames. */
TEST_F(SentKey, IsOfferedToTheMembersThatANodeHasReachedBeforeItIsUsed)
{
    sl_node_keys keys;
    fill(3);
    turn();
    EXPECT_EQ(used(), own);
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    EXPECT_EQ(keys.target, sent);
    EXPECT_GT(keys.behind_count, 0u);
}

/* The others would wait for this node, because its file lacks the key. */
TEST_F(SentKey, IsNotOfferedByANodeThatCannotWriteItsKeyFile)
{
    fill(3);
    keeper.file_error = EROFS;
    turn();
    EXPECT_EQ(keeper.node.ring->count, 1u);
}

TEST_F(SentKey, CausesOneRotationAMinute)
{
    rotator.rotation.done = sl_key_target(1700000000 - 59, own);
    fill(3);
    turn();
    EXPECT_EQ(keeper.node.ring->count, 1u);
}

/* The key's sender can also answer under it, with records that members have signed. */
TEST_F(SentKey, EndsTheOwnOneOnlyAfterLong)
{
    try_it();
    fill(3);
    turn();
    EXPECT_NE(sl_key_ring_find(keeper.node.ring, own), nullptr);
    rotator.trial_since_ns = ago(3601);
    turn();
    EXPECT_EQ(sl_key_ring_find(keeper.node.ring, own), nullptr);
    EXPECT_EQ(keeper.node.ring->keys[0].standing, SL_KEY_ROTATED);
}

TEST_F(SentKey, IsForgottenByANodeThatStaysAlone)
{
    try_it();
    rotator.alone_since_ns = ago(31);
    turn();
    EXPECT_EQ(used(), own);
    EXPECT_EQ(keeper.node.ring->count, 1u);
}

TEST_F(Node, KeysChangedByHandAreInTheFileAtOnce)
{
    TempDir dir;
    std::string file = dir.file("keys");
    uint16_t old = seal(file);
    const sl_node_new_key fresh = {{1}, SL_SUITE_CHACHA20_POLY1305};
    sl_key_ring ring;
    char why[SL_KEY_FILE_WHY];
    ASSERT_EQ(asked.key_install(asked.context, &fresh), 0);
    EXPECT_EQ(asked.key_install(asked.context, &fresh), 0) << "again";
    EXPECT_EQ(asked.key_retire(asked.context, old, false), -EBUSY);
    sl_node_keys keys;
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    uint16_t id = keys.keys[1].id;
    ASSERT_EQ(asked.key_use(asked.context, id, false), 0);
    ASSERT_EQ(asked.key_retire(asked.context, old, false), 0);
    EXPECT_EQ(asked.key_retire(asked.context, old, false), -ENOENT);
    ASSERT_EQ(sl_key_file_load(file.c_str(), &ring, why, sizeof(why)), 0) << why;
    ASSERT_EQ(ring.count, 1u);
    EXPECT_EQ(ring.keys[0].id, id);
    auto stats = std::make_unique<sl_node_stats>();
    ASSERT_EQ(asked.stats(asked.context, stats.get()), 0);
    EXPECT_EQ(stats->keys.used, id);
    EXPECT_EQ(stats->keys.held, 1u);
    for (uint8_t secret = 2; secret < 6; secret++) {
        const sl_node_new_key more = {{secret}, SL_SUITE_AES_128_GCM};
        EXPECT_EQ(asked.key_install(asked.context, &more), secret < 5 ? 0 : -ENOBUFS);
    }
}

TEST_F(Node, ARotationAndItsEndAreStillKnownAfterTheNextStart)
{
    TempDir dir;
    const sl_node_new_key fresh = {{1}, SL_SUITE_AES_128_GCM};
    auto start_again = [&] {
        sl_key_keeper_close(&keeper);
        EXPECT_EQ(sl_key_keeper_open(&keeper, &options, 1700000001), 0);
        sl_key_rotator_open(&rotator, &keeper, &node->runtime, "test");
    };
    seal(dir.file("keys"));
    fill(1);
    ASSERT_EQ(asked.keys_rotate(asked.context), 0);
    uint64_t target = rotator.rotation.target;
    start_again();
    EXPECT_EQ(asked.keys_rotate(asked.context), -EINPROGRESS);
    EXPECT_EQ(rotator.rotation.target, target);
    ASSERT_EQ(asked.key_install(asked.context, &fresh), 0) << "by hand, which ends the rotation";
    start_again();
    EXPECT_EQ(rotator.rotation.target, 0u);
    EXPECT_EQ(rotator.rotation.done, target);
}

// Others would refuse all its later starts, and this node would refuse their reports of that.
TEST_F(Node, DoesNotCountFromATimeThatNobodyBelieves)
{
    TempDir dir;
    seal(dir.file("keys"));
    EXPECT_EQ(keeper.node.life.count_from, 1700000000u);
    sl_key_keeper_close(&keeper);
    ASSERT_EQ(sl_key_keeper_open(&keeper, &options, 3800000000), 0);
    EXPECT_EQ(keeper.node.life.count_from, SL_GENERATION_START_MAX);
}

TEST_F(Node, SealsUnderNewKeysWhenTheHypervisorSaysThatTheMachineWasPutBack)
{
    TempDir dir;
    const std::string path = dir.file("vmclock0");
    char page[4096] = "VCLK";
    sl_seal_node sealing{};
    sl_life_keeper life;
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
    sl_life_keeper_open(&life, path.c_str());
    sl_life_keeper_poll(&life, &sealing, 1);
    EXPECT_EQ(sl_life_load(&sealing).salt, 0u);
    page[16]++;
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
    sl_life_keeper_poll(&life, &sealing, 1);
    const uint32_t salt = sl_life_load(&sealing).salt;
    EXPECT_NE(salt, 0u);
    sl_life_keeper_poll(&life, &sealing, 1);
    EXPECT_EQ(sl_life_load(&sealing).salt, salt);
    sl_life_keeper_close(&life);
}

TEST_F(Node, AKeyThatItsFileLacksCountsAsMissingBecauseTheNextStartWouldLoseIt)
{
    TempDir dir;
    std::string file = dir.file("keys");
    uint16_t old = seal(file);
    ASSERT_EQ(rename(dir.write("other", "# not what the node opened\n").c_str(), file.c_str()), 0);
    const sl_node_new_key fresh = {{1}, SL_SUITE_AES_128_GCM};
    ASSERT_EQ(asked.key_install(asked.context, &fresh), 0);
    sl_node_keys keys;
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    ASSERT_EQ(keys.count, 2u);
    EXPECT_EQ(keys.keys[0].id, old);
    EXPECT_EQ(keys.keys[0].member_count, 1u);
    EXPECT_EQ(keys.keys[1].member_count, 0u);
    EXPECT_EQ(asked.key_use(asked.context, keys.keys[1].id, false), -ESRCH);
    EXPECT_EQ(asked.keys_rotate(asked.context), -EROFS);
}

} // namespace node_test
