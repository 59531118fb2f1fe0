/* SPDX-License-Identifier: BSD-3-Clause */
/* Event hooks run by a real daemon. */
#include "tests/dpdk/daemon/daemon_fixture.h"

TEST_F(Daemon, NonExecutableHookFailsStartup)
{
    std::string program = hook("true");
    chmod(program.c_str(), 0644);
    start({"--hook.program", program});
    EXPECT_EQ(wait_for_exit(), 2);
    EXPECT_NE(log_text.find("[hook] program: '" + program + "' is not an executable file"),
              std::string::npos)
        << log_text;
}

/* The hook waits until the follower sleeps, by which time it has recorded the hook's PID. */
TEST_F(Daemon, ProcessThatRunsHooksIsRestartedIfKilled)
{
    start({"--hook.program", hook("until grep -q '^State:.S' /proc/$PPID/status; do :; done\n"
                                  "echo \"$STARLING_EVENT for $PPID\"; exec sleep 1000")});
    pid_t follower = wait_for_pid(" for ");
    ASSERT_GT(follower, 1) << log_text;
    log_text.clear();
    kill(follower, SIGKILL);
    pid_t next = wait_for_pid(" for ");
    ASSERT_GT(next, 1) << log_text;
    EXPECT_NE(next, follower);
    log_text.clear();
    kill(next, SIGKILL); /* It is restarted after two seconds. */
    EXPECT_TRUE(wait_for_log("events are not being delivered")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << "programs that go on would keep the pipe open: " << log_text;
}

TEST_F(Daemon, HookDoesNotInheritIgnoredSigpipe)
{
    start({"--hook.program", hook("sh -c 'kill -PIPE $$'; echo \"status $? seen\"")});
    ASSERT_TRUE(wait_for_log(" seen\n")) << log_text;
    EXPECT_NE(log_text.find("status 141 seen"), std::string::npos) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

TEST_F(Daemon, HookReceivesOnlySelectedEvents)
{
    const std::string program = hook("echo \"got $STARLING_EVENT\"");
    start({"--hook.program", program, "--hook.events", "user"});
    ASSERT_TRUE(wait_for_log("bootstrapped cluster")) << log_text;
    run_cli("send-event deploy");
    ASSERT_TRUE(wait_for_log("got user\n")) << log_text;
    EXPECT_EQ(log_text.find("got "), log_text.find("got user")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

TEST_F(Daemon, BrokerSurvivesSighupAndItsDeathEndsDaemonAndHook)
{
    start({"--hook.program", hook("echo \"$STARLING_EVENT for $PPID\"")});
    pid_t follower = wait_for_pid(" for ");
    ASSERT_GT(follower, 1) << log_text;
    std::ifstream status("/proc/" + std::to_string(follower) + "/status");
    pid_t broker = 0;
    for (std::string line; std::getline(status, line);)
        if (line.rfind("PPid:", 0) == 0)
            broker = (pid_t)std::stoi(line.substr(5));
    ASSERT_GT(broker, 1);
    ASSERT_NE(broker, child);
    log_text.clear();
    kill(broker, SIGHUP);
    kill(follower, SIGHUP);
    ASSERT_GT(wait_for_pid(" for "), 1) << log_text;
    kill(broker, SIGKILL);
    EXPECT_TRUE(wait_for_log("starling-broker exited unexpectedly")) << log_text;
    EXPECT_EQ(wait_for_exit(), 1) << "its follower ends with it: " << log_text;
}

TEST_F(Daemon, DeletedHookRaisesAlarmUntilRestored)
{
    std::string program = hook("echo \"$STARLING_EVENT for $PPID\"");
    start({"--hook.program", program, "--hook.events", "all"});
    pid_t follower = wait_for_pid("resync for ");
    ASSERT_GT(follower, 1) << log_text;
    std::filesystem::remove(program);
    kill(follower, SIGKILL);
    EXPECT_TRUE(wait_for_log("(hook.program) cannot be started: No such file")) << log_text;
    hook("echo \"got $STARLING_EVENT\"");
    run_cli("send-event deploy");
    EXPECT_TRUE(wait_for_log("got user")) << log_text;
    EXPECT_TRUE(wait_for_log("cleared (hook-failed)")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

class DaemonGroupHook : public Daemon
{
  protected:
    /* Start the only candidate of a group, with a hook that handles one type of event. */
    void start_owner(const std::string &event, const std::string &lines)
    {
        std::ofstream(directory + "/conf", std::ios::app)
            << "[failover]\nvoters = self\nlease_duration = 2s\n"
            << "[group g]\nrequire_quorum = no\ncandidates = self\n";
        start({"--hook.program", hook("[ $STARLING_EVENT = " + event + " ] || exit 0\n" + lines)});
    }
    void await_ownership() const
    {
        while (run_cli("group").find("active") == std::string::npos)
            poll(nullptr, 0, 100);
    }
};

TEST_F(DaemonGroupHook, FailedRunRaisesAlarmAndIsRepeatedByRestartedRunner)
{
    start_owner("group-acquired", "echo \"run for $PPID\"; [ -e $0.works ] && echo done");
    const pid_t follower = wait_for_pid("run for ");
    ASSERT_GT(follower, 1) << log_text;
    ASSERT_TRUE(wait_for_log("has failed on a group's event")) << log_text;
    kill(follower, SIGKILL);
    log_text.clear();
    while (wait_for_pid("run for ") == follower)
        log_text.clear();
    log_text.clear();
    std::ofstream(directory + "/hook.works") << "";
    EXPECT_TRUE(wait_for_log("done\n") && wait_for_log("cleared (hook-failed)")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

TEST_F(DaemonGroupHook, ShutdownWaitsForRepeatedRelease)
{
    start_owner("group-released", "echo >>$0.runs; [ $(wc -l <$0.runs) = 3 ] && touch $0.done");
    await_ownership();
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_TRUE(exists("hook.done")) << log_text;
}

TEST_F(DaemonGroupHook, ShutdownGivesUpOnReleaseThatKeepsFailing)
{
    start_owner("group-released", "false");
    await_ownership();
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_EQ(log_text.find("has not finished"), std::string::npos) << log_text;
}

TEST_F(DaemonGroupHook, ReleaseThatKeptFailingIsRepeatedAfterRestart)
{
    start_owner("group-released", "[ -e $0.works ] && echo \"released $STARLING_GROUP\"");
    await_ownership();
    run_cli("drain --force");
    ASSERT_TRUE(wait_for_log("has failed on a group's event")) << log_text;
    kill(child, SIGTERM);
    ASSERT_EQ(wait_for_exit(), 0) << log_text;

    log_text.clear();
    start({"--hook.program", directory + "/hook"});
    ASSERT_TRUE(wait_for_log("has failed on a group's event")) << log_text;
    std::ofstream(directory + "/hook.works") << "";
    EXPECT_TRUE(wait_for_log("released g\n") && wait_for_log("cleared (hook-failed)")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_EQ(std::filesystem::file_size(directory + "/test.self.released"), 0u);
}

TEST_F(DaemonGroupHook, RunningAndQueuedReleasesAreRepeatedAfterRestart)
{
    std::ofstream(directory + "/conf", std::ios::app)
        << "[group h]\nrequire_quorum = no\ncandidates = self\n";
    start_owner("group-released", "[ -e $0.works ] || exec sleep 1000\n"
                                  "echo \"released $STARLING_GROUP\"");
    const auto owns_both = [](const std::string &groups) {
        return groups.find("active") != groups.rfind("active");
    };
    while (!owns_both(run_cli("group")))
        poll(nullptr, 0, 100);
    run_cli("drain --force");
    /* The first run has timed out, so the second one has not. */
    ASSERT_TRUE(wait_for_log("has failed on a group's event")) << log_text;
    kill(child, SIGKILL);
    wait_for_exit();
    std::ifstream saved(directory + "/test.self.released");
    const std::string events(std::istreambuf_iterator<char>(saved), {});
    ASSERT_TRUE(events.contains("\"g\"") && events.contains("\"h\"")) << events;

    log_text.clear();
    std::ofstream(directory + "/hook.works") << "";
    start({"--hook.program", directory + "/hook"});
    EXPECT_TRUE(wait_for_log("released g\n") && wait_for_log("released h\n")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_EQ(std::filesystem::file_size(directory + "/test.self.released"), 0u);
}

TEST_F(DaemonGroupHook, SlowReleaseThatSucceedsIsNotKeptForRestart)
{
    start_owner("group-released", "until [ -s ${0%/*}/test.self.released ]; do sleep 0.1; done");
    await_ownership();
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_EQ(log_text.find("timed out"), std::string::npos) << log_text;
    EXPECT_EQ(std::filesystem::file_size(directory + "/test.self.released"), 0u);
}
