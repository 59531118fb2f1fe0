/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Extends Attach to record the fatal errors that node 0 reports. */
#include "dataplane/libstarling-dpdk/state.h"
#include "ports/os/clocks.h"
#include "tests/dpdk/libstarling-dpdk/attach_fixture.h"
#include "tests/embed/invalid_calls.h"
#include "tests/embed/pools.h"

namespace attach_test
{
class DpdkAttachApi : public DpdkAttach
{
  protected:
    DpdkAttachApi() : DpdkAttach(2)
    {
        node[0].context = &reasons;
        node[0].failed = [](void *context, const char *reason) {
            static_cast<std::vector<std::string> *>(context)->push_back(reason);
        };
    }

    /* Node 0 bootstraps the cluster, so node 1 does not wait for other members. */
    void form_cluster()
    {
        start(0);
        ASSERT_EQ(sl_node_join(sl_dpdk_node(dpdk[0]), 0, nullptr, 0), 0);
        start(1);
        join();
        ASSERT_TRUE(until([&] { return sees(0, "b") && sees(1, "a"); }));
    }

    /* Trigger the engine's assertion that time never goes backward. */
    void break_engine()
    {
        sl_engine_report_stall(dpdk[0]->runtime.loop.engine, UINT64_MAX / 2, SL_STALL_LATE_STEP, 0);
    }

    bool has_failed_because(const char *words) const
    {
        return reasons.size() == 1 && reasons[0].find(words) != std::string::npos;
    }

    /* Expect every worker call to be a no-op that leaves the application's packets untouched. */
    void expect_nothing_done(sl_dpdk *one, uint16_t worker)
    {
        rte_mbuf *m = pool.allocate(datagram(from_peer("10.0.0.9"), 1, 80, {2}));
        EXPECT_EQ(sl_dpdk_rx(one, worker, &m, 1), 1);
        rte_pktmbuf_free(m);
        m = pool.allocate(ping(0));
        rte_pktmbuf_free_bulk(&m, sl_dpdk_rx(one, worker, &m, 1));
        EXPECT_EQ(sl_dpdk_rx(one, worker, nullptr, 1), 0);
        EXPECT_FALSE(sl_dpdk_poll(one, worker));
        EXPECT_EQ(sl_dpdk_deadline(one, worker), UINT64_MAX);
        sl_dpdk_pause(one, worker);
        sl_dpdk_resume(one);
        sl_dpdk_end(one, worker);
    }

    void expect_all_refused(sl_dpdk *one, sl_pool *member_pool)
    {
        uint8_t mac[6];
        expect_nothing_done(one, 0);
        EXPECT_EQ(sl_dpdk_begin(one, 0), -EBADF);
        EXPECT_EQ(sl_dpdk_control(one, 0), -EBADF);
        EXPECT_FALSE(sl_dpdk_mac(one, &endpoint[1], mac));
        ExpectAllRefused(sl_dpdk_node(one), member_pool);
    }

    std::vector<std::string> reasons;
};
} // namespace attach_test
