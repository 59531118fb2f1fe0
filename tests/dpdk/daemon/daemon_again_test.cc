/* SPDX-License-Identifier: BSD-3-Clause */
/* The state that a node keeps across a restart. */
#include <sys/resource.h>

#include "tests/dpdk/daemon/daemon_fixture.h"

namespace
{
class DaemonAgain : public Daemon
{
  protected:
    /* Ends it by a signal, and starts it anew. */
    void restart(int signal)
    {
        kill(child, signal);
        ends();
        said.clear();
        start();
        ASSERT_TRUE(says("is up")) << said;
    }
    std::string saved() const
    {
        return folder + "/test.self.saved";
    }
};

TEST_F(DaemonAgain, WhatAnOperatorAnnouncedSurvivesACrashAndAnOrderlyEnd)
{
    start();
    ASSERT_TRUE(says("is up")) << said;
    EXPECT_EQ(ask("drain"), "State: draining\n");
    for (int signal : {SIGKILL, SIGTERM}) {
        restart(signal);
        EXPECT_NE(said.find("announces draining, as before its restart"), said.npos) << said;
        EXPECT_EQ(ask("health"), "State: draining\n");
    }
    EXPECT_EQ(ask("resume"), "State: serving\n");
    restart(SIGKILL);
    EXPECT_EQ(ask("health"), "State: serving\n");
}

TEST_F(DaemonAgain, MaintenanceIsOverWhenItsTimeIsThoughTheNodeWasDown)
{
    const long long now_s = time(nullptr);
    std::ofstream(saved()) << "service maintenance 600 " << now_s + 300 << "\n";
    start();
    ASSERT_TRUE(says("is up")) << said;
    EXPECT_EQ(ask("health"), "State: maintenance\n");
    kill(child, SIGKILL);
    ends();
    said.clear();
    std::ofstream(saved()) << "service maintenance 600 " << now_s - 1 << "\n";
    start();
    ASSERT_TRUE(says("is up")) << said;
    EXPECT_EQ(ask("health"), "State: serving\n");
}

TEST_F(DaemonAgain, WhoCannotKeepItSaysSoToTheOperatorUntilItCan)
{
    setenv("STATE_DIRECTORY", (folder + "/none").c_str(), 1);
    start();
    ASSERT_TRUE(says("is up")) << said;
    EXPECT_EQ(ask("resume"), "State: serving\n");
    const std::string answer = ask("drain");
    EXPECT_NE(answer.find("will announce serving after a restart"), answer.npos) << answer;
    EXPECT_NE(ask("info --json").find("drain-save-failed"), std::string::npos);
    std::filesystem::create_directory(folder + "/none");
    restart(SIGTERM);
    EXPECT_EQ(ask("drain"), "State: draining\n");
    EXPECT_EQ(ask("info --json").find("drain-save-failed"), std::string::npos);
    unsetenv("STATE_DIRECTORY");
}

/* The file cannot grow, as on a full disk. */
TEST_F(DaemonAgain, AFullDiskKeepsTheOldAnnouncementAndGetsTheNewOneOnceItHasRoom)
{
    const rlimit full = {1, RLIM_INFINITY}, room = {RLIM_INFINITY, RLIM_INFINITY};
    signal(SIGXFSZ, SIG_IGN); /* for the daemon, too */
    /* Setting the limits of another user's process would need CAP_SYS_RESOURCE. */
    std::ofstream(folder + "/conf", std::ios::app) << "[security]\nuser = " << geteuid() << "\n";
    start();
    ASSERT_TRUE(says("is up")) << said;
    EXPECT_EQ(ask("drain"), "State: draining\n");
    ASSERT_EQ(prlimit(child, RLIMIT_FSIZE, &full, nullptr), 0);
    const std::string answer = ask("resume");
    EXPECT_NE(answer.find("will announce draining after a restart"), answer.npos) << answer;
    EXPECT_EQ(ask("health"), "State: serving\n");
    restart(SIGKILL);
    EXPECT_EQ(ask("health"), "State: draining\n");
    ASSERT_EQ(prlimit(child, RLIMIT_FSIZE, &full, nullptr), 0);
    (void)ask("resume");
    ASSERT_EQ(prlimit(child, RLIMIT_FSIZE, &room, nullptr), 0);
    while (ask("info --json").find("drain-save-failed") != std::string::npos)
        poll(nullptr, 0, 100);
    restart(SIGKILL);
    EXPECT_EQ(ask("health"), "State: serving\n");
}
} // namespace
