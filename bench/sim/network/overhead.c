/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/overhead.h"

#include "bench/sim/world/world.h"
#include "lib/api/macros.h"
#include "lib/wire/frame.h"

static bool is_measured_frame(const struct sim_world *w, const uint8_t *frame,
                              uint32_t length_bytes)
{
    if (w->now_ns >= w->overhead.window_end_ns || length_bytes <= SL_HEADER_BYTES)
        return false;
    const uint8_t type = frame[SL_HEADER_TYPE_AT], first = frame[SL_HEADER_BYTES];
    if (type == SL_FRAME_GOSSIP)
        return first == SL_RECORD_SUMMARY || first == SL_RECORD_WANT_ITEMS ||
               sl_record_is_state(first);
    return type == SL_FRAME_STATE_REQUEST || type == SL_FRAME_STATE;
}

void sim_overhead_start_window(struct sim_world *w)
{
    w->overhead.window_end_ns = w->now_ns + SL_SECOND_NS;
}

void sim_overhead_count_tx(struct sim_node *node, const uint8_t *frame, uint32_t length_bytes)
{
    if (is_measured_frame(node->world, frame, length_bytes))
        node->state_sent_bytes += length_bytes;
}

void sim_overhead_count_rx(struct sim_world *w, const uint8_t *frame, uint32_t length_bytes)
{
    if (is_measured_frame(w, frame, length_bytes))
        w->overhead.received_bytes += length_bytes;
}

void sim_overhead_count_new_record(struct sim_world *w, uint32_t record_bytes)
{
    if (w->now_ns < w->overhead.window_end_ns)
        w->overhead.new_bytes += record_bytes;
}

static uint64_t ratio_ppm(uint64_t value, uint64_t to)
{
    return to == 0 ? 0 : (uint64_t)((unsigned __int128)value * SIM_MILLION / to);
}

void sim_overhead_set_metrics(struct sim_world *w)
{
    uint64_t max = 0, sum = 0, senders = 0;
    for (uint32_t i = 0; i < w->scenario->node_count; i++) {
        const uint64_t bytes = w->nodes[i].state_sent_bytes;
        max = bytes > max ? bytes : max;
        sum += bytes;
        senders += bytes != 0;
    }
    w->metrics.values[SIM_METRIC_state_copies] =
        ratio_ppm(w->overhead.received_bytes, w->overhead.new_bytes);
    w->metrics.values[SIM_METRIC_state_busiest] = ratio_ppm(max * senders, sum);
}
