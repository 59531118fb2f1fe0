/* SPDX-License-Identifier: BSD-3-Clause */
/* Daemon startup, reload, and shutdown. */
#include <fcntl.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>

#include "tests/dpdk/daemon/daemon_fixture.h"

TEST_F(Daemon, SigtermRemovesRuntimeFiles)
{
    start();
    pid_t pid = child;
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    EXPECT_TRUE(exists("socket"));
    EXPECT_FALSE(runtime_directory_exists(pid)) << "not even while it runs";
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_FALSE(exists("socket"));
    EXPECT_FALSE(runtime_directory_exists(pid));
}

TEST_F(Daemon, SigintExitsCleanly)
{
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    kill(child, SIGINT);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

TEST_F(Daemon, DeletedControlSocketIsRecreated)
{
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    std::filesystem::remove(directory + "/socket");
    EXPECT_TRUE(wait_for_log("its file was removed and has been recreated")) << log_text;
    EXPECT_TRUE(exists("socket"));
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_FALSE(exists("socket"));
}

/* The sd_notify(3) protocol for Type=notify services. */
TEST_F(Daemon, NotifiesSystemdOfStartReloadAndStop)
{
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/notify", directory.c_str());
    int manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ASSERT_EQ(bind(manager, (struct sockaddr *)&address, sizeof(address)), 0);
    chmod(directory.c_str(), 0711); /* every user may send to systemd's socket */
    chmod(address.sun_path, 0777);
    auto receive = [&] {
        char text[1024];
        pollfd ready = {manager, POLLIN, 0};
        ssize_t n = poll(&ready, 1, 60000) > 0 ? recv(manager, text, sizeof(text), 0) : 0;
        return std::string(text, n > 0 ? (size_t)n : 0);
    };
    /* Skip interleaved status updates and watchdog keepalives (ten per second). */
    auto wait_for_message = [&](const std::string &message) {
        std::string text = receive();
        for (int others = 0; !text.empty() && text.rfind(message, 0) != 0; others++)
            text = others < 600 ? receive() : "";
        return !text.empty();
    };
    setenv("NOTIFY_SOCKET", address.sun_path, 1);
    setenv("WATCHDOG_USEC", "400000", 1);
    start({"--workers.count", "3"});
    unsetenv("NOTIFY_SOCKET");
    unsetenv("WATCHDOG_USEC");
    EXPECT_TRUE(wait_for_message("READY=1\nSTATUS=cluster 'test': member; members: 1 of 1 up"))
        << log_text;
    EXPECT_TRUE(wait_for_message("WATCHDOG=1"));
    EXPECT_TRUE(wait_for_message("WATCHDOG=1"));
    kill(child, SIGHUP);
    EXPECT_TRUE(wait_for_message("RELOADING=1\nMONOTONIC_USEC="));
    EXPECT_TRUE(wait_for_message("READY=1"));
    kill(child, SIGTERM);
    EXPECT_TRUE(wait_for_message("STOPPING=1"));
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    close(manager);
}

TEST_F(Daemon, SighupAppliesReloadableOptionsAndListsOthers)
{
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    std::ofstream(directory + "/conf", std::ios::app)
        << "[log]\nlevel = info\n[node]\ntags = role=edge\n[protocol]\nmax_pause = 90ms\n";
    kill(child, SIGHUP);
    ASSERT_TRUE(wait_for_log("needs a restart: ")) << log_text;
    EXPECT_NE(log_text.find("applied: node.tags, log.level; needs a restart: protocol.max_pause"),
              std::string::npos)
        << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

TEST_F(Daemon, SighupWithInvalidConfigLogsLocation)
{
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    std::ofstream(directory + "/conf", std::ios::app) << "[log]\nlevel = loud\n";
    kill(child, SIGHUP);
    ASSERT_TRUE(wait_for_log("[log] level = loud")) << log_text;
    EXPECT_NE(log_text.find("reload: no changes applied: " + directory + "/conf:"),
              std::string::npos)
        << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

TEST_F(Daemon, SurvivesClosedStderr)
{
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    close(out);
    out = open("/dev/null", O_RDONLY);
    kill(child, SIGHUP); /* Triggers a log message. */
    kill(child, SIGTERM);
    int status = 0;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    child = -1;
    EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0) << status;
}

TEST_F(Daemon, SilentSeedIsNamedInTheLog)
{
    start({"--join.seeds", "10.9.0.77"});
    ASSERT_TRUE(wait_for_log("seed-unreachable: '10.9.0.77' is not responding at 10.9.0.77:7947"))
        << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

TEST_F(Daemon, SigtermWhileJoiningExitsCleanly)
{
    start({"--join.seeds", "10.9.0.77"});
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_FALSE(exists("socket"));
}

TEST_F(Daemon, SigtermWhileResolvingExitsCleanly)
{
    start({"--join.seeds", "nowhere.invalid"});
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

TEST_F(Daemon, SigtermDuringStartupExitsCleanly)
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
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    EXPECT_FALSE(exists("socket"));
}

/* The client pipelines commands without waiting for replies. */
TEST_F(Daemon, SigtermWithPendingCommandsExitsCleanly)
{
    start();
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", directory.c_str());
    int client = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT_EQ(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
    std::string commands;
    for (int i = 0; i < 500; i++)
        commands += "{\"request\": \"replace-tags\", \"tags_text\": \"\"}\n";
    ASSERT_EQ(send(client, commands.data(), commands.size(), 0), (ssize_t)commands.size());
    ASSERT_TRUE(wait_for_log("control socket: replace-tags by")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    FILE *replies = fdopen(client, "r");
    uint32_t reply_count = 0;
    for (char line[256]; fgets(line, sizeof(line), replies) != nullptr; reply_count++)
        EXPECT_TRUE(strcmp(line, "{\"ok\": true}\n") == 0 || strstr(line, "ESHUTDOWN") != nullptr)
            << line;
    EXPECT_GT(reply_count, 0u);
    fclose(replies);
}

TEST_F(Daemon, AllThreadsDropPrivileges)
{
    if (SL_SANITIZED)
        GTEST_SKIP() << "a build with a sanitizer has no sandbox";
    start({"--workers.count", "2", "--join.seeds", "a.name.invalid"});
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    EXPECT_EQ(log_text.find("sandbox"), std::string::npos) << log_text;
    for (const auto &thread :
         std::filesystem::directory_iterator("/proc/" + std::to_string(child) + "/task")) {
        std::ifstream file(thread.path() / "status");
        std::string status((std::istreambuf_iterator<char>(file)), {});
        if (status.empty()) /* The thread has exited. */
            continue;
        for (const char *line : {"\nCapPrm:\t0000000000000000\n", "\nCapEff:\t0000000000000000\n",
                                 "\nNoNewPrivs:\t1\n", "\nSeccomp:\t2\n"})
            EXPECT_NE(status.find(line), std::string::npos) << line << status;
    }
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

/* The daemon gets a restricted set of CPUs, as in a container. */
TEST_F(Daemon, AllThreadsRespectCpuAffinity)
{
    cpu_set_t all, last;
    ASSERT_EQ(sched_getaffinity(0, sizeof(all), &all), 0);
    int cpu = CPU_SETSIZE - 1;
    while (!CPU_ISSET(cpu, &all))
        cpu--;
    CPU_ZERO(&last);
    CPU_SET(cpu, &last);
    ASSERT_EQ(sched_setaffinity(0, sizeof(last), &last), 0);
    start({"--workers.count", "2"});
    sched_setaffinity(0, sizeof(all), &all);
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    for (const auto &thread :
         std::filesystem::directory_iterator("/proc/" + std::to_string(child) + "/task")) {
        cpu_set_t used;
        if (sched_getaffinity(std::stoi(thread.path().filename()), sizeof(used), &used) == 0)
            EXPECT_TRUE(CPU_EQUAL(&used, &last)) << thread.path();
        else
            EXPECT_EQ(errno, ESRCH) << "it has not ended: " << thread.path();
    }
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}

/* The test reads the socket as dpdk-telemetry.py does. */
TEST_F(Daemon, TelemetrySocketReportsNodeState)
{
    setenv("RUNTIME_DIRECTORY", directory.c_str(), 1);
    start({"--eal.telemetry", "yes"});
    unsetenv("RUNTIME_DIRECTORY");
    ASSERT_TRUE(wait_for_log("bootstrapped cluster")) << log_text;
    struct sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/dpdk/starling/dpdk_telemetry.v2",
             directory.c_str());
    int client = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    ASSERT_EQ(connect(client, (struct sockaddr *)&address, sizeof(address)), 0) << strerror(errno);
    auto query = [&](const std::string &command) {
        static char reply[16384];
        if (!command.empty() && send(client, command.data(), command.size(), 0) < 0)
            return std::string("cannot send");
        ssize_t bytes = recv(client, reply, sizeof(reply), 0);
        return std::string(reply, bytes > 0 ? (size_t)bytes : 0);
    };
    EXPECT_NE(query("").find("max_output_len"), std::string::npos);
    std::string info = query("/starling/info");
    EXPECT_NE(info.find("\"cluster\":\"test\""), std::string::npos) << info;
    EXPECT_NE(info.find("\"alive\":1"), std::string::npos) << info;
    std::string members = query("/starling/members,0");
    EXPECT_NE(members.find("\"name\":[\"self\"]"), std::string::npos) << members;
    EXPECT_NE(members.find("\"address\":[\"10.9.0.1:7947\"]"), std::string::npos) << members;
    EXPECT_NE(members.find("\"next\":0"), std::string::npos) << members;
    std::string stats = query("/starling/stats");
    size_t next = stats.find("\"next\":");
    ASSERT_NE(next, std::string::npos) << stats;
    EXPECT_NE(stats.find("\"probes_started\":"), std::string::npos) << stats;
    EXPECT_EQ(stats.back(), '}');
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
    close(client);
}

TEST_F(Daemon, SigtermWithTwoWorkersExitsCleanly)
{
    start({"--workers.count", "3"});
    ASSERT_TRUE(wait_for_log("is up")) << log_text;
    kill(child, SIGTERM);
    EXPECT_EQ(wait_for_exit(), 0) << log_text;
}
