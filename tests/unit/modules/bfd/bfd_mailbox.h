// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A BFD session mailbox and its memory.
#include <gtest/gtest.h>

#include <map>

#include "lib/modules/bfd/mailbox.h"
#include "tests/unit/arena_memory.h"

class Mailbox
{
  public:
    explicit Mailbox(uint32_t capacity) : memory(bytes_for(capacity))
    {
        mailbox = sl_bfd_mailbox_create(memory.arena(), capacity, nullptr);
        EXPECT_NE(mailbox, nullptr);
    }

    static sl_bfd_config config(uint32_t discriminator, uint32_t interval_us = 50000)
    {
        sl_bfd_config config = {};
        config.discriminator = discriminator;
        config.min_tx_us = config.min_rx_us = interval_us;
        config.detect_multiplier = 3;
        return config;
    }
    int set(uint32_t discriminator, uint32_t interval_us = 50000)
    {
        sl_bfd_config wanted = config(discriminator, interval_us);
        return sl_bfd_mailbox_set_session(mailbox, &wanted);
    }

    sl_bfd_mailbox *mailbox;

  private:
    static size_t bytes_for(uint32_t capacity)
    {
        sl_arena dry = sl_arena_for_sizing();
        EXPECT_EQ(sl_bfd_mailbox_create(&dry, capacity, nullptr), nullptr);
        return dry.used_bytes;
    }

    ArenaMemory memory;
};
