/* SPDX-License-Identifier: BSD-3-Clause */
/* The saved peer list that a node uses to rejoin after a restart. */
#include "dataplane/daemon/self_saver.h"

#include <gtest/gtest.h>

#include <memory>
#include <thread>

#include "tests/unit/fake_node.h"
#include "tests/unit/temp_dir.h"

namespace
{
void poll_and_write(sl_self_saver *saver)
{
    sl_self_saver_poll(saver);
    for (; saver->disk.began_ns != 0; std::this_thread::yield())
        sl_self_saver_collect_write_result(saver);
}

TEST(SavedPeerList, ReplacesDeadMembersAndRemovesThoseThatLeft)
{
    TempDir dir;
    FakeNode node;
    sl_self_saver saver;
    auto options = std::make_unique<sl_options>();
    auto alarms = std::make_unique<sl_alarms>();
    snprintf(options->key_file, sizeof(options->key_file), "%s", dir.file("keys").c_str());
    dir.file("..saved");
    for (int i = 0; i <= SL_FORMER_PEERS_MAX; i++)
        node.add_member("n", SL_ALIVE);
    ASSERT_EQ(sl_self_saver_open(&saver, options.get(), node.node(), alarms.get(), nullptr), 0);
    poll_and_write(&saver);
    ASSERT_EQ(saver.saved.member_count, (uint32_t)SL_FORMER_PEERS_MAX);
    ASSERT_TRUE(sl_endpoint_equal(&saver.saved.members[4], &node.members[5].v4));

    node.members[5].word = sl_word_with_status(node.members[5].word, SL_DEAD);
    node.add_member("new", SL_ALIVE, 1);
    saver.due_ns = 0;
    poll_and_write(&saver);
    EXPECT_TRUE(sl_endpoint_equal(&saver.saved.members[4], &node.members.back().v4));

    for (sl_member_info &member : node.members)
        member.word = sl_word_with_status(member.word, SL_LEFT);
    saver.due_ns = 0;
    poll_and_write(&saver);
    EXPECT_EQ(saver.saved.member_count, 0u);
    sl_self_saver_close(&saver);

    ASSERT_EQ(sl_self_saver_open(&saver, options.get(), node.node(), alarms.get(), nullptr), 0);
    EXPECT_TRUE(saver.current.had_peers) << "or a peer with the wrong key could make it not ready";
    sl_self_saver_close(&saver);
}
} // namespace
