/* SPDX-License-Identifier: BSD-3-Clause */
/* The saved peer list that a node uses to rejoin after a restart. */
#include "dataplane/daemon/self_saver.h"

#include <gtest/gtest.h>

#include <memory>
#include <thread>

#include "tests/unit/captured_log.h"
#include "tests/unit/fake_node.h"
#include "tests/unit/temp_dir.h"

namespace
{
class SavedPeerList : public CapturedLog
{
  protected:
    void SetUp() override
    {
        snprintf(options->key_file, sizeof(options->key_file), "%s", dir.file("keys").c_str());
        dir.file("..saved");
        for (int i = 0; i <= SL_FORMER_PEERS_MAX; i++)
            node.add_member("n", SL_ALIVE);
        open();
        poll_and_write();
        ASSERT_EQ(saver.saved.member_count, (uint32_t)SL_FORMER_PEERS_MAX);
        ASSERT_TRUE(sl_endpoint_equal(&saver.saved.members[4], &node.members[5].v4));
    }

    void TearDown() override
    {
        sl_self_saver_close(&saver);
    }

    void open()
    {
        ASSERT_EQ(sl_self_saver_open(&saver, options.get(), node.node(), alarms.get(), nullptr), 0);
    }

    void restart()
    {
        sl_self_saver_close(&saver);
        open();
    }

    void poll_and_write()
    {
        saver.due_ns = 0;
        sl_self_saver_poll(&saver);
        for (; saver.disk.began_ns != 0; std::this_thread::yield())
            sl_self_saver_collect_write_result(&saver);
    }

    void make_all_members_leave()
    {
        for (sl_member_info &member : node.members)
            member.word = sl_word_with_status(member.word, SL_LEFT);
        poll_and_write();
    }

    TempDir dir;
    FakeNode node;
    sl_self_saver saver;
    std::unique_ptr<sl_options> options = std::make_unique<sl_options>();
    std::unique_ptr<sl_alarms> alarms = std::make_unique<sl_alarms>();
};

TEST_F(SavedPeerList, ReplacesDeadMembersAndRemovesThoseThatLeftLongAgo)
{
    node.members[5].word = sl_word_with_status(node.members[5].word, SL_DEAD);
    node.add_member("new", SL_ALIVE, 1);
    poll_and_write();
    EXPECT_TRUE(sl_endpoint_equal(&saver.saved.members[4], &node.members.back().v4));

    make_all_members_leave();
    EXPECT_EQ(saver.saved.member_count, (uint32_t)SL_FORMER_PEERS_MAX) << "this node may stop next";
    node.members.resize(1);
    poll_and_write();
    EXPECT_EQ(saver.saved.member_count, 0u);
    restart();
    EXPECT_TRUE(saver.current.had_peers) << "or a peer with the wrong key could make it not ready";
}

TEST_F(SavedPeerList, SparedCertificatesSurviveRestartUntilCleared)
{
    sl_self_saver_set_spared(&saver, {1800000000, 1800000599});
    poll_and_write();
    restart();
    EXPECT_EQ(saver.current.spared.first_s, 1800000000u);
    EXPECT_EQ(saver.current.spared.last_s, 1800000599u);
    sl_self_saver_set_spared(&saver, {});
    poll_and_write();
    restart();
    EXPECT_TRUE(sl_expiry_span_is_empty(saver.current.spared));
}

TEST_F(SavedPeerList, DamagedFileIsLogged)
{
    restart();
    EXPECT_TRUE(lines().empty());
    dir.write("..saved", std::string(100, '\0'));
    restart();
    const std::vector<std::string> logged = lines();
    ASSERT_EQ(logged.size(), 1u);
    EXPECT_NE(logged[0].find("..saved: the file is damaged"), std::string::npos) << logged[0];
}

TEST_F(SavedPeerList, FollowsMembersThatMoveOrSwapAddresses)
{
    node.members[5].v4.port++;
    poll_and_write();
    EXPECT_TRUE(sl_endpoint_equal(&saver.saved.members[4], &node.members[5].v4));

    std::swap(node.members[5].v4, node.members[6].v4);
    poll_and_write();
    restart();
    for (int i = 0; i < SL_FORMER_PEERS_MAX; i++)
        EXPECT_TRUE(sl_endpoint_equal(&saver.saved.members[i], &node.members[i + 1].v4)) << i;
}
} // namespace
