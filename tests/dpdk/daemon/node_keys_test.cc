/* SPDX-License-Identifier: BSD-3-Clause */
/* How a node changes its keys and its lives. */
#include "tests/dpdk/daemon/node_fixture.h"

namespace node_test
{
TEST_F(Node, WithoutAKeySaysSo)
{
    sl_node_keys keys = {};
    sl_node_info info;
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    EXPECT_EQ(keys.count, 0u);
    ASSERT_EQ(asked.info(asked.context, &info), 0);
    EXPECT_STREQ(info.security, "off");
}

TEST_F(Node, ComparesItsKeysWithAllMembersThatHaveNotLeft)
{
    TempDir dir;
    sl_node_keys keys;
    seal(dir.file("keys"));
    fill(4000); // a quarter each: alive, suspect, dead, left
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    EXPECT_EQ(keys.member_count, 3001u);
    EXPECT_EQ(keys.left_count, 1000u);
    EXPECT_EQ(keys.keys[0].sealing_count, 1001u);
    EXPECT_EQ(keys.behind_count, 2000u);
}

// Others would refuse all its later starts, and this node would refuse their reports of that.
TEST_F(Node, DoesNotCountFromATimeThatNobodyBelieves)
{
    TempDir dir;
    seal(dir.file("keys"));
    EXPECT_EQ(mgr.store->node.life.count_from, 1700000000u);
    sl_key_mgr_close(&mgr);
    ASSERT_EQ(sl_key_mgr_open(&mgr, &options, getegid(), 3800000000), 0);
    EXPECT_EQ(mgr.store->node.life.count_from, SL_GENERATION_START_MAX);
}

TEST_F(Node, SealsUnderNewKeysWhenTheHypervisorSaysThatTheMachineWasPutBack)
{
    TempDir dir;
    const std::string path = dir.file("vmclock0");
    char page[4096] = "VCLK";
    sl_seal_node sealing{};
    sl_key_epoch_mgr life;
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
    sl_key_epoch_mgr_open(&life, path.c_str());
    sl_key_epoch_mgr_poll(&life, &sealing, 1);
    EXPECT_EQ(sl_key_epoch_load(&sealing).salt, 0u);
    page[16]++;
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
    sl_key_epoch_mgr_poll(&life, &sealing, 1);
    const uint32_t salt = sl_key_epoch_load(&sealing).salt;
    EXPECT_NE(salt, 0u);
    sl_key_epoch_mgr_poll(&life, &sealing, 1);
    EXPECT_EQ(sl_key_epoch_load(&sealing).salt, salt);
    sl_key_epoch_mgr_close(&life);
}

} // namespace node_test
