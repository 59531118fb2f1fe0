/* SPDX-License-Identifier: BSD-3-Clause */
/* Nodes that start while most certificates are invalid. */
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
} // namespace
