/* SPDX-License-Identifier: BSD-3-Clause */
/* Hooks that a daemon's events start. */
#include "tests/dpdk/daemon/daemon_fixture.h"

TEST_F(Daemon, AHookThatCannotBeRunIsRefusedAtTheStart)
{
    std::string program = hook("true");
    chmod(program.c_str(), 0644);
    start({"--hook.program", program});
    EXPECT_EQ(ends(), 2);
    EXPECT_NE(said.find("[hook] program: '" + program + "' is not an executable file"),
              std::string::npos)
        << said;
}

/* Only a follower that waits for its program has noted whom to end with it. */
TEST_F(Daemon, AHookGoesOnAfterItsFollowerWasKilled)
{
    start({"--hook.program", hook("until grep -q '^State:.S' /proc/$PPID/status; do :; done\n"
                                  "echo \"$STARLING_EVENT for $PPID\"; exec sleep 1000")});
    pid_t follower = says_pid(" for ");
    ASSERT_GT(follower, 1) << said;
    said.clear();
    kill(follower, SIGKILL);
    pid_t next = says_pid(" for ");
    ASSERT_GT(next, 1) << said;
    EXPECT_NE(next, follower);
    said.clear();
    kill(next, SIGKILL); /* the next one comes after two seconds */
    EXPECT_TRUE(says("events are not being delivered")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << "programs that go on would keep the pipe open: " << said;
}

TEST_F(Daemon, AHookGetsTheEventsThatItIsFor)
{
    const std::string program = hook("echo \"got $STARLING_EVENT\"");
    start({"--hook.program", program, "--hook.events", "user"});
    ASSERT_TRUE(says("bootstrapped cluster")) << said;
    ask("send-event deploy");
    ASSERT_TRUE(says("got user\n")) << said;
    EXPECT_EQ(said.find("got "), said.find("got user")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}

TEST_F(Daemon, AHookOutlastsSighupAndIsAnAlarmWithoutItsMgr)
{
    start({"--hook.program", hook("echo \"$STARLING_EVENT for $PPID\"")});
    pid_t follower = says_pid(" for ");
    ASSERT_GT(follower, 1) << said;
    std::ifstream status("/proc/" + std::to_string(follower) + "/status");
    pid_t mgr = 0;
    for (std::string line; std::getline(status, line);)
        if (line.rfind("PPid:", 0) == 0)
            mgr = (pid_t)std::stoi(line.substr(5));
    ASSERT_GT(mgr, 1);
    ASSERT_NE(mgr, child);
    said.clear();
    kill(mgr, SIGHUP);
    kill(follower, SIGHUP);
    ASSERT_GT(says_pid(" for "), 1) << said;
    kill(mgr, SIGKILL);
    EXPECT_TRUE(says("events are no longer delivered")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << "its follower ends with it: " << said;
}

TEST_F(Daemon, AHookThatIsDeletedLaterIsAnAlarmUntilItIsThereAgain)
{
    std::string program = hook("echo \"$STARLING_EVENT for $PPID\"");
    start({"--hook.program", program, "--hook.events", "all"});
    pid_t follower = says_pid("resync for ");
    ASSERT_GT(follower, 1) << said;
    std::filesystem::remove(program);
    kill(follower, SIGKILL);
    EXPECT_TRUE(says("(hook.program) cannot be started: No such file")) << said;
    hook("echo \"got $STARLING_EVENT\"");
    ask("send-event deploy");
    EXPECT_TRUE(says("got user")) << said;
    EXPECT_TRUE(says("cleared (hook-failed)")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}
