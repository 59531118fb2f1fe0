/* SPDX-License-Identifier: BSD-3-Clause */
#include "ports/device/spec.h"

#include <errno.h>
#include <libgen.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ports/device/interface.h"
#include "ports/device/memif_socket.h"
#include "ports/device/xdp_program.h"

struct answer {
    const struct sl_port_spec *spec;
    char *why;
    size_t bytes;
};

static __attribute__((format(printf, 3, 4))) int fail(const struct answer *a, int error,
                                                      const char *format, ...)
{
    int used = snprintf(a->why, a->bytes, "port %s: ", a->spec->text);
    if (used >= 0 && (size_t)used < a->bytes) {
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(a->why + used, a->bytes - (size_t)used, format, arguments);
        va_end(arguments);
    }
    return -error;
}

static int check_interface_exists(const struct answer *a)
{
    const char *name = a->spec->device;
    return if_nametoindex(name) != 0
               ? 0
               : fail(a, ENODEV, "no interface %s in this network namespace; see `ip link`", name);
}

static int check_interface(const struct answer *a)
{
    const char *name = a->spec->device;
    int error = check_interface_exists(a);
    if (error)
        return error;
    if (!sl_interface_has_ethernet(name))
        return fail(
            a, EINVAL,
            "interface %s carries no Ethernet frames (a loopback, a tunnel?); name one that "
            "does, see `ip link`",
            name);
    return 0;
}

/* When the driver closes a port, it removes any XDP program from the interface, even a foreign one
 * that kept the port from opening. */
static int check_xdp(const struct answer *a)
{
    const char *name = a->spec->device,
               *attached = sl_xdp_program_foreign(name, a->spec->is_shared);
    if (attached == NULL)
        return 0;
    return fail(a, EBUSY,
                "interface %s has the XDP program of another program, such as a firewall; use "
                "af_packet:%s, which works beside it, or if nobody needs it, unload it: `ip link "
                "set dev %s %s off`",
                name, name, name, attached);
}

static int check_socket(const struct answer *a, int family, const char *rights)
{
    int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        close(fd);
        return 0;
    }
    int error = errno;
    if (error == EPERM)
        return fail(a, error, "no permission; run as root or with %s", rights);
    if (error == EAFNOSUPPORT)
        return fail(a, error, "this kernel has no such sockets; use another kind of port");
    return fail(a, error, "cannot open a raw socket: %s", strerror(error));
}

static int check_memif(const struct answer *a)
{
    char path[sizeof(a->spec->device)];
    memcpy(path, a->spec->device, sizeof(path));
    const char *folder = dirname(path);
    if (access(folder, sl_memif_is_server(a->spec) ? W_OK | X_OK : X_OK) == 0)
        return 0;
    return fail(
        a, errno,
        "folder %s: %s; the socket needs a folder that exists and that this process may use",
        folder, strerror(errno));
}

/* Kernel drivers that DPDK can share a device with (mlx), or that pass a device to user space. */
static int is_usable_driver(const char *driver)
{
    static const char *const usable[] = {"vfio-pci",  "uio_pci_generic", "igb_uio",
                                         "mlx4_core", "mlx5_core",       "hv_netvsc"};
    for (size_t i = 0; i < sizeof(usable) / sizeof(usable[0]); i++) {
        if (strcmp(driver, usable[i]) == 0)
            return 1;
    }
    return 0;
}

static int check_pci(const struct answer *a)
{
    const char *device = a->spec->device;
    char path[128], target[256];
    snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s", device);
    if (access(path, F_OK) != 0)
        return fail(a, ENODEV, "no PCI device %s; see `lspci -D`", device);
    snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s/driver", device);
    ssize_t length = readlink(path, target, sizeof(target) - 1);
    target[length < 0 ? 0 : length] = '\0';
    const char *driver = basename(target);
    if (length < 0 || !is_usable_driver(driver))
        return fail(
            a, EBUSY,
            "%s is bound to %s; run `systemctl enable --now starling-bind@%s`, which lends it to "
            "this node unless the machine is reached by it",
            device, length < 0 ? "no driver" : driver, device);
    return 0;
}

/* A frame, the kernel's headroom and DPDK's heads of a buffer share a page of 4,096 bytes. */
#define XDP_PACKET_BYTES_MAX 3300

/* The operator's own options for the driver stay as they are, but must have room for the
 * packets. */
static int check_length(const struct answer *a)
{
    const struct sl_port_spec *spec = a->spec;
    const char *given = strstr(spec->options, "framesz=");
    if (spec->kind == SL_PORT_AF_XDP && spec->packet_bytes > XDP_PACKET_BYTES_MAX)
        return fail(a, EMSGSIZE,
                    "this kind of port carries packets of at most %u bytes, not %u; lower "
                    "frame_bytes and mtu or use af_packet",
                    XDP_PACKET_BYTES_MAX, spec->packet_bytes);
    if (spec->kind == SL_PORT_AF_PACKET && given != NULL &&
        strtoul(given + strlen("framesz="), NULL, 10) < sl_port_spec_room(spec))
        return fail(a, EMSGSIZE,
                    "framesz is too small for packets of %u bytes; leave it out or set %u",
                    spec->packet_bytes, sl_port_spec_room(spec));
    return 0;
}

int sl_port_spec_check(const struct sl_port_spec *spec, char *why, size_t why_bytes)
{
    const struct answer a = {spec, why, why_bytes};
    int error = check_length(&a);
    if (error)
        return error;
    switch (spec->kind) {
    case SL_PORT_UDP:
        return spec->device[0] == '\0' ? 0 : check_interface_exists(&a);
    case SL_PORT_PCI:
        return check_pci(&a);
    case SL_PORT_AF_PACKET:
        error = check_interface(&a);
        return error ? error : check_socket(&a, AF_PACKET, "CAP_NET_RAW");
    case SL_PORT_AF_XDP:
        error = check_interface(&a);
        if (error == 0)
            error = check_socket(&a, AF_XDP, "CAP_NET_ADMIN, CAP_NET_RAW and CAP_BPF");
        return error ? error : check_xdp(&a);
    case SL_PORT_MEMIF:
        return check_memif(&a);
    case SL_PORT_RING:
        return 0;
    }
    return -EINVAL;
}
