// SPDX-License-Identifier: BSD-3-Clause
#pragma once
// Ports for servers that cannot bind port 0. scripts/lib/reserved_port.py uses the same locks.
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdio>

#include "tests/unit/give_up.h"

inline bool can_bind_port(int type, uint16_t port)
{
    const sockaddr_in any = {AF_INET, htons(port), {INADDR_ANY}, {}};
    const int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
    const bool is_free = bind(fd, (const sockaddr *)&any, sizeof(any)) == 0;
    close(fd);
    return is_free;
}

// Returns a TCP and UDP port that belongs to this process until it exits, even while unbound. The
// port is below the kernel's ephemeral range, and an abstract socket locks it against other tests.
inline uint16_t reserve_port()
{
    constexpr uint16_t FIRST = 11000, END = 17000;
    for (uint16_t port = FIRST; port < END; port++) {
        sockaddr_un name = {AF_UNIX, {}};
        const int bytes =
            snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "starling-port-%u", port);
        const int lock = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (bind(lock, (sockaddr *)&name,
                 (socklen_t)(offsetof(sockaddr_un, sun_path) + 1 + bytes)) == 0 &&
            can_bind_port(SOCK_STREAM, port) && can_bind_port(SOCK_DGRAM, port))
            return port;
        close(lock);
    }
    give_up("no free port from " + std::to_string(FIRST) + " to " + std::to_string(END - 1));
}
