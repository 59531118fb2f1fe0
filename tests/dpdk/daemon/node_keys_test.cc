/* SPDX-License-Identifier: BSD-3-Clause */
/* Key status reporting and key epoch changes. */
#include "tests/dpdk/daemon/node_fixture.h"

namespace node_test
{
TEST_F(DaemonNode, ReportsSecurityOffWithoutKey)
{
    sl_node_keys keys = {};
    sl_node_info info;
    ASSERT_EQ(api.keys(api.context, &keys), 0);
    EXPECT_EQ(keys.count, 0u);
    ASSERT_EQ(api.info(api.context, &info), 0);
    EXPECT_STREQ(info.security, "off");
}

TEST_F(DaemonNode, KeyStatusExcludesMembersThatLeft)
{
    TempDir dir;
    sl_node_keys keys;
    seal(dir.file("keys"));
    fill(4000); // a quarter each: alive, suspect, dead, left
    ASSERT_EQ(api.keys(api.context, &keys), 0);
    EXPECT_EQ(keys.member_count, 3001u);
    EXPECT_EQ(keys.left_count, 1000u);
    EXPECT_EQ(keys.keys[0].sealing_count, 1001u);
    EXPECT_EQ(keys.behind_count, 2000u);
}

// Otherwise peers would reject the node after every later restart.
TEST_F(DaemonNode, ClampsImplausibleStartTime)
{
    TempDir dir;
    seal(dir.file("keys"));
    EXPECT_EQ(mgr.store->node.epoch.count_from, 1700000000u);
    sl_key_mgr_close(&mgr);
    ASSERT_EQ(sl_key_mgr_open(&mgr, &options, getegid(), 3800000000), 0);
    EXPECT_EQ(mgr.store->node.epoch.count_from, SL_GENERATION_START_MAX);
}

TEST_F(DaemonNode, VmRestoreStartsNewKeyEpoch)
{
    TempDir dir;
    const std::string path = dir.file("vmclock0");
    char page[4096] = "VCLK";
    sl_seal_node sealing{};
    sl_key_epoch_mgr epoch_mgr;
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
    sl_key_epoch_mgr_open(&epoch_mgr, path.c_str());
    sl_key_epoch_mgr_poll(&epoch_mgr, &sealing, 1);
    EXPECT_EQ(sl_key_epoch_load(&sealing).salt, 0u);
    page[16]++;
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
    sl_key_epoch_mgr_poll(&epoch_mgr, &sealing, 1);
    const uint32_t salt = sl_key_epoch_load(&sealing).salt;
    EXPECT_NE(salt, 0u);
    sl_key_epoch_mgr_poll(&epoch_mgr, &sealing, 1);
    EXPECT_EQ(sl_key_epoch_load(&sealing).salt, salt);
    sl_key_epoch_mgr_close(&epoch_mgr);
}

} // namespace node_test
