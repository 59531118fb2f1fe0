/* SPDX-License-Identifier: BSD-3-Clause */
/* Certificate expiry, renewal, and clock skew. Until() and Run() fail if a VIP has two owners. */
#include <starling/state.h>

#include "lib/gossip/detect/detect_state.h"
#include "lib/gossip/member/admission.h"
#include "lib/gossip/member/self.h"
#include "lib/gossip/member/signing.h"
#include "lib/host/certificates.h"
#include "lib/host/message.h"
#include "lib/host/owner_tag.h"
#include "lib/modules/authority/freshness.h"
#include "tests/embed/keys.h"
#include "tests/embed/owner_fixture.h"
#include "tests/embed/pools.h"
#include "tests/unit/modules/aggregate/scan.h"

namespace owner_test
{
class CertificateExpiry : public VipLease, public testing::WithParamInterface<sl_group_quorum>
{
  protected:
    static constexpr uint32_t START_S = 1800000000, SHORT_S = 7, YEAR_S = 365 * 86400;

    CertificateExpiry()
    {
        for (Member *member : all) {
            member->options.keys = KEYS;
            member->group.quorum = GetParam();
            Certify(*member, YEAR_S / 2);
        }
    }

    static void Certify(Member &member, uint32_t valid_s)
    {
        member.credentials = Credentials(member.name, (uint8_t)member.name[0], START_S, valid_s);
        member.credentials.ApplyTo(member.options);
    }

    static int Renew(Member &member, uint32_t valid_s = YEAR_S / 2)
    {
        Certify(member, valid_s);
        return sl_node_set_certificate(member.node, member.options.certificate, nullptr);
    }

    void SetClock(Member &member, uint64_t unix_s)
    {
        ASSERT_EQ(0, sl_node_set_unix_time(member.node, network.now_ns, unix_s * 1000 * MS));
    }

    void Restart(Member &member)
    {
        member.Kill();
        member.options.unix_time_ns = sl_engine_wall_us(a.node->engine) * 1000;
        member.Start({&a});
    }

    void StartWithOldKeyOfC(Member &thief, uint64_t start_s = START_S + 1)
    {
        thief.name = "c";
        thief.options.name = "c";
        thief.options.keys = KEYS;
        thief.options.failover = nullptr;
        thief.options.unix_time_ns = start_s * 1000 * MS;
        thief.credentials = Credentials("c", 'x', START_S, 2);
        thief.credentials.ApplyTo(thief.options);
        thief.Start({&a});
    }

    /* Restarts e, and gives it a claim under c's expired key before it learns the real one. */
    void ExpectRecoveryFromPlantedKey(uint64_t generation)
    {
        e.max_members = 16384;
        Form();
        Member thief(network, 'x');
        Isolate(thief);
        StartWithOldKeyOfC(thief, generation);
        uint8_t claim[SL_FRAME_BYTES];
        sl_engine *stolen = thief.node->engine;
        const uint32_t bytes =
            sl_claim_write(stolen, claim, sizeof(claim), stolen->self_slot, SL_RECORD_ALIVE, 0);
        thief.Kill();
        Isolate(e);
        Restart(e);
        const uint64_t id = c.node->engine->self_id;
        InjectRecord(e, thief, claim, bytes, false,
                     sl_admission_request_cookie(e.node->engine, id, &thief.endpoint));
        Run(300);
        ASSERT_TRUE(sl_engine_id_is_cert_expired(e.node->engine, id));
        network.blocked_links.clear();
        EXPECT_TRUE(network.Until([&] { return e.Sees(c) && c.Sees(e); }, 5000));
        EXPECT_TRUE(network.Until([&] { return IsPaired(e, c) && IsPaired(c, e); }, 2000));
    }

    /* Returns whether the peer has answered a probe under the pair key. */
    static bool IsPaired(const Member &member, const Member &peer)
    {
        const sl_engine *engine = member.node->engine;
        return !sl_reply_auth_needs_pairing(
            engine, sl_view_find(engine->view, peer.node->engine->self_id, nullptr));
    }

    /* Count the nodes that consider the member up, including itself. */
    unsigned UpAt(const Member &member) const
    {
        unsigned count = 0;
        for (const Member *viewer : all)
            count += viewer->node != nullptr && viewer->Sees(member);
        return count;
    }

    static bool IsMassExpiry(const Member &member)
    {
        return sl_engine_certificate_status(member.node->engine).is_mass_expiry;
    }
};

INSTANTIATE_TEST_SUITE_P(Prefer, CertificateExpiry,
                         testing::Values(SL_QUORUM_REQUIRED, SL_QUORUM_OPTIONAL));

TEST_P(CertificateExpiry, ExpiredMemberIsDownEverywhereUntilItRenews)
{
    Certify(d, SHORT_S);
    Form();
    Until([&] { return UpAt(d) == 0 && e.Serves(); });
    EXPECT_EQ(d.Reason(), "cert-expired");
    EXPECT_EQ(a.Count(SL_EVENT_MEMBER_DOWN, "d"), 1u);
    Restart(c);
    Until([&] { return c.Sees(e); });
    EXPECT_EQ(UpAt(d), 0u);

    const uint64_t keys = a.node->engine->stats.state_keys;
    ASSERT_EQ(0, sl_node_set(d.node, network.now_ns, "k", 1, "v", 1, 0));
    Until([&] { return a.node->engine->counters.drops[SL_DROP_CERT_EXPIRED] > 0; });
    EXPECT_EQ(a.node->engine->stats.state_keys, keys);

    ASSERT_EQ(0, Renew(d));
    Until([&] { return UpAt(d) == 5; });
    EXPECT_TRUE(network.Until([&] { return a.node->engine->stats.state_keys > keys; }, 120000));
}

TEST_P(CertificateExpiry, ExpiredMemberHasNoOwnerTag)
{
    Certify(c, SHORT_S);
    Form();
    const uint32_t name = Id(d.group).name;
    const uint64_t term = 2 * sl_group_term(d.node, 0);
    const auto has_tag = [&](const Member &member) {
        return sl_owner_tag_matches(a.node->engine, member.node->engine->self_id, "vip",
                                    network.now_ns);
    };
    ASSERT_EQ(sl_owner_tag_publish(c.node->engine, 0, &name, &term, 1), 0);
    Until([&] { return has_tag(c); });
    Until([&] { return UpAt(c) == 0; });
    EXPECT_FALSE(has_tag(c));
    EXPECT_TRUE(has_tag(d));
}

TEST_P(CertificateExpiry, MessagesFromExpiredMemberAreRejected)
{
    Certify(d, SHORT_S);
    Form();
    sl_user_message message = {};
    message.to_id = sl_node_member_id(d.node, "a");
    const auto send = [&] {
        Until([&] {
            return sl_message_send(d.node->engine, network.now_ns, &message, sizeof(message)) == 0;
        });
        Run(10);
    };
    send();
    Until([&] { return UpAt(d) == 0; });
    send();
    EXPECT_EQ(a.Count(SL_EVENT_MESSAGE, "d"), 1u);
}

TEST_P(CertificateExpiry, RenewalInTimeCausesNoInterruption)
{
    Certify(d, SHORT_S);
    Form();
    EXPECT_EQ(-EINVAL, sl_node_set_certificate(d.node, e.options.certificate, nullptr));
    EXPECT_EQ(-EINVAL, sl_node_set_certificate(d.node, d.options.node_key, nullptr));
    EXPECT_EQ(-EINVAL, Renew(d, 1)) << "it has expired already";
    EXPECT_EQ(0, Renew(d));
    EXPECT_EQ(0, Renew(d));
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(a.Count(SL_EVENT_MEMBER_DOWN, "d"), 0u);
}

TEST_P(CertificateExpiry, AllMembersStayUpIfAllCertificatesExpire)
{
    for (uint32_t i = 0; i < all.size(); i++)
        Certify(*all[i], SHORT_S + i / 2);
    Form();
    EXPECT_EQ(Run(7000), 0u);
    for (Member *member : all) {
        EXPECT_EQ(UpAt(*member), 5u);
        EXPECT_TRUE(IsMassExpiry(*member));
    }
    Certify(e, YEAR_S / 2);
    Restart(e);
    EXPECT_EQ(Run(6000), 0u) << "the restarted candidate must still find the expired owner";
    for (Member *member : all)
        ASSERT_EQ(0, Renew(*member));
    Until([&] { return !IsMassExpiry(a) && !IsMassExpiry(e) && UpAt(d) == 5; });
}

TEST_P(CertificateExpiry, ExpiredMemberReturnsAfterPartitionIfMajorityIsExpired)
{
    for (Member *member : {&c, &d, &e})
        Certify(*member, SHORT_S);
    Form();
    Until([&] { return IsMassExpiry(a); });
    Isolate(c);
    EXPECT_EQ(Until([&] { return !a.Sees(c); }) + Run(3000), 0u);
    network.blocked_links.clear();
    Until([&] { return UpAt(c) == 5 && UpAt(d) == 5; });
}

TEST_P(CertificateExpiry, PolicyHeartbeatFromExpiredMemberIsStillAccepted)
{
    Certify(c, SHORT_S);
    Form();
    Until([&] { return UpAt(c) == 0; });
    sl_freshness_record_heartbeat(c.node->engine, 1);
    Until([&] { return sl_freshness_age_ns(a.node->engine, network.now_ns) != UINT64_MAX; });
}

TEST_P(CertificateExpiry, ClockOneYearAheadDoesNotChangeWhichMembersAreUp)
{
    Certify(c, SHORT_S);
    Form();
    Until([&] { return UpAt(c) == 0; });
    for (Member *skewed : {&a, &d, &e}) {
        SetClock(*skewed, START_S + YEAR_S);
        Run(1500);
        EXPECT_TRUE(IsMassExpiry(*skewed) && !IsMassExpiry(b) && d.Serves());
        EXPECT_EQ(UpAt(b) + UpAt(*skewed), 10u);
        EXPECT_EQ(UpAt(c), 0u);
        SetClock(*skewed, START_S + 20);
        Until([&] { return !IsMassExpiry(*skewed); });
    }
}

TEST_P(CertificateExpiry, ClockSkewNeverCausesTwoOwners)
{
    Certify(d, 100);
    Form();
    for (Member *member : {&a, &b, &c, &e})
        SetClock(*member, START_S + 200);
    Run(2000);
    Restart(e);
    Run(6000);
    EXPECT_EQ(UpAt(d), 1u);
    EXPECT_TRUE(GetParam() == SL_QUORUM_REQUIRED ? e.Serves() : d.Serves());
}

TEST_P(CertificateExpiry, ExpiredMemberStaysOutOfPoolWhenAllOtherPeersCrash)
{
    Certify(b, SHORT_S);
    Form();
    sl_pool *pool;
    ASSERT_EQ(0, sl_pool_create(a.node, nullptr, &pool));
    Refresh(pool);
    Until([&] { return UpAt(b) == 0; });
    for (Member *member : {&c, &d, &e})
        member->Kill();
    Until([&] { return !a.Sees(c) && !a.Sees(d) && !a.Sees(e); });
    Refresh(pool);
    EXPECT_EQ(0u, FindIn(pool, &b.endpoint).id);
    sl_pool_destroy(pool);
}

TEST_P(CertificateExpiry, StolenExpiredKeyCannotTakeOverMemberName)
{
    Form();
    Member thief(network, 'x');
    c.Kill();
    StartWithOldKeyOfC(thief);
    Until([&] { return a.node->engine->counters.drops[SL_DROP_CERT_EXPIRED] > 0; });
    EXPECT_EQ(
        sl_word_generation(sl_view_word(a.node->engine->view, sl_node_member_id(a.node, "c"))),
        START_S);
}

TEST_P(CertificateExpiry, StolenExpiredKeyCannotRaiseMemberGeneration)
{
    Form();
    Member thief(network, 'x');
    StartWithOldKeyOfC(thief);
    Run(100);
    uint8_t claim[SL_FRAME_BYTES];
    sl_engine *stolen = thief.node->engine;
    InjectRecord(
        c, thief, claim,
        sl_claim_write(stolen, claim, sizeof(claim), stolen->self_slot, SL_RECORD_ALIVE, 0));
    Run(100);
    EXPECT_GT(c.node->engine->counters.drops[SL_DROP_CERT_EXPIRED], 0u);
    EXPECT_EQ(sl_word_generation(c.node->engine->self_word), START_S);
}

TEST_P(CertificateExpiry, JoinerRecoversFromImpostorWithExpiredKeyAndOlderGeneration)
{
    ExpectRecoveryFromPlantedKey(START_S - 1);
}

TEST_P(CertificateExpiry, JoinerRecoversFromImpostorWithExpiredKeyAndNewerGeneration)
{
    ExpectRecoveryFromPlantedKey(START_S + 1);
}

TEST_P(CertificateExpiry, MemberThatRestartsWithNewKeyIsReachableAtOnce)
{
    a.max_members = 16384;
    Form();
    Until([&] { return IsPaired(a, c); });
    c.credentials = Credentials("c", 'x', START_S);
    c.credentials.ApplyTo(c.options);
    Restart(c);
    Until([&] { return c.Sees(a); });
    EXPECT_TRUE(network.Until([&] { return IsPaired(a, c) && IsPaired(c, a); }, 2000));
}

TEST_P(CertificateExpiry, AccusationsFromExpiredMemberAreRejected)
{
    Certify(c, SHORT_S);
    Form();
    const auto accuse = [&] {
        const sl_engine *target = b.node->engine;
        const uint64_t word = sl_word_with_status(target->self_word, SL_SUSPECT);
        uint8_t record[SL_FRAME_BYTES], signature[SL_SIGNATURE_BYTES];
        ASSERT_TRUE(sl_signing_sign_accusation(c.node->engine, target->self_id, word, signature));
        InjectRecord(a, c, record,
                     sl_record_write_signed_accusation(record, sizeof(record), target->self_id,
                                                       word, c.node->engine->self_id, signature));
        Run(500);
    };
    accuse();
    ASSERT_EQ(a.Count(SL_EVENT_MEMBER_SUSPECT, "b"), 1u);
    Until([&] { return UpAt(c) == 0; });
    accuse();
    EXPECT_EQ(a.Count(SL_EVENT_MEMBER_SUSPECT, "b"), 1u);
}

TEST_P(CertificateExpiry, ExpiredMemberIsExcludedFromIndirectProbes)
{
    Certify(c, SHORT_S);
    Form();
    Until([&] { return UpAt(c) == 0; });
    unsigned requests = 0, to_expired = 0;
    network.filter = [&](const sl_endpoint &to, const std::vector<uint8_t> &frame) {
        const bool is_request = frame[SL_HEADER_TYPE_AT] == SL_FRAME_PING_REQ;
        requests += is_request;
        to_expired += is_request && sl_endpoint_equal(&to, &c.endpoint);
        return true;
    };
    e.Kill();
    Until([&] { return UpAt(e) == 0; });
    EXPECT_GT(requests, 0u);
    EXPECT_EQ(to_expired, 0u);
}

TEST_P(CertificateExpiry, ExpiredMemberIsExcludedFromAggregatesUntilItRenews)
{
    Certify(c, SHORT_S);
    Form();
    for (Member *member : all)
        ASSERT_EQ(0, SetNumber(member->node, network.now_ns, "load", member == &c ? 100 : 1, 0));
    const auto reads = [&](const Member &member, uint32_t count, int64_t sum) {
        const AggregateScan result = scan_aggregate(member.node->engine, network.now_ns, "load");
        return result.members == count && result.sum == sum;
    };
    Until([&] { return reads(a, 5, 104); });
    Until([&] { return reads(a, 4, 4) && reads(c, 4, 4); });
    ASSERT_EQ(0, Renew(c));
    Until([&] { return reads(a, 5, 104); });
}
} // namespace owner_test
