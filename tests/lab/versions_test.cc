/* SPDX-License-Identifier: BSD-3-Clause */
/* Daemons of this version and of a later one (tests/compat/later) in one cluster. */
#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
class Versions : public LabTest
{
};

TEST_F(Versions, OlderDaemonsForwardUnknownTransitiveRecords)
{
    build(4);
    /* The newer nodes can reach each other only through the older nodes. */
    net().bash("lab_loss 3 4 100 && lab_loss 4 3 100");
    Cluster cluster;
    for (int number = 1; number <= 4; number++) {
        cluster.push_back(std::make_unique<Node>(net(), number));
        if (number > 2)
            cluster.back()->program = SL_LATER_PROGRAM;
        cluster.back()->start({LONG_MAX_PAUSE});
    }
    ASSERT_TRUE(all_live(cluster));
    EXPECT_TRUE(
        await("n3 reads the note of n4", [&] { return cluster[2]->reported("updated", "n4"); }));
    EXPECT_TRUE(
        await("n4 reads the note of n3", [&] { return cluster[3]->reported("updated", "n3"); }));
    EXPECT_EQ(cluster[0]->dropped("RECORD_MALFORMED"), 0);
    EXPECT_EQ(cluster[0]->dropped("WIRE_TYPE"), 0);
    EXPECT_TRUE(all_live(cluster));
    for (const auto &node : cluster)
        for (const auto &other : cluster)
            EXPECT_FALSE(node->reported("dead", other->name))
                << node->name << " of " << other->name;
}
} // namespace
} // namespace lab
