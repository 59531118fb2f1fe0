// SPDX-License-Identifier: BSD-3-Clause
#include "lib/crypto/seal/key_ring.h"
#include "ports/os/files/key_file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "tests/unit/temp_dir.h"

namespace
{

class KeyFile : public ::testing::Test
{
  protected:
    int parse(const std::string &text)
    {
        ring_ = {};
        return sl_key_ring_parse(text.data(), text.size(), &ring_, errbuf_, sizeof(errbuf_));
    }
    int load(const std::string &path)
    {
        return sl_key_file_load(path.c_str(), &user_, &ring_, errbuf_);
    }
    static std::string line(char digit, const std::string &suite = "AES-128-GCM")
    {
        return suite + " " + std::string(64, digit) + "\n";
    }

    TempDir dir_;
    sl_key_user user_ = sl_key_file_current_user();
    sl_key_ring ring_{};
    char errbuf_[SL_KEY_FILE_ERRBUF_SIZE] = "";
};

TEST_F(KeyFile, ParsesOneKeyPerLineWithPrimaryFirst)
{
    ASSERT_EQ(parse("# a comment\n\n" + line('1') + "  chacha20-poly1305\t" + std::string(64, 'A')),
              0)
        << errbuf_;
    EXPECT_EQ(ring_.count, 2u);
    EXPECT_EQ(ring_.keys[0].secret[31], 0x11);
    EXPECT_EQ(ring_.keys[1].secret[0], 0xaa);
    EXPECT_EQ(ring_.keys[1].suite, SL_SUITE_CHACHA20_POLY1305);
    const sl_key_info info = sl_key_ring_fingerprints(&ring_);
    EXPECT_EQ(info.count, 2u);
    EXPECT_EQ(info.fingerprints[0], ring_.keys[0].fingerprint);
    EXPECT_EQ(info.fingerprints[1], ring_.keys[1].fingerprint);
}

TEST_F(KeyFile, ErrorGivesLineWithoutLeakingSecret)
{
    const std::string wrong[] = {line('1', "AES-512-GCM"),
                                 "AES-128-GCM\n",
                                 "AES-128-GCM 1111\n",
                                 line('g'),
                                 "AES-128-GCM " + std::string(65, '1'),
                                 std::string(64, '1'),
                                 std::string("AES\0", 4)};
    for (const std::string &text : wrong) {
        EXPECT_EQ(parse(line('2') + text), -EBADMSG) << text;
        EXPECT_EQ(std::string(errbuf_).rfind("line 2: ", 0), 0u) << errbuf_;
        EXPECT_EQ(std::string(errbuf_).find("1111"), std::string::npos) << errbuf_;
    }
    EXPECT_EQ(parse(line('2') + line('2')), -EBADMSG);
    EXPECT_EQ(parse(""), -EBADMSG);
    EXPECT_EQ(parse(line('1') + line('2') + line('3') + line('4') + line('5')), -EBADMSG);
}

TEST_F(KeyFile, ConcatenatedWindowsFilesGiveTheSameKeys)
{
    ASSERT_EQ(parse(line('1') + line('2')), 0);
    const sl_key_ring plain = ring_;
    const auto windows = [](std::string text) {
        return "\ufeff" + text.insert(text.size() - 1, "\r");
    };
    ASSERT_EQ(parse(windows(line('1')) + windows(line('2'))), 0) << errbuf_;
    EXPECT_TRUE(sl_key_ring_equal(&ring_, &plain));
}

TEST_F(KeyFile, ErrorNamesEncodingOrInvisibleCharacter)
{
    EXPECT_EQ(parse("\xff\xfe" + line('1')), -EBADMSG);
    EXPECT_STREQ(errbuf_, "line 1: not UTF-8 text; save the file as UTF-8");
    EXPECT_EQ(parse("\u200b" + line('1')), -EBADMSG);
    EXPECT_STREQ(errbuf_, "line 1: the line has an invisible character (U+200B); remove it");
}

TEST_F(KeyFile, MissingFileSuggestsKeygen)
{
    EXPECT_EQ(load(dir_.file("keys")), -ENOENT);
    EXPECT_NE(std::string(errbuf_).find("starling keygen"), std::string::npos) << errbuf_;
}

TEST_F(KeyFile, RejectsWorldReadableOrOversizedFile)
{
    std::string path = dir_.write("keys", line('1'));
    ASSERT_EQ(chmod(path.c_str(), 0604), 0);
    EXPECT_EQ(load(path), -EPERM);
    EXPECT_NE(std::string(errbuf_).find("chmod 600"), std::string::npos) << errbuf_;
    path = dir_.write("large", std::string(SL_KEY_FILE_BYTES + 1, '#'));
    ASSERT_EQ(chmod(path.c_str(), 0600), 0);
    EXPECT_EQ(load(path), -EFBIG);
    EXPECT_NE(std::string(errbuf_).find("limit of 4096 bytes"), std::string::npos) << errbuf_;
}

// `starling keygen` never overwrites a file, and a new key would lock the node out of its cluster.
TEST_F(KeyFile, DirectoryOrEmptyFileGetsSpecificError)
{
    EXPECT_EQ(load(dir_.path()), -EISDIR);
    EXPECT_NE(std::string(errbuf_).find("is a directory; container"), std::string::npos) << errbuf_;
    std::string path = dir_.write("empty", "");
    ASSERT_EQ(chmod(path.c_str(), 0600), 0);
    EXPECT_EQ(load(path), -EBADMSG);
    EXPECT_NE(std::string(errbuf_).find("copy it from another member"), std::string::npos)
        << errbuf_;
}

TEST_F(KeyFile, IsCreatedOnceWithARandomKey)
{
    std::string a = dir_.file("a"), b = dir_.file("b");
    sl_cluster_key first, second;
    ASSERT_EQ(sl_key_file_create(a.c_str(), SL_SUITE_AES_256_GCM, &first), 0);
    ASSERT_EQ(sl_key_file_create(b.c_str(), SL_SUITE_AES_256_GCM, &second), 0);
    EXPECT_NE(memcmp(first.secret, second.secret, sizeof(first.secret)), 0);
    EXPECT_EQ(sl_key_file_create(a.c_str(), SL_SUITE_AES_256_GCM, &second), -EEXIST);
    ASSERT_EQ(load(a), 0) << errbuf_;
    EXPECT_EQ(memcmp(ring_.keys[0].secret, first.secret, sizeof(first.secret)), 0);
}

TEST_F(KeyFile, ChecksOwnerGroupAndMode)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root can give files away";
    const std::string path = dir_.write("keys", line('1'));
    const struct {
        uid_t owner;
        gid_t group;
        mode_t mode;
        int result;
    } cases[] = {{0, 0, 0600, 0},         {500, 0, 0600, 0},      {501, 600, 0600, -EPERM},
                 {0, 600, 0440, 0},       {0, 601, 0640, 0},      {0, 602, 0440, -EPERM},
                 {0, 0, 0640, -EPERM},    {0, 600, 0660, -EPERM}, {0, 600, 0444, -EPERM},
                 {500, 600, 0640, -EPERM}};
    user_ = {500, 2, {600, 601}};
    for (const auto &c : cases) {
        ASSERT_EQ(chown(path.c_str(), c.owner, c.group), 0);
        ASSERT_EQ(chmod(path.c_str(), c.mode), 0);
        EXPECT_EQ(load(path), c.result) << c.owner << ":" << c.group << " " << std::oct << c.mode;
    }
}

TEST_F(KeyFile, ReplaceKeepsOwnerAndModeAndRejectsSymlink)
{
    const std::string path = dir_.write("keys", line('1')), link = dir_.file("link");
    struct stat before, after;
    ASSERT_EQ(chmod(path.c_str(), 0400), 0);
    if (geteuid() == 0) {
        ASSERT_EQ(chown(path.c_str(), 500, 600), 0);
    }
    ASSERT_EQ(stat(path.c_str(), &before), 0);
    ASSERT_EQ(parse(line('2') + line('3', "ChaCha20-Poly1305")), 0);
    const sl_key_ring saved = ring_;
    ASSERT_EQ(sl_key_file_replace(path.c_str(), &saved), 0);
    ASSERT_EQ(stat(path.c_str(), &after), 0);
    EXPECT_NE(after.st_ino, before.st_ino);
    EXPECT_EQ(std::tie(after.st_uid, after.st_gid, after.st_mode),
              std::tie(before.st_uid, before.st_gid, before.st_mode));
    ASSERT_EQ(sl_key_file_load(path.c_str(), nullptr, &ring_, errbuf_), 0) << errbuf_;
    EXPECT_TRUE(sl_key_ring_equal(&ring_, &saved));
    ASSERT_EQ(symlink(path.c_str(), link.c_str()), 0);
    EXPECT_EQ(sl_key_file_replace(link.c_str(), &saved), -ELOOP);
}

class KeyFileWatcher : public KeyFile
{
  protected:
    KeyFileWatcher()
    {
        follower_.open = [](void *path) {
            const int fd = open(static_cast<std::string *>(path)->c_str(), O_RDONLY);
            return fd < 0 ? -errno : fd;
        };
        follower_.context = &path_;
        follower_.path = "/no/such/file";
        follower_.user = user_;
    }
    void write(const std::string &text)
    {
        ASSERT_EQ(chmod(dir_.write("keys", text).c_str(), 0600), 0);
    }
    int poll_after(uint64_t later_ms)
    {
        now_ns_ += later_ms * 1000000;
        return sl_key_file_watcher_poll(&follower_, now_ns_, &ring_, errbuf_);
    }

    std::string path_ = dir_.file("keys");
    uint64_t now_ns_ = 1000000000;
    sl_key_file_watcher follower_ = {};
};

TEST_F(KeyFileWatcher, ReturnsAFileOnlyOnceItHasBeenUnchangedForHalfASecond)
{
    write(line('2')); // the first half of a slow copy, and a valid file
    EXPECT_EQ(poll_after(0), -EINPROGRESS);
    EXPECT_EQ(poll_after(499), -EINPROGRESS);
    EXPECT_EQ(ring_.count, 0u);
    write(line('2') + line('1'));
    EXPECT_EQ(poll_after(1), -EINPROGRESS);
    EXPECT_EQ(poll_after(499), -EINPROGRESS);
    ASSERT_EQ(poll_after(1), 0) << errbuf_;
    EXPECT_EQ(ring_.count, 2u);
    write(line('1') + line('2')); // size and time may be equal
    EXPECT_EQ(poll_after(1), -EINPROGRESS);
    ASSERT_EQ(poll_after(500), 0) << errbuf_;
    EXPECT_EQ(ring_.keys[0].secret[0], 0x11);
}

TEST_F(KeyFileWatcher, ReportsOnlyPersistentErrors)
{
    EXPECT_EQ(poll_after(0), -EINPROGRESS);
    EXPECT_EQ(poll_after(500), -ENOENT);
    write(line('1') + "AES");
    EXPECT_EQ(poll_after(1), -EINPROGRESS);
    EXPECT_EQ(poll_after(500), -EBADMSG);
    EXPECT_EQ(ring_.count, 0u) << "no key of a bad file counts";
}

} // namespace
