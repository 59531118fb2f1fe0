// SPDX-License-Identifier: BSD-3-Clause
// When WANT requests for advertised items are sent, retried and served.
#include "lib/store/diff/have_filter.h"
#include "tests/unit/gossip/kv/kv_rate_fixture.h"

namespace
{
TEST_F(KvRate, ItemRequestIsRetriedUntilItemArrives)
{
    form_validated(2);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    cluster.reachable = [&](int from, int) { return from == 2 || wants >= 3; };
    set_silently(1, "load", "17");
    advertise(1, 2, make_have(1, "load"));
    cluster.run(2 * kS);
    EXPECT_EQ(get(2, 1, "load"), "17");
    EXPECT_EQ(wants, 3);
}

TEST_F(KvRate, ItemRequestIsSentWithUnlimitedBandwidth)
{
    cluster.configure = [](sl_config &c) { c.bandwidth_limit = SL_BANDWIDTH_UNLIMITED; };
    form_validated(2);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    set_silently(1, "load", "17");
    advertise(1, 2, make_have(1, "load"));
    cluster.run(200 * kMs);
    EXPECT_EQ(wants, 1);
}

TEST_F(KvRate, ItemRequestsQueuedDuringPauseAreIgnored)
{
    form_validated(2);
    int wants = 0, replies = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        wants += begins_with(p, SL_RECORD_WANT_ITEMS);
        replies += begins_with(p, SL_RECORD_STATE);
    };
    set_silently(1, "load", "17");
    cluster.pause(1);
    advertise(1, 2, make_have(1, "load"));
    ASSERT_TRUE(cluster.run_until([&] { return wants == 6; }, 2 * kS));
    cluster.run(kMs);
    cluster.resume(1);
    cluster.run(10 * kMs);
    EXPECT_EQ(replies, 0);
    cluster.run(120 * kMs);
    EXPECT_EQ(get(2, 1, "load"), "17");
    EXPECT_EQ(replies, 1);
}

TEST_F(KvRate, ItemRequestIsServedAfterShortStall)
{
    form_validated(2);
    set_silently(1, "load", "17");
    sl_engine *e = cluster.node(1).engine;
    sl_engine_report_stall(e, cluster.now(), SL_STALL_LATE_STEP, e->config.gossip_interval_ns / 2);
    advertise(1, 2, make_have(1, "load"));
    cluster.run(10 * kMs);
    EXPECT_EQ(get(2, 1, "load"), "17");
}

TEST_F(KvRate, ItemRequestFromSpoofedAddressIsNotServed)
{
    form_validated(2);
    int replies = 0;
    cluster.tap = [&](const ClusterPacket &p) { replies += begins_with(p, SL_RECORD_STATE); };
    set_silently(1, "load", "17");
    sl_haves haves = make_have(1, "load");
    haves.type = SL_RECORD_WANT_ITEMS;
    std::vector<uint8_t> storage(sizeof(sl_input) + SL_FRAME_BYTES);
    sl_input *input = (sl_input *)storage.data();
    input->header.sender_id = id_of(2);
    input->records_bytes = (uint16_t)sl_haves_write(input->records, SL_HAVES_BYTES_MAX, &haves);
    for (int number : {3, 2}) {
        input->from = Cluster::address_of(number);
        sl_haves_handle_frame(cluster.node(1).engine, input);
        cluster.run(2 * kMs);
        EXPECT_EQ(replies, number == 2 ? 1 : 0);
    }
}

// The address may be spoofed, and an item is larger than a WANT.
TEST_F(KvRate, ItemRequestFromUnvalidatedMemberIsNotServed)
{
    form_validated(2);
    int replies = 0;
    cluster.tap = [&](const ClusterPacket &p) { replies += begins_with(p, SL_RECORD_STATE); };
    set_silently(1, "load", "17");
    sl_view *view = cluster.node(1).engine->view;
    const uint32_t slot = sl_view_find(view, id_of(2), nullptr);
    view->validated[slot / 64] &= ~(1ull << slot % 64);
    advertise(1, 2, make_have(1, "load"));
    cluster.run(2 * kMs);
    EXPECT_EQ(replies, 0);
}

TEST_F(KvRate, NodeRequestsNoMoreItemsThanBandwidthLimitCanDeliver)
{
    constexpr uint32_t kValueBytes = 900;
    form_validated(2);
    set(1, "load", std::string(kValueBytes, 'v'));
    cluster.run(kS);
    uint32_t requested = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        sl_record_cursor cursor = {&p.bytes[0] + SL_HEADER_BYTES, &p.bytes[0] + p.bytes.size()};
        sl_haves haves;
        if (begins_with(p, SL_RECORD_WANT_ITEMS) && sl_haves_next(&cursor, &haves))
            requested += haves.count;
    };
    sl_engine *e = cluster.node(2).engine;
    e->config.join_bandwidth_limit = e->config.bandwidth_limit;
    for (uint32_t first = 1; first < 512; first += SL_HAVES_MAX)
        advertise_fake_items(1, 2, first);
    EXPECT_GE(requested, SL_HAVES_MAX);
    EXPECT_LT(requested * kValueBytes, e->config.bandwidth_limit);
}

TEST_F(KvRate, ItemRequestStaysOutstandingUntilReplyOrTimeout)
{
    form_validated(2);
    set_silently(1, "load", "17");
    set_silently(1, "late", "17");
    sl_wants *wants = &kv_items(2)->wants;
    advertise(1, 2, make_have(1, "load"));
    sl_wants_retry(cluster.node(2).engine, kv_items(2));
    EXPECT_EQ(wants->in_flight, 1u);
    ASSERT_TRUE(cluster.run_until([&] { return get(2, 1, "load") == "17"; }, kS));
    EXPECT_EQ(wants->in_flight, 0u);
    advertise(1, 2, make_have(1, "late"));
    wants->in_flight = 0; // as if it were overdue, with no budget for a retry
    ASSERT_TRUE(cluster.run_until([&] { return get(2, 1, "late") == "17"; }, kS));
    EXPECT_EQ(wants->in_flight, 0u);
}

// WANTs to the adversary use the whole budget, but only until they time out.
TEST_F(KvRate, AdvertisingFakeItemsDelaysRealItemsByAtMostTwoRounds)
{
    form_validated(3);
    fill(1);
    sl_engine *e = cluster.node(2).engine;
    e->config.join_bandwidth_limit = e->config.bandwidth_limit;
    uint32_t first = 1;
    const auto send_fake_haves_for = [&](int ms) {
        for (int i = 0; i < ms; i += 20, first += SL_HAVES_MAX) {
            advertise_fake_items(3, 2, first);
            cluster.run(20 * kMs);
        }
    };
    send_fake_haves_for(2000);
    for (int i = 0; i < 5; i++) {
        const std::string key = "load" + std::to_string(i);
        set_silently(1, key, "17");
        advertise(1, 2, make_have(1, key));
        send_fake_haves_for(220);
        EXPECT_EQ(get(2, 1, key), "17");
    }
}

TEST_F(KvRate, ItemAdvertisedTwiceIsRequestedAgainOnlyIfVersionChanged)
{
    form_validated(3);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    sl_haves haves = {SL_RECORD_HAVE, SL_STORE_KV, 1, {{17, 1}}};
    advertise(1, 2, haves);
    advertise(3, 2, haves);
    EXPECT_EQ(wants, 1);
    haves.all[0].time++;
    advertise(3, 2, haves);
    EXPECT_EQ(wants, 2);
}

TEST_F(KvRate, RetriesToUnresponsiveMemberAreLimited)
{
    form_validated(2);
    for (uint32_t first = 1; first < 512; first += SL_HAVES_MAX)
        advertise_fake_items(1, 2, first);
    cluster.run(10 * kMs);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    cluster.run(10 * kS);
    EXPECT_GT(wants, 0);
    EXPECT_LT(wants, 8);
}

TEST_F(KvRate, ItemRequestIsNotRedirectedToUnresponsiveMember)
{
    form_validated(3);
    advertise_fake_items(3, 2, 1);
    cluster.run(2 * kS);
    int to_originator = 0, to_unresponsive = 0;
    cluster.tap = [&](const ClusterPacket &p) {
        to_originator += is_between(p, 2, 1) && begins_with(p, SL_RECORD_WANT_ITEMS);
        to_unresponsive += is_between(p, 2, 3) && begins_with(p, SL_RECORD_WANT_ITEMS);
    };
    advertise_fake_items(1, 2, 1);
    advertise_fake_items(3, 2, 1);
    cluster.run(500 * kMs);
    EXPECT_GT(to_originator, 2);
    EXPECT_EQ(to_unresponsive, 0);
}

TEST_F(KvRate, ItemRequestsResumeOnceUnresponsiveMemberReplies)
{
    form_validated(2);
    advertise_fake_items(1, 2, 1);
    cluster.run(2 * kS);
    const uint32_t unanswered = kv_items(2)->wants.loss_rate;
    set_silently(1, "load", "17");
    advertise(1, 2, make_have(1, "load"));
    cluster.run(20 * kMs);
    EXPECT_EQ(get(2, 1, "load"), "17");
    EXPECT_EQ(kv_items(2)->wants.loss_rate, unanswered);
    int wants = 0;
    cluster.tap = [&](const ClusterPacket &p) { wants += begins_with(p, SL_RECORD_WANT_ITEMS); };
    advertise_fake_items(1, 2, 1);
    cluster.run(2 * kS);
    EXPECT_EQ(wants, 8);
}

// The version in a HAVE is truncated and wraps every 71 minutes.
TEST_F(KvRate, UpdateOfHourOldKeyIsDetectedFrom16BitVersion)
{
    form(cluster, 2);
    set(1, "load", "1");
    cluster.run(kS);
    auto is_lacking_after = [&](int64_t seconds) {
        sl_haves haves = make_have(1, "load");
        haves.all[0].time = (uint16_t)(haves.all[0].time + seconds * 1000000 / 65536);
        sl_haves_filter_missing(&kv_items(2)->store, &haves);
        return haves.count == 1;
    };
    EXPECT_TRUE(is_lacking_after(3600));
    EXPECT_FALSE(is_lacking_after(0));
    EXPECT_FALSE(is_lacking_after(-10));
}
} // namespace
