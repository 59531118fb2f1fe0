// SPDX-License-Identifier: BSD-3-Clause
// The records that two views exchange about the members that one of them lacks.
#include "lib/store/diff/compare.h"

#include "tests/unit/store/view_fixture.h"

using namespace view_test;

namespace
{

class SyncComparison : public testing::Test
{
  protected:
    SyncComparison()
    {
        uint32_t slot;
        EXPECT_EQ(view.add(7, alive(3), &slot, "seven"), 0);
        member = {7, alive(3), slot, sl_view_cold_record(view.v, slot)};
        c.store = sl_view_get_store(view.v);
        c.out = out;
    }

    Host host;
    View view{make_config(&host, 16)};
    sl_item member{};
    uint8_t out[256];
    sl_compare c{};
};

TEST_F(SyncComparison, RecordThatDoesNotFitInFrameIsNotCountedAsWritten)
{
    ASSERT_TRUE(sl_compare_write_record(&c, &member, sizeof(out)));
    EXPECT_EQ(c.written, 1u);
    EXPECT_FALSE(c.is_truncated);
    uint32_t length = c.length_bytes;
    EXPECT_FALSE(sl_compare_write_record(&c, &member, 2 * length - 1));
    EXPECT_EQ(c.written, 1u) << "the record is left for the next frame";
    EXPECT_EQ(c.length_bytes, length);
    EXPECT_TRUE(c.is_truncated);
    EXPECT_FALSE(sl_compare_write_record(&c, &member, length)) << "nor where no byte is left";
    EXPECT_EQ(c.written, 1u);
}

TEST_F(SyncComparison, SkipsRecordsSentInEarlierFrame)
{
    c.skip = 1;
    EXPECT_TRUE(sl_compare_write_record(&c, &member, sizeof(out)));
    EXPECT_EQ(c.length_bytes, 0u);
    EXPECT_TRUE(sl_compare_write_record(&c, &member, sizeof(out)));
    EXPECT_GT(c.length_bytes, 0u);
}

} // namespace
