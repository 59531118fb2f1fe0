/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/doorbell.h"

#include <rte_ethdev.h>

#include "ports/device/driver_socket.h"

int sl_doorbell_of_other(const struct sl_port_spec *spec)
{
    int fd = 0;
    if (spec->kind == SL_PORT_AF_XDP)
        sl_driver_sockets_find(spec, &fd, 1);
    return fd;
}

int sl_doorbell_find(uint16_t ethdev_id, const struct sl_port_spec *spec, int of_other)
{
    int fds[2] = {0, 0};
    if (spec->kind == SL_PORT_TAP)
        fds[0] = rte_eth_dev_rx_intr_ctl_q_get_fd(ethdev_id, 0);
    else
        sl_driver_sockets_find(spec, fds, 2);
    const int fd = fds[0] != of_other ? fds[0] : fds[1];
    return fd > 0 ? fd : 0;
}
