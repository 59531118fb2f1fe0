/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes that start or renew while most certificates are invalid. */
#include "lib/gossip/member/self.h"
#include "lib/host/certificates.h"
#include "tests/embed/lan_fixture.h"

namespace
{
class MassExpiry : public LanCluster
{
  protected:
    void Certify(int number, uint32_t valid_s)
    {
        At(number).credentials = Credentials(At(number).name, (uint8_t)number, kEpochS, valid_s);
        At(number).credentials.ApplyTo(At(number).options);
    }

    /* Node 4's certificate expires after 20 s, and the three others after `valid_s`. */
    void FormAndExpire(uint32_t valid_s = 20)
    {
        for (int number : {1, 2, 3, 4})
            Certify(number, number == 4 ? 20 : valid_s);
        Form(4, {1});
        network.Run(valid_s * 1000);
    }

    void Restart(int number, const std::vector<int> &seeds = {1})
    {
        Start(number, seeds);
        network.Run(15000);
    }

    void Renew(const std::vector<int> &numbers, uint32_t valid_s = 10000)
    {
        for (int number : numbers) {
            Certify(number, valid_s);
            ASSERT_EQ(0, sl_node_set_certificate(At(number).node, At(number).options.certificate,
                                                 nullptr));
            network.Run(3000);
        }
    }

    sl_certificate_status Status(int number)
    {
        return sl_engine_certificate_status(At(number).node->engine);
    }

    /* Expect every node to list exactly these members as up. */
    void ExpectUp(const std::string &numbers)
    {
        for (const auto &[i, viewer] : nodes) {
            std::string up;
            for (const auto &[k, member] : nodes)
                up += viewer.node != nullptr && viewer.Sees(member) ? std::to_string(k) : "";
            EXPECT_EQ(up, numbers) << "at node " << i;
        }
    }
};

INSTANTIATE_TEST_SUITE_P(Signing, MassExpiry, testing::Values(true));

TEST_P(MassExpiry, RestartedMemberReturnsToService)
{
    FormAndExpire();
    Restart(2);
    ExpectUp("1234");
    At(3).Kill();
    ASSERT_EQ(0, sl_node_leave(At(4).node, network.now_ns));
    network.Run(20000);
    Restart(3);
    Restart(4);
    Restart(1, {});
    network.Run(700000);
    ExpectUp("1234");
}

TEST_P(MassExpiry, WholeClusterCanRestart)
{
    FormAndExpire();
    for (auto &[number, host] : nodes)
        host.Kill();
    for (int number : {1, 2, 3, 4})
        Restart(number);
    ExpectUp("1234");
}

TEST_P(MassExpiry, NewMemberStaysOutAcrossRestarts)
{
    FormAndExpire();
    Certify(5, 20);
    for (int number : {5, 2, 5}) {
        Restart(number);
        ExpectUp("1234");
        EXPECT_EQ(At(number).Count(SL_EVENT_MEMBER_UP, "n5"), 0u);
    }
}

TEST_P(MassExpiry, MemberThatExpiredEarlierStaysOutAcrossRestarts)
{
    FormAndExpire(700);
    Restart(2);
    ExpectUp("123");
    ASSERT_EQ(0, sl_node_leave(At(4).node, network.now_ns));
    network.Run(5000);
    Restart(4);
    ExpectUp("123");
}

TEST_P(MassExpiry, LongExpiredMemberStaysOutEvenIfNobodyRemembersIt)
{
    FormAndExpire(2500);
    for (auto &[number, host] : nodes)
        host.Kill();
    for (int number : {1, 2, 3, 4})
        Restart(number);
    ExpectUp("123");
}

TEST_P(MassExpiry, NodeThatStartsWithOnlyExpiredCertificateIsNeverUp)
{
    Certify(3, 1);
    Form(2, {1});
    Restart(3);
    ExpectUp("12");
    EXPECT_EQ(At(3).Count(SL_EVENT_MEMBER_UP, "n3"), 0u);
}

TEST_P(MassExpiry, ExpiredNodeThatStartsIsolatedIsExcludedOnceItJoins)
{
    Certify(3, 1);
    Form(2, {1});
    for (int number : {1, 2})
        network.blocked_links.insert({&At(3), &At(number)});
    Restart(3);
    network.blocked_links.clear();
    network.Run(15000);
    ExpectUp("12");
}

TEST_P(MassExpiry, ClusterStartsBeforeItsClocksAreSet)
{
    for (int number : {1, 2, 3}) {
        At(number).clock_lag_s = 5 * 86400;
        Restart(number);
    }
    ExpectUp("123");
}

TEST_P(MassExpiry, SparedMembersStayUpWhileOthersRenew)
{
    FormAndExpire();
    for (int number : {4, 3, 2}) {
        Renew({number});
        ExpectUp("1234");
        EXPECT_TRUE(Status(number).is_mass_expiry);
    }
    Renew({1});
    for (int number : {1, 2, 3, 4}) {
        EXPECT_FALSE(Status(number).is_mass_expiry);
        EXPECT_TRUE(sl_expiry_span_is_empty(Status(number).spared));
    }
}

TEST_P(MassExpiry, SparedAndRenewedMembersCanRestartDuringRenewal)
{
    FormAndExpire();
    Renew({1, 2, 3});
    ASSERT_EQ(0, sl_node_leave(At(4).node, network.now_ns));
    network.Run(5000);
    for (int number : {4, 2, 3, 1, 4}) {
        Restart(number, {1, 2});
        ExpectUp("1234");
    }
    network.Run(700000);
    ExpectUp("1234");
}

/* A node does not learn of the members that are down when it starts. */
TEST_P(MassExpiry, SparedMemberReturnsThroughSeedThatRestartedWhileItWasDown)
{
    FormAndExpire();
    for (const std::vector<int> &renewing : {std::vector<int>{}, {1}, {2, 3}}) {
        Renew(renewing);
        for (const bool leaves : {false, true}) {
            SCOPED_TRACE(testing::PrintToString(renewing) + (leaves ? " leave" : " crash"));
            if (leaves) {
                ASSERT_EQ(0, sl_node_leave(At(4).node, network.now_ns));
                network.Run(2000);
            }
            At(4).Kill();
            network.Run(20000);
            Restart(1, {2});
            Start(4, {1}, {1, 2, 3});
            network.Run(15000);
            ExpectUp("1234");
        }
    }
    network.Run(700000);
    ExpectUp("1234");
}

TEST_P(MassExpiry, SparedMemberCanRestartAtSameTimeAsSeed)
{
    FormAndExpire();
    Renew({1, 2});
    for (int number : {1, 4})
        At(number).Kill();
    network.Run(20000);
    for (int number : {1, 4})
        Start(number, {1, 2});
    network.Run(130000);
    ExpectUp("1234");
}

TEST_P(MassExpiry, SparedMemberReturnsThroughMemberThatJoinedWhileItWasDown)
{
    FormAndExpire();
    At(4).Kill();
    network.Run(20000);
    Restart(5);
    Start(4, {5}, {1});
    network.Run(130000);
    ExpectUp("12345");
}

TEST_P(MassExpiry, NewSeedWithExpiredCertificateStaysOutAlthoughOtherSeedsAreDown)
{
    FormAndExpire();
    Certify(5, 20);
    Restart(5, {5, 1, 6, 7, 8});
    Restart(2);
    for (int number : {6, 7, 8})
        nodes.erase(number);
    ExpectUp("1234");
}

TEST_P(MassExpiry, MemberOfPairCanRenewByRestarting)
{
    for (uint64_t downtime_ms : {0, 20000}) {
        SCOPED_TRACE(downtime_ms);
        nodes.clear();
        for (int number : {1, 2})
            Certify(number, (uint32_t)(network.now_ns / kSecondNs) + 20);
        Form(2, {1});
        network.Run(20000);
        At(2).Kill();
        network.Run(downtime_ms);
        Certify(2, 10000);
        Restart(2);
        network.Run(130000);
        ExpectUp("12");
    }
}

TEST_P(MassExpiry, WholeClusterCanRestartDuringRenewalWithSavedSpans)
{
    FormAndExpire();
    Renew({1, 2, 3});
    const sl_expiry_span saved = Status(1).spared;
    for (auto &[number, host] : nodes)
        host.Kill();
    for (int number : {1, 2, 3, 4}) {
        Create(number, {});
        ASSERT_EQ(0, sl_engine_restore_spared(At(number).node->engine, network.now_ns, &saved,
                                              sizeof(saved)));
        Join(number, {1});
        network.Run(150000);
    }
    ExpectUp("1234");
}

TEST_P(MassExpiry, NewcomersDuringRenewalNeedValidCertificateAndSpareTheOthers)
{
    FormAndExpire();
    Renew({1, 2, 3});
    for (int number : {5, 6, 7, 8})
        Start(number, {1});
    network.Run(15000);
    Certify(9, 20);
    Restart(9);
    network.Run(130000);
    ExpectUp("12345678");
}

TEST_P(MassExpiry, LaterExpiryIsEnforcedWhileOneMemberIsStillSpared)
{
    FormAndExpire();
    Renew({1, 2});
    Renew({3}, 700);
    Restart(5);
    network.Run(700000);
    ExpectUp("1245");
}

TEST_P(MassExpiry, MemberThatSparedItselfInPartitionIsExcludedAfterward)
{
    Certify(3, 30);
    Form(3, {1});
    for (int number : {1, 2}) {
        network.blocked_links.insert({&At(3), &At(number)});
        network.blocked_links.insert({&At(number), &At(3)});
    }
    network.Run(30000);
    ASSERT_TRUE(Status(3).is_mass_expiry);
    network.blocked_links.clear();
    network.Run(15000);
    ExpectUp("12");
}

TEST_P(MassExpiry, ExpiredMemberCannotVouchForItself)
{
    Certify(2, 20);
    Form(2, {1});
    network.Run(20000);
    /* Node 2's clock makes its certificate valid again, so it does not announce its exclusion. */
    At(2).clock_lag_s = 25;
    At(1).Kill();
    Restart(2, {});
    At(2).node->engine->is_expired = nullptr; /* stops the scans, which would remove the span */
    ASSERT_TRUE(sl_self_advertise_spared(At(2).node->engine, {1, UINT32_MAX}));
    Restart(1, {2});
    EXPECT_TRUE(At(2).Sees(At(1)));
    EXPECT_FALSE(At(1).Sees(At(2)));
}
} // namespace
