/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the NDR/PDR search against a modeled link, so that the host's speed does not matter. */
#include <gtest/gtest.h>

#include <algorithm>

#include "bench/rate/report.h"

namespace
{
bench_trial_result run_modeled_trial(void *capacity_pps, double pps)
{
    const double replied_pps = std::min(pps, *static_cast<double *>(capacity_pps));
    return {1 - replied_pps / pps, replied_pps, 0, false};
}

TEST(RateSearch, FindsCapacityBelowAndAboveInitialRate)
{
    for (double capacity_pps : {75.0, 500.0, 1e6}) {
        json_auto_t *result = bench_search_ndr_pdr(run_modeled_trial, &capacity_pps, 200, 100);
        for (const char *name : {"ndr_pps", "pdr_pps"}) {
            const double pps = json_real_value(json_object_get(result, name));
            EXPECT_LE(pps, capacity_pps) << name;
            EXPECT_GE(pps, 0.97 * capacity_pps) << name;
        }
    }
}

/* Searches a link with a capacity of 1,100 packets per second, whose trials `disturb` modifies. */
template <class Fn> json_t *search_disturbed_link(Fn disturb)
{
    const auto trial = [](void *context, double pps) {
        double capacity_pps = 1100;
        bench_trial_result result = run_modeled_trial(&capacity_pps, pps);
        (*static_cast<Fn *>(context))(pps, result);
        return result;
    };
    return bench_search_ndr_pdr(trial, &disturb, 1000, 100);
}

double ndr_of(const json_t *search)
{
    return json_real_value(json_object_get(search, "ndr_pps"));
}

TEST(RateSearch, NoDropRateStaysBelowRateThatAlwaysLoses)
{
    json_auto_t *search = search_disturbed_link([](double pps, bench_trial_result &result) {
        if (pps > 850 && pps < 1000)
            result.loss = 0.07;
    });
    EXPECT_EQ(ndr_of(search), 850);
}

TEST(RateSearch, LossBelowPassingRateIsRepeatedAndListed)
{
    int attempts = 0;
    json_auto_t *search = search_disturbed_link([&](double pps, bench_trial_result &result) {
        if (pps == 500 && attempts++ == 0)
            result.loss = 0.07;
    });
    EXPECT_EQ(ndr_of(search), 1100);
    EXPECT_EQ(json_array_size(json_object_get(search, "discarded")), 1u);
}

TEST(RateSearch, LossAfterGeneratorStallIsRepeated)
{
    int attempts = 0;
    json_auto_t *search = search_disturbed_link([&](double pps, bench_trial_result &result) {
        if (pps == 1100 && attempts++ == 0)
            result = {0.5, 550, 0, true};
    });
    EXPECT_EQ(ndr_of(search), 1100);
}

TEST(RateSearch, UnsentPacketsNeitherCountAsLostNorProveRate)
{
    json_auto_t *search = search_disturbed_link([](double pps, bench_trial_result &result) {
        if (pps == 300 || pps > 700)
            result = {0, 0.9 * pps, 0.1, false};
    });
    EXPECT_EQ(ndr_of(search), 700);
}
} // namespace
