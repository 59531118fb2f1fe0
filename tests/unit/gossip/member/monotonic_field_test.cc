// SPDX-License-Identifier: BSD-3-Clause
// In many fields the highest value wins. Each has an upper bound that advances with time, so an
// adversary cannot block honest updates by sending the maximum.
#include "tests/unit/crypto/seal_fixture.h"
#include "tests/unit/fastpath/fast_fixture.h"
#include "tests/unit/gossip/kv/kv_fixture.h"
#include "tests/unit/puppet.h"

namespace
{

// A node whose clock shows now_s, and a member that it knows.
struct Receiver {
    Cluster cluster;
    Puppet adversary{cluster, 9, "liar"};
    const sl_cluster hash = sl_cluster_from_name("test");

    explicit Receiver(uint64_t now_s)
    {
        cluster.wall_s = now_s;
        adversary.word = sl_word(now_s + 1, 0, SL_ALIVE);
        cluster.start(1, {});
        adversary.introduce(cluster.node(1));
    }

    struct sl_items *receive_item(sl_store_kind kind, uint64_t version, const std::string &key,
                                  const std::string &value)
    {
        const std::string text = key + value;
        sl_state_record r = {};
        r.run = 1;
        r.originator_id = adversary.id_of("liar");
        r.id = sl_item_id(&hash, r.originator_id, key.data(), key.size());
        r.word = sl_version_from_us(version) << SL_ITEM_STATUS_BITS;
        r.has_ttl = true;
        r.left_ms = 1000;
        r.key_bytes = (uint8_t)key.size();
        r.value_bytes = (uint16_t)value.size();
        r.text = text.data();
        std::vector<uint8_t> record(100);
        record.resize(sl_state_record_write(
            record.data(), 100, kind == SL_STORE_KV ? SL_RECORD_STATE : SL_RECORD_EVENT, &r));
        adversary.gossip(cluster.node(1), {record});
        return sl_items_get_store(cluster.node(1).engine, kind);
    }
};

bool accepts_generation(uint64_t at_s, uint64_t now_s)
{
    Receiver r(now_s);
    const uint64_t word = sl_word(at_s, 0, SL_ALIVE);
    r.adversary.gossip(r.cluster.node(1), {r.adversary.alive("liar", word, 9)});
    return sl_view_word(sl_engine_view(r.cluster.node(1).engine), r.adversary.id_of("liar")) ==
           word;
}

bool accepts_version(uint64_t at_s, uint64_t now_s)
{
    Receiver r(now_s);
    return r.receive_item(SL_STORE_KV, at_s * 1000000, "key", "")->store.totals.live_count == 1;
}

bool accepts_lamport_time(uint64_t at_s, uint64_t now_s)
{
    Receiver r(now_s);
    std::string key(12, '\0');
    sl_be64_store((uint8_t *)key.data(), at_s << 20);
    return r.receive_item(SL_STORE_EVENTS, now_s * 1000000, key, "\1x")->lamport_time != 0;
}

struct Worker : fast_test::FastPath {
    void TestBody() override
    {
    }

    bool acks_ping(uint64_t at_s, uint64_t now_s, uint64_t to_id)
    {
        using namespace fast_test;
        seal_test::PairNode self{SELF, now_s, 77, 3}, sender{A, at_s};
        SetUp();
        lane.seal = &self.seal;
        fast.word_max = sl_word_max_acceptable(now_s);
        self.share(A, 1);
        sender.share(SELF, 1);
        auto frame = ping();
        sl_seal_encrypt(&sender.seal, frame.data(), (uint32_t)frame.size(), to_id, 0);
        return run(frame) == SL_VERDICT_REPLY;
    }
};

bool accepts_counter(uint64_t at_s, uint64_t now_s)
{
    return Worker().acks_ping(at_s, now_s, 0);
}

bool accepts_pair_key_counter(uint64_t at_s, uint64_t now_s)
{
    return Worker().acks_ping(at_s, now_s, fast_test::SELF);
}

// `accepts` returns true if a node whose clock shows now_s accepts the value for time at_s.
struct Number {
    const char *name;
    bool (*accepts)(uint64_t at_s, uint64_t now_s);
};

class MonotonicField : public testing::TestWithParam<Number>
{
};

TEST_P(MonotonicField, FarFutureValueIsRejectedUntilClockCatchesUp)
{
    const uint64_t now_s = SL_GENERATION_EPOCH_S + 100000000,
                   bound_s = now_s + SL_GENERATION_AHEAD_S;
    const auto accepts = GetParam().accepts;
    EXPECT_TRUE(accepts(bound_s - 1, now_s));
    EXPECT_FALSE(accepts(bound_s + 2, now_s));
    EXPECT_FALSE(accepts(UINT32_MAX - 1, now_s));
    EXPECT_TRUE(accepts(bound_s + 2, now_s + 3)) << "the bound must advance with the clock";
}

INSTANTIATE_TEST_SUITE_P(All, MonotonicField,
                         testing::Values(Number{"start", accepts_generation},
                                         Number{"version", accepts_version},
                                         Number{"lamport_time", accepts_lamport_time},
                                         Number{"counter", accepts_counter},
                                         Number{"counter_of_pair", accepts_pair_key_counter}),
                         [](const auto &number) { return number.param.name; });

} // namespace
