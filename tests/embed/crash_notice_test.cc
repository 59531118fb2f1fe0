/* SPDX-License-Identifier: BSD-3-Clause */
/* The protocol side of crash notices. The test stands in for the companion process. */
#include <gtest/gtest.h>
#include <starling/state.h>

#include "lib/libstarling/embedded.h"
#include "lib/wire/record.h"
#include "lib/wire/record_prefix.h"
#include "tests/embed/credentials.h"
#include "tests/embed/network.h"

namespace
{

const std::string kOldKey = "AES-128-GCM " + std::string(64, '1') + "\n";
const std::string kNewKey = "AES-128-GCM " + std::string(64, '2') + "\n";
constexpr uint32_t kStartS = 1800000000;
constexpr uint64_t kSecondNs = 1000000000;

/* Three members that encrypt and sign. Only c has a notice. */
class CrashNotice : public testing::Test
{
  protected:
    void SetUp() override
    {
        for (Host *host : {&a, &b, &c})
            Start(*host);
        ASSERT_TRUE(network.Until([&] { return a.Sees(c) && b.Sees(c) && b.Sees(a); }));
    }

    uint64_t UnixNs() const
    {
        return (kStartS - 1) * kSecondNs + network.now_ns;
    }

    void Start(Host &host)
    {
        const Credentials credentials(host.name, host.endpoint.ip[15], kStartS);
        credentials.ApplyTo(host.options);
        host.options.keys = kOldKey.c_str();
        host.options.unix_time_ns = UnixNs();
        host.Start({&a});
        if (&host == &c)
            sl_engine_enable_crash_notice(c.node->engine, Store, this);
    }

    static void Store(void *context, sl_crash_notice *next)
    {
        auto *test = static_cast<CrashNotice *>(context);
        test->cleartext = *next;
        sl_lane_seal_crash_notice(&test->c.node->own->lane, next);
        test->notice = *next;
        if (test->on_store)
            test->on_store();
    }

    void AwaitNotice()
    {
        ASSERT_TRUE(network.Until([&] { return notice.recipient_count == 2; }));
    }

    /* Deliver a notice to a, from an unknown address. Return whether a then considers c dead. */
    bool Deliver(const sl_crash_notice &sent)
    {
        const uint8_t ip[4] = {198, 51, 100, 1};
        const sl_endpoint from = sl_endpoint_v4(ip, 40000);
        alignas(8) uint8_t frame[SL_FRAME_BYTES];
        memcpy(frame, sent.frame, sent.frame_bytes);
        if (sent.recipient_count > 0)
            sl_node_receive(a.node, network.now_ns, frame, sent.frame_bytes, sizeof(frame), &from);
        return a.Count(SL_EVENT_MEMBER_DEAD, "c") > 0;
    }

    Network network;
    Host a{network, "a", 1}, b{network, "b", 2}, c{network, "c", 3};
    sl_crash_notice notice = {}, cleartext = {};
    std::function<void()> on_store;
};

TEST_F(CrashNotice, TakesEffectAtOnceAndIsRelayedWithItsSignature)
{
    AwaitNotice();
    c.Kill();
    EXPECT_TRUE(Deliver(notice));
    ASSERT_TRUE(network.Until([&] { return !b.Sees(c); }));
    EXPECT_EQ(b.Count(SL_EVENT_MEMBER_SUSPECT, "c"), 0u);
}

TEST_F(CrashNotice, NeedsOwnSignatureInSignedCluster)
{
    AwaitNotice();
    sl_crash_notice forged = cleartext, stripped = cleartext;
    forged.frame[forged.frame_bytes - SL_SIGNATURE_BYTES] ^= 1;
    stripped.frame_bytes -= SL_SIGNATURE_BYTES;
    sl_be32_store(stripped.frame + SL_HEADER_BYTES,
                  SL_RECORD_DEAD << 24 | SL_RECORD_ACCUSATION_BYTES);
    for (sl_crash_notice *sent : {&forged, &stripped}) {
        sl_lane_seal_crash_notice(&c.node->own->lane, sent);
        EXPECT_FALSE(Deliver(*sent));
    }
    EXPECT_TRUE(Deliver(notice));
}

TEST_F(CrashNotice, IsReplacedBeforeNewIncarnationIsVisible)
{
    AwaitNotice();
    on_store = [&, previous = cleartext]() mutable {
        EXPECT_GT(sl_be64_load(previous.frame + SL_HEADER_BYTES + SL_RECORD_AT_WORD),
                  sl_engine_self_word(c.node->engine));
        previous = cleartext;
    };
    ASSERT_EQ(sl_engine_announce(c.node->engine, network.now_ns), 0);
    network.Run(200);
    EXPECT_TRUE(Deliver(notice));
}

TEST_F(CrashNotice, OnlyCausesProbeIfReceiverMissedItsClaim)
{
    AwaitNotice();
    ASSERT_EQ(sl_engine_announce(c.node->engine, network.now_ns), 0);
    c.Kill();
    const uint64_t probes = a.node->engine->stats.probes;
    EXPECT_FALSE(Deliver(notice));
    EXPECT_EQ(a.node->engine->stats.probes, probes + 1);
}

TEST_F(CrashNotice, FollowsKeyRotation)
{
    AwaitNotice();
    for (const std::string &keys : {kOldKey + kNewKey, kNewKey + kOldKey, kNewKey}) {
        for (Host *host : {&a, &b, &c})
            ASSERT_EQ(sl_node_set_cluster_keys(host->node, keys.c_str(), nullptr), 0);
    }
    network.Run(200);
    EXPECT_TRUE(Deliver(notice));
}

TEST_F(CrashNotice, OutlastsReplayWindowAndKeyEpochs)
{
    AwaitNotice();
    const sl_crash_notice old = notice;
    for (uint64_t step = 1; step <= 3; step++) {
        c.node->sealing->seal.counter += SL_REPLAY_FRAMES;
        sl_node_set_unix_time(c.node, network.now_ns, UnixNs() + step * kSecondNs / 2);
        network.FastForward(5000);
    }
    ASSERT_NE(memcmp(old.frame + SL_HEADER_SALT_AT, notice.frame + SL_HEADER_SALT_AT, 8), 0);
    EXPECT_TRUE(Deliver(old));
}

TEST_F(CrashNotice, NeverSharesCounterWithAnotherFrame)
{
    AwaitNotice();
    std::set<uint64_t> counters;
    const auto record = [&](const uint8_t *frame) {
        EXPECT_TRUE(
            counters.insert(sl_be64_load(frame + SL_HEADER_LANE_AT) & SL_COUNTER_MAX).second);
    };
    on_store = [&] { record(notice.frame); };
    network.filter = [&](const sl_endpoint &to, const std::vector<uint8_t> &frame) {
        if (sl_endpoint_equal(&to, &a.endpoint) &&
            sl_be64_load(&frame[SL_HEADER_SENDER_AT]) == sl_engine_self_id(c.node->engine))
            record(frame.data());
        return true;
    };
    network.Run(500);
}

TEST_F(CrashNotice, DoesNotAffectInstantRestart)
{
    /* Some of these runs start in the same second as the previous one. */
    for (int run = 0; run < 8; run++) {
        /* The next run cannot supersede an incarnation that no peer has seen. */
        ASSERT_EQ(sl_engine_announce(c.node->engine, network.now_ns), 0);
        const sl_crash_notice last = notice;
        c.Kill();
        Start(c);
        network.Run(400);
        ASSERT_FALSE(Deliver(last)) << run;
    }
}

TEST_F(CrashNotice, IsWithdrawnWhenLeaveBegins)
{
    AwaitNotice();
    ASSERT_EQ(sl_engine_leave(c.node->engine, network.now_ns), 0);
    EXPECT_EQ(notice.recipient_count, 0u);
}

TEST_F(CrashNotice, IsRejectedForNodeWithoutIo)
{
    const char *settings[] = {"crash_notice=yes", nullptr};
    char errbuf[SL_ERRBUF_SIZE] = "";
    Host d(network, "d", 4);
    d.options.settings = settings;
    EXPECT_EQ(sl_node_create(&d.options, 0, &d.node, errbuf), -EINVAL);
    EXPECT_NE(strstr(errbuf, "use sl_agent_start()"), nullptr) << errbuf;
}

} // namespace
