/* SPDX-License-Identifier: BSD-3-Clause */
// When a dual-plane helper's engine repeats on plane b a PING that a worker relayed on plane a.
#include "lib/gossip/detect/detect_state.h"
#include "tests/unit/gossip/detect/planes_fixture.h"

using namespace planes_test;

namespace
{
class DualPlaneProbeHelper : public Planes
{
  protected:
    void SetUp() override
    {
        Form(4);
    }

    // Delivers a PING_REQ for n3 from n2 on plane a. Returns how many PINGs n1's engine sends.
    uint64_t PingsForRequest(const sl_endpoint &from = Cluster::address_of(2))
    {
        sl_input input = {};
        input.from = from;
        input.header.sender_id = Id(2);
        input.body.probe = {Id(3), Id(2), 0};
        const uint64_t before = engine()->counters.relays;
        sl_deferred_relays_handle_request(engine(), &input);
        return engine()->counters.relays - before;
    }
};

TEST_F(DualPlaneProbeHelper, RelaysPingOnSecondPlaneOnlyIfRequesterIsValidated)
{
    EXPECT_EQ(PingsForRequest(), 1u);
    EXPECT_EQ(PingsForRequest(Cluster::address_of(kVictim)), 0u);
}

TEST_F(DualPlaneProbeHelper, SendsNoPingToUnvalidatedTargetAddress)
{
    ClusterNode &n3 = cluster.node(3);
    sl_engine_addresses addresses = {};
    addresses.v4 = n3.config.v4;
    addresses.second = second_of(kVictim);
    ASSERT_EQ(sl_engine_set_addresses(n3.engine, cluster.now(), &addresses, sizeof(addresses)), 0);
    ASSERT_TRUE(cluster.run_until([&] { return Path(1, 3, 1) == SL_PATH_UNKNOWN; }, 5 * kS));
    EXPECT_EQ(PingsForRequest(), 0u);
}

TEST_F(DualPlaneProbeHelper, SendsNoPingOnAPathThatIsDown)
{
    cluster.plane_reachable = [](int, int to, int plane) { return plane == 0 || to != 3; };
    ASSERT_TRUE(cluster.run_until([&] { return Path(1, 3, 1) == SL_PATH_DOWN; }, 30 * kS));
    EXPECT_EQ(PingsForRequest(), 0u);
}

TEST_F(DualPlaneProbeHelper, IncomingFrameOnFailedPathTriggersRetest)
{
    cluster.plane_reachable = [](int, int to, int plane) { return plane == 1 || to != 2; };
    ASSERT_TRUE(cluster.run_until([&] { return Path(1, 2, 0) == SL_PATH_DOWN; }, 30 * kS));
    cluster.run(30 * kS);
    cluster.plane_reachable = [](int, int, int) { return true; };
    sl_input input = {};
    input.from = Cluster::address_of(2);
    input.header.sender_id = Id(2);
    input.body.probe = {Id(3), Id(2), 0};
    sl_probe_handle_ping_req(engine(), &input);
    cluster.run(5 * kMs);
    EXPECT_EQ(Path(1, 2, 0), SL_PATH_UP);
}

TEST_F(DualPlaneProbeHelper, SendsNoPingOnSecondPlaneAtBandwidthLimit)
{
    const uint64_t cap = sl_budget_current_limit(engine());
    uint64_t requests = 0;
    while (requests < cap && PingsForRequest() == 1)
        requests++;
    EXPECT_LT(requests * SL_HEADER_BYTES, cap);
}
} // namespace
