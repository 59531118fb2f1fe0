// SPDX-License-Identifier: BSD-3-Clause
// Lies about node 1's log, told to node 2.
#include <unordered_map>

#include "lib/gossip/detect/reply_auth.h"
#include "lib/store/view/view.h"
#include "tests/unit/gossip/log/log_fixture.h"

class ForgedLog : public LogCluster
{
  protected:
    // Returns node 1's entry with another value. `text` is a one-letter key and that value.
    sl_state_record forge(const std::string &text)
    {
        sl_state_record entry = entry_of(1, text.substr(0, 1));
        entry.text = text.data();
        entry.value_bytes = (uint16_t)(text.size() - 1);
        return entry;
    }
    uint32_t hash(const sl_state_record &entry)
    {
        return (uint32_t)sl_log_entry_hash(&hash_, &entry);
    }
    // Gives node `to` a consistent log of a single entry.
    void replace_log(int to, sl_state_record entry)
    {
        sl_range range = whole_log(1);
        range.head.newest = range.verified = range.through = sl_item_version(entry.word);
        range.head.digest = entry.digest = hash(entry);
        serve(1, to, encode(range, {entry}));
    }
    void claim_to_be_ahead(int from, int to)
    {
        sl_audit audit = {};
        audit.head = engine(1)->logs->own->head;
        audit.head.newest += 2000000000000;
        Bytes record(SL_AUDIT_BYTES);
        sl_audit_write(record.data(), &audit);
        inject(from, to, record);
    }
    // Gets node `to` to pull from node `from`, and replies with the range.
    void serve(int from, int to, const Bytes &range)
    {
        claim_to_be_ahead(from, to);
        inject(from, to, range);
    }
    Bytes encode_request()
    {
        const sl_position request = {engine(1)->self_id, 0, 0, 8, SL_FRAME_BYTES};
        Bytes record(SL_POSITION_BYTES);
        sl_position_write(record.data(), &request);
        return record;
    }
    void write(const std::string &keys)
    {
        for (char name : keys)
            ASSERT_EQ(set(1, {name}, "real"), 0);
        cluster.run(100 * kMs);
    }
};

TEST_F(ForgedLog, ForgedValueIsReplacedByRealValue)
{
    start(8);
    write("a");
    const std::string text = "afake";
    for (uint64_t ahead_us : {0ull, 1ull, 1000000000000ull}) {
        sl_state_record entry = forge(text);
        entry.word += ahead_us << SL_ITEM_STATUS_BITS;
        replace_log(2, entry);
        ASSERT_EQ(get(2, 1, "a"), "fake");
        EXPECT_TRUE(converges(10 * kS)) << ahead_us;
        EXPECT_TRUE(all_read(1, "a", "real"));
        cluster.run(5 * kS);
    }
}

TEST_F(ForgedLog, ForgeriesThatCancelInDigestAreFoundByAudit)
{
    start(3);
    write("abc");
    const uint32_t sum = hash(entry_of(1, "a")) + hash(entry_of(1, "b"));
    std::unordered_map<uint32_t, int> wanted;
    for (int i = 0; i < 1 << 16; i++)
        wanted[sum - hash(forge(key("a", i)))] = i;
    std::string b = "b";
    for (int i = 0; wanted.count(hash(forge(b))) == 0; i++)
        b = key("b", i);
    const std::string a = key("a", wanted[hash(forge(b))]);

    serve(1, 2, encode(whole_log(1), {forge(a), forge(b), entry_of(1, "c")}));
    ASSERT_NE(get(2, 1, "a"), "real");
    ASSERT_EQ(sl_logs_state_hash(engine(2)), sl_logs_state_hash(engine(1)));
    EXPECT_TRUE(converges(30 * kS));
}

TEST_F(ForgedLog, ForgedPositionDoesNotBlockRealChanges)
{
    start(3);
    write("a");
    sl_range range = whole_log(1);
    range.head.newest = range.verified = range.through = SL_ITEM_VERSION_MAX;
    for (int i = 0; i < 5; i++)
        serve(1, 2, encode(range, {}));
    EXPECT_EQ(get(2, 1, "a"), "real");
    partition(2, 2);
    write("b");
    heal();
    write("c");
    EXPECT_TRUE(converges(3 * kS));
}

TEST_F(ForgedLog, ForgedRunIsSuperseded)
{
    start(4);
    write("abc");
    sl_state_record entry = entry_of(1, "c");
    entry.run++;
    entry.word += sl_version_from_us(1000000) << SL_ITEM_STATUS_BITS;
    entry.digest = hash(entry);
    inject(3, 2, encode(entry), SL_FRAME_GOSSIP);
    ASSERT_EQ(get(2, 1, "a"), "-");
    EXPECT_TRUE(converges(5 * kS));
    EXPECT_TRUE(all_read(1, "a", "real"));
}

// A long log takes several steps to clear, so the forged entry is never stored or passed on.
TEST_F(ForgedLog, ForgedRunThatWriterNeverSeesIsForgotten)
{
    start(4);
    set_many(1, "key", 500);
    write("c");
    sl_state_record entry = entry_of(1, "c");
    entry.run++;
    entry.word += sl_version_from_us(1000000000000) << SL_ITEM_STATUS_BITS;
    inject(1, 2, encode(entry), SL_FRAME_GOSSIP);
    ASSERT_EQ(get(2, 1, "key0"), "-");
    EXPECT_TRUE(converges(10 * kS));
}

TEST_F(ForgedLog, WithdrawnFutureVersionDoesNotBlockRepair)
{
    start(3);
    write("a");
    sl_state_record entry = entry_of(1, "a");
    entry.word += sl_version_from_us(1000000000000) << SL_ITEM_STATUS_BITS;
    replace_log(2, entry);
    sl_range range = whole_log(1);
    range.head.newest = range.verified = sl_item_version(entry.word);
    serve(1, 2, encode(range, {entry_of(1, "a")}));
    partition(2, 2);
    write("b");
    heal();
    EXPECT_TRUE(converges(10 * kS));
}

TEST_F(ForgedLog, SignedRelayCannotAlterRollBackOrResurrectKeys)
{
    start(3, true);
    write("ab");
    Bytes replay = encode(whole_log(1), {entry_of(1, "a"), entry_of(1, "b")});
    ASSERT_EQ(del(1, "a"), 0);
    ASSERT_EQ(set(1, "b", "new"), 0);
    ASSERT_TRUE(converges(kS));
    collect_tombstones(2);
    const sl_range range = whole_log(1);
    sl_range_write_head(replay.data(), (uint32_t)replay.size(), &range);

    serve(3, 2, replay);
    serve(3, 2, encode(range, {forge("bfake")}));
    EXPECT_EQ(drops(2, SL_DROP_CLAIM_UNSIGNED), 1u);
    EXPECT_TRUE(stores_are_equal());
}

TEST_F(ForgedLog, SignedRelayCannotDeleteKeyOrHideChangeForGood)
{
    start(4, true);
    write("a");
    cluster.reachable = [](int a, int b) { return a != 2 && b != 2; };
    write("bc");
    for (int i = 0; i < 3; i++)
        serve(3, 2, encode(whole_log(1, SL_RANGE_LAST), {entry_of(1, "c")}));
    ASSERT_EQ(get(2, 1, "c"), "real");
    EXPECT_EQ(get(2, 1, "a"), "real");
    cluster.pause(1);
    heal();
    EXPECT_TRUE(reads_within(10 * kS, 2, 1, "b", "real (orphan)"));
}

TEST_F(ForgedLog, RequestFromUnvalidatedAddressIsNotServed)
{
    start(2);
    write("a");
    int replies = 0;
    cluster.tap = [&](const ClusterPacket &p) { replies += is_log_frame(p); };
    const Bytes record = encode_request();
    inject(2, 1, record);
    ASSERT_EQ(replies, 1);
    const uint32_t slot = sl_view_find(engine(1)->view, engine(2)->self_id, nullptr);
    engine(1)->view->validated[slot / 64] &= ~(1ull << slot % 64);
    inject(2, 1, record);
    EXPECT_EQ(replies, 1);
}

TEST_F(ForgedLog, SourceThatStallsCannotAppointItselfAgain)
{
    start(3);
    cluster.reachable = [](int a, int b) { return a != 2 && b != 2; };
    set_many(1, "key", 200);
    cluster.run(100 * kMs);
    cluster.tap = [this](const ClusterPacket &p) {
        const bool is_lost =
            is_log_frame(p) && number_at(p.to) == 2 &&
            (number_at(p.from) == 3 || p.bytes[SL_HEADER_BYTES] != SL_RECORD_RANGE);
        cluster.loss_percent = is_lost ? 100 : 0;
    };
    heal();
    for (int i = 0; i < 500 && key_count(2) < 200; i++) {
        claim_to_be_ahead(3, 2);
        cluster.run(10 * kMs);
    }
    EXPECT_EQ(key_count(2), 200u);
}

TEST_F(ForgedLog, RequestsAndStreamsUnderClusterKeyAreIgnoredOncePaired)
{
    start(2, true);
    write("a");
    sl_input paired_ack = {};
    paired_ack.header.lane = SL_LANE_PAIR;
    paired_ack.header.sender_id = paired_ack.body.probe.target_id = engine(2)->self_id;
    paired_ack.body.probe.target_word = cluster.node(2).word();
    sl_reply_auth_handle_late_ack(engine(1), &paired_ack);
    int replies = 0;
    cluster.tap = [&](const ClusterPacket &p) { replies += is_log_frame(p); };
    cluster.node(1).rx_cluster_key = true;
    inject(2, 1, encode_request());
    Bytes poll(SL_STREAM_ACK_BYTES);
    sl_stream_write(poll.data(), SL_STREAM_WANTS_ACK | SL_STREAM_IS_POLL, SL_STREAM_ACK_BYTES);
    inject(2, 1, poll);
    EXPECT_EQ(replies, 0);
    cluster.node(1).rx_cluster_key = false;
    inject(2, 1, encode_request());
    inject(2, 1, poll);
    EXPECT_EQ(replies, 2);
}
