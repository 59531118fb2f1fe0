// SPDX-License-Identifier: BSD-3-Clause
// `starling keygen` and `starling keyring`.
#include <sys/stat.h>

#include <cerrno>
#include <fstream>

#include "tests/unit/cli/cli_fixture.h"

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
        fake_.keys.keys[0] = {0x52e2, 0, 3, 3, "AES-128-GCM"};
        fake_.keys.keys[1] = {0x00a1, 0, 3, 0, "AES-256-GCM"};
        serve();
    }
    // Create a key file and return the key ID.
    std::string generate(const std::string &path)
    {
        EXPECT_EQ(run({"keygen", path, "--json"}), 0) << err_;
        return text_of(parse(out_).get(), "key");
    }
    // Write a configuration file and return its path.
    std::string configure(const std::string &key_file)
    {
        const std::string path = dir_.file("starlingd.conf");
        std::ofstream(path) << "[cluster]\nname = lab\n[node]\nname = me\n[port]\n"
                            << "address = 127.0.0.1\n[security]\nkey_file = " << key_file << "\n";
        return path;
    }
};

TEST_F(CliKeys, SucceedsIfAllMembersHaveTheExpectedKeys)
{
    ASSERT_EQ(run({"keyring", "--expect", "52E2,00a1"}), 0) << err_;
    EXPECT_EQ(out_, "KEY   CIPHER       ACCEPTED BY  USED BY\n"
                    "52e2  AES-128-GCM       3 of 3   3 of 3\n"
                    "00a1  AES-256-GCM       3 of 3   0 of 3\n\n"
                    "All members have the same keys, so the next step is safe.\n");
    ASSERT_EQ(run({"keyring", "--json"}), 0) << err_;
    EXPECT_TRUE(json_is_true(json_object_get(parse(out_).get(), "safe")));
    for (const char *other : {"00a1,52e2", "52e2", "52e2,00a1,1234", ""})
        EXPECT_EQ(run({"keyring", "--expect", other}), 1) << other;
}

TEST_F(CliKeys, FailsAndListsOutOfSyncMembers)
{
    fake_.keys.behind_count = 2;
    fake_.keys.behind[0] = {"east", SL_ALIVE, 1, {0x52e2}};
    fake_.keys.behind[1] = {"west", SL_DEAD, 0, {}};
    ASSERT_EQ(run({"keyring"}), 1) << err_;
    EXPECT_NE(out_.find("east    alive   52e2     00a1\nwest    dead    unknown"),
              std::string::npos)
        << out_;
    ASSERT_EQ(run({"keyring", "--json"}), 1) << err_;
    Json keys = parse(out_);
    EXPECT_TRUE(json_is_false(json_object_get(keys.get(), "safe")));
    EXPECT_EQ(text_of(json_array_get(json_object_get(keys.get(), "out_of_sync_members"), 0),
                      "missing_keys"),
              "00a1");
}

TEST_F(CliKeys, FailsIfClusterKeyStateIsUnknown)
{
    for (uint32_t blocker : {SL_KEYS_FILE_DIFFERS, SL_KEYS_NOT_JOINED, SL_KEYS_STEP_SKIPPED}) {
        fake_.keys.blocker = blocker;
        EXPECT_EQ(run({"keyring"}), 1) << blocker;
    }
    fake_.keys = {};
    EXPECT_EQ(run({"keyring"}), 1);
    EXPECT_NE(out_.find("security.encryption = off"), std::string::npos) << out_;
}

TEST_F(CliKeys, KeyringCommandsEditKeyFileWithoutRunningDaemon)
{
    const std::string path = dir_.file("keys"), other = dir_.file("new.keys");
    const std::string old_id = generate(path);
    std::string new_id = old_id;
    while (new_id == old_id) {
        unlink(other.c_str());
        new_id = generate(other);
    }
    const auto edit = [&](const std::string &action, const std::string &argument) {
        const int code =
            run({"keyring", action, argument, "--key-file", path, "--json", "--socket=/nowhere"});
        return code == 0 ? text_of(parse(out_).get(), "keys") : "refused";
    };
    EXPECT_EQ(edit("use", new_id), "refused");
    EXPECT_EQ(edit("install", other), old_id + "," + new_id);
    EXPECT_EQ(edit("install", other), old_id + "," + new_id) << "a playbook may run twice";
    EXPECT_EQ(edit("remove", old_id), "refused");
    EXPECT_EQ(edit("use", new_id), new_id + "," + old_id);
    EXPECT_EQ(edit("use", new_id), new_id + "," + old_id);
    EXPECT_EQ(edit("remove", old_id), new_id);
    ASSERT_EQ(chmod(other.c_str(), 0644), 0);
    EXPECT_EQ(edit("install", other), "refused");
    EXPECT_NE(err_.find("chmod 600"), std::string::npos) << err_;
}

TEST_F(CliKeys, CommandsUseKeyFileOfConfigurationFile)
{
    const std::string path = dir_.file("keys"), config = configure(path);
    ASSERT_EQ(run({"capture", "--decrypt", "-c", config}), 1);
    ASSERT_NE(err_.find(path), std::string::npos) << "the file does not exist yet: " << err_;
    ASSERT_EQ(run({"-c", config, "keygen", "--json"}), 0) << err_;
    const Json created = parse(out_);
    ASSERT_EQ(text_of(created.get(), "file"), path);
    const std::string id = text_of(created.get(), "key");
    ASSERT_EQ(run({"keyring", "use", id, "-c", config, "--socket=/nowhere"}), 0) << err_;
    EXPECT_EQ(out_.find(path + " now contains " + id), 0u) << out_;
}

// The daemon and its key file have two keys. All three members use the first, and lack the second.
class CliKeyStep : public CliKeys
{
  protected:
    void SetUp() override
    {
        CliKeys::SetUp();
        const std::string path = dir_.file("keys"), other = dir_.file("new.keys");
        config_ = configure(path);
        for (old_ = new_ = generate(path); new_ == old_; new_ = generate(other))
            unlink(other.c_str());
        ASSERT_EQ(step("install", other), 0) << err_;
        fake_.keys.keys[0].id = (uint16_t)std::stoul(old_, nullptr, 16);
        fake_.keys.keys[1].id = (uint16_t)std::stoul(new_, nullptr, 16);
        fake_.keys.keys[1].accepting_count = 1;
        fake_.keys.behind_count = 2;
    }
    int step(const std::string &action, const std::string &argument, const char *flag = "--json")
    {
        return run({"keyring", action, argument, "-c", config_, flag});
    }

    std::string config_, old_, new_;
};

TEST_F(CliKeyStep, UseIsRefusedUntilAllMembersAcceptTheKey)
{
    EXPECT_EQ(step("use", new_), 1);
    EXPECT_NE(err_.find("--force"), std::string::npos) << err_;
    ASSERT_EQ(step("use", old_), 0) << err_;
    EXPECT_EQ(text_of(parse(out_).get(), "keys"), old_ + "," + new_);
    fake_.keys.keys[1].accepting_count = 3;
    EXPECT_EQ(step("use", new_), 0) << "members that have switched already are no obstacle";
}

TEST_F(CliKeyStep, UseIsRefusedIfDaemonLacksKeyOrCluster)
{
    fake_.keys.keys[1].accepting_count = 3;
    fake_.keys.behind_count = 0;
    fake_.keys.blocker = SL_KEYS_NOT_JOINED;
    EXPECT_EQ(step("use", new_), 1);
    fake_.keys.blocker = SL_KEYS_FILE_DIFFERS;
    fake_.keys.count = 1;
    EXPECT_EQ(step("use", new_), 1);
}

TEST_F(CliKeyStep, RemoveIsRefusedWhileAnyMemberUsesTheKey)
{
    ASSERT_EQ(step("use", new_, "--force"), 0) << err_;
    fake_.keys.keys[0].sealing_count = 1;
    fake_.keys.keys[1].sealing_count = 2;
    EXPECT_EQ(step("remove", old_), 1);
    fake_.keys.keys[0].sealing_count = 0;
    EXPECT_EQ(step("remove", old_), 1) << "one member's key is unknown";
    fake_.keys.keys[1].sealing_count = 3;
    EXPECT_EQ(step("remove", old_), 0) << err_;
}

TEST_F(CliKeyStep, InstallCanBeUndone)
{
    EXPECT_EQ(step("remove", new_), 0) << err_;
}

TEST_F(CliKeyStep, StoppedDaemonIsNoObstacle)
{
    EXPECT_EQ(step("use", new_, "--socket=/nowhere"), 0) << err_;
}

TEST_F(CliKeys, SystemdCredentialIsNotTakenForPath)
{
    EXPECT_EQ(run({"-c", configure("keys"), "keyring", "use", "52e2"}), 2);
    EXPECT_NE(err_.find("systemd credential"), std::string::npos) << err_;
}

TEST_F(CliKeys, RejectsInvalidArguments)
{
    for (const std::vector<std::string> &wrong :
         std::vector<std::vector<std::string>>{{"keyring", "rotate"},
                                               {"keyring", "install"},
                                               {"keyring", "--force"},
                                               {"keyring", "--key-file", "file"},
                                               {"keyring", "use", "52e2", "--expect", "52e2"},
                                               {"keyring", "use", "52e2", "00a1"}}) {
        EXPECT_EQ(run(wrong), 2);
        expect_one_line_of_error();
    }
}

TEST_F(CliKeys, InfoShowsKeyAndCipher)
{
    ASSERT_EQ(run({"info"}), 0) << err_;
    EXPECT_NE(out_.find("security     encrypted, key 52e2, AES-128-GCM by nettle\n"),
              std::string::npos)
        << out_;
    ASSERT_EQ(run({"info", "--json"}), 0) << err_;
    EXPECT_EQ(text_of(parse(out_).get(), "security"), "encrypted, key 52e2, AES-128-GCM by nettle");
}

} // namespace
