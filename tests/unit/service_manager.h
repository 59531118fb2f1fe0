// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// A fake service manager that receives this process's NOTIFY_SOCKET messages.
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>

class ServiceManager
{
  public:
    explicit ServiceManager(const std::string &name)
    {
        struct sockaddr_un address = {};
        address.sun_family = AF_UNIX;
        memcpy(address.sun_path, name.data(), name.size());
        if (name[0] == '@')
            address.sun_path[0] = '\0';
        fd_ = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        socklen_t bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + name.size());
        EXPECT_EQ(bind(fd_, (struct sockaddr *)&address, bytes), 0);
        setenv("NOTIFY_SOCKET", name.c_str(), 1);
    }
    ~ServiceManager()
    {
        unsetenv("NOTIFY_SOCKET");
        unsetenv("WATCHDOG_USEC");
        unsetenv("WATCHDOG_PID");
        close(fd_);
    }
    ServiceManager(const ServiceManager &) = delete;
    ServiceManager &operator=(const ServiceManager &) = delete;

    // Returns the next message, or an empty string if none is queued.
    std::string receive() const
    {
        char text[1024];
        ssize_t bytes = recv(fd_, text, sizeof(text), MSG_DONTWAIT);
        return bytes < 0 ? "" : std::string(text, (size_t)bytes);
    }

  private:
    int fd_;
};
