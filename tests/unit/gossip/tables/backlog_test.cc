/* SPDX-License-Identifier: BSD-3-Clause */
#include "lib/failover/tables/backlog.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/arena_memory.h"

namespace
{
class TableBacklog : public ::testing::Test
{
  protected:
    TableBacklog()
    {
        EXPECT_TRUE(sl_backlog_create(&backlog, memory.arena(), BYTES));
    }

    static std::string make_text(uint64_t version)
    {
        return std::string(1 + version * 37 % 1000, (char)version);
    }

    /* Versions are even. */
    void append()
    {
        const std::string text = make_text(newest += 2);
        sl_table_op op = {};
        op.type = newest % 3 == 0 ? SL_OP_ADD : SL_OP_SET;
        op.position = {newest, 1};
        op.dot = op.type == SL_OP_ADD ? sl_dot{1, 2} : op.position;
        op.text = text.data();
        op.key_bytes = 1;
        op.value_bytes = (uint16_t)(text.size() - 1);
        sl_backlog_append(&backlog, &op, 0);
    }

    static constexpr size_t BYTES = 256 << 10;
    ArenaMemory memory{2 * BYTES};
    sl_backlog backlog;
    uint64_t newest = 0, offset = 0;
};

TEST_F(TableBacklog, EachRecentPositionLeadsToNextChangeAfterWrapping)
{
    for (int round = 0; round < 3000; round++) {
        append();
        const uint64_t version = newest - 2 * std::min<uint64_t>(newest / 2, 1 + round % 150);
        ASSERT_TRUE(sl_backlog_find(&backlog, {version, version != 0}, &offset)) << round;
        sl_table_op op;
        sl_backlog_read(&backlog, offset, 0, &op);
        ASSERT_EQ(op.position.version, version + 2);
        ASSERT_EQ(op.dot.run, op.type == SL_OP_ADD ? 2u : 1u);
        ASSERT_EQ(std::string(op.text, 1u + op.value_bytes), make_text(version + 2));
    }
    EXPECT_FALSE(sl_backlog_find(&backlog, {2, 1}, &offset));
}

TEST_F(TableBacklog, OnlyExactPositionIsFound)
{
    append();
    append();
    for (const sl_dot position : {sl_dot{2, 9}, sl_dot{3, 1}, sl_dot{6, 1}})
        EXPECT_FALSE(sl_backlog_find(&backlog, position, &offset));
}

TEST_F(TableBacklog, ClearingLeavesEveryReaderBehind)
{
    append();
    const uint64_t head = backlog.head;
    sl_backlog_clear(&backlog, {100, 7});
    EXPECT_LT(head, backlog.tail);
    EXPECT_FALSE(sl_backlog_find(&backlog, {2, 1}, &offset));
    EXPECT_TRUE(sl_backlog_find(&backlog, {100, 7}, &offset));
}
} // namespace
