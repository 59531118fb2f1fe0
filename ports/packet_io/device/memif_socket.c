/* SPDX-License-Identifier: BSD-3-Clause */
/* memif control socket checks. */
#include "ports/packet_io/device/memif_socket.h"

#include <libgen.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/os/broker.h"
#include "ports/os/socket_file.h"

#define HELLO_TIMEOUT_MS 100

bool sl_memif_is_server(const struct sl_port_spec *spec)
{
    return spec->kind == SL_PORT_MEMIF && (strstr(spec->options, "role=server") != NULL ||
                                           strstr(spec->options, "role=master") != NULL);
}

bool sl_memif_is_abstract(const struct sl_port_spec *spec)
{
    return strstr(spec->options, "socket-abstract") != NULL &&
           strstr(spec->options, "socket-abstract=no") == NULL;
}

int sl_memif_connect_job(const char *path, const void *unused)
{
    (void)unused;
    return sl_socket_file_connect(path, SOCK_SEQPACKET);
}

/*
 * Check access to the socket and to its directory, which the memif driver requires to be writable
 * even for a client.
 */
bool sl_memif_has_socket_permission(const struct sl_port_spec *spec)
{
    char path[sizeof(spec->device)];
    memcpy(path, spec->device, sizeof(path));
    return access(spec->device, W_OK) == 0 && access(dirname(path), R_OK | W_OK) == 0;
}

/*
 * Wait for the memif HELLO message before closing the connection. If a DPDK server fails to send
 * HELLO, its driver has a use-after-free.
 */
bool sl_memif_server_is_up(const struct sl_port_spec *spec)
{
    struct pollfd server = {.fd = sl_broker_run_job(sl_memif_connect_job, spec->device, NULL),
                            .events = POLLIN};
    if (server.fd < 0)
        return false;
    bool got_hello = poll(&server, 1, HELLO_TIMEOUT_MS) == 1 && (server.revents & POLLHUP) == 0;
    close(server.fd);
    return got_hello;
}
