// SPDX-License-Identifier: BSD-3-Clause
// A running cluster that changes from unsigned to signed claims, node by node.
#include <cstdlib>

#include "lib/gossip/member/member_state.h"
#include "lib/host/user_event.h"
#include "lib/wire/record_prefix.h"
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

enum SigningMode { OFF, PERMISSIVE, ON };

class ChangingCluster : public SignedCluster
{
  protected:
    explicit ChangingCluster(uint64_t seed = 1) : SignedCluster(seed)
    {
        cluster.keys = [this](int number) {
            return modes[number] == OFF ? nullptr : &keys_of(number);
        };
        cluster.configure = [this](sl_config &config) {
            config.unsigned_for_ns = modes[atoi(config.name + 1)] == PERMISSIVE ? change_ns : 0;
        };
    }

    // Like run_until(), for conditions that are slow to evaluate.
    bool await(const std::function<bool()> &condition, uint64_t limit_ns)
    {
        const uint64_t end_ns = cluster.now() + limit_ns;
        while (!condition()) {
            if (cluster.now() >= end_ns)
                return false;
            cluster.run(100 * kMs);
        }
        return true;
    }
    void crash(int number)
    {
        record_deaths(cluster.node(number));
        cluster.kill(number);
    }
    void stop(int number)
    {
        ASSERT_EQ(sl_engine_leave(cluster.node(number).engine, cluster.now()), 0);
        cluster.node(number).step(nullptr);
        cluster.run(500 * kMs);
        crash(number);
    }
    void start(int number, SigningMode mode)
    {
        cluster.wall_s = cluster.now() / kS - 500;
        modes[number] = mode;
        cluster.start(number, {number == 1 ? 2 : 1});
        ASSERT_TRUE(await([&] { return cluster.converged(); }, 30 * kS)) << number;
    }
    // Deaths that any node has reported of a member.
    size_t count_deaths(const std::string &name)
    {
        size_t count = deaths_[name];
        for (auto &[number, node] : cluster.nodes)
            count += node->count_events(SL_EVENT_MEMBER_DEAD, name);
        return count;
    }

    // Counts the unsigned claims and live items that a node stores.
    static uint32_t count_unsigned(const ClusterNode &node)
    {
        const sl_view *view = sl_engine_view(node.engine);
        const sl_items *state = sl_items_get_store(node.engine, SL_STORE_KV);
        uint32_t count = 0;
        for (uint32_t slot = 0; slot < node.config.max_members; slot++)
            count += sl_word_is_live(sl_view_slot_word(view, slot)) &&
                     sl_cold_public_key(sl_view_cold_record(view, slot)) == nullptr;
        for (uint32_t slot = 0; slot < state->store.config.max_items; slot++) {
            uint64_t word = sl_store_slot_word(&state->store, slot);
            count += word != 0 && (word & SL_ITEM_DELETED) == 0 &&
                     !sl_items_cold(state, slot, 0, word)->is_signed;
        }
        return count;
    }

    std::map<int, SigningMode> modes; // by number; OFF at first
    uint64_t change_ns = 3600 * kS;

  private:
    void record_deaths(const ClusterNode &node)
    {
        for (const SeenEvent &event : node.events)
            deaths_[event.name] += event.type == SL_EVENT_MEMBER_DEAD;
    }
    std::map<std::string, size_t> deaths_;
};

using SigningRules = ChangingCluster;

TEST_F(SigningRules, UnsignedNodeAcceptsSignedClaims)
{
    start(1, OFF);
    Puppet other(cluster, 9, "n9");
    other.gossip(cluster.node(1), {claim("n9", sl_word(1000, 0, SL_ALIVE), 9, 9)});
    EXPECT_EQ(cluster.node(1).word_of("n9"), sl_word(1000, 0, SL_ALIVE));
}

TEST_F(SigningRules, PermissiveModeRejectsBadSignature)
{
    start(1, PERMISSIVE);
    start(2, PERMISSIVE);
    Puppet other(cluster, 9, "n9");
    const uint64_t held = cluster.node(1).word_of("n2"), raised = sl_word_refute(held);
    Bytes forged = claim("n2", raised, 2, 2);
    forged.back() ^= 1;
    other.gossip(cluster.node(1), {forged});
    EXPECT_EQ(cluster.node(1).word_of("n2"), held);
    other.gossip(cluster.node(1), {other.alive("n2", raised, 2)});
    EXPECT_EQ(cluster.node(1).word_of("n2"), raised);
}

TEST_F(SigningRules, MarkedClaimDoesNotAffectSignedMember)
{
    const uint64_t first = sl_word(1000, 0, SL_ALIVE);
    Puppet other(cluster, 9, "n9");
    for (SigningMode mode : {PERMISSIVE, ON}) {
        modes[mode] = mode;
        ClusterNode &node = cluster.start(mode, {});
        other.gossip(node, {claim("n8", first, 8, 8)});
        const sl_view *view = sl_engine_view(node.engine);
        const uint32_t slot = sl_view_find(view, node.id_of("n8"), nullptr);
        ASSERT_NE(slot, SL_SLOT_NONE);
        const sl_cold *cold = sl_view_cold_record(view, slot);
        const uint64_t next = sl_word_refute(first);
        for (uint64_t stored : {first, sl_word_with_status(first, SL_DEAD)}) {
            if (stored != first)
                sl_merge_state_word(node.engine, slot, stored, node.id_of("n9"), SL_RUMOR_NONE);
            for (Bytes record : {other.alive("n8", first, 7), other.alive("n8", next, 7),
                                 claim("n8", next, 8, 8)}) {
                for (uint8_t mark = 1; mark < 8; mark++) {
                    record[SL_RECORD_AT_HAS_LEFT] = mark;
                    other.sync(node, 0, {record});
                    ASSERT_EQ(node.word_of("n8"), stored) << mode << ", mark " << +mark;
                    ASSERT_EQ(sl_view_cold_record(view, slot), cold) << mode << ", mark " << +mark;
                }
            }
        }
    }
}

// The signature cannot be checked if the originator's claim came through members that do not sign.
TEST_F(SigningRules, PermissiveModeAcceptsKvRecordSignedWithUnknownKey)
{
    start(1, PERMISSIVE);
    Puppet other(cluster, 9, "n9");
    other.gossip(cluster.node(1), {other.alive("n9", other.word, 9)});
    const uint8_t tail[SL_STATE_TAIL_BYTES] = {};
    sl_state_record r = {};
    r.run = 1;
    r.originator_id = id_of("n9");
    r.id = sl_item_id(&hash_, r.originator_id, "k", 1);
    r.word = sl_version_from_us(cluster.wall_s * 1000000) << SL_ITEM_STATUS_BITS;
    r.key_bytes = 1;
    r.text = "k";
    r.tail = tail;
    Bytes record(SL_STATE_BYTES_MAX);
    record.resize(
        sl_state_record_write(record.data(), (uint32_t)record.size(), SL_RECORD_STATE, &r));
    other.gossip(cluster.node(1), {sign(record, 9)});
    EXPECT_EQ(kv_items(1)->store.totals.item_count, 1u);
}

TEST_F(SigningRules, PermissiveModeExpires)
{
    change_ns = 20 * kS;
    start(1, PERMISSIVE);
    start(2, PERMISSIVE);
    cluster.run(change_ns);
    Puppet other(cluster, 9, "n9");
    const uint64_t held = cluster.node(1).word_of("n2");
    other.gossip(cluster.node(1), {other.alive("n2", sl_word_refute(held), 2)});
    EXPECT_EQ(cluster.node(1).word_of("n2"), held);
    EXPECT_EQ(drops(1, SL_DROP_CLAIM_UNSIGNED), 1u);
}

// Members that did not yet sign forwarded records without their signatures.
TEST_F(SigningRules, AllRecordsAreSignedAfterRollout)
{
    constexpr int MEMBERS = 6;
    form(cluster, MEMBERS);
    for (int number = 1; number <= MEMBERS; number++) {
        stop(number);
        start(number, PERMISSIVE);
        ASSERT_EQ(set(number, "key", "value"), 0);
    }
    EXPECT_TRUE(await(
        [&] {
            for (auto &[number, node] : cluster.nodes) {
                if (count_unsigned(*node) != 0)
                    return false;
            }
            return true;
        },
        20 * kS));
    for (auto &[number, node] : cluster.nodes)
        EXPECT_EQ(get(number, 1, "key"), "value");
}

class SigningChange : public ChangingCluster, public testing::WithParamInterface<int>
{
  protected:
    static constexpr int MEMBERS = 30;

    SigningChange() : ChangingCluster((uint64_t)GetParam())
    {
    }
    void send_event(int number)
    {
        sl_user_event event = {};
        event.name_bytes = 1;
        event.bytes[0] = 'x';
        ASSERT_EQ(
            sl_user_event_send(cluster.node(number).engine, cluster.now(), &event, sizeof(event)),
            0);
        cluster.node(number).step(nullptr);
        std::map<int, size_t> before;
        for (auto &[reader, node] : cluster.nodes)
            before[reader] = node->count_events(SL_EVENT_USER) - (reader == number);
        EXPECT_TRUE(await(
            [&] {
                for (auto &[reader, node] : cluster.nodes) {
                    if (node->count_events(SL_EVENT_USER) == before[reader])
                        return false;
                }
                return true;
            },
            10 * kS))
            << "an event of " << number;
    }
    // Wait until every member has every member's latest value.
    testing::AssertionResult all_read_all()
    {
        std::string missed;
        bool is_read = await(
            [&] {
                for (auto &[originator, node] : cluster.nodes) {
                    if (!all_read(originator, "life", values_[originator])) {
                        missed = node->config.name;
                        return false;
                    }
                }
                return true;
            },
            20 * kS);
        return is_read ? testing::AssertionSuccess()
                       : testing::AssertionFailure() << "state of " << missed;
    }
    void write_new_value(int number)
    {
        values_[number] = std::to_string(cluster.now());
        ASSERT_EQ(set(number, "life", values_[number]), 0);
    }
    // Do a rolling restart into `mode`, and check that a crash halfway through is detected.
    void change_all(SigningMode mode)
    {
        for (int number = 1; number <= MEMBERS; number++) {
            stop(number);
            if (number == MEMBERS / 2) {
                const int victim = MEMBERS - 1;
                const SigningMode before = modes[victim];
                const std::string name = "n" + std::to_string(victim);
                crash(victim);
                EXPECT_TRUE(await([&] { return all_peers_see(cluster, name, SL_DEAD); }, 10 * kS));
                start(victim, before);
                write_new_value(victim);
            }
            start(number, mode);
            write_new_value(number);
            send_event(number);
            ASSERT_TRUE(all_read_all()) << "after " << number;
        }
    }

  private:
    std::map<int, std::string> values_;
};

TEST_P(SigningChange, RolloutPreservesStateAndFailureDetection)
{
    form(cluster, MEMBERS);
    for (int number = 1; number <= MEMBERS; number++)
        write_new_value(number);
    for (SigningMode mode : {PERMISSIVE, ON}) {
        change_all(mode);
        cluster.run(30 * kS); // until all have each other's signatures
    }
    for (int number = 1; number <= MEMBERS; number++)
        EXPECT_TRUE(number == MEMBERS - 1 || count_deaths("n" + std::to_string(number)) == 0)
            << number;
}

INSTANTIATE_TEST_SUITE_P(Seeds, SigningChange, testing::Values(1));
INSTANTIATE_TEST_SUITE_P(MoreSeeds, SigningChange, testing::Range(2, 5));

} // namespace
