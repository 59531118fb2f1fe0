/* SPDX-License-Identifier: BSD-3-Clause */
/* One member at its worst must leave the others their share (lib/gossip/node/README.md). */
#include <gtest/gtest.h>
#include <starling/state.h>

#include "lib/gossip/detect/detect_state.h"
#include "lib/gossip/items/items.h"
#include "lib/gossip/items/items_state.h"
#include "lib/libstarling/embedded.h"
#include "lib/wire/have_record.h"
#include "tests/embed/network.h"

namespace
{

class GreedyMember : public testing::Test
{
  protected:
    using Bytes = std::vector<uint8_t>;

    void SetUp() override
    {
        for (Host *host : {&a, &b, &c, &greedy, &joiner}) {
            host->options.profile = "lan";
            host->max_members = 128;
        }
        for (Host *host : {&a, &b, &c, &greedy})
            host->Start({&a});
        network.FastForward(65000); /* past the higher bandwidth limit of a join */
    }

    static sl_engine *EngineOf(const Host &host)
    {
        return host.node->engine;
    }

    /* Send a frame from the greedy member, whatever its own limits say. */
    void Send(const Host &to, sl_frame_type type, const Bytes &records,
              const std::function<void(uint8_t *)> &edit = nullptr)
    {
        sl_buffer buffer;
        uint32_t at;
        ASSERT_TRUE(sl_engine_alloc_frame(EngineOf(greedy), type, 0, &buffer, &at));
        std::copy(records.begin(), records.end(), buffer.bytes + at);
        if (edit)
            edit(buffer.bytes);
        sl_engine_send_unmetered(EngineOf(greedy), &buffer, at + (uint32_t)records.size(),
                                 SL_CLASS_BULK, &to.endpoint, 0);
    }

    void SendProbe(const Host &to, sl_frame_type type, uint64_t target_id, const Bytes &records)
    {
        const sl_probe_body body = {target_id, EngineOf(greedy)->self_id, sl_word(1, 0, SL_ALIVE)};
        Send(to, type, records, [&](uint8_t *frame) { sl_probe_body_write(frame, &body); });
    }

    static Bytes Padding(uint32_t bytes)
    {
        Bytes record(bytes);
        sl_record_write_pad(record.data(), bytes);
        return record;
    }

    /* Announce events that do not exist. */
    Bytes FakeHaves(uint8_t count)
    {
        sl_haves haves = {};
        haves.type = SL_RECORD_HAVE;
        haves.kind = SL_STORE_EVENTS;
        while (haves.count < count)
            haves.all[haves.count++] = {(uint32_t)sl_prng_next(&prng), 1};
        Bytes record(SL_FRAME_BYTES_MIN);
        record.resize(sl_haves_write(record.data(), (uint32_t)record.size(), &haves));
        return record;
    }

    /* Attack all other members every `interval_ms`, until `condition` holds. */
    bool AttackUntil(uint64_t interval_ms, const std::function<void(const Host &)> &attack,
                     const std::function<bool()> &condition, uint64_t timeout_ms)
    {
        for (uint64_t ms = 0; ms < timeout_ms && !condition(); ms += interval_ms) {
            for (const Host *host : {&a, &b, &c})
                attack(*host);
            network.Run(interval_ms);
        }
        return condition();
    }

    /* During the attack, an event must arrive and a new member must join. */
    void ExpectProgress(uint64_t interval_ms, const std::function<void(const Host &)> &attack)
    {
        AttackUntil(interval_ms, attack, [] { return false; }, 2000);
        ASSERT_EQ(sl_node_send_event(b.node, network.now_ns, "deploy", "", 0), 0);
        EXPECT_TRUE(AttackUntil(
            interval_ms, attack, [&] { return c.Count(SL_EVENT_USER, "b") == 1; }, 5000))
            << "event";
        joiner.Start({&b});
        const auto has_joined = [&] {
            return joiner.Sees(joiner) && joiner.Sees(c) && c.Sees(joiner);
        };
        EXPECT_TRUE(AttackUntil(interval_ms, attack, has_joined, 10000)) << "join";
    }

    Network network;
    Host a{network, "a", 1}, b{network, "b", 2}, c{network, "c", 3};
    Host greedy{network, "greedy", 4}, joiner{network, "joiner", 5};
    sl_prng prng = {1};
};

TEST_F(GreedyMember, GossipFloodBlocksNeitherEventsNorJoins)
{
    ExpectProgress(5, [&](const Host &to) { Send(to, SL_FRAME_GOSSIP, Padding(1000)); });
}

TEST_F(GreedyMember, GossipWithinQuotaBlocksNeitherEventsNorJoins)
{
    ExpectProgress(16, [&](const Host &to) { Send(to, SL_FRAME_GOSSIP, Padding(1000)); });
}

TEST_F(GreedyMember, PingFloodBlocksNeitherEventsNorJoins)
{
    ExpectProgress(5, [&](const Host &to) {
        SendProbe(to, SL_FRAME_PING, EngineOf(to)->self_id, Padding(900));
    });
}

TEST_F(GreedyMember, SyncRequestFloodBlocksNeitherEventsNorJoins)
{
    const sl_sync_body body = {0, UINT64_MAX, 0, 1, 0, SL_STORE_MEMBERS};
    ExpectProgress(5, [&](const Host &to) {
        Send(to, SL_FRAME_SYNC_REQUEST, {},
             [&](uint8_t *frame) { sl_sync_body_write(frame, &body); });
    });
}

TEST_F(GreedyMember, SyncRequestFloodUnderOtherIdBlocksNeitherEventsNorJoins)
{
    const sl_sync_body body = {0, UINT64_MAX, 0, 1, 0, SL_STORE_MEMBERS};
    ExpectProgress(1, [&](const Host &to) {
        Send(to, SL_FRAME_SYNC_REQUEST, Padding(200), [&](uint8_t *frame) {
            sl_sync_body_write(frame, &body);
            sl_be64_store(frame + SL_HEADER_SENDER_AT, sl_prng_next(&prng));
        });
    });
}

TEST_F(GreedyMember, FakeAnnouncementsBlockNeitherEventsNorJoins)
{
    ExpectProgress(20, [&](const Host &to) { Send(to, SL_FRAME_GOSSIP, FakeHaves(SL_HAVES_MAX)); });
}

TEST_F(GreedyMember, RequestsForItemsLeaveGossipItsBudget)
{
    const std::string payload(400, 'x');
    ASSERT_EQ(sl_node_send_event(a.node, network.now_ns, "big", payload.data(), payload.size()), 0);
    network.Run(2000);
    sl_engine *e = EngineOf(b);
    sl_hashtable_item items[SL_HASHTABLE_READ_MAX];
    const sl_store *events = &sl_items_get_store(e, SL_STORE_EVENTS)->store;
    ASSERT_EQ(sl_hashtable_read_range(&events->table, 1, UINT64_MAX, items), 1u);
    const sl_have have = sl_have_from_item(false, items[0].id, items[0].word);
    const sl_haves wanted = {SL_RECORD_WANT_ITEMS, SL_STORE_EVENTS, 2, {have, have}};
    Bytes request(SL_HAVES_BYTES_MAX);
    request.resize(sl_haves_write(request.data(), SL_HAVES_BYTES_MAX, &wanted));
    const auto attack = [&](const Host &to) { Send(to, SL_FRAME_GOSSIP, request); };
    const auto is_starved = [&] {
        return sl_budget_kv_bytes(e) == 0 || !sl_budget_allows_member_sync(e, SL_FRAME_BYTES);
    };
    const sl_class traffic = sl_items_traffic_class(sl_items_get_store(e, SL_STORE_EVENTS));
    const uint64_t sent_bytes = e->counters.tx_bytes[traffic];
    EXPECT_FALSE(AttackUntil(5, attack, is_starved, 3000));
    EXPECT_GT(e->counters.tx_bytes[traffic] - sent_bytes, 10000u);
    ExpectProgress(5, attack);
}

TEST_F(GreedyMember, ChangingClaimBlocksNeitherEventsNorJoins)
{
    ExpectProgress(5, [&](const Host &to) {
        sl_engine *e = EngineOf(greedy);
        sl_tag_info tags = e->member->tags;
        tags.digest++;
        ASSERT_TRUE(sl_self_advertise_tags(e, &tags));
        Bytes claim(SL_FRAME_BYTES_MIN);
        claim.resize(sl_claim_write(e, claim.data(), (uint32_t)claim.size(), e->self_slot,
                                    SL_RECORD_ALIVE, 0));
        Send(to, SL_FRAME_GOSSIP, claim);
    });
}

TEST_F(GreedyMember, FillsOnlyItsShareOfEventStore)
{
    sl_engine *e = EngineOf(greedy);
    sl_items *events = sl_items_get_store(e, SL_STORE_EVENTS);
    const uint32_t max_events = e->config.max_events;
    events->config.max_items_per_originator = events->config.bytes_per_originator = UINT32_MAX;
    uint32_t sent = 0;
    while (sl_node_send_event(greedy.node, network.now_ns, "e", "", 0) == 0) {
        if (++sent % 16 == 0)
            network.FastForward(50);
    }
    network.FastForward(5000);
    EXPECT_GT(sent, max_events / 3);
    EXPECT_EQ(a.Count(SL_EVENT_USER, greedy.name), max_events / 4);
    ExpectProgress(10, [](const Host &) {});
}

TEST_F(GreedyMember, IndirectProbesUseAtMostHalfOfProbeTable)
{
    sl_engine *e = EngineOf(b);
    std::vector<uint64_t> targets;
    for (uint8_t i = 0; i < SL_PROBES_MAX - 8; i++) {
        const uint8_t ip[] = {198, 51, 100, (uint8_t)(1 + i)};
        const std::string name = "silent" + std::to_string(i);
        sl_identity identity = {};
        identity.v4 = sl_endpoint_v4(ip, SL_UDP_PORT);
        identity.name = identity.zone = name.c_str();
        identity.name_bytes = (uint8_t)name.size();
        targets.push_back(sl_node_member_id(b.node, name.c_str()));
        Bytes claim(SL_FRAME_BYTES_MIN);
        claim.resize(sl_record_write_alive(
            claim.data(), (uint32_t)claim.size(), targets.back(),
            sl_word(sl_engine_wall_us(e) / SL_SECOND_US, 0, SL_ALIVE), &identity));
        Send(b, SL_FRAME_GOSSIP, claim);
    }
    network.Run(1);
    for (uint64_t id : targets)
        SendProbe(b, SL_FRAME_PING_REQ, id, {});
    network.Run(1);
    EXPECT_EQ(__builtin_popcountll(e->detect->probes_used), SL_PROBES_MAX / 2);
}

TEST_F(GreedyMember, CannotAttractEverySyncRun)
{
    unsigned to_greedy = 0, to_others = 0;
    network.filter = [&](const sl_endpoint &to, const Bytes &frame) {
        sl_sync_body body;
        if (frame[SL_HEADER_TYPE_AT] != SL_FRAME_SYNC_REQUEST)
            return true;
        sl_sync_body_read(frame.data(), &body);
        (sl_endpoint_equal(&to, &greedy.endpoint) ? to_greedy : to_others) += body.salt != 0;
        return true;
    };
    const auto report_other_view = [&](const Host &to) {
        Send(to, SL_FRAME_GOSSIP, {}, [](uint8_t *frame) { frame[SL_HEADER_BYTES - 1] ^= 1; });
    };
    ASSERT_TRUE(
        AttackUntil(20, report_other_view, [&] { return to_greedy + to_others >= 300; }, 600000));
    /* Every other run picks one of three peers at random, so expect up to a third. */
    EXPECT_GE(to_others, 300u / 6);
}

} // namespace
