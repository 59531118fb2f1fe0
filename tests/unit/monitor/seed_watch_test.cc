// SPDX-License-Identifier: BSD-3-Clause
// Why a node does not join.
#include "ports/monitor/seed_watch.h"

#include <netdb.h>

#include <memory>

#include "dataplane/monitor/seed_routes.h"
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
        watch_.network = sl_seed_network_of(options_.get());
        snprintf(seed_.text, sizeof(seed_.text), "s");
    }
    void look(enum sl_phase phase, uint64_t now_ns, uint32_t count = 1)
    {
        sl_alarms_turn(&alarms_, now_ns, now_ns);
        sl_seed_watch_poll(&watch_, &alarms_, phase, &seed_, count, now_ns);
    }
    // The alarm reported for the seed once the patience is over.
    std::string reason()
    {
        look(SL_PHASE_JOINING, S);
        EXPECT_EQ(alarms_.count, 0u);
        look(SL_PHASE_JOINING, S + SL_SEED_WATCH_PATIENCE_NS);
        EXPECT_TRUE(sl_alarms_has(&alarms_, SL_ALARM_NOT_JOINED));
        return alarms_.count == 2 ? alarms_.list[1].shown.text : "";
    }
    void found(struct sl_endpoint endpoint)
    {
        (sl_endpoint_is_v4(&endpoint) ? seed_.v4 : seed_.v6)++;
        seed_.found[seed_.count++] = endpoint;
    }

    std::unique_ptr<sl_options> options_ = std::make_unique<sl_options>();
    struct sl_seed_watch watch_ = {};
    struct sl_alarms alarms_ = {};
    struct sl_seed_state seed_ = {};
};

TEST_F(SeedWatch, SilentSeedIsNamedWithItsAddress)
{
    found(v4(10, 0, 0, 9));
    EXPECT_EQ(reason(), "'s' is not responding at 10.0.0.9:7947");
    EXPECT_NE(std::string(alarms_.list[1].shown.advice).find("cluster.name = lab"),
              std::string::npos);
}

TEST_F(SeedWatch, SeedThatLeadsBackIsNamedAndOneOfSeveralAddressesIsOnlySuspected)
{
    found(v4(10, 0, 0, 9));
    watch_.gets_own_frames = true;
    EXPECT_EQ(reason(), "'s' points back to this node, which is receiving its own packets");
    found(v4(10, 0, 0, 8));
    look(SL_PHASE_JOINING, 9 * S);
    EXPECT_STREQ(alarms_.list[1].shown.text,
                 "'s' is not responding at 10.0.0.8:7947, or points back to this node");
}

TEST_F(SeedWatch, SeedsAreNotBlamedForALinkThatIsDownOrANameThatIsTaken)
{
    found(v4(10, 0, 0, 9));
    uint64_t ns = S;
    for (auto kind : {SL_ALARM_LINK_DOWN, SL_ALARM_NAME_CONFLICT, SL_ALARM_REVOKED}) {
        sl_alarms_raise(&alarms_, kind, "", 0, "do", "it is so");
        for (int i = 0; i < 9; i++, ns += S)
            look(SL_PHASE_JOINING, ns);
        EXPECT_EQ(alarms_.count, 1u);
        sl_alarms_clear(&alarms_, kind, "");
        look(SL_PHASE_JOINING, ns);
        EXPECT_EQ(alarms_.count, 0u) << "patience begins anew";
    }
    look(SL_PHASE_JOINING, ns + SL_SEED_WATCH_PATIENCE_NS);
    EXPECT_TRUE(sl_alarms_has(&alarms_, SL_ALARM_NOT_JOINED));
}

TEST_F(SeedWatch, NameThatFailsIsSaidAtOnceAndOncePerChangeByMembersToo)
{
    const std::string text = std::string("'s' cannot be resolved: ") + gai_strerror(EAI_NONAME);
    seed_.error = EAI_NONAME;
    for (uint64_t ns = S; ns < 4 * S; ns += S)
        look(SL_PHASE_MEMBER, ns);
    ASSERT_EQ(alarms_.count, 1u);
    EXPECT_EQ(lines(), std::vector<std::string>{
                           "warning starlingd: seed-unreachable: " + text +
                           "; correct join.seeds or the DNS record; this node keeps retrying"});
    seed_.error = 0;
    found(v4(10, 0, 0, 9));
    look(SL_PHASE_MEMBER, 9 * S);
    EXPECT_EQ(lines(),
              std::vector<std::string>{"notice starlingd: cleared (seed-unreachable): " + text});
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, NameThatFailsAgainKeepsItsAddresses)
{
    found(v4(10, 0, 0, 9));
    seed_.error = EAI_AGAIN;
    look(SL_PHASE_MEMBER, S);
    ASSERT_EQ(alarms_.count, 1u);
    EXPECT_NE(std::string(alarms_.list[0].shown.text).find("keeping its previous addresses"),
              std::string::npos);
    EXPECT_EQ(sl_seed_verdict(watch_.network, &seed_).state, SL_NODE_SEED_ASKED);
}

TEST_F(SeedWatch, SeedThatIsThisNodeIsNamed)
{
    found(v4(10, 0, 0, 1));
    EXPECT_EQ(reason(), "'s' is this node itself");
}

TEST_F(SeedWatch, LoopbackAddressIsNamed)
{
    found(v4(127, 0, 1, 1));
    EXPECT_EQ(reason(), "'s' is the loopback address 127.0.1.1:7947");
}

TEST_F(SeedWatch, SeedOfAFamilyThatThePortLacksIsNamed)
{
    const uint8_t address[16] = {0xfd, 0, 0, 0x77, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    found(sl_endpoint_v6(address, 7947));
    EXPECT_EQ(reason(), "'s' has only an IPv6 address, and this node has none");
}

TEST_F(SeedWatch, SeedInAnotherNetworkNeedsNoGatewayIfTheKernelRoutes)
{
    options_->port.kind = SL_PORT_UDP;
    found(v4(10, 0, 9, 9));
    EXPECT_EQ(reason(), "'s' is not responding at 10.0.9.9:7947");
}

TEST_F(SeedWatch, SeedInAnotherNetworkNeedsAGateway)
{
    options_->port.kind = SL_PORT_AF_PACKET;
    found(v4(10, 0, 9, 9));
    EXPECT_EQ(reason(), "'s' is on a different subnet (10.0.9.9:7947); no gateway is set");
    options_->v4.has_gateway = true;
    look(SL_PHASE_JOINING, 9 * S);
    EXPECT_STREQ(alarms_.list[1].shown.text, "'s' is not responding at 10.0.9.9:7947");
}

TEST_F(SeedWatch, OneAddressThatCanBeAskedIsEnough)
{
    found(v4(127, 0, 1, 1));
    found(v4(10, 0, 0, 9));
    EXPECT_EQ(reason(), "'s' is not responding at 10.0.0.9:7947");
}

TEST_F(SeedWatch, AddressesThatAreAskedAreCountedAlsoThoseThatAreNotShown)
{
    found(v4(127, 0, 1, 1));
    found(v4(10, 0, 0, 1));
    found(v4(10, 0, 0, 9));
    seed_.v4 = 9; /* one of another family, too */
    seed_.v6 = 1;
    struct sl_seed_verdict v = sl_seed_verdict(watch_.network, &seed_);
    EXPECT_EQ(v.state, SL_NODE_SEED_ASKED);
    EXPECT_EQ(v.addresses, 7u);
    EXPECT_STREQ(v.what, "");
}

TEST_F(SeedWatch, SeedThatIsOfNoUseIsLeftOutWithTheReasonOfItsAlarm)
{
    found(v4(10, 0, 0, 1));
    struct sl_seed_verdict v = sl_seed_verdict(watch_.network, &seed_);
    EXPECT_EQ(v.state, SL_NODE_SEED_LEFT_OUT);
    EXPECT_EQ(v.addresses, 0u);
    EXPECT_EQ(reason(), std::string("'s' ") + v.what);
}

TEST_F(SeedWatch, NameUnderWayIsNoReasonYet)
{
    seed_.looking_up = true;
    EXPECT_EQ(sl_seed_verdict(watch_.network, &seed_).state, SL_NODE_SEED_LOOKING_UP);
    look(SL_PHASE_MEMBER, S);
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, MemberHasNoAlarmWithSeeds)
{
    found(v4(10, 0, 0, 9));
    reason();
    look(SL_PHASE_MEMBER, 9 * S);
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, SeedThatHasBegunAClusterByItselfNamesTheOtherSeeds)
{
    found(v4(10, 0, 0, 9));
    watch_.has_met_nobody = true;
    look(SL_PHASE_MEMBER, S);
    look(SL_PHASE_MEMBER, S + SL_SEED_WATCH_PATIENCE_NS);
    ASSERT_EQ(alarms_.count, 1u);
    EXPECT_STREQ(alarms_.list[0].shown.text, "'s' is not responding at 10.0.0.9:7947");
    watch_.has_met_nobody = false;
    look(SL_PHASE_MEMBER, 9 * S);
    EXPECT_EQ(alarms_.count, 0u);
}

TEST_F(SeedWatch, OwnAddressIsNoAlarmOfAMemberNorBesideOtherSeeds)
{
    found(v4(10, 0, 0, 1));
    watch_.has_met_nobody = true;
    look(SL_PHASE_MEMBER, S);
    look(SL_PHASE_MEMBER, 9 * S);
    EXPECT_EQ(alarms_.count, 0u);
    struct sl_seed_state both[2] = {seed_, seed_};
    both[1].text[0] = 't';
    both[1].found[0] = v4(10, 0, 0, 9);
    sl_seed_watch_poll(&watch_, &alarms_, SL_PHASE_JOINING, both, 2, 10 * S);
    ASSERT_EQ(alarms_.count, 2u);
    EXPECT_STREQ(alarms_.list[1].shown.subject, "t");
}

TEST_F(SeedWatch, WhoIsAloneMissesItsSeedsIfItHasAny)
{
    found(v4(10, 0, 0, 9));
    for (uint32_t seeds : {0u, 1u}) {
        look(SL_PHASE_STANDALONE, S, seeds);
        look(SL_PHASE_STANDALONE, S + SL_SEED_WATCH_PATIENCE_NS, seeds);
        EXPECT_EQ(sl_alarms_has(&alarms_, SL_ALARM_NOT_JOINED), seeds > 0) << seeds;
    }
}

TEST_F(SeedWatch, SeedThatWasReplacedIsForgotten)
{
    found(v4(10, 0, 0, 9));
    reason();
    snprintf(seed_.text, sizeof(seed_.text), "t");
    look(SL_PHASE_JOINING, 9 * S);
    ASSERT_EQ(alarms_.count, 2u);
    EXPECT_STREQ(alarms_.list[1].shown.subject, "t");
}

} // namespace
