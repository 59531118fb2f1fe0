/* SPDX-License-Identifier: BSD-3-Clause */
/* `starling query` and `starling rtt` on real nodes. */
#include <signal.h>

#include <filesystem>
#include <fstream>

#include "tests/lab/fixture/node.h"

namespace lab
{
namespace
{
class Queries : public LabTest
{
  protected:
    void prepare() override
    {
        build(2);
    }
    static testing::AssertionResult is_member(const Node &node)
    {
        return await(node.name + " is a member", [&] { return node.phase() == "member"; });
    }
    /* The hook logs each run to the node's standard error. */
    Flags hook_flags(const std::string &events)
    {
        std::ofstream(hook()) << R"(#!/bin/sh
echo "hook ran for $STARLING_EVENT ${STARLING_QUERY:-$STARLING_NAME}" >&2
case $STARLING_QUERY in
echo) echo "from $STARLING_NAME"; grep -o 'pay-[a-z]*' ;;
long) seq 100000 && exit 3 ;;
hang) kill -STOP $PPID; echo "follower $PPID" >&2 ;;
wait) exec sleep 60 ;;
start) (while [ -e "$0" ]; do sleep 0.05; done; seq 100000; echo "write status $?" >&2) & ;;
esac
)";
        std::filesystem::permissions(hook(), std::filesystem::perms::owner_all);
        return {"--hook.program=" + hook(), "--hook.events=" + events,
                "--hook.queries=echo,long,hang,wait,start"};
    }
    std::string hook() const
    {
        return run_dir() + "/hook";
    }
    void TearDown() override
    {
        std::filesystem::remove(hook());
    }
    static std::string ask(const Node &node, Process::Command arguments, int exit_status)
    {
        arguments.insert(arguments.begin(), {"query", "--timeout=25s"});
        const auto cli = node.run_cli(arguments);
        EXPECT_EQ(cli->wait_exit(), exit_status) << cli->err();
        return cli->out();
    }
};

TEST_F(Queries, ReportOutputStatusAndMissingHandler)
{
    Node asker(net(), 1, "udp"), other(net(), 2, "udp");
    asker.start();
    other.start(hook_flags("none"));
    ASSERT_TRUE(await("n2 is measured", [&] {
        return asker.run_cli({"rtt", "n2"})->out().find("s\n") != std::string::npos;
    }));
    ASSERT_TRUE(is_member(asker));
    EXPECT_EQ(ask(asker, {"echo", "pay-load", "--name=n2"}, 0), "n2: from n1\nn2: pay-load\n");
    const std::string out = ask(asker, {"long"}, 1);
    EXPECT_EQ(out.find("n1 (no-handler)\nn2: 1\n"), 0u) << out;
    EXPECT_NE(out.find("n2 (truncated to 480 bytes)\nn2 (exit status 3)\n"), std::string::npos);
    EXPECT_EQ(ask(asker, {"echo", "--tag=missing"}, 1), "");
}

TEST_F(Queries, StuckHandlerDelaysNoEventAndIsNotRepeated)
{
    Node node(net(), 1, "udp"), other(net(), 2, "udp");
    node.start(hook_flags("members"));
    ASSERT_TRUE(is_member(node));
    const auto stuck = node.spawn_cli({"query", "hang", "--timeout=60s"});
    ASSERT_TRUE(node.logs("follower "));
    EXPECT_EQ(ask(node, {"echo", "--timeout=200ms"}, 1), "n1 (timed-out)\n");
    other.start();
    EXPECT_TRUE(node.logs("hook ran for alive n2"));
    const std::string log = node.process().err();
    kill(std::stoi(log.substr(log.find("follower ") + 9)), SIGKILL);
    EXPECT_EQ(stuck->wait_exit(), 1);
    EXPECT_EQ(stuck->out(), "n1 (interrupted)\n");
    EXPECT_EQ(node.process().err().find("for query hang"),
              node.process().err().rfind("for query hang"));
}

TEST_F(Queries, ExcessQueryIsRefusedUntilAnotherEnds)
{
    Node node(net(), 1, "udp");
    node.start(hook_flags("none"));
    ASSERT_TRUE(is_member(node));
    std::vector<std::unique_ptr<Process>> waiting;
    for (int i = 0; i < 33; i++)
        waiting.push_back(node.spawn_cli({"query", "wait", "--timeout=60s"}));
    ASSERT_TRUE(node.logs("already asking 32 queries"));
    EXPECT_EQ(node.run_cli({"drain"})->wait_exit(), 0);
    waiting.clear();
    EXPECT_TRUE(node.await_output({"query", "unlisted"}, "no-handler"));
}

TEST_F(Queries, BackgroundProcessCanWriteAfterReply)
{
    Node node(net(), 1, "udp");
    node.start(hook_flags("none"));
    ASSERT_TRUE(is_member(node));
    EXPECT_EQ(ask(node, {"start"}, 0), "n1 (done)\n");
    std::filesystem::remove(hook()); /* tells the process to write */
    ASSERT_TRUE(node.logs("write status"));
    EXPECT_NE(node.process().err().find("write status 0"), std::string::npos);
}

} // namespace
} // namespace lab
