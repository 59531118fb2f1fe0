/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/workarounds/doorbell.h"

#include "ports/device/workarounds/driver_socket.h"

int sl_doorbell_of_other(const struct sl_port_spec *spec)
{
    int fd = 0;
    if (spec->kind == SL_PORT_AF_XDP)
        sl_driver_sockets_find(spec, &fd, 1);
    return fd;
}

int sl_doorbell_find(const struct sl_port_spec *spec, int of_other)
{
    int fds[2] = {0, 0};
    sl_driver_sockets_find(spec, fds, 2);
    const int fd = fds[0] != of_other ? fds[0] : fds[1];
    return fd > 0 ? fd : 0;
}
