// SPDX-License-Identifier: BSD-3-Clause
// TSan test: one thread requests BFD sessions through the mailbox while another runs them.
#include <atomic>
#include <thread>

#include "tests/unit/modules/bfd/bfd_mailbox.h"

namespace
{

constexpr uint32_t SLOTS = 8, ROUNDS = 100000;

// Session thread. Copies the two equal intervals into the `sent` counters to expose torn reads.
void run_sessions(sl_bfd_mailbox *mailbox, const std::atomic<bool> &should_stop)
{
    uint32_t held[SLOTS] = {};
    while (!should_stop) {
        sl_bfd_config request;
        if (!sl_bfd_mailbox_next_request(mailbox, &request))
            continue;
        if (request.discriminator != held[request.slot])
            sl_bfd_mailbox_clear_report(mailbox, request.slot);
        held[request.slot] = request.discriminator;
        struct sl_bfd_status status = {};
        status.discriminator = request.discriminator;
        status.slot = request.slot;
        status.sent.packets = request.min_tx_us;
        status.sent.bytes = request.min_rx_us;
        if (request.discriminator != 0)
            sl_bfd_mailbox_write_report(mailbox, &status, 1, true);
    }
}

TEST(BfdRace, ReportsAreNotTornAndLastRequestIsApplied)
{
    Mailbox b(SLOTS);
    std::atomic<bool> should_stop{false};
    std::thread other([&] { run_sessions(b.mailbox, should_stop); });
    uint64_t torn = 0;
    struct sl_bfd_report report;
    uint32_t changed;
    for (uint32_t i = 1; i <= ROUNDS; i++) {
        uint32_t discriminator = 1 + i % SLOTS;
        if (i % 97 == 0)
            sl_bfd_mailbox_remove_session(b.mailbox, discriminator);
        EXPECT_EQ(b.set(discriminator, i), 0);
        while (sl_bfd_mailbox_next_changed(b.mailbox, &changed)) {
            if (sl_bfd_mailbox_read_report(b.mailbox, changed, &report))
                torn += report.status.sent.packets != report.status.sent.bytes;
        }
    }
    for (uint32_t i = ROUNDS - SLOTS + 1; i <= ROUNDS; i++) {
        while (!sl_bfd_mailbox_read_report(b.mailbox, 1 + i % SLOTS, &report) ||
               report.status.sent.packets != i)
            std::this_thread::yield();
    }
    should_stop = true;
    other.join();
    EXPECT_EQ(torn, 0u);
}

} // namespace
