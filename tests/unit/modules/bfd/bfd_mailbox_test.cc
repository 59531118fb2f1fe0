// SPDX-License-Identifier: BSD-3-Clause
// Single-threaded tests of the mailbox between the two BFD threads. See bfd_race_test.cc for
// concurrency.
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

    uint32_t next_request()
    {
        sl_bfd_config request = {};
        return sl_bfd_mailbox_next_request(mailbox, &request) ? request.discriminator : NONE;
    }
    uint32_t next_changed()
    {
        uint32_t discriminator;
        return sl_bfd_mailbox_next_changed(mailbox, &discriminator) ? discriminator : NONE;
    }
    void write(uint32_t discriminator, uint8_t state, uint64_t now_ns, bool is_change = true)
    {
        struct sl_bfd_status status = {};
        status.discriminator = discriminator;
        status.slot = slots.at(discriminator);
        status.state = state;
        sl_bfd_mailbox_write_report(mailbox, &status, now_ns, is_change);
    }
    // Dequeues a session request and remembers its slot.
    void accept_request()
    {
        sl_bfd_config request = {};
        ASSERT_TRUE(sl_bfd_mailbox_next_request(mailbox, &request));
        slots[request.discriminator] = request.slot;
    }

    static constexpr uint32_t NONE = UINT32_MAX;
    std::map<uint32_t, uint32_t> slots;
};

TEST_F(BfdMailbox, LatestRequestIsDequeuedOnce)
{
    ASSERT_EQ(set(7, 100), 0);
    ASSERT_EQ(set(7, 200), 0);
    sl_bfd_config request = {};
    ASSERT_TRUE(sl_bfd_mailbox_next_request(mailbox, &request));
    EXPECT_EQ(request.discriminator, 7u);
    EXPECT_EQ(request.min_tx_us, 200u);
    EXPECT_EQ(next_request(), NONE);
    sl_bfd_mailbox_remove_session(mailbox, 7);
    EXPECT_EQ(next_request(), 0u);
    EXPECT_EQ(next_request(), NONE);
}

TEST_F(BfdMailbox, RejectsSessionsBeyondCapacity)
{
    EXPECT_EQ(set(1), 0);
    EXPECT_EQ(set(2), 0);
    EXPECT_EQ(set(3), -ENOSPC);
    EXPECT_EQ(set(0), -EINVAL);
    sl_bfd_mailbox_remove_session(mailbox, 1);
    EXPECT_EQ(set(3), 0);
}

TEST_F(BfdMailbox, ReusedSlotDoesNotExposeOldReport)
{
    struct sl_bfd_report report;
    set(7);
    EXPECT_FALSE(sl_bfd_mailbox_read_report(mailbox, 7, &report))
        << "the request has not been dequeued yet";
    accept_request();
    write(7, SL_BFD_DOWN, 5);
    EXPECT_EQ(next_changed(), 7u);
    EXPECT_EQ(next_changed(), NONE);
    ASSERT_TRUE(sl_bfd_mailbox_read_report(mailbox, 7, &report));
    EXPECT_EQ(report.since_ns, 5u);
    sl_bfd_mailbox_remove_session(mailbox, 7);
    EXPECT_FALSE(sl_bfd_mailbox_read_report(mailbox, 7, &report));
    set(8); // reuses the slot
    EXPECT_FALSE(sl_bfd_mailbox_read_report(mailbox, 8, &report));
}

TEST_F(BfdMailbox, CounterUpdateIsNotReportedAsChange)
{
    set(7);
    accept_request();
    write(7, SL_BFD_DOWN, 5, false);
    EXPECT_EQ(next_changed(), NONE);
}

TEST_F(BfdMailbox, TransitionCountsSurviveDiscriminatorChange)
{
    struct sl_bfd_report report;
    set(7);
    accept_request();
    write(7, SL_BFD_DOWN, 1);
    write(7, SL_BFD_UP, 2);
    write(7, SL_BFD_UP, 3);
    write(7, SL_BFD_DOWN, 4);
    write(7, SL_BFD_UP, 5);
    set(8);
    accept_request();
    sl_bfd_mailbox_copy_report(mailbox, slots[7], slots[8]);
    write(8, SL_BFD_UP, 9);
    ASSERT_TRUE(sl_bfd_mailbox_read_report(mailbox, 8, &report));
    EXPECT_EQ(report.ups, 2u);
    EXPECT_EQ(report.downs, 1u);
    EXPECT_EQ(report.since_ns, 5u);
}

TEST_F(BfdMailbox, RemovedSessionIsNotReportedAsChanged)
{
    set(7);
    accept_request();
    write(7, SL_BFD_UP, 1);
    sl_bfd_mailbox_remove_session(mailbox, 7);
    EXPECT_EQ(next_changed(), NONE);
}

TEST_F(BfdMailbox, AllSessionsAreListed)
{
    sl_bfd_config found = {};
    set(7);
    set(8);
    sl_bfd_mailbox_remove_session(mailbox, 7);
    ASSERT_TRUE(sl_bfd_mailbox_next_config(mailbox, 0, &found));
    EXPECT_EQ(found.discriminator, 8u);
    EXPECT_FALSE(sl_bfd_mailbox_next_config(mailbox, found.slot + 1, &found));
}

} // namespace
