/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* The real program as a child process, on a ring port: no privileges, no devices, no hugepages. */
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
        folder = mkdtemp(name);
        std::ofstream(folder + "/keys") << "AES-128-GCM " << std::string(64, '7') << "\n";
        chmod((folder + "/keys").c_str(), 0600);
        std::ofstream(folder + "/conf")
            << "[cluster]\nname = test\nprofile = fast\n[node]\nname = self\n"
            << "[port]\ndevice = ring\naddress = 10.9.0.1/24\n"
            << "[security]\nkey_file = " << folder << "/keys\n"
            << "[control]\nsocket = " << folder << "/socket\n"
            << "[eal]\nhugepages = no\nmemory = 80MiB\n[protocol]\nmax_members = 256\n";
    }

    ~Daemon() override
    {
        if (child > 0) {
            kill(child, SIGKILL);
            waitpid(child, nullptr, 0);
        }
        close(out);
        std::filesystem::remove_all(folder);
    }

    void start(const std::vector<std::string> &flags = {})
    {
        int pipe_fds[2];
        ASSERT_EQ(pipe(pipe_fds), 0);
        std::vector<std::string> arguments = {SL_DAEMON_PROGRAM, "--config", folder + "/conf"};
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
    bool says(const std::string &text)
    {
        char bytes[512];
        while (said.find(text) == std::string::npos) {
            ssize_t n = read(out, bytes, sizeof(bytes));
            if (n <= 0)
                return false;
            said.append(bytes, (size_t)n);
        }
        return true;
    }

    /* Runs `starling` with these arguments; returns its output and errors. */
    std::string ask(const std::string &arguments) const
    {
        std::string command = std::filesystem::path(SL_DAEMON_PROGRAM).parent_path().string() +
                              "/starling --socket " + folder + "/socket " + arguments + " 2>&1";
        std::string answer;
        char bytes[512];
        FILE *output = popen(command.c_str(), "r");
        while (fgets(bytes, sizeof(bytes), output) != nullptr)
            answer += bytes;
        pclose(output);
        return answer;
    }

    bool exists(const std::string &name) const
    {
        return std::filesystem::exists(folder + "/" + name);
    }

    /* Waits for its end; a daemon that hangs is killed and reported by SIGALRM's -1. */
    int ends()
    {
        pollfd end = {out, POLLIN, 0};
        char bytes[512];
        for (;;) {
            if (poll(&end, 1, 60000) <= 0)
                return -1;
            ssize_t n = read(out, bytes, sizeof(bytes));
            if (n <= 0)
                break;
            said.append(bytes, (size_t)n);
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
        std::ofstream(folder + "/hook") << "#!/bin/sh\n" << lines << "\n";
        chmod((folder + "/hook").c_str(), 0755);
        return folder + "/hook";
    }

    /* Returns the number that follows `words` in the daemon's output. */
    pid_t says_pid(const std::string &words)
    {
        bool is_there = says(words) && says("\n");
        size_t at = is_there ? said.rfind(words) : std::string::npos;
        return at != std::string::npos ? (pid_t)atoi(said.c_str() + at + words.size()) : 0;
    }

    std::string folder, said;
    pid_t child = -1;
    int out = -1;
};
