/* SPDX-License-Identifier: BSD-3-Clause */
#include "bench/sim/network/overhead.h"

#include "bench/sim/world/world.h"
#include "lib/base/macros.h"
#include "lib/wire/frame.h"

static bool is_measured_frame(const struct sim_world *world, const uint8_t *frame,
                              uint32_t length_bytes)
{
    if (world->now_ns >= world->overhead.window_end_ns || length_bytes <= SL_HEADER_BYTES)
        return false;
    const uint8_t type = frame[SL_HEADER_TYPE_AT], first = frame[SL_HEADER_BYTES];
    if (type == SL_FRAME_GOSSIP)
        return first == SL_RECORD_SUMMARY || first == SL_RECORD_WANT_ITEMS ||
               sl_record_is_state(first);
    return type == SL_FRAME_STATE_REQUEST || type == SL_FRAME_STATE || type == SL_FRAME_LOG;
}

void sim_overhead_count_write(struct sim_world *world, uint32_t entry_bytes)
{
    world->overhead.written_bytes += entry_bytes;
    world->overhead.window_end_ns = world->now_ns + SL_SECOND_NS;
}

void sim_overhead_count_tx(struct sim_node *node, uint32_t to, const uint8_t *frame,
                           uint32_t length_bytes)
{
    struct sim_world *world = node->world;
    const struct sim_segments *segments = &world->network.segments;
    if (!is_measured_frame(world, frame, length_bytes))
        return;
    node->state_sent_bytes += length_bytes;
    if (to != SIM_NODE_NONE &&
        sim_segments_zone_of(segments, to) != sim_segments_zone_of(segments, node->number))
        world->overhead.crossing_bytes += length_bytes;
}

void sim_overhead_count_rx(struct sim_world *world, const uint8_t *frame, uint32_t length_bytes)
{
    if (is_measured_frame(world, frame, length_bytes))
        world->overhead.received_bytes += length_bytes;
}

void sim_overhead_count_new_record(struct sim_world *world, uint32_t record_bytes)
{
    if (world->now_ns < world->overhead.window_end_ns)
        world->overhead.new_bytes += record_bytes;
}

static uint64_t ratio_ppm(uint64_t value, uint64_t to)
{
    return to == 0 ? 0 : (uint64_t)((unsigned __int128)value * SIM_MILLION / to);
}

void sim_overhead_set_metrics(struct sim_world *world)
{
    uint64_t max = 0, sum = 0, senders = 0;
    for (uint32_t i = 0; i < world->scenario->node_count; i++) {
        const uint64_t bytes = world->nodes[i].state_sent_bytes;
        max = SL_MAX(bytes, max);
        sum += bytes;
        senders += bytes != 0;
    }
    world->metrics.values[SIM_METRIC_state_copies] =
        ratio_ppm(world->overhead.received_bytes, world->overhead.new_bytes);
    world->metrics.values[SIM_METRIC_state_zone_copies] =
        ratio_ppm(world->overhead.crossing_bytes,
                  world->overhead.written_bytes * (world->scenario->zone_count - 1));
    world->metrics.values[SIM_METRIC_state_busiest] = ratio_ppm(max * senders, sum);
}
