// SPDX-License-Identifier: BSD-3-Clause
// Tests of member revocation, faults of the authority's store, and forged policy records.
#include "tests/sim/scenario_run.h"

namespace
{

const char *const kThreeZones =
    "zone a 20\nzone b 20\nzone c 20\nrtt 20ms jitter 2ms\nauthority\nstart formed\nloss 1%\n";

std::string parse_error(const std::string &lines)
{
    auto s = std::make_unique<sim_scenario>();
    char errbuf[SIM_ERRBUF_SIZE] = "";
    EXPECT_NE(sim_scenario_parse(s.get(), "f", lines.c_str(), errbuf, sizeof(errbuf)), 0) << lines;
    return errbuf;
}

TEST(Authority, ScenarioMustDeclareAuthorityToUsePolicyActions)
{
    for (const char *line : {"revoke n1", "allow n1", "outage n1 for 1s", "restore 1s"})
        EXPECT_EQ(parse_error(std::string("nodes 5\nstart formed\nat 1s ") + line),
                  "f:3: this action needs an authority; expected an earlier 'authority' line");
}

TEST(Authority, RevocationReachesAllMembersWithinSeconds)
{
    ScenarioRun run(std::string(kThreeZones) + "run 20s\nat 3s revoke n5,n25\nat 6s revoke n45\n"
                                               "expect revoked revoked at 100% within 3s\n"
                                               "expect policies equal at 100% within 3s\n"
                                               "expect false_dead == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_policies_committed), 3u);
    EXPECT_GE(run.metric(SIM_METRIC_policies_readers), 9u);
    EXPECT_LE(run.metric(SIM_METRIC_policies_readers), 15u);
}

TEST(Authority, MemberRejoinsAfterRevocationIsLifted)
{
    ScenarioRun run(std::string(kThreeZones) + "run 40s\nat 3s revoke n5\nat 10s allow n5\n"
                                               "at 25s update n5\n"
                                               "expect disseminated n5 at 100% within 3s\n"
                                               "expect policies equal at 100% within 1s\n"
                                               "expect views equal at 100% within 5s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
}

TEST(Authority, RevocationCanBeLiftedWhileMemberIsDown)
{
    ScenarioRun run(std::string(kThreeZones) + "run 30s\nat 3s revoke n5\nat 6s crash n5\n"
                                               "at 7s allow n5\nat 10s restart n5\n"
                                               "expect views equal at 100% within 10s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_policies_committed), 2u);
}

// The store is rolled back before any node has read the record that lifts the revocation.
TEST(Authority, PolicyRecordLostByStoreCanBeWrittenAgain)
{
    ScenarioRun run(std::string(kThreeZones) + "run 40s\nat 3s revoke n5\nat 6s outage all for 4s\n"
                                               "at 7s allow n5\nat 9s restore 3s\nat 15s allow n5\n"
                                               "at 25s update n5\n"
                                               "expect views equal at 100% within 5s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    EXPECT_EQ(run.metric(SIM_METRIC_policies_committed), 3u);
}

// After a rollback, the store would reuse revisions that nodes have already seen, so the writer
// must continue from a higher one.
TEST(Authority, RestoredStoreDoesNotUndoRevocations)
{
    ScenarioRun run(std::string(kThreeZones) + "run 40s\nat 3s revoke n5,n6,n7\nat 10s restore 1m\n"
                                               "at 20s revoke n8\nat 25s revoke n9\n"
                                               "expect revoked revoked at 100% within 3s\n"
                                               "expect policies equal at 100% within 3s\n"
                                               "expect unrevoked == 0\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
}

TEST(Authority, PartitionedMembersReportStalePolicyAndCatchUp)
{
    ScenarioRun run(std::string(kThreeZones) +
                        "run 110s\nat 5s partition c\nat 5s outage zone c for 80s\n"
                        "at 20s revoke n5,n45\nat 85s heal\n"
                        "expect policies_stale == 0 at 60s\n"
                        "expect policies_stale >= 20 at 75s\n"
                        "expect policies equal at 100% within 10s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
}

// Accepting a forged record would violate an invariant. The forgeries keep all nodes busy with
// anti-entropy, but a node that misses the revocation's rumor must still receive it.
TEST(Authority, ForgedPolicyRecordsAreRejected)
{
    ScenarioRun run(std::string(kThreeZones) +
                        "run 20s\nat 3s attack n1-n5 about state every 10ms for 10s\n"
                        "at 4900ms partition n28\nat 5s revoke n30\nat 6s heal\n"
                        "expect revoked n30 at 100% within 3s\n"
                        "expect policies equal at 100% within 5s\n",
                    1);
    EXPECT_TRUE(run.meets_expectations());
    uint64_t refused = 0;
    for (uint32_t i = 0; i < 60; i++)
        refused += sl_engine_counters(run.world.nodes[i].engine)->drops[SL_DROP_CLAIM_UNSIGNED];
    EXPECT_GT(refused, 100u);
}

} // namespace
