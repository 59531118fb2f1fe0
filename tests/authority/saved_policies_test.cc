// SPDX-License-Identifier: BSD-3-Clause
// A node's own copy of the policy records that it knows.
#include "ports/modules/authority/policy_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "ports/os/files/saved_file.h"
#include "tests/authority/etcd_server.h"
#include "tests/authority/follower.h"

namespace authority
{
namespace
{
class SavedPolicies : public testing::Test
{
  protected:
    std::string line(const std::string &name, uint64_t revision,
                     const std::string &cluster = "murmuration")
    {
        struct sl_policy policy =
            issuer.sign("member/" + name, SL_POLICY_REVOKE, revision, cluster);
        json_t *json = sl_policy_to_json(&policy);
        char *text = json_dumps(json, JSON_COMPACT);
        std::string out = std::string(text) + "\n";
        free(text);
        json_decref(json);
        return out;
    }
    std::string text() const
    {
        std::stringstream all;
        all << std::ifstream(path).rdbuf();
        return all.str();
    }
    /* Return the highest revision of each key, and the number of invalid lines in `bad`. */
    std::map<std::string, uint64_t> read(int *bad = nullptr)
    {
        std::map<std::string, uint64_t> found;
        int fd = sl_saved_file_open(path.c_str());
        EXPECT_GE(fd, 0);
        int others = sl_saved_policies_read(
            fd, &issuer.store,
            [](void *context, const struct sl_policy *policy) {
                uint64_t &held = (*static_cast<decltype(found) *>(context))[policy->key];
                held = std::max(held, policy->revision);
            },
            &found);
        if (bad != nullptr)
            *bad = others;
        close(fd);
        return found;
    }
    void write(const std::string &what)
    {
        int fd = sl_saved_file_open(path.c_str());
        EXPECT_EQ(sl_saved_file_write(fd, what.data(), what.size()), 0);
        close(fd);
    }

    TempDirectory directory;
    std::string path = directory.path + "/saved";
    Authority issuer{"file:" + directory.path + "/facts.json"};
};

TEST_F(SavedPolicies, WriteReplacesContentOfAnyLength)
{
    for (const std::string &what : {line("n1", 1) + line("n2", 2), line("n1", 3),
                                    line("n1", 3) + line("n2", 4) + line("n3", 5), std::string()}) {
        write(what);
        EXPECT_EQ(text(), what);
    }
}

TEST_F(SavedPolicies, IgnoresForeignAndCorruptRecords)
{
    std::string damaged = line("n2", 2);
    damaged[damaged.size() / 2] ^= 1;
    write(line("n1", 1) + damaged + line("n3", 3, "other") + "{}\n" + line("n4", 4));
    int bad;
    EXPECT_EQ(read(&bad), (std::map<std::string, uint64_t>{{"member/n1", 1}, {"member/n4", 4}}));
    EXPECT_EQ(bad, 3);
}

// Simulates a power loss after each byte of a write. Unwritten parts of the file read as zeros.
TEST_F(SavedPolicies, InterruptedWriteLosesNoRecord)
{
    const std::string before = line("n1", 1) + line("n2", 2) + line("n3", 3);
    for (const std::string &after : {line("n1", 9) + line("n2", 2) + line("n3", 3) + line("n4", 4),
                                     line("n1", 9) + line("n2", 9)}) {
        const size_t behind = std::max(before.size(), after.size());
        auto all_hold = [&](const std::string &what) {
            std::ofstream(path, std::ios::trunc) << what;
            std::map<std::string, uint64_t> found = read();
            return found["member/n1"] >= 1 && found["member/n2"] >= 2;
        };
        std::string now = before;
        now.resize(behind);
        now += "\n";
        for (size_t i = 0; i < after.size(); i += 7)
            ASSERT_TRUE(all_hold(now + after.substr(0, i))) << i;
        now += after;
        for (size_t i = 0; i < after.size(); i += 7)
            ASSERT_TRUE(all_hold(after.substr(0, i) + now.substr(i))) << i;
    }
}

TEST_F(SavedPolicies, WindowsFileLosesNoRecord)
{
    std::string record = line("n1", 1);
    write("\ufeff" + record.insert(record.size() - 1, "\r") + "\r\n");
    int bad;
    EXPECT_EQ(read(&bad), (std::map<std::string, uint64_t>{{"member/n1", 1}}));
    EXPECT_EQ(bad, 0);
}

class PolicyFileText : public SavedPolicies
{
  protected:
    /* Return the error message, or an empty string. */
    std::string load()
    {
        char errbuf[SL_POLICY_FILE_ERRBUF_SIZE] = "";
        int error;
        json_decref(sl_policy_file_read(path.c_str(), &error, errbuf, sizeof(errbuf)));
        return errbuf;
    }
    static std::string store(const std::string &record, int count)
    {
        std::string text = R"({"revision": 1, "facts": [)" + record;
        for (int i = 1; i < count; i++)
            text += "," + record;
        return text + "]}";
    }
};

TEST_F(PolicyFileText, AcceptsWindowsFileAndRefusesOtherText)
{
    write("\ufeff" + store("{}", 1) + "\r\n");
    EXPECT_EQ(load(), "");
    write("\xff\xfe{");
    EXPECT_EQ(load(), "line 1: not UTF-8 text; save the file as UTF-8");
    write("secret\n");
    EXPECT_EQ(load(), "it is not JSON: line 1, column 6");
}

TEST_F(PolicyFileText, LimitsApplyBeforeParsing)
{
    for (const std::string &text : {store("{}", 32769), store("0", 500000)}) {
        write(text);
        EXPECT_EQ(load(), "it exceeds the limit of 32768 records");
    }
    ASSERT_EQ(truncate(path.c_str(), (64 << 20) + 1), 0);
    EXPECT_EQ(load(), "the file exceeds the limit of 67108864 bytes");
}

TEST_F(PolicyFileText, WriterStopsAtTheLimitOfTheReader)
{
    json_t *root = json_loads(store(line(R"(a"{,,,,[)", 1), 32768).c_str(), 0, nullptr);
    EXPECT_EQ(sl_policy_file_write(path.c_str(), root), 0);
    json_array_append_new(json_object_get(root, "facts"), json_object());
    EXPECT_EQ(sl_policy_file_write(path.c_str(), root), -EFBIG);
    json_decref(root);
    EXPECT_EQ(load(), "");
}

TEST_F(SavedPolicies, FileIsLockedAndPrivate)
{
    int first = sl_saved_file_open(path.c_str());
    ASSERT_GE(first, 0);
    EXPECT_EQ(sl_saved_file_open(path.c_str()), -EWOULDBLOCK);
    EXPECT_EQ(std::filesystem::status(path).permissions(), std::filesystem::perms(0600));
    close(first);
    EXPECT_EQ(sl_saved_file_open((directory.path + "/none/saved").c_str()), -ENOENT);
}

TEST_F(SavedPolicies, RejectsDeletedFileAndForeignSymlink)
{
    const int fd = sl_saved_file_open(path.c_str());
    unlink(path.c_str());
    EXPECT_EQ(sl_saved_file_write(fd, "x", 1), -ENOENT);
    close(fd);
    ASSERT_EQ(symlink("precious", path.c_str()), 0);
    if (lchown(path.c_str(), 4711, 4711) != 0)
        GTEST_SKIP() << "only root can give files away";
    EXPECT_EQ(sl_saved_file_open(path.c_str()), -ELOOP);
}
} // namespace
} // namespace authority
