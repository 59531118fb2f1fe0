/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Defect (DPDK 22.11 to at least 26.07): net_af_packet and net_af_xdp neither support RX interrupts
 * nor expose their sockets, so an idle worker has nothing to wait on.
 */
#include "ports/packet_io/device/workarounds/driver_socket.h"

#include <dirent.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <stdlib.h>
#include <sys/socket.h>

static bool has_socket_family(int fd, int family)
{
    int domain = AF_UNSPEC;
    socklen_t bytes = sizeof(domain);
    return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &bytes) == 0 && domain == family;
}

static bool is_bound_to_interface(int fd, const char *interface)
{
    struct sockaddr_ll address;
    socklen_t bytes = sizeof(address);
    return getsockname(fd, (struct sockaddr *)&address, &bytes) == 0 &&
           address.sll_ifindex == (int)if_nametoindex(interface);
}

static bool is_driver_socket(int fd, const struct sl_port_spec *spec)
{
    if (spec->kind == SL_PORT_AF_XDP)
        return has_socket_family(fd, AF_XDP);
    return has_socket_family(fd, AF_PACKET) && is_bound_to_interface(fd, spec->device);
}

unsigned sl_driver_sockets_find(const struct sl_port_spec *spec, int *fds, unsigned max_count)
{
    unsigned found = 0;
    if (spec->kind != SL_PORT_AF_PACKET && spec->kind != SL_PORT_AF_XDP)
        return 0;
    DIR *open_files = opendir("/proc/self/fd");
    if (open_files == NULL)
        return 0;
    for (struct dirent *e = readdir(open_files); e != NULL && found < max_count;
         e = readdir(open_files)) {
        int fd = atoi(e->d_name);
        if (is_driver_socket(fd, spec))
            fds[found++] = fd;
    }
    closedir(open_files);
    return found;
}
