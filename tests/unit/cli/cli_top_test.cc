// SPDX-License-Identifier: BSD-3-Clause
// `starling top` at a terminal, with a fake node.
#include "tests/unit/cli/cli_fixture.h"
#include "tests/unit/cli/terminal.h"

namespace
{

using namespace cli_test;

class CliTop : public Cli
{
  protected:
    std::vector<std::string> command() const
    {
        return {SL_CLI_PROGRAM, "top", "--socket", path_};
    }
};

TEST_F(CliTop, NamesCannotControlTheTerminal)
{
    fake_.add_member("self", SL_ALIVE);
    fake_.add_member("de\033[2Jad", SL_DEAD);
    serve();
    Terminal terminal(command(), {{"TERM", "vt100"}});
    EXPECT_TRUE(terminal.shows("de\\u001b[2Jad is dead"));
    EXPECT_TRUE(terminal.shows("self *"));
    EXPECT_EQ(terminal.shown().find("de\033"), std::string::npos);
    server_.reset();
    EXPECT_TRUE(terminal.shows("cannot reach the daemon"));
    terminal.type("q");
    EXPECT_EQ(terminal.ends(), 0);
}

TEST_F(CliTop, FailsWithoutDaemonOrUsableTerminal)
{
    EXPECT_EQ(Terminal(command(), {{"TERM", "vt100"}}).ends(), 3) << "no daemon";
    fake_.add_member("self", SL_ALIVE);
    serve();
    EXPECT_EQ(run({"top"}), 2);
    EXPECT_NE(err_.find("this is not a terminal"), std::string::npos) << err_;
    EXPECT_EQ(run({"top", "--json"}), 2);
    for (const char *type : {"dumb", "none-such"}) {
        Terminal terminal(command(), {{"TERM", type}});
        EXPECT_TRUE(terminal.shows("TERM=vt100 starling top"));
        EXPECT_EQ(terminal.ends(), 2);
    }
}

} // namespace
