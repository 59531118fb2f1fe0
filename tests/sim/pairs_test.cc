// SPDX-License-Identifier: BSD-3-Clause
// With signing and encryption enabled, each pair of nodes encrypts replies with its own shared key.
#include "tests/sim/scenario_run.h"

namespace
{

const char *const kSigned = "nodes 30\nrtt 1ms jitter 200us\nprofile lan\nsealed\n"
                            "claims signed certified\nstart formed\nloss 1%\n";

TEST(Pairs, DetectsCrashLongAfterKeyAgreement)
{
    ScenarioRun run(std::string(kSigned) + "run 100s\nat 80s crash n5\n"
                                           "expect dead crashed at 100% max within 5s\n"
                                           "expect false_dead == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_seal_refused), 0u);
}

TEST(Pairs, RestartedMemberIsNotSuspected)
{
    ScenarioRun run(std::string(kSigned) +
                        "seeds n1,n2\nrun 90s\nat 70s crash n5\nat 70300ms restart n5\n"
                        "expect views equal at 100% within 5s\n"
                        "expect false_dead == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_suspicions), 0u);
}

} // namespace
