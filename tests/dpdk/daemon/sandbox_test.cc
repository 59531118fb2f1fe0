/* SPDX-License-Identifier: BSD-3-Clause */
/* What a process may still do behind the daemon's own limits. Each test runs in a child, because
 * the limits cannot be lifted. */
#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <netdb.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <urcu/urcu-qsbr.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>
#include <string>
#include <thread>

#include "dataplane/platform/sandbox.h"

namespace
{
constexpr int NOT_LIMITED = 255;

/* Returns the result of `attempt` in a child with these limits. */
int limited(const std::function<int()> &attempt, enum sl_port_kind port = SL_PORT_AF_PACKET)
{
    pid_t child = fork();
    if (child == 0) {
        _exit(sl_system_calls_limit(1u << port) != 0 ? NOT_LIMITED : attempt());
    }
    int status = 0;
    waitpid(child, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1000 + WTERMSIG(status);
}

/* 0, or the error of a call that returned -1. */
int error_of(long result)
{
    return result == -1 ? errno : 0;
}

struct Case {
    const char *name;
    std::function<int()> attempt;
};

TEST(SystemCalls, WaysToOtherProgramsProcessesAndFilesAreRefused)
{
    const Case refused[] = {
        {"execve",
         [] {
             char program[] = "/bin/true", *const words[] = {program, nullptr};
             return error_of(execv(program, words));
         }},
        {"ptrace", [] { return error_of(ptrace(PTRACE_ATTACH, getppid(), nullptr, nullptr)); }},
        {"process_vm_readv",
         [] { return error_of(syscall(SYS_process_vm_readv, getppid(), 0, 0, 0, 0, 0)); }},
        {"kill", [] { return error_of(kill(getppid(), 0)); }},
        {"tgkill", [] { return error_of(syscall(SYS_tgkill, getppid(), getppid(), 0)); }},
        {"mount", [] { return error_of(mount("none", "/tmp", "tmpfs", 0, nullptr)); }},
        {"open_by_handle_at", [] { return error_of(syscall(SYS_open_by_handle_at, -1, 0, 0)); }},
        {"a process", [] { return error_of(syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0)); }},
        {"a namespace", [] { return error_of(unshare(CLONE_NEWUSER)); }},
        {"writing a file", [] { return error_of(open("/dev/null", O_WRONLY)); }},
        {"making a file", [] { return error_of(open("/tmp", O_RDONLY | O_CREAT, 0600)); }},
        {"opening a file to all", [] { return error_of(chmod("/", 0666)); }},
        {"another owner", [] { return error_of(lchown("/", 0, (gid_t)-1)); }},
        {"removing a file", [] { return error_of(unlink("/nonexistent")); }},
        {"signals by a descriptor", [] { return error_of(fcntl(-1, F_SETOWN, 1)); }},
        {"choosing that signal", [] { return error_of(fcntl(-1, F_SETSIG, SIGKILL)); }},
        {"signals by a socket", [] { return error_of(ioctl(-1, SIOCSPGRP, nullptr)); }},
        {"signals by the terminal", [] { return error_of(fcntl(-1, F_SETFL, O_ASYNC)); }},
        {"limits of another process",
         [] { return error_of(syscall(SYS_prlimit64, getppid(), RLIMIT_CPU, 1ul << 32, 0)); }},
        {"a module", [] { return error_of(syscall(SYS_init_module, 0, 0, 0)); }},
        {"keys of the kernel", [] { return error_of(syscall(SYS_keyctl, 0, 0, 0, 0, 0)); }},
        {"a BPF program", [] { return error_of(syscall(SYS_bpf, 0, 0, 0)); }},
        {"a rare kind of socket", [] { return error_of(socket(AF_ALG, SOCK_SEQPACKET, 0)); }},
        {"typing into the terminal", [] { return error_of(ioctl(0, TIOCSTI, "x")); }},
        {"a file in memory", [] { return error_of(memfd_create("x", 0)); }},
        {"new code",
         [] {
             void *page = mmap(nullptr, 4096, PROT_READ | PROT_WRITE | PROT_EXEC,
                               MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
             return page == MAP_FAILED ? errno : 0;
         }},
        {"code from data",
         [] {
             void *page =
                 mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
             return error_of(mprotect(page, 4096, PROT_READ | PROT_EXEC));
         }},
    };
    for (const Case &one : refused)
        EXPECT_EQ(limited(one.attempt), EPERM) << one.name;
}

TEST(SystemCalls, ThreadsFilesThatAreReadAndNamesOfSeedsGoOn)
{
    const Case allowed[] = {
        {"a thread",
         [] {
             int result = 1;
             std::thread([&] { result = 0; }).join();
             return result;
         }},
        {"reading a file", [] { return error_of(open("/etc/passwd", O_RDONLY)); }},
        {"a name",
         [] {
             struct addrinfo *found = nullptr;
             return getaddrinfo("localhost", nullptr, nullptr, &found) != 0;
         }},
        {"a packet socket",
         [] {
             int error = error_of(socket(AF_PACKET, SOCK_RAW, 0));
             return geteuid() == 0 ? error : 0;
         }},
    };
    for (const Case &one : allowed)
        EXPECT_EQ(limited(one.attempt), 0) << one.name;
    auto abort_it = [] {
        signal(SIGABRT, SIG_DFL);
        abort();
        return 0;
    };
    EXPECT_EQ(limited(abort_it), 1000 + SIGABRT);
}

TEST(SystemCalls, ThoseOfOnePortAreNotThoseOfAnother)
{
    auto packets = [] { return error_of(socket(AF_PACKET, SOCK_RAW, 0)); };
    auto memory = [] { return error_of(memfd_create("x", 0)); };
    EXPECT_EQ(limited(packets, SL_PORT_RING), EPERM);
    EXPECT_EQ(limited(memory, SL_PORT_AF_XDP), EPERM);
    EXPECT_EQ(limited(memory, SL_PORT_MEMIF), 0);
}

/* A thread's line in its status, such as "CapEff". */
std::string status_of(const std::string &thread, const std::string &key)
{
    std::ifstream file("/proc/" + thread + "/status");
    std::string line;
    while (std::getline(file, line)) {
        if (line.rfind(key + ":\t", 0) == 0)
            return line.substr(key.size() + 2);
    }
    return "";
}

TEST(Capabilities, AreGivenUpByThreadsThatWereThereBefore)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root has any";
    pid_t child = fork();
    if (child == 0) {
        urcu_qsbr_register_thread();
        urcu_qsbr_thread_offline();
        sl_reclaim reclaim; /* has a thread of liburcu's, which may block all signals */
        std::thread([] {
            while (true)
                pause();
        }).detach();
        if (sl_reclaim_start(&reclaim, false) != 0 ||
            sl_capabilities_keep(1ull << CAP_NET_RAW, &reclaim))
            _exit(100);
        int threads = 0;
        for (const auto &thread : std::filesystem::directory_iterator("/proc/self/task")) {
            std::string path = "self/task/" + thread.path().filename().string();
            threads += status_of(path, "CapPrm") == "0000000000002000" &&
                       status_of(path, "CapEff") == "0000000000002000";
        }
        _exit(threads);
    }
    int status = 0;
    waitpid(child, &status, 0);
    EXPECT_EQ(WEXITSTATUS(status), 3);
    EXPECT_TRUE(WIFEXITED(status));
}
} // namespace
