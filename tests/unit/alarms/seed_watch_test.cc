// SPDX-License-Identifier: BSD-3-Clause
// Alarms that explain why a node cannot join.
#include "ports/management/alarms/seed_watch.h"

#include <netdb.h>

#include <memory>

#include "dataplane/inspection/seed_routes.h"
#include "tests/unit/captured_log.h"

namespace
{

constexpr uint64_t S = 1000000000;

struct sl_endpoint v4(uint8_t a, uint8_t b, uint8_t c, uint8_t d)
{
    const uint8_t address[4] = {a, b, c, d};
    return sl_endpoint_v4(address, 7947);
}

class SeedWatch : public CapturedLog
{
  protected:
    SeedWatch()
    {
        const uint8_t own[4] = {10, 0, 0, 1};
        snprintf(options_->config.cluster_name, sizeof(options_->config.cluster_name), "lab");
        options_->config.v4 = v4(10, 0, 0, 1);
        options_->v4.set = true;
        options_->v4.prefix_bits = 24;
        memcpy(options_->v4.address, own, sizeof(own));
        watch_.network = sl_seed_network_from_options(options_.get());
        snprintf(seed_.text, sizeof(seed_.text), "s");
    }
    void poll_watch(enum sl_phase phase, uint64_t now_ns, uint32_t count = 1)
    {
        sl_alarms_tick(&alarms_, now_ns, now_ns);
        sl_seed_watch_poll(&watch_, &alarms_, phase, &seed_, count, now_ns);
    }
    // Advance past the timeout and return the text of the seed's alarm.
    std::string reason()
    {
        poll_watch(SL_PHASE_JOINING, S);
        EXPECT_EQ(alarms_.count, 0u);
        poll_watch(SL_PHASE_JOINING, S + SL_SEED_WATCH_TIMEOUT_NS);
        EXPECT_TRUE(sl_alarms_is_active(&alarms_, SL_ALARM_NOT_JOINED));
        return alarms_.count == 2 ? alarms_.list[1].shown.text : "";
    }
    void add_address(struct sl_endpoint endpoint)
    {
        (sl_endpoint_is_v4(&endpoint) ? seed_.v4 : seed_.v6)++;
        seed_.found[seed_.count++] = endpoint;
    }

    std::unique_ptr<sl_options> options_ = std::make_unique<sl_options>();
    struct sl_seed_watch watch_ = {};
    struct sl_alarms alarms_ = {};
    struct sl_seed_state seed_ = {};
};

TEST_F(SeedWatch, ReportsUnresponsiveSeedWithAddress)
{
    add_address(v4(10, 0, 0, 9));
    EXPECT_EQ(reason(), "'s' is not responding at 10.0.0.9:7947");
    EXPECT_NE(std::string(alarms_.list[1].shown.advice).find("cluster.name = lab"),
              std::string::npos);
}

TEST_F(SeedWatch, ReportsSeedThatLoopsBack)
{
    add_address(v4(10, 0, 0, 9));
    watch_.receives_own_frames = true;
    EXPECT_EQ(reason(), "'s' points back to this node, which is receiving its own packets");
    add_address(v4(10, 0, 0, 8));
    poll_watch(SL_PHASE_JOINING, 9 * S);
    EXPECT_STREQ(alarms_.list[1].shown.text,
                 "'s' is not responding at 10.0.0.8:7947, or points back to this node");
}

TEST_F(SeedWatch, LocalFaultsSuppressSeedAlarms)
{
    add_address(v4(10, 0, 0, 9));
    uint64_t ns = S;
    for (auto kind : {SL_ALARM_LINK_DOWN, SL_ALARM_NAME_CONFLICT, SL_ALARM_REVOKED}) {
        sl_alarms_raise(&alarms_, kind, "", 0, "do", "it is so");
        for (int i = 0; i < 9; i++, ns += S)
            poll_watch(SL_PHASE_JOINING, ns);
        EXPECT_EQ(alarms_.count, 1u);
        sl_alarms_clear(&alarms_, kind, "");
        poll_watch(SL_PHASE_JOINING, ns);
        EXPECT_EQ(alarms_.count, 0u) << "the timeout restarts";
    }
    poll_watch(SL_PHASE_JOINING, ns + SL_SEED_WATCH_TIMEOUT_NS);
    EXPECT_TRUE(sl_alarms_is_active(&alarms_, SL_ALARM_NOT_JOINED));
}

TEST_F(SeedWatch, DnsFailureIsLoggedOnceEvenAfterJoin)
{
    const std::string text = std::string("'s' cannot be resolved: ") + gai_strerror(EAI_NONAME);
    seed_.error = EAI_NONAME;
    for (uint64_t ns = S; ns < 4 * S; ns += S)
        poll_watch(SL_PHASE_MEMBER, ns);
    ASSERT_EQ(alarms_.count, 1u);
    EXPECT_EQ(lines(), std::vector<std::string>{
                           "warning starlingd: seed-unreachable: " + text +
                           "; correct join.seeds or the DNS record; this node keeps retrying"});
    seed_.error = 0;
    add_address(v4(10, 0, 0, 9));
    poll_watch(SL_PHASE_MEMBER, 9 * S);
    EXPECT_EQ(lines(),
              std::vector<std::string>{"notice starlingd: cleared (seed-unreachable): " + text});
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, DnsFailureKeepsPreviousAddresses)
{
    add_address(v4(10, 0, 0, 9));
    seed_.error = EAI_AGAIN;
    poll_watch(SL_PHASE_MEMBER, S);
    ASSERT_EQ(alarms_.count, 1u);
    EXPECT_NE(std::string(alarms_.list[0].shown.text).find("keeping its previous addresses"),
              std::string::npos);
    EXPECT_EQ(sl_seed_verdict(watch_.network, &seed_).state, SL_NODE_SEED_ACTIVE);
}

TEST_F(SeedWatch, ReportsSeedThatIsThisNode)
{
    add_address(v4(10, 0, 0, 1));
    EXPECT_EQ(reason(), "'s' is this node itself");
}

TEST_F(SeedWatch, ReportsLoopbackSeed)
{
    add_address(v4(127, 0, 1, 1));
    EXPECT_EQ(reason(), "'s' is the loopback address 127.0.1.1:7947");
}

TEST_F(SeedWatch, ReportsAddressFamilyMismatch)
{
    const uint8_t address[16] = {0xfd, 0, 0, 0x77, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    add_address(sl_endpoint_v6(address, 7947));
    EXPECT_EQ(reason(), "'s' has only an IPv6 address, and this node has none");
}

TEST_F(SeedWatch, SeedInAnotherNetworkNeedsNoGatewayIfTheKernelRoutes)
{
    options_->port.kind = SL_PORT_UDP;
    add_address(v4(10, 0, 9, 9));
    EXPECT_EQ(reason(), "'s' is not responding at 10.0.9.9:7947");
}

TEST_F(SeedWatch, SeedInAnotherNetworkNeedsAGateway)
{
    options_->port.kind = SL_PORT_AF_PACKET;
    add_address(v4(10, 0, 9, 9));
    EXPECT_EQ(reason(), "'s' is on a different subnet (10.0.9.9:7947); no gateway is set");
    options_->v4.has_gateway = true;
    poll_watch(SL_PHASE_JOINING, 9 * S);
    EXPECT_STREQ(alarms_.list[1].shown.text, "'s' is not responding at 10.0.9.9:7947");
}

TEST_F(SeedWatch, LoopbackAddressIsNotReportedIfSeedAlsoHasUsableAddress)
{
    add_address(v4(127, 0, 1, 1));
    add_address(v4(10, 0, 0, 9));
    EXPECT_EQ(reason(), "'s' is not responding at 10.0.0.9:7947");
}

TEST_F(SeedWatch, CountsResolvedAddressesBeyondThoseStored)
{
    add_address(v4(127, 0, 1, 1));
    add_address(v4(10, 0, 0, 1));
    add_address(v4(10, 0, 0, 9));
    seed_.v4 = 9; /* one of another family, too */
    seed_.v6 = 1;
    struct sl_seed_verdict v = sl_seed_verdict(watch_.network, &seed_);
    EXPECT_EQ(v.state, SL_NODE_SEED_ACTIVE);
    EXPECT_EQ(v.addresses, 7u);
    EXPECT_STREQ(v.problem, "");
}

TEST_F(SeedWatch, UnusableSeedIsSkippedWithReason)
{
    add_address(v4(10, 0, 0, 1));
    struct sl_seed_verdict v = sl_seed_verdict(watch_.network, &seed_);
    EXPECT_EQ(v.state, SL_NODE_SEED_SKIPPED);
    EXPECT_EQ(v.addresses, 0u);
    EXPECT_EQ(reason(), std::string("'s' ") + v.problem);
}

TEST_F(SeedWatch, PendingLookupRaisesNoAlarm)
{
    seed_.looking_up = true;
    EXPECT_EQ(sl_seed_verdict(watch_.network, &seed_).state, SL_NODE_SEED_RESOLVING);
    poll_watch(SL_PHASE_MEMBER, S);
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, JoinClearsAlarms)
{
    add_address(v4(10, 0, 0, 9));
    reason();
    poll_watch(SL_PHASE_MEMBER, 9 * S);
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, NodeWithoutSeedsBlamesItsSavedMembers)
{
    poll_watch(SL_PHASE_JOINING, S, 0);
    poll_watch(SL_PHASE_JOINING, 9 * S, 0);
    ASSERT_EQ(alarms_.count, 1u);
    EXPECT_NE(strstr(alarms_.list[0].shown.text, "no saved member is responding"), nullptr);
}

TEST_F(SeedWatch, BootstrappedNodeReportsUnresponsiveSeeds)
{
    add_address(v4(10, 0, 0, 9));
    watch_.has_no_known_peers = true;
    poll_watch(SL_PHASE_MEMBER, S);
    poll_watch(SL_PHASE_MEMBER, S + SL_SEED_WATCH_TIMEOUT_NS);
    ASSERT_EQ(alarms_.count, 1u);
    EXPECT_STREQ(alarms_.list[0].shown.text, "'s' is not responding at 10.0.0.9:7947");
    watch_.has_no_known_peers = false;
    poll_watch(SL_PHASE_MEMBER, 9 * S);
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, LoneNodeReportsSeedThatIsItselfOnlyByInheritedPort)
{
    options_->config.v4.port = 7999;
    add_address(options_->config.v4);
    watch_.has_no_known_peers = true;
    poll_watch(SL_PHASE_MEMBER, S);
    poll_watch(SL_PHASE_MEMBER, 9 * S);
    ASSERT_EQ(alarms_.count, 1u);
    EXPECT_NE(strstr(alarms_.list[0].shown.advice, "add a port to the seed: 7947"), nullptr);

    watch_.has_no_known_peers = false;
    poll_watch(SL_PHASE_MEMBER, 10 * S);
    EXPECT_EQ(alarms_.count, 0u) << "a whole cluster may use another port";

    watch_.has_no_known_peers = true;
    snprintf(seed_.text, sizeof(seed_.text), "s:7999");
    poll_watch(SL_PHASE_MEMBER, 11 * S);
    poll_watch(SL_PHASE_MEMBER, 19 * S);
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, SelfAsSeedRaisesNoAlarmAfterJoinOrIfOtherSeedsExist)
{
    add_address(v4(10, 0, 0, 1));
    watch_.has_no_known_peers = true;
    poll_watch(SL_PHASE_MEMBER, S);
    poll_watch(SL_PHASE_MEMBER, 9 * S);
    EXPECT_EQ(alarms_.count, 0u);
    struct sl_seed_state both[2] = {seed_, seed_};
    both[1].text[0] = 't';
    both[1].found[0] = v4(10, 0, 0, 9);
    sl_seed_watch_poll(&watch_, &alarms_, SL_PHASE_JOINING, both, 2, 10 * S);
    ASSERT_EQ(alarms_.count, 2u);
    EXPECT_STREQ(alarms_.list[1].shown.subject, "t");
}

TEST_F(SeedWatch, StandaloneNodeRaisesAlarmOnlyWithSeeds)
{
    add_address(v4(10, 0, 0, 9));
    for (uint32_t seeds : {0u, 1u}) {
        poll_watch(SL_PHASE_STANDALONE, S, seeds);
        poll_watch(SL_PHASE_STANDALONE, S + SL_SEED_WATCH_TIMEOUT_NS, seeds);
        EXPECT_EQ(sl_alarms_is_active(&alarms_, SL_ALARM_NOT_JOINED), seeds > 0) << seeds;
    }
}

TEST_F(SeedWatch, ReplacedSeedLosesItsAlarm)
{
    add_address(v4(10, 0, 0, 9));
    reason();
    snprintf(seed_.text, sizeof(seed_.text), "t");
    poll_watch(SL_PHASE_JOINING, 9 * S);
    ASSERT_EQ(alarms_.count, 2u);
    EXPECT_STREQ(alarms_.list[1].shown.subject, "t");
}

} // namespace
