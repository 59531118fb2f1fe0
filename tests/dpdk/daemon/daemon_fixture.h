/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Runs starlingd as a child on a ring port, which needs no privileges, NIC, or hugepages. */
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

class Daemon : public testing::Test
{
  protected:
    Daemon()
    {
        char name[] = "/tmp/starlingd-test.XXXXXX";
        directory = mkdtemp(name);
        std::ofstream(directory + "/keys") << "AES-128-GCM " << std::string(64, '7') << "\n";
        chmod((directory + "/keys").c_str(), 0600);
        std::ofstream(directory + "/conf")
            << "[cluster]\nname = test\nprofile = fast\n[node]\nname = self\n"
            << "[port]\ndevice = ring\naddress = 10.9.0.1/24\n"
            << "[security]\nkey_file = " << directory << "/keys\n"
            << "[control]\nsocket = " << directory << "/socket\n"
            << "[eal]\nhugepages = no\nmemory = 80MiB\n[protocol]\nmax_members = 256\n";
    }

    ~Daemon() override
    {
        if (child > 0) {
            kill(child, SIGKILL);
            waitpid(child, nullptr, 0);
        }
        close(out);
        std::filesystem::remove_all(directory);
    }

    void start(const std::vector<std::string> &flags = {})
    {
        int pipe_fds[2];
        ASSERT_EQ(pipe(pipe_fds), 0);
        std::vector<std::string> arguments = {SL_DAEMON_PROGRAM, "--config", directory + "/conf"};
        arguments.insert(arguments.end(), flags.begin(), flags.end());
        child = fork();
        if (child == 0) {
            std::vector<char *> pointers;
            for (auto &a : arguments)
                pointers.push_back(a.data());
            pointers.push_back(nullptr);
            dup2(pipe_fds[1], STDERR_FILENO);
            dup2(pipe_fds[1], STDOUT_FILENO);
            close(pipe_fds[0]);
            close(pipe_fds[1]);
            execv(SL_DAEMON_PROGRAM, pointers.data());
            _exit(127);
        }
        close(pipe_fds[1]);
        out = pipe_fds[0];
    }

    /* Reads the daemon's output until `text` appears or the daemon ends. */
    bool wait_for_log(const std::string &text)
    {
        char bytes[512];
        while (log_text.find(text) == std::string::npos) {
            ssize_t n = read(out, bytes, sizeof(bytes));
            if (n <= 0)
                return false;
            log_text.append(bytes, (size_t)n);
        }
        return true;
    }

    /* Runs `starling` with these arguments; returns its output and errors. */
    std::string run_cli(const std::string &arguments) const
    {
        std::string command = std::filesystem::path(SL_DAEMON_PROGRAM).parent_path().string() +
                              "/starling --socket " + directory + "/socket " + arguments + " 2>&1";
        std::string reply;
        char bytes[512];
        FILE *stream = popen(command.c_str(), "r");
        while (fgets(bytes, sizeof(bytes), stream) != nullptr)
            reply += bytes;
        pclose(stream);
        return reply;
    }

    bool exists(const std::string &name) const
    {
        return std::filesystem::exists(directory + "/" + name);
    }

    /* Returns the exit code, 256 + the signal number, or -1 after 60 seconds without output. */
    int wait_for_exit()
    {
        pollfd end = {out, POLLIN, 0};
        char bytes[512];
        for (;;) {
            if (poll(&end, 1, 60000) <= 0)
                return -1;
            ssize_t n = read(out, bytes, sizeof(bytes));
            if (n <= 0)
                break;
            log_text.append(bytes, (size_t)n);
        }
        int status = 0;
        waitpid(child, &status, 0);
        child = -1;
        return WIFEXITED(status) ? WEXITSTATUS(status) : 256 + WTERMSIG(status);
    }

    static bool runtime_directory_exists(pid_t pid)
    {
        std::string name = "starling-" + std::to_string(pid);
        const char *user = getenv("XDG_RUNTIME_DIR");
        return std::filesystem::exists("/var/run/dpdk/" + name) ||
               (user && std::filesystem::exists(std::string(user) + "/dpdk/" + name)) ||
               std::filesystem::exists("/tmp/dpdk/" + name);
    }

    /* Writes a program for hook.program. Its output is read together with the daemon's. */
    std::string hook(const std::string &lines) const
    {
        std::ofstream(directory + "/hook") << "#!/bin/sh\n" << lines << "\n";
        chmod((directory + "/hook").c_str(), 0755);
        return directory + "/hook";
    }

    /* Returns the number that follows `words` in the daemon's output. */
    pid_t wait_for_pid(const std::string &words)
    {
        bool is_there = wait_for_log(words) && wait_for_log("\n");
        size_t at = is_there ? log_text.rfind(words) : std::string::npos;
        return at != std::string::npos ? (pid_t)atoi(log_text.c_str() + at + words.size()) : 0;
    }

    std::string directory, log_text;
    pid_t child = -1;
    int out = -1;
};
