/* SPDX-License-Identifier: BSD-3-Clause */
/* Groups and their owners. The members a, b and c are the witnesses; d and e are the candidates of
 * the group "vip", and d is the better one. The promise is 300 ms. */
#include <gtest/gtest.h>
#include <starling/owner.h>

#include <utility>

#include "lib/api/service.h"
#include "lib/embed/embedded.h"
#include "lib/wire/lease_record.h"
#include "tests/embed/credentials.h"
#include "tests/embed/network.h"

#include "lib/lease/lease_private.h"

namespace
{
const uint64_t MS = 1000000;
const char KEYS[] =
    "AES-128-GCM 000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n";

sl_owner_witnesses List(uint32_t version, const std::string &letters)
{
    sl_owner_witnesses list = {version, 0, {}};
    for (char letter : letters)
        list.names[list.count++][0] = letter;
    return list;
}

struct Member : Host {
    Member(Network &to, char letter)
        : Host(to, std::string(1, letter), (uint8_t)letter), network(to),
          credentials(name, (uint8_t)letter, 1800000000)
    {
        group = {"vip", SL_PREFER_ONE, 0, 0, 2, {{"d", 200}, {"e", 100}}};
        config = {0, List(1, "abc"), &group, 1, this, nullptr, nullptr};
        config.read_clock = [](void *self) { return static_cast<Member *>(self)->network.now_ns; };
        config.set_deadline = [](void *self, uint32_t, uint64_t until_ns) {
            static_cast<Member *>(self)->gate_ns = until_ns;
        };
        options.ownership = &config;
    }

    /* The gate outlives the node, like the kernel's. */
    bool Serves() const
    {
        return network.now_ns < gate_ns;
    }

    std::string Why() const
    {
        sl_owner_report report;
        EXPECT_EQ(sl_owner_list(node, &report, 1), 1u);
        return sl_owner_why_name(report.why);
    }

    std::string Last(sl_event_type type) const
    {
        std::string last;
        for (const Seen &seen : events)
            last = seen.type == type ? seen.name + " " + seen.detail + " " + seen.payload : last;
        return last;
    }

    void Send(const void *frame, size_t bytes, const sl_endpoint *to) override
    {
        const uint8_t *record = static_cast<const uint8_t *>(frame) + SL_HEADER_BYTES;
        const uint32_t length = (uint32_t)bytes - SL_HEADER_BYTES;
        sl_ask ask;
        if (options.keys == nullptr && sl_lease_record_is(record, length)) {
            EXPECT_FALSE(sl_ask_read(record, length, &ask) && Serves() &&
                         !sl_group_bits_has(&ask.wanted, 0))
                << "the gate must be closed before an ASK gives the group up";
            grants += sl_grant_read(record, length, &grant);
        }
        Host::Send(frame, bytes, to);
    }

    Network &network;
    Credentials credentials;
    sl_owner_group group;
    sl_ownership_config config;
    uint64_t gate_ns = 0;
    sl_grant grant = {}; /* the last one that it sent */
    unsigned grants = 0;
};

class Owner : public testing::Test
{
  protected:
    void Start()
    {
        for (Member *member : all)
            member->Start(member == &a ? std::vector<Host *>{} : std::vector<Host *>{&a});
    }

    /* Lets time pass until `is_so` holds, and returns the milliseconds without an owner. */
    unsigned Until(const std::function<bool()> &is_so)
    {
        unsigned gap_ms = 0;
        EXPECT_TRUE(network.Until([&] {
            EXPECT_FALSE(d.Serves() && e.Serves());
            gap_ms += !d.Serves() && !e.Serves();
            return is_so();
        }));
        return gap_ms;
    }

    unsigned Run(uint64_t ms)
    {
        const uint64_t end_ns = network.now_ns + ms * MS;
        return Until([&] { return network.now_ns >= end_ns; });
    }

    void Form()
    {
        Start();
        Until([&] { return d.Serves(); });
        Run(400);
    }

    void Cut(Member &member)
    {
        for (Member *other : all)
            network.cut.insert({{&member, other}, {other, &member}});
    }

    /* Gives the witness a an ASK of a made-up life of `from`. Returns whether it promises. */
    bool Ask(const Member &from, uint64_t life, uint32_t number, bool is_wanted,
             const char *group = "other", bool is_by_group = false)
    {
        std::vector<uint64_t> room(sl_input_bytes(SL_FRAME_BYTES) / 8 + 1);
        sl_input *input = reinterpret_cast<sl_input *>(room.data());
        sl_ask ask = {life, number, 1, 300, 0, {}, {1, {sl_node_member_id(a.node, group)}}};
        for (const char *witness : {"a", "b", "c"})
            ask.witnesses_hash += (uint32_t)sl_node_member_id(a.node, witness);
        if (is_wanted)
            sl_group_bits_add(&ask.wanted, 0);
        input->header.type = SL_FRAME_GOSSIP;
        input->header.sender_id = sl_node_member_id(a.node, from.name.c_str());
        input->from = from.endpoint;
        input->is_by_group = is_by_group;
        input->records_bytes = (uint16_t)sl_ask_write(input->records, &ask);
        sl_node_poll(a.node, network.now_ns);
        a.grant = {};
        sl_engine_step(a.node->engine, network.now_ns, input);
        return sl_group_bits_has(&a.grant.granted, 0);
    }

    Network network;
    Member a{network, 'a'}, b{network, 'b'}, c{network, 'c'}, d{network, 'd'}, e{network, 'e'};
    std::vector<Member *> all = {&a, &b, &c, &d, &e};
};

TEST_F(Owner, TheBestCandidateServesOnceTheWitnessesHaveWaited)
{
    Start();
    Run(3900);
    EXPECT_EQ(d.Why(), "witnesses-wait");
    EXPECT_LT(Until([&] { return d.Serves(); }), 120u);
    EXPECT_EQ(Run(2000), 0u);
    EXPECT_TRUE(sl_owner_may_serve(sl_owner_deadline(d.node, 0), network.now_ns));
    EXPECT_FALSE(sl_owner_may_serve(sl_owner_deadline(d.node, 0), network.now_ns + 240 * MS));
    EXPECT_FALSE(sl_owner_may_serve(sl_owner_deadline(e.node, 0), network.now_ns));
    EXPECT_FALSE(sl_owner_may_serve(sl_owner_deadline(d.node, 1), network.now_ns));
    EXPECT_EQ(d.Last(SL_EVENT_OWNER_TAKEN), "d vip majority");
    EXPECT_EQ(e.Last(SL_EVENT_OWNER_OTHER), "d vip standby");
    EXPECT_EQ(a.Last(SL_EVENT_OWNER_OTHER), "d vip standby");
    EXPECT_EQ(e.Count(SL_EVENT_OWNER_OTHER, "d"), 1u);
    EXPECT_EQ(a.Why() + " " + d.Why() + " " + e.Why(), "no-candidate majority standby");
}

TEST_F(Owner, AnOwnerThatIsCutOffStopsBeforeTheNextBeginsAndDoesNotTakeTheGroupBack)
{
    Form();
    Cut(d);
    Until([&] { return e.Serves(); });
    Run(500);
    EXPECT_EQ(d.Last(SL_EVENT_OWNER_GIVEN), "d vip expired");
    EXPECT_EQ(d.Why(), "no-majority");
    network.cut.clear();
    EXPECT_EQ(Run(3000), 0u);
    EXPECT_TRUE(e.Serves());
    EXPECT_EQ(d.Why(), "standby");
}

TEST_F(Owner, OneWitnessMayFailButNotTwo)
{
    Form();
    b.Kill();
    EXPECT_EQ(Run(1000), 0u);
    c.Kill();
    Run(240);
    EXPECT_EQ(Run(1000), 1001u);
}

TEST_F(Owner, ABetterCandidateTakesTheGroupBackAfterItsTime)
{
    d.group.take_back_ns = 1000 * MS;
    d.group.obstacles = 1u << SL_OWNER_CHECK_FAILED;
    Start();
    Until([&] { return e.Serves(); });
    Run(2000);
    EXPECT_EQ(d.Why(), "check-failed");
    ASSERT_EQ(sl_owner_set_obstacle(d.node, network.now_ns, 0, SL_OWNER_CHECK_FAILED, false), 0);
    Run(600);
    EXPECT_TRUE(e.Serves());
    EXPECT_LE(Until([&] { return d.Serves(); }), 3u);
}

TEST_F(Owner, ASleepingHostLosesItsLeaseThoughTheNodesClockStood)
{
    Form();
    sl_node *asleep = std::exchange(d.node, nullptr);
    Run(1000);
    d.node = asleep;
    d.behind_ns = 1000 * MS;
    EXPECT_FALSE(sl_owner_may_serve(sl_owner_deadline(d.node, 0), network.now_ns));
    Run(500);
    EXPECT_TRUE(e.Serves());
    EXPECT_EQ(d.Last(SL_EVENT_OWNER_GIVEN), "d vip expired");
}

TEST_F(Owner, AMoveTakesARoundTripAndAHalf)
{
    Form();
    ASSERT_EQ(sl_owner_hand_over(b.node, network.now_ns, 0, "e"), 0);
    EXPECT_LE(Until([&] { return e.Serves(); }), 3u);
    EXPECT_EQ(d.Last(SL_EVENT_OWNER_GIVEN), "d vip moved");
    EXPECT_EQ(Run(1000), 0u);
    EXPECT_EQ(sl_owner_hand_over(e.node, network.now_ns, 0, "e"), -EALREADY);
    EXPECT_EQ(sl_owner_hand_over(e.node, network.now_ns, 0, "a"), -ENOENT);
    EXPECT_EQ(sl_owner_hand_over(e.node, network.now_ns, 1, "d"), -EINVAL);
}

TEST_F(Owner, AMoveToACandidateThatCannotServeChangesNothing)
{
    Form();
    ASSERT_EQ(sl_owner_set_obstacle(e.node, network.now_ns, 0, SL_OWNER_NO_CARRIER, true), 0);
    ASSERT_EQ(sl_owner_hand_over(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_EQ(Run(500), 0u);
    ASSERT_EQ(sl_owner_set_obstacle(e.node, network.now_ns, 0, SL_OWNER_NO_CARRIER, false), 0);
    network.cut = {{&e, &a}, {&e, &b}};
    Run(500);
    ASSERT_EQ(sl_owner_hand_over(d.node, network.now_ns, 0, "e"), 0);
    EXPECT_EQ(Run(500), 0u) << "it has no majority";
}

TEST_F(Owner, AnObstacleMaintenanceAndALeaveEachHandTheGroupOverAtOnce)
{
    Form();
    const uint32_t groups = SL_OWNER_ALL_GROUPS;
    ASSERT_EQ(sl_owner_set_obstacle(d.node, network.now_ns, groups, SL_OWNER_NO_GATE, true), 0);
    EXPECT_LE(Until([&] { return e.Serves(); }), 3u);
    ASSERT_EQ(sl_owner_set_obstacle(d.node, network.now_ns, groups, SL_OWNER_NO_GATE, false), 0);
    Run(100);

    const sl_service_command away = {100 * MS, SL_SERVICE_MAINTENANCE, 0};
    ASSERT_EQ(sl_service_announce(e.node->engine, network.now_ns, &away, sizeof(away)), 0);
    sl_node_poll(e.node, network.now_ns);
    EXPECT_EQ(e.Last(SL_EVENT_OWNER_GIVEN), "e vip not-serving");
    EXPECT_LE(Until([&] { return d.Serves(); }), 3u);
    Until([&] { return e.Why() == "standby"; });

    ASSERT_EQ(sl_node_leave(d.node, network.now_ns), 0);
    EXPECT_LE(Until([&] { return !d.Last(SL_EVENT_SELF_LEFT).empty(); }), 3u);
    EXPECT_TRUE(e.Serves());
}

TEST_F(Owner, TheListOfWitnessesChangesByOneNameAtATimeWithoutAGap)
{
    const auto set = [&](Member &member, const sl_owner_witnesses &list) {
        return sl_owner_set_witnesses(member.node, network.now_ns, &list);
    };
    Form();
    EXPECT_EQ(set(d, List(1, "cba")), 0);
    EXPECT_EQ(set(d, List(2, "abe")), -EINVAL);
    EXPECT_EQ(set(d, List(3, "abce")), -EINVAL);
    EXPECT_EQ(set(d, List(2, "eabc")), 0);
    EXPECT_EQ(Run(5000), 0u);
    EXPECT_EQ(set(d, List(3, "abe")), -EAGAIN) << "the witnesses still accept the first list";
    for (Member *member : {&a, &b, &c})
        EXPECT_EQ(set(*member, List(2, "abce")), 0);
    EXPECT_EQ(Run(3000), 0u);
    EXPECT_EQ(e.Why(), "other-list");
    EXPECT_EQ(set(e, List(2, "abce")), 0);
    EXPECT_EQ(set(d, List(3, "abe")), -EAGAIN);
    EXPECT_EQ(Run(1200), 0u);
    EXPECT_EQ(set(d, List(3, "abe")), 0);
    b.Kill();
    c.Kill();
    EXPECT_EQ(Run(1000), 0u);
}

TEST_F(Owner, WitnessesRefuseAnotherListWithTheirVersion)
{
    d.config.witnesses = List(1, "abe");
    Start();
    Until([&] { return e.Serves(); });
    EXPECT_EQ(d.Why(), "other-list");
}

/* The lists "abc" and "ace" have the majorities a, b and c, e, which share no witness. */
TEST_F(Owner, ACandidateThatStartsWithOtherWitnessesDoesNotBecomeASecondOwner)
{
    Form();
    for (uint32_t version : {1u, 2u}) {
        for (Member *member : {&c, &e}) {
            member->Kill();
            member->config.witnesses = List(version, "ace");
            member->Start({&a});
        }
        EXPECT_FALSE(network.Until([&] { return e.Serves() || !d.Serves(); }, 6000)) << version;
        EXPECT_EQ(e.Why(), "other-list");
    }
    d.Kill();
    Until([&] { return e.Serves(); });
}

TEST_F(Owner, AWitnessThatGetsAWrongListLaterDoesNotHoldUpATakeOver)
{
    Form();
    c.Kill();
    c.config.witnesses = List(1, "ace");
    c.Start({&a});
    EXPECT_EQ(Run(1000), 0u);
    d.Kill();
    EXPECT_LT(Until([&] { return e.Serves(); }), 100u);
}

TEST_F(Owner, AWitnessPromisesAGroupToOneLifeAndIgnoresLateAsks)
{
    Form();
    EXPECT_TRUE(Ask(d, 1, 7, true));
    EXPECT_FALSE(Ask(d, 2, 9, true)) << "another life may be another machine";
    Ask(d, 1, 6, false);
    EXPECT_FALSE(Ask(e, 1, 1, true));
    Run(299);
    EXPECT_FALSE(Ask(e, 1, 2, true));
    EXPECT_EQ(a.grant.holders[0].left_ms, 1);
    Run(1);
    EXPECT_TRUE(Ask(e, 1, UINT32_MAX / 2, true));
    Ask(e, 1, UINT32_MAX - 2, true);
    Ask(e, 1, 1, false);
    EXPECT_TRUE(Ask(d, 1, 8, true)) << "numbers wrap around";
}

TEST_F(Owner, AWitnessPromisesItsOwnGroupsToCandidatesOnlyAndLimitsLives)
{
    d.options.ownership = e.options.ownership = nullptr;
    Start();
    Run(4100);
    EXPECT_FALSE(Ask(b, 1, 1, true, "vip"));
    EXPECT_TRUE(Ask(d, 1, 1, true, "vip"));
    for (uint64_t life = 1; life <= 5; life++)
        EXPECT_EQ(Ask(c, life, 1, true, std::to_string(life).c_str()), life <= 4);
    Run(300);
    EXPECT_TRUE(Ask(c, 5, 1, true));
}

TEST_F(Owner, AFullWitnessAnswersNoFurtherCandidateUntilPromisesEnd)
{
    d.options.ownership = e.options.ownership = nullptr;
    a.config.group_count = 0;
    Start();
    /* Returns how many made-up members get an answer, each with groups of its own. */
    auto fill = [&](uint32_t groups) {
        sl_ask ask = {1, 1, 2, 300, 0, {}, {groups, {}}};
        sl_grant grant;
        uint64_t id = 0;
        do {
            id++;
            for (uint32_t i = 0; i < groups; i++)
                ask.groups.all[i] = id * 100 + i;
        } while (id < 2000 && sl_witness_answer(a.node->engine, id + groups * 10000, &ask, &grant));
        return id - 1;
    };
    Run(4100);
    Ask(b, 1, 1, true); /* sets the witness's time, and takes one place */
    EXPECT_EQ(fill(1), SL_OWNER_ASKERS_MAX - 1u);
    Run(400);
    Ask(b, 1, 2, true);
    EXPECT_EQ(fill(90), (SL_OWNER_PROMISES_MAX - 1u) / 90);
}

TEST_F(Owner, AfterASnapshotAWitnessWaitsAndAnOwnerAsksAnew)
{
    Form();
    ASSERT_EQ(sl_owner_note_snapshot(a.node, network.now_ns), 0);
    Run(3999);
    EXPECT_FALSE(Ask(d, 1, 1, true));
    Run(1);
    EXPECT_TRUE(Ask(d, 1, 2, true));
    ASSERT_EQ(sl_owner_note_snapshot(d.node, network.now_ns), 0);
    EXPECT_GT(Until([&] { return d.Serves() || e.Serves(); }), 200u);
}

TEST_F(Owner, WhereMembersSignOnlyThePairsKeyCounts)
{
    for (Member *member : all) {
        member->credentials.Give(member->options);
        member->options.keys = KEYS;
    }
    Form();
    const auto *stats = sl_engine_stats(a.node->engine);
    const uint64_t before = stats->owners_grants;
    Ask(d, 1, 1, true, "other", true);
    EXPECT_EQ(stats->owners_grants, before);
    Ask(d, 1, 1, true, "other", false);
    EXPECT_EQ(stats->owners_grants, before + 1);
}

TEST_F(Owner, TwoNodesThatPreferAnyOwnerBothServeInACutAndTheWorseYieldsAfterIt)
{
    for (Member *member : {&d, &e}) {
        member->config.witnesses = List(1, "de");
        member->group.prefer = SL_PREFER_ANY;
        member->Start({&d});
    }
    Until([&] { return d.Serves(); });
    EXPECT_EQ(Run(1000), 0u);
    Cut(d);
    EXPECT_TRUE(network.Until([&] { return e.Serves(); }, 350));
    EXPECT_FALSE(network.Until([&] { return !d.Serves() || !e.Serves(); }, 2000));
    EXPECT_EQ(e.Why(), "unopposed");
    network.cut.clear();
    EXPECT_TRUE(network.Until([&] { return !e.Serves(); }, 100));
    EXPECT_EQ(Run(1000), 0u);
    d.Kill();
    EXPECT_LT(Until([&] { return e.Serves(); }), 100u);
    d.Start({&e});
    EXPECT_EQ(Run(6000), 0u);
    EXPECT_EQ(e.Why(), "majority");
}

TEST_F(Owner, AWrongConfigurationIsRefusedWithASentence)
{
    const std::pair<std::function<void()>, std::string> cases[] = {
        {[&] { a.config.read_clock = nullptr; }, "CLOCK_BOOTTIME"},
        {[&] { a.config.promise_ns = 99 * MS; }, "100 ms to 4 s"},
        {[&] { a.config.group_count = 91; }, "at most 90"},
        {[&] { a.config.witnesses = List(1, "ab"); }, "needs 3 witnesses"},
        {[&] { a.config.witnesses = List(1, "aba"); }, "'a' is named twice"},
        {[&] { a.config.witnesses.version = 0; }, "version"},
        {[&] { a.group.candidate_count = 0; }, "0 candidates"},
        {[&] { a.group.candidates[1].name[0] = 'd'; }, "'d' twice"},
    };
    for (const auto &[spoil, sentence] : cases) {
        char why[SL_WHY_BYTES] = "";
        const auto good = std::make_pair(a.config, a.group);
        spoil();
        EXPECT_EQ(sl_node_create(&a.options, network.now_ns, &a.node, why), -EINVAL);
        EXPECT_NE(std::string(why).find(sentence), std::string::npos) << why;
        std::tie(a.config, a.group) = good;
    }
}

TEST(OwnerRecords, AnAskHasTheBytesThatTheFormatSays)
{
    const std::vector<uint8_t> expected = {139, 0, 0, 44, 0,  0, 0, 0, 0, 0, 0,    1, 0, 0, 0,
                                           2,   0, 3, 1,  44, 0, 0, 0, 4, 0, 0x40, 0, 0, 0, 0,
                                           0,   0, 0, 0,  0,  0, 0, 0, 0, 0, 0,    0, 0, 5};
    sl_ask ask = {1, 2, 3, 300, 4, {}, {1, {5}}};
    std::vector<uint8_t> bytes(expected.size());
    sl_group_bits_add(&ask.wanted, 9);
    EXPECT_EQ(sl_ask_write(bytes.data(), &ask), expected.size());
    EXPECT_EQ(bytes, expected);
    EXPECT_TRUE(sl_ask_read(bytes.data(), 44, &ask));
    EXPECT_FALSE(sl_ask_read(bytes.data(), 43, &ask));
    sl_be16_store(&bytes[18], 4001);
    EXPECT_FALSE(sl_ask_read(bytes.data(), 44, &ask)) << "a start's silence would be too short";
}
} // namespace
