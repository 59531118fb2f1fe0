// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Event feeds and broadcast rings in exact-size heap blocks.
#include <cstdlib>
#include <memory>

#include "lib/gossip/feed/feed.h"

class FeedMemory
{
    std::unique_ptr<void, void (*)(void *)> memory_;

  public:
    explicit FeedMemory(unsigned bits = SL_FEED_BITS)
        : memory_(malloc(sl_feed_bytes(bits, bits)), free),
          feed(sl_feed_init(memory_.get(), bits, bits, nullptr))
    {
    }

    struct sl_feed *const feed;
};

class RingMemory
{
  public:
    explicit RingMemory(unsigned bits, struct sl_wake *wake = nullptr)
        : memory_(malloc(sl_broadcast_bytes(bits)), free),
          ring(sl_broadcast_init(memory_.get(), bits, wake))
    {
    }

  private:
    std::unique_ptr<void, void (*)(void *)> memory_;

  public:
    struct sl_broadcast *const ring;
};
