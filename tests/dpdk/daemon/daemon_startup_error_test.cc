/* SPDX-License-Identifier: BSD-3-Clause */
/* Startup failures must print a one-line error and set the exit code. */
#include <algorithm>

#include "tests/dpdk/daemon/daemon_fixture.h"

TEST_F(Daemon, MissingInterfaceExitsWith1)
{
    start({"--port.device", "af_packet:nosuchif0"});
    EXPECT_EQ(wait_for_exit(), 1);
    EXPECT_EQ(std::count(log_text.begin(), log_text.end(), '\n'), 1) << log_text;
    EXPECT_NE(log_text.find("nosuchif0"), std::string::npos) << log_text;
}

TEST_F(Daemon, InsufficientMemoryExitsWith1)
{
    start({"--protocol.max_members", "4000000", "--eal.hugepages=auto"});
    EXPECT_EQ(wait_for_exit(), 1);
    EXPECT_EQ(std::count(log_text.begin(), log_text.end(), '\n'), 1) << log_text;
    EXPECT_NE(log_text.find("MiB is for max_members"), std::string::npos) << log_text;
    EXPECT_NE(log_text.find("set memory = "), std::string::npos) << log_text;
}

TEST_F(Daemon, PayloadAboveMtuErrorShowsMaximum)
{
    start({"--protocol.max_udp_payload=8000"});
    EXPECT_TRUE(wait_for_log(
        "MTU 1500 is too small for a UDP payload of 8000 bytes; set max_udp_payload = 1472"))
        << log_text;
    EXPECT_EQ(wait_for_exit(), 1);
}

TEST_F(Daemon, UnknownOptionExitsWith2)
{
    start({"--port.sepc\033[2J", "ring"});
    EXPECT_EQ(wait_for_exit(), 2);
    EXPECT_EQ(log_text.find('\033'), std::string::npos) << "escape sequences must not be logged";
    EXPECT_EQ(std::count(log_text.begin(), log_text.end(), '\n'), 1) << log_text;
}

TEST_F(Daemon, OutputErrorExitsWith1)
{
    for (const char *flag : {"--print-config", "--help", "--version"}) {
        std::string command = std::string(SL_DAEMON_PROGRAM) + " " + flag + " 2>&1 >/dev/full";
        FILE *pipe = popen(command.c_str(), "r");
        char line[512] = "";
        EXPECT_NE(fgets(line, sizeof(line), pipe), nullptr) << flag;
        EXPECT_NE(std::string(line).find("cannot write to standard output"), std::string::npos)
            << line;
        EXPECT_EQ(WEXITSTATUS(pclose(pipe)), 1) << flag;
    }
}

TEST_F(Daemon, SecondDaemonOnSameSocketFails)
{
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    pid_t first = child;
    int first_out = out;
    log_text.clear();
    start();
    EXPECT_EQ(wait_for_exit(), 1);
    EXPECT_EQ(std::count(log_text.begin(), log_text.end(), '\n'), 1) << log_text;
    close(out);
    child = first;
    out = first_out;
    EXPECT_TRUE(exists("socket")) << "the first one's is untouched";
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0);
}
