// SPDX-License-Identifier: BSD-3-Clause
// `starling keygen` and `starling keyring`.
#include <sys/stat.h>

#include <cerrno>

#include "tests/unit/cli_fixture.h"

namespace
{

using namespace cli_test;

class CliKeys : public Cli
{
  protected:
    void SetUp() override
    {
        Cli::SetUp();
        for (const char *name : {"me", "east", "west"})
            fake_.add_member(name, SL_ALIVE);
        fake_.keys.count = 2;
        fake_.keys.member_count = 3;
        fake_.keys.keys[0] = {0x52e2, true, 0, 3, "AES-128-GCM", "nettle"};
        fake_.keys.keys[1] = {0x00a1, false, 0, 1, "AES-256-GCM", "nettle"};
        serve();
    }
    // A new key file; returns the key's number.
    std::string generate(const std::string &path)
    {
        EXPECT_EQ(run({"keygen", path, "--json"}), 0) << err_;
        return text_of(parse(out_).get(), "key");
    }
    void rotation(std::initializer_list<std::pair<const char *, enum sl_status>> behind)
    {
        fake_.keys.target = 0x00a1;
        for (const auto &[name, status] : behind) {
            struct sl_node_key_behind *b = &fake_.keys.behind[fake_.keys.behind_count++];
            snprintf(b->name, sizeof(b->name), "%s", name);
            b->status = status;
        }
    }
};

TEST_F(CliKeys, ListSaysWhatIsInUseAndHowManyMembersHaveIt)
{
    ASSERT_EQ(run({"keyring"}), 0) << err_;
    EXPECT_EQ(out_, "KEY   USED  MEMBERS  SUITE        LIBRARY\n"
                    "52e2  yes    3 of 3  AES-128-GCM  nettle\n"
                    "00a1         1 of 3  AES-256-GCM  nettle\n");
    ASSERT_EQ(run({"keyring", "list", "--json"}), 0) << err_;
    Json keys = parse(out_);
    json_t *second = json_array_get(json_object_get(keys.get(), "keys"), 1);
    EXPECT_EQ(text_of(second, "id"), "00a1");
    EXPECT_EQ(json_integer_value(json_object_get(second, "members")), 1);
    EXPECT_TRUE(json_is_false(json_object_get(second, "used")));
    EXPECT_TRUE(json_is_null(json_object_get(keys.get(), "rotation")));
}

TEST_F(CliKeys, ListSaysWhomARotationWaitsForAndWhatToDo)
{
    rotation({{"east", SL_ALIVE}, {"west", SL_DEAD}});
    ASSERT_EQ(run({"keyring"}), 0) << err_;
    EXPECT_NE(out_.find("waits for 2 of 3 members: east (alive), west (dead).\n"),
              std::string::npos)
        << out_;
    EXPECT_NE(out_.find("starling remove"), std::string::npos) << out_;
    ASSERT_EQ(run({"keyring", "--json"}), 0) << err_;
    Json keys = parse(out_);
    json_t *way = json_object_get(keys.get(), "rotation");
    EXPECT_EQ(text_of(way, "to"), "00a1");
    EXPECT_EQ(json_integer_value(json_object_get(way, "waits_for")), 2);
    EXPECT_EQ(text_of(json_array_get(json_object_get(way, "first"), 1), "name"), "west");
}

TEST_F(CliKeys, ListAdvisesNothingWhileAllLive)
{
    rotation({{"east", SL_ALIVE}});
    ASSERT_EQ(run({"keyring"}), 0) << err_;
    EXPECT_EQ(out_.find("starling remove"), std::string::npos) << out_;
}

TEST_F(CliKeys, InstallSendsTheKeysOfAFile)
{
    std::string path = dir_.file("keys"), id = generate(path);
    ASSERT_EQ(run({"keyring", "install", path}), 0) << err_;
    EXPECT_EQ(out_, "The node accepts frames under key " + id + ".\n");
    ASSERT_EQ(fake_.key_changes.size(), 1u);
    EXPECT_EQ(fake_.key_changes[0].rfind("install 1 ", 0), 0u) << fake_.key_changes[0];
}

TEST_F(CliKeys, InstallRefusesAFileThatOthersMayRead)
{
    std::string path = dir_.file("keys");
    generate(path);
    ASSERT_EQ(chmod(path.c_str(), 0644), 0);
    EXPECT_EQ(run({"keyring", "install", path}), 1);
    expect_one_line_of_error();
    EXPECT_NE(err_.find("chmod 600"), std::string::npos) << err_;
    EXPECT_TRUE(fake_.key_changes.empty());
}

TEST_F(CliKeys, UseAndRetireNameAKey)
{
    ASSERT_EQ(run({"keyring", "use", "00a1"}), 0) << err_;
    ASSERT_EQ(run({"keyring", "retire", "52e2", "--json"}), 0) << err_;
    EXPECT_EQ(text_of(parse(out_).get(), "retired"), "52e2");
    ASSERT_EQ(run({"keyring", "rotate"}), 0) << err_;
    EXPECT_EQ(fake_.key_changes, (std::vector<std::string>{"use 161", "retire 21218", "rotate"}));
    for (const char *wrong : {"", "52e", "052e2", "0x52", "+52e", "0000", "52eg"}) {
        EXPECT_EQ(run({"keyring", "use", wrong}), 2) << wrong;
        expect_one_line_of_error();
    }
}

TEST_F(CliKeys, RotateFirstNamesThoseThatAreAway)
{
    fake_.add_member("north", SL_LEFT);
    fake_.add_member("south", SL_DEAD);
    ASSERT_EQ(run({"keyring", "rotate"}), 0) << err_;
    EXPECT_EQ(out_.rfind("north left: each gets the new key when it returns, for 30 days.\n"
                         "south dead: the change waits; start each again, or run `starling remove "
                         "NAME`.\n",
                         0),
              0u)
        << out_;
}

TEST_F(CliKeys, SaysWhatToDoIfTheNodeRefuses)
{
    const std::pair<int, const char *> refusals[] = {
        {ENOKEY, "security.mode = sealed"},
        {ENOENT, "`starling keyring` lists"},
        {EBUSY, "`starling keyring use ID`"},
        {EEXIST, "`starling keygen`"},
        {ENOBUFS, "`starling keyring retire"},
        {ENOPKG, "--suite"},
        {EINPROGRESS, "`starling keyring` shows"},
        {EOPNOTSUPP, "protocol.max_keys"},
        {ENOTCONN, "`starling info`"},
    };
    for (const auto &[error, advice] : refusals) {
        fake_.key_status = -error;
        EXPECT_EQ(run({"keyring", "rotate"}), 1);
        expect_one_line_of_error();
        EXPECT_NE(err_.find(advice), std::string::npos) << err_;
    }
}

TEST_F(CliKeys, RefusesOtherWords)
{
    for (const std::vector<std::string> &wrong :
         std::vector<std::vector<std::string>>{{"keyring", "show"},
                                               {"keyring", "install"},
                                               {"keyring", "use"},
                                               {"keyring", "rotate", "now"},
                                               {"keyring", "use", "52e2", "00a1"}}) {
        EXPECT_EQ(run(wrong), 2);
        expect_one_line_of_error();
    }
}

TEST_F(CliKeys, ListSaysThatFramesAreInTheClear)
{
    fake_.keys = {};
    ASSERT_EQ(run({"keyring"}), 0) << err_;
    EXPECT_NE(out_.find("security.mode = off"), std::string::npos) << out_;
}

TEST_F(CliKeys, InfoSaysHowFramesAreSealed)
{
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_NE(out_.find("security     sealed, key 52e2, AES-128-GCM by nettle\n"),
              std::string::npos)
        << out_;
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    EXPECT_EQ(text_of(parse(out_).get(), "security"), "sealed, key 52e2, AES-128-GCM by nettle");
}

} // namespace
