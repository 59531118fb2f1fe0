/* SPDX-License-Identifier: BSD-3-Clause */
/* Substitute for RX interrupts on af_packet and af_xdp. */
#include "ports/packet_io/device/workarounds/doorbell.h"

#include "lib/base/macros.h"
#include "ports/packet_io/device/workarounds/driver_socket.h"

int sl_doorbell_find_existing_xdp_fd(const struct sl_port_spec *spec)
{
    int fd = 0;
    if (spec->kind == SL_PORT_AF_XDP)
        sl_driver_sockets_find(spec, &fd, 1);
    return fd;
}

int sl_doorbell_find_driver_fd(const struct sl_port_spec *spec, int exclude_fd)
{
    int fds[2] = {0, 0};
    sl_driver_sockets_find(spec, fds, 2);
    const int fd = fds[0] != exclude_fd ? fds[0] : fds[1];
    return SL_MAX(fd, 0);
}
