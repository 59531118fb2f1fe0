// SPDX-License-Identifier: BSD-3-Clause
/* Fast probing between real nodes. `scripts/demo --fast-probe` measures the detection time. */
#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
const Flags FAST_PROBE_N2 = {"--protocol.max_pause=500ms", "--neighbors.members=n2",
                             "--protocol.bandwidth_limit=10MB",
                             "--protocol.join_bandwidth_limit=10MB"};

class FastProbeNeighbors : public LabTest
{
  protected:
    static bool is_shown(const Node &node, const std::string &state)
    {
        return node.run_cli({"neighbors"})->out().find("n2    " + state + " ") != std::string::npos;
    }
};

TEST_F(FastProbeNeighbors, CrashAndRecoveryAreReported)
{
    build(3);
    Cluster cluster = start_cluster(net(), 3, FAST_PROBE_N2);
    ASSERT_TRUE(formed(cluster));
    Node &viewer = *cluster[0], &victim = *cluster[1];
    EXPECT_TRUE(await("n2 is up", [&] { return is_shown(viewer, "up"); }));
    victim.crash();
    EXPECT_TRUE(await("n2 is down", [&] { return is_shown(viewer, "down"); }));
    EXPECT_TRUE(viewer.await_event("neighbor-down", "n2"));
    EXPECT_TRUE(await("n2 is dead", [&] { return viewer.status_of("n2") == "dead"; }));
    victim.start(FAST_PROBE_N2);
    EXPECT_TRUE(await("n2 is up again", [&] { return is_shown(viewer, "up"); }));
    EXPECT_EQ(victim.run_cli({"neighbors"})->out().find("n2"), std::string::npos)
        << "a node is no neighbor of itself";
}
} // namespace
} // namespace lab
