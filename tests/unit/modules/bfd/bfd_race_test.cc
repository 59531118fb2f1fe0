// SPDX-License-Identifier: BSD-3-Clause
// A thread that wants BFD sessions beside the one that has them, for TSan.
#include <atomic>
#include <thread>

#include "tests/unit/modules/bfd/bfd_mailbox.h"

namespace
{

constexpr uint32_t PLACES = 8, ROUNDS = 100000;

// Reports each session's configuration in its status: `sent` has the interval twice.
void have_sessions(sl_bfd_mailbox *mailbox, const std::atomic<bool> &is_over)
{
    uint32_t held[PLACES] = {};
    while (!is_over) {
        sl_bfd_config wish;
        if (!sl_bfd_mailbox_next_wish(mailbox, &wish))
            continue;
        if (wish.discriminator != held[wish.place])
            sl_bfd_mailbox_clear(mailbox, wish.place);
        held[wish.place] = wish.discriminator;
        struct sl_bfd_status status = {};
        status.discriminator = wish.discriminator;
        status.place = wish.place;
        status.sent.packets = wish.min_tx_us;
        status.sent.bytes = wish.min_rx_us;
        if (wish.discriminator != 0)
            sl_bfd_mailbox_write(mailbox, &status, 1, true);
    }
}

TEST(BfdRace, WhatIsReadIsWholeAndTheLastWishIsFulfilled)
{
    Mailbox b(PLACES);
    std::atomic<bool> is_over{false};
    std::thread other([&] { have_sessions(b.mailbox, is_over); });
    uint64_t torn = 0;
    struct sl_bfd_report report;
    uint32_t changed;
    for (uint32_t i = 1; i <= ROUNDS; i++) {
        uint32_t discriminator = 1 + i % PLACES;
        if (i % 97 == 0)
            sl_bfd_mailbox_remove(b.mailbox, discriminator);
        EXPECT_EQ(b.set(discriminator, i), 0);
        while (sl_bfd_mailbox_next_changed(b.mailbox, &changed)) {
            if (sl_bfd_mailbox_read(b.mailbox, changed, &report))
                torn += report.status.sent.packets != report.status.sent.bytes;
        }
    }
    for (uint32_t i = ROUNDS - PLACES + 1; i <= ROUNDS; i++) {
        while (!sl_bfd_mailbox_read(b.mailbox, 1 + i % PLACES, &report) ||
               report.status.sent.packets != i)
            std::this_thread::yield();
    }
    is_over = true;
    other.join();
    EXPECT_EQ(torn, 0u);
}

} // namespace
