// SPDX-License-Identifier: BSD-3-Clause
// The messages between two threads about BFD sessions, here in turns; bfd_race_test.cc runs both at
// once.
#include <cerrno>

#include "tests/unit/modules/bfd/bfd_mailbox.h"

namespace
{

class BfdMailbox : public testing::Test, public Mailbox
{
  protected:
    BfdMailbox() : Mailbox(2)
    {
    }

    uint32_t next_wish()
    {
        sl_bfd_config wish = {};
        return sl_bfd_mailbox_next_wish(mailbox, &wish) ? wish.discriminator : NONE;
    }
    uint32_t next_changed()
    {
        uint32_t discriminator;
        return sl_bfd_mailbox_next_changed(mailbox, &discriminator) ? discriminator : NONE;
    }
    void write(uint32_t discriminator, uint8_t state, uint64_t now_ns, bool is_news = true)
    {
        struct sl_bfd_status status = {};
        status.discriminator = discriminator;
        status.place = places.at(discriminator);
        status.state = state;
        sl_bfd_mailbox_write(mailbox, &status, now_ns, is_news);
    }
    // Takes a wish, and remembers its place.
    void fulfil()
    {
        sl_bfd_config wish = {};
        ASSERT_TRUE(sl_bfd_mailbox_next_wish(mailbox, &wish));
        places[wish.discriminator] = wish.place;
    }

    static constexpr uint32_t NONE = UINT32_MAX;
    std::map<uint32_t, uint32_t> places;
};

TEST_F(BfdMailbox, AWishIsTakenOnceAndTheLatestCounts)
{
    ASSERT_EQ(set(7, 100), 0);
    ASSERT_EQ(set(7, 200), 0);
    sl_bfd_config wish = {};
    ASSERT_TRUE(sl_bfd_mailbox_next_wish(mailbox, &wish));
    EXPECT_EQ(wish.discriminator, 7u);
    EXPECT_EQ(wish.min_tx_us, 200u);
    EXPECT_EQ(next_wish(), NONE);
    sl_bfd_mailbox_remove(mailbox, 7);
    EXPECT_EQ(next_wish(), 0u);
    EXPECT_EQ(next_wish(), NONE);
}

TEST_F(BfdMailbox, ThereAreNoMoreSessionsThanPlaces)
{
    EXPECT_EQ(set(1), 0);
    EXPECT_EQ(set(2), 0);
    EXPECT_EQ(set(3), -ENOSPC);
    EXPECT_EQ(set(0), -EINVAL);
    sl_bfd_mailbox_remove(mailbox, 1);
    EXPECT_EQ(set(3), 0);
}

TEST_F(BfdMailbox, AReportIsReadOnlyUnderItsOwnSession)
{
    struct sl_bfd_report report;
    set(7);
    EXPECT_FALSE(sl_bfd_mailbox_read(mailbox, 7, &report)) << "nobody has taken it yet";
    fulfil();
    write(7, SL_BFD_DOWN, 5);
    EXPECT_EQ(next_changed(), 7u);
    EXPECT_EQ(next_changed(), NONE);
    ASSERT_TRUE(sl_bfd_mailbox_read(mailbox, 7, &report));
    EXPECT_EQ(report.since_ns, 5u);
    sl_bfd_mailbox_remove(mailbox, 7);
    EXPECT_FALSE(sl_bfd_mailbox_read(mailbox, 7, &report));
    set(8); // at the same place
    EXPECT_FALSE(sl_bfd_mailbox_read(mailbox, 8, &report));
}

TEST_F(BfdMailbox, CountersAreNoNews)
{
    set(7);
    fulfil();
    write(7, SL_BFD_DOWN, 5, false);
    EXPECT_EQ(next_changed(), NONE);
}

TEST_F(BfdMailbox, UpsAndDownsAreCountedAlsoUnderANewDiscriminator)
{
    struct sl_bfd_report report;
    set(7);
    fulfil();
    write(7, SL_BFD_DOWN, 1);
    write(7, SL_BFD_UP, 2);
    write(7, SL_BFD_UP, 3);
    write(7, SL_BFD_DOWN, 4);
    write(7, SL_BFD_UP, 5);
    set(8);
    fulfil();
    sl_bfd_mailbox_copy(mailbox, places[7], places[8]);
    write(8, SL_BFD_UP, 9);
    ASSERT_TRUE(sl_bfd_mailbox_read(mailbox, 8, &report));
    EXPECT_EQ(report.ups, 2u);
    EXPECT_EQ(report.downs, 1u);
    EXPECT_EQ(report.since_ns, 5u);
}

TEST_F(BfdMailbox, ASessionThatEndedIsNoNews)
{
    set(7);
    fulfil();
    write(7, SL_BFD_UP, 1);
    sl_bfd_mailbox_remove(mailbox, 7);
    EXPECT_EQ(next_changed(), NONE);
}

TEST_F(BfdMailbox, AllSessionsAreListed)
{
    sl_bfd_config found = {};
    set(7);
    set(8);
    sl_bfd_mailbox_remove(mailbox, 7);
    ASSERT_TRUE(sl_bfd_mailbox_next(mailbox, 0, &found));
    EXPECT_EQ(found.discriminator, 8u);
    EXPECT_FALSE(sl_bfd_mailbox_next(mailbox, found.place + 1, &found));
}

} // namespace
