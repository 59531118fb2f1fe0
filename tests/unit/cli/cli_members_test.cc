// SPDX-License-Identifier: BSD-3-Clause
// `starling members`.
#include <pty.h>

#include <algorithm>

#include "tests/unit/cli/cli_fixture.h"

namespace
{

using namespace cli_test;

TEST_F(Cli, MembersPrintsJson)
{
    fake_.add_member("zoe", SL_ALIVE, 0xff);
    fake_.add_member("amy", SL_SUSPECT);
    serve();
    ASSERT_EQ(run({"members", "--json"}), 0) << err_;
    Json reply = parse(out_);
    EXPECT_EQ(json_integer_value(json_object_get(reply.get(), "schema")), 1);
    json_t *all = json_object_get(reply.get(), "members");
    ASSERT_EQ(json_array_size(all), 2u);
    json_t *amy = json_array_get(all, 0), *zoe = json_array_get(all, 1);
    EXPECT_EQ(text_of(amy, "name"), "amy");
    EXPECT_EQ(text_of(amy, "status"), "suspect");
    EXPECT_EQ(text_of(amy, "zone"), "west");
    EXPECT_EQ(text_of(zoe, "id"), "00000000000000ff");
    EXPECT_EQ(text_of(zoe, "incarnation"), "1700000000.2");
    EXPECT_EQ(json_integer_value(json_object_get(zoe, "generation")), 1700000000);
    EXPECT_EQ(json_integer_value(json_object_get(zoe, "refutations")), 2);
    EXPECT_EQ(text_of(zoe, "address"), "10.0.0.1:7947");
    EXPECT_EQ(text_of(zoe, "tags_text"), "role=zoe");
    EXPECT_EQ(text_of(json_object_get(zoe, "tags"), "role"), "zoe");
    EXPECT_TRUE(json_is_null(json_object_get(zoe, "accuser_name")));
    EXPECT_TRUE(json_is_true(json_object_get(zoe, "self")));
}

TEST_F(Cli, MembersPrintsPlainTableSortedByName)
{
    fake_.add_member("zoe", SL_ALIVE);
    fake_.add_member("amy", SL_DEAD);
    serve();
    ASSERT_EQ(run({"members"}), 0) << err_;
    EXPECT_EQ(out_, "NAME   STATUS  ADDRESS        ZONE\n"
                    "amy    dead    10.0.0.2:7947  west\n"
                    "zoe *  alive   10.0.0.1:7947  east\n");
}

TEST_F(Cli, MembersWarnsUntilNodeHasJoined)
{
    fake_.add_member("zoe", SL_ALIVE);
    for (auto phase : {SL_PHASE_STANDALONE, SL_PHASE_JOINING, SL_PHASE_MEMBER}) {
        server_.reset();
        fake_.phase = phase;
        serve();
        EXPECT_EQ(run({"members"}), 0);
        EXPECT_EQ(err_.find("has not joined") != std::string::npos, phase != SL_PHASE_MEMBER)
            << err_;
    }
}

TEST_F(Cli, VerboseMembersShowsIncarnations)
{
    fake_.add_member("zoe", SL_ALIVE);
    serve();
    ASSERT_EQ(run({"members", "--verbose"}), 0) << err_;
    EXPECT_EQ(out_, "NAME   STATUS  INCARNATION   ADDRESS        ZONE\n"
                    "zoe *  alive   1700000000.2  10.0.0.1:7947  east\n");
}

TEST_F(Cli, UnmeasuredRttIsUnknownAndSortsLast)
{
    for (const char *name : {"amy", "bob", "zoe"})
        fake_.add_member(name, SL_ALIVE);
    fake_.members[1].rtt_ns = 30000000;
    fake_.members[2].rtt_ns = 1250000;
    serve();
    ASSERT_EQ(run({"members", "--sort", "rtt", "--names"}), 0) << err_;
    EXPECT_EQ(out_, "zoe\nbob\namy\n");
    ASSERT_EQ(run({"rtt", "zoe"}), 0) << err_;
    EXPECT_EQ(out_, "1.25 ms\n");
    ASSERT_EQ(run({"rtt", "amy"}), 0) << err_;
    EXPECT_EQ(out_, "unknown\n");
    EXPECT_EQ(run({"rtt", "z*"}), 1);
}

TEST_F(Cli, MembersWithNamesOptionOmitsUnprintableNames)
{
    fake_.add_member("zoe", SL_ALIVE);
    fake_.add_member("a b", SL_DEAD);
    fake_.add_member("b\033[2J", SL_DEAD);
    serve();
    ASSERT_EQ(run({"members", "--names"}), 0) << err_;
    EXPECT_EQ(out_, "a b\nzoe\n");
}

TEST_F(Cli, MembersHidesRemovedUnlessRequested)
{
    fake_.add_member("zoe", SL_ALIVE);
    fake_.add_member("amy", SL_LEFT);
    fake_.add_member("bob", SL_LEFT);
    fake_.members[2].status = SL_STATUS_REMOVED;
    fake_.members[2].accuser_id = 1;
    snprintf(fake_.members[2].accuser, sizeof(fake_.members[2].accuser), "zoe");
    serve();
    ASSERT_EQ(run({"members"}), 0) << err_;
    EXPECT_EQ(out_, "NAME   STATUS  ADDRESS        ZONE\n"
                    "amy    left    10.0.0.2:7947  west\n"
                    "zoe *  alive   10.0.0.1:7947  east\n");
    ASSERT_EQ(run({"members", "--json"}), 0) << err_;
    EXPECT_EQ(json_array_size(json_object_get(parse(out_).get(), "members")), 2u);
    ASSERT_EQ(run({"members", "--status", "removed"}), 0) << err_;
    EXPECT_EQ(out_, "NAME  STATUS   ADDRESS        ZONE  ACCUSED BY\n"
                    "bob   removed  10.0.0.3:7947  east  zoe\n");
    ASSERT_EQ(run({"members", "--status", "left", "--json"}), 0) << err_;
    EXPECT_EQ(json_array_size(json_object_get(parse(out_).get(), "members")), 1u);
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    Json info = parse(out_);
    json_t *counts = json_object_get(info.get(), "members");
    EXPECT_EQ(json_integer_value(json_object_get(counts, "left")), 1);
    EXPECT_EQ(json_integer_value(json_object_get(counts, "removed")), 1);
}

// Output for a terminal of 40 columns.
std::string run_members_on_terminal(const std::string &path, bool no_color)
{
    struct winsize size = {24, 40, 0, 0};
    int terminal = -1;
    pid_t child = forkpty(&terminal, nullptr, nullptr, &size);
    if (child == 0) {
        if (no_color)
            setenv("NO_COLOR", "1", 1);
        else
            unsetenv("NO_COLOR");
        execl(SL_CLI_PROGRAM, SL_CLI_PROGRAM, "--socket", path.c_str(), "members", nullptr);
        _exit(99);
    }
    std::string shown = drain(terminal);
    waitpid(child, nullptr, 0);
    return shown;
}

TEST_F(Cli, TableFitsTheTerminalAndIsColored)
{
    fake_.add_member("a-name-that-is-far-too-long-for-forty-columns", SL_DEAD);
    serve();
    std::string plain = run_members_on_terminal(path_, true),
                colored = run_members_on_terminal(path_, false);
    EXPECT_EQ(plain.find('\033'), std::string::npos);
    const std::string ellipsis = "\xe2\x80\xa6"; // three bytes in one column
    EXPECT_NE(plain.find(ellipsis), std::string::npos) << plain;
    size_t longest = 0;
    std::istringstream lines(plain);
    for (std::string line; std::getline(lines, line);) {
        for (size_t at; (at = line.find(ellipsis)) != std::string::npos;)
            line.replace(at, ellipsis.size(), "~");
        longest = std::max(longest, line.size() - 1); // the terminal's \r
    }
    EXPECT_EQ(longest, 40u) << plain;
    // Whether the color includes the padding is up to libsmartcols.
    colored.erase(std::remove(colored.begin(), colored.end(), ' '), colored.end());
    EXPECT_NE(colored.find("\033[31mdead\033[0m"), std::string::npos) << colored;
}

TEST_F(Cli, MembersCanBeFiltered)
{
    fake_.add_member("edge-1", SL_ALIVE);
    fake_.add_member("edge-2", SL_DEAD);
    fake_.add_member("core-1", SL_ALIVE);
    serve();
    ASSERT_EQ(run({"members", "--json", "--status", "alive", "--name", "edge-*", "--zone", "east"}),
              0);
    Json reply = parse(out_);
    json_t *all = json_object_get(reply.get(), "members");
    ASSERT_EQ(json_array_size(all), 1u);
    EXPECT_EQ(text_of(json_array_get(all, 0), "name"), "edge-1");
    EXPECT_EQ(run({"members", "--status", "undead"}), 2);
    expect_one_line_of_error();
}

TEST_F(Cli, MembersCanBeFilteredByTags)
{
    fake_.add_member("a", SL_ALIVE);
    fake_.add_member("b", SL_ALIVE);
    fake_.add_member("c", SL_ALIVE);
    snprintf(fake_.members[0].tags, SL_TAGS_BYTES_MAX, "role=edge\nrack=12");
    snprintf(fake_.members[1].tags, SL_TAGS_BYTES_MAX, "role=core\nrack=7\nspare=");
    snprintf(fake_.members[2].tags, SL_TAGS_BYTES_MAX, "xrole=edge\nrol=edge");
    serve();
    const std::vector<std::pair<std::vector<std::string>, std::string>> cases = {
        {{"--tag", "role"}, "a b "},     {{"--tag", "role=edge"}, "a "},
        {{"--tag", "role=*e*"}, "a b "}, {{"--tag", "role=*e*", "--tag", "rack=7"}, "b "},
        {{"--tag", "spare"}, "b "},      {{"--tag", "role=edg"}, ""},
    };
    for (const auto &[options, expected] : cases) {
        std::vector<std::string> arguments = {"members", "--json"};
        arguments.insert(arguments.end(), options.begin(), options.end());
        ASSERT_EQ(run(arguments), 0) << err_;
        Json reply = parse(out_);
        std::string names;
        size_t i;
        json_t *one;
        json_array_foreach(json_object_get(reply.get(), "members"), i, one) names +=
            text_of(one, "name") + " ";
        EXPECT_EQ(names, expected) << options.back();
    }
}

TEST_F(Cli, MembersTagFilterMatchesTruncatedTags)
{
    for (const char *name : {"a", "b", "c", "d"}) {
        fake_.add_member(name, SL_ALIVE, FakeKv::owner_id(name));
        fake_.members.back().tags_truncated = strcmp(name, "d") != 0;
        snprintf(fake_.members.back().tags, SL_TAGS_BYTES_MAX, "note=long");
    }
    fake_.kv.change(FakeKv::item("a", "tag/role", "cache"));
    fake_.kv.change(FakeKv::item("b", "tag/role", "edge"));
    fake_.kv.change(FakeKv::item("c", "tag/roles", "cache"));
    serve();
    for (const auto &[tag, expected] : std::vector<std::pair<std::string, std::string>>{
             {"role=cache", "a\n"}, {"role", "a\nb\n"}, {"note=l*", "a\nb\nc\nd\n"}, {"rol", ""}}) {
        ASSERT_EQ(run({"members", "--names", "--tag", tag}), 0) << err_;
        EXPECT_EQ(out_, expected) << tag;
    }
}

TEST_F(Cli, MembersCanBeSorted)
{
    fake_.add_member("b", SL_DEAD);
    fake_.add_member("c", SL_ALIVE);
    fake_.add_member("a", SL_SUSPECT);
    const uint8_t addresses[3][4] = {{10, 0, 0, 9}, {9, 0, 0, 1}, {10, 0, 0, 10}};
    for (size_t i = 0; i < 3; i++)
        fake_.members[i].v4 = sl_endpoint_v4(addresses[i], 7947);
    fake_.members[0].word = sl_word(1700000009, 0, SL_DEAD);
    serve();
    for (const auto &[order, expected] :
         std::vector<std::pair<std::string, std::string>>{{"name", "a b c "},
                                                          {"status", "c a b "},
                                                          {"zone", "a b c "},
                                                          {"address", "c b a "},
                                                          {"incarnation", "a c b "}}) {
        ASSERT_EQ(run({"members", "--json", "--sort", order}), 0) << err_;
        Json reply = parse(out_);
        std::string names;
        size_t i;
        json_t *one;
        json_array_foreach(json_object_get(reply.get(), "members"), i, one) names +=
            text_of(one, "name") + " ";
        EXPECT_EQ(names, expected) << order;
    }
    EXPECT_EQ(run({"members", "--sort", "age"}), 2);
    expect_one_line_of_error();
}

TEST_F(Cli, MembersShowsTagAndAccuserColumns)
{
    fake_.add_member("me", SL_ALIVE);
    fake_.add_member("victim", SL_SUSPECT);
    snprintf(fake_.members[1].tags, SL_TAGS_BYTES_MAX, "role=edge\nrack=12");
    fake_.members[1].tags_truncated = true;
    fake_.members[1].accuser_id = 0x1000;
    snprintf(fake_.members[1].accuser, SL_NAME_BYTES_MAX, "me");
    serve();
    ASSERT_EQ(run({"members", "--tags"}), 0);
    EXPECT_EQ(out_, "NAME    STATUS   ADDRESS        ZONE  ACCUSED BY  TAGS\n"
                    "me *    alive    10.0.0.1:7947  east              role=me\n"
                    "victim  suspect  10.0.0.2:7947  west  me          "
                    "role=edge,rack=12,...\n");
}

TEST_F(Cli, MembersListsAllPages)
{
    for (int i = 0; i < 1000; i++)
        fake_.add_member(("m" + std::to_string(i)).c_str(), SL_ALIVE);
    serve();
    ASSERT_EQ(run({"members", "--json"}), 0) << err_;
    EXPECT_EQ(json_array_size(json_object_get(parse(out_).get(), "members")), 1000u);
}

TEST_F(Cli, MembersPrintsEmptyJsonArray)
{
    serve();
    ASSERT_EQ(run({"--json", "members"}), 0);
    EXPECT_NE(out_.find(", \"members\": []}\n"), std::string::npos) << out_;
    EXPECT_EQ(json_integer_value(json_object_get(parse(out_).get(), "sequence")), 41);
}

TEST_F(Cli, HostileNamesAreEscapedInTableAndJson)
{
    fake_.add_member("a\033[2Jb\xff\\", SL_ALIVE);
    serve();
    ASSERT_EQ(run({"members"}), 0);
    EXPECT_EQ(out_.find('\033'), std::string::npos);
    EXPECT_NE(out_.find("a\\u001b[2Jb\xef\xbf\xbd\\\\ *"), std::string::npos) << out_;
    ASSERT_EQ(run({"members", "--json"}), 0);
    Json reply = parse(out_);
    EXPECT_EQ(text_of(json_array_get(json_object_get(reply.get(), "members"), 0), "name"),
              "a\033[2Jb\xef\xbf\xbd\\");
}

TEST_F(Cli, Utf8BoundaryCharactersAreNotEscaped)
{
    // U+00A1, U+0800 and U+10000: the first visible characters of two, three and four bytes.
    for (const char *name : {"\xc2\xa1", "\xe0\xa0\x80", "\xf0\x90\x80\x80"})
        fake_.add_member(name, SL_ALIVE);
    serve();
    ASSERT_EQ(run({"members"}), 0);
    EXPECT_EQ(out_.find("\\u"), std::string::npos) << out_;
    EXPECT_EQ(out_.find("\\x"), std::string::npos) << out_;
    for (const char *name : {"\xc2\xa1", "\xe0\xa0\x80", "\xf0\x90\x80\x80"})
        EXPECT_NE(out_.find(name), std::string::npos) << out_;
}

/* Covers control, bidirectional, zero-width, and tag characters. */
TEST_F(Cli, NoUnsafeCharacterReachesTheTerminalOrJsonUnescaped)
{
    const std::vector<std::pair<std::string, std::string>> unsafe = {
        {"\xc2\x9b", "\\u009b"},
        {"\xe2\x80\xae", "\\u202e"},
        {"\xe2\x80\x8b", "\\u200b"},
        {"\xe2\x81\xa6", "\\u2066"},
        {"\xef\xbb\xbf", "\\ufeff"},
        {"\xc2\xad", "\\u00ad"},
        {"\xf3\xa0\x81\x81", "\\U000e0041"},
        {"\x7f", "\\u007f"},
    };
    for (const auto &one : unsafe)
        fake_.add_member(("x" + one.first).c_str(), SL_ALIVE);
    serve();
    ASSERT_EQ(run({"members"}), 0);
    std::string table = out_;
    ASSERT_EQ(run({"members", "--json"}), 0);
    Json all = parse(out_);
    std::vector<std::string> names;
    for (size_t i = 0; i < unsafe.size(); i++)
        names.push_back(text_of(json_array_get(json_object_get(all.get(), "members"), i), "name"));
    for (const auto &[raw, escaped] : unsafe) {
        EXPECT_EQ(table.find(raw), std::string::npos) << escaped;
        EXPECT_NE(table.find("x" + escaped), std::string::npos) << escaped << table;
        EXPECT_EQ(out_.find(raw), std::string::npos) << escaped;
        EXPECT_NE(std::find(names.begin(), names.end(), "x" + raw), names.end()) << escaped;
    }
}

TEST_F(Cli, WideCharactersTakeTwoColumns)
{
    fake_.add_member("\xe6\x9d\xb1\xe4\xba\xac", SL_ALIVE); // two wide ones
    fake_.add_member("abcd", SL_ALIVE);
    fake_.add_member("zu\xcc\x88rich", SL_ALIVE); // A combining accent.
    serve();
    ASSERT_EQ(run({"members"}), 0);
    EXPECT_EQ(out_, "NAME    STATUS  ADDRESS        ZONE\n"
                    "abcd    alive   10.0.0.2:7947  west\n"
                    "zu\xcc\x88rich  alive   10.0.0.3:7947  east\n"
                    "\xe6\x9d\xb1\xe4\xba\xac *  alive   10.0.0.1:7947  east\n");
}

TEST_F(Cli, MembersUpListsOnlyAliveAndSuspect)
{
    const std::vector<std::pair<const char *, uint8_t>> all = {{"well", SL_STATUS_ALIVE},
                                                               {"slow", SL_STATUS_SUSPECT},
                                                               {"far", SL_STATUS_UNREACHABLE},
                                                               {"new", SL_STATUS_PENDING},
                                                               {"worked-on", SL_STATUS_MAINTENANCE},
                                                               {"busy", SL_STATUS_DRAINING},
                                                               {"gone", SL_STATUS_DEAD}};
    for (const auto &[name, status] : all) {
        fake_.add_member(name, SL_ALIVE);
        fake_.members.back().status = status;
    }
    serve();
    ASSERT_EQ(run({"members", "--up", "--names"}), 0) << err_;
    EXPECT_EQ(out_, "slow\nwell\n");
    for (const auto &[name, status] : all) {
        ASSERT_EQ(run({"members", "--names", "--status", sl_member_status_name(status)}), 0);
        EXPECT_EQ(out_, std::string(name) + "\n");
    }
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_NE(out_.find("members      1 alive, 1 suspect, 1 dead, 1 unreachable, 1 pending, "
                        "1 maintenance, 1 draining; limit"),
              std::string::npos)
        << out_;
}

TEST_F(Cli, MembersShowsVersionColumnIfVersionsDiffer)
{
    for (const char *name : {"new", "old", "older"}) {
        fake_.add_member(name, SL_ALIVE);
        strcpy(fake_.members.back().version, name[0] == 'n' ? "2.0.13" : "1.0.13");
    }
    serve();
    ASSERT_EQ(run({"members"}), 0) << err_;
    for (const char *text : {"VERSION", "2.0.13", "1.0.13"})
        EXPECT_NE(out_.find(text), std::string::npos) << out_;
    ASSERT_EQ(run({"members", "--name", "old*"}), 0) << err_;
    EXPECT_EQ(out_.find("VERSION"), std::string::npos) << out_;
}

TEST_F(Cli, MembersUpFailsWhileJoining)
{
    fake_.add_member("well", SL_ALIVE);
    fake_.phase = SL_PHASE_JOINING;
    serve();
    EXPECT_EQ(run({"members", "--up"}), 1);
    expect_one_line_of_error();
    EXPECT_EQ(run({"members", "--names"}), 0);
    EXPECT_EQ(out_, "well\n");
}

TEST_F(Cli, MembersFallbackOptionListsUnhealthyMembersOnlyIfNoMatchingMemberIsUp)
{
    fake_.add_member("web1", SL_ALIVE);
    fake_.members.back().status = SL_STATUS_UNHEALTHY;
    fake_.add_member("web2", SL_ALIVE);
    fake_.members.back().status = SL_STATUS_DRAINING;
    fake_.add_member("proxy", SL_ALIVE);
    serve();
    ASSERT_EQ(run({"members", "--up", "--fallback", "--names", "--name", "web*"}), 0) << err_;
    EXPECT_EQ(out_, "web1\n");
    ASSERT_EQ(run({"members", "--up", "--names", "--name", "web*"}), 0) << err_;
    EXPECT_EQ(out_, "");
    ASSERT_EQ(run({"members", "--up", "--fallback", "--json"}), 0) << err_;
    EXPECT_NE(out_.find("proxy"), std::string::npos);
    EXPECT_EQ(out_.find("web"), std::string::npos);
}

TEST_F(Cli, MembersReportsUnreachableStatus)
{
    fake_.add_member("far", SL_ALIVE);
    fake_.members.back().status = SL_STATUS_UNREACHABLE;
    fake_.add_member("near", SL_ALIVE);
    serve();
    ASSERT_EQ(run({"members", "--json", "--status", "unreachable"}), 0) << err_;
    Json reply = parse(out_);
    json_t *members = json_object_get(reply.get(), "members");
    ASSERT_EQ(json_array_size(members), 1u);
    EXPECT_EQ(text_of(json_array_get(members, 0), "name"), "far");
    EXPECT_EQ(text_of(json_array_get(members, 0), "status"), "unreachable");
}

} // namespace
