/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/memif_socket.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define GREETING_MS 100

/* Returns a connected descriptor or -errno. */
static int dial(const struct sl_port_spec *spec)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    _Static_assert(sizeof(address.sun_path) > sizeof(spec->device), "room for every device");
    memcpy(address.sun_path, spec->device, sizeof(spec->device));
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
        return fd < 0 ? -errno : fd;
    int error = -errno;
    close(fd);
    return error;
}

bool sl_memif_is_server(const struct sl_port_spec *spec)
{
    return spec->kind == SL_PORT_MEMIF && (strstr(spec->options, "role=server") != NULL ||
                                           strstr(spec->options, "role=master") != NULL);
}

/* Waits for the greeting, because a server that fails to send it frees memory that it still
 * uses. */
bool sl_memif_is_served(const struct sl_port_spec *spec)
{
    struct pollfd greeting = {.fd = dial(spec), .events = POLLIN};
    if (greeting.fd < 0)
        return false;
    bool is_greeted = poll(&greeting, 1, GREETING_MS) == 1 && (greeting.revents & POLLHUP) == 0;
    close(greeting.fd);
    return is_greeted;
}
