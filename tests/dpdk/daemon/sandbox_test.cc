/* SPDX-License-Identifier: BSD-3-Clause */
/* The seccomp filter and capability drop. Both are irreversible, so each test forks. */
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

/* Run `attempt` in a child under the seccomp filter and return its result. */
int run_sandboxed(const std::function<int()> &attempt, enum sl_port_kind port = SL_PORT_AF_PACKET)
{
    pid_t child = fork();
    if (child == 0) {
        _exit(sl_sandbox_limit_syscalls(1u << port) != 0 ? NOT_LIMITED : attempt());
    }
    int status = 0;
    waitpid(child, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1000 + WTERMSIG(status);
}

/* 0, or the error of a call that returned -1. */
int to_errno(long result)
{
    return result == -1 ? errno : 0;
}

struct Case {
    const char *name;
    std::function<int()> attempt;
};

TEST(SeccompSandbox, FilterBlocksSandboxEscapes)
{
    const Case refused[] = {
        {"execve",
         [] {
             char program[] = "/bin/true", *const words[] = {program, nullptr};
             return to_errno(execv(program, words));
         }},
        {"ptrace", [] { return to_errno(ptrace(PTRACE_ATTACH, getppid(), nullptr, nullptr)); }},
        {"process_vm_readv",
         [] { return to_errno(syscall(SYS_process_vm_readv, getppid(), 0, 0, 0, 0, 0)); }},
        {"kill", [] { return to_errno(kill(getppid(), 0)); }},
        {"tgkill", [] { return to_errno(syscall(SYS_tgkill, getppid(), getppid(), 0)); }},
        {"mount", [] { return to_errno(mount("none", "/tmp", "tmpfs", 0, nullptr)); }},
        {"open_by_handle_at", [] { return to_errno(syscall(SYS_open_by_handle_at, -1, 0, 0)); }},
        {"a process", [] { return to_errno(syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0)); }},
        {"a namespace", [] { return to_errno(unshare(CLONE_NEWUSER)); }},
        {"writing a file", [] { return to_errno(open("/dev/null", O_WRONLY)); }},
        {"making a file", [] { return to_errno(open("/tmp", O_RDONLY | O_CREAT, 0600)); }},
        {"opening a file to all", [] { return to_errno(chmod("/", 0666)); }},
        {"another owner", [] { return to_errno(lchown("/", 0, (gid_t)-1)); }},
        {"removing a file", [] { return to_errno(unlink("/nonexistent")); }},
        {"signals by a descriptor", [] { return to_errno(fcntl(-1, F_SETOWN, 1)); }},
        {"choosing that signal", [] { return to_errno(fcntl(-1, F_SETSIG, SIGKILL)); }},
        {"signals by a socket", [] { return to_errno(ioctl(-1, SIOCSPGRP, nullptr)); }},
        {"signals by the terminal", [] { return to_errno(fcntl(-1, F_SETFL, O_ASYNC)); }},
        {"limits of another process",
         [] { return to_errno(syscall(SYS_prlimit64, getppid(), RLIMIT_CPU, 1ul << 32, 0)); }},
        {"a module", [] { return to_errno(syscall(SYS_init_module, 0, 0, 0)); }},
        {"keys of the kernel", [] { return to_errno(syscall(SYS_keyctl, 0, 0, 0, 0, 0)); }},
        {"a BPF program", [] { return to_errno(syscall(SYS_bpf, 0, 0, 0)); }},
        {"a rare kind of socket", [] { return to_errno(socket(AF_ALG, SOCK_SEQPACKET, 0)); }},
        {"typing into the terminal", [] { return to_errno(ioctl(0, TIOCSTI, "x")); }},
        {"a file in memory", [] { return to_errno(memfd_create("x", 0)); }},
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
             return to_errno(mprotect(page, 4096, PROT_READ | PROT_EXEC));
         }},
    };
    for (const Case &one : refused)
        EXPECT_EQ(run_sandboxed(one.attempt), EPERM) << one.name;
}

TEST(SeccompSandbox, FilterAllowsThreadsReadsAndNameLookups)
{
    const Case allowed[] = {
        {"a thread",
         [] {
             int result = 1;
             std::thread([&] { result = 0; }).join();
             return result;
         }},
        {"reading a file", [] { return to_errno(open("/etc/passwd", O_RDONLY)); }},
        {"a name",
         [] {
             struct addrinfo *found = nullptr;
             return getaddrinfo("localhost", nullptr, nullptr, &found) != 0;
         }},
        {"a packet socket",
         [] {
             int error = to_errno(socket(AF_PACKET, SOCK_RAW, 0));
             return geteuid() == 0 ? error : 0;
         }},
    };
    for (const Case &one : allowed)
        EXPECT_EQ(run_sandboxed(one.attempt), 0) << one.name;
    auto abort_it = [] {
        signal(SIGABRT, SIG_DFL);
        abort();
        return 0;
    };
    EXPECT_EQ(run_sandboxed(abort_it), 1000 + SIGABRT);
}

TEST(SeccompSandbox, FilterDependsOnPortKind)
{
    auto packets = [] { return to_errno(socket(AF_PACKET, SOCK_RAW, 0)); };
    auto memory = [] { return to_errno(memfd_create("x", 0)); };
    EXPECT_EQ(run_sandboxed(packets, SL_PORT_RING), EPERM);
    EXPECT_EQ(run_sandboxed(memory, SL_PORT_AF_XDP), EPERM);
    EXPECT_EQ(run_sandboxed(memory, SL_PORT_MEMIF), 0);
}

/* Returns a field, such as "CapEff", from a thread's /proc status file. */
std::string read_status_field(const std::string &thread, const std::string &key)
{
    std::ifstream file("/proc/" + thread + "/status");
    std::string line;
    while (std::getline(file, line)) {
        if (line.rfind(key + ":\t", 0) == 0)
            return line.substr(key.size() + 2);
    }
    return "";
}

TEST(Capabilities, DropAppliesToExistingThreads)
{
    if (geteuid() != 0)
        GTEST_SKIP() << "only root has any";
    pid_t child = fork();
    if (child == 0) {
        urcu_qsbr_register_thread();
        urcu_qsbr_thread_offline();
        sl_reclaim reclaim; /* starts a liburcu thread, which may block all signals */
        std::thread([] {
            while (true)
                pause();
        }).detach();
        if (sl_reclaim_start(&reclaim, false) != 0 ||
            sl_sandbox_limit_capabilities(1ull << CAP_NET_RAW, &reclaim))
            _exit(100);
        int threads = 0;
        for (const auto &thread : std::filesystem::directory_iterator("/proc/self/task")) {
            std::string path = "self/task/" + thread.path().filename().string();
            threads += read_status_field(path, "CapPrm") == "0000000000002000" &&
                       read_status_field(path, "CapEff") == "0000000000002000";
        }
        _exit(threads);
    }
    int status = 0;
    waitpid(child, &status, 0);
    EXPECT_EQ(WEXITSTATUS(status), 3);
    EXPECT_TRUE(WIFEXITED(status));
}
} // namespace
