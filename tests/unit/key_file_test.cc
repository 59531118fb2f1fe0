// SPDX-License-Identifier: BSD-3-Clause
#include "lib/seal/key_text.h"
#include "ports/keys/key_file.h"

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
        return sl_key_text_read(text.data(), text.size(), &ring_, why_, sizeof(why_));
    }
    int load(const std::string &path)
    {
        return sl_key_file_load(path.c_str(), &ring_, why_, sizeof(why_));
    }
    static std::string line(char digit, const std::string &suite = "AES-128-GCM")
    {
        return suite + " " + std::string(64, digit) + "\n";
    }

    TempDir dir_;
    sl_key_ring ring_{};
    char why_[SL_KEY_FILE_WHY] = "";
};

TEST_F(KeyFile, HasAKeyInEachLineAndTheFirstIsInUse)
{
    ASSERT_EQ(parse("# a comment\n\n" + line('1') + "  chacha20-poly1305\t" + std::string(64, 'A')),
              0)
        << why_;
    EXPECT_EQ(ring_.count, 2u);
    EXPECT_EQ(ring_.keys[0].secret[31], 0x11);
    EXPECT_EQ(ring_.keys[1].secret[0], 0xaa);
    EXPECT_EQ(ring_.keys[1].suite, SL_SUITE_CHACHA20_POLY1305);
}

TEST_F(KeyFile, SaysWhichLineIsWrongWithoutItsSecret)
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
        EXPECT_EQ(std::string(why_).rfind("line 2: ", 0), 0u) << why_;
        EXPECT_EQ(std::string(why_).find("1111"), std::string::npos) << why_;
    }
    EXPECT_EQ(parse(line('2') + line('2')), -EBADMSG);
    EXPECT_EQ(parse(""), -EBADMSG);
    EXPECT_EQ(parse(line('1') + line('2') + line('3') + line('4') + line('5')), -EBADMSG);
}

TEST_F(KeyFile, ThatIsMissingIsToBeMade)
{
    EXPECT_EQ(load(dir_.file("keys")), -ENOENT);
    EXPECT_NE(std::string(why_).find("starling keygen"), std::string::npos) << why_;
}

TEST_F(KeyFile, IsRefusedIfOthersMayReadItOrItIsNone)
{
    std::string path = dir_.write("keys", line('1'));
    ASSERT_EQ(chmod(path.c_str(), 0640), 0);
    EXPECT_EQ(load(path), -EPERM);
    EXPECT_NE(std::string(why_).find("chmod 600"), std::string::npos) << why_;
    path = dir_.write("large", std::string(SL_KEY_FILE_BYTES + 1, '#'));
    ASSERT_EQ(chmod(path.c_str(), 0600), 0);
    EXPECT_EQ(load(path), -EINVAL);
}

// `starling keygen` writes over nothing, and a key of its own would keep a node out of its cluster.
TEST_F(KeyFile, AFolderOrAnEmptyFileInItsPlaceIsNoReasonToMakeAKey)
{
    EXPECT_EQ(load(dir_.path()), -EISDIR);
    EXPECT_NE(std::string(why_).find("this is a folder"), std::string::npos) << why_;
    std::string path = dir_.write("empty", "");
    ASSERT_EQ(chmod(path.c_str(), 0600), 0);
    EXPECT_EQ(load(path), -EBADMSG);
    EXPECT_NE(std::string(why_).find("that of another member"), std::string::npos) << why_;
}

TEST_F(KeyFile, IsCreatedOnceWithARandomKey)
{
    std::string a = dir_.file("a"), b = dir_.file("b");
    sl_group_key first, second;
    ASSERT_EQ(sl_key_file_create(a.c_str(), SL_SUITE_AES_256_GCM, &first), 0);
    ASSERT_EQ(sl_key_file_create(b.c_str(), SL_SUITE_AES_256_GCM, &second), 0);
    EXPECT_NE(memcmp(first.secret, second.secret, sizeof(first.secret)), 0);
    EXPECT_EQ(sl_key_file_create(a.c_str(), SL_SUITE_AES_256_GCM, &second), -EEXIST);
    ASSERT_EQ(load(a), 0) << why_;
    EXPECT_EQ(memcmp(ring_.keys[0].secret, first.secret, sizeof(first.secret)), 0);
}

} // namespace
