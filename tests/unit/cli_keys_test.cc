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
        serve();
    }
    // A new key file; returns the key's number.
    std::string generate(const std::string &path)
    {
        EXPECT_EQ(run({"keygen", path, "--json"}), 0) << err_;
        return text_of(parse(out_).get(), "key");
    }
};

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
