/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
#include <starling/node.h>

#include <atomic>
#include <vector>

/* Minimal quiescent-state reclamation, based on the reader's iteration count. */
struct Readers {
    std::atomic<uint64_t> rounds{0};
    std::atomic<bool> must_end{false};
    struct Waiting {
        struct sl_retire_ticket *ticket;
        uint64_t round;
    };
    std::vector<Waiting> waiting;

    /* The reader may still reference memory that was retired during its current iteration. */
    void Free()
    {
        const uint64_t now = rounds.load(std::memory_order_acquire);
        for (size_t i = 0; i < waiting.size();) {
            if (now > waiting[i].round + 1) {
                sl_retire_done(waiting[i].ticket);
                waiting[i] = waiting.back();
                waiting.pop_back();
            } else {
                i++;
            }
        }
    }
};
