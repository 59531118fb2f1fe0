// SPDX-License-Identifier: BSD-3-Clause
// The bandwidth cost of setup info. setup_watch_test.cc tests its content.
#include "lib/host/profile.h"
#include "tests/unit/puppet.h"

namespace
{

TEST(SetupInfo, AddsNoTrafficToIdleCluster)
{
    uint64_t bytes[2] = {};
    for (bool has_info : {false, true}) {
        Cluster cluster;
        if (has_info)
            cluster.configure = [](sl_config &c) { sl_config_fill_setup_info(&c); };
        form(cluster, 5);
        cluster.run(30 * kS);
        const uint64_t before = cluster.node(1).sent_bytes;
        cluster.run(300 * kS);
        bytes[has_info] = cluster.node(1).sent_bytes - before;
    }
    EXPECT_GT(bytes[0], 0u);
    EXPECT_LE(bytes[1], bytes[0] + bytes[0] / 100);
}

} // namespace
