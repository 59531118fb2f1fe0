/* SPDX-License-Identifier: BSD-3-Clause */
#include "dataplane/platform/platform_check.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "dataplane/config/machine_address.h"
#include "ports/device/kernel_address.h"
#include "ports/device/memif_socket.h"
#include "ports/device/xdp_program.h"
#include "ports/os/log.h"
#include "ports/os/socket_file.h"

/* Refuses to take the interface from the kernel, because the operator may be logged in by its
 * address. */
static int platform_refuse_interface(const struct sl_options *o, const char *address)
{
    char where[SL_OPTIONS_WHY];
    sl_options_where(o, "port", "spec", where, sizeof(where));
    SL_LOG(SL_LOG_ERROR,
           "%s: port %s: the kernel has %s on %s, and would get no frames any more; write "
           "af_xdp:%s,shared",
           where, o->port.text, address, o->port.device, o->port.device);
    return -EADDRINUSE;
}

/* If the kernel had the node's address, it would answer for the node and refuse its packets. */
static int platform_check_address(const struct sl_options *o)
{
    bool polls_interface = o->port.kind == SL_PORT_AF_PACKET || o->port.kind == SL_PORT_AF_XDP;
    char where[SL_OPTIONS_WHY], address[INET6_ADDRSTRLEN];
    if (!polls_interface || !sl_kernel_has_address(o->port.device, o->v4.set ? o->v4.address : NULL,
                                                   o->v6.set ? o->v6.address : NULL, address))
        return sl_kernel_loses_address(&o->port, address) ? platform_refuse_interface(o, address)
                                                          : 0;
    sl_options_where(o, "port", strchr(address, ':') != NULL ? "address6" : "address", where,
                     sizeof(where));
    SL_LOG(SL_LOG_ERROR, "%s: port %s: the kernel has %s on %s, too; %s", where, o->port.text,
           address, o->port.device,
           o->bfd.bfdd[0] != '\0' ? "give the node another free address of that network, because "
                                    "the router needs this one"
                                  : SL_OWN_ADDRESS);
    return -EADDRINUSE;
}

/* DPDK's driver refuses a path at which there is a file. */
static int platform_check_memif(const struct sl_options *o)
{
    char why[SL_SOCKET_FILE_WHY];
    if (!sl_memif_is_server(&o->port) || sl_socket_file_clear(o->port.device, why) == 0)
        return 0;
    SL_LOG(SL_LOG_ERROR, "port %s: %s: %s; clear the path, or name another socket on both ends",
           o->port.text, o->port.device, why);
    return -EADDRINUSE;
}

/* DPDK's driver refuses an interface on which a killed node has left its program. */
static int platform_clear_interface(const struct sl_options *o)
{
    int rc = sl_xdp_program_remove_left(o->port.device);
    if (rc != 0)
        SL_LOG(
            SL_LOG_ERROR,
            "port %s: cannot take off the XDP program that an earlier node left: %s; run `ip link "
            "set dev %s xdp off` as root",
            o->port.text, strerror(-rc), o->port.device);
    return rc;
}

static int platform_check_device(const struct sl_options *o)
{
    char why[SL_OPTIONS_WHY], where[SL_OPTIONS_WHY];
    const int rc = sl_port_spec_check(&o->port, why, sizeof(why));
    const bool is_missing = rc == -ENODEV || (rc == 0 && o->lacks_address);
    if (rc == 0 && !is_missing)
        return 0;
    if (rc == 0)
        snprintf(why, sizeof(why), "port %s: this machine does not have its address", o->port.text);
    sl_options_where(o, "port", "spec", where, sizeof(where));
    SL_LOG(SL_LOG_ERROR, "%s: %s", where, why);
    return is_missing && sl_options_has_planes(o) ? -EAGAIN : rc;
}

int sl_platform_check(const struct sl_options *o)
{
    int rc = platform_check_device(o);
    if (rc == 0)
        rc = platform_check_address(o);
    if (rc == 0)
        rc = platform_check_memif(o);
    if (rc == 0 && o->port.kind == SL_PORT_AF_XDP)
        rc = platform_clear_interface(o);
    return rc;
}
