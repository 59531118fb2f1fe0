/* SPDX-License-Identifier: BSD-3-Clause */
/* The functions that ports call, on a large table. */
#define SL_TEST_LCORES "(0-1)@0"
#include "dataplane/daemon/life_keeper.h"
#include "dataplane/daemon/node.h"
#include "dataplane/report/troubles.h"

#include <urcu/urcu-qsbr.h>

#include <cstring>
#include <fstream>
#include <memory>
#include <set>
#include <vector>

#include "lib/engine/preload.h"
#include "ports/keys/key_file.h"
#include "ports/net/neighbour_entry.h"
#include "tests/dpdk/eal_environment.h"
#include "tests/dpdk/test_node.h"
#include "tests/unit/temp_dir.h"

namespace
{
constexpr uint32_t MEMBERS = 30000;

class Node : public testing::Test
{
  protected:
    Node()
    {
        urcu_qsbr_register_thread();
        urcu_qsbr_thread_offline();
        ports = std::make_unique<CrossedPorts>(pool.get(), 1);
        node = std::make_unique<TestNode>("n0", ports->port[0], pool.get(), 1, 1, 1,
                                          [](sl_config &c) { c.max_members = MEMBERS; });
        options.config = node->config;
        context.runtime = &node->runtime;
        context.options = &options;
        context.troubles = &troubles;
        context.keys = &keeper;
        context.rotator = &rotator;
        sl_key_rotator_open(&rotator, &keeper, &node->runtime, "test");
        asked = sl_node_of(&context);
    }

    ~Node() override
    {
        node.reset();
        ports.reset();
        sl_key_keeper_close(&keeper);
        urcu_qsbr_unregister_thread();
    }

    void fill(uint32_t count)
    {
        for (uint32_t i = 0; i < count; i++) {
            std::string name = "m" + std::to_string(i);
            sl_identity identity = {};
            const uint8_t address[4] = {10, 1, (uint8_t)(i >> 8), (uint8_t)i};
            identity.v4 = sl_endpoint_v4(address, 7947);
            identity.name = name.c_str();
            identity.name_bytes = (uint8_t)name.size();
            sl_status status = (sl_status)(i % 4);
            sl_preload_member m = {};
            m.id = 0x9e3779b97f4a7c15ull * (i + 1);
            m.word = sl_word(1700000000, 1, status);
            m.identity = &identity;
            ASSERT_EQ(sl_engine_preload(node->runtime.loop.engine, &m, 1), 0) << i;
        }
    }

    void add(const char *name, bool v4, bool v6)
    {
        const uint8_t address4[4] = {10, 2, 0, (uint8_t)name[0]};
        const uint8_t address6[16] = {0xfd, 0, 0, (uint8_t)name[0]};
        sl_identity identity = {};
        if (v4)
            identity.v4 = sl_endpoint_v4(address4, 7947);
        if (v6)
            identity.v6 = sl_endpoint_v6(address6, 7947);
        identity.name = name;
        identity.name_bytes = (uint8_t)strlen(name);
        sl_preload_member m = {};
        m.id = (uint64_t)name[0];
        m.word = sl_word(1700000000, 1, SL_ALIVE);
        m.identity = &identity;
        ASSERT_EQ(sl_engine_preload(node->runtime.loop.engine, &m, 1), 0);
    }

    // Names of members that are shown as out of reach, and of those that others reach.
    std::pair<std::set<std::string>, std::set<std::string>> unreachable()
    {
        std::set<std::string> names, indirect;
        std::vector<sl_member_info> page(96);
        context.inspection.bridge_due_ns = 0;
        int count = asked.members(asked.context, 0, page.data(), 96);
        for (int i = 0; i < count; i++) {
            if (page[(size_t)i].status == SL_STATUS_UNREACHABLE)
                names.insert(page[(size_t)i].name);
            if (page[(size_t)i].indirect)
                indirect.insert(page[(size_t)i].name);
        }
        return {names, indirect};
    }

    // A key file of its own, with one key; returns the key's id.
    uint16_t seal(const std::string &file)
    {
        sl_group_key key;
        EXPECT_EQ(sl_key_file_create(file.c_str(), SL_SUITE_AES_128_GCM, &key), 0);
        snprintf(options.key_file, sizeof(options.key_file), "%s", file.c_str());
        EXPECT_EQ(sl_key_keeper_open(&keeper, &options, 1700000000), 0);
        return key.id;
    }

    PacketPool pool;
    std::unique_ptr<CrossedPorts> ports;
    std::unique_ptr<TestNode> node;
    sl_options options = {};
    sl_troubles troubles = {};
    sl_key_keeper keeper = {}; // without a key, unless the test seals
    sl_key_rotator rotator = {};
    sl_node_context context = {};
    sl_node_access asked = {};
};

TEST_F(Node, InfoCountsMembersByStatusAndKnowsItself)
{
    fill(MEMBERS - 1);
    auto *view = const_cast<sl_view *>(sl_engine_view(node->runtime.loop.engine));
    for (uint64_t i : {3, 7, 11}) { // that left
        uint64_t word, id = 0x9e3779b97f4a7c15ull * (i + 1);
        uint32_t slot = sl_view_find(view, id, &word);
        sl_view_remove(view, slot, word);
    }
    sl_node_info info;
    ASSERT_EQ(asked.info(asked.context, &info), 0);
    EXPECT_STREQ(info.self.name, "n0");
    EXPECT_EQ(info.self.id, node->id());
    EXPECT_TRUE(info.self.self);
    EXPECT_EQ(info.members_by_status[SL_ALIVE], MEMBERS / 4 + 1);
    EXPECT_EQ(info.members_by_status[SL_SUSPECT], MEMBERS / 4);
    EXPECT_EQ(info.members_by_status[SL_DEAD], MEMBERS / 4);
    EXPECT_EQ(info.members_by_status[SL_LEFT], MEMBERS / 4 - 1 - 3);
    EXPECT_EQ(info.members_by_status[SL_STATUS_REMOVED], 3u) << "removed";
}

TEST_F(Node, StatsHaveEveryNumberOfAWorkersLoad)
{
    sl_worker_load &load = node->runtime.workers[0]->load;
    load = {.polls = 11, .empty_polls = 12, .busy_ns = 13, .asleep_ns = 14, .cpu = 15, .lcore = 16};
    auto stats = std::make_unique<sl_node_stats>();
    ASSERT_EQ(asked.stats(asked.context, stats.get()), 0);
    EXPECT_EQ(stats->worker_count, 1u);
    const sl_worker_load &told = stats->workers[0];
    EXPECT_EQ(told.polls, 11u);
    EXPECT_EQ(told.empty_polls, 12u);
    EXPECT_EQ(told.busy_ns, 13u);
    EXPECT_EQ(told.asleep_ns, 14u);
    EXPECT_EQ(told.cpu, 15u);
    EXPECT_EQ(told.lcore, 16u);
}

TEST_F(Node, StatsCountWhatTheNeighbourTableGaveUp)
{
    auto stats = std::make_unique<sl_node_stats>();
    node->runtime.workers[0]->counters.drops[SL_DROP_NEIGHBOUR_UNRESOLVED] = 2;
    node->runtime.neighbours->unanswered = 5;
    ASSERT_EQ(asked.stats(asked.context, stats.get()), 0);
    EXPECT_EQ(stats->counters.drops[SL_DROP_NEIGHBOUR_UNRESOLVED], 7u);
}

TEST_F(Node, PagesOfMembersHaveEachMemberOnce)
{
    fill(MEMBERS - 1);
    std::vector<sl_member_info> page(96);
    std::set<std::string> names;
    uint64_t after = 0;
    uint32_t selves = 0, pages = 0;
    for (int count = 96; count == 96; pages++) {
        count = asked.members(asked.context, after, page.data(), 96);
        ASSERT_GE(count, 0);
        ASSERT_LE(count, 96);
        for (int i = 0; i < count; i++) {
            ASSERT_GT(page[(size_t)i].id, after);
            after = page[(size_t)i].id;
            selves += page[(size_t)i].self;
            names.insert(page[(size_t)i].name);
        }
    }
    EXPECT_EQ(names.size(), (size_t)MEMBERS);
    EXPECT_EQ(selves, 1u);
    EXPECT_EQ(pages, MEMBERS / 96 + 1);
    EXPECT_EQ(asked.members(asked.context, UINT64_MAX, page.data(), 96), 0);
}

TEST_F(Node, MembersOfTheOtherFamilyAreOutOfReachAndSomebodyMayReachBoth)
{
    using Names = std::set<std::string>;
    add("a", true, false);
    add("b", false, true);
    EXPECT_EQ(unreachable(), (std::pair<Names, Names>{{"b"}, {}}));
    add("c", true, true);
    EXPECT_EQ(unreachable(), (std::pair<Names, Names>{{"b"}, {"b"}}));
}

// Events that report a change in the members that traffic may go to.
class Traffic : public Node
{
  protected:
    unsigned events()
    {
        unsigned found = 0;
        sl_node_event event;
        sl_engine_loop_commands(&node->runtime.loop, sl_clock_now(&node->runtime.clock));
        while (asked.event(asked.context, &cursor_, &event) > 0)
            found += event.type == SL_EVENT_TRAFFIC;
        return found;
    }
    // Two turns of the control thread that wait for nothing; returns how many events they make.
    unsigned turn()
    {
        for (int i = 0; i < 2; i++) {
            context.inspection.census.due_ns = context.inspection.census.event_ns = 0;
            sl_census_poll(&context.inspection.census, &node->runtime);
        }
        return events();
    }
    void leave(uint64_t number)
    {
        auto *view = const_cast<sl_view *>(sl_engine_view(node->runtime.loop.engine));
        uint64_t word;
        uint32_t slot = sl_view_find(view, 0x9e3779b97f4a7c15ull * (number + 1), &word);
        sl_view_remove(view, slot, sl_word_with_status(word, SL_LEFT));
    }

  private:
    sl_event_cursor cursor_ = {};
};

TEST_F(Traffic, IsOneEventForAllThatChangedTogether)
{
    fill(1000);
    EXPECT_EQ(turn(), 1u) << "for all that it found when it joined";
    EXPECT_EQ(turn(), 0u);
    for (uint64_t i = 0; i < 1000; i += 4) // these are alive
        leave(i);
    EXPECT_EQ(turn(), 1u);
    EXPECT_EQ(turn(), 0u);
    leave(2); // was dead
    EXPECT_EQ(turn(), 0u);
}

TEST_F(Node, WithoutAKeySaysSoAndChangesNone)
{
    sl_node_keys keys;
    sl_node_info info;
    const sl_node_new_key key = {{1}, SL_SUITE_AES_128_GCM};
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    EXPECT_EQ(keys.count, 0u);
    ASSERT_EQ(asked.info(asked.context, &info), 0);
    EXPECT_STREQ(info.security, "off");
    EXPECT_EQ(asked.key_install(asked.context, &key), -ENOKEY);
    EXPECT_EQ(asked.key_use(asked.context, 1, false), -ENOKEY);
    EXPECT_EQ(asked.key_retire(asked.context, 1, false), -ENOKEY);
    EXPECT_EQ(asked.keys_rotate(asked.context), -ENOKEY);
}

TEST_F(Node, ARotationWaitsForAllThatHaveNotLeftAndIsTheOnlyOne)
{
    TempDir dir;
    uint16_t old = seal(dir.file("keys"));
    sl_node_keys keys;
    fill(MEMBERS - 1);
    ASSERT_EQ(asked.keys_rotate(asked.context), 0);
    EXPECT_EQ(asked.keys_rotate(asked.context), -EINPROGRESS);
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    uint32_t expected = MEMBERS - (MEMBERS - 1) / 4;
    EXPECT_EQ(keys.member_count, expected);
    EXPECT_EQ(keys.behind_count, expected - 1);
    ASSERT_EQ(keys.count, 2u);
    EXPECT_EQ(keys.keys[0].id, old);
    EXPECT_TRUE(keys.keys[0].used);
    EXPECT_EQ(keys.keys[0].member_count, expected);
    EXPECT_EQ(keys.keys[1].id, keys.target);
    EXPECT_EQ(keys.keys[1].member_count, 1u);
}

// Members without keys say nothing of them.
TEST_F(Node, SendsInTheClearUntilAllMembersSayThatTheyHaveTheKey)
{
    TempDir dir;
    options.security = SL_SECURITY_CHANGE;
    options.change_for_ns = UINT64_MAX;
    seal(dir.file("keys"));
    fill(3);
    for (int turn = 0; turn < 2; turn++) {
        rotator.clear.all_ns = 1; // for longer than it must last
        rotator.clear.heard_ns = sl_clock_now(&node->runtime.clock);
        sl_key_rotator_poll(&rotator, 1700000000);
        EXPECT_FALSE(rotator.clear.is_over);
        EXPECT_EQ(keeper.node.clear, SL_CLEAR_TAKEN | SL_CLEAR_SENT);
    }
    keeper.clear_for_ns = 1; // whoever still sends in the clear
    sl_key_rotator_poll(&rotator, 1700000000);
    EXPECT_EQ(keeper.node.clear, 0u);
}

/* Members send their key to one that was away during a rotation; anyone with the cluster's key can
 * forge that. */
struct SentKey : Node {
    TempDir dir;
    uint16_t own = 0, sent = 0;

    void SetUp() override
    {
        Node::SetUp();
        own = seal(dir.file("keys"));
        sl_recall *recall = keeper.node.recall;
        recall->suite = SL_SUITE_AES_128_GCM;
        memset(recall->secret, 7, sizeof(recall->secret));
        sent = sl_group_key_make(SL_SUITE_AES_128_GCM, recall->secret).id;
        recall->state = 1; /* filled */
    }
    void turn()
    {
        sl_key_rotator_poll(&rotator, 1700000000);
    }
    uint64_t ago(uint64_t seconds) const
    {
        return sl_clock_now(&node->runtime.clock) - seconds * 1000000000;
    }
    void try_it()
    {
        turn();
        rotator.alone_since_ns = ago(4);
        turn();
        ASSERT_EQ(used(), sent);
    }
    uint16_t used() const
    {
        return keeper.node.ring->keys[keeper.node.ring->used].id;
    }
};

TEST_F(SentKey, IsTriedOnceNobodyAnswersUnderTheOwnOne)
{
    turn();
    EXPECT_EQ(used(), own);
    try_it();
}

/* Otherwise those members could no longer open its frames. */
TEST_F(SentKey, IsOfferedToTheMembersThatANodeHasReachedBeforeItIsUsed)
{
    sl_node_keys keys;
    fill(3);
    turn();
    EXPECT_EQ(used(), own);
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    EXPECT_EQ(keys.target, sent);
    EXPECT_GT(keys.behind_count, 0u);
}

/* The others would wait for this node, because its file lacks the key. */
TEST_F(SentKey, IsNotOfferedByANodeThatCannotWriteItsKeyFile)
{
    fill(3);
    keeper.file_error = EROFS;
    turn();
    EXPECT_EQ(keeper.node.ring->count, 1u);
}

TEST_F(SentKey, CausesOneRotationAMinute)
{
    rotator.rotation.done = sl_key_target(1700000000 - 59, own);
    fill(3);
    turn();
    EXPECT_EQ(keeper.node.ring->count, 1u);
}

/* The key's sender can also answer under it, with records that members have signed. */
TEST_F(SentKey, EndsTheOwnOneOnlyAfterLong)
{
    try_it();
    fill(3);
    turn();
    EXPECT_NE(sl_key_ring_find(keeper.node.ring, own), nullptr);
    rotator.trial_since_ns = ago(3601);
    turn();
    EXPECT_EQ(sl_key_ring_find(keeper.node.ring, own), nullptr);
    EXPECT_EQ(keeper.node.ring->keys[0].standing, SL_KEY_ROTATED);
}

TEST_F(SentKey, IsForgottenByANodeThatStaysAlone)
{
    try_it();
    rotator.alone_since_ns = ago(31);
    turn();
    EXPECT_EQ(used(), own);
    EXPECT_EQ(keeper.node.ring->count, 1u);
}

TEST_F(Node, KeysChangedByHandAreInTheFileAtOnce)
{
    TempDir dir;
    std::string file = dir.file("keys");
    uint16_t old = seal(file);
    const sl_node_new_key fresh = {{1}, SL_SUITE_CHACHA20_POLY1305};
    sl_key_ring ring;
    char why[SL_KEY_FILE_WHY];
    ASSERT_EQ(asked.key_install(asked.context, &fresh), 0);
    EXPECT_EQ(asked.key_install(asked.context, &fresh), 0) << "again";
    EXPECT_EQ(asked.key_retire(asked.context, old, false), -EBUSY);
    sl_node_keys keys;
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    uint16_t id = keys.keys[1].id;
    ASSERT_EQ(asked.key_use(asked.context, id, false), 0);
    ASSERT_EQ(asked.key_retire(asked.context, old, false), 0);
    EXPECT_EQ(asked.key_retire(asked.context, old, false), -ENOENT);
    ASSERT_EQ(sl_key_file_load(file.c_str(), &ring, why, sizeof(why)), 0) << why;
    ASSERT_EQ(ring.count, 1u);
    EXPECT_EQ(ring.keys[0].id, id);
    auto stats = std::make_unique<sl_node_stats>();
    ASSERT_EQ(asked.stats(asked.context, stats.get()), 0);
    EXPECT_EQ(stats->keys.used, id);
    EXPECT_EQ(stats->keys.held, 1u);
    for (uint8_t secret = 2; secret < 6; secret++) {
        const sl_node_new_key more = {{secret}, SL_SUITE_AES_128_GCM};
        EXPECT_EQ(asked.key_install(asked.context, &more), secret < 5 ? 0 : -ENOBUFS);
    }
}

TEST_F(Node, ARotationAndItsEndAreStillKnownAfterTheNextStart)
{
    TempDir dir;
    const sl_node_new_key fresh = {{1}, SL_SUITE_AES_128_GCM};
    auto start_again = [&] {
        sl_key_keeper_close(&keeper);
        EXPECT_EQ(sl_key_keeper_open(&keeper, &options, 1700000001), 0);
        sl_key_rotator_open(&rotator, &keeper, &node->runtime, "test");
    };
    seal(dir.file("keys"));
    fill(1);
    ASSERT_EQ(asked.keys_rotate(asked.context), 0);
    uint64_t target = rotator.rotation.target;
    start_again();
    EXPECT_EQ(asked.keys_rotate(asked.context), -EINPROGRESS);
    EXPECT_EQ(rotator.rotation.target, target);
    ASSERT_EQ(asked.key_install(asked.context, &fresh), 0) << "by hand, which ends the rotation";
    start_again();
    EXPECT_EQ(rotator.rotation.target, 0u);
    EXPECT_EQ(rotator.rotation.done, target);
}

// Others would refuse all its later starts, and this node would refuse their reports of that.
TEST_F(Node, DoesNotCountFromATimeThatNobodyBelieves)
{
    TempDir dir;
    seal(dir.file("keys"));
    EXPECT_EQ(keeper.node.life.count_from, 1700000000u);
    sl_key_keeper_close(&keeper);
    ASSERT_EQ(sl_key_keeper_open(&keeper, &options, 3800000000), 0);
    EXPECT_EQ(keeper.node.life.count_from, SL_GENERATION_START_MAX);
}

TEST_F(Node, SealsUnderNewKeysWhenTheHypervisorSaysThatTheMachineWasPutBack)
{
    TempDir dir;
    const std::string path = dir.file("vmclock0");
    char page[4096] = "VCLK";
    sl_seal_node sealing{};
    sl_life_keeper life;
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
    sl_life_keeper_open(&life, path.c_str());
    sl_life_keeper_poll(&life, &sealing, 1);
    EXPECT_EQ(sl_life_load(&sealing).salt, 0u);
    page[16]++;
    std::ofstream(path, std::ios::binary).write(page, sizeof(page));
    sl_life_keeper_poll(&life, &sealing, 1);
    const uint32_t salt = sl_life_load(&sealing).salt;
    EXPECT_NE(salt, 0u);
    sl_life_keeper_poll(&life, &sealing, 1);
    EXPECT_EQ(sl_life_load(&sealing).salt, salt);
    sl_life_keeper_close(&life);
}

TEST_F(Node, AKeyThatItsFileLacksCountsAsMissingBecauseTheNextStartWouldLoseIt)
{
    TempDir dir;
    std::string file = dir.file("keys");
    uint16_t old = seal(file);
    ASSERT_EQ(rename(dir.write("other", "# not what the node opened\n").c_str(), file.c_str()), 0);
    const sl_node_new_key fresh = {{1}, SL_SUITE_AES_128_GCM};
    ASSERT_EQ(asked.key_install(asked.context, &fresh), 0);
    sl_node_keys keys;
    ASSERT_EQ(asked.keys(asked.context, &keys), 0);
    ASSERT_EQ(keys.count, 2u);
    EXPECT_EQ(keys.keys[0].id, old);
    EXPECT_EQ(keys.keys[0].member_count, 1u);
    EXPECT_EQ(keys.keys[1].member_count, 0u);
    EXPECT_EQ(asked.key_use(asked.context, keys.keys[1].id, false), -ESRCH);
    EXPECT_EQ(asked.keys_rotate(asked.context), -EROFS);
}

} // namespace
