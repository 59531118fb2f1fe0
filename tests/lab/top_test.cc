/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling top` in tmux, connected to a real cluster. */
#include <signal.h>
#include <unistd.h>

#include "tests/lab/fixture/node.h"
#include "tests/lab/test_paths.h"

namespace lab
{
namespace
{
class Top : public LabTest
{
  protected:
    void prepare() override
    {
        if (Process({"tmux", "-V"}).wait_exit() != 0)
            GTEST_SKIP() << "there is no tmux; `scripts/install-deps --test` installs it";
        build(3);
    }

    void TearDown() override
    {
        if (is_open)
            Process(tmux({"kill-server"})).wait_exit();
        unlink((run_dir() + "/top.tmux").c_str());
        LabTest::TearDown();
    }

    Process::Command tmux(const Process::Command &command) const
    {
        Process::Command whole = {"tmux", "-S", run_dir() + "/top.tmux", "-f", "/dev/null"};
        whole.insert(whole.end(), command.begin(), command.end());
        return whole;
    }

    /* Shows the node in a terminal of 80x24, whose environment begins with `variables`. */
    void open(const Node &node, const std::string &variables = "")
    {
        run(tmux({"new-session", "-d", "-x", "80", "-y", "24",
                  variables + " " SL_CLI_PROGRAM " top --socket " + node.socket +
                      "; echo ended with $?; exec cat"}));
        is_open = true;
    }

    void press(const std::string &key) const
    {
        run(tmux({"send-keys", key}));
    }

    std::string screen(bool with_colors = false) const
    {
        return run(tmux(with_colors ? Process::Command{"capture-pane", "-p", "-e"}
                                    : Process::Command{"capture-pane", "-p"}));
    }

    testing::AssertionResult shows(const std::string &words) const
    {
        auto result = await("words on the screen: " + words,
                            [&] { return screen().find(words) != std::string::npos; });
        return result ? result : result << "\n" << screen();
    }

  private:
    bool is_open = false;
};

TEST_F(Top, ShowsCrashAndRecovery)
{
    Cluster cluster = start_cluster(net(), 3);
    ASSERT_TRUE(formed(cluster));
    open(*cluster[0]);
    ASSERT_TRUE(shows("No problems detected."));
    ASSERT_TRUE(shows("3 alive; "));
    cluster[2]->crash();
    ASSERT_TRUE(shows("n3 is dead, in zone"));
    EXPECT_TRUE(shows("\ndead        n3 "));
    /* On a busy host, suspicions can push the event off a small screen. */
    run(tmux({"resize-window", "-y", "200"}));
    EXPECT_TRUE(shows("  dead              n3  ")) << "the event";
    cluster[2]->start();
    EXPECT_TRUE(shows("No problems detected."));
    press("q");
    EXPECT_TRUE(shows("ended with 0"));
}

TEST_F(Top, ReconnectsAfterDaemonRestart)
{
    Node node(net(), 1);
    node.start();
    ASSERT_TRUE(await("a member", [&] { return node.phase() == "member"; }));
    open(node);
    ASSERT_TRUE(shows("No problems detected."));
    node.crash();
    EXPECT_TRUE(shows("connection refused"));
    EXPECT_EQ(screen().find("1 alive"), std::string::npos);
    EXPECT_EQ(screen().find("\nalive "), std::string::npos);
    node.start();
    EXPECT_TRUE(shows("No problems detected."));
}

TEST_F(Top, ShowsEventsAfterRestartWithSamePid)
{
    const Process::Command container = {"unshare", "--pid", "--kill-child"};
    Node node(net(), 1), before(net(), 2), after(net(), 3);
    node.start({}, container);
    before.start();
    ASSERT_TRUE(await("two members", [&] { return node.alive({"n1", "n2"}); }));
    open(node);
    before.crash();
    ASSERT_TRUE(shows("  dead              n2  "));
    node.crash();
    ASSERT_TRUE(shows("connection refused"));
    node.start({}, container);
    after.start();
    EXPECT_TRUE(shows("  alive             n3  "));
    node.crash();
}

TEST_F(Top, HandlesKeystrokesWhileDaemonIsStalled)
{
    Cluster cluster = start_cluster(net(), 3);
    ASSERT_TRUE(formed(cluster));
    open(*cluster[0]);
    ASSERT_TRUE(shows("\nalive       n3 "));
    cluster[0]->process().signal(SIGSTOP);
    press("/");
    press("n2");
    EXPECT_TRUE(shows("Filter: n2_"));
    EXPECT_EQ(screen().find("\nalive       n3 "), std::string::npos);
    EXPECT_TRUE(shows("cannot reach the daemon"));
    press("Escape");
    EXPECT_TRUE(shows("q: quit"));
    press("q");
    EXPECT_TRUE(shows("ended with 0"));
    cluster[0]->process().signal(SIGCONT);
}

TEST_F(Top, HonorsNoColorAndResizes)
{
    Cluster cluster = start_cluster(net(), 3);
    ASSERT_TRUE(formed(cluster));
    open(*cluster[0], "NO_COLOR=1");
    ASSERT_TRUE(shows("No problems detected."));
    EXPECT_EQ(screen(true).find("\033[32m"), std::string::npos);
    run(tmux({"resize-window", "-x", "40", "-y", "8"}));
    EXPECT_TRUE(shows("q: quit   ?: help   /: filter   left, ri"));
    run(tmux({"resize-window", "-x", "160", "-y", "60"}));
    EXPECT_TRUE(shows("q: quit   ?: help   /: filter   left, right: sort"));
    EXPECT_TRUE(shows("EVENTS"));
}
} // namespace
} // namespace lab
