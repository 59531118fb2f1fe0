// SPDX-License-Identifier: BSD-3-Clause
#include "dataplane/config/config_file.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <string>

#include "tests/unit/temp_dir.h"

namespace
{

class ConfigFile : public ::testing::Test
{
  protected:
    int read(const std::string &text)
    {
        path_ = dir_.write("c", text);
        seen_.clear();
        return sl_config_file_read(path_.c_str(), record_entry, this, errbuf_, sizeof(errbuf_));
    }
    std::string last_error() const
    {
        std::string text = errbuf_;
        return !path_.empty() && text.compare(0, path_.size(), path_) == 0
                   ? "FILE" + text.substr(path_.size())
                   : text;
    }
    static int record_entry(void *argument, const struct sl_config_entry *e, char *, size_t)
    {
        auto *self = static_cast<ConfigFile *>(argument);
        if (e->key == nullptr)
            return 0;
        self->seen_ +=
            std::to_string(e->line) + " " + e->section + "." + e->key + "=" + e->value + "|";
        return std::string(e->key) == "stop" ? -ECANCELED : 0;
    }

    TempDir dir_;
    std::string path_, seen_;
    char errbuf_[512] = "";
};

TEST_F(ConfigFile, ParsesSectionsOptionsCommentsAndWhitespace)
{
    EXPECT_EQ(
        read("# head\n\n[ node ]\n\tname = a b # who\r\nzone=x#y\n[port]\ndevice=a=b\nmtu =\n"), 0);
    EXPECT_EQ(seen_, "4 node.name=a b|5 node.zone=x#y|7 port.device=a=b|8 port.mtu=|");
}

TEST_F(ConfigFile, LastLineNeedsNoNewline)
{
    EXPECT_EQ(read("[a]\nk = v"), 0);
    EXPECT_EQ(seen_, "2 a.k=v|");
}

TEST_F(ConfigFile, SyntaxErrorGivesLineNumber)
{
    const std::string hint = "; comments start with '#', not ';'";
    EXPECT_EQ(read("[a]\n\nnonsense\n"), -EINVAL);
    EXPECT_EQ(last_error(), "FILE:3: expected 'key = value' or '[section]'" + hint);
    EXPECT_EQ(read("[a]\n= 5\n"), -EINVAL);
    EXPECT_EQ(last_error(), "FILE:2: expected 'key = value' or '[section]'" + hint);
    EXPECT_EQ(read("[a\n"), -EINVAL);
    EXPECT_EQ(last_error(), "FILE:1: missing ']' at the end of the section header" + hint);
    EXPECT_EQ(read("[]\n"), -EINVAL);
    EXPECT_EQ(last_error(),
              "FILE:1: invalid section header: expected a name of 1 to 63 bytes, as in [port]");
    EXPECT_EQ(read("k = v\n"), -EINVAL);
    EXPECT_EQ(last_error(),
              "FILE:1: the option is outside any section; move it below a header such as [node]");
}

TEST_F(ConfigFile, LineEndsAndByteOrderMarksMakeNoDifference)
{
    for (const char *text :
         {"# c\r\n[a]\r\nk = v\r\n", "# c\r[a]\rk = v\r", "\ufeff# c\n\ufeff[a]\nk = v"}) {
        EXPECT_EQ(read(text), 0) << last_error();
        EXPECT_EQ(seen_, "3 a.k=v|");
    }
}

TEST_F(ConfigFile, OtherEncodingsAreRefusedBeforeAnyEntry)
{
    using namespace std::string_literals;
    for (const std::string &line : {"k = \0v"s, "# K\xf6ln"s, "\xff\xfek\0=\0"s, "k = \xe2\x80"s}) {
        EXPECT_EQ(read("[a]\nj = 1\n" + line), -EBADMSG);
        EXPECT_EQ(last_error(),
                  "FILE: cannot read: line 3: not UTF-8 text; save the file as UTF-8");
        EXPECT_EQ(seen_, "");
    }
}

TEST_F(ConfigFile, LinesAndFilesHaveLimits)
{
    EXPECT_EQ(read("[a]\nk=" + std::string(4094, 'x') + "\r\n"), 0) << last_error();
    EXPECT_EQ(read("[a]\nk=" + std::string(4095, 'x') + "\n"), -EINVAL);
    EXPECT_EQ(last_error(), "FILE:2: line exceeds 4096 bytes; check the file path");
    EXPECT_EQ(read(std::string(1 << 20, '\n')), 0) << last_error();
    EXPECT_EQ(read("[a]\nk=v" + std::string(1 << 20, '\n')), -EFBIG);
    EXPECT_NE(last_error().find("exceeds the limit of 1048576 bytes"), std::string::npos);
    EXPECT_EQ(seen_, "");
}

TEST_F(ConfigFile, ErrorDoesNotQuoteASecretGivenByMistake)
{
    for (const char *text : {"AES-128-GCM 5ec4e7\n", "5ec4e7\n", "5ec4e7==\n", "5ec4e7='\n"}) {
        EXPECT_EQ(read(text), -EINVAL);
        EXPECT_EQ(last_error().find("5ec4e7"), std::string::npos) << last_error();
    }
}

TEST_F(ConfigFile, SyntaxErrorNamesInvisibleCharacter)
{
    for (const char *text :
         {"[a]\u00a0", "\u00a0[a]", "[a\u00a0]", "[a]\nk\u00a0= v", "[a]\n\u00a0"}) {
        EXPECT_EQ(read(text), -EINVAL) << text;
        EXPECT_NE(last_error().find("(U+00A0); remove it"), std::string::npos) << last_error();
    }
}

TEST_F(ConfigFile, StopsWhenCallbackFails)
{
    EXPECT_EQ(read("[a]\nk=1\nstop=2\nk=3\n"), -ECANCELED);
    EXPECT_EQ(seen_, "2 a.k=1|3 a.stop=2|");
}

TEST_F(ConfigFile, MissingFileAndADirectoryAreErrors)
{
    EXPECT_EQ(sl_config_file_read("/nonexistent/x", record_entry, this, errbuf_, sizeof(errbuf_)),
              -ENOENT);
    EXPECT_EQ(last_error(),
              "/nonexistent/x: cannot open: No such file or directory; specify the file "
              "with --config, or create one with `starlingd --print-config`");
    EXPECT_EQ(sl_config_file_read("/tmp", record_entry, this, errbuf_, sizeof(errbuf_)), -EISDIR);
    EXPECT_NE(last_error().find("is a directory; container runtimes create"), std::string::npos)
        << last_error();
}

} // namespace
