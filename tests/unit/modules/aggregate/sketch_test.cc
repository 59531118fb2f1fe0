// SPDX-License-Identifier: BSD-3-Clause
// Sketches: compact estimates of a key's distribution that nodes refine through gossip.
#include "lib/modules/aggregate/sketch.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "bench/prng.h"
#include "lib/modules/aggregate/estimate.h"

namespace
{

// 0..999 at 10,000 members, as a node with `samples` samples sees them.
sl_aggregate own_estimate(sl_prng *prng, uint32_t samples)
{
    auto all = std::make_unique<sl_samples>();
    sl_aggregate out;
    all->zone_count = 1;
    all->zone_members[0] = 10000;
    for (uint32_t i = 0; i < samples; i++) {
        sl_sample s = {};
        s.value = sl_prng_below(prng, 1000);
        s.slot = i;
        s.sender_slot = s.slot;
        s.has_value = true;
        sl_samples_put(all.get(), &s);
    }
    EXPECT_TRUE(sl_estimate_from_samples(all.get(), SL_ZONE_ALL, &out));
    return out;
}

double rms(const std::vector<double> &errors)
{
    double sum = 0;
    for (double e : errors)
        sum += e * e;
    return std::sqrt(sum / (double)errors.size());
}

TEST(Sketch, GossipReducesEstimationError)
{
    const uint32_t nodes = 200;
    sl_prng prng = {7};
    std::vector<sl_aggregate> own(nodes);
    std::vector<sl_sketch> sketches(nodes, sl_sketch{});
    for (auto &one : own)
        one = own_estimate(&prng, 300);
    for (int round = 0; round < 30; round++) {
        const std::vector<sl_sketch> before = sketches;
        for (uint32_t i = 0; i < nodes; i++) {
            const sl_sketch &received = before[sl_prng_below(&prng, nodes)];
            if (received.weight != 0)
                sl_sketch_add(&sketches[i], &received);
            sl_sketch_blend_local_estimate(&sketches[i], &own[i]);
        }
    }
    std::vector<double> mean_before, mean_after, median_before, median_after;
    for (uint32_t i = 0; i < nodes; i++) {
        mean_before.push_back(own[i].mean - 499.5);
        median_before.push_back((double)own[i].percentiles[50] - 499.5);
        sl_sketch_apply_to_aggregate(&sketches[i], &own[i]);
        mean_after.push_back(own[i].mean - 499.5);
        median_after.push_back((double)own[i].percentiles[50] - 499.5);
    }
    EXPECT_LT(rms(mean_after), rms(mean_before) / 3);
    EXPECT_LT(rms(median_after), rms(median_before) / 3);
}

TEST(Sketch, ForgedSketchCannotMoveEstimateBeyondLocalErrorBounds)
{
    sl_prng prng = {7};
    const sl_aggregate own = own_estimate(&prng, 300);
    sl_sketch sketch = {}, forgery = {};
    sl_sketch_blend_local_estimate(&sketch, &own);
    std::fill(std::begin(forgery.parts), std::end(forgery.parts), 1e18);
    for (int i = 0; i < 20; i++)
        sl_sketch_add(&sketch, &forgery);
    sl_sketch_blend_local_estimate(&sketch, &own);
    sl_aggregate out = own;
    sl_sketch_apply_to_aggregate(&sketch, &out);
    EXPECT_NEAR(out.count, 10000, 1e-6);
    EXPECT_LE(out.mean, own.mean + own.mean_error);
    EXPECT_LE(out.percentiles[50], own.percentiles[50 + (int)std::ceil(own.rank_error)]);
    EXPECT_TRUE(std::is_sorted(std::begin(out.percentiles), std::end(out.percentiles)));
}

TEST(Sketch, TooFewSamplesCreateNoSketch)
{
    sl_prng prng = {7};
    sl_sketch sketch = {}, received = {};
    const sl_aggregate few = own_estimate(&prng, 20), many = own_estimate(&prng, 500);
    sl_sketch_blend_local_estimate(&sketch, &few);
    EXPECT_EQ(sketch.weight, 0);
    sl_sketch_blend_local_estimate(&received, &many);
    sl_sketch_add(&sketch, &received);
    sl_sketch_blend_local_estimate(&sketch, &few);
    EXPECT_NEAR(sketch.parts[SL_SKETCH_MEAN], many.mean, many.mean_error)
        << "but others' count at once";
}

} // namespace
