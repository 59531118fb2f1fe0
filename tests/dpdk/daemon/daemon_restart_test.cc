/* SPDX-License-Identifier: BSD-3-Clause */
/* The state that a node keeps across a restart. */
#include <sys/resource.h>

#include <sstream>

#include "tests/dpdk/daemon/daemon_fixture.h"

namespace
{
class DaemonRestart : public Daemon
{
  protected:
    /* Stop the daemon with `signal` and start it again. */
    void restart(int signal)
    {
        kill(child, signal);
        wait_for_exit();
        log_text.clear();
        start();
        ASSERT_TRUE(wait_for_log("is up")) << log_text;
    }
    std::string saved() const
    {
        return directory + "/test.self.saved";
    }
    void move_saved_deadlines_back(long long seconds) const
    {
        std::string text, kind, name;
        std::ifstream file(saved());
        for (std::string line; std::getline(file, line); text += line + "\n") {
            long long for_s, until_s;
            if (std::istringstream(line) >> kind >> name >> for_s >> until_s)
                line.replace(line.rfind(' ') + 1, line.npos, std::to_string(until_s - seconds));
        }
        std::ofstream(saved()) << text;
    }
};

TEST_F(DaemonRestart, DrainStateSurvivesCrashAndShutdown)
{
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    EXPECT_EQ(run_cli("drain"), "State: draining\n");
    for (int signal : {SIGKILL, SIGTERM}) {
        restart(signal);
        EXPECT_NE(log_text.find("starts in the draining state"), log_text.npos) << log_text;
        EXPECT_EQ(run_cli("health"), "State: draining\n");
    }
    EXPECT_EQ(run_cli("resume"), "State: serving\n");
    restart(SIGKILL);
    EXPECT_EQ(run_cli("health"), "State: serving\n");
}

TEST_F(DaemonRestart, StateFileSavedOnWindowsKeepsDrain)
{
    std::ofstream(saved()) << "\ufeffservice draining\r\n";
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    EXPECT_EQ(run_cli("health"), "State: draining\n");
}

TEST_F(DaemonRestart, MaintenanceExpiresWhileNodeIsDown)
{
    const long long now_s = time(nullptr);
    std::ofstream(saved()) << "service maintenance 600 " << now_s + 300 << "\n";
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    EXPECT_EQ(run_cli("health"), "State: maintenance\n");
    kill(child, SIGKILL);
    wait_for_exit();
    log_text.clear();
    std::ofstream(saved()) << "service maintenance 600 " << now_s - 1 << "\n";
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    EXPECT_EQ(run_cli("health"), "State: serving\n");
}

TEST_F(DaemonRestart, DrainRemainsIfWindowExpiresWhileNodeIsDown)
{
    const std::pair<std::vector<std::string>, std::string> cases[] = {
        {{"maintenance"}, "draining"},
        {{"drain", "maintenance --for 10m"}, "draining"},
        {{"drain --for 2h", "maintenance --for 10m"}, "draining"},
        {{"drain --for 5m", "maintenance --for 10m"}, "serving"},
        {{"maintenance", "resume", "maintenance --for 10m"}, "serving"},
    };
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    for (const auto &[commands, next] : cases) {
        SCOPED_TRACE(commands[0]);
        std::string reply;
        for (const std::string &command : commands)
            reply = run_cli(command);
        EXPECT_TRUE(reply.ends_with(", then " + next + "\n")) << reply;
        move_saved_deadlines_back(3600);
        restart(SIGKILL);
        EXPECT_EQ(run_cli("health"), "State: " + next + "\n");
    }
}

TEST_F(DaemonRestart, RestoredWindowEndsInRestoredDrain)
{
    std::ofstream(saved()) << "service draining\nservice maintenance 1 " << time(nullptr) + 600
                           << "\n";
    start();
    ASSERT_TRUE(wait_for_log("starts in the maintenance state") && wait_for_log("is up"));
    std::string state;
    while ((state = run_cli("health")) == "State: maintenance\n")
        poll(nullptr, 0, 100);
    EXPECT_EQ(state, "State: draining\n");
}

TEST_F(DaemonRestart, UnwritableStateDirectoryRaisesAlarm)
{
    setenv("STATE_DIRECTORY", (directory + "/none").c_str(), 1);
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    EXPECT_EQ(run_cli("resume"), "State: serving\n");
    const std::string reply = run_cli("drain");
    EXPECT_NE(reply.find("will revert to serving after a restart"), reply.npos) << reply;
    EXPECT_NE(run_cli("info --json").find("save-failed"), std::string::npos);
    std::filesystem::create_directory(directory + "/none");
    restart(SIGTERM);
    EXPECT_EQ(run_cli("drain"), "State: draining\n");
    EXPECT_EQ(run_cli("info --json").find("save-failed"), std::string::npos);
    unsetenv("STATE_DIRECTORY");
}

/* The file cannot grow, as on a full disk. */
TEST_F(DaemonRestart, FullDiskKeepsOldStateAndRetriesSave)
{
    const rlimit full = {1, RLIM_INFINITY}, unlimited = {RLIM_INFINITY, RLIM_INFINITY};
    signal(SIGXFSZ, SIG_IGN); /* inherited by the daemon */
    /* Setting the limits of another user's process would need CAP_SYS_RESOURCE. */
    std::ofstream(directory + "/conf", std::ios::app) << "[security]\nuser = " << geteuid() << "\n";
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    EXPECT_EQ(run_cli("drain"), "State: draining\n");
    ASSERT_EQ(prlimit(child, RLIMIT_FSIZE, &full, nullptr), 0);
    const std::string reply = run_cli("resume");
    EXPECT_NE(reply.find("will revert to draining after a restart"), reply.npos) << reply;
    EXPECT_EQ(run_cli("health"), "State: serving\n");
    restart(SIGKILL);
    EXPECT_EQ(run_cli("health"), "State: draining\n");
    ASSERT_EQ(prlimit(child, RLIMIT_FSIZE, &full, nullptr), 0);
    (void)run_cli("resume");
    ASSERT_EQ(prlimit(child, RLIMIT_FSIZE, &unlimited, nullptr), 0);
    while (run_cli("info --json").find("save-failed") != std::string::npos)
        poll(nullptr, 0, 100);
    restart(SIGKILL);
    EXPECT_EQ(run_cli("health"), "State: serving\n");
}
} // namespace
