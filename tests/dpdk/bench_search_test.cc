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
    return {1 - replied_pps / pps, replied_pps};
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
} // namespace
