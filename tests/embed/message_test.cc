/* SPDX-License-Identifier: BSD-3-Clause */
/* Unicast messages (sl_node_send()). */
#include <gtest/gtest.h>
#include <starling/state.h>

#include "lib/gossip/node/core.h"
#include "lib/libstarling/embedded.h"
#include "tests/embed/active_alarms.h"
#include "tests/embed/credentials.h"
#include "tests/embed/network.h"
#include "tests/embed/sized_struct.h"

namespace
{

uint64_t IdOf(const Host &host)
{
    return host.node->engine->self_id;
}

int Send(Host &from, uint64_t to_id, size_t bytes)
{
    return sl_node_send(from.node, 0, to_id, std::string(bytes, 'p').data(), bytes, 0);
}

/* Sends a record of this length with the cluster key, bypassing the sender's validation. */
void Forge(Host &from, const Host &to, uint64_t named_id, uint32_t length, uint16_t flags = 0,
           uint8_t topic_bytes = 0, uint64_t generations_ago = 0)
{
    sl_buffer buffer;
    uint32_t at;
    ASSERT_TRUE(sl_engine_alloc_frame(from.node->engine, SL_FRAME_GOSSIP, 0, &buffer, &at));
    sl_be32_store(buffer.bytes + at, 142u << 24 | length);
    sl_be64_store(buffer.bytes + at + 4, named_id);
    const uint64_t generation = sl_word_generation(to.node->engine->self_word) - generations_ago;
    sl_be64_store(buffer.bytes + at + 12, generation << 24 | uint64_t{flags} << 8 | topic_bytes);
    sl_engine_send(from.node->engine, &buffer, at + length, SL_CLASS_BULK, &to.endpoint, 1);
}

uint64_t Drops(const Host &host, sl_drop reason)
{
    return host.node->engine->counters.drops[reason] + host.node->own->counters.drops[reason];
}

/* A cluster with a limit of 1 MB/s, which a test reaches before flow control applies. */
std::vector<std::unique_ptr<Host>> LimitedCluster(Network &network, unsigned count)
{
    auto hosts = Cluster(network, count);
    for (const auto &host : hosts) {
        sl_engine *e = host->node->engine;
        e->config.message_bandwidth_limit = e->fast.message_bandwidth_limit = 1000000;
    }
    return hosts;
}

TEST(DirectMessage, ReachesOnlyRecipient)
{
    Network network;
    auto hosts = Cluster(network, 3);
    Host &a = *hosts[0], &b = *hosts[1];
    const uint64_t id = IdOf(b);
    ASSERT_TRUE(network.Until([&] { return Send(a, id, 512) == 0; }));
    ASSERT_TRUE(network.Until([&] { return b.events.back().type == SL_EVENT_MESSAGE; }));
    EXPECT_EQ(b.events.back().payload, std::string(512, 'p'));
    EXPECT_FALSE(b.events.back().is_sender_verified);
    EXPECT_EQ(sl_node_send(a.node, 0, id, "", 0, 1), -EINVAL) << "unknown flag";
    EXPECT_EQ(Send(a, id, 513), -EMSGSIZE);
    EXPECT_EQ(Send(a, id + 1, 1), -ENXIO);
    b.Kill();
    network.Run(10000);
    EXPECT_EQ(hosts[2]->Count(SL_EVENT_MESSAGE, "a"), 0u);
    EXPECT_EQ(Send(a, id, 1), -EHOSTUNREACH);
}

TEST(DirectMessage, ReceiverValidatesLengthSenderAndRecipient)
{
    Network network;
    auto hosts = Cluster(network, 2);
    Host &a = *hosts[0], &b = *hosts[1], stranger(network, "x", 9);
    stranger.Start();
    network.Run(1000); /* a node refuses messages in its first second */
    for (uint32_t length : {19u, 20u, 20u + 512, 20u + 513, 1100u})
        Forge(a, b, IdOf(b), length);
    Forge(a, b, IdOf(a), 20);
    Forge(stranger, b, IdOf(b), 20);
    network.Run(10);
    EXPECT_EQ(b.Count(SL_EVENT_MESSAGE, "a"), 2u);
    EXPECT_EQ(Drops(b, SL_DROP_RECORD_MALFORMED), 3u);
    EXPECT_EQ(Drops(b, SL_DROP_MESSAGE_REJECTED), 2u);
}

TEST(DirectMessage, IsRejectedIfAddressedToEarlierGenerationOfRecipient)
{
    Network network;
    auto hosts = Cluster(network, 2);
    Host &a = *hosts[0], &b = *hosts[1];
    network.Run(1000); /* a node refuses messages in its first second */
    Forge(a, b, IdOf(b), 30, 0, 0, 1);
    network.Run(10);
    EXPECT_EQ(b.Count(SL_EVENT_MESSAGE, "a"), 0u);
    EXPECT_EQ(Drops(b, SL_DROP_MESSAGE_REJECTED), 1u);
}

TEST(DirectMessage, CannotBeReplayedAfterRestartInSameSecond)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    a.Start();
    for (int run = 0; run < 2; run++) {
        b.Kill();
        b.Start({&a});
        ASSERT_TRUE(network.Until([&] { return a.Sees(b) && b.Sees(a); }));
        Forge(a, b, IdOf(b), 20); /* the same record in both runs */
        network.Run(10);
    }
    EXPECT_EQ(b.Count(SL_EVENT_MESSAGE, "a"), 0u);
    ASSERT_TRUE(network.Until([&] { return Send(a, IdOf(b), 1) == 0; }));
    network.Run(10);
    EXPECT_EQ(b.Count(SL_EVENT_MESSAGE, "a"), 1u) << "a sender waits, and loses nothing";
}

TEST(DirectMessage, IsRejectedIfTopicOrCriticalFlagIsUnknown)
{
    Network network;
    auto hosts = Cluster(network, 2);
    Host &a = *hosts[0], &b = *hosts[1];
    network.Run(1000);                /* a node refuses messages in its first second */
    Forge(a, b, IdOf(b), 30, 0x00ff); /* optional flags */
    Forge(a, b, IdOf(b), 30, 0x0100);
    Forge(a, b, IdOf(b), 30, 0, 10);
    Forge(a, b, IdOf(b), 30, 0, 11);
    Forge(a, b, IdOf(b), 100, 0, 64);
    network.Run(10);
    EXPECT_EQ(b.Count(SL_EVENT_MESSAGE, "a"), 1u);
    EXPECT_EQ(Drops(b, SL_DROP_MESSAGE_REJECTED), 2u);
    EXPECT_EQ(Drops(b, SL_DROP_RECORD_MALFORMED), 2u);
}

TEST(DirectMessage, SendReturnsEagainUntilRecipientAddressIsValidated)
{
    Network network;
    auto hosts = Cluster(network, 2);
    Host &a = *hosts[0], c(network, "c", 3);
    network.blocked_links.insert({&c, &a});
    c.Start({hosts[1].get()});
    EXPECT_EQ(Send(c, IdOf(a), 1), -EAGAIN) << "a joining node's member table is incomplete";
    network.Run(2000);
    EXPECT_EQ(Send(a, IdOf(c), 1), -EAGAIN);
    network.blocked_links.clear();
    EXPECT_TRUE(network.Until([&] { return Send(a, IdOf(c), 1) == 0; }));
}

TEST(DirectMessage, SigningNodeAcceptsMessagesOnlyWithPairKey)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    const Credentials of_a("a", 1, 1800000000), of_b("b", 2, 1800000000);
    const std::string keys = "AES-128-GCM " + std::string(64, '1');
    of_a.ApplyTo(a.options);
    of_b.ApplyTo(b.options);
    a.options.keys = b.options.keys = keys.c_str();
    a.Start();
    b.Start({&a});
    unsigned sent = 0;
    ASSERT_TRUE(network.Until([&] { return (sent += Send(b, IdOf(a), 1) == 0) > 0; }));
    Forge(b, a, IdOf(a), 20);
    network.Run(10);
    EXPECT_EQ(a.Count(SL_EVENT_MESSAGE, "b"), sent);
    EXPECT_EQ(Drops(a, SL_DROP_MESSAGE_REJECTED), 1u);

    /* Let the next message reach the engine's input, where this test can inspect it. */
    a.node->engine->fast.requires_pair_key = false;
    /* Simulate eviction of the pairwise secret, which forces a fallback to the cluster key. */
    sl_pairs_wipe(b.node->sealing->node.pairs);
    sl_pair_keys_invalidate(&b.node->sealing->seal.pair_keys);
    ASSERT_EQ(Send(b, IdOf(a), 8), 0);
    ASSERT_TRUE(network.Until([&] { return Drops(a, SL_DROP_MESSAGE_REJECTED) == 2; }));
    EXPECT_EQ(memmem(a.node->own->input->records, 28, "pppppppp", 8), nullptr);
    ASSERT_EQ(Send(b, IdOf(a), 8), 0);
    network.Run(10);
    EXPECT_EQ(a.Count(SL_EVENT_MESSAGE, "b"), sent + 1);
    for (const RecordedEvent &seen : a.events)
        EXPECT_EQ(seen.is_sender_verified, seen.type == SL_EVENT_MESSAGE);
}

TEST(DirectMessage, ForgeriesUnderClusterKeyAreNotChargedToMessageBudget)
{
    Network network;
    Host a(network, "a", 1), b(network, "b", 2);
    const Credentials of_a("a", 1, 1800000000), of_b("b", 2, 1800000000);
    const std::string keys = "AES-128-GCM " + std::string(64, '1');
    of_a.ApplyTo(a.options);
    of_b.ApplyTo(b.options);
    a.options.keys = b.options.keys = keys.c_str();
    a.Start();
    b.Start({&a});
    ASSERT_TRUE(network.Until([&] { return Send(b, IdOf(a), 1) == 0; }));
    for (int i = 0; i < 2000; i++)
        Forge(b, a, IdOf(a), 520);
    network.Run(10);
    EXPECT_EQ(Drops(a, SL_DROP_MESSAGE_REJECTED), 2000u);
    EXPECT_EQ(Drops(a, SL_DROP_MESSAGE_RATE), 0u);
}

TEST(DirectMessage, FloodIsRateLimitedAndDoesNotBlockJoin)
{
    Network network;
    auto hosts = LimitedCluster(network, 9);
    Host &a = *hosts[0], late(network, "late", 20);
    const uint64_t cap = a.node->engine->config.message_bandwidth_limit, seconds = 3;
    uint64_t sent_bytes = 0, accepted_bytes = 0;
    network.Run(1000); /* a node refuses messages in its first second */
    for (uint64_t ms = 0; ms < 1000 * seconds; ms += 10, network.Run(10)) {
        for (size_t i = 1; i < hosts.size(); i++) {
            for (int k = 0; k < 20 && Send(*hosts[i], IdOf(a), 500) == 0; k++)
                sent_bytes += 592;
        }
        if (ms == 1500)
            late.Start({&a});
    }
    for (const auto &host : hosts) {
        accepted_bytes += 592 * a.Count(SL_EVENT_MESSAGE, host->name);
        EXPECT_EQ(host->Count(SL_EVENT_MEMBER_SUSPECT, "a"), 0u);
        EXPECT_TRUE(late.Sees(*host));
    }
    EXPECT_LE(sent_bytes, 8 * seconds * cap * 11 / 10);
    EXPECT_GT(sent_bytes, 6 * seconds * cap);
    EXPECT_LE(accepted_bytes, 5 * seconds * cap * 11 / 10);
    EXPECT_GT(accepted_bytes, 4 * seconds * cap);
}

TEST(DirectMessage, SendingAtRateLimitLosesNoMessages)
{
    Network network;
    auto hosts = LimitedCluster(network, 2);
    Host &a = *hosts[0], &b = *hosts[1];
    const uint32_t limit = a.node->engine->config.message_bandwidth_limit;
    size_t total = 0;
    for (uint64_t idle_ms : {2000, 60000}) {
        network.Run(idle_ms);
        size_t sent = 0;
        for (int ms = 0; ms < 500; ms += 5, network.Run(5)) {
            while (sent < 20000 && Send(a, IdOf(b), 32) == 0)
                sent++;
            ASSERT_EQ(Send(a, IdOf(b), 32), -EAGAIN);
        }
        EXPECT_LT((double)sent, 0.6 * limit / (20 + 32));
        EXPECT_GT((double)sent, 0.6 * limit / (20 + 32 + 15));
        EXPECT_GT(Refusals(a.node, "message-rate"), 0u);
        total += sent;
        EXPECT_EQ(b.Count(SL_EVENT_MESSAGE, "a"), total);
        for (sl_engine *e : {a.node->engine, b.node->engine})
            EXPECT_LT(sl_meter_sum(&e->meter, e->now_ns), e->config.bandwidth_limit / 10);
    }
}

TEST(DirectMessage, ReceiverLimitsEachSenderSeparately)
{
    Network network;
    auto hosts = LimitedCluster(network, 3);
    Host &a = *hosts[0], &flooder = *hosts[1], &honest = *hosts[2];
    network.Run(2000);
    for (int ms = 0; ms < 1000; ms += 10, network.Run(10)) {
        for (int i = 0; i < 100; i++)
            Forge(flooder, a, IdOf(a), 520);
        ASSERT_EQ(Send(honest, IdOf(a), 500), 0);
    }
    const size_t accepted = a.Count(SL_EVENT_MESSAGE, flooder.name);
    EXPECT_LT(accepted * 592, 2 * a.node->engine->config.message_bandwidth_limit);
    EXPECT_EQ(Drops(a, SL_DROP_MESSAGE_RATE), 10000 - accepted);
    EXPECT_EQ(a.Count(SL_EVENT_MESSAGE, honest.name), 100u);
}

/* Senders flood a member that dequeues its events itself. */
class MessageFlood : public testing::Test
{
  protected:
    void SetUp() override
    {
        reader.options.event = nullptr;
        reader.Start({senders[0].get()});
        network.Run(3000);
        Read(1000);
    }

    void Read(unsigned count)
    {
        for (auto event = Sized<sl_node_event>();
             count > 0 && sl_node_next_event(reader.node, &event) == 0; count--)
            received += event.type == SL_EVENT_MESSAGE;
    }

    /* Return the number of messages that were accepted. */
    size_t Flood(unsigned ms, size_t sender_count, size_t bytes, unsigned reads_per_ms)
    {
        size_t accepted = 0;
        for (; ms > 0; ms--, network.Run(1)) {
            for (size_t i = 0; i < sender_count; i++) {
                while (Send(*senders[i], IdOf(reader), bytes) == 0)
                    accepted++;
            }
            Read(reads_per_ms);
        }
        return accepted;
    }

    Network network;
    std::vector<std::unique_ptr<Host>> senders = Cluster(network, 8);
    Host reader{network, "reader", 20};
    size_t received = 0;
};

TEST_F(MessageFlood, MessagesSharePackets)
{
    size_t frames = 0;
    network.filter = [&](const sl_endpoint &to, const std::vector<uint8_t> &) {
        frames += memcmp(&to, &reader.endpoint, sizeof(to)) == 0;
        return true;
    };
    const size_t accepted = Flood(100, 1, 32, 1000);
    EXPECT_GT(accepted, 5 * frames);
}

TEST_F(MessageFlood, SlowReaderLosesNothingAndIsKeptBusy)
{
    const size_t accepted = Flood(3000, 8, 512, 2);
    EXPECT_GT(received, 5900u);
    network.Run(10);
    Read(100000);
    EXPECT_EQ(received, accepted);
}

TEST_F(MessageFlood, SenderThatIgnoresCreditLeavesOthersTheirShare)
{
    Host &flooder = *senders[0], &honest = *senders[1];
    unsigned honest_count = 0;
    const auto read = [&](unsigned count) {
        for (auto event = Sized<sl_node_event>();
             count > 0 && sl_node_next_event(reader.node, &event) == 0; count--)
            honest_count += event.type == SL_EVENT_MESSAGE && event.name == honest.name;
    };
    ASSERT_TRUE(network.Until([&] { return Send(honest, IdOf(reader), 0) == 0; }));
    for (int ms = 0; ms < 2000; ms += 5, network.Run(5)) {
        for (int i = 0; i < 30; i++)
            Forge(flooder, reader, IdOf(reader), 520);
        ASSERT_EQ(Send(honest, IdOf(reader), 500), 0) << ms;
        read(10);
    }
    read(100000);
    EXPECT_EQ(honest_count, 401u);
    EXPECT_GT(sl_feed_unread(reader.node->feed), 0u);
}

TEST_F(MessageFlood, MessagesToSelfWaitForReader)
{
    size_t accepted = 0;
    while (accepted < 10000 && Send(reader, IdOf(reader), 512) == 0)
        accepted++;
    Read(100000);
    EXPECT_EQ(received, accepted);
    EXPECT_EQ(Send(reader, IdOf(reader), 512), 0);
}

TEST_F(MessageFlood, PauseEarnsSenderNoCredit)
{
    size_t accepted = 0;
    for (int burst = 0; burst < 10; burst++) {
        accepted += Flood(1, 8, 512, 10);
        network.Run(1100);
    }
    Read(100000);
    EXPECT_EQ(received, accepted);
}

TEST_F(MessageFlood, StoppedReaderBlocksSenderOnlyForTwoSeconds)
{
    EXPECT_LT(Flood(1900, 1, 512, 0), 1000u);
    EXPECT_GT(Flood(500, 1, 512, 0), 1000u);
}

TEST_F(MessageFlood, LossNeverBlocksSenderForGood)
{
    network.filter = [](const sl_endpoint &, const std::vector<uint8_t> &frame) {
        return frame.size() <= SL_HEADER_BYTES || frame[SL_HEADER_BYTES] != SL_RECORD_MESSAGE;
    };
    EXPECT_LT(Flood(500, 1, 32, 1000), 300u);
    EXPECT_EQ(Flood(2000, 1, 32, 1000), 2u);
    network.filter = nullptr;
    const size_t accepted = Flood(200, 1, 32, 1000);
    EXPECT_GT(accepted, 1000u);
    network.Run(10);
    Read(100000);
    EXPECT_EQ(received, accepted) << "nothing is retransmitted";
}

} // namespace
