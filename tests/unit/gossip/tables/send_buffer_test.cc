// SPDX-License-Identifier: BSD-3-Clause
#include "lib/failover/tables/send_buffer.h"

#include <gtest/gtest.h>

#include <memory>

#include "lib/base/macros.h"

// A token bucket passes the first frames of a burst at once, so their RTT shows no queue.
TEST(SendBuffer, WindowDoesNotGrowBehindShaperThatPassesOnlyFirstFramesAtOnce)
{
    sl_config config = {};
    config.probe_try_interval_ns = 100 * SL_MILLISECOND_NS;
    const auto ring = std::make_unique<sl_sent_frames>();
    sl_table_paths paths = {};
    sl_table_path *path = sl_table_paths_find_or_add(&paths, 1);
    sl_send_buffer buffer = {};
    buffer.ring = ring.get();
    buffer.path = path;
    const uint16_t initial_frames = 4;
    path->window.frames = initial_frames;

    uint64_t now_ns = SL_SECOND_NS;
    sl_table_report report = {};
    while (report.next_frame < 2u * initial_frames) {
        while (!sl_table_path_is_full(path))
            sl_send_buffer_record_sent(&buffer, &config, sl_send_buffer_pick(&buffer), now_ns);
        now_ns += (++report.next_frame <= 2 ? 1 : 50) * SL_MILLISECOND_NS;
        ASSERT_TRUE(sl_send_buffer_handle_report(&buffer, &config, &report, 0, now_ns));
        ASSERT_LE(path->window.frames, initial_frames);
    }
}
