/* SPDX-License-Identifier: BSD-3-Clause */
/* The companion process of real members, over loopback UDP sockets. */
#include <gtest/gtest.h>
#include <starling/agent.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <thread>

#include "lib/libstarling/embedded.h"
#include "ports/bindings/c/agent_private.h"
#include "ports/programs/notice/shared.h"
#include "tests/embed/sized_struct.h"
#include "tests/unit/reserved_port.h"

namespace
{

constexpr int kTimeoutMs = 30000;

std::string ReadFile(const std::string &path)
{
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

/*
 * The observer runs in this process, and the member in a child. This process adopts the companion.
 */
class Companion : public testing::Test
{
  protected:
    void SetUp() override
    {
        void *head;
        size_t bytes;
        if (syscall(SYS_get_robust_list, 0, &head, &bytes) != 0 && errno == ENOSYS)
            GTEST_SKIP() << "the companion requires robust futexes, which QEMU's user mode lacks";
        prctl(PR_SET_CHILD_SUBREAPER, 1);
    }

    void TearDown() override
    {
        unsetenv("STARLING_NOTICE");
        sl_agent_destroy(agent);
        if (member > 0)
            kill(-member, SIGKILL);
        while (wait(nullptr) > 0)
            continue;
    }

    /* With this max_pause, only a notice can cause a death. */
    int Start(const char *name, const char *listen, const char *setting)
    {
        const std::string keys = "AES-128-GCM " + std::string(64, '1');
        const char *settings[] = {"max_members=64", "max_pause=60s", setting, nullptr};
        const char *seeds[] = {seed.c_str(), nullptr};
        auto node = Sized<sl_node_options>();
        auto options = Sized<sl_agent_options>();
        node.cluster = "companion";
        node.name = name;
        node.keys = keys.c_str();
        node.settings = settings;
        options.node = &node;
        options.listen = listen;
        options.seeds = seeds;
        return sl_agent_start(&options, &agent, errbuf);
    }

    int StartMember()
    {
        return Start("member", "127.0.0.1:0", "crash_notice=yes");
    }

    bool IsReady() const
    {
        SL_NODE_LOCK(agent->node);
        const sl_notice_shared *shared = agent->companion.shared;
        return shared->notices[shared->sequence % 2].recipient_count > 0 &&
               sl_node_get(agent->node, sl_node_member_id(agent->node, "observer"), "go", 2,
                           nullptr, 0) >= 0;
    }

    /* Run `act` in the member's process, once it has a notice and the observer knows it. */
    void RunMember(const std::function<void()> &act)
    {
        if ((member = fork()) == 0) {
            setpgid(0, 0);
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            std::thread([&] { StartMember(); }).join(); /* the creating thread need not stay */
            while (!IsReady())
                usleep(10000);
            act();
            for (;;)
                pause();
        }
        ASSERT_EQ(Start("observer", seed.c_str(), nullptr), 0) << errbuf;
        ASSERT_TRUE(Await(SL_EVENT_MEMBER_UP));
        ASSERT_EQ(sl_node_set(agent->node, 0, "go", 2, "", 0, 0), 0);
    }

    /* Wait for an event about the member. Return false if it is declared dead first. */
    bool Await(uint32_t type)
    {
        while (sl_agent_next_event(agent, kTimeoutMs, &event) == 0) {
            const bool is_relevant = event.type == type || event.type == SL_EVENT_MEMBER_DEAD;
            if (is_relevant && strcmp(event.name, "member") == 0)
                return event.type == type;
        }
        return false;
    }

    bool AwaitNotice()
    {
        return Await(SL_EVENT_MEMBER_DEAD) && event.accuser_id == event.id;
    }

    const std::string seed = "127.0.0.1:" + std::to_string(reserve_port());
    sl_agent *agent = nullptr;
    sl_node_event event = Sized<sl_node_event>();
    pid_t member = 0;
    char errbuf[SL_ERRBUF_SIZE] = "";
};

TEST_F(Companion, ReportsKilledProcessGroupButNoLiveMember)
{
    RunMember([&] {
        if (fork() == 0) {
            sl_agent_destroy(agent);
            execlp("true", "true", nullptr);
        }
        if (wait(nullptr) < 0 || wait(nullptr) > 0) /* the companion is not a child */
            _exit(1);
        kill(-agent->companion.group, SIGTERM);
        sl_node_lock(agent->node);
        close_range(0, ~0u, 0);
        kill(0, SIGSTOP);
    });
    ASSERT_EQ(waitpid(member, nullptr, WUNTRACED), member);
    ASSERT_TRUE(Await(SL_EVENT_MEMBER_SUSPECT));
    kill(-member, SIGKILL);
    EXPECT_TRUE(AwaitNotice());
}

TEST_F(Companion, ReportsExitAlthoughForkedChildLives)
{
    RunMember([] {
        if (fork() != 0)
            _exit(0);
    });
    EXPECT_TRUE(AwaitNotice());
}

TEST_F(Companion, ReportsExec)
{
    RunMember([] { execlp("sleep", "sleep", "100", nullptr); });
    EXPECT_TRUE(AwaitNotice());
}

TEST_F(Companion, SendsPreviousNoticeIfMemberDiesDuringUpdate)
{
    RunMember([&] {
        sl_notice_shared *shared = agent->companion.shared;
        sl_node_lock(agent->node);
        memset(&shared->notices[(shared->sequence + 1) % 2], 0xff, 100);
        raise(SIGKILL);
    });
    EXPECT_TRUE(AwaitNotice());
}

TEST_F(Companion, ExitsWithNodeAndLeavesNoZombie)
{
    ASSERT_EQ(StartMember(), 0) << errbuf;
    EXPECT_EQ(waitpid(-1, nullptr, WNOHANG), 0);
    sl_agent_destroy(std::exchange(agent, nullptr));
    EXPECT_EQ(waitpid(-1, nullptr, WNOHANG), -1);
}

TEST_F(Companion, InheritsNothing)
{
    const int inheritable = socket(AF_INET, SOCK_DGRAM, 0);
    ASSERT_EQ(StartMember(), 0) << errbuf;
    close(inheritable);
    std::string process;
    for (const auto &entry : std::filesystem::directory_iterator("/proc")) {
        if (getpgid(atoi(entry.path().filename().c_str())) == agent->companion.group)
            process = entry.path();
    }
    ASSERT_NE(ReadFile(process + "/status").find("CapPrm:\t0000000000000000"), std::string::npos);
    if (!std::ifstream(process + "/environ"))
        GTEST_SKIP() << "inspecting the companion requires CAP_SYS_PTRACE";
    EXPECT_EQ(ReadFile(process + "/environ"), "");
    EXPECT_EQ(ReadFile(process + "/maps").find("libstarling.so"), std::string::npos);
    EXPECT_TRUE(std::filesystem::is_empty(process + "/fd"));
}

TEST_F(Companion, MissingOrWrongProgramIsStartupError)
{
    setenv("STARLING_NOTICE", "/missing", 1);
    EXPECT_EQ(StartMember(), -ENOENT);
    EXPECT_NE(strstr(errbuf, "cannot run '/missing'"), nullptr) << errbuf;
    setenv("STARLING_NOTICE", "/bin/true", 1);
    EXPECT_EQ(StartMember(), -ENOEXEC);
}

} // namespace
