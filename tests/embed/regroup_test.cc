/* SPDX-License-Identifier: BSD-3-Clause */
/* sl_failover_set_groups(). The simulator's `swarm --lists` adds faults to such changes. */
#include <algorithm>
#include <map>

#include "lib/host/candidacies.h"
#include "tests/embed/table_fixture.h"

namespace owner_test
{
/* a, b, and c vote. d owns the group "vip" with its table, and e is the standby. */
class Regroup : public Table
{
  protected:
    static constexpr unsigned KEYS = 200;

    void SetUp() override
    {
        Form();
        Fill(d, 0, KEYS);
        Converge(d, e);
    }

    /* Each letter is a candidate, in the order of priority. A capital one is retiring. */
    sl_group_config Listing(const std::string &letters) const
    {
        sl_group_config group = a.group;
        memset(group.candidates, 0, sizeof(group.candidates));
        group.candidate_count = 0;
        group.retiring = 0;
        for (const char letter : letters) {
            group.retiring |= uint64_t{isupper(letter) != 0} << group.candidate_count;
            group.candidates[group.candidate_count] = {{(char)tolower(letter)},
                                                       100 - group.candidate_count};
            group.candidate_count++;
        }
        return group;
    }

    static sl_group_config WithTable(const std::string &name)
    {
        sl_group_config group = Group(name);
        name.copy(group.table, SL_NAME_BYTES_MAX);
        group.table_max_keys = 100;
        return group;
    }

    int Set(Member &member, const std::vector<sl_group_config> &groups, uint32_t flags = 0)
    {
        error[0] = '\0';
        const int result = sl_failover_set_groups(member.node, network.now_ns, groups.data(),
                                                  (uint32_t)groups.size(), flags, error);
        if (result == 0 && !groups.empty())
            member.group = groups[0];
        return result;
    }

    void SetEverywhere(const std::vector<sl_group_config> &groups, uint32_t flags = 0)
    {
        for (Member *member : all)
            ASSERT_EQ(Set(*member, groups, flags), 0) << member->name << ": " << error;
    }

    /* The fixture's fence stands for a single group. */
    void IgnoreFences()
    {
        for (Member *member : all) {
            member->config.set_deadline = nullptr;
            member->Kill();
            member->fence_ns = 0;
        }
        Start();
        ASSERT_TRUE(network.Until([&] { return Term(d, 0) != 0 && IsVerified(e); }));
    }

    static uint64_t Term(const Member &member, uint32_t group)
    {
        return sl_group_term(member.node, group);
    }

    static bool Stores(const Member &member, uint32_t group = 0)
    {
        auto status = Sized<sl_table_status>();
        return sl_table_get_status(member.node, group, &status) == 0;
    }

    Member *FindOwner()
    {
        const auto serves = [](const Member *member) { return member->Serves(); };
        EXPECT_LE(std::ranges::count_if(all, serves), 1);
        const auto owner = std::ranges::find_if(all, serves);
        return owner != all.end() ? *owner : nullptr;
    }

    /* Run while the owner writes a key each millisecond. Return the longest time without one. */
    unsigned Serve(unsigned ms)
    {
        unsigned gap_ms = 0, longest_ms = 0;
        const uint64_t end_ns = network.now_ns + ms * MS;
        network.Until([&] {
            Member *owner = FindOwner();
            const std::string value = std::to_string(network.now_ns);
            if (owner != nullptr && Write(*owner, SetWrite("latest", value)) == 0)
                latest = value;
            gap_ms = owner != nullptr ? 0 : gap_ms + 1;
            longest_ms = std::max(longest_ms, gap_ms);
            return network.now_ns >= end_ns;
        });
        return longest_ms;
    }

    /* Only these members have the table, with every write. */
    void ExpectCopiesOn(const std::string &letters)
    {
        ASSERT_NE(FindOwner(), nullptr);
        for (Member *member : all) {
            ASSERT_EQ(Stores(*member), letters.contains(member->name)) << member->name;
            if (!Stores(*member))
                continue;
            Converge(*FindOwner(), *member);
            EXPECT_EQ(Count(*member, 0, KEYS), KEYS);
            EXPECT_EQ(Get(*member, "latest"), latest);
        }
    }

    char error[SL_ERRBUF_SIZE] = "";
    std::string latest = "-";
};

/* The parameter is the new list, and the order in which the members that it concerns reload. */
class RegroupOrder : public Regroup,
                     public testing::WithParamInterface<std::tuple<const char *, const char *>>
{
};

TEST_P(RegroupOrder, SwapLosesNothingAndKeepsServing)
{
    const auto [letters, order] = GetParam();
    const std::string kept(letters, 2);
    for (const char letter : std::string(order)) {
        ASSERT_EQ(Set(*all[letter - 'a'], {Listing(letters)}), 0) << error;
        EXPECT_LE(Serve(1200), 20u) << letter;
    }
    EXPECT_LE(Serve(1500), 20u);
    for (Member *member : all)
        EXPECT_EQ(member->Report().retiring, 0u) << member->name;
    SetEverywhere({Listing(kept)});
    EXPECT_EQ(Serve(500), 0u);
    ExpectCopiesOn(kept);
}

INSTANTIATE_TEST_SUITE_P(StandbyOrOwner, RegroupOrder,
                         testing::Combine(testing::Values("dcE", "ecD"),
                                          testing::Values("abcde", "edcba", "dabec", "cedab",
                                                          "eabcd", "decba")));

TEST_F(Regroup, DroppingRunningCandidateIsRefusedWithMissingLine)
{
    for (Member *member : {&a, &d, &e}) {
        EXPECT_EQ(Set(*member, {Listing("dc")}), -EBUSY) << member->name;
        EXPECT_TRUE(std::string(error).contains("`retiring = e`")) << error;
    }
    EXPECT_EQ(Serve(500), 0u);
    ExpectCopiesOn("de");
}

TEST_F(Regroup, DeadCandidateIsReplacedWithoutRetiring)
{
    const uint64_t term = Term(d, 0);
    e.Kill();
    std::erase(all, &e);
    Serve(5000);
    SetEverywhere({Listing("dc")});
    EXPECT_EQ(Serve(2000), 0u);
    EXPECT_EQ(Term(d, 0), term);
    ExpectCopiesOn("dc");
    d.Kill();
    ASSERT_TRUE(network.Until([&] { return c.Serves(); }));
    EXPECT_EQ(Count(c, 0, KEYS), KEYS);
    EXPECT_EQ(AlarmText(c.node, "table-keys-lost"), "");
}

TEST_F(Regroup, RetiringOwnerServesUntilSuccessorIsReadyAndSaysWhy)
{
    ASSERT_EQ(Set(d, {Listing("cD")}, SL_SET_GROUPS_FORCE), 0);
    EXPECT_EQ(Serve(1000), 0u);
    EXPECT_EQ(AlarmText(d.node, "retirement-waiting"), "");
    EXPECT_EQ(Serve(29000), 0u);
    EXPECT_TRUE(d.Serves());
    EXPECT_EQ(d.Report().awaited, 1u);
    EXPECT_TRUE(AwaitAlarm(d, "retirement-waiting", "'c' is no standby"));
    SetEverywhere({Listing("cD")}, SL_SET_GROUPS_FORCE);
    EXPECT_LE(Serve(3000), 20u);
    EXPECT_EQ(d.Reason(), "retired");
    EXPECT_TRUE(AwaitNoAlarm(d, "retirement-waiting"));
    ExpectCopiesOn("c");
}

TEST_F(Regroup, RollbackMakesRetiredNodeCandidateAgain)
{
    SetEverywhere({Listing("ecD")});
    Serve(3000);
    ASSERT_FALSE(Stores(d));
    SetEverywhere({Listing("deC")});
    EXPECT_LE(Serve(3000), 20u);
    ExpectCopiesOn("de");
}

TEST_F(Regroup, RenamedGroupWithoutAddressHasOneWriter)
{
    sl_group_config group = a.group;
    memset(group.address4, 0, sizeof(group.address4));
    memset(group.address6, 0, sizeof(group.address6));
    SetEverywhere({group});
    Serve(1000);
    strcpy(group.name, "renamed");
    for (Member *member : {&e, &a, &b, &c, &d}) {
        ASSERT_EQ(Set(*member, {group}), 0) << error;
        EXPECT_LE(Serve(2000), 200u) << member->name;
    }
    ExpectCopiesOn("de");
}

TEST_F(Regroup, CopyThatOwnerDoesNotFeedIsNotVerified)
{
    ASSERT_EQ(Set(d, {Listing("d")}, SL_SET_GROUPS_FORCE), 0);
    Serve(3000);
    EXPECT_FALSE(IsVerified(e));
    d.Kill();
    EXPECT_TRUE(AwaitAlarm(e, "table-keys-lost", "without a verified copy"));
}

TEST_F(Regroup, HigherQuotaKeepsTermKeysAndSubscription)
{
    const uint64_t term = Term(d, 0);
    sl_group_config group = a.group;
    group.table_max_keys = 10000;
    ASSERT_EQ(Set(d, {group}), 0);
    Until([&] { return Status(d).max_keys == 10000; });
    Fill(d, KEYS, 2000);
    EXPECT_EQ(Write(d, SetWrite("one more", "1")), -EDQUOT) << "the standby has no space for it";
    ASSERT_EQ(Set(e, {group}), 0);
    EXPECT_EQ(Run(1000), 0u);
    Fill(d, 2000, 10000);
    Converge(d, e);
    EXPECT_EQ(Count(e, 0, 10000), 10000u);
    EXPECT_EQ(Term(d, 0), term);
    group.table_max_keys = 9999;
    EXPECT_EQ(Set(d, {group}), -EINVAL);
}

TEST_F(Regroup, OtherGroupsComeAndGoUnnoticed)
{
    IgnoreFences();
    const uint64_t term = Term(d, 0);
    SetEverywhere({a.group, WithTable("x"), WithTable("y")});
    ASSERT_TRUE(network.Until([&] { return Term(d, 1) != 0 && Term(d, 2) != 0; }));
    const uint64_t last_term = Term(d, 2);
    EXPECT_EQ(Set(d, {a.group, WithTable("y")}), -EINVAL) << "it must keep its index";
    SetEverywhere({a.group, Sized<sl_group_config>(), WithTable("y")});
    EXPECT_FALSE(
        network.Until([&] { return Term(d, 0) != term || Term(d, 2) != last_term; }, 2000));
    EXPECT_EQ(*sl_group_deadline(d.node, 1), 0u);
    EXPECT_FALSE(Stores(d, 1));
    EXPECT_EQ(AlarmText(d.node, "no-owner"), "");
}

TEST_F(Regroup, TableWithKeysGoesOnlyByForceAndEndsItsUsers)
{
    auto options = Sized<sl_subscription_options>();
    const sl_table_status status = Status(d);
    sl_subscription *subscription;
    sl_change change;
    options.table_id = status.id;
    ASSERT_EQ(sl_subscription_create(d.node, &options, &subscription), 0);
    EXPECT_EQ(Set(d, {}), -EBUSY);
    EXPECT_TRUE(d.Serves());
    ASSERT_EQ(Set(d, {}, SL_SET_GROUPS_FORCE), 0);
    EXPECT_FALSE(d.Serves());
    EXPECT_TRUE(network.Until(
        [&] { return sl_subscription_read_burst(subscription, &change, 1) == -ENOENT; }));
    EXPECT_EQ(sl_node_get(d.node, status.id, "k0", 2, nullptr, 0), -ENOENT);
    sl_write write = SetWrite("k0", "2");
    write.table_id = status.id;
    write.term = status.term;
    EXPECT_EQ(sl_node_write_burst(d.node, network.now_ns, &write, 1), -ESTALE);
    sl_subscription_destroy(subscription);
}

TEST_F(Regroup, NodeStoresThirtyTwoTablesAndRefusalNamesLimit)
{
    IgnoreFences();
    std::vector<sl_group_config> groups = {a.group};
    while (groups.size() < 32)
        groups.push_back(WithTable("t" + std::to_string(groups.size())));
    SetEverywhere(groups);
    for (uint32_t i = 0; i < groups.size(); i++) {
        ASSERT_TRUE(network.Until([&] { return Term(d, i) != 0; })) << i;
        EXPECT_EQ(Write(d, SetWrite("key", "1"), 0, i), 0);
    }
    groups.push_back(WithTable("one-more"));
    EXPECT_EQ(Set(d, groups), -EINVAL);
    EXPECT_TRUE(std::string(error).contains("32")) << error;
    EXPECT_FALSE(Stores(d, 32));
}

TEST_F(Regroup, NodeHas256Subscriptions)
{
    auto options = Sized<sl_subscription_options>();
    std::vector<sl_subscription *> subscriptions(256);
    sl_subscription *extra;
    options.table_id = Status(e).id;
    for (sl_subscription *&subscription : subscriptions)
        ASSERT_EQ(sl_subscription_create(e.node, &options, &subscription), 0);
    EXPECT_EQ(sl_subscription_create(e.node, &options, &extra), -EMFILE);
    Fill(d, KEYS, KEYS + 1);
    Converge(d, e);
    for (sl_subscription *subscription : subscriptions) {
        sl_change change = {};
        const std::string key = "k" + std::to_string(KEYS);
        for (unsigned i = 0;
             i < 10 * KEYS && std::string((const char *)change.key, change.key_bytes) != key; i++)
            ASSERT_GE(sl_subscription_read_burst(subscription, &change, 1), 0);
        EXPECT_EQ(std::string((const char *)change.key, change.key_bytes), key);
        sl_subscription_destroy(subscription);
    }
}

TEST_F(Regroup, VoterWithoutGroupSeesItsOwnerAndMovesIt)
{
    ASSERT_EQ(Set(a, {}), 0);
    std::map<uint64_t, uint64_t> terms;
    sl_candidacies_scan(
        a.node->engine, network.now_ns,
        [](void *context, const sl_candidacy *candidacy) {
            EXPECT_STREQ(candidacy->group, "vip");
            (*static_cast<decltype(terms) *>(context))[candidacy->member_id] = candidacy->term;
        },
        &terms);
    EXPECT_EQ(terms, (decltype(terms){{sl_node_member_id(a.node, "d"), Term(d, 0)},
                                      {sl_node_member_id(a.node, "e"), 0}}));
    const sl_owner_named_move move = {"vip", "e"};
    ASSERT_EQ(sl_ownership_move_by_name(a.node->engine, network.now_ns, &move, sizeof(move)), 0);
    EXPECT_LE(Until([&] { return e.Serves(); }), 20u);
}

} // namespace owner_test
