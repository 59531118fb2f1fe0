/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts that fail: one line says why. */
#include <algorithm>

#include "tests/dpdk/daemon/daemon_fixture.h"

TEST_F(Daemon, APortThatIsNotThereIsOneLineAndExitCode1)
{
    start({"--port.device", "af_packet:nosuchif0"});
    EXPECT_EQ(ends(), 1);
    EXPECT_EQ(std::count(said.begin(), said.end(), '\n'), 1) << said;
    EXPECT_NE(said.find("nosuchif0"), std::string::npos) << said;
}

TEST_F(Daemon, TooLittleMemoryIsOneLineThatSaysHowMuch)
{
    start({"--protocol.max_members", "4000000"});
    EXPECT_EQ(ends(), 1);
    EXPECT_EQ(std::count(said.begin(), said.end(), '\n'), 1) << said;
    EXPECT_NE(said.find("memory"), std::string::npos) << said;
}

TEST_F(Daemon, FramesLongerThanThePortTakesAreRefusedWithTheLongestThatFits)
{
    start({"--protocol.max_udp_payload=8000"});
    EXPECT_TRUE(says("MTU 1500 is too small for frames of 8000 bytes; set max_udp_payload = 1472"))
        << said;
    EXPECT_EQ(ends(), 1);
}

TEST_F(Daemon, AnUnknownKeyIsExitCode2)
{
    start({"--port.sepc\033[2J", "ring"});
    EXPECT_EQ(ends(), 2);
    EXPECT_EQ(said.find('\033'), std::string::npos) << "a terminal would obey";
    EXPECT_EQ(std::count(said.begin(), said.end(), '\n'), 1) << said;
}

TEST_F(Daemon, AnAnswerThatTheDiskDoesNotTakeIsExitCode1)
{
    for (const char *flag : {"--print-config", "--help", "--version"}) {
        std::string command = std::string(SL_DAEMON_PROGRAM) + " " + flag + " 2>&1 >/dev/full";
        FILE *pipe = popen(command.c_str(), "r");
        char line[512] = "";
        EXPECT_NE(fgets(line, sizeof(line), pipe), nullptr) << flag;
        EXPECT_NE(std::string(line).find("cannot write the answer"), std::string::npos) << line;
        EXPECT_EQ(WEXITSTATUS(pclose(pipe)), 1) << flag;
    }
}

TEST_F(Daemon, ASecondDaemonOnTheSocketIsRefused)
{
    start();
    ASSERT_TRUE(says("is up")) << said;
    pid_t first = child;
    int first_out = out;
    said.clear();
    start();
    EXPECT_EQ(ends(), 1);
    EXPECT_EQ(std::count(said.begin(), said.end(), '\n'), 1) << said;
    close(out);
    child = first;
    out = first_out;
    EXPECT_TRUE(exists("socket")) << "the first one's is untouched";
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0);
}
