// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Runs a program on a 24-row pseudoterminal that is wide enough to avoid line wrapping.
#include <gtest/gtest.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string>
#include <vector>

class Terminal
{
  public:
    /* `environment` holds name-value pairs to add to the inherited environment. */
    Terminal(const std::vector<std::string> &command,
             const std::vector<std::pair<std::string, std::string>> &environment)
    {
        struct winsize size = {24, 1000, 0, 0};
        std::vector<char *> argv;
        for (const std::string &word : command)
            argv.push_back(const_cast<char *>(word.c_str()));
        argv.push_back(nullptr);
        pid_ = forkpty(&fd_, nullptr, nullptr, &size);
        if (pid_ == 0) {
            for (const auto &variable : environment)
                setenv(variable.first.c_str(), variable.second.c_str(), 1);
            execvp(argv[0], argv.data());
            _exit(127);
        }
    }

    ~Terminal()
    {
        if (pid_ > 0) {
            kill(pid_, SIGKILL);
            waitpid(pid_, nullptr, 0);
        }
        close(fd_);
    }

    Terminal(const Terminal &) = delete;
    Terminal &operator=(const Terminal &) = delete;

    void type(const std::string &text)
    {
        shown_.clear();
        EXPECT_EQ(write(fd_, text.data(), text.size()), (ssize_t)text.size());
    }

    /* Reads until the program has written the text, since the last type(). */
    testing::AssertionResult shows(const std::string &text)
    {
        while (shown_.find(text) == std::string::npos) {
            if (!read_more())
                return testing::AssertionFailure() << "no '" << text << "' in: " << shown_;
        }
        return testing::AssertionSuccess();
    }

    /* Read until EOF. Returns the exit code, or -1 if the program did not exit normally. */
    int ends()
    {
        int status = 0;
        while (read_more())
            continue;
        pid_t ended = waitpid(pid_, &status, 0);
        pid_ = 0;
        return ended > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    }

    const std::string &shown() const
    {
        return shown_;
    }

  private:
    bool read_more()
    {
        constexpr int AWAIT_MS = 30000;
        struct pollfd source = {fd_, POLLIN, 0};
        char part[4096];
        ssize_t bytes = poll(&source, 1, AWAIT_MS) > 0 ? read(fd_, part, sizeof(part)) : 0;
        if (bytes > 0)
            shown_.append(part, (size_t)bytes);
        return bytes > 0;
    }

    pid_t pid_ = 0;
    int fd_ = -1;
    std::string shown_;
};
