/* SPDX-License-Identifier: BSD-3-Clause */
/* A daemon's life, from its start to its end by a signal. */
#include <fcntl.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>

#include "tests/dpdk/daemon/daemon_fixture.h"

TEST_F(Daemon, SigtermToAMemberLeavesNothing)
{
    start();
    pid_t pid = child;
    ASSERT_TRUE(says("is up")) << said;
    EXPECT_TRUE(exists("socket"));
    EXPECT_FALSE(runtime_directory_exists(pid)) << "not even while it runs";
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
    EXPECT_FALSE(exists("socket"));
    EXPECT_FALSE(runtime_directory_exists(pid));
}

TEST_F(Daemon, SigintEndsItToo)
{
    start();
    ASSERT_TRUE(says("is up")) << said;
    kill(child, SIGINT);
    EXPECT_EQ(ends(), 0) << said;
}

TEST_F(Daemon, AControlSocketThatWasRemovedIsMadeAgain)
{
    start();
    ASSERT_TRUE(says("is up")) << said;
    std::filesystem::remove(folder + "/socket");
    EXPECT_TRUE(says("its file was removed and has been recreated")) << said;
    EXPECT_TRUE(exists("socket"));
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
    EXPECT_FALSE(exists("socket"));
}

/* sd_notify(3)'s words for Type=notify. */
TEST_F(Daemon, TheServiceManagerHearsWhenItIsUpReloadsAndLeaves)
{
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/notify", folder.c_str());
    int manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ASSERT_EQ(bind(manager, (struct sockaddr *)&address, sizeof(address)), 0);
    chmod(folder.c_str(), 0711); /* every user may send to systemd's socket */
    chmod(address.sun_path, 0777);
    auto heard = [&] {
        char text[1024];
        pollfd ready = {manager, POLLIN, 0};
        ssize_t n = poll(&ready, 1, 60000) > 0 ? recv(manager, text, sizeof(text), 0) : 0;
        return std::string(text, n > 0 ? (size_t)n : 0);
    };
    /* Other messages come between: the node's status, and ten signs of life a second. */
    auto hears = [&](const std::string &message) {
        std::string text = heard();
        for (int others = 0; !text.empty() && text.rfind(message, 0) != 0; others++)
            text = others < 600 ? heard() : "";
        return !text.empty();
    };
    setenv("NOTIFY_SOCKET", address.sun_path, 1);
    setenv("WATCHDOG_USEC", "400000", 1);
    start({"--workers.count", "2"});
    unsetenv("NOTIFY_SOCKET");
    unsetenv("WATCHDOG_USEC");
    EXPECT_TRUE(hears("READY=1\nSTATUS=cluster 'test': member; members: 1 of 1 up")) << said;
    EXPECT_TRUE(hears("WATCHDOG=1"));
    EXPECT_TRUE(hears("WATCHDOG=1"));
    kill(child, SIGHUP);
    EXPECT_TRUE(hears("RELOADING=1\nMONOTONIC_USEC="));
    EXPECT_TRUE(hears("READY=1"));
    kill(child, SIGTERM);
    EXPECT_TRUE(hears("STOPPING=1"));
    EXPECT_EQ(ends(), 0) << said;
    close(manager);
}

TEST_F(Daemon, SighupTakesOverWhatARunningNodeCanAndNamesTheRest)
{
    start();
    ASSERT_TRUE(says("is up")) << said;
    std::ofstream(folder + "/conf", std::ios::app)
        << "[log]\nlevel = info\n[node]\ntags = role=edge\n[protocol]\nmax_pause = 90ms\n";
    kill(child, SIGHUP);
    ASSERT_TRUE(says("needs a restart: ")) << said;
    EXPECT_NE(said.find("applied: node.tags, log.level; needs a restart: protocol.max_pause"),
              std::string::npos)
        << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}

TEST_F(Daemon, SighupWithABrokenFileChangesNothingAndSaysWhere)
{
    start();
    ASSERT_TRUE(says("is up")) << said;
    std::ofstream(folder + "/conf", std::ios::app) << "[log]\nlevel = loud\n";
    kill(child, SIGHUP);
    ASSERT_TRUE(says("[log] level = loud")) << said;
    EXPECT_NE(said.find("reload: nothing is changed: " + folder + "/conf:"), std::string::npos)
        << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}

TEST_F(Daemon, ReaderOfStderrThatGoesAwayChangesNothing)
{
    start();
    ASSERT_TRUE(says("is up")) << said;
    close(out);
    out = open("/dev/null", O_RDONLY);
    kill(child, SIGHUP); /* which writes a line */
    kill(child, SIGTERM);
    int status = 0;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    child = -1;
    EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0) << status;
}

TEST_F(Daemon, SilentSeedIsNamedInTheLog)
{
    start({"--join.seeds", "10.9.0.77"});
    ASSERT_TRUE(says("seed-unreachable: '10.9.0.77' is not responding at 10.9.0.77:7947")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}

TEST_F(Daemon, SigtermWhileJoiningWithAnUnreachableSeed)
{
    start({"--join.seeds", "10.9.0.77"});
    ASSERT_TRUE(says("is up")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
    EXPECT_FALSE(exists("socket"));
}

TEST_F(Daemon, SigtermWhileResolvingANameThatDoesNotExist)
{
    start({"--join.seeds", "nowhere.invalid"});
    ASSERT_TRUE(says("is up")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}

TEST_F(Daemon, SigtermBeforeItIsUp)
{
    start();
    /* Blocked signals show that main() has begun; EAL starts long after that. fork() blocks them
     * for a moment, too, before the process gets its name. */
    std::string status = "/proc/" + std::to_string(child) + "/status", line;
    for (bool blocked = false; !blocked;) {
        std::ifstream file(status);
        bool is_named = std::getline(file, line) && line == "Name:\tstarlingd";
        while (is_named && std::getline(file, line))
            if (line.rfind("SigBlk:", 0) == 0)
                blocked = std::stoull(line.substr(7), nullptr, 16) & (1ull << (SIGTERM - 1));
    }
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
    EXPECT_FALSE(exists("socket"));
}

/* A client without patience: it sends commands and does not wait for their results. */
TEST_F(Daemon, SigtermInTheMiddleOfCommands)
{
    start();
    ASSERT_TRUE(says("is up")) << said;
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", folder.c_str());
    int client = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT_EQ(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
    std::string commands;
    for (int i = 0; i < 500; i++)
        commands += "{\"request\": \"replace-tags\", \"tags_text\": \"\"}\n";
    ASSERT_EQ(send(client, commands.data(), commands.size(), 0), (ssize_t)commands.size());
    ASSERT_TRUE(says("control socket: replace-tags by")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
    FILE *answers = fdopen(client, "r");
    uint32_t answered = 0;
    for (char line[256]; fgets(line, sizeof(line), answers) != nullptr; answered++)
        EXPECT_TRUE(strcmp(line, "{\"ok\": true}\n") == 0 || strstr(line, "ESHUTDOWN") != nullptr)
            << line;
    EXPECT_GT(answered, 0u);
    fclose(answers);
}

TEST_F(Daemon, KeepsNoRightThatItsPortDoesNotNeed)
{
    if (SL_SANITIZED)
        GTEST_SKIP() << "a build with a sanitizer has no sandbox";
    start({"--workers.count", "1", "--join.seeds", "a.name.invalid"});
    ASSERT_TRUE(says("is up")) << said;
    EXPECT_EQ(said.find("sandbox"), std::string::npos) << said;
    for (const auto &thread :
         std::filesystem::directory_iterator("/proc/" + std::to_string(child) + "/task")) {
        std::ifstream file(thread.path() / "status");
        std::string status((std::istreambuf_iterator<char>(file)), {});
        if (status.empty()) /* it has ended since */
            continue;
        for (const char *line : {"\nCapPrm:\t0000000000000000\n", "\nCapEff:\t0000000000000000\n",
                                 "\nNoNewPrivs:\t1\n", "\nSeccomp:\t2\n"})
            EXPECT_NE(status.find(line), std::string::npos) << line << status;
    }
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}

/* The daemon gets a restricted set of CPUs, as in a container. */
TEST_F(Daemon, AllItsThreadsStayOnTheCpusThatItMayUse)
{
    cpu_set_t all, last;
    ASSERT_EQ(sched_getaffinity(0, sizeof(all), &all), 0);
    int cpu = CPU_SETSIZE - 1;
    while (!CPU_ISSET(cpu, &all))
        cpu--;
    CPU_ZERO(&last);
    CPU_SET(cpu, &last);
    ASSERT_EQ(sched_setaffinity(0, sizeof(last), &last), 0);
    start({"--workers.count", "1"});
    sched_setaffinity(0, sizeof(all), &all);
    ASSERT_TRUE(says("is up")) << said;
    for (const auto &thread :
         std::filesystem::directory_iterator("/proc/" + std::to_string(child) + "/task")) {
        cpu_set_t used;
        if (sched_getaffinity(std::stoi(thread.path().filename()), sizeof(used), &used) == 0)
            EXPECT_TRUE(CPU_EQUAL(&used, &last)) << thread.path();
        else
            EXPECT_EQ(errno, ESRCH) << "it has not ended: " << thread.path();
    }
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}

/* The test reads the socket as dpdk-telemetry.py does. */
TEST_F(Daemon, DpdksTelemetrySocketShowsTheNode)
{
    setenv("RUNTIME_DIRECTORY", folder.c_str(), 1);
    start({"--eal.telemetry", "yes"});
    unsetenv("RUNTIME_DIRECTORY");
    ASSERT_TRUE(says("bootstrapped cluster")) << said;
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/dpdk/starling/dpdk_telemetry.v2",
             folder.c_str());
    int client = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    ASSERT_EQ(connect(client, (struct sockaddr *)&address, sizeof(address)), 0) << strerror(errno);
    auto ask = [&](const std::string &command) {
        static char answer[16384];
        if (!command.empty() && send(client, command.data(), command.size(), 0) < 0)
            return std::string("cannot send");
        ssize_t bytes = recv(client, answer, sizeof(answer), 0);
        return std::string(answer, bytes > 0 ? (size_t)bytes : 0);
    };
    EXPECT_NE(ask("").find("max_output_len"), std::string::npos);
    std::string info = ask("/starling/info");
    EXPECT_NE(info.find("\"cluster\":\"test\""), std::string::npos) << info;
    EXPECT_NE(info.find("\"alive\":1"), std::string::npos) << info;
    std::string members = ask("/starling/members,0");
    EXPECT_NE(members.find("\"name\":[\"self\"]"), std::string::npos) << members;
    EXPECT_NE(members.find("\"address\":[\"10.9.0.1:7947\"]"), std::string::npos) << members;
    EXPECT_NE(members.find("\"next\":0"), std::string::npos) << members;
    std::string stats = ask("/starling/stats");
    size_t next = stats.find("\"next\":");
    ASSERT_NE(next, std::string::npos) << stats;
    EXPECT_NE(stats.find("\"probes_started\":"), std::string::npos) << stats;
    EXPECT_EQ(stats.back(), '}');
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
    close(client);
}

TEST_F(Daemon, WithWorkersOfItsOwnItEndsAsWell)
{
    start({"--workers.count", "2"});
    ASSERT_TRUE(says("is up")) << said;
    kill(child, SIGTERM);
    EXPECT_EQ(ends(), 0) << said;
}
