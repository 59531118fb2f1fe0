// SPDX-License-Identifier: BSD-3-Clause
// Completions for `starling` in real shells, at a terminal, with a fake node.
#include "tests/unit/cli/cli_fixture.h"
#include "tests/unit/cli/terminal.h"

#ifndef SL_COMPLETION_DIR
#define SL_COMPLETION_DIR "."
#endif

namespace
{

using namespace cli_test;

struct Shell {
    std::vector<std::string> command;
    std::string setup;
};

class Completion : public Cli, public testing::WithParamInterface<Shell>
{
  protected:
    void SetUp() override
    {
        Cli::SetUp();
        const std::string name = GetParam().command[0];
        if (access(("/bin/" + name).c_str(), X_OK) != 0)
            GTEST_SKIP() << "there is no " << name << "; `scripts/install-deps --test` installs it";
        fake_.add_member("self", SL_ALIVE);
        fake_.add_member("deal", SL_ALIVE);
        fake_.add_member("dead one", SL_DEAD);
        fake_.add_member("de\033[2J", SL_DEAD);
        serve();
        open();
    }

    std::unique_ptr<Terminal> terminal_;

  private:
    void open()
    {
        const std::string program = SL_CLI_PROGRAM;
        const std::string path = program.substr(0, program.rfind('/')) + ":" + getenv("PATH");
        terminal_.reset(new Terminal(GetParam().command,
                                     {{"TERM", "dumb"}, {"INPUTRC", "/dev/null"}, {"PATH", path}}));
        terminal_->type(GetParam().setup + "; echo rea''dy\n");
        ASSERT_TRUE(terminal_->shows("ready"));
    }
};

TEST_P(Completion, CompletesCommandsAndOptions)
{
    terminal_->type("starling neigh\t");
    EXPECT_TRUE(terminal_->shows("starling neighbors"));
    terminal_->type("--js\t");
    EXPECT_TRUE(terminal_->shows("--json"));
}

TEST_P(Completion, CompletesSubcommandsAndTheirOptions)
{
    terminal_->type("starling kv wa\t");
    EXPECT_TRUE(terminal_->shows("starling kv watch"));
    terminal_->type("--mem\t");
    EXPECT_TRUE(terminal_->shows("--member"));
}

TEST_P(Completion, CompletesOptionValues)
{
    terminal_->type("starling members --status susp\t");
    EXPECT_TRUE(terminal_->shows("--status suspect"));
    terminal_->type("--sort inc\t");
    EXPECT_TRUE(terminal_->shows("--sort incarnation"));
    terminal_->type("--socket " + path_ + " --zone ea\t");
    EXPECT_TRUE(terminal_->shows("--zone east"));
}

TEST_P(Completion, CompletesDaemonOptionsAndValues)
{
    terminal_->type("starlingd --workers.id\t");
    EXPECT_TRUE(terminal_->shows("--workers.idle"));
    terminal_->type("bus\t");
    EXPECT_TRUE(terminal_->shows("busy"));
}

TEST_P(Completion, CompletesRemovableMembersFromDaemon)
{
    terminal_->type("starling --socket " + path_ + " remove d\t");
    EXPECT_TRUE(terminal_->shows("remove dead\\ one"));
}

TEST_P(Completion, CompletesActionAndThenItsMember)
{
    terminal_->type("starling --socket " + path_ + " policy rev\t");
    EXPECT_TRUE(terminal_->shows("policy revoke"));
    terminal_->type("dead\t");
    EXPECT_TRUE(terminal_->shows("dead\\ one"));
}

INSTANTIATE_TEST_SUITE_P(Shells, Completion,
                         testing::Values(Shell{{"bash", "--norc", "--noprofile", "-i"},
                                               ". " SL_COMPLETION_DIR "/starling"},
                                         Shell{{"zsh", "-f", "-i"},
                                               "fpath=(" SL_COMPLETION_DIR
                                               " $fpath); autoload -U compinit; compinit -u -D"}),
                         [](const testing::TestParamInfo<Shell> &info) {
                             return info.param.command[0];
                         });

} // namespace
