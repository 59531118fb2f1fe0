// SPDX-License-Identifier: BSD-3-Clause
// The health summary returned by the "problems" request.
#include "tests/unit/control/control_fixture.h"

namespace
{

using namespace control_test;
using Texts = std::vector<std::string>;

class ClusterProblems : public Control
{
  protected:
    void SetUp() override
    {
        Control::SetUp();
        add("me", SL_STATUS_ALIVE);
    }

    struct sl_member_info &add(const std::string &name, uint8_t status, const char *zone = "east")
    {
        fake_.add_member(name.c_str(), SL_ALIVE);
        fake_.members.back().status = status;
        strcpy(fake_.members.back().zone, zone);
        return fake_.members.back();
    }

    void add_alarm(const char *kind, const char *subject = "")
    {
        struct sl_alarm t = {};
        strcpy(t.kind, kind);
        strcpy(t.text, kind);
        strcpy(t.subject, subject);
        fake_.alarms.push_back(t);
    }

    // Names are in angle brackets, commands in square ones.
    static std::string flatten_text(const json_t *object, const char *field)
    {
        std::string text;
        for (size_t i = 0; const json_t *part = json_array_get(json_object_get(object, field), i);
             i++)
            text += json_is_string(part) ? json_string_value(part)
                    : sl_json_has_field(part, "code")
                        ? std::string("[") + sl_json_get_text(part, "code") + "]"
                        : std::string("<") + sl_json_get_text(part, "name") + ">";
        return text;
    }

    // Returns the level and the title, and keeps the problems' texts and advice.
    std::string fetch_summary()
    {
        const int fd = connect_client();
        send_request(fd, "problems");
        const Reply a = read_reply(fd);
        texts_ = advice_ = {};
        for (size_t i = 0;
             const json_t *one = json_array_get(json_object_get(a.json.get(), "problems"), i);
             i++) {
            texts_.push_back(flatten_text(one, "text"));
            advice_.push_back(flatten_text(one, "advice"));
        }
        return a.text("level") + ": " + flatten_text(a.json.get(), "title");
    }

    Texts texts_, advice_;
};

TEST_F(ClusterProblems, UnhealthyMembersAreWarningThatNamesEachCheckOnce)
{
    strcpy(add("a", SL_STATUS_UNHEALTHY).failed_checks, "web2,web");
    strcpy(add("b", SL_STATUS_UNHEALTHY).failed_checks, "web2,web");
    EXPECT_EQ(fetch_summary(), "warn: <a> and <b> fail health checks.");
    EXPECT_EQ(texts_, Texts{"<a> and <b> fail health checks: <web2,web>"});
}

TEST_F(ClusterProblems, NoneAreListedIfAllMembersAreAliveOrLeft)
{
    add("gone", SL_STATUS_LEFT);
    EXPECT_EQ(fetch_summary(), "good: The only member is alive.");
    for (int i = 0; i < 1004; i++)
        add("n", SL_STATUS_ALIVE);
    EXPECT_EQ(fetch_summary(), "good: All 1,005 members are alive.");
    EXPECT_EQ(texts_, Texts{});
}

TEST_F(ClusterProblems, StalledNodeDoesNotCallMembersAlive)
{
    add_alarm("engine-stalled");
    EXPECT_EQ(fetch_summary(), "bad: <me> has stalled: what it shows is out of date.");
}

TEST_F(ClusterProblems, AreSortedBySeverity)
{
    add("c", SL_STATUS_SUSPECT);
    EXPECT_EQ(fetch_summary(), "warn: <c> is not responding.");
    add("a", SL_STATUS_UNREACHABLE, "far");
    add("b", SL_STATUS_DEAD);
    add_alarm("seed-unreachable");
    add_alarm("zone-unreachable", "far");
    EXPECT_EQ(fetch_summary(), "bad: Zone <far> is unreachable. <b> is dead.");
    EXPECT_EQ(texts_, (Texts{"zone-unreachable", "<b> is dead, in zone <east>, at 10.0.0.4:7947",
                             "seed-unreachable", "<c> is not responding"}));
    add_alarm("no-owner", "vip");
    EXPECT_EQ(fetch_summary(),
              "bad: Group <vip> has no owner. Zone <far> is unreachable. <b> is dead.");
    EXPECT_EQ(texts_.front(), "no-owner");
    EXPECT_EQ(texts_.size(), 5u);
}

TEST_F(ClusterProblems, IsolationIsListedFirst)
{
    add_alarm("bandwidth-limited");
    EXPECT_EQ(fetch_summary(), "warn: <me> has 1 alarm.");
    add("b", SL_STATUS_DEAD);
    add("c", SL_STATUS_ALIVE);
    add("d", SL_STATUS_ALIVE);
    add_alarm("isolated");
    add_alarm("seed-unreachable");
    EXPECT_EQ(fetch_summary(), "bad: <me> is isolated: no other member responds to it.");
    ASSERT_EQ(texts_.size(), 4u);
    EXPECT_EQ(texts_, (Texts{"isolated", texts_[1], "seed-unreachable", "bandwidth-limited"}));
}

TEST_F(ClusterProblems, SoleSurvivorReportsDeathsInsteadOfIsolation)
{
    add("b", SL_STATUS_DEAD);
    add_alarm("isolated");
    EXPECT_EQ(fetch_summary(), "bad: <b> is dead.");
    ASSERT_EQ(texts_.size(), 2u);
    EXPECT_EQ(texts_[1], "isolated");
    add("c", SL_STATUS_SUSPECT);
    EXPECT_EQ(fetch_summary(), "bad: <b> is dead.") << "one silent member proves nothing";
    add("d", SL_STATUS_MAINTENANCE);
    EXPECT_EQ(fetch_summary(), "bad: <b> is dead.");
}

TEST_F(ClusterProblems, LiveMemberThatReceivesNoTrafficIsListed)
{
    struct sl_member_info &c = add("c", SL_STATUS_UNREACHABLE);
    EXPECT_EQ(fetch_summary(), "warn: <c> is unreachable from this node.");
    for (uint8_t status : {SL_STATUS_PENDING, SL_STATUS_MAINTENANCE, SL_STATUS_DRAINING}) {
        c.status = status;
        EXPECT_EQ(fetch_summary(), "good: 1 of 2 members are up: <c> receives no traffic.");
        EXPECT_EQ(texts_,
                  Texts{std::string("<c> receives no traffic: ") + sl_member_status_name(status)});
        EXPECT_EQ(advice_, Texts{""});
    }
}

TEST_F(ClusterProblems, SummaryNamesUpToThreeDeadMembersThenShowsOnlyCount)
{
    for (const char *name : {"c", "a", "b"})
        add(name, SL_STATUS_DEAD);
    EXPECT_EQ(fetch_summary(), "bad: <a>, <b> and <c> are dead.");
    EXPECT_NE(advice_.at(0).find("[starling remove a b c]"), std::string::npos);
    add("d", SL_STATUS_DEAD);
    EXPECT_EQ(fetch_summary(), "bad: 4 members are dead.");
    EXPECT_NE(advice_.at(0).find("common cause"), std::string::npos);
}

TEST_F(ClusterProblems, DeathsInManyZonesAreSummarized)
{
    for (int i = 0; i < 400; i++)
        add("n", SL_STATUS_DEAD, std::to_string(i % 100).c_str());
    EXPECT_EQ(fetch_summary(), "bad: 400 members are dead.");
    ASSERT_EQ(texts_.size(), 7u);
    EXPECT_EQ(texts_[0], "4 members are dead, in zone <0>");
    EXPECT_EQ(texts_[6], "376 members are dead, in other zones");
}

TEST_F(ClusterProblems, ShellUnsafeNameIsOmittedFromAdvice)
{
    struct sl_member_info &dead = add("", SL_STATUS_DEAD);
    for (const char *name : {"$(reboot)", "--socket", "a b"}) {
        strcpy(dead.name, name);
        fetch_summary();
        EXPECT_NE(advice_.at(0).find("[starling remove NAME]"), std::string::npos) << name;
    }
}

TEST_F(ClusterProblems, FailedPathIsListedUnlessItsWholePlaneIsDown)
{
    add("b", SL_STATUS_ALIVE).paths[1] = SL_PATH_DOWN;
    EXPECT_EQ(fetch_summary(), "warn: All 2 members are alive.");
    EXPECT_EQ(texts_, Texts{"<b> is not responding in plane b"});
    add_alarm("plane-down", "b");
    fetch_summary();
    EXPECT_EQ(texts_, Texts{"plane-down"});
}

} // namespace
