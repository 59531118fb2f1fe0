// SPDX-License-Identifier: BSD-3-Clause
#include "ports/os/files/text_file.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "tests/unit/temp_dir.h"

namespace
{

class TextFile : public ::testing::Test
{
  protected:
    /* Read up to 4 bytes from a nonblocking pipe. */
    ssize_t read_pipe(const std::string &contents, bool is_complete)
    {
        int ends[2];
        char text[4];
        EXPECT_EQ(pipe2(ends, O_NONBLOCK), 0);
        EXPECT_EQ(write(ends[1], contents.data(), contents.size()), (ssize_t)contents.size());
        if (is_complete)
            close(ends[1]);
        const ssize_t rc = sl_text_file_read(ends[0], text, sizeof(text), errbuf_, sizeof(errbuf_));
        if (!is_complete)
            close(ends[1]);
        close(ends[0]);
        return rc;
    }
    /* Return the password of up to 8 bytes, or the error message. */
    std::string read_password(const std::string &contents)
    {
        char password[8];
        const int rc = sl_password_file_read(dir_.write("password", contents).c_str(), password,
                                             sizeof(password), errbuf_, sizeof(errbuf_));
        return rc >= 0 ? std::string(password, (size_t)rc) : errbuf_;
    }

    TempDir dir_;
    char errbuf_[SL_TEXT_FILE_ERRBUF_SIZE] = "";
};

TEST_F(TextFile, LimitAlsoAppliesToAFileOfUnknownSize)
{
    EXPECT_EQ(read_pipe("1234", true), 4);
    EXPECT_EQ(read_pipe("12345", true), -EFBIG);
}

TEST_F(TextFile, ReadErrorIsNotTheEndOfTheFile)
{
    EXPECT_EQ(read_pipe("12", false), -EAGAIN);
}

TEST_F(TextFile, PasswordIsTheFirstLineHoweverItWasSaved)
{
    for (const char *text : {"#a secr;", "#a secr;\nmore", "#a secr;\r\n", "\ufeff#a secr;\r\n"})
        EXPECT_EQ(read_password(text), "#a secr;");
}

TEST_F(TextFile, AmbiguousPasswordIsRefusedWithoutQuotingIt)
{
    for (const char *text : {"", "\nsecret\n", "secret789\n"})
        EXPECT_EQ(read_password(text), "the first line must be a password of 1 to 8 bytes");
    EXPECT_EQ(read_password("secret \n"),
              "the password has a leading or trailing space (U+0020); remove it");
    EXPECT_EQ(read_password("secret\u00a0\n"),
              "the password has an invisible character (U+00A0); remove it");
    EXPECT_EQ(read_password(std::string("s\0e\0c\0", 6)),
              "line 1: not UTF-8 text; save the file as UTF-8");
    EXPECT_EQ(read_password("secret" + std::string(SL_PASSWORD_FILE_BYTES, '\n')),
              "the file exceeds the limit of 65536 bytes");
}

} // namespace
